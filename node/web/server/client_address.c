#include "node/web/server/client_address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "proto/text/text.h"
#include "proto/text/value.h"

#define SEPARATORS ", \t"
#define ENTRY_SIZE 64
#define V4_OFFSET 12
#define V4_BITS 32U
#define V6_BITS 128U
#define V6_NETWORK_BYTES 8

struct in6_addr mapped_address(struct in_addr v4)
{
	struct in6_addr mapped = {.s6_addr = {[V4_OFFSET - 2] = 0xff, 0xff}};
	memcpy(mapped.s6_addr + V4_OFFSET, &v4, sizeof v4);
	return mapped;
}

static bool parse_address(const char *text, struct in6_addr *out)
{
	struct in_addr v4;
	if (inet_pton(AF_INET, text, &v4) != 1)
		return inet_pton(AF_INET6, text, out) == 1;
	*out = mapped_address(v4);
	return true;
}

static bool copy_entry(const char *text, size_t size, char out[ENTRY_SIZE])
{
	return snprintf(out, ENTRY_SIZE, "%.*s", (int)size, text) < ENTRY_SIZE;
}

static bool parse_network(char *text, struct proxy_network *out)
{
	const char *address = strsep(&text, "/");
	uint64_t width = strchr(address, ':') != NULL ? V6_BITS : V4_BITS, bits = width;
	if (text != NULL && !decimal_parse(text, width, &bits))
		return false;
	out->bits = (unsigned)(V6_BITS - width + bits);
	return parse_address(address, &out->address);
}

bool trusted_proxies_add(struct trusted_proxies *proxies, const char *list)
{
	do {
		char entry[ENTRY_SIZE];
		size_t size = strcspn(list, SEPARATORS);
		if (proxies->count == TRUSTED_PROXIES_MAX || !copy_entry(list, size, entry) ||
		    !parse_network(entry, &proxies->networks[proxies->count]))
			return false;
		proxies->count++;
		list += size + strspn(list + size, SEPARATORS);
	} while (*list != '\0');
	return true;
}

static bool contains(const struct proxy_network *network, const struct in6_addr *address)
{
	const uint8_t *a = network->address.s6_addr, *b = address->s6_addr;
	unsigned whole = network->bits / 8, rest = network->bits % 8;
	return memcmp(a, b, whole) == 0 && (rest == 0 || (a[whole] ^ b[whole]) >> (8 - rest) == 0);
}

bool is_trusted_proxy(const struct trusted_proxies *proxies, const struct in6_addr *address)
{
	for (size_t i = 0; i < proxies->count; i++) {
		if (contains(&proxies->networks[i], address))
			return true;
	}
	return false;
}

/* Reads the entry before *end, and moves *end to its start. Some proxies add a port. */
static bool take_last_entry(const char *list, size_t *end, struct in6_addr *out)
{
	char entry[ENTRY_SIZE], host[ENTRY_SIZE];
	const char *port;
	while (*end > 0 && strchr(SEPARATORS, list[*end - 1]) != NULL)
		--*end;
	size_t size = 0;
	for (; *end > 0 && strchr(SEPARATORS, list[*end - 1]) == NULL; size++)
		--*end;
	return copy_entry(list + *end, size, entry) &&
	       address_split(entry, host, sizeof host, &port) && parse_address(host, out);
}

void client_address(const struct trusted_proxies *proxies, struct in6_addr peer,
                    const char *forwarded_for, char out[FORWARDED_ADDRESS_SIZE])
{
	struct in6_addr before;
	size_t end = strlen(forwarded_for);
	while (is_trusted_proxy(proxies, &peer) && take_last_entry(forwarded_for, &end, &before))
		peer = before;
	if (IN6_IS_ADDR_V4MAPPED(&peer)) {
		inet_ntop(AF_INET, peer.s6_addr + V4_OFFSET, out, FORWARDED_ADDRESS_SIZE);
		return;
	}
	memset(peer.s6_addr + V6_NETWORK_BYTES, 0, sizeof peer - V6_NETWORK_BYTES);
	inet_ntop(AF_INET6, &peer, out, FORWARDED_ADDRESS_SIZE);
}

#include "node/net/host_lookup.h"

#include <ctype.h>
#include <errno.h>
#include <netdb.h>
#include <string.h>

#include "node/net/net_address.h"
#include "proto/text/text.h"

#define HOST_SIZE 256 /* RFC 1035 limits a name to 255 bytes */

bool host_is_name(const char *text)
{
	char host[HOST_SIZE];
	const char *port;
	if (*text == '[' || !address_split(text, host, sizeof host, &port))
		return false;
	for (const char *at = host; *at != '\0'; at++) {
		if (!isalnum((unsigned char)*at) && strchr(".-_", *at) == NULL)
			return false;
	}
	/* getaddrinfo would read "10.0.1" as 10.0.0.1. */
	return host[strspn(host, "0123456789.")] != '\0';
}

static bool is_listed(const struct host_addresses *found, const struct address *address)
{
	for (uint32_t i = 0; i < found->count; i++) {
		if (address_equal(&found->list[i], address))
			return true;
	}
	return false;
}

static int resolve(const char *host, uint16_t port, struct host_addresses *found,
                   struct error *error)
{
	struct addrinfo *answers;
	int status =
	    getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &answers);
	if (status != 0)
		return error_set(error, -ENOENT, "cannot look up the host '%.100s': %s", host,
		                 gai_strerror(status));
	for (const struct addrinfo *at = answers; at != NULL && status == 0; at = at->ai_next) {
		struct sockaddr_storage raw = {0};
		struct address address;
		memcpy(&raw, at->ai_addr, at->ai_addrlen);
		address_from_socket(&raw, &address);
		address.port = port;
		if (is_listed(found, &address))
			continue;
		if (found->count < HOST_ADDRESSES_MAX)
			found->list[found->count++] = address;
		else
			status = error_set(error, -EINVAL,
			                   "the host '%.100s' has more than %d addresses", host,
			                   HOST_ADDRESSES_MAX);
	}
	freeaddrinfo(answers);
	return status;
}

int host_lookup(const char *text, uint16_t default_port, struct host_addresses *out,
                struct error *error)
{
	struct host_addresses found = {0};
	char host[HOST_SIZE] = "";
	const char *port_text = NULL;
	uint64_t port = default_port;
	int status;
	if (address_split(text, host, sizeof host, &port_text) && port_text != NULL &&
	    (!decimal_parse(port_text, UINT16_MAX, &port) || port == 0))
		return error_set(error, -EINVAL, "the port of '%.64s' is not between 1 and 65535",
		                 text);
	if (host_is_name(text)) {
		status = resolve(host, (uint16_t)port, &found, error);
	} else {
		status = address_parse(text, &found.list[0], error);
		found.list[found.count++].port = (uint16_t)port;
	}
	if (status == 0)
		*out = found;
	return status;
}

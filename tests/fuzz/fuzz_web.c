/*
 * What essaim-web takes from a request cannot end a line of the request that it forwards. The row
 * of an account survives decoding and encoding.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/web/server/client_address.h"
#include "node/web/server/header_values.h"
#include "proto/records/account.h"

static void check_text(const char *text)
{
	char credential[40] = "";
	const char *target = request_target(text);
	assert(target == NULL || (target[0] == '/' && strpbrk(target, " \t\r\n") == NULL));
	assert(!has_token(text, "upgrade") || strcasestr(text, "upgrade") != NULL);
	assert(host_port(text) >= 0 && host_port(text) <= UINT16_MAX);
	if (bearer_token(text, credential, sizeof credential))
		assert(strpbrk(credential, " \r\n") == NULL);
	if (cookie_value(text, "id", credential, sizeof credential))
		assert(credential[0] != '\0' && strpbrk(credential, " ;\r\n") == NULL);
	if (origin_is_host(text, "n1:7843"))
		assert(strncasecmp(text, "https://n1:7843", strlen("https://n1:7843")) == 0 &&
		       strchr(text, '.') == NULL);
}

/* Nothing that a client writes into X-Forwarded-For changes the address that a proxy appends. */
static void check_addresses(const char *text)
{
	struct trusted_proxies proxies = {0};
	char address[FORWARDED_ADDRESS_SIZE], *header;
	client_address(&proxies, mapped_address((struct in_addr){0}), text, address);
	assert(strcmp(address, "0.0.0.0") == 0);
	assert(trusted_proxies_add(&proxies, "::1, 192.0.2.0/29"));
	assert(asprintf(&header, "%s, 192.0.2.8:4711,192.0.2.7", text) > 0);
	client_address(&proxies, in6addr_loopback, header, address);
	assert(strcmp(address, "192.0.2.8") == 0);
	free(header);
	trusted_proxies_add(&proxies, text);
	client_address(&proxies, in6addr_loopback, text, address);
	assert(address[0] != '\0' && address[strspn(address, "0123456789abcdef.:")] == '\0');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t value[ACCOUNT_ROW_MAX];
	struct account account, again;
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	check_text(text);
	check_addresses(text);
	free(text);
	if (account_decode((struct bytes){data, size}, &account)) {
		size_t encoded = account_encode(&account, value, sizeof value);
		assert(account_decode((struct bytes){value, encoded}, &again));
		assert(again.role == account.role && strcmp(again.tag, account.tag) == 0);
	}
	return 0;
}

/*
 * What essaim-web takes from a request cannot end a line of the request that it forwards. The row
 * of an account survives decoding and encoding.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/web/server/header_values.h"
#include "proto/records/account.h"

static void check_text(const char *text)
{
	char credential[40] = "";
	size_t size;
	const char *target = request_target(text, &size);
	assert(size == 0 || (target[0] == '/' && strcspn(target, " \t\r\n") == size));
	if (bearer_token(text, credential, sizeof credential))
		assert(strpbrk(credential, " \r\n") == NULL);
	if (cookie_value(text, "id", credential, sizeof credential))
		assert(credential[0] != '\0' && strpbrk(credential, " ;\r\n") == NULL);
	if (origin_is_host(text, "n1:7843"))
		assert(strncasecmp(text, "https://n1:7843", strlen("https://n1:7843")) == 0 &&
		       strchr(text, '.') == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t value[ACCOUNT_ROW_MAX];
	struct account account, again;
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	check_text(text);
	free(text);
	if (account_decode((struct bytes){data, size}, &account)) {
		size_t encoded = account_encode(&account, value, sizeof value);
		assert(account_decode((struct bytes){value, encoded}, &again));
		assert(again.role == account.role && strcmp(again.tag, account.tag) == 0);
	}
	return 0;
}

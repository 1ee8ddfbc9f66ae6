#include "node/access/accounts.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/random_bytes.h"
#include "proto/crypto/seal.h"
#include "proto/text/text.h"

int account_name(enum registry_kind kind, const char *name, struct account_id *out,
                 struct error *error)
{
	size_t size = strlen(name);
	bool legal = isalnum((unsigned char)name[0]);
	if (size > ACCOUNT_NAME_MAX)
		return error_set(error, -E2BIG, "a name has at most %d characters",
		                 ACCOUNT_NAME_MAX);
	*out = (struct account_id){.key = {(char)kind}};
	for (size_t i = 0; i < size; i++) {
		legal =
		    legal && (isalnum((unsigned char)name[i]) || strchr("._@-", name[i]) != NULL);
		out->key[1 + i] = (char)tolower((unsigned char)name[i]);
	}
	return legal ? 0
	             : error_set(error, -EINVAL,
	                         "a name begins with an ASCII letter or a digit, and may also "
	                         "contain . _ @ -");
}

bool account_find(const struct gossip *g, struct account_id *id, struct account *out)
{
	struct kv_view row;
	if (!gossip_registry(g, text_bytes(id->key), &row) || !account_decode(row.value, out))
		return false;
	id->version = row.version;
	id->changed_wall = row.changed_wall;
	return true;
}

bool account_has_expired(const struct account *account)
{
	return account->expires_wall != 0 && account->expires_wall <= body_clock_wall();
}

bool account_same(const struct account_id *a, const struct account_id *b)
{
	return strcmp(a->key, b->key) == 0 && a->version == b->version &&
	       a->changed_wall == b->changed_wall;
}

bool account_is_current(const struct gossip *g, const struct account_id *id)
{
	struct account_id present = *id;
	struct account account;
	return account_find(g, &present, &account) && account_same(&present, id) &&
	       !account_has_expired(&account);
}

void secret_create(char out_text[SECRET_TEXT_SIZE], struct hash *out_hash)
{
	uint8_t secret[SECRET_SIZE];
	random_bytes(secret, sizeof secret);
	hex_format(secret, sizeof secret, out_text);
	hash_bytes(SEAL_REAL, secret, sizeof secret, out_hash);
	bytes_wipe(secret, sizeof secret);
}

bool secret_hash(const char *text, struct hash *out)
{
	uint8_t secret[SECRET_SIZE];
	if (strlen(text) != 2 * SECRET_SIZE || !hex_parse(text, secret, sizeof secret))
		return false;
	hash_bytes(SEAL_REAL, secret, sizeof secret, out);
	bytes_wipe(secret, sizeof secret);
	return true;
}

bool secret_matches(const struct hash *a, const struct hash *b)
{
	return bytes_equal_secret(a->bytes, b->bytes, HASH_SIZE);
}

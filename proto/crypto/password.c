#include "proto/crypto/password.h"

#include <sodium.h>
#include <string.h>

/* A damaged row must not occupy the host. */
#define PASSES_MAX 16
#define MEMORY_KIB_MAX (1024 * 1024)

static_assert(PASSWORD_SALT_SIZE == crypto_pwhash_argon2id_SALTBYTES, "the salt's size");

bool password_derive(const char *password, const struct password_hash *terms, struct hash *out)
{
	return terms->passes <= PASSES_MAX && terms->memory_kib <= MEMORY_KIB_MAX &&
	       crypto_pwhash(out->bytes, sizeof out->bytes, password, strlen(password), terms->salt,
	                     terms->passes, (size_t)terms->memory_kib * 1024,
	                     crypto_pwhash_ALG_ARGON2ID13) == 0;
}

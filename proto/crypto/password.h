/*
 * password.h: password hashes with libsodium's Argon2id. A call takes about 0.1 s and 64 MiB, so it
 * does not belong in an event loop.
 */
#ifndef ESSAIM_PASSWORD_H
#define ESSAIM_PASSWORD_H

#include "proto/words.h"

#define PASSWORD_MIN 8
#define PASSWORD_MAX 256
#define PASSWORD_SALT_SIZE 16
#define PASSWORD_PASSES 2 /* With the next value: libsodium's costs for interactive log-ins. */
#define PASSWORD_MEMORY_KIB 65536

/* The costs are stored, so that a later release can raise them. */
struct password_hash {
	uint32_t passes, memory_kib;
	uint8_t salt[PASSWORD_SALT_SIZE];
	struct hash hash;
};

/* Hashes with the costs and the salt of `terms`. False if they are invalid or memory is short. */
bool password_derive(const char *password, const struct password_hash *terms, struct hash *out);

#endif

/*
 * account.h: a user or an API token, as a registry row. Only the hash of its secret is stored.
 */
#ifndef ESSAIM_ACCOUNT_H
#define ESSAIM_ACCOUNT_H

#include "proto/crypto/password.h"
#include "proto/words.h"

#define ACCOUNTS_MAX 256    /* users and tokens together */
#define ACCOUNT_NAME_MAX 25 /* "token NAME" fits WHO_MAX_SIZE */
#define ACCOUNT_TAG_MAX 64
#define ACCOUNT_ROW_MAX 256

/* Stored: never renumber. */
enum account_role { ACCOUNT_VIEWER = 1, ACCOUNT_OPERATOR = 2, ACCOUNT_ADMIN = 3 };

struct account {
	enum account_role role;
	/* An operator acts only on guests with it; "": on all. Other roles keep it for a return. */
	char tag[ACCOUNT_TAG_MAX + 1];
	instant created_wall;
	instant expires_wall;          /* 0: never */
	struct password_hash password; /* of a user */
	struct hash token;             /* of a token */
};

/* Returns the size, or 0 if it does not fit. */
size_t account_encode(const struct account *in, uint8_t *out, size_t capacity);
bool account_decode(struct bytes in, struct account *out);

#endif

/*
 * account.h: a user or an API token, as a registry row. Passwords and tokens are stored as hashes.
 */
#ifndef ESSAIM_ACCOUNT_H
#define ESSAIM_ACCOUNT_H

#include "proto/crypto/password.h"
#include "proto/words.h"

#define ACCOUNTS_MAX 256    /* users and tokens together */
#define ACCOUNT_NAME_MAX 25 /* "token NAME" fits WHO_MAX_SIZE */
#define ACCOUNT_TAG_MAX 64
#define ACCOUNT_ROW_MAX 256
#define LOGIN_LEVEL 7       /* of TOTP and of sessions in the ledger */
#define TOTP_SECRET_SIZE 20 /* RFC 4226 recommends 160 bits. */

/* Stored: never renumber. */
enum account_role { ACCOUNT_VIEWER = 1, ACCOUNT_OPERATOR = 2, ACCOUNT_ADMIN = 3 };

/* One version of an account. Any change gives it another. */
struct account_id {
	char key[1 + ACCOUNT_NAME_MAX + 1]; /* of its row: the kind, then the name; "": none */
	uint64_t version;
	instant changed_wall;
};

struct totp {
	uint64_t id; /* random; 0: the user has no TOTP */
	uint8_t secret[TOTP_SECRET_SIZE];
	uint64_t first_step; /* Its code confirmed the enrolment, and so has been used. */
};

struct account {
	enum account_role role;
	/* An operator acts only on guests with it; "": on all. Other roles keep it for a return. */
	char tag[ACCOUNT_TAG_MAX + 1];
	instant created_wall;
	instant expires_wall;          /* 0: never */
	struct password_hash password; /* of a user */
	struct hash token;             /* of a token */
	struct totp totp;
};

/* Returns the size, or 0 if it does not fit. */
size_t account_encode(const struct account *in, uint8_t *out, size_t capacity);
bool account_decode(struct bytes in, struct account *out);

#endif

/*
 * totp.h: time-based one-time passwords (RFC 6238) through liboath, with the terms that every
 * authenticator app knows: SHA-1, six digits and steps of 30 seconds.
 */
#ifndef ESSAIM_TOTP_H
#define ESSAIM_TOTP_H

#include "proto/records/session.h"

#define TOTP_DIGITS 6
#define TOTP_TEXT_SIZE (TOTP_SECRET_SIZE * 8 / 5 + 1)
#define TOTP_FAILURES_MAX 10

enum totp_verdict {
	TOTP_RIGHT,
	TOTP_WRONG,
	TOTP_SKEWED, /* It is the code of another time. */
	/* The following ones leave the code_use as it is. */
	TOTP_USED,
	TOTP_LOCKED,
	TOTP_MALFORMED,
};

/* Judges a code as it was typed, and records its step or a failure in `use`. */
enum totp_verdict totp_check(const struct totp *totp, const char *text, instant wall,
                             struct code_use *use);

/* A random secret in base32. False: out of memory. */
bool totp_secret_create(char out[TOTP_TEXT_SIZE]);
bool totp_secret_parse(const char *text, uint8_t out[TOTP_SECRET_SIZE]);

#endif

#include "node/access/totp.h"

#include <ctype.h>
#include <liboath/oath.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/random_bytes.h"
#include "proto/crypto/seal.h"

#define STEP_SECONDS 30
#define ACCEPTED_STEPS 1 /* before and after the present one */
#define SKEW_STEPS 250   /* a little over two hours, for a wrong time zone */

/* Apps show a code as "123 456". */
static bool parse_code(const char *text, char out[TOTP_DIGITS + 1])
{
	size_t size = 0;
	for (; *text != '\0'; text++) {
		if (isspace((unsigned char)*text) || *text == '-')
			continue;
		if (!isdigit((unsigned char)*text) || size == TOTP_DIGITS)
			return false;
		out[size++] = *text;
	}
	out[size] = '\0';
	return size == TOTP_DIGITS;
}

enum totp_verdict totp_check(const struct totp *totp, const char *text, instant wall,
                             struct code_use *use)
{
	char code[TOTP_DIGITS + 1];
	uint64_t step = 0;
	if (use->failures >= TOTP_FAILURES_MAX)
		return TOTP_LOCKED;
	if (!parse_code(text, code))
		return TOTP_MALFORMED;
	oath_init();
	int distance =
	    oath_totp_validate3((const char *)totp->secret, TOTP_SECRET_SIZE, wall / SECOND,
	                        STEP_SECONDS, 0, SKEW_STEPS, NULL, &step, code);
	oath_done();
	if (distance < 0 || distance > ACCEPTED_STEPS) {
		use->failures++;
		return distance < 0 ? TOTP_WRONG : TOTP_SKEWED;
	}
	if (step <= use->step)
		return TOTP_USED;
	use->step = step;
	use->failures = 0;
	return TOTP_RIGHT;
}

static void free_secret(char *secret, size_t size)
{
	bytes_wipe(secret, size);
	free(secret);
}

bool totp_secret_create(char out[TOTP_TEXT_SIZE])
{
	uint8_t secret[TOTP_SECRET_SIZE];
	char *text = NULL;
	size_t size = 0;
	random_bytes(secret, sizeof secret);
	int status = oath_base32_encode((const char *)secret, sizeof secret, &text, &size);
	bytes_wipe(secret, sizeof secret);
	if (status != OATH_OK)
		return false;
	snprintf(out, TOTP_TEXT_SIZE, "%.*s", (int)size, text);
	free_secret(text, size);
	return true;
}

bool totp_secret_parse(const char *text, uint8_t out[TOTP_SECRET_SIZE])
{
	char *secret = NULL;
	size_t size = 0;
	if (strlen(text) != TOTP_TEXT_SIZE - 1 ||
	    oath_base32_decode(text, strlen(text), &secret, &size) != OATH_OK)
		return false;
	if (size == TOTP_SECRET_SIZE)
		memcpy(out, secret, size);
	free_secret(secret, size);
	return size == TOTP_SECRET_SIZE;
}

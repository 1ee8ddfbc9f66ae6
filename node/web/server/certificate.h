/*
 * certificate.h: the certificate that new connections get. Open connections keep theirs.
 */
#ifndef ESSAIM_CERTIFICATE_H
#define ESSAIM_CERTIFICATE_H

#include <openssl/types.h>
#include <time.h>

#include "proto/error.h"

#define FINGERPRINT_SIZE (32 * 3)
#define DAY_S (24L * 3600)

struct certificate {
	const char *path, *key_path;
	bool in_data_folder; /* The user has not named one. */
	SSL_CTX *context;
	char fingerprint[FINGERPRINT_SIZE]; /* SHA-256 */
	time_t valid_from, valid_until;
	struct error failure; /* of the last load or renewal; "": none */
};

/* These two change only `failure` if they return false. */
/* Reads the files. A missing one in the data folder is created. */
bool certificate_load(struct certificate *c);
/* Writes and loads a new self-signed certificate for the same key. */
bool certificate_renew(struct certificate *c);
/* Whether this program has made the loaded certificate. */
bool certificate_is_renewable(const struct certificate *c);

/* ---- self_signed.c ---- */

/* Writes the certificate and its key into one file. `key` NULL: a new one. */
int self_signed_write(const char *path, EVP_PKEY *key, struct error *error);
bool self_signed_is_ours(X509 *certificate);

#endif

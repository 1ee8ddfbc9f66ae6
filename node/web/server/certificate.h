/*
 * certificate.h: the server's certificate. All functions return 0, or a negative errno.
 */
#ifndef ESSAIM_CERTIFICATE_H
#define ESSAIM_CERTIFICATE_H

#include "node/web/server/server.h"
#include "proto/error.h"

/* Writes a new key and a self-signed certificate into one file, unless that file exists. */
int certificate_ensure(const char *path, struct error *error);
/* Checks that the key belongs to the certificate, and gives the certificate's SHA-256. */
int certificate_check(const char *certificate, const char *key, char out[FINGERPRINT_SIZE],
                      struct error *error);

#endif

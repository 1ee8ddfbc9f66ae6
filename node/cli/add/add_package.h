/*
 * add_package.h: the Debian package of essaim that is copied to another machine.
 *
 * Named, or the one that we run from: apt may have kept it; else it is made anew of the files that dpkg installed,
 * if these are still as they came.
 */
#ifndef ESSAIM_CLI_ADD_PACKAGE_H
#define ESSAIM_CLI_ADD_PACKAGE_H

#include <stddef.h>

#include "proto/crypto/checksum.h"
#include "proto/error.h"

#define PACKAGE_SIZE_MAX (64u * 1024 * 1024) /* some hundred times ours: another file was named */

struct package {
	char *data; /* owned; NULL: none */
	size_t size;
	const char *name; /* static */
	char version[64], architecture[32];
	char sum[SHA256_TEXT_SIZE];
};

/* Reads a .deb, which must be of essaim. 0, or negative errno with a sentence. */
int package_read(const char *path, struct package *out, struct error *error);

/* The package that is installed here. Negative errno: essaim is not installed as one, or it cannot be had. */
int package_find(struct package *out, struct error *error);

#define PACKAGE_EXTRAS_MAX 6

/* The other essaim packages that are installed here. Fails if one is damaged; the caller frees *count of them even then. */
int package_find_extras(struct package out[PACKAGE_EXTRAS_MAX], size_t *count, struct error *error);

void package_free(struct package *package);

#endif

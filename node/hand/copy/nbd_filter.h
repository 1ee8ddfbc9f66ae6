/*
 * nbd_filter.h: keeps the target of a live copy thin.
 *
 * QEMU's mirror writes every block, zeros too. A thin logical volume allocates those, and from QEMU
 * 9.1 on a raw file does as well. The filter reads the messages of the mirror's NBD client and
 * leaves out zeros where the target has never been written.
 *
 * Invariants
 *   1. Every message is forwarded as exactly one message, so the server's replies need no filter.
 *   2. Only requests that write zeros are changed, and only for an export that is listed.
 *   3. Nothing is changed after a message that is not understood, or once a second connection has
 *      chosen the same export.
 */
#ifndef ESSAIM_NBD_FILTER_H
#define ESSAIM_NBD_FILTER_H

#include <stdatomic.h>

#include "proto/words.h"

#define NBD_EXPORT_NAME_SIZE 128

/* A disk that reads as zeros wherever it has not been written. All connections share this. */
struct nbd_export {
	char name[NBD_EXPORT_NAME_SIZE];
	uint64_t size_bytes;
	atomic_uint connections;
};

/* One connection. Set the first two fields, and leave the others zero. */
struct nbd_filter {
	struct nbd_export *exports;
	unsigned export_count;
	struct nbd_export *chosen;
	uint8_t *written; /* a bitmap of the chosen export */
	uint8_t *buffer;
	bool greeted, gave_up;
};

/* The next bytes to forward, valid until the next call. Empty: the client has gone. */
struct bytes nbd_filter_read(struct nbd_filter *filter, int fd);
void nbd_filter_free(struct nbd_filter *filter);

#endif

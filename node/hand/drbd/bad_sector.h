/*
 * bad_sector.h: shared by the files that keep a bad sector on the last good copy from blocking I/O.
 */
#ifndef ESSAIM_DRBD_BAD_SECTOR_H
#define ESSAIM_DRBD_BAD_SECTOR_H

#include "node/hand/drbd/copies.h"

/* ---- bad_sector.c ---- */

/* Attaches the last good copy if it has a bad sector, and fails the requests for that sector. */
bool bad_sector_attach(const struct resource *resource, struct drbd_local local, bool own_guest);
/* Refuses while that sector is unreadable, because a resync would only ruin the other copy. */
void bad_sector_refuse_resync(const struct resource *resource);
/* The copy has been replaced, or overwritten by a resync. */
void bad_sector_forget(const struct resource *resource);
/* Whether a block of a recently failed request is still unreadable. */
bool bad_sector_exists(const struct resource *resource);
/* Tells the daemon. */
void bad_sector_report(uint64_t offset);
/* Ends the pause of the resync towards a Primary. Refuses while the sector is unreadable. */
void bad_sector_resume_resync(const struct resource *resource);

/* ---- bad_request.c ---- */

#define BAD_BLOCKS_MAX 16

struct bad_blocks {
	size_t count;
	uint64_t offsets[BAD_BLOCKS_MAX]; /* ascending */
};

/* Both attach the disk: the first on the Primary, the second if that is the other host. */
void fail_bad_requests(const struct resource *resource, const struct bad_blocks *bad);
void hold_bad_read(const struct resource *resource, const struct bad_blocks *bad,
                   const struct drbd_local *local);
/* Completes that if it was interrupted. False: it was not. */
bool bad_sector_finish(const struct resource *resource);

/* ---- bad_sector_peer.c ---- */

/* How long the other host holds a read of its bad sector. */
#define BAD_READ_HOLD_MS 4000

/* Restarts requests that wait for data which is within reach again. */
void thaw_requests(const struct resource *resource);
/* The same, but fails the reads of the other host's bad sector. */
void bad_peer_isolate(const struct resource *resource);
/* Completes that if it was interrupted. */
void bad_peer_finish(const struct resource *resource);

/* ---- guest_freezer.c ---- */

void guests_freeze(const struct resource *resource);
void guests_thaw(const struct resource *resource);

/* ---- io_errors.c ---- */

#define IO_ERRORS_KEPT 4 /* Reading a bad sector can take a disk several seconds. */

struct io_errors {
	struct drbd_io_error latest[IO_ERRORS_KEPT]; /* of the local disk, the latest first */
	bool write_failed;                           /* as in struct drbd_trouble */
};

struct io_errors io_errors_read(const struct resource *resource);

/* ---- netlink.c ---- */

struct netlink {
	int fd;
	uint16_t family;
};

struct netlink netlink_open(void);
/* It takes effect at once, but returns only when DRBD can write its metadata. */
void netlink_suspend_io(const struct netlink *link, uint32_t minor);

#endif

/*
 * backing_kind.h: what differs between the volumes that can lie beneath a copy.
 */
#ifndef ESSAIM_DRBD_BACKING_KIND_H
#define ESSAIM_DRBD_BACKING_KIND_H

#include "node/hand/drbd/drbd_helper.h"

struct backing_kind {
	/* The paths of the volumes with the copy's tag, one in each line. The caller frees them. */
	char *(*tagged)(const struct resource *resource);
	/* It takes a volume that exists with that path and tag. */
	void (*create)(const struct resource *resource);
	void (*clone)(const struct resource *resource, const char *origin);
	void (*extend)(const struct resource *resource, uint64_t bytes);
	void (*remove)(const struct resource *resource, const char *path);
	/* NULL, or it removes what an interrupted `clone` has left. */
	void (*remove_leftovers)(const struct resource *resource);
	/* Returns the reason of a failure, or NULL. */
	const char *(*activate)(const char *path);
	/* Refuses unless the volume can grow by that much. */
	void (*require_growth)(const struct resource *resource, uint64_t bytes);

	/* Lets a resync discard zeros where that is safe. Returns rs-discard-granularity, or 0. */
	uint64_t (*prepare_resync)(const struct resource *resource);
	/* Whether a new volume reads as zeros, also after a write to a part of a block. */
	bool (*starts_zeroed)(const struct resource *resource);
	/* The whole size if the volume is not thin. */
	uint64_t (*allocated)(const struct resource *resource);
	/* Refuses unless a pool can take the resync of `size` bytes with `data` allocated. */
	void (*require_room)(const struct resource *resource, uint64_t size, uint64_t data);
};

extern const struct backing_kind logical_backing, zvol_backing;

const struct backing_kind *backing_kind_of(const struct resource *resource);

#endif

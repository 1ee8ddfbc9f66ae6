/*
 * mirrors_internal.h: what the kernel's model (mirrors.c) shares with the daemon's part
 * (mirrors_upkeep.c) and the first rows (mirrors_rows.c).
 */
#ifndef ESSAIM_MIRRORS_INTERNAL_H
#define ESSAIM_MIRRORS_INTERNAL_H

#include "actions/drbd/drbd_takeover.h"
#include "simulator/world/world.h"

/* NULL: the guest is on shared storage. */
struct mirror *mirror_of(const struct world *w, uint32_t guest);
/* -1: that host has no copy. */
int mirror_side(const struct mirror *pair, const struct machine *host);
/* The name of its resource and its volume; valid until the next call. */
const char *mirror_disk_name(uint32_t guest, uint32_t disk);
/* From that host's ledger. False after the last disk. */
bool mirror_row(const struct machine *host, uint32_t guest, uint32_t disk, struct drbd_row *out);
struct drbd_local mirror_state(const struct world *w, const struct mirror *pair, int side,
                               uint32_t guest);

static inline uint32_t mirror_minor(uint32_t guest, uint32_t disk)
{
	return DRBD_FIRST_MINOR + disk * GUESTS_MAX + guest;
}

#endif

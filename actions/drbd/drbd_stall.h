/*
 * drbd_stall.h: judges replication by its progress.
 *
 * If a link passes DRBD's small keep-alive packets but not its data, each write waits for the
 * timeout of 42 seconds, and DRBD connects again at once. So after a timeout, or a resync that does
 * not advance, the peer is kept out for a time that doubles with each repetition.
 */
#ifndef ESSAIM_DRBD_STALL_H
#define ESSAIM_DRBD_STALL_H

#include "proto/records/inventory.h"

#define DRBD_STALL_TIME (20 * SECOND) /* The monitor reads a resync's counter every 5 s. */
#define DRBD_PAUSE_MIN (30 * SECOND)
#define DRBD_PAUSE_DOUBLINGS 5
#define DRBD_LINK_PROBATION (600 * SECOND) /* in sync, until the pause is the shortest again */

/* From this host's monitor, which has exact counters. */
struct drbd_flow {
	bool known;
	uint32_t timeouts;
	bool resyncing;      /* or exchanging bitmaps; not if it is paused */
	uint64_t left, size; /* bytes */
};

/* Zeroed at first. */
struct drbd_stall {
	struct drbd_flow last;
	instant advanced_at, troubled_at, paused_until;
	uint32_t strikes;
	bool stalled; /* and it has neither advanced nor been in sync since */
};

/* `resource` may be NULL. */
struct drbd_flow drbd_flow_of(const struct drbd_resource *resource);
void drbd_stall_note(struct drbd_stall *stall, const struct drbd_flow *flow, bool in_sync,
                     instant now);

#endif

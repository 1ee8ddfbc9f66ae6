/*
 * drbd_backing.h: watches the disk beneath a DRBD volume. It reads only /sys and /proc, which
 * answer while the disk hangs.
 */
#ifndef ESSAIM_DRBD_BACKING_H
#define ESSAIM_DRBD_BACKING_H

#include "actions/drbd/disk_progress.h"
#include "proto/records/inventory.h"

#define BACKING_DEVICES_MAX 8 /* from the top; a thin volume has four */

/* Zeroed at first. */
struct backing_progress {
	struct disk_progress drbd, devices[BACKING_DEVICES_MAX];
};

/* Takes one sample for `progress`. A request that DRBD has lost counts too. */
bool drbd_backing_hangs(const struct drbd_volume *volume, struct backing_progress *progress);

#endif

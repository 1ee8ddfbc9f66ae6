/*
 * mapper.h: the device mapper, by its ioctls. dmsetup cannot keep udev from probing a new device,
 * and udev would activate a guest's volume group that it found there.
 */
#ifndef ESSAIM_DRBD_MAPPER_H
#define ESSAIM_DRBD_MAPPER_H

#include <sys/types.h>

#include "node/hand/drbd/drbd_helper.h"

/* A range of a new device, which has the same offsets in `below`. With `below` 0 it gives errors.
 */
struct mapper_range {
	uint64_t end; /* It begins where the previous one ends. */
	dev_t below;
	dev_t flushed; /* If not 0, flushes go there instead, if the kernel has dm-delay. */
};

#define MAPPER_RANGES_MAX 128

/* Neither udev nor LVM looks into it. */
dev_t mapper_create(const char *name, const struct mapper_range *ranges, size_t count);
/* These accept a device that does not exist. A suspension waits for the open requests, and holds
 * new ones. */
void mapper_suspend(const char *name);
void mapper_resume(const char *name);
void mapper_remove(const char *name);
/* The first target's parameters or status; NULL if it has another type. Valid until the next call.
 */
const char *mapper_describe(dev_t device, const char *type, bool status);

#endif

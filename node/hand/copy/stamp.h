/*
 * stamp.h: a number that changes whenever a file or a block device is written to.
 */
#ifndef ESSAIM_STAMP_H
#define ESSAIM_STAMP_H

#include <stdint.h>
#include <sys/stat.h>

/* The sectors that were written or discarded since the device appeared. False, with errno. */
bool stamp_of_device(dev_t device, uint64_t *out_sectors);
/* That of a device, or else the time of the last change. */
bool stamp_of(const struct stat *file, uint64_t *out);

#endif

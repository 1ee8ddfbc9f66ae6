/*
 * ceph_disk.h: checks a Ceph image before a guest uses it.
 *
 * A function that returns an int returns an enum virt_exit, and explains a failure on stderr.
 */
#ifndef ESSAIM_VIRT_CEPH_DISK_H
#define ESSAIM_VIRT_CEPH_DISK_H

#include "proto/records/vm_needs.h"
#include "proto/records/volume.h"

/* Returns 0 or the error of ceph/client.h, and prints nothing. `out` is "" without a tag. */
int ceph_disk_read_tag(const char *source, char out[VOLUME_TAG_MAX + 1]);

/* Refuses an image whose tag is not `recorded`; "" accepts any tag. A missing image passes. */
int ceph_disk_check_tag(const char *source, const char *recorded);

/*
 * Removes the last arguments of the form tag:SOURCE=TAG from that list, which ends with NULL.
 * ceph_disk_check then requires those tags. The strings must last as long as the process.
 */
void ceph_disk_take_tags(char **arguments);

/* The image must exist and, if the guest can write to it, have the right tag. */
int ceph_disk_check(const struct vm_need *disk, bool starting);
int ceph_disk_exists(const char *source);
int ceph_disk_await_unused(const char *source);
/* Refuses an image whose lock the guest could not take. It need not exist yet. */
int ceph_disk_check_lock(const char *source);

#endif

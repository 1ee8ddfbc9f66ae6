/*
 * vm_disks.h: the disks of virtual machines: which storage one lies on, and whether two machines would write to the same.
 *
 * Invariants
 *   1. A volume of LVM has two names, /dev/VG/LV and /dev/mapper/VG-LV, and is one disk.
 *   2. A path means the same disk on two nodes only if it lies on a storage that is declared as shared.
 *   3. While a machine is started its disks are locked: another one that has one of them is refused, wherever it is.
 */
#ifndef ESSAIM_VM_DISKS_H
#define ESSAIM_VM_DISKS_H

#include "proto/storage.h"
#include "actions/engine/verb.h"
#include "proto/vm.h"

#define DISK_TITLE_MAX (NAME_MAX_SIZE + 1 + VM_PATH_MAX)

/* Is it a volume of that storage, by its path? */
bool disk_lies_on(const struct storage_row *storage, const char *source);
/* "STORAGE/NAME" of a volume, "STORAGE" of something else that lies there; false: it is not on that storage. */
bool disk_title(const struct storage_row *storage, const char *source, char out[DISK_TITLE_MAX + 1]);
/* Is it on a storage that is declared as shared? */
bool disk_is_shared(const struct engine_view *view, const char *source);
/* The first disk of `vm` that `other` writes to as well; NULL: there is none. `here`: both are on one node. */
const struct vm_disk *disk_in_common(const struct engine_view *view, const struct vm_seen *vm, const struct vm_seen *other, bool here);
/* A lock for each disk that it writes to on that node. False: they do not fit. */
bool disks_lock(const struct engine_view *view, const struct vm_seen *vm, node_id node, struct lock_list *locks);

#endif

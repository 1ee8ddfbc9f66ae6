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

#include "proto/records/storage.h"
#include "actions/engine/verb.h"
#include "proto/records/vm.h"

#define DISK_TITLE_MAX (NAME_MAX_SIZE + 1 + VM_PATH_MAX)

/* Is it a volume of that storage, by its path? */
bool disk_lies_on(const struct storage_row *storage, const char *source);
/* "STORAGE/NAME" of a volume, "STORAGE" of something else that lies there; false: it is not on that storage. */
bool disk_title(const struct storage_row *storage, const char *source, char out[DISK_TITLE_MAX + 1]);
/* Is it on a storage that is declared as shared? */
bool disk_is_shared(const struct engine_view *view, const char *source);
/* The same for a disk or state of a description. A remote disk is shared unless the host itself serves it. */
bool need_is_shared(const struct engine_view *view, const struct vm_need *need);
/* Equal for all names of one disk. */
uint64_t disk_hash(const char *source, uint64_t seed);
/* The first disk of `vm` that it cannot use while `other` runs; NULL: there is none. `here`: both are on one node. */
const char *disk_in_common(const struct engine_view *view, const struct vm_seen *vm, const struct vm_seen *other, bool here);

#define VM_PARTIAL_REASON "a file system does not answer, or its paths are too many or too long"

enum disk_use { DISK_UNUSED, DISK_USE_UNKNOWN, DISK_USED };
/* Does the machine need that file, device or network disk, now or later? If that is unknown, *out_reason says why. */
enum disk_use disk_use_by(const struct vm_seen *vm, const char *path, const char **out_reason);
/* The reason against removing or renaming it. */
void disk_use_say(enum disk_use use, const char *machine, const char *node, const char *reason, struct step_why *why);
/* `node` is 0 for a disk on a shared storage. False: no room. */
bool disk_lock(const char *source, node_id node, struct lock_list *locks);
/* The locks of the volume commands, for those of its disks that are volumes of a shared storage. False: they do not fit. */
bool disks_lock_shared_volumes(const struct engine_view *view, const struct vm_seen *vm, struct lock_list *locks);
/* A lock for each disk that it writes to on that node. False: they do not fit. */
bool disks_lock(const struct engine_view *view, const struct vm_seen *vm, node_id node, struct lock_list *locks);

#endif

/*
 * host.h: what essaim-virt and essaim-lxc share: their input and output, and the checks of this
 * host that need neither libvirt nor LXC.
 *
 * A function that returns an int returns an enum virt_exit, and explains a failure on stderr.
 */
#ifndef ESSAIM_VIRT_HOST_H
#define ESSAIM_VIRT_HOST_H

#include <jansson.h>
#include <limits.h>

#include "actions/programs.h"
#include "actions/vm/driver.h"

/* Prints one line on stderr, and returns `code`. */
int virt_fail(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints the driver's line. NULL: there is no such machine. */
int virt_print(const struct vm_seen *vm);
/* Reads stdin to its end, or to a NUL because a tunnel has no end. False: it does not fit. */
bool virt_read_input(char *out, size_t room, size_t *size);
/* The path of a helper beside this program. False: it is not installed. */
bool virt_find_helper(const char *name, char out[PATH_MAX]);
int64_t monotonic_ms(void);

/* Finds the file or device `path`, or else the volume `path`.raw. `what` names it in the error. */
int virt_find_file(const char *what, const char *path, char out[PATH_MAX]);
/* It may be an inactive logical volume, or an image of Ceph. */
int virt_disk_exists(const char *source);
/* The same, but a file must also be readable and not empty. */
int virt_disk_has_data(const char *source);
/* Unless `starting`, a logical volume may be inactive and a DRBD device Secondary. */
int virt_has_file(const struct vm_need *disk, bool starting);
int virt_has_link(const struct vm_need *link);
/* Are `wanted` bytes of memory left, besides those `promised` to other machines? */
int virt_has_memory(uint64_t wanted, uint64_t promised);
/* For a path that does not exist: does it name a logical volume that this host's LVM can see? */
bool virt_volume_is_inactive(const char *path);

/* These check a NEW-FILE and the "folders" of `receives` (migrate.h). */
int virt_check_new_file(const char *word);
int virt_check_folders(json_t *folders);

#endif

/*
 * inspect.h: what a path leads to on this host.
 */
#ifndef ESSAIM_VIRT_INSPECT_H
#define ESSAIM_VIRT_INSPECT_H

#include <limits.h>
#include <sys/stat.h>

#include "actions/vm/definition/qcow2_header.h"
#include "actions/vm/definition/vm_disks.h"

struct inspection {
	/* Without links, also if it does not exist. A mapped device is /dev/mapper/NAME. */
	char path[PATH_MAX];
	int error; /* of stat, or of reading the header */
	struct stat status;
	struct stat folder; /* in which the path is missing; otherwise zero */
	enum qcow2_result format;
	struct qcow2_header header;
};

/*
 * False: a file system hangs. Later calls then fail at once until it answers, so that a dead NFS
 * server does not keep this host from reporting and stopping its machines.
 */
bool inspect_path(const char *path, bool with_header, struct inspection *out);

/* The same inode, or the same block device. */
bool inspections_match(const struct inspection *a, const struct inspection *b);

/*
 * Prints two marks that are equal on all hosts that reach the same file or mapped device, or
 * nothing if the path is missing. Returns an enum virt_exit.
 */
int inspect_print_identity(const char *path);
/* Prints "yes" if a new file in that folder can share the blocks of `path`. */
int inspect_print_reflinks(const char *path, const char *folder);

/* As disk_use_by, but by the identity of the file or device. */
enum disk_use inspection_use_by(const struct vm_seen *vm, const struct inspection *wanted,
                                const char **out_reason);

/* `name` as seen from the folder that contains `path`. False: too long. */
bool path_beside(const char *path, const char *name, char out[PATH_MAX]);

#endif

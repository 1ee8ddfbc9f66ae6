/*
 * guest.h: libvirt's pull-mode backup of a running machine. machine_release ends it.
 */
#ifndef ESSAIM_BACKUP_GUEST_H
#define ESSAIM_BACKUP_GUEST_H

#include <libvirt/libvirt.h>

#include "node/hand/backup/save.h"

/* NULL: libvirt does not answer. */
virConnectPtr guest_connect(void);
virDomainPtr guest_find(const char *uuid);
[[noreturn]] void guest_fail(const char *action);
/* For a snapshot. The second returns whether nothing is left to thaw. */
enum consistency guest_freeze(virDomainPtr domain);
bool guest_thaw(virDomainPtr domain);
/* Starts libvirt's job for the saver's disks. */
enum consistency guest_begin(virDomainPtr domain, const struct saver *s);
/* Each disk is an export with the name of its target. `context` is that of NBD's block status. */
void guest_open_export(const char *name, const char *context, struct image *out);
/* The path of a file that libvirt removes when the guest stops. */
const char *guest_file(const char *name, char out[PATH_MAX]);

#endif

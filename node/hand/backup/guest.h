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
_Noreturn void guest_fail(const char *action);
/* Starts libvirt's job for the saver's disks. */
enum consistency guest_begin(virDomainPtr domain, const struct saver *s);
void guest_open_disk(const char *target, struct image *out);

#endif

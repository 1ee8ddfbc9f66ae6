/*
 * guest.h: libvirt's pull-mode backup of a running machine. machine_release ends it.
 */
#ifndef ESSAIM_BACKUP_GUEST_H
#define ESSAIM_BACKUP_GUEST_H

#include <libvirt/libvirt.h>

#include "node/hand/backup/backup.h"

/* NULL: libvirt does not answer. */
virConnectPtr guest_connect(void);
virDomainPtr guest_find(const char *uuid);
_Noreturn void guest_fail(const char *action);
/* Starts libvirt's job for these disks. True: the guest's file systems were frozen for it. */
bool guest_begin(virDomainPtr domain, const json_t *disks);
void guest_open_disk(const char *target, struct image *out);

#endif

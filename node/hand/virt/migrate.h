/*
 * migrate.h: the words of essaim-virt for `vm migrate`. Each takes the machine's UUID first.
 *
 *     departs LABELS live|offline   can it leave? Its description, and a line with its platform
 *                                   and those disks' capacity and allocation
 *     receives LABELS PLATFORM [NEW-FILE]...
 *                                   could the definition on stdin run here, given those disks?
 *     migrate TAG NODE RATE resume|hold [LABEL file|block raw|qcow2 PATH]...
 *     sent TAG, received            the source's and the target's state (migration_recovery.h)
 *     thaw, yield                   resume or stop a frozen source
 *     proceed                       resume a complete target, then as `received`
 *     discard paused|any            stop and undefine the target's copy
 *     vacate                        undefine the source's copy, and forget the hand-over
 *
 * The first two print their objections on stdout. A platform is MACHINE,CPU[,+FEATURE|,-FEATURE]...
 * where CPU is a model, =HASH for the host's own processor, or empty if it does not matter.
 */
#ifndef ESSAIM_VIRT_MIGRATE_H
#define ESSAIM_VIRT_MIGRATE_H

#include <libxml/tree.h>

#include "actions/vm/migration.h"
#include "node/hand/virt/virt.h"

/* -1: it is none of these words. */
int virt_migration(virConnectPtr libvirt, int argc, char **argv);

/* migrate_check.c */
int virt_departs(virDomainPtr domain, char **words);
int virt_receives(virConnectPtr libvirt, const struct vm_uuid *uuid, char **words);
/* Finds a writable file that is not copied, and that libvirt does not know to be shared. */
bool migrate_find_exported(const struct vm_seen *vm, const char *labels, struct vm_need *out);

/* migrate_platform.c */
void platform_describe(virConnectPtr libvirt, xmlDocPtr domain, bool with_cpu,
                       char out[MIGRATION_PLATFORM_SIZE]);
int platform_check(virConnectPtr libvirt, xmlDocPtr domain, const char *platform);

/* migrate_transfer.c */
int virt_transfer(virDomainPtr domain, char **words);
void migrate_remove_sockets(virDomainPtr domain);

/* migrate_record.c: the source's durable record that the target has taken the guest over. */
bool handover_record(virDomainPtr domain, const char *tag);
/* 1, 0, or -1 if the record cannot be read. */
int handover_is_recorded(const struct vm_uuid *uuid, const char *tag);
void handover_forget(const struct vm_uuid *uuid);

#endif

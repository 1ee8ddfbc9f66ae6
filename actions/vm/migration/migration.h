/*
 * migration.h: an open `vm migrate` as its steps, libvirt's hook and the HA guard see it.
 *
 *     migration_plan       what moves where, and what rules it out
 *     migration_checks     what the two hosts are asked, and how their answers are judged
 *     migration_steps      the steps of every migration
 *     migration_live       the transfer of a running guest, and migration_recovery's decision
 *     migration_local      the steps for disks that move within one host
 *     migration_snapshots  libvirt's snapshots in an offline migration
 *     migration_placement  the master's part: rows, and hosts that do not answer
 *     verb_vm_hand_over    the placement of a guest on DRBD, during its pause
 *     verb_vm_migrate      the order of the steps
 *
 * The memo holds what that of `vm start --on` does, the flags below, and
 *     labels=          the disks that are copied (disk_rewrite.h)
 *     sizes=           their capacity and allocation in bytes, each number after a blank
 *     platform=        the machine type and CPU that the target must offer
 *     guest=           its CD images and what only the running guest needs, from essaim-virt
 *     to=              the name of the target, for advice
 *     source= target=  the states of migration_recovery.h
 */
#ifndef ESSAIM_MIGRATION_H
#define ESSAIM_MIGRATION_H

#include "actions/engine/verb.h"
#include "actions/vm/definition/vm_definition.h"
#include "proto/records/vm.h"

#define MIGRATION_LEVEL 5
#define MIGRATION_CHECKS_LEVEL 6 /* every host compares CD images and observes disks */
#define MIGRATION_PLATFORM_SIZE 2048
#define MIGRATION_SOCKET_SIZE 108 /* sun_path */

/* Positions among the operation's targets. */
enum { MIGRATION_SOURCE, MIGRATION_TARGET };

#define MIGRATION_LIVE "live"
#define MIGRATION_LOCAL "local"         /* the machine stays on its host */
#define MIGRATION_SNAPSHOTS "snapshots" /* libvirt has some, and they go along */
#define MIGRATION_ACTIVE "active"       /* the guest is to be running or paused in the end */
#define MIGRATION_GUARDED "guarded"     /* the target stops the guest when it has no permit */
#define MIGRATION_PREPARED "prepared"   /* the live transfer may have begun */
#define MIGRATION_RELEASED "released"   /* the guest cannot run on the source any more */

/* The bytes of memory that the target must have left. Huge pages do not count. */
uint64_t migration_memory(const struct vm_definition *definition);

bool migration_has(const char *memo, const char *flag);
void migration_note(const struct step_context *context, const char *flag);

/* The open migration of that machine from or to `node`, or NULL. Valid as a row of the view is. */
const struct operation_row *migration_find(const struct engine_view *view,
                                           const struct vm_uuid *uuid, node_id node);
/* May libvirt on `node` receive that guest now? */
bool migration_is_expected(const struct engine_view *view, const struct vm_uuid *uuid,
                           node_id node);

/*
 * The path of QEMU's socket for the channel "memory" or "nbd", equal on both hosts. False: the name
 * does not fit, and AppArmor would deny the path that is used instead.
 */
bool migration_socket(const char *channel, const char *name, char out[MIGRATION_SOCKET_SIZE]);

#endif

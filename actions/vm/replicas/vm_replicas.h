/*
 * vm_replicas.h: the managed DRBD resources that a machine needs, and where they let it run.
 * vm_replica_steps.h has the steps that promote and demote them.
 *
 * A machine with a disk on a `drbd` storage keeps a copy of its UEFI variables and TPM state in a
 * small volume of that storage, which is named after its UUID.
 */
#ifndef ESSAIM_VM_REPLICAS_H
#define ESSAIM_VM_REPLICAS_H

#include "actions/drbd/drbd_rows.h"
#include "actions/storage/disk_list.h"
#include "proto/records/vm.h"

#define VM_REPLICAS_MAX 24 /* their rows must fit one command's input */
#define VM_STATE_VOLUME_PREFIX "state-"
#define VM_STATE_VOLUME_SIZE "8M"

struct vm_replicas {
	uint32_t count;
	struct drbd_row disks[VM_REPLICAS_MAX];
	bool too_many;
	bool on_classic_stack; /* adopted or not */
	bool needs_state, has_state;
	struct drbd_row state; /* without has_state, only its storage and volume are set */
};

/* By its definition and its host's report. Valid until the next call; not for use in vm_walk. */
const struct vm_replicas *vm_replicas_of(const struct engine_view *view, const struct vm_row *row);
bool vm_replicas_include(const struct vm_replicas *replicas, const char *resource);
/* Whether a disk or the state of that machine is on this per-disk resource. */
bool vm_uses_replica(const struct engine_view *view, const struct vm_row *machine,
                     const struct drbd_row *resource);
/* Whether the ledger marks that node's copy of one of the disks. */
bool vm_replicas_outdated_on(const struct engine_view *view, const struct vm_replicas *replicas,
                             node_id node);
bool vm_state_is_replicated(const struct engine_view *view, const struct vm_seen *vm);
/* The Ceph pool, "rbd:POOL", that has the copy of its state. False: it needs none, or DRBD has it.
 */
bool vm_state_pool(const struct engine_view *view, const struct vm_row *row,
                   char out[DISK_PATH_SIZE]);
/* False: the resource is not a state volume. */
bool replica_state_owner(const struct drbd_row *resource, struct vm_uuid *out);

/*
 * These append to `why` as step_why_more does. `live`: the machine would migrate to `node`. While
 * its host answers and uses a disk, the copy on `node` must be connected and up to date.
 */
void vm_object_to_replicas(const struct engine_view *view, const struct vm_row *row, node_id node,
                           bool live, struct step_why *why);
/* The disks that have only one usable copy, also if that is the other host's, or whose copies
 * differ. */
void vm_object_to_single_copy(const struct engine_view *view, const struct vm_row *row,
                              struct step_why *why);
/* What its resources have against `ha = restart`. */
void vm_object_to_restart(const struct engine_view *view, const struct vm_row *row, bool running,
                          struct step_why *why);

#endif

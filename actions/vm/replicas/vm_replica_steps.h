/*
 * vm_replica_steps.h: steps that change the roles of a machine's DRBD resources. They skip a
 * machine that has none. After an interrupted operation each host cleans up by
 * actions/drbd/drbd_tasks.h.
 */
#ifndef ESSAIM_VM_REPLICA_STEPS_H
#define ESSAIM_VM_REPLICA_STEPS_H

#include "actions/drbd/drbd_call.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_steps.h"

/* Adds the per-disk resources that `node` has a copy of to a call of essaim-drbd. */
void vm_replicas_add(const struct engine_view *view, const struct vm_replicas *replicas,
                     node_id node, bool with_state, struct command_line *out);
/* `mode` is described in node/hand/virt/state/state_mirror.h. */
void vm_call_pool_state(const struct vm_row *row, const char *word, const char *pool,
                        struct command_line *out);
void vm_call_attach_state(const struct vm_row *row, const struct drbd_row *volume, const char *mode,
                          struct command_line *out);

CHECK(vm_shares_replicas); /* in a live migration, whose memo has live=yes */
CHECK(vm_has_replicas);
CHECK(vm_may_promote);
CHECK(vm_must_demote);
CHECK(vm_may_attach_state);
CHECK(vm_may_load_state); /* also from a Ceph pool */
CHECK(vm_must_detach_state);
BUILD(vm_promote);
BUILD(vm_demote);
BUILD(vm_share);
BUILD(vm_unshare);
BUILD(vm_promote_state);
BUILD(vm_attach_state);
BUILD(vm_detach_state);
/* A failure is only a warning, because the host tries again on its own. */
JUDGE(vm_replicas_released);

#define REPLICA_STEP(title, target, when, ...)                                                     \
	{.name = (title),                                                                          \
	 .where = (target),                                                                        \
	 .check = (when),                                                                          \
	 .repeatable = true,                                                                       \
	 .timeout = CHANGING,                                                                      \
	 __VA_ARGS__}

#define PROMOTE_REPLICAS(target)                                                                   \
	REPLICA_STEP("promote its DRBD disks", target, vm_may_promote,                             \
	             .act = {vm_promote, drbd_call_done},                                          \
	             .undo = {vm_demote, vm_replicas_released})
#define DEMOTE_REPLICAS(target)                                                                    \
	REPLICA_STEP("save its UEFI variables and TPM state", target, vm_must_detach_state,        \
	             .act = {vm_detach_state, vm_replicas_released}, .harmless = true),            \
	    REPLICA_STEP("demote its DRBD disks", target, vm_must_demote,                          \
	                 .act = {vm_demote, vm_replicas_released},                                 \
	                 .undo = {vm_promote, drbd_call_done})

/* Before a cold start. In a live migration libvirt carries the state. */
#define ATTACH_STATE(target)                                                                       \
	REPLICA_STEP("promote its state volume", target, vm_may_attach_state,                      \
	             .act = {vm_promote_state, drbd_call_done},                                    \
	             .undo = {vm_detach_state, vm_replicas_released}),                             \
	    REPLICA_STEP("load its UEFI variables and TPM state", target, vm_may_load_state,       \
	                 .act = {vm_attach_state, vm_did}, .harmless = true)

/* On both hosts, around a live migration. */
#define SHARE_REPLICAS(target)                                                                     \
	REPLICA_STEP("allow two DRBD primaries", target, vm_shares_replicas,                       \
	             .act = {vm_share, drbd_call_done},                                            \
	             .undo = {vm_unshare, vm_replicas_released})
#define UNSHARE_REPLICAS(target)                                                                   \
	REPLICA_STEP("forbid two DRBD primaries", target, vm_shares_replicas,                      \
	             .act = {vm_unshare, vm_replicas_released}, .harmless = true)

#endif

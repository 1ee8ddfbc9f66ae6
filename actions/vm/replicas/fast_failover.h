/*
 * fast_failover.h: `vm set --failover fast`. DRBD's fencing protects such a guest instead of
 * permits and the watchdog.
 *
 *     vm set --failover fast    --> its host asks for `vm arm` --> fast_armed, and not guarded
 *     vm set --failover normal  --> its host guards it         --> `vm arm`: armed
 *
 * Invariants
 *   1. Everything that the guest can write is on per-disk resources of one pair of hosts, and
 *      its host can pause it.
 *   2. LEAVE_REPLICA does not prove that the guest is off. It allows only a start on the other
 *      host, whose placement commits with the marks of actions/drbd/drbd_takeover.h, and the end
 *      of operations that hold up this start.
 */
#ifndef ESSAIM_FAST_FAILOVER_H
#define ESSAIM_FAST_FAILOVER_H

#include "actions/vm/migration/vm_leave.h"
#include "proto/records/drbd_row.h"

#define FAST_FAILOVER_WARNING                                                                      \
	"if its host is only cut off, the old instance can still use the network for about 5 "     \
	"seconds, but cannot write"

/* Appends to `why`, as step_why_more does, what speaks against invariant 1. */
void fast_object(const struct engine_view *view, const struct vm_row *row, struct step_why *why);
/*
 * For a verb that gives the guest something writable on that storage; "" stands for any other
 * place. Returns 0, or -EINVAL with the reason.
 */
int fast_admit_storage(const struct engine_view *view, const struct vm_row *row,
                       const char *storage, struct step_why *why);

/* The fast guest that uses this resource, or NULL. Valid until the next call. */
const struct vm_row *fast_guest_of(const struct engine_view *view, const struct drbd_row *resource);

/* As leave_proof_of_vm, and LEAVE_REPLICA if that holds. Not for use in vm_walk. */
enum leave_proof leave_proof_to_start(const struct engine_view *view, const struct vm_row *row);
/* Whether its host reports a volume for which it pauses the guest. */
bool fast_is_paused(const struct engine_view *view, const struct vm_row *row);

/*
 * These add the changes of the guest's volumes, and set `out->more` if some do not fit. Otherwise
 * the first leaves room for the placement. `from` is the old host.
 */
bool fast_begin_takeover(const struct engine_view *view, const struct vm_row *row,
                         struct verb_changes *out);
bool fast_end_takeover(const struct engine_view *view, const struct vm_row *row, node_id from,
                       struct verb_changes *out);
bool fast_takeover_is_open(const struct engine_view *view);
/* Whether the new host has yet to claim its first volume. */
bool fast_takeover_is_pending(const struct engine_view *view, const struct vm_row *row,
                              node_id from);
/* Whether a host that was lost in a seizure may have taken over the guest that runs on this side.
 */
bool fast_takeover_may_be_lost(const struct engine_view *view, const struct drbd_row *resource,
                               int side);

#endif

/*
 * vm_wanted.h: what operations write into the row of a machine with `ha = restart`, and how they
 * end when their node is dead.
 *
 *     `vm start`, the hook of `virsh start`   --> running
 *     `vm stop`, `vm shutdown`                --> off
 *     `vm record`, from the machine's host    --> either (vm_reconcile.h)
 */
#ifndef ESSAIM_VM_WANTED_H
#define ESSAIM_VM_WANTED_H

#include "actions/vm/vm_steps.h"

extern const struct verb verb_vm_record;

/* Changes the row in memory. False if there is nothing to write. */
bool vm_want(const struct engine_view *view, struct vm_row *row, enum vm_wanted wanted);
/* Adds that change for the operation's machine. */
bool vm_want_rows(CONTEXT, enum vm_wanted wanted, struct verb_changes *out);
/* `rows` of the verbs that stop a machine. */
bool vm_stopped_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                     struct step_why *why);

/* Places it on `to`. The caller has a proof that it does not run where it was placed. */
void vm_row_move(const struct engine_view *view, struct vm_row *row, node_id to);
/*
 * After the move of an armed machine, gives its new host the time to get a permit. The machine
 * cannot run there without one, so the wait for an unreachable host does not begin again.
 */
bool vm_note_new_host(const struct engine_view *view, const struct vm_row *row,
                      struct verb_changes *out);
/* Is a proof newer than this node's report that the machine is alive there? */
bool vm_report_is_outdated(const struct engine_view *view, const struct engine_member *node,
                           const struct vm_row *row);

/* `silence` of the verbs that lock a machine. A stop has its effect if the host is dead. */
enum silence_action vm_silence(CONTEXT, node_id node, struct step_why *why);
enum silence_action vm_stop_silence(CONTEXT, node_id node, struct step_why *why);
/* Did the operation end in that way? */
bool vm_node_was_lost(CONTEXT);
/* In a fast fail-over, the new host can start nothing before its claim, and cannot claim once the
 * guest is placed back. */
bool vm_takeover_is_unclaimed(CONTEXT, const struct vm_row *row);
/* Has the node of the present leg left its orders unanswered for too long? */
bool vm_node_is_mute(CONTEXT);

#endif

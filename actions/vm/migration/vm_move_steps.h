/*
 * vm_move_steps.h: the steps of `vm start` that take everything along to another host.
 *
 * The memo: digest= of the definition that the old host's libvirt has, files= (vm_fingerprint),
 * media= (its CD images, as that host lists them), and carry=yes if the machine has UEFI variables
 * or TPM state.
 */
#ifndef ESSAIM_VM_MOVE_STEPS_H
#define ESSAIM_VM_MOVE_STEPS_H

#include "actions/vm/vm_steps.h"

/* For a failover: notes what the dead host last reported. False: the memo is full. */
bool vm_note_last_report(const struct plan_context *context, const struct vm_row *row,
                         struct operation_plan *plan);

/*
 * Cuts the line of CD images off an answer to `describe UUID media`, and notes it in the memo.
 * False: the memo is full.
 */
bool vm_note_media(struct bytes *answer, char *memo, struct step_why *why);

BUILD(vm_describe);                /* The old host also lists the CD images, once. */
JUDGE(vm_judge_departure);         /* memo state=none if libvirt has no lasting definition */
JUDGE(vm_judge_defined_departure); /* the same, but that is a failure */
JUDGE(vm_judge_arrival);
CHECK(vm_edits_are_recorded); /* waits for node/upkeep/definition_sync.c */
/* Probe and undo of the shutdown. A start that libvirt broke off leaves the machine paused. */
JUDGE(vm_is_halted);
BUILD(vm_run_again);
/*
 * Each call of essaim-virt loads libvirt, which limits the speed of a fail-over. So one call
 * replaces and describes a machine's definition, and the steps around it are usually skipped.
 */
CHECK(vm_may_have_earlier);
BUILD(vm_define_anew);
JUDGE(vm_defined_anew);
CHECK(vm_arrival_is_unchecked);
BUILD(vm_check_arrival);
CHECK(vm_has_state);
BUILD(vm_import_state);
BUILD(vm_release);

#endif

/*
 * vm_preflight.h: what the verbs of guests ask a host before they are planned. Questions about the
 * users of disks are in disk_release.h.
 */
#ifndef ESSAIM_VM_PREFLIGHT_H
#define ESSAIM_VM_PREFLIGHT_H

#include "actions/engine/preflight.h"
#include "proto/records/vm.h"

/* False for a host that is away, has no hypervisor or runs a release that answers no questions. */
bool vm_host_can_be_asked(const struct engine_view *view, const struct engine_member *node);

/* For a dry run that asks what its steps would find out. 0 with the answer; -EIO: the host's
 * program has failed; another -errno: there is no answer, and the plan goes on without one. */
int vm_ask_in_dry_run(const struct plan_context *context, struct host_question question,
                      struct bytes *answer, struct step_why *why);

/*
 * Checks the argument `confirm`: the guest's name, or the UUID that a dry run has answered with.
 * On entry, `why` has the refusal for any other word.
 */
int vm_check_confirmed(const struct plan_context *context, const struct vm_row *row,
                       struct step_why *why);

/* What the guest's host says now. False: it has not answered. */
bool vm_described_by_host(const struct plan_context *context, const struct vm_row *row,
                          struct vm_seen *out);

/* These wait until the host's report is current, because their plans take the disks from it. */
int vm_preflight_delete(const struct plan_context *context, struct step_why *why);
int vm_preflight_revert(const struct plan_context *context, struct step_why *why);
int vm_preflight_clone(const struct plan_context *context, struct step_why *why);
int vm_preflight_migrate(const struct plan_context *context, struct step_why *why);
int vm_preflight_evacuate(const struct plan_context *context, struct step_why *why);

/* Only a dry run asks what the steps would, so that a fail-over does not wait for these answers. */
int vm_preflight_start(const struct plan_context *context, struct step_why *why);
int vm_preflight_undefine(const struct plan_context *context, struct step_why *why);
/* `check` is the step of a power verb that refuses a guest for its state. */
int vm_preflight_state(const struct plan_context *context, const struct verb_step *check,
                       struct step_why *why);
/* Also before a new disk is created. */
int vm_preflight_device(const struct plan_context *context, struct step_why *why);

#endif

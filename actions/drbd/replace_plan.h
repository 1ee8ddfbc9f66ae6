/*
 * replace_plan.h: the plans of `drbd replace`; verb_drbd_replace.c has its steps.
 *
 * The memo's `old` says whether the old host "answers" or is "away". Its `mode` is one of:
 *
 *     (none)    the copy is replaced by a new one
 *     missing   the reconciler has a missing copy built, and DRBD fills it after the operation
 *     resume    an earlier attempt has recorded the new copy, which is not complete
 *     finish    the new copy has become complete since, so only the old one is left to delete
 */
#ifndef ESSAIM_REPLACE_PLAN_H
#define ESSAIM_REPLACE_PLAN_H

#include "actions/drbd/verb_drbd.h"

/* The targets. If the old host is away, the new one stands in and skips those steps. */
enum { SURVIVOR, NEW_HOST, OLD_HOST, HOSTS };

int replace_plan(const struct plan_context *context, struct operation_plan *out,
                 struct step_why *why);
/* Whether the selected resources can do without the other copy. 0, or -errno with the reason. */
int replace_check_resources(CONTEXT, node_id survivor, struct step_why *why);

#endif

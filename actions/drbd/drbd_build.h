/*
 * drbd_build.h: the steps that build DRBD resources, for every verb that needs new ones.
 *
 *     plan        drbd_build_plan
 *     steps       DRBD_BUILD_STEPS: survey both hosts, then build, connect and synchronize
 *     leg_rows    if drbd_build_due: drbd_reserve or drbd_reserve_volume for each resource
 *     rows        drbd_build_rows
 *
 * The steps work on all rows in DRBD_BUILDING that carry the operation's number. They leave them
 * connected, UpToDate and Secondary on both hosts; undone, they leave nothing. Without
 * drbd_build_plan they are skipped. Their memo keys start with "d." and take up to 300 bytes.
 */
#ifndef ESSAIM_DRBD_BUILD_H
#define ESSAIM_DRBD_BUILD_H

#include "actions/drbd/drbd_call.h"

/*
 * Checks the level and both hosts. `storage` is of type drbd; it need not be in the ledger. The
 * caller sets the targets. Returns 0, or -errno with the reason.
 */
int drbd_build_plan(const struct plan_context *context, const struct storage_row *storage,
                    struct operation_plan *plan, struct step_why *why);
/* Whether both hosts have been surveyed and nothing has been reserved yet. */
bool drbd_build_due(const struct step_context *context);
/*
 * Adds `row` to the changes. The caller sets kind, size and what lies on top, and may set the name.
 * This function fills in the rest.
 */
bool drbd_reserve(const struct step_context *context, const struct storage_row *storage,
                  struct drbd_row *row, struct verb_changes *out, struct step_why *why);
bool drbd_reserve_volume(const struct step_context *context, const char *storage,
                         const char *volume, uint64_t size, struct verb_changes *out,
                         struct step_why *why);
/* Done: the resources become ready and per-disk ones get their volume rows. Undone: they go. */
bool drbd_build_rows(const struct step_context *context, enum operation_state state,
                     struct verb_changes *out, struct step_why *why);

/* DRBD_BUILD_STEPS(first, second): positions of the two hosts among the targets; 7 steps. */

#endif

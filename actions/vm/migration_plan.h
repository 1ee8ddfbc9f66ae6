/*
 * migration_plan.h: decides how a machine moves and which disks are copied, and judges what its two
 * hosts answer. The operation and its dry run share these checks.
 */
#ifndef ESSAIM_MIGRATION_PLAN_H
#define ESSAIM_MIGRATION_PLAN_H

#include "actions/storage/disk_list.h"
#include "actions/vm/migration.h"

bool migration_is_live(const struct plan_context *context);
int migration_plan(const struct plan_context *context, struct operation_plan *out,
                   struct step_why *why);

/* The words after `departs UUID` and `receives UUID`. They point to static memory. */
void migration_departure_words(const char *memo, const char *out[2]);
/* The paths of the new files follow, and point into `disks`. Returns the number of words. */
#define MIGRATION_ARRIVAL_WORDS (2 + DISKS_MAX)
uint32_t migration_arrival_words(const char *memo, const struct disk_list *disks,
                                 const char *out[MIGRATION_ARRIVAL_WORDS]);

/* Judges the answer to `departs`, and notes in the memo what the target has to match. */
bool migration_can_depart(const struct engine_view *view, const struct vm_row *row,
                          struct bytes answer, char *memo, struct step_why *why);
/* Has the target room for the disks, by the sizes in that answer? */
bool migration_has_room(const struct engine_view *view, const struct disk_list *disks,
                        const char *memo, struct step_why *why);
/* Judges the answer to `receives`. STEP_WAIT: the target has not observed a storage yet. */
enum step_verdict migration_can_arrive(const struct engine_view *view, node_id target,
                                       struct bytes answer, const char *memo, struct step_why *why);

#endif

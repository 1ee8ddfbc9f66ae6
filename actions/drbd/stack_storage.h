/*
 * stack_storage.h: what `drbd create` and `drbd adopt` share: a classic stack's hosts, and the
 * `drbd-lvm` storage on top of it.
 */
#ifndef ESSAIM_STACK_STORAGE_H
#define ESSAIM_STACK_STORAGE_H

#include "actions/drbd/drbd_rows.h"

/* The two members that report a resource of that name. 0, or -errno with the reason. */
int stack_hosts(const struct engine_view *view, const char *name, struct engine_member out[2],
                struct step_why *why);
/* Checks that the name is legal and not managed yet, and takes the locks. */
int stack_plan(const struct plan_context *context, const char *name, const char *storage,
               struct operation_plan *out, struct step_why *why);
/* The storage that the row describes, without its id. False, with the reason: it cannot be added.
 */
bool stack_storage(const struct engine_view *view, const struct drbd_row *row,
                   struct storage_row *out, struct step_why *why);
/* Adds that storage to the changes. */
bool stack_storage_add(const struct step_context *context, const struct drbd_row *row,
                       struct verb_changes *out, struct step_why *why);

/* Lets both hosts report the stack as up, so that the user's next command is not refused. */
enum step_verdict stack_reported(const struct step_context *context, struct step_why *why);
#define AWAIT_STACK_REPORTS(at)                                                                    \
	{.name = "wait for the hosts' reports",                                                    \
	 .where = (at),                                                                            \
	 .check = stack_reported,                                                                  \
	 .harmless = true,                                                                         \
	 .optional = true,                                                                         \
	 .timeout = 15 * SECOND}

#endif

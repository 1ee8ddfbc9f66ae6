/*
 * migration_plan.h: decides how a machine moves and which disks are copied.
 */
#ifndef ESSAIM_MIGRATION_PLAN_H
#define ESSAIM_MIGRATION_PLAN_H

#include "actions/vm/migration/migration.h"

#define MIGRATION_EMULATED_TEXT                                                                    \
	"warning: without KVM, QEMU 7.2 can lose changes to a guest's memory in a live migration"

bool migration_is_of_container(const struct plan_context *context);
/* Is it a running container, and --offline was not given? */
bool migration_restarts_container(const struct plan_context *context);
bool migration_is_live(const struct plan_context *context);
bool migration_is_local(const struct plan_context *context);
bool migration_takes_snapshots(const struct plan_context *context);
int migration_plan(const struct plan_context *context, struct operation_plan *out,
                   struct step_why *why);

#endif

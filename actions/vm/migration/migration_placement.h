/*
 * migration_placement.h: the master's part of `vm migrate`; see struct verb.
 *
 * Invariants
 *   1. The placement changes only after the source has released the guest, or is proven to be off.
 *   2. A machine that is armed for failover stays armed: both hosts guard it during the operation.
 *   3. The row keeps the source's definition until the end, so that an undo can restore it.
 *   4. The operation never waits for a host that is proven to be off.
 */
#ifndef ESSAIM_MIGRATION_PLACEMENT_H
#define ESSAIM_MIGRATION_PLACEMENT_H

#include "actions/vm/migration/migration_steps.h"

bool migration_leg_rows(CONTEXT, struct verb_changes *out, struct step_why *why);
bool migration_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                    struct step_why *why);
enum silence_action migration_silence(CONTEXT, node_id node, struct step_why *why);
bool migration_may_abandon(const struct operation_row *operation, struct step_why *why);

#endif

/*
 * current_plan.h: lets a search reuse its result within one plan, during which the ledger cannot
 * change.
 */
#ifndef ESSAIM_CURRENT_PLAN_H
#define ESSAIM_CURRENT_PLAN_H

#include "actions/engine/verb.h"

/* A number that no other call of preflight_plan has. 0: no plan is being made with that view. */
uint64_t current_plan(const struct engine_view *view);

#endif

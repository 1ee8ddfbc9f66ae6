/*
 * current_plan.h: the plan that is being made, for code that has only the view. The ledger cannot
 * change during a plan, so a search can reuse its result.
 */
#ifndef ESSAIM_CURRENT_PLAN_H
#define ESSAIM_CURRENT_PLAN_H

#include "actions/engine/verb.h"

/* A number that no other call of preflight_plan has. 0: no plan is being made with that view. */
uint64_t current_plan(const struct engine_view *view);
/*
 * Notes that the plan rests on a report which may not show the result of the previous operation.
 * The master then repeats a command's plan until that operation is PREFLIGHT_REPORT_LAG old.
 */
void current_plan_doubts_report(const struct engine_view *view);

#endif

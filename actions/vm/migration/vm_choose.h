/*
 * vm_choose.h: which other node can take a machine? The best one (actions/vm/ha/placement.h) without any objection.
 */
#ifndef ESSAIM_VM_CHOOSE_H
#define ESSAIM_VM_CHOOSE_H

#include "actions/vm/vm_plan.h"

/* Of the one that "name" means. 0, or -errno: why the one that was the best could not, or why it cannot leave. */
int vm_place_best(const struct plan_context *context, struct vm_place *out, struct step_why *why);
/* The same of place->row. */
int vm_choose(const struct plan_context *context, struct vm_place *place, struct step_why *why);
/* For `alternative` of struct verb. */
bool vm_alternative(const struct engine_view *view, const struct engine_request *child, uint32_t position, struct engine_member *out);

#endif

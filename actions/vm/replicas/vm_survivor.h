/*
 * vm_survivor.h: a guest on DRBD whose host is dead, and the host that has the other copies.
 */
#ifndef ESSAIM_VM_SURVIVOR_H
#define ESSAIM_VM_SURVIVOR_H

#include "actions/vm/vm_plan.h"

/* Its host was declared dead or fenced, and HA is not going to start it elsewhere. */
bool vm_is_stranded(const struct engine_view *view, const struct vm_row *row);
/* False: it is not stranded, or no host that answers has a copy of each of its DRBD disks. */
bool vm_survivor(const struct engine_view *view, const struct vm_row *row,
                 struct engine_member *out);
/* Returns 0 without a survivor. Otherwise -EHOSTUNREACH, with the command that moves it there. */
int vm_refuse_stranded(const struct engine_view *view, const struct vm_row *row,
                       struct step_why *why);
/* As vm_place_of, with that refusal. */
int vm_place_alive(const struct plan_context *context, struct vm_place *out, struct step_why *why);

#endif

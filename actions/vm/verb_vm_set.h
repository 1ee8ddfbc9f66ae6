/*
 * verb_vm_set.h: the options of `vm set` that are stored in a machine's record, for the verbs that
 * make a new one.
 */
#ifndef ESSAIM_VERB_VM_SET_H
#define ESSAIM_VERB_VM_SET_H

#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/ha/placement_rule.h"

/* clang-format off */
#define VM_RECORD_ARGUMENTS \
	{"order", ARGUMENT_TEXT, false, "the autostart order: 1 to 999, or none"}, \
	{"tags", ARGUMENT_TEXT, false, "words with commas between"}, \
	{"ha", ARGUMENT_TEXT, false, "restart or no: start it elsewhere if its host dies"}, \
	PLACEMENT_ARGUMENTS
/* clang-format on */

/* For the plan, whose blob is the definition. 0, or -errno with the reason. */
int vm_settings_check_new(const struct plan_context *context,
                          const struct vm_definition *definition, node_id node,
                          struct step_why *why);
/* The machine exists by now, so a rule that has become invalid is only left out, as `why` says. */
void vm_settings_take_new(const struct step_context *context, struct vm_row *row,
                          struct step_why *why);

#endif

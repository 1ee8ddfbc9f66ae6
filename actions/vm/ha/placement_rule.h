/*
 * placement_rule.h: the settings `vm set --nodes` and `--apart` (struct vm_placement).
 *
 * Invariants
 *   1. A rule restricts moves. A machine may always start on the node that it is placed on.
 *   2. A removed node stays in the rule, so that a rule never turns into "any node" by itself.
 */
#ifndef ESSAIM_PLACEMENT_RULE_H
#define ESSAIM_PLACEMENT_RULE_H

#include <jansson.h>

#include "actions/vm/vm_rows.h"

#define PLACEMENT_ARGUMENTS                                                                        \
	{"nodes", ARGUMENT_TEXT, false, "the only nodes that it may run on, or any"},              \
	    {"apart", ARGUMENT_TEXT, false, "a group whose machines avoid each other, or none"}

bool placement_allows(const struct engine_view *view, const struct vm_row *row, node_id node);
/* 0, or -EPERM with advice. */
int placement_check(const struct engine_view *view, const struct vm_row *row,
                    const struct engine_member *node, struct step_why *why);
/* Says that the rule leaves no other host, and returns -EPERM. */
int placement_refuse_all(const struct engine_view *view, const struct vm_row *row,
                         struct step_why *why);
/* Adds to the plan's text if the machine would join another one of its group on that node. */
void placement_warn(const struct engine_view *view, const struct vm_row *row, node_id node,
                    struct operation_plan *out);

bool placement_is_given(const struct arguments *arguments);
/* Takes "nodes" and "apart" into the row. 0, or -errno with the reason. */
int placement_take(const struct engine_view *view, const struct arguments *arguments,
                   struct vm_row *row, struct step_why *why);

/* Replaces the former ids of nodes that have changed their keys. Returns whether there was one. */
bool placement_carry(const struct engine_view *view, struct vm_placement *placement);
/* The machine's host was removed and has joined again as `node`. */
void placement_rejoin(struct vm_row *row, node_id node);

/* The names in the rule, as a new array. With `removed`, former members appear by their ids. */
json_t *placement_nodes_json(const struct engine_view *view, const struct vm_row *row,
                             bool removed);
/* A new object with "nodes", "apart" and "shares_host_with". */
json_t *placement_json(const struct engine_view *view, const struct vm_row *row);

#endif

/*
 * evacuate.c: `node evacuate` and `node restore`. Dry runs find a target and a method for each
 * machine, and the moves become the children of one workflow.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/engine/workflow.h"
#include "node/procedures/move_method.h"
#include "proto/text/shell.h"

struct evacuation {
	struct procedure *p;
	const char *node;
	bool back; /* `node restore` */
	json_t *machines, *plans, *children;
	size_t running; /* on the node */
};

static bool is(const json_t *vm, const char *key, const char *value)
{
	return strcmp(json_text(vm, key), value) == 0;
}

static bool runs(const json_t *vm)
{
	return !is(vm, "state", "off") && !is(vm, "state", "missing") &&
	       !is(vm, "state", "crashed");
}

static void consider_machine(struct evacuation *e, json_t *vm)
{
	const char *name = json_text(vm, "name");
	e->running += is(vm, "node", e->node) && runs(vm);
	if (!json_truth(vm, "managed") || !is(vm, "placed", json_text(vm, "node")) ||
	    !is(vm, e->back ? "home" : "placed", e->node))
		return;
	if (runs(vm))
		json_array_append(e->machines, vm);
	else if (e->back)
		procedure_notice(e->p, "'%s' is off, and stays on %s: essaim vm migrate %s --to %s",
		                 name, json_text(vm, "node"), SHELL_WORD(name), e->node);
}

/* The dry run of `node evacuate` returns only when this node's list agrees with the host. */
static int find_machines(struct evacuation *e)
{
	struct procedure *p = e->p;
	json_t *list = NULL, *vm;
	size_t i;
	int code = workflow_plan_child(p, json_array_get(e->children, 0), e->plans, &p->failure);
	if (code == CODE_DONE)
		code = procedure_ask(p, "vm list", json_object(), &list, &p->failure);
	e->running = 0;
	json_array_foreach(json_member(list, "vms"), i, vm) consider_machine(e, vm);
	json_decref(list);
	return code;
}

static void add_move(struct evacuation *e, const char *name, const struct move_method *method)
{
	char title[300];
	snprintf(title, sizeof title, "'%s'", name);
	json_t *child = workflow_child(title, "vm", method->verb, method->arguments);
	json_object_set_new(child, "group", json_integer((json_int_t)json_array_size(e->children)));
	if (!e->back && strcmp(method->verb, "migrate") == 0)
		json_object_set_new(child, "any_node", json_string("to"));
	json_array_append_new(e->children, child);
}

/*
 * An evacuation is refused if any machine cannot move. A restore brings back the others, and the
 * workflow reports that one.
 */
static int try_plan(struct evacuation *e, struct move_plan *plan)
{
	struct step_why why = {""};
	json_t *vm;
	int code = CODE_DONE;
	size_t i;
	json_array_foreach(e->machines, i, vm)
	{
		const char *name = json_text(vm, "name");
		struct failure f = {0};
		struct move_method method;
		procedure_progress(e->p, "checking %s (%zu of %zu)", name, i + 1,
		                   json_array_size(e->machines));
		bool found =
		    move_method_find(e->p, vm, e->back ? e->node : NULL, plan, &method, &f);
		const char *reason = f.why + (f.why[0] == '\n');
		if (f.code > CODE_FAILED) {
			e->p->failure = f;
			code = f.code;
			break;
		}
		if (!found && e->back)
			method.arguments = json_pack("{s:s, s:s, s:s}", "name", name, "to", e->node,
			                             "restores", "yes");
		if (found || e->back)
			add_move(e, name, &method);
		else
			say(why.text + strlen(why.text), sizeof why.text - strlen(why.text),
			    "\n'%s': %.*s", name, (int)strcspn(reason, "\n"), reason);
		json_array_append_new(e->plans, json_pack("{s:s}", "text", method.text));
	}
	if (code == CODE_DONE && why.text[0] != '\0')
		code = procedure_refuse(e->p, ERROR_STATE_CONFLICT, why.text, "");
	return code;
}

static void truncate_array(json_t *array, size_t size)
{
	while (json_array_size(array) > size)
		json_array_remove(array, json_array_size(array) - 1);
}

/* Keeping a group apart can leave gaps that are too small for a later machine. */
static int plan_moves(struct evacuation *e)
{
	struct move_plan plan = {.promised = json_object(), .targets = json_object()};
	size_t children = json_array_size(e->children);
	size_t plans = json_array_size(e->plans);
	int code = try_plan(e, &plan);
	if (code == CODE_FAILED && plan.met_group) {
		truncate_array(e->children, children);
		truncate_array(e->plans, plans);
		json_object_clear(plan.promised);
		json_object_clear(plan.targets);
		e->p->failure = (struct failure){0};
		plan.ignores_groups = true;
		code = try_plan(e, &plan);
	}
	json_decref(plan.promised);
	json_decref(plan.targets);
	return code;
}

/* From WORKFLOW_LEVEL on, the master checks this. */
static int require_empty(struct evacuation *e)
{
	int code = find_machines(e);
	if (code != CODE_DONE || e->running == 0)
		return code;
	failure_set(&e->p->failure, CODE_FAILED, "the node is not empty",
	            "a virtual machine was started there meanwhile, or runs there without being "
	            "placed there");
	failure_hint(&e->p->failure, "essaim vm list --node %s", e->node);
	return CODE_FAILED;
}

/* Otherwise the moves of another workflow would be reported as obstacles to those of this one. */
static int require_no_workflow(struct evacuation *e)
{
	struct procedure *p = e->p;
	if (p->level < WORKFLOW_LEVEL)
		return CODE_DONE;
	json_t *list = json_pack("{s:s, s:O}", "subject", e->node, "children", e->children);
	char *text = json_dumps(list, JSON_COMPACT);
	json_t *args = json_pack("{s:s, s:s}", "name", e->node, "definition", text);
	int code = procedure_plan(p, "node", p->command->verb, args, NULL, &p->failure);
	json_decref(args);
	free(text);
	json_decref(list);
	return code;
}

static int move_machines(struct evacuation *e)
{
	struct procedure *p = e->p;
	int code = require_no_workflow(e);
	if (code == CODE_DONE)
		code = find_machines(e);
	if (code == CODE_DONE)
		code = plan_moves(e);
	if (code != CODE_DONE || json_truth(p->args, "dry_run"))
		return code != CODE_DONE ? code : workflow_describe(p, e->plans);
	for (size_t i = 1; i < json_array_size(e->plans); i++)
		procedure_notice(p, "%s", json_text(json_array_get(e->plans, i), "text"));
	code = workflow_start(p, e->node, json_pack("{s:s}", "name", e->node),
	                      json_incref(e->children));
	return code == CODE_DONE && !e->back && p->level < WORKFLOW_LEVEL ? require_empty(e) : code;
}

static int run(struct procedure *p, bool back)
{
	const char *node = json_text(p->args, "name");
	json_t *mark =
	    workflow_child(node, "node", p->command->verb, json_pack("{s:s}", "name", node));
	struct evacuation e = {p, node, back, json_array(), json_array(), json_pack("[o]", mark),
	                       0};
	int code = move_machines(&e);
	json_decref(e.machines);
	json_decref(e.plans);
	json_decref(e.children);
	return code;
}

int procedure_node_evacuate(struct procedure *p)
{
	return run(p, false);
}

int procedure_node_restore(struct procedure *p)
{
	return run(p, true);
}

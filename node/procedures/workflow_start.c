/*
 * workflow_start.c: hands a list of operations to the master (actions/engine/workflow.h). While a
 * member runs release 0.1.0, the list runs here instead, and ends if this daemon does.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/engine/workflow.h"
#include "node/procedures/procedure.h"

json_t *workflow_child(const char *title, const char *noun, const char *verb, json_t *args)
{
	json_t *child = operation_request(noun, verb, args);
	json_object_del(child, "dry_run");
	json_object_set_new(child, "title", json_string(title));
	json_decref(args);
	return child;
}

int workflow_plan_child(struct procedure *p, const json_t *child, json_t *plans, struct failure *f)
{
	json_t *request = json_copy((json_t *)child), *plan = NULL;
	json_object_set_new(request, "dry_run", json_true());
	int code = procedure_ask(p, "op start", request, &plan, f);
	bool known = false;
	for (size_t i = 0; i < json_array_size(plans); i++)
		known = known || json_equal(json_array_get(plans, i), plan);
	if (code == CODE_DONE && !known)
		json_array_append(plans, plan);
	json_decref(plan);
	return code;
}

int workflow_describe(struct procedure *p, const json_t *plans)
{
	p->result = json_array_size(plans) > 0
	                ? json_copy(json_array_get(plans, 0))
	                : json_pack("{s:i, s:s, s:s}", "operation", 0, "result", "done", "text",
	                            "nothing would be done");
	for (size_t i = 1; i < json_array_size(plans); i++)
		json_object_set_new(p->result, "text",
		                    json_pack("s++", json_text(p->result, "text"), "; ",
		                              json_text(json_array_get(plans, i), "text")));
	return CODE_DONE;
}

/* ---- below WORKFLOW_LEVEL ---- */

static enum operation_state state_named(const char *name)
{
	for (enum operation_state state = OPERATION_DONE; state < OPERATION_UNKNOWN; state++) {
		if (strcmp(name, operation_state_name(state)) == 0)
			return state;
	}
	return OPERATION_UNKNOWN;
}

static void run_child(struct procedure *p, const json_t *children, struct workflow_state *state)
{
	const json_t *child = workflow_request(children, state);
	struct failure f = {0};
	json_t *started = NULL, *ended = NULL;
	procedure_progress(p, "%s (%u of %u)", json_text(child, "title"),
	                   state->position + !state->undoing, state->count);
	int code = procedure_change(p, "op start", json_copy((json_t *)child), &started, &f);
	if (code == CODE_DONE)
		procedure_wait(p, json_number(started, "operation"), &ended, &f);
	if (ended != NULL)
		workflow_advance(children, state, state_named(json_text(ended, "result")),
		                 json_text(ended, "text"));
	else
		workflow_advance(children, state,
		                 code == CODE_DONE || code == CODE_UNKNOWN ? OPERATION_UNKNOWN
		                                                           : OPERATION_UNDONE,
		                 f.why);
	if (strcmp(json_text(ended, "result"), "done") == 0) {
		json_decref(p->result);
		p->result = json_incref(ended);
	}
	json_decref(started);
	json_decref(ended);
}

static int run_here(struct procedure *p, const json_t *children)
{
	char what[96];
	struct workflow_state state = {.count = (uint32_t)json_array_size(children)};
	while (workflow_request(children, &state) != NULL)
		run_child(p, children, &state);
	if (!state.failed && reasons_listed(state.outcome.text))
		procedure_notice(p, "%s", workflow_text(&state).text);
	if (!state.failed)
		return CODE_DONE;
	snprintf(what, sizeof what, "'%s %s' failed", p->command->noun, p->command->verb);
	failure_set(&p->failure, state.unknown ? CODE_UNKNOWN : CODE_FAILED, what,
	            state.outcome.text);
	failure_hint(&p->failure, "essaim audit");
	return p->failure.code;
}

static int hand_to_master(struct procedure *p, const char *subject, json_t *args, json_t *children)
{
	json_t *list = json_pack("{s:s, s:O}", "subject", subject, "children", children);
	char *text = json_dumps(list, JSON_COMPACT);
	json_object_set_new(args, "definition", json_string(text));
	int code = text != NULL && strlen(text) <= OPERATION_BLOB_MAX
	               ? procedure_finish(p, p->command->verb, json_incref(args))
	               : procedure_refuse(p, ERROR_TOO_LARGE,
	                                  "the list of its operations exceeds the limit of 56 KiB: "
	                                  "handle some of the machines one by one first",
	                                  "essaim vm list");
	free(text);
	json_decref(list);
	return code;
}

int workflow_start(struct procedure *p, const char *subject, json_t *args, json_t *children)
{
	int code = p->level >= WORKFLOW_LEVEL ? hand_to_master(p, subject, args, children)
	                                      : run_here(p, children);
	json_decref(args);
	json_decref(children);
	return code;
}

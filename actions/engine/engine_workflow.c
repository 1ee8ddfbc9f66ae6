/*
 * engine_workflow.c: the master starts the children of a workflow (workflow.h), and commits the end
 * of each in the parent's row before it starts the next.
 */
#include <string.h>

#include "actions/engine/engine_inside.h"
#include "actions/engine/workflow.h"

#define ASK_AGAIN (SECOND / 4)
/* A refusal may pass: a new master has no reports yet, and the daemons take locks for a moment. */
#define REFUSAL_PATIENCE (10 * SECOND)
#define REPORT_PATIENCE (40 * SECOND) /* A host reports its machines at least every 30 s. */

static struct slot *open_child(const struct engine *e, const struct slot *parent)
{
	struct workflow_state state = workflow_state_of(&parent->row);
	struct request_id id = workflow_child_id(parent->row.number, &state);
	return slot_by_id((struct engine *)e, &id);
}

/* The caller frees it. */
static json_t *load_list(const struct engine *e, const struct slot *slot)
{
	const struct engine_view *view = e->settings.view;
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row row;
	operation_name(&slot->row.id, name);
	if (!view->row(view->context, REGISTRY_BLOB, (struct bytes){name, sizeof name}, &row))
		return NULL;
	return json_loadb((const char *)row.bytes.data, row.bytes.size, 0, NULL);
}

static const char *text_of(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}

/* With `node`, that replaces the argument that "any_node" names. */
static void fill_request(const struct engine *e, const struct slot *parent, const json_t *child,
                         const char *node, struct engine_request *out)
{
	struct workflow_state state = workflow_state_of(&parent->row);
	const char *blob = text_of(json_object_get(child, "blob")), *name;
	json_t *value;
	*out = (struct engine_request){.id = workflow_child_id(parent->row.number, &state),
	                               .ask = ASK_START,
	                               .from = view_known_as(e->settings.view, parent->row.from),
	                               .blob = {(const uint8_t *)blob, strlen(blob)}};
	memcpy(out->who, parent->row.who, sizeof out->who);
	say(out->noun, sizeof out->noun, "%s", text_of(json_object_get(child, "noun")));
	say(out->verb, sizeof out->verb, "%s", text_of(json_object_get(child, "verb")));
	json_object_foreach(json_object_get(child, "arguments"), name, value)
	{
		bool replaced =
		    node != NULL && strcmp(name, text_of(json_object_get(child, "any_node"))) == 0;
		arguments_add(&out->arguments, name, replaced ? node : text_of(value));
	}
}

/* True: it has started, or waits for answers. */
static bool try_child(struct engine *e, struct slot *slot, const struct engine_request *request,
                      uint32_t attempt, struct step_why *why)
{
	enum engine_result result = operation_begin(e, request, NULL, why);
	slot->checked_attempt = result == ENGINE_CHECKING ? attempt : 0;
	return result == ENGINE_CHECKING || result == ENGINE_STARTED;
}

static bool start_on_any_node(struct engine *e, struct slot *slot, const json_t *child)
{
	const struct engine_view *view = e->settings.view;
	struct engine_request request;
	struct engine_member node;
	struct step_why ignored;
	if (json_object_get(child, "any_node") == NULL)
		return false;
	fill_request(e, slot, child, NULL, &request);
	for (uint32_t i = slot->checked_attempt > 1 ? slot->checked_attempt - 2 : 0;
	     slot->verb->alternative != NULL ? slot->verb->alternative(view, &request, i, &node)
	                                     : view->member(view->context, i, &node);
	     i++) {
		fill_request(e, slot, child, node.name, &request);
		if (try_child(e, slot, &request, i + 2, &ignored))
			return true;
	}
	return false;
}

static bool has_waited(struct engine *e, struct slot *slot, duration patience)
{
	if (slot->unanswered_since == 0)
		slot->unanswered_since = e->now.boot;
	return e->now.boot - slot->unanswered_since >= patience;
}

static enum step_verdict ask_verb(struct engine *e, struct slot *slot,
                                  const struct engine_request *child, struct step_why *why)
{
	struct step_context context = {.view = e->settings.view,
	                               .operation = &slot->row,
	                               .self = e->settings.self,
	                               .now_wall = e->now.wall};
	return slot->verb->workflow(&context, child, why);
}

/* Returns whether it has changed the state instead. */
static bool start_child(struct engine *e, struct slot *slot, const json_t *children,
                        struct workflow_state *state)
{
	const json_t *child = workflow_request(children, state);
	struct engine_request request;
	struct step_why why = {""};
	if (!workflow_follow_guest(e->settings.view, child)) {
		workflow_advance(children, state, OPERATION_UNDONE,
		                 "the machine was deleted meanwhile");
		return true;
	}
	fill_request(e, slot, child, NULL, &request);
	if (workflow_applies(&(struct plan_context){.blob = request.blob})) {
		workflow_advance(children, state, OPERATION_UNDONE, "workflows cannot be nested");
		return true;
	}
	enum step_verdict verdict = ask_verb(e, slot, &request, &why);
	if (verdict == STEP_SKIP) {
		workflow_skip(children, state);
		return true;
	}
	/* A start that the ledger refuses comes back here without a reason. */
	if (has_waited(e, slot, 3 * REFUSAL_PATIENCE) && slot->checked_attempt == 0) {
		workflow_advance(children, state, OPERATION_UNDONE,
		                 "the ledger did not accept it: essaim doctor");
		return true;
	}
	if (slot->checked_attempt <= 1) {
		if ((verdict == STEP_OK && try_child(e, slot, &request, 1, &why)) ||
		    !has_waited(e, slot, REFUSAL_PATIENCE))
			return false;
		memcpy(slot->report.text, why.text,
		       sizeof why.text); /* No node reports on a workflow. */
		slot->report.cause = why.cause;
	}
	if (verdict == STEP_OK && start_on_any_node(e, slot, child))
		return false;
	workflow_advance(children, state, OPERATION_UNDONE, slot->report.text);
	return true;
}

static void finish(struct engine *e, struct slot *slot, struct workflow_state *state)
{
	struct step_why why = {""};
	if (!state->failed && ask_verb(e, slot, NULL, &why) != STEP_OK) {
		if (slot->row.state == OPERATION_RUNNING && !has_waited(e, slot, REPORT_PATIENCE))
			return;
		state->failed = true;
		state->outcome = why;
	} else if (!state->failed && why.text[0] != '\0') {
		state->outcome = why;
	} else if (!state->failed && slot->row.state == OPERATION_CANCELLING) {
		step_why_more(&state->outcome, "", "it was too late to stop");
	}
	master_propose_end(e, slot, workflow_result(state), workflow_text(state).text);
}

static bool is_cancelled(const struct engine *e, const struct slot *slot,
                         const struct workflow_state *state)
{
	if (slot->row.state != OPERATION_CANCELLING || state->undoing)
		return false;
	json_t *list = load_list(e, slot);
	bool late = json_is_true(
	    json_object_get(workflow_request(json_object_get(list, "children"), state), "final"));
	json_decref(list);
	return !late;
}

/* Returns whether the state has changed. */
static bool take_step(struct engine *e, struct slot *slot, const json_t *children,
                      struct workflow_state *state)
{
	struct request_id id = workflow_child_id(slot->row.number, state);
	const struct audited *started = audit_by_id(e, &id);
	const struct audit_row *row = started == NULL ? NULL : audit_read(e, started->number);
	if (row != NULL && row->ended_wall != 0) {
		slot->report.cause = row->cause;
		workflow_advance(children, state, row->state, row->text);
		return true;
	}
	if (started != NULL || proposal_is_pending(e, &id))
		return false;
	if (workflow_request(children, state) == NULL) {
		finish(e, slot, state);
		return false;
	}
	if (is_cancelled(e, slot, state)) {
		workflow_cancel(children, state);
		return true;
	}
	return start_child(e, slot, children, state);
}

void workflow_turn(struct engine *e, struct slot *slot)
{
	struct workflow_state state = workflow_state_of(&slot->row);
	struct slot *child = open_child(e, slot);
	if (child != NULL) {
		if (child->version != 0)
			slot->dispatch_at = slot->unanswered_since = 0;
		if (!child->cancel && is_cancelled(e, slot, &state)) {
			child->cancel = true;
			say(child->wish, sizeof child->wish, "cancelled with operation %llu",
			    (unsigned long long)slot->row.number);
			due_at(e, e->now.boot);
		}
		return;
	}
	if (slot->dispatch_at <= e->now.boot) {
		json_t *list = load_list(e, slot);
		slot->dispatch_at = e->now.boot + ASK_AGAIN;
		if (list == NULL) {
			master_propose_end(e, slot, OPERATION_UNKNOWN,
			                   "the list of its operations cannot be read");
		} else if (take_step(e, slot, json_object_get(list, "children"), &state)) {
			e->row = slot->row;
			if (state.failed)
				e->row.cause = master_first_cause(e, slot);
			workflow_state_write(&state, &e->row);
			master_propose_row(e, slot);
			slot->checked_attempt = 0;
			slot->dispatch_at = slot->unanswered_since = 0;
		}
		json_decref(list);
	}
	if (slot->proposal == 0)
		due_at(e, slot->dispatch_at);
}

void workflow_progress(const struct engine *e, const struct slot *slot, struct engine_progress *out)
{
	struct workflow_state state = workflow_state_of(&slot->row);
	const struct slot *child = open_child(e, slot);
	char phase[sizeof out->phase];
	if (child != NULL && child->version != 0) {
		master_progress(e, child, out);
		memcpy(phase, out->phase, sizeof phase);
		say(out->phase, sizeof out->phase, "%.28s: %s", child->row.subject,
		    phase[0] != '\0' ? phase : child->row.verb);
	}
	out->state = slot->row.state;
	out->undoing |= state.undoing;
	out->step = state.position;
	out->step_count = state.count;
}

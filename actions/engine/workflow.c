#include "actions/engine/workflow.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "proto/records/vm.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

/* The IDs of a job's runs have the same form, but count from 1. */
#define FIRST_CHILD ((uint64_t)1 << 40)
#define DEADLINE ((duration)14 * 24 * 3600 * SECOND) /* that of a disk copy */
#define MEMO_KEY "workflow"

/* No node runs this step: the master starts the children in its place. */
const struct verb_step workflow_steps[1] = {{.name = "run the child operations", .harmless = true}};

static const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text == NULL ? "" : text;
}

static json_int_t group_of(const json_t *children, uint32_t position)
{
	return json_integer_value(json_object_get(json_array_get(children, position), "group"));
}

/* ---- the order of the children ---- */

const json_t *workflow_request(const json_t *children, const struct workflow_state *state)
{
	if (!state->undoing)
		return json_array_get(children, state->position);
	return state->position == 0
	           ? NULL
	           : json_object_get(json_array_get(children, state->position - 1), "undo");
}

static void find_next_undo(const json_t *children, struct workflow_state *state)
{
	state->undoing = true;
	while (state->position > 0 && workflow_request(children, state) == NULL)
		state->position--;
}

void workflow_skip(const json_t *children, struct workflow_state *state)
{
	if (!state->undoing) {
		state->position++;
		return;
	}
	state->position--;
	find_next_undo(children, state);
}

/* `text` is a sentence, or a list of reasons of which the first is kept. */
static void add_reason(struct workflow_state *state, const json_t *request, const char *text)
{
	char command[200] = "";
	const char *list = strchr(text, '\n');
	text = list == NULL ? text : list + 1;
	size_t size = strcspn(text, "\t\n");
	if (text[size] == '\t')
		say(command, sizeof command, "%.*s", (int)strcspn(text + size + 1, "\n"),
		    text + size + 1);
	step_why_more(&state->outcome, command, "%s: %.*s", text_of(request, "title"), (int)size,
	              text);
}

static void note_failure(const json_t *children, struct workflow_state *state,
                         enum operation_state end, const char *text)
{
	const json_t *child = json_array_get(children, state->position);
	json_int_t group = group_of(children, state->position);
	add_reason(state, child, text);
	if (json_is_true(json_object_get(child, "optional"))) {
		state->position++;
		return;
	}
	state->failed = true;
	state->left |= end != OPERATION_UNDONE;
	if (group != 0) {
		while (group_of(children, state->position) == group)
			state->position++;
	} else if (end == OPERATION_UNDONE) {
		find_next_undo(children, state);
	} else {
		state->unknown = end == OPERATION_UNKNOWN;
		while (state->position-- > 0) {
			const json_t *earlier = json_array_get(children, state->position);
			if (json_object_get(earlier, "undo") != NULL)
				add_reason(state, earlier,
				           "its creation or renaming was not undone");
		}
		state->position = state->count;
	}
}

void workflow_advance(const json_t *children, struct workflow_state *state,
                      enum operation_state end, const char *text)
{
	bool done = end == OPERATION_DONE;
	if (!done && !state->undoing) {
		note_failure(children, state, end, text);
		return;
	}
	if (!done)
		add_reason(state, workflow_request(children, state), text);
	else if (state->undoing)
		state->done--;
	else
		state->done++;
	const char *report =
	    json_string_value(json_object_get(workflow_request(children, state), "report"));
	if (done && report != NULL)
		step_why_more(&state->outcome, "", "%s%s%s", report, *text != '\0' ? "; " : "",
		              text);
	if (done && state->position + 1 == state->count && state->outcome.text[0] == '\0')
		verdict_why(&state->outcome, STEP_OK, "%s", text);
	workflow_skip(children, state);
}

void workflow_cancel(const json_t *children, struct workflow_state *state)
{
	state->failed = true;
	find_next_undo(children, state);
}

struct step_why workflow_text(const struct workflow_state *state)
{
	struct step_why out = {""};
	if (state->failed)
		return state->outcome;
	for (const char *at = state->outcome.text; *at != '\0'; at += strcspn(at, "\n")) {
		struct step_why line;
		at += *at == '\n';
		verdict_why(&line, STEP_OK, "%.*s", (int)strcspn(at, "\t\n"), at);
		say_more(out.text, sizeof out.text, line.text);
	}
	return out;
}

enum operation_state workflow_result(const struct workflow_state *state)
{
	if (!state->failed)
		return OPERATION_DONE;
	if (state->unknown)
		return OPERATION_UNKNOWN;
	return state->done > 0 || state->left ? OPERATION_FAILED : OPERATION_UNDONE;
}

/* ---- in the ledger ---- */

struct request_id workflow_child_id(uint64_t parent, const struct workflow_state *state)
{
	return (struct request_id){0, parent,
	                           FIRST_CHILD + 2 * (uint64_t)state->position + state->undoing};
}

uint64_t workflow_parent(const struct request_id *id)
{
	return id->origin == 0 && id->sequence >= FIRST_CHILD ? id->incarnation : 0;
}

static bool write_memo(const struct workflow_state *state, char *memo)
{
	char text[64];
	say(text, sizeof text, "%u %u %u %d %d %d %d", state->count, state->position, state->done,
	    state->undoing, state->failed, state->left, state->unknown);
	return memo_set(memo, MEMO_KEY, text);
}

struct workflow_state workflow_state_of(const struct operation_row *row)
{
	char text[64] = "";
	uint64_t n[7] = {0};
	const char *at = text;
	memo_get(row->memo, MEMO_KEY, text, sizeof text);
	for (size_t i = 0; i < 7 && decimal_scan(&at, &n[i]) && *at == ' '; i++)
		at++;
	struct workflow_state state = {(uint32_t)n[0], (uint32_t)n[1], (uint32_t)n[2], n[3] != 0,
	                               n[4] != 0,      n[5] != 0,      n[6] != 0,      {""}};
	memcpy(state.outcome.text, row->text, sizeof state.outcome.text);
	return state;
}

bool workflow_state_write(const struct workflow_state *state, struct operation_row *row)
{
	memcpy(row->text, state->outcome.text, sizeof row->text);
	return write_memo(state, row->memo);
}

bool workflow_applies(const struct plan_context *context)
{
	return context->blob.size > 0 && context->blob.data[0] == '{';
}

/* Valid until the next call. NULL: malformed. */
static const struct vm_row *guest_of(const struct registry_row *row, json_int_t *id)
{
	static alignas(16) uint8_t memory[VM_ROW_ARENA];
	static struct vm_row guest;
	if (!vm_row_decode(row->bytes, &(struct arena){memory, sizeof memory, 0}, &guest))
		return NULL;
	*id =
	    (json_int_t)(bytes_hash((struct bytes){guest.uuid.bytes, sizeof guest.uuid.bytes}, 0) >>
	                 12);
	return &guest;
}

/* False: the list has become too long. */
static bool bind_guests(const struct engine_view *view, json_t *list, struct operation_plan *out)
{
	const json_t *children = json_object_get(list, "children");
	struct registry_row row;
	json_int_t id;
	bool any = false;
	for (size_t i = 0; i < json_array_size(children); i++) {
		json_t *child = json_array_get(children, i);
		const char *noun = text_of(child, "noun"),
			   *name = text_of(json_object_get(child, "arguments"), "name");
		if ((strcmp(noun, "vm") == 0 || strcmp(noun, "backup") == 0) &&
		    view->row(view->context, REGISTRY_MACHINE, text_bytes(name), &row) &&
		    guest_of(&row, &id) != NULL)
			any |= json_object_set_new(child, "id", json_integer(id)) == 0;
	}
	if (any)
		out->blob_size =
		    (uint32_t)json_dumpb(list, (char *)out->blob, sizeof out->blob, JSON_COMPACT);
	return out->blob_size <= sizeof out->blob;
}

bool workflow_follow_guest(const struct engine_view *view, const json_t *child)
{
	const json_t *wanted = json_object_get(child, "id");
	struct registry_row row;
	json_int_t id;
	for (uint32_t cursor = 0;
	     wanted != NULL && view->next_row(view->context, REGISTRY_MACHINE, &cursor, &row);) {
		const struct vm_row *guest = guest_of(&row, &id);
		if (guest != NULL && id == json_integer_value(wanted))
			return json_object_set_new(json_object_get(child, "arguments"), "name",
			                           json_string(guest->name)) == 0;
	}
	return wanted == NULL;
}

static int refuse_length(struct step_why *why)
{
	verdict_why(why, STEP_FAILED, "the list of its operations exceeds the limit of 56 KiB");
	return -E2BIG;
}

int workflow_plan(const struct plan_context *context, const char *kind, struct operation_plan *out,
                  struct step_why *why)
{
	char lock[OPERATION_SUBJECT_MAX + 32];
	json_t *list = json_loadb((const char *)context->blob.data, context->blob.size, 0, NULL);
	struct workflow_state state = {
	    .count = (uint32_t)json_array_size(json_object_get(list, "children"))};
	say(out->subject, sizeof out->subject, "%s", text_of(list, "subject"));
	bool fits = bind_guests(context->view, list, out);
	json_decref(list);
	if (!fits)
		return refuse_length(why);
	say(lock, sizeof lock, "%s of %s", kind, out->subject);
	out->deadline = DEADLINE;
	if (view_level(context->view) >= WORKFLOW_LEVEL && state.count > 0 &&
	    write_memo(&state, out->memo) && locks_add(&out->locks, false, lock))
		return 0;
	verdict_why(why, STEP_FAILED,
	            "the list of its operations is malformed, or a member runs essaim 0.1.0");
	return -EINVAL;
}

enum step_verdict workflow_allow_child(const struct step_context *context,
                                       const struct engine_request *child, struct step_why *why)
{
	return STEP_OK;
}

json_t *workflow_new_child(const char *title, const char *noun, const char *verb, json_t *arguments)
{
	return json_pack("{s:s, s:s, s:s, s:o}", "title", title, "noun", noun, "verb", verb,
	                 "arguments", arguments);
}

int workflow_try_child(const struct verb_table *table, const struct plan_context *parent,
                       const json_t *child, char told[OPERATION_TEXT_MAX + 1], struct step_why *why)
{
	static struct operation_plan plan; /* too large for the stack */
	struct arguments arguments = {0};
	struct plan_context context = *parent;
	const char *name;
	json_t *value;
	json_object_foreach(json_object_get(child, "arguments"), name, value)
	    arguments_add(&arguments, name, json_string_value(value));
	context.noun = text_of(child, "noun");
	context.verb = text_of(child, "verb");
	context.arguments = &arguments;
	context.blob = (struct bytes){NULL, 0};
	memset(&plan, 0, offsetof(struct operation_plan, blob));
	const struct verb *verb = verb_find(table, context.noun, context.verb);
	if (verb->level != 0) /* Its memo may be longer. */
		memo_set(plan.memo, MEMO_COMMITTED, "0");
	bool rehearses = context.preflight != NULL && context.preflight->request.dry_run &&
	                 verb->preflight != NULL;
	why->text[0] = '\0';
	int r = rehearses ? verb->preflight(&context, why) : 0;
	if (r == 0 || r == -EINPROGRESS)
		r = verb_plan(table, verb, &context, &plan, why);
	if (r == 0)
		say_more(told, OPERATION_TEXT_MAX + 1, plan.told);
	return r;
}

int workflow_plan_children(const struct plan_context *context, const char *kind,
                           const char *subject, json_t *children, struct operation_plan *out,
                           struct step_why *why)
{
	struct plan_context listed = *context;
	json_t *list = json_pack("{s:s, s:O}", "subject", subject, "children", children);
	size_t size = json_dumpb(list, (char *)out->blob, sizeof out->blob, JSON_COMPACT);
	json_decref(list);
	if (view_level(context->view) < WORKFLOW_LEVEL) {
		verdict_why(
		    why, STEP_FAILED,
		    "not before every member runs this version of essaim: essaim node list");
		return -EPROTO;
	}
	if (size > sizeof out->blob)
		return refuse_length(why);
	out->blob_size = (uint32_t)size;
	listed.blob = (struct bytes){out->blob, size};
	return workflow_plan(&listed, kind, out, why);
}

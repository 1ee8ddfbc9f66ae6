#include "actions/vm/verb_vm_many.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/workflow.h"
#include "actions/storage/volume_steps.h"
#include "actions/verbs.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/vm_rows.h"
#include "actions/vm/vm_steps.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define MACHINES_MAX 200 /* Their list must fit the operation's blob. */
#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

static struct vm_kept kept; /* large, and used for the length of one call */

bool vm_many_applies(const struct plan_context *context)
{
	return vm_many_named(context->arguments);
}

static bool has_tag(const char *tags, const char *tag)
{
	for (struct bytes item; list_next(&tags, &item);) {
		if (item.size == strlen(tag) && memcmp(item.data, tag, item.size) == 0)
			return true;
	}
	return false;
}

bool backup_is_waived(const struct vm_row *guest)
{
	return has_tag(guest->tags, "no-backup");
}

static const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text == NULL ? "" : text;
}

/* Machines with a tag start in their order after a boot, and stop in the opposite one. */
static void insert_tagged(const struct plan_context *context, json_t *machines, size_t first)
{
	bool stops = strcmp(context->verb, "shutdown") == 0 || strcmp(context->verb, "stop") == 0;
	json_int_t order = kept.row.order == 0 ? VM_ORDER_MAX + 1 : kept.row.order;
	json_int_t rank = stops ? -order : order;
	size_t at = first;
	for (; at < json_array_size(machines); at++) {
		const json_t *other = json_array_get(machines, at);
		json_int_t theirs = json_integer_value(json_object_get(other, "rank"));
		if (theirs > rank ||
		    (theirs == rank && strcmp(text_of(other, "name"), kept.row.name) > 0))
			break;
	}
	json_array_insert_new(machines, at,
	                      json_pack("{s:s, s:I}", "name", kept.row.name, "rank", rank));
}

static bool is_listed(const json_t *machines, const char *name)
{
	for (size_t i = 0; i < json_array_size(machines); i++) {
		if (strcmp(text_of(json_array_get(machines, i), "name"), name) == 0)
			return true;
	}
	return false;
}

static int add_named(const struct engine_view *view, const char *name, json_t *machines,
                     struct step_why *why)
{
	if (!vm_find(view, name, &kept, NULL))
		return refuse_unknown_vm(view, name, why);
	if (!is_listed(machines, name))
		json_array_append_new(machines, json_pack("{s:s}", "name", name));
	return 0;
}

static int read_blob(const struct plan_context *context, json_t *machines, struct step_why *why)
{
	json_t *names = json_loadb((const char *)context->blob.data, context->blob.size, 0, NULL);
	int r = 0;
	for (size_t i = 0; r == 0 && i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		r = name == NULL ? REFUSE(-EINVAL, "a machine's name is not a string")
		                 : add_named(context->view, name, machines, why);
	}
	json_decref(names);
	return r;
}

/* The other arguments go to every child. Only --storage can be repeated, and it takes a list. */
static int read_arguments(const struct plan_context *context, json_t *machines, json_t *options,
                          struct step_why *why)
{
	char key[NAME_MAX_SIZE + 1];
	const char *value;
	for (uint32_t cursor = 0; arguments_next(context->arguments, &cursor, key, &value);) {
		const char *before = text_of(options, key);
		bool names = strcmp(key, "name") == 0 || strcmp(key, "more") == 0;
		int r = names ? add_named(context->view, value, machines, why) : 0;
		if (r != 0)
			return r;
		if (!names && strcmp(key, "tag") != 0 && strcmp(key, "all") != 0)
			json_object_set_new(
			    options, key,
			    json_pack("s++", before, before[0] != '\0' ? "," : "", value));
	}
	return read_blob(context, machines, why);
}

static int find_machines(const struct plan_context *context, json_t *machines, json_t *options,
                         struct step_why *why)
{
	const char *tag = arguments_get(context->arguments, "tag");
	int r = read_arguments(context, machines, options, why);
	size_t named = json_array_size(machines);
	bool tagged = false, all = arguments_get(context->arguments, "all") != NULL;
	for (uint32_t cursor = 0;
	     r == 0 && (all || tag != NULL) && vm_next(context->view, &cursor, &kept);) {
		bool chosen = all ? !backup_is_waived(&kept.row) : has_tag(kept.row.tags, tag);
		chosen = chosen && !(kept.row.is_template && strcmp(context->verb, "start") == 0);
		tagged = tagged || chosen;
		if (chosen && !is_listed(machines, kept.row.name))
			insert_tagged(context, machines, named);
	}
	if (r == 0 && all && !tagged)
		return REFUSE(
		    -ENOENT, "essaim manages no machine without the tag no-backup: essaim vm list");
	if (r == 0 && tag != NULL && !tagged)
		return REFUSE(-ENOENT, "no machine has the tag '%.100s': essaim help vm set", tag);
	if (r == 0 && json_array_size(machines) == 0)
		return REFUSE(-EINVAL, "'%s %s' needs 'name' or 'tag'", context->noun,
		              context->verb);
	if (r == 0 && json_array_size(machines) > MACHINES_MAX)
		return REFUSE(-E2BIG, "one command acts on at most %d machines, not %zu",
		              MACHINES_MAX, json_array_size(machines));
	return r;
}

/* A machine that is already on the target needs no migration. */
static bool has_arrived(const struct engine_view *view, const char *name, const char *to,
                        bool moves_disks)
{
	struct engine_member node;
	return to != NULL && !moves_disks && view_member_by_name(view, to, &node) &&
	       vm_find(view, name, &kept, NULL) && kept.row.node == node.id;
}

static void describe_child(const struct plan_context *context, const json_t *child,
                           struct operation_plan *out)
{
	char text[OPERATION_TEXT_MAX + 1] = "";
	struct step_why why = {""};
	const json_t *arguments = json_object_get(child, "arguments");
	const char *name = text_of(arguments, "name");
	if (has_arrived(context->view, name, arguments_get(context->arguments, "to"),
	                json_object_get(arguments, "storage") != NULL)) {
		say(text, sizeof text, "'%s' is already there", name);
	} else if (workflow_try_child(&verbs, context, child, text, &why) < 0) {
		const char *reason = why.text + (why.text[0] == '\n');
		say(text, sizeof text, "'%s' would be refused: %.*s", name,
		    (int)strcspn(reason, "\t\n"), reason);
	}
	say_more(out->told, sizeof out->told, text);
}

static json_int_t rank_of(const json_t *machines, size_t index)
{
	return json_integer_value(json_object_get(json_array_get(machines, index), "rank"));
}

/* If `first` begins a rank, lists a signal for each of its other machines. */
static void add_signals(const json_t *machines, size_t first, json_t *children)
{
	if (first > 0 && rank_of(machines, first - 1) == rank_of(machines, first))
		return;
	for (size_t i = first + 1;
	     i < json_array_size(machines) && rank_of(machines, i) == rank_of(machines, first);
	     i++) {
		const char *name = text_of(json_array_get(machines, i), "name");
		json_t *child =
		    workflow_new_child(name, "vm", "signal", json_pack("{s:s}", "name", name));
		json_object_set_new(child, "optional", json_true());
		json_array_append_new(children, child);
	}
}

/* Signals only save time, so they give way if the list is too long. False: there is none. */
static bool drop_signals(json_t *children)
{
	size_t before = json_array_size(children);
	for (size_t i = before; i-- > 0;) {
		if (strcmp(text_of(json_array_get(children, i), "verb"), "signal") == 0)
			json_array_remove(children, i);
	}
	return json_array_size(children) < before;
}

static int plan_children(const struct plan_context *context, const json_t *machines,
                         json_t *options, vm_many_finisher *finisher, struct operation_plan *out,
                         struct step_why *why)
{
	char title[VM_NAME_MAX + 3], subject[OPERATION_SUBJECT_MAX + 1] = "", kind[32];
	const char *tag = arguments_get(context->arguments, "tag");
	json_t *children = json_array(),
	       *last = finisher != NULL ? finisher(context->view, options) : NULL;
	if (tag != NULL)
		say(subject, sizeof subject, "the tag %s", tag);
	if (arguments_get(context->arguments, "all") != NULL)
		say(subject, sizeof subject, "all machines%s%s",
		    json_object_get(options, "repository") != NULL ? " to " : "",
		    text_of(options, "repository"));
	for (size_t i = 0; i < json_array_size(machines); i++) {
		const json_t *machine = json_array_get(machines, i);
		json_t *arguments = json_copy(options);
		size_t used = strlen(subject);
		json_object_set(arguments, "name", json_object_get(machine, "name"));
		say(title, sizeof title, "'%s'", text_of(machine, "name"));
		if (json_object_get(machine, "rank") == NULL &&
		    used + strlen(title) + 2 < sizeof subject)
			say(subject + used, sizeof subject - used, "%s%s", used > 0 ? ", " : "",
			    title);
		json_t *child = workflow_new_child(title, context->noun, context->verb, arguments);
		json_object_set_new(child, "group", json_integer((json_int_t)i + 1));
		if (strlen(out->told) < OPERATION_TEXT_MAX)
			describe_child(context, child, out);
		if (strcmp(context->verb, "shutdown") == 0)
			add_signals(machines, i, children);
		json_array_append_new(children, child);
	}
	if (last != NULL)
		json_array_append_new(children, last);
	memo_set_hex(out->memo, "machines", json_array_size(machines));
	say(kind, sizeof kind, "%s %s", context->noun, context->verb);
	char job[NAME_MAX_SIZE + 1];
	if (memo_get(out->memo, "job", job, sizeof job)) /* Two backup jobs may run at once. */
		say(kind + strlen(kind), sizeof kind - strlen(kind), " %08x",
		    (unsigned)text_hash(job, 0));
	int r = workflow_plan_children(context, kind, subject, children, out, why);
	if (r == -E2BIG && drop_signals(children)) {
		why->text[0] = '\0';
		r = workflow_plan_children(context, kind, subject, children, out, why);
	}
	json_decref(children);
	return r;
}

int vm_many_plan(const struct plan_context *context, vm_many_finisher *finisher,
                 struct operation_plan *out, struct step_why *why)
{
	json_t *machines = json_array(), *options = json_object();
	int r = find_machines(context, machines, options, why);
	if (r == 0)
		r = plan_children(context, machines, options, finisher, out, why);
	json_decref(machines);
	json_decref(options);
	return r;
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	return vm_many_plan(context, NULL, out, why);
}

/* Whatever speaks against it, the machine's own shutdown reports. */
static bool needs_signal(const struct step_context *context, const struct engine_request *child)
{
	struct plan_context planned = {.view = context->view, .arguments = &child->arguments};
	struct vm_place place;
	struct vm_seen vm;
	struct step_why ignored;
	return vm_place_of(&planned, &place, &ignored) == 0 &&
	       vm_seen_at_home(context->view, place.row, &vm) &&
	       vm_state_lately(context->view, &vm, place.node.name, context->now_wall) ==
	           VM_RUNNING;
}

enum step_verdict vm_many_check(const struct step_context *context,
                                const struct engine_request *child, struct step_why *why)
{
	if (child == NULL) {
		uint32_t count = (uint32_t)memo_get_hex(context->operation->memo, "machines");
		return verdict_why(why, STEP_OK, "done for %u machine%s", count,
		                   count == 1 ? "" : "s");
	}
	if (strcmp(child->verb, "signal") == 0)
		return needs_signal(context, child) ? STEP_OK : STEP_SKIP;
	return has_arrived(context->view, arguments_get(&child->arguments, "name"),
	                   arguments_get(&child->arguments, "to"),
	                   arguments_get(&child->arguments, "storage") != NULL)
	           ? STEP_SKIP
	           : STEP_OK;
}

#define MANY(word)                                                                                 \
	const struct verb verb_many_##word = {.noun = "vm",                                        \
	                                      .verb = #word,                                       \
	                                      WORKFLOW_OF(vm_many_applies),                        \
	                                      .plan = plan,                                        \
	                                      .workflow = vm_many_check}

MANY(start);
MANY(shutdown);
MANY(stop);
MANY(reboot);
MANY(reset);
MANY(pause);
MANY(resume);
MANY(migrate);

/* ---- vm signal ---- */

static int plan_signal(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct vm_place place;
	int r = vm_place_of(context, &place, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "press the power button of '%s'", place.row->name);
	return vm_plan(&place, place.row->name, &place.row->uuid, out, why);
}

/* A hook that runs before a shutdown may forbid it. */
static CHECK(may_signal)
{
	const struct engine_view *view = context->view;
	bool hooked = view->hooked != NULL && view->hooked(view->context, "vm", "shutdown", false);
	return !hooked && volume_memo_is(context, "state", "running") ? STEP_OK : STEP_SKIP;
}

static const struct verb_step signal_steps[] = {
    PLACED,
    LOOK,
    {.name = "ask the guest to shut down",
     .check = may_signal,
     .act = {vm_shutdown, vm_was_asked_again},
     .repeatable = true,
     .harmless = true},
};
static const struct verb_argument signal_arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the machine"}};

const struct verb verb_vm_signal = {
    .noun = "vm",
    .verb = "signal",
    .help = "ask a guest to shut down, and do not wait",
    .level = VM_EDIT_LEVEL,
    .arguments = signal_arguments,
    .argument_count = 1,
    .steps = signal_steps,
    .step_count = sizeof signal_steps / sizeof signal_steps[0],
    .plan = plan_signal,
    .silence = vm_silence,
};

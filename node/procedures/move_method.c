#include "node/procedures/move_method.h"

#include <stdio.h>
#include <string.h>

#include "actions/vm/migration/migration.h"

static bool is(const json_t *object, const char *key, const char *value)
{
	return strcmp(json_text(object, key), value) == 0;
}

struct search {
	struct procedure *p;
	const json_t *vm;
	const char *home;
	struct move_plan *plan;
	json_t *hosts; /* names, the best first */
};

static int ask_targets(struct search *s, struct failure *f)
{
	json_t *result = NULL;
	json_t *args =
	    json_pack("{s:s, s:o, s:b}", "name", json_text(s->vm, "name"), "planned",
	              json_copy(s->plan->targets), "ignore_apart", s->plan->ignores_groups);
	int code = procedure_ask(s->p, "vm targets", args, &result, f);
	json_array_extend(s->hosts, json_member(result, "hosts"));
	s->plan->met_group = s->plan->met_group || json_truth(result, "grouped");
	json_decref(result);
	return code;
}

static void add_number(json_t *sum, const char *key, const json_t *more)
{
	json_object_set_new(sum, key,
	                    json_integer(json_number(sum, key) + json_integer_value(more)));
}

static void promise(json_t *promised, const char *host, const json_t *demand)
{
	const char *storage;
	json_t *bytes;
	if (demand == NULL)
		return;
	if (json_member(promised, host) == NULL)
		json_object_set_new(promised, host, json_pack("{s:{}}", "space"));
	json_t *sum = json_member(promised, host);
	add_number(sum, "memory", json_member(demand, "memory"));
	json_object_foreach(json_member(demand, "space"), storage, bytes)
	    add_number(json_member(sum, "space"), storage, bytes);
}

/* Leaves the first host that passes a dry run in `arguments`. `f` gets the first refusal. */
static int try_hosts(const struct search *s, const char *verb, json_t *arguments, struct failure *f)
{
	int code = CODE_FAILED;
	for (size_t i = 0; code == CODE_FAILED && i < json_array_size(s->hosts); i++) {
		struct failure refusal = {0};
		const char *host = json_string_value(json_array_get(s->hosts, i));
		json_object_set_new(arguments, strcmp(verb, "start") == 0 ? "on" : "to",
		                    json_string(host));
		json_t *asked = json_copy(arguments), *plan = NULL;
		json_object_set(asked, "promised", json_member(s->plan->promised, host));
		code = procedure_plan(s->p, "vm", verb, asked, &plan, &refusal);
		if (code == CODE_DONE) {
			promise(s->plan->promised, host, json_member(plan, "demand"));
			json_object_set_new(s->plan->targets, json_text(s->vm, "name"),
			                    json_string(host));
		} else if (f->code == CODE_DONE || code > CODE_FAILED ||
		           refusal.cause == CAUSE_TIMED_OUT) {
			*f = refusal;
		}
		json_decref(plan);
		json_decref(asked);
	}
	return code;
}

static int try_migration(const struct search *s, bool live, struct move_method *out,
                         struct failure *f)
{
	json_t *arguments = json_copy(out->arguments);
	if (s->home != NULL)
		json_object_set_new(arguments, "restores", json_string("yes"));
	if (!live)
		json_object_set_new(arguments, "shutdown", json_string("yes"));
	*f = (struct failure){0};
	int code = try_hosts(s, "migrate", arguments, f);
	const char *reason = f->why + (f->why[0] == '\n');
	out->live = live && code == CODE_DONE;
	if (code == CODE_DONE)
		json_object_update(out->arguments, arguments);
	else if (live && code == CODE_FAILED)
		snprintf(out->obstacle, sizeof out->obstacle, "%.*s", (int)strcspn(reason, "\t\n"),
		         reason);
	json_decref(arguments);
	return code;
}

static int try_restart(const struct search *s, struct move_method *out, struct failure *f)
{
	json_t *arguments = out->arguments;
	*f = (struct failure){0};
	out->verb = "start";
	json_object_set_new(arguments, "shutdown", json_string("yes"));
	if (s->home != NULL) /* `vm start` refuses an evacuated node even in a dry run */
		return json_object_set_new(arguments, "on", json_string(s->home)) == 0
		           ? CODE_DONE
		           : CODE_FAILED;
	json_object_set_new(arguments, "anywhere", json_string("yes"));
	int code = procedure_plan(s->p, "vm", "start", arguments, NULL, f);
	if (code != CODE_FAILED)
		return code;
	json_object_del(arguments, "anywhere");
	return try_hosts(s, "start", arguments, f);
}

static int try_methods(const struct search *s, struct move_method *out, struct failure *f)
{
	bool offline = json_truth(s->p->args, "offline") || is(s->vm, "kind", "container");
	int code = offline ? CODE_FAILED : try_migration(s, true, out, f);
	if (!offline && code != CODE_DONE && f->cause == CAUSE_TIMED_OUT)
		return code; /* A slow host is no reason to shut the guest down. */
	if (code == CODE_FAILED && (offline || !is(s->vm, "state", "paused")))
		code = try_migration(s, false, out, f);
	if (code == CODE_FAILED &&
	    (json_array_size(s->hosts) == 0 || s->p->level < MIGRATION_LEVEL))
		code = try_restart(s, out, f);
	return code;
}

bool move_method_find(struct procedure *p, const json_t *vm, const char *home,
                      struct move_plan *plan, struct move_method *out, struct failure *f)
{
	const char *name = json_text(vm, "name");
	struct search s = {p, vm, home, plan, home == NULL ? json_array() : json_pack("[s]", home)};
	*out = (struct move_method){.verb = "migrate",
	                            .arguments = json_pack("{s:s, s:s*}", "name", name, "evacuates",
	                                                   home == NULL ? "yes" : NULL)};
	int code = home == NULL ? ask_targets(&s, f) : CODE_DONE;
	if (code == CODE_DONE)
		code = try_methods(&s, out, f);
	json_decref(s.hosts);
	const char *method = out->live ? "migrates live" : "is shut down and started again";
	snprintf(out->text, sizeof out->text, "'%.200s' %s%s%s", name,
	         code == CODE_DONE ? method : "cannot move", out->obstacle[0] == '\0' ? "" : ": ",
	         out->obstacle);
	if (code != CODE_DONE) {
		json_decref(out->arguments);
		out->arguments = NULL;
		return false;
	}
	*f = (struct failure){0};
	return true;
}

#include "node/procedures/move_method.h"

#include <stdio.h>
#include <string.h>

#include "actions/vm/migration/migration.h"

static bool is(const json_t *object, const char *key, const char *value)
{
	return strcmp(json_text(object, key), value) == 0;
}

static json_int_t memory_in_use(const json_t *vms, const char *node)
{
	json_int_t sum = 0;
	for (size_t i = 0; i < json_array_size(vms); i++) {
		const json_t *vm = json_array_get(vms, i);
		if (is(vm, "node", node) &&
		    (is(vm, "state", "running") || is(vm, "state", "paused")))
			sum += json_number(vm, "memory");
	}
	return sum;
}

struct search {
	struct procedure *p;
	const json_t *vm;
	const char *home;
	json_t *promised, *hosts;
};

/* Lists the other hosts, beginning with the one whose guests will use the least memory. */
static int list_hosts(const struct search *s, struct failure *f)
{
	json_t *result = NULL;
	int code = procedure_ask(s->p, "vm list", json_object(), &result, f);
	const json_t *nodes = json_member(result, "nodes");
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const char *name = json_text(json_array_get(nodes, i), "node");
		json_int_t memory = memory_in_use(json_member(result, "vms"), name) +
		                    json_number(json_member(s->promised, name), "memory");
		size_t at = 0;
		while (at < json_array_size(s->hosts) &&
		       json_number(json_array_get(s->hosts, at), "memory") <= memory)
			at++;
		if (is(json_array_get(nodes, i), "libvirt", "seen") && !is(s->vm, "node", name))
			json_array_insert_new(
			    s->hosts, at, json_pack("{s:s, s:I}", "node", name, "memory", memory));
	}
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
		const char *host = json_text(json_array_get(s->hosts, i), "node");
		json_object_set_new(arguments, strcmp(verb, "start") == 0 ? "on" : "to",
		                    json_string(host));
		json_t *asked = json_copy(arguments), *plan = NULL;
		json_object_set(asked, "promised", json_member(s->promised, host));
		code = procedure_plan(s->p, "vm", verb, asked, &plan, &refusal);
		if (code == CODE_DONE)
			promise(s->promised, host, json_member(plan, "demand"));
		else if (f->code == CODE_DONE || code > CODE_FAILED)
			*f = refusal;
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
	bool offline = json_truth(s->p->args, "offline");
	int code = offline ? CODE_FAILED : try_migration(s, true, out, f);
	if (code == CODE_FAILED && (offline || !is(s->vm, "state", "paused")))
		code = try_migration(s, false, out, f);
	if (code == CODE_FAILED &&
	    (json_array_size(s->hosts) == 0 || s->p->level < MIGRATION_LEVEL))
		code = try_restart(s, out, f);
	return code;
}

bool move_method_find(struct procedure *p, const json_t *vm, const char *home, json_t *promised,
                      struct move_method *out, struct failure *f)
{
	const char *name = json_text(vm, "name");
	struct search s = {p, vm, home, promised,
	                   home == NULL ? json_array() : json_pack("[{s:s}]", "node", home)};
	*out = (struct move_method){.verb = "migrate",
	                            .arguments = json_pack("{s:s, s:s*}", "name", name, "evacuates",
	                                                   home == NULL ? "yes" : NULL)};
	int code = home == NULL ? list_hosts(&s, f) : CODE_DONE;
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

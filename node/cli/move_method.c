#include "node/cli/move_method.h"

#include <stdio.h>
#include <string.h>

#include "node/cli/client.h"
#include "node/cli/json.h"
#include "node/cli/operation.h"
#include "node/cli/request.h"

static bool is(const json_t *object, const char *key, const char *value)
{
	return strcmp(json_text(object, key), value) == 0;
}

int move_list_machines(const struct invocation *in, json_t **out, struct failure *f)
{
	json_t *none = json_object();
	struct exchange x = {.verb = "vm list", .args = none};
	int code = request_exchange(in, &x, out, f);
	json_decref(none);
	return code;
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

/* Fills `hosts` with the other hosts, beginning with the one whose guests use the least memory. */
static int list_hosts(const struct invocation *in, const char *except, json_t *hosts,
                      struct failure *f)
{
	json_t *result = NULL;
	int code = move_list_machines(in, &result, f);
	const json_t *nodes = json_member(result, "nodes");
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const char *name = json_text(json_array_get(nodes, i), "node");
		json_int_t memory = memory_in_use(json_member(result, "vms"), name);
		size_t at = 0;
		while (at < json_array_size(hosts) &&
		       json_number(json_array_get(hosts, at), "memory") <= memory)
			at++;
		if (is(json_array_get(nodes, i), "libvirt", "seen") && strcmp(name, except) != 0)
			json_array_insert_new(
			    hosts, at, json_pack("{s:s, s:I}", "node", name, "memory", memory));
	}
	json_decref(result);
	return code;
}

/* Leaves the first host that passes a dry run in `arguments`. `f` gets the first refusal. */
static int try_hosts(const struct invocation *in, const char *verb, json_t *arguments,
                     const json_t *hosts, struct failure *f)
{
	int code = CODE_FAILED;
	for (size_t i = 0; code == CODE_FAILED && i < json_array_size(hosts); i++) {
		struct failure refusal = {0};
		json_object_set(arguments, strcmp(verb, "start") == 0 ? "on" : "to",
		                json_member(json_array_get(hosts, i), "node"));
		code = operation_plan(in, "vm", verb, json_incref(arguments), NULL, &refusal);
		if (f->code == CODE_DONE || code > CODE_FAILED)
			*f = refusal;
	}
	return code;
}

static int try_live(const struct invocation *in, const json_t *hosts, bool returns,
                    struct move_method *out, struct failure *f)
{
	struct failure refusal = {0};
	json_t *arguments = json_copy(out->arguments);
	if (returns)
		json_object_set_new(arguments, "restores", json_string("yes"));
	int code = try_hosts(in, "migrate", arguments, hosts, &refusal);
	const char *reason = refusal.why + (refusal.why[0] == '\n');
	out->live = code == CODE_DONE;
	if (out->live)
		json_object_update(out->arguments, arguments);
	else if (code == CODE_FAILED)
		snprintf(out->obstacle, sizeof out->obstacle, "%.*s", (int)strcspn(reason, "\t\n"),
		         reason);
	else
		*f = refusal;
	json_decref(arguments);
	return code;
}

static int try_restart(const struct invocation *in, const json_t *hosts, const char *home,
                       json_t *arguments, struct failure *f)
{
	json_object_set_new(arguments, "shutdown", json_string("yes"));
	if (home != NULL) /* `vm start` refuses an evacuated node even in a dry run */
		return json_object_set_new(arguments, "on", json_string(home)) == 0 ? CODE_DONE
		                                                                    : CODE_FAILED;
	json_object_set_new(arguments, "anywhere", json_string("yes"));
	int code = operation_plan(in, "vm", "start", json_incref(arguments), NULL, f);
	if (code != CODE_FAILED)
		return code;
	json_object_del(arguments, "anywhere");
	return try_hosts(in, "start", arguments, hosts, f);
}

bool move_method_find(const struct invocation *in, const json_t *vm, const char *home,
                      struct move_method *out, struct failure *f)
{
	const char *name = json_text(vm, "name");
	json_t *hosts = home == NULL ? json_array() : json_pack("[{s:s}]", "node", home);
	*out = (struct move_method){.arguments = json_pack("{s:s, s:s*}", "name", name, "evacuates",
	                                                   home == NULL ? "yes" : NULL)};
	int code = home == NULL ? list_hosts(in, json_text(vm, "node"), hosts, f) : CODE_DONE;
	if (code == CODE_DONE) {
		code = json_truth(in->args, "offline") ? CODE_FAILED
		                                       : try_live(in, hosts, home != NULL, out, f);
		if (code == CODE_FAILED)
			code = try_restart(in, hosts, home, out->arguments, f);
	}
	json_decref(hosts);
	const char *method = out->live ? "migrates live" : "is shut down and started again";
	snprintf(out->text, sizeof out->text, "'%.200s' %s%s%s", name,
	         code == CODE_DONE ? method : "cannot move", out->obstacle[0] == '\0' ? "" : ": ",
	         out->obstacle);
	if (code != CODE_DONE) {
		json_decref(out->arguments);
		out->arguments = NULL;
	}
	return code == CODE_DONE;
}

#include "node/cli/host.h"
#include "node/cli/client.h"
#include "node/cli/human.h"
#include "node/cli/json.h"
#include "node/cli/operation.h"
#include "node/cli/prepare.h"
#include "node/cli/request.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* ---- declare-dead ---- */

/* Unless it was given, or a fence is to prove it. */
static int let_type(struct invocation *in, struct failure *f)
{
	const char *name = json_text(in->args, "name");
	if (json_truth(in->args, "dry_run")) /* that promises nothing */
		json_object_set_new(in->args, "confirm", json_string(name));
	if (json_truth(in->args, "fence") || json_member(in->args, "confirm") != NULL)
		return 0;
	if (!in->globals->json && isatty(STDIN_FILENO)) {
		fprintf(stderr, "If '");
		human_print(stderr, name);
		fprintf(stderr, "' still runs, its virtual machines do.\n"
				"Two of one at once destroy what is on its disks.\n"
				"If that host is surely off, type its name to go on: ");
		fflush(stderr);
		if (prepare_typed(name)) {
			json_object_set_new(in->args, "confirm", json_string(name));
			return 0;
		}
	}
	failure_set(f, CODE_FAILED, "'node declare-dead' was not confirmed; nothing was changed",
		    "its name has to be typed by somebody who knows that it is off");
	failure_hint(f, "essaim node declare-dead %s --confirm %s", name, name);
	return CODE_FAILED;
}

int host_dead_perform(struct invocation *in, struct failure *f)
{
	int code = let_type(in, f);
	return code == CODE_DONE ? operation_perform(in, f) : code;
}

/* ---- evacuate, restore ---- */

static bool is(const json_t *vm, const char *key, const char *value)
{
	return strcmp(json_text(vm, key), value) == 0;
}

static bool runs(const json_t *vm)
{
	return !is(vm, "state", "off") && !is(vm, "state", "missing") && !is(vm, "state", "crashed");
}

/* What runs where it is placed: on that node, or away from there. */
static bool is_meant(const json_t *vm, const char *node, bool back)
{
	bool there = json_truth(vm, "managed") && strcmp(json_text(vm, "placed"), json_text(vm, "node")) == 0;
	return there && is(vm, back ? "home" : "placed", node) && (back || runs(vm));
}

/* One that was switched off meanwhile is left alone, and that is said. */
static bool is_left(const json_t *vm, const char *node)
{
	if (runs(vm))
		return false;
	fprintf(stderr, "'%s' is off, and stays on %s: essaim vm start %s --on %s\n", json_text(vm, "name"), json_text(vm, "node"),
		json_text(vm, "name"), node);
	return true;
}

static int move(const struct invocation *in, const json_t *vm, const char *node, bool back, struct failure *f)
{
	json_t *arguments = json_pack("{s:s, s:s}", "name", json_text(vm, "name"), "shutdown", "yes");
	if (back)
		json_object_set_new(arguments, "on", json_string(node));
	else {
		json_object_set_new(arguments, "anywhere", json_string("yes"));
		json_object_set_new(arguments, "evacuates", json_string("yes"));
	}
	return operation_run(in, "vm", "start", arguments, f);
}

/* Goes on after a failure: each is told, and how many there were at the end. */
static int move_all(const struct invocation *in, json_t *list, const char *node, bool back, struct failure *f)
{
	size_t i, failed = 0, count = json_array_size(list);
	json_t *vm;
	char what[160], why[160];
	json_array_foreach(list, i, vm)
	{
		struct failure one = {0};
		if (!in->globals->json)
			fprintf(stderr, "%s (%zu of %zu)\n", json_text(vm, "name"), i + 1, count);
		if (move(in, vm, node, back, &one) == CODE_DONE)
			continue;
		failure_print(&one, in->globals->json);
		failed++;
	}
	if (failed == 0)
		return CODE_DONE;
	snprintf(what, sizeof what, "not every virtual machine has %s '%.63s'", back ? "come back to" : "left", node);
	snprintf(why, sizeof why, "%zu of %zu could not, for the reasons above; given again, the command goes on", failed, count);
	failure_set(f, CODE_FAILED, what, why);
	failure_hint(f, "essaim node %s %s", back ? "restore" : "evacuate", node);
	return CODE_FAILED;
}

static int perform(struct invocation *in, const char *verb, bool back, struct failure *f)
{
	const char *node = json_text(in->args, "name");
	json_t *result = NULL, *list = json_array(), *vm, *none = json_object();
	size_t i;
	int code = operation_run(in, "node", verb, json_pack("{s:s}", "name", node), f);
	struct exchange x = {.verb = "vm list", .args = none};
	if (code == CODE_DONE)
		code = request_exchange(in, &x, &result, f);
	json_array_foreach(json_member(result, "vms"), i, vm)
	{
		if (is_meant(vm, node, back) && !(back && is_left(vm, node)))
			json_array_append(list, vm);
	}
	if (code == CODE_DONE)
		code = move_all(in, list, node, back, f);
	json_decref(none);
	json_decref(list);
	json_decref(result);
	return code;
}

int host_evacuate_perform(struct invocation *in, struct failure *f)
{
	return json_truth(in->args, "dry_run") ? operation_perform(in, f) : perform(in, "evacuate", false, f);
}

int host_restore_perform(struct invocation *in, struct failure *f)
{
	return json_truth(in->args, "dry_run") ? operation_perform(in, f) : perform(in, "restore", true, f);
}

#include "node/cli/host.h"
#include "node/cli/client.h"
#include "node/cli/terminal/human.h"
#include "node/cli/json.h"
#include "node/cli/move_method.h"
#include "node/cli/operation.h"
#include "node/cli/prepare.h"
#include "node/cli/request.h"
#include "proto/text/shell.h"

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
	fprintf(stderr, "'%s' is off, and stays on %s: essaim vm migrate %s --to %s\n", json_text(vm, "name"), json_text(vm, "node"),
		SHELL_WORD(json_text(vm, "name")), node);
	return true;
}

static int move(const struct invocation *in, const json_t *vm, const char *node, bool back, struct failure *f)
{
	struct move_method method;
	if (!move_method_find(in, vm, back ? node : NULL, NULL, &method, f))
		return f->code;
	if (json_truth(vm, "live") && !method.live) { /* it was announced as live, so it is not shut down unasked */
		json_decref(method.arguments);
		return failure_set(f, CODE_FAILED, "it cannot migrate live any more", method.obstacle);
	}
	return operation_run(in, "vm", method.verb, method.arguments, f);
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

/* Appends a plan for each machine. An evacuation is refused with the first reason of each that no host can take. */
static int plan_all(const struct invocation *in, json_t *list, const char *node, bool back, json_t *plans, struct failure *f)
{
	char why[sizeof f->why] = "";
	size_t i;
	json_t *vm, *promised = json_object();
	json_array_foreach(list, i, vm)
	{
		struct failure one = {0};
		struct move_method method;
		if (human_listens() && !in->globals->json)
			fprintf(stderr, "checking %s (%zu of %zu)\n", json_text(vm, "name"), i + 1, json_array_size(list));
		if (!move_method_find(in, vm, back ? node : NULL, promised, &method, &one)) {
			const char *reason = one.why + (one.why[0] == '\n');
			snprintf(why + strlen(why), sizeof why - strlen(why), "\n'%s': %.*s", json_text(vm, "name"), (int)strcspn(reason, "\n"), reason);
		}
		json_object_set_new(vm, "live", json_boolean(method.live));
		json_object_set(vm, "planned", json_member(method.arguments, "to"));
		json_array_append_new(plans, json_pack("{s:s}", "text", method.text));
		json_decref(method.arguments);
	}
	json_decref(promised);
	return why[0] == '\0' || back ? CODE_DONE : failure_set(f, CODE_FAILED, "'node evacuate' was refused", why);
}

/*
 * Appends the machines that are to move to `list`. *out_running: how many machines run on the node. The daemon answers a
 * `node evacuate`, a dry run too, only when its list agrees with the host (node/requests/preflight.h).
 */
static int find_machines(const struct invocation *in, bool back, json_t *plans, json_t *list, size_t *out_running, struct failure *f)
{
	const char *node = json_text(in->args, "name");
	json_t *result = NULL, *vm;
	size_t i;
	int code = operation_plan(in, "node", in->command->verb, json_pack("{s:s}", "name", node), plans, f);
	if (code == CODE_DONE)
		code = move_list_machines(in, &result, f);
	*out_running = 0;
	json_array_foreach(json_member(result, "vms"), i, vm)
	{
		*out_running += is(vm, "node", node) && runs(vm);
		if (is_meant(vm, node, back) && !(back && is_left(vm, node)))
			json_array_append(list, vm);
	}
	json_decref(result);
	return code;
}

static void announce(const struct invocation *in, const json_t *plans)
{
	for (size_t i = 1; !in->globals->json && i < json_array_size(plans); i++) {
		human_print(stderr, json_text(json_array_get(plans, i), "text"));
		fputc('\n', stderr);
	}
}

static int plan_and_move(const struct invocation *in, bool back, struct failure *f)
{
	const char *node = json_text(in->args, "name");
	json_t *plans = json_array(), *list = json_array();
	size_t running;
	int code = find_machines(in, back, plans, list, &running, f);
	if (code == CODE_DONE)
		code = plan_all(in, list, node, back, plans, f);
	if (code == CODE_DONE && json_truth(in->args, "dry_run")) {
		operation_show_plans(in, plans);
	} else if (code == CODE_DONE) {
		announce(in, plans);
		code = operation_run(in, "node", in->command->verb, json_pack("{s:s}", "name", node), f);
		if (code == CODE_DONE)
			code = move_all(in, list, node, back, f);
	}
	json_decref(plans);
	json_decref(list);
	return code;
}

int host_evacuate_perform(struct invocation *in, struct failure *f)
{
	size_t running = 0;
	int code = plan_and_move(in, false, f);
	if (code == CODE_DONE && !json_truth(in->args, "dry_run"))
		code = find_machines(in, false, NULL, NULL, &running, f);
	if (code != CODE_DONE || running == 0)
		return code;
	failure_set(f, CODE_FAILED, "the node is not empty", "a virtual machine was started there meanwhile, or runs there without being placed there");
	failure_hint(f, "essaim vm list --node %s", json_text(in->args, "name"));
	return CODE_FAILED;
}

int host_restore_perform(struct invocation *in, struct failure *f)
{
	return plan_and_move(in, true, f);
}

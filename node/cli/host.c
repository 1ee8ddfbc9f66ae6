#include "node/cli/host.h"
#include "node/cli/client.h"
#include "node/cli/human.h"
#include "node/cli/json.h"
#include "node/cli/operation.h"
#include "node/cli/prepare.h"
#include "node/cli/request.h"
#include "proto/shell.h"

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
		SHELL_WORD(json_text(vm, "name")), node);
	return true;
}

static int dry_run(const struct invocation *in, const char *noun, const char *verb, json_t *arguments, struct failure *f)
{
	json_t *result = NULL, *args = json_pack("{s:s, s:s, s:O, s:b}", "noun", noun, "verb", verb, "arguments", arguments, "dry_run", true);
	struct exchange x = {.verb = "op start", .args = args};
	int code = request_exchange(in, &x, &result, f);
	json_decref(result);
	json_decref(args);
	return code;
}

/*
 * The arguments of a `vm start` that would work: on the best host, or else on any that has what the machine needs.
 * NULL: `f` says what is wrong with the best.
 */
static json_t *find_host(const struct invocation *in, const json_t *vm, const json_t *nodes, struct failure *f)
{
	json_t *arguments = json_pack("{s:s, s:s, s:s, s:s}", "name", json_text(vm, "name"), "shutdown", "yes", "evacuates", "yes", "anywhere", "yes");
	int code = dry_run(in, "vm", "start", arguments, f);
	for (size_t i = 0; code == CODE_FAILED && i < json_array_size(nodes); i++) {
		const json_t *other = json_array_get(nodes, i);
		struct failure ignored = {0};
		if (!is(other, "libvirt", "seen") || is(other, "node", json_text(vm, "node")))
			continue;
		json_object_del(arguments, "anywhere");
		json_object_set(arguments, "on", json_member(other, "node"));
		code = dry_run(in, "vm", "start", arguments, &ignored);
	}
	if (code == CODE_DONE)
		return arguments;
	json_decref(arguments);
	return NULL;
}

static int move(const struct invocation *in, const json_t *vm, const json_t *nodes, const char *node, bool back, struct failure *f)
{
	json_t *arguments = back ? json_pack("{s:s, s:s, s:s}", "name", json_text(vm, "name"), "shutdown", "yes", "on", node)
				 : find_host(in, vm, nodes, f);
	return arguments == NULL ? f->code : operation_run(in, "vm", "start", arguments, f);
}

/* Goes on after a failure: each is told, and how many there were at the end. */
static int move_all(const struct invocation *in, json_t *list, const json_t *nodes, const char *node, bool back, struct failure *f)
{
	size_t i, failed = 0, count = json_array_size(list);
	json_t *vm;
	char what[160], why[160];
	json_array_foreach(list, i, vm)
	{
		struct failure one = {0};
		if (!in->globals->json)
			fprintf(stderr, "%s (%zu of %zu)\n", json_text(vm, "name"), i + 1, count);
		if (move(in, vm, nodes, node, back, &one) == CODE_DONE)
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

/* Refuses with the first reason of each machine that no host can take. */
static int check_all(const struct invocation *in, json_t *list, const json_t *nodes, const char *node, bool back, struct failure *f)
{
	char why[sizeof f->why] = "";
	size_t i;
	json_t *vm;
	json_array_foreach(list, i, vm)
	{
		struct failure one = {0};
		if (human_listens() && !in->globals->json)
			fprintf(stderr, "checking %s (%zu of %zu)\n", json_text(vm, "name"), i + 1, json_array_size(list));
		json_t *arguments = find_host(in, vm, nodes, &one);
		const char *reason = one.why + (one.why[0] == '\n');
		if (arguments == NULL)
			snprintf(why + strlen(why), sizeof why - strlen(why), "\n'%s': %.*s", json_text(vm, "name"), (int)strcspn(reason, "\n"), reason);
		json_decref(arguments);
	}
	return why[0] == '\0' ? CODE_DONE : failure_set(f, CODE_FAILED, "'node evacuate' was refused", why);
}

typedef int machines_act(const struct invocation *in, json_t *list, const json_t *nodes, const char *node, bool back, struct failure *f);

/* Calls `act`, if it is not NULL, with the machines that are to move. *out_running: how many machines run on the node. */
static int with_machines(const struct invocation *in, bool back, machines_act *act, size_t *out_running, struct failure *f)
{
	const char *node = json_text(in->args, "name");
	json_t *result = NULL, *list = json_array(), *vm, *none = json_object();
	size_t i;
	struct exchange x = {.verb = "vm list", .args = none};
	int code = request_exchange(in, &x, &result, f);
	*out_running = 0;
	json_array_foreach(json_member(result, "vms"), i, vm)
	{
		*out_running += is(vm, "node", node) && runs(vm);
		if (is_meant(vm, node, back) && !(back && is_left(vm, node)))
			json_array_append(list, vm);
	}
	if (code == CODE_DONE && act != NULL)
		code = act(in, list, json_member(result, "nodes"), node, back, f);
	json_decref(none);
	json_decref(list);
	json_decref(result);
	return code;
}

/* The daemon answers a `node evacuate`, a dry run too, only when its list agrees with the host (node/requests/preflight.h). */
static int with_fresh_machines(const struct invocation *in, machines_act *act, size_t *out_running, struct failure *f)
{
	json_t *arguments = json_pack("{s:s}", "name", json_text(in->args, "name"));
	int code = dry_run(in, "node", "evacuate", arguments, f);
	json_decref(arguments);
	return code == CODE_DONE ? with_machines(in, false, act, out_running, f) : code;
}

int host_evacuate_perform(struct invocation *in, struct failure *f)
{
	const char *node = json_text(in->args, "name");
	size_t running = 0;
	int code = with_fresh_machines(in, check_all, &running, f);
	if (code != CODE_DONE)
		return code;
	if (json_truth(in->args, "dry_run"))
		return operation_perform(in, f);
	code = operation_run(in, "node", "evacuate", json_pack("{s:s}", "name", node), f);
	if (code == CODE_DONE)
		code = with_machines(in, false, move_all, &running, f);
	if (code == CODE_DONE)
		code = with_fresh_machines(in, NULL, &running, f);
	if (code != CODE_DONE || running == 0)
		return code;
	failure_set(f, CODE_FAILED, "the node is not empty", "a virtual machine was started there meanwhile, or runs there without being placed there");
	failure_hint(f, "essaim vm list --node %s", node);
	return CODE_FAILED;
}

int host_restore_perform(struct invocation *in, struct failure *f)
{
	size_t running;
	if (json_truth(in->args, "dry_run"))
		return operation_perform(in, f);
	int code = operation_run(in, "node", "restore", json_pack("{s:s}", "name", json_text(in->args, "name")), f);
	return code == CODE_DONE ? with_machines(in, true, move_all, &running, f) : code;
}

/*
 * vm_adopt.c: `vm adopt` and `vm undefine`, which also handle machines whose node has left
 * (actions/vm/verb_vm_reclaim.c).
 */
#include <stdio.h>
#include <string.h>

#include "node/cli/client.h"
#include "node/cli/json.h"
#include "node/cli/operation.h"
#include "node/cli/request.h"
#include "node/cli/terminal/human.h"
#include "node/cli/vm.h"
#include "proto/text/shell.h"

/* Runs another verb of the engine with this command's --detach and --dry-run. Takes `arguments`. */
static int perform_as(const struct invocation *in, const char *verb, json_t *arguments,
                      struct failure *f)
{
	struct command command = *in->command;
	struct invocation other = {.command = &command, .globals = in->globals, .args = arguments};
	command.verb = verb;
	json_object_set(arguments, "detach", json_object_get(in->args, "detach"));
	json_object_set(arguments, "dry_run", json_object_get(in->args, "dry_run"));
	int code = operation_perform(&other, f);
	if (code != CODE_DONE && strncmp(f->hint, "essaim help ", strlen("essaim help ")) == 0)
		failure_hint(f, "essaim help vm %s", in->command->verb); /* `verb` has no help. */
	json_decref(arguments);
	return code;
}

/* A volume that the machine does not name is taken only if no other former node had its name. */
static int adopt_volume(const struct invocation *in, const json_t *orphan, const json_t *volume,
                        json_t *plans, struct failure *f)
{
	const char *title = json_text(volume, "volume");
	json_t *arguments =
	    json_pack("{s:s, s:s, s:s*}", "volume", title, "node", json_text(orphan, "node"),
	              "from", json_truth(volume, "required") ? json_text(orphan, "former") : NULL);
	int code = json_truth(in->args, "dry_run")
	               ? operation_plan(in, "volume", "adopt", arguments, plans, f)
	           : json_truth(in->args, "detach")
	               ? operation_run_quietly(in, "volume", "adopt", arguments, f)
	               : operation_run(in, "volume", "adopt", arguments, f);
	if (code == CODE_FAILED) {
		snprintf(f->what, sizeof f->what, "cannot take back the volume '%s'", title);
		failure_hint(f,
		             "essaim storage list   # is its storage on that node? If the volume "
		             "is lost: essaim volume forget %s",
		             title);
	}
	return code;
}

static void warn(const struct invocation *in, const char *what, const char *why)
{
	if (in->globals->json)
		return;
	human_print(stderr, what);
	fputs(": ", stderr);
	human_print(stderr, why);
	fputc('\n', stderr);
}

static int adopt_volumes(const struct invocation *in, const json_t *orphan, bool required,
                         json_t *plans, struct failure *f)
{
	const json_t *volumes = json_member(orphan, "volumes");
	for (size_t i = 0; i < json_array_size(volumes); i++) {
		const json_t *volume = json_array_get(volumes, i);
		int code = json_truth(volume, "required") == required
		               ? adopt_volume(in, orphan, volume, plans, f)
		               : CODE_DONE;
		if (code == CODE_FAILED && !required)
			warn(in, f->what, f->why);
		else if (code != CODE_DONE)
			return code;
	}
	return CODE_DONE;
}

static int reclaim(const struct invocation *in, const json_t *orphan, json_t *plans,
                   struct failure *f)
{
	const char *name = json_text(orphan, "name");
	json_t *arguments =
	    json_pack("{s:s, s:s, s:s*}", "name", name, "node", json_text(orphan, "node"),
	              "autostart", json_truth(in->args, "autostart") ? "yes" : NULL);
	int code = operation_plan(in, "vm", "reclaim", json_copy(arguments), plans, f);
	if (code == CODE_DONE)
		code = adopt_volumes(in, orphan, true, plans, f);
	if (code == CODE_DONE)
		code = adopt_volumes(in, orphan, false, plans, f);
	if (code == CODE_DONE && !json_truth(in->args, "dry_run"))
		code =
		    vm_keep_defined(in, perform_as(in, "reclaim", json_copy(arguments), f), name);
	json_decref(arguments);
	return code;
}

static int reclaim_named(const struct invocation *in, json_t *name, json_t *plans,
                         struct failure *f)
{
	json_t *args = json_pack("{s:O, s:s}", "name", name, "node", json_text(in->args, "node")),
	       *orphan = NULL;
	struct exchange x = {.verb = "vm definition", .args = args};
	int code = request_exchange(in, &x, &orphan, f);
	if (code == CODE_DONE)
		code = reclaim(in, orphan, plans, f);
	json_decref(orphan);
	json_decref(args);
	return code;
}

/* A machine that fails does not hold up the others; the last failure is the result. */
static int reclaim_all(const struct invocation *in, const json_t *found, json_t *plans,
                       struct failure *f)
{
	const json_t *names = json_member(found, "orphans"), *unseen = json_member(found, "unseen");
	int code = CODE_DONE;
	for (size_t i = 0; i < json_array_size(names) && code <= CODE_FAILED; i++) {
		struct failure one = {0};
		if (reclaim_named(in, json_array_get(names, i), plans, &one) == CODE_DONE)
			continue;
		warn(in, json_string_value(json_array_get(names, i)), one.why);
		*f = one;
		code = one.code;
	}
	for (size_t i = 0; i < json_array_size(unseen); i++) {
		char command[SHELL_WORD_SIZE + 32];
		snprintf(command, sizeof command, "essaim vm adopt %s --node NODE",
		         SHELL_WORD(json_string_value(json_array_get(unseen, i))));
		warn(in, "no host has this machine, so adopt it by name", command);
	}
	if (json_array_size(names) > 0 || json_truth(in->args, "dry_run"))
		return code;
	if (in->globals->json)
		json_print(found);
	warn(in, json_text(in->args, "node"), "its libvirt has no machine to take back");
	return code;
}

/* A copy that an earlier host still has must not replace the recorded definition. */
static int keep(const struct invocation *in, const json_t *found, struct failure *f)
{
	const char *name = json_text(found, "name"), *placed = json_text(found, "placed");
	if (placed[0] == '\0' || strcmp(placed, json_text(found, "node")) == 0)
		return perform_as(
		    in, "keep",
		    json_pack("{s:s, s:s}", "name", name, "blob", json_text(found, "definition")),
		    f);
	failure_set(f, CODE_FAILED, "'vm adopt' was refused",
	            "the cluster has placed that machine on another node");
	failure_hint(f, "essaim vm start %s --on %s", SHELL_WORD(name), json_text(found, "node"));
	return CODE_FAILED;
}

static int adopt_found(struct invocation *in, const json_t *found, struct failure *f)
{
	static const char *const keys[] = {"node", NULL};
	if (json_truth(found, "managed"))
		return keep(in, found, f);
	if (json_member(found, "definition") != NULL) {
		vm_take_answer(in, found, keys);
		return operation_perform(in, f);
	}
	json_t *plans = json_array();
	int code =
	    (json_member(found, "orphans") != NULL ? reclaim_all : reclaim)(in, found, plans, f);
	if (code == CODE_DONE && json_truth(in->args, "dry_run"))
		operation_show_plans(in, plans);
	json_decref(plans);
	return code;
}

int vm_adopt_perform(struct invocation *in, struct failure *f)
{
	json_t *found = NULL;
	struct exchange x = {.verb = "vm definition", .args = in->args};
	if (json_member(in->args, "name") == NULL && json_member(in->args, "node") == NULL) {
		failure_set(
		    f, CODE_USAGE, "missing NAME",
		    "name a machine, or with --node a host whose machines are to be taken back");
		failure_hint(f, "essaim help vm adopt");
		return CODE_USAGE;
	}
	int code = request_exchange(in, &x, &found, f);
	if (code == CODE_DONE)
		code = adopt_found(in, found, f);
	json_decref(found);
	return code;
}

int vm_undefine_perform(struct invocation *in, struct failure *f)
{
	struct failure ignored = {0};
	int code = operation_perform(in, f);
	if (code != CODE_FAILED || !f->answered)
		return code;
	/* The master plans `vm forget` only for a machine whose node has left. */
	if (operation_plan(in, "vm", "forget", operation_arguments(in), NULL, &ignored) !=
	    CODE_DONE)
		return code;
	*f = (struct failure){0};
	return perform_as(in, "forget", operation_arguments(in), f);
}

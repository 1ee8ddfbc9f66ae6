/*
 * vm_power.c: `vm start`, `vm stop`, and `vm why`, which says what would prevent a start.
 */
#include <stdio.h>
#include <string.h>

#include "actions/vm/definition/disk_rewrite.h"
#include "node/procedures/procedure.h"

static void add_refusal(json_t *reasons, const struct failure *f)
{
	json_t *more = reasons_listed(f->why)
	                   ? reasons_json(f->why)
	                   : json_pack("[{s:s, s:s}]", "why", f->why, "command", f->hint);
	json_array_extend(reasons, more);
	json_decref(more);
}

/* The master's form of a reason may also name the node. */
static void add_new_reasons(json_t *reasons, const json_t *more)
{
	size_t before = json_array_size(reasons);
	for (size_t i = 0; i < json_array_size(more); i++) {
		const char *why = json_text(json_array_get(more, i), "why");
		size_t k = 0;
		while (k < before &&
		       strncmp(json_text(json_array_get(reasons, k), "why"), why, strlen(why)) != 0)
			k++;
		if (k == before)
			json_array_append(reasons, json_array_get(more, i));
	}
}

/* Asks the master, and the host where the machine would run. Returns the code of the master's plan.
 */
static int find_obstacles(struct procedure *p, json_t *args, json_t *reasons, json_t **out_plan)
{
	struct failure of_host = {0};
	json_t *checked = NULL;
	int code = procedure_plan(p, "vm", "start", args, out_plan, &p->failure);
	if (code != CODE_DONE)
		add_refusal(reasons, &p->failure);
	if (code > CODE_FAILED)
		return code;
	if (procedure_ask(p, "vm check", json_incref(args), &checked, &of_host) == CODE_DONE)
		add_new_reasons(reasons, json_member(checked, "reasons"));
	else if (json_array_size(reasons) == 0)
		add_refusal(reasons, &of_host);
	json_decref(checked);
	return code;
}

static int rehearse_start(struct procedure *p)
{
	struct failure *f = &p->failure;
	json_t *reasons = json_array();
	int code = find_obstacles(p, p->args, reasons, &p->result);
	if (code <= CODE_FAILED && json_array_size(reasons) > 0) {
		enum error_code name =
		    code == CODE_DONE ? ERROR_STATE_CONFLICT : error_code_named(f->name);
		enum refusal_cause cause = f->cause;
		failure_set(f, CODE_FAILED, "'vm start' would be refused", "");
		f->cause = cause;
		code = failure_name(f, name);
	}
	for (size_t i = 0; code == CODE_FAILED && i < json_array_size(reasons); i++) {
		const json_t *reason = json_array_get(reasons, i);
		const char *command = json_text(reason, "command");
		size_t used = strlen(f->why);
		snprintf(f->why + used, sizeof f->why - used, "\n%s%s%s", json_text(reason, "why"),
		         command[0] != '\0' ? "\t" : "", command);
	}
	json_decref(reasons);
	return code;
}

static bool names_many(const json_t *args)
{
	return json_member(args, "more") != NULL || json_member(args, "tag") != NULL;
}

/* The API's other routes have one name in their path. */
int procedure_vm_many(struct procedure *p)
{
	const char *action = json_text(p->args, "action");
	if (strchr(action, ',') != NULL ||
	    !disk_labels_have(",start,shutdown,stop,reboot,reset,pause,resume,migrate,", action))
		return procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "'action' must be start, shutdown, stop, reboot, reset, "
		                        "pause, resume or migrate",
		                        "");
	json_t *args = json_copy(p->args);
	json_object_set(args, "more", json_member(args, "names"));
	json_object_del(args, "names");
	json_object_del(args, "action");
	return procedure_finish(p, action, args);
}

int procedure_vm_start(struct procedure *p)
{
	bool alone = json_truth(p->args, "without_master");
	json_object_del(p->args, "without_master");
	if (alone && names_many(p->args))
		return procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "--without-master takes one machine", NULL);
	if (!alone) {
		json_object_del(p->args, "confirm");
		return json_truth(p->args, "dry_run") && !names_many(p->args)
		           ? rehearse_start(p)
		           : procedure_finish(p, "start", json_incref(p->args));
	}
	if (json_member(p->args, "on") != NULL)
		return procedure_refuse(
		    p, ERROR_INVALID_REQUEST,
		    "--on needs a master, so it cannot go with --without-master", NULL);
	int code = procedure_change(p, "vm start", json_incref(p->args), NULL, &p->failure);
	if (code == CODE_DONE)
		p->result = json_pack("{s:i, s:s, s:s}", "operation", 0, "result", "done", "text",
		                      "the machine was started without a master");
	return code;
}

/* The operation that waits for the guest to shut down, or 0. */
static json_int_t shutdown_of(struct procedure *p)
{
	struct failure ignored = {0};
	json_t *state = NULL;
	procedure_ask(p, "vm why", json_pack("{s:s}", "name", json_text(p->args, "name")), &state,
	              &ignored);
	const json_t *locked = json_member(state, "locked");
	bool waits = strcmp(json_text(locked, "noun"), "vm") == 0 &&
	             (strcmp(json_text(locked, "verb"), "shutdown") == 0 ||
	              strcmp(json_text(locked, "verb"), "start") == 0);
	json_int_t number = waits ? json_number(locked, "operation") : 0;
	json_decref(state);
	return number;
}

int procedure_vm_stop(struct procedure *p)
{
	int code = procedure_finish(p, "stop", json_incref(p->args));
	json_int_t number =
	    code == CODE_FAILED && !json_truth(p->args, "dry_run") && !names_many(p->args)
		? shutdown_of(p)
		: 0;
	if (number == 0)
		return code;
	procedure_progress(p, "cancelling operation %lld, which waits for the guest", number);
	code = procedure_change(p, "op cancel", json_pack("{s:I}", "operation", number), NULL,
	                        &p->failure);
	if (code == CODE_DONE)
		code = procedure_wait(p, number, NULL, &p->failure);
	return code == CODE_DONE ? procedure_finish(p, "stop", json_incref(p->args)) : code;
}

int procedure_vm_why(struct procedure *p)
{
	int code = procedure_ask(p, "vm why", json_incref(p->args), &p->result, &p->failure);
	const json_t *vm = json_member(p->result, "vm");
	const char *state = json_text(vm, "state");
	if (json_truth(vm, "managed") &&
	    (strcmp(state, "off") == 0 || strcmp(state, "missing") == 0 ||
	     strcmp(state, "crashed") == 0)) {
		json_t *args = json_pack("{s:s}", "name", json_text(vm, "name")),
		       *reasons = json_array();
		p->role = ACCESS_ADMIN; /* The dry run changes nothing, and its answer is the same
		                           for everybody. */
		find_obstacles(p, args, reasons, NULL);
		json_object_set_new(p->result, "reasons", reasons);
		json_decref(args);
	}
	return code;
}

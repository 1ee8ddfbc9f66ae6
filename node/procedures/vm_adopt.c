/*
 * vm_adopt.c: `vm adopt` and `vm undefine`, which also handle machines whose node has left
 * (actions/vm/verb_vm_reclaim.c).
 */
#include <stdio.h>
#include <string.h>

#include "node/procedures/procedure.h"
#include "proto/text/shell.h"

struct reclaiming {
	struct procedure *p;
	json_t *children, *plans;
	json_int_t group; /* of the present machine's children */
};

static void add_child(struct reclaiming *r, json_t *child, bool optional)
{
	json_object_set_new(child, "group", json_integer(r->group));
	json_object_set(child, "optional", optional ? json_true() : NULL);
	json_array_append_new(r->children, child);
}

static bool is_listed(const json_t *children, const char *volume)
{
	for (size_t i = 0; i < json_array_size(children); i++) {
		const json_t *arguments = json_member(json_array_get(children, i), "arguments");
		if (strcmp(json_text(arguments, "volume"), volume) == 0)
			return true;
	}
	return false;
}

/* A volume that the machine does not name is taken only if no other former node had its name. */
static int add_volume(struct reclaiming *r, const json_t *orphan, const json_t *volume,
                      struct failure *f)
{
	const char *name = json_text(volume, "volume");
	bool required = json_truth(volume, "required");
	char title[300];
	if (is_listed(r->children, name))
		return CODE_DONE; /* `vm reclaim` refuses a machine whose volume is missing. */
	snprintf(title, sizeof title, "cannot take back the volume '%s'", name);
	json_t *child = workflow_child(title, "volume", "adopt",
	                               json_pack("{s:s, s:s, s:s*}", "volume", name, "node",
	                                         json_text(orphan, "node"), "from",
	                                         required ? json_text(orphan, "former") : NULL));
	int code = workflow_plan_child(r->p, child, r->plans, f);
	if (code == CODE_DONE)
		add_child(r, json_incref(child), !required);
	json_decref(child);
	if (code != CODE_FAILED)
		return code;
	if (!required) {
		procedure_notice(r->p, "%s: %s", title, f->why);
		return CODE_DONE;
	}
	snprintf(f->what, sizeof f->what, "%.200s", title);
	failure_hint(f,
	             "essaim storage list   # is its storage on that node? If the volume is lost: "
	             "essaim volume forget %s",
	             name);
	return code;
}

static int add_machine(struct reclaiming *r, const json_t *orphan, struct failure *f)
{
	const char *name = json_text(orphan, "name");
	const json_t *volumes = json_member(orphan, "volumes");
	json_t *child = workflow_child(name, "vm", "reclaim",
	                               json_pack("{s:s, s:s, s:b}", "name", name, "node",
	                                         json_text(orphan, "node"), "autostart",
	                                         json_truth(r->p->args, "autostart")));
	r->group++;
	int code = workflow_plan_child(r->p, child, r->plans, f);
	for (int required = 1; required >= 0; required--) {
		for (size_t i = 0; code == CODE_DONE && i < json_array_size(volumes); i++) {
			if (json_truth(json_array_get(volumes, i), "required") == required)
				code = add_volume(r, orphan, json_array_get(volumes, i), f);
		}
	}
	if (code == CODE_DONE)
		add_child(r, json_incref(child), false);
	json_decref(child);
	return code;
}

/* A machine that is refused here does not hold up the others. The workflow reports it. */
static int add_all_machines(struct reclaiming *r, const json_t *found)
{
	struct procedure *p = r->p;
	const char *node = json_text(p->args, "node");
	const json_t *names = json_member(found, "orphans"), *unseen = json_member(found, "unseen");
	int code = CODE_DONE;
	for (size_t i = 0; i < json_array_size(names) && code <= CODE_FAILED; i++) {
		const char *name = json_string_value(json_array_get(names, i));
		json_t *args = json_pack("{s:s, s:s}", "name", name, "node", node), *orphan = NULL;
		struct failure f = {0};
		if (procedure_ask(p, "vm definition", json_incref(args), &orphan, &f) !=
		        CODE_DONE ||
		    add_machine(r, orphan, &f) != CODE_DONE) {
			procedure_notice(p, "%s: %s", name, f.why);
			p->failure = f;
			code = f.code;
			r->group++;
			add_child(r, workflow_child(name, "vm", "reclaim", json_incref(args)),
			          false);
		}
		json_decref(orphan);
		json_decref(args);
	}
	for (size_t i = 0; i < json_array_size(unseen); i++)
		procedure_notice(
		    p,
		    "no host has this machine, so adopt it by name: essaim vm adopt %s --node NODE",
		    SHELL_WORD(json_string_value(json_array_get(unseen, i))));
	return code == CODE_FAILED && !json_truth(p->args, "dry_run") ? CODE_DONE : code;
}

static int reclaim(struct procedure *p, json_t *found)
{
	struct reclaiming r = {p, json_array(), json_array(), 0};
	bool all = json_member(found, "orphans") != NULL;
	const char *node = json_text(all ? p->args : found, "node");
	char subject[256];
	int code = all ? add_all_machines(&r, found) : add_machine(&r, found, &p->failure);
	snprintf(subject, sizeof subject, "%s on %s", all ? "machines" : json_text(found, "name"),
	         node);
	if (code == CODE_DONE && json_truth(p->args, "dry_run")) {
		code = workflow_describe(p, r.plans);
	} else if (code == CODE_DONE && json_array_size(r.children) > 0) {
		code = workflow_start(p, subject, json_pack("{s:s}", "node", node),
		                      json_incref(r.children));
	} else if (code == CODE_DONE) {
		p->result = json_pack("{s:i, s:s, s:s+}", "operation", 0, "result", "done", "text",
		                      node, ": its libvirt has no machine to take back");
		json_object_update(p->result, found);
	}
	json_decref(r.children);
	json_decref(r.plans);
	return code;
}

/* A copy that an earlier host still has must not replace the recorded definition. */
static int record_definition(struct procedure *p, const json_t *found)
{
	const char *name = json_text(found, "name"), *placed = json_text(found, "placed");
	char hint[sizeof p->failure.hint];
	if (placed[0] == '\0' || strcmp(placed, json_text(found, "node")) == 0)
		return procedure_finish(p, "keep",
		                        json_pack("{s:s, s:s}", "name", name, "definition",
		                                  json_text(found, "definition")));
	snprintf(hint, sizeof hint, "essaim vm start %.150s --on %.63s", SHELL_WORD(name),
	         json_text(found, "node"));
	return procedure_refuse(p, ERROR_STATE_CONFLICT,
	                        "the cluster has placed that machine on another node", hint);
}

int procedure_vm_adopt(struct procedure *p)
{
	json_t *found = NULL;
	if (json_member(p->args, "name") == NULL && json_member(p->args, "node") == NULL)
		return procedure_refuse(
		    p, ERROR_INVALID_REQUEST,
		    "name a machine, or with --node a host whose machines are to be taken back",
		    NULL);
	int code = procedure_ask(p, "vm definition", json_incref(p->args), &found, &p->failure);
	if (code != CODE_DONE)
		return code;
	if (json_truth(found, "managed"))
		code = record_definition(p, found);
	else if (json_member(found, "definition") == NULL)
		code = reclaim(p, found);
	else
		code =
		    procedure_finish(p, "adopt",
		                     json_pack("{s:s, s:s, s:b}", "node", json_text(found, "node"),
		                               "definition", json_text(found, "definition"),
		                               "autostart", json_truth(p->args, "autostart")));
	json_decref(found);
	return code;
}

int procedure_vm_undefine(struct procedure *p)
{
	struct failure ignored = {0};
	int code = procedure_finish(p, "undefine", json_incref(p->args));
	/* The master plans `vm forget` only for a machine whose node has left. */
	if (code != CODE_FAILED ||
	    procedure_plan(p, "vm", "forget", p->args, NULL, &ignored) != CODE_DONE)
		return code;
	return procedure_finish(p, "forget", json_incref(p->args));
}

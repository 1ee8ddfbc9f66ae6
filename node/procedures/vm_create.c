/*
 * vm_create.c: `vm create`, `vm define` and `vm set`, which bring a definition to their operation.
 */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "actions/vm/verb_vm_sync.h"
#include "node/procedures/procedure.h"
#include "proto/text/shell.h"

#define REPORT_MS 50 /* This node hears of a new machine within a moment. */
#define REPORT_TRIES 40

/* NULL if its host does not report it in time. */
static json_t *libvirts_definition(struct procedure *p, const char *name)
{
	struct failure ignored = {0};
	json_t *definition = NULL;
	for (int i = 0; i < REPORT_TRIES && definition == NULL; i++) {
		json_t *found = NULL;
		poll(NULL, 0, i == 0 ? 0 : REPORT_MS);
		procedure_ask(p, "vm definition", json_pack("{s:s}", "name", name), &found,
		              &ignored);
		definition = json_incref(json_member(found, "definition"));
		json_decref(found);
	}
	return definition;
}

static bool is_done(struct procedure *p, const json_t *started)
{
	struct failure ignored = {0};
	json_t *ended = NULL;
	if (started != NULL)
		procedure_wait(p, json_number(started, "operation"), &ended, &ignored);
	bool done = strcmp(json_text(ended, "result"), "done") == 0;
	json_decref(ended);
	return done;
}

/* libvirt adds MAC addresses and a machine type. From VM_SYNC_LEVEL on, the host records them. */
int vm_keep_defined(struct procedure *p, int code, const char *name)
{
	struct failure ignored = {0};
	json_t *started = NULL;
	if (code != CODE_DONE || p->level >= VM_SYNC_LEVEL || json_truth(p->args, "dry_run") ||
	    json_truth(p->args, "detach") || !is_done(p, p->result))
		return code;
	json_t *args =
	    json_pack("{s:s, s:o}", "name", name, "definition", libvirts_definition(p, name));
	if (args != NULL)
		procedure_change(p, "op start", operation_request("vm", "keep", args), &started,
		                 &ignored);
	if (!is_done(p, started))
		procedure_notice(p,
		                 "libvirt's additions to the definition are not recorded yet: "
		                 "essaim vm adopt %s",
		                 SHELL_WORD(name));
	json_decref(started);
	json_decref(args);
	return code;
}

int procedure_vm_define(struct procedure *p)
{
	char name[128] = "";
	const char *start = strstr(json_text(p->args, "definition"), "<name>");
	if (start != NULL)
		snprintf(name, sizeof name, "%.*s", (int)strcspn(start + 6, "<"), start + 6);
	return vm_keep_defined(p, procedure_finish(p, "define", json_incref(p->args)), name);
}

/* Memory, processors and CDs are changed in the definition that the machine's libvirt has. */
int procedure_vm_set(struct procedure *p)
{
	json_t *resized = NULL;
	int code = CODE_DONE;
	if (json_member(p->args, "memory") != NULL || json_member(p->args, "cpus") != NULL ||
	    json_member(p->args, "iso") != NULL)
		code = procedure_ask(p, "vm resize", json_incref(p->args), &resized, &p->failure);
	json_object_set(p->args, "definition", json_member(resized, "definition"));
	json_decref(resized);
	return code == CODE_DONE ? procedure_finish(p, "set", json_incref(p->args)) : code;
}

/* ---- vm create ---- */

static json_t *volume_child(const json_t *volume, const char *node)
{
	const char *title = json_text(volume, "volume");
	char text[300];
	snprintf(text, sizeof text, "the volume %s", title);
	json_t *child = workflow_child(text, "volume", "create",
	                               json_pack("{s:s, s:s, s:s}", "volume", title, "node", node,
	                                         "size", json_text(volume, "size")));
	snprintf(text, sizeof text, "the new volume %s remains", title);
	json_object_set_new(child, "undo",
	                    workflow_child(text, "volume", "remove",
	                                   json_pack("{s:s, s:s}", "volume", title, "node", node)));
	return child;
}

/* The operation `vm create` makes the machine with its first disk. The other disks come before. */
static int create_with_volumes(struct procedure *p, json_t *args, const json_t *volumes)
{
	char subject[256];
	const char *name = json_text(p->args, "name"), *node = json_text(args, "node");
	json_t *children = json_array(), *plans = json_array();
	json_t *machine = workflow_child(name, "vm", "create", json_incref(args));
	int code = workflow_plan_child(p, machine, plans, &p->failure);
	for (size_t i = 0; code == CODE_DONE && i < json_array_size(volumes); i++) {
		json_array_append_new(children, volume_child(json_array_get(volumes, i), node));
		code = workflow_plan_child(p, json_array_get(children, i), plans, &p->failure);
	}
	json_array_append_new(children, machine);
	snprintf(subject, sizeof subject, "%s on %s", name, node);
	if (code == CODE_DONE)
		code = json_truth(p->args, "dry_run")
		           ? workflow_describe(p, plans)
		           : workflow_start(p, subject, json_incref(args), json_incref(children));
	json_decref(children);
	json_decref(plans);
	return code;
}

static int create(struct procedure *p)
{
	json_t *args = NULL;
	int code = procedure_ask(p, "vm compose", json_incref(p->args), &args, &p->failure);
	if (code != CODE_DONE)
		return code;
	json_t *volumes = json_incref(json_member(args, "more_volumes"));
	json_object_del(args, "more_volumes");
	json_object_set(args, "autostart", json_member(p->args, "autostart"));
	code = volumes == NULL ? procedure_finish(p, "create", json_incref(args))
	                       : create_with_volumes(p, args, volumes);
	json_decref(volumes);
	json_decref(args);
	return vm_keep_defined(p, code, json_text(p->args, "name"));
}

int procedure_vm_create(struct procedure *p)
{
	return procedure_on_chosen_node(p, create);
}

/*
 * vm_create.c: `vm create`, `clone`, `define`, `set` and `ct create`, which bring a definition to
 * their operation.
 */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "actions/storage/disk_release.h"
#include "actions/vm/definition/vm_options.h"
#include "actions/vm/verb_vm_set.h"
#include "actions/vm/verb_vm_sync.h"
#include "actions/vm/vm_rows.h"
#include "node/procedures/cloud_init.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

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

/* ---- vm set ---- */

static int refuse_new_option(struct procedure *p, const char *name)
{
	char why[128];
	snprintf(why, sizeof why, "--%s needs every member to run this version of essaim", name);
	return procedure_refuse(p, ERROR_STATE_CONFLICT, why, "essaim node list");
}

/* The command itself takes "settings" from the level `least` on. */
static int check_levels(struct procedure *p, uint32_t least)
{
	for (const struct vm_option *option = vm_options; option->key != NULL; option++) {
		bool too_early = p->level < least && !(option->flags & VM_OPTION_ARGUMENT);
		if (json_member(p->args, option->key) != NULL &&
		    (p->level < option->level || too_early))
			return refuse_new_option(p, option->name);
	}
	return CODE_DONE;
}

/* Moves the options that essaim-virt applies to "settings", and names them in "hardware". */
static void gather_settings(json_t *args)
{
	char names[256] = "";
	json_t *settings = vm_options_settings(args);
	for (const struct vm_option *option = vm_options; option->key != NULL; option++) {
		size_t used = strlen(names);
		if (!(option->flags & VM_OPTION_ARGUMENT) &&
		    json_object_del(args, option->key) == 0)
			snprintf(names + used, sizeof names - used, "%s%s", used > 0 ? ", " : "",
			         option->title);
	}
	if (names[0] != '\0')
		json_object_update_new(
		    args, json_pack("{s:O, s:s}", "settings", settings, "hardware", names));
	json_decref(settings);
}

static bool changes_definition(const json_t *args)
{
	const struct vm_option *option = vm_options;
	while (option->key != NULL && json_member(args, option->key) == NULL)
		option++;
	return option->key != NULL || json_member(args, "settings") != NULL;
}

/* The changes are made in the definition that the machine's libvirt has. */
static int set_once(struct procedure *p)
{
	json_t *changed = NULL, *args = json_copy(p->args);
	int code = CODE_DONE;
	if (changes_definition(args))
		code = procedure_ask(p, "vm resize", json_incref(p->args), &changed, &p->failure);
	json_object_del(args, "settings");
	json_object_update(args, changed);
	if (code == CODE_DONE)
		code = procedure_finish(p, "set", json_incref(args));
	json_decref(changed);
	json_decref(args);
	return code;
}

/* The master's copy of a report can be a moment older than this node's. */
static int until_unchanged(struct procedure *p, int (*attempt)(struct procedure *))
{
	int code = attempt(p);
	for (int i = 0;
	     i < REPORT_TRIES && code == CODE_FAILED && p->failure.cause == CAUSE_CHANGED; i++) {
		poll(NULL, 0, REPORT_MS);
		code = attempt(p);
	}
	return code;
}

int procedure_vm_set(struct procedure *p)
{
	int code = check_levels(p, 0);
	gather_settings(p->args);
	return code == CODE_DONE ? until_unchanged(p, set_once) : code;
}

/* ---- vm create, vm clone ---- */

/* Takes `args`, which name the volume. */
static json_t *volume_child(const struct procedure *p, const char *verb, json_t *args,
                            const char *node)
{
	char text[300];
	const char *title = json_text(args, "volume");
	snprintf(text, sizeof text, "the new volume %s remains", title);
	json_t *undo =
	    workflow_child(text, "volume", "remove", new_volume_removal(p->level, title, node));
	snprintf(text, sizeof text, "the volume %s", title);
	json_object_set_new(args, "node", json_string(node));
	json_t *child = workflow_child(text, "volume", verb, args);
	json_object_set_new(child, "undo", undo);
	return child;
}

/* The children that create the volumes which the host's answer names. */
static int list_volumes(struct procedure *p, const char *name, const json_t *answer,
                        json_t *children)
{
	const json_t *volumes = json_member(answer, "more_volumes");
	const char *node = json_text(answer, "node");
	json_t *seed = NULL;
	for (size_t i = 0; i < json_array_size(volumes); i++)
		json_array_append_new(
		    children,
		    volume_child(p, "create", json_copy(json_array_get(volumes, i)), node));
	if (json_member(answer, "seed") == NULL)
		return CODE_DONE;
	int code = cloud_init_seed(p, name, json_text(answer, "definition"), &seed);
	if (code == CODE_DONE) {
		json_object_set(seed, "volume", json_member(answer, "seed"));
		json_array_append_new(children, volume_child(p, "seed", seed, node));
	}
	return code;
}

/* Users do not know the command `volume seed`. */
static int plan_volume(struct procedure *p, const json_t *child, json_t *plans)
{
	struct failure *f = &p->failure;
	int code = workflow_plan_child(p, child, plans, f);
	if (code == CODE_FAILED && strcmp(json_text(child, "verb"), "seed") == 0) {
		snprintf(f->what, sizeof f->what, "'vm %s' cannot create the cloud-init disk",
		         p->command->verb);
		failure_hint(f, "essaim help vm %s", p->command->verb);
	}
	return code;
}

/* `verb` makes the machine, and with `create` its first disk. Other volumes come before. Takes
 * `args`. */
static int make_machine(struct procedure *p, const char *name, const json_t *answer,
                        const char *verb, json_t *args)
{
	char subject[256];
	json_t *children = json_array(), *plans = json_array();
	json_t *machine = workflow_child(name, "vm", verb, json_incref(args));
	int code = list_volumes(p, name, answer, children);
	bool alone = json_array_size(children) == 0;
	if (code == CODE_DONE)
		code = alone ? procedure_finish(p, verb, json_incref(args))
		             : workflow_plan_child(p, machine, plans, &p->failure);
	for (size_t i = 0; code == CODE_DONE && i < json_array_size(children); i++)
		code = plan_volume(p, json_array_get(children, i), plans);
	json_array_append_new(children, machine);
	snprintf(subject, sizeof subject, "%s on %s", name, json_text(answer, "node"));
	/* The workflow takes the arguments of `create`, which name a new volume. */
	if (strcmp(verb, "define") == 0)
		json_object_update(args, json_member(json_array_get(children, 0), "arguments"));
	if (code == CODE_DONE && !alone)
		code = json_truth(p->args, "dry_run")
		           ? workflow_describe(p, plans)
		           : workflow_start(p, subject, json_incref(args), json_incref(children));
	json_decref(children);
	json_decref(plans);
	json_decref(args);
	return code;
}

/* The host needs to know only that there is a seed. */
static int ask_definition(struct procedure *p, const char *request, json_t **out)
{
	int code = cloud_init_check(p);
	if (code != CODE_DONE)
		return code;
	json_t *args = json_copy(p->args);
	json_object_del(args, "user_data");
	json_object_del(args, "ssh_keys");
	if (cloud_init_wanted(p->args))
		json_object_set_new(args, "seed", json_true());
	return procedure_ask(p, request, args, out, &p->failure);
}

/* These go to the operation as they are. An older master does not know them. */
static const struct verb_argument passed_options[] = {VM_RECORD_ARGUMENTS, {.name = "sparse"}, {0}};

static bool is_passed(const struct procedure *p, const struct verb_argument *option)
{
	const json_t *value = json_member(p->args, option->name);
	return value != NULL && !json_is_false(value);
}

static void pass_options(const struct procedure *p, json_t *args)
{
	json_object_set(args, "autostart", json_member(p->args, "autostart"));
	for (const struct verb_argument *option = passed_options; option->name != NULL; option++) {
		if (is_passed(p, option))
			json_object_set(args, option->name, json_member(p->args, option->name));
	}
}

static int check_creation_levels(struct procedure *p)
{
	for (const struct verb_argument *option = passed_options; option->name != NULL; option++) {
		if (p->level < VM_CREATE_OPTIONS_LEVEL && is_passed(p, option))
			return refuse_new_option(p, option->name);
	}
	return check_levels(p, VM_CREATE_OPTIONS_LEVEL);
}

/* Sets "emulated" in p->args. The trials of --node auto have arguments of their own. */
static int create(struct procedure *p)
{
	json_t *answer = NULL;
	int code = ask_definition(p, "vm compose", &answer);
	if (code != CODE_DONE)
		return code;
	json_t *args = json_copy(answer);
	json_object_del(args, "more_volumes");
	json_object_del(args, "define");
	json_object_del(args, "seed");
	json_object_del(args, "seed_path");
	pass_options(p, args);
	json_object_set_new(
	    p->args, "emulated",
	    json_boolean(vm_is_emulated(text_bytes(json_text(answer, "definition")))));
	code = make_machine(p, json_text(p->args, "name"), answer,
	                    json_truth(answer, "define") ? "define" : "create", args);
	json_decref(answer);
	return vm_keep_defined(p, code, json_text(p->args, "name"));
}

int procedure_vm_create(struct procedure *p)
{
	int code = check_creation_levels(p);
	if (code == CODE_DONE)
		code = procedure_on_chosen_node(p, create);
	if (code == CODE_DONE && json_truth(p->args, "emulated") &&
	    json_member(p->args, "kvm") == NULL)
		procedure_notice(p,
		                 "warning: the machine " VM_EMULATED_TEXT
		                 ". Turn on virtualization in its host's firmware, then: essaim vm "
		                 "set %s --kvm yes",
		                 SHELL_WORD(json_text(p->args, "name")));
	return code;
}

/* Appends the guest's settings to the definition in `args`. */
static void add_settings(json_t *args, const json_t *given, const char *name, bool network)
{
	json_t *settings = container_settings(given, name, network);
	json_object_set_new(
	    args, "definition",
	    json_sprintf("%s%s", json_text(args, "definition"), json_string_value(settings)));
	json_decref(settings);
}

/* Without --ip, the guest's own configuration stays. */
static int prepare_container_clone(struct procedure *p, json_t *args)
{
	bool has_ip = json_member(p->args, "ip") != NULL;
	bool has_card = strstr(json_text(args, "definition"), "<interface ") != NULL;
	if (json_member(p->args, "user_data") != NULL)
		return procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "--cloud-init is for virtual machines: a container's clone "
		                        "takes --ssh-key and --ip",
		                        NULL);
	if (has_ip && !has_card)
		return procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "--ip needs a network card, and the container has none",
		                        NULL);
	if (has_card && !has_ip)
		json_object_set_new(args, "same_network", json_true());
	add_settings(args, p->args, json_text(p->args, "new"), has_ip);
	return CODE_DONE;
}

static int clone_once(struct procedure *p)
{
	json_t *answer = NULL;
	int code = ask_definition(p, "vm draft", &answer);
	if (code != CODE_DONE)
		return code;
	json_t *args = json_pack(
	    "{s:s, s:s, s:O*, s:O*, s:O*, s:s}", "name", json_text(p->args, "name"), "new",
	    json_text(p->args, "new"), "storage", json_member(p->args, "storage"), "limit_rate",
	    json_member(p->args, "limit_rate"), "seed", json_member(answer, "seed_path"),
	    "definition", json_text(answer, "definition"));
	json_object_set(args, "host_devices", json_member(p->args, "host_devices"));
	json_object_set(args, "snapshot", json_member(answer, "snapshot"));
	if (strcmp(json_text(answer, "kind"), "container") == 0)
		code = prepare_container_clone(p, args);
	if (code == CODE_DONE)
		code =
		    make_machine(p, json_text(p->args, "new"), answer, "clone", json_incref(args));
	json_decref(args);
	json_decref(answer);
	return code;
}

int procedure_vm_clone(struct procedure *p)
{
	return until_unchanged(p, clone_once);
}

/* ---- ct create ---- */

static int create_container(struct procedure *p)
{
	json_t *args = NULL;
	if (json_member(p->args, "ip") != NULL && json_member(p->args, "bridge") == NULL)
		return procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "--ip needs a network card: add --bridge", NULL);
	int code = ask_definition(p, "ct compose", &args);
	if (code != CODE_DONE)
		return code;
	add_settings(args, p->args, json_text(p->args, "name"),
	             json_member(p->args, "bridge") != NULL);
	pass_options(p, args);
	code = procedure_finish(p, "create", args);
	if (code == CODE_FAILED && p->failure.answered) /* The refusal names 'vm create'. */
		snprintf(p->failure.what, sizeof p->failure.what, "'ct create' was refused");
	return code;
}

int procedure_ct_create(struct procedure *p)
{
	int code = check_creation_levels(p);
	return code == CODE_DONE ? procedure_on_chosen_node(p, create_container) : code;
}

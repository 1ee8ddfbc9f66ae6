/*
 * verb_vm.c: `vm define | undefine | shutdown | stop | reboot | reset | pause | resume`.
 *
 *     plan: which machine, on which node -> look at it there -> one change -> the row, with the outcome
 *
 * Each may be given again: what is so already is skipped. A machine is started on the node that the ledger places it
 * on and nowhere else: the master plans it there, and that node looks into its own ledger before it begins.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/vm/history/snapshot.h"
#include "proto/text/value.h"
#include "actions/verbs.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/given_volumes.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/verb_vm_many.h"
#include "actions/vm/verb_vm_set.h"
#include "actions/vm/vm_preflight.h"

/* What leaves no trace that a probe could find. */
#define NUDGE(title, when, how) {.name = title, .check = when, .act = {how, vm_did}, .harmless = true, .timeout = CHANGING}

/* ---- define ---- */

static int plan_define(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	static struct vm_definition definition; /* large, and used for the length of one call */
	struct vm_place place;
	int r = vm_place_new(context, &definition, &place, why);
	if (r == 0)
		r = vm_settings_check_new(context, &definition, place.node.id, why);
	if (r == 0)
		r = given_volumes_plan(context, &place.node, out, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "define the virtual machine '%s' on %s", definition.vm.name, place.node.name);
	return vm_plan(&place, definition.vm.name, &definition.vm.uuid, out, why);
}

bool vm_defined_rows(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                     struct step_why *why)
{
	static struct vm_definition read;
	static char whole[VM_DEFINITION_MAX];
	struct vm_row row = {.node = context->operation->targets[0], .operation = context->operation->number};
	char text[8];
	if (state != OPERATION_DONE)
		return true;
	size_t size = vm_given_definition(context, &read, whole, sizeof whole);
	memcpy(row.name, read.vm.name, sizeof row.name);
	row.autostart = step_argument(context, "autostart") != NULL || memo_get(context->memo, "auto", text, sizeof text);
	uint64_t order = 0;
	if (memo_get(context->memo, "start_order", text, sizeof text) && decimal_parse(text, VM_ORDER_MAX, &order))
		row.order = (uint32_t)order;
	memo_get(context->memo, "guest_tags", row.tags, sizeof row.tags);
	row.definition = (struct bytes){(const uint8_t *)whole, size};
	vm_settings_take_new(context, &row, why);
	if (size > 0 && vm_memo_uuid(context, &row.uuid) && vm_change(out, &row, false, REGISTRY_ABSENT))
		return true;
	verdict_why(why, STEP_FAILED, "the machine was defined in libvirt, but its record does not fit in the ledger");
	return false;
}

static const struct verb_step define_steps[] = {
	{.name = "assign a UUID", .check = vm_gets_uuid, .harmless = true},
	LOOK,
	{.name = "define it on its host", .check = vm_undefined, .act = {vm_define_given, vm_did}, .probe = {vm_show, vm_is_made},
	 .undo = {vm_forget, vm_did}, .timeout = CHANGING},
	{.name = "replace its definition", .check = vm_defined, .act = {vm_define_given, vm_did}, .repeatable = true, .timeout = CHANGING},
	{.name = "turn off libvirt's own autostart", .check = vm_starts_itself, .act = {vm_make_manual, vm_did},
	 .probe = {vm_show, vm_is_manual}, .undo = {vm_make_automatic, vm_did}},
};

/* ---- undefine ---- */

static int plan_old(const struct plan_context *context, const char *what, struct operation_plan *out, struct step_why *why)
{
	struct vm_place place;
	int r = vm_place_of(context, &place, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "%s '%s' on %s", what, place.row->name, place.node.name);
	return vm_plan(&place, place.row->name, &place.row->uuid, out, why);
}

#define PLAN(name, what)                                                                                                 \
	static int plan_##name(const struct plan_context *context, struct operation_plan *out, struct step_why *why)     \
	{                                                                                                                \
		return plan_old(context, what, out, why);                                                                \
	}
PLAN(shutdown, "shut down")
PLAN(stop, "power off")
PLAN(reboot, "reboot")
PLAN(reset, "reset")
PLAN(pause, "pause")
PLAN(resume, "resume")

struct leftovers {
	const struct engine_view *view;
	const struct vm_row *row;
	struct operation_plan *plan;
};

/* A host that the machine has failed over from still has its definition, which would keep its disks in use. */
static bool add_former_host(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	const struct leftovers *l = context;
	bool former = false;
	for (uint32_t i = 0; i < l->row->former_host_count; i++)
		former = former || view_known_as(l->view, l->row->former_hosts[i]) == node->id;
	if (former && node->state == REACHABLE && node->id != l->plan->targets[0] && vm_uuid_equal(&vm->uuid, &l->row->uuid) &&
	    !vm_state_alive(vm->state))
		l->plan->targets[l->plan->target_count++] = node->id;
	return l->plan->target_count == OPERATION_TARGETS_MAX;
}

void vm_add_former_hosts(const struct engine_view *view, const struct vm_row *row, struct operation_plan *plan)
{
	vm_walk(view, add_former_host, &(struct leftovers){view, row, plan});
}

static bool name_silent_host(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	const struct leftovers *l = context;
	char text[NAME_MAX_SIZE + 80];
	say(text, sizeof text, "leave its old definition on %s, which does not answer", node->name);
	if (node->state == UNREACHABLE && vm_uuid_equal(&vm->uuid, &l->row->uuid))
		say_more(l->plan->told, sizeof l->plan->told, text);
	return false;
}

void vm_name_silent_hosts(const struct engine_view *view, const struct vm_row *row, struct operation_plan *plan)
{
	vm_walk(view, name_silent_host, &(struct leftovers){view, row, plan});
}

static int plan_undefine(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct vm_place place;
	struct vm_head head;
	struct vm_needs needs;
	int r = vm_place_of(context, &place, why);
	if (r < 0)
		return r;
	vm_needs_written(place.row->definition, &needs);
	if (vm_needs_find(&needs, NEED_TPM, NULL) && !(vm_head_of(context->view, place.node.id, &head) && head.describes)) {
		verdict_why(why, STEP_FAILED, "the older essaim on '%s' would delete its TPM state: upgrade that node first", place.node.name);
		return -EPERM;
	}
	r = plan_old(context, "undefine the virtual machine", out, why);
	if (r < 0)
		return r;
	vm_add_former_hosts(context->view, place.row, out);
	if (out->target_count > 1 && !plan_revised(context, out))
		out->target_count = 1;
	if (out->target_count > 1)
		say_more(out->told, sizeof out->told, "remove its definition from its former hosts");
	vm_name_silent_hosts(context->view, place.row, out);
	return 0;
}

static bool rows_undefine(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                          struct step_why *why)
{
	static struct vm_kept kept;
	char name[VM_NAME_MAX + 1] = "";
	uint64_t version;
	memo_get(context->memo, "name", name, sizeof name);
	if (state != OPERATION_DONE || !vm_find(context->view, name, &kept, &version))
		return true;
	char owner[VM_UUID_TEXT];
	vm_uuid_text(&kept.row.uuid, owner);
	snapshots_say_staying(context->view, owner, why->text);
	return vm_change(out, &kept.row, true, version);
}

#define MUST_BE_OFF {.name = "check that it is off", .check = vm_must_be_off, .harmless = true}
#define TAKE_OUT \
	{.name = "undefine it on its host", .check = vm_defined, .act = {vm_forget, vm_did}, .probe = {vm_show, vm_is_gone}, \
	 .undo = {vm_define_kept, vm_did}, .timeout = CHANGING}

static const struct verb_step undefine_steps[] = {PLACED, LOOK, MUST_BE_OFF, TAKE_OUT};
static const struct verb_step undefine_everywhere_steps[] = {
	PLACED, LOOK, MUST_BE_OFF, VM_FORGET_ON(1), VM_FORGET_ON(2), VM_FORGET_ON(3), TAKE_OUT,
};

/* ---- the others ---- */

static const struct verb_step shutdown_steps[] = {
	PLACED,
	LOOK,
	{.name = "ask the guest to shut down", .check = vm_hears_or_crashed, .act = {vm_shutdown_or_stop, vm_was_asked},
	 .repeatable = true, .harmless = true},
	ASK_AGAIN(vm_went_off, true),
	ASK_AGAIN(vm_went_off, true),
	{.name = "wait until it is off", .check = vm_went_off, .harmless = true, .cancellable = true, .timeout = OBEYING},
};

static const struct verb_step stop_steps[] = {PLACED, LOOK, CHANGE("stop it", vm_alive_or_crashed, vm_stop, vm_is_off)};
static const struct verb_step reboot_steps[] = {PLACED, LOOK, NUDGE("ask the guest to reboot", vm_must_run, vm_reboot)};
static const struct verb_step reset_steps[] = {PLACED, LOOK, NUDGE("reset it", vm_must_run, vm_reset)};
static const struct verb_step pause_steps[] = {PLACED, LOOK, CHANGE("pause it", vm_runs, vm_pause, vm_has_paused)};
static const struct verb_step resume_steps[] = {PLACED, LOOK, CHANGE("resume it", vm_is_paused, vm_resume, vm_has_resumed)};

/* A dry run applies the check that follows PLACED and LOOK. */
static int preflight_power(const struct plan_context *context, struct step_why *why)
{
	return vm_preflight_state(context, &verb_find(&verbs, context->noun, context->verb)->steps[2], why);
}

/* ---- the verbs ---- */

static const struct verb_argument define_arguments[] = {
	{"node", ARGUMENT_NODE, false, "where; else where it is already, or where the command is given"},
	{"autostart", ARGUMENT_FLAG, false, "start it when its node has booted"},
	GIVEN_VOLUMES_ARGUMENT,
	VM_RECORD_ARGUMENTS,
};
static const struct verb_argument power_arguments[] = {VM_MANY_ARGUMENTS};
static const struct verb_argument name_arguments[] = {{"name", ARGUMENT_GUEST, true, "the machine"}};

#define LIST(field, list) .field##s = list, .field##_count = sizeof list / sizeof list[0]
#define VERB(word, what, ...) \
	const struct verb verb_vm_##word = {.noun = "vm", .verb = #word, .help = what, LIST(step, word##_steps), \
	                                    .plan = plan_##word, __VA_ARGS__}

VERB(define, "keep a virtual machine's definition, and give it to libvirt", LIST(argument, define_arguments), .rows = vm_defined_rows);
const struct verb verb_vm_adopt = { /* with the definition that its libvirt has: node/cli/vm.c */
	.noun = "vm", .verb = "adopt", .help = "take a virtual machine that a host has into the cluster",
	LIST(argument, define_arguments), LIST(step, define_steps), .plan = plan_define, .rows = vm_defined_rows,
};
static const struct verb undefine_everywhere = {
	.noun = "vm", .verb = "undefine", LIST(step, undefine_everywhere_steps), .rows = rows_undefine, .silence = vm_silence,
};
VERB(undefine, "forget a virtual machine; its disks stay", LIST(argument, name_arguments), .rows = rows_undefine, .silence = vm_silence,
     .revised = &undefine_everywhere, .preflight = vm_preflight_undefine);
VERB(shutdown, "ask a guest to switch itself off, and wait", LIST(argument, power_arguments), .preflight = preflight_power,
     .rows = vm_stopped_rows, .silence = vm_stop_silence);
VERB(stop, "switch a virtual machine off at once", LIST(argument, power_arguments),
     .rows = vm_stopped_rows, .silence = vm_stop_silence);
VERB(reboot, "ask a guest to reboot", LIST(argument, power_arguments), .silence = vm_silence,
     .preflight = preflight_power);
VERB(reset, "reset a virtual machine at once", LIST(argument, power_arguments), .silence = vm_silence,
     .preflight = preflight_power);
VERB(pause, "stop a virtual machine's processors", LIST(argument, power_arguments), .silence = vm_silence,
     .preflight = preflight_power);
VERB(resume, "let a paused virtual machine go on", LIST(argument, power_arguments), .silence = vm_silence,
     .preflight = preflight_power);

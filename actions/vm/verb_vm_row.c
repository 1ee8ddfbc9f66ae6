/*
 * verb_vm_row.c: `vm rename`, and `vm arm`: what the ledger says of a machine and its host does, too.
 *
 * `vm arm` is asked by a machine's own host (node/upkeep/vm_guard.c), after `vm set --ha restart`: from then on the host stops
 * the machine if no master permits it, so that it may be started elsewhere. Before that it counts for nothing.
 */
#include <errno.h>
#include <string.h>

#include "actions/verbs.h"
#include "proto/text/text.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/vm_preflight.h"

static const char *given(const struct plan_context *context, const char *name)
{
	return arguments_get(context->arguments, name);
}

/* ---- rename ---- */

static char definition[VM_DEFINITION_MAX]; /* under its new name; used for the length of one call */

static int plan_rename(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct vm_place place;
	char lock[VM_NAME_MAX + 4];
	const char *name = given(context, "new");
	int r = vm_place_of(context, &place, why);
	if (r == 0)
		r = vm_name_free(context, &place, name, why);
	if (r == 0 && vm_definition_renamed(place.row->definition, name, definition, sizeof definition) == 0) {
		verdict_why(why, STEP_FAILED, "its definition does not have exactly one name, or is too long: undefine it and define it again");
		r = -EINVAL;
	}
	if (r == 0)
		r = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	if (r < 0)
		return r;
	say(lock, sizeof lock, "vm %s", name);
	say(out->told, sizeof out->told, "rename '%s' on %s to '%s'", place.row->name, place.node.name, name);
	if (locks_add(&out->locks, false, lock) && memo_set(out->memo, "new", name))
		return 0;
	verdict_why(why, STEP_FAILED, "the old and new names together are too long");
	return -ENAMETOOLONG;
}

static bool rows_rename(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL || !vm_change(out, row, true, version))
		return false;
	memo_get(context->memo, "new", row->name, sizeof row->name);
	row->definition = (struct bytes){(uint8_t *)definition,
	                                 vm_definition_renamed(row->definition, row->name, definition, sizeof definition)};
	if (row->definition.size > 0 && vm_change(out, row, false, REGISTRY_ABSENT))
		return true;
	verdict_why(why, STEP_FAILED, "the machine was renamed in libvirt, but its new record does not fit in the ledger");
	return false;
}

static const struct verb_step rename_steps[] = {
	PLACED,
	LOOK,
	{.name = "check that it is off", .check = vm_must_be_off, .harmless = true},
	{.name = "rename it on its host", .check = vm_defined, .act = {vm_rename, vm_did}, .probe = {vm_show, vm_is_renamed},
	 .undo = {vm_rename_back, vm_did}, .timeout = CHANGING},
};

static int preflight_rename(const struct plan_context *context, struct step_why *why)
{
	return vm_preflight_state(context, &(struct verb_step){.check = vm_must_be_off}, why);
}

/* ---- arm ---- */

static int plan_arm(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct vm_place place;
	int r = vm_place_of(context, &place, why);
	if (r == 0 && !place.row->restart) {
		verdict_why(why, STEP_FAILED, "it does not have ha = restart: essaim vm set %s --ha restart", place.row->name);
		r = -EINVAL;
	}
	say(out->told, sizeof out->told, "arm '%s'%s", r == 0 ? place.row->name : "it",
	    r == 0 && place.row->fast ? " for fast fail-over" : ", so that its host stops it if the permit expires");
	if (r == 0)
		r = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	if (r == 0 && vm_armed(place.row) && given(context, "arriving") != NULL)
		out->locks = (struct lock_list){0}; /* The start that holds them waits for this. */
	return r;
}

static bool rows_arm(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	uint64_t version;
	node_id host = context->operation->targets[0];
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL)
		return state != OPERATION_DONE;
	struct step_why ignored;
	bool loses_fast = row->fast_armed && !vm_can_fail_over(context->view, row, &ignored);
	if (state != OPERATION_DONE && ((row->armed != host && !loses_fast) || vm_node_was_lost(context)))
		return true;
	if (state != OPERATION_DONE) { /* as far as anybody knows it is guarded no more: then it must not be started elsewhere */
		vm_disarm(row);
		return vm_change(out, row, false, version);
	}
	if (step_argument(context, "arriving") != NULL && !vm_armed(row))
		return true; /* It may hold no lock, so its check may have been made under other settings. */
	row->fast_armed = row->fast;
	row->armed = row->fast ? 0 : host;
	if (row->restart && row->node == host && vm_note_armed_host(host, row->name, out) && vm_change(out, row, false, version))
		return true;
	verdict_why(why, STEP_FAILED, "its ha setting or its placement changed meanwhile");
	return false;
}

static CHECK(can_be_armed)
{
	enum step_verdict verdict = vm_placed_here(context, why);
	if (verdict != STEP_OK)
		return verdict;
	if (!vm_ledger_follows(context)) /* The master commits the kind of fail-over that its own ledger has. */
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || !vm_can_fail_over(context->view, row, why))
		return STEP_FAILED;
	return row->fast ? STEP_OK : vm_guarded(context, why);
}

static const struct verb_step arm_steps[] = {{.name = "check that its host guards it", .check = can_be_armed, .harmless = true}};

/* ---- the verbs ---- */

static const struct verb_argument rename_arguments[] = {
	{"name", ARGUMENT_GUEST, true, "the machine"}, {"new", ARGUMENT_TEXT, true, "its new name"},
};

#define LIST(field, list) .field##s = list, .field##_count = sizeof list / sizeof list[0]

static const struct verb_argument arm_arguments[] = {
	{"name", ARGUMENT_GUEST, true, "the machine"}, {"arriving", ARGUMENT_FLAG, false, "it is being started on a host that cannot guard it"},
};
const struct verb verb_vm_arm = {
	.noun = "vm", .verb = "arm", .help = "commit that a machine's host stops it without a permit",
	LIST(argument, arm_arguments), LIST(step, arm_steps), .plan = plan_arm, .rows = rows_arm, .brief = true, .silence = vm_silence,
};

const struct verb verb_vm_rename = {
	.noun = "vm", .verb = "rename", .help = "give a virtual machine another name",
	LIST(argument, rename_arguments), LIST(step, rename_steps), .preflight = preflight_rename, .plan = plan_rename, .rows = rows_rename, .silence = vm_silence,
};

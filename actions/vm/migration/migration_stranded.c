/*
 * migration_stranded.c: `vm migrate` of a guest whose host is dead. It is a fail-over without the
 * start, and has the checks and the placement of `vm start --on`. The guest's disks are not
 * promoted.
 */
#include <errno.h>

#include "actions/verbs.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/vm_ready.h"

static const char *given(const struct plan_context *context, const char *name)
{
	return arguments_get(context->arguments, name);
}

/* Disks cannot be copied from a dead host, and an evacuation must start the guest. */
static bool applies(const struct plan_context *context)
{
	struct vm_place place;
	struct step_why ignored;
	return given(context, "to") != NULL && given(context, "storage") == NULL &&
	       given(context, "format") == NULL && given(context, "evacuates") == NULL &&
	       given(context, "restores") == NULL &&
	       vm_place_kept(context, &place, &ignored) == 0 &&
	       vm_is_stranded(context->view, place.row);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	struct vm_place place;
	struct engine_member node;
	int r = vm_place_kept(context, &place, why);
	if (r == 0)
		r = vm_host_named(context, given(context, "to"), &place.row->uuid, &node, why);
	if (r == 0)
		r = vm_place_at(context, &node, &place, why);
	if (r == 0)
		r = vm_startable(context, &place, why);
	if (r == 0)
		r = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	if (r != 0)
		return r;
	/* Readers of open migrations expect a source and a target. */
	out->targets[out->target_count++] = node.id;
	say(out->told, sizeof out->told, "place '%s', whose host is dead, on %s and leave it off",
	    place.row->name, node.name);
	placement_warn(context->view, place.row, node.id, out);
	if (vm_note_last_report(context, place.row, out))
		return 0;
	verdict_why(why, STEP_FAILED, "its name is too long");
	return -ENAMETOOLONG;
}

/* clang-format off */
#define STEP(title, ...) {.name = (title), .timeout = CHANGING, __VA_ARGS__}

/* The host closes and demotes a state volume that no guest uses in the end. */
static const struct verb_step steps[] = {
	PLACED,
	ATTACH_STATE(0),
	STEP("remove an earlier definition", .act = {vm_forget, vm_forgotten}, .probe = {vm_show, vm_is_gone}, .harmless = true),
	STEP("define it on the target", .act = {vm_define_kept, vm_did}, .probe = {vm_show, vm_is_made}, .undo = {vm_forget, vm_forgotten}),
	STEP("check that it has the same disks here", .act = {vm_describe, vm_judge_arrival}, .repeatable = true, .harmless = true),
};
/* clang-format on */

static bool leg_rows(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	return verb_vm_start.leg_rows(context, out, why);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	if (state == OPERATION_DONE)
		verdict_why(why, STEP_OK, "it has left its dead host, and is off");
	return state != OPERATION_UNDONE || verb_vm_start.rows(context, state, out, why);
}

const struct verb verb_vm_migrate_stranded = {
    .noun = "vm",
    .verb = "migrate",
    .variant = "stranded",
    .applies = applies,
    .level = DRBD_DEGRADED_LEVEL,
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .plan = plan,
    .leg_rows = leg_rows,
    .rows = rows,
    .silence = vm_silence,
};

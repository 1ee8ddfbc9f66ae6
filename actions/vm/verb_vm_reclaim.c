/*
 * verb_vm_reclaim.c: the two ways out for a machine whose node has left (vm_orphan.h).
 * `vm adopt` runs `vm reclaim`, and `vm undefine` runs `vm forget`.
 *
 * Invariants
 *   1. A machine is not reclaimed while another member reports it running.
 *   2. A host that does not have the machine gets it only if it has the machine's local volumes, or
 *      the former node was declared dead. Otherwise the machine could still run on that node.
 *   3. Its volumes are taken back first, so an interrupted `vm adopt` can be repeated.
 */
#include <errno.h>

#include "actions/verbs.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/vm_orphan.h"
#include "actions/vm/vm_steps.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

static int find_orphan(const struct plan_context *context, struct vm_place *out,
                       struct step_why *why)
{
	int r = vm_place_kept(context, out, why);
	if (r < 0)
		return r;
	if (out->node.id != 0)
		verdict_why(why, STEP_FAILED, "it is placed on '%s', which is a member",
		            out->node.name);
	else if (view_level(context->view) < 5)
		verdict_cause(why, STEP_FAILED, CAUSE_OLD_MEMBERS,
		              "not before every member runs this version of essaim");
	else
		return 0;
	return -EINVAL;
}

/* Decides whether the machine may go to this node, and notes if it has to be defined there. */
static int may_reclaim(const struct engine_view *view, const struct vm_place *place,
                       struct operation_plan *out, struct step_why *why)
{
	const struct vm_row *row = place->row;
	struct vm_sightings seen = vm_sight(view, &row->uuid, place->node.id);
	struct volume_row volume;
	char id[17];
	if (seen.running.id != 0 || (!seen.here && seen.others > 0)) {
		const char *other = seen.running.id != 0 ? seen.running.name : seen.other.name;
		verdict_why(why, STEP_FAILED, "it %s on '%s': essaim vm adopt %s --node %s",
		            seen.running.id != 0 ? "runs" : "is defined", other,
		            SHELL_WORD(row->name), other);
		return -EEXIST;
	}
	if (seen.here)
		return 0;
	if (leave_surely_off(view, row->node) || vm_volume_on(view, row, row->node, &volume) ||
	    vm_volume_on(view, row, place->node.id, &volume))
		return memo_set(out->memo, "define", "yes") ? 0 : -ENOSPC;
	node_id_format(row->node, id);
	verdict_why(why, STEP_FAILED,
	            "'%s' does not have '%s', which may still run on its former host. If that host "
	            "is off or was reinstalled: essaim node declare-dead %s",
	            place->node.name, row->name, id);
	return -EBUSY;
}

static int plan_reclaim(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	struct vm_place place;
	int r = find_orphan(context, &place, why);
	if (r == 0)
		r = vm_host_named(context, arguments_get(context->arguments, "node"),
		                  &place.row->uuid, &place.node, why);
	if (r == 0)
		r = may_reclaim(context->view, &place, out, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "take back the virtual machine '%s' on %s",
	    place.row->name, place.node.name);
	return vm_plan(&place, place.row->name, &place.row->uuid, out, why);
}

static CHECK(still_recorded)
{
	uint64_t version = 0;
	if (!vm_ledger_follows(context))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	return vm_row_now(context, &version, why) != NULL ? STEP_OK : STEP_FAILED;
}

static CHECK(must_be_defined)
{
	struct volume_row volume;
	uint64_t version = 0;
	char yes[4];
	if (vm_undefined(context, why) == STEP_SKIP)
		return STEP_SKIP;
	const struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL)
		return STEP_FAILED;
	if (!memo_get(context->memo, "define", yes, sizeof yes))
		return verdict_why(why, STEP_FAILED, "libvirt no longer has it: try again");
	if (vm_volume_on(context->view, row, row->node, &volume))
		return verdict_why(why, STEP_FAILED,
		                   "its volume is still recorded for the former node: essaim "
		                   "volume adopt %s/%s --node NODE",
		                   volume.storage, volume.name);
	return STEP_OK;
}

static bool rows_reclaim(CONTEXT, enum operation_state state, struct verb_changes *out,
                         struct step_why *why)
{
	uint64_t version = 0;
	if (state != OPERATION_DONE)
		return true;
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL)
		return false;
	placement_rejoin(row, context->operation->targets[0]);
	row->node = context->operation->targets[0];
	row->home = 0;
	vm_disarm(row);
	row->autostart = row->autostart || step_argument(context, "autostart") != NULL ||
	                 vm_starts_itself(context, why) == STEP_OK;
	verdict_why(why, STEP_OK, "took back the virtual machine %s%s", context->operation->subject,
	            vm_undefined(context, why) == STEP_OK ? ", and defined it from its record"
	                                                  : "");
	return vm_change(out, row, false, version);
}

static int plan_forget(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct vm_place place;
	int r = find_orphan(context, &place, why);
	if (r < 0)
		return r;
	say(place.node.name, sizeof place.node.name, "a node that left");
	place.node.id = view_anybody(context->view, context->from);
	say(out->told, sizeof out->told, "forget '%s', whose node has left; no host is changed",
	    place.row->name);
	return vm_plan(&place, place.row->name, &place.row->uuid, out, why);
}

static bool rows_forget(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	uint64_t version = 0;
	if (state != OPERATION_DONE)
		return true;
	const struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL)
		return false;
	verdict_why(why, STEP_OK, "its node has left, so only its record was removed");
	return vm_change(out, row, true, version);
}

static const struct verb_step reclaim_steps[] = {
    {.name = "read its record", .check = still_recorded, .harmless = true, .cancellable = true},
    LOOK,
    {.name = "define it on its host",
     .check = must_be_defined,
     .act = {vm_define_kept, vm_did},
     .probe = {vm_show, vm_is_made},
     .undo = {vm_forget, vm_did},
     .timeout = CHANGING},
    {.name = "turn off libvirt's own autostart",
     .check = vm_starts_itself,
     .act = {vm_make_manual, vm_did},
     .probe = {vm_show, vm_is_manual},
     .undo = {vm_make_automatic, vm_did}},
};

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the machine"},
    {"node", ARGUMENT_NODE, true, "its host now"},
    {"autostart", ARGUMENT_FLAG, false, "start it when its node has booted"},
};

const struct verb verb_vm_reclaim = {
    .noun = "vm",
    .verb = "reclaim",
    .help = "take back a machine whose node has left",
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = reclaim_steps,
    .step_count = sizeof reclaim_steps / sizeof reclaim_steps[0],
    .plan = plan_reclaim,
    .rows = rows_reclaim,
};

/* It has only the first argument and the first step. */
const struct verb verb_vm_forget = {
    .noun = "vm",
    .verb = "forget",
    .help = "remove the record of a machine whose node has left",
    .arguments = arguments,
    .argument_count = 1,
    .steps = reclaim_steps,
    .step_count = 1,
    .plan = plan_forget,
    .rows = rows_forget,
};

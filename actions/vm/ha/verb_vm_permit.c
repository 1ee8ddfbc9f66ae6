/*
 * verb_vm_permit.c: `vm permit`: may the node that asks start that machine now, for somebody who went past us to libvirt?
 *
 *     libvirt's hook --> essaimd there (node/upkeep/vm_permit.h) --a dry run of this--> the master --> yes, or why not
 *
 * Nothing is begun. Only for a machine with `ha = restart` it is no dry run, and records the start. The master has just heard that node, so whatever it plans from then on asks
 * that node first (vm_leave.h); and what it planned before is in its rows, or holds the machine's lock.
 */
#include <errno.h>

#include "actions/vm/ha/host_rows.h"
#include "actions/verbs.h"
#include "actions/vm/ha/vm_wanted.h"

static int plan_permit(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct vm_place place;
	int r = vm_place_kept(context, &place, why);
	if (r < 0)
		return r;
	if (place.row->node != context->from) {
		verdict_why(why, STEP_FAILED, "the cluster has placed it on '%s'", place.node.id != 0 ? place.node.name : "a node that left");
		return -EPERM;
	}
	r = host_takes(context->view, &place.node, why);
	return r < 0 ? r : vm_plan(&place, place.row->name, &place.row->uuid, out, why);
}

static bool rows_permit(CONTEXT, enum operation_state state, struct verb_changes *out, struct step_why *why)
{
	return vm_want_rows(context, VM_WANTED_RUNNING, out);
}

static const struct verb_argument arguments[] = {{"name", ARGUMENT_TEXT, true, "the machine"}};

const struct verb verb_vm_may_start = {
	.noun = "vm", .verb = "permit", .help = "may this node start that machine?", .arguments = arguments, .argument_count = 1,
	.plan = plan_permit, .rows = rows_permit,
};

#include "actions/vm/replicas/vm_survivor.h"

#include <errno.h>

#include "actions/vm/replicas/vm_replicas.h"
#include "proto/text/shell.h"

bool vm_is_stranded(const struct engine_view *view, const struct vm_row *row)
{
	return view_level(view) >= DRBD_DEGRADED_LEVEL && leave_surely_off(view, row->node) &&
	       (!row->restart || row->wanted == VM_WANTED_OFF);
}

bool vm_survivor(const struct engine_view *view, const struct vm_row *row,
                 struct engine_member *out)
{
	struct engine_member other = {0};
	if (!vm_is_stranded(view, row))
		return false;
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	for (uint32_t i = 0; i < replicas->count; i++) {
		node_id previous = other.id;
		int side = drbd_side_of(view, &replicas->disks[i], row->node);
		if (side < 0 || !drbd_member(view, &replicas->disks[i], 1 - side, &other) ||
		    other.state == UNREACHABLE || (i > 0 && other.id != previous))
			return false;
	}
	if (replicas->count > 0)
		*out = other;
	return replicas->count > 0;
}

int vm_refuse_stranded(const struct engine_view *view, const struct vm_row *row,
                       struct step_why *why)
{
	struct engine_member other;
	if (!vm_survivor(view, row, &other))
		return 0;
	verdict_why(why, STEP_FAILED,
	            "its host is dead, so it must first move to the other copy of its disks: "
	            "essaim vm migrate %s --to %s",
	            SHELL_WORD(row->name), other.name);
	return -EHOSTUNREACH;
}

int vm_place_alive(const struct plan_context *context, struct vm_place *out, struct step_why *why)
{
	int r = vm_place_of(context, out, why);
	if (r == -EHOSTUNREACH)
		vm_refuse_stranded(context->view, out->row, why);
	return r;
}

#include "actions/drbd/split_state.h"

#include <string.h>

#include "actions/drbd/drbd.h"

bool drbd_is_split(const struct engine_view *view, const struct drbd_row *row)
{
	struct drbd_generation generations[2] = {0};
	for (int side = 0; side < 2; side++) {
		const struct drbd_resource *seen =
		    drbd_reported(view, view_known_as(view, row->copies[side].node), row->name);
		if (seen == NULL || seen->peer_count == 0 || seen->volume_count == 0 ||
		    drbd_is_connected(&seen->peers[0]))
			continue;
		if (seen->peers[0].said == DRBD_SAID_SPLIT_BRAIN)
			return true;
		/* The target of an interrupted resync has no version of its own. */
		if (strcmp(seen->volumes[0].disk, "Inconsistent") != 0)
			generations[side] = seen->volumes[0].generation;
	}
	return drbd_compare(&generations[0], &generations[1]) == LINEAGE_SPLIT;
}

bool split_hosts(const struct engine_view *view, const struct drbd_row *row,
                 struct engine_member out[2], struct step_why *why)
{
	for (int side = 0; side < 2; side++) {
		if (!drbd_member(view, row, side, &out[side])) {
			verdict_why(why, STEP_FAILED,
			            "a host of '%s' has left the cluster: essaim help drbd replace",
			            row->name);
			return false;
		}
		if (out[side].state == UNREACHABLE) {
			verdict_why(why, STEP_FAILED,
			            "'%s' does not answer, and a recovery needs both hosts: essaim "
			            "node show %s",
			            out[side].name, out[side].name);
			return false;
		}
	}
	return true;
}

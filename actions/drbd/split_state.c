#include "actions/drbd/split_state.h"

#include <string.h>

#include "actions/drbd/drbd.h"

enum drbd_split drbd_split_of(const struct engine_view *view, const struct drbd_row *row)
{
	struct drbd_generation generations[2] = {0};
	struct engine_member host;
	bool detected = false, unrelated = false;
	for (int side = 0; side < 2; side++) {
		const struct drbd_resource *seen =
		    drbd_reported(view, view_known_as(view, row->copies[side].node), row->name);
		if (seen == NULL || seen->peer_count == 0 || seen->volume_count == 0 ||
		    row->copies[side].missing || drbd_is_connected(&seen->peers[0]))
			continue;
		detected |= seen->peers[0].said == DRBD_SAID_SPLIT_BRAIN;
		unrelated |= seen->peers[0].said == DRBD_SAID_UNRELATED;
		/*
		 * The target of an interrupted resync has no version of its own. The last report of
		 * a dead host must not block the copy that `drbd use-copy` has chosen instead.
		 */
		if (strcmp(seen->volumes[0].disk, "Inconsistent") != 0 &&
		    drbd_member(view, row, side, &host) && host.state != UNREACHABLE)
			generations[side] = seen->volumes[0].generation;
	}
	enum drbd_lineage lineage = drbd_compare(&generations[0], &generations[1]);
	bool descends = (lineage == LINEAGE_FIRST_NEWER && row->copies[1].outdated != 0) ||
	                (lineage == LINEAGE_SECOND_NEWER && row->copies[0].outdated != 0);
	if (detected && descends && row->kind == DRBD_PER_DISK)
		return DRBD_SPLIT_ENDED;
	if (detected)
		return DRBD_SPLIT_DETECTED;
	if (unrelated)
		return DRBD_SPLIT_UNRELATED;
	return lineage == LINEAGE_SPLIT ? DRBD_SPLIT_DIVERGED : DRBD_SPLIT_NONE;
}

bool drbd_is_split(const struct engine_view *view, const struct drbd_row *row)
{
	enum drbd_split split = drbd_split_of(view, row);
	return split != DRBD_SPLIT_NONE && split != DRBD_SPLIT_UNRELATED;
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

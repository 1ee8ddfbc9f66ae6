#include "actions/drbd/drbd_access.h"

#include <errno.h>

#include "actions/drbd/split_state.h"
#include "actions/engine/current_plan.h"

struct inquiry {
	const struct engine_view *view;
	const struct drbd_row *row;
	const struct drbd_use *use;
	int side;
	struct engine_member node;
	struct drbd_local local;
	enum drbd_split split;
	char title[DRBD_TITLE_SIZE + 24];
	struct drbd_access access;
};

/* All are true, so that a rule can end with them. */
#define OBJECT(q, ...) (say((q)->access.reason, sizeof(q)->access.reason, __VA_ARGS__), true)
#define ADVISE(q, ...) (say((q)->access.command, sizeof(q)->access.command, __VA_ARGS__), true)
/* An operation that waits for a synchronization can end before the hosts report its result. */
#define OBJECT_FOR_NOW(q, ...) (current_plan_doubts_report((q)->view), OBJECT(q, __VA_ARGS__))

static bool object_to_split(struct inquiry *q)
{
	/* The halves of a cut classic stack always diverge, each in its own machines' volumes. */
	bool tolerant = q->row->kind == DRBD_CLASSIC && q->use->purpose != DRBD_TO_BACK_UP;
	if (q->row->recovery == 0 &&
	    q->split < (tolerant ? DRBD_SPLIT_DETECTED : DRBD_SPLIT_DIVERGED))
		return false;
	return OBJECT(q, "its %s has a split brain", q->title) &&
	       ADVISE(q, "essaim drbd recover %s", q->row->name);
}

static bool object_to_resource(struct inquiry *q)
{
	if (q->side < 0)
		return OBJECT(q, "'%s' has no copy of its %s", q->node.name, q->title) &&
		       (drbd_orphans(q->view, q->row) == 0 ||
		        ADVISE(q, "essaim help drbd reclaim"));
	if (q->row->phase == DRBD_REMOVING)
		return OBJECT(q, "its %s is being removed", q->title) &&
		       ADVISE(q, "essaim op list");
	return q->use->purpose != DRBD_TO_BACK_UP && object_to_split(q);
}

static bool is_behind(const struct inquiry *q)
{
	/* Each host of a cut classic stack has the newest data of its own machines. */
	bool keeps_own_data = q->row->kind == DRBD_CLASSIC && !q->use->arrives;
	bool reads_from_peer = q->use->purpose != DRBD_TO_WRITE && q->local.peer_up_to_date;
	return q->row->copies[q->side].outdated != 0 &&
	       !(q->local.primary && (keeps_own_data || reads_from_peer));
}

static bool object_to_copy(struct inquiry *q)
{
	const char *title = q->title, *node = q->node.name;
	bool needs_own_disk =
	    q->use->arrives || (q->use->purpose != DRBD_TO_WRITE && !q->local.primary);
	if (q->row->copies[q->side].missing)
		return OBJECT(q, "the copy of its %s on '%s' is not built yet", title, node);
	if (drbd_is_uncompared(q->row))
		return OBJECT(q, "the copies of its %s have not been compared yet", title);
	if (q->local.diskless && !q->local.primary)
		return OBJECT(q, "the disk under its %s on '%s' has failed", title, node);
	if (is_behind(q))
		return object_to_split(q) ||
		       OBJECT(q,
		              "the copy of its %s on '%s' is outdated: wait for the resync, or see "
		              "'essaim help drbd use-copy' if the other copy is lost",
		              title, node);
	return needs_own_disk && q->local.up && q->local.disk < DRBD_DISK_CONSISTENT &&
	       OBJECT_FOR_NOW(q, "the copy of its %s on '%s' is not synchronized yet", title, node);
}

/* A Secondary calls itself UpToDate for a while after it has been left behind. */
static bool lags_behind_host(const struct inquiry *q)
{
	if (!q->use->arrives || q->use->answering_host == 0)
		return false;
	struct drbd_local home =
	    drbd_local_of(drbd_reported(q->view, q->use->answering_host, q->row->name));
	return home.primary && !(home.peer_up_to_date && q->local.connected &&
	                         q->local.disk == DRBD_DISK_UP_TO_DATE);
}

/* A fail-over is not refused: it has no other host, and the disk may come back. */
static bool object_to_hanging_disk(struct inquiry *q)
{
	const struct drbd_resource *seen = drbd_reported(q->view, q->use->node, q->row->name);
	bool is_planned = q->use->live || (q->use->arrives && q->use->answering_host != 0);
	return is_planned && seen != NULL && seen->disk_hangs &&
	       OBJECT(q, "the disk beneath its %s does not respond on '%s'", q->title,
	              q->node.name);
}

static bool object_to_arrival(struct inquiry *q)
{
	if (object_to_hanging_disk(q))
		return true;
	if ((q->use->live && !drbd_may_share(&q->local)) || lags_behind_host(q))
		return OBJECT_FOR_NOW(q, "the copies of its %s are not connected and in sync",
		                      q->title);
	return q->row->kind == DRBD_CLASSIC && q->use->arrives && !q->local.primary &&
	       OBJECT(q, "its %s is not Primary on '%s'", q->title, q->node.name);
}

/* Only one of the hosts may have marked the blocks. */
static bool copies_differ(const struct inquiry *q)
{
	for (int side = 0; q->local.connected && side < 2; side++) {
		const struct drbd_resource *seen = drbd_reported(
		    q->view, view_known_as(q->view, q->row->copies[side].node), q->row->name);
		struct drbd_local local = drbd_local_of(seen);
		if (seen != NULL && local.disk == DRBD_DISK_UP_TO_DATE && local.peer_up_to_date &&
		    seen->peers[0].volumes[0].out_of_sync > 0)
			return true;
	}
	return false;
}

static bool doubt_backup(struct inquiry *q)
{
	if (object_to_split(q))
		return true;
	if (!q->local.up)
		return OBJECT(q, "'%s' does not report the state of its %s", q->node.name,
		              q->title);
	return copies_differ(q) && OBJECT(q, "the copies of its %s differ", q->title);
}

struct drbd_access drbd_access_of(const struct engine_view *view, const struct drbd_row *row,
                                  const struct drbd_use *use)
{
	struct inquiry q = {.view = view, .row = row, .use = use};
	q.side = drbd_side_of(view, row, use->node);
	q.local = drbd_local_of(drbd_reported(view, use->node, row->name));
	q.split = drbd_split_of(view, row);
	view_member_by_id(view, use->node, &q.node);
	if (row->kind == DRBD_CLASSIC)
		say(q.title, sizeof q.title, "DRBD resource '%s'", row->name);
	else
		say(q.title, sizeof q.title, "volume %s/%s", row->storage, row->volume);
	say(q.access.command, sizeof q.access.command, "essaim drbd show %s", row->name);
	if (object_to_resource(&q) || object_to_copy(&q) || object_to_arrival(&q))
		q.access.permission = DRBD_DENIED;
	else if (use->purpose == DRBD_TO_BACK_UP && doubt_backup(&q))
		q.access.permission = DRBD_DOUBTFUL;
	return q.access;
}

int drbd_require_access(const struct drbd_access *access, struct step_why *why)
{
	if (access->permission != DRBD_DENIED)
		return 0;
	verdict_why(why, STEP_FAILED, "%s: %s", access->reason, access->command);
	return -EBUSY;
}

const char *drbd_read_obstacle(const struct drbd_local *local)
{
	if (local->primary)
		return drbd_reaches_data(local) ? NULL : "neither copy can be reached";
	if (local->disk == DRBD_DISK_UNUSABLE)
		return "this host has no complete copy";
	if (local->disk == DRBD_DISK_OUTDATED)
		return "this host's copy is outdated";
	if (local->peer_primary)
		return "it is Primary on the other host, which may write to it";
	bool compared =
	    local->connected && !local->peer_diskless && local->disk == DRBD_DISK_UP_TO_DATE;
	return local->has_failed && !compared
	           ? "its disk has failed or was outdated here, so the other copy may be newer"
	           : NULL;
}

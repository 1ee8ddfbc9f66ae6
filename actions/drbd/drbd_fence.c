#include "actions/drbd/drbd_fence.h"

#include <string.h>

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static enum drbd_disk disk_of(const char *state)
{
	if (is(state, "UpToDate"))
		return DRBD_DISK_UP_TO_DATE;
	if (is(state, "Consistent"))
		return DRBD_DISK_CONSISTENT;
	return is(state, "Outdated") ? DRBD_DISK_OUTDATED : DRBD_DISK_UNUSABLE;
}

struct drbd_local drbd_local_of(const struct drbd_resource *resource)
{
	if (resource == NULL || resource->volume_count == 0)
		return (struct drbd_local){0};
	const struct drbd_peer *peer = &resource->peers[0];
	const struct drbd_peer_volume *copy = &peer->volumes[0];
	bool has_peer = resource->peer_count > 0;
	struct drbd_local local = {
	    .up = true,
	    .disk = disk_of(resource->volumes[0].disk),
	    .primary = is(resource->role, "Primary"),
	    .suspended = resource->suspended,
	    .connected = has_peer && is(peer->connection, "Connected"),
	    /* DRBD 8.4 sends no event for a connection that has never left StandAlone. */
	    .standalone =
		!has_peer || is(peer->connection, "") || is(peer->connection, "StandAlone"),
	    .diskless = is(resource->volumes[0].disk, "Diskless"),
	    .negotiating = is(resource->volumes[0].disk, "Negotiating"),
	};
	const struct drbd_generation *generation = &resource->volumes[0].generation;
	/* The lowest bit only says who was Primary. */
	local.went_alone =
	    local.disk >= DRBD_DISK_CONSISTENT && generation->known && generation->bitmap > 1;
	if (!local.connected || peer->volume_count == 0)
		return local;
	local.peer_primary = is(peer->role, "Primary");
	local.peer_diskless = is(copy->disk, "Diskless") || is(copy->disk, "Failed");
	local.peer_up_to_date = is(copy->disk, "UpToDate");
	local.receives_resync =
	    is(resource->volumes[0].disk, "Inconsistent") && local.peer_up_to_date;
	local.resync_paused = strncmp(copy->replication, "PausedSync", 10) == 0;
	local.in_sync =
	    local.disk == DRBD_DISK_UP_TO_DATE && local.peer_up_to_date && copy->out_of_sync == 0 &&
	    (is(copy->replication, "Established") || strncmp(copy->replication, "Verify", 6) == 0);
	return local;
}

uint64_t drbd_differing(const struct drbd_resource *resource)
{
	struct drbd_local local = drbd_local_of(resource);
	if (local.disk != DRBD_DISK_UP_TO_DATE || !local.peer_up_to_date)
		return 0;
	const struct drbd_peer_volume *copy = &resource->peers[0].volumes[0];
	return is(copy->replication, "Established") ? copy->out_of_sync : 0;
}

/* A disk that went on alone, failed and returned can be Consistent instead of UpToDate. */
bool drbd_is_frozen(const struct drbd_local *local)
{
	return local->primary && local->suspended && !local->connected &&
	       (local->disk == DRBD_DISK_UP_TO_DATE || local->went_alone);
}

bool drbd_reaches_data(const struct drbd_local *local)
{
	return local->disk == DRBD_DISK_UP_TO_DATE || local->peer_up_to_date;
}

bool drbd_is_proven_current(const struct drbd_local *local)
{
	return local->in_sync || (local->primary && local->disk == DRBD_DISK_UP_TO_DATE);
}

bool drbd_peer_is_current(const struct drbd_local *local)
{
	return local->in_sync || (local->primary && local->diskless && local->peer_up_to_date);
}

bool drbd_returns_as_target(const struct drbd_local *local, bool went_alone, bool unreadable)
{
	return (local->primary || local->peer_primary || unreadable) && local->peer_up_to_date &&
	       !went_alone;
}

bool drbd_attaches_disconnected(const struct drbd_local *local)
{
	return !local->primary && local->connected && !local->peer_diskless &&
	       (local->refused || (local->peer_primary && !local->peer_up_to_date));
}

bool drbd_may_cancel_attachment(const struct drbd_local *local)
{
	bool unused = !local->primary && !local->peer_primary;
	return local->negotiating && local->connected &&
	       (local->peer_up_to_date || (unused && !local->peer_diskless));
}

bool drbd_may_share(const struct drbd_local *local)
{
	return local->in_sync ||
	       ((local->diskless || local->peer_diskless) && drbd_reaches_data(local));
}

/*
 * If both disks fail, either can be attached first. So a missing disk of the peer proves nothing
 * until this copy is used without it.
 */
bool drbd_peer_misses_writes(const struct drbd_local *local)
{
	bool current = local->disk == DRBD_DISK_UP_TO_DATE;
	if (!local->connected)
		return local->went_alone || (current && local->primary && !local->suspended);
	return local->peer_diskless &&
	       (local->went_alone || (current && (local->primary || local->peer_primary)));
}

bool drbd_may_drop_peer(const struct drbd_local *local)
{
	return local->disk >= DRBD_DISK_CONSISTENT && !local->peer_primary;
}

bool drbd_generation_is_empty(const struct drbd_local *local, uint64_t marked, bool never_opened)
{
	return never_opened || (marked == 0 && (!local->primary || local->suspended));
}

enum drbd_answer drbd_outdate_peer(struct drbd_row *row, uint64_t version, int side,
                                   enum drbd_request request, bool peer_has_machine)
{
	bool per_disk = row->kind == DRBD_PER_DISK;
	uint64_t *mark = &row->copies[1 - side].outdated;
	if (row->copies[side].outdated != 0 && (per_disk || request == DRBD_CLAIM))
		return DRBD_SELF_OUTDATED;
	/* If the link breaks during a live migration, both sides claim. The guest's side must win.
	 */
	if (per_disk && request == DRBD_CLAIM && peer_has_machine)
		return DRBD_PEER_HAS_MACHINE;
	*mark = (*mark > version ? *mark : version) + 1;
	if (request == DRBD_CLAIM && row->copies[1 - side].takeover == DRBD_TAKEOVER_PENDING)
		row->copies[1 - side].takeover = DRBD_TAKEOVER_DONE;
	return DRBD_GRANTED;
}

bool drbd_clear_peer(struct drbd_row *row, int side, uint64_t mark)
{
	if (mark == 0 || row->copies[1 - side].missing || row->copies[1 - side].outdated != mark)
		return false;
	row->copies[1 - side].outdated = 0;
	row->copies[1 - side].takeover = DRBD_TAKEOVER_NONE;
	if ((int)row->retired_side != side)
		row->retired.outdated = 0;
	return true;
}

enum drbd_promotion drbd_judge_promotion(const struct drbd_row *row, int side,
                                         const struct drbd_local *local)
{
	/* Its mark stays while there is no master, but the stack is needed to start machines. */
	if (row->kind == DRBD_CLASSIC && local->in_sync)
		return DRBD_PROMOTE;
	if (row->copies[side].outdated != 0 || local->disk == DRBD_DISK_OUTDATED)
		return DRBD_REFUSE_OUTDATED;
	if (local->disk == DRBD_DISK_UNUSABLE)
		return DRBD_REFUSE_DISK;
	if (local->peer_primary && row->kind == DRBD_PER_DISK)
		return DRBD_PEER_IS_PRIMARY;
	bool with_peer = local->connected && !local->peer_diskless;
	if (local->has_failed &&
	    !((with_peer || local->primary) && local->disk == DRBD_DISK_UP_TO_DATE))
		return DRBD_REFUSE_FAILED;
	return with_peer ? DRBD_PROMOTE : DRBD_CLAIM_FIRST;
}

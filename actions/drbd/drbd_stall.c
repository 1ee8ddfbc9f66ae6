#include "actions/drbd/drbd_stall.h"

#include <string.h>

#define BITMAP_RATE                                                                                \
	(UINT64_C(64) << 30) /* bytes of a device whose bitmap is exchanged in a second */

struct drbd_flow drbd_flow_of(const struct drbd_resource *resource)
{
	if (resource == NULL || resource->volume_count == 0)
		return (struct drbd_flow){0};
	const struct drbd_peer_volume *copy = &resource->peers[0].volumes[0];
	return (struct drbd_flow){
	    .known = true,
	    .timeouts = resource->timeouts,
	    .resyncing = strcmp(resource->peers[0].connection, "Connected") == 0 &&
	                 (strncmp(copy->replication, "Sync", 4) == 0 ||
	                  strncmp(copy->replication, "WF", 2) == 0),
	    .left = copy->out_of_sync,
	    .size = resource->volumes[0].size,
	};
}

static void strike(struct drbd_stall *stall, instant now)
{
	uint32_t doublings =
	    stall->strikes < DRBD_PAUSE_DOUBLINGS ? stall->strikes : DRBD_PAUSE_DOUBLINGS;
	stall->strikes++;
	stall->stalled = true;
	stall->advanced_at = stall->troubled_at = now;
	stall->paused_until = now + (DRBD_PAUSE_MIN << doublings);
}

void drbd_stall_note(struct drbd_stall *stall, const struct drbd_flow *flow, bool in_sync,
                     instant now)
{
	bool continues = flow->resyncing && stall->last.resyncing;
	bool advances = continues && flow->left < stall->last.left;
	duration patience = DRBD_STALL_TIME + (duration)(flow->size / BITMAP_RATE) * SECOND;
	if (!continues || advances)
		stall->advanced_at = now;
	if (!in_sync)
		stall->troubled_at = now;
	if (flow->timeouts > stall->last.timeouts ||
	    (now - stall->advanced_at >= patience && now >= stall->paused_until))
		strike(stall, now);
	else if ((in_sync || advances) && now >= stall->paused_until)
		stall->stalled = false;
	if (now - stall->troubled_at >= DRBD_LINK_PROBATION)
		stall->strikes = 0;
	uint32_t timeouts = flow->known ? flow->timeouts : stall->last.timeouts;
	stall->last = *flow;
	stall->last.timeouts = timeouts;
}

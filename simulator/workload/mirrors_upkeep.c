/*
 * mirrors_upkeep.c: what a host's daemon reports of its resources, and does for them.
 */
#include <string.h>

#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/replicas/replica_users.h"
#include "proto/records/facts.h"
#include "proto/text/text.h"
#include "simulator/workload/mirrors_internal.h"

static void describe(const struct drbd_local *local, uint32_t guest, uint32_t disk,
                     struct drbd_resource *out)
{
	struct drbd_peer *peer = &out->peers[0];
	struct drbd_peer_volume *copy = &peer->volumes[0];
	*out = (struct drbd_resource){
	    .suspended = local->suspended, .volume_count = 1, .peer_count = 1};
	say(out->name, sizeof out->name, "%s", mirror_disk_name(guest, disk));
	say(out->role, sizeof out->role, "%s", local->primary ? "Primary" : "Secondary");
	say(out->volumes[0].disk, sizeof out->volumes[0].disk, "UpToDate");
	out->volumes[0].minor = mirror_minor(guest, disk);
	say(peer->connection, sizeof peer->connection, "%s",
	    local->connected ? "Connected" : "Connecting");
	if (!local->connected)
		return;
	peer->volume_count = 1;
	copy->done = -1;
	say(peer->role, sizeof peer->role, "%s", local->peer_primary ? "Primary" : "Secondary");
	say(copy->replication, sizeof copy->replication, "Established");
	say(copy->disk, sizeof copy->disk, "UpToDate");
}

static void publish_if_changed(struct world *w, struct machine *host, const struct now *now,
                               const char *key, struct bytes value)
{
	if (host->state != MACHINE_UP)
		return;
	struct bytes old = vm_fact_of(coupling_view(host->engine.coupling, now), host->id, key);
	if (old.size != value.size || memcmp(old.data, value.data, value.size) != 0)
		guest_publish(w, host, key, value.data, value.size);
}

/* "Protected" and live migration depend on what both hosts report. */
static void report(struct world *w, struct machine *host, const struct now *now)
{
	static alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static struct drbd_page page;
	static uint8_t value[FACT_VALUE_ROOM];
	struct arena scratch = {memory, sizeof memory, 0};
	page.resource_count = 0;
	for (uint32_t guest = 0; guest < guest_count(w); guest++) {
		const struct mirror *pair = mirror_of(w, guest);
		int side = mirror_side(pair, host);
		if (side < 0)
			continue;
		struct drbd_local local = mirror_state(w, pair, side, guest);
		for (uint32_t disk = 0; disk <= w->mirrors.more_disks[guest]; disk++)
			describe(&local, guest, disk, &page.resources[page.resource_count++]);
	}
	if (page.resource_count == 0 || gossip_key(host->core, host->id) == NULL)
		return;
	struct drbd_head head = {
	    .state = INVENTORY_SEEN, .page_count = 1, .resource_count = page.resource_count};
	size_t size = drbd_page_encode(&page, &scratch, value, sizeof value);
	assert(size > 0);
	publish_if_changed(w, host, now, FACT_KEY_DRBD "/0", (struct bytes){value, size});
	size = drbd_head_encode(&head, &scratch, value, sizeof value);
	publish_if_changed(w, host, now, FACT_KEY_DRBD, (struct bytes){value, size});
}

static struct drbd_situation fast_situation(struct machine *host, const struct now *now,
                                            const struct drbd_row *row)
{
	static struct replica_users users; /* too large for the stack */
	const struct engine_view *view = coupling_view(host->engine.coupling, now);
	replica_users_find(view, host->id, &users);
	struct drbd_situation situation = replica_situation(view, &users, row);
	situation.has_master = coupling_ledger_current(host->core, now);
	return situation;
}

/* Every state counts as having lasted long enough, and a frozen guest as paused. */
static enum drbd_task next_task(struct world *w, struct machine *host, const struct now *now,
                                uint32_t guest, const struct drbd_row *row)
{
	const struct mirror *pair = mirror_of(w, guest);
	struct status_view status;
	if (!operators_status(w, host, &status))
		return DRBD_TASK_NONE;
	struct drbd_situation s = {
	    .row = row, .side = mirror_side(pair, host), .has_master = status.master_known};
	if (w->mirrors.fast >> guest & 1 &&
	    drbd_side_of(coupling_view(host->engine.coupling, now), row, host->id) == s.side)
		s = fast_situation(host, now, row);
	s.now = now->boot;
	s.local = mirror_state(w, pair, s.side, guest);
	s.machine_runs = s.local.primary;
	return drbd_next_task(&s,
	                      &(struct drbd_progress){.brought_up = true,
	                                              .had_master = true,
	                                              .standalone_since = 1,
	                                              .stray_since = 1,
	                                              .not_before[DRBD_TASK_WATCH_GUEST] = NEVER});
}

static void discard(struct world *w, struct machine *host, uint32_t guest)
{
	sometimes_met(&w->observe.sometimes, SOMETIMES_INSTANCE_DISCARDED);
	host->guest.runs &= ~(1U << guest);
	host->guest.superseded &= ~(1U << guest);
	host->guest.failed |= 1U << guest;
}

static void tend(struct world *w, struct machine *host, const struct now *now, uint32_t guest,
                 uint32_t disk)
{
	struct mirror *pair = mirror_of(w, guest);
	int side = mirror_side(pair, host);
	struct drbd_row row;
	char mark[17];
	if (side < 0 || !mirror_row(host, guest, disk, &row))
		return;
	uint64_t *known = &w->mirrors.known_marks[guest][disk][side];
	if (w->mirrors.fast >> guest & 1 && mirror_state(w, pair, side, guest).connected &&
	    row.copies[1 - side].outdated > *known)
		*known = row.copies[1 - side].outdated;
	enum drbd_task task = next_task(w, host, now, guest, &row);
	node_id_format(row.copies[1 - side].outdated, mark);
	if (task == DRBD_TASK_RESUME)
		guest_ask_drbd(w, host, "outdate", row.name, NULL);
	else if (task == DRBD_TASK_CLEAR)
		guest_ask_drbd(w, host, "resynced", row.name, mark);
	else if (task == DRBD_TASK_RECONNECT)
		pair->standalone[side] &= ~(1U << guest);
	else if (task == DRBD_TASK_DISCARD)
		discard(w, host, guest);
}

void mirrors_upkeep(struct world *w, struct machine *host, const struct now *now)
{
	if (w->operations.guests.describes)
		report(w, host, now);
	for (uint32_t guest = 0; guest < guest_count(w); guest++) {
		for (uint32_t disk = 0; disk <= w->mirrors.more_disks[guest]; disk++)
			tend(w, host, now, guest, disk);
	}
}

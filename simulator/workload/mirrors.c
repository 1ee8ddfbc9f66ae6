#include "simulator/workload/mirrors.h"

#include <string.h>

#include "actions/drbd/drbd_tasks.h"
#include "actions/vm/ha/vm_failover.h"
#include "proto/codec/codec_registry.h"
#include "proto/records/facts.h"
#include "proto/text/text.h"
#include "simulator/world/world.h"

#define LOSS_NOTICED (5 * SECOND) /* ping-int plus ping-timeout of essaim's resource files */

static const struct mirror *pair_of(const struct world *w, uint32_t guest)
{
	for (uint32_t i = 0; i < w->mirrors.count; i++) {
		if (w->mirrors.list[i].guests >> guest & 1)
			return &w->mirrors.list[i];
	}
	return NULL;
}

static int side_of(const struct mirror *pair, const struct machine *host)
{
	if (pair == NULL || (pair->hosts[0] != host->index && pair->hosts[1] != host->index))
		return -1;
	return pair->hosts[1] == host->index;
}

bool mirrors_replicate(const struct world *w, uint32_t guest)
{
	return pair_of(w, guest) != NULL;
}

bool mirrors_has_copy(const struct world *w, const struct machine *host, uint32_t guest)
{
	const struct mirror *pair = pair_of(w, guest);
	return pair == NULL || side_of(pair, host) >= 0;
}

/* A resource has the name of its guest. */
static bool read_resource(const struct machine *host, uint32_t guest, struct drbd_row *out)
{
	uint8_t key[REGISTRY_NAME_MAX + 1];
	struct kv_view row;
	return host->core != NULL &&
	       gossip_registry(host->core,
	                       registry_row_key(REGISTRY_DRBD, text_bytes(guest_name(guest)), key),
	                       &row) &&
	       drbd_row_decode(row.value, out);
}

/* ---- the kernel ---- */

static bool link_works(const struct world *w, const struct mirror *pair)
{
	for (int side = 0; side < 2; side++) {
		if (machine_silent(&w->machines[pair->hosts[side]]) ||
		    w->network.links[pair->hosts[side] * w->network.count + pair->hosts[1 - side]]
		        .cut)
			return false;
	}
	return !pair->link_cut && !mirror_is_split(pair);
}

static bool loss_is_noticed(const struct world *w, const struct mirror *pair)
{
	return !link_works(w, pair) && w->now - pair->connected_at >= LOSS_NOTICED;
}

/* The guests for which the host's daemon has seen the peer's copy marked as outdated. */
static uint32_t granted(const struct machine *host, uint32_t guests, int side)
{
	struct drbd_row row;
	uint32_t set = 0;
	for (uint32_t guest = 0; host->state == MACHINE_UP && guest < GUESTS_MAX; guest++) {
		if (guests >> guest & 1 && read_resource(host, guest, &row) &&
		    row.copies[1 - side].outdated != 0)
			set |= 1U << guest;
	}
	return set;
}

static void go_on_alone(const struct world *w, struct mirror *pair, int side)
{
	const struct machine *host = &w->machines[pair->hosts[side]];
	uint32_t running = host->guest.runs & pair->guests;
	if (pair->classic)
		pair->alone[side] = machine_silent(host) ? 0 : UINT32_MAX;
	else
		pair->alone[side] = (pair->alone[side] & running) |
		                    granted(host, running & ~pair->alone[side], side);
	pair->ahead[side] |= pair->alone[side];
}

void mirrors_step(struct world *w)
{
	for (struct mirror *pair = w->mirrors.list; pair < w->mirrors.list + w->mirrors.count;
	     pair++) {
		if (link_works(w, pair)) {
			pair->connected_at = w->now;
			pair->alone[0] = pair->alone[1] = pair->ahead[0] = pair->ahead[1] = 0;
		} else if (loss_is_noticed(w, pair)) {
			go_on_alone(w, pair, 0);
			go_on_alone(w, pair, 1);
		}
	}
}

uint32_t mirrors_frozen(const struct world *w, const struct machine *host)
{
	uint32_t frozen = 0;
	for (uint32_t i = 0; i < w->mirrors.count; i++) {
		const struct mirror *pair = &w->mirrors.list[i];
		int side = side_of(pair, host);
		if (side >= 0 && !link_works(w, pair))
			frozen |= host->guest.runs & pair->guests & ~pair->alone[side];
	}
	return frozen;
}

static struct drbd_local kernel_state(const struct world *w, const struct mirror *pair, int side,
                                      uint32_t guest)
{
	const struct machine *host = &w->machines[pair->hosts[side]];
	bool connected = !loss_is_noticed(w, pair);
	return (struct drbd_local){
	    .up = true,
	    .disk = DRBD_DISK_UP_TO_DATE,
	    .primary = host->guest.runs >> guest & 1,
	    .suspended = mirrors_frozen(w, host) >> guest & 1,
	    .connected = connected,
	    .peer_primary = connected && w->machines[pair->hosts[1 - side]].guest.runs >> guest & 1,
	    .in_sync = link_works(w, pair),
	};
}

/* ---- essaim ---- */

void mirrors_start_by_hand(struct world *w, const struct machine *at, uint32_t guest)
{
	struct status_view status;
	struct member_view host;
	struct now now = machine_now(w, at);
	if (!operators_status(w, at, &status) || status.generation.number < 2)
		return;
	for (struct mirror *pair = w->mirrors.list; pair < w->mirrors.list + w->mirrors.count;
	     pair++) {
		for (int side = 0; side < 2; side++) {
			node_id id = w->machines[pair->hosts[side]].id;
			if (!gossip_member(at->core, &now, id, &host) || host.state == GONE_REMOVED)
				pair->ahead[side] &= ~(1U << guest);
		}
	}
}

/* If a claim is needed, the guest stays frozen until it is committed. */
bool mirrors_promote(struct world *w, const struct machine *host, uint32_t guest)
{
	const struct mirror *pair = pair_of(w, guest);
	struct drbd_row row;
	int side = side_of(pair, host);
	if (side < 0 || pair->classic)
		return pair == NULL || side >= 0;
	struct drbd_local local = kernel_state(w, pair, side, guest);
	if (!read_resource(host, guest, &row))
		return false;
	enum drbd_promotion promotion = drbd_judge_promotion(&row, side, &local);
	if (promotion != DRBD_PROMOTE && promotion != DRBD_CLAIM_FIRST)
		return false;
	if (pair->ahead[1 - side] >> guest & 1)
		world_violation(w, "drbd", "'%s' is started on the stale copy of '%s'",
		                guest_label(w, guest), host->name);
	return true;
}

static void describe(const struct drbd_local *local, uint32_t guest, struct drbd_resource *out)
{
	struct drbd_peer *peer = &out->peers[0];
	struct drbd_peer_volume *copy = &peer->volumes[0];
	*out = (struct drbd_resource){
	    .suspended = local->suspended, .volume_count = 1, .peer_count = 1};
	say(out->name, sizeof out->name, "%s", guest_name(guest));
	say(out->role, sizeof out->role, "%s", local->primary ? "Primary" : "Secondary");
	say(out->volumes[0].disk, sizeof out->volumes[0].disk, "UpToDate");
	out->volumes[0].minor = DRBD_FIRST_MINOR + guest;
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
	static _Alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static struct drbd_page page;
	static uint8_t value[FACT_VALUE_ROOM];
	struct arena scratch = {memory, sizeof memory, 0};
	page.resource_count = 0;
	for (uint32_t guest = 0; guest < guest_count(w); guest++) {
		const struct mirror *pair = pair_of(w, guest);
		int side = side_of(pair, host);
		if (side < 0)
			continue;
		struct drbd_local local = kernel_state(w, pair, side, guest);
		describe(&local, guest, &page.resources[page.resource_count++]);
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

void mirrors_upkeep(struct world *w, struct machine *host, const struct now *now)
{
	if (w->operations.guests.describes)
		report(w, host, now);
	for (uint32_t guest = 0; guest < guest_count(w); guest++) {
		const struct mirror *pair = pair_of(w, guest);
		struct status_view status;
		struct drbd_row row;
		char mark[17];
		int side = side_of(pair, host);
		if (side < 0 || !operators_status(w, host, &status) ||
		    !read_resource(host, guest, &row))
			continue;
		struct drbd_situation situation = {.row = &row,
		                                   .side = side,
		                                   .now = now->boot,
		                                   .local = kernel_state(w, pair, side, guest),
		                                   .has_master = status.master_known,
		                                   .machine_runs = host->guest.runs >> guest & 1};
		enum drbd_task task =
		    drbd_next_task(&situation, &(struct drbd_progress){.brought_up = true});
		node_id_format(row.copies[1 - side].outdated, mark);
		if (task == DRBD_TASK_RESUME)
			guest_ask_drbd(w, host, "outdate", guest, NULL);
		else if (task == DRBD_TASK_CLEAR)
			guest_ask_drbd(w, host, "resynced", guest, mark);
	}
}

/* ---- rows ---- */

static void add_storage(const struct machine *master, const struct storage_row *storage,
                        struct command *transaction)
{
	static uint8_t key[REGISTRY_NAME_MAX + 1];
	static uint8_t value[STORAGE_ROW_MAX];
	struct kv_view existing;
	struct row_change change = {
	    .key = registry_row_key(REGISTRY_STORAGE, text_bytes(storage->name), key),
	    .value = {value, storage_row_encode(storage, value, sizeof value)}};
	assert(storage_row_legal(storage));
	if (!gossip_registry(master->core, change.key, &existing))
		transaction->changes[transaction->change_count++] = change;
}

static void add_resource(const struct storage_row *storage, uint32_t guest,
                         struct command *transaction)
{
	static uint8_t key[REGISTRY_NAME_MAX + 1];
	static uint8_t value[DRBD_ROW_MAX];
	struct drbd_row row = {
	    .kind = DRBD_PER_DISK,
	    .phase = DRBD_READY,
	    .adopted = true, /* so it needs no addresses and backing volumes */
	    .minor = DRBD_FIRST_MINOR + guest,
	    .copies = {{.node = storage->nodes[0]}, {.node = storage->nodes[1]}}};
	say(row.name, sizeof row.name, "%s", guest_name(guest));
	say(row.volume, sizeof row.volume, "%s", guest_name(guest));
	say(row.storage, sizeof row.storage, "%s", storage->name);
	assert(drbd_row_legal(&row));
	transaction->changes[transaction->change_count++] =
	    (struct row_change){.key = registry_row_key(REGISTRY_DRBD, text_bytes(row.name), key),
	                        .value = {value, drbd_row_encode(&row, value, sizeof value)}};
}

bool mirrors_add_disk(const struct world *w, const struct machine *master, uint32_t guest,
                      struct command *transaction, char *xml, size_t size)
{
	const struct mirror *pair = pair_of(w, guest);
	char path[DEVICE_PATH_MAX + 1];
	if (pair == NULL)
		return true;
	struct storage_row storage = {
	    .type = pair->classic ? STORAGE_DRBD_LVM : STORAGE_DRBD,
	    .shared = true,
	    .port = pair->classic ? 0 : DRBD_FIRST_PORT,
	    .node_count = 2,
	    .nodes = {w->machines[pair->hosts[0]].id, w->machines[pair->hosts[1]].id}};
	if (gossip_key(master->core, storage.nodes[0]) == NULL ||
	    gossip_key(master->core, storage.nodes[1]) == NULL)
		return false;
	say(storage.name, sizeof storage.name, "pair%d", (int)(pair - w->mirrors.list));
	say(storage.group, sizeof storage.group, "%s", pair->classic ? storage.name : "");
	say(storage.source, sizeof storage.source, "below");
	add_storage(master, &storage, transaction);
	struct drbd_row kept; /* `vm undefine` keeps the disk */
	if (!pair->classic && !read_resource(master, guest, &kept))
		add_resource(&storage, guest, transaction);
	storage_volume_path(&storage, guest_name(guest), path, sizeof path);
	say(xml, size,
	    "<devices><disk type='block' device='disk'><driver name='qemu' type='raw'/>"
	    "<source dev='%s'/><target dev='vda'/></disk></devices>",
	    path);
	return true;
}

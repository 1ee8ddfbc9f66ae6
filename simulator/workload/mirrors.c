#include "simulator/workload/mirrors.h"

#include "actions/drbd/drbd_call.h"
#include "proto/codec/codec_registry.h"
#include "proto/text/text.h"
#include "simulator/workload/mirrors_internal.h"

#define LOSS_NOTICED (5 * SECOND) /* ping-int plus ping-timeout of essaim's resource files */
#define FAST_LOSS_NOTICED (3 * SECOND)

struct mirror *mirror_of(const struct world *w, uint32_t guest)
{
	for (uint32_t i = 0; i < w->mirrors.count; i++) {
		if (w->mirrors.list[i].guests >> guest & 1)
			return (struct mirror *)&w->mirrors.list[i];
	}
	return NULL;
}

int mirror_side(const struct mirror *pair, const struct machine *host)
{
	if (pair == NULL || (pair->hosts[0] != host->index && pair->hosts[1] != host->index))
		return -1;
	return pair->hosts[1] == host->index;
}

bool mirrors_replicate(const struct world *w, uint32_t guest)
{
	return mirror_of(w, guest) != NULL;
}

bool mirrors_has_copy(const struct world *w, const struct machine *host, uint32_t guest)
{
	const struct mirror *pair = mirror_of(w, guest);
	return pair == NULL || mirror_side(pair, host) >= 0;
}

const char *mirror_disk_name(uint32_t guest, uint32_t disk)
{
	static char name[24];
	say(name, sizeof name, "%s-%u", guest_name(guest), disk);
	return disk == 0 ? guest_name(guest) : name;
}

bool mirror_row(const struct machine *host, uint32_t guest, uint32_t disk, struct drbd_row *out)
{
	uint8_t key[REGISTRY_NAME_MAX + 1];
	struct kv_view row;
	return host->core != NULL &&
	       gossip_registry(
		   host->core,
		   registry_row_key(REGISTRY_DRBD, text_bytes(mirror_disk_name(guest, disk)), key),
		   &row) &&
	       drbd_row_decode(row.value, out);
}

/* ---- the kernel ---- */

static bool link_works(const struct world *w, const struct mirror *pair)
{
	for (int side = 0; side < 2; side++) {
		uint32_t link = pair->hosts[side] * w->network.count + pair->hosts[1 - side];
		if (machine_silent(&w->machines[pair->hosts[side]]) ||
		    (w->network.links[link].cut && !pair->direct))
			return false;
	}
	return !pair->link_cut && !mirror_is_split(pair);
}

/* This and the next return sets of guests. */
static uint32_t without_link(const struct world *w, const struct mirror *pair)
{
	return link_works(w, pair) ? pair->standalone[0] | pair->standalone[1] : UINT32_MAX;
}

static uint32_t loss_noticed(const struct world *w, const struct mirror *pair)
{
	duration lost = link_works(w, pair) ? 0 : w->now - pair->connected_at;
	if (lost >= LOSS_NOTICED)
		return UINT32_MAX;
	return pair->standalone[0] | pair->standalone[1] |
	       (lost >= FAST_LOSS_NOTICED ? w->mirrors.fast : 0);
}

/* Whether the host's daemon has seen a new mark on the peer's copy of each disk. */
static bool is_granted(const struct world *w, const struct machine *host, uint32_t guest, int side)
{
	struct drbd_row row;
	const struct drbd_copy *peer = &row.copies[1 - side];
	for (uint32_t disk = 0; disk <= w->mirrors.more_disks[guest]; disk++) {
		if (host->state != MACHINE_UP || !mirror_row(host, guest, disk, &row) ||
		    peer->outdated <= w->mirrors.known_marks[guest][disk][side] ||
		    drbd_mark_is_provisional(peer))
			return false;
	}
	return true;
}

static void go_on_alone(struct world *w, struct mirror *pair, int side, uint32_t lost)
{
	const struct machine *host = &w->machines[pair->hosts[side]];
	uint32_t primary = (host->guest.runs | host->guest.superseded) & pair->guests & lost;
	if (pair->classic && lost == UINT32_MAX)
		pair->alone[side] = machine_silent(host) ? 0 : UINT32_MAX;
	else if (!pair->classic)
		pair->alone[side] &= primary;
	for (uint32_t left = primary & ~pair->alone[side]; left != 0; left &= left - 1) {
		if (is_granted(w, host, (uint32_t)__builtin_ctz(left), side))
			pair->alone[side] |= left & -left;
	}
	pair->ahead[side] |= pair->alone[side];
}

void mirrors_step(struct world *w)
{
	for (struct mirror *pair = w->mirrors.list; pair < w->mirrors.list + w->mirrors.count;
	     pair++) {
		uint32_t apart = without_link(w, pair), lost = loss_noticed(w, pair);
		if (link_works(w, pair))
			pair->connected_at = w->now;
		for (int side = 0; side < 2; side++) {
			const struct machine *host = &w->machines[pair->hosts[side]];
			pair->alone[side] &= apart;
			pair->ahead[side] &= apart;
			go_on_alone(w, pair, side, lost);
			if (host->guest.superseded & pair->guests & (pair->alone[side] | ~apart))
				world_violation(w, "drbd", "an old instance writes on '%s'",
				                host->name);
		}
	}
}

uint32_t mirrors_frozen(const struct world *w, const struct machine *host)
{
	uint32_t frozen = 0;
	for (uint32_t i = 0; i < w->mirrors.count; i++) {
		const struct mirror *pair = &w->mirrors.list[i];
		int side = mirror_side(pair, host);
		if (side >= 0)
			frozen |= host->guest.runs & pair->guests & without_link(w, pair) &
			          ~pair->alone[side];
	}
	return frozen;
}

struct drbd_local mirror_state(const struct world *w, const struct mirror *pair, int side,
                               uint32_t guest)
{
	const struct machine *host = &w->machines[pair->hosts[side]];
	bool connected = !(loss_noticed(w, pair) >> guest & 1);
	bool peer_primary = w->machines[pair->hosts[1 - side]].guest.runs >> guest & 1;
	if (w->mirrors.fast >> guest & 1 && !link_works(w, pair))
		peer_primary =
		    !(host->guest.runs >> guest & 1); /* No news of a change can arrive. */
	return (struct drbd_local){
	    .up = true,
	    .disk = DRBD_DISK_UP_TO_DATE,
	    .primary = (host->guest.runs | host->guest.superseded) >> guest & 1,
	    .suspended = (mirrors_frozen(w, host) | host->guest.superseded) >> guest & 1,
	    .connected = connected,
	    .standalone = pair->standalone[side] >> guest & 1,
	    .peer_primary = connected && peer_primary,
	    .in_sync = !(without_link(w, pair) >> guest & 1),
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

static bool may_promote(const struct world *w, const struct machine *host, uint32_t guest)
{
	const struct mirror *pair = mirror_of(w, guest);
	int side = mirror_side(pair, host);
	struct drbd_local local = mirror_state(w, pair, side, guest);
	struct drbd_row row;
	for (uint32_t disk = 0; disk <= w->mirrors.more_disks[guest]; disk++) {
		if (!mirror_row(host, guest, disk, &row) || !drbd_may_take_over(&row, side, &local))
			return false;
	}
	return true;
}

/* If a claim is needed, the guest stays frozen until it is committed. */
bool mirrors_promote(struct world *w, const struct machine *host, uint32_t guest)
{
	const struct mirror *pair = mirror_of(w, guest);
	int side = mirror_side(pair, host);
	if (side < 0 || pair->classic)
		return pair == NULL || side >= 0;
	if (!may_promote(w, host, guest))
		return false;
	if (pair->ahead[1 - side] >> guest & 1)
		world_violation(w, "drbd", "'%s' is started on the stale copy of '%s'",
		                guest_label(w, guest), host->name);
	return true;
}

uint32_t mirrors_guest_of(const struct command_line *command)
{
	struct bytes input = {(const uint8_t *)command->input, command->input_size};
	struct drbd_row row;
	int side = 0;
	if (!drbd_call_take(&input, &row, &side))
		return 0;
	return (row.minor - DRBD_FIRST_MINOR) % GUESTS_MAX;
}

bool mirrors_isolate(struct world *w, struct machine *host, uint32_t guest)
{
	struct mirror *pair = mirror_of(w, guest);
	int side = mirror_side(pair, host);
	if (side < 0 || !may_promote(w, host, guest))
		return false;
	pair->standalone[side] |= 1U << guest;
	for (uint32_t disk = 0; disk <= w->mirrors.more_disks[guest] && host->state == MACHINE_UP;
	     disk++)
		guest_ask_drbd(w, host, "outdate", mirror_disk_name(guest, disk), NULL);
	return true;
}

bool mirrors_supersede(struct world *w, const struct machine *host, uint32_t guest)
{
	const struct mirror *pair = mirror_of(w, guest);
	int side = mirror_side(pair, host);
	struct guest *old = &w->machines[pair->hosts[1 - side]].guest;
	if (!is_granted(w, host, guest, side))
		return false;
	sometimes_met(&w->observe.sometimes, SOMETIMES_FAST_FAILOVER);
	old->superseded |= old->runs & 1U << guest;
	old->runs &= ~(1U << guest);
	return true;
}

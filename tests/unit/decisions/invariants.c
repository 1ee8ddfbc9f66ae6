#include "tests/unit/decisions/invariants.h"

#include "actions/vm/ha/host_rows.h"

static struct vm_kept kept;
static const struct vm_row *const row = &kept.row;

bool has_current_permit(void)
{
	return w.now.boot < w.permit.until.boot && w.permit.known;
}

static bool is_reported_running(void)
{
	for (uint32_t i = 0; i < hosts[A].guest_count; i++) {
		if (vm_uuid_equal(&hosts[A].guests[i].uuid, &row->uuid))
			return vm_state_alive(hosts[A].guests[i].state);
	}
	return false;
}

static bool is_declared_dead(node_id node)
{
	struct host_row host;
	host_find(view, node, &host, NULL);
	return host.dead;
}

/* ---- requests ---- */

/* A machine leaves a silent host only with a proof that it does not run there. */
static void check_failover(const struct sent_request *r)
{
	require(w.status.master == A && row->restart && row->node != GONE);
	require(is_declared_dead(row->node) || (vm_armed(row) && w.permit_wait[row->node] == 0));
	require(r->on != 0 && r->on != row->node && r->on != WITNESS);
	require(w.members[r->on].state == REACHABLE);
}

static void check_restart(const struct sent_request *r)
{
	require(r->on == 0 && !d.shuts_down);
	require(!w.status.write_failed || d.wants_permits);
	require(hosts[A].libvirt.state == INVENTORY_SEEN && !is_reported_running());
	require(r->at_boot ? w.may_start : has_current_permit() && !w.permit.starts_wait);
}

static void check_start(const struct sent_request *r)
{
	require(w.status.master != 0);
	require((r->at_boot && row->autostart) || (row->restart && row->wanted != VM_WANTED_OFF));
	/* A start must not undo a stop that overtakes it. An older master refuses the argument. */
	require(has_argument(r, "if_wanted", "yes") ==
	        (!r->at_boot && w.status.level >= VM_WANTED_LEVEL));
	if (row->node == A)
		check_restart(r);
	else
		check_failover(r);
}

/* A host records only what it sees, and only for the version of the row that it has. */
static void check_record(const struct sent_request *r, uint64_t version)
{
	char text[24];
	say(text, sizeof text, "%llu", (unsigned long long)version);
	require(row->node == A && row->restart && has_argument(r, "version", text));
	require(w.status.level >= VM_WANTED_LEVEL && hosts[A].libvirt.state == INVENTORY_SEEN);
	require(has_argument(r, "state", is_reported_running() ? "running" : "off"));
}

static void check_arming(void)
{
	require(row->node == A && row->restart && !d.shuts_down);
	require(has_current_permit() && !w.permit.starts_wait);
	require(hosts[A].libvirt.state == INVENTORY_SEEN);
}

/* Before its permit is over, a host is fenced only if its kernel has ignored three attempts. */
static void check_fence(const struct sent_request *r)
{
	const struct member_view *host = &w.members[A + r->name[0] - 'a'];
	require(w.status.master == A && d.has_fence && has_argument(r, "fence", "yes"));
	require(!host->stopped || host->exited);
	if (w.permit_wait[host->id] == 0)
		return;
	require(host->state == UNREACHABLE && !host->stopped);
	require(host->silent_knocks >= 3 && d.knocks[host->id] >= 3);
}

void check_request(const struct sent_request *r)
{
	uint64_t version = 0;
	bool found = vm_find(view, r->name, &kept, &version);
	if (found && strcmp(r->verb, "start") == 0)
		check_start(r);
	else if (found && strcmp(r->verb, "record") == 0)
		check_record(r, version);
	else if (found && strcmp(r->verb, "arm") == 0)
		check_arming();
	else if (strcmp(r->verb, "declare-dead") == 0)
		check_fence(r);
	else
		require(strcmp(r->verb, "back") == 0 && r->name[0] == '\0' && is_declared_dead(A));
}

/* Every member has to verify a fact, so an unchanged one is not published. */
void check_fact(struct bytes before, struct bytes after)
{
	require(before.size != after.size ||
	        (after.size > 0 && memcmp(before.data, after.data, after.size) != 0));
	require((after.data == NULL) == (after.size == 0));
}

/* ---- the hand ---- */

/* The hand gets the permit as it is, every armed machine, and none without `ha = restart`. */
void check_order(const struct ha_guard_effects *order)
{
	require(d.was_current);
	require(order->until.boot == w.permit.until.boot && order->watchdog == w.permit.watchdog);
	require(order->count == 0 || w.now.boot < order->until.boot);
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		bool listed = false;
		for (uint32_t i = 0; i < order->count; i++)
			listed = listed || vm_uuid_equal(&order->machines[i], &row->uuid);
		require(listed ? row->restart : row->node != A || !vm_armed(row));
	}
}

void check_guard(void)
{
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		if (row->node == A && vm_armed(row) && is_reported_running())
			require(d.wants_permits);
		if (!is_guarded(row))
			continue;
		require(hand_lists(row) && w.now.boot < d.hand.until);
		require(has_current_permit() && !w.permit.starts_wait);
	}
}

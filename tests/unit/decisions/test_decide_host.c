/*
 * One host under random commands and overlapping faults. The test plays the guests, the hand and
 * the master, and knows what the users want ("Which machines are started again" in the manual).
 */
#include "actions/vm/ha/vm_failover.h"
#include "tests/unit/decisions/fixtures/daemon.h"

#define GUESTS 3
#define ROUNDS 4

enum fault {
	NO_MASTER,
	NO_DAEMON,
	NO_HAND,
	NO_LIBVIRT,
	LEDGER_BEHIND,
	MAY_BE_COPY,
	DISK_FULL,
	REQUESTS_LOST,
	FAULTS
};

struct model {
	struct vm_row *row;
	bool should_run, runs, crashed, local;
	instant report_at, halt_at; /* 0: none is due */
};

static struct model models[GUESTS], *models_end, *starting;
static instant fault_from[FAULTS], fault_until[FAULTS];

static bool has(enum fault fault)
{
	return fault_from[fault] <= w.now.boot && w.now.boot < fault_until[fault];
}

static bool records(void)
{
	return w.status.level >= VM_WANTED_LEVEL;
}

/* ---- the guests and the hand ---- */

static void set_running(struct model *g, bool runs, bool crashed)
{
	g->runs = runs;
	g->crashed = crashed;
	g->halt_at = 0;
	g->report_at = w.now.boot + draw(0, 1) * SECOND;
}

static bool is_permitted(const struct model *g)
{
	return hand_lists(g->row) && w.now.boot < d.hand.until;
}

static void run_guest(struct model *g)
{
	if (g->runs && g->halt_at == 0 && hand_lists(g->row) && d.hand.until == w.now.boot) {
		g->halt_at = w.now.boot + draw(0, 9) * SECOND;
		require(records() || has(NO_DAEMON) || !d.was_current ||
		        vm_reported_interrupted(view, g->row));
	}
	if (g->halt_at == w.now.boot)
		set_running(g, false, false);
	if (g->report_at != 0 && g->report_at <= w.now.boot) {
		g->report_at = 0;
		guest(A, g->row, g->runs ? VM_RUNNING : VM_OFF)->failed = g->crashed;
		report(A);
	}
	require(!g->runs || !vm_armed(g->row) || g->halt_at != 0 || is_permitted(g));
}

/* ---- the master ---- */

static void record(struct model *g, bool running)
{
	if (records() && g->row->restart)
		g->row->wanted = running ? VM_WANTED_RUNNING : VM_WANTED_OFF;
	store(g->row);
}

static void finish_start(void)
{
	const char *reason = NULL;
	if (!starting->runs &&
	    ha_judge_start(d.ha, &w.now, starting->row, true, &reason) == HA_START_ALLOWED)
		set_running(starting, true, false);
	starting = NULL;
	end_operations();
}

static void serve(struct model *g)
{
	const struct sent_request *state = requested("record", g->row);
	require(state == NULL || has_argument(state, "state", g->should_run ? "running" : "off"));
	require(g->should_run || !requested("start", g->row));
	require(g != starting || !requested("start", g->row));
	if (has(NO_MASTER) || has(REQUESTS_LOST) || g == starting)
		return;
	if (state != NULL)
		record(g, g->should_run);
	if (requested("arm", g->row)) {
		g->row->armed = !g->local && is_guarded(g->row) ? A : 0;
		store(g->row);
	}
	if (requested("start", g->row) && starting == NULL) {
		starting = g;
		store_operation(operation("start", g->row));
	}
}

/* ---- time ---- */

static void apply_faults(void)
{
	enum inventory_state libvirt = has(NO_LIBVIRT) ? INVENTORY_STUCK : INVENTORY_SEEN;
	w.renews[A] = !has(NO_MASTER);
	w.status.master = has(NO_MASTER) ? 0 : B;
	w.permit.known = !has(LEDGER_BEHIND);
	w.permit.starts_wait = has(MAY_BE_COPY);
	w.status.write_failed = has(DISK_FULL);
	d.refusal = has(NO_HAND) ? "no hand" : NULL;
	if (libvirt != hosts[A].libvirt.state)
		set_libvirt(A, libvirt);
	if (w.now.boot == fault_until[NO_DAEMON])
		restart_daemon();
}

static void live(int seconds)
{
	for (int i = 0; i < seconds; i++) {
		apply_faults();
		for (struct model *g = models; g < models_end; g++)
			run_guest(g);
		if (has(NO_DAEMON)) {
			advance(SECOND);
			continue;
		}
		pass(1);
		bool ends = starting != NULL;
		for (struct model *g = models; g < models_end; g++)
			serve(g);
		if (ends)
			finish_start();
	}
}

/* ---- a round ---- */

static void give_command(struct model *g)
{
	if (one_in(5)) {
		g->row->restart = !g->row->restart;
		g->row->armed = 0;
		g->row->wanted = VM_WANTED_UNKNOWN;
		store(g->row);
	} else if (one_in(4)) {
		g->local = !g->local;
		equip(g->row, g->local ? DISK("/local/disk") : DISK("/vms/disk"));
		g->report_at = w.now.boot;
	} else if (one_in(2)) {
		g->should_run = !g->should_run;
		set_running(g, g->should_run, false);
		if (one_in(2)) /* Otherwise it was virsh or the guest. */
			record(g, g->should_run);
	}
}

/* Returns the seconds until all of them are over. */
static int draw_faults(int longest)
{
	for (enum fault fault = 0; fault < FAULTS; fault++) {
		fault_from[fault] = w.now.boot + draw(0, longest / 2) * SECOND;
		fault_until[fault] =
		    one_in(3) ? fault_from[fault] + draw(1, longest / 2) * SECOND : 0;
	}
	return longest;
}

/* Without faults, the users get what they want, and the host comes to rest. */
static void settle(void)
{
	bool any_ha = false;
	live(EVENTUALLY);
	for (struct model *g = models; g < models_end; g++) {
		bool can_move = g->row->restart && !g->local;
		require(g->runs == g->should_run);
		require(vm_armed(g->row) == can_move && hand_lists(g->row) == can_move);
		require(!vm_reported_interrupted(view, g->row));
		require(!vm_status_is_down(status_of(g->row)));
		if (g->row->restart && records())
			require(g->row->wanted == (g->runs ? VM_WANTED_RUNNING : VM_WANTED_OFF));
		any_ha = any_ha || g->row->restart;
	}
	pass(15);
	require(d.request_count == 0 && d.save_count == 0 && d.order_count <= 3 && !d.rechecks);
	require(d.wants_permits == any_ha && ha_guard_idle(d.ha) == !any_ha);
}

static void begin(void)
{
	new_world();
	w.status.level = one_in(3) ? VM_WANTED_LEVEL - 1 : WIRE_VERSION_MAX;
	memset(fault_until, 0, sizeof fault_until);
	starting = NULL;
	models_end = models + draw(1, GUESTS);
	for (struct model *g = models; g < models_end; g++) {
		const char name[] = {'m', (char)('0' + (g - models)), '\0'};
		*g = (struct model){machine(name, A), .should_run = !one_in(4)};
		g->row->armed = 0;
		g->row->wanted = VM_WANTED_UNKNOWN;
		store(g->row);
		set_running(g, g->should_run, false);
	}
	start_daemon((struct ha_settings){0});
	settle();
}

static void only_users_and_guests_decide_which_machines_run(void **state)
{
	FOR_SEEDS(60)
	{
		begin();
		for (int round = 0; round < ROUNDS; round++) {
			fault_from[REQUESTS_LOST] = w.now.boot;
			fault_until[REQUESTS_LOST] = w.now.boot + draw(0, SOON) * SECOND;
			for (struct model *g = models; g < models_end; g++)
				give_command(g);
			settle();
			int length = draw_faults(120), crash_at = draw(0, length);
			live(crash_at);
			for (struct model *g = models; g < models_end; g++) {
				if (g->runs && g->row->restart && one_in(3))
					set_running(g, false, true);
			}
			live(length - crash_at);
			settle();
		}
	}
}

/* "essaimd may be away for 20 seconds", and so may the master or the hand. */
static void a_short_disturbance_stops_no_machine(void **state)
{
	FOR_SEEDS(30)
	{
		begin();
		live(draw(0, 5));
		for (int left = draw_faults(20) + EVENTUALLY; left > 0; left--) {
			live(1);
			for (struct model *g = models; g < models_end; g++)
				require(g->runs == g->should_run);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_users_and_guests_decide_which_machines_run),
	    cmocka_unit_test(a_short_disturbance_stops_no_machine),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

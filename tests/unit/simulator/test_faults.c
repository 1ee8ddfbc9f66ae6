/*
 * A fault does what its name says, and nothing of it is left when it ends: a simulator whose faults do nothing
 * would find everything in order. (What people do is counted by the situations of a sweep.)
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "simulator/world/world.h"

#define NODES 5

static struct world *founded(void)
{
	struct world *w = world_create(&(struct world_settings){.nodes = NODES, .seed = 1, .exact_clocks = true});
	for (uint32_t i = 0; i < NODES; i++)
		machine_start(w, &w->machines[i]);
	world_run(w, SECOND);
	return w;
}

/* One fault of that kind at node 1, which ends with `ends`. */
static void befall(struct world *w, enum fault_kind kind, uint64_t group, int64_t strength, bool ends)
{
	static struct fault fault;
	if (!ends)
		fault = (struct fault){.end = w->now + SECOND, .kind = kind, .node = 1, .group = group,
		                       .strength = strength};
	w->faults.list = &fault;
	w->faults.count = 1;
	faults_due(w, ends);
}

static void finish(struct world *w)
{
	w->faults.list = NULL;
	w->faults.count = 0;
	world_destroy(w);
}

static uint32_t cut(struct world *w, uint32_t from, uint32_t to)
{
	return network_link(&w->network, from, to)->cut;
}

/* ---- links ---- */

/* Which links each kind cuts, as rows "from", of the nodes "to"; nodes 0 and 1 are the group. */
static void each_partition_cuts_its_links_and_mends_them(void **state)
{
	static const struct {
		enum fault_kind kind;
		int64_t strength;
		uint32_t cuts[NODES];
	} cases[] = {
		{FAULT_PARTITION, 0, {0x1c, 0x1c, 0x03, 0x03, 0x03}},
		{FAULT_ONE_WAY, 0, {0x1c, 0x1c, 0, 0, 0}},
		{FAULT_ISOLATE, 0, {0x02, 0x1d, 0x02, 0x02, 0x02}},
		{FAULT_HALF_DEAF, 0, {0, 0x1d, 0, 0, 0}},
		{FAULT_HALF_DEAF, 1, {0x02, 0, 0x02, 0x02, 0x02}},
		{FAULT_BRIDGE, 0, {0x1c, 0, 0x01, 0x01, 0x01}},
	};
	struct world *w = founded();
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		befall(w, cases[i].kind, 0x3, cases[i].strength, false);
		for (uint32_t from = 0; from < NODES; from++)
			for (uint32_t to = 0; to < NODES; to++)
				assert_int_equal(cut(w, from, to), cases[i].cuts[from] >> to & 1);
		befall(w, cases[i].kind, 0x3, cases[i].strength, true);
		assert_int_equal(w->network.cuts, 0);
	}
	finish(w);
}

static void a_chain_leaves_two_neighbours_and_its_ends_one(void **state)
{
	struct world *w = founded();
	uint32_t ends = 0;
	befall(w, FAULT_CHAIN, 77, 0, false);
	for (uint32_t from = 0; from < NODES; from++) {
		uint32_t reached = 0;
		for (uint32_t to = 0; to < NODES; to++)
			reached += from != to && !cut(w, from, to);
		assert_in_range(reached, 1, 2);
		ends += reached == 1;
	}
	assert_int_equal(ends, 2);
	finish(w);
}

static void clogs_and_black_holes_lie_on_the_links_of_one_node(void **state)
{
	struct world *w = founded();
	befall(w, FAULT_CLOG, 0, 0, false);
	assert_int_equal(network_link(&w->network, 1, 2)->clogged_until, w->now + SECOND);
	assert_int_equal(network_link(&w->network, 2, 1)->clogged_until, 0);
	befall(w, FAULT_BLACK_HOLE, 0, 700, false);
	assert_int_equal(network_link(&w->network, 1, 2)->size_limit, 700);
	assert_int_equal(network_link(&w->network, 2, 1)->size_limit, 700);
	assert_int_equal(network_link(&w->network, 2, 3)->size_limit, 0);
	befall(w, FAULT_BLACK_HOLE, 0, 700, true);
	assert_int_equal(network_link(&w->network, 1, 2)->size_limit, 0);
	finish(w);
}

static void the_weather_is_bad_and_fair_again(void **state)
{
	struct world *w = founded();
	const struct weather *now = &w->network.weather, fair = network_fair();
	befall(w, FAULT_LOSS, 0, 300000, false);
	assert_int_equal(now->loss_ppm, 300000);
	befall(w, FAULT_LOSS, 0, 300000, true);
	assert_int_equal(now->loss_ppm, fair.loss_ppm);
	befall(w, FAULT_DUPLICATE, 0, 300000, false);
	assert_int_equal(now->duplicate_ppm, 300000);
	befall(w, FAULT_DUPLICATE, 0, 300000, true);
	assert_int_equal(now->duplicate_ppm, fair.duplicate_ppm);
	befall(w, FAULT_REORDER, 0, 300000, false);
	assert_int_equal(now->reorder_ppm, 300000);
	befall(w, FAULT_REORDER, 0, 300000, true);
	assert_int_equal(now->reorder_ppm, fair.reorder_ppm);
	befall(w, FAULT_DELAY, 0, 300 * MILLISECOND, false);
	assert_int_equal(now->jitter, 300 * MILLISECOND);
	befall(w, FAULT_DELAY, 0, 300 * MILLISECOND, true);
	assert_int_equal(now->jitter, fair.jitter);
	uint64_t kinds = MESSAGE_ENGINE, always = ((uint64_t)1 << 32) / kinds + 1;
	befall(w, FAULT_FILTER, always * kinds + MESSAGE_ACK - 1, 0, false);
	assert_int_equal(now->filter, MESSAGE_ACK);
	assert_int_equal(now->filter_ppm, 1000000);
	befall(w, FAULT_FILTER, 0, 0, true);
	assert_int_equal(now->filter, MESSAGE_NONE);
	finish(w);
}

/* ---- machines, clocks, disks ---- */

static void each_machine_fault_takes_the_process_and_gives_it_back(void **state)
{
	static const struct {
		enum fault_kind kind;
		enum machine_state then;
		bool silent, restarted;
	} cases[] = {
		{FAULT_CRASH, MACHINE_DOWN, true, true},
		{FAULT_KILL, MACHINE_DEAD, false, true},
		{FAULT_PAUSE, MACHINE_PAUSED, false, false},
		{FAULT_SUSPEND, MACHINE_PAUSED, true, false},
	};
	struct world *w = founded();
	const struct machine *m = &w->machines[1];
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		uint32_t life = m->life;
		befall(w, cases[i].kind, 0, 0, false);
		assert_int_equal(m->state, cases[i].then);
		assert_int_equal(machine_silent(m), cases[i].silent);
		befall(w, cases[i].kind, 0, 0, true);
		assert_int_equal(m->state, MACHINE_UP);
		assert_int_equal(m->life - life, cases[i].restarted);
	}
	finish(w);
}

static void half_of_the_blows_fall_between_two_effects(void **state)
{
	struct world *w = founded();
	const struct machine *m = &w->machines[1];
	befall(w, FAULT_CRASH, 0, 1, false);
	assert_int_equal(m->state, MACHINE_UP);
	assert_int_equal(m->fuse, FUSE_CRASH);
	finish(w);
}

static void a_sleeping_host_counts_boottime_only(void **state)
{
	struct world *w = founded();
	const struct machine *m = &w->machines[1];
	struct now before = machine_now(w, m);
	befall(w, FAULT_SUSPEND, 0, 0, false);
	world_run(w, w->now + SECOND);
	struct now after = machine_now(w, m);
	assert_int_equal(after.boot - before.boot, SECOND);
	assert_int_equal(after.raw, before.raw);
	finish(w);
}

static void clocks_drift_slew_and_step_each_apart(void **state)
{
	struct world *w = founded();
	const struct machine *m = &w->machines[1];
	befall(w, FAULT_DRIFT, CLOCK_OF_RAW, 9000, false);
	assert_int_equal(m->clocks[CLOCK_OF_RAW].ppm, 9000);
	assert_int_equal(m->clocks[CLOCK_OF_BOOT].ppm, 0);
	befall(w, FAULT_SLEW, 0, 80000, false);
	assert_int_equal(m->clocks[CLOCK_OF_BOOT].ppm, 89000);
	assert_int_equal(m->clocks[CLOCK_OF_RAW].ppm, 9000);
	befall(w, FAULT_SLEW, 0, 80000, true);
	assert_int_equal(m->clocks[CLOCK_OF_BOOT].ppm, 9000);
	struct now before = machine_now(w, m);
	befall(w, FAULT_WALL_STEP, 0, 3600 * SECOND, false);
	struct now after = machine_now(w, m);
	assert_int_equal(after.wall - before.wall, 3600 * SECOND);
	assert_int_equal(after.boot, before.boot);
	finish(w);
}

static void disks_stall_fail_and_fill(void **state)
{
	static const struct {
		enum fault_kind kind;
		enum disk_mood mood;
	} cases[] = {{FAULT_DISK_STALL, DISK_STALLED}, {FAULT_DISK_FAIL, DISK_FAILING}, {FAULT_DISK_FULL, DISK_FULL}};
	struct world *w = founded();
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		befall(w, cases[i].kind, 0, 100, false);
		assert_int_equal(w->machines[1].disk.mood, cases[i].mood);
		befall(w, cases[i].kind, 0, 100, true);
		assert_int_equal(w->machines[1].disk.mood, DISK_WELL);
	}
	finish(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_partition_cuts_its_links_and_mends_them),
		cmocka_unit_test(a_chain_leaves_two_neighbours_and_its_ends_one),
		cmocka_unit_test(clogs_and_black_holes_lie_on_the_links_of_one_node),
		cmocka_unit_test(the_weather_is_bad_and_fair_again),
		cmocka_unit_test(each_machine_fault_takes_the_process_and_gives_it_back),
		cmocka_unit_test(half_of_the_blows_fall_between_two_effects),
		cmocka_unit_test(a_sleeping_host_counts_boottime_only),
		cmocka_unit_test(clocks_drift_slew_and_step_each_apart),
		cmocka_unit_test(disks_stall_fail_and_fill),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

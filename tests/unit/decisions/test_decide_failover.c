/* Fail-overs and their forecast, with random machines and hosts that have random defects. */
#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/vm_failover.h"
#include "tests/unit/decisions/fixtures/daemon.h"

#define MACHINES 4
#define MACHINE_MIB 100

enum defect { SOUND, EVACUATED, NO_LIBVIRT, CANNOT_WRITE, NO_STORAGE, REFUSES, HAS_NOT_CHECKED };

/* The manual's `ha_status` for a machine whose only other host has that defect. */
static const enum vm_status statuses[] = {
    VM_STATUS_NO_MEMORY,  VM_STATUS_NO_HOST,      VM_STATUS_NO_HOST,  VM_STATUS_NO_HOST,
    VM_STATUS_NO_STORAGE, VM_STATUS_NOT_ACCEPTED, VM_STATUS_UNCHECKED};

static struct vm_row *rows[MACHINES];
static int count;
static enum defect defects[NODES];
static int room[NODES]; /* in machines */

static void begin(node_id home)
{
	new_world();
	count = draw(1, MACHINES);
	for (int i = 0; i < count; i++) {
		rows[i] = machine((char[]){'m', (char)('0' + i), '\0'}, home);
		guest(home, rows[i], VM_RUNNING);
	}
	start_daemon((struct ha_settings){0});
}

static void draw_host(node_id node)
{
	static const uint8_t lacking = ABILITY_OPERATE | ABILITY_TAKE_OVER;
	uint8_t verdicts[MACHINES][VM_ANSWER_SIZE];
	enum defect defect = defects[node] = one_in(2) ? SOUND : draw(EVACUATED, HAS_NOT_CHECKED);
	room[node] = draw(0, MACHINES);
	set_memory(node, (uint64_t)room[node] * MACHINE_MIB + MACHINE_MIB / 2);
	store_host((struct host_row){node, .evacuated = defect == EVACUATED});
	set_libvirt(node, defect == NO_LIBVIRT ? INVENTORY_STUCK : INVENTORY_SEEN);
	set_folder(node, defect == NO_STORAGE ? INVENTORY_NONE : INVENTORY_SEEN);
	set_fact(node, FACT_KEY_UNABLE,
	         defect == CANNOT_WRITE ? (struct bytes){&lacking, 1} : (struct bytes){0});
	if (node == A)
		w.status.write_failed = defect == CANNOT_WRITE;
	for (int i = 0; i < count; i++) {
		const struct vm_answer verdict = {
		    rows[i]->uuid, defect == REFUSES ? VM_STATUS_NOT_ACCEPTED : VM_STATUS_PROTECTED,
		    vm_digest(rows[i]->definition) + (defect == HAS_NOT_CHECKED)};
		vm_answer_encode(&verdict, verdicts[i]);
	}
	set_fact(node, FACT_KEY_VM_ACCEPTS,
	         (struct bytes){(uint8_t *)verdicts, (size_t)count * VM_ANSWER_SIZE});
}

/* ---- the forecast ---- */

static void check_forecast(bool has_majority)
{
	bool all_protected = true;
	for (int i = 0; i < count; i++) {
		struct vm_answer answer = published(FACT_KEY_VM_STATUS, rows[i]);
		if (!vm_armed(rows[i]) || d.refusal != NULL) {
			require(answer.status == VM_STATUS_NOT_ARMED);
		} else if (!has_majority) {
			require(answer.status == VM_STATUS_NO_MAJORITY);
		} else if (answer.status == VM_STATUS_PROTECTED) {
			require(answer.value == B || answer.value == C);
			require(defects[answer.value] == SOUND && --room[answer.value] >= 0);
		} else {
			require(answer.status == statuses[defects[B]] ||
			        answer.status == statuses[defects[C]]);
			all_protected = false;
		}
	}
	for (node_id node = B; node <= C; node++)
		require(all_protected || defects[node] != SOUND || room[node] == 0);
}

static void a_machine_is_protected_exactly_if_a_sound_host_has_room_for_it(void **state)
{
	static const uint8_t vote = ABILITY_VOTE;
	FOR_SEEDS(40)
	{
		begin(A);
		w.members[C].voter = false;
		w.members[WITNESS].voter = true;
		for (int change = 0; change < 5; change++) {
			bool silent = one_in(10), rolled_back = one_in(10);
			w.members[WITNESS].state = silent ? UNREACHABLE : REACHABLE;
			set_fact(WITNESS, FACT_KEY_UNABLE, (struct bytes){&vote, rolled_back});
			d.refusal = one_in(10) ? "no hand" : NULL;
			rows[0]->armed = one_in(5) ? 0 : A;
			store(rows[0]);
			draw_host(B);
			draw_host(C);
			pass(SOON);
			check_forecast(!silent && !rolled_back);
		}
	}
}

/* ---- the master ---- */

static bool is_able(node_id node)
{
	return w.renews[node] && (defects[node] == SOUND || defects[node] >= REFUSES);
}

/* No start succeeds here, so every able host gets its turn. */
static void check_attempts(const struct vm_row *row)
{
	int tried[NODES] = {0};
	for (const struct sent_request *r = requests; r < requests + d.request_count; r++)
		tried[r->on] += strcmp(r->name, row->name) == 0;
	require((tried[A] > 0) == is_able(A) && (tried[C] > 0) == is_able(C));
	require(tried[A] + tried[C] <= EVENTUALLY / 2);
	if (tried[A] + tried[C] > 0)
		require(status_of(row) == VM_STATUS_START_FAILS);
	else
		require(status_of(row) == VM_STATUS_NO_TARGET);
}

static void draw_settings(struct vm_row *row)
{
	row->restart = !one_in(8);
	row->autostart = one_in(2);
	row->node = one_in(8) ? GONE : B;
	row->armed = one_in(4) ? 0 : row->node;
	row->wanted = one_in(6) ? VM_WANTED_OFF : VM_WANTED_RUNNING;
	row->order = (uint32_t)draw(0, 2);
	store(row);
}

static void with_a_proof_the_master_tries_every_able_host_and_no_other(void **state)
{
	FOR_SEEDS(80)
	{
		begin(B);
		bool declared = one_in(3), expired = !one_in(3);
		w.status.master = one_in(8) ? C : A;
		w.members[B].state = UNREACHABLE;
		w.permit_wait[B] = w.permit_wait[GONE] = expired ? 0 : draw(1, 40) * SECOND / 4;
		w.renews[C] = !one_in(5);
		store_host((struct host_row){B, .dead = declared});
		draw_host(A);
		draw_host(C);
		for (int i = 0; i < count; i++)
			draw_settings(rows[i]);
		pass(EVENTUALLY);
		for (int i = 0; i < count; i++) {
			const struct vm_row *row = rows[i];
			if (w.status.master != A || !row->restart || row->wanted == VM_WANTED_OFF)
				require(status_of(row) == VM_STATUS_UNKNOWN);
			else if (row->node == GONE || (!declared && !vm_armed(row)))
				require(status_of(row) == VM_STATUS_NEEDS_PROOF);
			else if (declared || expired)
				check_attempts(row);
			else
				require(status_of(row) == VM_STATUS_PERMIT_WAIT);
		}
	}
}

static void lose_host(void)
{
	w.status.master = A;
	w.members[B].state = UNREACHABLE;
	w.permit_wait[B] = 0;
}

static void machines_that_fit_are_started_at_once_and_overfill_no_host(void **state)
{
	FOR_SEEDS(20)
	{
		begin(B);
		room[A] = draw(0, count);
		room[C] = count - room[A];
		set_memory(A, (uint64_t)room[A] * MACHINE_MIB + 1);
		set_memory(C, (uint64_t)room[C] * MACHINE_MIB + 1);
		lose_host();
		pass(1);
		for (int i = 0; i < count; i++) {
			const struct sent_request *start = requested("start", rows[i]);
			require(start != NULL && --room[start->on] >= 0);
		}
	}
}

/* ---- the start order ---- */

static bool precedes(const struct vm_row *one, const struct vm_row *other)
{
	return one->order != 0 && (other->order == 0 || one->order < other->order);
}

static void begin_start(struct vm_row *row, const struct sent_request *start)
{
	if (start->on != 0)
		row->node = row->armed = start->on;
	store(row);
	store_operation(operation("start", row));
}

/* The machines whose turn it is are requested together, and no other until they run. */
static void start_next_order(bool runs[MACHINES])
{
	bool due[MACHINES] = {false};
	await("start", NULL, 2);
	for (int i = 0; i < count; i++) {
		due[i] = !runs[i];
		for (int k = 0; k < count; k++)
			due[i] = due[i] && (runs[k] || !precedes(rows[k], rows[i]));
		require(due[i] == (requested("start", rows[i]) != NULL));
		if (due[i])
			begin_start(rows[i], requested("start", rows[i]));
	}
	require(await("start", NULL, draw(1, 20)) == NULL);
	end_operations();
	for (int i = 0; i < count; i++) {
		runs[i] = runs[i] || due[i];
		if (due[i])
			guest(rows[i]->node, rows[i], VM_RUNNING);
	}
}

static void machines_start_in_their_order_after_a_boot_a_crash_or_a_failover(void **state)
{
	FOR_SEEDS(40)
	{
		bool runs[MACHINES] = {false}, fails_over = one_in(2);
		bool boots = !fails_over && one_in(2);
		begin(fails_over ? B : A);
		for (int i = 0; i < count; i++) {
			rows[i]->order = (uint32_t)draw(0, 3);
			rows[i]->restart = !boots;
			rows[i]->autostart = boots;
			store(rows[i]);
			guest(A, rows[i], VM_OFF);
		}
		if (fails_over)
			lose_host();
		start_daemon((struct ha_settings){.boot = boots ? "1" : NULL});
		for (int i = 0; i <= count; i++)
			start_next_order(runs);
		require(d.boot == HA_BOOT_DONE);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_machine_is_protected_exactly_if_a_sound_host_has_room_for_it),
	    cmocka_unit_test(with_a_proof_the_master_tries_every_able_host_and_no_other),
	    cmocka_unit_test(machines_that_fit_are_started_at_once_and_overfill_no_host),
	    cmocka_unit_test(machines_start_in_their_order_after_a_boot_a_crash_or_a_failover),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A host's part of `ha = restart`: permits, the hand's list, arming, and why a machine is off. */
#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/migration/migration.h"
#include "tests/unit/decisions/fixtures/daemon.h"

static struct vm_row *web;

static void begin(node_id node, node_id armed, enum vm_state state)
{
	new_world();
	web = machine("web", node);
	web->armed = armed;
	store(web);
	guest(node, web, state);
	start_daemon((struct ha_settings){0});
}

static void begin_running(void)
{
	begin(A, A, VM_RUNNING);
	pass(11);
}

static void want(enum vm_wanted wanted)
{
	web->wanted = wanted;
	store(web);
}

static void make_local(void)
{
	equip(web, DISK("/local/web"));
	guest(A, web, VM_RUNNING);
}

static void migrate(node_id from, node_id to, bool active)
{
	struct operation_row *migration = operation("migrate", web);
	migration->targets[MIGRATION_SOURCE] = from;
	migration->targets[MIGRATION_TARGET] = to;
	if (active)
		memo_set(migration->memo, MIGRATION_ACTIVE, "yes");
	store_operation(migration);
}

/* ---- arming ---- */

static void a_row_with_the_old_key_is_guarded_but_not_changed(void **state)
{
	begin(A, 0, VM_RUNNING);
	w.members[GONE].successor = A;
	web->node = GONE;
	store(web);
	assert_null(await("arm", web, EVENTUALLY));
	assert_true(is_guarded(web));
}

static void a_refusal_of_the_hand_is_recorded_once(void **state)
{
	begin(A, 0, VM_RUNNING);
	d.refusal = "no watchdog";
	pass(EVENTUALLY);
	assert_true(requested("arm", web) && d.request_count == 1);
	const char *reason = NULL;
	assert_false(ha_guards(d.ha, &w.now, &web->uuid, &reason));
	assert_string_equal(reason, d.refusal);
}

static void an_armed_machine_is_disarmed_if_the_hand_stays_away(void **state)
{
	FOR_VARIANTS("away restarted hangs no-master")
	{
		begin_running();
		d.hand_is_silent = is("hangs");
		w.renews[A] = !is("no-master");
		d.refusal = is("away restarted") ? "no hand" : NULL;
		if (d.refusal != NULL)
			ha_guard_answered(d.ha, false, d.refusal);
		assert_null(await("arm", web, 2));
		d.refusal = is("away") ? d.refusal : NULL;
		assert_only_in("away hangs", await("arm", web, EVENTUALLY));
		assert_only_in("restarted", is_guarded(web));
	}
}

static void a_machine_that_arrives_at_a_host_without_a_watchdog_is_disarmed_at_once(void **state)
{
	FOR_VARIANTS("right old-level no-reason runs migrates no-operation stop unarmed guarded")
	{
		begin(A, is("unarmed") ? 0 : A, is("runs") ? VM_RUNNING : VM_OFF);
		w.status.level = is("old-level") ? VM_WANTED_LEVEL - 1 : WIRE_VERSION_MAX;
		d.refusal = is("no-reason") ? "" : "no watchdog";
		if (is("migrates"))
			migrate(B, A, false);
		else if (!is("no-operation"))
			store_operation(operation(is("stop") ? "stop" : "start", web));
		if (is("guarded"))
			d.refusal = NULL;
		assert_only_in("right", has_argument(await("arm", web, SOON), "arriving", "yes"));
	}
}

static void a_machine_that_cannot_move_runs_without_a_permit_once_no_arming_is_open(void **state)
{
	FOR_VARIANTS("right arming-open armed no-later-permit")
	{
		begin(A, is("armed") ? A : 0, VM_RUNNING);
		make_local();
		store_operation(operation(is("arming-open") ? "arm" : "set", NULL));
		w.renews[A] = !is("no-later-permit");
		pass(EVENTUALLY);
		assert_only_in("right", !hand_lists(web));
		assert_only_in("armed", is_guarded(web));
	}
}

/* ---- why a machine is off ---- */

/* QEMU cannot end while its I/O is frozen. */
static void a_slow_halt_by_the_hand_is_no_power_off(void **state)
{
	FOR_VARIANTS("slow never-halted")
	{
		begin_running();
		w.renews[A] = false;
		pass(31);
		w.renews[A] = true;
		pass(is("slow") ? 60 : 640);
		guest(A, web, VM_OFF);
		pass(SOON);
		assert_only_in("slow", requested("start", web));
		assert_only_in("never-halted", requested("record", web));
	}
}

static void a_shorter_permit_is_saved_before_the_hand_answers(void **state)
{
	begin_running();
	w.renews[A] = false;
	d.hand_is_silent = true;
	w.permit.until = deadline_in(&w.now, 10 * SECOND);
	pass(1);
	assert_int_equal(d.saved.until, w.permit.until.boot);
}

static void only_a_guest_that_ends_in_order_is_recorded_as_off(void **state)
{
	FOR_VARIANTS("in-order crash other-crashes restarted paused shutdown no-libvirt")
	{
		begin_running();
		guest(A, web, is("no-libvirt") ? VM_RUNNING : VM_OFF)->failed = is("crash");
		guest(A, &(struct vm_row){.name = "other", .definition = web->definition}, VM_OFF)
		    ->failed = is("other-crashes");
		set_libvirt(A, is("no-libvirt") ? INVENTORY_STUCK : INVENTORY_SEEN);
		if (is("restarted paused"))
			store_operation(operation(is("paused") ? "pause" : "start", web));
		if (is("shutdown"))
			shut_host_down();
		assert_only_in("in-order other-crashes", await("record", web, 2));
		end_operations();
		pass(SOON);
		assert_only_in("in-order other-crashes paused", requested("record", web));
		assert_only_in("crash restarted", requested("start", web));
	}
}

static void an_old_report_does_not_undo_a_users_command(void **state)
{
	FOR_VARIANTS("stop start")
	{
		begin(A, A, is("stop") ? VM_RUNNING : VM_OFF);
		want(is("stop") ? VM_WANTED_RUNNING : VM_WANTED_OFF);
		pass(SOON);
		want(is("stop") ? VM_WANTED_OFF : VM_WANTED_RUNNING);
		store_operation(operation("set", web));
		pass(EVENTUALLY);
		assert_true(d.request_count == 0 && d.rechecks);
		end_operations();
		pass(2);
		assert_int_equal(d.request_count, 0);
		assert_non_null(await(is("stop") ? "record" : "start", web, SOON));
	}
}

static void without_a_permit_the_hand_can_only_be_released(void **state)
{
	begin_running();
	w.renews[A] = false;
	pass(EVENTUALLY);
	machine("db", A);
	pass(SOON);
	web->restart = false;
	store(web);
	store_row(REGISTRY_MACHINE, text_bytes("db"), (struct bytes){0});
	pass(1);
	assert_int_equal(d.hand.count, 0);
}

static void the_saved_permit_stays_overdue_until_every_machine_runs_again(void **state)
{
	begin_running();
	struct vm_row *db = machine("db", A);
	guest(A, db, VM_RUNNING);
	pass(1);
	guest(A, web, VM_OFF)->failed = true;
	report(A);
	pass(31);
	assert_true(ha_ran(d.ha)->until < w.now.boot);
	guest(A, web, VM_RUNNING);
	pass(SOON);
	assert_true(ha_ran(d.ha)->until > w.now.boot);
}

static void a_machine_without_a_record_gets_time_to_be_seen_running(void **state)
{
	FOR_VARIANTS("off running")
	{
		begin(A, A, is("off") ? VM_OFF : VM_RUNNING);
		want(VM_WANTED_UNKNOWN);
		assert_only_in("running", await("record", web, 3));
		assert_non_null(await("record", web, EVENTUALLY));
	}
}

/* ---- a new daemon ---- */

static void a_new_daemon_leaves_the_hand_alone_until_its_ledger_is_current(void **state)
{
	begin_running();
	restart_daemon();
	w.permit.known = web->restart = false;
	store(web);
	pass(SOON);
	assert_true(hand_lists(web) && d.saved.count == 1);
	w.permit.known = true;
	pass(SOON);
	assert_false(hand_lists(web) || d.wants_permits);
}

static void a_new_daemon_tells_from_the_saved_permit_why_a_machine_is_off(void **state)
{
	FOR_VARIANTS("permitted expired")
	{
		begin_running();
		guest(A, web, VM_OFF);
		advance(is("expired") ? 3 * PERMIT_LASTS : 0);
		restart_daemon();
		pass(SOON);
		assert_only_in("permitted", requested("record", web));
		assert_only_in("expired", requested("start", web));
	}
}

/* ---- machines of other hosts ---- */

static void a_machine_that_leaves_is_not_guarded_until_it_comes_back(void **state)
{
	FOR_SEEDS(10)
	{
		begin_running();
		for (int move = 0; move < 8; move++) {
			web->node = one_in(2) ? A : B;
			web->armed = one_in(2) ? A : B;
			store(web);
			pass(draw(1, SOON));
			require(hand_lists(web) == (web->node == A) &&
			        is_guarded(web) == hand_lists(web));
			require(d.wants_permits);
		}
	}
}

static void both_hosts_guard_a_migrating_machine(void **state)
{
	FOR_VARIANTS("arrives in-transit has-left other-hosts unarmed")
	{
		begin(B, is("unarmed") ? 0 : B, VM_RUNNING);
		w.status.level = VM_WANTED_LEVEL - 1;
		want(VM_WANTED_UNKNOWN);
		pass(SOON);
		if (is("has-left"))
			migrate(A, B, false);
		else
			migrate(B, is("other-hosts") ? C : A, is("in-transit"));
		pass(1);
		assert_only_in("arrives in-transit has-left", is_guarded(web));
		assert_only_in("in-transit", vm_fact_of(view, A, FACT_KEY_VM_STOPPED).size > 0);
		end_operations();
		pass(1);
		assert_false(hand_lists(web) || d.wants_permits);
	}
}

static void after_a_boot_every_unrecorded_machine_counts_as_interrupted(void **state)
{
	begin(A, A, VM_OFF);
	want(VM_WANTED_UNKNOWN);
	start_daemon((struct ha_settings){.boot = "1"});
	pass(SOON);
	assert_true(vm_reported_interrupted(view, web));
	guest(A, web, VM_RUNNING);
	pass(SOON);
	assert_false(vm_reported_interrupted(view, web));
}

/* ---- effects and libvirt's hook ---- */

static void only_rows_that_matter_wake_the_guard(void **state)
{
	begin(B, B, VM_RUNNING);
	pass(1);
	store_host((struct host_row){.node = C, .evacuated = true});
	assert_false(d.woken);
	store_audit(audit("migrate", "web", "b"));
	assert_false(d.woken);
	store_operation(operation("stop", web));
	assert_false(d.woken);
	end_operations();
	assert_false(d.woken);
	assert_false(ha_effect(d.ha, &(struct effect){.kind = EFFECT_ROW}));
	assert_false(ha_effect(
	    d.ha, &(struct effect){.kind = EFFECT_TRACE, .row = {.key = text_bytes("mweb")}}));
	assert_true(ha_guard_idle(d.ha));
	assert_true(ha_effect(d.ha, &(struct effect){.kind = EFFECT_PERMIT}));
	assert_true(ha_effect(d.ha, &(struct effect){.kind = EFFECT_ROWS}));
	assert_false(ha_effect(d.ha, &(struct effect){.kind = EFFECT_TRACE}));
	assert_false(ha_guard_idle(d.ha));
	begin_running();
	store_operation(operation("stop", web));
	assert_true(d.woken);
	store_audit(audit("stop", "web", "a"));
	assert_false(d.woken);
	assert_false(ha_effect(
	    d.ha, &(struct effect){.kind = EFFECT_TRACE, .row = {.key = text_bytes("o")}}));
}

static void the_end_of_a_migration_is_noticed_among_other_machines(void **state)
{
	FOR_VARIANTS("migration other-operation")
	{
		begin(B, B, VM_RUNNING);
		machine("db", A);
		if (is("migration"))
			migrate(B, A, true);
		else
			store_operation(operation("set", web));
		pass(1);
		assert_int_equal(d.hand.count, is("migration") ? 2 : 1);
		end_operations();
		pass(1);
		assert_int_equal(d.hand.count, 1);
	}
}

static enum ha_start expected_start(void)
{
	if (is("unguarded ordered-unguarded"))
		return HA_START_UNGUARDED;
	if (is("ordered ordered-elsewhere"))
		return HA_START_ALLOWED;
	if (is("elsewhere"))
		return HA_START_PLACED_ELSEWHERE;
	return is("no-master") ? HA_START_NO_MASTER : HA_START_ASK_MASTER;
}

static void the_hook_lets_an_armed_machine_start_only_under_guard(void **state)
{
	FOR_VARIANTS("right unguarded ordered ordered-unguarded elsewhere ordered-elsewhere "
	             "no-master unarmed")
	{
		const char *reason = NULL;
		node_id node = is("elsewhere ordered-elsewhere") ? B : A;
		begin(node, is("unarmed") ? 0 : node, VM_OFF);
		d.refusal = is("unguarded ordered-unguarded unarmed") ? "no watchdog" : NULL;
		w.status.master = is("no-master") ? 0 : B;
		pass(1);
		bool ordered = is("ordered ordered-unguarded ordered-elsewhere");
		assert_int_equal(ha_judge_start(d.ha, &w.now, web, ordered, &reason),
		                 expected_start());
		assert_only_in("right ordered no-master unarmed",
		               ha_judge_arrival(d.ha, &w.now, web, &reason) == HA_START_ALLOWED);
	}
}

static void the_guard_ends_with_the_permit_that_the_hand_has(void **state)
{
	const char *reason = NULL;
	begin(A, A, VM_RUNNING);
	pass(1);
	d.hand_is_silent = true;
	pass(28);
	assert_true(ha_guards(d.ha, &w.now, &web->uuid, &reason));
	advance(SECOND);
	assert_false(ha_guards(d.ha, &w.now, &web->uuid, &reason));
}

static void a_full_list_keeps_every_armed_machine(void **state)
{
	char name[16];
	begin(A, 0, VM_RUNNING);
	for (int i = 0; i < VMS_MAX; i++) {
		say(name, sizeof name, "m%d", i);
		machine(name, A);
	}
	struct ha_guard_effects order = ha_guard_step(d.ha, view, &w.now);
	assert_int_equal(order.count, VMS_MAX);
	for (int i = 0; i < VMS_MAX; i++)
		assert_false(vm_uuid_equal(&order.machines[i], &web->uuid));
}

static void a_host_that_cannot_write_gives_up_its_permit_only_if_that_stops_nothing(void **state)
{
	FOR_VARIANTS("full hangs sound other-runs no-libvirt powered-off stopped unarmed classic")
	{
		begin_running();
		if (is("other-runs"))
			guest(A, machine("db", A), VM_RUNNING);
		if (is("classic"))
			mirror(web, DRBD_CLASSIC);
		web->armed = is("unarmed") ? 0 : A;
		want(is("stopped") ? VM_WANTED_OFF : VM_WANTED_RUNNING);
		guest(A, web, VM_OFF)->failed = !is("powered-off");
		set_libvirt(A, is("no-libvirt") ? INVENTORY_STUCK : INVENTORY_SEEN);
		w.status.write_failed = !is("hangs sound");
		w.status.disk_failed = !is("sound");
		pass(SOON);
		assert_only_in("full", !d.wants_permits);
		assert_only_in("sound", !member_lacks(view, A, ABILITY_TAKE_OVER));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_row_with_the_old_key_is_guarded_but_not_changed),
	    cmocka_unit_test(a_refusal_of_the_hand_is_recorded_once),
	    cmocka_unit_test(an_armed_machine_is_disarmed_if_the_hand_stays_away),
	    cmocka_unit_test(
		a_machine_that_arrives_at_a_host_without_a_watchdog_is_disarmed_at_once),
	    cmocka_unit_test(
		a_machine_that_cannot_move_runs_without_a_permit_once_no_arming_is_open),
	    cmocka_unit_test(a_slow_halt_by_the_hand_is_no_power_off),
	    cmocka_unit_test(a_shorter_permit_is_saved_before_the_hand_answers),
	    cmocka_unit_test(only_a_guest_that_ends_in_order_is_recorded_as_off),
	    cmocka_unit_test(an_old_report_does_not_undo_a_users_command),
	    cmocka_unit_test(without_a_permit_the_hand_can_only_be_released),
	    cmocka_unit_test(the_saved_permit_stays_overdue_until_every_machine_runs_again),
	    cmocka_unit_test(a_machine_without_a_record_gets_time_to_be_seen_running),
	    cmocka_unit_test(a_new_daemon_leaves_the_hand_alone_until_its_ledger_is_current),
	    cmocka_unit_test(a_new_daemon_tells_from_the_saved_permit_why_a_machine_is_off),
	    cmocka_unit_test(a_machine_that_leaves_is_not_guarded_until_it_comes_back),
	    cmocka_unit_test(both_hosts_guard_a_migrating_machine),
	    cmocka_unit_test(after_a_boot_every_unrecorded_machine_counts_as_interrupted),
	    cmocka_unit_test(only_rows_that_matter_wake_the_guard),
	    cmocka_unit_test(the_end_of_a_migration_is_noticed_among_other_machines),
	    cmocka_unit_test(the_hook_lets_an_armed_machine_start_only_under_guard),
	    cmocka_unit_test(the_guard_ends_with_the_permit_that_the_hand_has),
	    cmocka_unit_test(a_full_list_keeps_every_armed_machine),
	    cmocka_unit_test(
		a_host_that_cannot_write_gives_up_its_permit_only_if_that_stops_nothing),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

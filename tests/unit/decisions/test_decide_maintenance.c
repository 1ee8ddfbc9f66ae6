/* The setting ha-maintenance, on a host and on the master. */
#include "actions/verbs.h"
#include "actions/vm/ha/maintenance.h"
#include "actions/vm/ha/vm_failover.h"
#include "tests/unit/decisions/fixtures/daemon.h"
#include "tests/unit/decisions/fixtures/verb_calls.h"

static struct vm_row *web;

static void begin(node_id host, enum vm_state state)
{
	new_world();
	web = machine("web", host);
	web->armed = host;
	store(web);
	guest(host, web, state);
	start_daemon((struct ha_settings){0});
	pass(11);
	w.maintenance = 1;
}

static void disarm(void)
{
	web->armed = 0;
	store(web);
}

static void begin_released(void)
{
	begin(A, VM_RUNNING);
	disarm();
	pass(EVENTUALLY);
	assert_true(!hand_lists(web) && maintenance_is_confirmed(view, A));
}

static void a_host_releases_only_what_cannot_be_armed_any_more(void **state)
{
	FOR_VARIANTS("right armed arming arming-elsewhere no-later-permit hand-hangs")
	{
		begin(A, VM_RUNNING);
		w.renews[A] = !is("no-later-permit");
		d.hand_is_silent = is("hand-hangs");
		struct operation_row *open =
		    operation(is("arming arming-elsewhere") ? "arm" : "backup", web);
		open->targets[0] = is("arming-elsewhere") ? B : A;
		store_operation(open);
		assert_non_null(await("disarm", web, 1));
		assert_false(is_guarded(web));
		if (!is("armed"))
			disarm();
		assert_null(await("arm", web, EVENTUALLY));
		assert_only_in("right arming-elsewhere", !hand_lists(web));
		assert_only_in("right arming-elsewhere", maintenance_is_confirmed(view, A));
		assert_int_equal(vm_status_of(view, web, A).status, VM_STATUS_MAINTENANCE);
	}
}

/* The master may go away at any moment. */
static void nothing_is_guarded_even_for_a_moment(void **state)
{
	FOR_VARIANTS("new-daemon new-machine new-machine-ledger-behind")
	{
		begin_released();
		w.permit.known = !is("new-machine-ledger-behind");
		if (is("new-daemon")) {
			restart_daemon();
		} else {
			web = machine("db", A);
			disarm();
		}
		for (int second = 0; second < EVENTUALLY; second++) {
			pass(1);
			assert_false(hand_lists(web));
		}
		assert_true(maintenance_is_confirmed(view, A));
	}
}

static void a_host_without_machines_needs_a_later_permit_too(void **state)
{
	begin(A, VM_RUNNING);
	w.maintenance = 0;
	web->restart = false;
	disarm();
	pass(EVENTUALLY);
	w.maintenance = 1;
	w.renews[A] = false;
	pass(SOON);
	assert_false(maintenance_is_confirmed(view, A));
	w.renews[A] = true;
	pass(EVENTUALLY);
	assert_true(maintenance_is_confirmed(view, A) && !d.wants_permits);
}

static void an_earlier_confirmation_does_not_count(void **state)
{
	begin_released();
	w.maintenance++;
	assert_false(maintenance_is_confirmed(view, A));
}

static void afterwards_a_machine_is_armed_only_when_the_hand_has_it(void **state)
{
	FOR_VARIANTS("right hand-hangs old-answer old-refusal")
	{
		begin_released();
		d.hand_is_silent = !is("right");
		pass(10);
		w.maintenance = 0;
		assert_int_equal(vm_status_of(view, web, A).status, VM_STATUS_NOT_ARMED);
		assert_only_in("right", await("arm", web, SOON));
		if (is("old-refusal"))
			ha_guard_answered(d.ha, false, "no watchdog");
		if (is("old-answer old-refusal"))
			ha_guard_answered(d.ha, true, "");
		assert_only_in("right", is_guarded(web));
		assert_int_equal(vm_fact_of(view, A, FACT_KEY_RELEASED).size, 0);
	}
}

static void a_machine_that_does_not_start_stays_on_its_host(void **state)
{
	begin(A, VM_OFF);
	for (int attempt = 0; attempt < 8; attempt++) {
		const struct sent_request *start = await("start", web, EVENTUALLY);
		assert_true(start != NULL && !has_argument(start, "anywhere", "yes"));
	}
}

static void a_failover_waits_for_the_end(void **state)
{
	begin(B, VM_RUNNING);
	w.status.master = A;
	w.members[B].state = UNREACHABLE;
	w.permit_wait[B] = 0;
	assert_int_equal(vm_status_of(view, web, A).status, VM_STATUS_SUSPENDED);
	assert_null(await("start", web, EVENTUALLY));
	w.maintenance = 0;
	assert_non_null(await("start", web, SOON));
}

static void a_failover_that_was_just_requested_is_refused(void **state)
{
	FOR_VARIANTS("automatic by-hand off")
	{
		begin(B, VM_RUNNING);
		w.members[B].state = UNREACHABLE;
		w.permit_wait[B] = 0;
		w.maintenance = !is("off");
		op = operation("start", web);
		give("name", "web");
		give("on", "c");
		if (!is("by-hand"))
			give("if_wanted", "yes");
		assert_only_in("by-hand off", plan_of(&verb_vm_start) == 0);
	}
}

static void only_its_host_disarms_a_machine_and_only_during_maintenance(void **state)
{
	FOR_VARIANTS("right other-host off")
	{
		begin(is("other-host") ? B : A, VM_RUNNING);
		w.maintenance = !is("off");
		op = operation("disarm", web);
		give("name", "web");
		assert_only_in("right", plan_of(&verb_vm_disarm) == 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_host_releases_only_what_cannot_be_armed_any_more),
	    cmocka_unit_test(nothing_is_guarded_even_for_a_moment),
	    cmocka_unit_test(a_host_without_machines_needs_a_later_permit_too),
	    cmocka_unit_test(an_earlier_confirmation_does_not_count),
	    cmocka_unit_test(afterwards_a_machine_is_armed_only_when_the_hand_has_it),
	    cmocka_unit_test(a_machine_that_does_not_start_stays_on_its_host),
	    cmocka_unit_test(a_failover_waits_for_the_end),
	    cmocka_unit_test(a_failover_that_was_just_requested_is_refused),
	    cmocka_unit_test(only_its_host_disarms_a_machine_and_only_during_maintenance),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

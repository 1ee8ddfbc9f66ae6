/* Fast fail-over: who may have it, its proof, its rows, and what each host does. */
#include "actions/verbs.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/migration_placement.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/replicas/replica_users.h"
#include "actions/vm/replicas/verb_drbd_fence.h"
#include "proto/text/text.h"
#include "tests/unit/decisions/fixtures/daemon.h"
#include "tests/unit/decisions/fixtures/verb_calls.h"

#define MIRRORED DISK("/dev/essaim/mirror/disk")

static struct vm_row *web;
static struct drbd_row volume;

static void begin(void)
{
	new_world();
	web = machine("web", A);
	web->armed = 0;
	web->fast = web->fast_armed = true;
	volume = mirror(web, DRBD_PER_DISK);
	guest(A, web, VM_RUNNING);
}

static void lose_host(void)
{
	w.members[A].self = false;
	w.members[A].state = UNREACHABLE;
	report_resource(B, side_of("Secondary", "UpToDate", NULL));
}

static const struct drbd_copy *old_copy(void)
{
	assert_true(drbd_find(view, "r0", &volume, NULL));
	return &volume.copies[0];
}

/* It leaves the operation in `op` as it was. */
static bool ask(const struct verb *verb, node_id from)
{
	static struct operation_row request;
	struct operation_row *open = op;
	char mark[17];
	request = (struct operation_row){.from = from};
	op = &request;
	node_id_format(old_copy()->outdated, mark);
	give("name", "r0");
	give("mark", mark);
	bool granted = end_as(verb, OPERATION_DONE);
	op = open;
	return granted;
}

static void only_a_guest_that_writes_to_one_pair_may_be_fast(void **state)
{
	FOR_VARIANTS(
	    "right read-only shared-disk live-disk other-pair classic no-disk old-level no-ha")
	{
		begin();
		web->restart = web->fast = web->fast_armed = false;
		struct drbd_row other = volume;
		other.name[1] = other.volume[0] = 'x';
		other.copies[1].node = C;
		store_resource(&other);
		equip(web, is("no-disk") ? "" : MIRRORED);
		if (is("shared-disk other-pair"))
			equip(web, is("other-pair") ? MIRRORED DISK("/dev/essaim/mirror/xisk")
			                            : MIRRORED DISK("/vms/data"));
		if (is("classic"))
			mirror(web, DRBD_CLASSIC);
		struct vm_seen *seen = guest(A, web, VM_RUNNING);
		if (is("read-only live-disk"))
			vm_needs_add(&seen->needs,
			             &(struct vm_need){NEED_DISK,
			                               is("read-only") ? NEED_READONLY : NEED_LIVE,
			                               "", "/vms/x"});
		report(A);
		w.status.level = VM_FAST_LEVEL - is("old-level");
		op = operation("set", web);
		give("name", "web");
		give("failover", "fast");
		if (is("no-ha"))
			give("ha", "no");
		assert_only_in("right read-only", plan_of(&verb_vm_set) == 0);
		assert_only_in("shared-disk live-disk other-pair classic no-disk",
		               says("fast fail-over needs"));
		if (is("right"))
			assert_true(end_as(&verb_vm_set, OPERATION_DONE) &&
			            says("use the network") && stored("web")->restart &&
			            !stored("web")->fast_armed);
	}
}

static void a_guest_that_cannot_be_paused_is_not_armed(void **state)
{
	FOR_VARIANTS("right unpausable")
	{
		begin();
		struct drbd_resource seen = side_of("Primary", "UpToDate", "UpToDate");
		seen.trouble.unpausable = is("unpausable");
		report_resource(A, seen);
		assert_only_in("right", vm_can_fail_over(view, web, &why));
		assert_only_in("unpausable", says("cgroup"));
	}
}

static void the_proof_needs_a_silent_host_and_a_current_copy_that_has_lost_it(void **state)
{
	FOR_VARIANTS(
	    "right unheard suspect connected outdated marked unreported unarmed other-disk")
	{
		begin();
		web->fast_armed = !is("unarmed");
		if (is("other-disk"))
			equip(web, MIRRORED DISK("/vms/data"));
		w.members[A].self = false;
		w.members[A].state = is("unheard suspect") ? SUSPECT : UNREACHABLE;
		w.permit_wait[A] = is("right suspect") ? SECOND : 0;
		struct drbd_resource seen =
		    side_of("Secondary", is("outdated") ? "Outdated" : "UpToDate",
		            is("connected") ? "UpToDate" : NULL);
		say(seen.peers[0].role, sizeof seen.peers[0].role, "Primary");
		if (!is("unreported"))
			report_resource(B, seen);
		volume.copies[1].outdated = is("marked");
		store_resource(&volume);
		assert_only_in("right unheard", leave_is_sure(leave_proof_to_start(view, web)));
		assert_false(leave_is_sure(leave_proof_of_vm(view, web)));
	}
}

static void plan_failover(void)
{
	begin();
	lose_host();
	op = operation("start", web);
	give("name", "web");
	give("on", "b");
	assert_int_equal(plan_of(&verb_vm_start), 0);
	op->target_count = plan.target_count;
	store_operation(op);
}

static void a_new_host_that_dies_before_its_claim_is_given_up(void **state)
{
	FOR_VARIANTS("right claimed answers")
	{
		plan_failover();
		assert_true(committed(verb_vm_start.leg_rows(context(), &changes, &why)));
		assert_true(!is("claimed") || ask(&verb_drbd_outdate, B));
		struct step_context *silent = context();
		silent->unanswered = is("answers") ? 0 : EVENTUALLY * SECOND;
		assert_only_in("right", vm_silence(silent, B, &why) == SILENCE_FAIL);
		assert_true(end_as(&verb_vm_start, OPERATION_FAILED));
		assert_only_in("claimed", !ask(&verb_drbd_outdate, A));
	}
}

static void the_move_and_the_old_hosts_claim_exclude_each_other(void **state)
{
	FOR_VARIANTS("claimed-first undone undone-after-claim done")
	{
		plan_failover();
		assert_true(!is("claimed-first") || ask(&verb_drbd_outdate, A));
		assert_only_in("claimed-first",
		               !committed(verb_vm_start.leg_rows(context(), &changes, &why)));
		if (is("claimed-first"))
			continue;
		assert_true(stored("web")->node == B && old_copy()->outdated != 0);
		assert_false(ask(&verb_drbd_outdate, A) || ask(&verb_drbd_resynced, B));
		assert_true(is("undone") || ask(&verb_drbd_outdate, B));
		assert_true(end_as(&verb_vm_start, is("done") ? OPERATION_DONE : OPERATION_UNDONE));
		assert_only_in("undone", old_copy()->takeover != DRBD_TAKEOVER_DONE);
		assert_only_in("undone", ask(&verb_drbd_outdate, A));
	}
}

static void a_seizure_does_not_release_a_paused_guest(void **state)
{
	FOR_VARIANTS("right normal off only-removed")
	{
		begin();
		w.status.generation.number = is("only-removed") ? 1 : 2;
		web->fast = web->fast_armed = !is("normal");
		store(web);
		guest(A, web, is("off") ? VM_OFF : VM_RUNNING);
		volume.copies[1].node = GONE;
		store_resource(&volume);
		assert_only_in("right", !ask(&verb_drbd_outdate, A));
	}
}

static void a_stop_on_a_lost_host_fails_but_prevents_the_failover(void **state)
{
	begin();
	lose_host();
	op = operation("stop", web);
	assert_int_equal(vm_stop_silence(context(), A, &why), SILENCE_FAIL);
	assert_true(committed(vm_stopped_rows(context(), OPERATION_FAILED, &changes, &why)));
	assert_int_equal(stored("web")->wanted, VM_WANTED_OFF);
}

static void a_migration_gives_its_source_up_only_when_drbd_has(void **state)
{
	begin();
	op = operation("migrate", web);
	w.members[A].state = UNREACHABLE;
	w.permit_wait[A] = 0;
	assert_int_equal(migration_silence(context(), A, &why), SILENCE_WAIT);
	lose_host();
	assert_int_not_equal(migration_silence(context(), A, &why), SILENCE_WAIT);
}

static void it_is_armed_for_permits_only_under_the_guard(void **state)
{
	FOR_VARIANTS("right unguarded ledger-behind")
	{
		begin();
		web->fast = is("ledger-behind");
		store(web);
		w.unguarded = is("right") ? NULL : "no watchdog";
		op = operation("arm", web);
		if (!is("ledger-behind"))
			store_operation(op);
		bool passes = verb_vm_arm.steps[0].check(context(), &why) == STEP_OK;
		assert_true(end_as(&verb_vm_arm, passes ? OPERATION_DONE : OPERATION_UNDONE));
		assert_only_in("right", vm_armed(stored("web")));
		assert_only_in("right", !stored("web")->fast_armed);
	}
}

static void it_needs_no_watchdog_and_is_disarmed_with_another_disk(void **state)
{
	begin();
	web->fast_armed = false;
	store(web);
	start_daemon((struct ha_settings){0});
	assert_non_null(await("arm", web, SOON));
	web->fast_armed = true;
	store(web);
	assert_null(await("arm", web, EVENTUALLY));
	assert_false(hand_lists(web));
	equip(web, MIRRORED DISK("/vms/data"));
	assert_non_null(await("arm", web, EVENTUALLY));
	op = operation("arm", web);
	assert_true(end_as(&verb_vm_arm, OPERATION_UNDONE) && !vm_fails_over(stored("web")));
}

static void a_pending_change_to_normal_hides_no_other_disk(void **state)
{
	begin();
	web->fast = false;
	assert_int_not_equal(vm_status_of(view, web, B).status, VM_STATUS_NOT_ARMED);
	equip(web, MIRRORED DISK("/vms/data"));
	assert_int_equal(vm_status_of(view, web, B).status, VM_STATUS_NOT_ARMED);
}

static bool discards(void)
{
	static struct replica_users users;
	replica_users_find(view, A, &users);
	struct drbd_situation s = replica_situation(view, &users, &volume);
	struct drbd_progress progress = {.brought_up = true};
	s.has_master = !is("no-master");
	s.now = SECOND;
	drbd_next_task(&s, &progress);
	s.now += DRBD_REPAIR_DELAY;
	return drbd_next_task(&s, &progress) == DRBD_TASK_DISCARD;
}

static void an_instance_is_discarded_once_its_guest_has_left(void **state)
{
	FOR_VARIANTS("taken no-longer-fast stray unreported frozen pending migrating no-master")
	{
		begin();
		web->node = is("taken frozen") ? A : B;
		web->fast = web->fast_armed = !is("no-longer-fast");
		store(web);
		struct drbd_resource own = side_of("Primary", "UpToDate", NULL);
		own.suspended = !is("stray");
		if (!is("unreported"))
			report_resource(A, own);
		if (is("taken no-longer-fast pending no-master"))
			volume.copies[0].takeover =
			    is("pending") ? DRBD_TAKEOVER_PENDING : DRBD_TAKEOVER_DONE;
		if (is("migrating"))
			store_operation(operation("migrate", web));
		assert_only_in("taken no-longer-fast stray unreported", discards());
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_guest_that_writes_to_one_pair_may_be_fast),
	    cmocka_unit_test(a_guest_that_cannot_be_paused_is_not_armed),
	    cmocka_unit_test(the_proof_needs_a_silent_host_and_a_current_copy_that_has_lost_it),
	    cmocka_unit_test(the_move_and_the_old_hosts_claim_exclude_each_other),
	    cmocka_unit_test(a_seizure_does_not_release_a_paused_guest),
	    cmocka_unit_test(a_stop_on_a_lost_host_fails_but_prevents_the_failover),
	    cmocka_unit_test(a_migration_gives_its_source_up_only_when_drbd_has),
	    cmocka_unit_test(it_is_armed_for_permits_only_under_the_guard),
	    cmocka_unit_test(it_needs_no_watchdog_and_is_disarmed_with_another_disk),
	    cmocka_unit_test(a_pending_change_to_normal_hides_no_other_disk),
	    cmocka_unit_test(a_new_host_that_dies_before_its_claim_is_given_up),
	    cmocka_unit_test(an_instance_is_discarded_once_its_guest_has_left),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Starts after a boot, restarts on the same host, fail-overs and fences, as they are requested. */
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "tests/unit/decisions/fixtures/daemon.h"

static struct vm_row *web;

static struct vm_row *ordered(const char *name, node_id node, uint32_t order)
{
	struct vm_row *row = machine(name, node);
	row->order = order;
	store(row);
	return row;
}

static void publish(node_id node, const char *key, struct vm_answer answer)
{
	uint8_t value[VM_ANSWER_SIZE];
	vm_answer_encode(&answer, value);
	set_fact(node, key, (struct bytes){value, sizeof value});
}

/* ---- after a boot ---- */

static struct vm_row *autostarted(const char *name, uint32_t order)
{
	struct vm_row *row = machine(name, A);
	row->restart = false;
	row->autostart = true;
	row->order = order;
	store(row);
	return row;
}

static void boot(void)
{
	new_world();
	web = autostarted("web", 0);
	start_daemon((struct ha_settings){.boot = "1"});
}

static void a_boot_starts_no_machine_twice(void **state)
{
	boot();
	struct vm_row *db = autostarted("db", 1);
	guest(A, db, VM_RUNNING);
	pass(1);
	guest(A, db, VM_OFF);
	assert_null(await("start", db, EVENTUALLY));
	guest(A, web, VM_RUNNING);
	pass(1);
	autostarted("late", 0);
	assert_null(await("start", NULL, EVENTUALLY));
}

static void a_boot_leaves_alone_what_needs_no_start(void **state)
{
	FOR_VARIANTS("autostart plain unrecorded recorded started started-by-user other-started")
	{
		boot();
		web->autostart = !is("plain unrecorded recorded");
		web->restart = is("unrecorded recorded");
		web->wanted = is("recorded") ? VM_WANTED_OFF : VM_WANTED_UNKNOWN;
		store(web);
		struct audit_row *row = audit("start", is("other-started") ? "gone" : "web", "a");
		if (!is("started-by-user"))
			vm_boot_asks("1", row->who);
		if (is("started started-by-user other-started"))
			store_audit(row);
		row = audit("list", "", "");
		row->arguments.size = 0;
		store_audit(row);
		ha_boot_step(d.ha, view, &w.now);
		pass(2);
		assert_only_in("autostart unrecorded started-by-user other-started",
		               requested("start", web));
		assert_only_in("plain recorded started",
		               ha_boot_step(d.ha, view, &w.now) == HA_BOOT_DONE);
	}
}

static void a_boot_ends_only_with_a_master_and_a_current_ledger(void **state)
{
	FOR_VARIANTS("right no-master leaving may-be-a-copy behind not-read was-current")
	{
		boot();
		w.status.master = is("no-master") ? 0 : B;
		w.status.standing = is("leaving") ? STANDING_LEAVING : STANDING_MEMBER;
		w.may_start = !is("may-be-a-copy");
		w.caught_up = !is("behind");
		assert_only_in("no-master may-be-a-copy", !await("start", web, 1));
		w.caught_up = !is("behind was-current");
		guest(A, web, VM_RUNNING);
		if (is("not-read"))
			store(web);
		assert_only_in("right was-current",
		               ha_boot_step(d.ha, view, &w.now) == HA_BOOT_DONE);
	}
}

static void a_boot_gives_up_after_ten_minutes_with_a_master(void **state)
{
	boot();
	pass(9 * 60);
	assert_non_null(await("start", web, EVENTUALLY));
	pass(2 * 60);
	assert_int_equal(d.boot, HA_BOOT_GAVE_UP);
	assert_null(await("start", web, EVENTUALLY));
}

static void a_host_that_was_declared_dead_asks_to_be_taken_back(void **state)
{
	new_world();
	start_daemon((struct ha_settings){0});
	store_host((struct host_row){.node = A, .dead = true});
	assert_non_null(await("back", NULL, SOON));
	w.status.master = 0;
	assert_null(await("back", NULL, SOON));
}

/* ---- on its own host ---- */

static void begin_at_home(void)
{
	new_world();
	web = machine("web", A);
	start_daemon((struct ha_settings){0});
}

static void a_failing_start_is_repeated_elsewhere_and_then_more_slowly(void **state)
{
	instant times[12];
	begin_at_home();
	for (int failures = 0; failures < 12; failures++) {
		const struct sent_request *start = await("start", web, EVENTUALLY);
		assert_non_null(start);
		if (failures <= 3)
			assert_int_equal(has_argument(start, "anywhere", "yes"), failures == 3);
		times[failures] = start->at;
		store_operation(operation("start", web));
		pass(1);
		end_operations();
	}
	assert_true(times[11] - times[10] > times[1] - times[0]);
	guest(A, web, VM_RUNNING);
	pass(5 * 60);
	guest(A, web, VM_OFF)->failed = true;
	report(A);
	assert_non_null(await("start", web, SOON));
	assert_int_equal(status_of(web), VM_STATUS_STARTING);
}

static void a_host_says_why_it_does_not_start_a_machine(void **state)
{
	FOR_VARIANTS("starting no_permit no_libvirt locked host_stops cannot_write")
	{
		begin_at_home();
		w.permit.known = !is("no_permit");
		w.status.write_failed = is("cannot_write");
		set_libvirt(A, is("no_libvirt") ? INVENTORY_STUCK : INVENTORY_SEEN);
		if (is("locked"))
			store_operation(operation("set", web));
		if (is("host_stops"))
			shut_host_down();
		assert_only_in("starting", await("start", web, SOON));
		assert_true(is(vm_status_name(status_of(web))));
	}
}

static void a_copy_that_a_seizure_left_in_doubt_is_not_started(void **state)
{
	FOR_VARIANTS("in-doubt never-seized member marked runs")
	{
		begin_at_home();
		struct drbd_row resource = mirror(web, DRBD_PER_DISK);
		w.status.generation.number = is("never-seized") ? 1 : 2;
		resource.copies[1].node = is("member") ? B : GONE;
		resource.copies[1].outdated = is("marked");
		store_resource(&resource);
		guest(A, web, is("runs") ? VM_RUNNING : VM_OFF);
		pass(1);
		assert_only_in("in-doubt", status_of(web) == VM_STATUS_COPY_IN_DOUBT);
		assert_only_in("never-seized member marked", requested("start", web));
	}
}

static void a_later_order_waits_only_for_the_first_attempt(void **state)
{
	FOR_VARIANTS("fails hangs")
	{
		begin_at_home();
		struct vm_row *first = ordered("first", A, 1);
		assert_non_null(await("start", first, SOON));
		assert_int_equal(status_of(web), VM_STATUS_ORDER_WAIT);
		if (is("hangs"))
			store_operation(operation("start", first));
		assert_only_in("fails", await("start", web, SOON));
		assert_non_null(await("start", web, 60 - SOON));
	}
}

static void a_step_makes_a_limited_number_of_requests(void **state)
{
	char name[16];
	begin_at_home();
	for (int i = 0; i < 40; i++) {
		say(name, sizeof name, "m%d", i);
		machine(name, A);
	}
	assert_null(await("start", web, 1));
	assert_non_null(await("start", web, SOON));
}

/* ---- on the master ---- */

static void begin_as_master(bool has_fence)
{
	new_world();
	w.status.master = A;
	web = machine("web", B);
	guest(B, web, VM_RUNNING);
	set_memory(C, 2048);
	start_daemon((struct ha_settings){.has_fence = has_fence});
	w.members[B].state = UNREACHABLE;
}

static void the_master_does_not_sleep_past_the_end_of_a_permit(void **state)
{
	FOR_VARIANTS("ends over runs unarmed no-target")
	{
		begin_as_master(false);
		w.permit_wait[B] = is("runs") ? PERMIT_LASTS : is("ends") * SECOND / 2;
		w.renews[A] = w.renews[C] = !is("no-target");
		web->armed = is("unarmed") ? 0 : B;
		store(web);
		pass(1);
		assert_only_in("ends over", ha_reconcile_step(d.ha, view, &w.now) < SECOND / 2);
	}
}

static void the_master_follows_the_plan_and_then_its_own_choice(void **state)
{
	FOR_VARIANTS("memory planned other-status accepted plan-unable no-permit old-level full")
	{
		begin_as_master(false);
		w.permit_wait[B] = 0;
		enum vm_status status =
		    is("other-status") ? VM_STATUS_NO_MEMORY : VM_STATUS_PROTECTED;
		if (is("planned other-status plan-unable"))
			publish(B, FACT_KEY_VM_STATUS, (struct vm_answer){web->uuid, status, A});
		if (is("accepted"))
			publish(A, FACT_KEY_VM_ACCEPTS,
			        (struct vm_answer){web->uuid, status, vm_digest(web->definition)});
		set_folder(A, is("plan-unable") ? INVENTORY_NONE : INVENTORY_SEEN);
		w.renews[C] = !is("no-permit old-level");
		w.status.level = is("old-level") ? VM_WANTED_LEVEL - 1 : WIRE_VERSION_MAX;
		set_memory(C, is("full") ? 512 : 2048);
		const struct sent_request *start = await("start", web, SOON);
		assert_non_null(start);
		assert_only_in("planned accepted no-permit full", start->on == A);
		node_id first = start->on;
		start = await("start", web, SOON);
		assert_non_null(start);
		assert_only_in("plan-unable no-permit", start->on == first);
	}
}

static void an_open_operation_delays_a_failover_unless_the_host_is_declared_dead(void **state)
{
	FOR_VARIANTS("waited declared")
	{
		begin_as_master(false);
		w.permit_wait[B] = 0;
		struct vm_row *first = ordered("first", B, 1);
		store_operation(operation("reboot", first));
		store_host((struct host_row){.node = B, .dead = is("declared")});
		assert_null(await("start", web, 2));
		assert_only_in("declared", requested("start", first));
		assert_only_in("waited", status_of(first) == VM_STATUS_LOCKED);
		assert_non_null(await("start", web, SOON));
	}
}

static void without_a_record_the_last_report_says_whether_a_machine_should_run(void **state)
{
	FOR_VARIANTS("running off interrupted other-interrupted no-report undefined unarmed "
	             "no-report-yet")
	{
		begin_as_master(false);
		w.permit_wait[B] = is("no-report-yet") ? SECOND : 0;
		web->wanted = VM_WANTED_UNKNOWN;
		web->armed = is("unarmed") ? 0 : B;
		store(web);
		guest(B, web, is("running unarmed") ? VM_RUNNING : VM_OFF);
		hosts[B].guest_count -= is("undefined");
		report(B);
		if (is("no-report no-report-yet"))
			set_fact(B, FACT_KEY_VM, (struct bytes){0});
		const struct vm_uuid list[] = {{{9}}, web->uuid};
		if (is("interrupted other-interrupted"))
			set_fact(B, FACT_KEY_VM_STOPPED,
			         (struct bytes){list[0].bytes, is("interrupted") ? 32 : 16});
		pass(1);
		assert_only_in("running interrupted no-report", requested("start", web));
		assert_only_in("running interrupted no-report", vm_status_is_down(status_of(web)));
	}
}

static void a_host_that_still_has_its_permit_holds_up_no_other(void **state)
{
	begin_as_master(false);
	ordered("first", C, 1);
	w.members[C].state = UNREACHABLE;
	store_host((struct host_row){.node = B, .dead = true});
	assert_non_null(await("start", web, 1));
}

/* ---- the fence ---- */

static void each_silent_host_is_fenced_and_again_after_half_a_minute(void **state)
{
	FOR_SEEDS(10)
	{
		begin_as_master(true);
		machine("db", C);
		for (int outage = 0; outage < 3; outage++) {
			int fences[NODES] = {0};
			for (node_id id = B; id <= C; id++) {
				w.members[id].state = one_in(3) ? REACHABLE : UNREACHABLE;
				w.members[id].silent_knocks = 3;
				d.knocks[id] = 0;
			}
			pass(45);
			for (uint32_t i = 0; i < d.request_count; i++)
				fences[has_argument(&requests[i], "name", "b") ? B : C]++;
			for (node_id id = B; id <= C; id++) {
				require(fences[id] == (w.members[id].state == UNREACHABLE ? 2 : 0));
				w.members[id].state = REACHABLE;
			}
			pass(EVENTUALLY);
		}
	}
}

static void a_host_that_may_be_alive_is_not_fenced(void **state)
{
	FOR_VARIANTS("silent kernel-answers port-closed farewell exited never-heard unarmed")
	{
		begin_as_master(true);
		struct member_view *host = &w.members[B];
		host->silent_knocks = is("kernel-answers") ? 2 : 3;
		host->accuser_count = 2;
		host->accusers[0].outcome = host->accusers[1].outcome = OUTCOME_SILENT;
		host->accusers[1].outcome += is("port-closed");
		host->stopped = is("farewell exited");
		host->exited = is("exited");
		host->state = is("never-heard") ? REACHABILITY_UNKNOWN : UNREACHABLE;
		web->armed = is("unarmed") ? 0 : B;
		store(web);
		pass(5);
		assert_only_in("silent", requested("declare-dead", NULL));
		assert_only_in("silent kernel-answers port-closed", d.knocks[B] > 0);
	}
}

static void a_classic_stack_needs_the_fence_even_after_the_permit(void **state)
{
	FOR_VARIANTS("silent farewell exited never-heard unrecorded no-fence fenced per-disk")
	{
		begin_as_master(!is("no-fence"));
		mirror(web, is("per-disk") ? DRBD_PER_DISK : DRBD_CLASSIC);
		web->wanted = is("unrecorded") ? VM_WANTED_UNKNOWN : VM_WANTED_RUNNING;
		store(web);
		guest(B, web, VM_RUNNING);
		report_resource(A, side_of("Primary", "UpToDate", NULL));
		w.permit_wait[B] = 0;
		w.members[B].stopped = is("farewell exited");
		w.members[B].exited = is("exited");
		if (is("never-heard unrecorded"))
			w.members[B].state = REACHABILITY_UNKNOWN;
		store_host(
		    (struct host_row){.node = B, .dead = is("fenced"), .fenced = is("fenced")});
		pass(1);
		assert_only_in("silent exited never-heard", requested("declare-dead", NULL));
		assert_only_in("fenced per-disk", requested("start", web));
	}
}

static void steps_follow_closely_only_while_a_fence_may_be_needed(void **state)
{
	FOR_VARIANTS("right no-fence all-reachable no-machine")
	{
		begin_as_master(!is("no-fence"));
		w.members[B].state = REACHABLE;
		w.members[WITNESS].state = is("all-reachable") ? REACHABLE : SUSPECT;
		web->restart = !is("no-machine");
		store(web);
		pass(1);
		assert_only_in("right", ha_reconcile_step(d.ha, view, &w.now) < SECOND);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_boot_starts_no_machine_twice),
	    cmocka_unit_test(a_boot_leaves_alone_what_needs_no_start),
	    cmocka_unit_test(a_boot_ends_only_with_a_master_and_a_current_ledger),
	    cmocka_unit_test(a_boot_gives_up_after_ten_minutes_with_a_master),
	    cmocka_unit_test(a_host_that_was_declared_dead_asks_to_be_taken_back),
	    cmocka_unit_test(a_failing_start_is_repeated_elsewhere_and_then_more_slowly),
	    cmocka_unit_test(a_host_says_why_it_does_not_start_a_machine),
	    cmocka_unit_test(a_copy_that_a_seizure_left_in_doubt_is_not_started),
	    cmocka_unit_test(a_later_order_waits_only_for_the_first_attempt),
	    cmocka_unit_test(a_step_makes_a_limited_number_of_requests),
	    cmocka_unit_test(the_master_does_not_sleep_past_the_end_of_a_permit),
	    cmocka_unit_test(the_master_follows_the_plan_and_then_its_own_choice),
	    cmocka_unit_test(an_open_operation_delays_a_failover_unless_the_host_is_declared_dead),
	    cmocka_unit_test(without_a_record_the_last_report_says_whether_a_machine_should_run),
	    cmocka_unit_test(a_host_that_still_has_its_permit_holds_up_no_other),
	    cmocka_unit_test(each_silent_host_is_fenced_and_again_after_half_a_minute),
	    cmocka_unit_test(a_host_that_may_be_alive_is_not_fenced),
	    cmocka_unit_test(a_classic_stack_needs_the_fence_even_after_the_permit),
	    cmocka_unit_test(steps_follow_closely_only_while_a_fence_may_be_needed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Starts after a boot, restarts on the same host, fail-overs and fences, as they are requested. */
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "tests/unit/decisions/daemon.h"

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
	start_daemon(TOPIC_STATUS, (struct ha_settings){.boot = "1"});
}

static void a_boot_starts_each_machine_once_in_its_order(void **state)
{
	boot();
	struct vm_row *db = autostarted("db", 1), *other = autostarted("other", 0);
	other->node = B;
	store(other);
	run(7, "0 start db (autostart); booting; 5 start db (autostart)");
	guest(A, db, VM_RUNNING);
	run(2, "1 start web (autostart)");
	guest(A, db, VM_OFF);
	run(5, "4 start web (autostart)");
	guest(A, web, VM_RUNNING);
	run(1, "0 booted");
	autostarted("late", 0);
	run(2, "");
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
		const char *done = pass(2);
		assert_only_in("autostart unrecorded started-by-user other-started",
		               strstr(done, "start web (autostart)") != NULL);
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
		assert_only_in("no-master may-be-a-copy", strstr(pass(1), "start web") == NULL);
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
	for (int second = 1; second < 600; second++)
		assert_int_equal(ha_boot_step(d.ha, view, &w.now), HA_BOOT_STARTING);
	run(1, "0 start web (autostart); boot gave up");
	guest(A, web, VM_RUNNING);
	run(2, "");
}

static void a_host_that_was_declared_dead_asks_to_be_taken_back(void **state)
{
	new_world();
	start_daemon(0, (struct ha_settings){0});
	store_host((struct host_row){.node = A, .dead = true});
	run(1, "0 back seen=2 (essaimd)");
	w.status.master = 0;
	run(1, "");
}

/* ---- on its own host ---- */

static void begin_at_home(void)
{
	new_world();
	web = machine("web", A);
	start_daemon(TOPIC_STATUS, (struct ha_settings){0});
}

static void a_failing_start_is_repeated_elsewhere_and_then_more_slowly(void **state)
{
	begin_at_home();
	run(16, "0 web starting; start web if_wanted=yes; 5 start web if_wanted=yes; 6 web "
	        "start_fails; 10 start web if_wanted=yes; 15 start web anywhere=yes if_wanted=yes");
	pass(20);
	run(5, "4 start web if_wanted=yes"); /* A refused request does not slow the next one. */
	store_operation(operation("start", web));
	run(1, "0 web locked");
	end_operations();
	run(19, "0 web starting; 4 web start_fails; 18 start web if_wanted=yes");
	guest(A, web, VM_RUNNING);
	run(81, "0 web unchecked");
	guest(A, web, VM_OFF)->failed = true;
	report(A);
	run(1, "0 web starting; start web if_wanted=yes");
}

static void a_host_says_why_it_does_not_start_a_machine(void **state)
{
	begin_at_home();
	w.permit.known = false;
	run(2, "0 web no_permit");
	w.permit = (struct permit_view){.known = true};
	w.renews[A] = false;
	run(2, "");
	w.renews[A] = true;
	set_libvirt(A, INVENTORY_STUCK);
	run(2, "0 web no_libvirt");
	set_libvirt(A, INVENTORY_SEEN);
	store_operation(operation("set", web));
	run(2, "0 web locked");
	end_operations();
	w.status.master = 0;
	run(2, "0 web starting");
	w.status.master = B;
	ha_host_shuts_down(d.ha);
	run(2, "0 web host_stops");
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
		const char *done = pass(1);
		assert_only_in("in-doubt", strstr(done, "copy_in_doubt") != NULL);
		assert_only_in("never-seized member marked", strstr(done, "start web") != NULL);
	}
}

static void a_later_order_waits_only_for_the_first_attempt(void **state)
{
	begin_at_home();
	ordered("second", A, 2);
	ordered("first", A, 1);
	ordered("also", A, 2);
	run(11,
	    "0 first starting, also order_wait, second order_wait, web order_wait; start first "
	    "if_wanted=yes; 5 first starting, also starting, second starting, web order_wait; "
	    "start first if_wanted=yes; start also if_wanted=yes; start second if_wanted=yes; 6 "
	    "first start_fails, also starting, second starting, web order_wait; 10 first "
	    "start_fails, also starting, second starting, web starting; start first if_wanted=yes; "
	    "start also if_wanted=yes; start second if_wanted=yes; start web if_wanted=yes");
	begin_at_home();
	struct vm_row *first = ordered("first", A, 1);
	run(1, "0 first starting, web order_wait; start first if_wanted=yes");
	store_operation(operation("start", first));
	run(61, "0 first locked, web order_wait; 59 first locked, web starting; start web "
	        "if_wanted=yes");
	begin_at_home();
	first = ordered("first", A, 1);
	store_operation(operation("set", first));
	run(1, "0 first locked, web starting; start web if_wanted=yes");
}

static void a_step_makes_a_limited_number_of_requests(void **state)
{
	char name[16];
	begin_at_home();
	d.topics = 0;
	for (int i = 0; i < 16; i++) {
		say(name, sizeof name, "m%d", i);
		machine(name, A);
	}
	assert_null(strstr(pass(1), "start web"));
	run(1, "0 start web if_wanted=yes");
}

/* ---- on the master ---- */

static void begin_as_master(bool has_fence)
{
	new_world();
	w.status.master = A;
	web = machine("web", B);
	guest(B, web, VM_RUNNING);
	set_memory(C, 2048);
	start_daemon(TOPIC_STATUS, (struct ha_settings){.has_fence = has_fence});
	w.members[B].state = UNREACHABLE;
}

static void a_machine_leaves_a_silent_host_when_its_permit_is_over(void **state)
{
	begin_as_master(false);
	run(3, "0 web permit_wait");
	w.permit_wait[B] = SECOND;
	run(1, "0 alert");
	w.permit_wait[B] = 0;
	w.status.master = C;
	run(2, "0 calm; nothing");
	w.status.master = A;
	run(11,
	    "0 alert; web starting; start web on=c if_wanted=yes (master); 5 start web on=a "
	    "if_wanted=yes (master); 6 web start_fails; 10 start web on=c if_wanted=yes (master)");
	web->node = web->armed = C;
	store(web);
	run(1, "0 calm; nothing");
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
		const char *done = pass(6);
		assert_only_in("planned accepted no-permit full",
		               strstr(done, "; start web on=a") != NULL);
		assert_only_in("old-level", strstr(done, "if_wanted") == NULL);
		assert_only_in("plan-unable full", strstr(done, "5 start web on=c") != NULL);
	}
}

static void the_machines_of_a_host_are_spread_by_their_memory(void **state)
{
	begin_as_master(false);
	w.permit_wait[B] = 0;
	set_memory(C, 1100);
	guest(B, machine("db", B), VM_RUNNING);
	run(1, "0 alert; db starting, web starting; start db on=c if_wanted=yes (master); start "
	       "web on=a if_wanted=yes (master)");
}

static void the_master_says_why_it_does_not_move_a_machine(void **state)
{
	begin_as_master(false);
	w.permit_wait[B] = 0;
	w.renews[A] = w.renews[C] = false;
	run(2, "0 web no_target");
	w.renews[C] = true;
	store_operation(operation("reboot", web));
	run(2, "0 alert; web locked");
	web->armed = 0;
	store(web);
	run(2, "0 calm; web needs_proof");
	store_host((struct host_row){.node = B, .dead = true});
	run(1, "0 web starting; start web on=c if_wanted=yes (master)");
	web->wanted = VM_WANTED_OFF;
	store(web);
	run(1, "0 nothing");
	web->wanted = VM_WANTED_RUNNING;
	web->node = web->armed = GONE;
	w.permit_wait[GONE] = 0;
	store(web);
	run(6, "0 web needs_proof");
	web->node = B;
	web->restart = false;
	web->autostart = true;
	store(web);
	machine("db", C);
	run(6, "0 nothing");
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
		const char *done = pass(1);
		assert_only_in("running interrupted no-report", strstr(done, "start web") != NULL);
		assert_only_in("running interrupted no-report", strstr(done, "web") != NULL);
	}
}

static void a_fail_over_keeps_the_order_while_a_machine_starts_on_its_new_host(void **state)
{
	begin_as_master(false);
	w.permit_wait[B] = 0;
	struct vm_row *first = ordered("first", B, 1);
	store_operation(operation("reboot", first));
	run(2, "0 alert; first locked, web order_wait");
	end_operations();
	run(1, "0 first starting, web order_wait; start first on=c if_wanted=yes (master)");
	first->node = first->armed = C;
	store(first);
	store_operation(operation("start", first));
	run(2, "");
	end_operations();
	run(1, "0 web starting; start web on=c if_wanted=yes (master)");
}

static void an_order_does_not_wait_for_what_cannot_start_or_has_started(void **state)
{
	begin_as_master(false);
	w.permit_wait[B] = 0;
	store_operation(operation("reboot", ordered("locked", B, 1)));
	run(6, "0 alert; locked locked, web order_wait; 5 locked locked, web starting; start web "
	       "on=c if_wanted=yes (master)");
	begin_as_master(false);
	w.permit_wait[B] = 0;
	struct vm_row *first = ordered("first", B, 1);
	equip(first,
	      DISK("/vms/first") "<interface type='bridge'><source bridge='br9'/></interface>");
	say(hosts[A].libvirt.bridges, sizeof hosts[A].libvirt.bridges, " br0 ");
	report(A);
	run(1, "0 alert; first starting, web order_wait; start first on=c if_wanted=yes (master)");
	w.renews[C] = false;
	run(5, "4 first no_target, web starting; start web on=a if_wanted=yes (master)");
	begin_as_master(false);
	w.permit_wait[B] = 0;
	w.renews[C] = false;
	first = ordered("first", B, 1);
	run(1, "0 alert; first starting, web order_wait; start first on=a if_wanted=yes (master)");
	first->node = first->armed = A;
	store(first);
	store_operation(operation("start", first));
	run(1, "0 first locked, web order_wait");
	end_operations();
	run(1, "0 first starting, web starting; start web on=a if_wanted=yes (master)");
}

static void a_host_that_still_has_its_permit_holds_up_no_other(void **state)
{
	begin_as_master(false);
	ordered("first", C, 1);
	w.members[C].state = UNREACHABLE;
	store_host((struct host_row){.node = B, .dead = true});
	run(1, "0 alert; first permit_wait, web starting; start web on=a if_wanted=yes (master)");
}

/* ---- the fence ---- */

static void a_host_is_fenced_once_its_kernel_is_silent(void **state)
{
	begin_as_master(true);
	d.step = 250 * MILLISECOND;
	machine("db", B);
	w.members[B].silent_knocks = 3;
	run(8, "0 alert; knock b; db permit_wait, web permit_wait; 0.5 knock b; 1 knock b; 1.25 "
	       "declare-dead b fence=yes (master); 1.5 knock b");
	d.step = 10 * SECOND;
	run(4, "0 knock b; 10 knock b; 20 knock b; 30 knock b; declare-dead b fence=yes (master)");
	w.members[B].state = REACHABLE;
	run(4, "0 calm; nothing");
	w.members[B].state = UNREACHABLE;
	run(4, "0 alert; knock b; db permit_wait, web permit_wait; 10 knock b; 20 knock b; 30 "
	       "knock b; declare-dead b fence=yes (master)");
}

static void each_silent_host_gets_its_own_knocks(void **state)
{
	begin_as_master(true);
	d.step = 250 * MILLISECOND;
	machine("db", C);
	w.members[C].state = UNREACHABLE;
	w.members[B].silent_knocks = w.members[C].silent_knocks = 3;
	run(8, "0 alert; knock c; db permit_wait, web permit_wait; 0.25 knock b; 0.5 knock c; 0.75 "
	       "knock b; 1 knock c; 1.25 knock b; declare-dead c fence=yes (master); 1.5 knock c; "
	       "declare-dead b fence=yes (master); 1.75 knock b");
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
		const char *done = pass(5);
		assert_only_in("silent", strstr(done, "declare-dead b") != NULL);
		assert_only_in("silent kernel-answers port-closed", strstr(done, "knock") != NULL);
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
		const char *done = pass(1);
		assert_only_in("silent exited never-heard", strstr(done, "declare-dead b") != NULL);
		assert_only_in("fenced per-disk", strstr(done, "start web on=a") != NULL);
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
		assert_only_in("right", strcmp(pass(1), "0 alert") == 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_boot_starts_each_machine_once_in_its_order),
	    cmocka_unit_test(a_boot_leaves_alone_what_needs_no_start),
	    cmocka_unit_test(a_boot_ends_only_with_a_master_and_a_current_ledger),
	    cmocka_unit_test(a_boot_gives_up_after_ten_minutes_with_a_master),
	    cmocka_unit_test(a_host_that_was_declared_dead_asks_to_be_taken_back),
	    cmocka_unit_test(a_failing_start_is_repeated_elsewhere_and_then_more_slowly),
	    cmocka_unit_test(a_host_says_why_it_does_not_start_a_machine),
	    cmocka_unit_test(a_copy_that_a_seizure_left_in_doubt_is_not_started),
	    cmocka_unit_test(a_later_order_waits_only_for_the_first_attempt),
	    cmocka_unit_test(a_step_makes_a_limited_number_of_requests),
	    cmocka_unit_test(a_machine_leaves_a_silent_host_when_its_permit_is_over),
	    cmocka_unit_test(the_master_follows_the_plan_and_then_its_own_choice),
	    cmocka_unit_test(the_machines_of_a_host_are_spread_by_their_memory),
	    cmocka_unit_test(the_master_says_why_it_does_not_move_a_machine),
	    cmocka_unit_test(without_a_record_the_last_report_says_whether_a_machine_should_run),
	    cmocka_unit_test(a_fail_over_keeps_the_order_while_a_machine_starts_on_its_new_host),
	    cmocka_unit_test(an_order_does_not_wait_for_what_cannot_start_or_has_started),
	    cmocka_unit_test(a_host_that_still_has_its_permit_holds_up_no_other),
	    cmocka_unit_test(a_host_is_fenced_once_its_kernel_is_silent),
	    cmocka_unit_test(each_silent_host_gets_its_own_knocks),
	    cmocka_unit_test(a_host_that_may_be_alive_is_not_fenced),
	    cmocka_unit_test(a_classic_stack_needs_the_fence_even_after_the_permit),
	    cmocka_unit_test(steps_follow_closely_only_while_a_fence_may_be_needed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

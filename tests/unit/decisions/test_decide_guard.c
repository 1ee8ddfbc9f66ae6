/* A host's part of `ha = restart`: permits, the hand's list, arming, and why a machine is off. */
#include "actions/vm/migration/migration.h"
#include "tests/unit/decisions/daemon.h"

static struct vm_row *web;

static void restart(struct ha_settings settings)
{
	start_daemon(TOPIC_GUARD, settings);
	d.watched = web;
}

static void begin(node_id node, node_id armed, enum vm_state state)
{
	new_world();
	web = machine("web", node);
	web->armed = armed;
	store(web);
	guest(node, web, state);
	restart((struct ha_settings){0});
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

/* As in a cluster with a member of an older release. */
static void begin_unrecorded(void)
{
	begin(A, A, VM_RUNNING);
	w.status.level = VM_WANTED_LEVEL - 1;
	want(VM_WANTED_UNKNOWN);
	pass(11);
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

static void a_machine_is_guarded_before_it_is_armed(void **state)
{
	begin(A, 0, VM_RUNNING);
	run(14, "0 save web without a permit; hand web; permits on; save web; guarded; 2 arm web; "
	        "12 arm web");
	web->armed = A;
	store(web);
	run(45, "");
	web->restart = false;
	store(web);
	run(3, "0 save nothing; hand nothing; permits off; idle; unguarded: its host does not "
	       "guard it yet");
	web->restart = true;
	web->armed = 0;
	store(web);
	d.hand_is_silent = true;
	run(3, "0 save web without a permit; hand web; permits on; busy");
	ha_guard_answered(d.ha, true, "");
	run(1, "0 save web; arm web; guarded");
}

static void nothing_is_armed_without_a_permit_a_current_ledger_and_libvirt(void **state)
{
	begin(A, 0, VM_RUNNING);
	w.renews[A] = false;
	w.permit.until = (struct deadline){0};
	run(3, "0 permits on; unguarded: this host has no permit from the master");
	w.renews[A] = true;
	w.permit.known = false;
	run(3, "0 unguarded: this node's ledger is behind its master's");
	w.permit.known = true;
	set_libvirt(A, INVENTORY_STUCK);
	run(3, "0 save web without a permit; hand web; save web; guarded");
	set_libvirt(A, INVENTORY_SEEN);
	run(3, "2 arm web");
	ha_host_shuts_down(d.ha);
	run(15, "");
}

static void a_row_with_the_old_key_is_guarded_but_not_changed(void **state)
{
	begin(A, 0, VM_RUNNING);
	w.members[GONE].successor = A;
	web->node = GONE;
	store(web);
	run(5, "0 save web without a permit; hand web; permits on; save web; guarded");
}

static void a_refusal_of_the_hand_is_recorded_once(void **state)
{
	begin(A, 0, VM_RUNNING);
	d.refusal = "no watchdog";
	run(25, "0 save web without a permit; hand web; permits on; unguarded: no watchdog; 1 "
	        "repeats the order; 2 arm web");
	d.refusal = NULL;
	run(12, "0 save web; arm web; guarded; 1 stops repeating; 10 arm web");
}

static void an_armed_machine_is_disarmed_if_the_hand_stays_away(void **state)
{
	begin_running();
	d.refusal = "no hand";
	ha_guard_answered(d.ha, false, d.refusal);
	run(3, "0 repeats the order; unguarded: no hand");
	d.refusal = NULL;
	run(3, "0 guarded; 1 stops repeating");
	d.refusal = "no hand";
	ha_guard_answered(d.ha, false, d.refusal);
	run(6, "0 repeats the order; unguarded: no hand; 4 arm web");
	begin(A, A, VM_RUNNING);
	d.hand_is_silent = true;
	run(8, "0 save web without a permit; hand web; permits on; unguarded: its host does not "
	       "guard it yet");
	ha_guard_answered(d.ha, false, "");
	run(5, "0 repeats the order; 1 stops repeating; 4 arm web");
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
		assert_only_in("right", strstr(pass(4), "arm web arriving") != NULL);
	}
}

static void arming_is_tried_again_soon_after_a_start(void **state)
{
	begin(A, 0, VM_OFF);
	want(VM_WANTED_OFF);
	run(4, "0 hand web; permits on; save nothing; guarded; 2 arm web");
	want(VM_WANTED_RUNNING);
	guest(A, web, VM_RUNNING);
	run(13, "0 save web; 1 arm web; 11 arm web");
}

static void a_machine_that_cannot_move_runs_without_a_permit_once_no_arming_is_open(void **state)
{
	begin(A, 0, VM_RUNNING);
	make_local();
	store_operation(operation("arm", NULL));
	run(25, "0 save web without a permit; hand web; permits on; save web; unguarded: it could "
	        "not run on another host; 2 arm web");
	end_operations();
	store_operation(operation("set", NULL));
	run(2, "0 hand nothing");
	store_operation(operation("arm", NULL));
	run(2, "");
	end_operations();
	want(VM_WANTED_UNKNOWN);
	w.status.level = VM_WANTED_LEVEL - 1;
	w.renews[A] = false;
	run(40, "21 unguarded: this host has no permit from the master");
	w.renews[A] = true;
	equip(web, DISK("/vms/web"));
	guest(A, web, VM_RUNNING);
	run(7, "0 hand web; arm web; guarded");
}

static void an_armed_machine_that_cannot_move_stays_guarded_until_it_is_disarmed(void **state)
{
	begin_running();
	make_local();
	run(25, "4 arm web; 14 arm web; 24 arm web");
	web->armed = 0;
	store(web);
	run(2, "0 hand nothing; unguarded: it could not run on another host");
	begin(A, 0, VM_RUNNING);
	make_local();
	run(12, "0 save web without a permit; hand web; permits on; save web; unguarded: it could "
	        "not run on another host; 2 arm web; 10 hand nothing");
}

/* ---- why a machine is off ---- */

static void a_machine_that_stops_with_its_permit_is_started_again(void **state)
{
	begin_running();
	w.renews[A] = false;
	run(29, "");
	guest(A, web, VM_OFF);
	run(40, "0 unguarded: this host has no permit from the master");
	w.renews[A] = true;
	run(2, "0 start web if_wanted=yes; guarded");
	guest(A, web, VM_RUNNING);
	run(7, "");
	guest(A, web, VM_OFF);
	run(1, "0 record web state=off at its version");
}

static void an_older_master_learns_of_the_stop_before_it_happens(void **state)
{
	begin_unrecorded();
	w.renews[A] = false;
	run(29, "27 interrupted web");
	guest(A, web, VM_OFF);
	run(5, "0 unguarded: this host has no permit from the master");
	w.renews[A] = true;
	run(2, "0 start web; guarded");
	guest(A, web, VM_RUNNING);
	run(7, "4 interrupted nothing");
	guest(A, web, VM_OFF);
	run(7, "");
}

static void a_machine_that_is_still_seen_running_may_be_about_to_stop(void **state)
{
	begin_unrecorded();
	w.renews[A] = false;
	run(28, "27 interrupted web");
	w.renews[A] = true;
	run(32, "30 interrupted nothing");
	d.refusal = "no hand";
	assert_non_null(strstr(pass(30), "26 interrupted web"));
}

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
		const char *done = pass(1);
		assert_only_in("slow", strstr(done, "start web") != NULL);
		assert_only_in("never-halted", strstr(done, "record web state=off") != NULL);
	}
}

static void a_shorter_permit_is_saved_before_the_hand_answers(void **state)
{
	begin_running();
	w.renews[A] = false;
	d.hand_is_silent = true;
	w.permit.until = deadline_in(&w.now, 10 * SECOND);
	run(2, "0 save web");
	assert_int_equal(ha_ran(d.ha)->until, w.permit.until.boot);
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
			ha_host_shuts_down(d.ha);
		assert_only_in("in-order other-crashes", strstr(pass(2), "record") != NULL);
		end_operations();
		const char *done = pass(7);
		assert_only_in("in-order other-crashes paused", strstr(done, "state=off") != NULL);
		assert_only_in("crash restarted", strstr(done, "start web") != NULL);
	}
}

static void a_power_off_is_remembered_until_it_is_recorded(void **state)
{
	begin_running();
	guest(A, web, VM_OFF);
	run(2, "0 record web state=off at its version; 1 record web state=off at its version");
	want(VM_WANTED_OFF);
	run(7, "0 save nothing");
	guest(A, web, VM_RUNNING);
	run(2, "0 save web; record web state=running at its version; 1 record web state=running at "
	       "its version");
	guest(A, web, VM_OFF);
	run(2, "0 save nothing");
	begin_running();
	guest(A, web, VM_OFF);
	pass(1);
	store_operation(operation("start", web));
	run(1, "0 save nothing; rechecks");
	end_operations();
	run(6, "0 stops rechecking; 4 start web if_wanted=yes");
}

static void an_old_report_does_not_undo_a_users_command(void **state)
{
	begin_running();
	want(VM_WANTED_OFF);
	run(6, "5 record web state=running at its version");
	guest(A, web, VM_OFF);
	run(2, "0 save nothing");
	want(VM_WANTED_RUNNING);
	store_operation(operation("set", web));
	run(8, "0 rechecks");
	end_operations();
	run(6, "0 stops rechecking; 4 start web if_wanted=yes");
}

static void a_report_counts_as_soon_as_it_has_agreed(void **state)
{
	begin_running();
	want(VM_WANTED_OFF);
	guest(A, web, VM_OFF);
	run(1, "0 save nothing");
	guest(A, web, VM_RUNNING);
	run(1, "0 save web; record web state=running at its version");
	want(VM_WANTED_UNKNOWN);
	run(1, "0 record web state=running at its version");
}

static void a_stop_by_a_user_ends_an_interruption(void **state)
{
	begin_running();
	guest(A, web, VM_OFF)->failed = true;
	report(A);
	run(1, "0 start web if_wanted=yes");
	want(VM_WANTED_OFF);
	run(7, "0 save nothing");
}

static void an_operation_on_a_running_machine_interrupts_nothing(void **state)
{
	begin_unrecorded();
	store_operation(operation("start", web));
	run(3, "0 rechecks");
	begin_running();
	store_operation(operation("set", web));
	store_host((struct host_row){.node = C, .evacuated = true});
	run(1, "0 rechecks");
	end_operations();
	store_operation(operation("start", NULL));
	guest(A, web, VM_OFF);
	run(1, "0 stops rechecking; record web state=off at its version");
}

static void without_a_permit_the_hand_can_only_be_released(void **state)
{
	begin_running();
	w.renews[A] = false;
	pass(30);
	struct vm_row *db = machine("db", A);
	run(2, "");
	web->restart = db->restart = false;
	store(web);
	store(db);
	run(2, "0 save nothing as overdue; hand nothing; permits off; idle");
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
	pass(6);
	assert_true(ha_ran(d.ha)->until > w.now.boot);
}

static void a_machine_without_a_record_gets_time_to_be_seen_running(void **state)
{
	FOR_VARIANTS("off running")
	{
		begin(A, A, is("off") ? VM_OFF : VM_RUNNING);
		want(VM_WANTED_UNKNOWN);
		assert_only_in("running", strstr(pass(10), "record") != NULL);
		assert_only_in("off", strstr(pass(1), "record web state=off") != NULL);
	}
}

/* ---- a new daemon ---- */

static void restart_after(duration left, enum vm_state state)
{
	static struct vm_ran ran;
	begin(A, A, state);
	ran = (struct vm_ran){w.now.boot + left, 1, {web->uuid}};
	restart((struct ha_settings){.ran = &ran});
	w.permit.known = false;
}

static void a_new_daemon_leaves_the_hand_alone_until_its_ledger_is_current(void **state)
{
	restart_after(20 * SECOND, VM_RUNNING);
	web->restart = false;
	store(web);
	run(3, "0 permits on; unguarded: this node's ledger is behind its master's");
	w.permit.known = true;
	run(3, "0 save nothing; hand nothing; permits off; idle; unguarded: its host does not "
	       "guard it yet");
	begin(B, B, VM_RUNNING);
	web->restart = false;
	store(web);
	run(3, "0 hand nothing; idle; unguarded: its host does not guard it yet");
}

static void a_new_daemon_tells_from_the_saved_permit_why_a_machine_is_off(void **state)
{
	restart_after(20 * SECOND, VM_OFF);
	run(2, "0 permits on; record web state=off at its version; unguarded: this node's ledger "
	       "is behind its master's; 1 record web state=off at its version");
	w.permit.known = true;
	run(1, "0 hand web; record web state=off at its version; guarded");
	restart_after(-40 * SECOND, VM_OFF);
	run(2, "0 permits on; unguarded: this node's ledger is behind its master's");
	w.permit.known = true;
	run(2, "0 hand web; start web if_wanted=yes; guarded");
	restart_after(20 * SECOND, VM_RUNNING);
	w.permit.known = true;
	run(2, "0 hand web; permits on; guarded");
}

/* ---- machines of other hosts ---- */

static void a_machine_that_leaves_is_not_guarded_until_it_comes_back(void **state)
{
	begin_running();
	web->node = B;
	store(web);
	run(8, "0 hand nothing; permits on; unguarded: its host does not guard it yet");
	web->node = A;
	store(web);
	run(2, "0 hand web; permits on; guarded");
	web->node = web->armed = B;
	store(web);
	run(2, "0 save nothing; hand nothing; permits on; idle; unguarded: its host does not guard "
	       "it yet");
	set_libvirt(A, INVENTORY_STUCK);
	run(2, "0 permits off");
	set_libvirt(A, INVENTORY_SEEN);
	w.status.level = VM_WANTED_LEVEL - 1;
	run(2, "");
}

static void both_hosts_guard_a_migrating_machine(void **state)
{
	begin(B, B, VM_RUNNING);
	w.status.level = VM_WANTED_LEVEL - 1;
	want(VM_WANTED_UNKNOWN);
	run(2, "0 hand nothing; idle; unguarded: its host does not guard it yet");
	migrate(B, A, false);
	run(2, "0 hand web; permits on; save nothing; rechecks; busy; guarded");
	end_operations();
	run(2, "0 hand nothing; permits off; stops rechecking; idle; unguarded: its host does not "
	       "guard it yet");
	migrate(B, A, true);
	run(2, "0 save nothing without a permit; hand web; permits on; interrupted web; save "
	       "nothing; rechecks; busy; guarded");
	web->armed = 0;
	store(web);
	run(2, "0 hand nothing; permits off; interrupted nothing; stops rechecking; idle; "
	       "unguarded: its host does not guard it yet");
}

static void after_a_boot_every_unrecorded_machine_counts_as_interrupted(void **state)
{
	begin_unrecorded();
	struct vm_row *db = machine("db", B);
	db->wanted = VM_WANTED_UNKNOWN;
	db->armed = A;
	store(db);
	guest(A, web, VM_OFF);
	restart((struct ha_settings){.boot = "1"});
	run(2, "0 save db without a permit; hand web; permits on; interrupted web db; save db; "
	       "start web (autostart); booting; guarded");
	guest(A, web, VM_RUNNING);
	run(7, "0 save web db; booted; 1 interrupted db");
}

static void a_changed_list_of_the_same_length_is_saved_and_published(void **state)
{
	begin_unrecorded();
	struct vm_row *db = machine("db", A);
	db->wanted = VM_WANTED_UNKNOWN;
	store(db);
	guest(A, web, VM_OFF)->failed = true;
	report(A);
	run(1, "0 hand web db; interrupted web; start web");
	guest(A, db, VM_RUNNING);
	run(1, "0 save web db");
	want(VM_WANTED_OFF);
	guest(A, db, VM_OFF)->failed = true;
	report(A);
	run(1, "0 save db; interrupted db; start db");
	db->wanted = VM_WANTED_OFF;
	store(db);
	guest(A, web, VM_RUNNING);
	run(1, "0 save web; interrupted nothing");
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
		assert_int_equal(d.listed_count, is("migration") ? 2 : 1);
		end_operations();
		pass(1);
		assert_int_equal(d.listed_count, 1);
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
	run(28, "");
	assert_true(ha_guards(d.ha, &w.now, &web->uuid, &reason));
	advance(SECOND);
	assert_false(ha_guards(d.ha, &w.now, &web->uuid, &reason));
	run(6, "0 unguarded: its host does not guard it yet; 3 arm web");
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

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_machine_is_guarded_before_it_is_armed),
	    cmocka_unit_test(nothing_is_armed_without_a_permit_a_current_ledger_and_libvirt),
	    cmocka_unit_test(a_row_with_the_old_key_is_guarded_but_not_changed),
	    cmocka_unit_test(a_refusal_of_the_hand_is_recorded_once),
	    cmocka_unit_test(an_armed_machine_is_disarmed_if_the_hand_stays_away),
	    cmocka_unit_test(
		a_machine_that_arrives_at_a_host_without_a_watchdog_is_disarmed_at_once),
	    cmocka_unit_test(arming_is_tried_again_soon_after_a_start),
	    cmocka_unit_test(
		a_machine_that_cannot_move_runs_without_a_permit_once_no_arming_is_open),
	    cmocka_unit_test(an_armed_machine_that_cannot_move_stays_guarded_until_it_is_disarmed),
	    cmocka_unit_test(a_machine_that_stops_with_its_permit_is_started_again),
	    cmocka_unit_test(an_older_master_learns_of_the_stop_before_it_happens),
	    cmocka_unit_test(a_machine_that_is_still_seen_running_may_be_about_to_stop),
	    cmocka_unit_test(a_slow_halt_by_the_hand_is_no_power_off),
	    cmocka_unit_test(a_shorter_permit_is_saved_before_the_hand_answers),
	    cmocka_unit_test(only_a_guest_that_ends_in_order_is_recorded_as_off),
	    cmocka_unit_test(a_power_off_is_remembered_until_it_is_recorded),
	    cmocka_unit_test(an_old_report_does_not_undo_a_users_command),
	    cmocka_unit_test(a_report_counts_as_soon_as_it_has_agreed),
	    cmocka_unit_test(a_stop_by_a_user_ends_an_interruption),
	    cmocka_unit_test(an_operation_on_a_running_machine_interrupts_nothing),
	    cmocka_unit_test(without_a_permit_the_hand_can_only_be_released),
	    cmocka_unit_test(the_saved_permit_stays_overdue_until_every_machine_runs_again),
	    cmocka_unit_test(a_machine_without_a_record_gets_time_to_be_seen_running),
	    cmocka_unit_test(a_new_daemon_leaves_the_hand_alone_until_its_ledger_is_current),
	    cmocka_unit_test(a_new_daemon_tells_from_the_saved_permit_why_a_machine_is_off),
	    cmocka_unit_test(a_machine_that_leaves_is_not_guarded_until_it_comes_back),
	    cmocka_unit_test(both_hosts_guard_a_migrating_machine),
	    cmocka_unit_test(after_a_boot_every_unrecorded_machine_counts_as_interrupted),
	    cmocka_unit_test(a_changed_list_of_the_same_length_is_saved_and_published),
	    cmocka_unit_test(only_rows_that_matter_wake_the_guard),
	    cmocka_unit_test(the_end_of_a_migration_is_noticed_among_other_machines),
	    cmocka_unit_test(the_hook_lets_an_armed_machine_start_only_under_guard),
	    cmocka_unit_test(the_guard_ends_with_the_permit_that_the_hand_has),
	    cmocka_unit_test(a_full_list_keeps_every_armed_machine),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A command follows another so quickly that a host's report does not show the first one's result.
 */
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static void the_former_host_is_asked_whether_the_guest_still_runs(void **state)
{
	static const char *const commands[] = {"start", "migrate"};
	for (int migrates = 0; migrates < 2; migrates++) {
		FOR_VARIANTS("off absent runs fails hangs garbled silent")
		{
			begin("");
			guest(C, web, VM_PAUSED)->state = is("runs") ? VM_RUNNING : VM_OFF;
			truth[C].fails = is("fails");
			truth[C].hangs = is("hangs");
			if (is("absent garbled"))
				truth[C].description = is("absent") ? "{}" : "";
			if (is("silent"))
				w.members[C].state = UNREACHABLE;
			arguments_add(&op->arguments, "name", "web");
			if (migrates)
				arguments_add(&op->arguments, "to", "b");
			assert_only_in("off absent", is_accepted("vm", commands[migrates]));
			assert_only_in("off absent", !says("where it is not placed"));
		}
	}
}

static void a_guest_that_has_just_powered_itself_off_can_start_elsewhere(void **state)
{
	FOR_VARIANTS("off runs fails")
	{
		begin("");
		guest(A, web, VM_RUNNING)->state = is("runs") ? VM_RUNNING : VM_OFF;
		truth[A].fails = is("fails");
		arguments_add(&op->arguments, "name", "web");
		arguments_add(&op->arguments, "on", "b");
		assert_only_in("off", is_accepted("vm", "start"));
	}
}

static void an_edit_or_a_snapshot_does_not_hide_a_start_or_a_stop(void **state)
{
	for (int starts = 0; starts < 2; starts++) {
		FOR_VARIANTS("snapshot attach detach disarm reboot reset signal")
		{
			char verb[OPERATION_WORD_MAX + 1];
			begin("");
			const struct vm_seen *seen = guest(A, web, starts ? VM_OFF : VM_RUNNING);
			say(verb, sizeof verb, "%.*s", (int)variant.size,
			    (const char *)variant.data);
			store_audit(audit(starts ? "start" : "stop", "web", "a"));
			store_audit(audit(verb, "web", "a"));
			assert_int_equal(vm_state_lately(view, seen, "a", w.now.wall),
			                 starts ? VM_RUNNING : VM_OFF);
		}
	}
}

static void note_migration(const char *name, const char *target, const char *state)
{
	struct audit_row *row = audit("migrate", name, target);
	arguments_add(&row->arguments, "state", state);
	store_audit(row);
}

static void the_last_command_decides_if_the_host_cannot_answer(void **state)
{
	for (int reported = 0; reported < 2; reported++) {
		FOR_VARIANTS("off started paused resumed migrated migrated-paused migrated-off "
		             "other-disk")
		{
			begin(DISK("/vms/web"));
			struct vm_row *db = machine("db", C);
			equip(db, is("other-disk") ? DISK("/vms/db") : DISK("/vms/web"));
			truth[C].fails = true;
			if (reported)
				guest(C, db, VM_OFF);
			if (is("started other-disk"))
				store_audit(audit("start", "db", "c"));
			if (is("paused resumed"))
				store_audit(audit(is("paused") ? "pause" : "resume", "db", "c"));
			if (is("migrated-paused"))
				note_migration("db", "c", "paused");
			if (is("migrated migrated-off"))
				note_migration("db", "c", is("migrated") ? "running" : "off");
			arguments_add(&op->arguments, "name", "web");
			assert_only_in("off migrated-off other-disk", is_accepted("vm", "start"));
			assert_only_in("off migrated-off other-disk", !says("is in use by"));
		}
	}
}

/* The commands that need the disk of "db" for themselves. */
enum use { START, COPY, USES };

static struct vm_row *begin_with_a_common_disk(void)
{
	begin(DISK("/vms/data.raw"));
	add_volume("vms", "data", 0, "t");
	struct vm_row *db = machine("db", C);
	equip(db, DISK("/vms/data.raw"));
	return db;
}

static void assert_free_only_in(const char *variants, enum use use)
{
	if (use == START) {
		arguments_add(&op->arguments, "name", "web");
	} else {
		arguments_add(&op->arguments, "volume", "vms/data");
		arguments_add(&op->arguments, "new", "next");
	}
	assert_only_in(variants,
	               use == START ? is_accepted("vm", "start") : is_accepted("volume", "copy"));
	assert_only_in(variants, !says("is in use by"));
}

static void a_disk_is_free_only_when_the_host_confirms_a_stop(void **state)
{
	for (enum use use = START; use < USES; use++) {
		FOR_VARIANTS("off runs fails hangs")
		{
			guest(C, begin_with_a_common_disk(), VM_RUNNING)->state =
			    is("runs") ? VM_RUNNING : VM_OFF;
			truth[C].fails = is("fails");
			truth[C].hangs = is("hangs");
			store_audit(audit("stop", "db", "c"));
			assert_free_only_in("off", use);
		}
	}
}

static void the_host_is_asked_although_it_has_not_reported_a_start(void **state)
{
	for (enum use use = START; use < USES; use++) {
		FOR_VARIANTS("off went-off runs unreported")
		{
			struct vm_seen *db = guest(C, begin_with_a_common_disk(), VM_OFF);
			if (is("unreported")) {
				hosts[C].guest_count--;
				report(C);
				hosts[C].guest_count++;
			}
			db->state = is("runs unreported") ? VM_RUNNING : VM_OFF;
			if (is("went-off"))
				store_audit(audit("start", "db", "c"));
			assert_free_only_in("off went-off", use);
		}
	}
}

static void a_start_does_not_expire_while_the_host_is_silent(void **state)
{
	char page[FACT_KEY_MAX + 1];
	page_key(FACT_KEY_VM, 0, page);
	for (enum use use = START; use < USES; use++) {
		FOR_VARIANTS("stopped went-off started unreported")
		{
			const struct vm_row *db = begin_with_a_common_disk();
			if (!is("unreported"))
				guest(C, db, VM_OFF);
			store_audit(audit(is("stopped") ? "stop" : "start", "db", "c"));
			w.members[C].state = UNREACHABLE;
			w.now.wall += 3600 * SECOND;
			set_fact(C, page, vm_fact_of(view, C, page))->age =
			    (is("went-off") ? 3000 : 3600) * SECOND;
			assert_free_only_in("stopped went-off", use);
		}
	}
}

static void an_old_start_on_a_host_without_a_report_does_not_count(void **state)
{
	FOR_VARIANTS("old recent")
	{
		begin_with_a_common_disk();
		store_audit(audit("start", "db", "c"));
		set_fact(C, FACT_KEY_VM, (struct bytes){0});
		w.now.wall += 3600 * SECOND;
		w.members[C].state = UNREACHABLE;
		w.members[C].since = (is("old") ? 60 : 3600) * SECOND;
		assert_free_only_in("old", START);
	}
}

static void an_evacuation_does_not_skip_a_guest_that_has_just_started(void **state)
{
	FOR_VARIANTS("off started migrated")
	{
		struct engine_request child = {.noun = "vm", .verb = "migrate"};
		begin("");
		if (is("started"))
			store_audit(audit("start", "web", "a"));
		if (is("migrated"))
			note_migration("web", "a", "running");
		arguments_add(&op->arguments, "name", "a");
		arguments_add(&child.arguments, "name", "web");
		const struct step_context step = {
		    .view = view, .operation = op, .now_wall = w.now.wall};
		assert_only_in("off",
		               verb_evacuate_workflow.workflow(&step, &child, &why) == STEP_SKIP);
	}
}

static void a_guest_that_went_off_right_after_a_migration_can_be_deleted(void **state)
{
	FOR_VARIANTS("off runs")
	{
		begin("")->state = is("off") ? VM_OFF : VM_RUNNING;
		note_migration("web", "a", "running");
		arguments_add(&op->arguments, "name", "web");
		arguments_add(&op->arguments, "confirm", "web");
		assert_only_in("off", is_accepted("vm", "delete"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_former_host_is_asked_whether_the_guest_still_runs),
	    cmocka_unit_test(a_guest_that_has_just_powered_itself_off_can_start_elsewhere),
	    cmocka_unit_test(an_edit_or_a_snapshot_does_not_hide_a_start_or_a_stop),
	    cmocka_unit_test(the_last_command_decides_if_the_host_cannot_answer),
	    cmocka_unit_test(a_disk_is_free_only_when_the_host_confirms_a_stop),
	    cmocka_unit_test(the_host_is_asked_although_it_has_not_reported_a_start),
	    cmocka_unit_test(a_start_does_not_expire_while_the_host_is_silent),
	    cmocka_unit_test(an_old_start_on_a_host_without_a_report_does_not_count),
	    cmocka_unit_test(an_evacuation_does_not_skip_a_guest_that_has_just_started),
	    cmocka_unit_test(a_guest_that_went_off_right_after_a_migration_can_be_deleted),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

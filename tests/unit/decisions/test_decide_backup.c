/* The plan of `backup run`. It is made in the master's loop, which also renews the lease. */
#include "actions/backup/verb_backup.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static struct engine_view plain, counting;
static unsigned audit_scans;

static bool count_scans(void *context, enum registry_kind kind, uint32_t *cursor,
                        struct registry_row *out)
{
	audit_scans += kind == REGISTRY_AUDIT && *cursor == 0;
	return plain.next_row(context, kind, cursor, out);
}

static void begin_dry_run(void)
{
	begin(DISK("/vms/web"));
	add_repository();
	give("name", "web");
	sent.dry_run = true;
}

static unsigned scans_beside(int other_guests)
{
	char name[16];
	begin_dry_run();
	for (int i = 0; i < other_guests; i++) {
		say(name, sizeof name, "guest%d", i);
		guest(i % 2 == 0 ? A : B, machine(name, i % 2 == 0 ? A : B),
		      i % 2 == 0 ? VM_OFF : VM_RUNNING);
	}
	const struct engine_view *usual = view;
	counting = plain = *view;
	counting.next_row = count_scans;
	view = &counting;
	audit_scans = 0;
	json_t *entry = backup_planned_entry(&(struct plan_context){
	    .view = view, .arguments = &op->arguments, .now_wall = w.now.wall});
	assert_non_null(entry);
	assert_int_equal(audit_scans, 0);
	json_decref(entry);
	assert_true(is_accepted("backup", "run"));
	view = usual;
	return audit_scans;
}

static void the_audit_log_is_not_read_for_each_guest(void **state)
{
	unsigned alone = scans_beside(0);
	assert_int_not_equal(alone, 0);
	assert_int_equal(scans_beside(10), alone);
}

static void a_guest_is_no_writer_on_a_host_that_it_has_left(void **state)
{
	FOR_VARIANTS("left runs")
	{
		begin_dry_run();
		guest(B, web, VM_RUNNING);
		hosts[B].guest_count = !is("left");
		assert_only_in("left", is_accepted("backup", "run"));
	}
}

static void only_a_guest_that_runs_now_is_a_writer(void **state)
{
	FOR_VARIANTS("off running alias just-started just-stopped")
	{
		begin_dry_run();
		struct vm_row *other = machine("db", A);
		equip(other, is("alias") ? DISK("/mnt/web") : DISK("/vms/web"));
		guest(A, other, is("off just-started") ? VM_OFF : VM_RUNNING);
		if (is("just-started just-stopped"))
			hosts[A].guests[1].state = is("just-started") ? VM_RUNNING : VM_OFF;
		assert_only_in("off just-stopped", is_accepted("backup", "run"));
		assert_only_in("running alias just-started", says("in use by 'db'"));
	}
}

/* No lock or counter of a logical volume shows the writes of another host. */
static void a_real_run_finds_a_writer_on_another_host(void **state)
{
	FOR_VARIANTS("off running just-started unreported silent dead")
	{
		begin_dry_run();
		sent.dry_run = false;
		struct vm_row *other = machine("db", B);
		equip(other, DISK("/vms/web"));
		struct vm_seen *seen =
		    guest(B, other, is("off just-started") ? VM_OFF : VM_RUNNING);
		if (is("just-started"))
			seen->state = VM_RUNNING;
		if (is("unreported")) {
			hosts[B].guest_count = 0;
			report(B);
			hosts[B].guest_count = 1;
		}
		if (is("silent dead"))
			silence(B, is("dead"));
		bool accepted = is_accepted("backup", "run");
		assert_only_in("off dead", accepted);
		assert_true(accepted || says("in use by 'db'"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_audit_log_is_not_read_for_each_guest),
	    cmocka_unit_test(only_a_guest_that_runs_now_is_a_writer),
	    cmocka_unit_test(a_real_run_finds_a_writer_on_another_host),
	    cmocka_unit_test(a_guest_is_no_writer_on_a_host_that_it_has_left),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Commands on a volume that another command has just given to a guest, or taken from it. */
#include "actions/vm/given_volumes.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static void an_old_report_does_not_hold_a_detached_volume(void **state)
{
	FOR_VARIANTS("detached edited silent")
	{
		struct vm_seen *on_host = begin(DISK("/vms/x.raw"));
		add_volume("vms", "x", 0, "tag-x");
		equip(web, "");
		if (!is("edited")) { /* The host does not report this. */
			vm_needs_written(web->definition, &on_host->needs);
			on_host->needs.state = NEEDS_RESOLVED;
		}
		truth[A].hangs = is("silent");
		give("volume", "vms/x");
		assert_only_in("detached", is_accepted("volume", "remove"));
		assert_only_in("edited silent", says("has it as a disk"));
	}
}

static bool has_lock(const char *wanted)
{
	const char *name;
	bool waits;
	for (uint32_t cursor = 0; locks_next(&plan.locks, &cursor, &waits, &name);) {
		if (strcmp(name, wanted) == 0)
			return true;
	}
	return false;
}

static void the_master_checks_and_locks_a_given_volume(void **state)
{
	FOR_VARIANTS("free removed replaced taken")
	{
		char noted[GIVEN_VOLUMES_SIZE] = "";
		begin(is("taken") ? DISK("/vms/x.raw") : "");
		struct volume_row volume = add_volume("vms", "x", 0, "tag-x");
		volume.operation += is("replaced");
		given_volume_note(&volume, noted);
		if (is("removed"))
			drop_volume("vms", "x", 0);
		give(GIVEN_VOLUMES, noted);
		sent.blob = text_bytes(
		    "<domain><name>new</name><devices>" DISK("/vms/x.raw") "</devices></domain>");
		assert_only_in("free", is_accepted("vm", "define") && has_lock("volume vms/x"));
		assert_only_in("removed replaced", says("removed or renamed meanwhile"));
		assert_only_in("taken", says("has it as a disk"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_old_report_does_not_hold_a_detached_volume),
	    cmocka_unit_test(the_master_checks_and_locks_a_given_volume),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

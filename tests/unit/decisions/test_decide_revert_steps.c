/* The steps of `vm revert`: what they check again, rename and delete. */
#include "tests/unit/decisions/fixtures/migrated_guest.h"

static const struct verb *const verb = &verb_revert_state;

static void the_steps_look_again(void **state)
{
	FOR_VARIANTS("fine undefined edited started garbled behind unmounted confirmed")
	{
		begin("");
		migrate(A, "/vms/old", DISK("/vms/old"), DISK("/vms/new"));
		assert_true(reverts(WHOLE));
		launch();
		if (is("behind"))
			end_operations();
		if (is("confirmed"))
			committed(kept_change(&changes, &list, true));
		set_folder(A, is("unmounted") ? INVENTORY_UNKNOWN : INVENTORY_SEEN);
		assert_only_in("behind unmounted confirmed",
		               !may_begin(verb, "find the old disks"));
		assert_only_in("fine undefined unmounted confirmed",
		               may_begin(verb, "check that it is off") &&
		                   accepts_guest(verb, "check that it is off") &&
		                   may_begin(verb, "commit"));
	}
	FOR_VARIANTS("undefined defined garbled")
	{
		begin_migrated(A, "");
		delete_web();
		assert_true(reverts(WHOLE));
		launch();
		assert_true(may_begin(verb, "check that it is not defined") &&
		            may_begin(verb, "commit"));
		assert_only_in("undefined", accepts_guest(verb, "check that it is not defined"));
		assert_only_in("defined", says("vm adopt"));
	}
}

static void a_dead_host_must_stay_dead_until_the_commit(void **state)
{
	begin_migrated(B, DISK("/vms/new"));
	silence(A, true);
	assert_true(reverts(WHOLE));
	launch();
	assert_true(may_begin(verb, "commit"));
	w.members[A].state = REACHABLE;
	assert_false(may_begin(verb, "commit"));
	assert_false(may_begin(verb, "check that it is not defined"));
}

static uint32_t disks_given_to(const char *name)
{
	assert_true(builds(verb, name) && disk_list_decode(text_bytes(built.input), &list));
	return list.count;
}

static void the_steps_rename_only_what_they_found_and_delete_no_disk(void **state)
{
	FOR_VARIANTS("killed unseen found")
	{
		begin_migrated(B, DISK("/vms/new"));
		assert_true(reverts(WHOLE));
		launch();
		assert_int_equal(judge(verb, "find the newer disks", is("unseen"), ""), STEP_OK);
		assert_int_equal(disks_given_to("keep the present state"), is("found"));
		assert_int_equal(disks_given_to("delete the spare copies"), 0);
	}
}

static void a_disk_that_was_attached_since_is_detached_and_keeps_its_name(void **state)
{
	static const struct {
		const char *drive;
		bool is_detached;
	} cases[] = {
	    {DRIVE("vdb", "/vms/x", ""), true},
	    {DRIVE("vdb", "/dev/essaim/mirror/x", ""), true},
	    {DRIVE("vdc", "/dev/sdc", ""), true},
	    {DRIVE("vdb", "/dev/sdb", ""), false},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		begin("");
		mirror(web, DRBD_PER_DISK);
		add_volume("mirror", "x", 0, "t");
		migrate(A, "/srv/old", DISK("/srv/old") DRIVE("vdb", "/dev/sdb", ""),
		        cases[i].drive);
		assert_true(reverts(WHOLE));
		assert_int_equal(announces("detach"), cases[i].is_detached);
		launch();
		assert_int_equal(disks_given_to("keep the present state"), 0);
	}
}

/* The definition names the UEFI variables, so they are known without a report. */
static void begin_replicated(void)
{
	begin("");
	replicate_web();
	web->definition =
	    text_bytes("<domain><name>web</name><os><nvram>/nvram/web</nvram></os><devices>" DISK(
		"/dev/essaim/mirror/disk") "</devices></domain>");
	store(web);
	guest(A, web, VM_OFF);
}

static void the_state_volume_is_left_alone_unless_firmware_returns_to_it(void **state)
{
	FOR_VARIANTS("returns no-firmware third-host unfinished")
	{
		struct drbd_row volume;
		begin_replicated();
		assert_true(drbd_find(view, "r1", &volume, NULL));
		volume.phase = is("unfinished") ? DRBD_BUILDING : DRBD_READY;
		store_resource(&volume);
		keep_state("essaim-7-0", web, NULL, NULL);
		list.source = is("third-host") ? C : A;
		say(list.firmware[0], DISK_PATH_SIZE, "%s", is("no-firmware") ? "" : "/nvram/web");
		update_record();
		assert_true(reverts(WHOLE));
		launch();
		assert_only_in("returns", may_begin(verb, "promote its state volume"));
		assert_only_in("returns",
		               may_begin(verb, "load its present UEFI variables and TPM state"));
	}
}

static void the_steps_stop_without_their_rows_or_room_in_the_memo(void **state)
{
	begin_migrated(B, DISK("/vms/new"));
	assert_true(reverts(WHOLE));
	launch();
	committed(kept_change(&changes, &list, true));
	assert_false(builds(verb, "keep the present state") ||
	             builds(verb, "delete the spare copies"));
	delete_web();
	assert_false(accepts_guest(verb, "check that it is off") || may_begin(verb, "commit"));
	fill_memo(op->memo, 0);
	assert_int_equal(judge(verb, "find the newer disks", 1, ""), STEP_FAILED);
}

static void a_state_without_disks_has_no_spare_copy(void **state)
{
	begin("");
	migrate(A, NULL, "", "");
	assert_true(reverts(WHOLE));
	launch();
	assert_int_equal(disks_given_to("delete the spare copies"), 0);
}

static void of_a_deleted_guest_only_the_copy_of_the_definition_is_deleted(void **state)
{
	struct disk_copy archive = {0};
	begin_migrated(A, "");
	state_archive_path(WEB_UUID, archive.from.path);
	archive.to = archive.from;
	list.disks[list.count++] = archive;
	update_record();
	delete_web();
	assert_true(reverts(WHOLE));
	launch();
	assert_int_equal(disks_given_to("delete the spare copies"), 1);
	assert_string_equal(list.disks[0].from.path, archive.from.path);
}

static void a_deleted_guest_returns_with_the_contents_of_its_own_state_volume(void **state)
{
	FOR_VARIANTS("kept replaced forgotten guest-exists")
	{
		begin_replicated();
		add_volume("mirror", VM_STATE_VOLUME_PREFIX WEB_UUID, 0, "tag-state");
		keep_state("essaim-7-0", web, "/dev/essaim/mirror/" VM_STATE_VOLUME_PREFIX WEB_UUID,
		           NO_SOURCE);
		say(list.firmware[0], DISK_PATH_SIZE, "/nvram/web");
		update_record();
		if (is("replaced"))
			add_volume("mirror", VM_STATE_VOLUME_PREFIX WEB_UUID, 0, "newer");
		if (is("forgotten"))
			drop_volume("mirror", VM_STATE_VOLUME_PREFIX WEB_UUID, 0);
		if (!is("guest-exists"))
			delete_web();
		assert_true(reverts(WHOLE));
		launch();
		assert_only_in("kept",
		               !may_begin(verb, "replicate its UEFI variables and TPM state"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_steps_look_again),
	    cmocka_unit_test(a_dead_host_must_stay_dead_until_the_commit),
	    cmocka_unit_test(the_steps_rename_only_what_they_found_and_delete_no_disk),
	    cmocka_unit_test(a_disk_that_was_attached_since_is_detached_and_keeps_its_name),
	    cmocka_unit_test(the_state_volume_is_left_alone_unless_firmware_returns_to_it),
	    cmocka_unit_test(the_steps_stop_without_their_rows_or_room_in_the_memo),
	    cmocka_unit_test(a_state_without_disks_has_no_spare_copy),
	    cmocka_unit_test(of_a_deleted_guest_only_the_copy_of_the_definition_is_deleted),
	    cmocka_unit_test(a_deleted_guest_returns_with_the_contents_of_its_own_state_volume),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The records that a finished `vm revert` keeps, changes and drops. */
#include "tests/unit/decisions/fixtures/migrated_guest.h"

static void start(enum form form)
{
	if (!reverts(form))
		fail_msg("%s", why.text);
	op->number = 20;
	launch();
}

/* Reads the record of the replaced state into `list`. */
static bool has_new_record(void)
{
	char tag[VOLUME_TAG_MAX + 1];
	volume_tag(op, tag);
	return kept_find(view, tag, &list);
}

static void the_replaced_state_takes_the_place_of_the_old_one_and_never_expires(void **state)
{
	for (enum form form = WHOLE; form < FORMS; form++) {
		FOR_VARIANTS("undone confirmed no-list unmanaged dead done")
		{
			begin_migrated(B, DISK("/vms/new"));
			if (is("dead"))
				silence(A, true);
			start(form);
			if (is("confirmed"))
				committed(kept_change(&changes, &list, true));
			if (is("no-list"))
				drop_blob();
			if (is("unmanaged"))
				delete_web();
			assert_only_in(
			    "undone dead done",
			    finish(form == LEVEL_6 ? &verb_vm_revert : &verb_revert_state));
			assert_only_in("undone no-list unmanaged", kept_exists(view, "essaim-7-0"));
			if (is("unmanaged"))
				continue;
			assert_only_in("dead done", stored("web")->node == B);
			assert_only_in(form == WHOLE ? "dead done" : "done", has_new_record());
			if (!has_new_record())
				continue;
			assert_int_equal(list.count, is("done"));
			assert_false(kept_has_expired(view, &list, 0, w.now.wall + 3600 * SECOND));
		}
	}
}

static void an_old_cluster_keeps_the_record_if_the_disks_were_changed_meanwhile(void **state)
{
	begin_migrated(B, DISK("/vms/new"));
	start(LEVEL_6);
	equip(web, DISK("/vms/x"));
	assert_true(!finish(&verb_vm_revert) && kept_exists(view, "essaim-7-0"));
}

static void only_a_renamed_volume_loses_its_record(void **state)
{
	static const struct {
		const char *storage, *path;
		node_id node;
		bool is_renamed;
	} places[] = {
	    {"vms", "/vms/new.raw", 0, true},
	    {"srv", "/srv/new.raw", A, true},
	    {"mirror", "/dev/essaim/mirror/new", 0, false},
	};
	for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
		FOR_VARIANTS("whole replaced after-migration after-restore")
		{
			char drive[128];
			say(drive, sizeof drive, DISK("%s"), places[i].path);
			begin("");
			add_local_storage();
			mirror(web, DRBD_PER_DISK);
			add_volume("vms", "old", 0, "tag-old");
			migrate(B, "/vms/old.raw", DISK("/vms/old.raw"), drive);
			drop_volume("vms", "old", 0);
			struct volume_row newer =
			    add_volume(places[i].storage, "new", places[i].node, "tag-new");
			newer.disk_id = list.disks[0].id;
			committed(volume_change(&changes, &newer, false, REGISTRY_ANY));
			say(list.disks[0].to.path, DISK_PATH_SIZE, "%s", places[i].path);
			list.disks[0].to.kind = places[i].is_renamed ? DISK_FILE : DISK_DEVICE;
			list.keeps_volumes = is("after-restore");
			update_record();
			start(is("whole") ? WHOLE : ONLY_DISKS);
			if (is("replaced"))
				add_volume(newer.storage, "new", newer.node, "tag-other");
			assert_true(finish(&verb_revert_state) && has_volume("vms", "old", 0));
			assert_int_equal(has_volume(newer.storage, "new", newer.node),
			                 is("replaced") || !places[i].is_renamed);
			assert_int_equal(has_new_record() && list.count == 1,
			                 places[i].is_renamed || is("whole after-restore"));
		}
	}
}

static void a_deletion_stops_expiring_if_its_guest_returns_in_an_older_state(void **state)
{
	FOR_VARIANTS("later earlier other-guest migration guest-exists remnant only-disks")
	{
		const char *tag = is("earlier") ? "essaim-6-0" : "essaim-9-0";
		begin_migrated(B, DISK("/vms/new"));
		keep_state(tag, is("other-guest") ? machine("db", C) : web, "/vms/x", "/vms/x");
		say(list.deleted, sizeof list.deleted, "%s", is("migration") ? "" : "web");
		list.remnant = is("remnant");
		update_record();
		if (is("remnant only-disks"))
			committed(state_drop(view, &list, &changes));
		if (!is("guest-exists"))
			delete_web();
		start(WHOLE);
		assert_true(finish(&verb_revert_state) && kept_find(view, tag, &list) &&
		            kept_has_disks(&list));
		assert_only_in("later", list.whole);
		assert_only_in("later only-disks", !kept_has_expired(view, &list, 0, w.now.wall));
		assert_only_in("guest-exists", has_new_record());
	}
}

static void a_later_record_gives_up_only_the_disk_that_returns(void **state)
{
	FOR_VARIANTS("state remnant larger-remnant")
	{
		begin("");
		migrate(B, "/srv/old", DISK("/srv/old") DRIVE("vdb", "/vms/x", ""),
		        DRIVE("vdb", "/vms/x", ""));
		keep_state("essaim-9-0", web, "/vms/x", "/vms/y");
		if (is("larger-remnant"))
			list.disks[list.count++] =
			    (struct disk_copy){.from.path = "/vms/z", .to.path = "/vms/z"};
		if (!is("state"))
			committed(state_drop(view, &list, &changes));
		keep_disk("essaim-5-0", ONE_UUID);
		list.count = 0;
		update_record();
		equip(web, "");
		guest(A, web, VM_OFF);
		start(WHOLE);
		assert_true(finish(&verb_revert_state) && kept_exists(view, "essaim-5-0"));
		assert_only_in("state", kept_state(view, "essaim-9-0").size > 0);
		assert_only_in("remnant", !kept_find(view, "essaim-9-0", &list));
		if (is("remnant"))
			continue;
		assert_string_equal(list.disks[0].from.path, NO_SOURCE);
		assert_only_in("larger-remnant", kept_has_disks(&list));
	}
}

static void a_disk_without_a_tag_is_not_taken_from_other_records(void **state)
{
	begin_migrated(B, DISK("/vms/new"));
	committed(kept_change(&changes, &list, false));
	keep_disk("essaim-5-0", ONE_UUID);
	start(ONLY_DISKS);
	assert_true(finish(&verb_revert_state) && kept_find(view, "essaim-5-0", &list) &&
	            kept_has_disks(&list));
}

static void an_earlier_state_follows_a_file_to_its_new_path(void **state)
{
	static struct guest_state earlier;
	begin(DISK("/srv/old") DRIVE("vdb", "/srv/x", ""));
	keep_state("essaim-5-0", web, NULL, NULL);
	keep_state("essaim-6-0", web, NULL, NULL);
	migrate(A, "/srv/old", DISK("/srv/old"), DISK("/vms/new"));
	truth[A].missing = NULL;
	start(WHOLE);
	assert_true(finish(&verb_revert_state) &&
	            state_decode(kept_state(view, "essaim-6-0"), &earlier));
	assert_string_equal(state_disk_path(&earlier.disks[0]), "/srv/old-7");
	assert_string_equal(state_disk_path(&earlier.disks[1]), "/srv/x");
}

static void an_old_cluster_exchanges_the_records_of_all_volumes(void **state)
{
	FOR_VARIANTS("one two")
	{
		begin_migrated(B, DISK("/vms/new0.raw") DRIVE("vdb", "/vms/new1.raw", ""));
		list.count = is("one") ? 1 : 2;
		for (uint32_t i = 0; i < 2 * list.count; i++) {
			struct disk_end *end =
			    i % 2 ? &list.disks[i / 2].to : &list.disks[i / 2].from;
			*end = (struct disk_end){.shared = true, .storage = "vms", .tag = "t"};
			say(end->volume, sizeof end->volume, "%s%u", i % 2 ? "new" : "old", i / 2);
			say(end->path, sizeof end->path, "/vms/%s.raw", end->volume);
			list.disks[i / 2].size_bytes = MIB;
		}
		committed(kept_change(&changes, &list, false));
		add_volume("vms", "new0", 0, "t0");
		add_volume("vms", "new1", 0, "t1");
		start(LEVEL_6);
		assert_true(finish(&verb_vm_revert) && has_new_record() &&
		            has_volume("vms", "old0", 0) && !has_volume("vms", "new0", 0));
		assert_only_in("two", has_volume("vms", "old1", 0));
		assert_only_in("one", has_volume("vms", "new1", 0));
	}
}

static void a_revert_updates_more_records_than_one_transaction_holds(void **state)
{
	char older[1024] = "", newer[1024] = "", name[8];
	begin("");
	for (int i = 0; i <= VERB_CHANGES_MAX; i++) {
		say(older + strlen(older), sizeof older - strlen(older),
		    DRIVE("vd%c", "/vms/old%d.raw", ""), i, 'a' + i);
		say(newer + strlen(newer), sizeof newer - strlen(newer),
		    DRIVE("vd%c", "/vms/new%d.raw", ""), i, 'a' + i);
		say(name, sizeof name, "old%d", i);
		add_volume("vms", name, 0, name);
	}
	migrate(B, NULL, older, newer);
	for (; list.count <= VERB_CHANGES_MAX; list.count++) {
		struct disk_copy *disk = &list.disks[list.count];
		say(disk->to.path, sizeof disk->to.path, "/vms/old%u.raw", list.count);
		disks_describe_source(view, B, disk->to.path, disk);
		drop_volume("vms", disk->from.volume, 0);
		say(name, sizeof name, "new%u", list.count);
		struct volume_row volume = add_volume("vms", name, 0, name);
		volume.disk_id = disk->id;
		committed(volume_change(&changes, &volume, false, REGISTRY_ANY));
	}
	update_record();
	start(WHOLE);
	assert_true(finish(&verb_revert_state));
	struct volume_row volume;
	uint32_t count = 0;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &volume); count++)
		assert_memory_equal(volume.tag, "old", strlen("old"));
	assert_int_equal(count, VERB_CHANGES_MAX + 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_replaced_state_takes_the_place_of_the_old_one_and_never_expires),
	    cmocka_unit_test(an_old_cluster_keeps_the_record_if_the_disks_were_changed_meanwhile),
	    cmocka_unit_test(only_a_renamed_volume_loses_its_record),
	    cmocka_unit_test(a_deletion_stops_expiring_if_its_guest_returns_in_an_older_state),
	    cmocka_unit_test(a_later_record_gives_up_only_the_disk_that_returns),
	    cmocka_unit_test(a_disk_without_a_tag_is_not_taken_from_other_records),
	    cmocka_unit_test(an_earlier_state_follows_a_file_to_its_new_path),
	    cmocka_unit_test(an_old_cluster_exchanges_the_records_of_all_volumes),
	    cmocka_unit_test(a_revert_updates_more_records_than_one_transaction_holds),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

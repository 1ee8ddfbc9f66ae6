/* The guards of `backup restore` in place. */
#include "actions/backup/verb_backup.h"
#include "actions/vm/migration/vm_leave.h"
#include "tests/unit/decisions/fixtures/deletion.h"

/* The manifest is in `sent`. */
static bool restores_blob(void)
{
	add_repository();
	give("name", "web");
	give("backup", "0123abcd");
	if (!is("unconfirmed"))
		give("confirm", is("other-name") ? "db" : "web");
	return is_accepted("backup", "restore");
}

/* The backup has the disk /vms/web as vda, with that ID; 0: it is a backup of 0.2.0. It excludes
 * vdc. */
static bool restores(uint64_t id)
{
	static char manifest[1024];
	long long size = is("no-size") ? 0 : is("huge") ? INT64_MAX : 1 << 30;
	long long data = is("no-room") ? size : is("excess") ? size + 1 : -is("negative");
	say(manifest, sizeof manifest,
	    "{\"definition\":\"<domain "
	    "type='kvm'><name>%s</name><uuid>%s</uuid><os><nvram>/nvram/web</nvram></"
	    "os><devices>%s</devices></%s>\","
	    "\"disks\":[{\"target\":\"vda\",\"storage\":\"%s\",\"size\":%lld,\"data\":%lld,\"id\":"
	    "%"
	    "llu}],"
	    "\"excluded\":[\"vdc\"],\"excluded_ids\":{\"vdc\":%llu}}",
	    is("renamed") ? "db" : "web", is("other-guest") ? OTHER_UUID : WEB_UUID,
	    DISK("/vms/web") DRIVE("vdc", "/vms/swap.raw", ""), is("not-xml") ? "x" : "domain",
	    is("undeclared") ? "lost" : "vms", size, data, (unsigned long long)id,
	    (unsigned long long)disk_id_from("swap"));
	sent.blob = text_bytes(manifest);
	return restores_blob();
}
static void only_the_stopped_guest_of_the_backup_is_replaced(void **state)
{
	FOR_VARIANTS(
	    "fine unconfirmed other-name other-guest renamed running edited snapshot "
	    "no-size used alias as no-storage no-room not-xml undeclared huge excess negative")
	{
		struct vm_seen *vm = begin(DISK("/vms/web"));
		vm->state = is("running") ? VM_RUNNING : VM_OFF;
		vm->digest += is("edited");
		if (is("snapshot"))
			vm_needs_add(&vm->needs, &(struct vm_need){NEED_SNAPSHOT, 0, "", "old"});
		report(A);
		if (is("used"))
			stranger(B, "/vms/web");
		truth[B].needed = is("alias") ? "/vms/web" : NULL;
		if (is("as no-storage"))
			give(is("as") ? "as" : "storage", "other");
		assert_only_in("fine", restores(is("undeclared")));
		assert_only_in("renamed not-xml", says("no valid definition"));
		assert_only_in("undeclared", says("not declared in this cluster"));
		assert_only_in("other-guest", says("of another machine"));
		assert_only_in("no-size huge excess negative", says("malformed"));
		launch();
		assert_only_in("fine", disks_blob_state(context()).size > 0);
	}
}

static void a_guest_with_ha_needs_shared_disks(void **state)
{
	FOR_VARIANTS("ha-local ha-shared local")
	{
		begin(DISK("/vms/web"));
		store_storage((struct storage_row){
		    .name = "vms", .type = STORAGE_DIR, .shared = is("ha-shared"), .path = "/vms"});
		web->restart = !is("local");
		store(web);
		assert_only_in("ha-local", !restores(0));
	}
}

static void a_guest_leaves_only_a_dead_host_and_its_disks_stay(void **state)
{
	const char *commit = "write its UEFI variables and TPM state";
	FOR_VARIANTS("dead alive silent no-node target-silent ruled-out no-libvirt")
	{
		begin(DISK("/vms/web"));
		web->placement.nodes[0] = is("ruled-out") ? A : 0;
		web->placement.node_count = is("ruled-out");
		store(web);
		hosts[B].libvirt.lacks_virt = is("no-libvirt");
		report(B);
		guest(A, web, is("dead") ? VM_RUNNING : VM_OFF);
		if (!is("alive"))
			silence(A, !is("silent"));
		if (is("target-silent"))
			silence(B, false);
		if (!is("no-node"))
			give("node", "b");
		assert_only_in("dead", restores(0));
		assert_only_in("silent no-node", says("declare-dead a,"));
		if (!is("dead"))
			continue;
		assert_false(takes("/vms/web"));
		launch();
		assert_true(accepts_guest(&verb_backup_restore, "check the machine"));
		assert_int_equal(disks_blob_state(context()).size, 0);
		assert_true(may_begin(&verb_backup_restore, commit));
		w.members[A].state = REACHABLE;
		assert_false(may_begin(&verb_backup_restore, commit));
		silence(A, true);
		delete_web();
		assert_false(may_begin(&verb_backup_restore, commit));
	}
}

static void only_a_disk_that_is_in_the_backup_expires(void **state)
{
	FOR_VARIANTS("same-id other-id same-path other-path moved other-moved moved-from-elsewhere "
	             "read-only")
	{
		bool elsewhere = is("other-path moved other-moved moved-from-elsewhere");
		begin(elsewhere         ? DISK("/vms/x")
		      : is("read-only") ? DRIVE("vda", "/vms/web", "<readonly/>")
		                        : DRIVE("vdb", "/vms/web", ""));
		if (is("moved other-moved moved-from-elsewhere")) {
			keep_state("essaim-7-0", web,
			           is("moved-from-elsewhere") ? "/vms/y" : "/vms/web", "/vms/x");
			list.disks[0].id = disk_id_from("/vms/x") + is("other-moved");
			update_record();
		}
		assert_true(restores(
		    is("same-id other-id") ? disk_id_from("/vms/web") + is("other-id") : 0));
		assert_only_in("same-id same-path moved", takes(elsewhere ? "/vms/x" : "/vms/web"));
	}
}

static void a_new_volume_is_not_mistaken_for_the_disk_that_had_its_place(void **state)
{
	FOR_VARIANTS("same replaced")
	{
		begin(DRIVE("vdc", "/vms/swap.raw", ""));
		add_volume("vms", "swap", 0, is("same") ? "swap" : "newer");
		assert_true(restores(disk_id_from("/vms/swap.raw")));
		assert_false(takes("/vms/swap.raw"));
		assert_only_in("same", announces("stays as it is"));
	}
}

static void of_two_disks_with_one_id_only_that_in_the_saved_drive_is_replaced(void **state)
{
	FOR_VARIANTS("in-place both-moved excluded-twin")
	{
		const char *tag = is("excluded-twin") ? "swap" : "twin";
		begin(is("in-place")     ? DRIVE("vdb", "/vms/b.raw", "") DISK("/vms/a.raw")
		      : is("both-moved") ? DRIVE("vdb", "/vms/b.raw", "")
		                               DRIVE("vdd", "/vms/a.raw", "")
		                         : DRIVE("vdb", "/vms/b.raw", ""));
		struct volume_row first = add_volume("vms", "a", 0, tag);
		first.sparse = true;
		committed(volume_change(&changes, &first, false, REGISTRY_ANY));
		add_volume("vms", "b", 0, tag);
		assert_true(restores(disk_id_from(tag)));
		assert_only_in("in-place", takes("/vms/a.raw"));
		assert_false(takes("/vms/b.raw"));
		assert_only_in("in-place",
		               !announces("a.raw is not in the backup") && !is("excluded-twin"));
	}
}

static void the_steps_look_at_the_guest_again(void **state)
{
	FOR_VARIANTS("fine undefined edited started garbled unmanaged")
	{
		begin(DISK("/vms/web"));
		assert_true(restores(0));
		launch();
		if (is("unmanaged"))
			memo_set(op->memo, "settings", "{}");
		assert_only_in("fine undefined",
		               accepts_guest(&verb_backup_restore, "check the machine"));
		assert_only_in("fine undefined",
		               accepts_guest(&verb_backup_restore, "check the machine again"));
	}
}

static void disks_that_cannot_be_examined_stay(void **state)
{
	const char *name = "check its present disks";
	FOR_VARIANTS("found lost fails unmounted")
	{
		begin(DISK("/vms/web"));
		assert_true(restores(0));
		launch();
		set_folder(A, is("unmounted") ? INVENTORY_UNKNOWN : INVENTORY_SEEN);
		assert_int_equal(check_of(&verb_backup_restore, name),
		                 is("unmounted") ? STEP_SKIP : STEP_OK);
		if (!is("unmounted"))
			assert_int_equal(judge(&verb_backup_restore, name,
			                       is("lost") ? CAUSE_EXIT(CAUSE_MISSING) : is("fails"),
			                       "a reason"),
			                 STEP_OK);
		static struct command_line command;
		memset(&command, 0, sizeof command);
		assert_true(may_begin(&verb_backup_restore, "rename the old disks"));
		assert_true(step_of(&verb_backup_restore, "rename the old disks")
		                ->act.build(context(), &command, &why));
		assert_only_in("found lost", disks_of(context(), &list) && list.move);
		assert_only_in("found", strstr(command.input, "\"/vms/web\"") != NULL);
	}
}

static void each_present_disk_is_examined(void **state)
{
	begin(DISK("/vms/web"));
	assert_true(restores(0) && takes("/vms/web"));
	list.disks[list.count++] = list.disks[0];
	plan.blob_size = (uint32_t)disk_list_encode(&list, (char *)plan.blob, sizeof plan.blob);
	launch();
	assert_int_equal(judge(&verb_backup_restore, "check its present disks", 0, ""), STEP_AGAIN);
	assert_int_equal(judge(&verb_backup_restore, "check its present disks", 0, ""), STEP_OK);
}

static void the_drbd_volumes_must_be_writable(void **state)
{
	FOR_VARIANTS("current outdated no-drbd")
	{
		begin("");
		replicate_web();
		if (is("no-drbd"))
			give("storage", "mirror");
		assert_only_in("current", restores(0));
	}
}

static void the_host_of_a_restore_is_its_own_or_the_surviving_drbd_peer(void **state)
{
	FOR_VARIANTS("own unreported rekeyed left survivor chosen")
	{
		begin(DISK("/vms/web"));
		if (is("survivor chosen")) {
			mirror(web, DRBD_PER_DISK);
			silence(A, true);
		}
		if (is("own chosen rekeyed"))
			give("node", is("own") ? "a" : "c");
		web->node = is("left rekeyed") ? GONE : A;
		store(web);
		w.members[GONE].successor = is("rekeyed") ? B : 0;
		hosts[A].guest_count = is("own");
		report(A);
		assert_only_in("rekeyed left", !restores(0));
		assert_only_in("left", says("declare-dead 0"));
		assert_only_in("survivor", announces("'web' on b"));
		assert_only_in("chosen", announces("'web' on c"));
		if (is("own")) {
			launch();
			assert_true(may_begin(&verb_backup_restore,
			                      "write its UEFI variables and TPM state"));
		}
	}
}

static void a_new_guest_replaces_nothing(void **state)
{
	FOR_VARIANTS("undefined defined as")
	{
		begin("");
		delete_web();
		give("node", "a");
		if (is("as"))
			give("as", "web");
		assert_true(restores(42) && !takes("/vms/web"));
		assert_int_equal(list.disks[0].id, is("as") ? 0 : 42);
		launch();
		assert_only_in("undefined",
		               accepts_guest(&verb_backup_restore, "check the machine"));
		assert_only_in("defined as", says("adopt it"));
	}
}

/* A backup of 0.2.0 with that many copies of the disk /vms/web.raw. It excludes sda. */
static bool restores_copies(int count)
{
	static char manifest[8192];
	char drives[4096] = "", disks[2048] = "";
	for (int i = 0; i < count; i++) {
		say(drives + strlen(drives), sizeof drives - strlen(drives),
		    DRIVE("vd%c", "/vms/web.raw", ""), 'a' + i);
		say(disks + strlen(disks), sizeof disks - strlen(disks),
		    "%s{\"target\":\"vd%c\",\"storage\":\"vms\",\"size\":512}", i > 0 ? "," : "",
		    'a' + i);
	}
	say(manifest, sizeof manifest,
	    "{\"definition\":\"<domain "
	    "type='kvm'><name>web</name><uuid>%s</uuid><devices>%s%s</devices></"
	    "domain>\",\"disks\":[%s],\"excluded\":[\"sda\"]}",
	    WEB_UUID, count < VM_DISKS_MAX ? drives : "", DRIVE("sda", "/vms/swap", ""), disks);
	sent.blob = text_bytes(manifest);
	return restores_blob();
}

static void a_present_disk_is_replaced_once_and_passes_on_its_id(void **state)
{
	begin(DISK("/vms/web.raw") DRIVE("sda", "/vms/swap", ""));
	add_volume("vms", "web", 0, "tag-web");
	assert_true(restores_copies(2) && takes("/vms/web.raw") && announces("stays as it is"));
	assert_int_equal(list.disks[0].id, disk_id_from("tag-web"));
	assert_string_equal(list.disks[1].from.path, NO_SOURCE);
}

static void a_backup_with_too_many_disks_is_refused(void **state)
{
	begin("");
	assert_true(!restores_copies(VM_DISKS_MAX + 1) && says("malformed"));
}

static void a_network_disk_is_never_taken(void **state)
{
	vm_needs_add(&begin("")->needs, &(struct vm_need){NEED_REMOTE_DISK, 0, "vda", "/vms/web"});
	report(A);
	assert_true(restores(0) && !takes("/vms/web"));
}

static void a_restore_stops_if_it_cannot_record_which_disks_stay(void **state)
{
	const char *name = "check its present disks";
	FOR_VARIANTS("unmounted fails lost second-disk no-list")
	{
		begin(DISK("/vms/web"));
		assert_true(is("second-disk") ? restores_copies(2) : restores(0));
		launch();
		if (is("second-disk"))
			memo_set_hex(op->memo, "lost_disks", 0);
		if (is("no-list"))
			drop_blob();
		else
			fill_memo(op->memo, 0);
		set_folder(A, is("unmounted") ? INVENTORY_UNKNOWN : INVENTORY_SEEN);
		int code = is("lost") ? CAUSE_EXIT(CAUSE_MISSING) : is("fails");
		assert_int_equal(is("unmounted")
		                     ? check_of(&verb_backup_restore, name)
		                     : judge(&verb_backup_restore, name, code, "a reason"),
		                 STEP_FAILED);
	}
}

static void a_restore_waits_for_the_first_check_of_a_folder(void **state)
{
	begin(DISK("/vms/web"));
	assert_true(restores(0));
	assert_true(takes("/vms/web"));
	list.disks[list.count++] = (struct disk_copy){.from.path = "/mnt/x", .to.path = "/mnt/y"};
	list.disks[list.count++] = (struct disk_copy){
	    .from = {DISK_LVM, .path = "/dev/vg/x", .storage = "lv"}, .to.path = "/mnt/z"};
	plan.blob_size = (uint32_t)disk_list_encode(&list, (char *)plan.blob, sizeof plan.blob);
	launch();
	set_folder(A, INVENTORY_UNKNOWN);
	w.now.wall = SECOND;
	assert_int_equal(check_of(&verb_backup_restore, "check its present disks"), STEP_WAIT);
	set_fact(A, FACT_KEY_DIRS, (struct bytes){0});
	assert_int_equal(check_of(&verb_backup_restore, "check its present disks"), STEP_WAIT);
	set_folder(A, INVENTORY_STUCK);
	assert_int_equal(check_of(&verb_backup_restore, "check its present disks"), STEP_SKIP);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_the_stopped_guest_of_the_backup_is_replaced),
	    cmocka_unit_test(a_guest_with_ha_needs_shared_disks),
	    cmocka_unit_test(a_guest_leaves_only_a_dead_host_and_its_disks_stay),
	    cmocka_unit_test(only_a_disk_that_is_in_the_backup_expires),
	    cmocka_unit_test(a_new_volume_is_not_mistaken_for_the_disk_that_had_its_place),
	    cmocka_unit_test(of_two_disks_with_one_id_only_that_in_the_saved_drive_is_replaced),
	    cmocka_unit_test(the_steps_look_at_the_guest_again),
	    cmocka_unit_test(disks_that_cannot_be_examined_stay),
	    cmocka_unit_test(each_present_disk_is_examined),
	    cmocka_unit_test(the_drbd_volumes_must_be_writable),
	    cmocka_unit_test(the_host_of_a_restore_is_its_own_or_the_surviving_drbd_peer),
	    cmocka_unit_test(a_new_guest_replaces_nothing),
	    cmocka_unit_test(a_present_disk_is_replaced_once_and_passes_on_its_id),
	    cmocka_unit_test(a_backup_with_too_many_disks_is_refused),
	    cmocka_unit_test(a_network_disk_is_never_taken),
	    cmocka_unit_test(a_restore_stops_if_it_cannot_record_which_disks_stay),
	    cmocka_unit_test(a_restore_waits_for_the_first_check_of_a_folder),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

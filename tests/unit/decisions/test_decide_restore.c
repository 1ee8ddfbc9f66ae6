/* The guards of `backup restore` in place. */
#include "actions/backup/verb_backup.h"
#include "tests/unit/decisions/fixtures/deletion.h"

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
	add_repository();
	give("name", "web");
	give("backup", "0123abcd");
	if (!is("unconfirmed"))
		give("confirm", is("other-name") ? "db" : "web");
	return is_accepted("backup", "restore");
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
		if (!is("alive"))
			silence(A, !is("silent"));
		if (is("target-silent"))
			silence(B, false);
		if (!is("no-node"))
			give("node", "b");
		assert_only_in("dead", restores(0));
		if (!is("dead"))
			continue;
		assert_false(takes("/vms/web"));
		launch();
		assert_true(may_begin(&verb_backup_restore, commit));
		w.members[A].state = REACHABLE;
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
		if (may_begin(&verb_backup_restore, name))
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
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

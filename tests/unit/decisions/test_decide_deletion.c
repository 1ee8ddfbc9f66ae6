/* The guards of `vm delete`, and those that it shares with other verbs. */
#include "tests/unit/decisions/fixtures/deletion.h"

static bool deletes_web(void)
{
	give("name", "web");
	if (!is("unconfirmed"))
		give("confirm", is("other-name") ? "db" : "web");
	return is_accepted("vm", "delete");
}

static void vm_delete_takes_only_what_is_the_guests_own(void **state)
{
	static char long_path[DISK_PATH_SIZE - 1] = "/";
	static const struct {
		struct vm_need need;
		const char *stays; /* the reason; NULL: it is taken */
	} cases[] = {
	    {{NEED_DISK, 0, "vda", "/vms/x"}, NULL},
	    {{NEED_NVRAM, 0, "", "/nvram/x"}, NULL},
	    {{NEED_TPM, 0, "", VM_TPM_FOLDER "/x"}, NULL},
	    {{NEED_TPM, 0, "", "/home"}, "outside of libvirt's folder"},
	    {{NEED_REMOTE_DISK, 0, "vda", "rbd:x"}, "a network disk"},
	    {{NEED_DISK, NEED_BACKING, "vda", "/vms/x"}, "a backing file"},
	    {{NEED_DISK, NEED_REMOVABLE, "vda", "/vms/x"}, "a CD image"},
	    {{NEED_DISK, NEED_READONLY, "vda", "/vms/x"}, "read-only"},
	    {{NEED_DISK, NEED_SHAREABLE, "vda", "/vms/x"}, "shareable"},
	    {{NEED_DISK, 0, "filesystem", "/home"}, "from the host"},
	    {{NEED_DISK, 0, "memory", "/vms/x"}, "from the host"},
	    {{NEED_DISK, 0, "vda", "/dev/sdb"}, "a device"},
	    {{NEED_DISK, 0, "vda", long_path}, "too long"},
	    {{NEED_DISK, 0, "vda", "/vms/base"}, "'kid' uses it"},
	    {{NEED_DISK, NEED_HISTORY, "vda", "/vms/x"}, ""},
	    {{NEED_FILE, 0, "", "/vms/kernel"}, ""},
	};
	memset(long_path + 1, 'x', sizeof long_path - 2);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		vm_needs_add(&begin("")->needs, &cases[i].need);
		report(A);
		stranger(B, "/vms/base");
		assert_true(deletes_web());
		assert_true(disk_list_decode((struct bytes){plan.blob, plan.blob_size}, &list));
		assert_int_equal(list.count,
		                 cases[i].stays == NULL ? 2 : 1); /* and its definition */
		assert_true(cases[i].stays == NULL || strstr(plan.told, cases[i].stays) != NULL);
	}
}

static void vm_delete_needs_a_stopped_guest_that_is_fully_known(void **state)
{
	FOR_VARIANTS(
	    "fine other-name unconfirmed partial running snapshot just-started just-edited "
	    "new-snapshot late-child silent")
	{
		struct vm_seen *vm = begin(DISK("/vms/web")), before = *vm;
		vm->state = is("running just-started") ? VM_RUNNING : VM_OFF;
		vm->digest += is("just-edited");
		if (is("snapshot new-snapshot"))
			vm_needs_add(&vm->needs, &(struct vm_need){NEED_SNAPSHOT, 0, "", "old"});
		if (is("late-child"))
			give("digest", "0");
		if (is("silent"))
			silence(A, true);
		if (is("partial"))
			vm->needs.state = NEEDS_PARTIAL;
		if (is("partial running snapshot")) { /* Only the report says so. */
			report(A);
			*vm = before;
		}
		assert_only_in("fine", deletes_web());
	}
}

static void the_steps_of_vm_delete_look_again(void **state)
{
	FOR_VARIANTS("fine undefined edited started garbled unmounted")
	{
		begin(DISK("/vms/web"));
		assert_true(deletes_web());
		assert_false(may_begin(&verb_vm_delete, "check its storages"));
		launch();
		set_folder(A, is("unmounted") ? INVENTORY_UNKNOWN : INVENTORY_SEEN);
		assert_only_in("fine undefined",
		               accepts_guest(&verb_vm_delete, "check that it is off") &&
		                   may_begin(&verb_vm_delete, "check its storages"));
		assert_true(end_as(&verb_vm_delete, OPERATION_UNDONE));
		assert_int_equal(stored("web")->node, A);
	}
}

static void vm_delete_leaves_a_disk_that_another_guests_state_needs(void **state)
{
	FOR_VARIANTS("own foreign unrelated")
	{
		begin(DISK("/vms/web"));
		if (is("own"))
			keep_state("essaim-5-0", web, NULL, NULL);
		else
			keep_foreign_state(B, is("foreign") ? DISK("/vms/web") : DISK("/vms/db"));
		assert_true(deletes_web());
		assert_only_in("foreign", !takes("/vms/web"));
	}
}

static void disturb_host(const char *path)
{
	truth[C].needed = is("alias") ? path : NULL;
	truth[C].fails = is("fails libvirt-down");
	if (is("libvirt-down no-hypervisor unreported"))
		set_libvirt(C, is("libvirt-down") ? INVENTORY_UNKNOWN : INVENTORY_NONE);
	if (is("unreported"))
		machine("db", C);
	if (is("silent dead no-hypervisor"))
		w.members[C].state = UNREACHABLE;
	if (is("dead"))
		store_host((struct host_row){.node = C, .dead = true});
}

static void each_host_that_reaches_a_disk_must_consent(void **state)
{
	static const struct {
		const char *verb, *volume, *new, *path;
	} requests[] = {
	    {"remove", "vms/data", NULL, "/vms/data.raw"},
	    {"rename", "vms/data", "other", "/vms/data.raw"},
	    {"migrate", "vms/data", "other", "/vms/data.raw"},
	    {"confirm", "7", NULL, "/vms/old.kept-7-0"},
	    {"delete", NULL, NULL, "/vms/web"},
	};
	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
		FOR_VARIANTS("unused alias fails libvirt-down silent unreported dead no-hypervisor")
		{
			begin(DISK("/vms/web"));
			keep_disk("essaim-7-0", ONE_UUID);
			add_volume("vms", "data", 0, "t");
			disturb_host(requests[i].path);
			if (requests[i].volume != NULL)
				give("volume", requests[i].volume);
			if (requests[i].new != NULL)
				give("new", requests[i].new);
			bool renames = strstr("rename delete", requests[i].verb) != NULL;
			assert_only_in(
			    renames ? "unused dead no-hypervisor" : "unused no-hypervisor",
			    requests[i].volume != NULL ? is_accepted("volume", requests[i].verb)
						       : deletes_web());
			assert_only_in("silent", says("essaim node declare-dead c"));
			if (is("alias") && strcmp(requests[i].verb, "migrate") != 0)
				assert_int_equal(plan_status, -ETXTBSY);
		}
	}
}

static void an_undeclared_folder_may_be_shared(void **state)
{
	FOR_VARIANTS("same same-inode same-time unmounted another declared-local silent "
	             "silent-unrelated broken-unrelated")
	{
		begin(DISK("/srv/base"));
		if (is("declared-local"))
			add_local_storage();
		struct vm_seen *kid =
		    stranger(B, is("silent-unrelated broken-unrelated") ? "/srv/x" : "/srv/base");
		kid->needs.state = is("broken-unrelated") ? NEEDS_PARTIAL : NEEDS_RESOLVED;
		report(B);
		truth[B].needed = "/srv/base";
		truth[B].identity = is("another")      ? "2 2"
		                    : is("same-inode") ? "1 2"
		                    : is("same-time")  ? "2 1"
		                    : is("unmounted")  ? ""
		                                       : NULL;
		if (is("silent silent-unrelated"))
			w.members[B].state = UNREACHABLE;
		assert_only_in("another declared-local silent-unrelated broken-unrelated",
		               deletes_web());
	}
}

static void a_guest_can_leave_a_broken_host_but_not_with_the_disk_of_another(void **state)
{
	FOR_VARIANTS("fine alias broken-neighbour")
	{
		begin(DISK("/srv/web"));
		stranger(A, "/srv/x")->needs.state =
		    is("broken-neighbour") ? NEEDS_PARTIAL : NEEDS_RESOLVED;
		report(A);
		truth[A].needed = is("fine") ? NULL : "/srv/web";
		give("name", "web");
		give("to", w.members[B].name);
		assert_only_in("alias", !is_accepted("vm", "migrate"));
	}
}

static void the_plan_of_vm_delete_names_each_disk_once(void **state)
{
	struct vm_seen *vm = begin(DISK("/vms/web") DRIVE("vdb", "/vms/web", "") DRIVE(
	    "vdc", "/vms/data.raw", "") DRIVE("vdd", "/dev/sdb", "<readonly/>"));
	add_volume("vms", "data", 0, "t");
	vm_needs_add(&vm->needs, &(struct vm_need){NEED_NVRAM, 0, "", "/nvram/web"});
	vm_needs_add(&vm->needs, &(struct vm_need){NEED_TPM, 0, "", VM_TPM_FOLDER "/web"});
	report(A);
	assert_true(deletes_web());
	assert_true(announces("with /vms/web, vms/data, its UEFI variables, its TPM state,"));
	assert_true(announces("leave /dev/sdb (read-only"));
}

static void vm_delete_leaves_the_disks_that_its_record_cannot_hold(void **state)
{
	struct vm_seen *vm = begin("");
	char path[16];
	for (int i = 0; i <= DISKS_MAX; i++) {
		say(path, sizeof path, "/vms/%d", i);
		vm_needs_add(&vm->needs, &(struct vm_need){NEED_DISK, 0, "vda", path});
	}
	report(A);
	assert_true(deletes_web() && takes("/vms/0") && !takes(path) &&
	            announces("too many disks"));
}

static void a_deleted_guest_is_replaced_by_a_record_that_expires_from_now(void **state)
{
	FOR_VARIANTS("undone unmanaged no-list diskless done")
	{
		static struct vm_kept found;
		char tag[VOLUME_TAG_MAX + 1];
		begin(is("diskless") ? "" : DISK("/vms/web"));
		keep_foreign_state(B, "");
		keep_disk("essaim-6-0", WEB_UUID);
		keep_state("essaim-7-0", web, NULL, NULL);
		assert_true(deletes_web());
		launch();
		volume_tag(op, tag);
		if (is("unmanaged"))
			delete_web();
		if (is("no-list"))
			drop_blob();
		assert_only_in("undone diskless done", finish(&verb_vm_delete));
		assert_only_in("done", says("essaim volume confirm"));
		assert_only_in("undone no-list", vm_find(view, "web", &found, NULL));
		assert_only_in("diskless done",
		               kept_find(view, tag, &list) &&
		                   list.kept_at_seconds == (uint64_t)(w.now.wall / SECOND) &&
		                   kept_state(view, tag).size > 0);
		assert_true(kept_find(view, "essaim-7-0", &list) &&
		            kept_state(view, list.tag).size > 0);
		assert_only_in("diskless done", strcmp(list.deleted_since, "web") == 0);
		assert_true(kept_find(view, "essaim-5-0", &list) && list.deleted_since[0] == '\0');
		assert_true(kept_find(view, "essaim-6-0", &list) && list.deleted_since[0] == '\0');
	}
}

static void the_child_of_a_workflow_takes_exactly_the_disks_that_were_planned(void **state)
{
	FOR_VARIANTS("one-more same")
	{
		const char key[] = "\"digest\":\"";
		char digest[17];
		begin("");
		mirror(web, DRBD_PER_DISK);
		add_volume("mirror", "disk", 0, "t");
		equip(web, DISK("/dev/essaim/mirror/disk") DRIVE("vdb", "/srv/x", ""));
		guest(A, web, VM_OFF);
		keep_foreign_state(B,
		                   DISK("/mnt/x")); /* Only the hosts know that this is /srv/x. */
		assert_true(deletes_web());
		const char *planned = memmem(plan.blob, plan.blob_size, key, strlen(key));
		say(digest, sizeof digest, "%.16s", planned != NULL ? planned + strlen(key) : "");
		give("child", "yes");
		give("digest", digest);
		if (is("one-more"))
			committed(kept_change(&changes, &list, true));
		assert_only_in("same", is_accepted("vm", "delete"));
		assert_true(!is("same") || (takes("/dev/essaim/mirror/disk") && !takes("/srv/x")));
		assert_only_in("one-more", plan_of(&verb_vm_delete) == -EAGAIN);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(vm_delete_takes_only_what_is_the_guests_own),
	    cmocka_unit_test(vm_delete_needs_a_stopped_guest_that_is_fully_known),
	    cmocka_unit_test(the_steps_of_vm_delete_look_again),
	    cmocka_unit_test(vm_delete_leaves_a_disk_that_another_guests_state_needs),
	    cmocka_unit_test(each_host_that_reaches_a_disk_must_consent),
	    cmocka_unit_test(an_undeclared_folder_may_be_shared),
	    cmocka_unit_test(a_guest_can_leave_a_broken_host_but_not_with_the_disk_of_another),
	    cmocka_unit_test(the_plan_of_vm_delete_names_each_disk_once),
	    cmocka_unit_test(vm_delete_leaves_the_disks_that_its_record_cannot_hold),
	    cmocka_unit_test(a_deleted_guest_is_replaced_by_a_record_that_expires_from_now),
	    cmocka_unit_test(the_child_of_a_workflow_takes_exactly_the_disks_that_were_planned),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

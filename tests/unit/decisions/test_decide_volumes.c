/* The guards of `volume remove`, `rename`, `migrate`, `shrink` and `forget`, and of `backup
 * remove`. */
#include "actions/programs.h"
#include "actions/vm/vm_steps.h"
#include "tests/unit/decisions/fixtures/volume_group.h"

static void a_volume_must_be_recorded_unused_and_inactive_elsewhere(void **state)
{
	static const struct {
		const char *verb, *new, *accepted;
	} requests[] = {{"remove", NULL, "fine taken"},
	                {"rename", "next", "fine in-state"},
	                {"migrate", "next", "fine"}};
	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
		FOR_VARIANTS("fine unrecorded used in-state active taken")
		{
			begin_group(true);
			report_group(B, 'a', is("active"));
			if (is("taken"))
				add_volume("lv", "next", 0, "tag-next");
			give("volume", is("unrecorded") ? "lv/root" : "lv/data");
			if (requests[i].new != NULL)
				give("new", requests[i].new);
			assert_only_in(requests[i].accepted,
			               is_accepted("volume", requests[i].verb));
		}
	}
}

static void only_an_unused_volume_of_one_host_is_shrunk(void **state)
{
	FOR_VARIANTS(
	    "fine by-group no-name other-name no-size used in-state in-state-by-group shared "
	    "shared-by-group thin seen-twice no-group no-extent silent old-cluster unrecorded")
	{
		const char *title = is("by-group in-state-by-group shared-by-group unrecorded")
		                        ? "vg/data"
		                    : is("no-name") ? "lv/.."
		                                    : "lv/data";
		begin_group(is("shared shared-by-group"));
		if (is("unrecorded"))
			drop_volume("lv", "data", A);
		report_group(B, is("seen-twice") ? 'a' : 'b', false);
		if (is("silent"))
			silence(A, true);
		if (is("old-cluster"))
			w.status.level = 4;
		give("volume", title);
		give("confirm", is("other-name") ? "lv/root" : title);
		give("size", is("no-size") ? "0M" : "4M");
		assert_only_in("fine by-group unrecorded", is_accepted("volume", "shrink"));
		assert_only_in("no-name", says("is not a volume"));
		assert_only_in("silent", says("is unreachable"));
	}
	assert_int_equal(judge(&verb_volume_shrink, "shrink the file system", 0, ""), STEP_OK);
	assert_int_equal(judge(&verb_volume_shrink, "shrink the file system", 1, ""),
	                 STEP_UNCERTAIN);
	assert_int_equal(judge(&verb_volume_shrink, "shrink the file system", LVM_NOT_RUN, ""),
	                 STEP_FAILED);
}

static void only_the_volume_of_a_former_member_is_forgotten(void **state)
{
	FOR_VARIANTS("left member with-node")
	{
		begin("");
		add_volume("srv", "data", is("member") ? B : GONE, "t");
		give("volume", "srv/data");
		if (is("with-node"))
			give("node", "a");
		assert_only_in("left", is_accepted("volume", "forget"));
		assert_only_in("member",
		               !may_begin(&verb_volume_forget, "check that its node has left"));
		if (is("left"))
			assert_plan_is_never_partial(&verb_volume_forget);
	}
}

static void a_volume_counts_as_missing_only_if_its_host_shows_that(void **state)
{
	const struct verb *verb = &verb_volume_forget_missing;
	FOR_VARIANTS("fine unrecorded used drbd dry-run unmounted undeclared there fails")
	{
		begin(is("used") ? DISK("/vms/data.raw") : "");
		if (is("drbd"))
			mirror(web, DRBD_PER_DISK);
		if (!is("unrecorded"))
			add_volume(is("drbd") ? "mirror" : "vms", "data", 0, "t");
		give("volume", is("drbd") ? "mirror/data" : "vms/data");
		give("missing", "yes");
		sent.dry_run = is("dry-run");
		assert_only_in("unrecorded used drbd dry-run", !is_accepted("volume", "forget"));
		launch();
		set_folder(A, is("unmounted") ? INVENTORY_UNKNOWN : INVENTORY_SEEN);
		if (is("undeclared"))
			store_row(REGISTRY_STORAGE, text_bytes("vms"), (struct bytes){0});
		assert_only_in("fine", may_begin(verb, "check its storage") &&
		                           judge(verb, "check that it is missing", is("fails"),
		                                 is("there") ? "volume 512" : "") == STEP_OK);
		assert_only_in("there", says("essaim volume remove"));
		assert_true(!is("undeclared") || says("no longer declared"));
	}
}

static void an_unreadable_answer_of_lvm_is_no_proof_of_a_missing_volume(void **state)
{
	begin_group(false);
	give("volume", "lv/data");
	give("missing", "yes");
	assert_true(is_accepted("volume", "forget"));
	launch();
	assert_int_equal(judge(&verb_volume_forget_missing, "check that it is missing", 0, "?"),
	                 STEP_FAILED);
}

static void a_backup_is_removed_only_by_its_confirmed_id(void **state)
{
	FOR_VARIANTS("fine old-cluster no-repository no-id unconfirmed other-id")
	{
		const char *id = is("no-id") ? "latest" : "0123abcd";
		begin("");
		if (!is("no-repository"))
			add_repository();
		give("backup", id);
		if (!is("unconfirmed"))
			give("confirm", is("other-id") ? "0123abce" : id);
		if (is("old-cluster"))
			w.status.level = IDENTITY_LEVEL - 1;
		assert_only_in("fine old-cluster", is_accepted("backup", "remove"));
		assert_only_in("fine old-cluster", announces("delete the backup 0123abcd"));
		launch();
		assert_only_in("fine", operation_is_revised(op));
	}
}

static void an_open_restore_prevents_a_removal_but_no_check(void **state)
{
	begin("");
	struct operation_row restore = *op;
	say(restore.noun, sizeof restore.noun, "backup");
	say(restore.verb, sizeof restore.verb, "restore");
	restore.number = 9;
	memo_set(restore.memo, "repository", "safe");
	store_operation(&restore);
	add_repository();
	assert_true(is_accepted("backup", "check"));
	give("backup", "0123abcd");
	give("confirm", "0123abcd");
	assert_true(!is_accepted("backup", "remove") && says("op wait 9"));
}

static void a_backup_check_deletes_nothing_and_needs_a_member(void **state)
{
	FOR_VARIANTS("member former-member")
	{
		begin("");
		add_repository();
		give("node", w.members[is("member") ? B : GONE].name);
		assert_only_in("member", plan_of(verb_find(&verbs, "backup", "check")) == 0);
		assert_only_in("member", announces("verify all data of 'safe' on b"));
		assert_false(operation_is_revised(op));
	}
}

static void the_disk_of_a_stopped_guest_can_be_copied_but_not_migrated(void **state)
{
	FOR_VARIANTS("copy copy-running migrate migrate-unrecorded")
	{
		begin(DISK("/vms/data.raw"));
		guest(A, web, is("copy-running") ? VM_RUNNING : VM_OFF);
		add_volume("vms", "data", 0, "t");
		give("volume", is("migrate-unrecorded") ? "vms/x" : "vms/data");
		give("new", "next");
		assert_only_in("copy",
		               is_accepted("volume", is("copy copy-running") ? "copy" : "migrate"));
		assert_only_in("migrate", says("essaim help vm migrate"));
	}
}

static void a_moved_volume_counts_as_checked_only_if_every_host_answered(void **state)
{
	FOR_VARIANTS("copy migrate dead")
	{
		begin("");
		add_volume("vms", "data", 0, "t");
		give("volume", "vms/data");
		give("new", "next");
		give(ASSUME_UNUSED_KEY, "yes");
		if (is("dead"))
			silence(C, true);
		assert_true(is_accepted("volume", is("copy") ? "copy" : "migrate"));
		assert_true(disk_list_decode((struct bytes){plan.blob, plan.blob_size}, &list));
		assert_only_in("migrate", list.checked);
	}
}

static void shrink_ignores_other_storages_with_the_same_group_name(void **state)
{
	FOR_VARIANTS("shared-elsewhere without-the-volume")
	{
		begin_group(false);
		store_storage((struct storage_row){.name = "other",
		                                   .type = STORAGE_LVM,
		                                   .shared = is("shared-elsewhere"),
		                                   .group = "vg",
		                                   .node_count = 2,
		                                   .nodes = {is("shared-elsewhere") ? B : A, C}});
		give("volume", "vg/data");
		give("confirm", "vg/data");
		give("size", "4M");
		assert_true(is_accepted("volume", "shrink") && announces("lv/data on a"));
	}
}

static void a_volume_loses_its_record_only_when_the_operation_is_done(void **state)
{
	static const struct {
		const struct verb *verb;
		node_id node;
		const char *option, *ends;
	} requests[] = {
	    {&verb_volume_remove, A, NULL, "done undone"},
	    {&verb_volume_rename, A, "new", "done undone"},
	    {&verb_volume_forget, GONE, NULL, "done undone"},
	    {&verb_volume_forget_missing, A, "missing", "done undone unrecorded"},
	};
	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
		FOR_VARIANTS("done undone unrecorded")
		{
			node_id node = requests[i].node;
			begin("");
			add_local_storage();
			add_volume("srv", "data", node, "t");
			add_volume("srv", "other", node, "u");
			give("volume", "srv/data");
			if (requests[i].option != NULL)
				give(requests[i].option, "yes");
			assert_true(is_accepted("volume", requests[i].verb->verb));
			launch();
			if (is("unrecorded"))
				drop_volume("srv", "data", node);
			uint64_t applied = w.status.applied;
			assert_only_in(requests[i].ends, finish(requests[i].verb));
			assert_only_in("done", w.status.applied != applied);
			assert_only_in("undone", has_volume("srv", "data", node));
			assert_true(has_volume("srv", "other", node));
		}
	}
}

static void only_a_container_on_a_thin_volume_discards(void **state)
{
	FOR_VARIANTS("pool thick drbd_pool drbd_thick sparse reserved unrecorded machine")
	{
		static struct verb_changes rows;
		static struct command_line line;
		char noted[OPERATION_MEMO_MAX + 1] = "", uuid[VM_UUID_TEXT];
		struct storage_row fast = {
		    .name = "fast", .type = STORAGE_LVM_THIN, .group = "vg0", .pool = "pool"};
		struct volume_row root = {
		    .name = "disk", .size = MIB, .tag = "tag", .sparse = is("sparse machine")};
		new_world();
		struct vm_row *row = machine("disk", A);
		if (!is("machine"))
			vm_uuid_mark_container(&row->uuid);
		if (is("thick drbd_thick"))
			fast = (struct storage_row){
			    .name = "fast", .type = STORAGE_LVM, .group = "vg0"};
		store_storage(fast);
		equip(row, is("pool thick") ? DISK("/dev/vg0/disk") : DISK("/vms/disk.raw"));
		say(root.storage, sizeof root.storage, "%s", is("pool thick") ? "fast" : "vms");
		if (is("drbd_pool drbd_thick"))
			say(root.storage, sizeof root.storage, "%s",
			    mirror(row, DRBD_PER_DISK).storage);
		assert_true(is("unrecorded") || volume_change(&rows, &root, false, REGISTRY_ANY));
		commit(&rows);
		vm_uuid_text(&row->uuid, uuid);
		assert_true(memo_set(noted, "name", "disk") && memo_set(noted, "uuid", uuid));
		memset(&line, 0, sizeof line);
		assert_true(vm_start(&(struct step_context){.view = view,
		                                            .operation = operation("start", row),
		                                            .self = A,
		                                            .memo = noted},
		                     &line, &why));
		assert_only_in("pool drbd_pool sparse",
		               strcmp(line.words[line.word_count - 1], "thin") == 0);
		assert_only_in("reserved",
		               strcmp(line.words[line.word_count - 1], "reserved") == 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_container_on_a_thin_volume_discards),
	    cmocka_unit_test(a_volume_must_be_recorded_unused_and_inactive_elsewhere),
	    cmocka_unit_test(only_an_unused_volume_of_one_host_is_shrunk),
	    cmocka_unit_test(only_the_volume_of_a_former_member_is_forgotten),
	    cmocka_unit_test(a_volume_counts_as_missing_only_if_its_host_shows_that),
	    cmocka_unit_test(an_unreadable_answer_of_lvm_is_no_proof_of_a_missing_volume),
	    cmocka_unit_test(a_backup_is_removed_only_by_its_confirmed_id),
	    cmocka_unit_test(an_open_restore_prevents_a_removal_but_no_check),
	    cmocka_unit_test(a_backup_check_deletes_nothing_and_needs_a_member),
	    cmocka_unit_test(the_disk_of_a_stopped_guest_can_be_copied_but_not_migrated),
	    cmocka_unit_test(shrink_ignores_other_storages_with_the_same_group_name),
	    cmocka_unit_test(a_volume_loses_its_record_only_when_the_operation_is_done),
	    cmocka_unit_test(a_moved_volume_counts_as_checked_only_if_every_host_answered),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The guards of `vm confirm`, `volume confirm` and expiry. */
#include "tests/unit/decisions/fixtures/deletion.h"

static void a_kept_disk_stays_while_a_guest_has_it_or_misses_it(void **state)
{
	FOR_VARIANTS("reported missed replaced")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		stranger(B, is("reported") ? "/vms/old.kept-7-0" : "/vms/old");
		truth[B].identity = is("missed") ? "" : NULL;
		give("volume", "7");
		assert_only_in("replaced", is_accepted("volume", "confirm"));
	}
}

static void the_name_of_two_deleted_guests_is_refused_with_the_choices(void **state)
{
	FOR_VARIANTS("one-guest two-guests by-number")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		keep_disk("essaim-8-0", is("one-guest") ? ONE_UUID : OTHER_UUID);
		keep_disk("essaim-9-0", is("one-guest") ? ONE_UUID : OTHER_UUID);
		give("volume", is("by-number") ? "8" : "old");
		bool accepted = is_accepted("volume", "confirm");
		assert_only_in("two-guests", !accepted && says("confirm 7") && says("confirm 8"));
		assert_only_in("one-guest", accepted && strstr(plan.told, "kept-7") != NULL);
	}
}

static void so_is_the_name_of_two_volumes(void **state)
{
	FOR_VARIANTS("one-volume two-volumes")
	{
		begin("");
		for (uint64_t i = 0; i < 2; i++) {
			keep_disk(i == 0 ? "essaim-7-0" : "essaim-8-0", "vms/data");
			list.disks[0].id = is("one-volume") ? 5 : 5 + i;
			committed(kept_change(&changes, &list, false));
		}
		give("volume", "vms/data");
		assert_only_in("one-volume", is_accepted("volume", "confirm"));
	}
}

static void a_title_means_only_its_own_records(void **state)
{
	FOR_VARIANTS("7 essaim-7-0 old vms/was " ONE_UUID
	             " 8 web vms/other empty two-disks no-volume also-a-name")
	{
		char title[64];
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		say(title, sizeof title, "%.*s", (int)variant.size, variant.data);
		say(list.disks[0].from.volume, VOLUME_TITLE_MAX, "%s",
		    is("no-volume") ? "" : "was");
		list.disks[1] = list.disks[0];
		list.count += is("two-disks");
		if (is("empty"))
			list.deleted[0] = title[0] = '\0';
		update_record();
		if (is("also-a-name")) {
			keep_disk("essaim-9-0", ONE_UUID);
			say(list.deleted, sizeof list.deleted, "7");
			update_record();
		}
		give("volume", is("two-disks")     ? "vms/was"
		               : is("no-volume")   ? "vms/"
		               : is("also-a-name") ? "7"
		                                   : title);
		assert_only_in("7 essaim-7-0 old vms/was " ONE_UUID,
		               is_accepted("volume", "confirm"));
	}
}

/* The operation 7 has replaced the disk /srv/old of A, and the guest is now on that host. */
static void migrate_to(node_id node)
{
	begin(DISK("/srv/old"));
	store_storage((struct storage_row){.name = "srv", .type = STORAGE_DIR, .path = "/srv"});
	keep_state("essaim-7-0", web, "/srv/old", "/srv/new");
	hosts[A].guest_count = 0;
	report(A);
	list.target = web->node = node;
	equip(web, DISK("/srv/new"));
	update_record();
}

static void a_record_expires_in_time_and_while_both_hosts_answer(void **state)
{
	FOR_VARIANTS("due early reverted source-silent target-silent target-left")
	{
		migrate_to(is("target-left") ? GONE : B);
		list.kept_at_seconds = 100;
		list.reverts = is("reverted");
		if (is("source-silent target-silent"))
			silence(is("source-silent") ? A : B, false);
		assert_only_in("due", kept_has_expired(view, &list, 60 * SECOND,
		                                       (is("early") ? 159 : 161) * SECOND));
	}
}

static void an_expiry_checks_the_time_again(void **state)
{
	migrate_to(B);
	list.kept_at_seconds = (uint64_t)(w.now.wall / SECOND);
	update_record();
	give("volume", list.tag);
	assert_true(is_accepted("volume", "confirm"));
	give("expired", "yes");
	assert_false(is_accepted("volume", "confirm"));
}

static void old_disks_go_only_if_the_new_ones_can_be_checked(void **state)
{
	FOR_VARIANTS("fine unknown source-silent silent left once-deleted undefined deleted "
	             "reverted by-number")
	{
		migrate_to(is("left") ? GONE : B);
		list.reverts = is("reverted by-number");
		list.deleted_since[0] = is("once-deleted deleted") ? 'x' : '\0';
		update_record();
		if (is("source-silent silent once-deleted undefined deleted"))
			silence(is("source-silent") ? A : B, false);
		if (is("undefined deleted"))
			committed(vm_change(&changes, web, true, REGISTRY_ANY));
		bool by_number = is("undefined deleted by-number");
		give(by_number ? "volume" : "name", by_number ? "7" : is("unknown") ? "db" : "web");
		assert_only_in("fine deleted by-number",
		               is_accepted(by_number ? "volume" : "vm", "confirm"));
		assert_only_in("silent left once-deleted undefined", says("may be the only copy"));
		assert_only_in("reverted", says("delete them: essaim volume confirm 7"));
		launch();
		assert_only_in("fine by-number", operation_is_revised(op) && plan.targets[0] == B);
	}
}

static void one_check_does_not_cover_another_successor(void **state)
{
	FOR_VARIANTS("same other-path other-host")
	{
		begin("");
		for (int i = 0; i < 2; i++) {
			keep_disk(i == 0 ? "essaim-7-0" : "essaim-8-0", "vms/data");
			list.deleted[0] = '\0';
			list.target = i == 1 && is("other-host") ? B : A;
			list.disks[0].to.path[1] = i == 1 && is("other-path") ? 'x' : 'v';
			update_record();
		}
		give("volume", "vms/data");
		assert_true(is_accepted("volume", "confirm") && announces("kept-7"));
		assert_only_in("same", announces("kept-8"));
	}
}

static void a_disk_goes_only_with_the_earlier_states_that_need_it(void **state)
{
	FOR_VARIANTS("both earlier later forget forget-silent")
	{
		begin(DISK("/srv/old"));
		keep_state("essaim-6-0", web, NULL, NULL);
		keep_state("essaim-7-0", web, "/srv/old", "/srv/new");
		give("volume", is("both") ? WEB_UUID : is("earlier") ? "6" : "7");
		if (is("forget forget-silent"))
			give("forget", "yes");
		if (is("forget-silent"))
			silence(A, false);
		assert_true(is_accepted("volume", "confirm"));
		assert_only_in("both",
		               announces("delete /srv/old") || announces("forget /srv/old"));
		if (is("both earlier"))
			continue;
		launch();
		if (is("later")) {
			static struct command_line command;
			assert_true(may_begin(&verb_volume_confirm, "delete the old disks"));
			assert_true(
			    verb_volume_confirm.steps[0].act.build(context(), &command, &why));
			assert_null(strstr(command.input, "/srv/old"));
			judge(&verb_volume_confirm, "delete the old disks", 0, "");
		}
		assert_true(end_as(&verb_volume_confirm, OPERATION_DONE));
		assert_true(kept_find(view, "essaim-7-0", &list) && list.remnant &&
		            kept_has_disks(&list));
		assert_true(!is_accepted("volume", "confirm") && says("volume confirm 6"));
	}
}

static void the_first_step_must_see_the_new_disks(void **state)
{
	static struct command_line command;
	FOR_VARIANTS("fine moved missing dropped unmanaged")
	{
		const struct verb *verb = verb_vm_confirm.revised;
		migrate_to(A);
		give("name", "web");
		assert_true(is_accepted("vm", "confirm"));
		launch();
		web->node = is("moved") ? B : A;
		store(web);
		if (is("unmanaged"))
			committed(vm_change(&changes, web, true, REGISTRY_ANY));
		if (is("dropped"))
			committed(kept_change(&changes, &list, true));
		memset(&command, 0, sizeof command);
		assert_only_in("fine unmanaged",
		               verb->steps[0].act.build(context(), &command, &why) &&
		                   judge(verb, "check the new disks", is("missing"), "") ==
		                       STEP_OK);
		assert_only_in("fine missing",
		               command.word_count == 2 && strcmp(command.words[1], WEB_UUID) == 0);
		assert_only_in("unmanaged", strstr(command.input, "/srv/new") != NULL);
	}
}

static void a_host_deletes_only_its_chosen_and_unused_disks(void **state)
{
	static struct command_line command;
	const struct verb *verb = &verb_volume_confirm;
	FOR_VARIANTS("fine fails forget elsewhere left behind unmounted used-here "
	             "used-shared local-twin")
	{
		begin("");
		keep_disk("essaim-6-0", OTHER_UUID);
		keep_disk("essaim-7-0", ONE_UUID);
		list.source = is("elsewhere") ? B : is("left") ? GONE : A;
		list.disks[0].from.shared = is("used-shared");
		update_record();
		give("volume", "7");
		if (is("forget"))
			give("forget", "yes");
		assert_true(is_accepted("volume", "confirm"));
		launch();
		if (is("behind"))
			end_operations();
		set_folder(A, is("unmounted") ? INVENTORY_UNKNOWN : INVENTORY_SEEN);
		if (is("used-here used-shared local-twin"))
			stranger(is("used-here") ? A : B, "/vms/old.kept-7-0");

		assert_only_in("fine fails local-twin", may_begin(verb, "delete the old disks"));
		if (is("fine fails")) {
			memset(&command, 0, sizeof command);
			assert_true(verb->steps[0].act.build(context(), &command, &why));
			assert_non_null(strstr(command.input, "essaim-7-0"));
			assert_only_in("fine", judge(verb, "delete the old disks", is("fails"),
			                             "") == STEP_AGAIN);
		}
		assert_true(end_as(verb, OPERATION_DONE) && kept_exists(view, "essaim-6-0"));
		assert_only_in("fine forget left", !kept_exists(view, "essaim-7-0"));
	}
}

/* A deleted guest has left that volume. */
static void keep_volume(const char *record, const char *owner, const char *name, const char *tag)
{
	char kept[VOLUME_TITLE_MAX + 1];
	keep_disk(record, owner);
	say(list.disks[0].from.volume, VOLUME_TITLE_MAX, "%s", name);
	say(list.disks[0].from.tag, VOLUME_TAG_MAX, "%s", name);
	list.reverts = is("reverted");
	update_record();
	assert_true(kept_volume_name(&list, 0, kept));
	add_volume("vms", is("recovered") ? name : kept, 0, tag);
}

static void only_the_volumes_of_the_record_are_removed(void **state)
{
	FOR_VARIANTS(
	    "fine recovered replaced forget child reverted ambiguous silent in-state not-due")
	{
		begin("");
		keep_volume("essaim-6-0", OTHER_UUID, "other", "other");
		keep_volume("essaim-7-0", ONE_UUID, "data", is("replaced") ? "newer" : "data");
		if (is("in-state")) {
			char path[DISK_KEPT_PATH_SIZE], devices[2 * sizeof path];
			kept_present_path(view, &list, 0, path);
			say(devices, sizeof devices, DISK("%s"), path);
			keep_foreign_state(B, devices);
		}
		if (is("reverted"))
			keep_disk("essaim-8-0", ONE_UUID);
		if (is("silent"))
			silence(C, false);
		if (is("forget child"))
			give(is("forget") ? "forget" : "child", "yes");
		if (is("not-due")) {
			list.kept_at_seconds = (uint64_t)(w.now.wall / SECOND);
			update_record();
			give("expired", "yes");
		}
		give("volume", is("ambiguous") ? "old" : is("not-due") ? "essaim-7-0" : ONE_UUID);
		assert_only_in("ambiguous silent not-due", !is_accepted("volume", "confirm"));
		assert_only_in("fine", announces("remove 'vms/data"));
		assert_false(announces("other"));
	}
}

static void a_replaced_volume_goes_after_the_check_of_its_successor(void **state)
{
	FOR_VARIANTS("deleted restored")
	{
		begin("");
		keep_volume("essaim-7-0", WEB_UUID, "data", "data");
		if (is("restored")) {
			list.deleted[0] = '\0';
			list.keeps_volumes = true;
			list.disks[0].from.kind = DISK_DEVICE;
			say(list.disks[0].from.path, DISK_PATH_SIZE, "/dev/data");
			update_record();
			add_volume("vms", "data", 0, "data");
		}
		give("volume", "7");
		assert_true(is_accepted("volume", "confirm"));
		plan.blob[plan.blob_size] = '\0';
		const char *children = (const char *)plan.blob,
			   *before = strstr(children, "its files");
		assert_only_in("restored", before != NULL && before < strstr(children, "remove"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_kept_disk_stays_while_a_guest_has_it_or_misses_it),
	    cmocka_unit_test(the_name_of_two_deleted_guests_is_refused_with_the_choices),
	    cmocka_unit_test(so_is_the_name_of_two_volumes),
	    cmocka_unit_test(a_title_means_only_its_own_records),
	    cmocka_unit_test(a_record_expires_in_time_and_while_both_hosts_answer),
	    cmocka_unit_test(an_expiry_checks_the_time_again),
	    cmocka_unit_test(old_disks_go_only_if_the_new_ones_can_be_checked),
	    cmocka_unit_test(one_check_does_not_cover_another_successor),
	    cmocka_unit_test(a_disk_goes_only_with_the_earlier_states_that_need_it),
	    cmocka_unit_test(the_first_step_must_see_the_new_disks),
	    cmocka_unit_test(a_host_deletes_only_its_chosen_and_unused_disks),
	    cmocka_unit_test(only_the_volumes_of_the_record_are_removed),
	    cmocka_unit_test(a_replaced_volume_goes_after_the_check_of_its_successor),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The guards of `vm confirm`, `volume confirm` and expiry. */
#include "actions/vm/history/interruption.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static void a_kept_disk_stays_while_a_guest_has_it_or_misses_it(void **state)
{
	FOR_VARIANTS("reported missed replaced")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		list.checked = true;
		update_record();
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
		assert_only_in("two-guests", says("several deleted machines") &&
		                                 says("of the machine " ONE_UUID));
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
		assert_only_in("two-volumes",
		               says("several volumes") && says("volume that became vms/data"));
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

static void a_record_expires_in_time_unless_a_host_is_silent(void **state)
{
	FOR_VARIANTS("due early reverted source-silent target-silent target-left")
	{
		migrate_to(is("target-left") ? GONE : B);
		list.kept_at_seconds = 100;
		list.reverts = is("reverted");
		if (is("source-silent target-silent"))
			silence(is("source-silent") ? A : B, false);
		assert_only_in(
		    "due target-left",
		    kept_has_expired(view, &list, 60 * SECOND, (is("early") ? 159 : 161) * SECOND));
	}
}

static duration one_minute(void *context)
{
	return 60 * SECOND;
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
	static struct engine_view expiring;
	advance(61 * SECOND);
	expiring = *view;
	expiring.keep_sources = one_minute;
	view = &expiring;
	assert_true(is_accepted("volume", "confirm"));
	committed(kept_change(&changes, &list, true));
	keep_disk("essaim-8-0", ONE_UUID);
	view = coupling_view(coupling, &w.now);
	assert_true(!is_accepted("volume", "confirm") && says("no old disks"));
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
		assert_only_in("left", says("has left the cluster"));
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
	FOR_VARIANTS("fine moved missing killed dropped no-memo unmanaged")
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
		if (is("no-memo"))
			drop_from_memo("observe");
		if (is("dropped"))
			committed(kept_change(&changes, &list, true));
		memset(&command, 0, sizeof command);
		assert_only_in("fine unmanaged",
		               verb->steps[0].act.build(context(), &command, &why) &&
		                   judge(verb, "check the new disks", is("missing"),
		                         is("missing") ? "no such file" : "") == STEP_OK);
		assert_only_in("missing", says("no such file") && says("essaim vm revert web"));
		assert_only_in("fine missing killed",
		               command.word_count == 2 && strcmp(command.words[1], WEB_UUID) == 0);
		assert_only_in("unmanaged", strstr(command.input, "/srv/new") != NULL);
	}
}

static void a_lost_host_does_not_keep_the_old_disks_locked(void **state)
{
	const struct verb *verb = verb_vm_confirm.revised;
	FOR_VARIANTS("target-slow target-mute target-dead source-mute source-dead both-mute")
	{
		node_id lost = is("source-mute source-dead both-mute") ? A : B;
		migrate_to(is("both-mute") ? A : B);
		give("name", "web");
		assert_true(is_accepted("vm", "confirm"));
		launch();
		op->step = is("source-mute source-dead") ? 3 : 0;
		silence(lost, is("target-dead source-dead"));
		struct step_context waiting = *context();
		waiting.unanswered = (is("target-mute source-mute both-mute") ? 15 : 1) * SECOND;
		enum silence_action action = verb->silence(&waiting, lost, &why);
		assert_only_in("target-mute target-dead", action == SILENCE_UNDO);
		assert_only_in("source-dead", action == SILENCE_FAIL);
		assert_only_in("target-slow source-mute both-mute", action == SILENCE_WAIT);
		assert_int_equal(verb_forget_interrupted.silence(&waiting, lost, &why),
		                 is("target-slow") ? SILENCE_WAIT : SILENCE_UNDO);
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

static void the_plan_says_whether_a_disk_is_deleted_or_forgotten(void **state)
{
	FOR_VARIANTS("fine old-cluster no-state forget left silent silent-diskless")
	{
		migrate_to(B);
		list.source = is("left") ? GONE : C;
		list.disks[0].from.storage[0] = '\0';
		list.disks[is("silent-diskless") ? 0 : list.count++] = (struct disk_copy){
		    .from = {DISK_DEVICE, .path = NO_SOURCE}, .to.path = "/srv/x"};
		update_record();
		if (is("no-state"))
			committed(kept_change(&changes, &list, false));
		if (is("old-cluster"))
			w.status.level = DISKS_LEVEL;
		if (is("forget left silent")) {
			stranger(B, "/srv/old.kept-7-0");
			truth[B].needed = "/srv/old.kept-7-0";
		}
		if (is("silent silent-diskless"))
			silence(C, false);
		if (is("forget"))
			give("forget", "yes");
		give("volume", "7");
		assert_only_in("silent", !is_accepted("volume", "confirm"));
		assert_only_in("silent", says("'c' has the old disks and does not answer"));
		assert_only_in("fine old-cluster no-state",
		               announces("delete /srv/old.kept-7-0 on c"));
		assert_only_in("forget", announces("forget /srv/old.kept-7-0 on c"));
		assert_only_in("left", announces("forget /srv/old.kept-7-0 on a node that left"));
		assert_only_in("no-state silent", !announces("drop the state 7"));
		assert_false(announces(NO_SOURCE) || announces("no old disks"));
		assert_int_equal(plan.target_count, is("fine no-state") ? 2 : !is("silent"));
	}
}

static void the_host_of_an_earlier_deletion_stays_a_target(void **state)
{
	migrate_to(B);
	keep_state("essaim-6-0", web, "/srv/first", "/srv/first");
	list.source = list.target = C;
	list.deleted[0] = 'x';
	update_record();
	give("volume", WEB_UUID);
	assert_true(is_accepted("volume", "confirm"));
	assert_true(announces("delete /srv/first.kept-6-0 on c"));
	assert_int_equal(plan.targets[0], B);
	assert_int_equal(plan.targets[1], C);
}

static void a_refusal_does_not_advise_deleting_an_unrelated_state(void **state)
{
	FOR_VARIANTS("other-guest silent")
	{
		migrate_to(B);
		keep_state("essaim-9-0", web, NULL, NULL);
		list.reverts = true;
		update_record();
		silence(B, false);
		give("volume", is("silent") ? WEB_UUID : OTHER_UUID);
		assert_false(is_accepted("volume", "confirm") || says("it was reverted"));
	}
}

static void a_confirmation_needs_its_whole_memo_and_all_locks(void **state)
{
	FOR_VARIANTS("file shared-lvm unmanaged")
	{
		migrate_to(B);
		if (is("unmanaged"))
			delete_web();
		say(list.disks[0].to.path, DISK_PATH_SIZE, "/srv/%0100d",
		    0 /* longer than the rest of the memo */);
		if (is("shared-lvm"))
			list.disks[0].from = (struct disk_end){
			    DISK_LVM, .shared = true, .path = "/dev/vg/old", .storage = "lv"};
		update_record();
		give("volume", "7");
		assert_plan_is_never_partial(&verb_volume_confirm);
	}
}

static void a_needed_disk_is_not_deleted_for_lack_of_room_in_the_memo(void **state)
{
	begin(DISK("/srv/old"));
	keep_state("essaim-6-0", web, NULL, NULL);
	keep_state("essaim-7-0", web, "/srv/old", "/srv/new");
	say(list.deleted, sizeof list.deleted, "web");
	update_record();
	give("volume", "7");
	assert_plan_is_never_partial(&verb_volume_confirm);
}

static void records_beyond_the_limits_of_one_operation_remain(void **state)
{
	FOR_VARIANTS("few many last-is-used many-hosts")
	{
		char tag[VOLUME_TAG_MAX + 1];
		int count = is("few") ? 12 : is("many-hosts") ? OPERATION_TARGETS_MAX + 1 : 13;
		begin("");
		w.members[GONE].state = REACHABLE;
		set_memory(GONE, 1024);
		for (int i = 1; i <= count; i++) {
			say(tag, sizeof tag, "essaim-%d-0", i);
			keep_disk(tag, ONE_UUID);
			list.source = is("many-hosts") ? (node_id)i : A;
			update_record();
		}
		truth[B].needed = is("last-is-used") ? "/vms/old.kept-13-0" : NULL;
		give("volume", "old");
		assert_true(is_accepted("volume", "confirm"));
		launch();
		for (int i = 0;
		     i < count && may_begin(&verb_volume_confirm, "delete the old disks"); i++)
			judge(&verb_volume_confirm, "delete the old disks", 0, "");
		assert_true(finish(&verb_volume_confirm) && !kept_exists(view, "essaim-1-0"));
		assert_only_in("few", !kept_exists(view, tag));
		assert_only_in("few", !says("run the command again"));
	}
}

static void a_record_outlives_an_unfinished_deletion_without_its_state(void **state)
{
	const struct verb *verb = &verb_volume_confirm;
	const char *step = "delete the old disks";
	FOR_VARIANTS("undone no-memo full-memo")
	{
		begin(DISK("/vms/old"));
		keep_state("essaim-7-0", web, "/vms/old", "/vms/new");
		keep_foreign_state(B, "");
		give("volume", "7");
		assert_true(is_accepted("volume", "confirm"));
		launch();
		assert_true(may_begin(verb, step) && builds(verb, step));
		if (is("no-memo"))
			drop_from_memo("deleting");
		if (is("full-memo"))
			fill_memo(op->memo, 0);
		assert_only_in("no-memo", !builds(verb, step));
		if (!is("undone"))
			assert_int_equal(judge(verb, step, 0, ""), STEP_FAILED);
		assert_true(finish(verb) && kept_exists(view, "essaim-7-0"));
		assert_only_in("undone", kept_state(view, "essaim-7-0").size > 0);
		assert_true(kept_state(view, "essaim-5-0").size > 0);
		uint64_t applied = w.status.applied;
		assert_true(finish(verb) && w.status.applied == applied);
	}
}

static void a_remnant_shrinks_to_the_disks_that_are_still_needed(void **state)
{
	const struct verb *verb = &verb_volume_confirm;
	begin(DISK("/srv/old"));
	keep_state("essaim-6-0", web, NULL, NULL);
	keep_state("essaim-7-0", web, "/srv/old", "/srv/new");
	list.disks[list.count++] = (struct disk_copy){.from.path = "/srv/x", .to.path = "/srv/y"};
	list.remnant = true;
	say(list.deleted, sizeof list.deleted, "web");
	committed(state_drop(view, &list, &changes));
	FOR_VARIANTS("first child by-name")
	{
		op = operation("confirm", NULL);
		give("volume", is("by-name") ? "web" : "7");
		if (is("child"))
			give("child", "yes");
		assert_true(is_accepted("volume", "confirm"));
		launch();
		assert_true(may_begin(verb, "delete the old disks"));
		judge(verb, "delete the old disks", 0, "");
		uint64_t applied = w.status.applied;
		assert_true(finish(verb) && kept_find(view, "essaim-7-0", &list));
		assert_only_in("first", w.status.applied != applied);
		assert_string_equal(list.disks[0].from.path, "/srv/old");
		assert_string_equal(list.disks[1].from.path, NO_SOURCE);
	}
}

static void a_local_volume_is_removed_only_on_the_host_of_its_record(void **state)
{
	FOR_VARIANTS("member old-cluster left")
	{
		char name[VOLUME_TITLE_MAX + 1];
		begin("");
		add_local_storage();
		keep_disk("essaim-7-0", ONE_UUID);
		list.source = is("left") ? GONE : B;
		list.disks[0].from = (struct disk_end){
		    .path = "/srv/data.raw", .storage = "srv", .volume = "data", .tag = "t"};
		update_record();
		assert_true(kept_volume_name(&list, 0, name));
		add_volume("srv", name, A, "t");
		add_volume("srv", name, list.source, "t");
		if (is("old-cluster"))
			w.status.level = HISTORY_LEVEL - 1;
		give("volume", "7");
		assert_true(is_accepted("volume", "confirm"));
		assert_only_in("member old-cluster", announces("on b, with all its data"));
		assert_only_in("member", memmem(plan.blob, plan.blob_size, "confirms",
		                                strlen("confirms")) != NULL);
	}
}

static void the_name_of_a_deleted_guest_leaves_other_records_alone(void **state)
{
	migrate_to(B);
	keep_disk("essaim-8-0", ONE_UUID);
	give("volume", "old");
	assert_true(is_accepted("volume", "confirm") && announces("kept-8") &&
	            !announces("kept-7"));
}

static void a_recovered_volume_does_not_hold_up_its_former_record(void **state)
{
	begin(DISK("/vms/data.raw"));
	add_volume("vms", "data", 0, "data");
	keep_foreign_state(B, DISK("/vms/data.raw"));
	keep_disk("essaim-7-0", WEB_UUID);
	disks_describe_source(view, A, "/vms/data.raw", &list.disks[0]);
	update_record();
	give("volume", "7");
	assert_true(is_accepted("volume", "confirm") && !announces("data"));
	launch();
	assert_false(operation_is_revised(op));
	stranger(B, "/x")->needs.state = NEEDS_PARTIAL;
	report(B);
	assert_true(may_begin(&verb_volume_confirm, "delete the old disks"));
	judge(&verb_volume_confirm, "delete the old disks", 0, "");
	assert_true(finish(&verb_volume_confirm) && !kept_exists(view, "essaim-7-0") &&
	            has_volume("vms", "data", 0));
}

static void a_record_owns_a_volume_only_after_a_deletion_and_under_its_kept_name(void **state)
{
	FOR_VARIANTS("deletion migration recovered")
	{
		struct volume_row volume = {.tag = "data"};
		begin("");
		keep_volume("essaim-7-0", ONE_UUID, "data", "data");
		if (is("migration"))
			list.deleted[0] = '\0';
		assert_only_in("deletion", kept_volume_find(view, &list, 0, &volume));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_kept_disk_stays_while_a_guest_has_it_or_misses_it),
	    cmocka_unit_test(the_name_of_two_deleted_guests_is_refused_with_the_choices),
	    cmocka_unit_test(so_is_the_name_of_two_volumes),
	    cmocka_unit_test(a_title_means_only_its_own_records),
	    cmocka_unit_test(a_record_expires_in_time_unless_a_host_is_silent),
	    cmocka_unit_test(an_expiry_checks_the_time_again),
	    cmocka_unit_test(old_disks_go_only_if_the_new_ones_can_be_checked),
	    cmocka_unit_test(one_check_does_not_cover_another_successor),
	    cmocka_unit_test(a_disk_goes_only_with_the_earlier_states_that_need_it),
	    cmocka_unit_test(the_first_step_must_see_the_new_disks),
	    cmocka_unit_test(a_lost_host_does_not_keep_the_old_disks_locked),
	    cmocka_unit_test(a_host_deletes_only_its_chosen_and_unused_disks),
	    cmocka_unit_test(only_the_volumes_of_the_record_are_removed),
	    cmocka_unit_test(a_replaced_volume_goes_after_the_check_of_its_successor),
	    cmocka_unit_test(the_plan_says_whether_a_disk_is_deleted_or_forgotten),
	    cmocka_unit_test(the_host_of_an_earlier_deletion_stays_a_target),
	    cmocka_unit_test(a_refusal_does_not_advise_deleting_an_unrelated_state),
	    cmocka_unit_test(a_confirmation_needs_its_whole_memo_and_all_locks),
	    cmocka_unit_test(a_needed_disk_is_not_deleted_for_lack_of_room_in_the_memo),
	    cmocka_unit_test(records_beyond_the_limits_of_one_operation_remain),
	    cmocka_unit_test(a_record_outlives_an_unfinished_deletion_without_its_state),
	    cmocka_unit_test(a_remnant_shrinks_to_the_disks_that_are_still_needed),
	    cmocka_unit_test(a_local_volume_is_removed_only_on_the_host_of_its_record),
	    cmocka_unit_test(the_name_of_a_deleted_guest_leaves_other_records_alone),
	    cmocka_unit_test(a_recovered_volume_does_not_hold_up_its_former_record),
	    cmocka_unit_test(a_record_owns_a_volume_only_after_a_deletion_and_under_its_kept_name),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

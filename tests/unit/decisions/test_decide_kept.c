/* Kept disks whose successor was detached, or whose host or storage is gone. */
#include "actions/storage/storage_rows.h"
#include "actions/vm/history/kept_stand_in.h"
#include "actions/vm/history/kept_successor.h"
#include "actions/vm/history/snapshot.h"
#include "tests/unit/decisions/fixtures/volume_group.h"

#define DISK_ID 5

static void add_copy(const char *name, node_id node, const char *tag)
{
	struct volume_row volume = add_volume("srv", name, node, tag);
	volume.disk_id = DISK_ID;
	committed(volume_change(&changes, &volume, false, REGISTRY_ANY));
}

/* The operation 7 has moved a disk of web on A to /srv/new.raw, which web does not have. */
static void move_disk(const char *volume)
{
	begin("");
	add_local_storage();
	keep_state("essaim-7-0", web, "/srv/old", "/srv/new.raw");
	list.disks[0].id = DISK_ID;
	say(list.disks[0].from.tag, VOLUME_TAG_MAX, "old");
	say(list.disks[0].to.volume, VOLUME_TITLE_MAX, "%s", volume);
	give("volume", "7");
}

static void a_detached_volume_must_exist_before_its_old_disk_goes(void **state)
{
	FOR_VARIANTS("there renamed by-tag lost forgotten original silent left fails no-storage "
	             "assumed reverted old-cluster no-source deleted of-volume unreadable")
	{
		move_disk("new");
		list.reverts = is("reverted");
		list.deleted[0] = is("deleted") ? 'x' : '\0';
		if (is("of-volume")) {
			say(list.owner, sizeof list.owner, "srv/new");
			list.disks[0].id = 0;
			add_volume("srv", "renamed", A, list.tag);
			truth[A].identity = "";
		}
		if (is("no-source"))
			list.disks[0].from = (struct disk_end){DISK_DEVICE, .path = NO_SOURCE};
		update_record();
		add_volume("srv", "unrelated", A, "other");
		if (is("there renamed lost original silent left fails unreadable"))
			add_copy(is("renamed") ? "data" : "new", is("left") ? GONE : B,
			         is("original") ? "old" : "later");
		if (is("by-tag no-storage"))
			add_volume(is("by-tag") ? "srv" : "gone", "new", B, "essaim-7-0");
		truth[B].missing = is("lost renamed") ? "/srv/new.raw" : NULL;
		truth[B].cannot_identify = is("fails");
		truth[B].presence = is("unreadable") ? KEPT_IS_UNREADABLE : NULL;
		if (is("silent"))
			silence(B, false);
		if (is("assumed"))
			give(ASSUME_UNUSED_KEY, "yes");
		if (is("old-cluster"))
			w.status.level = PREFLIGHT_LEVEL - 1;
		bool accepted = is_accepted("volume", "confirm");
		assert_only_in(
		    "there renamed by-tag assumed reverted old-cluster no-source deleted of-volume",
		    accepted);
		assert_true(accepted || says("may be the only copy"));
	}
}

/* The first step looks at attached disks, also at inactive ones that a question cannot find. */
static void a_new_volume_does_not_stand_in_for_a_lost_one_of_its_name(void **state)
{
	FOR_VARIANTS("by-id by-tag old-record namesake only-live")
	{
		move_disk("new");
		list.disks[0].id = is("old-record") ? 0 : DISK_ID;
		update_record();
		if (is("by-id only-live"))
			add_copy("new", A, "later");
		else
			add_volume("srv", "new", A, is("by-tag") ? "essaim-7-0" : "other");
		if (is("only-live"))
			vm_needs_add(
			    &hosts[A].guests[0].needs,
			    &(struct vm_need){NEED_DISK, NEED_LIVE, "vda", "/srv/new.raw"});
		else
			equip(web, DISK("/srv/new.raw"));
		report(A);
		truth[A].missing = "/srv/new.raw";
		assert_only_in("by-id by-tag old-record", is_accepted("volume", "confirm"));
	}
}

/* The operation 7 has moved a disk to the volume with the tag "tag-data". */
static bool confirms_move_to(const char *path)
{
	add_local_storage();
	keep_state("essaim-7-0", web, "/srv/old", path);
	list.disks[0].id = disk_id_from("tag-data");
	list.reverts = is("reverted");
	if (is("of-volume no-answer"))
		say(list.owner, sizeof list.owner, "srv/old");
	update_record();
	op->arguments = (struct arguments){0};
	give("volume", "7");
	if (is("assumed"))
		give(ASSUME_UNUSED_KEY, "yes");
	bool accepted = is_accepted("volume", "confirm");
	assert_true(accepted || says(is("no-answer") ? "does not answer"
	                             : is("sick")    ? "LVM reports a fault"
	                                             : "essaim's tag"));
	return accepted;
}

static void a_logical_volume_without_a_tag_is_no_successor(void **state)
{
	FOR_VARIANTS("tagged earlier-tag no-group attached detached reverted of-volume assumed")
	{
		begin_group(false);
		if (!is("detached of-volume"))
			equip(web, DISK("/dev/vg/data"));
		assert_only_in("tagged earlier-tag no-group assumed",
		               confirms_move_to("/dev/vg/data"));
	}
}

static void a_logical_volume_with_a_fault_is_no_successor(void **state)
{
	FOR_VARIANTS("tagged sick")
	{
		begin_group(false);
		equip(web, DISK("/dev/vg/data"));
		assert_only_in("tagged", confirms_move_to("/dev/vg/data"));

		begin(DISK("/dev/vg/data")); /* The group is no storage. */
		report_group(A, 'a', true);
		add_local_storage();
		keep_state("essaim-7-0", web, "/srv/old", "/dev/vg/data");
		give("volume", "7");
		assert_only_in("tagged", is_accepted("volume", "confirm"));
	}
}

static void report_copies(struct drbd_row *resource)
{
	struct drbd_resource a = side_of("Secondary", "UpToDate", "UpToDate"), b = a;
	if (is("running through-peer"))
		a = side_of("Primary", is("running") ? "UpToDate" : "Diskless", "UpToDate");
	if (is("both-failed just-kept assumed of-volume detached"))
		a = b = side_of("Secondary", "Diskless", "Diskless");
	if (is("primary-failed")) {
		a = side_of("Primary", "Diskless", "Inconsistent");
		b = side_of("Secondary", "Inconsistent", "Diskless");
	}
	if (is("peer-only peer-outdated peer-silent")) {
		a = side_of("Secondary", "Diskless", NULL);
		b = side_of("Secondary", "UpToDate", NULL);
	}
	a.disk_hangs = b.disk_hangs = is("hangs");
	resource->copies[1].outdated = is("peer-outdated");
	store_resource(resource);
	if (is("unreported"))
		return;
	report_resource(A, a);
	report_resource(B, b);
	if (is("peer-silent"))
		silence(B, false);
}

/* A restore has replaced this volume of the same disk, and no host reports it. */
static void add_lost_predecessor(struct drbd_row resource)
{
	struct volume_row volume = add_volume("mirror", "before", 0, "essaim-3-0");
	volume.disk_id = disk_id_from("essaim-7-0");
	committed(volume_change(&changes, &volume, false, REGISTRY_ANY));
	say(resource.name, sizeof resource.name, "r1");
	say(resource.volume, sizeof resource.volume, "before");
	resource.minor++;
	store_resource(&resource);
}

static void a_drbd_volume_needs_a_current_copy_to_be_a_successor(void **state)
{
	FOR_VARIANTS(
	    "idle running through-peer peer-only assumed both-failed primary-failed "
	    "peer-outdated peer-silent hangs unreported of-volume just-kept predecessor detached")
	{
		begin("");
		add_local_storage();
		struct drbd_row resource = mirror(web, DRBD_PER_DISK);
		add_volume("mirror", "disk", 0, "essaim-7-0");
		report_copies(&resource);
		if (is("predecessor"))
			add_lost_predecessor(resource);
		if (is("detached"))
			equip(web, "");
		keep_state("essaim-7-0", web, "/srv/old", "/dev/essaim/mirror/disk");
		list.disks[0].id = disk_id_from("essaim-7-0");
		list.kept_at_seconds = is("just-kept") ? (uint64_t)(w.now.wall / SECOND) : 0;
		if (is("of-volume"))
			say(list.owner, sizeof list.owner, "mirror/disk");
		update_record();
		give("volume", "7");
		if (is("assumed"))
			give(ASSUME_UNUSED_KEY, "yes");
		bool accepted = is_accepted("volume", "confirm");
		assert_only_in("idle running through-peer peer-only assumed predecessor", accepted);
		assert_true(accepted || says("no host reports a current copy"));
		assert_only_in("just-kept", preflight.retries);
	}
}

/* The workflow removes the replaced volume once this child has succeeded. */
static void a_successor_is_checked_although_the_host_of_the_record_has_left(void **state)
{
	FOR_VARIANTS("idle both-failed assumed host-silent")
	{
		begin("");
		struct drbd_row resource = mirror(web, DRBD_PER_DISK);
		add_volume("mirror", "disk", 0, "essaim-7-0");
		report_copies(&resource);
		add_lost_predecessor(resource);
		keep_state("essaim-7-0", web, "/srv/old", "/dev/essaim/mirror/disk");
		list.source = list.target = GONE;
		list.keeps_volumes = true;
		list.disks[0].id = disk_id_from("essaim-7-0");
		list.disks[0].from =
		    (struct disk_end){DISK_DEVICE, .path = "/dev/essaim/mirror/before",
		                      .storage = "mirror", .volume = "before", .tag = "essaim-3-0"};
		list.kept_at_seconds = 0;
		update_record();
		if (is("host-silent"))
			silence(A, false);
		give("volume", "7");
		give("child", "yes");
		if (is("assumed"))
			give(ASSUME_UNUSED_KEY, "yes");
		assert_only_in("idle assumed", is_accepted("volume", "confirm"));
		assert_only_in("both-failed", says("no host reports a current copy"));
		assert_only_in("host-silent", says("'a' does not answer"));
		assert_only_in("idle assumed", strstr(plan.memo, "observe") != NULL);
	}
}

static bool step_runs(const struct verb_step *step, const char *word)
{
	static struct command_line command;
	memset(&command, 0, sizeof command);
	return step->check(context(), &why) == STEP_OK &&
	       step->act.build(context(), &command, &why) &&
	       disk_list_decode(text_bytes(command.input), &list) &&
	       strcmp(command.words[0], word) == 0;
}

static void the_host_reads_the_tag_before_anything_is_deleted(void **state)
{
	const struct verb *verb = verb_volume_confirm.revised;
	const struct verb_step *step = &verb->steps[1];
	FOR_VARIANTS("fine replaced unreadable hangs")
	{
		struct bytes outcome = variant;
		variant = text_bytes("no-group"); /* The plan has no report. */
		begin_group(false);
		equip(web, DISK("/dev/vg/data"));
		assert_true(confirms_move_to("/dev/vg/data"));
		launch();
		variant = outcome;
		list.disks[0].from.storage[0] = '\0'; /* Its folder is not reported either. */
		update_record();
		assert_true(step_runs(step, "check-tags"));
		assert_string_equal(list.disks[0].from.tag, "tag-data");
		if (is("hangs")) {
			assert_true(step_runs(step, "check-tags"));
			assert_int_equal(step->check(context(), &why), STEP_FAILED);
			continue;
		}
		int code = is("replaced") ? CAUSE_EXIT(CAUSE_EXISTS) : is("unreadable");
		assert_int_equal(judge(verb, step->name, code, ""),
		                 is("fine") ? STEP_AGAIN : STEP_FAILED);
		assert_only_in("replaced", says("--assume-unused"));
		assert_only_in("fine", step_runs(step, "delete"));
	}
}

static void a_pool_must_confirm_the_tag_of_a_successor(void **state)
{
	const struct storage_row pool = {.name = "tank", .type = STORAGE_ZFS, .pool = "tank"};
	char path[DISK_PATH_SIZE];
	assert_true(storage_volume_path(&pool, "data", path, sizeof path));
	FOR_VARIANTS("tagged replaced of-volume no-answer")
	{
		begin("");
		store_storage(pool);
		add_volume("tank", "data", A, "tag-data");
		truth[A].presence = is("tagged") ? "no" : KEPT_IS_ANOTHER;
		truth[A].unidentifiable = is("no-answer") ? path : NULL;
		assert_only_in("tagged", confirms_move_to(path));
	}
}

static void a_plain_file_is_followed_through_later_moves(void **state)
{
	FOR_VARIANTS("there lost attached other-host became-volume moved unrelated other-guest "
	             "moved-back unmanaged "
	             "unmanaged-lost")
	{
		move_disk("");
		list.target = is("other-host") ? B : A;
		update_record();
		if (is("moved unrelated other-guest moved-back unmanaged unmanaged-lost"))
			keep_state("essaim-8-0", is("other-guest") ? machine("db", B) : web,
			           is("unrelated unmanaged-lost") ? "/srv/x" : "/srv/new.raw",
			           "/srv/last.raw");
		if (is("moved-back")) {
			list.disks[0].id = DISK_ID;
			update_record();
		}
		if (is("became-volume")) {
			struct volume_row volume = add_volume("srv", "last", A, "later");
			volume.disk_id = disk_id_from("/srv/new.raw");
			committed(volume_change(&changes, &volume, false, REGISTRY_ANY));
		}
		equip(web, is("attached other-host moved-back") ? DISK("/srv/new.raw")
		                                                : DISK("/srv/last.raw"));
		if (is("unmanaged unmanaged-lost"))
			delete_web();
		truth[A].identity = truth[B].identity = is("there") ? NULL : "";
		assert_only_in("there attached other-host became-volume moved moved-back unmanaged",
		               is_accepted("volume", "confirm"));
	}
}

static void the_refusal_names_all_that_the_option_would_waive(void **state)
{
	FOR_VARIANTS("dead alive")
	{
		move_disk("new");
		list.disks[0].from =
		    (struct disk_end){.path = "/vms/old", .storage = "vms", .shared = true};
		update_record();
		if (is("dead"))
			silence(C, true);
		assert_true(!is_accepted("volume", "confirm") && says("only copy") &&
		            !says("no old disks"));
		assert_only_in("dead", says("'c' is off"));
	}
}

static void a_replaced_volume_stays_if_its_record_is_left_for_later(void **state)
{
	FOR_VARIANTS("volume file recovered by-number")
	{
		begin(DISK("/vms/new"));
		keep_state("essaim-6-0", web, NULL, NULL);
		keep_state("essaim-7-0", web, "/srv/old", "/vms/new");
		list.source = C;
		list.keeps_volumes = true;
		if (!is("file"))
			list.disks[0].from = (struct disk_end){DISK_DEVICE, .path = "/dev/data",
			                                       .storage = "vms", .volume = "data"};
		update_record();
		silence(C, false);
		give("volume", is("by-number") ? "7" : WEB_UUID);
		if (!is("recovered"))
			give("child", "yes");
		assert_only_in("file recovered", is_accepted("volume", "confirm"));
		assert_only_in("volume", says("essaim volume confirm 7"));
	}
}

static void another_host_stands_in_only_for_shared_disks_of_one_that_is_gone(void **state)
{
	FOR_VARIANTS("dead left left-local device answers silent local unshared old-cluster "
	             "no-storage now-local others-away others-excluded unmounted")
	{
		begin("");
		add_local_storage();
		keep_disk("essaim-7-0", ONE_UUID);
		list.source = is("left left-local unshared") ? GONE : C;
		store_host((struct host_row){.node = GONE, .dead = true});
		if (is("unshared"))
			list.count = 0;
		struct disk_end *second = &list.disks[list.count++].from;
		*second = (struct disk_end){0};
		state_archive_path(ONE_UUID, second->path);
		if (is("local left-local device"))
			*second =
			    (struct disk_end){is("device") ? DISK_DEVICE : DISK_FILE, .path = "/x"};
		if (is("no-storage"))
			say(list.disks[0].from.storage, NAME_MAX_SIZE, "gone");
		if (is("now-local"))
			store_storage((struct storage_row){
			    .name = "vms", .type = STORAGE_DIR, .path = "/vms"});
		if (!is("answers"))
			silence(C, !is("silent"));
		if (is("old-cluster"))
			w.status.level = HISTORY_LEVEL - 1;
		if (is("others-away")) {
			silence(A, false);
			silence(B, false);
		}
		if (is("others-excluded"))
			store_storage((struct storage_row){.name = "vms",
			                                   .type = STORAGE_DIR,
			                                   .path = "/vms",
			                                   .shared = true,
			                                   .node_count = 1,
			                                   .nodes = {C}});
		if (is("unmounted"))
			set_folder(A, INVENTORY_UNKNOWN);
		assert_int_equal(kept_stand_in(view, &list), is("unmounted") ? B
		                                             : is("dead left left-local device")
		                                                 ? A
		                                                 : 0);
		assert_only_in("left-local unshared", kept_is_stranded(view, &list));
		assert_only_in("left-local unshared", !kept_can_expire(view, &list));
	}
}

static void nothing_expires_that_a_former_host_may_still_use(void **state)
{
	FOR_VARIANTS("shared undeclared own local firmware dead earlier witness rekeyed")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		struct disk_end *disk = &list.disks[0].from;
		if (is("undeclared local firmware"))
			*disk = (struct disk_end){.path = "/srv/old"};
		if (is("local"))
			say(disk->storage, sizeof disk->storage, "srv");
		if (is("firmware"))
			state_archive_path(ONE_UUID, disk->path);
		if (is("own"))
			list.source = GONE;
		if (is("witness"))
			w.members[GONE].role = ROLE_WITNESS;
		list.kept_at_seconds = 7;
		w.members[GONE].departed_wall = (is("earlier own") ? 6 : 8) * SECOND;
		w.members[GONE].successor = is("rekeyed") ? C : 0;
		store_host((struct host_row){.node = GONE, .dead = is("dead")});
		assert_only_in("shared undeclared own", kept_is_stranded(view, &list));
		assert_only_in("shared undeclared own", !kept_can_expire(view, &list));
	}
}

static void the_disks_of_a_former_host_go_only_with_proof_or_consent(void **state)
{
	FOR_VARIANTS("dead assumed unknown")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		list.source = list.target = GONE;
		update_record();
		store_host((struct host_row){.node = GONE, .dead = is("dead")});
		give("volume", list.tag);
		if (is("assumed"))
			give(ASSUME_UNUSED_KEY, "yes");
		assert_true(is_accepted("volume", "confirm"));
		assert_only_in("dead assumed", announces("delete /vms/old.kept-7-0"));
		assert_only_in("unknown", announces("--assume-unused deletes them"));
	}
}

static duration no_time(void *context)
{
	return 0;
}

static void a_stand_in_makes_the_checks_and_touches_no_local_path(void **state)
{
	static struct engine_view expiring;
	const struct verb *verb = &verb_volume_confirm;
	FOR_VARIANTS("left assumed dead used overlooked unreached forgotten only-local")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		list.source = list.target = is("assumed dead") ? C : GONE;
		list.disks[0].from.shared = !is("only-local");
		list.disks[list.count++] =
		    (struct disk_copy){.from.path = VM_NVRAM_FOLDER "/own", .to.path = "/x"};
		say(list.firmware[0], DISK_PATH_SIZE, "/own");
		say(list.firmware[1], DISK_PATH_SIZE, "/vms/tpm");
		if (is("unreached forgotten"))
			say(list.disks[0].from.storage, NAME_MAX_SIZE, "gone");
		update_record();
		store_host((struct host_row){.node = GONE, .dead = true});
		if (is("assumed dead"))
			silence(C, true);
		truth[B].needed = is("used") ? "/vms/old.kept-7-0" : NULL;
		if (is("overlooked"))
			stranger(A, "/vms/old");
		give("volume", list.tag);
		if (!is("dead forgotten"))
			give(is("assumed") ? ASSUME_UNUSED_KEY : "expired", "yes");
		expiring = *view;
		expiring.keep_sources = no_time;
		view = &expiring;
		assert_only_in("left assumed forgotten", is_accepted("volume", "confirm"));
		if (!is("left assumed"))
			continue;
		launch();
		assert_true(may_begin(verb, "delete the old disks") &&
		            builds(verb, "delete the old disks"));
		assert_non_null(strstr(built.input, "/vms/tpm"));
		assert_null(strstr(built.input, "/own"));
		assert_true(announces("delete /vms/old.kept-7-0 on a"));
		assert_plan_is_never_partial(verb);
		judge(verb, "delete the old disks", 0, is("left") ? "/vms/old.kept-7-0" : "");
		assert_true(finish(verb));
		assert_only_in("left", says("kept-7-0 was not found"));
	}
}

static void only_the_host_that_deleted_a_guest_is_known_to_have_answered(void **state)
{
	FOR_VARIANTS("deleted migrated")
	{
		begin("");
		keep_disk("essaim-7-0", ONE_UUID);
		list.deleted[0] = is("deleted") ? 'x' : '\0';
		update_record();
		stranger(A, "/vms/old");
		give("volume", "7");
		assert_only_in("deleted", is_accepted("volume", "confirm"));
	}
}

static void a_dead_hosts_report_of_a_deleted_guest_holds_no_volume(void **state)
{
	FOR_VARIANTS("dead silent undefined migrated deleted-there defined-since restored no-state")
	{
		begin(DISK("/vms/data.raw"));
		add_volume("vms", "data", 0, "data");
		guest(C, web, VM_OFF);
		equip(web, "");
		web->former_hosts[0] = C;
		web->former_host_count = !is("defined-since");
		keep_state("essaim-7-0", web, "/srv/x", "/srv/x");
		list.deleted[0] = is("migrated") ? '\0' : 'x';
		if (is("undefined"))
			say(list.owner, sizeof list.owner, ONE_UUID);
		list.source = is("deleted-there") ? C : A;
		update_record();
		if (is("no-state"))
			committed(kept_change(&changes, &list, false));
		delete_web();
		if (is("restored"))
			store(web);
		silence(C, !is("silent"));
		give("volume", "vms/data");
		give("new", "other");
		assert_only_in("dead", is_accepted("volume", "rename"));
		assert_only_in("dead", !says("it is in use"));
	}
}

static void a_volume_returns_only_to_the_storage_that_it_left(void **state)
{
	FOR_VARIANTS("same removed other-path other-host shared")
	{
		struct storage_row storage = {.name = "srv", .type = STORAGE_DIR, .path = "/srv"};
		begin(DISK("/srv/data.raw"));
		store_storage(storage);
		add_volume("srv", "data", A, "data");
		keep_state("essaim-7-0", web, "/srv/data.raw", "/vms/new");
		drop_volume("srv", "data", A);
		equip(web, DISK("/vms/new"));
		guest(A, web, VM_OFF);
		storage.path[1] = is("other-path") ? 'x' : 's';
		storage.shared = is("shared");
		storage.node_count = is("other-host");
		storage.nodes[0] = B;
		store_storage(storage);
		if (is("removed"))
			committed(storage_change(&changes, "srv", NULL, REGISTRY_ANY));
		truth[A].missing = "/srv/data.raw";
		give("name", "web");
		give("confirm", "web");
		give("to", "7");
		assert_only_in("same", is_accepted("vm", "revert"));
		assert_only_in("same", !says("local storage 'srv' on a, which was changed"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_detached_volume_must_exist_before_its_old_disk_goes),
	    cmocka_unit_test(a_new_volume_does_not_stand_in_for_a_lost_one_of_its_name),
	    cmocka_unit_test(a_logical_volume_without_a_tag_is_no_successor),
	    cmocka_unit_test(a_logical_volume_with_a_fault_is_no_successor),
	    cmocka_unit_test(a_drbd_volume_needs_a_current_copy_to_be_a_successor),
	    cmocka_unit_test(a_successor_is_checked_although_the_host_of_the_record_has_left),
	    cmocka_unit_test(the_host_reads_the_tag_before_anything_is_deleted),
	    cmocka_unit_test(a_pool_must_confirm_the_tag_of_a_successor),
	    cmocka_unit_test(a_plain_file_is_followed_through_later_moves),
	    cmocka_unit_test(the_refusal_names_all_that_the_option_would_waive),
	    cmocka_unit_test(a_replaced_volume_stays_if_its_record_is_left_for_later),
	    cmocka_unit_test(another_host_stands_in_only_for_shared_disks_of_one_that_is_gone),
	    cmocka_unit_test(nothing_expires_that_a_former_host_may_still_use),
	    cmocka_unit_test(the_disks_of_a_former_host_go_only_with_proof_or_consent),
	    cmocka_unit_test(a_stand_in_makes_the_checks_and_touches_no_local_path),
	    cmocka_unit_test(only_the_host_that_deleted_a_guest_is_known_to_have_answered),
	    cmocka_unit_test(a_dead_hosts_report_of_a_deleted_guest_holds_no_volume),
	    cmocka_unit_test(a_volume_returns_only_to_the_storage_that_it_left),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Which snapshot a name means, which hosts have it, and when none is taken. */
#include <errno.h>

#include "actions/programs.h"
#include "actions/storage/storage_reported.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_names.h"
#include "actions/vm/disk_sharing.h"
#include "actions/vm/history/snapshot.h"
#include "tests/unit/decisions/fixtures/volume_group.h"

static void keep_snapshot(int number, const char *name, bool remnant)
{
	char tag[VOLUME_TAG_MAX + 1];
	say(tag, sizeof tag, "essaim-%d-0", number);
	keep_state(tag, web, NULL, NULL);
	say(list.snapshot, sizeof list.snapshot, "%s", name);
	list.remnant = remnant;
	update_record();
}

static bool is_any(const struct engine_view *of, const struct disk_list *kept, const void *context)
{
	return true;
}

static void assert_order(const char *owner, const char *expected)
{
	char found[64] = "";
	struct kept_order order = kept_of_guest(owner != NULL ? owner : "");
	for (list.tag[0] = '\0'; owner != NULL ? kept_next_in_order(view, &order, &list)
	                                       : kept_next_wanted(view, is_any, NULL, &list);)
		say(found + strlen(found), sizeof found - strlen(found), " %d",
		    (int)kept_operation(&list));
	assert_string_equal(found, expected);
}

static void only_a_guests_own_history_has_whole_snapshots(void **state)
{
	begin("");
	keep_snapshot(10, "good", false);
	keep_snapshot(9, "failed", true);
	keep_disk("essaim-11-0", OTHER_UUID);
	keep_state("essaim-12-0", web, "/vms/\"snapshot\":", "/vms/new");
	assert_order(WEB_UUID, " 9 10 12");
	assert_order(NULL, " 9 11 12");
}

static void a_name_means_a_remnant_only_without_a_whole_snapshot(void **state)
{
	begin("");
	keep_snapshot(7, "good", true);
	assert_true(snapshot_named(view, WEB_UUID, "good", &list) && list.remnant);
	keep_snapshot(8, "good", false);
	keep_snapshot(9, "good", true);
	assert_true(snapshot_named(view, WEB_UUID, "good", &list) && !list.remnant);
}

static void only_a_rotation_exceeds_the_limit(void **state)
{
	FOR_VARIANTS("full remnant rotation")
	{
		begin("");
		for (int number = 1; number <= SNAPSHOTS_MAX; number++)
			keep_snapshot(number, "old", number == 1 && is("remnant"));
		give("name", "web");
		if (is("rotation"))
			give("replaces", "yes");
		assert_only_in("remnant rotation", is_accepted("vm", "snapshot"));
	}
}

/* A snapshot can wait for Ceph without a limit. */
static void only_a_snapshot_on_lvm_takes_the_lock_of_lvm(void **state)
{
	static struct command_line command;
	uint8_t name[OPERATION_NAME_SIZE];
	char text[DISK_LIST_TEXT_MAX];
	FOR_VARIANTS("ceph lvm")
	{
		begin("");
		struct disk_end end = is("lvm")
		                          ? (struct disk_end){DISK_LVM, .path = "/dev/vg/data"}
		                          : (struct disk_end){DISK_POOLED, .path = "rbd:vms/data"};
		list = (struct disk_list){.source = A, .target = A, .snapshot = "good", .count = 1};
		list.disks[0] = (struct disk_copy){.from = end, .to = end, .shares = true};
		operation_name(&op->id, name);
		store_row(
		    REGISTRY_BLOB, (struct bytes){name, sizeof name},
		    (struct bytes){(uint8_t *)text, disk_list_encode(&list, text, sizeof text)});
		const struct verb_step *take = step_of(&verb_vm_snapshot, "take the snapshot");
		command = (struct command_line){0};
		assert_true(take->act.build(context(), &command, &why));
		assert_only_in("lvm", program_row(command.program)->lvm_lock);
	}
}

static void a_host_has_lost_its_copy_only_by_a_later_report(void **state)
{
	FOR_VARIANTS("both lost just-taken unreported pages-missing")
	{
		begin_group(false);
		report_group(B, 'b', false);
		if (!is("both"))
			set_fact(A, FACT_KEY_LVM "/0", (struct bytes){0});
		if (is("unreported"))
			set_fact(A, FACT_KEY_LVM, (struct bytes){0});
		list = (struct disk_list){.source = A, .peer = B, .snapshot = "good", .count = 1};
		list.disks[0] =
		    (struct disk_copy){.from.kind = DISK_DEVICE,
		                       .to = {DISK_LVM, .path = "/dev/vg/data", .storage = "lv"},
		                       .shares = true};
		snapshot_drop_lost(view, is("just-taken") ? SECOND : 3600 * SECOND, &list);
		assert_only_in("lost", list.source == B);
	}
}

static void a_volume_is_lost_only_if_no_host_may_have_it(void **state)
{
	FOR_VARIANTS("there lost just-taken pages-missing no-group on-peer")
	{
		begin_group(false);
		list = (struct disk_list){.source = A, .peer = is("on-peer") ? B : 0, .count = 1};
		list.disks[0] = (struct disk_copy){
		    .from.kind = is("on-peer") ? DISK_DEVICE : DISK_LVM, .shares = true};
		say(list.disks[0].to.path, DISK_PATH_SIZE, "/dev/vg/%s",
		    is("there") ? "data" : "copy");
		assert_only_in("lost",
		               snapshot_volume_is_lost(view, is("just-taken") ? 0 : 3600 * SECOND,
		                                       &list, &list.disks[0]));
	}
}

/* After a host has booted, the head of its report can arrive before the page with the pool. */
static void a_pool_is_missing_only_in_a_complete_report(void **state)
{
	const struct storage_row thin = storage_of_group("vg", "pool");
	FOR_VARIANTS("complete pages-missing")
	{
		begin_group(false);
		assert_int_equal(storage_reported(view, A, &thin).state,
		                 is("complete") ? STORAGE_MISSING : STORAGE_UNSEEN);
	}
}

static void a_nearly_full_pool_refuses_what_would_fill_it(void **state)
{
	const struct disk_end copy = {DISK_LVM, .path = "/dev/vg/copy", .pool = "data"};
	FOR_VARIANTS("right data-full metadata-full peer-full peer-away")
	{
		struct storage_row below = storage_of_group("vg", "data");
		begin_group(false);
		report_group(B, 'b', true);
		say(below.name, sizeof below.name, "fast");
		store_storage(below);
		mirror(web, DRBD_PER_DISK);
		if (is("peer-away"))
			silence(B, false);
		const struct disk_copy clone = {.to.storage = "mirror", .shares = true};
		assert_only_in("data-full metadata-full",
		               disk_check_pool(view, &copy, A, &why) == -ENOSPC);
		assert_only_in("metadata-full peer-full",
		               disk_check_replica_pools(view, &clone, &why) == -ENOSPC);
	}
}

static void firmware_is_given_up_only_when_its_host_is(void **state)
{
	FOR_VARIANTS("there silent dead removed replicated")
	{
		begin("");
		list = (struct disk_list){.source = is("removed") ? GONE : C,
		                          .peer = is("replicated") ? B : 0,
		                          .snapshot = "good",
		                          .firmware = {"/nvram/web"}};
		if (!is("there"))
			silence(C, !is("silent"));
		assert_only_in("dead removed", snapshot_drop_lost(view, 0, &list));
	}
}

/* No host can be asked here, and only logical volumes are in its report. */
static void a_copy_that_is_not_confirmed_does_not_count(void **state)
{
	FOR_VARIANTS("logical file pooled")
	{
		begin("");
		keep_snapshot(7, "good", false);
		assert_true(snapshot_named(view, WEB_UUID, "good", &list));
		list.count = 1;
		list.disks[0] = (struct disk_copy){.to.path = "/dev/vg/copy"};
		list.disks[0].to.kind = is("logical") ? DISK_LVM
		                        : is("file")  ? DISK_FILE
		                                      : DISK_POOLED;
		assert_only_in("logical",
		               snapshot_is_usable(&(struct plan_context){.view = view}, &list));
	}
}

static void disks_on_two_drbd_storages_are_refused(void **state)
{
	FOR_VARIANTS("mirror other")
	{
		struct storage_row storage;
		begin("");
		struct drbd_row resource = mirror(web, DRBD_PER_DISK);
		say(resource.copies[0].backing, sizeof resource.copies[0].backing, "/dev/vg/copy");
		store_resource(&resource);
		assert_true(storage_find(view, "mirror", &storage, NULL));
		say(storage.name, sizeof storage.name, is("other") ? "other" : "mirror");
		store_storage(storage);
		memcpy(resource.storage, storage.name, sizeof resource.storage);
		say(resource.volume, sizeof resource.volume, "data");
		resource.name[1]++;
		store_resource(&resource);
		add_volume("mirror", "disk", 0, "first");
		add_volume(storage.name, "data", 0, "second");
		equip(web, is("other") ? DISK("/dev/essaim/mirror/disk")
		                             DRIVE("vdb", "/dev/essaim/other/data", "")
		                       : DISK("/dev/essaim/mirror/disk")
		                             DRIVE("vdb", "/dev/essaim/mirror/data", ""));
		guest(A, web, VM_OFF);
		give("name", "web");
		assert_only_in("other",
		               !is_accepted("vm", "snapshot") && says("two drbd storages"));
	}
}

/* Otherwise the master would search for a free name forever. */
static void no_name_is_taken_on_a_storage_without_volumes(void **state)
{
	begin(DISK("/vms/web.raw"));
	store_storage((struct storage_row){.name = "tank", .type = STORAGE_ZFS, .pool = "tank"});
	assert_false(volume_name_is_taken(view, "tank", "new"));
}

static void a_snapshot_holds_on_to_a_read_only_volume(void **state)
{
	FOR_VARIANTS("same renamed")
	{
		begin(DRIVE("vda", "/vms/seed.raw", "<readonly/>"));
		struct volume_row volume = add_volume("vms", "seed", 0, "tag-1");
		keep_snapshot(7, "good", false);
		equip(web, "");
		guest(A, web, VM_OFF);
		committed(volume_change(&changes, &volume, true, REGISTRY_ANY));
		add_volume("vms", is("same") ? "seed" : "other", 0, "tag-1");
		give("volume", is("same") ? "vms/seed" : "vms/other");
		assert_true(!is_accepted("volume", "remove") && says("the snapshot 'good'"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_snapshot_holds_on_to_a_read_only_volume),
	    cmocka_unit_test(only_a_guests_own_history_has_whole_snapshots),
	    cmocka_unit_test(a_name_means_a_remnant_only_without_a_whole_snapshot),
	    cmocka_unit_test(only_a_rotation_exceeds_the_limit),
	    cmocka_unit_test(only_a_snapshot_on_lvm_takes_the_lock_of_lvm),
	    cmocka_unit_test(a_host_has_lost_its_copy_only_by_a_later_report),
	    cmocka_unit_test(a_volume_is_lost_only_if_no_host_may_have_it),
	    cmocka_unit_test(a_pool_is_missing_only_in_a_complete_report),
	    cmocka_unit_test(a_nearly_full_pool_refuses_what_would_fill_it),
	    cmocka_unit_test(no_name_is_taken_on_a_storage_without_volumes),
	    cmocka_unit_test(firmware_is_given_up_only_when_its_host_is),
	    cmocka_unit_test(a_copy_that_is_not_confirmed_does_not_count),
	    cmocka_unit_test(disks_on_two_drbd_storages_are_refused),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

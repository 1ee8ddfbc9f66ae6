/* The invariants of disk_release.h. */
#include "proto/records/facts.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static struct disk_release release;

static int plan_release(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *reason)
{
	return list.count > 0 ? sources_may_go(context, &list, reason)
	                      : disks_may_go(context, &release, reason);
}

static bool is_released(void)
{
	static const struct verb_argument argument = ASSUME_UNUSED_ARGUMENT;
	static const struct verb verb = {.noun = "disk",
	                                 .verb = "release",
	                                 .arguments = &argument,
	                                 .argument_count = 1,
	                                 .plan = plan_release};
	static const struct verb *const table[] = {&verb};
	return is_accepted_by(&(struct verb_table){table, 1}, "disk", "release");
}

/* A shared and a local disk of A. The storage "pair" is shared by A and B. */
static void begin_release(void)
{
	begin("");
	list.count = 0;
	store_storage((struct storage_row){.name = "srv", .type = STORAGE_DIR, .path = "/srv"});
	store_storage((struct storage_row){.name = "pair",
	                                   .type = STORAGE_DIR,
	                                   .shared = true,
	                                   .path = "/pair",
	                                   .node_count = 2,
	                                   .nodes = {A, B}});
	release = (struct disk_release){.node = A,
	                                .count = 2,
	                                .disks = {{.path = "/pair/x", .storage = "pair"},
	                                          {.path = "/srv/x", .storage = "srv"}}};
}

static void each_disk_is_checked_on_the_hosts_that_reach_it(void **state)
{
	FOR_VARIANTS(
	    "unused first second second-elsewhere other-marks owner owner-of-one not-owner")
	{
		begin_release();
		node_id node = is("second") ? A : B;
		truth[node].needed =
		    is("unused") ? NULL : release.disks[is("second second-elsewhere")].path;
		truth[node].identity = is("other-marks") ? "2 2" : NULL;
		truth[node].user = is("not-owner") ? OTHER_UUID : ONE_UUID;
		release.owner = is("owner owner-of-one not-owner") ? ONE_UUID : NULL;
		release.count -= is("owner-of-one");
		assert_only_in("unused second-elsewhere owner owner-of-one", is_released());
		assert_only_in("first second other-marks not-owner",
		               why.cause == CAUSE_IN_USE && preflight.refused);
	}
}

static void only_a_host_with_the_storage_must_answer(void **state)
{
	FOR_VARIANTS(
	    "silent fails blind lxc-only outsider-silent outsider-fails dead-with-local-twin")
	{
		begin_release();
		char advice[NAME_MAX_SIZE + 16];
		say(advice, sizeof advice, "declare-dead %s", w.members[B].name);
		node_id node = is("outsider-silent outsider-fails") ? C : B;
		truth[node].fails = is("fails outsider-fails");
		hosts[node].libvirt.vm_count = is("lxc-only");
		if (is("blind lxc-only"))
			set_libvirt(node, is("blind") ? INVENTORY_BLIND : INVENTORY_NONE);
		if (is("silent outsider-silent dead-with-local-twin"))
			w.members[node].state = UNREACHABLE;
		if (is("dead-with-local-twin")) {
			stranger(B, "/srv/x");
			give(ASSUME_UNUSED_KEY, "yes");
			store_host((struct host_row){.node = B, .dead = true});
		}
		assert_only_in("silent fails lxc-only", !is_released());
		assert_only_in("silent", says(advice));
		assert_only_in("silent lxc-only", says("does not report"));
		assert_true(!is("lxc-only") ||
		            strcmp(strrchr(why.text, ':'), ": essaim doctor") == 0);
	}
}

static void a_user_counts_on_every_host_that_can_tell(void **state)
{
	FOR_VARIANTS("then-fails old-cluster old-cluster-two-disks old-host outsider outsider-down "
	             "outsider-unsure")
	{
		begin_release();
		node_id node = is("outsider outsider-down outsider-unsure") ? C : B;
		release.disks[1] = (struct released_disk){.path = "/pair/y", .storage = "pair"};
		release.count -= is("old-cluster");
		truth[node].needed = "/pair/x";
		truth[node].answers_once = is("then-fails");
		if (is("old-cluster old-cluster-two-disks"))
			w.status.level = VM_EDIT_LEVEL - 1;
		if (is("outsider-unsure"))
			vm_needs_add(&stranger(C, "/x")->needs,
			             &(struct vm_need){NEED_UNKNOWN, 0, "", "?"});
		hosts[node].libvirt.describes = !is("old-host");
		set_libvirt(node, is("outsider-down") ? INVENTORY_UNKNOWN : INVENTORY_SEEN);
		assert_only_in("then-fails old-cluster outsider", !is_released());
	}
}

static void only_a_known_user_keeps_a_guest_from_leaving(void **state)
{
	FOR_VARIANTS("hangs hangs-deleted upgrading dead dead-deleted dead-shared dead-kept silent")
	{
		begin_release();
		release.owner = is("dead-kept") ? NULL : ONE_UUID;
		release.fate = is("dead-kept") ? DISK_IS_DELETED : DISK_IS_RENAMED;
		release.leaves = !is("hangs-deleted dead-deleted dead-kept");
		give(ASSUME_UNUSED_KEY, "yes");
		release.disks[1] = (struct released_disk){.path = "/mnt/x", .storage = ""};
		truth[C].hangs = is("hangs hangs-deleted");
		if (!truth[C].hangs) {
			truth[B].needed = is("dead-shared") ? "/pair/x" : "/mnt/x";
			stranger(B, truth[B].needed);
		}
		if (is("upgrading"))
			w.status.level = PREFLIGHT_LEVEL - 1;
		else if (!truth[C].hangs)
			w.members[B].state = UNREACHABLE;
		if (is("dead dead-deleted dead-shared dead-kept"))
			store_host((struct host_row){.node = B, .dead = true});
		assert_only_in("hangs upgrading", is_released());
		assert_only_in("dead dead-deleted silent", says("essaim help storage add"));
	}
}

static void a_deleted_guest_needs_the_hypervisors_of_other_hosts(void **state)
{
	FOR_VARIANTS("volume guest own-host")
	{
		begin_release();
		release.deleted = !is("volume");
		set_libvirt(is("own-host") ? A : B, INVENTORY_UNKNOWN);
		assert_only_in("guest", !is_released());
	}
}

static void equal_paths_are_one_disk_unless_both_hosts_can_tell(void **state)
{
	FOR_VARIANTS("both missing-here not-here not-there old-release")
	{
		begin_release();
		release.disks[1] = (struct released_disk){.path = "/mnt/x", .storage = ""};
		truth[B].needed = "/mnt/x";
		truth[B].identity = is("missing-here") ? "" : "2 2";
		truth[A].identity = is("missing-here") ? "" : NULL;
		truth[A].cannot_identify = is("not-here");
		truth[B].cannot_identify = is("not-there");
		if (is("old-release"))
			w.status.level = PREFLIGHT_LEVEL - 1;
		assert_only_in("both missing-here", is_released());
	}
}

static void a_former_path_counts_as_missing_unless_a_host_sees_it(void **state)
{
	FOR_VARIANTS("seen unknown unneeded local-twin seen-by-proxy upgrading upgrading-shared")
	{
		begin_release();
		release.disks[0].former_path = "/pair/was";
		release.disks[1].former_path = "/srv/was";
		if (is("upgrading upgrading-shared"))
			w.status.level = PREFLIGHT_LEVEL - 1;
		stranger(is("upgrading-shared") ? B : C, is("unneeded")     ? "/pair/y"
		                                         : is("local-twin") ? "/srv/was"
		                                                            : "/pair/was");
		truth[C].cannot_identify = !is("seen");
		if (is("seen-by-proxy"))
			w.members[C].state = UNREACHABLE;
		assert_only_in("unknown upgrading", !is_released());
	}
}

static void no_report_permits_a_deletion_outside_the_storages(void **state)
{
	FOR_VARIANTS("answers silent fails dead silent-renamed")
	{
		begin_release();
		release.disks[1] = (struct released_disk){.path = "/mnt/x", .storage = ""};
		release.fate = is("silent-renamed") ? DISK_IS_RENAMED : DISK_IS_DELETED;
		truth[C].fails = is("fails");
		if (is("silent dead silent-renamed"))
			w.members[C].state = UNREACHABLE;
		if (is("dead"))
			store_host((struct host_row){.node = C, .dead = true});
		assert_only_in("silent fails dead", !is_released());
		const char *const own[] = {VM_ARCHIVE_PREFIX "x", VM_NVRAM_FOLDER "/x",
		                           VM_TPM_FOLDER "/x", CONTAINER_FOLDER "/x"};
		for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
			release.disks[1].path = own[i];
			assert_true(is_released());
		}
	}
}

static void the_hosts_are_asked_who_misses_a_former_path(void **state)
{
	FOR_VARIANTS("missed replaced by-its-owner unanswered")
	{
		begin_release();
		release.disks[0].former_path = "/pair/was";
		release.former_owner = ONE_UUID;
		truth[B].needed = is("unanswered") ? NULL : "/pair/was";
		truth[B].missing = is("replaced") ? NULL : "/pair/was";
		truth[B].user = is("by-its-owner") ? ONE_UUID : NULL;
		truth[B].answers_once = is("unanswered");
		assert_only_in("missed unanswered", !is_released());
		assert_only_in("missed", why.cause == CAUSE_IN_USE);
	}
}

static void a_device_is_checked_only_if_it_is_a_volume(void **state)
{
	FOR_VARIANTS("device volume")
	{
		begin_release();
		list = (struct disk_list){
		    .source = A,
		    .owner = ONE_UUID,
		    .count = 1,
		    .disks = {{.from = {.kind = DISK_DEVICE, .path = "/dev/x"}}}};
		list.disks[0].from.volume[0] = is("volume") ? 'x' : '\0';
		truth[A].needed = "/dev/x";
		assert_only_in("device", is_released());
	}
}

static void a_disk_of_a_kept_state_is_only_renamed_and_only_if_the_state_follows(void **state)
{
	for (int tagged = 0; tagged < 2; tagged++) {
		FOR_VARIANTS("deleted renamed attached backing backing-left with-state with-other")
		{
			begin_release();
			if (tagged)
				add_volume("vms", "x", 0, "tag-x");
			keep_foreign_state(B, is("backing backing-left")
			                          ? DRIVE("vda", "/vms/top", BACKING("/vms/x.raw"))
			                          : DISK("/vms/x.raw"));
			release.disks[1] = (struct released_disk){"/vms/x.raw", "vms",
			                                          .tag = tagged ? "tag-x" : ""};
			release.fate = is("renamed backing backing-left") ? DISK_IS_RENAMED
			               : is("attached")                   ? DISK_IS_ATTACHED
			                                                  : DISK_IS_DELETED;
			release.leaves = is("backing-left attached");
			release.record = is("with-state")   ? "essaim-5-0"
			                 : is("with-other") ? "essaim-6-0"
			                                    : NULL;
			assert_only_in("renamed attached backing-left with-state", is_released());
			assert_only_in("deleted backing with-other", says("volume confirm 5"));
		}
	}
}

static void a_kept_state_may_know_a_disk_under_another_path(void **state)
{
	static const struct {
		const char *devices;
		struct released_disk disk;
		node_id node;
		const char *released; /* in these variants; NULL: in all */
	} cases[] = {
	    {DISK("/srv/x"), {"/srv/x", "srv", .tag = ""}, A, "renamed"},
	    {DISK("/srv/x"), {"/srv/x", "srv", .tag = "adopted"}, A, ""},
	    {DISK("/srv/x"), {"/srv/x", "srv", .tag = ""}, B, NULL},
	    {DISK("/vms/x"), {"/srv/x", "srv", .tag = ""}, B, NULL},
	    {DISK("/mnt/y"), {"x", "", .tag = ""}, B, NULL},
	    {DISK("/mnt/y"), {"/srv/x", "srv", .tag = ""}, B, NULL},
	    {DISK("/mnt/x"), {"/srv/x", "srv", .tag = ""}, B, "another"},
	    {DISK("/mnt/x"), {"/srv/x", "srv", .tag = ""}, GONE, ""},
	    {DISK("/vms/v.raw"), {"/mnt/v.raw", "", .tag = ""}, B, "another"},
	    {DISK("/vms/v.raw"), {"/mnt/x", "", .tag = ""}, B, NULL},
	    {DISK("/vms/v.raw"), {"/vms/v.raw", "vms", .tag = "newer"}, B, NULL},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		FOR_VARIANTS("same another renamed silent")
		{
			begin_release();
			add_volume("vms", "v", 0, "tag-v");
			keep_foreign_state(cases[i].node, cases[i].devices);
			release.disks[1] = cases[i].disk;
			release.fate = is("renamed") ? DISK_IS_RENAMED : DISK_IS_DELETED;
			truth[A].identity = is("another silent") ? "2 2" : NULL;
			give(ASSUME_UNUSED_KEY, "yes");
			if (is("silent"))
				silence(B, true);
			assert_int_equal(is_released(),
			                 cases[i].released == NULL || is(cases[i].released));
		}
	}
}

static void a_kept_disk_that_was_attached_by_hand_keeps_its_name(void **state)
{
	FOR_VARIANTS("same second-mount another")
	{
		begin_release();
		equip(web, DISK("/vms/x"));
		keep_state("essaim-7-0", web, "/vms/x", "/vms/y");
		list.count = 0;
		release.fate = DISK_IS_RENAMED;
		release.disks[1] =
		    is("second-mount")
			? (struct released_disk){"/mnt/x.kept-7-0", "", .tag = "file"}
			: (struct released_disk){is("same") ? "/vms/x.kept-7-0" : "/vms/x.kept-8-0",
		                                 "vms", .tag = ""};
		assert_only_in("another", is_released());
	}
}

static void a_confirmation_releases_only_its_own_states_disks(void **state)
{
	FOR_VARIANTS("own other")
	{
		begin("");
		add_volume("vms", "x", 0, "tag-x");
		keep_foreign_state(B, DISK("/vms/x.raw"));
		give("volume", "vms/x");
		give("confirms", is("own") ? "5" : "6");
		assert_only_in("own", is_accepted("volume", "remove"));
	}
}

static void a_volume_is_not_renamed_through_a_second_mount(void **state)
{
	FOR_VARIANTS("shared local elsewhere other-name other-file no-file no-storage")
	{
		begin_release();
		add_volume(is("shared")       ? "vms"
		           : is("no-storage") ? "gone"
		                              : "srv",
		           "v",
		           is("shared")      ? 0
		           : is("elsewhere") ? B
		                             : A,
		           "tag-v");
		release.fate = DISK_IS_RENAMED;
		release.disks[1] = (struct released_disk){
		    .path = is("other-name") ? "/mnt/v2.raw" : "/mnt/v.raw", .storage = ""};
		truth[A].missing = is("other-file") ? "/srv/v.raw" : NULL;
		truth[A].identity = is("no-file") ? "" : NULL;
		assert_only_in("shared local", !is_released());
	}
}

static void a_report_counts_only_for_a_disk_that_its_host_reaches(void **state)
{
	FOR_VARIANTS("answers silent dead local-twin")
	{
		begin_release();
		release.leaves = !is("dead");
		release.fate = DISK_IS_RENAMED;
		truth[B].needed = is("local-twin") ? "/srv/x" : "/pair/x";
		stranger(B, truth[B].needed);
		if (!is("answers"))
			silence(B, is("dead"));
		assert_only_in("local-twin", is_released());
		assert_only_in("local-twin", !says("'kid'"));
	}
}

static void a_host_that_need_not_answer_is_not_awaited(void **state)
{
	FOR_VARIANTS("dead old-cluster outsider-fails one-disk-leaves")
	{
		node_id node = is("outsider-fails") ? C : B;
		begin_release();
		release.disks[1] = (struct released_disk){.path = "/pair/y", .storage = "pair"};
		release.leaves = is("one-disk-leaves");
		release.count -= release.leaves;
		release.disks[0].former_path = release.leaves ? NULL : "/pair/was";
		truth[node].fails = is("outsider-fails");
		truth[node].hangs = !truth[node].fails;
		give(ASSUME_UNUSED_KEY, "yes");
		if (is("dead"))
			silence(B, true);
		if (is("old-cluster"))
			w.status.level = VM_EDIT_LEVEL - 1;
		assert_true(is_released());
	}
}

static void a_forgotten_volume_and_a_record_without_a_state_hold_no_disk(void **state)
{
	begin_release();
	add_volume("vms", "v", 0, "tag-v");
	keep_foreign_state(B, DISK("/srv/x") DRIVE("vdb", "/vms/v.raw", ""));
	drop_volume("vms", "v", 0);
	keep_disk("essaim-6-0", ONE_UUID);
	list.count = 0;
	release.disks[0] = (struct released_disk){"/mnt/v.raw", "", .tag = ""};
	release.disks[1].tag = "";
	assert_true(is_released());
}

static void a_host_that_observes_nothing_must_answer_only_if_it_has_guests(void **state)
{
	FOR_VARIANTS("empty with-guest")
	{
		begin_release();
		set_fact(B, FACT_KEY_VM, (struct bytes){0});
		if (is("with-guest"))
			machine("db", B);
		assert_only_in("empty", is_released());
	}
}

static void lose_reports(node_id node)
{
	set_fact(node, FACT_KEY_VM, (struct bytes){0});
	set_fact(node, FACT_KEY_HOST, (struct bytes){0});
}

static void a_missing_report_permits_no_deletion(void **state)
{
	FOR_VARIANTS("silent starting started dead leaves")
	{
		uint8_t value[FACT_VALUE_ROOM];
		begin_release();
		release.leaves = is("leaves");
		lose_reports(B);
		if (is("starting started"))
			set_fact(B, FACT_KEY_HOST,
			         (struct bytes){
				     value, host_fact_encode(&(struct host_fact){.observes = true},
			                                     value, sizeof value)});
		if (is("started"))
			report(B);
		if (is("silent dead"))
			silence(B, is("dead"));
		assert_only_in("started leaves", is_released());
		assert_only_in("starting", preflight.retries);
		assert_only_in("silent", says("declare-dead b"));
		assert_only_in("started leaves", disks_may_go(&(struct plan_context){.view = view},
		                                              &release, &why) == 0);
	}
}

static void the_ledger_stands_in_for_the_lost_report_of_a_dead_host(void **state)
{
	for (int deletes = 0; deletes < 2; deletes++) {
		FOR_VARIANTS("user overlay unrelated elsewhere")
		{
			begin_release();
			release.fate = deletes ? DISK_IS_DELETED : DISK_IS_RENAMED;
			release.disks[0] = deletes
			                       ? (struct released_disk){"/mnt/x.kept", "", "/mnt/x"}
			                       : (struct released_disk){"/mnt/x", ""};
			truth[A].missing = "/mnt/x";
			equip(machine("db", is("elsewhere") ? C : B),
			      is("unrelated") ? DISK("/mnt/y")
			      : is("overlay") ? DRIVE("vda", "/mnt/y", "<driver type='qcow2'/>")
			                      : DISK("/mnt/x"));
			lose_reports(B);
			silence(B, true);
			give(ASSUME_UNUSED_KEY, "yes");
			assert_only_in(deletes ? "user overlay" : "user", !is_released());
		}
	}
}

static void a_generated_file_name_avoids_the_source_and_former_paths(void **state)
{
	begin("");
	keep_state("essaim-7-0", web, "/mnt/db.raw", "/mnt/db.raw");
	say(list.deleted, sizeof list.deleted, "db");
	update_record();
	list = (struct disk_list){.source = A, .target = A};
	const struct disk_request request = {
	    .path = "/mnt/db-2.raw", .format = "raw", .name = "db"};
	assert_int_equal(
	    disks_add_free(&(struct plan_context){.view = view}, &list, &request, &why), 0);
	assert_string_equal(list.disks[0].to.path, "/mnt/db-3.raw");
}

static void a_deletion_without_a_dead_hosts_answer_needs_consent(void **state)
{
	FOR_VARIANTS("plain assumed renamed drbd outsider assumed-silent assumed-used")
	{
		begin_release();
		release.fate = is("renamed") ? DISK_IS_RENAMED : DISK_IS_DELETED;
		if (is("drbd"))
			release.disks[0].path = STORAGE_DRBD_LINKS "/pair/x";
		if (is("assumed assumed-silent assumed-used"))
			give(ASSUME_UNUSED_KEY, "yes");
		if (is("assumed-used"))
			stranger(B, "/pair/x");
		silence(is("outsider") ? C : B, !is("assumed-silent"));
		assert_only_in("assumed renamed drbd outsider", is_released());
		assert_only_in("plain", says("--assume-unused"));
	}
}

static void a_record_says_whether_every_host_answered(void **state)
{
	FOR_VARIANTS("silent answers fails upgrading")
	{
		begin_release();
		list = (struct disk_list){
		    .source = A, .owner = ONE_UUID, .count = 1, .disks = {{.from.path = "/mnt/x"}}};
		truth[B].fails = is("fails");
		if (is("silent"))
			silence(B, false);
		if (is("upgrading"))
			w.status.level = PREFLIGHT_LEVEL - 1;
		assert_true(is_released());
		assert_only_in("answers", list.checked);
		sources_may_go(&(struct plan_context){.view = view}, &list, &why);
		assert_false(list.checked);
	}
}

static void a_new_disk_at_a_former_path_frees_only_a_disk_that_was_checked(void **state)
{
	FOR_VARIANTS("unchecked checked assumed own-host own-host-deleted deleted outsider "
	             "outsider-with-twin outsider-silent outsider-fails device device-checked")
	{
		begin_release();
		node_id node = is("own-host own-host-deleted") ? A
		               : is("outsider outsider-with-twin outsider-silent outsider-fails")
		                   ? C
		                   : B;
		const char *former = is("device device-checked") ? "/dev/pair/was" : "/pair/was";
		release.disks[0].former_path = former;
		release.unchecked = !is("checked device-checked");
		release.deleted_here = is("own-host-deleted deleted");
		stranger(node, former);
		truth[node].missing = is("outsider")                ? NULL
		                      : is("device device-checked") ? former
		                                                    : "/pair/x";
		if (is("assumed"))
			give(ASSUME_UNUSED_KEY, "yes");
		if (is("outsider-silent"))
			silence(C, false);
		truth[node].unidentifiable = is("outsider-fails") ? "/pair/x" : NULL;
		assert_only_in("checked assumed own-host-deleted outsider-with-twin device-checked",
		               is_released());
	}
}

static void a_confirmation_looks_at_the_former_paths_of_its_record(void **state)
{
	FOR_VARIANTS("file file-checked file-checked-missing device device-checked")
	{
		begin("");
		keep_disk("essaim-6-0", ONE_UUID);
		struct disk_end *from = &list.disks[0].from;
		if (is("device device-checked")) {
			from->kind = DISK_LVM;
			say(from->path, sizeof from->path, "/dev/vg/old");
		}
		list.checked = !is("file device");
		update_record();
		stranger(B, from->path);
		truth[B].missing = is("file-checked-missing") ? "/vms/old" : NULL;
		give("volume", "6");
		assert_only_in("file-checked device-checked", is_accepted("volume", "confirm"));
	}
}

static void only_an_upgraded_cluster_gets_the_consent_in_an_undo(void **state)
{
	for (uint32_t level = PREFLIGHT_LEVEL - 1; level <= PREFLIGHT_LEVEL; level++) {
		json_t *removal = new_volume_removal(level, "vms/x", "a");
		assert_int_equal(json_object_get(removal, ASSUME_UNUSED_KEY) != NULL,
		                 level == PREFLIGHT_LEVEL);
		json_decref(removal);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(each_disk_is_checked_on_the_hosts_that_reach_it),
	    cmocka_unit_test(only_a_host_with_the_storage_must_answer),
	    cmocka_unit_test(a_user_counts_on_every_host_that_can_tell),
	    cmocka_unit_test(only_a_known_user_keeps_a_guest_from_leaving),
	    cmocka_unit_test(a_deleted_guest_needs_the_hypervisors_of_other_hosts),
	    cmocka_unit_test(equal_paths_are_one_disk_unless_both_hosts_can_tell),
	    cmocka_unit_test(a_former_path_counts_as_missing_unless_a_host_sees_it),
	    cmocka_unit_test(no_report_permits_a_deletion_outside_the_storages),
	    cmocka_unit_test(the_hosts_are_asked_who_misses_a_former_path),
	    cmocka_unit_test(a_device_is_checked_only_if_it_is_a_volume),
	    cmocka_unit_test(a_disk_of_a_kept_state_is_only_renamed_and_only_if_the_state_follows),
	    cmocka_unit_test(a_kept_state_may_know_a_disk_under_another_path),
	    cmocka_unit_test(a_kept_disk_that_was_attached_by_hand_keeps_its_name),
	    cmocka_unit_test(a_confirmation_releases_only_its_own_states_disks),
	    cmocka_unit_test(a_volume_is_not_renamed_through_a_second_mount),
	    cmocka_unit_test(a_report_counts_only_for_a_disk_that_its_host_reaches),
	    cmocka_unit_test(a_host_that_need_not_answer_is_not_awaited),
	    cmocka_unit_test(a_forgotten_volume_and_a_record_without_a_state_hold_no_disk),
	    cmocka_unit_test(a_host_that_observes_nothing_must_answer_only_if_it_has_guests),
	    cmocka_unit_test(a_missing_report_permits_no_deletion),
	    cmocka_unit_test(the_ledger_stands_in_for_the_lost_report_of_a_dead_host),
	    cmocka_unit_test(a_generated_file_name_avoids_the_source_and_former_paths),
	    cmocka_unit_test(a_deletion_without_a_dead_hosts_answer_needs_consent),
	    cmocka_unit_test(a_record_says_whether_every_host_answered),
	    cmocka_unit_test(a_new_disk_at_a_former_path_frees_only_a_disk_that_was_checked),
	    cmocka_unit_test(a_confirmation_looks_at_the_former_paths_of_its_record),
	    cmocka_unit_test(only_an_upgraded_cluster_gets_the_consent_in_an_undo),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The plans of `vm revert`: their guards, and the invariants of revert.h. */
#include "tests/unit/decisions/fixtures/migrated_guest.h"

static const struct verb *const verb = &verb_revert_state;

/* Launches the plan, and reads the disks that return into `list`. */
static void read_returning(void)
{
	launch();
	assert_true(disk_list_decode(disks_blob_rest(context()), &list));
}

static void a_revert_needs_a_guest_that_is_surely_off(void **state)
{
	for (enum form form = WHOLE; form < FORMS; form++) {
		FOR_VARIANTS("fine unconfirmed other-name running just-stopped runs-elsewhere "
		             "silent dead failing-over older-silent older-left stale-report")
		{
			begin("");
			migrate(is("older-left") ? GONE : B,
			        is("failing-over") ? "/vms/old" : "/srv/old",
			        is("failing-over") ? DISK("/vms/old") : DISK("/srv/old"),
			        DISK("/vms/new"));
			guest(C, machine("db", C), VM_RUNNING);
			if (is("running just-stopped runs-elsewhere dead"))
				guest(is("runs-elsewhere") ? C : A, web, VM_RUNNING);
			if (is("stale-report")) /* The host's answer is newer. */
				guest(A, web, VM_RUNNING)->state = VM_OFF;
			if (is("just-stopped runs-elsewhere"))
				store_audit(audit("stop", "web", is("just-stopped") ? "a" : "c"));
			if (is("silent dead failing-over older-silent"))
				silence(is("older-silent") ? B : A, is("dead"));
			if (is("failing-over")) {
				web->restart = true;
				web->armed = A;
				w.permit_wait[A] = 0;
				store(web);
			}
			assert_only_in("fine just-stopped stale-report dead", reverts(form));
			assert_only_in("older-left", says("no longer a member"));
			assert_only_in("unconfirmed other-name",
			               says(form == WHOLE ? "revert web --to 7 --confirm web"
			                                  : "revert web --confirm web"));
			/* The older host has a further leg, which begins after the commit. */
			const node_id targets[] = {A, B, form == LEVEL_6 ? 0 : B};
			assert_true(!is("fine") || plan.target_count == (form == LEVEL_6 ? 2 : 3));
			if (is("fine"))
				assert_memory_equal(plan.targets, targets, sizeof targets);
		}
	}
}

static void a_revert_needs_disks_that_fit_the_guest(void **state)
{
	static const char *const accepted[] = {
	    [WHOLE] = "fine shared-added local-added restore-added changed alias",
	    [ONLY_DISKS] = "fine shared-added",
	    [LEVEL_6] = "fine shared-added"};
	for (enum form form = WHOLE; form < FORMS; form++) {
		FOR_VARIANTS(
		    "fine shared-added local-added restore-added changed ha device alias confirmed")
		{
			begin_migrated(B, is("changed") ? DISK("/vms/x")
			                  : is("local-added restore-added")
			                      ? DISK("/vms/new") DRIVE("vdb", "/srv/x", "")
			                  : is("shared-added") ? DISK("/vms/new")
			                                             DRIVE("vdb", "/vms/x", "")
			                                       : DISK("/vms/new"));
			web->restart = is("ha");
			store(web);
			if (is("restore-added"))
				list.disks[list.count++] = (struct disk_copy){
				    .from = {DISK_DEVICE, .path = NO_SOURCE}, .to.path = "/srv/x"};
			if (is("device"))
				list.disks[0].from =
				    (struct disk_end){.kind = DISK_DEVICE, .path = "/dev/sdb"};
			truth[B].missing = NULL;
			update_record();
			if (is("confirmed"))
				committed(kept_change(&changes, &list, true));
			truth[C].needed = is("alias") ? "/vms/new" : NULL;
			assert_only_in(accepted[form], reverts(form));
			assert_true(form != WHOLE || !is("alias") || !takes("/vms/new"));
		}
	}
}

#define FOLDER(path) "<filesystem><source dir='" path "'/></filesystem>"

static void the_hosts_folders_and_devices_do_not_follow_to_another_host(void **state)
{
	FOR_VARIANTS("folder device shared same-host whole")
	{
		begin_migrated(is("same-host") ? A : B,
		               is("device")   ? DISK("/vms/new") "<hostdev type='pci'/>"
		               : is("shared") ? DISK("/vms/new") FOLDER("/vms/files")
		                              : DISK("/vms/new") FOLDER("/tank"));
		assert_only_in("shared same-host whole", reverts(is("whole") ? WHOLE : ONLY_DISKS));
	}
}

static void the_state_of_another_guest_is_never_chosen(void **state)
{
	FOR_VARIANTS("own-uuid other-uuid latest")
	{
		const char *name = is("own-uuid") ? WEB_UUID : is("latest") ? "db" : OTHER_UUID;
		begin_migrated(B, DISK("/vms/new"));
		guest(C, machine("db", C), VM_OFF);
		give("name", name);
		give("confirm", name);
		if (!is("latest"))
			give("to", "7");
		assert_only_in("own-uuid", is_accepted("vm", "revert"));
	}
}

static void a_replaced_drbd_volume_must_still_be_the_same(void **state)
{
	for (enum form form = ONLY_DISKS; form < FORMS; form++) {
		FOR_VARIANTS("same replaced")
		{
			begin_migrated(A, DISK("/vms/new"));
			mirror(machine("db", C), DRBD_PER_DISK);
			add_volume("mirror", "old", 0, is("same") ? "tag-old" : "newer");
			list.keeps_volumes = true;
			list.disks[0].from = (struct disk_end){
			    DISK_DEVICE, .path = "/dev/essaim/mirror/old", .storage = "mirror",
			    .volume = "old", .tag = "tag-old"};
			update_record();
			assert_only_in("same", reverts(form));
			assert_only_in("replaced", says("was not kept"));
		}
	}
}

#define NETWORK_DRIVE                                                                              \
	"<disk type='network'><source protocol='rbd' name='pool/data'/><target dev='vdb'/></disk>"

static void a_network_disk_returns_only_if_no_other_guest_has_it(void **state)
{
	FOR_VARIANTS("free used")
	{
		begin("");
		migrate(B, "/vms/old", DISK("/vms/old") NETWORK_DRIVE, DISK("/vms/new"));
		struct vm_row *db = machine("db", B);
		equip(db, is("used") ? NETWORK_DRIVE : DISK("/vms/db"));
		guest(B, db, VM_OFF);
		truth[B].needed = is("used") ? "rbd:pool/data" : NULL;
		assert_only_in("free", reverts(WHOLE));
	}
}

static void a_disk_from_another_guests_record_must_be_unused_and_is_locked(void **state)
{
	FOR_VARIANTS("fine used")
	{
		begin("");
		migrate(B, "/srv/old", DISK("/srv/old") DRIVE("vdb", "/vms/x", "<readonly/>"), "");
		struct vm_row *db = machine("x", B);
		keep_state("essaim-9-0", db, "/vms/x", "/vms/y");
		truth[B].needed = is("used") ? "/vms/x.kept-9-0" : NULL;
		assert_only_in("fine", reverts(WHOLE));
		assert_non_null(
		    memmem(&plan.locks, sizeof plan.locks, list.owner, strlen(list.owner)));
		assert_plan_is_never_partial(verb);
	}
}

static void a_later_state_gives_up_its_disk_only_if_the_guest_has_no_copy(void **state)
{
	FOR_VARIANTS("shared local other-disk")
	{
		begin("");
		migrate(B, "/srv/old", DISK("/srv/old") DRIVE("vdb", "/vms/x", ""),
		        DRIVE("vdb", "/vms/x", ""));
		keep_state("essaim-9-0", web, "/vms/x", "/vms/y.raw");
		add_local_storage();
		add_volume(is("local") ? "srv" : "vms", "y", is("local") ? A : 0,
		           is("other-disk") ? "newer" : "/vms/x");
		equip(web, is("local") ? DRIVE("vdb", "/srv/y.raw", "")
		                       : DRIVE("vdb", "/vms/y.raw", ""));
		guest(A, web, VM_OFF);
		assert_true(reverts(WHOLE));
		assert_only_in("local other-disk",
		               announces("take /vms/x.kept-9-0, which the state 9"));
	}
}

static void a_state_changes_its_host_only_if_all_of_it_is_shared(void **state)
{
	FOR_VARIANTS("shared device firmware only-disks device-used")
	{
		begin("");
		migrate(B, "/vms/old",
		        is("device device-used") ? DISK("/vms/old") DRIVE("vdb", "/dev/sdb", "")
		                                 : DISK("/vms/old"),
		        DISK("/vms/new"));
		say(list.firmware[0], DISK_PATH_SIZE, "%s", is("firmware") ? "/nvram/web" : "");
		update_record();
		truth[B].needed = "/dev/sdb";
		if (!is("device-used"))
			silence(B, true);
		assert_only_in("shared", reverts(is("only-disks") ? ONLY_DISKS : WHOLE));
	}
}

static void two_old_disks_never_return_to_one_path(void **state)
{
	begin("");
	struct volume_row first = add_volume("vms", "a", 0, "tag-a"),
			  second = add_volume("vms", "b", 0, "tag-b");
	migrate(B, "/vms/a.raw", DISK("/vms/a.raw") DRIVE("vdb", "/vms/b.raw", ""), "");
	committed(volume_change(&changes, &second, true, REGISTRY_ANY));
	add_volume("vms", "a", 0, "tag-b");
	keep_state("essaim-9-0", web, "/vms/a.raw", "/vms/new");
	committed(volume_change(&changes, &first, true, REGISTRY_ANY));
	assert_true(reverts(WHOLE) && announces("/vms/a-7.raw"));
	read_returning();
	assert_string_equal(list.disks[0].from.path, "/vms/a.raw.kept-9-0");
	assert_string_equal(list.disks[0].to.path, "/vms/a-7.raw");
}

static void a_revert_is_refused_if_the_present_state_cannot_be_kept(void **state)
{
	FOR_VARIANTS("fits too-many")
	{
		struct vm_seen *vm = begin_migrated(B, DISK("/vms/new"));
		for (int i = is("fits"); i < STATE_DISKS_MAX; i++) {
			char path[8];
			say(path, sizeof path, "/%d", i);
			vm_needs_add(&vm->needs,
			             &(struct vm_need){NEED_DISK, NEED_BACKING, "vda", path});
		}
		report(A);
		assert_only_in("fits", reverts(WHOLE));
	}
}

static void the_state_must_be_the_guests_own_and_complete(void **state)
{
	FOR_VARIANTS("fine unknown foreign old-cluster snapshot missing old-used detached-used "
	             "variables-used base-used base-lost base-renamed pinned self-used namesake")
	{
		begin("");
		struct volume_row base = add_volume("vms", "base", 0, "tag-base");
		keep_foreign_state(B, is("pinned") ? DISK("/srv/old.kept-7-0") : DISK("/vms/db"));
		struct vm_seen *vm = migrate(B, "/srv/old",
		                             DRIVE("vda", "/srv/old", BACKING("/vms/base.raw"))
		                                 DRIVE("vdb", "/vms/x", ""),
		                             DISK("/vms/new"));
		say(list.firmware[0], DISK_PATH_SIZE, "/nvram/web");
		update_record();
		if (is("snapshot"))
			vm_needs_add(&vm->needs, &(struct vm_need){NEED_SNAPSHOT, 0, "", "old"});
		report(A);
		if (is("missing"))
			truth[B].missing = "/srv/old.kept-7-0";
		truth[B].needed = is("old-used self-used") ? "/srv/old.kept-7-0"
		                  : is("detached-used")    ? "/vms/x"
		                  : is("variables-used")   ? "/nvram/web"
		                  : is("base-used")        ? "/vms/base.raw"
		                                           : NULL;
		truth[B].user = is("self-used") ? WEB_UUID : NULL;
		if (is("namesake"))
			say(stranger(B, "/x")->name, VM_NAME_MAX, "web");
		report(B);
		if (is("base-lost base-renamed"))
			committed(volume_change(&changes, &base, true, REGISTRY_ANY));
		if (is("base-renamed"))
			add_volume("vms", "next", 0, "tag-base");
		if (is("old-cluster"))
			w.status.level = HISTORY_LEVEL - 1;
		assert_only_in("fine base-used", reverts(WHOLE));
		assert_only_in("unknown foreign", says("has no kept state"));
	}
}

static void only_the_guests_own_successor_is_renamed(void **state)
{
	FOR_VARIANTS("own shareable used in-state device lost")
	{
		begin("");
		migrate(B, "/srv/old",
		        is("in-state") ? DISK("/srv/old") DRIVE("vdb", "/vms/new", "")
		                       : DISK("/srv/old"),
		        is("shareable") ? DRIVE("vda", "/vms/new", "<shareable/>")
		        : is("device")  ? DISK("/dev/sdb")
		                        : DISK("/vms/new"));
		if (is("used"))
			stranger(C, "/vms/new");
		truth[A].missing = is("lost") ? "/vms/new" : NULL;
		assert_true(reverts(WHOLE));
		assert_only_in("own", takes("/vms/new") || takes("/dev/sdb"));
		assert_true(list.reverts);
		launch();
		assert_true(disks_blob_state(context()).size > 0);
	}
}

static void a_new_volume_with_the_successors_name_is_not_its_successor(void **state)
{
	FOR_VARIANTS("same replaced")
	{
		begin_migrated(B, DISK("/vms/new.raw"));
		add_volume("vms", "new", 0, is("same") ? "/srv/old" : "newer");
		list.disks[0].to = (struct disk_end){.path = "/vms/new.raw", .volume = "new"};
		update_record();
		assert_only_in("same", reverts(ONLY_DISKS));
	}
}

static void a_local_volume_of_the_same_host_is_left_alone(void **state)
{
	FOR_VARIANTS("whole old-cluster")
	{
		begin("");
		add_local_storage();
		add_volume("srv", "old", A, "tag-old");
		migrate(A, "/srv/old.raw", DISK("/srv/old.raw") DRIVE("vdb", "/srv/x", ""),
		        DISK("/vms/new") DRIVE("vdb", "/srv/x", ""));
		add_volume("srv", "old", A, "newer");
		assert_only_in("whole", reverts(is("whole") ? WHOLE : LEVEL_6));
		assert_only_in("whole", announces("/srv/old-7.raw") && !takes("/srv/x"));
	}
}

static void an_old_disk_never_replaces_another(void **state)
{
	FOR_VARIANTS("free file volume attached successor dead-hosts-successor old-cluster")
	{
		begin("");
		struct volume_row old = add_volume("vms", "old", 0, "tag-old");
		migrate(B, "/vms/old.raw", DISK("/vms/old.raw"),
		        is("attached")                         ? DRIVE("vdb", "/vms/old.raw", "")
		        : is("successor dead-hosts-successor") ? DISK("/vms/old.raw")
		                                               : DISK("/vms/new"));
		committed(volume_change(&changes, &old, true, REGISTRY_ANY));
		if (is("volume old-cluster"))
			add_volume("vms", "old", 0, "newer");
		if (is("file successor"))
			truth[B].missing = NULL;
		if (is("dead-hosts-successor"))
			silence(A, true);
		assert_only_in("old-cluster", !reverts(is("old-cluster") ? LEVEL_6 : WHOLE));
		assert_only_in("file volume attached dead-hosts-successor",
		               announces("/vms/old-7.raw"));
	}
}

static void a_deleted_guest_returns_only_whole_and_to_a_free_name(void **state)
{
	FOR_VARIANTS("fine no-id only-disks name-taken unmanaged-namesake silent left")
	{
		begin_migrated(is("left") ? GONE : B, "");
		delete_web();
		say(list.deleted_since, sizeof list.deleted_since, "web");
		if (is("only-disks"))
			committed(kept_change(&changes, &list, false));
		if (is("name-taken"))
			guest(C, machine("web", C), VM_OFF);
		if (is("unmanaged-namesake"))
			say(stranger(B, "/x")->name, VM_NAME_MAX, "web");
		report(B);
		if (is("silent"))
			silence(B, true);
		assert_only_in("fine", reverts(is("no-id") ? ONLY_DISKS : WHOLE));
		assert_only_in("no-id", says("--to"));
		assert_only_in("only-disks", says("only disks are left"));
		assert_only_in("name-taken", says("vm rename"));
	}
}

static void the_disks_of_a_deletion_or_whole_revert_do_not_return_alone(void **state)
{
	FOR_VARIANTS("migration deletion revert remnant")
	{
		begin_migrated(B, DISK("/vms/new"));
		list.deleted[0] = is("deletion") ? 'x' : '\0';
		list.whole = is("revert");
		list.remnant = is("remnant");
		committed(kept_change(&changes, &list, false));
		assert_only_in("migration", reverts(WHOLE));
	}
}

static void the_state_volume_must_be_current(void **state)
{
	for (size_t i = 0; i < FIRMWARE_MAX; i++) {
		FOR_VARIANTS("current outdated")
		{
			begin("");
			replicate_web();
			keep_state("essaim-7-0", web, NULL, NULL);
			say(list.firmware[i], DISK_PATH_SIZE, "/firmware/web");
			update_record();
			assert_only_in("current", reverts(WHOLE));
			if (is("current"))
				assert_plan_is_never_partial(verb);
		}
	}
}

static void a_running_guest_is_refused_with_the_command_that_stops_it(void **state)
{
	FOR_VARIANTS("running paused just-shut-down")
	{
		begin_migrated(B, DISK("/vms/new"));
		guest(A, web, is("paused") ? VM_PAUSED : VM_RUNNING);
		if (is("just-shut-down"))
			store_audit(audit("shutdown", "web", "a"));
		assert_only_in("just-shut-down", reverts(WHOLE));
		assert_only_in("running", says("essaim vm shutdown web"));
		assert_only_in("paused", says("essaim vm stop web"));
	}
}

static void a_state_is_found_by_the_names_of_its_guest(void **state)
{
	static const struct {
		const char *name, *to, *refusal;
	} cases[] = {
	    {WEB_UUID, "7", NULL},         {"former", "7", "essaim vm list"},
	    {"db", "7", "essaim vm list"}, {"db", NULL, "essaim vm list"},
	    {"", "6", "essaim vm list"},   {"old", "8", "essaim vm list"},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		begin_migrated(B, DISK("/vms/new"));
		say(list.deleted_since, sizeof list.deleted_since, "former");
		update_record();
		keep_state("essaim-6-0", web, NULL, NULL);
		keep_disk("essaim-8-0", "vms/data");
		give("name", cases[i].name);
		give("confirm", "web");
		if (cases[i].to != NULL)
			give("to", cases[i].to);
		assert_int_equal(plan_of(verb), cases[i].refusal == NULL ? 0 : -ENOENT);
		assert_true(cases[i].refusal == NULL || says(cases[i].refusal));
		assert_false(says("essaim vm history"));
	}
}

static void the_state_of_a_deletion_is_the_default_only_after_a_revert(void **state)
{
	FOR_VARIANTS("deletion reverted")
	{
		begin_migrated(B, DISK("/vms/new"));
		say(list.deleted, sizeof list.deleted, "web");
		list.whole = list.reverts = is("reverted");
		update_record();
		assert_only_in("reverted", reverts(ONLY_DISKS));
		assert_only_in("deletion", says("no old disks"));
	}
}

static void a_deleted_guest_returns_under_its_last_name(void **state)
{
	begin_migrated(B, DISK("/vms/new"));
	delete_web();
	say(list.deleted_since, sizeof list.deleted_since, "www");
	update_record();
	report(B);
	guest(C, machine("web", C), VM_OFF);
	give("name", "www");
	give("confirm", "www");
	give("to", "7");
	assert_true(is_accepted("vm", "revert") && strstr(plan.told, "bring back 'www'") != NULL);
}

static void the_name_at_a_deletion_does_not_confirm_the_states_of_a_renamed_guest(void **state)
{
	FOR_VARIANTS("deleted back renamed")
	{
		const char *name = is("renamed") ? "former" : "web";
		begin_migrated(B, DISK("/vms/new"));
		if (is("deleted"))
			delete_web();
		say(list.deleted_since, sizeof list.deleted_since, "%s", name);
		assert_only_in("deleted back", kept_is_confirmed(view, &list, name));
	}
}

static void a_former_name_of_two_guests_is_refused(void **state)
{
	begin_migrated(B, DISK("/vms/new"));
	delete_web();
	say(list.deleted_since, sizeof list.deleted_since, "old");
	update_record();
	keep_disk("essaim-6-0", ONE_UUID);
	give("name", "old");
	give("confirm", "old");
	assert_true(!is_accepted("vm", "revert") && says("essaim vm history old"));
}

static void a_shared_state_goes_to_any_host_that_answers(void **state)
{
	begin("");
	migrate(GONE, "/vms/old", DISK("/vms/old"), DISK("/vms/new"));
	silence(A, true);
	assert_true(reverts(WHOLE));
	assert_int_equal(plan.targets[0], B);
}

static void the_disks_of_a_dead_host_are_left_alone(void **state)
{
	for (enum form form = WHOLE; form < FORMS; form++) {
		struct vm_seen *vm = begin_migrated(B, DISK("/vms/new") DRIVE("vdb", "/srv/x", "")
		                                           DRIVE("vdc", "/srv/y", ""));
		vm_needs_add(&vm->needs, &(struct vm_need){NEED_SNAPSHOT, 0, "", "old"});
		report(A);
		truth[C].needed = "/vms/new";
		silence(A, true);
		assert_true(reverts(form) && announces("detach /srv/x"));
		assert_false(takes("/vms/new") || announces("detach /vms/new"));
		assert_plan_is_never_partial(form == LEVEL_6 ? &verb_vm_revert : verb);
	}
}

static void disks_that_fit_the_guest_return_in_every_form(void **state)
{
	for (enum form form = WHOLE; form < FORMS; form++) {
		FOR_VARIANTS("local-successor restore-added shared-with-ha no-state second-revert")
		{
			begin("");
			add_volume("vms", "old", 0, "tag-old");
			migrate(B, "/vms/old.raw", DISK("/vms/old.raw"),
			        DISK("/srv/new") "<disk type='file' device='cdrom'><source "
			                         "file='/srv/cd'/><target dev='sda'/></disk>");
			drop_volume("vms", "old", 0);
			list.disks[0].to = (struct disk_end){.path = "/srv/new"};
			if (is("no-state second-revert"))
				say(list.disks[0].to.volume, VOLUME_TITLE_MAX, "new");
			if (is("restore-added"))
				list.disks[list.count++] = (struct disk_copy){
				    .from = {DISK_DEVICE, .path = NO_SOURCE}, .to.path = "/vms/x"};
			list.reverts = is("second-revert");
			update_record();
			if (is("no-state"))
				committed(kept_change(&changes, &list, false));
			web->restart = is("shared-with-ha");
			store(web);
			assert_true(reverts(form));
			assert_true(takes("/srv/new"));
			if (form == LEVEL_6)
				continue;
			read_returning();
			assert_string_equal(list.disks[0].to.path, "/vms/old.raw");
		}
	}
}

static void a_missing_volume_must_be_forgotten_before_it_is_left_out(void **state)
{
	FOR_VARIANTS("volume file kept-volume forgotten")
	{
		begin("");
		add_volume("vms", "old", 0, "tag-old");
		add_volume("vms", "x", 0, "tag-x");
		migrate(B, "/vms/old.raw",
		        DISK("/vms/old.raw") DRIVE("vdb", "/vms/x.raw", "")
		            DRIVE("vdc", "/vms/y", ""),
		        "");
		truth[B].missing = is("file")          ? "/vms/y"
		                   : is("kept-volume") ? "/vms/old.raw.kept-7-0"
		                                       : "/vms/x.raw";
		if (is("forgotten"))
			drop_volume("vms", "x", 0);
		assert_only_in("forgotten", reverts(WHOLE));
		assert_only_in("forgotten", announces("leave out /vms/x.raw"));
		assert_only_in("volume", says("essaim help volume forget"));
	}
}

static void a_disk_that_the_revert_does_not_claim_may_have_other_users(void **state)
{
	static const struct {
		enum form form;
		const char *older, *newer, *used;
	} cases[] = {
	    {WHOLE, DRIVE("vdb", "/vms/x", ""), DRIVE("vdb", "/vms/x", ""), "/vms/x"},
	    {WHOLE, DRIVE("vdb", "/dev/sdb", "<shareable/>"), "", "/dev/sdb"},
	    {WHOLE, DRIVE("vdb", "/dev/essaim/mirror/x", ""),
	     DRIVE("vdb", "/dev/essaim/mirror/x", ""), "/dev/essaim/mirror/x"},
	    {ONLY_DISKS, DRIVE("vdb", "/dev/sdb", ""), DRIVE("vdc", "/vms/y", ""), "/dev/sdb"},
	};
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char older[512], newer[512];
		say(older, sizeof older, "%s" DISK("/srv/old"), cases[i].older);
		say(newer, sizeof newer, "%s" DISK("/vms/new"), cases[i].newer);
		begin("");
		mirror(web, DRBD_PER_DISK);
		add_volume("mirror", "x", 0, "t");
		migrate(B, "/srv/old", older, newer);
		truth[B].needed = cases[i].used;
		truth[A].missing = "/vms/y";
		assert_true(reverts(cases[i].form) && takes("/vms/new"));
		assert_false(announces("detach") || announces("use the path"));
	}
}

static void a_revert_needs_its_whole_memo_and_all_locks(void **state)
{
	FOR_VARIANTS("deleted older-lvm newer-lvm")
	{
		const struct disk_end logical = {DISK_LVM, .shared = true, .path = "/dev/vg/x",
		                                 .storage = "lv"};
		begin_migrated(B, is("newer-lvm") ? DISK("/dev/vg/x") : DISK("/vms/new"));
		if (is("deleted"))
			delete_web();
		else
			*(is("older-lvm") ? &list.disks[0].from : &list.disks[0].to) = logical;
		update_record();
		assert_true(reverts(is("deleted") ? WHOLE : LEVEL_6));
		assert_plan_is_never_partial(is("deleted") ? verb : &verb_vm_revert);
	}
}

static void a_revert_waits_until_the_rows_follow_a_new_host_key(void **state)
{
	begin_migrated(B, DISK("/vms/new"));
	web->node = GONE;
	store(web);
	w.members[GONE].successor = A;
	assert_true(!reverts(WHOLE) && says("key"));
}

static void a_disk_returns_only_with_its_own_backing_files(void **state)
{
	FOR_VARIANTS("complete own-lost other-lost")
	{
		begin("");
		add_volume("vms", "own", 0, "tag-own");
		add_volume("vms", "other", 0, "tag-other");
		migrate(B, "/srv/old",
		        DRIVE("vda", "/srv/old", BACKING("/vms/own.raw"))
		            DRIVE("vdb", "/vms/x", BACKING("/vms/other.raw")),
		        DISK("/vms/new"));
		list.disks[list.count++] = (struct disk_copy){
		    .from = {DISK_DEVICE, .path = NO_SOURCE}, .to.path = "/vms/y"};
		update_record();
		if (!is("complete"))
			drop_volume("vms", is("own-lost") ? "own" : "other", 0);
		assert_only_in("own-lost", !reverts(ONLY_DISKS));
		assert_only_in("own-lost", says("backing file /vms/own.raw"));
	}
}

static void an_old_cluster_refuses_a_list_of_disks_that_is_too_long(void **state)
{
	FOR_VARIANTS("short-names long-names")
	{
		struct disk_copy added = {.from = {DISK_DEVICE, .path = NO_SOURCE},
		                          .to.path = "/vms/x"};
		if (is("long-names")) {
			memset(added.from.pool, 'x', VOLUME_NAME_MAX);
			memset(added.from.volume, 'x', VOLUME_TITLE_MAX);
		}
		begin_migrated(B, DISK("/vms/new"));
		while (list.count < DISKS_MAX)
			list.disks[list.count++] = added;
		update_record();
		assert_only_in("short-names", reverts(LEVEL_6));
		assert_only_in("long-names", says("too long"));
	}
}

static void an_old_cluster_finds_a_later_disk_beside_a_full_record(void **state)
{
	begin_migrated(B, DISK("/vms/new") DRIVE("vdb", "/srv/x", ""));
	while (list.count < DISKS_MAX - 1)
		list.disks[list.count++] = (struct disk_copy){
		    .from = {DISK_DEVICE, .path = NO_SOURCE}, .to.path = "/vms/x"};
	list.disks[list.count++] = list.disks[0];
	update_record();
	assert_true(!reverts(LEVEL_6) && says("/srv/x was attached later"));
}

static void more_disks_and_backing_files_than_a_state_holds_are_refused(void **state)
{
	struct vm_seen *vm = begin(DISK("/srv/old"));
	for (int i = 1; i < STATE_DISKS_MAX; i++) {
		char path[8];
		say(path, sizeof path, "/%d", i);
		vm_needs_add(&vm->needs, &(struct vm_need){NEED_DISK, NEED_BACKING, "vda", path});
	}
	report(A);
	migrate(A, "/srv/old", DISK("/srv/old"), DISK("/vms/new") DRIVE("vdb", "/vms/y", ""));
	list.disks[list.count++] = (struct disk_copy){.from.path = "/vms/x", .to.path = "/vms/y"};
	update_record();
	assert_true(!reverts(ONLY_DISKS) && says("at most 64 disks and backing files"));
}

static void the_present_copy_serves_neither_as_a_backing_file_nor_for_two_drives(void **state)
{
	FOR_VARIANTS("backing twins")
	{
		begin("");
		add_volume("vms", "twin", 0, "/vms/x");
		migrate(A, "/srv/old",
		        is("backing") ? DRIVE("vda", "/srv/old", BACKING("/vms/x"))
		                      : DISK("/srv/old") DRIVE("vdb", "/vms/x", "")
		                            DRIVE("vdc", "/vms/twin.raw", ""),
		        DRIVE("vdb", "/vms/x", ""));
		keep_state("essaim-9-0", web, "/vms/x", "/vms/twin.raw");
		truth[A].missing = "/vms/x";
		equip(web, DRIVE("vdb", "/vms/twin.raw", ""));
		guest(A, web, VM_OFF);
		assert_true(reverts(WHOLE) && announces("take /vms/x.kept-9-0"));
	}
}

static void a_present_disk_is_renamed_only_if_its_predecessor_returns(void **state)
{
	FOR_VARIANTS("old-file new-file other-volume still-attached")
	{
		begin("");
		if (is("new-file other-volume"))
			add_volume("vms", "old", 0, "tag-old");
		if (!is("new-file"))
			add_volume("vms", "new", 0, "tag-new");
		migrate(A, NULL, DISK("/vms/old.raw"),
		        is("still-attached") ? DISK("/vms/new.raw") DRIVE("vdb", "/vms/old.raw", "")
		                             : DISK("/vms/new.raw"));
		assert_true(reverts(WHOLE));
		assert_only_in("old-file new-file", takes("/vms/new.raw"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_revert_needs_a_guest_that_is_surely_off),
	    cmocka_unit_test(a_revert_needs_disks_that_fit_the_guest),
	    cmocka_unit_test(the_hosts_folders_and_devices_do_not_follow_to_another_host),
	    cmocka_unit_test(the_state_of_another_guest_is_never_chosen),
	    cmocka_unit_test(a_replaced_drbd_volume_must_still_be_the_same),
	    cmocka_unit_test(a_network_disk_returns_only_if_no_other_guest_has_it),
	    cmocka_unit_test(a_disk_from_another_guests_record_must_be_unused_and_is_locked),
	    cmocka_unit_test(a_later_state_gives_up_its_disk_only_if_the_guest_has_no_copy),
	    cmocka_unit_test(a_state_changes_its_host_only_if_all_of_it_is_shared),
	    cmocka_unit_test(two_old_disks_never_return_to_one_path),
	    cmocka_unit_test(a_revert_is_refused_if_the_present_state_cannot_be_kept),
	    cmocka_unit_test(the_state_must_be_the_guests_own_and_complete),
	    cmocka_unit_test(only_the_guests_own_successor_is_renamed),
	    cmocka_unit_test(a_new_volume_with_the_successors_name_is_not_its_successor),
	    cmocka_unit_test(a_local_volume_of_the_same_host_is_left_alone),
	    cmocka_unit_test(an_old_disk_never_replaces_another),
	    cmocka_unit_test(a_deleted_guest_returns_only_whole_and_to_a_free_name),
	    cmocka_unit_test(the_disks_of_a_deletion_or_whole_revert_do_not_return_alone),
	    cmocka_unit_test(the_state_volume_must_be_current),
	    cmocka_unit_test(a_running_guest_is_refused_with_the_command_that_stops_it),
	    cmocka_unit_test(a_state_is_found_by_the_names_of_its_guest),
	    cmocka_unit_test(the_state_of_a_deletion_is_the_default_only_after_a_revert),
	    cmocka_unit_test(a_deleted_guest_returns_under_its_last_name),
	    cmocka_unit_test(the_name_at_a_deletion_does_not_confirm_the_states_of_a_renamed_guest),
	    cmocka_unit_test(a_former_name_of_two_guests_is_refused),
	    cmocka_unit_test(a_shared_state_goes_to_any_host_that_answers),
	    cmocka_unit_test(the_disks_of_a_dead_host_are_left_alone),
	    cmocka_unit_test(disks_that_fit_the_guest_return_in_every_form),
	    cmocka_unit_test(a_missing_volume_must_be_forgotten_before_it_is_left_out),
	    cmocka_unit_test(a_disk_that_the_revert_does_not_claim_may_have_other_users),
	    cmocka_unit_test(a_revert_needs_its_whole_memo_and_all_locks),
	    cmocka_unit_test(a_revert_waits_until_the_rows_follow_a_new_host_key),
	    cmocka_unit_test(a_disk_returns_only_with_its_own_backing_files),
	    cmocka_unit_test(an_old_cluster_refuses_a_list_of_disks_that_is_too_long),
	    cmocka_unit_test(an_old_cluster_finds_a_later_disk_beside_a_full_record),
	    cmocka_unit_test(more_disks_and_backing_files_than_a_state_holds_are_refused),
	    cmocka_unit_test(the_present_copy_serves_neither_as_a_backing_file_nor_for_two_drives),
	    cmocka_unit_test(a_present_disk_is_renamed_only_if_its_predecessor_returns),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Each guard of the verbs that delete or rename disks, with hosts that know more than they report.
 */
#include <errno.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/volume_rows.h"
#include "actions/verbs.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/driver.h"
#include "tests/unit/decisions/fixtures/verb_calls.h"

#define ONE_UUID "11111111-1111-4111-8111-111111111111"
#define OTHER_UUID "22222222-2222-4222-8222-222222222222"

static struct {
	const char *needed;   /* a guest has this path under another name */
	const char *identity; /* of any path */
	const char *user;     /* the UUID of that guest, if it matters */
	bool fails, cannot_identify, answers_once, hangs;
} truth[NODES];

static struct preflight preflight;
static struct disk_list list;
static struct vm_row *web;
static struct {
	bool failed, never;
	char text[DRIVER_LINE_MAX];
} replies[PREFLIGHT_PARALLEL];

static uint64_t note_reply(void *count, const struct host_question *question)
{
	uint32_t index = (*(uint32_t *)count)++;
	char *text = replies[index].text;
	const char *needed = truth[question->node].needed,
		   *identity = truth[question->node].identity;
	const char *user = truth[question->node].user;
	bool identifies = strcmp(question->words[0], "identify") == 0,
	     excepts = strcmp(question->words[0], "other-users") == 0;
	replies[index].failed =
	    truth[question->node].fails || (identifies && truth[question->node].cannot_identify);
	replies[index].never = truth[question->node].hangs;
	text[0] = '\0';
	truth[question->node].fails |= truth[question->node].answers_once;
	if (excepts && user != NULL && strcmp(question->words[2], user) == 0)
		needed = NULL;
	for (uint32_t i = 1; needed != NULL && i < question->count; i++) {
		if (strcmp(question->words[i], needed) == 0)
			say(text, DRIVER_LINE_MAX, "it is in use");
	}
	if (identifies)
		say(text, DRIVER_LINE_MAX, "%s", identity != NULL ? identity : "1 1");
	if (strcmp(question->words[0], "describe") == 0)
		driver_write(&hosts[question->node].guests[0], text, DRIVER_LINE_MAX);
	return replies[index].never ? UINT64_MAX : index + 1;
}

/* With the arguments of `op`. */
static bool is_accepted_by(const struct verb_table *table, const char *noun, const char *verb)
{
	struct engine_request request = {.from = A, .arguments = op->arguments};
	const struct preflight_call call = {table, view, &request, w.now.wall, &plan};
	say(request.noun, sizeof request.noun, "%s", noun);
	say(request.verb, sizeof request.verb, "%s", verb);
	preflight_forget(&preflight);
	for (;;) {
		uint32_t count = 0;
		int status = preflight_plan(&preflight, &call, &why);
		if (status != -EINPROGRESS || preflight.retries)
			return status == 0;
		preflight_send(&preflight, &call, note_reply, &count);
		if (count == 0 && preflight.hurries)
			return false;
		preflight.hurries = count == 0;
		for (uint32_t i = 0; i < count; i++)
			preflight_answer(&preflight, i + 1, replies[i].failed,
			                 text_bytes(replies[i].text));
	}
}

static bool is_accepted(const char *noun, const char *verb)
{
	return is_accepted_by(&verbs, noun, verb);
}

static struct vm_seen *begin(const char *devices)
{
	new_world();
	memset(truth, 0, sizeof truth);
	op = operation("delete", NULL);
	web = machine("web", A);
	web->restart = false;
	web->armed = 0;
	equip(web, devices);
	return guest(A, web, VM_OFF);
}

static bool deletes_web(void)
{
	give("name", "web");
	if (!is("unconfirmed"))
		give("confirm", is("other-name") ? "db" : "web");
	return is_accepted("vm", "delete");
}

/* A guest that only its host knows of. */
static struct vm_seen *stranger(node_id node, const char *path)
{
	struct vm_seen *vm = guest(
	    node,
	    &(struct vm_row){.name = "kid", .uuid = {{9}}, .definition = text_bytes("<domain/>")},
	    VM_OFF);
	vm_needs_add(&vm->needs, &(struct vm_need){NEED_DISK, NEED_BACKING, "vda", path});
	report(node);
	return vm;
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
	    "new-snapshot late-child")
	{
		struct vm_seen *vm = begin(DISK("/vms/web")), before = *vm;
		vm->state = is("running just-started") ? VM_RUNNING : VM_OFF;
		vm->digest += is("just-edited");
		if (is("snapshot new-snapshot"))
			vm_needs_add(&vm->needs, &(struct vm_need){NEED_SNAPSHOT, 0, "", "old"});
		if (is("late-child"))
			give("digest", "0");
		if (is("partial"))
			vm->needs.state = NEEDS_PARTIAL;
		if (is("partial running snapshot")) { /* Only the report says so. */
			report(A);
			*vm = before;
		}
		assert_only_in("fine", deletes_web());
	}
}

static void the_first_step_of_vm_delete_looks_again(void **state)
{
	FOR_VARIANTS("fine edited started garbled")
	{
		char text[DRIVER_LINE_MAX];
		struct vm_seen *vm = begin(DISK("/vms/web"));
		assert_true(deletes_web());
		memcpy(op->memo, plan.memo, sizeof op->memo);
		vm->digest += is("edited");
		vm->state = is("started") ? VM_RUNNING : VM_OFF;
		driver_write(vm, text, sizeof text);
		const struct command_result result = {
		    .end = COMMAND_EXITED, .out = text_bytes(is("garbled") ? "?" : text)};
		assert_only_in(
		    "fine", verb_vm_delete.steps[0].act.judge(context(), &result, &why) == STEP_OK);
	}
}

static void keep_disk(const char *tag, const char *owner)
{
	list = (struct disk_list){
	    .source = A,
	    .target = A,
	    .deleted = "old",
	    .count = 1,
	    .disks = {{.from = {.path = "/vms/old", .storage = "vms", .shared = true},
	               .to.path = "/vms/old"}}};
	say(list.tag, sizeof list.tag, "%s", tag);
	say(list.owner, sizeof list.owner, "%s", owner);
	committed(kept_change(&changes, &list, false));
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
	    {"confirm", "7", NULL, "/vms/old.kept-7-0"},
	    {"delete", NULL, NULL, "/vms/web"},
	};
	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
		FOR_VARIANTS("unused alias fails libvirt-down silent unreported dead no-hypervisor")
		{
			begin(DISK("/vms/web"));
			keep_disk("essaim-7-0", ONE_UUID);
			const struct volume_row volume = {
			    .storage = "vms", .name = "data", .size = 512, .tag = "t"};
			committed(volume_change(&changes, &volume, false, REGISTRY_ANY));
			disturb_host(requests[i].path);
			if (requests[i].volume != NULL)
				give("volume", requests[i].volume);
			if (requests[i].new != NULL)
				give("new", requests[i].new);
			assert_only_in("unused dead no-hypervisor",
			               requests[i].volume != NULL
			                   ? is_accepted("volume", requests[i].verb)
			                   : deletes_web());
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
			store_storage((struct storage_row){
			    .name = "srv", .type = STORAGE_DIR, .path = "/srv"});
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

/* ---- disks_may_go itself ---- */

static struct disk_release release;

static int plan_release(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *reason)
{
	return list.count > 0 ? sources_may_go(context, &list, reason)
	                      : disks_may_go(context, &release, reason);
}

static bool is_released(void)
{
	static const struct verb verb = {.noun = "disk", .verb = "release", .plan = plan_release};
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
		               says("in use") && preflight.refused);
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
			store_host((struct host_row){.node = B, .dead = true});
		}
		assert_only_in("silent fails lxc-only", !is_released());
		assert_only_in("silent", says(advice));
		assert_only_in("silent lxc-only", says("does not report"));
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

static void another_host_does_not_keep_a_guest_from_leaving(void **state)
{
	FOR_VARIANTS("hangs hangs-deleted upgrading dead dead-deleted dead-shared dead-kept silent")
	{
		begin_release();
		release.owner = is("dead-kept") ? NULL : ONE_UUID;
		release.leaves = !is("hangs-deleted dead-deleted dead-kept");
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
		assert_only_in("hangs upgrading dead dead-deleted", is_released());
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

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(vm_delete_takes_only_what_is_the_guests_own),
	    cmocka_unit_test(vm_delete_needs_a_stopped_guest_that_is_fully_known),
	    cmocka_unit_test(the_first_step_of_vm_delete_looks_again),
	    cmocka_unit_test(each_host_that_reaches_a_disk_must_consent),
	    cmocka_unit_test(an_undeclared_folder_may_be_shared),
	    cmocka_unit_test(a_guest_can_leave_a_broken_host_but_not_with_the_disk_of_another),
	    cmocka_unit_test(a_kept_disk_stays_while_a_guest_has_it_or_misses_it),
	    cmocka_unit_test(the_name_of_two_deleted_guests_is_refused_with_the_choices),
	    cmocka_unit_test(so_is_the_name_of_two_volumes),
	    cmocka_unit_test(each_disk_is_checked_on_the_hosts_that_reach_it),
	    cmocka_unit_test(only_a_host_with_the_storage_must_answer),
	    cmocka_unit_test(a_user_counts_on_every_host_that_can_tell),
	    cmocka_unit_test(another_host_does_not_keep_a_guest_from_leaving),
	    cmocka_unit_test(a_deleted_guest_needs_the_hypervisors_of_other_hosts),
	    cmocka_unit_test(equal_paths_are_one_disk_unless_both_hosts_can_tell),
	    cmocka_unit_test(a_former_path_counts_as_missing_unless_a_host_sees_it),
	    cmocka_unit_test(a_device_is_checked_only_if_it_is_a_volume),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Which copy of a DRBD resource may be used: the marks, `drbd use-copy`, and starts of machines. */
#include <errno.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/drbd_rows.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_steps.h"
#include "actions/storage/disk_targets.h"
#include "actions/vm/replicas/verb_drbd_fence.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "tests/unit/decisions/fixtures/verb_calls.h"

static struct vm_row *web;
static struct drbd_row resource;

/* The machine is placed on B, so that its host can fall silent. */
static void begin(enum drbd_kind kind)
{
	new_world();
	web = machine("web", B);
	resource = mirror(web, kind);
	op = operation("outdate", NULL);
	give("name", "r0");
}

static void mark(bool on_a, bool on_b)
{
	resource.copies[0].outdated = on_a;
	resource.copies[1].outdated = on_b;
	store_resource(&resource);
}

static uint64_t mark_on(node_id node)
{
	assert_true(drbd_find(view, "r0", &resource, NULL));
	return resource.copies[node - A].outdated;
}

static void in_sync(void)
{
	report_resource(A, side_of("Secondary", "UpToDate", "UpToDate"));
	report_resource(B, side_of("Primary", "UpToDate", "UpToDate"));
}

/* ---- the marks ---- */

static void the_side_with_the_machine_wins_a_claim(void **state)
{
	FOR_VARIANTS("peer-has-it own both-have-one unused third-host report classic outdated")
	{
		begin(is("classic") ? DRBD_CLASSIC : DRBD_PER_DISK);
		web->node = is("own outdated") ? A : B;
		web->node = is("third-host") ? C : web->node;
		store(web);
		if (is("both-have-one"))
			equip(machine("db", A), DISK("/dev/essaim/mirror/disk"));
		if (is("unused"))
			equip(web, DISK("/vms/disk"));
		if (is("report"))
			give("report", "yes");
		mark(is("outdated"), false);
		assert_only_in("peer-has-it outdated", !end_as(&verb_drbd_outdate, OPERATION_DONE));
		assert_only_in("peer-has-it outdated", mark_on(B) == 0);
		assert_only_in("outdated", says("copy is outdated"));
	}
}

static void only_a_host_of_the_resource_changes_a_mark(void **state)
{
	FOR_VARIANTS("right former-peer third-host unknown other-mark no-mark")
	{
		char text[17] = "junk";
		begin(DRBD_PER_DISK);
		resource.copies[1].node = is("former-peer") ? GONE : B;
		mark(false, true);
		op->from = is("third-host") ? C : A;
		op->arguments.size = 0;
		give("name", is("unknown") ? "r9" : "mirror/disk");
		if (!is("no-mark"))
			node_id_format(1 + is("other-mark"), text);
		give("mark", text);
		assert_only_in("third-host unknown", plan_of(&verb_drbd_resynced) < 0);
		assert_only_in("third-host", says("has no copy"));
		assert_only_in("former-peer", strcmp(plan.subject, "r0 on a former member") == 0);
		assert_only_in("right former-peer", end_as(&verb_drbd_resynced, OPERATION_DONE));
		assert_only_in("other-mark no-mark", says("has changed"));
		assert_only_in("right former-peer", mark_on(B) == 0);
		give("report", "yes");
		assert_only_in("third-host unknown", !end_as(&verb_drbd_outdate, OPERATION_DONE));
	}
}

/* ---- drbd use-copy, for the copy on A ---- */

static int use_copy(const char *node, const char *confirm)
{
	give("node", node);
	if (confirm != NULL)
		give("confirm", confirm);
	return plan_of(&verb_drbd_use_copy);
}

static void an_outdated_copy_is_used_only_if_the_other_is_lost(void **state)
{
	FOR_VARIANTS("silent former no-report suspect stuck damaged intact failed failed-primary")
	{
		begin(DRBD_PER_DISK);
		mark(true, false);
		const char *disk = is("intact") ? "Consistent" : "Diskless";
		if (is("intact failed failed-primary"))
			report_resource(
			    B, side_of(is("failed-primary") ? "Primary" : "Secondary", disk, NULL));
		uint8_t head[64];
		static alignas(16) uint8_t memory[8192];
		size_t size =
		    drbd_head_encode(&(struct drbd_head){.state = INVENTORY_STUCK},
		                     &(struct arena){memory, sizeof memory, 0}, head, sizeof head);
		if (is("stuck damaged"))
			set_fact(B, FACT_KEY_DRBD,
			         is("stuck") ? (struct bytes){head, size} : text_bytes("x"));
		w.members[B].state = is("suspect") ? SUSPECT : REACHABLE;
		if (is("silent former"))
			w.members[B].state = is("silent") ? UNREACHABLE : GONE_REMOVED;
		assert_only_in("silent former failed", use_copy("a", "r0") == 0);
		assert_only_in("intact failed-primary", says("is not lost"));
	}
}

static void after_a_restore_the_generations_choose_the_copy(void **state)
{
	FOR_VARIANTS("same newer older compared inconsistent")
	{
		begin(DRBD_PER_DISK);
		mark(true, !is("compared"));
		struct drbd_resource a =
		    side_of("Secondary", is("inconsistent") ? "Inconsistent" : "Consistent", NULL);
		struct drbd_resource b = side_of("Secondary", "Consistent", NULL);
		a.volumes[0].generation = b.volumes[0].generation =
		    (struct drbd_generation){true, .current = 10};
		if (is("newer older"))
			(is("newer") ? &a : &b)->volumes[0].generation =
			    (struct drbd_generation){true, .current = 20, .bitmap = 10};
		report_resource(A, a);
		report_resource(B, b);
		assert_only_in("same newer", use_copy("a", "r0") == 0);
	}
}

static void the_chosen_copy_becomes_current_and_the_other_outdated(void **state)
{
	FOR_VARIANTS(
	    "right unconfirmed mistyped unknown-node third-host failed other-returns removed")
	{
		static struct command_line line;
		begin(DRBD_PER_DISK);
		mark(true, false);
		w.members[B].state = UNREACHABLE;
		const char *node = is("third-host") ? "c" : "a";
		const char *confirm = is("mistyped") ? "r1" : "r0";
		int result =
		    use_copy(is("unknown-node") ? "x" : node, is("unconfirmed") ? NULL : confirm);
		assert_only_in("right failed other-returns removed", result == 0);
		assert_only_in("unconfirmed mistyped", result == -EPERM);
		assert_only_in("third-host", says("has no copy"));
		if (result < 0)
			continue;
		w.members[B].state = is("other-returns") ? REACHABLE : UNREACHABLE;
		if (is("removed"))
			store_row(REGISTRY_DRBD, text_bytes("r0"), (struct bytes){0});
		line.word_count = line.text_size = 0;
		assert_only_in("removed",
		               !verb_drbd_use_copy.steps[0].act.build(context(), &line, &why));
		assert_only_in("removed", line.word_count == 0);
		assert_only_in(
		    "right failed",
		    end_as(&verb_drbd_use_copy, is("failed") ? OPERATION_FAILED : OPERATION_DONE));
		assert_only_in("right", !is("removed") && mark_on(A) == 0 && mark_on(B) != 0);
	}
}

/* ---- where the machine may run ---- */

static bool may_run_on(node_id node, bool live)
{
	why.text[0] = '\0';
	vm_object_to_replicas(view, web, node, live, &why);
	return why.text[0] == '\0';
}

static void the_row_of_a_resource_can_rule_out_a_start(void **state)
{
	FOR_VARIANTS("right no-copy orphaned removing recovering uncompared outdated")
	{
		begin(DRBD_PER_DISK);
		in_sync();
		resource.phase = is("removing") ? DRBD_REMOVING : DRBD_READY;
		resource.recovery = is("recovering");
		resource.copies[0].node = is("orphaned") ? GONE : A;
		mark(is("uncompared outdated"), is("uncompared"));
		assert_only_in("right", may_run_on(is("no-copy") ? C : A, false));
		assert_only_in("no-copy orphaned", says("has no copy of its volume mirror/disk"));
		assert_only_in("orphaned", says("drbd reclaim"));
		assert_only_in("removing", says("being removed"));
		assert_only_in("recovering", says("split brain"));
		assert_only_in("uncompared", says("not been compared"));
		const struct vm_replicas *replicas = vm_replicas_of(view, web);
		assert_only_in("uncompared outdated", vm_replicas_outdated_on(view, replicas, A));
		assert_false(vm_replicas_outdated_on(view, replicas, C));
	}
}

static void the_reports_of_the_hosts_can_rule_out_a_start(void **state)
{
	FOR_VARIANTS("right split unrelated diskless diskless-primary syncing syncing-at-home "
	             "target-cut host-cut outdated-disk host-secondary host-silent")
	{
		begin(DRBD_PER_DISK);
		const char *disk = is("diskless diskless-primary") ? "Diskless" : "UpToDate";
		disk = is("syncing syncing-at-home") ? "Inconsistent" : disk;
		struct drbd_resource a = side_of(is("diskless-primary") ? "Primary" : "Secondary",
		                                 is("outdated-disk") ? "Consistent" : disk,
		                                 is("target-cut host-silent") ? NULL : "UpToDate");
		struct drbd_resource b = side_of(
		    is("host-secondary split unrelated") ? "Secondary" : "Primary", "UpToDate",
		    is("host-cut host-secondary split unrelated") ? NULL : "UpToDate");
		if (is("split unrelated"))
			b.peers[0].said = is("split") ? DRBD_SAID_SPLIT_BRAIN : DRBD_SAID_UNRELATED;
		report_resource(A, a);
		report_resource(B, b);
		web->node = is("diskless-primary syncing-at-home") ? A : B;
		w.members[B].state = is("host-silent") ? UNREACHABLE : REACHABLE;
		assert_only_in("right diskless-primary syncing-at-home host-secondary host-silent",
		               may_run_on(A, false));
		assert_only_in("split unrelated", says("split brain"));
		assert_only_in("diskless", says("has failed"));
		assert_only_in("syncing", says("not synchronized"));
		assert_only_in("right diskless-primary host-secondary", may_run_on(A, true));
	}
}

static void each_half_of_a_classic_stack_keeps_its_own_machines(void **state)
{
	FOR_VARIANTS("at-home secondary-at-home per-disk arrives")
	{
		begin(is("per-disk") ? DRBD_PER_DISK : DRBD_CLASSIC);
		mark(true, false);
		web->node = is("arrives") ? B : A;
		report_resource(A, side_of(is("secondary-at-home") ? "Secondary" : "Primary",
		                           "UpToDate", NULL));
		assert_only_in("at-home", may_run_on(A, false));
		assert_only_in("secondary-at-home arrives",
		               says("DRBD resource 'r0' on 'a' is outdated"));
	}
}

static void report_stack_group(void)
{
	static alignas(16) uint8_t scratch[INVENTORY_SCRATCH];
	static struct lvm_head head = {.state = INVENTORY_SEEN,
	                               .page_count = 1,
	                               .group_count = 1,
	                               .groups = {{.name = "vg1"}}};
	struct arena arena = {scratch, sizeof scratch, 0};
	uint8_t value[1024];
	memset(&head.groups[0].uuid, 'a', LVM_UUID_SIZE);
	set_fact(A, FACT_KEY_LVM,
	         (struct bytes){value, lvm_head_encode(&head, &arena, value, sizeof value)});
}

static void a_classic_stack_gets_new_disks_only_while_it_is_connected(void **state)
{
	static struct disk_list list;
	static char text[DISK_LIST_TEXT_MAX];
	const struct disk_request request = {
	    .path = "/vms/web", .format = "raw", .storage = "mirror"};
	uint8_t name[OPERATION_NAME_SIZE];
	FOR_VARIANTS("right cut old-level unreported")
	{
		begin(DRBD_CLASSIC);
		say(resource.group, sizeof resource.group, "vg1");
		store_resource(&resource);
		report_resource(A, side_of("Primary", "UpToDate", is("cut") ? NULL : "UpToDate"));
		if (!is("unreported"))
			report_stack_group();
		w.status.level = is("old-level") ? 6 : 7;
		list = (struct disk_list){.source = A, .target = A};
		assert_only_in("right cut unreported", disks_add(view, &list, &request, &why) == 0);
		assert_only_in("cut", disks_check_targets(view, &list, NULL, &why) == -EBUSY);
		operation_name(&op->id, name);
		store_row(
		    REGISTRY_BLOB, (struct bytes){name, sizeof name},
		    (struct bytes){(uint8_t *)text, disk_list_encode(&list, text, sizeof text)});
		assert_only_in("right", disks_may_create(context(), &why) == STEP_OK);
		assert_only_in("right cut unreported",
		               disks_of(context(), &list) && list.disks[0].to.on_stack);
		memo_set(op->memo, "storage", "mirror");
		assert_only_in("cut", volume_storage(context(), &why) == STEP_WAIT);
	}
}

static void a_machine_leaves_a_classic_stack_only_with_a_fence(void **state)
{
	FOR_VARIANTS("answers waited declared secondary secondary-at-home waited-at-home per-disk")
	{
		begin(is("per-disk") ? DRBD_PER_DISK : DRBD_CLASSIC);
		web->node = web->armed = is("secondary-at-home waited-at-home") ? A : B;
		report_resource(A,
		                side_of(is("secondary secondary-at-home") ? "Secondary" : "Primary",
		                        "UpToDate", NULL));
		w.permit_wait[web->node] =
		    is("waited declared waited-at-home per-disk") ? 0 : SECOND;
		w.members[B].state = is("answers secondary") ? REACHABLE : UNREACHABLE;
		store_host((struct host_row){.node = B, .dead = is("declared")});
		assert_only_in("waited secondary", !may_run_on(A, false));
		assert_only_in("waited", says("not fenced"));
		for (int fence = 0; fence < 2; fence++) {
			couple(fence ? "power-off" : NULL, NULL);
			why.text[0] = '\0';
			vm_object_to_restart(view, web, true, &why);
			assert_int_equal(says("needs a fence"), !fence && !is("per-disk"));
		}
	}
}

static void a_disk_is_replicated_only_while_both_copies_are_current(void **state)
{
	FOR_VARIANTS("right unreported disconnected marked own-syncing peer-syncing")
	{
		begin(DRBD_PER_DISK);
		resource.disconnected = is("disconnected");
		mark(false, is("marked"));
		if (!is("unreported"))
			report_resource(
			    A, side_of("Secondary", is("own-syncing") ? "Inconsistent" : "UpToDate",
			               is("peer-syncing") ? "Inconsistent" : "UpToDate"));
		vm_object_to_single_copy(view, web, &why);
		assert_only_in("right unreported", !says("not being replicated"));
		assert_only_in("disconnected", says("drbd connect"));
	}
}

static void copies_that_differ_protect_nothing(void **state)
{
	FOR_VARIANTS("equal different")
	{
		struct drbd_resource side = side_of("Primary", "UpToDate", "UpToDate");
		begin(DRBD_PER_DISK);
		side.peers[0].volumes[0].out_of_sync = is("different") ? 4096 : 0;
		report_resource(A, side);
		vm_object_to_single_copy(view, web, &why);
		assert_only_in("different", says("differ"));
	}
}

/* ---- which resources a machine has ---- */

static struct drbd_row another(const char *name, const char *volume)
{
	struct drbd_row row = resource;
	say(row.name, sizeof row.name, "%s", name);
	say(row.volume, sizeof row.volume, "%s", volume);
	return row;
}

static void a_machine_has_the_resources_that_its_host_reports(void **state)
{
	FOR_VARIANTS("disk snapshot log local-file")
	{
		begin(DRBD_PER_DISK);
		struct drbd_row second = another("r1", "second");
		store_resource(&second);
		struct vm_seen *seen = guest(B, web, VM_RUNNING);
		vm_needs_add(
		    &seen->needs,
		    &(struct vm_need){is("log") ? NEED_LOG : NEED_DISK,
		                      is("snapshot") ? NEED_HISTORY : 0, "vdb",
		                      is("local-file") ? "/local/x" : "/dev/essaim/mirror/second"});
		report(B);
		const struct vm_replicas *replicas = vm_replicas_of(view, web);
		assert_int_equal(replicas->count, is("disk") ? 2 : 1);
		assert_false(replicas->on_classic_stack || replicas->needs_state);
		assert_only_in("disk", vm_replicas_include(replicas, "r1"));
		assert_true(vm_state_is_replicated(view, seen));
		store_row(REGISTRY_DRBD, text_bytes("r0"), (struct bytes){0});
		assert_only_in("disk", vm_state_is_replicated(view, seen));
	}
}

static void a_machine_has_a_limited_number_of_replicated_disks(void **state)
{
	char name[16], path[64];
	begin(DRBD_PER_DISK);
	struct vm_seen *seen = guest(B, web, VM_RUNNING);
	for (int i = 1; i <= VM_REPLICAS_MAX; i++) {
		assert_true(may_run_on(B, false));
		say(name, sizeof name, "r%d", i);
		say(path, sizeof path, "/dev/essaim/mirror/%s", name);
		struct drbd_row row = another(name, name);
		store_resource(&row);
		vm_needs_add(&seen->needs, &(struct vm_need){NEED_DISK, 0, name, path});
		report(B);
	}
	assert_false(may_run_on(B, false));
}

static void local_uefi_state_needs_a_replicated_volume(void **state)
{
	FOR_VARIANTS("ready building missing off shared classic outdated")
	{
		char uuid[VM_UUID_TEXT], volume[VOLUME_TITLE_MAX + 1];
		begin(is("classic") ? DRBD_CLASSIC : DRBD_PER_DISK);
		vm_needs_add(
		    &guest(B, web, VM_RUNNING)->needs,
		    &(struct vm_need){NEED_NVRAM, 0, "", is("shared") ? "/vms/vars" : "/var/vars"});
		report(B);
		vm_uuid_text(&web->uuid, uuid);
		say(volume, sizeof volume, VM_STATE_VOLUME_PREFIX "%s", uuid);
		struct drbd_row row = another("r1", volume);
		row.phase = is("building") ? DRBD_BUILDING : DRBD_READY;
		row.copies[1].outdated = is("outdated building");
		if (is("ready building outdated"))
			store_resource(&row);
		vm_object_to_restart(view, web, !is("off"), &why);
		assert_only_in("building missing", says("does not exist yet"));
		assert_only_in("ready outdated", vm_uses_replica(view, web, &row));
		assert_false(vm_replicas_include(vm_replicas_of(view, web), "r9"));
		assert_only_in("outdated", !may_run_on(B, false));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_side_with_the_machine_wins_a_claim),
	    cmocka_unit_test(only_a_host_of_the_resource_changes_a_mark),
	    cmocka_unit_test(an_outdated_copy_is_used_only_if_the_other_is_lost),
	    cmocka_unit_test(after_a_restore_the_generations_choose_the_copy),
	    cmocka_unit_test(the_chosen_copy_becomes_current_and_the_other_outdated),
	    cmocka_unit_test(the_row_of_a_resource_can_rule_out_a_start),
	    cmocka_unit_test(the_reports_of_the_hosts_can_rule_out_a_start),
	    cmocka_unit_test(each_half_of_a_classic_stack_keeps_its_own_machines),
	    cmocka_unit_test(a_classic_stack_gets_new_disks_only_while_it_is_connected),
	    cmocka_unit_test(a_machine_leaves_a_classic_stack_only_with_a_fence),
	    cmocka_unit_test(a_disk_is_replicated_only_while_both_copies_are_current),
	    cmocka_unit_test(copies_that_differ_protect_nothing),
	    cmocka_unit_test(a_machine_has_the_resources_that_its_host_reports),
	    cmocka_unit_test(a_machine_has_a_limited_number_of_replicated_disks),
	    cmocka_unit_test(local_uefi_state_needs_a_replicated_volume),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

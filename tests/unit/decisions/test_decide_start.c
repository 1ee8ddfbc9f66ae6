/* What speaks against starting a machine on a host, and which host is chosen. */
#include <errno.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/vm_choose.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "actions/vm/vm_ready.h"
#include "tests/unit/decisions/fixtures/world.h"

static struct vm_row *web;
static struct vm_seen *seen; /* by its host, A */
static struct arguments arguments;
static struct vm_place place;

static void begin(void)
{
	new_world();
	arguments.size = 0;
	web = machine("web", A);
	seen = guest(A, web, VM_OFF);
}

static void need(enum vm_need_kind kind, unsigned flags, const char *source)
{
	vm_needs_add(&seen->needs, &(struct vm_need){kind, flags, "", source});
}

static const struct plan_context *planned_on(node_id node)
{
	static struct plan_context context;
	context = (struct plan_context){
	    .view = view, .arguments = &arguments, .from = A, .now_wall = w.now.wall};
	report(A);
	place = (struct vm_place){.row = web,
	                          .shuts_down = arguments_get(&arguments, "shutdown") != NULL};
	assert_true(view_member_by_id(view, node, &place.node));
	return &context;
}

static bool may_start_on(node_id node)
{
	int result = vm_startable(planned_on(node), &place, &why);
	assert_int_equal(result, why.text[0] == '\0' ? 0 : -EBUSY);
	return result == 0;
}

static void kill_host(node_id node)
{
	w.members[node].state = UNREACHABLE;
	w.permit_wait[node] = 0;
}

/* ---- other places and other machines ---- */

static void a_machine_does_not_start_while_its_host_may_run_it(void **state)
{
	FOR_VARIANTS("off runs here shuts-down just-stopped just-shut-down stopped-long-ago "
	             "silent dead")
	{
		begin();
		seen->state = is("off") ? VM_OFF : VM_RUNNING;
		if (is("shuts-down"))
			arguments_add(&arguments, "shutdown", "yes");
		if (is("just-stopped just-shut-down stopped-long-ago"))
			store_audit(audit(is("just-shut-down") ? "shutdown" : "stop", "web", "a"));
		advance(is("stopped-long-ago") ? 10 * SECOND : 0);
		if (is("dead"))
			w.permit_wait[A] = 0;
		assert_only_in("runs stopped-long-ago silent", !may_start_on(is("here") ? A : B));
		assert_only_in("runs stopped-long-ago silent", says("essaim vm shutdown web"));
	}
}

static void a_report_from_another_host_counts_unless_a_proof_is_newer(void **state)
{
	FOR_VARIANTS(
	    "runs shuts-down just-stopped target home-dead declared-dead former former-back "
	    "silent other-former")
	{
		begin();
		node_id there = is("target") ? B : C;
		guest(there, web, VM_RUNNING);
		if (is("shuts-down target"))
			arguments_add(&arguments, "shutdown", "yes");
		if (is("just-stopped"))
			store_audit(audit("stop", "web", "c"));
		if (is("home-dead"))
			w.permit_wait[A] = 0;
		if (is("declared-dead former silent other-former"))
			kill_host(C);
		store_host((struct host_row){.node = C, .dead = is("declared-dead")});
		web->former_host_count = is("former former-back other-former");
		web->former_hosts[0] = is("other-former") ? B : C;
		store(web);
		assert_only_in("declared-dead former", may_start_on(B));
		assert_only_in("declared-dead former", !says("where it is not placed"));
	}
}

static void a_disk_is_opened_by_one_machine_at_a_time(void **state)
{
	FOR_VARIANTS("runs off just-started just-resumed just-stopped other-disk dead namesake "
	             "local local-there")
	{
		begin();
		struct vm_row *db = machine("db", is("local-there") ? A : C);
		if (is("local local-there")) {
			equip(web, DISK("/local/web"));
			guest(A, web, VM_OFF);
		}
		db->definition = is("other-disk") ? db->definition : web->definition;
		bool off = is("off just-started just-resumed just-stopped");
		guest(db->node, db, off ? VM_OFF : VM_RUNNING);
		const char *verb = is("just-started") ? "start" : "resume";
		if (off && !is("off"))
			store_audit(audit(is("just-stopped") ? "stop" : verb, "db", "c"));
		if (is("dead namesake"))
			kill_host(C);
		db->uuid.bytes[5] = is("namesake");
		store(db);
		assert_only_in("off just-stopped other-disk dead local", may_start_on(A));
		assert_only_in("off just-stopped other-disk dead local", !says("in use by 'db'"));
	}
}

static void only_the_last_finished_command_on_a_machine_counts(void **state)
{
	FOR_VARIANTS("stop set keep arm failed volume elsewhere older")
	{
		char last[OPERATION_WORD_MAX + 1], verb[OPERATION_WORD_MAX + 1];
		begin();
		say(verb, sizeof verb, "%.*s", (int)variant.size, (const char *)variant.data);
		store_audit(audit("start", "web", "a"));
		struct audit_row *row =
		    audit(is("set keep arm") ? verb : "stop", "web", is("elsewhere") ? "b" : "a");
		row->state = is("failed") ? OPERATION_FAILED : OPERATION_DONE;
		row->number = is("older") ? 1 : row->number;
		say(row->noun, sizeof row->noun, is("volume") ? "volume" : "vm");
		store_audit(row);
		vm_done_lately(view, "web", &(struct vm_uuid){{1}}, "a", w.now.wall, last);
		assert_string_equal(last, is("stop") ? "stop" : "start");
	}
}

static void a_boot_starts_a_machine_once(void **state)
{
	FOR_VARIANTS("right other-boot user failed volume stop other-machine no-name")
	{
		char who[OPERATION_WHO_MAX + 1] = "root";
		begin();
		struct audit_row *row =
		    audit(is("stop") ? "stop" : "start", is("other-machine") ? "db" : "web", "a");
		if (!is("user")) {
			vm_boot_asks("1", who);
			vm_boot_asks(is("other-boot") ? "2" : "1", row->who);
		}
		row->state = is("failed") ? OPERATION_UNDONE : OPERATION_DONE;
		row->arguments.size = is("no-name") ? 0 : row->arguments.size;
		say(row->noun, sizeof row->noun, is("volume") ? "volume" : "vm");
		store_audit(row);
		assert_only_in("right", vm_started_since_boot(view, who, "web"));
	}
}

/* ---- storages and bridges ---- */

static void only_storages_that_the_next_start_needs_must_be_there(void **state)
{
	FOR_VARIANTS("disk optional live log unused")
	{
		begin();
		store_storage((struct storage_row){.name = "iso",
		                                   .type = STORAGE_DIR,
		                                   .shared = true,
		                                   .path = "/iso",
		                                   .node_count = 1,
		                                   .nodes = {A}});
		unsigned flags = is("optional") ? NEED_OPTIONAL : 0;
		if (!is("unused"))
			need(is("log") ? NEED_LOG : NEED_DISK, is("live") ? NEED_LIVE : flags,
			     "/iso/x");
		assert_only_in("disk", !may_start_on(B));
		assert_only_in("disk", says("its storage 'iso' is not on 'b'"));
	}
}

static void a_shared_storage_must_have_been_seen_to_be_fine(void **state)
{
	FOR_VARIANTS("fine missing unseen withdrawn damaged local drbd classic former")
	{
		begin();
		if (is("drbd classic")) {
			mirror(web, is("drbd") ? DRBD_PER_DISK : DRBD_CLASSIC);
			guest(A, web, VM_OFF);
		}
		if (is("local"))
			store_storage((struct storage_row){
			    .name = "vms", .type = STORAGE_DIR, .path = "/vms"});
		set_folder(B, is("missing") ? INVENTORY_NONE : INVENTORY_SEEN);
		if (is("unseen local"))
			set_folder(B, INVENTORY_UNKNOWN);
		if (is("withdrawn damaged"))
			set_fact(B, FACT_KEY_DIRS,
			         is("damaged") ? text_bytes("x") : (struct bytes){0});
		enum step_verdict verdict =
		    vm_storages_observed(view, is("former") ? GONE : B, seen, &why);
		assert_only_in("missing former", verdict == STEP_FAILED);
		assert_only_in("unseen withdrawn damaged", verdict == STEP_WAIT);
		assert_only_in("former", says("no longer a member"));
		planned_on(B);
		assert_only_in("fine local drbd classic former",
		               vm_has_surroundings(view, &place.node, seen));
	}
}

static void one_unseen_storage_is_enough_to_wait(void **state)
{
	begin();
	set_folder(B, INVENTORY_UNKNOWN);
	store_storage((struct storage_row){.name = "own", .type = STORAGE_DIR, .path = "/own"});
	need(NEED_DISK, 0, "/own/x");
	assert_int_equal(vm_storages_observed(view, B, seen, &why), STEP_WAIT);
}

static void report_group(node_id node, const char *name, const char *uuid)
{
	static alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static struct lvm_head head = {.state = INVENTORY_SEEN, .group_count = 1};
	uint8_t value[1024];
	say(head.groups[0].name, sizeof head.groups[0].name, "%s", name);
	say(head.groups[0].uuid.text, sizeof head.groups[0].uuid.text, "%s", uuid);
	size_t size =
	    lvm_head_encode(&head, &(struct arena){memory, sizeof memory, 0}, value, sizeof value);
	set_fact(node, FACT_KEY_LVM, (struct bytes){value, size});
}

static void the_hosts_of_a_shared_group_must_see_the_same_one(void **state)
{
	FOR_VARIANTS("same other alone outsider damaged")
	{
		begin();
		store_storage((struct storage_row){.name = "san",
		                                   .type = STORAGE_LVM,
		                                   .shared = true,
		                                   .group = "san",
		                                   .node_count = is("outsider") ? 2 : 0,
		                                   .nodes = {A, B}});
		need(NEED_DISK, 0, "/dev/san/web");
		report_group(B, "san", "one");
		if (!is("alone"))
			report_group(C, "san", is("same") ? "one" : "another");
		if (is("damaged"))
			set_fact(B, FACT_KEY_LVM, text_bytes("x"));
		assert_only_in("same alone outsider",
		               vm_storages_observed(view, B, seen, &why) == STEP_OK);
		assert_only_in("other", says("different UUID"));
	}
}

static void another_host_must_have_its_bridges(void **state)
{
	FOR_VARIANTS("there missing network at-home")
	{
		begin();
		need(is("network") ? NEED_NETWORK : NEED_BRIDGE, 0, is("there") ? "br0" : "br1");
		say(hosts[A].libvirt.bridges, sizeof hosts[A].libvirt.bridges, " br0 ");
		hosts[B].libvirt = hosts[A].libvirt;
		report(B);
		assert_only_in("missing", !may_start_on(is("at-home") ? A : B));
		assert_only_in("missing", says("no bridge 'br1'"));
	}
}

static void a_vlan_needs_only_a_reported_uplink(void **state)
{
	FOR_VARIANTS("uplink other-uplink obstacle unreported")
	{
		begin();
		need(NEED_BRIDGE, 0, is("other-uplink") ? "v20--br1" : "v20--br0");
		say(hosts[B].libvirt.bridges, sizeof hosts[B].libvirt.bridges, " br0 v20--br1 ");
		if (!is("unreported"))
			say(hosts[B].libvirt.uplinks, sizeof hosts[B].libvirt.uplinks,
			    " br0 !v%d--br0 ", is("obstacle") ? 20 : 200);
		report(B);
		assert_only_in("uplink", may_start_on(B));
		assert_only_in("obstacle unreported", says("no usable uplink 'br0' for VLAN 20"));
	}
}

/* ---- what it takes along ---- */

static void a_fail_over_leaves_no_disk_and_no_state_behind(void **state)
{
	FOR_VARIANTS("right local-disk unresolved unresolved-old-target unknown unknown-old-target "
	             "tpm without-state partial")
	{
		begin();
		w.permit_wait[A] = 0;
		hosts[B].libvirt.describes = !is("unresolved-old-target unknown-old-target");
		report(B);
		if (is("local-disk unresolved unresolved-old-target"))
			need(NEED_DISK, 0, "/local/x");
		if (is("unknown unknown-old-target"))
			need(NEED_UNKNOWN, 0, "a strange device");
		if (is("tpm without-state partial"))
			need(NEED_TPM, 0, "/var/lib/swtpm/x");
		if (is("without-state"))
			arguments_add(&arguments, "without_state", "yes");
		if (is("unresolved unresolved-old-target partial"))
			seen->needs.state = NEEDS_PARTIAL;
		assert_only_in("right unresolved unknown without-state partial", may_start_on(B));
		assert_only_in("local-disk unresolved-old-target", says("/local/x"));
		assert_only_in("tpm", says("--without-state"));
	}
}

static void a_planned_move_leaves_the_rest_to_its_steps(void **state)
{
	FOR_VARIANTS("tpm local-disk unresolved old-level old-target silent-target")
	{
		begin();
		need(is("local-disk unresolved") ? NEED_DISK : NEED_TPM, 0, "/local/x");
		seen->needs.state = is("unresolved") ? NEEDS_PARTIAL : NEEDS_RESOLVED;
		w.status.level = is("old-level") ? 4 : w.status.level;
		hosts[B].libvirt.describes = !is("old-target");
		report(B);
		if (is("silent-target"))
			set_fact(B, FACT_KEY_VM, (struct bytes){0});
		assert_only_in("tpm unresolved", may_start_on(B));
		assert_only_in("old-level old-target silent-target", says("before every member"));
	}
}

static void during_an_upgrade_only_the_recorded_definition_moves(void **state)
{
	FOR_VARIANTS("right local-nvram shared-nvram edited same-disks other-source other-target "
	             "extra-disk extra-cd lacks-disk unreported")
	{
		begin();
		w.status.level = 4;
		if (is("local-nvram shared-nvram"))
			need(NEED_NVRAM, 0, is("local-nvram") ? "/local/vars" : "/vms/vars");
		seen->digest += is("edited");
		if (is("same-disks other-source other-target extra-disk extra-cd lacks-disk"))
			seen->digest = 0;
		seen->disks[0] = (struct vm_disk){"hdc", "/iso/x", is("extra-cd")};
		seen->disks[is("extra-disk extra-cd")] = (struct vm_disk){"vda", "/vms/web", false};
		if (is("other-source"))
			seen->disks[0].source[1] = 'x';
		if (is("other-target"))
			seen->disks[0].target[1] = 'x';
		seen->disk_count = is("lacks-disk") ? 0 : 1 + is("extra-disk extra-cd");
		hosts[A].guest_count -= is("unreported");
		assert_only_in("right shared-nvram same-disks extra-cd unreported",
		               may_start_on(B));
		assert_only_in("local-nvram", says("UEFI"));
	}
}

static void a_migration_starts_from_a_running_machine(void **state)
{
	begin();
	seen->state = VM_RUNNING;
	vm_object_to_migration(planned_on(B), &place, seen, &why);
	assert_string_equal(why.text, "");
}

/* ---- on the host that starts it ---- */

static void a_host_waits_for_its_guard_and_its_storage(void **state)
{
	FOR_VARIANTS("right unguarded unarmed no-permit behind missing unseen elsewhere former")
	{
		begin();
		struct operation_row *start = operation("start", web);
		store_operation(start);
		web->node = is("elsewhere") ? B : A;
		web->armed = is("unarmed") ? 0 : web->node;
		store(web);
		w.unguarded = is("unguarded unarmed") ? "no watchdog" : NULL;
		w.permit.known = !is("behind");
		advance(is("no-permit") ? PERMIT_LASTS : 0);
		set_folder(A, is("missing") ? INVENTORY_NONE : INVENTORY_SEEN);
		if (is("unseen former"))
			set_folder(A, INVENTORY_UNKNOWN);
		w.members[A].state = is("former") ? GONE_LEFT : REACHABLE;
		enum step_verdict verdict = vm_may_start(
		    &(struct step_context){view, start, .self = A, .memo = start->memo}, &why);
		assert_only_in("right unarmed former", verdict == STEP_OK);
		assert_only_in("elsewhere", verdict == STEP_FAILED);
		assert_only_in("missing",
		               says("is missing on 'a'") && strchr(why.text, '\n') == NULL);
		assert_only_in("behind", says("ledger is behind"));
		assert_only_in("no-permit", says("no permit from the master"));
	}
}

static void a_start_waits_until_the_classic_stack_is_mapped(void **state)
{
	FOR_VARIANTS("secondary unmapped mapped unreported")
	{
		begin();
		struct drbd_row stack = mirror(web, DRBD_CLASSIC);
		say(stack.group, sizeof stack.group, "vg1");
		store_resource(&stack);
		report_resource(
		    A, side_of(is("secondary") ? "Secondary" : "Primary", "UpToDate", "UpToDate"));
		if (!is("unreported"))
			report_group(A, is("mapped") ? "vg1" : "system", "one");
		struct operation_row *start = operation("start", web);
		store_operation(start);
		enum step_verdict verdict = vm_may_promote(
		    &(struct step_context){view, start, .self = A, .memo = start->memo}, &why);
		assert_int_equal(verdict, is("secondary unmapped") ? STEP_WAIT : STEP_SKIP);
		assert_only_in("unmapped", says("essaim storage show mirror"));
	}
}

/* ---- the choice ---- */

static void the_host_with_the_least_load_is_chosen(void **state)
{
	FOR_VARIANTS("idle b-loaded b-off both-loaded b-evacuated b-stuck b-lacks-storage")
	{
		begin();
		if (is("b-loaded b-off both-loaded"))
			guest(B, machine("db", B), is("b-off") ? VM_OFF : VM_RUNNING);
		if (is("both-loaded"))
			guest(C, machine("mail", C), VM_RUNNING);
		store_host((struct host_row){.node = B, .evacuated = is("b-evacuated")});
		set_libvirt(B, is("b-stuck") ? INVENTORY_STUCK : INVENTORY_SEEN);
		set_folder(B, is("b-lacks-storage") ? INVENTORY_NONE : INVENTORY_SEEN);
		arguments_add(&arguments, "name", "web");
		assert_int_equal(vm_place_best(planned_on(A), &place, &why), 0);
		assert_int_equal(place.node.id, is("idle b-off both-loaded") ? B : C);
	}
}

static void without_a_host_the_first_reason_is_given(void **state)
{
	begin();
	store_host((struct host_row){.node = B, .dead = true});
	store_host((struct host_row){.node = C, .evacuated = true});
	assert_int_equal(vm_choose(planned_on(A), &place, &why), -EBUSY);
	assert_true(says("'b' was declared dead"));
	set_libvirt(B, INVENTORY_NONE);
	assert_int_equal(vm_choose(planned_on(A), &place, &why), -EBUSY);
	assert_true(says("'c' is evacuated"));
	set_libvirt(C, INVENTORY_NONE);
	assert_int_equal(vm_choose(planned_on(A), &place, &why), -EHOSTUNREACH);
	assert_true(says("no other node"));
	arguments_add(&arguments, "name", "nobody");
	assert_int_equal(vm_place_best(planned_on(A), &place, &why), -ENOENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_machine_does_not_start_while_its_host_may_run_it),
	    cmocka_unit_test(a_report_from_another_host_counts_unless_a_proof_is_newer),
	    cmocka_unit_test(a_disk_is_opened_by_one_machine_at_a_time),
	    cmocka_unit_test(only_the_last_finished_command_on_a_machine_counts),
	    cmocka_unit_test(a_boot_starts_a_machine_once),
	    cmocka_unit_test(only_storages_that_the_next_start_needs_must_be_there),
	    cmocka_unit_test(a_shared_storage_must_have_been_seen_to_be_fine),
	    cmocka_unit_test(one_unseen_storage_is_enough_to_wait),
	    cmocka_unit_test(the_hosts_of_a_shared_group_must_see_the_same_one),
	    cmocka_unit_test(another_host_must_have_its_bridges),
	    cmocka_unit_test(a_vlan_needs_only_a_reported_uplink),
	    cmocka_unit_test(a_fail_over_leaves_no_disk_and_no_state_behind),
	    cmocka_unit_test(a_planned_move_leaves_the_rest_to_its_steps),
	    cmocka_unit_test(during_an_upgrade_only_the_recorded_definition_moves),
	    cmocka_unit_test(a_migration_starts_from_a_running_machine),
	    cmocka_unit_test(a_host_waits_for_its_guard_and_its_storage),
	    cmocka_unit_test(a_start_waits_until_the_classic_stack_is_mapped),
	    cmocka_unit_test(the_host_with_the_least_load_is_chosen),
	    cmocka_unit_test(without_a_host_the_first_reason_is_given),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

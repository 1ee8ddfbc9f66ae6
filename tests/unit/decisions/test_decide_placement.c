/* The choice of a host, and the settings `--nodes` and `--apart`. */
#include <errno.h>

#include "actions/verbs.h"
#include "actions/vm/ha/placement_new.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/migration/migration.h"
#include "actions/vm/migration/vm_choose.h"
#include "actions/vm/vm_plan.h"
#include "proto/text/arguments.h"
#include "proto/text/text.h"
#include "tests/unit/decisions/fixtures/daemon.h"
#include "tests/unit/decisions/fixtures/verb_calls.h"

static struct vm_row *web;

static void begin(void)
{
	new_world();
	web = machine("web", A);
}

static struct vm_row *in_group(struct vm_row *row)
{
	say(row->placement.apart, sizeof row->placement.apart, "db");
	store(row);
	return row;
}

static void allow(node_id one, node_id other)
{
	web->placement = (struct vm_placement){.node_count = 2, .nodes = {one, other}};
	store(web);
}

static int plan_with(const struct verb *verb, const char *option, const char *value)
{
	op = operation(verb->verb, NULL);
	give("name", "web");
	give(option, value);
	return plan_of(verb);
}

static const struct vm_placement *set(const char *option, const char *value)
{
	assert_int_equal(plan_with(&verb_vm_set, option, value), 0);
	assert_true(end_as(&verb_vm_set, OPERATION_DONE));
	return &stored("web")->placement;
}

static node_id start_anywhere(void)
{
	assert_int_equal(plan_with(&verb_vm_start, "anywhere", "yes"), 0);
	return plan.targets[plan.target_count - 1];
}

/* ---- the settings ---- */

static void the_settings_take_ordinary_spellings(void **state)
{
	static const char *const clearing[] = {"", " ", "none", "Any", "ALL"};
	begin();
	for (size_t i = 0; i < sizeof clearing / sizeof clearing[0]; i++) {
		assert_int_equal(set("nodes", " b, a a,")->node_count, 2);
		assert_string_equal(set("apart", " DB ")->apart, "db");
		assert_int_equal(set("tags", "x")->node_count, 2);
		assert_int_equal(set("nodes", clearing[i])->node_count, 0);
		assert_string_equal(set("apart", clearing[i])->apart, "");
	}
	say(w.members[A].name, sizeof w.members[A].name, "any");
	assert_int_equal(set("nodes", "any")->node_count, 1);
}

static void wrong_settings_are_refused(void **state)
{
	char long_name[VM_GROUP_MAX + 2] = "";
	memset(long_name, 'x', VM_GROUP_MAX + 1);
	begin();
	assert_int_equal(plan_with(&verb_vm_set, "nodes", "b,c"), -EINVAL);
	assert_true(says("essaim vm set web --nodes b,c,a"));
	assert_int_equal(plan_with(&verb_vm_set, "nodes", "a,x"), -ENOENT);
	assert_int_equal(plan_with(&verb_vm_set, "nodes", "any,a"), -ENOENT);
	assert_int_equal(plan_with(&verb_vm_set, "nodes", w.members[WITNESS].name), -EINVAL);
	assert_true(says("witness"));
	assert_int_equal(plan_with(&verb_vm_set, "apart", "db,web"), -EINVAL);
	assert_int_equal(plan_with(&verb_vm_set, "apart", "d/b"), -EINVAL);
	assert_int_equal(plan_with(&verb_vm_set, "apart", long_name), -EINVAL);
	w.status.level = VM_PLACEMENT_LEVEL - 1;
	assert_int_equal(plan_with(&verb_vm_set, "nodes", "a"), -EPROTO);
	assert_int_equal(plan_with(&verb_vm_set, "apart", "db"), -EPROTO);
}

static void the_largest_row_fits(void **state)
{
	static uint8_t definition[VM_DEFINITION_MAX];
	static uint8_t value[VM_ROW_MAX];
	static struct vm_kept kept;
	struct arena arena = {kept.memory, sizeof kept.memory, 0};
	struct vm_row row = {.node = 1,
	                     .home = 1,
	                     .armed = 1,
	                     .autostart = true,
	                     .restart = true,
	                     .order = VM_ORDER_MAX,
	                     .wanted = VM_WANTED_RUNNING,
	                     .operation = UINT64_MAX,
	                     .former_host_count = VM_FORMER_HOSTS_MAX,
	                     .placement.node_count = VM_NODES_MAX,
	                     .definition = {definition, sizeof definition}};
	memset(row.name, 'n', VM_NAME_MAX);
	memset(row.tags, 't', VM_TAGS_MAX);
	memset(row.placement.apart, 'g', VM_GROUP_MAX);
	row.placement.nodes[VM_NODES_MAX - 1] = 7;
	struct bytes packed = {value, vm_row_encode(&row, value, sizeof value)};
	assert_true(vm_row_decode(packed, &arena, &kept.row));
	assert_int_equal(kept.row.placement.nodes[VM_NODES_MAX - 1], 7);
	assert_string_equal(kept.row.placement.apart, row.placement.apart);
}

/* ---- the rule ---- */

static void the_rule_refuses_moves_with_advice(void **state)
{
	begin();
	allow(A, C);
	assert_int_equal(plan_with(&verb_vm_start, "on", "b"), -EPERM);
	assert_true(says("essaim vm set web --nodes a,c,b"));
	assert_int_equal(plan_with(&verb_vm_migrate, "to", "b"), -EPERM);
	assert_int_equal(start_anywhere(), C);
}

static void a_removed_node_does_not_lift_the_rule(void **state)
{
	begin();
	allow(A, GONE);
	assert_int_equal(plan_with(&verb_vm_start, "anywhere", "yes"), -EPERM);
	assert_true(says("only on a,") && says("--nodes any"));
	guest(A, web, VM_RUNNING);
	op = operation("evacuate", NULL);
	give("name", "a");
	assert_int_equal(plan_of(&verb_node_evacuate), -EBUSY);
	assert_true(says("only on a,"));
	start_daemon((struct ha_settings){0});
	pass(SOON);
	assert_int_equal(status_of(web), VM_STATUS_NO_ALLOWED_HOST);
	web->node = GONE;
	placement_rejoin(web, B);
	assert_int_equal(web->placement.nodes[1], B);
}

static void the_rule_follows_a_new_key(void **state)
{
	begin();
	allow(A, GONE);
	w.members[GONE].successor = C;
	assert_int_equal(start_anywhere(), C);
	assert_true(end_as(&verb_node_carry, OPERATION_DONE));
	assert_int_equal(stored("web")->placement.nodes[1], C);
}

/* ---- groups ---- */

static void a_group_orders_the_hosts_and_excludes_none(void **state)
{
	FOR_VARIANTS("placed starting migrating leaving c-full c-evacuated other-group")
	{
		begin();
		set_memory(B, 4096);
		struct vm_row *db = machine("db", is("starting migrating") ? A : B);
		guest(A, in_group(web), VM_OFF);
		if (!is("other-group"))
			in_group(db);
		struct operation_row *open = operation(is("starting") ? "start" : "migrate", db);
		open->targets[1] = is("leaving") ? C : B;
		if (is("starting migrating leaving"))
			store_operation(open);
		set_memory(C, is("c-full") ? 99 : 1024);
		store_host((struct host_row){.node = C, .evacuated = is("c-evacuated")});
		assert_int_equal(start_anywhere(), is("placed starting migrating") ? C : B);
		assert_only_in("c-full c-evacuated leaving",
		               strstr(plan.told, "warning: 'db'") != NULL);
	}
}

static void a_refused_move_of_an_evacuation_goes_to_the_next_best_host(void **state)
{
	static struct engine_request child;
	struct engine_member node;
	begin();
	in_group(web);
	in_group(machine("db", B));
	arguments_add(&child.arguments, "name", "web");
	assert_true(verb_evacuate_workflow.alternative(view, &child, 0, &node) && node.id == C);
	assert_true(verb_evacuate_workflow.alternative(view, &child, 1, &node) && node.id == B);
	assert_false(verb_evacuate_workflow.alternative(view, &child, 2, &node));
}

static void accept_on(node_id node, struct vm_row *const rows[3])
{
	uint8_t value[3 * VM_ANSWER_SIZE];
	for (size_t i = 0; i < 3; i++)
		vm_answer_encode(&(struct vm_answer){rows[i]->uuid, VM_STATUS_PROTECTED,
		                                     vm_digest(rows[i]->definition)},
		                 value + i * VM_ANSWER_SIZE);
	set_fact(node, FACT_KEY_VM_ACCEPTS, (struct bytes){value, sizeof value});
}

static void a_plan_gives_up_a_group_before_a_machine(void **state)
{
	begin();
	struct vm_row *const rows[] = {in_group(machine("db1", A)), in_group(machine("db2", A)),
	                               web};
	for (int i = 0; i < 3; i++)
		guest(A, rows[i], VM_RUNNING)->memory = (i == 2 ? 250 : 100) * MIB;
	report(A);
	accept_on(B, rows);
	accept_on(C, rows);
	set_memory(B, 4096);
	start_daemon((struct ha_settings){0});
	pass(SOON);
	assert_int_not_equal(published(FACT_KEY_VM_STATUS, rows[0]).value,
	                     published(FACT_KEY_VM_STATUS, rows[1]).value);
	/* Only c has what web needs, and only b can take both of the others. */
	struct vm_row *const without_web[] = {rows[0], rows[1], rows[1]};
	accept_on(B, without_web);
	set_memory(C, 300);
	pass(SOON);
	for (int i = 0; i < 3; i++)
		assert_int_equal(status_of(rows[i]), VM_STATUS_PROTECTED);
}

static void the_master_counts_the_starts_that_it_has_requested(void **state)
{
	uint8_t value[VM_ANSWER_SIZE];
	new_world();
	w.status.master = A;
	w.members[B].state = UNREACHABLE;
	w.permit_wait[B] = 0;
	w.renews[A] = w.renews[C] = true;
	set_memory(C, 4096);
	in_group(machine("db1", B));
	start_daemon((struct ha_settings){0});
	assert_true(has_argument(await("start", NULL, 1), "on", "c"));
	struct vm_row *late = in_group(machine("db2", B));
	vm_answer_encode(&(struct vm_answer){late->uuid, VM_STATUS_PROTECTED, C}, value);
	set_fact(B, FACT_KEY_VM_STATUS, (struct bytes){value, sizeof value});
	assert_true(has_argument(await("start", late, 1), "on", "a"));
}

static void a_machine_on_its_way_takes_memory_only_if_it_will_run(void **state)
{
	FOR_VARIANTS("start live offline undone other-verb")
	{
		begin();
		guest(A, web, VM_OFF);
		op = operation(is("live offline") ? "migrate" : "start", web);
		if (is("other-verb"))
			op = operation("set", web);
		if (is("live other-verb"))
			memo_set(op->memo, MIGRATION_ACTIVE, "yes");
		op->undoing = is("undone");
		store_operation(op);
		struct placement_hosts *all = placement_survey(view, PLACEMENT_FAILOVER);
		assert_only_in("start live", placement_host_of(all, B)->free_bytes <
		                                 placement_host_of(all, C)->free_bytes);
	}
}

/* ---- new machines ---- */

static node_id host_for_new_machine(void)
{
	struct placement_hosts *all = placement_survey(view, PLACEMENT_CREATE);
	failover_offer(all, UINT64_MAX);
	return placement_best(all, MIB, 0)->node.id;
}

static void a_creation_counts_machines_that_are_off_or_being_created(void **state)
{
	uint8_t name[OPERATION_NAME_SIZE];
	begin();
	web->definition = text_bytes("<domain><name>web</name><memory>1024</memory></domain>");
	store(web);
	assert_int_equal(host_for_new_machine(), B);
	struct operation_row *open = operation("create", NULL);
	open->targets[0] = B;
	operation_name(&open->id, name);
	store_operation(open);
	store_row(REGISTRY_BLOB, (struct bytes){name, sizeof name}, web->definition);
	assert_int_equal(host_for_new_machine(), C);
}

static bool suits(node_id node, const char *options, uint64_t memory)
{
	json_t *parsed = json_loads(options, 0, NULL);
	struct placement_hosts *all = placement_survey(view, PLACEMENT_CREATE);
	bool result = placement_suits(view, placement_host_of(all, node), parsed, memory, &why);
	json_decref(parsed);
	return result;
}

static void a_new_machine_needs_its_storages_bridges_and_memory(void **state)
{
	begin();
	say(hosts[B].libvirt.bridges, sizeof hosts[B].libvirt.bridges, " br0 ");
	report(B);
	assert_true(suits(B, "{\"bridge\": \"br0\"}", 1024 * MIB));
	assert_true(!suits(B, "{\"bridge\": [\"br0\", \"br1\"]}", MIB) && says("no bridge 'br1'"));
	assert_true(!suits(B, "{}", 1025 * MIB) && says("memory"));
	assert_true(!suits(B, "{\"disk\": \"900T@vms\"}", MIB) && says("are needed"));
	store_storage((struct storage_row){
	    .name = "own", .type = STORAGE_DIR, .path = "/own", .node_count = 1, .nodes = {A}});
	assert_true(!suits(B, "{\"volume\": [\"own/data\"]}", MIB) && says("storage 'own'"));
	assert_true(!suits(A, "{\"disk\": [\"1M@own\"]}", MIB) && says("not reported"));
	set_fact(B, "host", (struct bytes){0});
	assert_true(!suits(B, "{}", MIB) && says("not reported its memory"));
}

static void a_refusal_names_the_report_that_the_guest_needs(void **state)
{
	FOR_VARIANTS("machine container reported-container")
	{
		begin();
		if (!is("machine"))
			vm_uuid_mark_container(&web->uuid);
		hosts[B].libvirt.containers_seen = !is("container");
		set_libvirt(B, INVENTORY_UNKNOWN);
		why.text[0] = '\0';
		int status = vm_host_named(&(struct plan_context){.view = view}, "b", &web->uuid,
		                           &(struct engine_member){0}, &why);
		assert_only_in("reported-container", status == 0);
		assert_only_in("machine", says("libvirt"));
		assert_only_in("container", says("'b' does not report its containers"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_settings_take_ordinary_spellings),
	    cmocka_unit_test(wrong_settings_are_refused),
	    cmocka_unit_test(the_largest_row_fits),
	    cmocka_unit_test(the_rule_refuses_moves_with_advice),
	    cmocka_unit_test(a_removed_node_does_not_lift_the_rule),
	    cmocka_unit_test(the_rule_follows_a_new_key),
	    cmocka_unit_test(a_group_orders_the_hosts_and_excludes_none),
	    cmocka_unit_test(a_refused_move_of_an_evacuation_goes_to_the_next_best_host),
	    cmocka_unit_test(a_plan_gives_up_a_group_before_a_machine),
	    cmocka_unit_test(the_master_counts_the_starts_that_it_has_requested),
	    cmocka_unit_test(a_machine_on_its_way_takes_memory_only_if_it_will_run),
	    cmocka_unit_test(a_creation_counts_machines_that_are_off_or_being_created),
	    cmocka_unit_test(a_new_machine_needs_its_storages_bridges_and_memory),
	    cmocka_unit_test(a_refusal_names_the_report_that_the_guest_needs),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Hosts that died: who is declared dead, what may leave them, and how they are taken back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <errno.h>
#include <string.h>

#include <cmocka.h>

#include "proto/text/arguments.h"
#include "proto/records/facts.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/rekeyed_rows.h"
#include "actions/storage/storage_rows.h"
#include "proto/text/text.h"
#include "actions/verbs.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/vm_rows.h"
#include "actions/storage/volume_rows.h"

#define ROWS 16
#define OLD_KEY 0xabc /* what n1 was before its key was changed */

/* ---- a world of three members, n1 to n3, whose rows are changed as the ledger would ---- */

static struct {
	enum registry_kind kind;
	uint8_t name[64];
	size_t name_size;
	uint8_t value[VM_ROW_MAX];
	size_t size;
	uint64_t version;
} rows[ROWS];
static uint64_t version;
static struct engine_member members[3];
static duration spoke[3]; /* how long ago; -1: never */
static struct operation_row open_operation;
static struct operation_plan planned;
static struct verb_changes changes;
static struct step_why why;

static bool row_of(void *context, enum registry_kind kind, struct bytes name, struct registry_row *out)
{
	for (int i = 0; i < ROWS; i++) {
		if (rows[i].kind != kind || rows[i].name_size != name.size || memcmp(rows[i].name, name.data, name.size) != 0)
			continue;
		*out = (struct registry_row){.kind = kind, .name = name, .version = rows[i].version, .bytes = {rows[i].value, rows[i].size}};
		return true;
	}
	return false;
}

static bool next_row(void *context, enum registry_kind kind, uint32_t *cursor, struct registry_row *out)
{
	while (kind != REGISTRY_OPERATION && *cursor < ROWS) {
		uint32_t at = (*cursor)++;
		if (rows[at].kind == kind)
			return row_of(context, kind, (struct bytes){rows[at].name, rows[at].name_size}, out);
	}
	if (kind == REGISTRY_OPERATION && *cursor == 0 && open_operation.number != 0) {
		*out = (struct registry_row){.kind = kind, .operation = &open_operation};
		return ++*cursor;
	}
	return false;
}

static bool member(void *context, uint32_t position, struct engine_member *out)
{
	if (position < 3)
		*out = members[position];
	return position < 3;
}

/* Each runs libvirt, and has no machine in it. */
static bool fact(void *context, node_id owner, struct bytes key, struct fact_view *out)
{
	static uint8_t value[64];
	const struct vm_head head = {.state = INVENTORY_SEEN};
	if (owner < 1 || owner > 3)
		return false; /* a replaced key publishes nothing */
	*out = (struct fact_view){.owner = owner, .age = spoke[owner - 1]};
	if (bytes_are(key, FACT_KEY_VM))
		out->value = (struct bytes){value, vm_head_encode(&head, value, sizeof value)};
	return spoke[owner - 1] >= 0 && (bytes_are(key, FACT_KEY_VM) || bytes_are(key, FACT_KEY_USAGE));
}

static bool rekeyed;

static node_id known_as(void *context, node_id id)
{
	return rekeyed && id == OLD_KEY ? 1 : id;
}

static const struct engine_view view = {.row = row_of, .next_row = next_row, .member = member, .fact = fact, .known_as = known_as};

/* Where that row is, or may be put. */
static int place_of(const struct registry_row *row)
{
	int at = ROWS;
	for (int i = ROWS - 1; i >= 0; i--) {
		if (rows[i].kind == row->kind && rows[i].name_size == row->name.size && memcmp(rows[i].name, row->name.data, row->name.size) == 0)
			return i;
		at = rows[i].kind == 0 ? i : at;
	}
	assert_true(at < ROWS);
	return at;
}

static void apply(void)
{
	for (uint32_t i = 0; i < changes.count; i++) {
		const struct registry_change *c = &changes.list[i];
		int at = place_of(&c->row);
		assert_int_equal(c->expected, rows[at].kind == 0 ? REGISTRY_ABSENT : rows[at].version);
		rows[at].kind = c->deleted ? 0 : c->row.kind;
		memcpy(rows[at].name, c->row.name.data, rows[at].name_size = c->row.name.size);
		if (!c->deleted)
			memcpy(rows[at].value, c->row.bytes.data, rows[at].size = c->row.bytes.size);
		rows[at].version = ++version;
	}
	changes.count = changes.used = 0;
}

static int begin(void **state)
{
	memset(rows, 0, sizeof rows);
	memset(&open_operation, 0, sizeof open_operation);
	changes.count = changes.used = 0;
	rekeyed = false;
	for (uint32_t i = 0; i < 3; i++) {
		members[i] = (struct engine_member){.id = i + 1, .state = REACHABLE, .since = 1000 * SECOND};
		say(members[i].name, sizeof members[i].name, "n%u", i + 1);
		spoke[i] = SECOND;
	}
	return 0;
}

/* n1 was heard for the last time that long ago. */
static void dies(duration ago)
{
	members[0].state = UNREACHABLE;
	members[0].since = ago;
	spoke[0] = ago + 10 * SECOND;
}

/* "NAME=VALUE …": what the plan says. */
static int ask(const struct verb *verb, node_id from, const char *name, const char *value, const char *more, const char *more_value)
{
	struct arguments arguments = {0};
	struct plan_context context = {.view = &view, .noun = verb->noun, .verb = verb->verb, .arguments = &arguments, .who = "root", .from = from};
	arguments_add(&arguments, name, value);
	if (more != NULL)
		arguments_add(&arguments, more, more_value);
	memset(&planned, 0, sizeof planned);
	why.text[0] = '\0';
	int r = verb_arguments_check(verb, &view, &arguments, &why);
	if (r == 0)
		r = verb->plan(&context, &planned, &why);
	open_operation = (struct operation_row){.from = from, .arguments = arguments, .target_count = planned.target_count};
	memcpy(open_operation.targets, planned.targets, sizeof planned.targets);
	memcpy(open_operation.memo, planned.memo, sizeof planned.memo);
	return r;
}

static struct step_context inside(void)
{
	return (struct step_context){.view = &view, .operation = &open_operation, .now_wall = 77, .memo = open_operation.memo};
}

static void ends(const struct verb *verb, enum operation_state state)
{
	struct step_context context = inside();
	assert_true(verb->rows(&context, state, &changes, &why));
	apply();
}

static void declare_dead(void)
{
	dies(60 * SECOND);
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", "confirm", "n1"), 0);
	ends(&verb_node_declare_dead, OPERATION_DONE);
}

static struct host_row host(node_id node, uint64_t *out_version)
{
	struct host_row row;
	host_find(&view, node, &row, out_version);
	return row;
}

/* ---- who is dead ---- */

static void who_is_heard_by_anybody_is_not_declared_dead(void **state)
{
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", "confirm", "n1"), -EBUSY);
	assert_non_null(strstr(why.text, "'n1' answers"));
	dies(60 * SECOND);
	spoke[0] = 20 * SECOND; /* others have passed on what it said */
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", "confirm", "n1"), -EBUSY);
	assert_non_null(strstr(why.text, "other members can: it was heard 20 s ago"));
	dies(300 * SECOND);
	spoke[0] = 260 * SECOND; /* It was cut off from the master first, and died later. */
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", "confirm", "n1"), 0);
	spoke[0] = -1;
	members[0].state = REACHABILITY_UNKNOWN;
	members[0].since = 10 * SECOND;
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", "confirm", "n1"), -EBUSY);
	members[0].since = 40 * SECOND;
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", "confirm", "n1"), 0);
}

static void its_name_is_typed_or_a_fence_proves_it(void **state)
{
	dies(60 * SECOND);
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", NULL, NULL), -EPERM);
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", "confirm", "n2"), -EPERM);
	assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", "fence", "yes"), 0);
	assert_int_equal(planned.targets[0], 2); /* where it is asked for */
	ends(&verb_node_declare_dead, OPERATION_UNDONE);
	assert_false(host(1, NULL).dead);
	ends(&verb_node_declare_dead, OPERATION_DONE);
	assert_true(host(1, NULL).dead && host(1, NULL).fenced);
	assert_int_equal(leave_proof_of(&view, 1), LEAVE_FENCED);
}

static void only_exit_code_0_of_the_fence_proves_anything(void **state)
{
	const struct verb_step *step = &verb_node_declare_dead.steps[0];
	static struct command_line command;
	struct command_result result = {.end = COMMAND_EXITED, .code = 1, .err = text_bytes("no answer of the board\n")};
	dies(60 * SECOND);
	ask(&verb_node_declare_dead, 2, "name", "n1", "fence", "yes");
	struct step_context context = inside();
	assert_int_equal(step->check(&context, &why), STEP_OK);
	assert_false(step->act.build(&context, &command, &why)); /* this node has none */
	assert_int_equal(step->act.judge(&context, &result, &why), STEP_FAILED);
	assert_non_null(strstr(why.text, "no answer of the board"));
	result.code = 0;
	assert_int_equal(step->act.judge(&context, &result, &why), STEP_OK);
	ask(&verb_node_declare_dead, 2, "name", "n1", "confirm", "n1");
	context = inside();
	assert_int_equal(step->check(&context, &why), STEP_SKIP);
}

/* Its machines may run there again by then. */
static void a_proof_that_comes_late_is_none(void **state)
{
	static const char *const how[][2] = {{"fence", "yes"}, {"confirm", "n1"}};
	for (int i = 0; i < 2; i++) {
		dies(60 * SECOND);
		assert_int_equal(ask(&verb_node_declare_dead, 2, "name", "n1", how[i][0], how[i][1]), 0);
		members[0].incarnation++; /* it has booted, and is silent again */
		struct step_context context = inside();
		assert_false(verb_node_declare_dead.rows(&context, OPERATION_DONE, &changes, &why));
		members[0].incarnation--;
		context.epoch++;
		assert_false(verb_node_declare_dead.rows(&context, OPERATION_DONE, &changes, &why));
		context.epoch--;
		members[0].state = REACHABLE; /* a fence has ended whatever life that was; who typed its name has not */
		assert_int_equal(verb_node_declare_dead.rows(&context, OPERATION_DONE, &changes, &why), i == 0);
		changes.count = changes.used = 0;
	}
	assert_false(host(1, NULL).dead);
}

/* ---- its machines ---- */

#define HAS_LEFT 10 /* `vm start`: from that step on all are at its new host */

static void place_web(node_id node)
{
	struct vm_row row = {.name = "web", .node = node, .uuid = {{1}}, .definition = text_bytes("<domain><name>web</name></domain>")};
	assert_true(vm_change(&changes, &row, false, REGISTRY_ABSENT));
	apply();
}

static node_id placed(void)
{
	static struct vm_kept kept;
	assert_true(vm_find(&view, "web", &kept, NULL));
	return kept.row.node;
}

static void a_machine_leaves_a_dead_host_with_its_first_step_and_no_other(void **state)
{
	place_web(1);
	dies(60 * SECOND);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", NULL, NULL), -EHOSTUNREACH);
	assert_non_null(strstr(why.text, "essaim vm start web --on NODE"));
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), -EHOSTUNREACH);
	assert_non_null(strstr(why.text, "essaim node declare-dead n1"));
	declare_dead();
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), 0);
	assert_true(planned.target_count == 1 && planned.targets[0] == 2); /* n1 is not asked */
	struct step_context context = inside();
	assert_true(verb_vm_start.leg_rows(&context, &changes, &why));
	apply();
	assert_int_equal(placed(), 2);
	ends(&verb_vm_start, OPERATION_UNDONE);
	assert_int_equal(placed(), 1);
	members[0].state = REACHABLE; /* before it began */
	assert_false(verb_vm_start.leg_rows(&context, &changes, &why));
	assert_int_equal(changes.count, 0);
}

static void a_machine_leaves_a_node_that_was_removed_by_its_id(void **state)
{
	place_web(0xabc);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), -EHOSTUNREACH);
	assert_non_null(strstr(why.text, "essaim node declare-dead 0000000000000abc"));
	assert_int_equal(ask(&verb_node_declare_dead, 3, "name", "0000000000000abd", "confirm", "0000000000000abd"), -ENOENT);
	assert_int_equal(ask(&verb_node_declare_dead, 3, "name", "0000000000000abc", "confirm", "no"), -EPERM);
	assert_int_equal(ask(&verb_node_declare_dead, 3, "name", "0000000000000abc", "confirm", "0000000000000abc"), 0);
	ends(&verb_node_declare_dead, OPERATION_DONE);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), 0);
	assert_int_equal(planned.targets[0], 2);
}

static void a_host_that_answers_is_asked_first(void **state)
{
	place_web(1);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), 0);
	assert_true(planned.target_count == 2 && planned.targets[0] == 1 && planned.targets[1] == 2);
	struct step_context context = inside();
	for (open_operation.step = 0; open_operation.step < HAS_LEFT; open_operation.step++) {
		assert_true(verb_vm_start.leg_rows(&context, &changes, &why));
		assert_int_equal(changes.count, 0); /* it is still there */
	}
	assert_true(verb_vm_start.leg_rows(&context, &changes, &why));
	apply();
	assert_int_equal(placed(), 2);
}

/* ---- evacuated ---- */

static void machines_come_home_from_wherever_evacuations_brought_them(void **state)
{
	static struct vm_kept kept;
	place_web(1);
	for (node_id to = 2; to <= 3; to++) {
		ask(&verb_vm_start, 3, "name", "web", "on", to == 2 ? "n2" : "n3");
		arguments_add(&open_operation.arguments, "evacuates", "yes");
		open_operation.step = HAS_LEFT;
		struct step_context context = inside();
		assert_true(verb_vm_start.leg_rows(&context, &changes, &why));
		apply();
		assert_true(vm_find(&view, "web", &kept, NULL) && kept.row.node == to && kept.row.home == 1);
	}
	ends(&verb_vm_start, OPERATION_UNDONE); /* it did not start on n3 */
	assert_true(vm_find(&view, "web", &kept, NULL) && kept.row.node == 2 && kept.row.home == 1);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n1"), 0);
	open_operation.step = HAS_LEFT;
	struct step_context context = inside();
	assert_true(verb_vm_start.leg_rows(&context, &changes, &why));
	apply();
	assert_true(vm_find(&view, "web", &kept, NULL) && kept.row.node == 1 && kept.row.home == 0);
}

/* What could not be undone at its new host may run there: nothing is started at its old one. */
static void a_machine_that_may_run_at_its_new_host_stays_placed_there(void **state)
{
	place_web(1);
	ask(&verb_vm_start, 3, "name", "web", "on", "n2");
	open_operation.step = HAS_LEFT;
	struct step_context context = inside();
	assert_true(verb_vm_start.leg_rows(&context, &changes, &why));
	apply();
	open_operation.undoing = open_operation.left = true;
	assert_false(verb_vm_start.leg_rows(&context, &changes, &why));
	ends(&verb_vm_start, OPERATION_FAILED);
	assert_int_equal(placed(), 2);
	open_operation.left = false;
	assert_true(verb_vm_start.leg_rows(&context, &changes, &why));
	apply();
	assert_int_equal(placed(), 1);
}

static void an_evacuated_node_is_given_no_machines(void **state)
{
	place_web(1);
	assert_int_equal(ask(&verb_node_evacuate, 3, "name", "n2", NULL, NULL), 0);
	ends(&verb_node_evacuate, OPERATION_DONE);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), -EBUSY);
	assert_non_null(strstr(why.text, "essaim node restore n2"));
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "anywhere", "yes"), 0);
	assert_int_equal(planned.targets[1], 3);
	assert_int_equal(ask(&verb_node_restore, 3, "name", "n2", NULL, NULL), 0);
	ends(&verb_node_restore, OPERATION_DONE);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), 0);
}

/* ---- back ---- */

static void who_is_back_gets_no_machine_until_it_has_learned_of_its_death(void **state)
{
	uint64_t seen;
	char text[24];
	place_web(1);
	declare_dead();
	members[0].state = REACHABLE;
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", NULL, NULL), -EBUSY);
	assert_non_null(strstr(why.text, "was declared dead"));
	assert_int_equal(ask(&verb_node_back, 1, "seen", "1", NULL, NULL), -ENOENT); /* of an earlier death */
	host(1, &seen);
	say(text, sizeof text, "%llu", (unsigned long long)seen);
	assert_int_equal(ask(&verb_node_back, 2, "seen", text, NULL, NULL), -ENOENT); /* another node */
	assert_int_equal(ask(&verb_node_back, 1, "seen", text, NULL, NULL), 0);
	ends(&verb_node_back, OPERATION_DONE);
	assert_false(host(1, NULL).dead);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", NULL, NULL), 0);
}

/* For somebody who went past us: only the node that asks, and not before it knows what was placed elsewhere. */
static void libvirt_is_permitted_a_start_where_the_machine_is_placed(void **state)
{
	place_web(1);
	assert_int_equal(ask(&verb_vm_may_start, 1, "name", "web", NULL, NULL), 0);
	assert_true(planned.locks.size > 0); /* whoever is at it is in the way */
	assert_int_equal(ask(&verb_vm_may_start, 2, "name", "web", NULL, NULL), -EPERM);
	assert_non_null(strstr(why.text, "placed it on 'n1'"));
	declare_dead();
	members[0].state = REACHABLE;
	assert_int_equal(ask(&verb_vm_may_start, 1, "name", "web", NULL, NULL), -EBUSY);
}

static void nobody_is_taken_back_while_a_machine_leaves_it_for_dead(void **state)
{
	uint64_t seen;
	char text[24];
	place_web(1);
	declare_dead();
	host(1, &seen);
	say(text, sizeof text, "%llu", (unsigned long long)seen);
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), 0);
	open_operation.number = 5;
	members[0].state = REACHABLE;
	struct arguments arguments = {0};
	struct plan_context context = {.view = &view, .arguments = &arguments, .who = "essaimd", .from = 1};
	arguments_add(&arguments, "seen", text);
	assert_int_equal(verb_node_back.plan(&context, &planned, &why), -EBUSY);
	open_operation.number = 0;
	assert_int_equal(verb_node_back.plan(&context, &planned, &why), 0);
}

/* ---- a key was changed ---- */

#define VOLUMES 5

/* All that can name a node, as it was written before n1 changed its key. */
static void record_by_the_old_key(void)
{
	struct storage_row storage = {.name = "own", .type = STORAGE_DIR, .path = "/own", .node_count = 2, .nodes = {OLD_KEY, 2}};
	struct vm_row web = {.name = "web", .node = OLD_KEY, .armed = OLD_KEY, .uuid = {{1}}, .definition = text_bytes("<domain/>")};
	struct vm_row db = {.name = "db", .node = 2, .home = OLD_KEY, .uuid = {{2}}, .definition = text_bytes("<domain/>")};
	const uint8_t host[8] = {0, 0, 0, 0, 0, 0, 0x0a, 0xbc};
	storage.id.bytes[0] = 1;
	assert_true(storage_change(&changes, "own", &storage, REGISTRY_ABSENT));
	assert_true(vm_change(&changes, &web, false, REGISTRY_ABSENT) && vm_change(&changes, &db, false, REGISTRY_ABSENT));
	apply();
	assert_true(host_change(&changes, &(struct host_row){.node = OLD_KEY, .evacuated = true, .evacuated_wall = 5}, REGISTRY_ABSENT));
	changes.list[changes.count++] = (struct registry_change){
		.row = {.kind = REGISTRY_PERMIT, .name = {host, sizeof host}, .bytes = text_bytes("web")}};
	apply();
	for (int i = 0; i < VOLUMES; i++) {
		struct volume_row volume = {.storage = "own", .node = i == 0 ? 2 : OLD_KEY, .size = 512, .tag = "t"};
		say(volume.name, sizeof volume.name, "v%d", i);
		assert_true(volume_change(&changes, &volume, false, REGISTRY_ABSENT));
		apply();
	}
}

static int carry(void)
{
	struct arguments none = {0};
	struct plan_context context = {.view = &view, .arguments = &none, .who = "essaimd", .from = 3};
	int r = verb_node_carry.plan(&context, &planned, &why);
	if (r == 0)
		ends(&verb_node_carry, OPERATION_DONE);
	return r;
}

static void what_is_recorded_by_an_old_key_is_carried_to_the_new_one(void **state)
{
	static struct vm_kept kept;
	struct storage_row storage;
	struct volume_row volume;
	int turns = 0;
	record_by_the_old_key();
	assert_int_equal(carry(), -ENOENT); /* nobody has changed a key: it may be of a node that was removed */
	rekeyed = true;
	assert_true(rekeyed_left(&view));
	while (turns < 20 && carry() == 0)
		turns++;
	assert_true(turns > 1 && turns < 20);
	assert_false(rekeyed_left(&view));
	rekeyed = false; /* from here on the old id is nobody's */
	assert_true(vm_find(&view, "web", &kept, NULL) && kept.row.node == 1 && kept.row.armed == 0);
	assert_true(vm_find(&view, "db", &kept, NULL) && kept.row.node == 2 && kept.row.home == 1);
	assert_true(storage_find(&view, "own", &storage, NULL) && storage.node_count == 2 && storage.nodes[0] == 1);
	assert_true(host(1, NULL).evacuated && host(1, NULL).evacuated_wall == 5 && !host(OLD_KEY, NULL).evacuated);
	for (int i = 0; i < VOLUMES; i++) {
		char name[8];
		say(name, sizeof name, "v%d", i);
		assert_true(volume_find(&view, "own", name, i == 0 ? 2 : 1, &volume, NULL));
		assert_false(volume_find(&view, "own", name, OLD_KEY, &volume, NULL));
	}
	for (int i = 0; i < ROWS; i++)
		assert_int_not_equal(rows[i].kind, REGISTRY_PERMIT);
}

static void until_it_is_carried_nothing_is_done_to_it(void **state)
{
	record_by_the_old_key();
	rekeyed = true;
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", NULL, NULL), -EBUSY);
	assert_non_null(strstr(why.text, "'n1' has just changed its key"));
	assert_int_equal(ask(&verb_vm_start, 3, "name", "web", "on", "n2"), -EBUSY);
	assert_int_equal(ask(&verb_vm_may_start, 1, "name", "web", NULL, NULL), -EBUSY);
	assert_int_equal(ask(&verb_vm_undefine, 3, "name", "web", NULL, NULL), -EBUSY);
	assert_int_equal(ask(&verb_node_declare_dead, 3, "name", "0000000000000abc", "confirm", "0000000000000abc"), -EBUSY);
	assert_int_equal(ask(&verb_volume_remove, 3, "volume", "own/v1", NULL, NULL), -EBUSY);
	assert_int_equal(ask(&verb_volume_create, 3, "volume", "own/v1", "size", "1M"), -EBUSY);
	assert_int_equal(ask(&verb_volume_forget, 3, "volume", "own/v1", NULL, NULL), -ENOENT); /* its node is there */
	assert_int_equal(leave_proof_of(&view, OLD_KEY), LEAVE_ASKED);
}

static void it_waits_for_what_the_old_key_was_at(void **state)
{
	record_by_the_old_key();
	rekeyed = true;
	struct arguments none = {0};
	struct plan_context context = {.view = &view, .arguments = &none, .who = "essaimd", .from = 3};
	open_operation = (struct operation_row){.number = 5, .target_count = 1, .targets = {OLD_KEY}};
	assert_int_equal(verb_node_carry.plan(&context, &planned, &why), -EBUSY);
	assert_non_null(strstr(why.text, "essaim op show 5"));
	open_operation.targets[0] = 1;
	assert_int_equal(verb_node_carry.plan(&context, &planned, &why), 0);
	assert_true(leave_write(open_operation.memo, &(struct leave_note){LEAVE_DECLARED, OLD_KEY, 0}));
	assert_int_equal(verb_node_carry.plan(&context, &planned, &why), -EBUSY);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(who_is_heard_by_anybody_is_not_declared_dead),
		TEST(its_name_is_typed_or_a_fence_proves_it),
		TEST(only_exit_code_0_of_the_fence_proves_anything),
		TEST(a_proof_that_comes_late_is_none),
		TEST(a_machine_leaves_a_dead_host_with_its_first_step_and_no_other),
		TEST(a_machine_leaves_a_node_that_was_removed_by_its_id),
		TEST(a_host_that_answers_is_asked_first),
		TEST(machines_come_home_from_wherever_evacuations_brought_them),
		TEST(a_machine_that_may_run_at_its_new_host_stays_placed_there),
		TEST(an_evacuated_node_is_given_no_machines),
		TEST(who_is_back_gets_no_machine_until_it_has_learned_of_its_death),
		TEST(libvirt_is_permitted_a_start_where_the_machine_is_placed),
		TEST(nobody_is_taken_back_while_a_machine_leaves_it_for_dead),
		TEST(what_is_recorded_by_an_old_key_is_carried_to_the_new_one),
		TEST(until_it_is_carried_nothing_is_done_to_it),
		TEST(it_waits_for_what_the_old_key_was_at),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/*
 * Where a machine on DRBD may run, who may mark a copy, and what a host does on its own.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include "actions/drbd/drbd_tasks.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/internal_disks.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/verb_drbd_fence.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"

#include <cmocka.h>

#define DOMAIN(disk, more)                                                                         \
	text_bytes("<domain><name>web</name><devices><disk type='block'><source dev='" disk        \
	           "'/></disk>" more "</devices></domain>")

enum { A = 1, B, C };

static struct storage_row storage;
static struct drbd_row resource;
static struct vm_row machine;
static struct verb_changes ledger;
static struct step_why why;
static struct engine_view view;

static bool next_row(void *context, enum registry_kind kind, uint32_t *cursor,
                     struct registry_row *out)
{
	while (*cursor < ledger.count) {
		*out = ledger.list[(*cursor)++].row;
		if (out->kind == kind)
			return true;
	}
	return false;
}

static bool only_row(void *context, enum registry_kind kind, struct bytes name,
                     struct registry_row *out)
{
	return next_row(context, kind, &(uint32_t){0}, out);
}

static bool member(void *context, uint32_t position, struct engine_member *out)
{
	*out = (struct engine_member){
	    .id = A + position, .name = {(char)('a' + position)}, .state = REACHABLE};
	return position < 3;
}

/* What a and b report; nothing while the name is empty. */
static struct drbd_resource reports[2];

static bool reported(void *context, node_id owner, struct bytes key, struct fact_view *out)
{
	static alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static uint8_t value[4096];
	static struct drbd_page page = {.resource_count = 1};
	const struct drbd_head head = {.state = INVENTORY_SEEN, .page_count = 1};
	struct arena arena = {memory, sizeof memory, 0};
	if (owner > B || reports[owner - A].name[0] == '\0' || key.size < strlen(FACT_KEY_DRBD) ||
	    memcmp(key.data, FACT_KEY_DRBD, strlen(FACT_KEY_DRBD)) != 0)
		return false;
	page.resources[0] = reports[owner - A];
	size_t size = bytes_are(key, FACT_KEY_DRBD)
	                  ? drbd_head_encode(&head, &arena, value, sizeof value)
	                  : drbd_page_encode(&page, &arena, value, sizeof value);
	*out = (struct fact_view){.owner = owner, .key = key, .value = {value, size}};
	return true;
}

/* a is Primary. */
static void report(const char *connection, const char *disk_of_a, const char *disk_of_b)
{
	const char *disks[] = {disk_of_a, disk_of_b};
	for (int side = 0; side < 2; side++) {
		struct drbd_resource *r = &reports[side];
		struct drbd_peer_volume *copy = &r->peers[0].volumes[0];
		*r = (struct drbd_resource){.name = "r0", .volume_count = 1, .peer_count = 1};
		r->peers[0].volume_count = 1;
		say(r->role, sizeof r->role, "%s", side == 0 ? "Primary" : "Secondary");
		say(r->volumes[0].disk, sizeof r->volumes[0].disk, "%s", disks[side]);
		say(r->peers[0].connection, sizeof r->peers[0].connection, "%s", connection);
		say(copy->disk, sizeof copy->disk, "%s", disks[1 - side]);
		say(copy->replication, sizeof copy->replication, "Established");
	}
}

static const char *fence(void *context, node_id host, struct member_view *out)
{
	return "power-off";
}

static duration permit_expired(void *context, node_id host)
{
	return 0;
}

static const struct engine_view *committed(void)
{
	ledger.count = ledger.used = 0;
	why.text[0] = '\0';
	assert_true(storage_change(&ledger, storage.name, &storage, 0));
	assert_true(drbd_change(&ledger, &resource, false, 0) &&
	            vm_change(&ledger, &machine, false, 0));
	return &view;
}

static int per_disk(void **state)
{
	view = (struct engine_view){
	    .row = only_row, .next_row = next_row, .member = member, .fact = reported};
	memset(reports, 0, sizeof reports);
	storage = (struct storage_row){.name = "mirror",
	                               .type = STORAGE_DRBD,
	                               .shared = true,
	                               .source = "fast",
	                               .node_count = 2,
	                               .nodes = {A, B}};
	resource = (struct drbd_row){.name = "r0",
	                             .kind = DRBD_PER_DISK,
	                             .phase = DRBD_READY,
	                             .adopted = true,
	                             .storage = "mirror",
	                             .volume = "web",
	                             .copies = {{.node = A}, {.node = B}}};
	machine = (struct vm_row){
	    .name = "web", .node = A, .definition = DOMAIN("/dev/essaim/mirror/web", "")};
	return 0;
}

static int classic(void **state)
{
	per_disk(state);
	storage = (struct storage_row){.name = "mirror",
	                               .type = STORAGE_DRBD_LVM,
	                               .shared = true,
	                               .source = "r0",
	                               .group = "vg1",
	                               .node_count = 2,
	                               .nodes = {A, B}};
	resource.kind = DRBD_CLASSIC;
	resource.volume[0] = '\0';
	machine.definition = DOMAIN("/dev/vg1/web", "");
	return 0;
}

static const char *objections(node_id node, bool live)
{
	vm_object_to_replicas(committed(), &machine, node, live, &why);
	return why.text;
}

static bool request(const struct verb *verb, node_id from, const char *option, const char *value)
{
	static struct verb_changes changes;
	struct operation_row operation = {.from = from};
	const struct step_context context = {.view = committed(), .operation = &operation};
	changes.count = changes.used = 0;
	arguments_add(&operation.arguments, "name", "r0");
	if (option != NULL)
		arguments_add(&operation.arguments, option, value);
	return verb->rows(&context, OPERATION_DONE, &changes, &why) &&
	       drbd_row_decode(changes.list[0].row.bytes, &resource);
}

static void a_machine_runs_only_on_a_current_copy(void **state)
{
	assert_string_equal(objections(B, false), "");
	assert_non_null(strstr(objections(B, true), "not connected and in sync"));
	assert_non_null(strstr(objections(C, false), "'c' has no copy"));
	assert_false(request(&verb_drbd_outdate, C, NULL, NULL));
	assert_false(request(&verb_drbd_outdate, B, NULL, NULL));
	assert_non_null(strstr(why.text, "placed on the other host"));
	assert_true(request(&verb_drbd_outdate, A, NULL, NULL));
	assert_non_null(strstr(objections(B, false), "on 'b' is outdated"));
	assert_string_equal(objections(A, false), "");
	assert_false(request(&verb_drbd_outdate, B, "report", "yes"));
	resource.recovery = 1;
	assert_non_null(strstr(objections(A, false), "essaim drbd recover r0"));
}

static bool has_single_copy(void)
{
	vm_object_to_single_copy(committed(), &machine, &why);
	return why.text[0] != '\0';
}

static void an_unmarked_copy_is_usable_only_while_it_is_replicated(void **state)
{
	report("Connected", "UpToDate", "UpToDate");
	assert_string_equal(objections(B, true), "");
	assert_false(has_single_copy());
	report("Connected", "UpToDate", "Diskless");
	assert_non_null(strstr(objections(B, false), "has failed"));
	report("Connected", "UpToDate", "Inconsistent");
	assert_non_null(strstr(objections(B, false), "not synchronized"));
	report("Connecting", "UpToDate", "UpToDate");
	assert_non_null(strstr(objections(B, false), "not connected"));
	assert_true(has_single_copy());
	view.permit_wait = permit_expired;
	machine.restart = true;
	machine.armed = A;
	assert_string_equal(objections(B, false), ""); /* a failover */
}

static void a_hanging_disk_prevents_a_move_but_no_fail_over(void **state)
{
	report("Connected", "UpToDate", "UpToDate");
	reports[0].disk_hangs = true;
	assert_true(has_single_copy());
	assert_string_equal(objections(B, false), "");
	reports[1].disk_hangs = true;
	assert_non_null(strstr(objections(B, true), "does not respond on 'b'"));
	assert_non_null(strstr(objections(B, false), "does not respond on 'b'"));
	view.permit_wait = permit_expired;
	machine.restart = true;
	machine.armed = A;
	assert_string_equal(objections(B, false), "");
}

static void a_backing_volume_is_known_by_each_name_on_its_host(void **state)
{
	say(resource.copies[0].backing, sizeof resource.copies[0].backing, "/dev/vg0/under-r0");
	assert_int_equal(disk_internal_use(committed(), "/dev/vg0/under-r0", A), INTERNAL_REPLICA);
	assert_int_equal(disk_internal_use(&view, "/dev/mapper/vg0-under--r0", A),
	                 INTERNAL_REPLICA);
	assert_int_equal(disk_internal_use(&view, "/dev/vg0/under-r0", B), INTERNAL_NONE);
	assert_int_equal(disk_internal_use(&view, "/dev/essaim/mirror/web", A), INTERNAL_NONE);
}

/* a never revises its answer that the machine is protected. */
static bool reported_protected(void *context, node_id owner, struct bytes key,
                               struct fact_view *out)
{
	static uint8_t value[VM_ANSWER_SIZE];
	if (owner != A || !bytes_are(key, FACT_KEY_VM_STATUS))
		return reported(context, owner, key, out);
	vm_answer_encode(&(struct vm_answer){machine.uuid, VM_STATUS_PROTECTED, B}, value);
	*out = (struct fact_view){.owner = owner, .key = key, .value = {value, sizeof value}};
	return true;
}

static enum vm_status status(void)
{
	return vm_status_of(committed(), &machine, C).status;
}

static void a_report_or_a_mark_ends_the_protection_at_once(void **state)
{
	view.fact = reported_protected;
	machine.restart = true;
	machine.armed = A;
	report("Connected", "UpToDate", "UpToDate");
	assert_int_equal(status(), VM_STATUS_PROTECTED);
	resource.copies[1].outdated = 1;
	assert_int_equal(status(), VM_STATUS_NO_COPY);
	resource.copies[1].outdated = 0;
	report("Connected", "Diskless", "UpToDate");
	reports[0].name[0] = '\0';
	assert_int_equal(status(), VM_STATUS_NO_COPY);
}

static void a_machine_migrates_off_a_failed_disk(void **state)
{
	report("Connected", "Diskless", "UpToDate");
	assert_true(has_single_copy());
	resource.copies[0].outdated = 1;
	assert_string_equal(objections(B, true), "");
}

static void only_a_later_resync_clears_a_mark(void **state)
{
	char marks[2][17];
	for (int i = 0; i < 2; i++) {
		assert_true(request(&verb_drbd_outdate, A, NULL, NULL));
		node_id_format(resource.copies[1].outdated, marks[i]);
	}
	assert_false(request(&verb_drbd_resynced, A, "mark", marks[0]));
	assert_false(request(&verb_drbd_resynced, A, "mark", "none"));
	assert_false(request(&verb_drbd_resynced, B, "mark", marks[1]));
	assert_true(request(&verb_drbd_resynced, A, "mark", marks[1]));
	assert_string_equal(objections(B, false), "");
}

static void an_unreported_copy_is_not_taken_for_lost(void **state)
{
	struct arguments arguments = {0};
	struct operation_plan plan = {0};
	const struct plan_context context = {.view = committed(), .arguments = &arguments};
	arguments_add(&arguments, "name", "r0");
	arguments_add(&arguments, "node", "b");
	arguments_add(&arguments, "confirm", "r0");
	assert_true(verb_drbd_use_copy.plan(&context, &plan, &why) < 0);
	assert_non_null(strstr(why.text, "does not report"));
}

static void a_running_machine_is_armed_only_with_its_state_volume(void **state)
{
	machine.definition =
	    DOMAIN("/dev/essaim/mirror/web", "<tpm><backend type='emulator'/></tpm>");
	vm_object_to_restart(committed(), &machine, false, &why);
	assert_string_equal(why.text, "");
	vm_object_to_restart(committed(), &machine, true, &why);
	assert_non_null(strstr(why.text, "essaim volume create mirror/state-"));
}

static void a_classic_stack_fails_over_only_with_a_fence(void **state)
{
	assert_false(vm_can_fail_over(committed(), &machine, &why));
	assert_non_null(strstr(why.text, "needs a fence"));
	view.fence = fence;
	assert_true(vm_can_fail_over(committed(), &machine, &why));
	view.permit_wait = permit_expired;
	machine.restart = true;
	machine.armed = A;
	assert_non_null(strstr(objections(B, false), "was not fenced"));
}

static void both_halves_of_a_cut_classic_stack_are_marked(void **state)
{
	assert_true(request(&verb_drbd_outdate, B, "report", "yes"));
	assert_false(request(&verb_drbd_outdate, A, NULL, NULL));
	assert_true(request(&verb_drbd_outdate, A, "report", "yes"));
	assert_non_null(strstr(objections(B, false), "is outdated"));
}

static enum drbd_task after(duration delay, struct drbd_situation *s,
                            struct drbd_progress *progress)
{
	s->row = &resource;
	s->now += delay;
	enum drbd_task task = drbd_next_task(s, progress);
	drbd_task_done(progress, task, s->now);
	return task;
}

static void a_starting_daemon_ends_two_primaries_after_the_migration(void **state)
{
	struct drbd_progress p = {0};
	struct drbd_situation s = {
	    .local = {.up = true, .primary = true, .connected = true, .peer_primary = true}};
	assert_int_equal(after(0, &s, &p), DRBD_TASK_BRING_UP);
	assert_int_equal(after(9 * SECOND, &s, &p), DRBD_TASK_NONE);
	s.has_master = s.migrating = s.machine_busy = true;
	assert_int_equal(after(9 * SECOND, &s, &p), DRBD_TASK_NONE);
	s.migrating = s.machine_busy = false;
	assert_int_equal(after(9 * SECOND, &s, &p), DRBD_TASK_DEMOTE);
	s.local.primary = false;
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_UNSHARE);
	s.local =
	    (struct drbd_local){.up = true, .primary = true, .standalone = true}; /* by hand */
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_NONE);
}

static void frozen_io_fails_only_on_the_outdated_target_of_a_migration(void **state)
{
	for (int outdated = 0; outdated < 2; outdated++) {
		for (int target = 0; target < 2; target++) {
			struct drbd_progress p = {.brought_up = true};
			struct drbd_situation s = {
			    .local = {.up = true, .primary = true, .suspended = true},
			    .has_master = true,
			    .migrating = true,
			    .machine_busy = true,
			    .placed_elsewhere = target};
			resource.copies[0].outdated = (uint64_t)outdated;
			assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_NONE);
			assert_int_equal(after(10 * SECOND, &s, &p),
			                 outdated && target ? DRBD_TASK_FAIL_IO : DRBD_TASK_NONE);
		}
	}
}

static void a_split_resource_is_left_alone(void **state)
{
	struct drbd_progress p = {.brought_up = true};
	struct drbd_situation s = {.local = {.up = true, .primary = true, .standalone = true},
	                           .has_master = true,
	                           .split = true};
	resource.copies[0].outdated = 1;
	assert_int_equal(after(9 * SECOND, &s, &p), DRBD_TASK_NONE);
	s.split = false;
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_DEMOTE);
	s.local.primary = false;
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_UNSHARE);
	assert_int_equal(after(DRBD_REPAIR_DELAY, &s, &p), DRBD_TASK_RECONNECT);
}

static void a_classic_stack_waits_for_its_peer_for_a_while(void **state)
{
	struct drbd_progress p = {0};
	struct drbd_situation s = {.local = {.up = true, .disk = DRBD_DISK_UP_TO_DATE},
	                           .has_master = true};
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_BRING_UP);
	assert_int_equal(after(DRBD_PEER_WAIT - 1, &s, &p), DRBD_TASK_NONE);
	assert_int_equal(after(1, &s, &p), DRBD_TASK_PROMOTE);
	resource.copies[0].outdated = 1;
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_NONE);
	s.local.connected = s.local.in_sync = true;
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_PROMOTE);
	s.local.primary = true;
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_MAP_STACK);
	assert_int_equal(after(SECOND, &s, &p), DRBD_TASK_NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup(a_machine_runs_only_on_a_current_copy, per_disk),
	    cmocka_unit_test_setup(an_unmarked_copy_is_usable_only_while_it_is_replicated,
	                           per_disk),
	    cmocka_unit_test_setup(a_hanging_disk_prevents_a_move_but_no_fail_over, per_disk),
	    cmocka_unit_test_setup(a_backing_volume_is_known_by_each_name_on_its_host, per_disk),
	    cmocka_unit_test_setup(a_report_or_a_mark_ends_the_protection_at_once, per_disk),
	    cmocka_unit_test_setup(a_machine_migrates_off_a_failed_disk, per_disk),
	    cmocka_unit_test_setup(only_a_later_resync_clears_a_mark, per_disk),
	    cmocka_unit_test_setup(an_unreported_copy_is_not_taken_for_lost, per_disk),
	    cmocka_unit_test_setup(a_running_machine_is_armed_only_with_its_state_volume, per_disk),
	    cmocka_unit_test_setup(a_starting_daemon_ends_two_primaries_after_the_migration,
	                           per_disk),
	    cmocka_unit_test_setup(frozen_io_fails_only_on_the_outdated_target_of_a_migration,
	                           per_disk),
	    cmocka_unit_test_setup(a_split_resource_is_left_alone, per_disk),
	    cmocka_unit_test_setup(a_classic_stack_fails_over_only_with_a_fence, classic),
	    cmocka_unit_test_setup(both_halves_of_a_cut_classic_stack_are_marked, classic),
	    cmocka_unit_test_setup(a_classic_stack_waits_for_its_peer_for_a_while, classic),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The engine's index of the ledger's operations, jobs and audit rows. */
#include "tests/unit/fixtures/alone_master.h"
#include "tests/unit/fixtures/variants.h"

static uint32_t known_rows(void)
{
	uint8_t room[REGISTRY_NAME_MAX + 1];
	struct bytes key;
	uint32_t count = 0;
	for (uint32_t cursor = 0; engine_row_at(a->engine, &cursor, room, &key);)
		count++;
	return count;
}

static void an_ended_operation_leaves_only_its_outcome(void **state)
{
	begin();
	struct engine_request request = make("web");
	ask(request);
	ask(make("db"));
	ask(about(ASK_ABANDON, 1));
	assert_int_equal(known_rows(), 1);
	assert_int_equal(ask(request)->result, ENGINE_UNKNOWN);
	assert_int_equal(ask(about(ASK_WAIT, 1))->result, ENGINE_UNKNOWN);
	step_request(make("web"));
	assert_non_null(proposed(REGISTRY_OPERATION));
	assert_non_null(slot_by_number(a->engine, 2));
	assert_int_equal(known_rows(), 1); /* a proposal is not a row yet */
}

static void a_deletion_must_match_the_whole_name(void **state)
{
	begin();
	ask(make("web"));
	uint8_t name[OPERATION_NAME_SIZE + 1] = {0};
	operation_name(&alone_operation(a, 1)->id, name);
	step_deleted(REGISTRY_OPERATION, (struct bytes){name, sizeof name});
	assert_int_equal(known_rows(), 1);
}

static void rows_beyond_the_limits_do_not_overflow_the_index(void **state)
{
	begin();
	for (uint32_t i = 1; i <= 20; i++) {
		struct job_row job = {.name = {(char)('a' + i)}};
		step_row((struct registry_row){.kind = REGISTRY_JOB, .job = &job});
		step_operation(operation(i, OPERATION_RUNNING));
	}
	assert_int_equal(known_rows(),
	                 a->engine->settings.operations_max + a->engine->settings.jobs_max);
}

static void apply_audit(uint64_t number, bool ended)
{
	audit_applied(a->engine, &(struct audit_row){.number = number, .ended_wall = ended});
}

static void audit_rows_load_in_any_order_and_the_oldest_gives_way(void **state)
{
	begin();
	a->engine->started = false;
	uint32_t capacity = a->engine->audit.capacity;
	for (uint32_t number = capacity + 1; number > 0; number--) {
		if (number != 5)
			apply_audit(number, true);
	}
	apply_audit(5, true);
	for (uint32_t number = 1; number <= capacity + 1; number++)
		assert_int_equal(audit_by_number(a->engine, number) != NULL, number > 1);
	assert_int_equal(audit_number(a->engine), capacity + 2);
}

/* Sorting for each row would make loading quadratic. */
static void the_audit_index_is_sorted_only_when_needed(void **state)
{
	begin();
	a->engine->started = false;
	apply_audit(2, true);
	apply_audit(3, true);
	assert_true(a->engine->audit.sorted);
	apply_audit(1, true);
	apply_audit(4, true);
	assert_false(a->engine->audit.sorted);
}

static void an_audit_row_is_updated_in_place_and_dropped_once(void **state)
{
	uint8_t name[AUDIT_NAME_SIZE];
	begin();
	apply_audit(1, false);
	apply_audit(2, false);
	apply_audit(1, true);
	audit_name(2, name);
	for (int i = 0; i < 2; i++)
		step_deleted(REGISTRY_AUDIT, (struct bytes){name, sizeof name});
	assert_null(audit_by_number(a->engine, 2));
	assert_true(audit_by_number(a->engine, 1)->ended);
	assert_int_equal(a->engine->audit.count, 1);
}

/* The rest of the transaction is reserved for the verb's rows. */
static void ending_an_operation_changes_only_its_own_two_rows(void **state)
{
	begin();
	ask(make("web"));
	for (uint32_t i = 0; i < a->engine->settings.audit_max; i++)
		ask(declare("db"));
	step_request(about(ASK_ABANDON, 1));
	assert_int_equal(only_effect(DO_PROPOSE)->propose.transaction.count, 2);
}

static void a_deleted_operation_is_no_longer_dispatched(void **state)
{
	begin();
	struct operation_row row = operation(1, OPERATION_RUNNING);
	step_operation(row);
	step_operation(operation(2, OPERATION_RUNNING));
	step_operation_deleted(row.id);
	assert_null(slot_by_id(a->engine, &row.id));
	step_time(RESEND);
	assert_int_equal(only_effect(DO_SEND)->send.message->dispatch.operation.number, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_ended_operation_leaves_only_its_outcome),
	    cmocka_unit_test(a_deletion_must_match_the_whole_name),
	    cmocka_unit_test(rows_beyond_the_limits_do_not_overflow_the_index),
	    cmocka_unit_test(audit_rows_load_in_any_order_and_the_oldest_gives_way),
	    cmocka_unit_test(the_audit_index_is_sorted_only_when_needed),
	    cmocka_unit_test(an_audit_row_is_updated_in_place_and_dropped_once),
	    cmocka_unit_test(ending_an_operation_changes_only_its_own_two_rows),
	    cmocka_unit_test(a_deleted_operation_is_no_longer_dispatched),
	};
	return cmocka_run_group_tests(tests, NULL, tear_down);
}

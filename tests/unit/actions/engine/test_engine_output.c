/* The engine's fixed memory: default limits, a full list of effects, and traces. */
#include <stdlib.h>

#include "tests/unit/fixtures/target_engine.h"
#include "tests/unit/fixtures/variants.h"

static void limits_of_zero_select_the_defaults(void **state)
{
	struct engine_settings none = {0};
	struct engine *e = engine_init(calloc(1, engine_size(&none)), &none);
	struct engine_settings settings = e->settings;
	free(e);
	assert_int_equal(settings.operations_max, OPERATIONS_MAX);
	assert_int_equal(settings.executing_max, 64);
	assert_int_equal(settings.running_per_node, 8);
	assert_int_equal(settings.watchers_max, 1024);
	assert_int_equal(settings.audit_max, AUDIT_ROWS_MAX);
	assert_int_equal(settings.jobs_max, JOBS_MAX);
}

static void a_full_output_drops_traces_and_asks_for_another_turn(void **state)
{
	FOR_VARIANTS("empty list-full arena-full")
	{
		target_begin();
		struct engine *e = a->engine;
		uint32_t before = e->out.count = is("list-full") ? EFFECTS_MAX - 1 : 0;
		e->out.used = is("arena-full") ? ARENA_SIZE - 16 : 0;
		output_trace(e, ENGINE_RULE_STEP, 1, 0, 0, "copy");
		assert_only_in("empty", e->out.count > before);
		if (is("empty"))
			assert_string_equal(effect_of(DO_TRACE)->trace.text, "copy");
		assert_only_in("empty", output_room(e, TURN_EFFECTS, TURN_BYTES));
		assert_only_in("list-full arena-full", next_tick() == 0);
	}
}

static void work_that_does_not_fit_is_done_in_the_next_turn(void **state)
{
	FOR_VARIANTS("decide journal run drop")
	{
		target_begin();
		t.check = STEP_WAIT;
		give_order();
		t.check = STEP_OK;
		struct engine *e = a->engine;
		struct execution *x = execution_by_id(e, &t.row.id);
		x->then = TASK_ACT;
		execution_wait(x, a->now.boot,
		               is("decide")    ? TASK_DECIDE
		               : is("journal") ? TASK_JOURNAL
		               : is("run")     ? TASK_ACT
		                               : TASK_FORGET);
		e->out.count = EFFECTS_MAX;
		executor_turn(e);
		assert_int_equal(e->out.count, EFFECTS_MAX);
		assert_int_equal(next_tick(), 0);
		alone_pass(a, 0);
		assert_only_in("decide journal run", runs("first"));
		assert_only_in("decide", a->sent_count == 1);
		assert_only_in("drop", a->dropped == 1);
	}
}

static void reports_and_kills_never_overrun_the_output(void **state)
{
	target_begin();
	give_order();
	struct execution *x = execution_by_id(a->engine, &t.row.id);
	a->engine->out.count = EFFECTS_MAX;
	execution_report(a->engine, x);
	steps_cancel(a->engine, x);
	assert_int_equal(a->engine->out.count, EFFECTS_MAX);
	assert_false(x->killed);
}

static void a_sentence_is_filled_in_and_cut_to_its_buffer(void **state)
{
	static const char whole[] = "operation 12: copy the disk: done";
	struct engine_trace trace = {
	    .rule = ENGINE_RULE_STEP_DONE, .number = 12, .text = "copy the disk"};
	char out[64], expected[64];
	for (size_t size = 1; size <= sizeof out; size++) {
		memset(out, '#', sizeof out);
		memset(expected, '#', sizeof expected);
		say(expected, size, "%s", whole);
		engine_trace_sentence(&trace, "n1", out, size);
		assert_memory_equal(out, expected, sizeof out);
	}
	trace.text = NULL;
	engine_trace_sentence(&trace, "n1", out, sizeof out);
	assert_string_equal(out, "operation 12: : done");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(limits_of_zero_select_the_defaults),
	    cmocka_unit_test(a_full_output_drops_traces_and_asks_for_another_turn),
	    cmocka_unit_test(work_that_does_not_fit_is_done_in_the_next_turn),
	    cmocka_unit_test(reports_and_kills_never_overrun_the_output),
	    cmocka_unit_test(a_sentence_is_filled_in_and_cut_to_its_buffer),
	};
	return cmocka_run_group_tests(tests, NULL, target_teardown);
}

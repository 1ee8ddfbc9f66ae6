/* Which orders a target takes, what it keeps in its journal, and what it reports. */
#include "tests/unit/fixtures/target_engine.h"
#include "tests/unit/fixtures/variants.h"

static void the_highest_epoch_is_never_forgotten(void **state)
{
	target_begin();
	give_mastership(false, 3);
	give_mastership(false, 2);
	give_order();
	assert_int_equal(a->sent.report.state, LEG_OLD_EPOCH);
}

static void a_row_alone_starts_nothing_on_a_target(void **state)
{
	struct engine_progress progress;
	target_begin();
	t.held = true;
	give_row();
	assert_int_equal(a->engine->out.count, 0);
	assert_false(engine_progress_of(a->engine, 1, &a->now, &progress));
}

static void an_order_older_than_the_ledger_is_ignored(void **state)
{
	FOR_VARIANTS("current older older-and-wrong")
	{
		target_begin();
		give_row();
		t.version -= !is("current");
		t.row.targets[0] = is("older-and-wrong") ? OTHER : SELF;
		give_order();
		assert_only_in("current", runs("first"));
		assert_only_in("current", a->sent_count > 0);
	}
}

static void an_uncommitted_proposal_does_not_reopen_an_operation(void **state)
{
	target_begin();
	slot_free(a->engine)->row = t.row;
	a->index = t.version + 1;
	give_order();
	assert_int_equal(a->run_count, 0);
	assert_non_null(strstr(a->sent.report.text, "has ended"));
}

static void a_verb_has_no_more_steps_than_the_journal_can_record(void **state)
{
	FOR_VARIANTS("fits too-many")
	{
		target_begin();
		t.verb.step_count = STEPS_MAX - 2U + is("too-many"); /* two are hooks */
		give_order();
		assert_only_in("fits", runs("first"));
	}
}

static void an_order_to_undo_reverts_what_the_earlier_leg_did(void **state)
{
	FOR_VARIANTS("undone undo-fails skipped")
	{
		target_begin();
		t.steps[0].probe.build = NULL;
		t.steps[1].where = 1;
		give_order();
		give_verdict(is("skipped") ? STEP_SKIP : STEP_OK, "");
		assert_int_equal(a->sent.report.state, LEG_DONE);
		give_undo_order(2);
		assert_only_in("undone undo-fails", runs("undo"));
		if (runs("undo"))
			give_verdict(is("undo-fails") ? STEP_FAILED : STEP_OK, "busy");
		assert_int_equal(a->sent.report.state, is("undo-fails") ? LEG_FAILED : LEG_DONE);
		assert_true(a->sent.report.progress.undoing);
		assert_int_equal(a->sent.report.progress.step, 0);
	}
}

static void legs_that_differ_only_in_their_end_are_told_apart(void **state)
{
	target_begin();
	give_undo_order(2);
	give_undo_order(1);
	assert_int_equal(a->sent.report.state, LEG_WAITING);
}

static enum silence_action skip_silent(const struct step_context *context, node_id node,
                                       struct step_why *why)
{
	return SILENCE_SKIP;
}

static void a_leg_stops_once_the_ledger_shows_that_the_master_went_on(void **state)
{
	FOR_VARIANTS("went-on went-back same-leg older-row verb-always-waits unknown-verb")
	{
		target_begin();
		t.verb.silence = is("verb-always-waits") ? NULL : skip_silent;
		t.row.step = 1;
		give_order();
		t.version = is("older-row") ? 4 : 6;
		t.row.step = is("went-back same-leg") ? 1 : is("older-row") ? 0 : 2;
		t.row.undoing = is("went-back");
		t.row.verb[0] = is("unknown-verb") ? 'x' : 'm';
		give_row();
		assert_only_in("went-on went-back", a->killed != 0);
		give_verdict(STEP_OK, "");
		assert_only_in("went-on went-back", !runs("second"));
		assert_only_in("went-on went-back", a->sent.report.state == LEG_UNKNOWN);
	}
}

static void a_new_leg_replaces_an_unfinished_one_only_if_idle_and_superseded(void **state)
{
	FOR_VARIANTS("right still-running not-superseded")
	{
		target_begin();
		t.verb.silence = skip_silent;
		give_order();
		if (!is("still-running"))
			target_restart();
		t.row.step = 2;
		t.version++;
		if (!is("not-superseded"))
			give_row();
		give_order();
		assert_only_in("right", runs("second"));
		assert_only_in("still-running not-superseded", a->sent.report.state == LEG_WAITING);
	}
}

static void a_verb_with_a_level_waits_for_the_rows_of_its_order(void **state)
{
	target_begin();
	t.verb.level = 5;
	give_order();
	assert_int_equal(a->run_count, 0);
	give_row();
	assert_true(runs("first"));
}

/* ---- the journal ---- */

static bool lost_first(void *context, uint64_t operation)
{
	return operation == 1;
}

static void only_a_restored_journal_lets_a_new_leg_replace_an_unfinished_one(void **state)
{
	FOR_VARIANTS("lost intact")
	{
		target_begin();
		t.row.number += is("intact");
		give_order();
		target_restart();
		a->engine->settings.journal_lost = lost_first;
		t.row.step = 2;
		t.version++;
		give_order();
		assert_int_equal(a->sent.report.state, is("lost") ? LEG_UNKNOWN : LEG_WAITING);
	}
}

static void only_operations_with_lost_records_end_as_unknown(void **state)
{
	FOR_VARIANTS("lost intact")
	{
		target_begin();
		a->engine->settings.journal_lost = lost_first;
		t.row.number += is("intact");
		give_order();
		assert_only_in("intact", runs("first"));
		assert_only_in("lost", a->sent.report.state == LEG_UNKNOWN);
	}
}

static void a_command_starts_once_and_only_after_its_own_record_is_durable(void **state)
{
	target_begin();
	t.held = true;
	give_order();
	t.row.number = t.row.id.sequence = 2;
	give_order();
	assert_null(effect_of(DO_RUN));
	give_journaled();
	assert_int_equal(effect_of(DO_RUN)->run.operation, 2);
	give_journaled();
	assert_null(effect_of(DO_RUN));
}

static void the_outcome_is_reported_once_durable_and_then_on_every_order(void **state)
{
	target_begin();
	give_order();
	give_verdict(STEP_OK, "");
	t.held = true;
	give_verdict(STEP_OK, "");
	give_order();
	assert_int_equal(effect_of(DO_SEND)->send.message->report.state, LEG_RUNNING);
	give_journaled();
	assert_int_equal(effect_of(DO_SEND)->send.message->report.state, LEG_DONE);
	give_order();
	assert_int_equal(effect_of(DO_SEND)->send.message->report.state, LEG_DONE);
	assert_null(effect_of(DO_JOURNAL));
}

static void an_ended_operation_is_forgotten_after_the_work_in_flight(void **state)
{
	FOR_VARIANTS("journaling running")
	{
		struct engine_progress progress;
		target_begin();
		t.held = is("journaling");
		give_row();
		give_order();
		give_row_deleted();
		t.held = true;
		if (is("journaling"))
			give_journaled();
		else
			give_verdict(STEP_OK, "");
		assert_null(effect_of(DO_RUN));
		assert_true(effect_of(DO_JOURNAL)->journal.drop);
		give_journaled();
		assert_null(execution_by_id(a->engine, &t.row.id));
		assert_false(engine_progress_of(a->engine, 1, &a->now, &progress));
		give_journaled();
		assert_int_equal(a->engine->out.count, 0);
	}
}

static void loaded_records_are_kept_until_the_rows_are_loaded_too(void **state)
{
	target_begin();
	target_reset();
	uint32_t most = a->engine->settings.executing_max;
	for (uint64_t n = 1; n <= most + 1; n++) {
		struct journal_record record = {.id = {OTHER, 1, n}, .number = n};
		assert_int_equal(engine_load_journal(a->engine, &record), n <= most);
	}
	give_row();
	assert_int_equal(a->dropped, 0);
	give((struct engine_input){.kind = ENGINE_START});
	assert_int_equal(a->dropped, most - 1);
}

static void an_idle_record_is_polled_on_its_own_timer(void **state)
{
	target_begin();
	give_order();
	target_restart();
	duration period = next_tick();
	alone_pass(a, SECOND);
	give_row();
	give((struct engine_input){.kind = ENGINE_MEMBER});
	assert_int_equal(next_tick(), period - SECOND);
}

/* ---- progress ---- */

static void an_interrupted_leg_is_reported_as_running_once_its_master_is_known(void **state)
{
	target_begin();
	give_order();
	target_restart();
	struct execution *x = execution_by_id(a->engine, &t.row.id);
	execution_report(a->engine, x);
	assert_null(effect_of(DO_SEND));
	x->master = OTHER;
	execution_report(a->engine, x);
	assert_int_equal(effect_of(DO_SEND)->send.message->report.state, LEG_RUNNING);
}

static void a_record_of_an_unknown_verb_has_no_steps_and_no_age(void **state)
{
	struct engine_progress progress;
	target_begin();
	give_order();
	t.verb.verb = "other";
	target_restart();
	assert_true(engine_progress_of(a->engine, 1, &a->now, &progress));
	assert_int_equal(progress.step_count, 0);
	assert_int_equal(progress.step_age, -1);
}

static void a_rate_needs_a_measurement_and_falls_if_a_copy_starts_over(void **state)
{
	const struct engine_progress *progress = &a->sent.report.progress;
	target_begin();
	give_order();
	give((struct engine_input){.kind = ENGINE_OUTPUT, .output = {a->run, 1000, 9000}});
	give_order();
	assert_int_equal(progress->time_left, -1);
	alone_pass(a, SECOND);
	assert_int_equal(progress->rate, 1000);
	give((struct engine_input){.kind = ENGINE_OUTPUT, .output = {a->run, 10, 9000}});
	alone_pass(a, SECOND);
	assert_true(progress->rate < 1000);
}

static void the_figures_name_the_command_that_is_stuck_longest(void **state)
{
	struct engine_figures figures;
	target_begin();
	for (uint64_t n = 1; n <= 3; n++) {
		t.row.number = t.row.id.sequence = n;
		give_order();
		if (n == 1)
			give_verdict(STEP_FAILED, "");
		alone_pass(a, STEP_TIMEOUT + STUCK_AFTER);
	}
	engine_figures(a->engine, &a->now, &figures);
	assert_int_equal(figures.stuck_run, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_highest_epoch_is_never_forgotten),
	    cmocka_unit_test(a_row_alone_starts_nothing_on_a_target),
	    cmocka_unit_test(an_order_older_than_the_ledger_is_ignored),
	    cmocka_unit_test(an_uncommitted_proposal_does_not_reopen_an_operation),
	    cmocka_unit_test(a_verb_has_no_more_steps_than_the_journal_can_record),
	    cmocka_unit_test(an_order_to_undo_reverts_what_the_earlier_leg_did),
	    cmocka_unit_test(legs_that_differ_only_in_their_end_are_told_apart),
	    cmocka_unit_test(a_leg_stops_once_the_ledger_shows_that_the_master_went_on),
	    cmocka_unit_test(a_new_leg_replaces_an_unfinished_one_only_if_idle_and_superseded),
	    cmocka_unit_test(only_a_restored_journal_lets_a_new_leg_replace_an_unfinished_one),
	    cmocka_unit_test(a_verb_with_a_level_waits_for_the_rows_of_its_order),
	    cmocka_unit_test(only_operations_with_lost_records_end_as_unknown),
	    cmocka_unit_test(a_command_starts_once_and_only_after_its_own_record_is_durable),
	    cmocka_unit_test(the_outcome_is_reported_once_durable_and_then_on_every_order),
	    cmocka_unit_test(an_ended_operation_is_forgotten_after_the_work_in_flight),
	    cmocka_unit_test(loaded_records_are_kept_until_the_rows_are_loaded_too),
	    cmocka_unit_test(an_idle_record_is_polled_on_its_own_timer),
	    cmocka_unit_test(an_interrupted_leg_is_reported_as_running_once_its_master_is_known),
	    cmocka_unit_test(a_record_of_an_unknown_verb_has_no_steps_and_no_age),
	    cmocka_unit_test(a_rate_needs_a_measurement_and_falls_if_a_copy_starts_over),
	    cmocka_unit_test(the_figures_name_the_command_that_is_stuck_longest),
	};
	return cmocka_run_group_tests(tests, NULL, target_teardown);
}

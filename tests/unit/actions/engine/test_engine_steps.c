/* How a target acts on verdicts and cancels, for each property that a step can have (verb.h). */
#include "tests/unit/fixtures/target_engine.h"
#include "tests/unit/fixtures/variants.h"

static void make_resumable(bool resumable)
{
	t.steps[0].probe.build = NULL;
	t.steps[0].resumable = resumable;
}

static void a_resumable_step_runs_again_when_its_verdict_asks_for_it(void **state)
{
	FOR_VARIANTS("again wait not-resumable")
	{
		target_begin();
		make_resumable(!is("not-resumable"));
		give_order();
		give_verdict(is("wait") ? STEP_WAIT : STEP_AGAIN, "");
		assert_only_in("again", runs("first"));
		alone_pass(a, CHECK_AGAIN);
		assert_only_in("again wait", runs("first"));
	}
}

static void a_resumable_step_is_undone_if_it_was_ever_begun(void **state)
{
	FOR_VARIANTS("failed uncertain skipped-later never-begun")
	{
		target_begin();
		make_resumable(true);
		t.check = is("never-begun") ? STEP_FAILED : STEP_OK;
		give_order();
		t.check = STEP_SKIP;
		if (is("skipped-later"))
			give_verdict(STEP_AGAIN, "");
		if (!is("never-begun"))
			give_verdict(is("uncertain") ? STEP_UNCERTAIN : STEP_FAILED, "");
		assert_only_in("failed uncertain skipped-later", runs("undo"));
	}
}

static void a_failed_optional_step_is_undone_only_if_it_may_have_had_an_effect(void **state)
{
	FOR_VARIANTS("failed uncertain")
	{
		target_begin();
		t.steps[0].probe.build = NULL;
		t.steps[0].optional = t.steps[0].repeatable = true;
		give_order();
		give_verdict(is("failed") ? STEP_FAILED : STEP_UNCERTAIN, "");
		assert_true(runs("second"));
		give_verdict(STEP_FAILED, "");
		assert_only_in("uncertain", runs("undo"));
	}
}

static void no_step_runs_before_the_ledger_has_the_data_of_the_request(void **state)
{
	target_begin();
	t.row.blob_size = 9;
	give_order();
	alone_pass(a, CHECK_AGAIN);
	assert_int_equal(t.check_count, 0);
	struct alone_row *blob = &a->rows[ALONE_ROWS_MAX - 1];
	*blob = (struct alone_row){
	    .used = true, .kind = REGISTRY_BLOB, .name_size = OPERATION_NAME_SIZE};
	operation_name(&t.row.id, blob->name);
	give_row();
	alone_pass(a, 0);
	assert_true(runs("first"));
}

static void a_halt_ends_the_leg_without_probe_or_undo(void **state)
{
	target_begin();
	give_order();
	give_verdict(STEP_HALT, "both hosts run it");
	assert_int_equal(a->run_count, 1);
	assert_int_equal(a->sent.report.state, LEG_UNKNOWN);
	assert_string_equal(a->sent.report.text, "both hosts run it");
}

static void a_hook_that_hangs_after_the_point_of_no_return_is_only_reported(void **state)
{
	target_begin();
	t.steps[0].pivot = true;
	give_order();
	a->hooked = true;
	give_verdict(STEP_OK, "");
	give_verdict(STEP_OK, "");
	alone_finish(a, COMMAND_TIMED_OUT, 0, "");
	assert_int_equal(a->sent.report.state, LEG_DONE);
	assert_non_null(strstr(a->sent.report.text, "hooks after"));
}

static void the_result_of_an_unknown_command_is_ignored(void **state)
{
	target_begin();
	give_order();
	a->run++;
	give_verdict(STEP_OK, "");
	assert_int_equal(a->run_count, 1);
}

/* ---- waiting and probing ---- */

static void a_change_wakes_a_waiting_check_but_not_a_waiting_probe(void **state)
{
	for (int probing = 0; probing < 2; probing++) {
		FOR_VARIANTS("member row cancel")
		{
			target_begin();
			t.steps[0].cancellable = false;
			t.check = probing ? STEP_OK : STEP_WAIT;
			give_order();
			for (int i = 0; i < 2 * probing; i++)
				give_verdict(STEP_UNCERTAIN, "");
			assert_int_equal(next_tick(), probing ? PROBE_AGAIN : CHECK_AGAIN);
			t.check = STEP_OK;
			if (is("member"))
				give((struct engine_input){.kind = ENGINE_MEMBER});
			else if (is("row"))
				give_row();
			else
				give_cancel();
			assert_int_equal(a->run == 0, probing);
		}
	}
}

static void an_act_without_effect_is_repeated_only_after_a_restart(void **state)
{
	FOR_VARIANTS("restart uncertain")
	{
		target_begin();
		give_order();
		if (is("restart")) {
			target_restart();
			give_order();
		} else {
			give_verdict(STEP_UNCERTAIN, "");
		}
		uint32_t reports = a->sent_count;
		give_verdict(STEP_ABSENT, "");
		assert_only_in("restart", runs("first"));
		assert_only_in("restart", a->sent_count == reports); /* the step is the same */
		assert_only_in("uncertain", a->sent.report.state == LEG_UNDONE);
	}
}

static void the_probe_decides_whether_an_undo_is_repeated(void **state)
{
	FOR_VARIANTS("restart-there restart-gone failed-there failed-gone")
	{
		target_begin();
		give_undo_order(2);
		if (is("restart-there restart-gone")) {
			target_restart();
			give_order();
		} else {
			give_verdict(STEP_FAILED, "busy");
		}
		assert_true(runs("probe"));
		give_verdict(is("restart-there failed-there") ? STEP_THERE : STEP_ABSENT, "");
		assert_only_in("restart-gone failed-gone", a->sent.report.state == LEG_DONE);
		assert_only_in("restart-there", runs("undo"));
		alone_pass(a, PROBE_AGAIN);
		assert_only_in("restart-there failed-there", runs("undo"));
	}
}

static void probes_that_give_up_pass_on_their_reason(void **state)
{
	FOR_VARIANTS("reason none")
	{
		target_begin();
		give_order();
		target_restart();
		give_order();
		for (int i = 0; i < PROBES_MAX; i++) {
			give_verdict(STEP_UNCERTAIN, is("reason") ? "no LVM" : "");
			alone_pass(a, PROBE_AGAIN);
		}
		assert_only_in("reason", strstr(a->sent.report.text, "was completed: no LVM"));
		assert_only_in("reason", strstr(a->sent.report.text, "was completed:"));
	}
}

/* ---- cancelling ---- */

static void a_cancel_turns_back_unless_it_interrupts_an_optional_resumable_step(void **state)
{
	FOR_VARIANTS("required optional optional-not-begun")
	{
		target_begin();
		make_resumable(true);
		t.steps[0].optional = !is("required");
		t.check = is("optional-not-begun") ? STEP_WAIT : STEP_OK;
		give_order();
		give_cancel();
		if (a->killed != 0)
			alone_finish(a, COMMAND_KILLED, 0, "");
		assert_only_in("required", runs("undo"));
		assert_only_in("optional", runs("second"));
		assert_only_in("optional-not-begun", a->sent.report.state == LEG_UNDONE);
	}
}

static void a_cancel_during_the_journal_write_prevents_a_resumable_act(void **state)
{
	target_begin();
	make_resumable(true);
	t.held = true;
	give_order();
	give_cancel();
	assert_null(effect_of(DO_JOURNAL));
	t.held = false;
	give_journaled();
	assert_true(runs("undo"));
}

static void a_cancel_after_the_point_of_no_return_is_ignored(void **state)
{
	target_begin();
	t.steps[0].pivot = t.steps[1].cancellable = true;
	give_order();
	give_cancel();
	give_verdict(STEP_OK, "");
	assert_true(runs("second"));
}

static void a_repeated_cancel_does_not_shorten_a_pause(void **state)
{
	target_begin();
	t.steps[0].cancellable = false;
	t.check = STEP_WAIT;
	give_order();
	give_cancel();
	t.check_count = 0;
	give_order();
	assert_int_equal(t.check_count, 0);
}

static void a_command_is_killed_once_and_only_while_it_runs(void **state)
{
	FOR_VARIANTS("running exited")
	{
		target_begin();
		t.steps[1].cancellable = true;
		give_row();
		give_order();
		t.held = true;
		if (is("exited"))
			give_verdict(STEP_OK, "");
		give_cancel();
		assert_only_in("running", effect_of(DO_KILL));
		give_row_deleted();
		assert_null(effect_of(DO_KILL));
	}
}

/* ---- commands ---- */

static bool build(const struct step_context *context, struct command_line *out,
                  struct step_why *why)
{
	out->program = is("undo-without-words");
	out->overflow = is("refused-and-too-long");
	verdict_why(why, STEP_FAILED, "no such disk");
	return !is("refused refused-and-too-long");
}

static void only_an_empty_undo_is_left_out(void **state)
{
	FOR_VARIANTS("empty-undo undo-without-words empty-act")
	{
		target_begin();
		t.steps[0].act.build = t.steps[0].undo.build = build;
		if (is("empty-act"))
			give_order();
		else
			give_undo_order(2);
		assert_only_in("empty-undo", a->run_count == 0);
		assert_false(runs("second"));
	}
}

static void a_step_without_undo_is_left_behind_if_it_has_an_act(void **state)
{
	FOR_VARIANTS("act check-only")
	{
		target_begin();
		t.steps[0].undo.build = NULL;
		t.steps[0].act.build = is("act") ? build : NULL;
		give_undo_order(2);
		assert_string_equal(a->sent.report.text, is("act") ? "not undone: first step" : "");
	}
}

static void a_command_that_cannot_be_built_keeps_its_reason(void **state)
{
	FOR_VARIANTS("refused refused-and-too-long")
	{
		target_begin();
		t.steps[0].act.build = build;
		give_order();
		assert_string_equal(a->sent.report.text, "first step: no such disk");
	}
}

static const char *failure_text(enum command_end end, const char *err)
{
	target_begin();
	t.steps[0].act.judge = NULL;
	give_order();
	alone_finish(a, end, 9, err);
	if (runs("probe"))
		give_verdict(STEP_ABSENT, "");
	return a->sent.report.text + strlen("first step: ");
}

static void a_failure_quotes_the_end_of_stderr_if_there_is_any(void **state)
{
	char err[2 * OPERATION_TEXT_MAX];
	assert_string_equal(failure_text(COMMAND_EXITED, " \n"), "exit 9");
	assert_string_equal(failure_text(COMMAND_SIGNALED, ""), "killed by signal 9");
	assert_string_equal(failure_text(COMMAND_SIGNALED, "oom\n"), "killed by signal 9: oom");
	assert_string_equal(failure_text(COMMAND_NOT_STARTED, ""),
	                    "the command could not be started");
	assert_string_equal(failure_text(COMMAND_LOST, ""), "its result was lost");
	say(err, sizeof err, "%*s", (int)sizeof err - 1, "disk full");
	assert_non_null(strstr(failure_text(COMMAND_EXITED, err), "disk full"));
}

static void a_hook_after_the_last_step_cannot_undo_the_operation(void **state)
{
	FOR_VARIANTS("hangs lost")
	{
		target_begin();
		give_order();
		a->hooked = true;
		give_verdict(STEP_OK, "");
		give_verdict(STEP_OK, "");
		alone_finish(a, is("lost") ? COMMAND_LOST : COMMAND_TIMED_OUT, 0, "");
		assert_int_equal(a->sent.report.state, LEG_DONE);
		assert_non_null(strstr(a->sent.report.text, "hooks after"));
	}
}

static enum silence_action keep_waiting(const struct step_context *context, node_id node,
                                        struct step_why *why)
{
	return SILENCE_WAIT;
}

static void a_leg_that_is_stopped_during_the_journal_write_starts_no_command(void **state)
{
	FOR_VARIANTS("wanted cancelled superseded")
	{
		target_begin();
		make_resumable(false);
		t.verb.silence = keep_waiting;
		t.held = true;
		give_order();
		if (is("cancelled"))
			give_cancel();
		t.row.step = is("superseded") ? 2 : 0;
		t.version++;
		give_row();
		t.held = false;
		give_journaled();
		assert_only_in("wanted", a->run_count > 0);
		assert_only_in("cancelled", a->sent.report.state == LEG_UNDONE);
		assert_only_in("superseded", a->sent.report.state == LEG_UNKNOWN);
	}
}

static void a_cancel_after_a_crash_undoes_the_interrupted_attempt(void **state)
{
	target_begin();
	make_resumable(false);
	t.steps[0].repeatable = true;
	give_order();
	target_restart();
	give_cancel();
	assert_true(runs("undo"));
}

static void three_crashes_undo_a_step_unless_its_probe_finds_nothing(void **state)
{
	FOR_VARIANTS("repeatable probed")
	{
		target_begin();
		if (is("repeatable"))
			t.steps[0].probe.build = NULL;
		t.steps[0].repeatable = is("repeatable");
		give_order();
		for (int i = 0; i < ATTEMPTS_MAX; i++) {
			target_restart();
			give_order();
			if (is("probed"))
				give_verdict(STEP_ABSENT, "");
		}
		assert_only_in("repeatable", runs("undo"));
		assert_only_in("probed", a->sent.report.state == LEG_UNDONE);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_resumable_step_runs_again_when_its_verdict_asks_for_it),
	    cmocka_unit_test(a_resumable_step_is_undone_if_it_was_ever_begun),
	    cmocka_unit_test(a_failed_optional_step_is_undone_only_if_it_may_have_had_an_effect),
	    cmocka_unit_test(no_step_runs_before_the_ledger_has_the_data_of_the_request),
	    cmocka_unit_test(a_halt_ends_the_leg_without_probe_or_undo),
	    cmocka_unit_test(a_hook_that_hangs_after_the_point_of_no_return_is_only_reported),
	    cmocka_unit_test(the_result_of_an_unknown_command_is_ignored),
	    cmocka_unit_test(a_change_wakes_a_waiting_check_but_not_a_waiting_probe),
	    cmocka_unit_test(an_act_without_effect_is_repeated_only_after_a_restart),
	    cmocka_unit_test(the_probe_decides_whether_an_undo_is_repeated),
	    cmocka_unit_test(probes_that_give_up_pass_on_their_reason),
	    cmocka_unit_test(a_cancel_turns_back_unless_it_interrupts_an_optional_resumable_step),
	    cmocka_unit_test(a_cancel_during_the_journal_write_prevents_a_resumable_act),
	    cmocka_unit_test(a_cancel_after_the_point_of_no_return_is_ignored),
	    cmocka_unit_test(a_repeated_cancel_does_not_shorten_a_pause),
	    cmocka_unit_test(a_command_is_killed_once_and_only_while_it_runs),
	    cmocka_unit_test(only_an_empty_undo_is_left_out),
	    cmocka_unit_test(a_step_without_undo_is_left_behind_if_it_has_an_act),
	    cmocka_unit_test(a_command_that_cannot_be_built_keeps_its_reason),
	    cmocka_unit_test(a_failure_quotes_the_end_of_stderr_if_there_is_any),
	    cmocka_unit_test(a_hook_after_the_last_step_cannot_undo_the_operation),
	    cmocka_unit_test(a_leg_that_is_stopped_during_the_journal_write_starts_no_command),
	    cmocka_unit_test(a_cancel_after_a_crash_undoes_the_interrupted_attempt),
	    cmocka_unit_test(three_crashes_undo_a_step_unless_its_probe_finds_nothing),
	};
	return cmocka_run_group_tests(tests, NULL, target_teardown);
}

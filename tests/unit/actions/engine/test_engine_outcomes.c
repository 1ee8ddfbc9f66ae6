/* How the master turns the reports of legs into the next leg or an outcome. */
#include "tests/unit/fixtures/alone_master.h"
#include "tests/unit/fixtures/variants.h"

#define COMMITTED MEMO_COMMITTED "=1\n"

static const struct audit_row *outcome(void)
{
	return alone_audit(a, 1);
}

static const struct operation_row *dispatched(void)
{
	return &a->sent.dispatch.operation;
}

static void run_to_last_leg(void)
{
	ask(make("web"));
	report(LEG_DONE, "", "");
	report(LEG_DONE, "", "");
	assert_int_equal(dispatched()->step, LAST_LEG);
}

static void a_leg_is_a_run_of_steps_with_one_target(void **state)
{
	static const struct {
		uint32_t targets, step;
		struct leg leg;
	} cases[] = {
	    {3, 0, {0, 2, 0, false}}, {3, 2, {2, 3, 1, false}}, {3, 3, {3, 5, 2, false}},
	    {3, 3, {2, 3, 1, true}},  {2, 2, {2, 5, 1, false}}, {1, 0, {0, 5, 0, false}},
	};
	begin();
	struct operation_row row = {0};
	assert_true(leg_of(&make_verb, &row).where < OPERATION_TARGETS_MAX);
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		row.target_count = cases[i].targets;
		row.step = cases[i].step;
		row.undoing = cases[i].leg.undoing;
		struct leg leg = leg_of(&make_verb, &row);
		assert_int_equal(leg.from, cases[i].leg.from);
		assert_int_equal(leg.to, cases[i].leg.to);
		assert_int_equal(leg.where, cases[i].leg.where);
	}
}

static void a_verb_with_a_level_keeps_the_remarks_of_all_legs(void **state)
{
	FOR_VARIANTS("level plain")
	{
		begin();
		make_verb.level = is("level");
		ask(make("web"));
		report(LEG_DONE, "", "one");
		assert_only_in("level", dispatched()->text[0]);
		report(LEG_DONE, "", "two");
		report(LEG_DONE, COMMITTED, "three");
		assert_int_equal(outcome()->state, OPERATION_DONE);
		assert_string_equal(outcome()->text, is("level") ? "one; two; three" : "three");
	}
}

static void a_cancel_turns_back_only_before_the_point_of_no_return(void **state)
{
	FOR_VARIANTS("before after")
	{
		begin();
		make_verb.level = 1;
		ask(make("web"));
		ask(about(ASK_CANCEL, 1));
		report(LEG_DONE, is("after") ? COMMITTED : "", "");
		assert_only_in("before", dispatched()->undoing);
		for (int legs = is("after") ? 2 : 1; legs > 0; legs--)
			report(LEG_DONE, dispatched()->memo, "");
		assert_int_equal(outcome()->state, is("after") ? OPERATION_DONE : OPERATION_UNDONE);
		assert_non_null(strstr(outcome()->text, "cancelled by anna"));
		assert_only_in("after", strstr(outcome()->text, "too late to stop"));
	}
}

static void the_last_leg_can_end_despite_a_cancel(void **state)
{
	FOR_VARIANTS("done failed")
	{
		begin();
		run_to_last_leg();
		ask(about(ASK_CANCEL, 1));
		report(is("done") ? LEG_DONE : LEG_FAILED, is("done") ? "" : COMMITTED, "");
		assert_int_equal(outcome()->state, is("done") ? OPERATION_DONE : OPERATION_FAILED);
		assert_only_in("done", outcome()->text[0] == '\0');
		assert_only_in("failed", strstr(outcome()->text, "cancelled by anna"));
	}
}

static void a_failure_undoes_the_earlier_legs_that_changed_something(void **state)
{
	FOR_VARIANTS("plain level harmless check-only left-behind")
	{
		begin();
		make_verb.level = is("level");
		make_steps[1].harmless = is("harmless");
		if (is("check-only"))
			make_steps[1].act.build = NULL;
		run_to_last_leg();
		report(is("left-behind") ? LEG_FAILED : LEG_UNDONE, "found=1\n", "no space");
		assert_true(dispatched()->undoing);
		assert_only_in("level", strstr(dispatched()->memo, "found=1"));
		assert_only_in("plain level left-behind", a->sent.dispatch.from == SECOND_LEG);
		if (a->sent.dispatch.from == SECOND_LEG)
			report(LEG_DONE, "", "");
		assert_int_equal(a->sent.dispatch.from, FIRST_LEG);
		report(LEG_DONE, "", "");
		assert_int_equal(outcome()->state,
		                 is("left-behind") ? OPERATION_FAILED : OPERATION_UNDONE);
		assert_string_equal(outcome()->text, "no space");
	}
}

static void an_undo_may_outlast_the_deadline(void **state)
{
	begin();
	run_to_last_leg();
	report(LEG_UNDONE, "", "");
	step_time(200 * SECOND);
	assert_int_equal(effects(DO_PROPOSE), 0);
	assert_int_equal(next_tick(), RESEND);
}

/* Adds one volume per transaction, up to two. */
static bool add_volumes(const struct step_context *context, struct verb_changes *out,
                        struct step_why *why)
{
	out->more = alone_count(a, REGISTRY_VOLUME) == 0;
	out->list[out->count++] = (struct registry_change){
	    .row = {.kind = REGISTRY_VOLUME, .name = text_bytes(out->more ? "one" : "two")},
	    .expected = REGISTRY_ANY};
	return true;
}

static bool refuse_leg(const struct step_context *context, struct verb_changes *out,
                       struct step_why *why)
{
	add_volumes(context, out, why);
	verdict_why(why, STEP_FAILED, "in use");
	return false;
}

static void the_rows_of_a_leg_are_committed_before_it_is_dispatched(void **state)
{
	FOR_VARIANTS("first next undo cancelled")
	{
		begin();
		if (!is("first")) {
			ask(make("web"));
			report(LEG_DONE, "", "");
		}
		make_verb.leg_rows = add_volumes;
		if (is("cancelled"))
			ask(about(ASK_CANCEL, 1));
		if (is("first"))
			ask(make("web"));
		else
			report(is("undo") ? LEG_UNDONE : LEG_DONE, "", "");
		/* After a cancel the same target goes back, so no other leg begins. */
		assert_int_equal(alone_count(a, REGISTRY_VOLUME), is("cancelled") ? 0 : 2);
		assert_int_equal(a->sent.dispatch.version, a->index);
		assert_only_in("undo cancelled", dispatched()->undoing);
	}
}

static void a_leg_that_the_rows_forbid_does_not_begin(void **state)
{
	FOR_VARIANTS("first next committed undo")
	{
		begin();
		if (!is("first")) {
			ask(make("web"));
			report(LEG_DONE, "", "");
		}
		make_verb.leg_rows = refuse_leg;
		if (is("first"))
			ask(make("web"));
		else
			report(is("undo") ? LEG_UNDONE : LEG_DONE, is("committed") ? COMMITTED : "",
			       "");
		assert_only_in("first", outcome()->state == OPERATION_UNDONE);
		assert_only_in("committed undo", outcome()->state == OPERATION_FAILED);
		assert_only_in("next", dispatched()->undoing);
		assert_string_equal(is("next") ? dispatched()->text : outcome()->text, "in use");
		assert_int_equal(alone_count(a, REGISTRY_VOLUME), 0);
	}
}

static bool saw_memo;

static bool final_rows(const struct step_context *context, enum operation_state state,
                       struct verb_changes *out, struct step_why *why)
{
	saw_memo = strstr(context->memo, "found=1");
	return is("refused refused-harmless") ? refuse_leg(context, out, why)
	                                      : add_volumes(context, out, why);
}

static void the_rows_of_a_verb_change_with_the_outcome(void **state)
{
	FOR_VARIANTS("done unknown unknown-level refused refused-harmless")
	{
		begin();
		make_verb.rows = final_rows;
		make_verb.level = is("unknown-level");
		for (int i = 0; i < 3; i++)
			make_steps[i].harmless = is("refused-harmless");
		run_to_last_leg();
		report(is("unknown unknown-level") ? LEG_UNKNOWN : LEG_DONE, "found=1\n", "");
		assert_only_in("unknown", !saw_memo);
		assert_only_in("done", outcome()->state == OPERATION_DONE);
		assert_only_in("refused-harmless", outcome()->state == OPERATION_UNDONE);
		assert_only_in("unknown unknown-level refused",
		               outcome()->state == OPERATION_UNKNOWN);
		assert_int_equal(alone_count(a, REGISTRY_VOLUME),
		                 is("refused refused-harmless") ? 0 : 2);
	}
}

static void an_outcome_has_an_end_time_even_if_the_clock_is_unset(void **state)
{
	FOR_VARIANTS("set unset")
	{
		begin();
		run_to_last_leg();
		a->now.wall *= is("set");
		report(LEG_DONE, "", "");
		assert_int_not_equal(outcome()->ended_wall, 0);
		assert_only_in("set", outcome()->ended_wall == a->now.wall);
	}
}

static enum silence_action on_silence;

static enum silence_action silence(const struct step_context *context, node_id node,
                                   struct step_why *why)
{
	verdict_why(why, STEP_FAILED, "n2 is off");
	return on_silence;
}

static void a_verb_may_decide_for_a_silent_target(void **state)
{
	FOR_VARIANTS("wait skip fail undo withdrawn")
	{
		begin();
		make_verb.level = 1;
		ask(make("web"));
		make_verb.silence = silence;
		on_silence = is("wait")   ? SILENCE_WAIT
		             : is("fail") ? SILENCE_FAIL
		             : is("undo") ? SILENCE_UNDO
		                          : SILENCE_SKIP;
		step_time(RESEND - 1);
		assert_int_equal(effects(DO_PROPOSE), 0);
		if (is("withdrawn")) {
			step_time(1);
			step_proposed(last_proposal(), PROPOSAL_REFUSED, "");
			on_silence = SILENCE_WAIT;
		}
		alone_pass(a, PROPOSE_AGAIN);
		assert_only_in("wait withdrawn", a->sent_count > 1);
		assert_int_equal(dispatched()->step, FIRST_LEG);
		assert_only_in("skip", outcome()->state == OPERATION_DONE);
		assert_only_in("fail", outcome()->state == OPERATION_FAILED);
		assert_only_in("undo", outcome()->state == OPERATION_UNDONE);
		assert_string_equal(outcome()->text, is("skip fail undo") ? "n2 is off" : "");
	}
}

static bool pool_is_short;

static bool lacks_space(const struct step_context *context, struct step_why *why)
{
	verdict_cause(why, STEP_FAILED, CAUSE_NO_SPACE, "no space");
	return pool_is_short;
}

static void an_earlier_step_may_cancel_the_operation(void **state)
{
	FOR_VARIANTS("short enough not-earlier uncancellable committed undoing")
	{
		begin();
		make_steps[is("not-earlier") ? 2 : 1].must_cancel = lacks_space;
		make_steps[2].cancellable = !is("uncancellable");
		pool_is_short = false;
		run_to_last_leg();
		struct engine_message m = reply(LEG_RUNNING, is("committed") ? COMMITTED : "", "");
		m.report.progress.step = LAST_LEG;
		m.report.progress.undoing = is("undoing");
		step_message(m);
		pool_is_short = !is("enough");
		alone_pass(a, 2 * SECOND);
		assert_only_in("short", dispatched()->state == OPERATION_CANCELLING);
		assert_string_equal(dispatched()->text, is("short") ? "no space" : "");
		m.report.cause = CAUSE_IN_USE; /* A user's cancel does not record it. */
		step_message(m);
		ask(about(ASK_CANCEL, 1));
		assert_int_equal(dispatched()->cause, is("short") ? CAUSE_NO_SPACE : CAUSE_OTHER);
	}
}

static bool safe;

static bool may_abandon(const struct operation_row *row, struct step_why *why)
{
	verdict_why(why, STEP_FAILED, "not safe");
	return safe;
}

static void a_verb_may_refuse_to_be_abandoned(void **state)
{
	FOR_VARIANTS("safe unsafe cancel")
	{
		begin();
		make_verb.may_abandon = may_abandon;
		safe = is("safe");
		ask(make("web"));
		const struct engine_answer *answer =
		    ask(about(is("cancel") ? ASK_CANCEL : ASK_ABANDON, 1));
		assert_only_in("unsafe", answer->result == ENGINE_REFUSED);
		assert_only_in("safe", outcome()->state == OPERATION_UNKNOWN);
	}
}

static void requests_to_stop_are_kept_until_they_can_be_committed(void **state)
{
	FOR_VARIANTS("abandon-wait abandon-cancel abandon-unsafe cancel-abandon-unsafe")
	{
		begin();
		make_verb.may_abandon = may_abandon;
		safe = true;
		ask(make("web"));
		occupy_proposals(true);
		if (is("cancel-abandon-unsafe"))
			ask(about(ASK_CANCEL, 1));
		ask(about(ASK_ABANDON, 1));
		struct engine_request next = about(is("abandon-cancel") ? ASK_CANCEL : ASK_WAIT, 1);
		say(next.who, sizeof next.who, "bert");
		ask(next);
		safe = is("abandon-wait abandon-cancel");
		occupy_proposals(false);
		alone_pass(a, 0);
		assert_only_in("abandon-wait abandon-cancel",
		               outcome()->state == OPERATION_UNKNOWN);
		assert_only_in("cancel-abandon-unsafe",
		               dispatched()->state == OPERATION_CANCELLING);
		if (is("abandon-wait"))
			assert_non_null(strstr(outcome()->text, "abandoned by anna"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_leg_is_a_run_of_steps_with_one_target),
	    cmocka_unit_test(a_verb_with_a_level_keeps_the_remarks_of_all_legs),
	    cmocka_unit_test(a_cancel_turns_back_only_before_the_point_of_no_return),
	    cmocka_unit_test(the_last_leg_can_end_despite_a_cancel),
	    cmocka_unit_test(a_failure_undoes_the_earlier_legs_that_changed_something),
	    cmocka_unit_test(an_undo_may_outlast_the_deadline),
	    cmocka_unit_test(the_rows_of_a_leg_are_committed_before_it_is_dispatched),
	    cmocka_unit_test(a_leg_that_the_rows_forbid_does_not_begin),
	    cmocka_unit_test(the_rows_of_a_verb_change_with_the_outcome),
	    cmocka_unit_test(an_outcome_has_an_end_time_even_if_the_clock_is_unset),
	    cmocka_unit_test(a_verb_may_decide_for_a_silent_target),
	    cmocka_unit_test(an_earlier_step_may_cancel_the_operation),
	    cmocka_unit_test(a_verb_may_refuse_to_be_abandoned),
	    cmocka_unit_test(requests_to_stop_are_kept_until_they_can_be_committed),
	};
	return cmocka_run_group_tests(tests, NULL, tear_down);
}

/* The engine's orders, reports, steps and requests, with each thing that can be wrong with them. */
#include <ctype.h>

#include "actions/engine/engine_inside.h"
#include "tests/unit/fixtures/alone_engine.h"
#include "tests/unit/fixtures/variants.h"

static struct alone lone;
static struct alone *const a = &lone;
static struct verb_step steps[2]; /* a copy of those of `thing make`, for tests to alter */
static struct verb verb;

static void begin(void)
{
	static const struct verb *list[2];
	static const struct verb_table table = {list, 2};
	alone_end(a);
	alone_begin(a);
	verb = *alone_verbs.list[0];
	memcpy(steps, verb.steps, sizeof steps);
	verb.steps = steps;
	list[0] = &verb;
	list[1] = alone_verbs.list[1];
	a->engine->settings.verbs = &table;
}

static const struct engine_answer *ask(struct engine_request request)
{
	return alone_ask(a, &request);
}

static const struct engine_answer *ask_about(enum engine_ask what, uint64_t number)
{
	struct engine_request request = alone_request(a, what);
	request.number = number;
	return ask(request);
}

static void hear(node_id from, const struct engine_message *m)
{
	alone_give(a, &(struct engine_input){.kind = ENGINE_MESSAGE, .message = {from, m}});
}

static bool runs(const char *word)
{
	return a->run != 0 && strcmp(a->command.words[0], word) == 0;
}

static enum operation_state outcome(void)
{
	return alone_audit(a, 1)->state;
}

static void succeed(void)
{
	alone_finish(a, COMMAND_EXITED, 0, "");
}

/* The state that a new daemon loads from the journal, with the altered verb kept. */
static void lose_command_in_restart(void)
{
	a->run = 0;
	a->engine->executions[0].state = EXECUTION_RESTING;
	a->engine->executions[0].recover = true;
	alone_pass(a, SECOND);
}

/* ---- orders and reports ---- */

static struct engine_message order(uint64_t number)
{
	return (struct engine_message){.kind = ENGINE_MESSAGE_DISPATCH,
	                               .epoch = 2,
	                               .dispatch = {.to = 4,
	                                            .version = 5,
	                                            .operation = {.id = {OTHER, 1, number},
	                                                          .number = number,
	                                                          .noun = "thing",
	                                                          .verb = "make",
	                                                          .target_count = 1,
	                                                          .targets = {SELF},
	                                                          .state = OPERATION_RUNNING}}};
}

static void an_order_is_executed(void **state)
{
	FOR_VARIANTS("right not-started old-epoch ended other-noun other-verb other-from other-to "
	             "other-target no-target "
	             "beyond-end at-end nothing-to-undo unknown-revision unknown-variant")
	{
		begin();
		struct engine_message m = order(1);
		struct operation_row *row = &m.dispatch.operation;
		a->engine->started = !is("not-started");
		a->index = is("ended") ? 5 : 4;
		m.epoch = is("old-epoch") ? 0 : 2;
		row->noun[0] = is("other-noun") ? 'x' : 't';
		row->verb[0] = is("other-verb") ? 'x' : 'm';
		row->targets[0] += is("other-target");
		row->target_count = !is("no-target");
		row->step = is("beyond-end") ? 5 : is("at-end") ? 4 : 0;
		row->undoing = is("nothing-to-undo");
		m.dispatch.from = row->step + is("other-from");
		m.dispatch.to = is("beyond-end other-to") ? 5 : row->undoing ? 0 : 4;
		if (is("unknown-revision unknown-variant"))
			memo_set(row->memo, is("unknown-variant") ? "variant" : MEMO_REVISED, "5");
		hear(OTHER, &m);
		assert_only_in("right", a->engine->executions[0].used);
		assert_only_in("not-started", a->sent_count == 0);
		assert_only_in("not-started old-epoch", a->engine->epoch_heard == 1);
	}
}

static void a_busy_node_lets_further_orders_wait(void **state)
{
	FOR_VARIANTS("same cancel outdated-cancel other-leg backwards full")
	{
		begin();
		struct engine_message m;
		for (uint64_t number = 4; number > 0; number--) {
			m = order(number);
			hear(OTHER, &m);
		}
		m = order(is("full") ? 5 : 1);
		m.dispatch.version -= is("outdated-cancel");
		m.dispatch.from = is("other-leg");
		m.dispatch.operation.undoing = is("backwards");
		m.dispatch.operation.step = is("backwards") ? 4 : m.dispatch.from;
		m.dispatch.operation.state =
		    is("cancel outdated-cancel") ? OPERATION_CANCELLING : OPERATION_RUNNING;
		hear(OTHER, &m);
		assert_int_equal(a->run_count, 4);
		assert_only_in("cancel", a->killed == a->run);
		assert_only_in("other-leg backwards full", a->sent.report.state == LEG_WAITING);
	}
}

static void a_record_is_kept_until_the_ledger_shows_the_end(void **state)
{
	begin();
	struct engine_message m = order(1);
	hear(OTHER, &m);
	succeed();
	succeed();
	alone_pass(a, 20 * SECOND);
	assert_int_equal(a->dropped, 0);
	a->index = 5;
	a->journal_fails = true;
	alone_pass(a, 20 * SECOND);
	a->journal_fails = false;
	alone_pass(a, JOURNAL_AGAIN);
	assert_int_equal(a->dropped, 2);
	assert_false(a->engine->executions[0].used);
}

static void a_report_ends_the_operation(void **state)
{
	FOR_VARIANTS(
	    "right other-sender other-operation other-from other-to backwards refused waiting")
	{
		begin();
		ask(alone_make(a, "web", true));
		struct engine_message m = {.kind = ENGINE_MESSAGE_REPORT,
		                           .report = {.id = {OTHER, 1, 1U + is("other-operation")},
		                                      .from = is("other-from"),
		                                      .to = 4U - is("other-to"),
		                                      .undoing = is("backwards"),
		                                      .state = is("refused")   ? LEG_NONE
		                                               : is("waiting") ? LEG_WAITING
		                                                               : LEG_DONE,
		                                      .text = "not now"}};
		hear(is("other-sender") ? SELF : OTHER, &m);
		assert_only_in("right", outcome() == OPERATION_DONE);
		assert_only_in("refused waiting", strcmp(a->progress.waits, "not now") == 0);
		assert_only_in("right refused waiting",
		               !strstr(a->progress.waits, "to report its progress"));
	}
}

/* ---- steps ---- */

static void a_step_with_an_unknown_result_is_handled_as_it_allows(void **state)
{
	FOR_VARIANTS("plain probed repeatable harmless optional resumable not-started")
	{
		begin();
		steps[0].probe.build = is("probed") ? steps[0].probe.build : NULL;
		steps[0].repeatable = is("repeatable harmless optional");
		steps[0].harmless = is("harmless");
		steps[0].optional = is("optional");
		steps[0].resumable = is("resumable");
		ask(alone_make(a, "web", false));
		alone_finish(a, is("not-started") ? COMMAND_NOT_STARTED : COMMAND_LOST, 0, "why\n");
		assert_false(runs("first"));
		alone_pass(a, CHECK_AGAIN);
		assert_only_in("probed", runs("probe"));
		assert_only_in("repeatable", runs("undo"));
		assert_only_in("optional", runs("second"));
		assert_only_in("resumable", runs("first"));
		assert_only_in("plain", outcome() == OPERATION_UNKNOWN);
		assert_only_in("harmless not-started", outcome() == OPERATION_UNDONE);
		assert_only_in("plain", strstr(alone_audit(a, 1)->text,
		                               "was completed: its result was lost: why"));
		assert_only_in("not-started",
		               strstr(alone_audit(a, 1)->text, "could not be started: why"));
	}
}

static void restarts_repeat_a_step_or_its_undo_as_it_allows(void **state)
{
	for (int undoing = 0; undoing < 2; undoing++) {
		FOR_VARIANTS("plain repeatable resumable")
		{
			begin();
			steps[0].probe.build = NULL;
			steps[0].repeatable = is("repeatable");
			steps[0].resumable = is("resumable");
			ask(alone_make(a, "web", false));
			if (undoing) {
				succeed();
				alone_finish(a, COMMAND_EXITED, 1, "");
			}
			int attempts = 0;
			for (; attempts < 9 && runs(undoing ? "undo" : "first"); attempts++)
				lose_command_in_restart();
			assert_int_equal(attempts, is("plain")        ? 1
			                           : is("repeatable") ? ATTEMPTS_MAX
			                                              : 9);
			assert_only_in(undoing ? "plain repeatable" : "",
			               outcome() == OPERATION_FAILED);
		}
	}
}

static enum step_verdict check(const struct step_context *context, struct step_why *why)
{
	return is("skipped")               ? STEP_SKIP
	       : is("waits waits-briefly") ? verdict_why(why, STEP_WAIT, "not yet")
	                                   : STEP_OK;
}

static void a_failure_undoes_what_had_an_effect(void **state)
{
	FOR_VARIANTS("plain skipped harmless check-only no-undo pivot")
	{
		begin();
		steps[0].check = check;
		steps[0].harmless = is("harmless");
		steps[0].pivot = is("pivot");
		steps[0].act.build = is("check-only") ? NULL : steps[0].act.build;
		steps[0].undo.build = is("no-undo") ? NULL : steps[0].undo.build;
		ask(alone_make(a, "web", false));
		if (runs("first"))
			succeed();
		alone_finish(a, COMMAND_EXITED, 1, "");
		assert_only_in("plain", runs("undo"));
		assert_only_in("skipped harmless check-only", outcome() == OPERATION_UNDONE);
		assert_only_in("no-undo pivot", outcome() == OPERATION_FAILED);
	}
}

static void a_check_waits_no_longer_than_its_timeout(void **state)
{
	FOR_VARIANTS("waits waits-briefly")
	{
		begin();
		steps[0].check = check;
		steps[0].timeout = is("waits-briefly") * 5 * SECOND;
		ask(alone_make(a, "web", false));
		duration waited = 0;
		for (; outcome() != OPERATION_UNDONE && waited < 90 * SECOND; waited += SECOND)
			alone_pass(a, SECOND);
		assert_int_equal(waited, is("waits") ? STEP_TIMEOUT : 5 * SECOND);
	}
}

static bool build(const struct step_context *context, struct command_line *out,
                  struct step_why *why)
{
	for (int i = 0; i < (is("too-long") ? COMMAND_WORDS_MAX + 1 : 1); i++)
		command_word(out, "x");
	out->timeout = is("own-limits") * 7 * SECOND;
	out->output_limit = is("own-limits");
	return !is("unbuilt");
}

static void a_command_runs_only_whole_and_with_limits(void **state)
{
	FOR_VARIANTS("plain own-limits step-timeout too-long unbuilt")
	{
		begin();
		steps[0].act.build = build;
		steps[0].timeout = is("step-timeout") * 7 * SECOND;
		ask(alone_make(a, "web", false));
		assert_only_in("too-long unbuilt", outcome() == OPERATION_UNDONE);
		assert_only_in("too-long", strstr(alone_audit(a, 1)->text, "too long"));
		assert_only_in("plain", a->command.timeout == STEP_TIMEOUT);
		assert_only_in("own-limits step-timeout", a->command.timeout == 7 * SECOND);
		assert_only_in("plain step-timeout", a->command.output_limit == OUTPUT_LIMIT);
	}
}

static void cancelling_kills_only_a_cancellable_act(void **state)
{
	FOR_VARIANTS("right not-cancellable probing after-pivot only-waiting")
	{
		begin();
		steps[0].cancellable = !is("not-cancellable");
		steps[0].pivot = steps[1].cancellable = is("after-pivot");
		ask(alone_make(a, "web", false));
		if (is("probing after-pivot"))
			alone_finish(a, COMMAND_EXITED, is("probing"), "");
		assert_only_in("only-waiting",
		               ask_about(is("only-waiting") ? ASK_WAIT : ASK_CANCEL, 1) == NULL);
		assert_only_in("right", a->killed != 0);
	}
}

static void nothing_follows_the_command_of_an_abandoned_operation(void **state)
{
	for (int code = 0; code < 2; code++) {
		begin();
		ask(alone_make(a, "web", false));
		assert_non_null(strstr(ask_about(ASK_ABANDON, 1)->text, "abandoned by anna"));
		alone_finish(a, COMMAND_EXITED, code, "");
		assert_int_equal(a->run_count, 1);
		assert_int_equal(a->dropped, 1);
	}
}

static void probes_give_up_after_a_while(void **state)
{
	FOR_VARIANTS("forward backward")
	{
		begin();
		ask(alone_make(a, "web", false));
		if (is("backward"))
			succeed();
		int probes = 0;
		while (a->run != 0 && probes < 99) {
			probes += runs("probe");
			alone_finish(a, COMMAND_EXITED, 1, "no");
			alone_pass(a, PROBE_AGAIN);
		}
		assert_int_equal(probes, PROBES_MAX);
		assert_int_equal(outcome(), is("forward") ? OPERATION_UNKNOWN : OPERATION_FAILED);
		assert_only_in("forward", strstr(alone_audit(a, 1)->text, "exit 1: no"));
	}
}

/* ---- what users see ---- */

static void tell_bytes(uint64_t run, uint64_t done)
{
	alone_give(a, &(struct engine_input){.kind = ENGINE_OUTPUT, .output = {run, done, 9000}});
	alone_pass(a, SECOND);
}

static void progress_has_the_step_the_rate_and_a_stuck_command(void **state)
{
	struct engine_progress p;
	struct engine_figures figures;
	begin();
	ask(alone_make(a, "web", false));
	ask(alone_make(a, "db", true));
	tell_bytes(a->run, 1000);
	assert_true(engine_progress_of(a->engine, 1, &a->now, &p));
	assert_string_equal(p.phase, "first step");
	assert_true(p.rate == 1000 && p.time_left == 8 * SECOND && p.step_age == SECOND &&
	            !p.undoing && p.waits[0] == '\0');
	tell_bytes(a->run, 10000);
	tell_bytes(a->run + 1, 5);
	assert_true(engine_progress_of(a->engine, 1, &a->now, &p) && p.rate == 3000 &&
	            p.time_left == -1);
	assert_true(engine_progress_of(a->engine, 2, &a->now, &p) && p.rate == 0);
	assert_false(engine_progress_of(a->engine, 3, &a->now, &p));
	alone_pass(a, STEP_TIMEOUT);
	engine_figures(a->engine, &a->now, &figures);
	assert_true(figures.running == 2 && figures.stuck_run == 0);
	alone_pass(a, STUCK_AFTER);
	engine_figures(a->engine, &a->now, &figures);
	assert_int_equal(figures.stuck_run, a->run);
	assert_true(engine_progress_of(a->engine, 1, &a->now, &p) &&
	            strstr(p.waits, "has not exited"));
	succeed();
	alone_finish(a, COMMAND_EXITED, 1, "");
	assert_true(engine_progress_of(a->engine, 1, &a->now, &p) && p.undoing && p.step == 1);
}

static void a_lock_tells_its_holder_and_how_long_it_lasts(void **state)
{
	FOR_VARIANTS("seconds minutes hours overdue")
	{
		begin();
		struct engine_request request = alone_make(a, "web", true);
		request.deadline = (is("minutes") ? 600 : is("hours") ? 10800 : 0) * SECOND;
		ask(request);
		alone_pass(a, is("overdue") * 101 * SECOND);
		const char *text = ask(alone_make(a, "web", false))->text;
		assert_non_null(strstr(text, "requested by anna from n2"));
		assert_non_null(strstr(text, is("seconds")   ? "in 100 s"
		                             : is("minutes") ? "in 10 min"
		                             : is("hours")   ? "in 3 h"
		                                             : "past its"));
	}
}

static void a_queued_operation_ends_without_running(void **state)
{
	FOR_VARIANTS("waits cancelled abandoned overdue node-removed")
	{
		begin();
		for (int i = 0; i < 2; i++) {
			struct engine_request request =
			    alone_make(a, i == 0 ? "web" : "db", i == 1);
			arguments_add(&request.arguments, "turn", "yes");
			request.deadline = i * 5 * SECOND;
			ask(request);
		}
		assert_non_null(strstr(a->progress.waits, "waiting for operation 1"));
		ask_about(is("cancelled")   ? ASK_CANCEL
		          : is("abandoned") ? ASK_ABANDON
		                            : ASK_WAIT,
		          2);
		alone_pass(a, is("overdue") * 5 * SECOND);
		a->other_gone = is("node-removed");
		succeed();
		succeed();
		assert_only_in("waits", alone_audit(a, 2)->state != OPERATION_UNDONE);
		assert_only_in("waits", a->sent_count > 0);
	}
}

static void limits_are_refused_cleanly(void **state)
{
	begin();
	for (char name[] = "a"; name[0] < 'a' + 16; name[0]++)
		assert_null(ask(alone_make(a, name, true)));
	assert_int_equal(ask(alone_make(a, "more", true))->result, ENGINE_UNAVAILABLE);
	assert_int_equal(ask_about(ASK_WAIT, 1)->result, ENGINE_UNAVAILABLE);
	assert_int_equal(ask_about(ASK_WAIT, 99)->result, ENGINE_NOT_FOUND);
	struct engine_request request = alone_make(a, "large", true);
	request.blob.size = OPERATION_BLOB_MAX + 1;
	assert_int_equal(ask(request)->result, ENGINE_REFUSED);
}

static void a_file_is_stored_for_as_long_as_its_operation(void **state)
{
	FOR_VARIANTS("file none")
	{
		begin();
		struct engine_request request = alone_make(a, "web", false);
		request.blob = text_bytes(is("file") ? "<domain/>" : "");
		ask(request);
		assert_only_in("file", alone_count(a, REGISTRY_BLOB) == 1);
		succeed();
		succeed();
		assert_int_equal(alone_count(a, REGISTRY_BLOB), 0);
	}
}

static void a_change_that_the_ledger_refused_is_proposed_again_later(void **state)
{
	begin();
	ask(alone_make(a, "web", false));
	succeed();
	a->refuse_proposals = true;
	succeed();
	a->refuse_proposals = false;
	alone_pass(a, PROPOSE_AGAIN - 1);
	assert_int_equal(outcome(), OPERATION_QUEUED);
	alone_pass(a, 1);
	assert_int_equal(outcome(), OPERATION_DONE);
}

static struct engine_request job(enum engine_ask what, const char *name)
{
	struct engine_request request = alone_make(a, "web", false);
	request.ask = what;
	request.every = 20 * SECOND;
	say(request.verb, sizeof request.verb, "declare");
	say(request.job, sizeof request.job, "%s", name);
	return request;
}

static void jobs_are_told_apart_and_run_once_each_time(void **state)
{
	static const char *const names[] = {"a", "ab", "b", "c"};
	begin();
	for (int i = 0; i < 4; i++) {
		struct engine_request request = job(ASK_JOB_ADD, names[i]);
		assert_int_equal(ask(request)->result, ENGINE_DONE);
		assert_int_equal(ask(request)->result, ENGINE_DONE);
	}
	assert_int_equal(ask(job(ASK_JOB_ADD, "d"))->result, ENGINE_REFUSED);
	assert_int_equal(ask(job(ASK_JOB_REMOVE, "a"))->result, ENGINE_DONE);
	assert_int_equal(ask(job(ASK_JOB_RUN, "a"))->result, ENGINE_NOT_FOUND);
	assert_int_equal(ask(job(ASK_JOB_RUN, "b"))->result, ENGINE_DONE);
	uint32_t answers = a->answer_count;
	assert_int_equal(engine_deadline(a->engine, &a->now), a->now.boot + 10 * SECOND);
	a->refuse_proposals = true;
	alone_pass(a, 20 * SECOND);
	a->refuse_proposals = false;
	alone_pass(a, PROPOSE_AGAIN);
	assert_true(alone_job(a, "ab")->run == 1 && alone_job(a, "b")->run == 2 &&
	            a->answer_count == answers);
	uint8_t room[REGISTRY_NAME_MAX + 1];
	uint32_t rows = 0;
	struct bytes key;
	ask(alone_make(a, "web", true));
	for (uint32_t cursor = 0; engine_row_at(a->engine, &cursor, room, &key);)
		rows++;
	assert_int_equal(rows, 4);
}

static void hooks_get_escaped_json(void **state)
{
	begin();
	a->hooked = true;
	struct engine_request request = alone_make(a, "web", false);
	say(request.who, sizeof request.who, "a\"b\\c\n");
	ask(request);
	assert_non_null(strstr(a->command.input, "\"who\":\"a\\\"b\\\\c\\u000a\""));
}

static bool is_legal(enum argument_kind kind, const char *value)
{
	struct verb_argument argument = {.name = "x", .kind = kind};
	struct arguments given = {0};
	struct step_why why;
	arguments_add(&given, "x", value);
	return verb_arguments_check(&(struct verb){.arguments = &argument, .argument_count = 1},
	                            &a->view, &given, &why) == 0;
}

static void arguments_are_checked_by_their_kind(void **state)
{
	char name[OPERATION_SUBJECT_MAX + 2] = "a";
	begin();
	for (name[1] = 1; name[1] < 127; name[1]++)
		assert_int_equal(is_legal(ARGUMENT_NAME, name),
		                 isalnum(name[1]) || strchr("._+-", name[1]));
	memset(name, 'a', sizeof name - 1);
	assert_true(is_legal(ARGUMENT_NAME, name + 1) && !is_legal(ARGUMENT_NAME, name));
	assert_false(is_legal(ARGUMENT_NAME, "") || is_legal(ARGUMENT_NAME, "-a") ||
	             is_legal(ARGUMENT_NAME, ".a"));
	assert_true(is_legal(ARGUMENT_FLAG, "") && !is_legal(ARGUMENT_FLAG, "no"));
	assert_true(is_legal(ARGUMENT_NODE, "n2") && !is_legal(ARGUMENT_NODE, "n3"));
	assert_true(is_legal(ARGUMENT_SIZE, "1G") && !is_legal(ARGUMENT_SIZE, "1"));
	assert_true(is_legal(ARGUMENT_DURATION, "1h") && !is_legal(ARGUMENT_DURATION, "1"));
	assert_true(view_anybody(&a->view, OTHER) == OTHER && view_anybody(&a->view, 9) == SELF);
	a->other_unreachable = true;
	assert_int_equal(view_anybody(&a->view, OTHER), SELF);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_order_is_executed),
	    cmocka_unit_test(a_busy_node_lets_further_orders_wait),
	    cmocka_unit_test(a_record_is_kept_until_the_ledger_shows_the_end),
	    cmocka_unit_test(a_report_ends_the_operation),
	    cmocka_unit_test(a_step_with_an_unknown_result_is_handled_as_it_allows),
	    cmocka_unit_test(restarts_repeat_a_step_or_its_undo_as_it_allows),
	    cmocka_unit_test(a_failure_undoes_what_had_an_effect),
	    cmocka_unit_test(a_check_waits_no_longer_than_its_timeout),
	    cmocka_unit_test(a_command_runs_only_whole_and_with_limits),
	    cmocka_unit_test(cancelling_kills_only_a_cancellable_act),
	    cmocka_unit_test(nothing_follows_the_command_of_an_abandoned_operation),
	    cmocka_unit_test(probes_give_up_after_a_while),
	    cmocka_unit_test(progress_has_the_step_the_rate_and_a_stuck_command),
	    cmocka_unit_test(a_lock_tells_its_holder_and_how_long_it_lasts),
	    cmocka_unit_test(a_queued_operation_ends_without_running),
	    cmocka_unit_test(limits_are_refused_cleanly),
	    cmocka_unit_test(a_file_is_stored_for_as_long_as_its_operation),
	    cmocka_unit_test(a_change_that_the_ledger_refused_is_proposed_again_later),
	    cmocka_unit_test(jobs_are_told_apart_and_run_once_each_time),
	    cmocka_unit_test(hooks_get_escaped_json),
	    cmocka_unit_test(arguments_are_checked_by_their_kind),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	alone_end(a);
	return failed;
}

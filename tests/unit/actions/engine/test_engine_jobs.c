/* Scheduled jobs: their times, and their runs when the ledger is slow or busy. */
#include "tests/unit/fixtures/alone_master.h"
#include "tests/unit/fixtures/variants.h"

#define EVERY (20 * SECOND)

static struct engine_request job(enum engine_ask what)
{
	struct engine_request request =
	    is("without-steps") ? declare("web") : make(is("refused") ? "forbidden" : "web");
	request.ask = what;
	request.every = EVERY;
	say(request.job, sizeof request.job, "nightly");
	return request;
}

static void step_job(struct job_row row)
{
	step_row((struct registry_row){.kind = REGISTRY_JOB, .job = &row});
}

static void only_a_run_that_was_due_advances_the_schedule(void **state)
{
	static const struct {
		duration every;
		instant due, now, next;
	} cases[] = {
	    {10, 100, 100, 110}, {10, 100, 135, 140}, {10, 100, 95, 100},
	    {10, 0, 95, 0},      {0, 100, 95, 100},   {0, 100, 100, 0},
	};
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		struct job_row row = {.every = cases[i].every, .due_wall = cases[i].due};
		job_ran(&row, 1, cases[i].now, "");
		assert_int_equal(row.due_wall, cases[i].next);
	}
}

static void a_job_is_added_only_if_it_can_run(void **state)
{
	FOR_VARIANTS("right unknown-verb file busy")
	{
		begin();
		struct engine_request request = job(ASK_JOB_ADD);
		request.first_wall = a->now.wall + 3 * SECOND;
		request.verb[0] = is("unknown-verb") ? 'x' : 'm';
		request.blob = text_bytes(is("file") ? "<domain/>" : "");
		occupy_proposals(is("busy"));
		assert_int_equal(ask(request)->result, is("right")  ? ENGINE_DONE
		                                       : is("busy") ? ENGINE_UNAVAILABLE
		                                                    : ENGINE_REFUSED);
		assert_only_in("right", next_tick() == 3 * SECOND);
	}
}

static void a_removed_job_is_audited_and_never_runs(void **state)
{
	FOR_VARIANTS("with-steps without-steps")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		ask(job(ASK_JOB_REMOVE));
		assert_string_equal(alone_audit(a, 2)->verb, "remove");
		step_time(EVERY);
		assert_int_equal(effects(DO_PROPOSE), 0);
	}
}

static void a_run_is_proposed_once_per_mastership(void **state)
{
	FOR_VARIANTS("with-steps without-steps refused")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		step_time(EVERY);
		assert_int_equal(effects(DO_PROPOSE), 1);
		step_job(*alone_job(a, "nightly"));
		assert_int_equal(effects(DO_PROPOSE), 0);
		assert_int_equal(ask(job(ASK_JOB_RUN))->result, ENGINE_LOCKED);
		step_mastership(true);
		assert_int_equal(effects(DO_ANSWER), 0); /* nobody asked for this run */
		assert_int_equal(proposed(REGISTRY_JOB)->row.job->run, 1);
	}
}

static void a_manual_run_that_cannot_be_proposed_is_answered_and_not_counted(void **state)
{
	FOR_VARIANTS("with-steps refused no-slot")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		occupy_proposals(!is("no-slot"));
		a->engine->settings.operations_max = !is("no-slot");
		assert_int_equal(ask(job(ASK_JOB_RUN))->result,
		                 is("refused") ? ENGINE_REFUSED : ENGINE_UNAVAILABLE);
		assert_int_equal(alone_job(a, "nightly")->run, 0);
	}
}

static void a_manual_run_disturbs_neither_other_requests_nor_the_schedule(void **state)
{
	FOR_VARIANTS("without-steps refused")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		step_time(EVERY - 1);
		struct engine_request other = declare("db");
		step_request(other);
		uint64_t pending = last_proposal();
		a->answer_count = 0;
		ask(job(ASK_JOB_RUN));
		assert_int_equal(a->answer_count, 1);
		step_proposed(pending, PROPOSAL_REFUSED, "");
		assert_true(request_id_equal(&only_effect(DO_ANSWER)->answer->request, &other.id));
		alone_pass(a, 1);
		assert_int_equal(alone_job(a, "nightly")->run, 2);
	}
}

static void a_run_that_does_not_fit_in_a_step_begins_in_the_next(void **state)
{
	FOR_VARIANTS("with-steps without-steps")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		a->now.wall += EVERY;
		exhaust_output();
		jobs_turn(a->engine);
		step_time(0);
		assert_non_null(proposed(REGISTRY_JOB));
	}
}

static void a_new_job_does_not_inherit_the_proposal_of_a_removed_one(void **state)
{
	FOR_VARIANTS("without-steps refused")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		step_time(EVERY);
		uint64_t old = last_proposal();
		struct job_row row = *alone_job(a, "nightly");
		row.number = 9;
		step_deleted(REGISTRY_JOB, text_bytes("nightly"));
		step_job(row);
		assert_int_equal(effects(DO_PROPOSE), 1);
		step_proposed(old, PROPOSAL_CONFLICT, "");
		step_time(PROPOSE_AGAIN);
		assert_int_equal(effects(DO_PROPOSE), 0);
	}
}

static void a_resent_manual_run_is_the_same_run_for_any_master(void **state)
{
	FOR_VARIANTS("with-steps without-steps refused")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		struct engine_request request = job(ASK_JOB_RUN);
		ask(request);
		if (is("with-steps")) {
			assert_null(ask(request));
			for (int leg = 0; leg < 3; leg++)
				report(LEG_DONE, "", "");
		}
		alone_again(a, NULL);
		a->answer_count = 0;
		assert_int_equal(ask(request)->result, is("refused") ? ENGINE_UNDONE : ENGINE_DONE);
		assert_int_equal(alone_job(a, "nightly")->run, 1);
	}
}

static void a_pending_manual_run_is_answered_once_when_the_mastership_ends(void **state)
{
	FOR_VARIANTS("with-steps without-steps refused")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		struct engine_request request = job(ASK_JOB_RUN);
		step_request(request);
		step_request(request);
		assert_int_equal(effects(DO_ANSWER), 0);
		step_mastership(false);
		assert_int_equal(only_effect(DO_ANSWER)->answer->result, ENGINE_NOT_MASTER);
	}
}

static void a_run_that_cannot_be_proposed_sets_a_timer(void **state)
{
	FOR_VARIANTS("with-steps without-steps")
	{
		begin();
		ask(job(ASK_JOB_ADD));
		occupy_proposals(true);
		step_time(EVERY);
		assert_int_equal(next_tick(), PROPOSE_AGAIN);
	}
}

static void a_pending_job_counts_against_the_limit(void **state)
{
	FOR_VARIANTS("pending failed other-write")
	{
		begin();
		a->engine->settings.jobs_max = 1;
		step_request(is("other-write") ? declare("db") : job(ASK_JOB_ADD));
		if (is("failed"))
			step_proposed(last_proposal(), PROPOSAL_REFUSED, "");
		struct engine_request second = job(ASK_JOB_ADD);
		say(second.job, sizeof second.job, "weekly");
		assert_int_equal(ask(second)->result, is("pending") ? ENGINE_REFUSED : ENGINE_DONE);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_run_that_was_due_advances_the_schedule),
	    cmocka_unit_test(a_job_is_added_only_if_it_can_run),
	    cmocka_unit_test(a_removed_job_is_audited_and_never_runs),
	    cmocka_unit_test(a_run_is_proposed_once_per_mastership),
	    cmocka_unit_test(a_manual_run_that_cannot_be_proposed_is_answered_and_not_counted),
	    cmocka_unit_test(a_manual_run_disturbs_neither_other_requests_nor_the_schedule),
	    cmocka_unit_test(a_run_that_does_not_fit_in_a_step_begins_in_the_next),
	    cmocka_unit_test(a_new_job_does_not_inherit_the_proposal_of_a_removed_one),
	    cmocka_unit_test(a_resent_manual_run_is_the_same_run_for_any_master),
	    cmocka_unit_test(a_pending_manual_run_is_answered_once_when_the_mastership_ends),
	    cmocka_unit_test(a_run_that_cannot_be_proposed_sets_a_timer),
	    cmocka_unit_test(a_pending_job_counts_against_the_limit),
	};
	return cmocka_run_group_tests(tests, NULL, tear_down);
}

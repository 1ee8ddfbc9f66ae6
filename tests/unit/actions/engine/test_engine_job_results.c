/* The audit log keeps the result of each job's latest finished run, for the doctor. */
#include "tests/unit/fixtures/alone_master.h"
#include "tests/unit/fixtures/variants.h"

static void ask_job(enum engine_ask what)
{
	struct engine_request request = make("web");
	request.ask = what;
	request.every = 3600 * SECOND;
	say(request.job, sizeof request.job, "nightly");
	a->answer_count = 0;
	ask(request);
}

/* Returns the number of the finished run. */
static uint64_t add_and_run(void)
{
	ask_job(ASK_JOB_ADD);
	ask_job(ASK_JOB_RUN);
	for (int leg = 0; leg < 3; leg++)
		report(LEG_DONE, "", "");
	return alone_job(a, "nightly")->last;
}

static void rotate_audit_log(void)
{
	for (uint32_t i = 0; i < 2 * a->engine->settings.audit_max; i++) {
		a->answer_count = 0;
		assert_int_equal(ask(declare("db"))->result, ENGINE_DONE);
	}
}

static void a_result_is_kept_until_a_later_run_ends_or_the_job_is_removed(void **state)
{
	FOR_VARIANTS("last next-open next-ended removed")
	{
		begin();
		uint64_t run = add_and_run();
		if (!is("last"))
			ask_job(is("removed") ? ASK_JOB_REMOVE : ASK_JOB_RUN);
		for (int leg = 0; is("next-ended") && leg < 3; leg++)
			report(LEG_DONE, "", "");
		alone_again(a, NULL);
		rotate_audit_log();
		assert_int_equal(alone_audit(a, run) != NULL, is("last") || is("next-open"));
	}
}

static uint32_t older_level(void *context)
{
	return JOB_PREVIOUS_LEVEL - 1;
}

static void the_previous_run_is_not_stored_while_a_member_is_older(void **state)
{
	FOR_VARIANTS("current older")
	{
		begin();
		if (is("older"))
			a->view.level = older_level;
		uint64_t run = add_and_run();
		ask_job(ASK_JOB_RUN);
		assert_int_equal(alone_job(a, "nightly")->previous, is("older") ? 0 : run);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_result_is_kept_until_a_later_run_ends_or_the_job_is_removed),
	    cmocka_unit_test(the_previous_run_is_not_stored_while_a_member_is_older),
	};
	return cmocka_run_group_tests(tests, NULL, tear_down);
}

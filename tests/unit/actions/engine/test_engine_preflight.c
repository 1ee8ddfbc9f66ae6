/* The master asks the hosts before a request becomes an operation, whoever has made it. */
#include "tests/unit/fixtures/alone_engine.h"
#include "tests/unit/fixtures/variants.h"

static struct alone a;

static struct engine_request erase(const char *name)
{
	struct engine_request request = alone_make(&a, name, false);
	say(request.verb, sizeof request.verb, "erase");
	return request;
}

static void answer(uint64_t question, bool failed, const char *text)
{
	alone_give(&a, &(struct engine_input){.kind = ENGINE_ANSWERED,
	                                      .answered = {question, failed, text_bytes(text)}});
}

static enum engine_result last_result(void)
{
	assert_true(a.answer_count > 0);
	return a.answers[a.answer_count - 1].result;
}

static void finish_make(void)
{
	alone_finish(&a, COMMAND_EXITED, 0, "");
	alone_finish(&a, COMMAND_EXITED, 0, "");
}

static void request_erasure(void)
{
	struct engine_request request = erase("x");
	request.dry_run = is("dry-run");
	if (is("job manual-job")) {
		request.ask = ASK_JOB_ADD;
		request.every = 100 * SECOND;
		say(request.job, sizeof request.job, "nightly");
		assert_int_equal(alone_ask(&a, &request)->result, ENGINE_DONE);
		request.ask = ASK_JOB_RUN;
		request.id.sequence++;
	}
	if (is("job"))
		alone_pass(&a, 100 * SECOND);
	else
		assert_null(alone_ask(&a, &request));
}

static void every_way_in_needs_the_consent_of_the_host(void **state)
{
	enum { CONSENTS, OBJECTS, FAILS, SILENT, REPLIES };
	for (int reply = 0; reply < REPLIES; reply++) {
		FOR_VARIANTS("command dry-run job manual-job")
		{
			alone_begin(&a);
			request_erasure();
			assert_true(a.question == 1 && a.run == 0);
			for (int seconds = 0; reply == SILENT && seconds < 45; seconds++)
				alone_pass(&a, SECOND);
			answer(1, reply == FAILS, reply == OBJECTS ? "in use" : "");
			assert_only_in(reply == CONSENTS ? "command job manual-job" : "",
			               a.run != 0);
			if (is("dry-run") || (is("command") && reply != CONSENTS))
				assert_int_equal(last_result(),
				                 reply == CONSENTS ? ENGINE_DONE : ENGINE_REFUSED);
			if (is("job manual-job"))
				assert_int_equal(alone_job(&a, "nightly")->run, 1);
			alone_end(&a);
		}
	}
}

static void an_operation_that_takes_the_lock_is_not_delayed_and_voids_the_answer(void **state)
{
	FOR_VARIANTS("same-lock other-lock")
	{
		alone_begin(&a);
		request_erasure();
		struct engine_request other = alone_make(&a, is("same-lock") ? "x" : "y", false);
		alone_ask(&a, &other);
		assert_true(a.run != 0);
		finish_make();
		answer(1, false, "");
		assert_only_in("other-lock", a.run != 0);
		assert_only_in("same-lock", a.answers[0].result == ENGINE_LOCKED);
		alone_end(&a);
	}
}

static void a_request_waits_for_the_locks_of_an_expiry(void **state)
{
	FOR_VARIANTS("ends lasts user-deletes daemon-makes daemon-asks")
	{
		alone_begin(&a);
		struct engine_request holder =
		    is("daemon-makes") ? alone_make(&a, "x", false) : erase("x");
		struct engine_request request = erase("x");
		if (!is("user-deletes"))
			say(holder.who, sizeof holder.who, WHO_DAEMON);
		if (is("daemon-asks"))
			say(request.who, sizeof request.who, WHO_DAEMON);
		request.patience = 10 * SECOND;
		alone_ask(&a, &holder);
		answer(a.question, false, "");
		const uint64_t asked = a.question;
		assert_only_in("ends lasts", alone_ask(&a, &request) == NULL);
		alone_pass(&a, 4 * SECOND);
		assert_int_equal(a.question, asked);
		if (is("ends")) {
			alone_ask(&a, &request);
			assert_string_equal(a.progress.waits, "waiting for an expiry to end");
			alone_finish(&a, COMMAND_EXITED, 0, "");
		}
		alone_pass(&a, 2 * SECOND);
		assert_only_in("ends", last_result() != ENGINE_LOCKED);
		answer(asked + 1, false, "");
		assert_only_in("ends", a.question == asked + 1 && a.run != 0);
		alone_end(&a);
	}
}

static void use_after_an_operation(duration pause, duration patience)
{
	alone_begin(&a);
	struct engine_request first = alone_make(&a, "x", false), request = erase("x");
	alone_ask(&a, &first);
	finish_make();
	alone_pass(&a, pause);
	a.answer_count = 0;
	say(request.verb, sizeof request.verb, "use");
	request.patience = patience;
	alone_report_is_old = true;
	alone_ask(&a, &request);
}

static void a_command_waits_briefly_for_the_report_of_the_previous_operation(void **state)
{
	FOR_VARIANTS("arrives stays later impatient no-client")
	{
		duration patience = is("impatient") ? SECOND : 60 * SECOND;
		use_after_an_operation(is("later") ? 5 * SECOND : 0,
		                       is("no-client") ? 0 : patience);
		assert_only_in("later no-client", a.answer_count > 0);
		alone_pass(&a, 2 * SECOND);
		assert_only_in("arrives stays", a.answer_count == 0);
		alone_report_is_old = !is("arrives");
		alone_pass(&a, 2 * SECOND);
		answer(1, false, "");
		assert_only_in("arrives", a.run != 0);
		if (!is("arrives")) {
			assert_int_equal(last_result(), ENGINE_REFUSED);
			assert_int_equal(a.answers[0].category, CAUSE_CONFLICT);
			assert_string_equal(a.answers[0].text, "it is not ready");
		}
		alone_end(&a);
	}
}

static void an_old_report_does_not_hide_a_silent_host(void **state)
{
	use_after_an_operation(0, 10 * SECOND);
	alone_report_is_old = false;
	for (int seconds = 0; seconds < 10; seconds++)
		alone_pass(&a, SECOND);
	assert_int_equal(last_result(), ENGINE_REFUSED);
	assert_int_equal(a.answers[0].cause, CAUSE_TIMED_OUT);
	alone_end(&a);
}

static void a_repeated_request_is_checked_once_and_stays_refused(void **state)
{
	alone_begin(&a);
	struct engine_request request = erase("x");
	request.patience = 3 * SECOND;
	assert_null(alone_ask(&a, &request));
	assert_null(alone_ask(&a, &request));
	assert_string_equal(a.progress.waits, "asking the hosts");
	alone_pass(&a, 3 * SECOND);
	assert_int_equal(last_result(), ENGINE_REFUSED);
	assert_non_null(strstr(alone_ask(&a, &request)->text, "did not answer in time"));
	assert_int_equal(a.question, 1);
	alone_end(&a);
}

static void the_request_of_a_client_that_has_gone_is_dropped(void **state)
{
	FOR_VARIANTS("waiting gone")
	{
		alone_begin(&a);
		struct engine_request request = erase("x");
		request.patience = 600 * SECOND;
		for (int i = 0; i < 4; i++) {
			if (i == 0 || is("waiting"))
				alone_ask(&a, &request);
			alone_pass(&a, 5 * SECOND);
		}
		answer(1, false, "");
		assert_only_in("waiting", a.run != 0);
		alone_end(&a);
	}
}

static void a_deletion_that_has_waited_in_the_queue_asks_again(void **state)
{
	FOR_VARIANTS("at-once unused used")
	{
		alone_begin(&a);
		struct engine_request first = alone_make(&a, "y", false), request = erase("x");
		arguments_add(&first.arguments, "turn", "");
		arguments_add(&request.arguments, "turn", "");
		alone_ask(&a, &first);
		alone_ask(&a, &request);
		answer(1, false, "");
		alone_pass(&a, is("at-once") ? 0 : 10 * SECOND);
		finish_make();
		assert_only_in("at-once", a.run != 0);
		answer(2, false, is("used") ? "in use" : "");
		assert_only_in("at-once unused", a.run != 0);
		assert_only_in("used", last_result() == ENGINE_UNDONE);
		alone_end(&a);
	}
}

static void waiting_requests_leave_room_for_others_and_end_with_the_mastership(void **state)
{
	alone_begin(&a);
	for (int i = 0; i < 10; i++) {
		struct engine_request request = erase("x");
		assert_null(alone_ask(&a, &request));
	}
	assert_in_range(a.question, 2, 9);
	struct engine_request other = alone_make(&a, "y", false);
	alone_ask(&a, &other);
	finish_make();
	assert_int_equal(last_result(), ENGINE_DONE);
	alone_give(&a, &(struct engine_input){.kind = ENGINE_MASTERSHIP,
	                                      .mastership = {false, a.epoch + 1}});
	answer(1, false, "");
	assert_true(a.run == 0 && a.answer_count == a.question + 1 &&
	            last_result() == ENGINE_NOT_MASTER);
	alone_end(&a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_way_in_needs_the_consent_of_the_host),
	    cmocka_unit_test(an_operation_that_takes_the_lock_is_not_delayed_and_voids_the_answer),
	    cmocka_unit_test(a_request_waits_for_the_locks_of_an_expiry),
	    cmocka_unit_test(a_command_waits_briefly_for_the_report_of_the_previous_operation),
	    cmocka_unit_test(an_old_report_does_not_hide_a_silent_host),
	    cmocka_unit_test(a_repeated_request_is_checked_once_and_stays_refused),
	    cmocka_unit_test(the_request_of_a_client_that_has_gone_is_dropped),
	    cmocka_unit_test(a_deletion_that_has_waited_in_the_queue_asks_again),
	    cmocka_unit_test(waiting_requests_leave_room_for_others_and_end_with_the_mastership),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

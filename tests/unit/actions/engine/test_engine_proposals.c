/* Proposals that are pending, fail or are settled late, and repeated requests. */
#include "tests/unit/fixtures/alone_master.h"
#include "tests/unit/fixtures/variants.h"

static void a_failed_start_is_answered_with_its_cause(void **state)
{
	static const struct {
		enum proposal_result result;
		enum engine_result answer;
		const char *reason, *text;
	} cases[] = {
	    {PROPOSAL_UNKNOWN, ENGINE_NOT_MASTER, NULL, ""},
	    {PROPOSAL_TOO_LARGE, ENGINE_REFUSED, "large", "large"},
	    {PROPOSAL_FULL, ENGINE_REFUSED, "full", "full"},
	    {PROPOSAL_REFUSED, ENGINE_UNAVAILABLE, NULL, ""},
	    {PROPOSAL_CONFLICT, ENGINE_UNAVAILABLE, NULL,
	     "the cluster's state changed while the request was processed: try again"},
	};
	begin();
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		step_request(make("web"));
		assert_int_equal(proposed(REGISTRY_AUDIT)->expected, REGISTRY_ABSENT);
		step_proposed(last_proposal(), cases[i].result, cases[i].reason);
		assert_int_equal(only_effect(DO_ANSWER)->answer->result, cases[i].answer);
		assert_string_equal(only_effect(DO_ANSWER)->answer->text, cases[i].text);
	}
}

static void a_conflict_is_retried_at_once_and_a_refusal_after_a_pause(void **state)
{
	FOR_VARIANTS("conflict refused too-large")
	{
		begin();
		step_operation(operation(1, OPERATION_QUEUED));
		step_proposed(last_proposal(),
		              is("conflict")  ? PROPOSAL_CONFLICT
		              : is("refused") ? PROPOSAL_REFUSED
		                              : PROPOSAL_TOO_LARGE,
		              "");
		assert_only_in("conflict", effects(DO_PROPOSE));
		assert_only_in("conflict", traced(ENGINE_RULE_CONFLICT));
		step_time(0);
		assert_true(next_tick() > 0);
		assert_only_in("refused too-large", next_tick() == PROPOSE_AGAIN);
	}
}

static void an_operation_does_not_exist_before_its_row_is_applied(void **state)
{
	begin();
	struct engine_request request = make("web");
	request.detach = true;
	step_request(request);
	step_request(request);
	assert_int_equal(effects(DO_ANSWER), 0);
	assert_int_equal(ask(about(ASK_CANCEL, 1))->result, ENGINE_NOT_FOUND);
	step_message((struct engine_message){
	    .kind = ENGINE_MESSAGE_REPORT,
	    .report = {.id = request.id, .to = SECOND_LEG, .state = LEG_DONE}});
	assert_false(slot_by_number(a->engine, 1)->reported);
	step_operation_deleted(request.id);
	step_proposed(last_proposal(), PROPOSAL_APPLIED, "");
	step_time(100 * SECOND);
	assert_int_equal(effects(DO_PROPOSE), 0);
	assert_int_equal(ask(make("web"))->result, ENGINE_LOCKED);
}

static void a_late_result_does_not_override_the_rows(void **state)
{
	FOR_VARIANTS("open ended slot-reused")
	{
		begin();
		step_request(make("web"));
		struct operation_row row = *proposed(REGISTRY_OPERATION)->row.operation;
		ask(declare("db"));
		step_operation(row);
		if (!is("open"))
			step_operation_deleted(row.id);
		if (is("slot-reused"))
			step_request(make("web"));
		step_proposed(1, PROPOSAL_CONFLICT, "");
		assert_int_equal(effects(DO_ANSWER), 0);
		assert_only_in("open", traced(ENGINE_RULE_CONFLICT));
		assert_only_in("open slot-reused", ask(declare("web"))->result == ENGINE_LOCKED);
	}
}

static void a_repeated_detached_request_is_answered_at_once(void **state)
{
	begin();
	struct engine_request request = make("web");
	request.detach = true;
	ask(request);
	assert_int_equal(ask(request)->result, ENGINE_STARTED);
	assert_int_equal(alone_count(a, REGISTRY_AUDIT), 1);
}

static void a_request_without_steps_is_proposed_again_only_after_a_failure(void **state)
{
	FOR_VARIANTS("pending failed other-request")
	{
		begin();
		struct engine_request request = declare("web");
		step_request(request);
		if (is("failed"))
			step_proposed(1, PROPOSAL_REFUSED, "");
		step_request(is("other-request") ? declare("db") : request);
		assert_only_in("failed other-request", effects(DO_PROPOSE));
		assert_int_equal(effects(DO_ANSWER), 0);
	}
}

static void a_proposal_is_answered_once_even_if_its_audit_row_is_gone(void **state)
{
	begin();
	step_request(declare("web"));
	step_proposed(1, PROPOSAL_APPLIED, "");
	assert_int_equal(only_effect(DO_ANSWER)->answer->result, ENGINE_DONE);
	for (uint64_t number = 0; number < 3; number++) {
		step_proposed(number, PROPOSAL_APPLIED, "");
		assert_int_equal(effects(DO_ANSWER), 0);
	}
	step_mastership(false);
	assert_int_equal(effects(DO_ANSWER), 0);
}

static void a_deposed_master_redirects_pending_requests_and_frees_their_locks(void **state)
{
	FOR_VARIANTS("with-steps without-steps")
	{
		begin();
		step_request(is("with-steps") ? make("web") : declare("web"));
		step_mastership(false);
		assert_int_equal(only_effect(DO_ANSWER)->answer->result, ENGINE_NOT_MASTER);
		step_mastership(true);
		assert_int_equal(ask(declare("web"))->result, ENGINE_DONE);
	}
}

static void a_full_step_takes_no_more_proposals_or_answers(void **state)
{
	struct registry_transaction t;
	begin();
	step_request(declare("web"));
	exhaust_output();
	assert_null(proposal_begin(a->engine, PROPOSE_IMMEDIATE, &t));
	proposals_forget(a->engine);
	assert_int_equal(a->engine->out.count, 0);
}

static void too_many_pending_proposals_make_the_master_unavailable(void **state)
{
	begin();
	occupy_proposals(true);
	assert_int_equal(ask(make("web"))->result, ENGINE_UNAVAILABLE);
	assert_int_equal(ask(declare("web"))->result, ENGINE_UNAVAILABLE);
	assert_int_equal(a->engine->slot_count, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_failed_start_is_answered_with_its_cause),
	    cmocka_unit_test(a_conflict_is_retried_at_once_and_a_refusal_after_a_pause),
	    cmocka_unit_test(an_operation_does_not_exist_before_its_row_is_applied),
	    cmocka_unit_test(a_late_result_does_not_override_the_rows),
	    cmocka_unit_test(a_repeated_detached_request_is_answered_at_once),
	    cmocka_unit_test(a_request_without_steps_is_proposed_again_only_after_a_failure),
	    cmocka_unit_test(a_proposal_is_answered_once_even_if_its_audit_row_is_gone),
	    cmocka_unit_test(a_deposed_master_redirects_pending_requests_and_frees_their_locks),
	    cmocka_unit_test(a_full_step_takes_no_more_proposals_or_answers),
	    cmocka_unit_test(too_many_pending_proposals_make_the_master_unavailable),
	};
	return cmocka_run_group_tests(tests, NULL, tear_down);
}

/* How a request becomes an operation: levels, variants, deadlines, files and refusals. */
#include "tests/unit/fixtures/alone_master.h"
#include "tests/unit/fixtures/variants.h"

static uint32_t level(void *context)
{
	return is("old-cluster") ? 4 : 5;
}

static void a_verb_with_a_level_needs_it_from_every_member(void **state)
{
	FOR_VARIANTS("new-cluster old-cluster old-verb")
	{
		begin();
		a->view.level = level;
		make_verb.level = is("old-verb") ? 0 : 5;
		const struct engine_answer *answer = ask(make("web"));
		assert_only_in("old-cluster", answer && answer->result == ENGINE_REFUSED);
		assert_only_in("new-cluster",
		               strstr(a->sent.dispatch.operation.memo, MEMO_COMMITTED));
	}
}

static bool applies(const struct plan_context *context)
{
	return !is("not-applicable");
}

static void a_variant_replaces_only_its_own_verb(void **state)
{
	static struct verb fast;
	FOR_VARIANTS("right other-noun other-verb not-applicable old-cluster")
	{
		begin();
		a->view.level = level;
		fast = make_verb;
		fast.noun = is("other-noun") ? "other" : "thing";
		fast.verb = is("other-verb") ? "other" : "make";
		fast.variant = "fast";
		fast.applies = applies;
		fast.plan = alone_verbs.list[0]->plan; /* one target instead of three */
		add_verb(&fast);
		ask(make("web"));
		struct operation_row row = *alone_operation(a, 1);
		assert_only_in("right", row.target_count == 1);
		assert_only_in("right", operation_is_revised(&row));
		assert_ptr_equal(operation_verb(a->engine, &row), is("right") ? &fast : &make_verb);
		memo_set(row.memo, "variant", "fast");
		assert_only_in("other-noun other-verb", !operation_verb(a->engine, &row));
		memo_set(row.memo, "variant", "slow");
		assert_null(operation_verb(a->engine, &row));
	}
}

static int amend(struct operation_plan *plan, struct step_why *why)
{
	plan->deadline = 0;
	if (is("planned-file"))
		plan->blob[plan->blob_size++] = 'p';
	if (is("bad-locks refused"))
		plan->locks.size = OPERATION_LOCKS_MAX + 1;
	if (is("no-member"))
		plan->targets[1] = 9;
	if (!is("refused"))
		return 0;
	verdict_why(why, STEP_FAILED, "no space");
	return -1;
}

static void the_default_deadline_is_that_of_the_verb_or_one_hour(void **state)
{
	FOR_VARIANTS("verb none")
	{
		begin();
		amend_plan = amend;
		make_verb.deadline = is("verb") * 7 * SECOND;
		ask(make("web"));
		assert_int_equal(alone_operation(a, 1)->deadline_wall - a->now.wall,
		                 (is("verb") ? 7 : 3600) * SECOND);
	}
}

static void a_plan_may_replace_the_file_of_the_request(void **state)
{
	FOR_VARIANTS("planned-file own-file")
	{
		begin();
		amend_plan = amend;
		struct engine_request request = make("web");
		request.blob = text_bytes("own");
		step_request(request);
		struct bytes stored = proposed(REGISTRY_BLOB)->row.bytes;
		assert_true(bytes_are(stored, is("own-file") ? "own" : "p"));
		assert_int_equal(proposed(REGISTRY_OPERATION)->row.operation->blob_size,
		                 stored.size);
	}
}

static void an_unusable_plan_is_refused_for_its_first_fault(void **state)
{
	FOR_VARIANTS("bad-locks refused no-member")
	{
		begin();
		amend_plan = amend;
		const struct engine_answer *answer = ask(make("web"));
		assert_int_equal(answer->result, ENGINE_REFUSED);
		assert_only_in("bad-locks", strstr(answer->text, "more locks"));
		assert_only_in("refused", strstr(answer->text, "no space"));
		assert_only_in("no-member", strstr(answer->text, "no longer a member"));
	}
}

static bool rows(const struct step_context *context, enum operation_state state,
                 struct verb_changes *out, struct step_why *why)
{
	out->list[out->count++] =
	    (struct registry_change){.row = {.kind = REGISTRY_STORAGE, .name = text_bytes("pool")}};
	return !is("refused");
}

static void a_verb_without_steps_needs_only_its_rows(void **state)
{
	FOR_VARIANTS("right target-unreachable refused")
	{
		begin();
		declare_verb.rows = rows;
		a->other_unreachable = is("target-unreachable");
		const struct engine_answer *answer = ask(declare("pool"));
		assert_int_equal(answer->result, is("refused") ? ENGINE_REFUSED : ENGINE_DONE);
		assert_only_in("refused", answer->number == 0);
		assert_only_in("refused", alone_count(a, REGISTRY_STORAGE) == 0);
	}
}

static void a_dry_run_is_never_answered_from_the_audit_log(void **state)
{
	begin();
	struct engine_request request = declare("web");
	ask(request);
	request.dry_run = true;
	assert_string_equal(ask(request)->text, "would make 'web'");
}

static void revised_steps_need_room_in_the_memo(void **state)
{
	static struct operation_plan plan;
	begin();
	memset(plan.memo, 'x', OPERATION_MEMO_MAX - 1);
	plan.memo[1] = '=';
	plan.memo[OPERATION_MEMO_MAX - 1] = '\n';
	assert_false(plan_revised(&(struct plan_context){.view = &a->view}, &plan));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_verb_with_a_level_needs_it_from_every_member),
	    cmocka_unit_test(a_variant_replaces_only_its_own_verb),
	    cmocka_unit_test(the_default_deadline_is_that_of_the_verb_or_one_hour),
	    cmocka_unit_test(a_plan_may_replace_the_file_of_the_request),
	    cmocka_unit_test(an_unusable_plan_is_refused_for_its_first_fault),
	    cmocka_unit_test(a_verb_without_steps_needs_only_its_rows),
	    cmocka_unit_test(a_dry_run_is_never_answered_from_the_audit_log),
	    cmocka_unit_test(revised_steps_need_room_in_the_memo),
	};
	return cmocka_run_group_tests(tests, NULL, tear_down);
}

/* Which of the waiting requests the master answers, and when. */
#include "tests/unit/fixtures/target_engine.h"
#include "tests/unit/fixtures/variants.h"

static struct engine_request asked[3];

static void ask(const struct engine_request *request)
{
	give((struct engine_input){.kind = ENGINE_REQUEST, .request = request});
}

static void begin_as_master(void)
{
	target_begin();
	give_mastership(true, 3);
}

/* Operations 1 to 3 run on OTHER, and one request waits for each. */
static void begin_with_three(void)
{
	static const char *const names[] = {"web", "db", "mail"};
	begin_as_master();
	for (int i = 0; i < 3; i++) {
		asked[i] = alone_make(a, names[i], true);
		ask(&asked[i]);
	}
	output_begin(a->engine);
}

static void requests_are_sent_away_only_when_the_mastership_changes(void **state)
{
	FOR_VARIANTS("repeated new-epoch lost")
	{
		begin_with_three();
		give_mastership(!is("lost"), 3U + is("new-epoch"));
		assert_int_equal(a->answer_count, is("repeated") ? 0 : 3);
		for (uint32_t i = 0; i < a->answer_count; i++) {
			assert_true(request_id_equal(&a->answers[i].request, &asked[i].id));
			assert_int_equal(a->answers[i].result, ENGINE_NOT_MASTER);
		}
	}
}

static void a_node_becomes_master_of_an_epoch_that_it_already_knows(void **state)
{
	target_begin();
	give_mastership(true, 2);
	struct engine_request request = alone_make(a, "web", false);
	ask(&request);
	assert_true(runs("first"));
}

static void a_request_is_answered_once_and_only_about_its_own_operation(void **state)
{
	FOR_VARIANTS("ended failed committed")
	{
		begin_with_three();
		struct engine *e = a->engine;
		for (int i = 0; i < 3; i++)
			e->watchers[i].detach = is("committed");
		for (int i = 0; i < 2; i++) {
			if (is("ended"))
				watchers_ended(e, &(struct audit_row){.number = 2});
			else if (is("failed"))
				watchers_failed(e, 2, ENGINE_UNAVAILABLE, "");
			else
				watchers_committed(e, slot_by_number(e, 2));
		}
		assert_int_equal(e->out.count, 1);
		assert_true(request_id_equal(&effect_of(DO_ANSWER)->answer->request, &asked[1].id));

		output_begin(e);
		e->now.boot += TELL_EVERY;
		watchers_tell(e);
		assert_int_equal(e->out.count, 2);
		assert_int_equal(e->out.list[1].progress.number, 3);
		give_mastership(false, 4);
		assert_int_equal(a->answer_count, 2);
		assert_true(request_id_equal(&a->answers[1].request, &asked[2].id));
	}
}

static void nothing_is_told_before_it_is_committed(void **state)
{
	FOR_VARIANTS("start cancel")
	{
		begin_with_three();
		struct engine_request request = alone_make(a, "new", true);
		request.ask = is("start") ? ASK_START : ASK_CANCEL;
		request.number = 1;
		t.held = true;
		ask(&request);
		assert_non_null(effect_of(DO_PROPOSE));
		assert_null(effect_of(DO_ANSWER));
		assert_only_in("cancel", effect_of(DO_PROGRESS));
	}
}

static void progress_is_told_at_intervals(void **state)
{
	begin_with_three();
	alone_pass(a, TELL_EVERY - 1);
	assert_null(effect_of(DO_PROGRESS));
	alone_pass(a, 1);
	assert_non_null(effect_of(DO_PROGRESS));
}

static void a_request_that_missed_the_end_is_answered_from_the_audit(void **state)
{
	FOR_VARIANTS("ended open no-row")
	{
		begin_as_master();
		a->rows[0] = (struct alone_row){
		    .used = !is("no-row"),
		    .kind = REGISTRY_AUDIT,
		    .name_size = AUDIT_NAME_SIZE,
		    .audit = {.number = 1, .state = OPERATION_DONE, .ended_wall = is("ended")}};
		audit_name(1, a->rows[0].name);
		watcher_add(a->engine, &t.row.id, 1, false, false);
		alone_pass(a, 0);
		assert_only_in("ended", a->answer_count == 1);
		assert_only_in("open no-row", next_tick() == TELL_EVERY);
	}
}

static void a_full_output_defers_an_answer_or_leaves_it_to_the_next_request(void **state)
{
	FOR_VARIANTS("ended committed progress failed not-master")
	{
		begin_with_three();
		struct engine *e = a->engine;
		e->watchers[0].detach = true;
		e->now.boot += TELL_EVERY;
		e->out.count = EFFECTS_MAX;
		if (is("ended"))
			watchers_ended(e, &(struct audit_row){.number = 1});
		else if (is("committed"))
			watchers_committed(e, slot_by_number(e, 1));
		else if (is("progress"))
			watchers_tell(e);
		else if (is("failed"))
			watchers_failed(e, 1, ENGINE_UNAVAILABLE, "");
		else
			watchers_not_master(e);
		assert_int_equal(e->out.count, EFFECTS_MAX);
		assert_only_in("ended committed progress", e->watcher_count == 3);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(requests_are_sent_away_only_when_the_mastership_changes),
	    cmocka_unit_test(a_node_becomes_master_of_an_epoch_that_it_already_knows),
	    cmocka_unit_test(a_request_is_answered_once_and_only_about_its_own_operation),
	    cmocka_unit_test(nothing_is_told_before_it_is_committed),
	    cmocka_unit_test(progress_is_told_at_intervals),
	    cmocka_unit_test(a_request_that_missed_the_end_is_answered_from_the_audit),
	    cmocka_unit_test(a_full_output_defers_an_answer_or_leaves_it_to_the_next_request),
	};
	return cmocka_run_group_tests(tests, NULL, target_teardown);
}

/* When the master sends orders, when it wakes up, and what progress it shows. */
#include "proto/records/host.h"
#include "tests/unit/fixtures/alone_master.h"
#include "tests/unit/fixtures/variants.h"

static struct engine_progress progress_of(uint64_t number)
{
	struct engine_progress progress;
	assert_true(engine_progress_of(a->engine, number, &a->now, &progress));
	return progress;
}

static void a_report_postpones_the_next_order_unless_a_cancel_was_missed(void **state)
{
	FOR_VARIANTS("heard missed missed-without-level")
	{
		begin();
		make_verb.level = !is("missed-without-level");
		ask(make("web"));
		ask(about(ASK_CANCEL, 1));
		step_time(RESEND / 2);
		struct engine_message m = reply(LEG_RUNNING, "", "");
		m.report.progress.state = is("heard") ? OPERATION_CANCELLING : OPERATION_RUNNING;
		step_message(m);
		step_time(RESEND / 2);
		assert_only_in("missed", effects(DO_SEND));
	}
}

static void a_changed_row_is_sent_at_once_and_a_new_leg_has_no_report(void **state)
{
	FOR_VARIANTS("same state step direction")
	{
		begin();
		ask(make("web"));
		report(LEG_DONE, "", "");
		report(LEG_WAITING, "", "busy");
		struct operation_row row = *alone_operation(a, 1);
		row.state = is("state") ? OPERATION_CANCELLING : OPERATION_RUNNING;
		row.step += is("step");
		row.undoing = is("direction");
		step_operation(row);
		assert_only_in("state step direction", effects(DO_SEND));
		assert_only_in("same state", strcmp(progress_of(1).waits, "busy") == 0);
		assert_only_in("step direction", progress_of(1).time_left == -1);
		assert_only_in("direction", progress_of(1).undoing);
	}
}

static void a_leg_that_has_ended_is_neither_cancelled_nor_sent_again(void **state)
{
	FOR_VARIANTS("reported target-removed")
	{
		begin();
		ask(make("web"));
		a->now.wall += 100 * SECOND;
		a->other_gone = is("target-removed");
		if (is("reported"))
			step_message(reply(LEG_DONE, "", ""));
		else
			step_mastership(true);
		assert_int_equal(effects(DO_PROPOSE), 1);
		step_time(RESEND);
		assert_int_equal(effects(DO_PROPOSE) + effects(DO_SEND), 0);
	}
}

static bool every_host_is_dead(void *context, enum registry_kind kind, struct bytes name,
                               struct registry_row *out)
{
	static uint8_t value[HOST_ROW_MAX];
	struct host_row host = {.node = OTHER, .dead = true, .dead_wall = 1};
	size_t size = host_row_encode(&host, value, sizeof value);
	*out =
	    (struct registry_row){.kind = kind, .name = name, .version = 1, .bytes = {value, size}};
	return kind == REGISTRY_HOST;
}

static void a_host_that_was_declared_dead_gets_no_orders(void **state)
{
	begin();
	a->view.row = every_host_is_dead;
	ask(make("web"));
	assert_int_equal(a->sent_count, 0);
	assert_non_null(strstr(progress_of(1).waits, "'n2' was declared dead"));
}

static bool other_host_is_dead(void *context, enum registry_kind kind, struct bytes name,
                               struct registry_row *out)
{
	uint8_t other[HOST_NAME_SIZE];
	host_name(OTHER, other);
	return name.size == sizeof other && memcmp(name.data, other, sizeof other) == 0 &&
	       every_host_is_dead(context, kind, name, out);
}

static void a_dead_host_does_not_hold_up_the_queue_of_other_hosts(void **state)
{
	FOR_VARIANTS("dead alive same-host other-lock")
	{
		begin();
		if (!is("alive"))
			a->view.row = other_host_is_dead;
		struct operation_row holder = operation(1, OPERATION_RUNNING);
		struct operation_row queued = operation(2, OPERATION_QUEUED);
		queued.target_count = 1;
		queued.targets[0] = is("same-host") ? OTHER : SELF;
		locks_add(&holder.locks, true, "pool");
		locks_add(&queued.locks, true, is("other-lock") ? "disk" : "pool");
		a->engine->settings.running_per_node = 0;
		step_operation(holder);
		step_operation(queued);
		step_time(RESEND);
		step_time(RESEND);
		assert_only_in("dead", traced(ENGINE_RULE_ENDED));
	}
}

static void progress_blames_no_other_node_for_a_removed_target(void **state)
{
	begin();
	a->view.row = every_host_is_dead;
	a->other_unreachable = true;
	struct operation_row row = operation(1, OPERATION_RUNNING);
	row.targets[0] = 9;
	step_operation(row);
	assert_null(strstr(progress_of(1).waits, "n2"));
}

static void a_report_is_passed_on_to_those_who_wait_for_that_operation(void **state)
{
	FOR_VARIANTS("forward undoing in-hooks")
	{
		begin();
		ask(make("db"));
		ask(make("web"));
		struct engine_message m = reply(LEG_RUNNING, "", "");
		m.report.progress.step = is("in-hooks") ? 4 : 1;
		m.report.progress.undoing = is("undoing");
		step_message(m);
		assert_int_equal(only_effect(DO_PROGRESS)->progress.number, 2);
		assert_int_equal(progress_of(2).step, is("in-hooks") ? make_verb.step_count : 1);
		assert_only_in("undoing", progress_of(2).undoing);
	}
}

static void the_master_wakes_for_a_deadline_and_checks_the_clock_every_ten_seconds(void **state)
{
	FOR_VARIANTS("queued running cancelling")
	{
		begin();
		a->engine->settings.running_per_node = 0;
		step_operation(operation(1, is("queued")    ? OPERATION_QUEUED
		                            : is("running") ? OPERATION_RUNNING
		                                            : OPERATION_CANCELLING));
		assert_int_equal(next_tick(), is("queued") ? 10 * SECOND : RESEND);
		step_time(100 * SECOND - 5);
		assert_int_equal(next_tick(), is("cancelling") ? RESEND : 5);
	}
}

static void an_operation_of_a_newer_release_can_only_be_abandoned(void **state)
{
	FOR_VARIANTS("queued running")
	{
		begin();
		struct operation_row row =
		    operation(1, is("queued") ? OPERATION_QUEUED : OPERATION_RUNNING);
		say(row.verb, sizeof row.verb, "polish");
		memo_set(row.memo, MEMO_REVISED, "5");
		locks_add(&row.locks, false, "web");
		step_operation(row);
		assert_int_equal(effects(DO_SEND), 0);
		assert_null(proposed(REGISTRY_AUDIT));
		step_message((struct engine_message){.kind = ENGINE_MESSAGE_REPORT,
		                                     .report = {.id = row.id, .state = LEG_DONE}});
		assert_non_null(strstr(progress_of(1).waits, "too old"));
		assert_int_equal(ask(make("web"))->result, ENGINE_LOCKED);
		if (is("running")) {
			step_request(about(ASK_ABANDON, 1));
			assert_int_equal(proposed(REGISTRY_AUDIT)->row.audit->state,
			                 OPERATION_UNKNOWN);
		}
	}
}

static void a_new_master_announces_what_it_adopts(void **state)
{
	FOR_VARIANTS("one none")
	{
		begin();
		if (is("one"))
			ask(make("web"));
		step_mastership(true);
		assert_only_in("one", traced(ENGINE_RULE_ADOPTED));
		assert_only_in("one", effects(DO_SEND));
	}
}

static void work_that_does_not_fit_in_a_step_is_done_in_the_next(void **state)
{
	FOR_VARIANTS("begin cancel")
	{
		begin();
		step_mastership(false);
		step_operation(operation(1, is("begin") ? OPERATION_QUEUED : OPERATION_RUNNING));
		a->engine->master = true;
		a->now.wall += is("cancel") * 100 * SECOND;
		exhaust_output();
		master_turn(a->engine);
		assert_int_equal(a->engine->out.count, 0);
		assert_int_equal(next_tick(), 0);
		step_time(0);
		assert_int_equal(proposed(REGISTRY_OPERATION)->row.operation->state,
		                 is("begin") ? OPERATION_RUNNING : OPERATION_CANCELLING);
	}
}

static bool forbidden_lookup(void *context, uint32_t position, struct engine_member *out)
{
	fail_msg("the member list was searched");
	return false;
}

static void an_idle_turn_does_not_search_the_members_or_schedule_the_queue(void **state)
{
	begin();
	step_operation(operation(1, OPERATION_RUNNING));
	assert_false(a->engine->queue_dirty);
	a->view.member = forbidden_lookup;
	step_time(RESEND);
	assert_int_equal(effects(DO_SEND), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_report_postpones_the_next_order_unless_a_cancel_was_missed),
	    cmocka_unit_test(a_changed_row_is_sent_at_once_and_a_new_leg_has_no_report),
	    cmocka_unit_test(a_leg_that_has_ended_is_neither_cancelled_nor_sent_again),
	    cmocka_unit_test(a_host_that_was_declared_dead_gets_no_orders),
	    cmocka_unit_test(a_dead_host_does_not_hold_up_the_queue_of_other_hosts),
	    cmocka_unit_test(progress_blames_no_other_node_for_a_removed_target),
	    cmocka_unit_test(a_report_is_passed_on_to_those_who_wait_for_that_operation),
	    cmocka_unit_test(
		the_master_wakes_for_a_deadline_and_checks_the_clock_every_ten_seconds),
	    cmocka_unit_test(an_operation_of_a_newer_release_can_only_be_abandoned),
	    cmocka_unit_test(a_new_master_announces_what_it_adopts),
	    cmocka_unit_test(work_that_does_not_fit_in_a_step_is_done_in_the_next),
	    cmocka_unit_test(an_idle_turn_does_not_search_the_members_or_schedule_the_queue),
	};
	return cmocka_run_group_tests(tests, NULL, tear_down);
}

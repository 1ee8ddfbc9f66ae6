/* What the ledger does for the operation engine: transactions, requests and messages. */
#include "tests/unit/fixtures/ledger_core.h"

static struct command transaction(struct bytes key)
{
	return (struct command){.kind = COMMAND_REGISTRY,
	                        .epoch = g->ledger.epoch,
	                        .change_count = 1,
	                        .changes = {{.key = key}}};
}

static void a_row_needs_a_name(void **state)
{
	begin(new_follower());
	assert_int_equal(apply(transaction(text_bytes(""))), LEDGER_NOT_FOUND);
}

static void a_change_is_reported_or_all_rows_are_read_again(void **state)
{
	FOR_VARIANTS("right no-bytes no-slots")
	{
		begin(new_follower());
		limit_output();
		apply(transaction(text_bytes("j1")));
		transaction_finish(g);
		assert_int_equal(count_effects(EFFECT_ROW), is("right"));
		assert_int_equal(count_effects(EFFECT_ROWS), is("no-bytes"));
		alone_pass(a, MILLISECOND);
		assert_int_equal(count_effects(EFFECT_ROWS), is("no-slots"));
	}
}

static void arming_a_host_restarts_the_wait_for_its_permit(void **state)
{
	FOR_VARIANTS("armed other-row")
	{
		uint8_t key[9];
		begin(new_master());
		node_id host = alone_id(a, 3);
		duration before = gossip_permit_wait(g, &g->now, host);
		apply(transaction(row_key_id(key, is("armed") ? 'h' : 'n', host)));
		assert_only_in("armed", gossip_permit_wait(g, &g->now, host) > before);
	}
}

static void only_the_master_that_proposed_gets_the_result(void **state)
{
	FOR_VARIANTS("right deposed other-epoch lock")
	{
		begin(new_master());
		struct command c = transaction(text_bytes("j1"));
		c.epoch += is("other-epoch");
		c.kind = is("lock") ? COMMAND_LOCK_ACQUIRE : c.kind;
		g->lease.phase = is("deposed") ? PHASE_IDLE : PHASE_MASTER;
		transaction_applied(g, &c, &(struct result){0});
		assert_int_equal(count_effects(EFFECT_PROPOSED), is("right"));
	}
}

static void a_proposal_that_cannot_enter_the_log_is_answered_at_once(void **state)
{
	FOR_VARIANTS("follower full busy")
	{
		begin(is("follower") ? new_follower() : new_master());
		struct command c = transaction(text_bytes("j1"));
		c.epoch = g->lease.claim_epoch;
		g->rows.stored += is("full") * g->settings.ledger_bytes;
		block_proposals(is("busy"));
		transaction_propose(g, &(struct input){.propose = {&c, 1}});
		const struct effect *effect = only_effect(EFFECT_PROPOSED);
		assert_only_in("follower", effect->proposed.code == ANSWER_NOT_MASTER);
		assert_only_in("busy", effect->proposed.code == ANSWER_BUSY);
		assert_only_in("full", effect->proposed.full);
	}
}

static void the_engines_traffic_is_passed_on_whole_or_dropped(void **state)
{
	FOR_VARIANTS("right no-bytes no-slots")
	{
		begin(new_master());
		struct command c = command_of(COMMAND_ENGINE);
		limit_output();
		route_request(g, CLIENT, 0, &c, SECOND, 0);
		struct request_id id = {g->self, g->durable.incarnation.number, 1};
		route_deliver(
		    g, &id, &(struct answer){.code = ANSWER_PROGRESS, .value = text_bytes("half")});
		transaction_on_message(g, alone_id(a, 1),
		                       &(struct engine_bytes){.bytes = text_bytes("hello")});
		if (!is("right")) {
			assert_int_equal(g->out.count, count_effects(EFFECT_TRACE));
			continue;
		}
		assert_true(bytes_are(only_effect(EFFECT_ENGINE)->engine.bytes, "a=b\n"));
		assert_true(
		    bytes_are(only_effect(EFFECT_ENGINE_PROGRESS)->engine_progress.bytes, "half"));
		assert_true(
		    bytes_are(only_effect(EFFECT_ENGINE_MESSAGE)->engine_message.bytes, "hello"));
	}
}

static void a_message_takes_a_stream_or_the_relay_and_checks_a_silent_link(void **state)
{
	FOR_VARIANTS("direct silent unreachable relayed left")
	{
		begin(new_follower());
		struct relays *relays = &g->membership.relays;
		if (is("silent unreachable"))
			peer(3)->heard -= 6 * SECOND;
		if (is("unreachable"))
			member_set_state(g, peer(3), UNREACHABLE);
		if (is("relayed"))
			relays->links[relays->count++] =
			    (struct relay_link){.peer = alone_id(a, 3), .via = alone_id(a, 2)};
		if (is("left"))
			apply(command_of(COMMAND_MEMBER_LEAVE));
		effects_begin(&g->out);
		transaction_send(g, alone_id(a, 3), letters(1), false);
		assert_int_equal(relays->count, is("silent relayed"));
		if (is("left"))
			assert_int_equal(g->out.count, 0);
		else
			assert_int_equal(only_effect(EFFECT_FRAME)->frame.to,
			                 alone_id(a, 3U - is("relayed")));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_row_needs_a_name),
	    cmocka_unit_test(a_change_is_reported_or_all_rows_are_read_again),
	    cmocka_unit_test(arming_a_host_restarts_the_wait_for_its_permit),
	    cmocka_unit_test(only_the_master_that_proposed_gets_the_result),
	    cmocka_unit_test(a_proposal_that_cannot_enter_the_log_is_answered_at_once),
	    cmocka_unit_test(the_engines_traffic_is_passed_on_whole_or_dropped),
	    cmocka_unit_test(a_message_takes_a_stream_or_the_relay_and_checks_a_silent_link),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

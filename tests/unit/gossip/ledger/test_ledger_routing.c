/* How a request finds the master, and what its user is told when it does not succeed. */
#include "tests/unit/fixtures/ledger_core.h"

static void hear_answer(struct answer m)
{
	alone_hear(a, 1, &(struct envelope){.kind = MESSAGE_ANSWER, .answer = m});
}

/* Only the requests see the time pass, so the master and the members stay as they are. */
static void age_requests(duration d)
{
	for (int i = 0; i < PENDING_MAX; i++) {
		g->route.pending[i].deadline -= d;
		g->route.pending[i].resend_at -= d;
	}
	alone_step(a, &(struct input){.kind = INPUT_TICK});
}

static void follow(uint32_t node)
{
	g->lease.grant.owner = g->ledger.claimant = alone_owner(a, node);
}

static void lose_master(void)
{
	g->ledger.claimant.node = 0;
}

/* ---- at the master ---- */

static struct request_id remote_request(void)
{
	return (struct request_id){alone_id(a, 1), 1, 1};
}

static void hear_request(struct command c)
{
	c.request = remote_request();
	alone_hear(a, 1, &(struct envelope){.kind = MESSAGE_REQUEST, .request = {c, SECOND}});
}

static bool answered(enum answer_code code)
{
	const struct sent *sent = alone_last(a, 1, MESSAGE_ANSWER);
	return sent != NULL && sent->e.answer.code == code;
}

static void the_master_checks_a_request_before_it_enters_the_log(void **state)
{
	FOR_VARIANTS("right no-key unknown-setting old-level busy forgotten")
	{
		begin(new_master());
		uint64_t last = g->log.last;
		struct command c =
		    command_of(is("unknown-setting") ? COMMAND_SETTING_PUT : COMMAND_KV_PUT_TTL);
		c.key.size = !is("no-key");
		g->level.now = is("old-level") ? 4 : WIRE_VERSION_MAX;
		g->level.look_at = NEVER;
		block_proposals(is("busy"));
		if (is("forgotten"))
			apply((struct command){.request = {alone_id(a, 1), 2, 1}});
		hear_request(c);
		assert_only_in("right", g->log.last > last);
		assert_only_in("unknown-setting old-level", answered(ANSWER_REFUSED));
		assert_only_in("busy", answered(ANSWER_BUSY));
		assert_only_in("forgotten", answered(ANSWER_UNKNOWN));
	}
}

static struct command departure(uint32_t node)
{
	struct command c = command_of(is("leave")   ? COMMAND_MEMBER_LEAVE
	                              : is("rekey") ? COMMAND_MEMBER_REKEY
	                                            : COMMAND_MEMBER_REMOVE);
	c.subject = alone_id(a, node);
	c.member = newcomer("e");
	c.member.old_key = peer(node)->key;
	return c;
}

static void an_active_voter_cannot_go_while_it_votes(void **state)
{
	FOR_VARIANTS("leave remove rekey already-left")
	{
		begin(new_master());
		uint64_t last = g->log.last;
		if (is("already-left"))
			apply((struct command){.kind = COMMAND_MEMBER_LEAVE,
			                       .subject = alone_id(a, 2)});
		hear_request(departure(1U + is("already-left")));
		assert_only_in("leave remove rekey", answered(ANSWER_BUSY));
		assert_only_in("already-left", g->log.last > last);
	}
}

static void other_changes_of_a_voter_do_not_wait(void **state)
{
	begin(new_master());
	struct command c = command_of(COMMAND_MEMBER_TAGS);
	c.subject = alone_id(a, 1);
	assert_int_equal(ask(c), ANSWER_DONE);
}

static void the_only_member_is_told_that_it_is_the_last(void **state)
{
	begin(alone_new(1, 1, NULL));
	alone_pass(a, 100 * MILLISECOND);
	request((struct command){.kind = COMMAND_MEMBER_LEAVE, .subject = g->self});
	assert_string_equal(a->text, outcome_text(LEDGER_LAST_NODE));
}

static void a_repeated_transfer_waits_for_the_successors_claim(void **state)
{
	FOR_VARIANTS("handed-over other-request master-again")
	{
		begin(is("master-again") ? new_master() : new_follower());
		g->hand_over.handed_to = alone_id(a, 2);
		g->hand_over.asker = remote_request();
		g->hand_over.asker.sequence += is("other-request");
		hear_request(command_of(COMMAND_MASTER_TRANSFER));
		assert_only_in("handed-over", alone_sent(a, 1, MESSAGE_ANSWER) == 0);
	}
}

/* ---- where the user asked ---- */

static void a_member_answers_its_user_when_it_applies_the_entry(void **state)
{
	FOR_VARIANTS("member founding")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_KV_PUT);
		c.request = request(c);
		g->standing = is("member") ? STANDING_MEMBER : STANDING_STARTING;
		route_applied(g, &c, &(struct result){0});
		assert_int_equal(count_effects(EFFECT_ANSWER), is("member"));
	}
}

static void a_hint_is_followed_if_it_names_a_reachable_third_node(void **state)
{
	FOR_VARIANTS("right unreachable sender self")
	{
		begin(new_follower());
		struct request_id id = request(command_of(COMMAND_KV_PUT));
		alone_forget(a);
		lose_master();
		if (is("unreachable"))
			member_set_state(g, peer(2), UNREACHABLE);
		hear_answer((struct answer){.request = id,
		                            .code = ANSWER_NOT_MASTER,
		                            .master = is("self") ? g->self
		                                                 : alone_id(a, 2U - is("sender"))});
		alone_pass(a, 30 * MILLISECOND);
		assert_int_equal(alone_sent(a, ALONE_MAX, MESSAGE_REQUEST), is("right"));
		assert_int_equal(g->route.pending[0].sent_to, alone_id(a, 1U + is("right")));
		assert_only_in("right", route_deadline(g) > g->now.boot + 20 * MILLISECOND);
	}
}

static void repeated_silence_of_one_master_puts_its_link_in_doubt(void **state)
{
	FOR_VARIANTS("same-master new-master")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_KV_PUT);
		route_request(g, CLIENT, 0, &c, 60 * SECOND, 0);
		for (int i = 0; i < 3; i++)
			age_requests(SECOND);
		assert_int_equal(g->membership.relays.count, 0);
		follow(1U + is("new-master"));
		age_requests(SECOND);
		assert_int_equal(g->membership.relays.count, is("same-master"));
	}
}

static void a_retry_reuses_only_the_id_of_a_finished_request(void **state)
{
	FOR_VARIANTS("finished waiting never-issued")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_KV_PUT);
		request(c);
		if (is("finished"))
			age_requests(SECOND);
		alone_step(a, &(struct input){
				  .kind = INPUT_REQUEST,
				  .request = {CLIENT, &c, SECOND, is("never-issued") ? 9 : 1}});
		assert_int_equal(
		    alone_last(a, 1, MESSAGE_REQUEST)->e.request.command.request.sequence,
		    is("finished") ? 1 : 2);
	}
}

static void only_a_transfer_names_the_present_epoch(void **state)
{
	FOR_VARIANTS("transfer put")
	{
		begin(new_follower());
		request(command_of(is("put") ? COMMAND_KV_PUT : COMMAND_MASTER_TRANSFER));
		assert_only_in("transfer",
		               alone_last(a, 1, MESSAGE_REQUEST)->e.request.command.epoch ==
		                   gossip_epoch(g));
	}
}

static void no_request_waits_longer_than_ten_minutes(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_KV_PUT);
	route_request(g, CLIENT, 0, &c, 3600 * SECOND, 0);
	age_requests(600 * SECOND);
	assert_int_equal(a->answer.code, ANSWER_UNKNOWN);
}

static void an_oversized_request_is_not_sent(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_KV_PUT);
	c.value = letters(COMMAND_ROOM);
	request(c);
	assert_string_equal(a->text, "the request is too large");
	c.value = letters(VALUE_MAX_SIZE + 1);
	request(c);
	assert_int_equal(alone_sent(a, ALONE_MAX, MESSAGE_REQUEST), 0);
}

static void a_join_is_not_mistaken_for_a_local_client(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_TOKEN_REDEEM);
	c.member = newcomer("e");
	route_request(g, 0, 1, &c, SECOND, 0);
	route_abandon(g, 0);
	assert_int_equal(g->route.used, 1);
	hear_answer((struct answer){.request = {g->self, g->durable.incarnation.number, 1},
	                            .code = ANSWER_PROGRESS});
	assert_int_equal(a->engine_progresses, 0);
	g->standing = STANDING_LEFT;
	route_request(g, 0, 2, &c, SECOND, 0);
	assert_int_equal(count_effects(EFFECT_ANSWER), 0);
}

static void a_request_that_cannot_commit_ends_with_no_master(void **state)
{
	FOR_VARIANTS("unsent no-quorum no-voters renewal")
	{
		begin(new_follower());
		if (!is("renewal"))
			lose_master();
		request(command_of(is("renewal") ? COMMAND_LOCK_RENEW : COMMAND_KV_PUT));
		member_set_state(g, peer(2), UNREACHABLE);
		if (is("no-quorum"))
			member_set_state(g, peer(1), UNREACHABLE);
		if (is("no-voters"))
			g->durable.config.voter_count = 0;
		age_requests(SECOND);
		assert_int_equal(a->answer.code, ANSWER_NO_MASTER);
		assert_non_null(strstr(
		    a->text, is("no-quorum")
				 ? "only 1 of 3 voters can be reached from here and 2 are needed"
				 : "no master was found"));
	}
}

static void a_departure_that_was_kept_waiting_names_the_voters(void **state)
{
	FOR_VARIANTS("leave remove rekey unanswered")
	{
		begin(new_follower());
		struct request_id id = request(departure(0));
		if (!is("unanswered"))
			hear_answer((struct answer){.request = id, .code = ANSWER_BUSY});
		age_requests(SECOND);
		assert_int_equal(a->answer.code, ANSWER_UNKNOWN);
		assert_only_in("leave remove rekey",
		               strstr(a->text, "remove the node's vote") != NULL);
	}
}

static void only_a_refusal_waits_for_other_copies_and_not_for_long(void **state)
{
	FOR_VARIANTS("refused forgotten forgotten-by-next-master")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_KV_PUT);
		route_request(g, CLIENT, 0, &c, 60 * SECOND, 0);
		follow(1U + is("forgotten-by-next-master"));
		age_requests(SECOND);
		hear_answer((struct answer){.request = {g->self, g->durable.incarnation.number, 1},
		                            .code = is("refused") ? ANSWER_REFUSED : ANSWER_UNKNOWN,
		                            .text = text_bytes("the reason")});
		assert_only_in("refused", strcmp(a->text, "the reason") != 0);
		age_requests(5 * SECOND);
		assert_int_equal(a->answer.code, ANSWER_UNKNOWN);
	}
}

static void the_masters_answer_completes_a_change_of_key(void **state)
{
	FOR_VARIANTS("done refused")
	{
		uint8_t seed[32] = {1, 2, 3};
		struct node_keys next;
		begin(new_follower());
		node_keys_from_seed(a->settings.seal, seed, &next);
		struct request_id id = request(command_of(COMMAND_KV_PUT));
		rekey_request(g, &(struct input){.rekey = {.next = &next, .patience = SECOND}});
		id.sequence++;
		hear_answer((struct answer){.request = id,
		                            .code = is("done") ? ANSWER_DONE : ANSWER_REFUSED});
		assert_only_in("refused", g->standing == STANDING_MEMBER);
		effects_begin(&g->out);
		route_rekeyed(g); /* It answers neither the put, nor the change a second time. */
		assert_int_equal(count_effects(EFFECT_ANSWER), 0);
		assert_int_equal(a->answers, 1);
	}
}

static void a_request_is_in_flight_only_once_it_is_in_the_log(void **state)
{
	FOR_VARIANTS("appended busy")
	{
		begin(new_master());
		block_proposals(is("busy"));
		hear_request(command_of(COMMAND_KV_PUT));
		block_proposals(false);
		uint64_t last = master_propose(g, &(struct command){.kind = COMMAND_NOOP});
		hear_request(command_of(COMMAND_KV_PUT));
		assert_int_equal(g->log.last, last + is("busy"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_master_checks_a_request_before_it_enters_the_log),
	    cmocka_unit_test(an_active_voter_cannot_go_while_it_votes),
	    cmocka_unit_test(other_changes_of_a_voter_do_not_wait),
	    cmocka_unit_test(the_only_member_is_told_that_it_is_the_last),
	    cmocka_unit_test(a_repeated_transfer_waits_for_the_successors_claim),
	    cmocka_unit_test(a_member_answers_its_user_when_it_applies_the_entry),
	    cmocka_unit_test(a_hint_is_followed_if_it_names_a_reachable_third_node),
	    cmocka_unit_test(repeated_silence_of_one_master_puts_its_link_in_doubt),
	    cmocka_unit_test(a_retry_reuses_only_the_id_of_a_finished_request),
	    cmocka_unit_test(only_a_transfer_names_the_present_epoch),
	    cmocka_unit_test(no_request_waits_longer_than_ten_minutes),
	    cmocka_unit_test(an_oversized_request_is_not_sent),
	    cmocka_unit_test(a_join_is_not_mistaken_for_a_local_client),
	    cmocka_unit_test(a_request_that_cannot_commit_ends_with_no_master),
	    cmocka_unit_test(a_departure_that_was_kept_waiting_names_the_voters),
	    cmocka_unit_test(only_a_refusal_waits_for_other_copies_and_not_for_long),
	    cmocka_unit_test(the_masters_answer_completes_a_change_of_key),
	    cmocka_unit_test(a_request_is_in_flight_only_once_it_is_in_the_log),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

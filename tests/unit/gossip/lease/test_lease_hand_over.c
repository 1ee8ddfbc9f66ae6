/* The master's side of a hand-over (P9): whom it chooses, how long it tries, and what it answers.
 */
#include "tests/unit/fixtures/lease_calls.h"

/* Node 3 asks for a hand-over. */
static struct envelope request_for(node_id successor)
{
	struct command c = {.kind = COMMAND_MASTER_TRANSFER,
	                    .request = {id(3), 1, 7},
	                    .subject = successor,
	                    .epoch = l->claim_epoch,
	                    .who = text_bytes("alice"),
	                    .if_version = NO_VERSION};
	return (struct envelope){.kind = MESSAGE_REQUEST, .request = {c, 9 * SECOND}};
}

static void ready(uint32_t node)
{
	struct ready m = {l->ballot, l->ballot, alone_owner(a, node)};
	m.successor.hop++;
	hear(node, (struct envelope){.kind = MESSAGE_READY, .ready = m});
}

static bool answered(uint32_t node, enum answer_code code, const char *words)
{
	if (alone_sent(a, node, MESSAGE_ANSWER) == 0)
		return false;
	const struct answer *answer = &last_sent(node, MESSAGE_ANSWER)->answer;
	return answer->code == code &&
	       (words == NULL ||
	        memmem(answer->text.data, answer->text.size, words, strlen(words)) != NULL);
}

/* Only the hand-over sees the time pass. The lease stays valid. */
static void wait_as_master(duration time)
{
	advance(time);
	l->authority = deadline_in(&a->now, g->durable.config.lease);
	hand_over_tick(g);
}

static void a_successor_that_stays_is_preferred(void **state)
{
	FOR_VARIANTS("nobody-leaves first-leaves both-leave all-leave")
	{
		begin(new_master());
		g->voters.going[0].node = is("all-leave") ? id(0) : 0;
		g->voters.going[1].node = is("nobody-leaves") ? 0 : id(1);
		g->voters.going[2].node = is("both-leave all-leave") ? id(2) : 0;
		hand_over_offer(g, 0);
		assert_only_in("nobody-leaves both-leave", queued(1, MESSAGE_OFFER));
		assert_only_in("first-leaves", queued(2, MESSAGE_OFFER));
	}
}

static void a_learner_gets_no_offer(void **state)
{
	begin(new_master());
	g->voters.training = id(3);
	master_follow(g);
	l->followers[3].match = g->log.last;
	assert_false(hand_over_offer(g, id(3)));
}

static void a_voter_that_has_not_replied_yet_is_awaited(void **state)
{
	FOR_VARIANTS("followed not-followed")
	{
		begin(new_master());
		l->followers[1] = (struct follower){.node = is("followed") ? id(1) : 0};
		struct command c = request_for(id(1)).request.command;
		hand_over_ask(g, &c);
		assert_true(g->hand_over.wanted);
		assert_false(queued(1, MESSAGE_OFFER));
	}
}

static void repeated_refusals_do_not_displace_other_refusals(void **state)
{
	begin(new_master());
	for (int i = 0; i <= VOTERS_MAX; i++) {
		node_id voter = id(i < VOTERS_MAX ? 1 : 2);
		assert_true(hand_over_offer(g, voter));
		hand_over_on_unfit(g, voter);
	}
	assert_false(hand_over_offer(g, 0));
}

static void only_the_reason_unfit_declines_an_offer(void **state)
{
	FOR_VARIANTS("unfit slow")
	{
		begin(new_master());
		hand_over_start(g, 0);
		master_on_reject(
		    g, id(1),
		    &(struct reject){.ballot = l->ballot,
		                     .reason = is("unfit") ? REJECT_UNFIT : REJECT_SLOW});
		wait_as_master(0);
		assert_only_in("unfit", queued(2, MESSAGE_OFFER));
	}
}

static void a_master_starts_one_hand_over_to_another_node(void **state)
{
	FOR_VARIANTS("right abandoned self under-way")
	{
		begin(new_master());
		if (is("abandoned"))
			master_abandon(g);
		if (is("under-way"))
			hand_over_start(g, id(2));
		node_id to = id(is("self") ? 0 : 1);
		hand_over_start(g, to);
		assert_only_in("right", g->hand_over.to == to);
	}
}

static void a_fulfilled_or_impossible_request_is_answered_at_once(void **state)
{
	FOR_VARIANTS("anybody self anybody-earlier named-earlier only-voter")
	{
		begin(new_master());
		struct envelope e = request_for(is("self named-earlier") ? id(!is("self")) : 0);
		e.request.command.epoch -= is("anybody-earlier named-earlier");
		g->durable.config.voter_count = is("only-voter") ? 1 : 3;
		hear(3, e);
		assert_only_in("self anybody-earlier", answered(3, ANSWER_DONE, NULL));
		assert_only_in("only-voter", answered(3, ANSWER_REFUSED, "no other voter, and"));
	}
}

static void a_second_request_must_wait_for_the_first(void **state)
{
	FOR_VARIANTS("repeat other-node other-sequence first-was-automatic first-was-transferred")
	{
		begin(new_master());
		struct envelope e = request_for(id(1));
		if (is("first-was-automatic"))
			hand_over_start(g, 0);
		else
			hear(3, e);
		uint32_t from = is("other-node") ? 2 : 3;
		e.request.command.request.origin = id(from);
		e.request.command.request.sequence += is("other-sequence first-was-transferred");
		if (is("first-was-transferred"))
			ready(1);
		hear(from, e);
		assert_only_in("other-node other-sequence", answered(from, ANSWER_BUSY, NULL));
	}
}

static void the_transfer_belongs_to_the_request_that_caused_it(void **state)
{
	begin(new_master());
	struct envelope e = request_for(id(1));
	hear(3, e);
	assert_false(hand_over_answers(g, &e.request.command.request));
	ready(1);
	FOR_VARIANTS("same other-node other-incarnation other-sequence")
	{
		struct request_id request = e.request.command.request;
		request.origin += is("other-node");
		request.incarnation += is("other-incarnation");
		request.sequence += is("other-sequence");
		assert_only_in("same", hand_over_answers(g, &request));
	}
	struct bytes bytes = last_sent(1, MESSAGE_TRANSFER)->transfer.claim;
	struct command claim;
	assert_true(command_decode(bytes.data, bytes.size, &g->command_arena, &claim));
	assert_int_equal(claim.who.size, 5);
	assert_memory_equal(claim.who.data, "alice", 5);
}

static void success_is_reported_when_the_successors_claim_is_applied(void **state)
{
	FOR_VARIANTS("right muted not-transferred old-epoch other-node")
	{
		begin(new_master());
		hear(3, request_for(id(1)));
		if (!is("not-transferred"))
			ready(1);
		if (is("muted"))
			lease_mute_for_ever(g);
		struct owner owner = alone_owner(a, is("other-node") ? 2 : 1);
		struct command claim =
		    claim_of(g, &owner, &l->ballot, l->claim_epoch + !is("old-epoch"));
		hand_over_claimed(g, &claim);
		assert_only_in("right muted", queued(3, MESSAGE_ANSWER));
		assert_only_in("right muted", traced(RULE_HANDED_OVER));
		assert_only_in("not-transferred old-epoch", g->hand_over.asker.origin != 0);
	}
}

static void a_timeout_names_the_current_obstacle(void **state)
{
	FOR_VARIANTS("lagging unreachable")
	{
		begin(new_master());
		l->followers[1].match--;
		hear(3, request_for(id(1)));
		member_find(g, id(1))->state = is("unreachable") ? UNREACHABLE : REACHABLE;
		g->hand_over.until = a->now.boot;
		tick_after(0);
		assert_true(answered(3, ANSWER_REFUSED, is("lagging") ? "lags" : "is unreachable"));
	}
}

static void a_hand_over_fails_early_only_if_there_is_nothing_to_wait_for(void **state)
{
	FOR_VARIANTS("nothing named-successor uncommitted open-offer")
	{
		begin(new_master());
		if (is("uncommitted"))
			propose();
		if (is("open-offer"))
			hand_over_offer(g, 0);
		member_find(g, id(1))->state = member_find(g, id(2))->state = SUSPECT;
		hand_over_start(g, is("named-successor") ? id(1) : 0);
		wait_as_master(MILLISECOND);
		assert_only_in("nothing", traced(RULE_HAND_OVER_FAILED));
	}
}

static void a_named_successor_stays_eligible_after_a_lost_offer(void **state)
{
	begin(new_master());
	hand_over_start(g, id(1));
	assert_int_equal(lease_deadline(g), instant_min(l->renew_at, g->hand_over.offer_until));
	assert_int_equal(hand_over_deadline(g), g->hand_over.offer_until);
	member_find(g, id(1))->state = SUSPECT;
	wait_as_master(200 * MILLISECOND);
	assert_int_equal(hand_over_deadline(g), g->hand_over.until);
	member_find(g, id(1))->state = REACHABLE;
	hand_over_offer(g, 0); /* as a master does when it stops */
	assert_true(queued(1, MESSAGE_OFFER));
}

static void writes_pause_for_half_a_second_at_most(void **state)
{
	FOR_VARIANTS("waiting waited failed")
	{
		begin(new_master());
		l->followers[1].match = l->followers[2].match = 0;
		hand_over_start(g, is("failed") ? 0 : id(1));
		wait_as_master(500 * MILLISECOND - !is("waited"));
		assert_only_in("waiting", propose() == 0);
	}
}

static void a_master_that_stays_unhealthy_hands_over(void **state)
{
	FOR_VARIANTS("right briefly interrupted tried-recently under-way no-successor")
	{
		begin(new_master());
		g->durable.config.witnesses = is("no-successor") ? 6 : 0;
		g->hand_over.unwell_next = a->now.boot + is("tried-recently") * 6 * SECOND;
		for (int second = 0; second <= 5; second++) {
			g->membership.health =
			    HEALTH_FIT + (second == 2 && is("interrupted") ? 0U : 1U);
			if (second == 5 && is("under-way"))
				hand_over_start(g, id(2));
			wait_as_master(second == 0 ? 0 : SECOND - is("briefly"));
		}
		assert_only_in("right", traced(RULE_HEALTH_HANDS_OVER));
		assert_only_in("right", queued(1, MESSAGE_OFFER));
	}
}

static void a_master_with_a_stalled_disk_offers_before_it_releases(void **state)
{
	begin(new_master());
	l->disk_overdue = true;
	for (uint32_t peer = 1; peer <= 2; peer++) {
		master_tick(g);
		master_tick(g);
		assert_true(queued(peer, MESSAGE_OFFER) && alone_acts(a));
		hand_over_on_unfit(g, id(peer));
	}
	master_tick(g);
	assert_true(queued(1, MESSAGE_RELEASE));
	advance(0);
	master_tick(g);
	assert_false(queued(1, MESSAGE_RELEASE));
}

static void only_a_master_transfers_the_lease(void **state)
{
	FOR_VARIANTS("master idle")
	{
		begin(new_master());
		hand_over_start(g, id(1));
		l->phase = is("idle") ? PHASE_IDLE : PHASE_MASTER;
		ready(1);
		assert_only_in("master", alone_sent(a, 1, MESSAGE_TRANSFER) > 0);
	}
}

static void an_automatic_transfer_to_another_node_does_not_fulfil_a_request(void **state)
{
	FOR_VARIANTS("anybody same-node other-node")
	{
		begin(new_master());
		hand_over_start(g, 0);
		hear(3, request_for(is("anybody") ? 0 : id(1U + is("other-node"))));
		ready(1);
		struct owner owner = alone_owner(a, 1);
		struct command claim = claim_of(g, &owner, &l->ballot, l->claim_epoch + 1);
		hand_over_claimed(g, &claim);
		assert_only_in("anybody same-node", queued(3, MESSAGE_ANSWER));
	}
}

static void a_refused_hand_over_ignores_a_late_ready(void **state)
{
	begin(new_master());
	hear(3, request_for(id(1)));
	g->hand_over.until = a->now.boot;
	tick_after(0);
	assert_true(answered(3, ANSWER_REFUSED, NULL));
	ready(1);
	assert_true(alone_acts(a));
}

static void a_request_after_a_restart_is_not_a_repeat(void **state)
{
	begin(new_master());
	struct envelope e = request_for(id(1));
	hear(3, e);
	e.request.command.request.incarnation++;
	hear(3, e);
	assert_true(answered(3, ANSWER_BUSY, NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_successor_that_stays_is_preferred),
	    cmocka_unit_test(a_learner_gets_no_offer),
	    cmocka_unit_test(a_voter_that_has_not_replied_yet_is_awaited),
	    cmocka_unit_test(repeated_refusals_do_not_displace_other_refusals),
	    cmocka_unit_test(only_the_reason_unfit_declines_an_offer),
	    cmocka_unit_test(a_master_starts_one_hand_over_to_another_node),
	    cmocka_unit_test(a_fulfilled_or_impossible_request_is_answered_at_once),
	    cmocka_unit_test(a_second_request_must_wait_for_the_first),
	    cmocka_unit_test(the_transfer_belongs_to_the_request_that_caused_it),
	    cmocka_unit_test(success_is_reported_when_the_successors_claim_is_applied),
	    cmocka_unit_test(a_timeout_names_the_current_obstacle),
	    cmocka_unit_test(a_hand_over_fails_early_only_if_there_is_nothing_to_wait_for),
	    cmocka_unit_test(a_named_successor_stays_eligible_after_a_lost_offer),
	    cmocka_unit_test(writes_pause_for_half_a_second_at_most),
	    cmocka_unit_test(a_master_that_stays_unhealthy_hands_over),
	    cmocka_unit_test(a_master_with_a_stalled_disk_offers_before_it_releases),
	    cmocka_unit_test(only_a_master_transfers_the_lease),
	    cmocka_unit_test(an_automatic_transfer_to_another_node_does_not_fulfil_a_request),
	    cmocka_unit_test(a_refused_hand_over_ignores_a_late_ready),
	    cmocka_unit_test(a_request_after_a_restart_is_not_a_repeat),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

/* When a voter stands for election, and what it takes from the replies (P1 to P3, P9). */
#include "tests/unit/fixtures/lease_calls.h"

static void a_voter_waits_only_for_possible_candidates_before_it(void **state)
{
	FOR_VARIANTS("candidate lost-master witness suspect")
	{
		begin(new_follower());
		candidate_postpone(g, 0);
		instant as_first = l->candidate_at;
		uint32_t other = is("lost-master") ? 1 : 2;
		g->durable.config.voters[0] = id(other);
		g->durable.config.voters[1] = id(0);
		g->durable.config.voters[2] = id(3);
		g->durable.config.witnesses = is("witness");
		member_find(g, id(other))->state = is("suspect") ? SUSPECT : REACHABLE;
		candidate_postpone(g, 0);
		assert_only_in("candidate", l->candidate_at > as_first);
	}
}

static void the_wait_after_a_failure_is_random(void **state)
{
	begin(new_follower());
	candidate_postpone(g, SECOND);
	instant first = l->candidate_at;
	candidate_postpone(g, SECOND);
	assert_int_not_equal(l->candidate_at, first);
}

static void a_voter_counts_itself_whatever_its_ledger_says(void **state)
{
	begin(new_follower());
	voter_clear_grant(g);
	member_find(g, id(0))->standing = MEMBER_LEFT;
	member_find(g, id(1))->state = UNREACHABLE;
	advance(SECOND);
	candidate_tick(g);
	assert_true(queued(2, MESSAGE_PREPARE));
}

static void only_an_idle_voter_that_stays_outbids(void **state)
{
	FOR_VARIANTS("right not-a-voter stopping leaving frozen standing")
	{
		begin(new_candidate());
		if (!is("standing"))
			master_abandon(g);
		g->durable.config.voters[0] += is("not-a-voter");
		g->life.stop_asked = is("stopping");
		g->standing = is("leaving") ? STANDING_LEAVING : STANDING_MEMBER;
		g->durable.consent_to = is("frozen") ? id(1) : 0;
		candidate_outbid(g);
		assert_only_in("right", traced(RULE_CANDIDATE));
	}
}

static void a_new_ballot_exceeds_all_that_were_promised_or_seen(void **state)
{
	FOR_VARIANTS("promised seen")
	{
		begin(new_follower());
		struct envelope e = {.kind = MESSAGE_REJECT};
		*(is("seen") ? &e.reject.promised : &g->durable.promised) = alone_ballot(a, 9, 2);
		lease_message(g, id(2), &e);
		e.reject.promised = alone_ballot(a, 7, 2);
		lease_message(g, id(2), &e);
		candidate_outbid(g);
		assert_int_equal(l->ballot.counter, 10);
	}
}

static void prepare_is_repeated_to_those_who_have_not_promised(void **state)
{
	FOR_VARIANTS("right own-voter-rejects")
	{
		begin(new_candidate());
		l->open = 1U << 1;
		g->durable.promised.counter += is("own-voter-rejects");
		advance(l->resend_at - a->now.boot);
		candidate_tick(g);
		assert_false(queued(1, MESSAGE_PREPARE));
		assert_only_in("right", queued(2, MESSAGE_PREPARE));
	}
}

static void a_reject_teaches_a_higher_configuration_unless_it_is_empty(void **state)
{
	FOR_VARIANTS("right empty")
	{
		begin(new_candidate());
		struct reject m = {
		    .ballot = l->ballot, .reason = REJECT_LAGGING, .config = g->durable.config};
		m.config.version = 2;
		m.config.voter_count = is("empty") ? 0 : 3;
		candidate_on_reject(g, id(1), &m);
		assert_only_in("right", g->durable.config.version == 2);
		assert_only_in("empty", traced(RULE_CANDIDATE_LAGGING));
	}
}

/* The log holds entry 2, which is committed, and entry 3, both under ballot 5. */
static void merging_keeps_the_committed_entry_or_the_highest_ballot(void **state)
{
	FOR_VARIANTS("higher lower committed new new-without-ballot committed-gap full")
	{
		begin(new_follower());
		hear(1, peer_accept(a, 3, 3));
		advance(0);
		struct entry e = peer_accept(a, 6, 6).accept.entries[0];
		e.index = 4U - is("higher lower") - 2U * is("committed");
		e.ballot.counter = is("lower") ? 4 : 6;
		if (is("new-without-ballot"))
			e.ballot = (struct ballot){0};
		if (is("full"))
			g->log.half_size = 1;
		struct promise m = {
		    .commit = is("committed-gap") ? 4 : 1, .entry_count = 1, .entries = &e};
		assert_only_in("committed-gap full", !candidate_merge(g, &m));
		struct entry kept;
		assert_only_in("higher new new-without-ballot",
		               log_get(&g->log, e.index, &kept) &&
		                   ballot_equal(&kept.ballot, &e.ballot));
		assert_only_in("higher new new-without-ballot", g->out.op_count > 0);
	}
}

static void the_new_epoch_follows_the_highest_valid_claim(void **state)
{
	FOR_VARIANTS("higher lower not-a-claim invalid")
	{
		begin(new_candidate());
		static const uint8_t long_key[KEY_MAX_SIZE + 1];
		uint8_t bytes[sizeof long_key + 256];
		struct owner owner = alone_owner(a, 1);
		struct command c = claim_of(g, &owner, &l->ballot, is("lower") ? 3 : 7);
		c.kind = is("not-a-claim") ? COMMAND_NOOP : COMMAND_CLAIM;
		c.key = (struct bytes){long_key, is("invalid") ? sizeof long_key : 0};
		size_t size = command_encode(&c, bytes, sizeof bytes);
		assert_true(log_put(&g->log, 2, &l->ballot, (struct bytes){bytes, size}));
		g->ledger.epoch = 5;
		master_begin(g);
		assert_int_equal(l->claim_epoch, is("higher") ? 8 : 6);
	}
}

static void a_candidate_without_room_for_its_claim_gives_up(void **state)
{
	begin(new_candidate());
	g->log.half_size = 1;
	master_begin(g);
	assert_int_equal(l->phase, PHASE_IDLE);
	assert_false(queued(1, MESSAGE_ACCEPT));
}

static void the_first_lease_runs_from_before_prepare(void **state)
{
	FOR_VARIANTS("first after-a-longer-lease")
	{
		begin(new_candidate());
		instant end = l->origin.boot + g->durable.config.lease;
		if (is("after-a-longer-lease"))
			l->authority = deadline_in(&a->now, 9 * SECOND);
		advance(20 * MILLISECOND);
		master_begin(g);
		majority_replies(peer_accepted(a).accepted);
		assert_true(alone_acts(a));
		assert_int_equal(lease_left(g, &a->now), end - a->now.boot);
	}
}

static void an_unanswered_claim_is_repeated(void **state)
{
	begin(new_candidate());
	hear(1, peer_promise(a));
	assert_int_equal(lease_deadline(g), l->retry_at);
	l->resend_at = l->retry_at; /* A spurious timer must be harmless. */
	tick_after(l->retry_at - a->now.boot);
	assert_true(queued(1, MESSAGE_ACCEPT));
	assert_false(queued(1, MESSAGE_TRANSFER));
}

static void a_successor_that_is_ready_does_not_retract(void **state)
{
	begin(new_follower());
	struct offer m = {l->grant.ballot, 2};
	candidate_on_offer(g, id(1), &m);
	assert_true(queued(1, MESSAGE_READY));
	l->disk_overdue = true;
	candidate_on_offer(g, id(1), &m);
	assert_false(queued(1, MESSAGE_REJECT));
}

static void a_transfer_needs_a_valid_claim(void **state)
{
	static const uint8_t padding[sizeof l->transfer_claim];
	FOR_VARIANTS("right truncated too-long")
	{
		begin(new_follower());
		candidate_on_offer(g, id(1), &(struct offer){l->grant.ballot, 2});
		uint8_t bytes[512];
		struct transfer m = {.ballot = l->grant.ballot,
		                     .successor = l->ballot,
		                     .owner = self_owner(g),
		                     .last_index = 2,
		                     .round = 1};
		struct command c = claim_of(g, &m.owner, &m.successor, 2);
		c.value = (struct bytes){padding, is("too-long") ? sizeof padding : 0};
		m.claim = (struct bytes){bytes,
		                         command_encode(&c, bytes, sizeof bytes) - is("truncated")};
		candidate_on_transfer(g, &m);
		assert_only_in("right", l->phase == PHASE_CLAIMING);
		advance(20 * MILLISECOND);
		candidate_tick(g);
		assert_only_in("right", queued(2, MESSAGE_TRANSFER));
	}
}

static void entries_collected_in_an_earlier_term_start_no_round(void **state)
{
	begin(new_candidate());
	master_begin(g);
	l->append_waits = true;
	advance(0);
	struct accepted m = peer_accepted(a).accepted;
	master_on_accepted(g, id(1), &m);
	assert_false(queued(1, MESSAGE_ACCEPT));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_voter_waits_only_for_possible_candidates_before_it),
	    cmocka_unit_test(the_wait_after_a_failure_is_random),
	    cmocka_unit_test(a_voter_counts_itself_whatever_its_ledger_says),
	    cmocka_unit_test(only_an_idle_voter_that_stays_outbids),
	    cmocka_unit_test(a_new_ballot_exceeds_all_that_were_promised_or_seen),
	    cmocka_unit_test(prepare_is_repeated_to_those_who_have_not_promised),
	    cmocka_unit_test(a_reject_teaches_a_higher_configuration_unless_it_is_empty),
	    cmocka_unit_test(merging_keeps_the_committed_entry_or_the_highest_ballot),
	    cmocka_unit_test(the_new_epoch_follows_the_highest_valid_claim),
	    cmocka_unit_test(a_candidate_without_room_for_its_claim_gives_up),
	    cmocka_unit_test(the_first_lease_runs_from_before_prepare),
	    cmocka_unit_test(an_unanswered_claim_is_repeated),
	    cmocka_unit_test(a_successor_that_is_ready_does_not_retract),
	    cmocka_unit_test(a_transfer_needs_a_valid_claim),
	    cmocka_unit_test(entries_collected_in_an_earlier_term_start_no_round),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

/* The master's rounds (P5): who receives which entries, when they are repeated, and what counts. */
#include "tests/unit/fixtures/lease_calls.h"

/* Node 3 starts to catch up. */
static void add_learner(void)
{
	g->voters.training = id(3);
	master_follow(g);
}

static void rounds_go_to_the_voters_and_the_learner(void **state)
{
	FOR_VARIANTS("learning dismissed")
	{
		begin(new_master());
		add_learner();
		l->followers[3].match = g->log.last;
		if (is("dismissed"))
			g->voters.training = 0;
		master_follow(g);
		assert_int_equal(l->followers[1].match, g->log.last);
		assert_only_in("learning", l->followers[3].match == g->log.last);
		master_round(g);
		assert_only_in("learning", queued(3, MESSAGE_ACCEPT));
	}
}

static void a_learners_acceptance_does_not_count(void **state)
{
	begin(new_master());
	add_learner();
	propose();
	struct accepted m = peer_accepted(a).accepted;
	master_on_accepted(g, id(3), &m);
	assert_int_equal(l->rounds[m.round % ROUNDS_MAX].accepted, 0);
}

static void a_commit_needs_a_majority_of_all_voters(void **state)
{
	begin(new_master());
	propose();
	g->durable.config.voters[2] = id(3); /* Nothing is known about this voter yet. */
	majority_replies(peer_accepted(a).accepted);
	assert_true(g->log.commit < g->log.last);
}

static void a_backlog_is_split_into_messages_of_bounded_size(void **state)
{
	static const uint8_t large[ENTRIES_BYTES_MAX / 12];
	begin(new_master());
	uint64_t first = g->log.last + 1;
	for (uint64_t i = 0; i < 13; i++)
		assert_true(
		    log_put(&g->log, first + i, &l->ballot, (struct bytes){large, sizeof large}));
	l->followers[2].next = g->log.last + 1;
	master_round(g);
	assert_int_equal(l->followers[1].next, first + 12);
}

static void a_round_stops_when_the_own_voter_ends_the_ballot(void **state)
{
	begin(new_master());
	g->durable.promised.counter++;
	g->life.stop_asked = true;
	master_round(g);
	assert_false(alone_acts(a));
	assert_false(queued(1, MESSAGE_ACCEPT));
}

static void a_full_log_refuses_a_write_without_a_round(void **state)
{
	begin(new_master());
	g->log.half_size = 1;
	assert_int_equal(propose(), 0);
	assert_false(queued(1, MESSAGE_ACCEPT));
}

static void the_retry_timer_runs_while_entries_are_uncommitted(void **state)
{
	begin(new_master());
	master_round(g);
	assert_int_equal(l->retry_at, NEVER);
	propose();
	struct accepted first = peer_accepted(a).accepted;
	propose();
	majority_replies(first);
	assert_int_equal(l->retry_at, a->now.boot + l->retry_delay);
	majority_replies(peer_accepted(a).accepted);
	assert_int_equal(l->retry_at, NEVER);
}

static void collected_entries_leave_when_the_round_has_a_majority(void **state)
{
	begin(new_master());
	propose();
	propose();
	struct accepted m = peer_accepted(a).accepted;
	advance(0);
	for (int i = 0; i < 4; i++)
		propose();
	master_on_accepted(g, id(1), &m);
	assert_false(queued(1, MESSAGE_ACCEPT));
	master_on_accepted(g, id(2), &m);
	assert_true(queued(1, MESSAGE_ACCEPT));
	assert_int_equal(l->followers[1].next, g->log.last + 1);
}

static void entries_do_not_wait_for_an_empty_round(void **state)
{
	begin(new_master());
	master_round(g);
	struct bytes noop = peer_accept(a, 3, 3).accept.entries[0].command;
	for (int i = 0; i < 3; i++)
		assert_true(log_put(&g->log, g->log.last + 1, &l->ballot, noop));
	advance(0);
	propose();
	assert_true(queued(1, MESSAGE_ACCEPT));
}

static void without_group_commit_six_rounds_of_entries_may_be_open(void **state)
{
	FOR_VARIANTS("six five six-empty six-then-answered")
	{
		begin(new_master());
		g->settings.early_replies_off = true;
		for (int i = is("five"); i < 6; i++) {
			if (is("six-empty"))
				master_round(g);
			else
				propose();
		}
		if (is("six-then-answered")) {
			master_round(g);
			majority_replies(peer_accepted(a).accepted);
		}
		advance(0);
		propose();
		assert_only_in("six", !queued(1, MESSAGE_ACCEPT));
	}
}

static void a_delayed_reply_takes_nothing_back(void **state)
{
	begin(new_master());
	master_round(g);
	struct accepted delayed = peer_accepted(a).accepted;
	advance(MILLISECOND);
	propose();
	majority_replies(peer_accepted(a).accepted);
	majority_replies(delayed);
	assert_int_equal(lease_left(g, &a->now), g->durable.config.lease);
	assert_int_equal(l->followers[1].match, g->log.last);
	assert_int_equal(l->followers[1].next, g->log.last + 1);
}

static void a_gap_is_filled_soon(void **state)
{
	FOR_VARIANTS("gap gap-before-renewal trimmed no-gap fetched earlier-round early own-voter")
	{
		begin(new_master());
		uint32_t from = is("own-voter") ? 0 : 1;
		propose();
		struct accepted m = peer_accepted(a).accepted;
		if (is("gap-before-renewal"))
			master_round(g);
		m.match = is("trimmed") ? 0 : m.match - !is("no-gap fetched");
		m.round -= is("earlier-round");
		m.early = is("early");
		l->followers[from].next = g->log.last + !is("fetched");
		instant retry_at = l->retry_at;
		master_on_accepted(g, id(from), &m);
		assert_only_in("gap gap-before-renewal", l->retry_at < retry_at);
		assert_only_in("gap gap-before-renewal trimmed",
		               l->followers[from].next <= g->log.last);
	}
}

static void a_retry_repeats_only_entries_that_are_overdue(void **state)
{
	FOR_VARIANTS("overdue recent acknowledged")
	{
		begin(new_master());
		a->hold = true;
		propose();
		if (is("acknowledged"))
			hear(1, peer_accepted(a));
		l->retry_at = a->now.boot;
		tick_after(l->retry_delay - is("recent"));
		assert_only_in("overdue", last_sent(1, MESSAGE_ACCEPT)->accept.entry_count > 0);
	}
}

static void a_retry_does_not_skip_a_reported_gap(void **state)
{
	begin(new_master());
	a->hold = true;
	struct accepted m = peer_accepted(a).accepted;
	propose();
	m.round = l->round_number;
	m.match--; /* A restarted voter reports less than it has acknowledged. */
	master_on_accepted(g, id(1), &m);
	tick_after(l->retry_delay);
	assert_int_equal(last_sent(1, MESSAGE_ACCEPT)->accept.first_index, m.match + 1);
}

static void the_configuration_is_sent_until_a_reply_names_it(void **state)
{
	FOR_VARIANTS("current older")
	{
		begin(new_master());
		master_follow(g);
		struct envelope e = peer_accepted(a);
		e.accepted.config_version -= is("older");
		hear(1, e);
		tick_after(l->renew_at - a->now.boot);
		assert_only_in("older", last_sent(1, MESSAGE_ACCEPT)->accept.has_config);
	}
}

static void a_reject_counts_from_a_follower_while_the_ballot_is_in_use(void **state)
{
	FOR_VARIANTS("right abandoned not-a-voter nobody promised")
	{
		begin(new_candidate());
		master_begin(g);
		if (is("abandoned"))
			master_abandon(g);
		struct reject m = {.ballot = l->ballot,
		                   .reason = is("promised") ? REJECT_PROMISED : REJECT_CONFIG,
		                   .config = g->durable.config};
		m.config.version = 2;
		master_on_reject(g, is("nobody") ? 0 : id(is("not-a-voter") ? 3 : 1), &m);
		assert_only_in("right", g->durable.config.version == 2);
		assert_only_in("right abandoned", l->phase != PHASE_CLAIMING);
	}
}

static void an_abandoned_ballot_ignores_the_renewal_timer(void **state)
{
	begin(new_master());
	uint64_t round = l->round_number;
	master_abandon(g);
	l->renew_at = a->now.boot;
	assert_true(lease_deadline(g) > a->now.boot);
	master_tick(g);
	assert_int_equal(l->round_number, round);
}

static void only_a_master_reviews_the_voters(void **state)
{
	begin(new_candidate());
	master_begin(g);
	instant look_at = g->voters.look_at;
	master_tick(g);
	assert_int_equal(g->voters.look_at, look_at);
}

static void a_reply_counts_for_the_round_that_it_names(void **state)
{
	begin(new_master());
	advance(MILLISECOND);
	master_round(g);
	struct accepted first = peer_accepted(a).accepted;
	advance(MILLISECOND);
	master_round(g);
	majority_replies(first);
	assert_int_equal(lease_left(g, &a->now), g->durable.config.lease - MILLISECOND);
}

static void the_master_sends_no_entries_to_itself(void **state)
{
	begin(new_master());
	propose();
	assert_int_equal(l->followers[1].sent_round, l->round_number);
	assert_int_equal(l->followers[0].sent_round, 0);
}

static void the_commit_index_never_passes_the_end_of_the_log(void **state)
{
	begin(new_master());
	l->followers[1].match = l->followers[2].match = g->log.last + 1;
	majority_replies(peer_accepted(a).accepted);
	assert_int_equal(g->log.commit, g->log.last);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(rounds_go_to_the_voters_and_the_learner),
	    cmocka_unit_test(a_learners_acceptance_does_not_count),
	    cmocka_unit_test(a_commit_needs_a_majority_of_all_voters),
	    cmocka_unit_test(a_backlog_is_split_into_messages_of_bounded_size),
	    cmocka_unit_test(a_round_stops_when_the_own_voter_ends_the_ballot),
	    cmocka_unit_test(a_full_log_refuses_a_write_without_a_round),
	    cmocka_unit_test(the_retry_timer_runs_while_entries_are_uncommitted),
	    cmocka_unit_test(collected_entries_leave_when_the_round_has_a_majority),
	    cmocka_unit_test(entries_do_not_wait_for_an_empty_round),
	    cmocka_unit_test(without_group_commit_six_rounds_of_entries_may_be_open),
	    cmocka_unit_test(a_delayed_reply_takes_nothing_back),
	    cmocka_unit_test(a_gap_is_filled_soon),
	    cmocka_unit_test(a_retry_repeats_only_entries_that_are_overdue),
	    cmocka_unit_test(a_retry_does_not_skip_a_reported_gap),
	    cmocka_unit_test(the_configuration_is_sent_until_a_reply_names_it),
	    cmocka_unit_test(a_reject_counts_from_a_follower_while_the_ballot_is_in_use),
	    cmocka_unit_test(an_abandoned_ballot_ignores_the_renewal_timer),
	    cmocka_unit_test(only_a_master_reviews_the_voters),
	    cmocka_unit_test(a_reply_counts_for_the_round_that_it_names),
	    cmocka_unit_test(the_master_sends_no_entries_to_itself),
	    cmocka_unit_test(the_commit_index_never_passes_the_end_of_the_log),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

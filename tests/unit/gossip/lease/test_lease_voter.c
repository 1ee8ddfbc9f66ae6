/* The voter's rules V1 to V6 and the rate guard: what it grants, and when it answers. */
#include "tests/unit/fixtures/prepared_core.h"

static struct envelope renewal(void)
{
	return peer_accept(a, 3, 2);
}

static struct envelope prepare(void)
{
	return (struct envelope){.kind = MESSAGE_PREPARE,
	                         .prepare = {.ballot = alone_ballot(a, 6, 2),
	                                     .owner = alone_owner(a, 2),
	                                     .config = g->durable.config,
	                                     .commit = 1}};
}

static uint32_t sent(enum message_kind kind)
{
	return alone_sent(a, ALONE_MAX, kind);
}

static const struct envelope *last(enum message_kind kind)
{
	assert_true(sent(kind) > 0);
	return &alone_last(a, ALONE_MAX, kind)->e;
}

static void end_grant(void)
{
	g->lease.grant.live = false;
	g->lease.candidate_at = NEVER;
}

/* ---- grants ---- */

static void a_voter_reports_the_loss_of_another_master_once(void **state)
{
	FOR_VARIANTS("expiry exit candidate-expiry candidate-exit own-grant not-a-voter")
	{
		begin(new_follower());
		if (is("candidate-expiry candidate-exit"))
			g->lease.grant.owner = alone_owner(a, 2);
		if (is("own-grant"))
			g->lease.grant.owner = g->ledger.claimant = alone_owner(a, 0);
		if (is("not-a-voter"))
			g->durable.config.voters[0] = 1;
		struct owner owner = g->lease.grant.owner;
		advance(is("exit candidate-exit") ? 0 : 2 * SECOND);
		voter_expire(g);
		voter_on_exit(g, &owner);
		assert_false(g->lease.grant.live);
		assert_int_equal(traced(RULE_MASTER_LOST), is("expiry exit"));
	}
}

static void a_live_grant_rejects_a_candidate_and_says_for_how_long(void **state)
{
	begin(new_follower());
	advance(SECOND);
	hear(2, prepare());
	const struct reject *m = &last(MESSAGE_REJECT)->reject;
	assert_int_equal(m->reason, REJECT_GRANT);
	assert_int_equal(m->grant.owner.node, alone_id(a, 1));
	assert_in_range(m->grant.left, 539 * MILLISECOND, 542 * MILLISECOND);
	assert_int_equal(g->durable.promised.counter, 5);
	advance(SECOND);
	assert_int_equal(voter_grant_now(g).left, 0);
}

static void only_an_older_round_of_the_same_grant_extends_nothing(void **state)
{
	FOR_VARIANTS("newer older other-ballot other-owner")
	{
		begin(new_follower());
		struct voter_grant *v = &g->lease.grant;
		struct deadline before = v->excluded_until;
		v->round = 10;
		v->base_set = false; /* as after a transfer */
		struct envelope e = renewal();
		e.accept.round = is("newer") ? 11 : 9;
		e.accept.ballot.counter += is("other-ballot");
		e.accept.owner.incarnation.nonce += is("other-owner");
		if (is("other-owner"))
			end_grant();
		advance(SECOND);
		hear(1, e);
		assert_int_equal(v->excluded_until.boot - before.boot, is("older") ? 0 : SECOND);
		assert_int_equal(v->excluded_until.raw - before.raw, is("older") ? 0 : SECOND);
		assert_only_in("older", last(MESSAGE_ACCEPTED)->accepted.round == 0);
		assert_only_in("older", !v->base_set);
	}
}

/* ---- the rate guard ---- */

static bool rejected_as_slow(duration voter_clock, duration owner_clock)
{
	struct envelope e = renewal();
	e.accept.ballot.counter += is("other-ballot");
	e.accept.echo_voter = voter_clock;
	e.accept.echo_received = e.accept.owner_sent = owner_clock;
	alone_forget(a);
	hear(1, e);
	return sent(MESSAGE_REJECT) > 0 && last(MESSAGE_REJECT)->reject.reason == REJECT_SLOW;
}

static void a_master_whose_clock_is_slow_for_ten_seconds_is_rejected(void **state)
{
	FOR_VARIANTS("slow tolerable too-short future-echo backwards expired other-ballot no-base")
	{
		begin(new_follower());
		a->hold = true;
		g->lease.grant.excluded_until = deadline_in(&g->now, 60 * SECOND);
		advance(5 * SECOND);
		hear(1, renewal()); /* does not restart the measurement */
		advance(6 * SECOND);
		if (is("expired"))
			end_grant();
		if (is("no-base"))
			g->lease.grant.base_set = false;
		duration ours = (11 + is("future-echo") - 2 * is("too-short")) * SECOND;
		duration theirs = ours / 1000 * (is("tolerable") ? 996 : 994);
		assert_only_in("slow", rejected_as_slow(ours, is("backwards") ? -SECOND : theirs));
		assert_only_in("slow", traced(RULE_OWNER_SLOW));
		assert_only_in("slow", rejected_as_slow(0, 0));
	}
}

static void a_reply_carries_the_clock_of_its_own_grant_only(void **state)
{
	FOR_VARIANTS("same-ballot overtaken")
	{
		begin(new_follower());
		a->hold = true;
		hear(1, peer_accept(a, 3, 3));
		struct envelope e = peer_accept(a, 3, 4);
		e.accept.ballot.counter += is("overtaken");
		hear(1, e);
		advance(MILLISECOND);
		alone_report_next(a);
		assert_int_equal(last(MESSAGE_ACCEPTED)->accepted.voter_clock,
		                 is("overtaken") ? 0 : MILLISECOND);
	}
}

/* ---- configurations and promises ---- */

static void a_higher_configuration_must_be_present_and_have_voters(void **state)
{
	FOR_VARIANTS("right absent empty")
	{
		begin(new_follower());
		struct accept m = renewal().accept;
		m.config = g->durable.config;
		m.config.version = m.config_version = 2;
		m.config.voter_count = is("empty") ? 0 : 3;
		m.has_config = !is("absent");
		voter_on_accept(g, alone_id(a, 1), &m);
		assert_only_in("right", g->durable.config.version == 2);
	}
}

static void an_idle_voter_has_no_ballot_to_abandon(void **state)
{
	begin(new_follower());
	end_grant();
	struct prepare m = prepare().prepare;
	m.config.ballot = m.ballot;
	voter_on_prepare(g, alone_id(a, 2), &m);
	assert_int_equal(traced(RULE_PROMISED), 1);
	assert_int_equal(traced(RULE_CONFIG_HIGHER), 0);
	assert_int_equal(g->lease.candidate_at, NEVER);
}

static void a_promise_holds_all_missing_entries_or_is_not_sent(void **state)
{
	FOR_VARIANTS("full too-many trimmed-meanwhile candidate-ahead")
	{
		begin(new_follower());
		end_grant();
		pad_log(ENTRIES_PER_MESSAGE_MAX - !is("too-many"), 1);
		struct envelope e = prepare();
		e.prepare.commit = is("candidate-ahead") ? UINT64_MAX : 1;
		a->hold = true;
		hear(2, e);
		if (is("trimmed-meanwhile"))
			log_trim_below(&g->log, 2);
		alone_report(a);
		assert_only_in("too-many", sent(MESSAGE_REJECT));
		assert_only_in("full candidate-ahead", sent(MESSAGE_PROMISE));
		if (is("full"))
			assert_int_equal(last(MESSAGE_PROMISE)->promise.entry_count,
			                 ENTRIES_PER_MESSAGE_MAX);
	}
}

static void a_candidate_gets_its_own_promise_however_long_its_log(void **state)
{
	begin(alone_new(4, 3, NULL));
	pad_log(ENTRIES_PER_MESSAGE_MAX + 1, 1);
	alone_pass(a, 100 * MILLISECOND);
	assert_int_equal(g->lease.open, 1);
}

/* ---- entries ---- */

static void a_reply_acknowledges_exactly_what_the_log_holds(void **state)
{
	FOR_VARIANTS("right after-learning log-full")
	{
		begin(new_follower());
		if (is("after-learning"))
			hear(2, committed_entries(3, 4));
		if (is("log-full"))
			g->log.half_size = 0;
		hear(1, peer_accept(a, is("after-learning") ? 5 : 3, 5));
		assert_int_equal(last(MESSAGE_ACCEPTED)->accepted.match, is("log-full") ? 2 : 5);
		assert_int_equal(g->log.commit, is("after-learning") ? 4 : 2);
	}
}

static void a_master_learns_nothing_from_its_own_round(void **state)
{
	begin(new_master());
	struct accept m = peer_accept(a, g->log.last + 1, g->log.last + 1).accept;
	assert_true(log_put(&g->log, m.first_index, &g->lease.ballot, m.entries[0].command));
	g->lease.match = g->log.last;
	m.ballot = g->lease.ballot;
	m.owner = alone_owner(a, 0);
	m.commit = m.first_index++;
	struct log before = g->log;
	voter_on_accept(g, g->self, &m);
	assert_int_equal(g->log.last, before.last);
	assert_int_equal(g->log.commit, before.commit);
}

/* ---- transfers ---- */

/* Node 1 hands over after entry 2. */
static struct envelope transfer(uint32_t successor)
{
	static uint8_t claim[256];
	uint8_t statement[STATEMENT_MAX];
	struct hash hash;
	struct transfer m = {.ballot = alone_ballot(a, 5, 1),
	                     .from = alone_owner(a, 1),
	                     .successor = alone_ballot(a, 5, 1),
	                     .owner = alone_owner(a, successor),
	                     .last_index = 2,
	                     .round = 1,
	                     .config_version = 1,
	                     .commit = 2};
	m.successor.hop++;
	struct command c = claim_of(g, &m.owner, &m.successor, 2);
	m.claim = (struct bytes){claim, command_encode(&c, claim, sizeof claim)};
	hash_bytes(SEAL_QUICK, claim, m.claim.size, &hash);
	size_t size =
	    transfer_statement(&g->durable.cluster, &g->durable.generation, &m, &hash, statement);
	statement_sign(SEAL_QUICK, &a->keys[1], statement, size, m.signature);
	return (struct envelope){.kind = MESSAGE_TRANSFER, .transfer = m};
}

static void a_transfer_needs_a_known_signer_and_room_for_its_claim(void **state)
{
	FOR_VARIANTS("right unknown-signer log-full")
	{
		begin(new_follower());
		end_grant();
		struct envelope e = transfer(2);
		e.transfer.from.node += is("unknown-signer");
		if (is("log-full"))
			g->log.half_size = 0;
		hear(2, e);
		assert_only_in("right", sent(MESSAGE_ACCEPTED));
	}
}

static void a_late_transfer_keeps_the_entries_after_its_claim(void **state)
{
	FOR_VARIANTS("accepted learned")
	{
		begin(new_follower());
		struct envelope late = transfer(2);
		struct envelope e = peer_accept(a, 4, 4);
		e.accept.ballot = late.transfer.successor;
		e.accept.owner = late.transfer.owner;
		if (is("accepted"))
			hear(1, late);
		hear(2, is("accepted") ? e : committed_entries(3, 4));
		alone_forget(a);
		hear(1, late);
		assert_int_equal(last(MESSAGE_ACCEPTED)->accepted.match, 4);
	}
}

static void the_successor_claims_once_its_voter_has_taken_the_transfer(void **state)
{
	begin(new_follower());
	struct envelope e = transfer(0);
	g->lease.phase = PHASE_TAKING;
	g->lease.ballot = e.transfer.successor;
	g->lease.taking_from = e.transfer.ballot;
	g->lease.origin = g->now;
	g->lease.attempt = deadline_in(&g->now, SECOND);
	hear(1, e);
	assert_int_equal(g->lease.phase, PHASE_CLAIMING);
}

/* ---- the disk ---- */

static void a_round_without_news_waits_only_for_earlier_writes(void **state)
{
	FOR_VARIANTS("all-stored learned-entries learned-config new-ballot")
	{
		begin(new_follower());
		a->hold = true;
		if (is("learned-entries"))
			hear(2, committed_entries(3, 3));
		struct envelope e = committed_entries(2, 2);
		e.entries.config = g->durable.config;
		e.entries.config.version++;
		if (is("learned-config"))
			hear(2, e);
		e = peer_accept(a, 2, 2);
		e.accept.config_version = g->durable.config.version;
		e.accept.ballot.counter += is("new-ballot");
		hear(1, e);
		hear(1, e);
		assert_only_in("all-stored", sent(MESSAGE_ACCEPTED));
		alone_report(a);
		assert_int_equal(sent(MESSAGE_ACCEPTED), 2);
		assert_int_equal(g->lease.waiting_count, 0);
	}
}

static void an_overdue_disk_must_complete_a_write_before_any_reply(void **state)
{
	begin(new_follower());
	g->lease.disk_overdue = true;
	hear(1, renewal());
	assert_int_equal(sent(MESSAGE_ACCEPTED), 0);
	hear(1, peer_accept(a, 3, 3));
	assert_int_equal(sent(MESSAGE_ACCEPTED), 1);
}

static void a_failed_write_silences_its_reply_and_later_ones(void **state)
{
	FOR_VARIANTS("right this-write earlier-write before-the-round")
	{
		begin(new_follower());
		a->hold = true;
		g->store_failed = is("before-the-round");
		hear(1, peer_accept(a, 3, 3));
		g->store_failed = is("earlier-write");
		assert_only_in("earlier-write", !voter_disk_well(g));
		effects_begin(&g->out);
		voter_persisted(g, a->asked, is("this-write"));
		assert_only_in("right", g->out.count > 0);
	}
}

static void replies_that_overflow_the_queue_are_dropped(void **state)
{
	begin(new_follower());
	a->hold = true;
	for (int i = 0; i <= WAITING_MAX; i++)
		hear(1, peer_accept(a, 3, 3));
	end_grant();
	hear(2, prepare());
	assert_int_equal(g->lease.waiting_count, WAITING_MAX);
	assert_int_equal(a->sent_count, 0);
}

static void only_a_round_that_extends_the_grant_gets_an_early_reply(void **state)
{
	FOR_VARIANTS("newer older")
	{
		begin(new_follower());
		config_times(&g->durable.config, PROFILE_LAN);
		a->hold = true;
		hear(1, peer_accept(a, 3, 3));
		advance(60 * MILLISECOND);
		struct envelope e = renewal();
		e.accept.round = is("older") ? 1 : 3;
		hear(1, e);
		assert_only_in("newer", sent(MESSAGE_ACCEPTED));
	}
}

static void the_disk_is_tested_periodically_unless_a_write_is_pending(void **state)
{
	FOR_VARIANTS("node witness failed pending")
	{
		begin(new_follower());
		g->durable.role = is("witness") ? ROLE_WITNESS : ROLE_NODE;
		g->store_failed = is("failed");
		g->lease.disk_asked = is("pending") ? g->now.boot : NEVER;
		advance(10 * SECOND);
		voter_tick(g);
		voter_tick(g);
		assert_only_in("pending", !g->persist_open);
		assert_only_in("failed", g->lease.rewrite_number != 0);
		assert_int_equal(traced(RULE_DISK_OVERDUE), is("pending"));
		duration period = (is("witness") ? 60 : 10) * SECOND;
		assert_int_equal(g->lease.disk_check_at - g->now.boot,
		                 is("failed") ? 2 * SECOND : period);
	}
}

static void the_durable_record_is_added_to_a_batch_that_is_already_open(void **state)
{
	FOR_VARIANTS("configuration disk-test")
	{
		begin(new_follower());
		struct config next = g->durable.config;
		next.version++;
		advance(10 * SECOND);
		persist_cut_above(g, g->log.last);
		if (is("configuration"))
			voter_adopt_config(g, &next);
		else
			voter_tick(g);
		assert_true(g->persist_durable_wanted);
		assert_false(g->persist_lazy);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_voter_reports_the_loss_of_another_master_once),
	    cmocka_unit_test(a_live_grant_rejects_a_candidate_and_says_for_how_long),
	    cmocka_unit_test(only_an_older_round_of_the_same_grant_extends_nothing),
	    cmocka_unit_test(a_master_whose_clock_is_slow_for_ten_seconds_is_rejected),
	    cmocka_unit_test(a_reply_carries_the_clock_of_its_own_grant_only),
	    cmocka_unit_test(a_higher_configuration_must_be_present_and_have_voters),
	    cmocka_unit_test(an_idle_voter_has_no_ballot_to_abandon),
	    cmocka_unit_test(a_promise_holds_all_missing_entries_or_is_not_sent),
	    cmocka_unit_test(a_candidate_gets_its_own_promise_however_long_its_log),
	    cmocka_unit_test(a_reply_acknowledges_exactly_what_the_log_holds),
	    cmocka_unit_test(a_master_learns_nothing_from_its_own_round),
	    cmocka_unit_test(a_transfer_needs_a_known_signer_and_room_for_its_claim),
	    cmocka_unit_test(a_late_transfer_keeps_the_entries_after_its_claim),
	    cmocka_unit_test(the_successor_claims_once_its_voter_has_taken_the_transfer),
	    cmocka_unit_test(a_round_without_news_waits_only_for_earlier_writes),
	    cmocka_unit_test(an_overdue_disk_must_complete_a_write_before_any_reply),
	    cmocka_unit_test(a_failed_write_silences_its_reply_and_later_ones),
	    cmocka_unit_test(replies_that_overflow_the_queue_are_dropped),
	    cmocka_unit_test(only_a_round_that_extends_the_grant_gets_an_early_reply),
	    cmocka_unit_test(the_disk_is_tested_periodically_unless_a_write_is_pending),
	    cmocka_unit_test(the_durable_record_is_added_to_a_batch_that_is_already_open),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

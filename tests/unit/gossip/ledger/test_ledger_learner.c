/* Catching up: when and whom a node asks, what it takes, and how it tells others. */
#include "tests/unit/fixtures/prepared_core.h"

/* Packets and frames of that kind in the last step and since. */
static uint32_t emitted(enum message_kind kind)
{
	uint32_t count = 0;
	for (const struct effect *e = g->out.list; e < g->out.list + g->out.count; e++)
		count += (e->kind == EFFECT_PACKET && e->packet.message == kind) ||
		         (e->kind == EFFECT_FRAME && e->frame.message == kind);
	return count;
}

/* A follower that has already told others of entry 2. */
static void begin_idle(void)
{
	begin(new_follower());
	advance(20 * MILLISECOND);
	learner_tick(g);
	effects_begin(&g->out);
	assert_int_equal(learner_deadline(g), NEVER);
}

static void hint(uint32_t node, uint64_t commit)
{
	learner_hint(g, alone_id(a, node), commit);
}

static const struct fetch *await_fetch(uint32_t node)
{
	advance(300 * MILLISECOND);
	alone_step(a, &(struct input){.kind = INPUT_TICK});
	assert_int_equal(alone_sent(a, node, MESSAGE_FETCH), 1);
	return &alone_last(a, node, MESSAGE_FETCH)->e.fetch;
}

/* The core's own rows, as a snapshot of entry 5 with a newer configuration. */
static struct snapshot snapshot(void)
{
	ledger_pin_snapshot(g);
	struct snapshot m = {.index = 5,
	                     .config = g->durable.config,
	                     .epoch = 1,
	                     .total = g->ledger.snapshot_size,
	                     .chunk = {g->ledger.snapshot, g->ledger.snapshot_size}};
	m.config.version++;
	return m;
}

/* ---- asking ---- */

static void a_node_fetches_at_once_unless_the_master_sends_it_entries(void **state)
{
	FOR_VARIANTS("voter trainee member empty-voter up-to-date membership-only frozen")
	{
		begin_idle();
		if (is("trainee member"))
			g->durable.config.voters[0] = 1;
		if (is("empty-voter"))
			log_reset(&g->log, 0);
		g->lease.grant.live = is("trainee");
		g->settings.membership_only = is("membership-only");
		g->durable.consent_to = is("frozen") ? alone_id(a, 2) : 0;
		instant start = g->now.boot;
		hint(1, is("up-to-date") ? 2 : 5);
		advance(MILLISECOND);
		hint(2, is("up-to-date") ? 2 : 6); /* does not postpone the fetch */
		assert_only_in("member empty-voter", learner_deadline(g) == start);
		assert_only_in("voter trainee", learner_deadline(g) == start + 300 * MILLISECOND);
		assert_only_in("up-to-date membership-only frozen", learner_deadline(g) == NEVER);
	}
}

static void the_reachable_member_that_knows_most_is_asked(void **state)
{
	FOR_VARIANTS("higher lower unreachable")
	{
		begin_idle();
		hint(1, 5);
		hint(2, is("higher") ? 6 : 4);
		member_set_state(g, member(3), UNREACHABLE);
		if (is("unreachable"))
			member_set_state(g, member(1), UNREACHABLE);
		assert_int_equal(await_fetch(is("lower") ? 1 : 2)->applied, 2);
	}
}

static void a_node_without_a_source_follows_the_next_hint(void **state)
{
	begin_idle();
	hint(1, 5);
	for (uint32_t node = 1; node <= 3; node++)
		member_set_state(g, member(node), UNREACHABLE);
	advance(SECOND);
	learner_tick(g);
	assert_int_equal(emitted(MESSAGE_FETCH), 0);
	hint(2, 4);
	assert_int_equal(g->learner.source, alone_id(a, 2));
}

static void fetching_continues_until_the_target_is_reached(void **state)
{
	FOR_VARIANTS("all part from-master unasked")
	{
		begin_idle();
		a->hold = true;
		if (!is("unasked"))
			hint(2, is("part") ? 5 : 4);
		learner_tick(g);
		assert_int_equal(emitted(MESSAGE_FETCH), 0);
		struct envelope round = peer_accept(a, 3, 4);
		round.accept.commit = 4;
		hear(1, is("from-master") ? round : committed_entries(3, 4));
		assert_only_in("part", emitted(MESSAGE_FETCH));
		assert_only_in("part", !gossip_caught_up(g));
		assert_only_in("all from-master", traced(RULE_CAUGHT_UP));
	}
}

static void a_stopped_node_sets_no_timer(void **state)
{
	begin_idle();
	hint(1, 5);
	g->standing = STANDING_STOPPED;
	assert_int_equal(learner_deadline(g), NEVER);
}

/* ---- entries ---- */

static void an_answer_holds_as_many_entries_as_fit(void **state)
{
	begin_idle();
	pad_log(13, ENTRIES_BYTES_MAX / 12);
	g->log.applied = g->log.commit = g->log.last;
	hear(2, (struct envelope){.kind = MESSAGE_FETCH, .fetch = {.applied = 2}});
	assert_int_equal(alone_sent(a, 2, MESSAGE_ENTRIES), 1);
	assert_int_equal(alone_last(a, 2, MESSAGE_ENTRIES)->e.entries.entry_count, 12);
}

static void entries_and_a_higher_configuration_are_taken(void **state)
{
	FOR_VARIANTS("right no-voters frozen claiming log-full room-for-one")
	{
		begin_idle();
		struct entries m = committed_entries(3, 7).entries;
		m.config.version += !is("claiming");
		m.config.voter_count = is("no-voters") ? 0 : 3;
		g->durable.consent_to = is("frozen") ? alone_id(a, 2) : 0;
		g->lease.phase = is("claiming") ? PHASE_CLAIMING : PHASE_IDLE;
		if (is("log-full room-for-one"))
			g->log.half_size = (uint32_t)m.entries[0].command.size - is("log-full");
		learner_on_entries(g, alone_id(a, 2), &m);
		assert_int_equal(g->log.commit, is("frozen claiming log-full") ? 2 : 7);
		assert_only_in("no-voters frozen claiming", g->durable.config.version == 1);
	}
}

static void a_learned_entry_raises_the_ballot_of_its_slot(void **state)
{
	begin_idle();
	hear(1, peer_accept(a, 3, 3));
	struct entry entry = committed_entries(3, 3).entries.entries[0];
	entry.ballot.counter = 6;
	assert_true(learner_take(g, &entry, 1, 3));
	assert_int_equal(log_ballot(&g->log, 3).counter, 6);
}

static void a_member_applies_what_is_committed_on_the_next_tick(void **state)
{
	FOR_VARIANTS("member removed")
	{
		begin_idle();
		hear(1, peer_accept(a, 3, 3));
		g->log.commit = 3;
		g->standing = is("member") ? STANDING_MEMBER : STANDING_REMOVED;
		learner_tick(g);
		assert_only_in("member", gossip_caught_up(g));
	}
}

/* ---- snapshots ---- */

static void an_idle_node_installs_a_valid_snapshot_with_its_configuration(void **state)
{
	FOR_VARIANTS("right candidate frozen truncated too-large too-large-unasked")
	{
		begin_idle();
		hint(is("too-large-unasked") ? 2 : 1, 5);
		struct snapshot m = snapshot();
		m.chunk.size -= is("truncated");
		m.total =
		    is("too-large too-large-unasked") ? g->learner.capacity + 1 : m.chunk.size;
		g->lease.phase = is("candidate") ? PHASE_PREPARING : PHASE_IDLE;
		g->durable.consent_to = is("frozen") ? alone_id(a, 2) : 0;
		learner_on_snapshot(g, alone_id(a, 1), &m);
		assert_only_in("right", g->log.applied == 5);
		assert_only_in("right", g->durable.config.version == 2);
		assert_only_in("too-large", traced(RULE_LEDGER_FULL));
	}
}

static void a_snapshot_is_resumed_from_its_sender_while_it_is_useful(void **state)
{
	FOR_VARIANTS("right after-old-snapshot after-long-chunk other-source overtaken")
	{
		begin_idle();
		uint32_t source = is("other-source") ? 2 : 1;
		hint(source, 7);
		struct snapshot m = snapshot();
		struct snapshot stray = m;
		m.chunk.size = 10;
		learner_on_snapshot(g, alone_id(a, 1), &m);
		stray.index = is("after-old-snapshot") ? 2 : 5;
		stray.offset = is("after-long-chunk") ? 10 : 0;
		if (is("after-old-snapshot after-long-chunk"))
			learner_on_snapshot(g, alone_id(a, 1), &stray);
		if (is("overtaken"))
			hear(2, committed_entries(3, 5));
		alone_forget(a);
		const struct fetch *asked = await_fetch(source);
		assert_int_equal(asked->snapshot_index, is("other-source overtaken") ? 0 : 5);
		assert_int_equal(asked->snapshot_offset, is("other-source overtaken") ? 0 : 10);
	}
}

/* ---- telling others ---- */

static void commits_are_announced_together_and_less_often_in_a_large_cluster(void **state)
{
	FOR_VARIANTS("small thousand")
	{
		begin_idle();
		instant announced = g->now.boot;
		g->membership.active = is("thousand") ? 1000 : 4;
		for (int i = 0; i < 2; i++) {
			advance(5 * MILLISECOND);
			learner_advanced(g);
			learner_tick(g);
		}
		assert_int_equal(learner_deadline(g) - announced,
		                 (is("thousand") ? 200 : 25) * MILLISECOND);
	}
}

static void a_few_members_are_told_and_in_a_large_cluster_get_short_entries(void **state)
{
	FOR_VARIANTS("small large large-long large-trimmed no-news all-vote all-know")
	{
		begin_idle();
		g->settings.always_large = is("large large-long large-trimmed");
		pad_log(is("no-news") ? 0 : 2, is("large-long") ? 600 : 10);
		g->log.applied = g->log.commit = g->log.last;
		if (is("large-trimmed"))
			log_trim_below(&g->log, 3);
		if (is("all-vote"))
			g->durable.config.voters[g->durable.config.voter_count++] = alone_id(a, 3);
		for (uint32_t node = 1; is("all-know") && node <= 3; node++)
			member(node)->commit = g->log.commit;
		learner_advanced(g);
		advance(20 * MILLISECOND);
		learner_tick(g);
		assert_int_equal(emitted(MESSAGE_GOSSIP),
		                 4 * is("small") + 2 * is("large-long large-trimmed"));
		assert_int_equal(emitted(MESSAGE_ENTRIES), 2 * is("large"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_node_fetches_at_once_unless_the_master_sends_it_entries),
	    cmocka_unit_test(the_reachable_member_that_knows_most_is_asked),
	    cmocka_unit_test(a_node_without_a_source_follows_the_next_hint),
	    cmocka_unit_test(fetching_continues_until_the_target_is_reached),
	    cmocka_unit_test(a_stopped_node_sets_no_timer),
	    cmocka_unit_test(an_answer_holds_as_many_entries_as_fit),
	    cmocka_unit_test(entries_and_a_higher_configuration_are_taken),
	    cmocka_unit_test(a_learned_entry_raises_the_ballot_of_its_slot),
	    cmocka_unit_test(a_member_applies_what_is_committed_on_the_next_tick),
	    cmocka_unit_test(an_idle_node_installs_a_valid_snapshot_with_its_configuration),
	    cmocka_unit_test(a_snapshot_is_resumed_from_its_sender_while_it_is_useful),
	    cmocka_unit_test(commits_are_announced_together_and_less_often_in_a_large_cluster),
	    cmocka_unit_test(a_few_members_are_told_and_in_a_large_cluster_get_short_entries),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

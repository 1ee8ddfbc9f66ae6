/* How a short lease tolerates slow disks (V6, P10). */
#include "tests/unit/fixtures/lease_calls.h"

#define PATIENCE (1500 * MILLISECOND)

static void set_profile(void)
{
	config_times(&g->durable.config, is("long-lease") ? PROFILE_DEFAULT : PROFILE_LAN);
}

static void a_short_lease_gives_disks_more_time_from_level_5(void **state)
{
	FOR_VARIANTS("right long-lease old-level switched-off")
	{
		begin(new_candidate());
		set_profile();
		g->level.now = is("old-level") ? 4 : 5;
		g->settings.early_replies_off = is("switched-off");
		duration lease = g->durable.config.lease;
		assert_int_equal(slow_disk_patience(g), is("right") ? PATIENCE : lease);
		assert_int_equal(slow_disk_election_deadline(g).boot,
		                 l->origin.boot + lease + is("right") * PATIENCE);
	}
}

static void a_voter_leaves_a_rival_as_much_time_as_the_promise_took(void **state)
{
	FOR_VARIANTS("storing stored waited own-promise no-promise long-lease")
	{
		begin(new_follower());
		set_profile();
		voter_clear_grant(g);
		struct waiting_answer *reply = voter_wait(g, 1);
		reply->kind = is("no-promise") ? MESSAGE_ACCEPTED : MESSAGE_PROMISE;
		reply->to = id(is("own-promise") ? 0 : 2);
		advance(SECOND);
		if (!is("storing"))
			voter_persisted(g, 1, false);
		advance(SECOND - !is("waited"));
		candidate_tick(g);
		assert_only_in("storing stored", l->phase == PHASE_IDLE);
	}
}

static void an_early_reply_needs_a_slow_but_working_disk(void **state)
{
	FOR_VARIANTS("right quick stalled nothing-waits long-lease store-failed")
	{
		begin(new_follower());
		set_profile();
		voter_wait(g, 1);
		l->waiting_count -= is("nothing-waits");
		g->store_failed = is("store-failed");
		advance(is("stalled") ? PATIENCE + 1 : 50 * MILLISECOND - is("quick"));
		struct accept m = peer_accept(a, 3, 2).accept;
		slow_disk_reply_early(g, &m);
		assert_only_in("right", queued(1, MESSAGE_ACCEPTED));
	}
}

static void an_early_reply_needs_a_regular_reply_in_the_same_ballot(void **state)
{
	FOR_VARIANTS("right other-ballot promise old-round")
	{
		begin(new_follower());
		set_profile();
		struct envelope e = peer_accept(a, 3, 3);
		e.accept.ballot.counter++;
		struct waiting_answer reply = {.kind = is("promise") ? MESSAGE_PROMISE
		                                                     : MESSAGE_ACCEPTED,
		                               .ballot = e.accept.ballot,
		                               .round = !is("old-round"),
		                               .match = 2};
		reply.ballot.counter -= is("other-ballot");
		slow_disk_note_reply(g, &reply);
		a->hold = true;
		hear(1, e);
		advance(50 * MILLISECOND);
		e.accept.round++;
		hear(1, e);
		assert_only_in("right", queued(1, MESSAGE_ACCEPTED));
		if (is("right")) {
			const struct accepted *m = &last_sent(1, MESSAGE_ACCEPTED)->accepted;
			assert_true(m->early && m->round == e.accept.round && m->match == 0);
		}
	}
}

static void the_certified_voters_renew_while_they_store_a_new_configuration(void **state)
{
	FOR_VARIANTS("right claiming no-change minority new-voter round-zero other-round old-round "
	             "regular stored overtaken")
	{
		begin(new_master());
		advance(MILLISECOND);
		g->durable.config.version += !is("no-change");
		persist_durable(g); /* The own voter waits for this write. */
		master_round(g);
		g->durable.config.version += is("old-round");
		struct accepted m = peer_accepted(a).accepted;
		const struct round *round = &l->rounds[m.round % ROUNDS_MAX];
		m.early = !is("regular");
		m.config_version -= !is("stored");
		m.round = is("round-zero") ? 0 : m.round + (is("other-round") ? ROUNDS_MAX : 0);
		l->phase = is("claiming") ? PHASE_CLAIMING : PHASE_MASTER;
		l->authority.boot += is("overtaken") * SECOND;
		uint64_t certified = l->certified.version;
		slow_disk_renew_in_old_config(g, id(1), &m);
		slow_disk_renew_in_old_config(g, id(2U - is("minority") + is("new-voter")), &m);
		assert_only_in("right", l->authority.boot == round->deadline.boot);
		assert_int_equal(round->old_accepted >> l->certified.voter_count, 0);
		assert_int_equal(l->certified.version, certified);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_short_lease_gives_disks_more_time_from_level_5),
	    cmocka_unit_test(a_voter_leaves_a_rival_as_much_time_as_the_promise_took),
	    cmocka_unit_test(an_early_reply_needs_a_slow_but_working_disk),
	    cmocka_unit_test(an_early_reply_needs_a_regular_reply_in_the_same_ballot),
	    cmocka_unit_test(the_certified_voters_renew_while_they_store_a_new_configuration),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

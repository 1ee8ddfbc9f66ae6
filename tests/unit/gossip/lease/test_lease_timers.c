/* The lease's clocks and timers, and what a node reports about the lease. */
#include "tests/unit/fixtures/lease_calls.h"

static void an_owner_reads_the_faster_clock_and_a_voter_the_slower(void **state)
{
	const struct now from = {100, 10, 0};
	const struct now later[] = {{103, 15, 0}, {105, 13, 0}};
	for (int i = 0; i < 2; i++) {
		assert_int_equal(elapsed_owner(&later[i], &from), 5);
		assert_int_equal(elapsed_voter(&later[i], &from), 3);
	}
}

static void only_a_voter_is_a_witness(void **state)
{
	const struct config config = {.voter_count = 1, .voters = {7}, .witnesses = UINT32_MAX};
	assert_true(config_witness(&config, 7));
	assert_false(config_witness(&config, 8));
}

static void a_muted_master_stops_acting(void **state)
{
	begin(new_master());
	lease_mute_for_ever(g);
	assert_false(alone_acts(a));
}

static void a_master_acts_only_with_a_certificate(void **state)
{
	begin(new_master());
	l->authority_set = false;
	assert_false(alone_acts(a));
}

static void a_restart_observes_the_configured_quarantine(void **state)
{
	FOR_VARIANTS("right old-disk membership-only")
	{
		begin(new_follower());
		g->durable.config.quarantine = 5 * SECOND;
		g->durable.old_self = is("old-disk");
		g->settings.membership_only = is("membership-only");
		lease_start(g);
		assert_only_in("right", traced(RULE_QUARANTINE));
		assert_only_in("old-disk", traced(RULE_MUTE_FOR_EVER));
		assert_only_in("right", l->mute_until.boot == a->now.boot + 5 * SECOND);
	}
}

static void only_a_full_member_runs_the_timers(void **state)
{
	FOR_VARIANTS("right removed membership-only")
	{
		begin(new_follower());
		g->standing = is("removed") ? STANDING_REMOVED : STANDING_MEMBER;
		g->settings.membership_only = is("membership-only");
		assert_int_equal(lease_deadline(g),
		                 is("right") ? l->grant.excluded_until.boot : NEVER);
		advance(voter_disk_check_every(g));
		lease_tick(g);
		assert_only_in("right", g->persist_open);
	}
}

static void a_member_may_stand_as_soon_as_it_becomes_a_voter(void **state)
{
	begin(new_follower());
	voter_clear_grant(g);
	advance(SECOND);
	g->durable.config.voters[0] = id(3);
	candidate_tick(g);
	g->durable.config.voters[0] = id(0);
	candidate_tick(g);
	assert_true(queued(1, MESSAGE_PREPARE));
}

static void a_pending_write_sets_a_timer_that_finds_it_overdue(void **state)
{
	begin(new_follower());
	a->hold = true;
	hear(1, peer_accept(a, 3, 3));
	tick_after(lease_deadline(g) - a->now.boot);
	assert_true(l->disk_overdue && l->grant.live);
	assert_true(lease_deadline(g) > a->now.boot);
}

static void only_the_awaited_write_shows_that_the_disk_is_well(void **state)
{
	FOR_VARIANTS("right earlier-write failed never-overdue")
	{
		begin(new_follower());
		uint64_t number = persist_sync(g);
		l->disk_overdue = !is("never-overdue");
		lease_persisted(g, number - is("earlier-write"), is("failed"));
		assert_only_in("right never-overdue", voter_disk_well(g));
		assert_only_in("right", traced(RULE_DISK_WELL));
	}
}

static void a_write_postpones_the_disk_check_but_not_the_repair(void **state)
{
	FOR_VARIANTS("well store-failed")
	{
		begin(new_follower());
		instant check_at = l->disk_check_at;
		g->store_failed = is("store-failed");
		advance(SECOND);
		lease_persisted(g, persist_sync(g), false);
		assert_only_in("well", l->disk_check_at > check_at);
	}
}

static void a_former_master_does_not_name_itself(void **state)
{
	begin(new_master());
	master_abandon(g);
	assert_int_equal(lease_master(g, &a->now), 0);
}

static void a_voter_that_consented_to_a_seizure_reports_like_a_non_voter(void **state)
{
	begin(new_follower());
	voter_clear_grant(g);
	g->durable.consent_to = id(2);
	assert_false(lease_votes(g, &a->now));
	assert_int_equal(lease_master(g, &a->now), id(1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_owner_reads_the_faster_clock_and_a_voter_the_slower),
	    cmocka_unit_test(only_a_voter_is_a_witness),
	    cmocka_unit_test(a_muted_master_stops_acting),
	    cmocka_unit_test(a_master_acts_only_with_a_certificate),
	    cmocka_unit_test(a_restart_observes_the_configured_quarantine),
	    cmocka_unit_test(only_a_full_member_runs_the_timers),
	    cmocka_unit_test(a_member_may_stand_as_soon_as_it_becomes_a_voter),
	    cmocka_unit_test(a_pending_write_sets_a_timer_that_finds_it_overdue),
	    cmocka_unit_test(only_the_awaited_write_shows_that_the_disk_is_well),
	    cmocka_unit_test(a_write_postpones_the_disk_check_but_not_the_repair),
	    cmocka_unit_test(a_former_master_does_not_name_itself),
	    cmocka_unit_test(a_voter_that_consented_to_a_seizure_reports_like_a_non_voter),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

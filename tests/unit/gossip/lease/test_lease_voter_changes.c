/* How a master changes the voters and the lease's times, and how a node explains the voters. */
#include "gossip/settings.h"
#include "gossip/tags.h"
#include "tests/unit/fixtures/prepared_core.h"

static struct error why;

static void set(const char *name, const char *value)
{
	settings_apply(g, g->log.applied,
	               &(struct command){.key = text_bytes(name), .value = text_bytes(value)});
}

static struct follower *follower(uint32_t node)
{
	for (int i = 0; i < FOLLOWERS_MAX; i++) {
		if (g->lease.followers[i].node == alone_id(a, node))
			return &g->lease.followers[i];
	}
	return NULL;
}

/* A master that meets R1 and R2, and whose lease outlasts the test. */
static void begin_master(void)
{
	begin(new_master());
	g->durable.config.ballot = g->lease.ballot;
	g->lease.certified = g->durable.config;
	g->lease.authority = deadline_in(&g->now, 3600 * SECOND);
}

/* Time passes, and the nodes with these digits acknowledge the whole log. */
static void answer_after(duration length, const char *nodes)
{
	advance(length);
	for (; *nodes != '\0'; nodes++) {
		struct follower *f = follower((uint32_t)(*nodes - '0'));
		assert(f != NULL);
		f->match = g->log.last;
		f->answered_at = g->now.boot;
	}
}

static void tick_after(duration length, const char *nodes)
{
	answer_after(length, nodes);
	voters_tick(g);
}

static enum voters_going let_go(uint32_t node)
{
	return voters_let_go(g, alone_id(a, node), &why);
}

static bool votes(uint32_t node)
{
	return config_position(&g->durable.config, alone_id(a, node)) >= 0;
}

/* All zero if the plan is not told of the node. */
static struct voter_fact fact(uint32_t node)
{
	struct voter_facts facts;
	voters_facts(g, &facts);
	for (uint32_t i = 0; i < facts.count; i++) {
		if (facts.list[i].node == alone_id(a, node))
			return facts.list[i];
	}
	return (struct voter_fact){0};
}

/* ---- what the plan is told ---- */

static void only_members_that_stay_are_counted_and_only_reachable_ones_listed(void **state)
{
	FOR_VARIANTS("node witness going going-witness unreachable removed self-removed")
	{
		struct voter_facts facts;
		begin(new_follower());
		member(3)->role = is("witness going-witness") ? ROLE_WITNESS : ROLE_NODE;
		if (is("going going-witness"))
			g->voters.going[0].node = alone_id(a, 3);
		if (is("unreachable"))
			member_set_state(g, member(3), UNREACHABLE);
		if (is("removed self-removed"))
			member(is("removed") ? 3 : 0)->standing = MEMBER_REMOVED;
		voters_facts(g, &facts);
		assert_int_equal(facts.nodes, 3 + is("node unreachable"));
		assert_int_equal(facts.witnesses, is("witness"));
		assert_only_in("node witness self-removed", fact(3).node != 0);
	}
}

static void a_removed_member_is_listed_as_long_as_it_votes(void **state)
{
	begin(new_follower());
	g->durable.config.witnesses = 1U << 2;
	member(2)->standing = MEMBER_REMOVED;
	assert_true(fact(2).voter && fact(2).witness);
	assert_false(fact(2).staying);
}

static void the_master_always_counts_itself_as_healthy(void **state)
{
	begin_master();
	set("voter-patience", "1s");
	assert_int_equal(let_go(0), VOTERS_GOING);
	tick_after(2 * SECOND, "12");
	tick_after(2 * SECOND, "12");
	assert_true(fact(0).staying && fact(0).answers);
	assert_false(fact(0).stale);
}

static void members_share_a_room_if_their_tags_are_equal(void **state)
{
	begin(new_follower());
	assert_true(tags_restore(g, text_bytes("a"), text_bytes("room=east")));
	assert_true(tags_restore(g, text_bytes("b"), text_bytes("room=east")));
	assert_true(tags_restore(g, text_bytes("c"), text_bytes("room=west")));
	assert_true(tags_restore(g, text_bytes("d"), text_bytes("room=")));
	assert_int_equal(fact(0).room, fact(1).room);
	assert_int_not_equal(fact(0).room, fact(2).room);
	assert_int_equal(fact(3).room, 0);
}

/* ---- adding and dropping ---- */

static void only_a_master_that_stays_in_office_begins_a_change(void **state)
{
	FOR_VARIANTS("right first-tick lapsed handing-over stopping")
	{
		begin_master();
		let_go(2);
		if (is("first-tick"))
			voters_init(g);
		if (is("lapsed"))
			g->lease.authority = deadline_in(&g->now, 0);
		g->hand_over.offered_to = is("handing-over") ? alone_id(a, 1) : 0;
		g->life.stop_asked = is("stopping");
		tick_after(SECOND, "012");
		assert_only_in("right first-tick", fact(3).learning);
	}
}

static void a_certificate_ends_with_the_mastership(void **state)
{
	begin_master();
	assert_true(voters_ready(g));
	master_abandon(g);
	assert_false(voters_ready(g));
}

static void settled_voters_need_no_timer_and_no_resent_configuration(void **state)
{
	begin_master();
	tick_after(SECOND, "012");
	assert_int_equal(voters_deadline(g), NEVER);
	assert_true(follower(1)->knows_config);
}

static void a_learner_votes_once_a_majority_of_the_new_set_is_caught_up(void **state)
{
	begin_master();
	let_go(2);
	tick_after(SECOND, "012");
	follower(1)->match = follower(2)->match = g->log.commit - 1;
	tick_after(200 * MILLISECOND, "03");
	assert_false(votes(3));
	tick_after(200 * MILLISECOND, "013");
	assert_true(votes(3));
}

static void a_learner_that_is_no_longer_needed_gets_no_more_rounds(void **state)
{
	begin_master();
	let_go(2);
	tick_after(29 * SECOND, "012");
	assert_non_null(follower(3));
	tick_after(2 * SECOND, "012");
	assert_null(follower(3));
}

static void a_learner_that_takes_too_long_is_passed_over_for_a_minute(void **state)
{
	begin_master();
	struct voter_passed *passed = g->voters.passed;
	passed[0] = (struct voter_passed){alone_id(a, 1), g->now.boot + 60 * SECOND};
	passed[VOTERS_MAX - 1] = (struct voter_passed){alone_id(a, 2), passed[0].until};
	let_go(2);
	tick_after(SECOND, "012");
	tick_after(11 * SECOND, "012");
	assert_null(follower(3));
	/* Earlier marks are kept, and have no effect on voters. */
	assert_int_equal(passed[0].node, alone_id(a, 1));
	assert_int_equal(passed[VOTERS_MAX - 1].node, alone_id(a, 2));
	assert_true(fact(1).answers);
	advance(59 * SECOND);
	assert_false(fact(3).answers);
	advance(SECOND);
	assert_true(fact(3).answers);
}

static void a_replaced_voter_is_passed_over_only_if_it_was_reachable(void **state)
{
	FOR_VARIANTS("reachable unreachable leaving")
	{
		begin_master();
		tick_after(SECOND, "012");
		set("voter-patience", "1s");
		tick_after(2 * SECOND, "01");
		if (is("unreachable"))
			member_set_state(g, member(2), UNREACHABLE);
		if (is("leaving"))
			let_go(2);
		tick_after(2 * SECOND, "01");
		assert_false(votes(2));
		assert_only_in("reachable unreachable", traced(RULE_VOTER_SWAPPED));
		member_set_state(g, member(2), REACHABLE);
		assert_only_in("unreachable", fact(2).answers);
	}
}

/* ---- leaving ---- */

static void a_request_to_leave_ends_when_it_is_done_or_not_repeated(void **state)
{
	FOR_VARIANTS("waiting abandoned left-and-rejoined")
	{
		begin_master();
		let_go(1);
		let_go(2);
		if (is("left-and-rejoined"))
			member(2)->standing = MEMBER_LEFT;
		tick_after((is("abandoned") ? 30 : 29) * SECOND, "012");
		member(2)->standing = MEMBER_ACTIVE;
		assert_only_in("abandoned", voters_stays(g, alone_id(a, 1)));
		assert_only_in("waiting", !voters_stays(g, alone_id(a, 2)));
	}
}

static void a_needed_voter_is_refused_after_four_seconds_without_a_break(void **state)
{
	FOR_VARIANTS("stuck interrupted queued")
	{
		begin_master();
		member(3)->standing = MEMBER_REMOVED;
		for (uint32_t i = 0; is("queued") && i < VOTERS_MAX; i++)
			g->voters.going[i] = (struct voter_going){.node = i + 1, .until = NEVER};
		answer_after(2 * SECOND, "02");
		assert_int_equal(let_go(2), VOTERS_GOING);
		answer_after(2 * SECOND, is("interrupted") ? "012" : "02");
		assert_int_equal(let_go(2), VOTERS_GOING);
		answer_after(2 * SECOND, "02");
		assert_int_equal(let_go(2), is("stuck") ? VOTERS_STAYS : VOTERS_GOING);
		if (is("stuck"))
			assert_non_null(
			    strstr(why.text, "1 of the remaining voters answer and 2 are needed"));
	}
}

static void the_last_node_is_told_to_let_another_join(void **state)
{
	begin(alone_new(1, 1, NULL));
	assert_int_equal(let_go(0), VOTERS_STAYS);
	assert_non_null(strstr(why.text, "let another node join first"));
}

/* ---- the times of the lease ---- */

static void the_profile_is_named_only_when_all_its_times_apply(void **state)
{
	FOR_VARIANTS("last-step lease-left exclusion-left quarantine-left")
	{
		struct config now = {0};
		struct config next;
		bool waits;
		config_times(&now, PROFILE_LAN);
		now.profile = PROFILE_DEFAULT;
		now.lease--;
		now.exclusion += is("exclusion-left") - is("lease-left");
		now.quarantine += is("quarantine-left");
		assert_true(terms_next(&now, PROFILE_LAN, &next, &waits));
		assert_only_in("last-step", next.profile == PROFILE_LAN);
	}
}

static void another_configuration_restarts_the_wait_for_longer_leases(void **state)
{
	FOR_VARIANTS("same other-version other-ballot")
	{
		begin_master();
		struct config *c = &g->durable.config;
		set("profile", "lan");
		c->lease = 600 * MILLISECOND;
		terms_step(g);
		advance(2 * SECOND);
		c->version += is("other-version");
		c->ballot.counter += is("other-ballot");
		g->lease.ballot = c->ballot;
		g->lease.certified = *c;
		terms_step(g);
		assert_only_in("same", c->exclusion < SECOND);
	}
}

/* ---- the explanation ---- */

static void the_explanation_gives_the_wanted_number_and_what_is_missing(void **state)
{
	static const struct {
		uint32_t nodes, voters, reachable;
		const char *setting;
		bool learning;
		const char *why;
	} cases[] = {
	    {1, 1, 1, "auto", false, "1 member makes 1 voter"},
	    {4, 3, 4, "3", false, "3 voters are configured"},
	    {4, 3, 4, "5", false, "5 voters are configured, but 4 members allow only 3"},
	    {2, 1, 1, "auto", false,
	     "2 members make 2 voters; there is 1, as no other member is healthy"},
	    {3, 2, 2, "auto", false,
	     "3 members make 3 voters; there are 2, as no other member is healthy"},
	    {3, 3, 2, "auto", false,
	     "3 members make 3 voters; 1 of them unreachable and not yet replaced"},
	    {3, 2, 3, "auto", false,
	     "3 members make 3 voters; 'c' does not vote until the master sees it catch up with "
	     "the ledger"},
	    {3, 2, 3, "auto", true,
	     "3 members make 3 voters; 'c' is catching up with the ledger first"},
	};
	struct voters_view view;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		begin(alone_new(cases[i].nodes, cases[i].voters, NULL));
		set("voters", cases[i].setting);
		for (uint32_t node = cases[i].reachable; node < cases[i].nodes; node++)
			member_set_state(g, member(node), UNREACHABLE);
		g->voters.training = cases[i].learning ? alone_id(a, 2) : 0;
		gossip_voters(g, &g->now, &view);
		assert_string_equal(view.why, cases[i].why);
	}
	g->standing = STANDING_STOPPED;
	gossip_voters(g, &g->now, &view);
	assert_string_equal(view.why, "");
}

static void the_explanation_names_a_reachable_member_that_did_not_catch_up(void **state)
{
	FOR_VARIANTS("reachable unreachable")
	{
		struct voters_view view;
		begin(alone_new(3, 2, NULL));
		g->voters.passed[0] = (struct voter_passed){alone_id(a, 2), g->now.boot + SECOND};
		if (is("unreachable"))
			member_set_state(g, member(2), UNREACHABLE);
		gossip_voters(g, &g->now, &view);
		assert_only_in("reachable", strstr(view.why, "'c' did not keep up") != NULL);
		assert_only_in("unreachable", strstr(view.why, "no other member") != NULL);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_members_that_stay_are_counted_and_only_reachable_ones_listed),
	    cmocka_unit_test(a_removed_member_is_listed_as_long_as_it_votes),
	    cmocka_unit_test(the_master_always_counts_itself_as_healthy),
	    cmocka_unit_test(members_share_a_room_if_their_tags_are_equal),
	    cmocka_unit_test(only_a_master_that_stays_in_office_begins_a_change),
	    cmocka_unit_test(a_certificate_ends_with_the_mastership),
	    cmocka_unit_test(settled_voters_need_no_timer_and_no_resent_configuration),
	    cmocka_unit_test(a_learner_votes_once_a_majority_of_the_new_set_is_caught_up),
	    cmocka_unit_test(a_learner_that_is_no_longer_needed_gets_no_more_rounds),
	    cmocka_unit_test(a_learner_that_takes_too_long_is_passed_over_for_a_minute),
	    cmocka_unit_test(a_replaced_voter_is_passed_over_only_if_it_was_reachable),
	    cmocka_unit_test(a_request_to_leave_ends_when_it_is_done_or_not_repeated),
	    cmocka_unit_test(a_needed_voter_is_refused_after_four_seconds_without_a_break),
	    cmocka_unit_test(the_last_node_is_told_to_let_another_join),
	    cmocka_unit_test(the_profile_is_named_only_when_all_its_times_apply),
	    cmocka_unit_test(another_configuration_restarts_the_wait_for_longer_leases),
	    cmocka_unit_test(the_explanation_gives_the_wanted_number_and_what_is_missing),
	    cmocka_unit_test(the_explanation_names_a_reachable_member_that_did_not_catch_up),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

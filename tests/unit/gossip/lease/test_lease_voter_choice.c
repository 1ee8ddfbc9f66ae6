/* Which member the plan prefers when several could gain or lose a vote. */
#include "gossip/lease/voters_plan.h"
#include "tests/unit/fixtures/variants.h"

static bool has(struct bytes word, char letter)
{
	return memchr(word.data, letter, word.size) != NULL;
}

/*
 * One word per member, numbered from 1. M: master, v: other voter, m: no vote, t: learner,
 * w: witness, s: silent, x: silent for too long, l: leaving. A final digit is the room.
 * Three voters are wanted.
 */
static struct voter_facts cluster(const char *members)
{
	struct voter_facts facts = {.wish = 3};
	for (struct bytes word; list_next(&members, &word);) {
		uint8_t end = word.data[word.size - 1];
		struct voter_fact f = {.node = facts.count + 1,
		                       .room = end <= '9' ? end : 0,
		                       .voter = has(word, 'M') || has(word, 'v'),
		                       .witness = has(word, 'w'),
		                       .staying = !has(word, 'l'),
		                       .answers = !has(word, 's') && !has(word, 'x'),
		                       .stale = has(word, 'x'),
		                       .learning = has(word, 't')};
		if (has(word, 'M'))
			facts.master = f.node;
		facts.nodes += f.staying && !f.witness;
		facts.witnesses += f.staying && f.witness;
		voters_list(&facts, &f);
	}
	return facts;
}

static void expect_step(const char *members, enum voters_move move, node_id node)
{
	struct voter_facts facts = cluster(members);
	struct voters_plan plan;
	voters_plan(&facts, &plan);
	if (plan.move != move || plan.node != node)
		fail_msg("'%s': move %d for node %d", members, (int)plan.move, (int)plan.node);
}

static void voters_are_preferred_to_learners_and_learners_to_others(void **state)
{
	expect_step("M t m v v", VOTERS_KEEP, 0);
	expect_step("M v m t", VOTERS_ADD, 4);
}

static void a_node_is_added_before_a_witness(void **state)
{
	expect_step("M mw m", VOTERS_ADD, 3);
}

static void the_witness_comes_from_the_room_with_the_fewest_healthy_hosts(void **state)
{
	expect_step("M1 v2 mw2 mw3", VOTERS_ADD, 4);
	expect_step("M1 v2 mw2 mw3 ms3", VOTERS_ADD, 4);
	expect_step("M1 v2 mw2 mw3 vl3", VOTERS_ADD, 4);
	expect_step("M1 m2 m2 mw2 v3", VOTERS_ADD, 4);
}

static void unreachable_members_fill_no_place(void **state)
{
	struct voter_facts facts = cluster("M v v m mws");
	struct voters_plan plan;
	facts.wish = 5;
	voters_plan(&facts, &plan);
	assert_int_equal(plan.move, VOTERS_KEEP);
	expect_step("ms", VOTERS_KEEP, 0);
}

static void the_master_always_fills_a_place_and_answers(void **state)
{
	expect_step("Ml v ms", VOTERS_KEEP, 0);
	expect_step("Ms v vl", VOTERS_DROP, 3);
}

static void silent_voters_are_dropped_first_and_then_leaving_ones(void **state)
{
	expect_step("M v v vl vx", VOTERS_DROP, 5);
	expect_step("M v vs vl vx", VOTERS_DROP, 5);
	expect_step("M v v v vl", VOTERS_DROP, 5);
}

static void the_replacement_comes_first_if_too_few_voters_would_answer(void **state)
{
	expect_step("M vs vx m", VOTERS_ADD, 4);
}

static void candidates_displace_neither_voters_nor_the_other_role(void **state)
{
	struct voter_facts facts = cluster("m1 m1 m1 m1 m1 m1 m1 M1 mw1 m2");
	uint32_t in_room_2 = 0;
	assert_int_equal(facts.count, VOTERS_MAX + 2);
	assert_true(facts.list[VOTERS_MAX].voter);
	assert_true(facts.list[VOTERS_MAX + 1].witness);
	for (uint32_t i = 0; i < facts.count; i++)
		in_room_2 += facts.list[i].room == '2';
	assert_int_equal(in_room_2, 1);
}

static void expect_refusal(const char *members, node_id node, enum voters_move reason)
{
	struct voter_facts facts = cluster(members);
	struct voters_plan plan;
	if (voters_can_go(&facts, node, &plan) || plan.move != reason)
		fail_msg("'%s': not refused with move %d", members, (int)reason);
}

static bool can_go(const char *members, node_id node)
{
	struct voter_facts facts = cluster(members);
	struct voters_plan plan;
	return voters_can_go(&facts, node, &plan);
}

static void a_node_that_can_be_master_must_remain(void **state)
{
	expect_refusal("Ml vl", 2, VOTERS_KEEP);
	expect_refusal("Ml vl ms", 1, VOTERS_KEEP);
	expect_refusal("Ml vs vs vs", 1, VOTERS_KEEP);
}

static void the_assumed_successor_is_a_voter_or_else_the_first_candidate(void **state)
{
	/* The candidate never gets a vote, so only one of three would answer. */
	expect_refusal("Ml v vs vs m", 1, VOTERS_STUCK);
	expect_refusal("Ml m v vs vs", 1, VOTERS_STUCK);
	/* The first candidate replaces the silent voter of its room. */
	assert_true(can_go("Ml vs1 vs2 m1 m3", 1));
}

static void an_unlisted_member_can_go_but_a_staying_voter_is_not_dropped(void **state)
{
	assert_true(can_go("M v v", 4));
	assert_false(can_go("M v v", 3));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(voters_are_preferred_to_learners_and_learners_to_others),
	    cmocka_unit_test(a_node_is_added_before_a_witness),
	    cmocka_unit_test(the_witness_comes_from_the_room_with_the_fewest_healthy_hosts),
	    cmocka_unit_test(unreachable_members_fill_no_place),
	    cmocka_unit_test(the_master_always_fills_a_place_and_answers),
	    cmocka_unit_test(silent_voters_are_dropped_first_and_then_leaving_ones),
	    cmocka_unit_test(the_replacement_comes_first_if_too_few_voters_would_answer),
	    cmocka_unit_test(candidates_displace_neither_voters_nor_the_other_role),
	    cmocka_unit_test(a_node_that_can_be_master_must_remain),
	    cmocka_unit_test(the_assumed_successor_is_a_voter_or_else_the_first_candidate),
	    cmocka_unit_test(an_unlisted_member_can_go_but_a_staying_voter_is_not_dropped),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

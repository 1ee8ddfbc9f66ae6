/* What a member answers to a node that joins, or that asks whether it could join. */
#include "gossip/ledger/admit.h"
#include "proto/records/facts.h"
#include "tests/unit/fixtures/ledger_core.h"

static struct envelope reply(void)
{
	struct envelope e;
	struct bytes bytes = only_effect(EFFECT_FRAME)->frame.bytes;
	assert_true(envelope_decode(bytes.data, bytes.size, test_arena(), &e));
	return e;
}

static bool refused_with(const char *words)
{
	if (count_effects(EFFECT_FRAME) == 0)
		return false;
	struct joined m = reply().joined;
	return m.code == ANSWER_REFUSED &&
	       memmem(m.text.data, m.text.size, words, strlen(words)) != NULL;
}

/* Signs with the key of node 3, or with a new one. */
static struct join signed_join(struct member_record who, bool known_key)
{
	uint8_t statement[STATEMENT_MAX], seed[32] = {1, 2, 3};
	struct node_keys keys = a->keys[3];
	if (!known_key)
		node_keys_from_seed(a->settings.seal, seed, &keys);
	who.key = keys.public_key;
	size_t size = member_statement(&g->durable.cluster, 1, &who, statement);
	statement_sign(a->settings.seal, &keys, statement, size, who.signature);
	return (struct join){.token = 1, .member = who};
}

static void a_name_is_short_and_has_no_nul(void **state)
{
	FOR_VARIANTS("longest empty too-long huge nul")
	{
		struct bytes name =
		    letters(is("huge") ? VALUE_MAX_SIZE : (size_t)NAME_MAX_SIZE + is("too-long"));
		if (is("empty nul"))
			name = is("nul") ? (struct bytes){(const uint8_t *)"a\0b", 3}
			                 : (struct bytes){0};
		assert_only_in("longest", admit_name_legal(&name));
	}
}

static void an_unfit_join_is_refused_with_its_reason(void **state)
{
	FOR_VARIANTS(
	    "right other-token unsigned name too-new no-wire below-level witness witness-token")
	{
		begin(new_follower());
		struct command token = command_of(COMMAND_TOKEN_CREATE);
		token.role = is("witness-token") ? ROLE_WITNESS : ROLE_NODE;
		apply(token);
		struct member_record who = newcomer(is("name") ? "-" : "e");
		who.role = is("witness") ? ROLE_WITNESS : ROLE_NODE;
		who.wire_max = is("no-wire") ? 0 : who.wire_max + is("too-new") - is("below-level");
		who.wire_min = who.wire_max;
		struct join m = signed_join(who, false);
		m.member.signature[0] ^= is("unsigned");
		admit_join(g, 1, 1U + is("other-token"), &m);
		assert_only_in("right", g->route.used == 1);
		assert_only_in("other-token unsigned", refused_with("did not prove"));
		assert_only_in("name", refused_with("name is invalid"));
		assert_only_in("too-new no-wire", refused_with("no wire version"));
		assert_only_in("below-level", refused_with("too old"));
		assert_only_in("witness", refused_with("does not admit a witness"));
		assert_only_in("witness-token", refused_with("admits a witness"));
	}
}

static void a_joiner_needs_room_for_every_member(void **state)
{
	FOR_VARIANTS("fits too-small not-reported cluster-full")
	{
		begin(new_follower());
		struct join m = signed_join(newcomer("e"), false);
		m.members_max = is("not-reported") ? 0 : g->membership.count + is("fits");
		if (is("cluster-full"))
			g->settings.members_max = g->membership.count;
		admit_join(g, 1, 1, &m);
		assert_only_in("too-small", refused_with("members_max is too small"));
	}
}

static void a_key_that_is_in_use_cannot_join_again(void **state)
{
	FOR_VARIANTS("answer-lost left heard other-name")
	{
		begin(new_follower());
		if (is("left"))
			apply(command_of(COMMAND_MEMBER_LEAVE));
		peer(3)->session.incarnation.number = is("heard left");
		struct join m = signed_join(newcomer(is("other-name") ? "e" : "d"), true);
		admit_join(g, 1, 1, &m);
		assert_only_in("heard other-name", refused_with("already uses"));
		assert_only_in("answer-lost left", g->route.used == 1);
	}
}

static void only_waiting_joins_count_against_the_limit_of_joins(void **state)
{
	begin(new_follower());
	struct join m = signed_join(newcomer("e"), false);
	request(command_of(COMMAND_KV_PUT));
	for (uint64_t stream = 1; stream <= PENDING_MAX / 4 + 1; stream++)
		admit_join(g, stream, 1, &m);
	assert_int_equal(reply().joined.code, ANSWER_BUSY);
	assert_int_equal(g->route.used, 1 + PENDING_MAX / 4);
	route_on_answer(g, alone_id(a, 1),
	                &(struct answer){.request = {g->self, g->durable.incarnation.number, 2}});
	assert_int_equal(g->route.used, PENDING_MAX / 4);
	admit_join(g, 99, 1, &m);
	assert_int_equal(g->route.used, 1 + PENDING_MAX / 4);
}

static void further_addresses_need_level_2(void **state)
{
	for (uint32_t level = 1; level <= 2; level++) {
		struct command c;
		begin(new_follower());
		g->level.now = level;
		struct join m = signed_join(newcomer("e"), false);
		m.member.more = (struct addresses){1, {peer(3)->address}};
		admit_join(g, 1, 1, &m);
		assert_true(command_decode(g->route.pending[0].command, g->route.pending[0].size,
		                           test_arena(), &c));
		assert_int_equal(c.member.more.count, level - 1);
	}
}

static void only_an_admitted_node_learns_the_reachable_members(void **state)
{
	FOR_VARIANTS("all unreachable no-address left refused")
	{
		begin(new_follower());
		if (is("unreachable"))
			member_set_state(g, peer(3), UNREACHABLE);
		if (is("no-address"))
			peer(3)->address.family = 0;
		if (is("left"))
			apply(command_of(COMMAND_MEMBER_LEAVE));
		admit_answer(
		    g, &(struct pending){.stream = 1},
		    &(struct answer){.code = is("refused") ? ANSWER_REFUSED : ANSWER_DONE});
		assert_int_equal(reply().joined.peer_count, is("refused") ? 0 : 3 + is("all"));
	}
}

static struct inquired inquire(struct node_key key)
{
	apply(command_of(COMMAND_TOKEN_CREATE));
	effects_begin(&g->out);
	inquiry_answer(g, 1, 1, &(struct inquire){.key = key, .name = text_bytes("e")});
	return reply().inquired;
}

static void an_inquiry_predicts_the_refusal_of_a_key(void **state)
{
	FOR_VARIANTS("new other-name same-id full")
	{
		begin(new_follower());
		struct node_key key = is("new full") ? newcomer("e").key : peer(3)->key;
		key.bytes[NODE_KEY_SIZE - 1] ^= is("same-id");
		g->level.now = 4; /* At this level the ledger itself would accept another name. */
		if (is("same-id"))
			apply(command_of(COMMAND_MEMBER_LEAVE));
		if (is("full"))
			g->ledger.members = MEMBERS_MAX;
		struct inquired m = inquire(key);
		assert_only_in("other-name same-id", m.key == INQUIRED_KEY_TAKEN);
		assert_only_in("full", m.key == INQUIRED_CLUSTER_FULL);
	}
}

static void an_inquiry_reports_the_master_and_short_facts(void **state)
{
	FOR_VARIANTS("right no-master long withdrawn")
	{
		begin(new_follower());
		g->lease.grant.live = !is("no-master");
		facts_publish(g, text_bytes(FACT_KEY_CLOCK),
		              letters((size_t)INQUIRED_FACT_MAX + is("long")));
		if (is("withdrawn"))
			facts_publish(g, text_bytes(FACT_KEY_CLOCK), (struct bytes){0});
		struct inquired m = inquire(newcomer("e").key);
		assert_only_in("no-master", !bytes_are(m.master, "b"));
		assert_int_equal(m.clock.size, is("long withdrawn") ? 0 : INQUIRED_FACT_MAX);
	}
}

static void a_join_is_answered_when_no_more_requests_can_wait(void **state)
{
	begin(new_follower());
	struct join m = signed_join(newcomer("e"), false);
	for (int i = 0; i < PENDING_MAX; i++) {
		request(command_of(COMMAND_KV_PUT));
		alone_forget(a);
	}
	admit_join(g, 1, 1, &m);
	assert_int_equal(reply().joined.code, ANSWER_BUSY);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_name_is_short_and_has_no_nul),
	    cmocka_unit_test(an_unfit_join_is_refused_with_its_reason),
	    cmocka_unit_test(a_joiner_needs_room_for_every_member),
	    cmocka_unit_test(a_key_that_is_in_use_cannot_join_again),
	    cmocka_unit_test(only_waiting_joins_count_against_the_limit_of_joins),
	    cmocka_unit_test(further_addresses_need_level_2),
	    cmocka_unit_test(only_an_admitted_node_learns_the_reachable_members),
	    cmocka_unit_test(an_inquiry_predicts_the_refusal_of_a_key),
	    cmocka_unit_test(an_inquiry_reports_the_master_and_short_facts),
	    cmocka_unit_test(a_join_is_answered_when_no_more_requests_can_wait),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

/* Entries that change a member: its row, its tags, and who is told. */
#include <stdio.h>

#include "gossip/tags.h"
#include "tests/unit/fixtures/ledger_core.h"

static struct member_row row_of(node_id id)
{
	uint8_t key[9];
	struct bytes value;
	struct member_row row;
	assert_true(rows_get(&g->rows, row_key_id(key, 'm', id), &value));
	assert_true(member_row_decode(value.data, value.size, test_arena(), &row));
	return row;
}

static void a_member_that_left_can_join_under_its_old_name(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_TOKEN_REDEEM);
	c.member = newcomer("d");
	c.member.key = peer(3)->key;
	apply(command_of(COMMAND_MEMBER_LEAVE));
	apply(command_of(COMMAND_TOKEN_CREATE));
	assert_int_equal(apply(c), LEDGER_DONE);
	assert_int_equal(row_of(c.subject).state, MEMBER_ACTIVE);
}

static void a_prefix_of_a_name_is_another_name(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_MEMBER_RENAME);
	struct member_record who = newcomer("d");
	c.key = text_bytes("dd");
	assert_int_equal(apply(c), LEDGER_DONE);
	assert_int_equal(ledger_admission(g, &who), LEDGER_DONE);
	who.key = peer(3)->key;
	assert_int_equal(ledger_admission(g, &who), LEDGER_ID_TAKEN);
	g->level.now = 4; /* Older releases admit it, and all members must agree. */
	assert_int_equal(ledger_admission(g, &who), LEDGER_DONE);
}

static void only_an_active_member_changes_its_address(void **state)
{
	FOR_VARIANTS("active left")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_MEMBER_ADDRESSES);
		c.member = newcomer("d");
		if (is("left"))
			apply(command_of(COMMAND_MEMBER_LEAVE));
		assert_int_equal(apply(c), LEDGER_DONE);
		struct member_row row = row_of(c.subject);
		assert_only_in("active", address_equal(&row.record.address, &c.member.address));
	}
}

static void tags_need_an_active_member_and_must_fit(void **state)
{
	FOR_VARIANTS("right left stranger too-many")
	{
		char many[2 * TAG_SET_MAX];
		begin(new_follower());
		struct command c = command_of(COMMAND_MEMBER_TAGS);
		snprintf(many, sizeof many, "a=%0255d\nb=%0255d\nc=%0255d\nd=%0255d\n", 1, 2, 3, 4);
		c.value = is("too-many") ? text_bytes(many) : c.value;
		c.subject += is("stranger");
		if (is("left"))
			apply(command_of(COMMAND_MEMBER_LEAVE));
		enum outcome outcome = apply(c);
		assert_only_in("left stranger", outcome == LEDGER_MEMBER_UNKNOWN);
		assert_only_in("too-many", outcome == LEDGER_TAGS_FULL);
		assert_only_in("right", gossip_tags(g, c.subject).size > 0);
		if (is("right"))
			assert_int_equal(only_effect(EFFECT_CHANGED)->changed.node, c.subject);
	}
}

static void members_that_have_a_name_in_turn_do_not_share_tags(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_TOKEN_REDEEM);
	c.member = newcomer("d");
	c.subject = node_key_id(&c.member.key);
	apply(command_of(COMMAND_MEMBER_TAGS));
	apply(command_of(COMMAND_MEMBER_LEAVE));
	apply(command_of(COMMAND_TOKEN_CREATE));
	assert_int_equal(apply(c), LEDGER_DONE);
	assert_int_equal(gossip_tags(g, c.subject).size, 0);
	c.kind = COMMAND_MEMBER_TAGS;
	apply(c);
	apply(command_of(COMMAND_MEMBER_REMOVE));
	assert_true(bytes_are(gossip_tags(g, c.subject), "a=b\n"));
}

static void a_change_of_key_needs_the_whole_old_key_and_is_synced(void **state)
{
	FOR_VARIANTS("right stranger same-id full")
	{
		uint8_t statement[STATEMENT_MAX], seed[32] = {1, 2, 3};
		struct node_keys next;
		begin(new_follower());
		struct command c = command_of(COMMAND_MEMBER_REKEY);
		struct member_row row = row_of(c.subject);
		row.record.key.bytes[NODE_KEY_SIZE - 1] ^= is("same-id");
		ledger_put_member(g, &row);
		node_keys_from_seed(a->settings.seal, seed, &next);
		c.member = (struct member_record){.key = next.public_key, .old_key = peer(3)->key};
		size_t size = rekey_statement(&g->durable.cluster, &c.member.old_key, &c.member.key,
		                              statement);
		statement_sign(a->settings.seal, &next, statement, size, c.member.signature);
		statement_sign(a->settings.seal, &a->keys[3], statement, size,
		               c.member.old_signature);
		c.subject += is("stranger");
		if (is("full"))
			g->ledger.members = MEMBERS_MAX;
		assert_only_in("stranger", !rekey_signed(g, &c));
		enum outcome outcome = apply(c);
		assert_only_in("stranger", outcome == LEDGER_MEMBER_UNKNOWN);
		assert_only_in("same-id", outcome == LEDGER_UNSIGNED);
		assert_only_in("full", outcome == LEDGER_MEMBERS_FULL);
		assert_only_in("right", g->sync_number > g->persisted_number);
	}
}

static void a_member_learns_whether_it_left_or_was_removed(void **state)
{
	FOR_VARIANTS("left removed")
	{
		begin(new_follower());
		struct command c =
		    command_of(is("left") ? COMMAND_MEMBER_LEAVE : COMMAND_MEMBER_REMOVE);
		apply(c);
		assert_int_equal(count_packets(MESSAGE_FAREWELL), is("removed"));
		c.subject = g->self;
		apply(c);
		assert_int_equal(g->durable.standing,
		                 is("left") ? STANDING_LEFT : STANDING_REMOVED);
	}
}

static void a_seizure_removes_each_dead_member_once(void **state)
{
	begin(new_follower());
	const node_id dead[] = {alone_id(a, 2), STRANGER, alone_id(a, 3)};
	apply(command_of(COMMAND_MEMBER_REMOVE));
	ledger_bury(g, 99, g->now.wall, dead, 3);
	assert_int_equal(row_of(dead[0]).state, MEMBER_REMOVED);
	assert_int_equal(row_of(dead[2]).changed_index, last_index);
}

static void only_another_node_is_logged_as_the_new_master(void **state)
{
	for (uint32_t node = 0; node < 2; node++) {
		begin(new_follower());
		apply((struct command){
		    .kind = COMMAND_CLAIM, .epoch = 2, .owner = alone_owner(a, node)});
		assert_int_equal(count_traces(RULE_MASTER_SEEN), node);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_member_that_left_can_join_under_its_old_name),
	    cmocka_unit_test(a_prefix_of_a_name_is_another_name),
	    cmocka_unit_test(only_an_active_member_changes_its_address),
	    cmocka_unit_test(tags_need_an_active_member_and_must_fit),
	    cmocka_unit_test(members_that_have_a_name_in_turn_do_not_share_tags),
	    cmocka_unit_test(a_change_of_key_needs_the_whole_old_key_and_is_synced),
	    cmocka_unit_test(a_member_learns_whether_it_left_or_was_removed),
	    cmocka_unit_test(a_seizure_removes_each_dead_member_once),
	    cmocka_unit_test(only_another_node_is_logged_as_the_new_master),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

/* A row counts only if it is in the right table and can be decoded. */
#include "gossip/ledger/locks.h"
#include "tests/unit/fixtures/ledger_core.h"

#define INVALID_ROLE ((enum role)9)
#define UNDECODABLE text_bytes("\xff")

static uint8_t encoded[1024];

static struct bytes key_in(char table, uint64_t id)
{
	static uint8_t key[9];
	return row_key_id(key, (char)(is("other-table") ? 'x' : table), id);
}

static void put_encoded(struct bytes key, size_t size)
{
	assert_true(size > 0 && rows_put(&g->rows, key, (struct bytes){encoded, size}, false));
}

static node_id add_member_row(void)
{
	struct member_row row = {.record = newcomer("e"), .state = MEMBER_ACTIVE};
	node_id id = node_key_id(&row.record.key);
	row.record.role = is("damaged") ? INVALID_ROLE : ROLE_NODE;
	put_encoded(key_in('m', id), member_row_encode(&row, encoded, sizeof encoded));
	ledger_name_seen(g, row.record.name);
	return id;
}

static void only_a_member_row_makes_a_member(void **state)
{
	FOR_VARIANTS("right damaged other-table")
	{
		struct member_record namesake = {.name = text_bytes("e")};
		begin(alone_new(1, 1, NULL));
		add_member_row();
		ledger_loaded(g);
		assert_int_equal(g->ledger.members, 1 + is("right"));
		assert_only_in("right", ledger_admission(g, &namesake) == LEDGER_NAME_TAKEN);
		assert_only_in("right",
		               apply((struct command){.kind = COMMAND_MEMBER_LEAVE,
		                                      .subject = g->self}) != LEDGER_LAST_NODE);
	}
}

static void no_entry_changes_a_member_without_a_valid_row(void **state)
{
	static const enum command_kind kinds[] = {COMMAND_MEMBER_ADDRESSES, COMMAND_MEMBER_TAGS,
	                                          COMMAND_MEMBER_RENAME, COMMAND_MEMBER_REKEY,
	                                          COMMAND_MEMBER_REMOVE};
	FOR_VARIANTS("damaged other-table")
	{
		begin(new_follower());
		node_id id = add_member_row();
		rows_clean(&g->rows);
		for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
			struct command c = command_of(kinds[i]);
			c.subject = id;
			assert_int_equal(apply(c), LEDGER_MEMBER_UNKNOWN);
		}
		ledger_bury(g, 99, g->now.wall, &id, 1);
		assert_int_equal(g->rows.dirty_count, 0);
	}
}

static void add_token_row(uint64_t id, struct token_row row)
{
	row.role = is("damaged") ? INVALID_ROLE : ROLE_NODE;
	put_encoded(key_in('t', id), token_row_encode(&row, encoded, sizeof encoded));
}

static void only_token_rows_are_counted_and_swept(void **state)
{
	FOR_VARIANTS("right damaged other-table")
	{
		struct token_row row;
		struct bytes value;
		begin(new_follower());
		struct command c = command_of(COMMAND_TOKEN_CREATE);
		for (c.token = 1; c.token <= 128; c.token++) {
			c.token_uses = c.token > 1;
			apply(c);
		}
		add_token_row(
		    200, (struct token_row){.token = 200, .uses_left = 1, .expires_wall = 100});
		assert_only_in("right", ledger_token(g, 200, &row));
		assert_only_in("right", ledger_tokens_full(g, 99));
		assert_int_equal(apply(c), LEDGER_DONE);
		assert_only_in("right", !rows_get(&g->rows, key_in('t', 200), &value));
	}
}

static void removals_revoke_each_token_once(void **state)
{
	FOR_VARIANTS("damaged other-table")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_MEMBER_REMOVE);
		apply(command_of(COMMAND_TOKEN_CREATE));
		add_token_row(2, (struct token_row){.token = 1});
		apply(c);
		c.subject = alone_id(a, 2);
		apply(c);
		assert_int_equal(count_traces(RULE_TOKEN_REVOKED), 1);
	}
}

static void only_a_lock_row_makes_a_ticket(void **state)
{
	FOR_VARIANTS("right damaged other-table")
	{
		struct lock_row row = {.ticket = 1, .name = "k", .ttl = is("damaged") ? 0 : SECOND};
		begin(new_follower());
		put_encoded(key_in('l', 1), lock_row_encode(&row, encoded));
		locks_loaded(g);
		assert_only_in("right", gossip_lock_at(g, 0) != NULL);
	}
}

static void keys_and_registry_rows_need_a_legal_name_and_value(void **state)
{
	FOR_VARIANTS("right damaged empty-name long-name")
	{
		struct kv_row row = {.version = 1};
		struct kv_view view;
		uint32_t listed = 0;
		struct bytes value = {encoded, kv_row_encode(&row, encoded, sizeof encoded)};
		struct bytes name = letters(is("long-name") ? KEY_MAX_SIZE + 1 : !is("empty-name"));
		begin(new_follower());
		set_row(is("empty-name") ? "k" : "kx", is("damaged") ? UNDECODABLE : value);
		set_row(is("empty-name") ? "r" : "rx", is("damaged") ? UNDECODABLE : value);
		assert_only_in("right", ledger_kv(g, name, &row));
		assert_only_in("right", gossip_registry(g, name, &view));
		for (uint32_t cursor = 0; gossip_registry_at(g, &cursor, &view);)
			listed += bytes_are(view.key, "x");
		assert_int_equal(listed, is("right long-name"));
	}
}

static void a_damaged_capacity_row_leaves_the_configured_size(void **state)
{
	FOR_VARIANTS("right damaged too-long")
	{
		static const uint8_t limits[9] = {0, 0x10, 0, 0, 0, 0, 0, 16};
		struct kv_row row = {.value = {limits, 8U + is("too-long")}};
		struct ledger_use use;
		begin(new_follower());
		put_encoded(text_bytes("scapacity"),
		            kv_row_encode(&row, encoded, sizeof encoded) - is("damaged"));
		gossip_ledger_use(g, &use);
		assert_int_equal(use.capacity_bytes,
		                 is("right") ? 0x100000 : g->settings.ledger_bytes);
	}
}

static void a_damaged_row_of_answers_is_replaced(void **state)
{
	uint8_t key[9];
	struct result result;
	begin(new_follower());
	struct command c = command_of(COMMAND_KV_PUT);
	c.request = (struct request_id){STRANGER, 1, 1};
	apply(c);
	assert_true(ledger_replied(g, &c.request, &result));
	assert_true(rows_put(&g->rows, row_key_id(key, 'o', STRANGER), UNDECODABLE, true));
	assert_false(ledger_replied(g, &c.request, &result));
	apply(c);
	assert_true(ledger_replied(g, &c.request, &result));
	assert_int_equal(result.index, last_index);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_member_row_makes_a_member),
	    cmocka_unit_test(no_entry_changes_a_member_without_a_valid_row),
	    cmocka_unit_test(only_token_rows_are_counted_and_swept),
	    cmocka_unit_test(removals_revoke_each_token_once),
	    cmocka_unit_test(only_a_lock_row_makes_a_ticket),
	    cmocka_unit_test(keys_and_registry_rows_need_a_legal_name_and_value),
	    cmocka_unit_test(a_damaged_capacity_row_leaves_the_configured_size),
	    cmocka_unit_test(a_damaged_row_of_answers_is_replaced),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

/* Which entries the audit of writes records, in which ring, and how it is read. */
#include "tests/unit/fixtures/ledger_core.h"

static struct write_page page;

static bool read_page(enum write_ring ring, uint32_t position)
{
	return gossip_writes_at(g, ring, position, test_arena(), &page);
}

static void apply_as_user(struct command c)
{
	c.request = (struct request_id){g->self, 1, last_index};
	apply(c);
}

static const struct write_row *newest(enum write_ring ring)
{
	assert_true(read_page(ring, 0));
	assert_int_equal(page.rows[page.count - 1].index, last_index);
	return &page.rows[page.count - 1];
}

static void user_data_stays_out_of_the_ring_of_administration(void **state)
{
	static const enum command_kind kinds[] = {COMMAND_KV_PUT,       COMMAND_KV_PUT_TTL,
	                                          COMMAND_KV_DELETE,    COMMAND_EVENT,
	                                          COMMAND_LOCK_ACQUIRE, COMMAND_LOCK_RELEASE};
	begin(new_follower());
	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		apply_as_user(command_of(kinds[i]));
		assert_true(bytes_are(newest(WRITES_OF_KEYS)->key, "k"));
	}
	assert_false(read_page(WRITES_OF_CLUSTER, 0));
}

static void a_join_is_recorded_with_the_new_member_and_no_key(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_TOKEN_REDEEM);
	c.member = newcomer("e");
	apply_as_user(c);
	const struct write_row *row = newest(WRITES_OF_CLUSTER);
	assert_int_equal(row->subject, node_key_id(&c.member.key));
	assert_int_equal(row->key.size, 0);
	assert_string_equal(gossip_refusal(row->outcome), "the token is unknown");
	assert_non_null(strstr(gossip_refusal(LEDGER_OUTCOMES), "does not know"));
}

static void a_seizure_is_recorded_but_automatic_entries_are_not(void **state)
{
	begin(new_follower());
	struct command c = command_of(COMMAND_SEIZED);
	apply(command_of(COMMAND_MEMBER_ADDRESSES));
	assert_false(read_page(WRITES_OF_CLUSTER, 0));
	writes_note(g, ++last_index, &c, LEDGER_DONE, 1);
	assert_int_equal(newest(WRITES_OF_CLUSTER)->from, c.subject);
	assert_int_equal(newest(WRITES_OF_CLUSTER)->subject, 0);
}

static void a_reader_sees_each_page_once(void **state)
{
	begin(new_follower());
	struct command c = {.kind = COMMAND_EVENT, .request.origin = g->self};
	for (uint32_t pages = 1; pages <= WRITES_PAGES + 1; pages++) {
		uint32_t kept = pages < WRITES_PAGES ? pages : WRITES_PAGES;
		for (int i = 0; i < WRITES_PER_PAGE; i++)
			writes_note(g, ++last_index, &c, LEDGER_DONE, 1);
		assert_true(read_page(WRITES_OF_KEYS, kept - 1));
		assert_int_equal(page.rows[0].index, last_index + 1 - kept * WRITES_PER_PAGE);
		assert_false(read_page(WRITES_OF_KEYS, kept));
	}
}

static void a_damaged_ring_shows_nothing_and_does_not_stop_writes(void **state)
{
	const struct bytes first_page = {(const uint8_t *)"wk\0", 3};
	FOR_VARIANTS("count page no-page")
	{
		begin(new_follower());
		apply_as_user(command_of(COMMAND_KV_PUT));
		assert_true(read_page(WRITES_OF_KEYS, 0));
		if (is("count"))
			set_row("wk", (struct bytes){(const uint8_t *)"\0\0\0\0\0\0\0\1\0", 9});
		else if (is("page"))
			assert_true(rows_put(&g->rows, first_page, text_bytes("\xff"), true));
		else
			rows_delete(&g->rows, first_page);
		for (uint32_t position = 0; position < WRITES_PAGES; position++)
			assert_false(read_page(WRITES_OF_KEYS, position));
		apply_as_user(command_of(COMMAND_KV_DELETE));
		if (is("count no-page"))
			assert_ptr_equal(newest(WRITES_OF_KEYS), page.rows);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(user_data_stays_out_of_the_ring_of_administration),
	    cmocka_unit_test(a_join_is_recorded_with_the_new_member_and_no_key),
	    cmocka_unit_test(a_seizure_is_recorded_but_automatic_entries_are_not),
	    cmocka_unit_test(a_reader_sees_each_page_once),
	    cmocka_unit_test(a_damaged_ring_shows_nothing_and_does_not_stop_writes),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

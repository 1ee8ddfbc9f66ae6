/* Applying the log: checkpoints, snapshots, and a ledger that outgrows the node's memory. */
#include <sys/mman.h>
#include <unistd.h>

#include "tests/unit/fixtures/ledger_core.h"

static void append_committed(struct bytes command)
{
	struct ballot ballot = alone_ballot(a, 5, 1);
	assert_true(log_put(&g->log, g->log.last + 1, &ballot, command));
	g->log.commit = g->log.last;
}

static void append_put(size_t key_size)
{
	uint8_t bytes[1024];
	struct command c = command_of(COMMAND_KV_PUT);
	c.key = letters(key_size);
	append_committed((struct bytes){bytes, command_encode(&c, bytes, sizeof bytes)});
}

static void an_undecodable_entry_changes_nothing(void **state)
{
	struct kv_row row;
	begin(new_follower());
	append_put(1);
	append_committed(text_bytes("\xff"));
	append_put(KEY_MAX_SIZE + 1);
	ledger_catch_up(g);
	assert_int_equal(g->log.applied, 5);
	assert_true(ledger_kv(g, letters(1), &row));
	assert_int_equal(row.version, 3);
	assert_int_equal(count_effects(EFFECT_CHANGED), 1);
}

static void a_node_without_room_for_an_entry_stops_and_says_so_once(void **state)
{
	begin(new_follower());
	g->rows.capacity = g->rows.live + 1024;
	append_put(1);
	ledger_catch_up(g);
	ledger_catch_up(g);
	assert_int_equal(g->log.applied, 2);
	assert_int_equal(count_traces(RULE_LEDGER_FULL), 1);
	assert_int_not_equal(g->life.stop_persist, 0);
}

static void many_or_large_changed_rows_force_a_checkpoint(void **state)
{
	FOR_VARIANTS("few many large")
	{
		begin(new_follower());
		struct command c = command_of(COMMAND_KV_PUT);
		c.value = letters(is("large") ? VALUE_MAX_SIZE : 1);
		for (size_t i = 1; i <= (is("many") ? 201 : 5); i++) {
			c.key = letters(i);
			apply(c);
		}
		append_put(1);
		ledger_catch_up(g);
		assert_only_in("many large", g->durable.applied == 2);
	}
}

static void a_checkpoint_follows_the_first_change_within_a_second(void **state)
{
	begin(new_follower());
	g->now.boot += SECOND / 2;
	append_put(1);
	ledger_catch_up(g);
	g->now.boot += SECOND / 2;
	ledger_tick(g);
	assert_int_equal(g->durable.applied, 3);
	ledger_catch_up(g);
	assert_int_equal(ledger_deadline(g), NEVER);
}

static struct bytes pin(void)
{
	ledger_pin_snapshot(g);
	return (struct bytes){g->ledger.snapshot, g->ledger.snapshot_size};
}

/* Readers continue at an offset, so the bytes for one index must not change. */
static void a_snapshot_is_made_once_for_each_index(void **state)
{
	begin(new_follower());
	size_t size = pin().size;
	set_row("x", letters(1));
	assert_int_equal(pin().size, size);
	append_put(1);
	ledger_catch_up(g);
	assert_true(pin().size > size);
}

static void a_snapshot_that_cannot_be_installed_changes_no_row(void **state)
{
	static uint8_t bytes[3 * VALUE_MAX_SIZE];
	FOR_VARIANTS("right old no-key long-key long-value cut-head cut-value no-room")
	{
		size_t key = is("long-key") ? KEY_MAX_SIZE + 2 : !is("no-key");
		size_t value = is("long-value") ? 2 * VALUE_MAX_SIZE : 1;
		const uint8_t head[] = {
		    (uint8_t)(key >> 8), (uint8_t)key, 0, (uint8_t)(value >> 16), 0,
		    (uint8_t)value};
		struct bytes rows = {memcpy(bytes, head, sizeof head),
		                     sizeof head + key + value + is("cut-head") - is("cut-value")};
		begin(new_follower());
		uint32_t count = g->rows.count;
		if (is("no-room"))
			g->rows.capacity = VALUE_MAX_SIZE;
		assert_only_in(
		    "right", ledger_install(g, &(struct snapshot){.index = 3U - is("old")}, rows));
		assert_int_equal(g->rows.count, is("right") ? 1 : count);
		assert_int_equal(count_traces(RULE_LEDGER_FULL), is("no-room"));
	}
}

static void a_snapshot_with_any_flipped_bit_is_refused(void **state)
{
	begin(new_follower());
	struct bytes rows = pin();
	const struct snapshot head = {.index = 3, .checksum = g->ledger.snapshot_checksum};
	for (size_t bit = 0; bit < 8 * rows.size; bit++) {
		g->ledger.snapshot[bit / 8] ^= (uint8_t)(1U << bit % 8);
		assert_false(ledger_install(g, &head, rows));
		g->ledger.snapshot[bit / 8] ^= (uint8_t)(1U << bit % 8);
		g->out.count = 0;
	}
	assert_true(ledger_install(g, &head, rows));
}

static void a_snapshot_is_not_read_beyond_its_end(void **state)
{
	static const uint8_t row[] = {0, 1, 0, 0, 0, 1, 'x', 'y'};
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	uint8_t *pages = mmap(NULL, 2 * page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	assert_int_equal(mprotect(pages, page, PROT_READ | PROT_WRITE), 0);
	begin(new_follower());
	for (size_t size = 1; size <= sizeof row; size++) {
		struct bytes rows = {memcpy(pages + page - size, row, size), size};
		assert_int_equal(ledger_install(g, &(struct snapshot){.index = 3}, rows),
		                 size == sizeof row);
	}
	munmap(pages, 2 * page);
}

static void a_snapshot_frees_earlier_entries_and_keeps_later_commits(void **state)
{
	begin(new_follower());
	append_put(1);
	append_put(2);
	assert_true(ledger_install(g, &(struct snapshot){.index = 3}, pin()));
	assert_int_equal(g->log.commit, 4);
	assert_int_equal(g->log.live, log_bytes_above(&g->log, 3));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_undecodable_entry_changes_nothing),
	    cmocka_unit_test(a_node_without_room_for_an_entry_stops_and_says_so_once),
	    cmocka_unit_test(many_or_large_changed_rows_force_a_checkpoint),
	    cmocka_unit_test(a_checkpoint_follows_the_first_change_within_a_second),
	    cmocka_unit_test(a_snapshot_is_made_once_for_each_index),
	    cmocka_unit_test(a_snapshot_that_cannot_be_installed_changes_no_row),
	    cmocka_unit_test(a_snapshot_with_any_flipped_bit_is_refused),
	    cmocka_unit_test(a_snapshot_is_not_read_beyond_its_end),
	    cmocka_unit_test(a_snapshot_frees_earlier_entries_and_keeps_later_commits),
	};
	return cmocka_run_group_tests(tests, NULL, free_core);
}

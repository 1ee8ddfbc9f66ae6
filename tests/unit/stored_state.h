/* stored_state.h: compares what a core has written to its store with what it holds in memory. */
#ifndef ESSAIM_TEST_STORED_STATE_H
#define ESSAIM_TEST_STORED_STATE_H

#include "tests/unit/alone.h"
#include "tests/unit/variants.h"

static inline void assert_log_is_stored(const struct alone *a)
{
	static _Alignas(16) uint8_t memory[8192];
	struct arena arena = {memory, sizeof memory, 0};
	const struct gossip *g = a->core;
	struct durable stored;
	struct entry entry;
	assert_true(durable_decode(a->durable, a->durable_size, &arena, &stored));
	assert_true(ballot_equal(&stored.promised, &g->durable.promised));
	assert_int_equal(stored.config.version, g->durable.config.version);
	assert_int_equal(stored.lease_max, g->durable.lease_max);
	assert_int_equal(stored.applied, g->durable.applied);
	assert_int_equal(a->first, stored.applied + 1);
	assert_int_equal(a->last > stored.applied ? a->last : stored.applied, g->log.last);
	for (uint64_t i = a->first; i <= a->last; i++) {
		assert_true(log_get(&g->log, i, &entry));
		assert_true(ballot_equal(&a->entries[i].ballot, &entry.ballot));
		assert_int_equal(a->entries[i].size, entry.command.size);
		assert_memory_equal(a->entries[i].data, entry.command.data, entry.command.size);
	}
}

/* Holds after a checkpoint. */
static inline void assert_rows_are_stored(const struct alone *a)
{
	struct bytes key;
	struct bytes value;
	uint32_t count = 0;
	for (uint32_t i = 0; i < a->row_count; i++) {
		if (a->rows[i].value == NULL)
			continue;
		count++;
		assert_true(rows_get(&a->core->rows,
		                     (struct bytes){a->rows[i].key, a->rows[i].key_size}, &value));
		assert_int_equal(value.size, a->rows[i].value_size);
		assert_memory_equal(value.data, a->rows[i].value, value.size);
	}
	for (uint32_t cursor = 0; rows_next(&a->core->rows, &cursor, &key, &value);)
		count--;
	assert_int_equal(count, 0);
	assert_int_equal(a->core->durable.applied, a->core->log.applied);
	assert_log_is_stored(a);
}

#endif

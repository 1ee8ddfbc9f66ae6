/* The search for registry rows of one kind, compared with a walk over all rows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "gossip/core.h"
#include "proto/text/text.h"

#define CAPACITY (128 * 1024)

static struct rows rows;
static uint8_t filler[5000];

static int setup(void **state)
{
	struct carve measure = {NULL, 0};
	rows = (struct rows){0};
	rows_init(&rows, CAPACITY, &measure);
	*state = calloc(1, measure.used);
	rows_init(&rows, CAPACITY, &(struct carve){*state, 0});
	return *state == NULL ? -1 : 0;
}

static int teardown(void **state)
{
	free(*state);
	return 0;
}

static void assert_finds_all_from(uint8_t kind, uint32_t start)
{
	struct bytes key, value, found;
	uint32_t cursor = start;
	for (uint32_t end = 0; rows_next(&rows, &end, &key, &value);) {
		if (key.size < 2 || key.data[0] != 'r' || key.data[1] != kind ||
		    end - rows_record_size((uint32_t)key.size, (uint32_t)value.size) < start)
			continue;
		assert_true(rows_seek_kind(&rows, kind, &cursor));
		assert_true(rows_next(&rows, &cursor, &found, &value));
		assert_ptr_equal(found.data, key.data);
	}
	assert_false(rows_seek_kind(&rows, kind, &cursor));
}

/* Periodic tasks keep their cursor while rows move, so it can point anywhere. */
static void it_finds_every_row_after_any_cursor(void **state)
{
	static const uint8_t kinds[] = "mMk"; /* The first two share a bit. */
	static const size_t sizes[] = {0, 1, 40, 300, 2029, sizeof filler};
	struct prng dice;
	prng_seed(&dice, (uint64_t[4]){1, 2, 3, 4});
	memset(filler, 'm', sizeof filler);
	for (int step = 1; step <= 10000; step++) {
		uint64_t draw = prng_below(&dice, 120);
		const uint8_t name[] = {draw % 2 != 0 ? 'r' : 'k', kinds[draw % 3], (uint8_t)draw};
		struct bytes key = {name, draw < 2 ? 1 : sizeof name};
		if (prng_below(&dice, 4) == 0)
			rows_delete(&rows, key);
		else
			rows_put(&rows, key, (struct bytes){filler, sizes[prng_below(&dice, 6)]},
			         true);
		if (step % 100 == 0)
			rows_clean(&rows);
		if (step % 1500 == 0)
			rows_clear(&rows);
		assert_finds_all_from(name[1], 0);
		assert_finds_all_from(name[1], (uint32_t)prng_below(&dice, CAPACITY + 1));
	}
}

static void it_does_not_read_distant_rows_of_other_kinds(void **state)
{
	struct bytes key, value;
	uint32_t cursor = 0;
	for (uint8_t i = 0; i < 200; i++) {
		const uint8_t name[] = {i % 2 != 0 ? 'r' : 'k', i % 2 != 0 ? 'a' : 'j', i};
		assert_true(
		    rows_put(&rows, (struct bytes){name, 3}, (struct bytes){filler, 300}, false));
	}
	assert_true(rows_put(&rows, text_bytes("rjnightly"), text_bytes(""), false));
	memset(rows.data, 1, rows.used - 4096); /* A walk would get lost here. */
	assert_true(rows_seek_kind(&rows, 'j', &cursor) && rows_next(&rows, &cursor, &key, &value));
	assert_int_equal(cursor, rows.used);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(it_finds_every_row_after_any_cursor, setup, teardown),
	    cmocka_unit_test_setup_teardown(it_does_not_read_distant_rows_of_other_kinds, setup,
	                                    teardown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/*
 * The map of a thin volume is complete, or is not used.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "node/hand/backup/thin_dump.h"
#include "proto/text/text.h"

#define CHUNK ((uint64_t)65536)
#define UNITS 8
#define POOL(inside) "<superblock data_block_size='128'>" inside "</superblock>"
#define DEVICE(count, inside) "<device dev_id='7' mapped_blocks='" #count "'>" inside "</device>"
#define ONE(at) "<single_mapping origin_block='" #at "'/>"
#define RANGE(at, count) "<range_mapping origin_begin='" #at "' length='" #count "'/>"

/* One letter for each of the first units: X has data. */
static const char *map_of(const char *text, uint64_t chunks)
{
	static char letters[UNITS + 1];
	struct thin_dump dump;
	struct allocation allocation;
	thin_dump_begin(&dump, 7, chunks * CHUNK, CHUNK);
	thin_dump_feed(&dump, text_bytes(text));
	bool whole = thin_dump_end(&dump, &allocation);
	for (uint64_t i = 0; i < UNITS; i++)
		letters[i] = allocation_has(&allocation, i) ? 'X' : '.';
	free(allocation.bits);
	return whole ? letters : "unknown";
}

static void mappings_count_wherever_they_stand(void **state)
{
	assert_string_equal(map_of(POOL(DEVICE(0, "")), 8), "........");
	assert_string_equal(map_of(POOL(DEVICE(4, ONE(0) RANGE(3, 3))), 8), "X..XXX..");
	assert_string_equal(map_of(POOL(DEVICE(99, RANGE(6, 99))), 8), "......XX");
	assert_string_equal(
	    map_of(POOL("<def name='1'>" ONE(5) "</def>" DEVICE(2, ONE(1) "<ref name='1'/>")), 8),
	    ".X...X..");
}

static void a_huge_volume_has_units_of_several_chunks(void **state)
{
	assert_string_equal(map_of(POOL(DEVICE(3, ONE(3) RANGE(11, 2))), 4 << 24), "X.XX....");
}

static void anything_doubtful_is_unknown(void **state)
{
	static const char *const texts[] = {
	    "",
	    POOL(""),
	    POOL(DEVICE(2, ONE(0))),
	    POOL(DEVICE(0, "") DEVICE(0, "")),
	    POOL(DEVICE(0, "<new_mapping/>")),
	    POOL(DEVICE(1, ONE(-1))),
	    POOL("<device dev_id='8' mapped_blocks='0'/>"),
	    "<superblock data_block_size='128'>" DEVICE(1, ONE(0)),
	    "<superblock data_block_size='256'>" DEVICE(0, "") "</superblock>",
	};
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
		assert_string_equal(map_of(texts[i], 8), "unknown");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(mappings_count_wherever_they_stand),
	    cmocka_unit_test(a_huge_volume_has_units_of_several_chunks),
	    cmocka_unit_test(anything_doubtful_is_unknown),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

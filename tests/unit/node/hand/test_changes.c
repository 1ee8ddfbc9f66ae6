/*
 * The runs of a changes file cover each write, its whole chunk, and nothing else.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include "node/hand/copy/changes.h"

#include <cmocka.h>

enum { SECTOR = 512, WRITES = 6, SEEDS = 2000 };

struct write {
	uint64_t offset, size;
};

static uint64_t below(unsigned *seed, uint64_t limit)
{
	return (uint64_t)rand_r(seed) % limit;
}

static bool is_touched(const struct write *writes, uint64_t offset, uint64_t unit, uint64_t size)
{
	uint64_t start = offset / unit * unit, end = start + unit < size ? start + unit : size;
	for (int i = 0; i < WRITES; i++) {
		if (writes[i].offset < end && writes[i].offset + writes[i].size > start)
			return true;
	}
	return false;
}

static void check_seed(unsigned seed)
{
	struct write writes[WRITES];
	uint64_t size = SECTOR * (1 + below(&seed, 20000));
	uint64_t unit = CHANGES_BLOCK * (1 + below(&seed, 7));
	struct changes_file *file = test_calloc(1, changes_file_size(size));
	file->size_bytes = size;
	for (int i = 0; i < WRITES;
	     i++) { /* Some lie beyond the end, as on a reused loop device. */
		writes[i] = (struct write){SECTOR * below(&seed, size / SECTOR + 300),
		                           SECTOR * (1 + below(&seed, 300))};
		changes_mark(file, writes[i].offset, writes[i].size);
	}
	changes_widen(file, unit);
	for (uint64_t at = 0, run; at < size; at += run) {
		bool changed = is_touched(writes, at, unit, size);
		run = changes_run(file, at, changed, SECTOR * (1 + below(&seed, 2000)));
		assert_in_range(run, 1, size - at);
		assert_int_equal(changes_run(file, at, !changed, UINT64_MAX), 0);
		for (uint64_t inner = at; inner < at + run; inner += CHANGES_BLOCK / 2)
			assert_int_equal(is_touched(writes, inner, unit, size), changed);
	}
	test_free(file);
}

static void runs_match_the_writes(void **state)
{
	for (unsigned seed = 1; seed <= SEEDS; seed++)
		check_seed(seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(runs_match_the_writes)};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

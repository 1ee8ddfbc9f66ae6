/*
 * The initializer {0} must clear every member of a union, not only the first. GCC guarantees that
 * only with -fzero-init-padding-bits, which meson.build sets.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

union sample {
	uint8_t first;
	uint64_t larger[32];
};

/* The compiler cannot see through this pointer, so it keeps the write. */
static void *(*volatile fill)(void *, int, size_t) = memset;

/* The second round finds the bytes of the first in the same place on the stack. */
static void an_initializer_clears_a_whole_union(void **state)
{
	static const uint8_t zeros[sizeof(union sample)];

	for (volatile int round = 0; round < 2; round++) {
		union sample sample = {0};

		assert_memory_equal(&sample, zeros, sizeof sample);
		fill(&sample, 0xff, sizeof sample);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(an_initializer_clears_a_whole_union),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

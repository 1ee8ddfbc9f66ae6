/*
 * The map of a thin volume does not depend on the pieces in which its text arrives.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "node/hand/backup/thin_dump.h"

static bool read_in_two(const uint8_t *data, size_t size, size_t cut, struct allocation *out)
{
	struct thin_dump dump;
	thin_dump_begin(&dump, 1, (uint64_t)1 << 26, 65536);
	thin_dump_feed(&dump, (struct bytes){data, cut});
	if (cut < size)
		thin_dump_feed(&dump, (struct bytes){data + cut, size - cut});
	return thin_dump_end(&dump, out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct allocation first, second;
	bool whole = read_in_two(data, size, size, &first);
	if (read_in_two(data, size, size / 2, &second) != whole ||
	    (whole && memcmp(first.bits, second.bits, first.units / 8) != 0))
		abort();
	free(first.bits);
	free(second.bits);
	return 0;
}

/*
 * After any list of changes, a tag set reads back unchanged, and removing its keys empties it.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "proto/records/tag.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct tag_set set = {0}, copy = {0};
	tag_set_apply(&set, (struct bytes){data, size}, NULL);
	struct bytes rest = tag_set_bytes(&set);
	if (tag_set_apply(&copy, rest, NULL) < 0 || copy.size != set.size ||
	    memcmp(copy.text, set.text, set.size) != 0)
		abort();
	for (struct tag tag; tag_next(&rest, &tag);) {
		if (!tag_matches(tag_set_bytes(&copy), &tag) ||
		    tag_set_change(&copy, &(struct tag){.key = tag.key}, NULL) < 0)
			abort();
	}
	if (copy.size != 0)
		abort();
	return 0;
}

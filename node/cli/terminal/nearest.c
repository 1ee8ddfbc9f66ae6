#include "node/cli/terminal/nearest.h"
#include "proto/text/text.h"

#include <string.h>

#define SLIP_MAX 2 /* changes; more is another word, not a slip */

const char *nearest(const char *word, const char *const *candidates, size_t count)
{
	const char *best = NULL;
	size_t fewest = SLIP_MAX + 1;
	for (size_t i = 0; i < count; i++) {
		size_t n = name_distance(word, candidates[i]);
		/* Two letters wrong in a word of three is no slip either. */
		if (n < fewest && 2 * n <= strlen(candidates[i])) {
			fewest = n;
			best = candidates[i];
		}
	}
	return best;
}

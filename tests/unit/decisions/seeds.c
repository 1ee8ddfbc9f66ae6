#include "tests/unit/decisions/seeds.h"

#include <stdlib.h>

#include "simulator/world/dice.h"

static unsigned seed; /* 0 outside FOR_SEEDS */
static uint64_t generator;

void reset_seeds(void)
{
	seed = 0;
}

bool next_seed(unsigned count)
{
	const char *given = getenv("ESSAIM_SEEDS");
	seed = seed < (given != NULL ? strtoul(given, NULL, 10) : count) ? seed + 1 : 0;
	generator = seed;
	return seed != 0;
}

int draw(int low, int high)
{
	return low + (int)(dice_split(&generator) % (uint64_t)(high - low + 1));
}

void check_property(bool holds, const char *text, const char *file, int line)
{
	if (!holds)
		fail_msg("%s:%d: seed %u violates %s", file, line, seed, text);
}

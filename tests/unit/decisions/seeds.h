/*
 * seeds.h: runs a scenario once for each of the first seeds. ESSAIM_SEEDS overrides their number.
 */
#ifndef ESSAIM_TEST_SEEDS_H
#define ESSAIM_TEST_SEEDS_H

#include "tests/unit/fixtures/variants.h"

void reset_seeds(void);
bool next_seed(unsigned count);
#define FOR_SEEDS(count) for (reset_seeds(); next_seed(count);)

/* Both bounds are included. */
int draw(int low, int high);
#define one_in(count) (draw(1, count) == 1)

void check_property(bool holds, const char *text, const char *file, int line);
/* An assertion that names the seed. */
#define require(condition) check_property((condition), #condition, __FILE__, __LINE__)

#endif

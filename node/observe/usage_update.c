#include "node/observe/usage_update.h"

/* The steps of observe_host.c, in percent. A value between two steps would alternate for ever. */
#define SPACE_STEP 5
#define LOAD_STEP 25

static bool differs(uint32_t a, uint32_t b, uint32_t tolerance)
{
	return (a > b ? a - b : b - a) > tolerance;
}

static bool space_differs(const struct usage_fact *a, const struct usage_fact *b,
                          uint32_t tolerance)
{
	return differs(a->memory_percent, b->memory_percent, tolerance) ||
	       differs(a->root_percent, b->root_percent, tolerance) ||
	       differs(a->data_percent, b->data_percent, tolerance);
}

/* Above 100 % the steps are 2, 5, 10 and so on, so a factor above 2.5 is at least two of them. */
static bool load_is_far_above(uint64_t high, uint64_t low)
{
	return high * 2 > (low > LOAD_STEP ? low : LOAD_STEP) * 5;
}

bool usage_update_due(struct usage_update *u, const struct usage_fact *reading, uint32_t now_s,
                      bool minor_due)
{
	const struct usage_fact *old = &u->published;
	uint32_t load = reading->load_percent;
	int side = (load > old->load_percent) - (load < old->load_percent);
	if (side != u->load_side)
		u->load_side_since_s = now_s;
	u->load_side = side;
	bool lasts = side != 0 && now_s - u->load_side_since_s >= LOAD_LASTS_S;
	bool far = load_is_far_above(load, old->load_percent) ||
	           load_is_far_above(old->load_percent, load);
	if (old->unknown != reading->unknown || space_differs(old, reading, SPACE_STEP) ||
	    (lasts && far))
		return true;
	return minor_due &&
	       (lasts || space_differs(old, reading, 0) || old->lag_ms != reading->lag_ms ||
	        old->store_ms != reading->store_ms || old->rss_mib != reading->rss_mib);
}

#include "proto/rate_limit.h"

#include "proto/text/text.h"

static instant *slot_of(struct rate_limit *limit, const char *key)
{
	uint64_t hash = text_hash(key, limit->seed);
	return &limit->repaid_at[(hash ^ hash >> 32) % RATE_LIMIT_SLOTS];
}

duration rate_limit_take(struct rate_limit *limit, const char *key, instant now)
{
	instant *repaid_at = slot_of(limit, key);
	instant next = (*repaid_at > now ? *repaid_at : now) + limit->interval;
	duration wait = next - now - limit->burst * limit->interval;
	if (wait > 0)
		return wait;
	*repaid_at = next;
	return 0;
}

void rate_limit_refund(struct rate_limit *limit, const char *key)
{
	*slot_of(limit, key) -= limit->interval;
}

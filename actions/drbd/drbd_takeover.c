#include "actions/drbd/drbd_takeover.h"

bool drbd_is_cut_off(const struct drbd_local *local)
{
	return local->primary && local->suspended && !local->connected;
}

bool drbd_may_take_over(const struct drbd_row *row, int side, const struct drbd_local *local)
{
	enum drbd_promotion promotion = drbd_judge_promotion(row, side, local);
	return promotion == DRBD_PROMOTE || promotion == DRBD_CLAIM_FIRST;
}

bool drbd_mark_is_provisional(const struct drbd_copy *copy)
{
	return copy->takeover == DRBD_TAKEOVER_PENDING && copy->outdated == copy->takeover_mark;
}

void drbd_takeover_begin(struct drbd_copy *old, uint64_t version)
{
	old->takeover = DRBD_TAKEOVER_PENDING;
	old->takeover_mark = 0;
	if (old->outdated == 0)
		old->outdated = old->takeover_mark = version + 1;
}

void drbd_takeover_end(struct drbd_copy *old, bool claimed)
{
	if (!claimed && drbd_mark_is_provisional(old))
		old->outdated = 0;
	old->takeover = claimed ? DRBD_TAKEOVER_DONE : DRBD_TAKEOVER_NONE;
}

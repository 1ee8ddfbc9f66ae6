#include "actions/vm/ha/guard.h"

#include "actions/engine/engine_weaken.h"

#define PET_EVERY SECOND
#define HALT_AGAIN (500 * MILLISECOND)

void guard_permit(struct guard *g, const struct now *now, const struct deadline *until)
{
	g->armed = true;
	g->halting = g->off = g->extended = false;
	g->until = *until;
	g->halt_at = now->boot;
	guard_watchdog(g, PERMIT_WATCHDOG, PERMIT_WATCHDOG);
}

void guard_watchdog(struct guard *g, duration allowed, duration timeout)
{
	duration excess = timeout > allowed ? timeout - allowed : 0;
	g->timeout = timeout;
	g->pet_until = (struct deadline){.boot = g->until.boot - excess, .raw = g->until.raw - excess};
}

duration guard_extension(const struct guard *g, const struct now *now)
{
	duration left = deadline_due_at(&g->pet_until, now) - now->boot - PET_EVERY; /* A second is kept for setting it. */
	return g->armed && !g->off && !g->extended && left >= SECOND ? left / SECOND * SECOND + g->timeout : 0;
}

void guard_release(struct guard *g)
{
	g->off = g->armed;
}

void guard_halted(struct guard *g, const struct now *now, bool all_off)
{
	if (!g->halting)
		return; /* there is a new permit */
	g->halting = false;
	g->off = all_off;
	g->halt_at = now->boot + HALT_AGAIN;
}

static bool permitted(const struct guard *g, const struct now *now)
{
	return !deadline_due(&g->until, now) || WEAKENED_IN(g->weakened, ENGINE_WEAK_PERMIT_PETTED);
}

enum guard_act guard_next(struct guard *g, const struct now *now)
{
	if (!g->armed)
		return GUARD_REST;
	if (g->off) {
		*g = (struct guard){.weakened = g->weakened};
		return GUARD_DISARM;
	}
	if (permitted(g, now) && now->boot >= g->pet_at) {
		g->pet_at = now->boot + PET_EVERY;
		if ((!deadline_due(&g->pet_until, now) && !g->extended) || WEAKENED_IN(g->weakened, ENGINE_WEAK_PERMIT_PETTED))
			return GUARD_PET;
	}
	if (permitted(g, now) || g->halting || now->boot < g->halt_at)
		return GUARD_REST;
	g->halting = true;
	return GUARD_HALT;
}

bool guard_keeps_open(const struct guard *g, const struct now *now)
{
	return !g->armed || deadline_due_at(&g->pet_until, now) - now->boot > g->timeout;
}

instant guard_due(const struct guard *g, const struct now *now)
{
	instant end = deadline_due_at(&g->until, now);
	if (!g->armed)
		return NEVER;
	if (g->off)
		return now->boot;
	if (permitted(g, now))
		return end < g->pet_at ? end : g->pet_at;
	return g->halting ? NEVER : g->halt_at;
}

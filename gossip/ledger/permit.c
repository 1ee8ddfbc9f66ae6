#include "gossip/ledger/permit.h"

#include "gossip/core.h"
#include "gossip/settings.h"

#define ASKS_PER_PERMIT 6
#define ASK_AGAIN SECOND
#define UNANSWERED_MAX 2 /* asks, before the link to the master is checked */
#define WITHHOLD_AFTER 5 /* unanswered requests; a relay is found before that */
/* From the look at the clock to the petting, and the ticks in which a watchdog counts. */
#define ROUNDING (250 * MILLISECOND)

void permits_init(struct gossip *g, struct carve *memory)
{
	g->permits.list = carve(memory, g->settings.members_max * sizeof *g->permits.list);
	g->permits.ask_at = NEVER;
}

/* ---- the host ---- */

void permits_wanted(struct gossip *g, bool wanted)
{
	struct permits *p = &g->permits;
	if (wanted && !p->wanted)
		p->ask_at = g->now.boot;
	p->wanted = wanted;
	if (!wanted)
		p->ask_at = NEVER;
}

static uint64_t nonce(const struct gossip *g)
{
	return (WEAKENED(g, WEAK_PERMIT_NONCE) ? 0 : g->settings.nonce) + g->permits.asked;
}

/* What was heard of the master a moment ago may be over: it is asked again soon, until it answers. */
static void ask(struct gossip *g)
{
	struct permits *p = &g->permits;
	struct envelope e = {.kind = MESSAGE_PERMIT_ASK};
	node_id master = lease_master(g, &g->now);
	p->ask_at = g->now.boot + ASK_AGAIN;
	if (master == 0 || level_of(g) < PERMIT_LEVEL || seize_frozen(g))
		return;
	e.permit_ask.unanswered = p->unanswered;
	if (p->unanswered++ >= UNANSWERED_MAX)
		relay_doubt(g, master, 0);
	p->asked++;
	p->asked_at = g->now;
	e.permit_ask.nonce = nonce(g);
	if (master == g->self)
		permits_on_ask(g, g->self, &e.permit_ask);
	else
		core_send(g, master, &e);
}

void permits_on_permit(struct gossip *g, const struct permit *m)
{
	struct permits *p = &g->permits;
	duration lasts = m->lasts_s != 0 ? m->lasts_s * SECOND : PERMIT_LASTS;
	struct deadline until = deadline_in(&p->asked_at, lasts);
	bool open = m->nonce == nonce(g) && !deadline_due(&until, &g->now);
	if (!p->wanted || p->asked == 0 || (!open && !WEAKENED(g, WEAK_PERMIT_ANY_ASK)) ||
	    (m->epoch < g->ledger.epoch && !WEAKENED(g, WEAK_PERMIT_EPOCH)))
		return;
	if (m->withheld) {
		p->unanswered = 0;
		p->ask_at = g->now.boot;
		return;
	}
	if (!p->live)
		core_trace(g, RULE_PERMIT, lease_master(g, &g->now), 0, 0, 0, 0);
	p->live = true;
	p->unanswered = 0;
	p->until = WEAKENED(g, WEAK_PERMIT_RECEIPT) ? deadline_in(&g->now, lasts) : until;
	p->index = m->index;
	p->lasts = lasts;
	p->watchdog = m->watchdog_s != 0 ? m->watchdog_s * SECOND : PERMIT_WATCHDOG;
	p->ask_at = g->now.boot + lasts / ASKS_PER_PERMIT;
	effects_add(&g->out, EFFECT_PERMIT);
}

void permits_tick(struct gossip *g)
{
	struct permits *p = &g->permits;
	if (p->generation != g->durable.generation.number) /* A seizure can lose a change of the settings. */
		permits_times_changed(g);
	if (p->live && deadline_due(&p->until, &g->now)) {
		p->live = false;
		if (p->wanted)
			core_trace(g, RULE_PERMIT_OVER, g->self, 0, 0, 0, 0);
	}
	if (g->now.boot >= p->ask_at)
		ask(g);
}

instant permits_deadline(const struct gossip *g)
{
	const struct permits *p = &g->permits;
	return p->live ? instant_min(p->ask_at, deadline_due_at(&p->until, &g->now)) : p->ask_at;
}

void gossip_permit(const struct gossip *g, const struct now *now, struct permit_view *out)
{
	const struct permits *p = &g->permits;
	*out = (struct permit_view){.live = p->live && !deadline_due(&p->until, now), .until = p->until};
	out->lasts = p->lasts;
	out->watchdog = p->watchdog;
	out->known = g->log.applied >= p->index || WEAKENED(g, WEAK_PERMIT_INDEX);
	out->starts_wait = !gossip_may_start_machines(g, now);
	if (out->starts_wait && WEAKENED(g, WEAK_HOST_GUARD))
		out->known = false;
}

/* ---- the master ---- */

/* With more than half a permit, the hand would have to close the device after most pettings (actions/vm/ha/guard.h). */
static duration watchdog_time(const struct gossip *g)
{
	duration half = settings_number(g, SETTING_HA_PERMIT) / (2 * SECOND) * SECOND;
	return instant_min(settings_number(g, SETTING_HA_WATCHDOG), half);
}

static duration wait_for(const struct gossip *g, duration lasts, duration watchdog)
{
	int64_t rate = g->durable.config.rate_ppm;
	duration longest = lasts + (WEAKENED(g, WEAK_PERMIT_WATCHDOG) ? 0 : watchdog);
	return longest / (1000000 - rate) * (1000000 + rate) + ROUNDING;
}

duration permits_wait(const struct gossip *g)
{
	return wait_for(g, settings_number(g, SETTING_HA_PERMIT), watchdog_time(g));
}

void permits_times_changed(struct gossip *g)
{
	g->permits.generation = g->durable.generation.number;
	g->permits.old_times_over = deadline_in(&g->now, wait_for(g, PERMIT_LASTS, PERMIT_WATCHDOG));
}

void permits_begin(struct gossip *g)
{
	g->permits.count = 0;
	g->permits.over = WEAKENED(g, WEAK_PERMIT_INHERIT) ? deadline_in(&g->now, 0)
	                                                   : deadline_in(&g->now, permits_wait(g));
}

static struct permitted *permitted_of(const struct gossip *g, node_id host)
{
	for (uint32_t i = 0; i < g->permits.count; i++) {
		if (g->permits.list[i].host == host)
			return &g->permits.list[i];
	}
	return NULL;
}

/* Its silence begins now; if too many have come and gone, everybody's does. */
static struct permitted *note(struct gossip *g, node_id host)
{
	struct permits *p = &g->permits;
	struct permitted *h = permitted_of(g, host);
	if (h == NULL && p->count == g->settings.members_max)
		permits_begin(g);
	if (h == NULL) {
		h = &p->list[p->count++];
		*h = (struct permitted){.host = host};
		core_trace(g, RULE_PERMIT_GIVEN, host, 0, 0, 0, 0);
	}
	h->over = deadline_in(&g->now, permits_wait(g));
	return h;
}

void permits_on_ask(struct gossip *g, node_id from, const struct permit_ask *m)
{
	struct envelope e = {.kind = MESSAGE_PERMIT};
	if (!lease_acts(g, &g->now) || !member_active(g, from))
		return;
	e.permit = (struct permit){.nonce = m->nonce, .epoch = g->lease.claim_epoch, .index = g->log.last};
	e.permit.withheld = m->unanswered >= WITHHOLD_AFTER;
	if (!e.permit.withheld) {
		duration next = settings_number(g, SETTING_HA_PERMIT) / ASKS_PER_PERMIT + UNANSWERED_MAX * ASK_AGAIN;
		note(g, from)->renewed_until = m->unanswered < UNANSWERED_MAX ? g->now.boot + next : 0;
	}
	if (settings_number(g, SETTING_HA_PERMIT) != PERMIT_LASTS)
		e.permit.lasts_s = (uint32_t)(settings_number(g, SETTING_HA_PERMIT) / SECOND);
	if (watchdog_time(g) != PERMIT_WATCHDOG)
		e.permit.watchdog_s = (uint32_t)(watchdog_time(g) / SECOND);
	if (from == g->self)
		permits_on_permit(g, &e.permit);
	else
		core_send(g, from, &e);
}

/* It may have armed this moment, without a permit. */
void permits_armed(struct gossip *g, struct bytes key)
{
	node_id host = 0;
	for (size_t i = 1; i < key.size && i <= sizeof host; i++)
		host = host << 8 | key.data[i];
	if (lease_acts(g, &g->now) && !WEAKENED(g, WEAK_PERMIT_ARMED))
		note(g, host);
}

duration gossip_permit_wait(const struct gossip *g, const struct now *now, node_id host)
{
	const struct permitted *h = permitted_of(g, host);
	if (!lease_acts(g, now) || (!member_active(g, host) && !WEAKENED(g, WEAK_PERMIT_SEIZED)))
		return NEVER;
	instant at = deadline_over_at(&g->permits.over, now);
	if (h != NULL && deadline_over_at(&h->over, now) > at)
		at = deadline_over_at(&h->over, now);
	if (deadline_over_at(&g->permits.old_times_over, now) > at && !WEAKENED(g, WEAK_PERMIT_CHANGE))
		at = deadline_over_at(&g->permits.old_times_over, now);
	return at > now->boot ? at - now->boot : 0;
}

bool gossip_permit_renewed(const struct gossip *g, const struct now *now, node_id host)
{
	const struct permitted *h = permitted_of(g, host);
	return h != NULL && lease_acts(g, now) && now->boot < h->renewed_until;
}

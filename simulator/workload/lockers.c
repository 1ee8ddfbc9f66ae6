#include "simulator/workload/lockers.h"

#include <inttypes.h>

#include "proto/lock.h"
#include "proto/text.h"
#include "simulator/world/world.h"

#define PATIENCE (2 * SECOND)
#define SLOWEST_CLOCK_PERCENT 99

static void plan(struct world *w, struct locker *l, duration wait)
{
	struct event *event = queue_event(&w->queue, EVENT_CLIENT, 0, 0);
	l->number += LOCKERS;
	event->number = l->number;
	queue_push(&w->queue, w->now + wait, event);
}

static struct locker *find(struct world *w, uint64_t number)
{
	struct locker *l = &w->clients.lockers.list[(number - LOCKERS_CLIENT) % LOCKERS];
	return l->number == number ? l : NULL;
}

void lockers_begin(struct world *w)
{
	struct lockers *all = &w->clients.lockers;
	dice_seed(&all->dice, w->settings.seed, DICE_LOCKS);
	for (uint32_t i = 0; i < LOCKERS; i++) {
		all->list[i] =
		    (struct locker){.next = COMMAND_LOCK_ACQUIRE, .number = LOCKERS_CLIENT + i};
		plan(w, &all->list[i], dice_between(&all->dice, 0, SECOND));
	}
}

void lockers_due(struct world *w, uint64_t number)
{
	struct lockers *all = &w->clients.lockers;
	struct locker *l = find(w, number);
	if (l == NULL || !w->clients.active)
		return;
	if (l->next == COMMAND_LOCK_ACQUIRE) {
		l->ticket = l->number;
		l->node = (uint32_t)prng_below(&all->dice, w->count);
		l->ttl = dice_between(&all->dice, LOCK_TTL_MIN, 2 * LOCK_TTL_DEFAULT);
	}
	if (l->next == COMMAND_LOCK_RELEASE && all->holder.ticket == l->ticket)
		all->holder.until = 0;
	struct machine *m = &w->machines[l->node];
	struct command command = {.kind = l->next,
	                          .key = text_bytes("lock"),
	                          .token = l->ticket,
	                          .ttl = l->ttl,
	                          .if_version = NO_VERSION};
	l->asked_at = w->now;
	plan(w, l, 2 * PATIENCE); /* in case no answer comes */
	if (m->state == MACHINE_UP)
		machine_input(w, m,
		              &(struct input){.kind = INPUT_REQUEST,
		                              .request = {.client = l->number,
		                                          .command = &command,
		                                          .patience = PATIENCE}});
	else if (dice_chance(&all->dice, 500000))
		l->next = COMMAND_LOCK_ACQUIRE;
}

static void check_holding(struct world *w, const struct locker *l, uint64_t fence)
{
	struct lock_holder *last = &w->clients.lockers.holder;
	const struct machine *m = &w->machines[l->node];
	struct lock_holder next = {.ticket = l->ticket,
	                           .fence = fence,
	                           .epoch = gossip_epoch(m->core),
	                           .generation = w->observe.generations.latest,
	                           .node = l->node,
	                           .until = l->asked_at + l->ttl * 100 / SLOWEST_CLOCK_PERCENT};
	if (next.until <= w->now || w->settings.beyond ||
	    !observe_in_latest(&w->observe.generations, l->node))
		return;
	if (last->generation != next.generation)
		*last = (struct lock_holder){0};
	bool same = last->ticket == next.ticket;
	if (!same && last->until > w->now)
		world_violation(
		    w, "locks", "%s got the lock while %s may hold it for %" PRId64 " ms more",
		    m->name, w->machines[last->node].name, (last->until - w->now) / MILLISECOND);
	else if (same ? fence != last->fence : fence <= last->fence)
		world_violation(w, "locks", "%s got fence %" PRIu64 " after %" PRIu64, m->name,
		                fence, last->fence);
	if (!same && last->until != 0)
		sometimes_met(&w->observe.sometimes, SOMETIMES_LOCK_EXPIRED);
	if (same && last->epoch != next.epoch)
		sometimes_met(&w->observe.sometimes, SOMETIMES_LOCK_KEPT);
	*last = next;
}

/* A late renewal aims at the moment when the master gives the ticket up. */
static duration renewal_delay(struct prng *dice, duration ttl)
{
	if (dice_chance(dice, 100000))
		return ttl * 101 / 99 + dice_between(dice, 230 * MILLISECOND, 280 * MILLISECOND);
	return dice_between(dice, ttl / LOCK_RENEWALS_PER_TTL, ttl / 2);
}

void lockers_answered(struct world *w, uint64_t number, const struct answer *answer)
{
	struct prng *dice = &w->clients.lockers.dice;
	struct locker *l = find(w, number);
	if (l == NULL)
		return;
	bool done = answer->code == ANSWER_DONE,
	     holds = done && l->next == COMMAND_LOCK_RENEW && answer->version != 0;
	if (holds)
		check_holding(w, l, answer->version);
	if (l->next == COMMAND_LOCK_RELEASE || answer->code == ANSWER_REFUSED)
		l->next = COMMAND_LOCK_ACQUIRE;
	else if (holds && dice_chance(dice, 100000))
		l->next = dice_chance(dice, 700000) ? COMMAND_LOCK_RELEASE : COMMAND_LOCK_ACQUIRE;
	else if (done)
		l->next = COMMAND_LOCK_RENEW;
	plan(w, l, holds ? renewal_delay(dice, l->ttl) : l->ttl / 4);
}

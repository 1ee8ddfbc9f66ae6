#include "simulator/workload/lockers.h"

#include <inttypes.h>

#include "proto/records/lock.h"
#include "proto/text/text.h"
#include "simulator/world/world.h"

#define PATIENCE (2 * SECOND)
#define CONFIRMED_TTL (3 * LOCK_TTL_DEFAULT)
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
	all->extended = w->settings.seed % 2 == 0;
	all->places = w->settings.seed % 4 == 0 ? LOCKER_PLACES_MAX : 1;
	if (all->extended)
		tellers_begin(w);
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
	if (number >= TELLERS_CLIENT)
		tellers_due(w, number);
	if (l == NULL || !w->clients.active)
		return;
	if (l->next == COMMAND_LOCK_ACQUIRE) {
		l->ticket = l->number;
		l->confirmed = false;
		l->node = (uint32_t)prng_below(&all->dice, w->count);
		l->ttl = dice_between(&all->dice, LOCK_TTL_MIN, 2 * LOCK_TTL_DEFAULT);
	}
	for (uint32_t i = 0; i < all->places; i++) {
		if (l->next == COMMAND_LOCK_RELEASE && all->holders[i].ticket == l->ticket)
			all->holders[i].until = 0;
	}
	struct machine *m = &w->machines[l->node];
	struct command command = {.kind = l->next,
	                          .key = text_bytes("lock"),
	                          .token = l->ticket,
	                          .ttl = l->ttl,
	                          .if_version = NO_VERSION};
	if (l->next == COMMAND_LOCK_ACQUIRE && all->places > 1) {
		command.kind = COMMAND_LOCK_SHARE;
		command.holders = all->places;
	}
	if (l->next == COMMAND_LOCK_CONFIRM)
		command.ttl = CONFIRMED_TTL;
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

/* The ticket's own place, or else the one that is free first. */
static struct lock_holder *place_of(struct lockers *all, uint64_t ticket, uint32_t generation)
{
	struct lock_holder *place = &all->holders[0];
	for (uint32_t i = 0; i < all->places; i++) {
		struct lock_holder *other = &all->holders[i];
		if (other->generation != generation)
			*other = (struct lock_holder){0};
		if (other->ticket == ticket)
			return other;
		if (other->until < place->until)
			place = other;
	}
	return place;
}

static void check_holding(struct world *w, const struct locker *l, uint64_t fence)
{
	struct lockers *all = &w->clients.lockers;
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
	struct lock_holder *last = place_of(all, next.ticket, next.generation);
	bool same = last->ticket == next.ticket;
	if (!same && last->until > w->now)
		world_violation(
		    w, "locks", "%s got the lock while %s may hold it for %" PRId64 " ms more",
		    m->name, w->machines[last->node].name, (last->until - w->now) / MILLISECOND);
	else if (same ? fence != last->fence : all->places == 1 && fence <= last->fence)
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
	if (number >= TELLERS_CLIENT)
		tellers_answered(w, number, answer);
	if (l == NULL)
		return;
	bool done = answer->code == ANSWER_DONE,
	     holds = done && l->next == COMMAND_LOCK_RENEW && answer->version != 0;
	if (holds)
		check_holding(w, l, answer->version);
	if (l->next == COMMAND_LOCK_RELEASE || answer->code == ANSWER_REFUSED)
		l->next = COMMAND_LOCK_ACQUIRE;
	else if (done && l->next == COMMAND_LOCK_CONFIRM) {
		l->ttl = CONFIRMED_TTL;
		l->confirmed = true;
		l->next = COMMAND_LOCK_RENEW;
	} else if (holds && w->clients.lockers.extended && !l->confirmed &&
	           dice_chance(dice, 200000))
		l->next = COMMAND_LOCK_CONFIRM;
	else if (holds && dice_chance(dice, 100000))
		l->next = dice_chance(dice, 700000) ? COMMAND_LOCK_RELEASE : COMMAND_LOCK_ACQUIRE;
	else if (done)
		l->next = COMMAND_LOCK_RENEW;
	plan(w, l, holds ? renewal_delay(dice, l->ttl) : l->ttl / 4);
}

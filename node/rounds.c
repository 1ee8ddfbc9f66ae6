#include "node/rounds.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "node/body_clock.h"

#define BEAT SECOND
#define SHORT_BEAT (50 * MILLISECOND) /* of those who wait less than a second */
#define HELD_ENOUGH (500 * MICROSECOND)
#define KERNEL_TICK (4 * MILLISECOND) /* libevent's coarse clock would wake us early, and then again */

struct round {
	TAILQ_ENTRY(round) link;
	instant due; /* monotonic */
	round_look *look;
	void *context;
};

struct rounds {
	struct event *timer;
	instant began;
	TAILQ_HEAD(, round) list;
};

/* The beat next to that moment, and after the present one. */
static instant beat_at(const struct rounds *r, instant now, duration wait)
{
	duration beat = wait < BEAT ? SHORT_BEAT : BEAT;
	instant due = r->began + (now + wait - r->began + beat / 2) / beat * beat;
	return due > now ? due : due + beat;
}

static void arm(struct rounds *r)
{
	instant now = body_clock_monotonic(), first = NEVER;
	struct timeval wait;
	const struct round *round;
	TAILQ_FOREACH(round, &r->list, link)
		first = round->due < first ? round->due : first;
	if (first == NEVER)
		return;
	duration_timeval(first > now ? first - now + KERNEL_TICK : 0, &wait);
	event_add(r->timer, &wait);
}

/* False: it was the last time. */
static bool take_turn(struct rounds *r, struct round *round)
{
	uint32_t again_ms = round->look(round->context);
	round->due = beat_at(r, body_clock_monotonic(), (duration)again_ms * MILLISECOND);
	return again_ms > 0;
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	struct rounds *r = context;
	struct round *round, *next;
	instant began = body_clock_monotonic();
	for (round = TAILQ_FIRST(&r->list); round != NULL && body_clock_monotonic() - began < HELD_ENOUGH; round = next) {
		next = TAILQ_NEXT(round, link);
		if (round->due > began || take_turn(r, round))
			continue;
		TAILQ_REMOVE(&r->list, round, link);
		free(round);
	}
	arm(r);
}

bool rounds_join(struct rounds *r, uint32_t first_ms, round_look *look, void *context)
{
	struct round *round = malloc(sizeof *round);
	if (round == NULL)
		return false;
	*round = (struct round){.due = beat_at(r, body_clock_monotonic(), (duration)first_ms * MILLISECOND), .look = look, .context = context};
	TAILQ_INSERT_TAIL(&r->list, round, link);
	arm(r);
	return true;
}

struct rounds *rounds_create(struct event_base *base)
{
	struct rounds *r = calloc(1, sizeof *r);
	if (r == NULL)
		return NULL;
	TAILQ_INIT(&r->list);
	r->began = body_clock_monotonic();
	r->timer = event_new(base, -1, 0, on_timer, r);
	if (r->timer != NULL)
		return r;
	free(r);
	return NULL;
}

void rounds_destroy(struct rounds *r)
{
	struct round *round;
	if (r == NULL)
		return;
	while ((round = TAILQ_FIRST(&r->list)) != NULL) {
		TAILQ_REMOVE(&r->list, round, link);
		free(round);
	}
	event_free(r->timer);
	free(r);
}

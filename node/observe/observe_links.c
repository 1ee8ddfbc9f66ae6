#include "node/observe/observe_links.h"

#include <stdlib.h>

#include "node/body_clock.h"
#include "node/net/knock.h"
#include "node/observe/observer.h"
#include "node/rounds.h"
#include "proto/text/text.h"

#define LOOK_EVERY 3000 /* ms */
#define ROUTINE_TURNS 4
#define PATIENCE (2 * SECOND) /* a SYN is sent again after one */
#define DOUBTFUL_MAX 32       /* who of a thousand are shut out all at once need not be listed all */
#define STALL_MEMORY (15 * SECOND) /* A stalled stream times out, and is dialled again, every few seconds. */

struct doubtful {
	node_id node;
	uint32_t shut; /* knocks in a row; 0: free */
};

struct stalled {
	node_id node;
	uint32_t count;
	instant last; /* monotonic */
};

struct link_watch {
	struct body *body;
	bool begun;
	uint32_t turn, member_next, doubtful_next;
	struct doubtful doubtful[DOUBTFUL_MAX];
	struct stalled stalled[DOUBTFUL_MAX];
};

/* ---- stalled streams ---- */

uint32_t link_watch_stalls(const struct link_watch *w, node_id node)
{
	for (uint32_t i = 0; i < DOUBTFUL_MAX; i++) {
		if (w->stalled[i].node == node && body_clock_monotonic() - w->stalled[i].last < STALL_MEMORY)
			return w->stalled[i].count;
	}
	return 0;
}

void link_watch_note_stall(struct link_watch *w, node_id node)
{
	struct stalled *place = &w->stalled[0];
	for (uint32_t i = 1; i < DOUBTFUL_MAX && place->node != node; i++) {
		if (w->stalled[i].node == node || w->stalled[i].last < place->last)
			place = &w->stalled[i];
	}
	*place = (struct stalled){node, link_watch_stalls(w, node) + 1, body_clock_monotonic()};
}

/* ---- who is doubtful ---- */

static struct doubtful *place_of(struct link_watch *w, node_id node)
{
	struct doubtful *unused = NULL;
	for (uint32_t i = 0; i < DOUBTFUL_MAX; i++) {
		struct doubtful *d = &w->doubtful[i];
		if (d->shut > 0 && d->node == node)
			return d;
		if (d->shut == 0)
			unused = d;
	}
	return unused;
}

uint32_t link_watch_shut(const struct link_watch *w, node_id node)
{
	for (uint32_t i = 0; i < DOUBTFUL_MAX; i++) {
		if (w->doubtful[i].shut > 0 && w->doubtful[i].node == node)
			return w->doubtful[i].shut;
	}
	return 0;
}

static void on_knocked(void *context, node_id node, enum knock_result result)
{
	struct link_watch *w = context;
	struct doubtful *d = place_of(w, node);
	if (d == NULL)
		return;
	d->node = node;
	d->shut = result == KNOCK_OPEN ? 0 : d->shut + 1;
}

/* ---- whose turn it is ---- */

static bool looked_at(const struct member_view *m)
{
	return !m->self && m->state == REACHABLE;
}

static bool doubted(const struct link_watch *w, const struct member_view *m)
{
	return m->large_lost > 0 || m->unheard > 0 || link_watch_shut(w, m->id) > 0;
}

/* The next of the reachable ones after *cursor, all around once; `only` the doubtful. */
static bool next_member(const struct link_watch *w, const struct now *now, bool only, uint32_t *cursor,
                        struct member_view *out)
{
	for (int pass = 0; pass < 2; pass++) {
		while (gossip_member_at(w->body->gossip, now, *cursor, out)) {
			(*cursor)++;
			if (looked_at(out) && (!only || doubted(w, out)))
				return true;
		}
		*cursor = 0;
	}
	return false;
}

/* Each begins with who follows it: if all went the same way from the same one, they would knock there all at once. */
static void begin_behind_us(struct link_watch *w, const struct now *now)
{
	struct member_view m;
	while (gossip_member_at(w->body->gossip, now, w->member_next, &m) && !m.self)
		w->member_next++;
	w->begun = true;
}

static uint32_t path_to(const struct body *body, const struct member_view *m)
{
	const struct addresses *listen = &body->config.listen;
	for (uint32_t i = 0; i < m->path_count; i++) {
		for (uint32_t k = 0; m->paths[i].used && k < listen->count; k++) {
			if (address_equal(&listen->list[k], &m->paths[i].local))
				return k;
		}
	}
	return 0;
}

static void look_at(struct link_watch *w, const struct member_view *m)
{
	struct input input = {.kind = INPUT_SOUND, .sound = {.to = m->id}};
	struct knock_question question = {m->id, m->address, path_to(w->body, m), PATIENCE};
	body_step(w->body, &input);
	knock_ask(w->body, &question, on_knocked, w);
}

static void forget_unreachable(struct link_watch *w, const struct now *now)
{
	struct member_view m;
	for (uint32_t i = 0; i < DOUBTFUL_MAX; i++) {
		struct doubtful *d = &w->doubtful[i];
		if (d->shut > 0 && (!gossip_member(w->body->gossip, now, d->node, &m) || !looked_at(&m)))
			d->shut = 0;
	}
}

static uint32_t look(void *context)
{
	struct link_watch *w = context;
	struct status_view status;
	struct member_view m;
	struct now now;
	body_clock_read(&now);
	gossip_status(w->body->gossip, &now, &status);
	if (status.standing != STANDING_MEMBER)
		return LOOK_EVERY;
	if (!w->begun)
		begin_behind_us(w, &now);
	forget_unreachable(w, &now);
	bool again = w->turn++ % 2 == 1; /* every other turn is for the doubtful */
	/* In a larger cluster, each member is still checked by some other one every few seconds. */
	bool routine = status.members_total <= OBSERVER_FEW || w->turn % ROUTINE_TURNS == 1;
	if ((again && next_member(w, &now, true, &w->doubtful_next, &m)) ||
	    (routine && next_member(w, &now, false, &w->member_next, &m)))
		look_at(w, &m);
	return LOOK_EVERY;
}

/* ---- life ---- */

struct link_watch *link_watch_create(struct body *body)
{
	struct link_watch *w = calloc(1, sizeof *w);
	if (w == NULL)
		return NULL;
	w->body = body;
	if (rounds_join(body->rounds, LOOK_EVERY, look, w))
		return w;
	link_watch_destroy(w);
	return NULL;
}

void link_watch_destroy(struct link_watch *w)
{
	free(w);
}

#include "gossip/membership/member.h"

/*
 * Whom to say hello to, and when: everybody at our start and when a cut seems to have healed, and each newcomer.
 * Hellos get lost, so who has not answered is greeted again.
 */

#define GREETING_BATCH 20 /* hellos at start: 20 every 50 ms (50 at once in small swarms) */
#define GREETING_GAP (50 * MILLISECOND)
#define GREETING_PASSES 3
#define GREETING_PAUSE SECOND
#define ROUND_GAP (5 * SECOND) /* between two rounds because somebody came back */
#define ROUND_COST (50 * MILLISECOND)
#define STRANGER_RECENT (30 * SECOND)

static struct greeting *greeting_of(const struct gossip *g)
{
	return &g->membership.sessions->greeting;
}

/* ---- newcomers ---- */

void greeting_from_stranger(struct gossip *g, node_id stranger, const struct address *from)
{
	struct greeting *round = greeting_of(g);
	round->strangers[round->stranger++ % STRANGERS] = stranger;
	round->stranger_at = g->now.boot;
	round->stranger_address = *from;
}

const struct address *greeting_last_stranger(const struct gossip *g)
{
	const struct greeting *round = greeting_of(g);
	bool recent = round->stranger > 0 && g->now.boot - round->stranger_at < STRANGER_RECENT;
	return recent && member_find(g, round->strangers[(round->stranger - 1) % STRANGERS]) == NULL
	           ? &round->stranger_address : NULL;
}

static bool was_a_stranger(const struct greeting *round, node_id id)
{
	for (uint32_t i = 0; i < STRANGERS; i++) {
		if (round->strangers[i] == id)
			return true;
	}
	return false;
}

/* Over, or between two passes. */
static bool rests(const struct gossip *g)
{
	return greeting_of(g)->next > g->now.boot + GREETING_GAP;
}

/*
 * Of two who are both there the later one comes first, or they would greet each other across; and a
 * thousand hellos at once would be answered into a full socket. But one that came before we had heard
 * of it was not answered, and would only try again after a pause.
 */
void greeting_newcomer(struct gossip *g, struct member *m)
{
	struct greeting *round = greeting_of(g);
	const struct member *self = member_find(g, g->self);
	if (!swarm_large(g)) {
		session_hello(g, m);
		return;
	}
	bool later = self != NULL && self->admitted != 0 && m->admitted > self->admitted;
	bool stranger = was_a_stranger(round, m->id);
	m->greets_us = later && !stranger;
	m->to_greet = !m->greets_us;
	if (m->greets_us)
		return;
	if (!later)
		round->pass = 0;
	else if (round->next == NEVER)
		round->pass = GREETING_PASSES - 1; /* it alone: all others are on their way to us */
	if (rests(g)) {
		round->next = g->now.boot;
		round->begins = false; /* the others have their pause */
	}
}

/* ---- rounds ---- */

static bool missing(const struct gossip *g, const struct member *m)
{
	return member_is_active(m) && m->id != g->self && m->state != REACHABLE && m->state != SUSPECT;
}

/*
 * Each begins with the member after itself: so of any two who start together one comes to the other long before
 * the other would come to it, and is answered instead of greeted.
 */
static void pass_begin(struct gossip *g)
{
	struct greeting *round = greeting_of(g);
	const struct member *self = member_find(g, g->self);
	round->begins = false;
	round->cursor = self == NULL ? 0 : member_slot(g, self);
	for (uint32_t i = 0; i < g->membership.count; i++) {
		struct member *m = &g->membership.members[i];
		m->to_greet = missing(g, m) && !(m->greets_us && round->pass == 0);
	}
}

static void pass_at(struct gossip *g, uint32_t pass, instant at)
{
	struct greeting *round = greeting_of(g);
	round->pass = pass;
	round->next = pass < GREETING_PASSES ? at : NEVER;
	round->begins = true;
}

void greeting_start(struct gossip *g)
{
	pass_at(g, 0, g->now.boot);
	greeting_tick(g);
}

void greeting_again(struct gossip *g)
{
	struct greeting *round = greeting_of(g);
	duration lost = (duration)(g->membership.active - g->membership.reachable);
	if (lost == 0 || round->next != NEVER || g->now.boot < round->not_before)
		return;
	/* dead ones do not answer: on average no more than one hello in 50 ms goes to them */
	duration gap = lost * ROUND_COST;
	round->not_before = g->now.boot + (gap > ROUND_GAP ? gap : ROUND_GAP);
	pass_at(g, GREETING_PASSES - 1, g->now.boot + (duration)prng_below(&g->prng, (uint64_t)GREETING_GAP));
}

bool greeting_over(const struct gossip *g)
{
	return greeting_of(g)->next == NEVER;
}

/* It came to us a moment ago, and what it sends next will tell us that it lives. */
static bool is_answered(const struct gossip *g, const struct member *m)
{
	return m->session.welcome_at != 0 && g->now.boot - m->session.welcome_at < GREETING_PAUSE && swarm_large(g);
}

static bool greet_next(struct gossip *g, struct member *m)
{
	if (!m->to_greet)
		return false;
	m->to_greet = false;
	if (!missing(g, m) || is_answered(g, m))
		return false;
	session_hello(g, m);
	return true;
}

void greeting_tick(struct gossip *g)
{
	struct greeting *round = greeting_of(g);
	if (g->now.boot < round->next)
		return;
	if (round->begins)
		pass_begin(g);
	uint32_t count = g->membership.count, looked = 0, sent = 0;
	uint32_t batch = count <= GREETING_ALL ? GREETING_ALL : GREETING_BATCH;
	for (; looked < count && sent < batch; looked++) {
		round->cursor = (round->cursor + 1) % count;
		sent += greet_next(g, &g->membership.members[round->cursor]);
	}
	if (sent == batch)
		round->next = g->now.boot + GREETING_GAP;
	else
		pass_at(g, round->pass + 1, g->now.boot + GREETING_PAUSE);
}

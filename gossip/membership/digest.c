#include "gossip/membership/fact.h"

/*
 * Digests: every probe and ack carries the sender's summary. Where it differs from ours we say, owner
 * by owner, what we hold; the other sends what we lack and asks for what it lacks. In a swarm larger
 * than a few packets the owners take turns.
 */

#define DIGEST_GAP SECOND
#define DIGEST_SETTLE (200 * MILLISECOND) /* a change on its way is not yet a difference */
#define DIGEST_OVERDUE (5 * SECOND)
#define DIGEST_PACKETS 5 /* at a time, in a large swarm: 200 owners */
/* A swarm that starts together differs everywhere: no more digests at once, the larger it is. */
#define DIGEST_PACE (50 * MILLISECOND)
#define DIGEST_PACE_MEMBER (5 * MILLISECOND)

static bool entry_differs(const struct gossip *g, const struct member *m, const struct digest_entry *entry)
{
	return entry->incarnation != fact_book(g, m)->incarnation || entry->version != fact_book(g, m)->summary;
}

/* Not of the list that vouches for them: it comes with any of them, and would hide that the others are missing. */
static uint64_t latest_of(const struct gossip *g, const struct member *owner)
{
	const struct facts *f = g->membership.facts;
	uint64_t latest = 0;
	for (uint32_t i = fact_book(g, owner)->first; i != 0; i = f->pool[i - 1].next) {
		const struct fact *x = &f->pool[i - 1];
		if (!x->held && x->version > latest && !vouch_key(fact_key(x)))
			latest = x->version;
	}
	return latest;
}

static void entry_add(const struct gossip *g, struct digest *d, const struct member *m)
{
	uint64_t latest = swarm_large(g) ? latest_of(g, m) : 0;
	d->entries[d->count++] =
	    (struct digest_entry){m->id, fact_book(g, m)->incarnation, fact_book(g, m)->summary, latest};
}

/* Looks at no more than `members` owners; returns how many it looked at. */
static uint32_t send_digest(struct gossip *g, struct member *m, uint32_t members)
{
	struct facts *f = g->membership.facts;
	struct envelope e = {.kind = MESSAGE_DIGEST};
	uint32_t seen = 0;
	while (seen < members && e.digest.count < DIGEST_ENTRIES_MAX) {
		const struct member *owner = &g->membership.members[f->digest_cursor];
		f->digest_cursor = (f->digest_cursor + 1) % g->membership.count;
		seen++;
		if (member_is_active(owner))
			entry_add(g, &e.digest, owner);
	}
	core_send(g, m->id, &e);
	return seen;
}

static void send_digests(struct gossip *g, struct member *m)
{
	uint32_t left = g->membership.count;
	for (int i = 0; i < DIGEST_PACKETS && left > 0; i++)
		left -= send_digest(g, m, left);
}

/*
 * Who is late has answers in its socket that it has not read; to ask anew for what they hold would make it later
 * still, and whoever answers, too. On machines with too much to do that went on long after its cause was gone.
 */
static duration pace(const struct gossip *g)
{
	duration gap = swarm_gap(g, DIGEST_PACE, DIGEST_PACE_MEMBER);
	return WEAKENED(g, WEAK_SICK_ASKS) ? gap : gap * (1 + (duration)g->membership.health);
}

void facts_compare(struct gossip *g, struct member *m, uint64_t summary)
{
	struct facts *f = g->membership.facts;
	if (summary == f->summary)
		return;
	struct book *b = fact_book(g, m);
	duration since = g->now.boot - b->digest_at;
	if (b->digest_at != 0 && since < DIGEST_GAP)
		return;
	if (g->now.boot < f->digest_next ||
	    (g->now.boot - f->changed < DIGEST_SETTLE && b->digest_at != 0 && since < DIGEST_OVERDUE))
		return;
	b->digest_at = g->now.boot;
	f->digest_next = g->now.boot + pace(g);
	send_digests(g, m);
}

/* What goes to somebody who lacks it: of several owners together, in as few packets as will do. */
struct parcel {
	node_id to;
	uint32_t count;
	struct item items[2 * FACTS_PER_OWNER];
};

static void parcel_send(struct gossip *g, struct parcel *p)
{
	if (p->count > 0)
		spread_directed(g, p->to, p->items, p->count);
	p->count = 0;
}

/* The facts of one owner, but none as old as what the other has. In a small swarm they go by themselves. */
static void send_owner(struct gossip *g, struct parcel *p, const struct member *owner, uint64_t above)
{
	struct facts *f = g->membership.facts;
	if (p->count > FACTS_PER_OWNER || !swarm_large(g))
		parcel_send(g, p);
	if (vouch_item(g, owner->id, &p->items[p->count])) /* it vouches for what follows */
		p->count++;
	for (uint32_t i = fact_book(g, owner)->first; i != 0; i = f->pool[i - 1].next) {
		const struct fact *x = &f->pool[i - 1];
		struct item *item = &p->items[p->count];
		if (!x->held && x->version > above && facts_item(g, i - 1, x->version, item) && !vouch_list(item))
			p->count++;
	}
}

/*
 * Who has the later ones gives them, and only these. With the same latest, somebody has a gap: then both give all
 * they have, as in a small swarm, where nobody says what is its latest.
 */
static void compare(struct gossip *g, const struct member *owner, const struct digest_entry *theirs,
                    struct parcel *parcel, struct digest *answer)
{
	uint64_t incarnation = fact_book(g, owner)->incarnation, latest = theirs->latest == 0 ? 0 : latest_of(g, owner);
	bool same = theirs->incarnation == incarnation;
	bool ahead = same && latest > theirs->latest, behind = same && latest < theirs->latest;
	if (theirs->incarnation <= incarnation && !behind)
		send_owner(g, parcel, owner, ahead ? theirs->latest : 0);
	if (theirs->incarnation >= incarnation && !ahead)
		entry_add(g, answer, owner);
}

void facts_on_digest(struct gossip *g, struct member *m, const struct digest *digest)
{
	struct envelope answer = {.kind = MESSAGE_DIGEST};
	struct parcel parcel;
	parcel.to = m->id;
	parcel.count = 0;
	answer.digest.reply = true;
	for (uint32_t i = 0; i < digest->count; i++) {
		const struct member *owner = member_find(g, digest->entries[i].owner);
		if (owner != NULL && member_is_active(owner) && entry_differs(g, owner, &digest->entries[i]))
			compare(g, owner, &digest->entries[i], &parcel, &answer.digest);
	}
	parcel_send(g, &parcel);
	if (!digest->reply && answer.digest.count > 0)
		core_send(g, m->id, &answer);
}

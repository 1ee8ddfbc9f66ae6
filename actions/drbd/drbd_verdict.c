/*
 * What both sides' words mean together.
 */
#include "actions/drbd/drbd.h"

#include <string.h>

#define JUST_CREATED 4 /* a generation that never held data */

/* ---- generations ---- */

/* The lowest bit only says who was Primary. */
static uint64_t bare(uint64_t uuid)
{
	return uuid & ~UINT64_C(1);
}

static bool in_past(const struct drbd_generation *g, uint64_t uuid)
{
	return bare(uuid) > JUST_CREATED &&
	       (bare(g->older[0]) == bare(uuid) || bare(g->older[1]) == bare(uuid));
}

static bool share_past(const struct drbd_generation *a, const struct drbd_generation *b)
{
	return (bare(a->bitmap) > JUST_CREATED &&
	        (bare(a->bitmap) == bare(b->bitmap) || in_past(b, a->bitmap))) ||
	       in_past(a, b->bitmap) || in_past(a, b->older[0]) || in_past(a, b->older[1]);
}

enum drbd_lineage drbd_compare(const struct drbd_generation *a, const struct drbd_generation *b)
{
	if (!a->known || !b->known || bare(a->current) == 0 || bare(b->current) == 0)
		return LINEAGE_UNKNOWN;
	if (bare(a->current) == bare(b->current))
		return LINEAGE_SAME;
	if (bare(b->current) == JUST_CREATED || bare(a->bitmap) == bare(b->current) ||
	    in_past(a, b->current))
		return LINEAGE_FIRST_NEWER;
	if (bare(a->current) == JUST_CREATED || bare(b->bitmap) == bare(a->current) ||
	    in_past(b, a->current))
		return LINEAGE_SECOND_NEWER;
	return share_past(a, b) ? LINEAGE_SPLIT : LINEAGE_UNRELATED;
}

/* ---- one side ---- */

static const struct drbd_peer *peer_in(const struct drbd_side *s)
{
	return s->resource != NULL && s->peer < s->resource->peer_count
	               ? &s->resource->peers[s->peer]
	               : NULL;
}

bool drbd_is_connected(const struct drbd_peer *peer)
{
	bool agreed = peer->volume_count == 0;
	for (uint32_t i = 0; i < peer->volume_count; i++)
		agreed |= strcmp(peer->volumes[i].replication, "Off") != 0 || strcmp(peer->volumes[i].disk, "UpToDate") == 0;
	return agreed && strcmp(peer->connection, "Connected") == 0;
}

static bool is_connected(const struct drbd_side *s)
{
	return peer_in(s) != NULL && drbd_is_connected(peer_in(s));
}

static bool stands_alone(const struct drbd_side *s)
{
	return s->resource != NULL && (peer_in(s) == NULL || peer_in(s)->connection[0] == '\0' ||
	                               strcmp(peer_in(s)->connection, "StandAlone") == 0);
}

static bool said(const struct drbd_side *s, enum drbd_word word)
{
	const struct drbd_peer *p = peer_in(s);
	return p != NULL && !drbd_is_connected(p) && p->said == word;
}

static const struct drbd_volume *volume_numbered(const struct drbd_side *s, uint32_t number)
{
	for (uint32_t i = 0; s->resource != NULL && i < s->resource->volume_count; i++) {
		if (s->resource->volumes[i].number == number)
			return &s->resource->volumes[i];
	}
	return NULL;
}

static const struct drbd_peer_volume *peer_volume_numbered(const struct drbd_side *s, uint32_t number)
{
	const struct drbd_peer *p = peer_in(s);
	for (uint32_t i = 0; p != NULL && i < p->volume_count; i++) {
		if (p->volumes[i].number == number)
			return &p->volumes[i];
	}
	return NULL;
}

/* DRBD 9 keeps a bitmap generation for each peer. A client has no data to compare. */
static const struct drbd_generation *generation_of(const struct drbd_side *s, uint32_t number)
{
	static const struct drbd_generation unknown;
	const struct drbd_volume *own = volume_numbered(s, number);
	const struct drbd_peer_volume *towards = peer_volume_numbered(s, number);
	if (own == NULL || own->client)
		return &unknown;
	if (towards != NULL && towards->generation.known)
		return &towards->generation;
	return s->peer == 0 ? &own->generation : &unknown;
}

static bool is_suspended(const struct drbd_side *s)
{
	if (!s->known || s->resource == NULL)
		return false;
	for (uint32_t i = 0; i < s->resource->volume_count; i++) {
		if (s->resource->volumes[i].no_quorum && strcmp(s->resource->role, "Primary") == 0)
			return true;
	}
	/* A frozen Primary that is demoted keeps the flag until it connects, although it has no I/O. */
	bool idle = strcmp(s->resource->role, "Secondary") == 0 && peer_in(s) != NULL && !drbd_is_connected(peer_in(s));
	return s->resource->suspended && !idle;
}

/* ---- both ---- */

struct case_ {
	const struct drbd_side *sides;
	struct drbd_judgement *out;
	bool lineage_split, lineage_unrelated;
};

static bool give(struct case_ *c, enum drbd_verdict verdict, uint32_t side)
{
	c->out->verdict = verdict;
	c->out->side = side;
	return true;
}

/* Both sides' generations, volume by volume. */
static void compare_all(struct case_ *c)
{
	for (uint32_t i = 0; c->sides[0].resource != NULL && i < c->sides[0].resource->volume_count; i++) {
		uint32_t number = c->sides[0].resource->volumes[i].number;
		enum drbd_lineage lineage =
			drbd_compare(generation_of(&c->sides[0], number), generation_of(&c->sides[1], number));
		c->lineage_split |= lineage == LINEAGE_SPLIT;
		c->lineage_unrelated |= lineage == LINEAGE_UNRELATED;
	}
}

static void count_all(struct case_ *c)
{
	for (int s = 0; s < 2; s++) {
		const struct drbd_peer *p = peer_in(&c->sides[s]);
		for (uint32_t i = 0; p != NULL && i < p->volume_count; i++) {
			const struct drbd_peer_volume *v = &p->volumes[i];
			if (v->out_of_sync > c->out->out_of_sync)
				c->out->out_of_sync = v->out_of_sync;
			if (v->done >= 0 && (c->out->done < 0 || v->done < c->out->done))
				c->out->done = v->done;
		}
	}
}

/* Which one, of those of whom that is true; 2: both. */
static uint32_t which(bool first, bool second)
{
	return first && second ? 2 : first ? 0 : 1;
}

static bool judge_said(struct case_ *c, enum drbd_word word, enum drbd_verdict verdict)
{
	bool first = said(&c->sides[0], word), second = said(&c->sides[1], word);
	return (first || second) && give(c, verdict, which(first, second));
}

/* ---- the rules, in order; the first that holds is the verdict ---- */

typedef bool rule(struct case_ *c);

static bool rule_split_brain(struct case_ *c)
{
	return judge_said(c, DRBD_SAID_SPLIT_BRAIN, DRBD_SPLIT_BRAIN);
}

static bool rule_unrelated(struct case_ *c)
{
	return judge_said(c, DRBD_SAID_UNRELATED, DRBD_UNRELATED);
}

static bool rule_authentication(struct case_ *c)
{
	return judge_said(c, DRBD_SAID_AUTHENTICATION, DRBD_AUTHENTICATION);
}

static bool rule_options(struct case_ *c)
{
	return judge_said(c, DRBD_SAID_OPTIONS, DRBD_OPTIONS);
}

/* Diverged data goes first: resuming I/O would make it worse. */
static bool rule_suspended(struct case_ *c)
{
	bool first = is_suspended(&c->sides[0]), second = is_suspended(&c->sides[1]);
	bool diverged = c->lineage_split && c->sides[0].known && c->sides[1].known && !is_connected(&c->sides[0]);
	return (first || second) && !diverged && give(c, DRBD_SUSPENDED, which(first, second));
}

static bool rule_one_unknown(struct case_ *c)
{
	bool first = !c->sides[0].known, second = !c->sides[1].known;
	return (first || second) && give(c, DRBD_UNKNOWN, which(first, second));
}

static bool rule_down(struct case_ *c)
{
	bool first = c->sides[0].resource == NULL, second = c->sides[1].resource == NULL;
	return (first || second) && give(c, DRBD_DOWN, which(first, second));
}

static bool rule_disk_hangs(struct case_ *c)
{
	bool first = c->sides[0].resource->disk_hangs, second = c->sides[1].resource->disk_hangs;
	return (first || second) && !c->lineage_split && !c->lineage_unrelated &&
	       give(c, DRBD_HANGS, which(first, second));
}

/* The reconciler ends the connection in both cases. */
static bool rule_trouble(struct case_ *c)
{
	const struct drbd_trouble *first = &c->sides[0].resource->trouble, *second = &c->sides[1].resource->trouble;
	if (c->lineage_split || c->lineage_unrelated)
		return false;
	if (first->unreadable || second->unreadable)
		return give(c, DRBD_DEGRADED, which(second->unreadable, first->unreadable));
	return (first->stalled || second->stalled) && give(c, DRBD_STALLED, 2);
}

static bool rule_standalone(struct case_ *c)
{
	bool first = stands_alone(&c->sides[0]), second = stands_alone(&c->sides[1]);
	uint32_t side = which(first, second);
	if (!first && !second)
		return false;
	if (c->lineage_split)
		return give(c, DRBD_SPLIT_BRAIN, side);
	if (c->lineage_unrelated)
		return give(c, DRBD_UNRELATED, side);
	if (c->out->options_differ)
		return give(c, DRBD_OPTIONS, side);
	return give(c, DRBD_ADMIN, side);
}

static bool rule_not_connected(struct case_ *c)
{
	bool first = !is_connected(&c->sides[0]);
	bool second = !is_connected(&c->sides[1]);
	if (!first && !second)
		return false;
	return give(c, c->lineage_split ? DRBD_DIVERGED : DRBD_CONNECTING, which(first, second));
}

/* ---- the volumes of a connected pair ---- */

static bool is_state(const char *state, const char *name)
{
	return strcmp(state, name) == 0;
}

static bool resyncs(const struct drbd_peer_volume *v)
{
	static const char *const begins[] = {"Sync", "PausedSync", "StartingSync", "WFBitMap", "WFSyncUUID", "Ahead", "Behind"};
	for (size_t i = 0; v != NULL && i < sizeof begins / sizeof begins[0]; i++) {
		if (strncmp(v->replication, begins[i], strlen(begins[i])) == 0)
			return true;
	}
	return false;
}

/* The verdict on side `s` for one volume. */
static enum drbd_verdict judge_volume(const struct drbd_side *s, const struct drbd_side *other, uint32_t number)
{
	const struct drbd_volume *own = volume_numbered(s, number), *theirs = volume_numbered(other, number);
	const struct drbd_peer_volume *link = peer_volume_numbered(s, number);
	const struct drbd_peer_volume *believed = peer_volume_numbered(other, number);
	if (own == NULL)
		return s->resource->incomplete ? DRBD_UNKNOWN : DRBD_DEGRADED;
	bool current = is_state(own->disk, "UpToDate"), client = own->client && is_state(own->disk, "Diskless");
	bool lost = !client && (is_state(own->disk, "Diskless") || is_state(own->disk, "Failed"));
	if (!lost && (resyncs(link) || resyncs(believed)))
		return resyncs(link) ? DRBD_RESYNCING : DRBD_FINE; /* the other side's verdict says it */
	if (believed != NULL && theirs != NULL &&
	    (is_state(believed->disk, "DUnknown") || (is_state(believed->disk, "UpToDate") && !current)))
		return DRBD_STALE;
	if (theirs != NULL && is_state(own->disk, "Inconsistent") && is_state(theirs->disk, "Inconsistent"))
		return DRBD_EMPTY;
	if ((!current && !client) || own->no_quorum)
		return DRBD_DEGRADED;
	if (theirs == NULL || link == NULL || believed == NULL)
		return DRBD_UNKNOWN;
	if (strncmp(link->replication, "Verify", 6) == 0 || strncmp(believed->replication, "Verify", 6) == 0)
		return DRBD_VERIFYING;
	if (!client && !theirs->client && (link->out_of_sync > 0 || believed->out_of_sync > 0))
		return DRBD_DIFFERS;
	return is_state(link->replication, "Established") && is_state(believed->disk, own->disk) ? DRBD_FINE : DRBD_UNKNOWN;
}

static void keep_worst(struct case_ *c, enum drbd_verdict verdict, uint32_t side, uint32_t volume)
{
	static const uint8_t gravity[DRBD_VERDICTS] = {[DRBD_VERIFYING] = 1, [DRBD_RESYNCING] = 2, [DRBD_UNKNOWN] = 3,
		[DRBD_DIFFERS] = 4, [DRBD_EMPTY] = 5, [DRBD_DEGRADED] = 6, [DRBD_STALE] = 7};
	if (gravity[verdict] > gravity[c->out->verdict]) {
		give(c, verdict, side);
		c->out->volume = volume;
	} else if (verdict == c->out->verdict && side != c->out->side) {
		c->out->side = 2;
	}
}

static bool rule_worst_volume(struct case_ *c)
{
	for (uint32_t side = 0; side < 2; side++) {
		const struct drbd_resource *r = c->sides[side].resource;
		if (r->incomplete || r->volume_count == 0)
			keep_worst(c, DRBD_UNKNOWN, side, 0);
		for (uint32_t i = 0; i < r->volume_count; i++) {
			uint32_t number = r->volumes[i].number;
			keep_worst(c, judge_volume(&c->sides[0], &c->sides[1], number), 0, number);
			keep_worst(c, judge_volume(&c->sides[1], &c->sides[0], number), 1, number);
		}
	}
	return true;
}

static rule *const rules[] = {
	rule_split_brain, rule_unrelated, rule_authentication, rule_options, rule_suspended, rule_one_unknown,
	rule_down, rule_disk_hangs, rule_trouble, rule_standalone, rule_not_connected, rule_worst_volume,
};

void drbd_judge(const struct drbd_side sides[2], struct drbd_judgement *out)
{
	struct case_ c = {.sides = sides, .out = out};
	*out = (struct drbd_judgement){.verdict = DRBD_FINE, .side = 2, .done = -1};
	const struct drbd_peer *first = peer_in(&sides[0]), *second = peer_in(&sides[1]);
	out->options_differ = first != NULL && second != NULL && first->options != 0 &&
	                      second->options != 0 && first->options != second->options;
	compare_all(&c);
	count_all(&c);
	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
		if (rules[i](&c))
			return;
	}
}

/* ---- words ---- */

static const struct {
	const char *name, *sentence;
} words[DRBD_VERDICTS] = {
	[DRBD_FINE] = {"fine", "both sides are connected and up to date"},
	[DRBD_RESYNCING] = {"resyncing", "missing data is being copied to one side"},
	[DRBD_VERIFYING] = {"verifying", "both sides are being compared"},
	[DRBD_DIFFERS] = {"differs", "connected and reported as up to date, but some blocks are known to differ"},
	[DRBD_CONNECTING] = {"connecting", "not connected, and trying to connect"},
	[DRBD_DIVERGED] = {"diverged", "not connected, and the two sides have diverged: this becomes a split brain when they reconnect"},
	[DRBD_ADMIN] = {"disconnected", "StandAlone, after a manual 'disconnect' or for a reason that the doctor names"},
	[DRBD_AUTHENTICATION] = {"authentication", "the two sides have different shared secrets"},
	[DRBD_OPTIONS] = {"options", "the two sides have incompatible options"},
	[DRBD_UNRELATED] = {"unrelated", "the two sides hold unrelated data, so DRBD does not synchronize them"},
	[DRBD_SPLIT_BRAIN] = {"split-brain", "both sides were written to while disconnected: an administrator must choose what to keep"},
	[DRBD_STALE] = {"stale", "one side wrongly considers the other up to date: a failover would lose recent writes"},
	[DRBD_DEGRADED] = {"degraded", "a disk is not up to date and is not being resynchronized"},
	[DRBD_EMPTY] = {"empty", "never synchronised: neither side has data yet"},
	[DRBD_DOWN] = {"down", "configured on one side, not up on the other"},
	[DRBD_UNKNOWN] = {"unknown", "the state of one side or of one volume is not known"},
	[DRBD_SUSPENDED] = {"suspended", "I/O is frozen, or fails because quorum is lost"},
	[DRBD_STALLED] = {"stalled", "replication times out or makes no progress: check the MTU"},
	[DRBD_HANGS] = {"hangs", "requests to a copy's disk do not complete"},
};

const char *drbd_verdict_name(enum drbd_verdict verdict)
{
	return verdict < DRBD_VERDICTS ? words[verdict].name : "?";
}

const char *drbd_verdict_sentence(enum drbd_verdict verdict)
{
	return verdict < DRBD_VERDICTS ? words[verdict].sentence : "?";
}

bool drbd_verdict_well(enum drbd_verdict verdict)
{
	return verdict == DRBD_FINE || verdict == DRBD_RESYNCING || verdict == DRBD_VERIFYING;
}

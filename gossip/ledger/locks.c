#include "gossip/ledger/locks.h"

#include "gossip/core.h"
#include "gossip/ledger/timeouts.h"
#include "proto/text/text.h"

#define TABLE 'l'
#define STOP_MARGIN (250 * MILLISECOND) /* for SIGKILL to take effect */
#define PROPOSE_AGAIN (20 * MILLISECOND)
#define RENEWAL_TTL_LEVEL 7         /* An older node names a TTL that it has not confirmed yet. */
#define IDLE_AFTER_MAX (3 * SECOND) /* without a renewal; or a third of the TTL */

struct ticket {
	struct lock_row row;
	struct deadline over;
	bool inherited; /* `over` comes from an IDLE entry, so it holds on any node. */
	/* These mean something only at the master. */
	instant idle_at;
	bool expiring, marking; /* RELEASE or IDLE has been proposed. */
};

/* The rows of the table, decoded. Their order differs between nodes and must decide nothing. */
struct locks {
	uint32_t count;
	uint64_t epoch;   /* in which the timers were started */
	instant check_at; /* no timer is over before this */
	struct ticket list[LOCK_TICKETS_MAX];
};

void locks_init(struct gossip *g, struct carve *memory)
{
	g->ledger.locks = carve(memory, sizeof(struct locks));
}

static void restart_timer(struct gossip *g, struct ticket *t)
{
	struct locks *locks = g->ledger.locks;
	int64_t rate = g->durable.config.rate_ppm;
	t->over = deadline_in(&g->now,
	                      (t->row.ttl / (1000000 - rate) + 1) * (1000000 + rate) + STOP_MARGIN);
	t->idle_at = g->now.boot + instant_min(t->row.ttl / 3, IDLE_AFTER_MAX);
	locks->check_at = instant_min(locks->check_at, t->idle_at);
}

void locks_loaded(struct gossip *g)
{
	struct locks *locks = g->ledger.locks;
	struct bytes key, value;
	locks->count = 0;
	locks->epoch = 0;
	for (uint32_t cursor = 0;
	     locks->count < LOCK_TICKETS_MAX && rows_next(&g->rows, &cursor, &key, &value);) {
		struct lock_row row;
		if (key.data[0] == TABLE && lock_row_decode(value, &row))
			locks->list[locks->count++] = (struct ticket){.row = row};
	}
}

const struct lock_row *gossip_lock_at(const struct gossip *g, uint32_t position)
{
	return position < g->ledger.locks->count ? &g->ledger.locks->list[position].row : NULL;
}

static struct ticket *find_ticket(struct locks *locks, uint64_t ticket)
{
	for (uint32_t i = 0; i < locks->count; i++) {
		if (locks->list[i].row.ticket == ticket)
			return &locks->list[i];
	}
	return NULL;
}

struct queue {
	uint32_t holding, waiting;
	uint32_t places;     /* 0: the lock has no ticket */
	struct ticket *next; /* the oldest waiter */
};

static struct queue queue_of(struct locks *locks, struct bytes name)
{
	struct queue queue = {0};
	for (uint32_t i = 0; i < locks->count; i++) {
		struct ticket *t = &locks->list[i];
		if (!bytes_are(name, t->row.name))
			continue;
		queue.places = t->row.holders;
		queue.holding += t->row.fence != 0;
		queue.waiting += t->row.fence == 0;
		if (t->row.fence == 0 &&
		    (queue.next == NULL || t->row.order < queue.next->row.order))
			queue.next = t;
	}
	return queue;
}

/* ---- applying entries ---- */

static void store(struct gossip *g, const struct lock_row *row)
{
	uint8_t key[9], value[LOCK_ROW_MAX];
	size_t size = lock_row_encode(row, value);
	bool put = size > 0 && rows_put(&g->rows, row_key_id(key, TABLE, row->ticket),
	                                (struct bytes){value, size}, true);
	assert(put); /* The room is checked before an entry is applied. */
}

static enum outcome acquire(struct gossip *g, uint64_t index, const struct command *c)
{
	struct locks *locks = g->ledger.locks;
	uint32_t places = c->kind == COMMAND_LOCK_SHARE ? c->holders : 1;
	if (c->key.size > LOCK_NAME_MAX || key_check(c->key.data, c->key.size, NULL) < 0 ||
	    !lock_ttl_legal(c->ttl, false) || places == 0 || places > LOCK_HOLDERS_MAX ||
	    find_ticket(locks, c->token) != NULL)
		return LEDGER_MALFORMED;
	struct queue queue = queue_of(locks, c->key);
	if (queue.places != 0 && queue.places != places)
		return LEDGER_HOLDERS_DIFFER;
	bool held = queue.holding >= places;
	if (held && c->if_version == 0)
		return LEDGER_LOCK_HELD;
	if (queue.waiting >= LOCK_WAITERS_MAX)
		return LEDGER_WAITERS_FULL;
	if (locks->count == LOCK_TICKETS_MAX)
		return LEDGER_LOCKS_FULL;
	struct ticket *t = &locks->list[locks->count++];
	*t = (struct ticket){.row = {.ticket = c->token,
	                             .order = index,
	                             .node = c->request.origin,
	                             .ttl = c->ttl,
	                             .holders = places,
	                             .since_wall = c->judged_wall}};
	t->row.fence = held ? 0 : gossip_fence(g, c->epoch, index);
	memcpy(t->row.name, c->key.data, c->key.size);
	if (c->who.size > 0)
		memcpy(t->row.who, c->who.data, c->who.size);
	restart_timer(g, t);
	store(g, &t->row);
	return LEDGER_DONE;
}

static void wake(struct gossip *g, uint64_t ticket)
{
	struct effect *effect = effects_add(&g->out, EFFECT_CHANGED);
	if (effect == NULL)
		return; /* The waiter finds out at its next renewal. */
	effect->changed.kind = CHANGE_LOCK;
	effect->changed.version = ticket;
}

/* The notice is an answer to no request. It arrives well before the waiter's node applies the
 * entry. */
static void announce_grant(struct gossip *g, const struct lock_row *row)
{
	struct answer notice = {.code = ANSWER_PROGRESS, .version = row->ticket};
	if (row->node == g->self)
		wake(g, row->ticket);
	else if (lease_acts(g, &g->now))
		route_deliver(g, &(struct request_id){.origin = row->node}, &notice);
}

bool locks_on_notice(struct gossip *g, const struct answer *answer)
{
	if (answer->code != ANSWER_PROGRESS || answer->request.sequence != 0)
		return false;
	wake(g, answer->version);
	return true;
}

static void release(struct gossip *g, uint64_t index, const struct command *c, struct ticket *t)
{
	struct locks *locks = g->ledger.locks;
	uint8_t key[9];
	rows_delete(&g->rows, row_key_id(key, TABLE, c->token));
	*t = locks->list[--locks->count];
	struct queue queue = queue_of(locks, c->key);
	if (queue.next == NULL || queue.holding >= queue.places)
		return;
	queue.next->row.fence = gossip_fence(g, c->epoch, index);
	queue.next->row.since_wall = c->judged_wall;
	store(g, &queue.next->row);
	announce_grant(g, &queue.next->row);
}

/* Like a grant, it promises no time. The client counts from its next renewal. */
static enum outcome confirm(struct gossip *g, const struct command *c, struct ticket *t)
{
	if (t->row.fence == 0 || !lock_ttl_legal(c->ttl, c->kept))
		return LEDGER_MALFORMED;
	t->row.ttl = c->ttl;
	t->row.kept = c->kept;
	t->inherited = false;
	restart_timer(g, t);
	store(g, &t->row);
	return LEDGER_DONE;
}

static void mark_idle(struct gossip *g, duration left, struct ticket *t)
{
	t->marking = false;
	t->row.idle = t->inherited = left > 0;
	restart_timer(g, t);
	if (left > 0) {
		t->over = deadline_in(&g->now, instant_min(left, 2 * LOCK_TTL_MAX));
		g->ledger.locks->check_at = instant_min(g->ledger.locks->check_at, t->over.boot);
	}
	store(g, &t->row);
}

enum outcome locks_apply(struct gossip *g, uint64_t index, const struct command *c)
{
	if (c->kind == COMMAND_LOCK_ACQUIRE || c->kind == COMMAND_LOCK_SHARE)
		return acquire(g, index, c);
	struct ticket *t = find_ticket(g->ledger.locks, c->token);
	if (t == NULL || !bytes_are(c->key, t->row.name))
		return LEDGER_LOCK_LOST;
	if (c->kind == COMMAND_LOCK_CONFIRM)
		return confirm(g, c, t);
	if (c->kind == COMMAND_LOCK_IDLE)
		mark_idle(g, c->ttl, t);
	else
		release(g, index, c, t);
	return LEDGER_DONE;
}

/* ---- at the master ---- */

/* An expiry that an earlier epoch proposed has been applied by now, or is void (timeouts.h). */
static void take_over_timers(struct gossip *g)
{
	struct locks *locks = g->ledger.locks;
	if (locks->epoch == g->lease.claim_epoch)
		return;
	locks->epoch = g->lease.claim_epoch;
	locks->check_at = g->now.boot;
	for (uint32_t i = 0; i < locks->count; i++) {
		struct ticket *t = &locks->list[i];
		t->expiring = t->marking = false;
		if (!t->inherited && !WEAKENED(g, WEAK_LOCK_INHERIT))
			restart_timer(g, t);
	}
}

static bool propose(struct gossip *g, enum command_kind kind, const struct lock_row *row,
                    duration left)
{
	struct command c = {.kind = kind,
	                    .key = text_bytes(row->name),
	                    .token = row->ticket,
	                    .ttl = left,
	                    .epoch = g->durable.generation.number,
	                    .judged_wall = g->now.wall};
	return lease_acts(g, &g->now) && timeout_propose(g, &c) != 0;
}

/* A seizure or a restored disk can keep a ticket and lose the entry that confirmed its TTL. */
static bool holder_expects_longer(const struct gossip *g, const struct command *renewal,
                                  const struct lock_row *row)
{
	return level_of(g) >= RENEWAL_TTL_LEVEL && row->ttl != 0 && renewal->ttl > row->ttl;
}

void locks_renew(struct gossip *g, const struct command *c)
{
	struct answer answer = {.code = ANSWER_REFUSED,
	                        .cause = CAUSE_LOCK_LOST,
	                        .text = text_bytes(outcome_text(LEDGER_LOCK_LOST))};
	struct ticket *t = find_ticket(g->ledger.locks, c->token);
	take_over_timers(g);
	bool found = t != NULL && bytes_are(c->key, t->row.name);
	if (found && holder_expects_longer(g, c, &t->row)) {
		answer.text = text_bytes("the cluster has recorded a shorter TTL for this ticket");
	} else if (found && (!t->expiring || WEAKENED(g, WEAK_LOCK_EXPIRING))) {
		restart_timer(g, t);
		answer =
		    (struct answer){.code = ANSWER_DONE, .version = t->row.fence, .found = true};
		if (t->row.idle && !t->marking)
			t->marking = propose(g, COMMAND_LOCK_IDLE, &t->row, 0);
		if ((t->row.idle || t->marking) && !t->expiring)
			answer = (struct answer){.code = ANSWER_BUSY};
	}
	route_deliver(g, &c->request, &answer);
}

/* Returns when to look at the ticket again. */
static instant check_ticket(struct gossip *g, struct ticket *t)
{
	if (t->expiring || t->row.ttl == 0)
		return NEVER;
	if (deadline_over(&t->over, &g->now)) {
		t->expiring = propose(g, COMMAND_LOCK_RELEASE, &t->row, 0);
		return t->expiring ? NEVER : g->now.boot + PROPOSE_AGAIN;
	}
	instant over_at = deadline_over_at(&t->over, &g->now) + MILLISECOND;
	if (t->inherited || t->marking || !level_allows(g, COMMAND_LOCK_IDLE))
		return over_at;
	if (g->now.boot < t->idle_at)
		return instant_min(over_at, t->idle_at);
	t->marking = propose(g, COMMAND_LOCK_IDLE, &t->row, over_at - g->now.boot);
	return t->marking ? over_at : g->now.boot + PROPOSE_AGAIN;
}

void locks_tick(struct gossip *g)
{
	struct locks *locks = g->ledger.locks;
	if (locks->count == 0 || !lease_acts(g, &g->now))
		return;
	take_over_timers(g);
	if (g->now.boot < locks->check_at)
		return;
	locks->check_at = NEVER;
	for (uint32_t i = 0; i < locks->count; i++) {
		instant at = check_ticket(g, &locks->list[i]);
		locks->check_at = instant_min(locks->check_at, at);
	}
}

instant locks_deadline(const struct gossip *g)
{
	return g->ledger.locks->count > 0 && lease_acts(g, &g->now) ? g->ledger.locks->check_at
	                                                            : NEVER;
}

#include "simulator/workload/tellers.h"

#include <inttypes.h>
#include <string.h>

#include "proto/records/kv_txn.h"
#include "proto/text/text.h"
#include "simulator/world/world.h"

#define PATIENCE (2 * SECOND)
#define POLL (50 * MILLISECOND)
#define ALIVE_KEY "alive"
#define ALIVE_TTL (4 * SECOND)
#define FASTEST_CLOCK_PERCENT 101

static const char *const account_keys[TELLER_ACCOUNTS] = {"bank/0", "bank/1", "bank/2"};

struct account {
	uint64_t version;
	int64_t amount;
};

static void plan(struct world *w, struct teller *t, enum teller_phase phase, duration wait)
{
	struct event *event = queue_event(&w->queue, EVENT_CLIENT, 0, 0);
	t->phase = phase;
	t->number += TELLERS;
	event->number = t->number;
	queue_push(&w->queue, w->now + wait, event);
}

static void rest(struct world *w, struct teller *t)
{
	plan(w, t, TELLER_IDLE, dice_between(&w->clients.lockers.dice, 0, 2 * ALIVE_TTL));
}

static struct teller *find(struct world *w, uint64_t number)
{
	struct teller *t = &w->clients.lockers.tellers.list[(number - TELLERS_CLIENT) % TELLERS];
	return t->number == number ? t : NULL;
}

static bool is_judged(const struct world *w, const struct teller *t)
{
	const struct observe_generations *generations = &w->observe.generations;
	return !w->settings.beyond && observe_in_latest(generations, t->node) &&
	       t->promised.generation == generations->latest;
}

static void ask(struct world *w, struct teller *t, enum teller_phase phase, const struct command *c)
{
	t->asked_at = w->now;
	plan(w, t, phase, 2 * PATIENCE); /* in case no answer comes */
	machine_input(
	    w, &w->machines[t->node],
	    &(struct input){.kind = INPUT_REQUEST,
	                    .request = {.client = t->number, .command = c, .patience = PATIENCE}});
}

static void read_accounts(struct world *w, const struct teller *t, struct account *out)
{
	const struct machine *m = &w->machines[t->node];
	struct kv_view row;
	uint64_t newest = 0;
	int64_t sum = 0;
	for (int i = 0; i < TELLER_ACCOUNTS; i++) {
		out[i] = (struct account){0};
		if (!gossip_kv(m->core, text_bytes(account_keys[i]), &row) ||
		    row.value.size != sizeof out[i].amount)
			continue;
		out[i].version = row.version;
		memcpy(&out[i].amount, row.value.data, row.value.size);
		sum += out[i].amount;
		newest = row.version > newest ? row.version : newest;
	}
	if (sum != 0)
		world_violation(w, "transactions", "the amounts on %s add up to %" PRId64, m->name,
		                sum);
	else if (is_judged(w, t) && newest < t->promised.version)
		world_violation(w, "transactions",
		                "a read on %s misses the transaction at %" PRIu64, m->name,
		                t->promised.version);
	else if (is_judged(w, t) && w->now < t->promised.alive_until &&
	         !gossip_kv(m->core, text_bytes(ALIVE_KEY), &row))
		world_violation(w, "transactions", "a key expired %" PRId64 " ms early on %s",
		                (t->promised.alive_until - w->now) / MILLISECOND, m->name);
}

/* The source is deleted when it is empty. The target is always written, as a witness of the entry.
 */
static void transfer(struct world *w, struct teller *t, struct account *accounts)
{
	static uint8_t operations[VALUE_MAX_SIZE];
	struct prng *dice = &w->clients.lockers.dice;
	size_t used = 0, from = prng_below(dice, TELLER_ACCOUNTS);
	for (size_t step = 0; step < 2; step++) {
		size_t i = (from + step) % TELLER_ACCOUNTS;
		struct account *a = &accounts[i];
		a->amount += step == 0 ? -1 : 1;
		kv_txn_add(&(struct kv_operation){step == 0 && a->amount == 0 ? KV_DELETE : KV_PUT,
		                                  text_bytes(account_keys[i]),
		                                  {(const uint8_t *)&a->amount, sizeof a->amount},
		                                  a->version,
		                                  0},
		           operations, &used);
	}
	kv_txn_add(
	    &(struct kv_operation){KV_PUT, text_bytes(ALIVE_KEY), {0}, NO_VERSION, ALIVE_TTL},
	    operations, &used);
	t->refreshes = dice_chance(dice, 300000);
	struct command c = {.kind = t->refreshes ? COMMAND_KV_REFRESH : COMMAND_KV_TXN,
	                    .key = text_bytes(ALIVE_KEY),
	                    .value = {operations, t->refreshes ? 0 : used},
	                    .if_version = NO_VERSION,
	                    .ttl = ALIVE_TTL};
	ask(w, t, TELLER_WRITES, &c);
}

static void begin_read(struct world *w, struct teller *t)
{
	struct teller_promise *promise = &w->clients.lockers.tellers.promise;
	if (promise->generation != w->observe.generations.latest)
		*promise = (struct teller_promise){.generation = w->observe.generations.latest};
	t->node = (uint32_t)prng_below(&w->clients.lockers.dice, w->count);
	t->life = w->machines[t->node].life;
	t->promised = *promise;
	if (w->machines[t->node].state == MACHINE_UP)
		ask(w, t, TELLER_ASKS,
		    &(struct command){.kind = COMMAND_KV_GET, .key = text_bytes(ALIVE_KEY)});
	else
		rest(w, t);
}

void tellers_begin(struct world *w)
{
	for (uint32_t i = 0; i < TELLERS; i++) {
		struct teller *t = &w->clients.lockers.tellers.list[i];
		t->number = TELLERS_CLIENT + i;
		rest(w, t);
	}
}

void tellers_due(struct world *w, uint64_t number)
{
	struct account accounts[TELLER_ACCOUNTS];
	struct teller *t = find(w, number);
	if (t == NULL || !w->clients.active)
		return;
	const struct machine *m = &w->machines[t->node];
	if (t->phase != TELLER_CATCHES_UP || m->state != MACHINE_UP || m->life != t->life ||
	    w->now - t->asked_at > PATIENCE) {
		begin_read(w, t);
	} else if (gossip_applied(m->core) < t->index) {
		plan(w, t, TELLER_CATCHES_UP, POLL);
	} else {
		read_accounts(w, t, accounts);
		transfer(w, t, accounts);
	}
}

void tellers_answered(struct world *w, uint64_t number, const struct answer *answer)
{
	struct teller_promise *promise = &w->clients.lockers.tellers.promise;
	struct teller *t = find(w, number);
	if (t == NULL)
		return;
	if (answer->code == ANSWER_DONE && t->phase == TELLER_ASKS) {
		t->index = answer->index;
		plan(w, t, TELLER_CATCHES_UP, 0);
		return;
	}
	if (answer->code == ANSWER_DONE && is_judged(w, t)) {
		instant until = t->asked_at + ALIVE_TTL * 100 / FASTEST_CLOCK_PERCENT;
		if (until > promise->alive_until)
			promise->alive_until = until;
		if (!t->refreshes && answer->version > promise->version)
			promise->version = answer->version;
	}
	rest(w, t);
}

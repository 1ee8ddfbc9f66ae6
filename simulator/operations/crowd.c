#include "simulator/operations/crowd.h"

#include <stdio.h>
#include <string.h>

#include "proto/codec/codec_registry.h"
#include "simulator/world/world.h"

#define NODES 3
#define PEOPLE 1000
#define ASKING_MAX 24 /* through one node at once */
#define LOOK_EVERY (200 * MILLISECOND)
#define DOWN SECOND
#define LONGEST (600 * SECOND)

struct person {
	bool asks, content;
	uint32_t through, life; /* where they asked */
};

struct crowd {
	struct world *world;
	struct hosts_tally *tally;
	struct person people[PEOPLE];
	uint32_t content, ended;
	uint32_t kill_at, kills; /* as soon as so many were taken on or ended: whoever is master */
	instant killed_at;
	uint32_t killed;
};

/* ---- the ledger, as the master has it ---- */

static struct machine *master(const struct crowd *c)
{
	const struct overlap *acting = &c->world->observe.overlap;
	return acting->count ? &c->world->machines[acting->nodes[0]] : NULL;
}

/* Who finds that their thing is seen to is content, whatever they were answered. */
static void look(struct crowd *c, const struct machine *m)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct registry_room room; /* large, and one thread */
	struct arena arena = {memory, sizeof(memory), 0};
	struct kv_view view;
	struct registry_row row;
	uint32_t person;
	c->ended = 0;
	memset(c->tally->ended, 0, sizeof(c->tally->ended));
	for (uint32_t cursor = 0; gossip_registry_at(m->core, &cursor, &view);) {
		if (view.key.data[0] != REGISTRY_AUDIT ||
		    !registry_row_decode(view.key, view.value, &arena, &room, &row) ||
		    sscanf(row.audit->subject, "thing:%u", &person) != 1 || person >= PEOPLE)
			continue;
		c->people[person].content = true;
		c->ended += row.audit->ended_wall != 0;
		c->tally->ended[row.audit->state] += row.audit->ended_wall != 0;
	}
}

/* ---- people ---- */

static uint32_t asking(const struct crowd *c, uint32_t node)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < PEOPLE; i++)
		count += c->people[i].asks && c->people[i].through == node;
	return count;
}

/* The answer is there, or never comes. */
static void hear(struct crowd *c, uint32_t i)
{
	struct person *p = &c->people[i];
	const struct operations *o = &c->world->operations;
	const struct machine *m = &c->world->machines[p->through];
	bool gone = m->life != p->life || !machine_runs(m);
	if (!p->asks || !(o->answered[i] || gone))
		return;
	p->asks = false;
	p->content = p->content || o->numbers[i];
}

static void ask(struct crowd *c)
{
	uint32_t free[NODES];
	for (uint32_t n = 0; n < NODES; n++)
		free[n] = ASKING_MAX - asking(c, n);
	for (uint32_t i = 0; i < PEOPLE; i++) {
		struct person *p = &c->people[i];
		struct machine *m = &c->world->machines[i % NODES];
		if (p->content || p->asks || !free[m->index])
			continue;
		if (!operations_make(c->world, m, i, "make", (i + 1) % NODES, (i + 2) % NODES, i, false))
			continue;
		*p = (struct person){.asks = true, .through = m->index, .life = m->life};
		free[m->index]--;
	}
}

/* ---- masters ---- */

static void kill_masters(struct crowd *c, struct machine *m)
{
	struct world *w = c->world;
	if (c->killed_at && w->now >= c->killed_at + DOWN && w->machines[c->killed].state != MACHINE_UP)
		machine_start(w, &w->machines[c->killed]);
	if (!m || c->kills == 2 || c->content + c->ended < c->kill_at * (c->kills + 1) ||
	    (c->killed_at && w->now < c->killed_at + 4 * DOWN))
		return;
	c->kills++;
	c->tally->crashes++;
	c->killed = m->index;
	c->killed_at = w->now;
	machine_crash(w, m);
}

/* ---- a run ---- */

static bool found(struct world *w)
{
	struct hash hash;
	uint64_t token;
	for (uint32_t i = 0; i < NODES; i++)
		machine_start(w, &w->machines[i]);
	world_run(w, w->now + SECOND);
	bool good = world_found(w, &w->machines[0]) && world_token(w, &w->machines[0], NODES, &token, &hash);
	for (uint32_t i = 1; good && i < NODES; i++)
		good = world_join(w, &w->machines[i], &w->machines[0], token, &hash);
	world_run(w, w->now + 2 * SECOND);
	return good;
}

static void count_trace(void *context, const struct world *w, const struct machine *m,
                        const struct engine_trace *trace)
{
	struct hosts_tally *t = context;
	t->adopted += trace->rule == ENGINE_RULE_ADOPTED;
	t->resumed += trace->rule == ENGINE_RULE_RESUMED;
	t->probes += trace->rule == ENGINE_RULE_PROBES;
}

static void work(struct crowd *c)
{
	struct world *w = c->world;
	instant until = w->now + LONGEST;
	while (c->ended < PEOPLE && world_sound(w) && w->now < until) {
		struct machine *m = master(c);
		if (m)
			look(c, m);
		c->content = 0;
		for (uint32_t i = 0; i < PEOPLE; i++) {
			hear(c, i);
			c->content += c->people[i].content;
		}
		if (m)
			ask(c);
		kill_masters(c, master(c));
		world_run(w, w->now + LOOK_EVERY);
	}
	if (world_sound(w))
		observe_operations(w);
}

static void tell(const struct crowd *c, uint64_t seed)
{
	const struct violations *v = &c->world->observe.violations;
	struct hosts_tally *t = c->tally;
	t->violations += v->count + (v->count == 0 && c->ended < PEOPLE);
	if (t->violations && !t->first[0])
		snprintf(t->first, sizeof(t->first), "%s: a thousand, seed %llu, masters killed from %u on",
		         v->count ? v->list[0].text : "not all have ended", (unsigned long long)seed, c->kill_at);
}

static void run(uint64_t seed, uint32_t weakened, uint32_t kill_at, struct hosts_tally *out)
{
	static struct crowd c;
	struct hosts_tally t = {.runs = 1};
	struct world_settings settings = {.nodes = NODES, .seed = seed, .exact_clocks = true,
	                                  .operations = PEOPLE + 24,
	                                  .engine_traced = count_trace, .context = &t};
	for (unsigned bit = 0; bit < ENGINE_WEAK_COUNT; bit++)
		if (weakened >> bit & 1)
			settings.weakened = weakened_with(settings.weakened, WEAK_COUNT + bit);
	c = (struct crowd){.world = world_create(&settings), .tally = &t, .kill_at = kill_at};
	if (!found(c.world))
		world_violation(c.world, "founding", "three machines cannot found a cluster");
	work(&c);
	tell(&c, seed);
	out->runs++;
	out->violations += t.violations;
	out->crashes += t.crashes;
	out->adopted += t.adopted;
	out->resumed += t.resumed;
	out->probes += t.probes;
	for (uint32_t i = 0; i < 8; i++)
		out->ended[i] += t.ended[i];
	if (!out->first[0])
		memcpy(out->first, t.first, sizeof(out->first));
	world_destroy(c.world);
}

/* Killed while they are being taken on, when most are, and near the end; the one who follows is killed too. */
void crowd_thousand(uint64_t seed, uint32_t weakened, struct hosts_tally *out)
{
	static const uint32_t points[] = {200, 500, 900};
	memset(out, 0, sizeof(*out));
	for (uint32_t i = 0; i < sizeof(points) / sizeof(points[0]) && !out->violations; i++)
		run(seed, weakened, points[i], out);
}

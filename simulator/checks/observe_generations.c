#include "simulator/checks/observe_generations.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "simulator/world/world.h"

void observe_generations_init(struct observe_generations *o, uint32_t nodes)
{
	*o = (struct observe_generations){.of = calloc(nodes, sizeof(*o->of))};
	assert(o->of);
	generations_init(&o->seen);
}

void observe_generations_finish(struct observe_generations *o)
{
	free(o->of);
	generations_finish(&o->seen);
}

/* ---- what may not be lost ---- */

/* What stands at `index` in the log of a node that goes on, if its ballot is above that of *highest. */
static void compare(const struct machine *m, uint64_t index, struct entry *highest)
{
	struct entry entry;
	if (m && m->core && gossip_entry(m->core, index, &entry) &&
	    ballot_compare(&entry.ballot, &highest->ballot) > 0)
		*highest = entry;
}

/* Of those who go on, had the one with the highest ballot there accepted what was chosen? */
static bool had_accepted(const struct world *w, const struct machine *founder,
                         const struct generation_view *view, uint64_t index)
{
	struct entry highest = {0};
	if (index < view->index)
		compare(founder, index, &highest);
	for (uint32_t i = 0; i < view->followed_count; i++)
		compare(world_find(w, view->followed[i]), index, &highest);
	return highest.index && prefix_has(&w->observe.prefix, index, observe_hash(highest.command));
}

/* The last entry that must be in the new ledger, as all before it. */
static uint64_t kept_by(const struct world *w, const struct machine *founder,
                        const struct generation_view *view)
{
	const uint64_t *shown = w->observe.shown;
	uint64_t kept = shown[founder->index];
	for (uint32_t i = 0; i < view->followed_count; i++) {
		const struct machine *m = world_find(w, view->followed[i]);
		if (m && shown[m->index] > kept)
			kept = shown[m->index];
	}
	while (had_accepted(w, founder, view, kept + 1))
		kept++;
	return kept;
}

/* ---- founding ---- */

static uint64_t tag_of(const struct hash *hash)
{
	uint64_t tag = 0;
	for (int i = 0; i < 8; i++)
		tag = tag << 8 | hash->bytes[i];
	return tag | 1;
}

/* A founder may be lost before anybody follows: then another founds from the same one, and that one counts. */
static uint32_t found(struct world *w, const struct machine *m, const struct generation_view *view)
{
	struct observe *o = &w->observe;
	struct founding f = {
		.tag = tag_of(&view->hash),
		.from = view->number == 2 ? 0 : generations_find(&o->generations.seen, tag_of(&view->old)),
		.at = ++o->stamp,
		.index = view->index,
		.restored = view->restored,
		.kept = view->restored ? w->backups.head.restore.index : kept_by(w, m, view),
	};
	for (uint32_t key = 0; key < WRITES_KEYS; key++)
		clients_row(m, key, &f.rows[key]);
	o->epochs.last = 0;
	o->quorums.count = 0;
	prefix_cut(&o->prefix, f.kept);
	writes_found(&o->writes, f.index, f.kept, f.rows);
	clients_forget(w);
	return o->generations.latest = generations_found(&o->generations.seen, &f);
}

void observe_generation(struct world *w, const struct machine *m)
{
	struct observe_generations *o = &w->observe.generations;
	struct now now = machine_now(w, m);
	struct status_view status;
	struct generation_view view;
	if (w->settings.rivals || w->settings.membership_only || m->foreign)
		return;
	gossip_status(m->core, &now, &status);
	if (status.generation.number < 2) {
		o->of[m->index] = 0;
		return;
	}
	uint32_t place = generations_find(&o->seen, tag_of(&status.generation.hash));
	if (place == GENERATION_NONE && gossip_generation_at(m->core, 0, &view) && view.by == m->id)
		place = found(w, m, &view);
	if (place == GENERATION_NONE)
		world_violation(w, "generation", "node %u is of a generation that nobody was seen to found",
		                m->index);
	else
		o->of[m->index] = place;
}

bool observe_founds(struct world *w, const struct machine *m, const struct now *now)
{
	const struct seizing_state *seizing = &w->operators.seizing;
	struct status_view status;
	bool seizes = (seizing->phase == SEIZING_ASKS || seizing->phase == SEIZING_LOST) && m->index == seizing->seizer;
	if (!seizes && m != w->administrator.seizer && (m != w->backups.restorer || w->backups.restored))
		return false;
	gossip_status(m->core, now, &status);
	if (status.standing == STANDING_STARTING)
		return true;
	if (status.generation.number > 1)
		observe_generation(w, m);
	return false;
}

/* ---- at the end ---- */

static void require_decision(struct world *w, enum linear_verdict verdict, uint32_t place, uint32_t key)
{
	/* A history that forked after a restore of voters need not have an order (violation.c). */
	if (verdict != LINEAR_UNDECIDED || w->observe.violations.forked)
		return;
	w->observe.undecided++;
	world_violation(w, "linear", "row %u: no order of its operations in generation %u was found in %d steps",
	                key, place, LINEAR_STEPS);
}

static void judge_founding(struct world *w, uint32_t place, uint32_t key)
{
	const struct generations *seen = &w->observe.generations.seen;
	const struct written *row = &seen->list[place].founding.rows[key];
	enum linear_verdict verdict = generations_founding(seen, place, key);
	require_decision(w, verdict, place, key);
	if (verdict == LINEAR_NO)
		world_violation(w, "generations",
		                "row %u: generation %u began with version %" PRIu64 ", value %" PRIu64
		                ", which no order explains of what was asked for before",
		                key, place, row->version, row->value);
}

static void judge_answers(struct world *w, uint32_t place, uint32_t key)
{
	const struct generations *seen = &w->observe.generations.seen;
	struct operation op;
	enum linear_verdict verdict = generations_answers(seen, place, key, &op);
	require_decision(w, verdict, place, key);
	if (verdict == LINEAR_NO)
		world_violation(w, "linear",
		                "row %u: no order explains its operations in generation %u; the %s of version "
		                "%" PRIu64 ", value %" PRIu64 " fits nowhere",
		                key, place, op.kind == LINEAR_GET ? "get" : "put", op.version, op.value);
}

void observe_histories(struct world *w)
{
	const struct generations *seen = &w->observe.generations.seen;
	for (uint32_t place = 0; place < seen->count; place++)
		for (uint32_t key = 0; key < WRITES_KEYS && world_sound(w); key++) {
			judge_answers(w, place, key);
			if (place > 0)
				judge_founding(w, place, key);
		}
}

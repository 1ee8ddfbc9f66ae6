#include "proto/text/text.h"
#include "simulator/checks/observe.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "simulator/faults/foreign.h"
#include "simulator/checks/availability.h"
#include "simulator/workload/stranded.h"
#include "simulator/world/world.h"

#define LOOK_EVERY (10 * SECOND)
#define LOOK_EVERY_HEALED SECOND
#define RENEWALS 6 /* rounds in a lease */

void observe_init(struct observe *o, uint32_t nodes, uint32_t identities)
{
	o->shown = calloc(nodes, sizeof(*o->shown));
	assert(o->shown);
	o->converge.healed_at = o->converge.agreed_at = NEVER;
	o->failover.lost_at = o->failover.judged_since = NEVER;
	o->budgets = calloc(nodes, sizeof(*o->budgets));
	assert(o->budgets);
	removed_init(&o->removed, nodes, identities);
	observe_clocks_init(&o->clocks, nodes);
	observe_generations_init(&o->generations, nodes);
	sometimes_init(&o->sometimes, nodes);
	orders_init(&o->orders, nodes);
}

void observe_finish(struct observe *o)
{
	free(o->shown);
	free(o->budgets);
	facts_check_finish(&o->facts);
	observe_clocks_finish(&o->clocks);
	sometimes_finish(&o->sometimes);
	orders_finish(&o->orders);
	steps_finish(&o->steps);
	observe_generations_finish(&o->generations);
	prefix_finish(&o->prefix);
	writes_finish(&o->writes);
	removed_finish(&o->removed);
}

void observe_started(struct world *w, struct machine *m)
{
	w->observe.shown[m->index] = 0;
	observe_generation(w, m);
}

/* Two actors at one time break the rules, unless the clocks broke them first. */
static struct violations *of_authority(struct world *w)
{
	struct observe *o = &w->observe;
	return w->settings.beyond ? &o->expected : &o->violations;
}

void observe_ended(struct world *w, struct machine *m)
{
	struct observe *o = &w->observe;
	if (m->foreign)
		return;
	o->sometimes.mute[m->index] = false;
	orders_ended(&o->orders, m->index);
	observe_lost(w, m);
	overlap_report(&o->overlap, of_authority(w), w->now, m->index, false, 0);
}

/* Authority ends by time alone: whoever was acting is asked again at this instant. */
static void ask_the_others(struct world *w, const struct machine *m)
{
	struct observe *o = &w->observe;
	for (uint32_t i = o->overlap.count; i-- > 0;) {
		struct machine *other = &w->machines[o->overlap.nodes[i]];
		struct now now = machine_now(w, other);
		uint64_t epoch = 0;
		if (other == m)
			continue;
		if (!gossip_acts(other->core, &now, &epoch))
			overlap_report(&o->overlap, of_authority(w), w->now, other->index, false, 0);
	}
}

static void see_authority(struct world *w, struct machine *m, const struct now *now)
{
	struct observe *o = &w->observe;
	uint64_t epoch = 0;
	bool acts = gossip_acts(m->core, now, &epoch);
	if (acts && operators_role(w, m->index) == ROLE_WITNESS)
		world_violation(w, "witness", "node %u, a witness, acts as master", m->index);
	if (acts) {
		ask_the_others(w, m);
		if (epochs_report(&o->epochs, of_authority(w), w->now, m->index, m->life, epoch))
			observe_master_found(w, m);
	}
	if (acts || overlap_has(&o->overlap, m->index))
		overlap_report(&o->overlap, of_authority(w), w->now, m->index, acts, epoch);
}

uint64_t observe_hash(struct bytes command)
{
	struct hash hash;
	hash_bytes(SEAL_QUICK, command.data, command.size, &hash);
	uint64_t out = 0;
	for (int i = 0; i < 8; i++)
		out = out << 8 | hash.bytes[i];
	return out;
}

static void see_commit(struct world *w, struct machine *m)
{
	struct observe *o = &w->observe;
	uint64_t commit = gossip_commit(m->core);
	uint64_t *shown = &o->shown[m->index];
	if (commit == *shown)
		return;
	if (commit < *shown) {
		world_violation(w, "prefix", "node %u went back from commit %" PRIu64 " to %" PRIu64,
		                m->index, *shown, commit);
		return;
	}
	for (uint64_t index = *shown + 1; index <= commit; index++) {
		struct entry entry;
		if (gossip_entry(m->core, index, &entry))
			prefix_report(&o->prefix, &o->violations, w->now, m->index, index,
			              observe_hash(entry.command));
	}
	*shown = commit;
}

void observe_stepped(struct world *w, struct machine *m, const struct now *now)
{
	if (w->settings.membership_only || w->settings.rivals || m->foreign)
		return;
	if (observe_founds(w, m, now))
		return;
	see_authority(w, m, now);
	if (observe_in_latest(&w->observe.generations, m->index))
		see_commit(w, m);
	progress_check(w);
}

void observe_rolled_back(struct world *w, const struct machine *m)
{
	removed_forget(&w->observe.removed, m->index);
	orders_forget(&w->observe.orders, m->index);
	steps_forget(&w->observe.steps, m->index);
}

/* ---- traces and packets ---- */

static uint32_t index_of(struct world *w, node_id id)
{
	const struct machine *m = id ? world_find(w, id) : NULL;
	return m ? m->index : UINT32_MAX;
}

static bool unfinished(const struct machine *m)
{
	return m->core && gossip_last(m->core) > gossip_commit(m->core);
}

static void see_config(struct world *w, const struct machine *m)
{
	struct status_view status;
	struct now now = machine_now(w, m);
	gossip_status(m->core, &now, &status);
	if (w->settings.rivals || !observe_in_latest(&w->observe.generations, m->index))
		return;
	quorums_report(&w->observe.quorums, &w->observe.violations, w->now, m->index,
	               &status.config);
}

static uint64_t hash_words(const uint64_t *words, size_t size)
{
	return observe_hash((struct bytes){(const uint8_t *)words, size});
}

static uint64_t name_of(const struct fact_view *view)
{
	uint64_t name[] = {view->owner, view->incarnation, view->version};
	return hash_words(name, sizeof(name));
}

static uint64_t content_of(const struct fact_view *view)
{
	uint64_t content[] = {observe_hash(view->key), view->tombstone ? 0 : observe_hash(view->value)};
	return hash_words(content, sizeof(content));
}

/* `m` says something of itself. */
static void see_fact_made(struct world *w, const struct machine *m, uint64_t version)
{
	struct now now = machine_now(w, m);
	struct fact_view view;
	for (uint32_t i = 0; gossip_fact_at(m->core, &now, i, &view); i++)
		if (view.owner == m->id && view.version == version)
			facts_made(&w->observe.facts, name_of(&view), content_of(&view));
}

void observe_traced(struct world *w, const struct machine *m, const struct trace *trace)
{
	struct observe *o = &w->observe;
	enum rule_level level = rule_info(trace->rule)->level;
	if (m->foreign)
		return;
	if (trace->rule == RULE_FACT_CHANGED && trace->subject == m->id && m->core)
		see_fact_made(w, m, (uint64_t)trace->numbers[0]);
	if (level == LEVEL_debug && trace->rule != RULE_ROUND_OLD)
		return;
	struct moment moment = {
		.at = w->now,
		.lease = w->settings.profile == PROFILE_LAN ? 600 * MILLISECOND :
		                                              1500 * MILLISECOND,
		.node = m->index,
		.subject = index_of(w, trace->subject),
		.id = m->id,
		.subject_id = trace->subject,
		.rule = trace->rule,
		.acts = overlap_has(&o->overlap, m->index) || trace->rule == RULE_LAPSED,
		.unfinished = trace->rule == RULE_LAPSED && unfinished(m),
		.cut = w->network.cuts > 0,
		.lost = o->failover.lost_at != NEVER,
		.settled = o->settled,
	};
	sometimes_traced(&o->sometimes, &moment);
	if ((trace->rule == RULE_GENERATION || trace->rule == RULE_JOINED) && m->core)
		observe_generation(w, m);
	if (trace->rule == RULE_CONFIG && m->core)
		see_config(w, m);
	if (trace->rule == RULE_CONFIG && m->index < w->count && trace->numbers[1] > o->budgets[m->index].voters)
		o->budgets[m->index].voters = (uint32_t)trace->numbers[1];
}

void observe_hears(struct world *w, const struct machine *m, const struct event *event)
{
	if (w->machines[event->from].foreign != m->foreign)
		sometimes_met(&w->observe.sometimes, SOMETIMES_FOREIGN_HEARD);
	if (event->message == MESSAGE_PREPARE && w->observe.sometimes.mute[m->index])
		sometimes_met(&w->observe.sometimes, SOMETIMES_QUARANTINE_ASKED);
}

void observe_founded(struct world *w)
{
	w->observe.settled = true;
}

/* ---- at the end ---- */

static void count_situations(struct world *w)
{
	uint64_t *met = w->observe.sometimes.met;
	met[SOMETIMES_TOKEN_REUSED] += w->people.refused_tokens;
	met[SOMETIMES_JOINED] += w->people.joined;
	met[SOMETIMES_LIED] += w->insiders.said;
	met[SOMETIMES_MISQUOTED] += w->insiders.misquoted;
	met[SOMETIMES_UPGRADED] += w->operators.upgrades;
	met[SOMETIMES_VERSIONS_MIXED] += w->operators.mixed;
	met[SOMETIMES_JOINED_MIXED] += w->people.joined_mixed;
	met[SOMETIMES_REKEYED] += w->operators.rekeyed;
	met[SOMETIMES_SEIZED] += w->operators.seizing.done;
	met[SOMETIMES_SEIZER_LOST] += w->operators.seizing.lost_seizers;
	met[SOMETIMES_SEIZED_AGAIN] += w->operators.seizing.again;
	met[SOMETIMES_UNTRUE_WORD] += w->operators.seizing.untrue_words;
}

void observe_end(struct world *w)
{
	count_situations(w);
	if (world_sound(w))
		observe_operations(w);
	if (world_sound(w))
		observe_histories(w);
}

/* ---- now and then ---- */

static void shows(struct world *w, const struct machine *m, const char *what, node_id id)
{
	const struct machine *of = id ? world_find(w, id) : NULL;
	if (of)
		strangers_report(&w->observe.violations, w->now,
		                 &(struct shown){what, m->index, of->index, m->foreign, of->foreign});
}

static void look_for_strangers(struct world *w, const struct machine *m)
{
	static const struct bytes row = {(const uint8_t *)FOREIGN_ROW, sizeof(FOREIGN_ROW) - 1};
	struct now now = machine_now(w, m);
	struct member_view member;
	struct fact_view fact;
	struct kv_view kv;
	struct status_view status;
	for (uint32_t i = 0; gossip_member_at(m->core, &now, i, &member); i++)
		shows(w, m, "a member", member.id);
	for (uint32_t i = 0; gossip_fact_at(m->core, &now, i, &fact); i++)
		shows(w, m, "a fact", fact.owner);
	gossip_status(m->core, &now, &status);
	shows(w, m, "a master", status.master_known ? status.master : 0);
	if (!m->foreign && gossip_kv(m->core, row, &kv))
		shows(w, m, "a row", foreign_machine(w, 0)->id);
}

static void look_at_strangers(struct world *w)
{
	for (uint32_t i = 0; i < w->total; i++)
		if (machine_runs(&w->machines[i]))
			look_for_strangers(w, &w->machines[i]);
}

static void look_at_members(struct world *w, struct machine *m)
{
	struct now now = machine_now(w, m);
	struct member_view view;
	struct status_view status;
	gossip_status(m->core, &now, &status);
	if (status.damaged || (m->disk_altered && status.applied == 0))
		return; /* It still has the damaged rows. */
	for (uint32_t i = 0; gossip_member_at(m->core, &now, i, &view); i++) {
		const struct machine *member = world_find(w, view.id);
		if (!member)
			world_violation(w, "members", "node %u lists a member that does not exist",
			                m->index);
		else
			removed_report(&w->observe.removed, &w->observe.violations, w->now, m->index,
			               gossip_applied(m->core), world_identity(w, view.id),
			               view.state == GONE_REMOVED);
	}
}

/* What a member says of itself differs by who asks if that member lies: it may. */
static void look_at_facts(struct world *w, struct machine *m)
{
	struct now now = machine_now(w, m);
	struct fact_view view;
	if (m->held.count > 0)
		return; /* it stands still in the middle of a step: what it says of itself was not told yet */
	for (uint32_t i = 0; gossip_fact_at(m->core, &now, i, &view); i++) {
		const struct machine *owner = world_find(w, view.owner);
		if (!view.pending && !(owner && owner->equivocated))
			facts_held(&w->observe.facts, &w->observe.violations, w->now, m->index,
			           name_of(&view), content_of(&view));
	}
}

static uint64_t hash_settings(const struct machine *m)
{
	struct setting_view view;
	uint64_t hash = 0;
	for (uint32_t i = 0; gossip_setting_at(m->core, i, &view); i++)
		hash = hash * 31 + observe_hash(view.value);
	return hash;
}

/* The newest page of each ring: where nodes differ, they differ there first. */
static uint64_t audit_of(const struct machine *m)
{
	static _Thread_local _Alignas(16) uint8_t memory[WRITE_PAGE_ARENA];
	static const enum write_ring rings[] = {WRITES_OF_KEYS, WRITES_OF_CLUSTER};
	struct arena arena = {memory, sizeof(memory), 0};
	struct write_page page;
	uint64_t hash = 0;
	for (int r = 0; r < 2; r++) {
		if (!gossip_writes_at(m->core, rings[r], 0, &arena, &page))
			continue;
		for (uint32_t i = 0; i < page.count; i++)
			hash = hash * 31 + page.rows[i].index * 7 + page.rows[i].outcome +
			       page.rows[i].epoch * 3 + page.rows[i].from;
	}
	return hash;
}

static uint64_t rows_of(const struct machine *m)
{
	struct kv_view kv;
	uint64_t sum = audit_of(m);
	for (uint32_t cursor = 0; gossip_kv_at(m->core, &cursor, &kv);)
		sum += observe_hash(kv.key) * 31 + observe_hash(kv.value) * 7 + kv.version; /* in any order */
	for (uint32_t cursor = 0; gossip_registry_at(m->core, &cursor, &kv);)
		sum += observe_hash(kv.key) * 37 + observe_hash(kv.value) * 11 + kv.version;
	struct token_view token;
	for (uint32_t i = 0; gossip_token_at(m->core, i, &token); i++)
		sum += token.token * 41 + token.uses_left * 2 + token.revoked;
	struct ledger_use use; /* Rows of any other table differ at least in number or size. */
	gossip_ledger_use(m->core, &use);
	sum += (uint64_t)use.rows << 32 | use.used_bytes;
	return sum;
}

static void view_of(struct world *w, const struct machine *m, struct converge_view *out)
{
	*out = (struct converge_view){.node = m->index, .self = m->id};
	out->runs = m->state == MACHINE_UP;
	if (!out->runs)
		return;
	struct now now = machine_now(w, m);
	struct status_view status;
	gossip_status(m->core, &now, &status);
	out->runs = status.standing == STANDING_MEMBER;
	out->master = status.master_known ? status.master : 0;
	out->self_master = status.self_master;
	out->epoch = status.epoch;
	out->commit = status.standing == STANDING_OLD_GENERATION ? 0 : status.commit; /* It counts another log. */
	out->members = status.members_total;
	out->reachable = status.members_reachable;
	out->generation = status.generation.number;
	out->level = status.level;
	out->settings = hash_settings(m);
	out->rows = rows_of(m);
	out->may_vote = status.quarantine_left == 0;
	if (!status.self_master)
		return;
	struct voters_view voters;
	gossip_voters(m->core, &now, &voters);
	out->stuck_learner = voters.learner_for > CONVERGE_LEARNING ? voters.learner : 0;
}

static void look_at_agreement(struct world *w)
{
	struct observe *o = &w->observe;
	if (!observe_is_healed(w))
		return;
	struct converge_view *views = calloc(w->count, sizeof(*views));
	assert(views);
	uint64_t floor = o->converge.commit;
	for (uint32_t i = 0; i < w->count; i++) {
		view_of(w, &w->machines[i], &views[i]);
		views[i].floor = o->violations.forked ? 0 : floor; /* The longer branch may be the one that ends. */
		if (views[i].commit > o->converge.commit)
			o->converge.commit = views[i].commit;
	}
	converge_report(&o->converge, &o->violations, w->now, views, w->count);
	free(views);
}

/* A tool that hangs can keep an operation open long after the last fault. */
static void look_at_executions(struct world *w)
{
	struct observe *o = &w->observe;
	struct engine_figures figures = {0};
	o->executions_ended &= o->converge.healed_at != NEVER;
	if (o->executions_ended || o->converge.healed_at == NEVER)
		return;
	for (const struct machine *m = w->machines; m < w->machines + w->count && figures.executing == 0; m++) {
		struct now now = machine_now(w, m);
		if (machine_runs(m) && m->engine.coupling != NULL)
			engine_figures(coupling_engine(m->engine.coupling), &now, &figures);
	}
	o->executions_ended = figures.executing == 0;
	o->executed_until = w->now;
}

/* No fault is active, no client sends requests, and the repairs are over. */
static bool was_idle(const struct world *w, const struct budget_window *b)
{
	instant healed_at = w->observe.converge.healed_at;
	return healed_at != NEVER && b->since - healed_at >= CONVERGE_BOUND && b->since > w->observe.executed_until &&
	       !availability_recovers(w, healed_at, b->since);
}

static void look_at_traffic(struct world *w, const struct machine *m)
{
	struct budget_window *b = &w->observe.budgets[m->index];
	struct budget budget = budget_busy(w->count);
	struct status_view status;
	if (was_idle(w, b) && operators_status(w, m, &status)) {
		uint32_t voters = b->voters > status.config.voter_count ? b->voters : status.config.voter_count;
		budget = budget_idle(w->settings.networks, (uint64_t)(RENEWALS * SECOND / status.config.lease),
		                     status.self_master ? voters - 1 : 1);
	}
	budget_report(b, &w->observe.violations, w->now, m->index, &budget, m->sent_packets, m->sent_bytes);
}

void observe_look(struct world *w)
{
	bool healed = observe_is_healed(w);
	look_at_executions(w);
	for (uint32_t i = 0; i < w->count; i++) {
		struct machine *m = &w->machines[i];
		if (machine_runs(m)) {
			look_at_members(w, m);
			look_at_facts(w, m);
		}
		look_at_traffic(w, m);
	}
	observe_clocks(w);
	if (w->settings.foreigners)
		look_at_strangers(w);
	observe_failover(w);
	if (healed)
		stranded_repair(w, w->observe.converge.healed_at);
	look_at_agreement(w);
	queue_push(&w->queue, w->now + (healed ? LOOK_EVERY_HEALED : LOOK_EVERY),
	           queue_event(&w->queue, EVENT_LOOK, 0, 0));
}

void observe_healed(struct world *w)
{
	w->observe.converge.healed_at = w->now;
}

bool observe_is_healed(const struct world *w)
{
	return w->observe.converge.healed_at != NEVER;
}

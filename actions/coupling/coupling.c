#include "actions/coupling/coupling_inside.h"

#include <stdlib.h>

#include "proto/text/text.h"
#include "actions/vm/job_names.h"

/* ---- life ---- */

size_t coupling_size(const struct coupling_settings *settings)
{
	return sizeof(struct coupling) + engine_size(&settings->engine);
}

struct coupling *coupling_init(void *memory, const struct coupling_settings *settings)
{
	struct coupling *c = memory;
	c->settings = *settings;
	c->settings.engine.view = &c->view;
	c->settings.engine.journal_lost = rollback_journal_lost;
	c->settings.engine.seized_at = rollback_seized_at;
	c->settings.engine.bind_job = job_bind_names;
	c->gossip = settings->gossip;
	c->arena = (struct arena){c->arena_bytes, sizeof c->arena_bytes, 0};
	c->view_arena = (struct arena){c->view_bytes, sizeof c->view_bytes, 0};
	c->again_at = NEVER;
	STAILQ_INIT(&c->queue);
	STAILQ_INIT(&c->pendings);
	STAILQ_INIT(&c->journalings);
	view_fill(c);
	c->engine = engine_init(c->memory, &c->settings.engine);
	return c;
}

bool coupling_load(struct coupling *c, struct bytes value)
{
	return journal_record_decode(value, &c->arena, &c->room.record) &&
	       engine_load_journal(c->engine, &c->room.record);
}

void coupling_finish(struct coupling *c)
{
	struct told *t;
	struct pending *p;
	struct journaling *j;
	while ((t = STAILQ_FIRST(&c->queue)) != NULL) {
		STAILQ_REMOVE_HEAD(&c->queue, link);
		free(t);
	}
	while ((p = STAILQ_FIRST(&c->pendings)) != NULL) {
		STAILQ_REMOVE_HEAD(&c->pendings, link);
		free(p);
	}
	while ((j = STAILQ_FIRST(&c->journalings)) != NULL) {
		STAILQ_REMOVE_HEAD(&c->journalings, link);
		free(j);
	}
}

/* ---- mastership ---- */

/* Who is no master is told of each new epoch: it obeys no older one. */
static void look_at_mastership(struct coupling *c)
{
	uint64_t epoch = 0;
	bool acts = gossip_acts(c->gossip, &c->now, &epoch);
	if (!c->started)
		return;
	if (!acts)
		epoch = gossip_epoch(c->gossip);
	if (acts == c->master && epoch == c->epoch)
		return;
	if (acts || c->master)
		proposals_lost(c);
	c->master = acts;
	c->epoch = epoch;
	struct told *t = coupling_tell(c, ENGINE_MASTERSHIP, (struct bytes){0}, (struct bytes){0});
	t->flag = acts;
	t->number = epoch;
}

/* ---- rows ---- */

static void tell_row(struct coupling *c, struct bytes key)
{
	coupling_tell(c, ENGINE_ROW, key, (struct bytes){0});
}

/* Those that the engine goes by and that went without a word: it is told that they are not there. */
static void tell_missing(struct coupling *c)
{
	uint8_t room[REGISTRY_NAME_MAX + 1];
	struct bytes key;
	struct kv_view row;
	for (uint32_t cursor = 0; engine_row_at(c->engine, &cursor, room, &key);) {
		if (!gossip_registry(c->gossip, key, &row))
			tell_row(c, key);
	}
}

/* After a start, a snapshot, a new generation: whatever may have changed. */
static void tell_all_rows(struct coupling *c)
{
	struct kv_view row;
	tell_missing(c);
	for (uint32_t cursor = 0; gossip_registry_at(c->gossip, &cursor, &row);)
		tell_row(c, row.key);
	if (!c->started)
		coupling_tell(c, ENGINE_START, (struct bytes){0}, (struct bytes){0});
	c->started = true;
}

/* ---- what happened ---- */

static bool of_members(enum rule rule)
{
	return rule == RULE_REACHABLE || rule == RULE_UNREACHABLE || rule == RULE_MEMBER_ADDED ||
	       rule == RULE_MEMBER_LEFT || rule == RULE_MEMBER_REMOVED;
}

static void take_request(struct coupling *c, const struct effect *effect)
{
	look_at_mastership(c); /* the mind asks only a master's */
	coupling_tell(c, ENGINE_REQUEST, (struct bytes){0}, effect->engine.bytes)->request =
		effect->engine.request;
}

static void take_message(struct coupling *c, const struct effect *effect)
{
	rollback_assess(c);
	if (c->rolled_back && !c->assessed)
		return; /* the master repeats its order */
	coupling_tell(c, ENGINE_MESSAGE, (struct bytes){0}, effect->engine_message.bytes)->from =
		effect->engine_message.from;
}

void coupling_effect(struct coupling *c, const struct now *now, const struct effect *effect)
{
	c->now = *now;
	if (effect->kind == EFFECT_ROW)
		tell_row(c, effect->row.key);
	else if (effect->kind == EFFECT_ROWS)
		tell_all_rows(c);
	else if (effect->kind == EFFECT_PROPOSED)
		proposal_ended(c, effect);
	else if (effect->kind == EFFECT_ENGINE)
		take_request(c, effect);
	else if (effect->kind == EFFECT_ENGINE_MESSAGE && !effect->engine_message.tunnel)
		take_message(c, effect);
	else if (effect->kind == EFFECT_PERSIST)
		journal_persists(c, effect->persist.number);
	else if (effect->kind == EFFECT_TRACE && of_members(effect->trace.rule))
		coupling_tell(c, ENGINE_MEMBER, (struct bytes){0}, (struct bytes){0});
}

void coupling_ended(struct coupling *c, uint64_t run, const struct command_result *result)
{
	struct told *t = coupling_tell(c, ENGINE_RESULT, result->out, result->err);
	t->number = run;
	t->code = result->end;
	t->exit_code = result->code;
	t->flag = result->truncated;
}

void coupling_output(struct coupling *c, uint64_t run, uint64_t done, uint64_t total)
{
	struct told *t = coupling_tell(c, ENGINE_OUTPUT, (struct bytes){0}, (struct bytes){0});
	t->number = run;
	t->done = done;
	t->total = total;
}

void coupling_answered(struct coupling *c, uint64_t number, struct bytes answer, const char *why)
{
	bool failed = why[0] != '\0';
	struct told *t = coupling_tell(c, ENGINE_ANSWERED, (struct bytes){0}, failed ? text_bytes(why) : answer);
	t->number = number;
	t->flag = failed;
}

void coupling_recheck(struct coupling *c)
{
	coupling_tell(c, ENGINE_MEMBER, (struct bytes){0}, (struct bytes){0});
}

void coupling_tick(struct coupling *c)
{
	coupling_tell(c, ENGINE_TICK, (struct bytes){0}, (struct bytes){0});
}

/* ---- what is to be done ---- */

/* False: there is nothing that it was not told yet. */
static bool step(struct coupling *c)
{
	struct engine_input in;
	struct told *t = c->started ? STAILQ_FIRST(&c->queue) : NULL;
	if (t == NULL)
		return false;
	STAILQ_REMOVE_HEAD(&c->queue, link);
	c->carried = c->out.count = 0;
	if (told_fill(c, t, &in))
		engine_step(c->engine, &c->now, &in, &c->out);
	free(t);
	return true;
}

bool coupling_next(struct coupling *c, const struct now *now, struct wish *out)
{
	c->now = *now;
	*out = (struct wish){0};
	rollback_assess(c);
	do {
		while (c->carried < c->out.count) {
			if (effect_wish(c, &c->out.list[c->carried++], out))
				return true;
		}
		if (proposal_again(c, out))
			return true;
		look_at_mastership(c); /* what it wanted were steps of the mind */
	} while (step(c));
	return false;
}

instant coupling_deadline(const struct coupling *c, const struct now *now)
{
	instant at = c->started ? engine_deadline(c->engine, now) : NEVER;
	return at < c->again_at ? at : c->again_at;
}

const struct engine_view *coupling_view(struct coupling *c, const struct now *now)
{
	c->now = *now;
	return &c->view;
}

const struct engine *coupling_engine(const struct coupling *c)
{
	return c->engine;
}

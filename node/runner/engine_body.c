#include "node/runner/engine_body.h"

#include <stdlib.h>
#include <string.h>
#include <sys/time.h>

#include "node/body_clock.h"
#include "actions/coupling/coupling.h"
#include "node/runner/engine_runner.h"
#include "node/runner/step_log.h"
#include "node/journal.h"
#include "node/net/tunnel.h"
#include "actions/programs.h"
#include "proto/text/text.h"
#include "actions/verbs.h"
#include "node/upkeep/vm_guard.h"

struct engine_body {
	struct body *body;
	struct coupling *coupling;
	struct event *timer;
	instant timer_at;
	bool turning;
};

/* ---- what happened ---- */

void engine_body_effect(struct engine_body *e, const struct now *now, const struct effect *effect)
{
	coupling_effect(e->coupling, now, effect);
}

void engine_body_persisted(struct engine_body *e, uint64_t number, bool failed)
{
	coupling_persisted(e->coupling, number, failed);
}

void engine_body_ended(struct engine_body *e, uint64_t run, const struct command_result *result)
{
	coupling_ended(e->coupling, run, result);
	engine_body_turn(e);
}

void engine_body_output(struct engine_body *e, uint64_t run, uint64_t done, uint64_t total)
{
	coupling_output(e->coupling, run, done, total);
	engine_body_turn(e);
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	struct engine_body *e = context;
	coupling_tick(e->coupling);
	engine_body_turn(e);
}

/* ---- what is to be done ---- */

static void carry_trace(struct engine_body *e, const struct engine_trace *trace)
{
	enum rule_level level = (enum rule_level)engine_rule_level(trace->rule);
	const char *node = trace->node == 0 ? "" : gossip_name(e->body->gossip, trace->node);
	char text[1400];
	step_log_record(e->body->gossip, trace);
	if (!journal_wants(level))
		return;
	engine_trace_sentence(trace, node, text, sizeof text);
	journal_write(&(struct journal_line){level, engine_rule_name(trace->rule), "", node, text});
}

static void on_answer(struct body *body, uint64_t number, struct tunnel *none, struct bytes answer, const char *why)
{
	coupling_answered(body->engine->coupling, number, answer, why);
	engine_body_turn(body->engine);
}

static void ask_host(struct engine_body *e, uint64_t number, const struct host_question *question)
{
	if (!tunnel_ask(e->body->tunnels, question->node, question->words, question->count, on_answer, number))
		coupling_answered(e->coupling, number, (struct bytes){0}, "the question is too long, or memory is short");
}

static void carry(struct engine_body *e, const struct wish *wish)
{
	if (wish->input != NULL)
		body_step(e->body, wish->input);
	else if (wish->effect->kind == DO_RUN)
		runner_run(e->body, wish->effect->run.run, wish->effect->run.operation, wish->effect->run.command);
	else if (wish->effect->kind == DO_KILL)
		runner_kill(e->body, wish->effect->kill.run);
	else if (wish->effect->kind == DO_ASK)
		ask_host(e, wish->effect->ask.number, &wish->effect->ask.question);
	else
		carry_trace(e, &wish->effect->trace);
}

static void arm(struct engine_body *e, const struct now *now)
{
	struct timeval after;
	instant at = coupling_deadline(e->coupling, now);
	if (at == e->timer_at && at != NEVER && event_pending(e->timer, EV_TIMEOUT, NULL))
		return;
	e->timer_at = at;
	if (at == NEVER) {
		event_del(e->timer);
		return;
	}
	duration_timeval(at > now->boot ? at - now->boot : MILLISECOND, &after);
	event_add(e->timer, &after);
}

void engine_body_turn(struct engine_body *e)
{
	struct now now;
	struct wish wish;
	if (e == NULL || e->turning || e->body->stepping)
		return;
	e->turning = true;
	body_clock_read(&now);
	while (coupling_next(e->coupling, &now, &wish)) {
		carry(e, &wish);
		body_clock_read(&now);
	}
	arm(e, &now);
	e->turning = false;
}

/* ---- life ---- */

static bool hooked(void *context, const char *noun, const char *verb, bool after)
{
	return runner_hooked(context, noun, verb, after);
}

static bool guarded(void *context, const uint8_t *uuid, struct step_why *why)
{
	const struct body *b = context;
	struct vm_uuid id;
	const char *text;
	memcpy(id.bytes, uuid, sizeof id.bytes);
	bool good = vm_guards(b->vm_guard, &id, &text);
	if (!good)
		verdict_why(why, STEP_FAILED, "%s", text);
	return good;
}

struct engine_body *engine_body_create(struct body *body)
{
	struct coupling_settings settings = {.gossip = body->gossip, .hooked = hooked, .guarded = guarded, .context = body, .fence = body->config.fence};
	settings.engine = (struct engine_settings){.self = node_key_id(&body->keys.public_key),
		.verbs = &verbs, .hook_program = PROGRAM_HOOK};
	struct engine_body *e = calloc(1, sizeof *e);
	if (e == NULL)
		return NULL;
	e->body = body;
	e->timer_at = NEVER;
	e->timer = event_new(body->base, -1, 0, on_timer, e);
	void *memory = calloc(1, coupling_size(&settings)); /* room nobody uses is never touched, and so not resident */
	if (memory != NULL)
		e->coupling = coupling_init(memory, &settings);
	if (e->timer != NULL && e->coupling != NULL)
		return e;
	engine_body_destroy(e);
	return NULL;
}

bool engine_body_load(struct engine_body *e, struct bytes value)
{
	return coupling_load(e->coupling, value);
}

void engine_body_destroy(struct engine_body *e)
{
	if (e == NULL)
		return;
	if (e->timer != NULL)
		event_free(e->timer);
	if (e->coupling != NULL)
		coupling_finish(e->coupling);
	free(e->coupling);
	free(e);
}

const struct engine_view *engine_body_view(struct engine_body *e, const struct now *now)
{
	return coupling_view(e->coupling, now);
}

bool engine_body_carries(struct engine_body *e, const struct now *now, uint64_t *clean)
{
	return coupling_carries(e->coupling, now, clean);
}

const struct engine *engine_body_engine(const struct engine_body *e)
{
	return coupling_engine(e->coupling);
}

void engine_body_recheck(struct engine_body *e)
{
	coupling_recheck(e->coupling);
	engine_body_turn(e);
}

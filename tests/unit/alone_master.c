/*
 * alone_master.c: see alone_master.h.
 */
#include "tests/unit/alone_master.h"

#include <assert.h>

#define VERBS_MAX 8

static struct alone lone;
static const struct verb *list[VERBS_MAX] = {&make_verb, &declare_verb};
static struct verb_table table = {list, 2};

struct alone *const a = &lone;
struct verb_step make_steps[3];
struct verb make_verb, declare_verb;
int (*amend_plan)(struct operation_plan *plan, struct step_why *why);

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	int result = alone_verbs.list[0]->plan(context, out, why);
	out->target_count = 3;
	out->targets[1] = out->targets[2] = OTHER;
	return amend_plan ? amend_plan(out, why) : result;
}

void begin(void)
{
	alone_end(a);
	alone_begin(a);
	make_verb = *alone_verbs.list[0];
	declare_verb = *alone_verbs.list[1];
	for (uint32_t i = 0; i < 3; i++) {
		make_steps[i] = make_verb.steps[0];
		make_steps[i].where = i;
	}
	make_verb.steps = make_steps;
	make_verb.step_count = 3;
	make_verb.plan = plan;
	amend_plan = NULL;
	table.count = 2;
	a->engine->settings.verbs = &table;
	a->engine->settings.running_per_node = UINT32_MAX;
}

int tear_down(void **state)
{
	alone_end(a);
	return 0;
}

void add_verb(const struct verb *verb)
{
	assert(table.count < VERBS_MAX);
	list[table.count++] = verb;
}

void occupy_proposals(bool occupied)
{
	for (uint32_t i = 0; i < PROPOSALS_MAX; i++)
		a->engine->proposals[i] = (struct proposal){.number = occupied ? 1000 + i : 0};
}

void exhaust_output(void)
{
	output_begin(a->engine);
	a->engine->now = a->now;
	a->engine->out.used = ARENA_SIZE - TURN_BYTES + 1;
}

struct engine_request make(const char *name)
{
	return alone_make(a, name, true);
}

struct engine_request declare(const char *name)
{
	struct engine_request request = make(name);
	say(request.verb, sizeof request.verb, "declare");
	return request;
}

struct engine_request about(enum engine_ask what, uint64_t number)
{
	struct engine_request request = alone_request(a, what);
	request.number = number;
	return request;
}

struct operation_row operation(uint64_t number, enum operation_state state)
{
	return (struct operation_row){.id = {OTHER, 2, number},
	                              .number = number,
	                              .noun = "thing",
	                              .verb = "make",
	                              .target_count = 3,
	                              .targets = {OTHER, OTHER, OTHER},
	                              .state = state,
	                              .deadline_wall = a->now.wall + 100 * SECOND};
}

struct engine_message reply(enum leg_state state, const char *memo, const char *text)
{
	const struct engine_dispatch *order = &a->sent.dispatch;
	struct engine_message m = {.kind = ENGINE_MESSAGE_REPORT,
	                           .report = {.id = order->operation.id,
	                                      .from = order->from,
	                                      .to = order->to,
	                                      .undoing = order->operation.undoing,
	                                      .state = state,
	                                      .progress.state = order->operation.state}};
	say(m.report.memo, sizeof m.report.memo, "%s", memo);
	say(m.report.text, sizeof m.report.text, "%s", text);
	return m;
}

const struct engine_answer *ask(struct engine_request request)
{
	return alone_ask(a, &request);
}

void report(enum leg_state state, const char *memo, const char *text)
{
	struct engine_message m = reply(state, memo, text);
	alone_give(a, &(struct engine_input){.kind = ENGINE_MESSAGE, .message = {OTHER, &m}});
}

static void step(struct engine_input input)
{
	struct engine_output out;
	engine_step(a->engine, &a->now, &input, &out);
}

void step_time(duration passed)
{
	a->now.boot += passed;
	a->now.raw += passed;
	a->now.wall += passed;
	step((struct engine_input){.kind = ENGINE_TICK});
}

void step_request(struct engine_request request)
{
	step((struct engine_input){.kind = ENGINE_REQUEST, .request = &request});
}

void step_message(struct engine_message message)
{
	step((struct engine_input){.kind = ENGINE_MESSAGE, .message = {OTHER, &message}});
}

void step_mastership(bool master)
{
	step((struct engine_input){.kind = ENGINE_MASTERSHIP, .mastership = {master, ++a->epoch}});
}

void step_proposed(uint64_t number, enum proposal_result result, const char *text)
{
	step((struct engine_input){.kind = ENGINE_PROPOSED, .proposed = {number, result, text}});
}

void step_row(struct registry_row row)
{
	row.version = ++a->index;
	step((struct engine_input){.kind = ENGINE_ROW, .row = {false, row}});
}

void step_deleted(enum registry_kind kind, struct bytes name)
{
	step(
	    (struct engine_input){.kind = ENGINE_ROW, .row = {true, {.kind = kind, .name = name}}});
}

void step_operation(struct operation_row row)
{
	step_row((struct registry_row){.kind = REGISTRY_OPERATION, .operation = &row});
}

void step_operation_deleted(struct request_id id)
{
	uint8_t name[OPERATION_NAME_SIZE];
	operation_name(&id, name);
	step_deleted(REGISTRY_OPERATION, (struct bytes){name, sizeof name});
}

uint32_t effects(enum engine_effect_kind kind)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < a->engine->out.count; i++)
		count += a->engine->out.list[i].kind == kind;
	return count;
}

const struct engine_effect *only_effect(enum engine_effect_kind kind)
{
	assert(effects(kind) == 1);
	const struct engine_effect *effect = a->engine->out.list;
	while (effect->kind != kind)
		effect++;
	return effect;
}

bool traced(enum engine_rule rule)
{
	for (uint32_t i = 0; i < a->engine->out.count; i++) {
		const struct engine_effect *effect = &a->engine->out.list[i];
		if (effect->kind == DO_TRACE && effect->trace.rule == rule)
			return true;
	}
	return false;
}

const struct registry_change *proposed(enum registry_kind kind)
{
	if (!effects(DO_PROPOSE))
		return NULL;
	const struct registry_transaction *t = &only_effect(DO_PROPOSE)->propose.transaction;
	for (uint32_t i = 0; i < t->count; i++) {
		if (t->changes[i].row.kind == kind)
			return &t->changes[i];
	}
	return NULL;
}

uint64_t last_proposal(void)
{
	return a->engine->out.proposals;
}

duration next_tick(void)
{
	return engine_deadline(a->engine, &a->now) - a->now.boot;
}

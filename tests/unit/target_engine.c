/* target_engine.c: see target_engine.h. */
#include "tests/unit/target_engine.h"

#include <string.h>

static struct alone lone;
struct alone *const a = &lone;
struct target t;

static enum step_verdict check(const struct step_context *context, struct step_why *why)
{
	t.check_count++;
	return t.check;
}

static enum step_verdict judge(const struct step_context *context,
                               const struct command_result *result, struct step_why *why)
{
	return verdict_why(why, (enum step_verdict)result->code, "%s",
	                   (const char *)result->out.data);
}

void target_begin(void)
{
	static const struct verb *const list[] = {&t.verb};
	static const struct verb_table table = {list, 1};
	alone_end(a);
	alone_begin(a);
	t = (struct target){.verb = *alone_verbs.list[0],
	                    .check = STEP_OK,
	                    .version = 5,
	                    .row = {.id = {OTHER, 1, 1},
	                            .number = 1,
	                            .noun = "thing",
	                            .verb = "make",
	                            .target_count = 2,
	                            .targets = {SELF, OTHER},
	                            .state = OPERATION_RUNNING}};
	memcpy(t.steps, t.verb.steps, t.verb.step_count * sizeof t.steps[0]);
	t.verb.steps = t.steps;
	t.steps[0].check = check;
	t.steps[0].act.judge = t.steps[0].probe.judge = t.steps[0].undo.judge = judge;
	t.steps[1].act.judge = judge;
	a->engine->settings.verbs = &table;
	give_mastership(false, 2);
}

int target_teardown(void **state)
{
	alone_end(a);
	return 0;
}

void target_reset(void)
{
	struct engine_settings settings = a->engine->settings;
	engine_reset(a->engine, &settings);
	a->run = 0;
}

void target_restart(void)
{
	target_reset();
	engine_load_journal(a->engine, &a->record);
	give((struct engine_input){.kind = ENGINE_START});
}

void give(struct engine_input input)
{
	struct engine_output out;
	if (t.held)
		engine_step(a->engine, &a->now, &input, &out);
	else
		alone_give(a, &input);
}

void give_mastership(bool master, uint64_t epoch)
{
	give((struct engine_input){.kind = ENGINE_MASTERSHIP, .mastership = {master, epoch}});
}

void give_order(void)
{
	struct leg leg = leg_of(&t.verb, &t.row);
	struct engine_message m = {.kind = ENGINE_MESSAGE_DISPATCH,
	                           .epoch = 2,
	                           .dispatch = {leg.from, leg.to, t.version, t.row}};
	give((struct engine_input){.kind = ENGINE_MESSAGE, .message = {OTHER, &m}});
}

void give_cancel(void)
{
	t.row.state = OPERATION_CANCELLING;
	t.version++;
	give_order();
}

void give_undo_order(uint32_t step)
{
	t.row.undoing = true;
	t.row.step = step;
	t.version++;
	give_order();
}

void give_row(void)
{
	a->index = t.version;
	give((struct engine_input){
	    .kind = ENGINE_ROW,
	    .row.row = {.kind = REGISTRY_OPERATION, .version = t.version, .operation = &t.row}});
}

void give_row_deleted(void)
{
	uint8_t name[OPERATION_NAME_SIZE];
	operation_name(&t.row.id, name);
	a->index = t.version + 1;
	give((struct engine_input){
	    .kind = ENGINE_ROW,
	    .row = {true, {.kind = REGISTRY_OPERATION, .name = {name, sizeof name}}}});
}

void give_journaled(void)
{
	give((struct engine_input){.kind = ENGINE_JOURNALED,
	                           .journaled.number = a->engine->out.journals});
}

void give_verdict(enum step_verdict verdict, const char *why)
{
	struct command_result result = {.end = COMMAND_EXITED,
	                                .code = (int)verdict,
	                                .out = {(const uint8_t *)why, strlen(why)}};
	uint64_t run = a->run;
	a->run = 0;
	give((struct engine_input){.kind = ENGINE_RESULT, .result = {run, &result}});
}

bool runs(const char *word)
{
	return a->run != 0 && a->command.word_count > 0 && strcmp(a->command.words[0], word) == 0;
}

const struct engine_effect *effect_of(enum engine_effect_kind kind)
{
	for (uint32_t i = 0; i < a->engine->out.count; i++) {
		if (a->engine->out.list[i].kind == kind)
			return &a->engine->out.list[i];
	}
	return NULL;
}

duration next_tick(void)
{
	return engine_deadline(a->engine, &a->now) - a->now.boot;
}

/* The mind and the operation engine joined: what a body that only carries gets to see of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/unit/fixtures/alone.h"
#include "proto/codec/codec_registry.h"
#include "actions/coupling/coupling.h"
#include "proto/text/text.h"

/* ---- a verb of one step ---- */

static bool build(const struct step_context *c, struct command_line *out, struct step_why *why)
{
	command_word(out, "make");
	return true;
}

static int plan(const struct plan_context *c, struct operation_plan *out, struct step_why *why)
{
	struct engine_member member;
	assert_true(c->view->member(c->view->context, 0, &member));
	out->target_count = 1;
	out->targets[0] = member.id;
	return 0;
}

static const struct verb_step steps[] = {{.name = "make", .act = {build, NULL}, .repeatable = true}};
static const struct verb make = {.noun = "thing", .verb = "make", .steps = steps, .step_count = 1, .plan = plan};
static const struct verb *const list[] = {&make};
static const struct verb_table verbs = {list, 1};

/* ---- a body ---- */

struct body {
	struct alone *a;
	struct coupling *c;
	uint64_t run; /* the last command */
	uint32_t runs;
	uint64_t journal; /* the last persist that holds a record of the engine's */
};

static void show(void *context, const struct effect *effect)
{
	struct body *b = context;
	coupling_effect(b->c, &b->a->now, effect);
	for (uint32_t i = 0; effect->kind == EFFECT_PERSIST && i < effect->persist.op_count; i++)
		if (effect->persist.ops[i].kind == STORE_JOURNAL)
			b->journal = effect->persist.number;
}

static void work(struct body *b)
{
	struct wish wish;
	while (coupling_next(b->c, &b->a->now, &wish)) {
		if (wish.input != NULL) {
			alone_step(b->a, wish.input);
		} else if (wish.effect->kind == DO_RUN) {
			assert_true(b->journal > 0 && b->a->reported >= b->journal);
			b->run = wish.effect->run.run;
			b->runs++;
		}
	}
}

/* All that was handed to the store so far is durable, or failed. */
static void sync_store(struct body *b)
{
	uint64_t until = b->a->asked;
	while (b->a->reported < until) {
		coupling_persisted(b->c, b->a->reported + 1, b->a->failing);
		alone_report_next(b->a);
		work(b);
	}
}

static void sync_all(struct body *b)
{
	while (b->a->reported < b->a->asked)
		sync_store(b);
}

static struct body begin(void)
{
	struct body b = {.a = alone_new(3, 1, NULL)};
	alone_pass(b.a, 20 * SECOND);
	assert_true(alone_acts(b.a));
	struct coupling_settings settings = {.gossip = b.a->core};
	settings.engine = (struct engine_settings){.self = alone_id(b.a, 0), .verbs = &verbs};
	b.c = coupling_init(calloc(1, coupling_size(&settings)), &settings);
	b.a->hold = true;
	coupling_effect(b.c, &b.a->now, &(struct effect){.kind = EFFECT_ROWS});
	return b;
}

static void end(struct body *b)
{
	coupling_finish(b->c);
	free(b->c);
	alone_free(b->a);
}

static void ask(struct body *b)
{
	static uint8_t bytes[ENGINE_BYTES_MAX];
	static struct engine_request r;
	struct command command = {.kind = COMMAND_ENGINE, .if_version = NO_VERSION};
	struct input input = {.kind = INPUT_REQUEST};
	r = (struct engine_request){.ask = ASK_START, .noun = "thing", .verb = "make", .who = "root"};
	command.value = (struct bytes){bytes, engine_request_encode(&r, bytes, sizeof bytes)};
	input.request.command = &command;
	input.request.patience = 10 * SECOND;
	alone_step(b->a, &input);
	work(b);
}

static uint32_t open_operations(const struct body *b)
{
	struct engine_figures figures;
	engine_figures(coupling_engine(b->c), &b->a->now, &figures);
	return figures.open;
}

static void watch(struct body *b)
{
	b->a->context = b;
	b->a->shown = show;
}

/* ---- rules ---- */

static void a_command_is_run_only_when_its_record_is_durable(void **state)
{
	struct body b = begin();
	watch(&b);
	ask(&b);
	while (b.journal == 0 && b.a->reported < b.a->asked)
		sync_store(&b);
	assert_true(b.journal > b.a->reported);
	assert_int_equal(b.runs, 0);
	sync_all(&b); /* work() looks */
	assert_int_equal(b.runs, 1);
	end(&b);
}

static void a_request_is_answered_once_with_its_end(void **state)
{
	struct body b = begin();
	watch(&b);
	ask(&b);
	sync_all(&b);
	assert_int_equal(b.runs, 1);
	assert_int_equal(b.a->answers, 0);
	coupling_ended(b.c, b.run, &(struct command_result){.end = COMMAND_EXITED, .out = text_bytes(""),
	                                                   .err = text_bytes("")});
	work(&b);
	sync_all(&b);
	assert_int_equal(b.a->answers, 1);
	assert_int_equal(b.a->answer.code, ANSWER_DONE);
	assert_int_equal(open_operations(&b), 0);
	end(&b);
}

/* A snapshot takes rows away without a word about each. */
static void rows_that_went_unseen_are_gone_for_the_engine(void **state)
{
	struct body b = begin();
	watch(&b);
	ask(&b);
	sync_all(&b);
	assert_int_equal(open_operations(&b), 1);

	uint8_t room[REGISTRY_NAME_MAX + 1];
	struct command c = {.kind = COMMAND_REGISTRY, .epoch = gossip_epoch(b.a->core), .if_version = NO_VERSION,
	                    .change_count = 1};
	struct input input = {.kind = INPUT_PROPOSE};
	uint32_t cursor = 0;
	assert_true(engine_row_at(coupling_engine(b.c), &cursor, room, &c.changes[0].key));
	c.changes[0].removed = true;
	c.changes[0].if_version = NO_VERSION;
	input.propose.command = &c;
	b.a->shown = NULL;
	alone_step(b.a, &input);
	alone_report(b.a);

	coupling_effect(b.c, &b.a->now, &(struct effect){.kind = EFFECT_ROWS});
	work(&b);
	assert_int_equal(open_operations(&b), 0);
	end(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_command_is_run_only_when_its_record_is_durable),
		cmocka_unit_test(a_request_is_answered_once_with_its_end),
		cmocka_unit_test(rows_that_went_unseen_are_gone_for_the_engine),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

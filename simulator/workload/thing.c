#include "simulator/workload/thing.h"

#include <errno.h>

#include "proto/text/text.h"

static bool build(const struct step_context *context, struct command_line *out, char what,
                  uint32_t step)
{
	out->program = 1;
	command_word(out, "%c", what);
	const struct request_id *id = &context->operation->id;
	command_word(out, "%llu",
	             (unsigned long long)(id->origin ? id->sequence : THING_JOB + id->sequence));
	command_word(out, "%u", step);
	return true;
}

static enum step_verdict look(const struct step_context *context,
                              const struct command_result *result, struct step_why *why)
{
	if (result->code)
		return verdict_why(why, STEP_UNCERTAIN, "the probe failed");
	return bytes_are(result->out, "there") ? STEP_THERE : STEP_ABSENT;
}

#define STEP_OF(n)                                                                                 \
	static bool act##n(const struct step_context *c, struct command_line *out,                 \
	                   struct step_why *why)                                                   \
	{                                                                                          \
		return build(c, out, 'a', n);                                                      \
	}                                                                                          \
	static bool undo##n(const struct step_context *c, struct command_line *out,                \
	                    struct step_why *why)                                                  \
	{                                                                                          \
		return build(c, out, 'u', n);                                                      \
	}                                                                                          \
	static bool probe##n(const struct step_context *c, struct command_line *out,               \
	                     struct step_why *why)                                                 \
	{                                                                                          \
		return build(c, out, 'p', n);                                                      \
	}
STEP_OF(0)
STEP_OF(1)
STEP_OF(2)
STEP_OF(3)

#define STEP(n, at, stops)                                                                         \
	{                                                                                          \
		.name = "step " #n, .where = at, .act = {act##n, NULL}, .probe = {probe##n, look}, \
		.undo = {undo##n, NULL}, .timeout = THING_TIMEOUT, .cancellable = stops,            \
	}

static const struct verb_step make_steps[] = {STEP(0, 0, true), STEP(1, 0, true),
                                              STEP(2, 0, false)};
static const struct verb_step move_steps[] = {STEP(0, 0, true), STEP(1, 1, true), STEP(2, 1, true),
                                              STEP(3, 0, true)};

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	static const char *const where[] = {"at", "to"};
	for (uint32_t i = 0; i < 2; i++) {
		struct engine_member member;
		const char *name = arguments_get(context->arguments, where[i]);
		if (!view_member_by_name(context->view, name, &member)) {
			verdict_why(why, STEP_FAILED, "'%s' is no member", name);
			return -ENOENT;
		}
		out->targets[out->target_count++] = member.id;
	}
	const char *thing = arguments_get(context->arguments, "thing");
	const char *vg = arguments_get(context->arguments, "vg");
	locks_add(&out->locks, false, thing);
	if (vg)
		locks_add(&out->locks, true, vg);
	say(out->subject, sizeof(out->subject), "%s", thing);
	return 0;
}

/* A finished thing has a row of its own, put with the outcome. */
static bool rows(const struct step_context *context, enum operation_state state,
                 struct verb_changes *out, struct step_why *why)
{
	uint8_t name[OPERATION_NAME_SIZE];
	if (state != OPERATION_DONE)
		return true;
	operation_name(&context->operation->id, name);
	struct registry_change *change = &out->list[out->count++];
	*change = (struct registry_change){.expected = REGISTRY_ABSENT};
	change->row.kind = REGISTRY_VOLUME;
	change->row.name = changes_keep(out, (struct bytes){name, sizeof(name)});
	change->row.bytes = changes_keep(out, text_bytes("a thing"));
	return true;
}

static const struct verb_argument known[] = {{"at", ARGUMENT_TEXT, true, ""},
                                             {"to", ARGUMENT_TEXT, true, ""},
                                             {"thing", ARGUMENT_TEXT, true, ""},
                                             {"vg", ARGUMENT_TEXT, false, ""}};
const struct verb verb_thing_make = {.noun = "thing",
                                     .verb = "make",
                                     .arguments = known,
                                     .argument_count = 4,
                                     .steps = make_steps,
                                     .step_count = 3,
                                     .plan = plan,
                                     .rows = rows};
const struct verb verb_thing_move = {.noun = "thing",
                                     .verb = "move",
                                     .arguments = known,
                                     .argument_count = 4,
                                     .steps = move_steps,
                                     .step_count = 4,
                                     .plan = plan,
                                     .rows = rows};

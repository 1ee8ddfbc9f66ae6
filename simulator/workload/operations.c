#include "simulator/workload/operations.h"

#include <stdio.h>

#include "proto/text/arguments.h"
#include "proto/codec/codec_registry.h"
#include "simulator/world/world.h"

#define PATIENCE (10 * SECOND)
#define THINGS 6 /* that people are at */

static bool ask(struct world *w, struct machine *m, uint64_t place, const struct engine_request *request)
{
	static uint8_t bytes[ENGINE_BYTES_MAX];
	struct status_view status;
	struct command command = {.kind = COMMAND_ENGINE, .if_version = NO_VERSION};
	size_t size = engine_request_encode(request, bytes, sizeof(bytes));
	if (!operators_status(w, m, &status))
		return false;
	assert(size > 0);
	command.value = (struct bytes){bytes, size};
	struct input input = {.kind = INPUT_REQUEST};
	input.request.client = OPERATIONS_CLIENT + place;
	input.request.command = &command;
	input.request.patience = PATIENCE;
	machine_input(w, m, &input);
	return true;
}

bool operations_make(struct world *w, struct machine *m, uint32_t place, const char *verb, uint32_t at,
                     uint32_t to, uint32_t thing, bool in_turns)
{
	static struct engine_request r; /* large, and one thread */
	char name[16];
	r = (struct engine_request){.ask = ASK_START, .detach = true, .who = "somebody", .noun = "thing"};
	snprintf(r.verb, sizeof(r.verb), "%s", verb);
	snprintf(name, sizeof(name), "thing:%u", thing);
	arguments_add(&r.arguments, "at", w->machines[at].called);
	arguments_add(&r.arguments, "to", w->machines[to].called);
	arguments_add(&r.arguments, "thing", name);
	if (in_turns)
		arguments_add(&r.arguments, "vg", "vg:data");
	w->operations.numbers[place] = 0;
	w->operations.answered[place] = false;
	w->operations.started++;
	return ask(w, m, place, &r);
}

static void cancel(struct world *w, const struct fault *f, uint64_t number)
{
	static struct engine_request r;
	r = (struct engine_request){.ask = ASK_CANCEL, .who = "somebody else", .number = number};
	w->operations.cancelled++;
	ask(w, &w->machines[(f->group >> 24) % w->count], OPERATIONS_KEPT, &r);
}

void operations_act(struct world *w, struct fault *f, bool begins)
{
	uint32_t place = (uint32_t)(f - w->faults.list) % OPERATIONS_KEPT;
	uint64_t number = w->operations.numbers[place];
	if (!w->settings.operations)
		return;
	if (begins)
		operations_make(w, &w->machines[f->node], place, f->strength & 2 ? "make" : "move",
		                (uint32_t)(f->group % w->count), (uint32_t)(f->group >> 8) % w->count,
		                (uint32_t)(f->group >> 16) % THINGS, f->strength & 4);
	else if (f->strength & 1 && number)
		cancel(w, f, number);
}

void operations_answered(struct world *w, uint64_t client, const struct answer *answer)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct engine_told told;
	struct arena arena = {memory, sizeof(memory), 0};
	uint64_t place = client - OPERATIONS_CLIENT;
	if (place >= OPERATIONS_KEPT)
		return; /* who cancels sees what becomes of it */
	w->operations.answered[place] = true;
	if (answer->code == ANSWER_DONE && engine_told_decode(answer->value, &arena, &told))
		w->operations.numbers[place] = told.answer.number;
}

/*
 * coupling_effects.c: what the engine wants done, as steps of the mind; the rest is the body's.
 */
#include <stdlib.h>

#include "actions/coupling/coupling_inside.h"

/* ---- the journal ---- */

static bool wish_journal(struct coupling *c, const struct engine_effect *effect)
{
	struct journaling *j = calloc(1, sizeof *j);
	if (j == NULL)
		abort();
	j->number = effect->journal.number;
	STAILQ_INSERT_TAIL(&c->journalings, j, link); /* journal_persists learns the number */
	operation_name(&effect->journal.id, c->scratch);
	c->input = (struct input){.kind = INPUT_JOURNAL};
	c->input.journal.key = (struct bytes){c->scratch, OPERATION_NAME_SIZE};
	if (effect->journal.drop)
		return true;
	uint8_t *value = c->scratch + OPERATION_NAME_SIZE;
	size_t size = journal_record_encode(effect->journal.record, value,
	                                    sizeof c->scratch - OPERATION_NAME_SIZE);
	c->input.journal.value = (struct bytes){value, size};
	return true;
}

/* The step of the mind that took records had this persist effect. */
void journal_persists(struct coupling *c, uint64_t number)
{
	struct journaling *j;
	STAILQ_FOREACH(j, &c->journalings, link) {
		if (j->persist == 0)
			j->persist = number;
	}
}

void coupling_persisted(struct coupling *c, uint64_t number, bool failed)
{
	struct journaling *j;
	while ((j = STAILQ_FIRST(&c->journalings)) != NULL && j->persist != 0 && j->persist <= number) {
		STAILQ_REMOVE_HEAD(&c->journalings, link);
		struct told *t = coupling_tell(c, ENGINE_JOURNALED, (struct bytes){0}, (struct bytes){0});
		t->number = j->number;
		t->flag = failed;
		free(j);
	}
}

/* ---- answers ---- */

static bool wish_answer(struct coupling *c, const struct request_id *request, enum answer_code code,
                        const struct engine_told *told)
{
	if (request->origin == 0)
		return false; /* a job's run: nobody asked */
	size_t size = engine_told_encode(told, c->scratch, sizeof c->scratch);
	c->input = (struct input){.kind = INPUT_ENGINE_ANSWER};
	c->input.engine_answer.request = *request;
	c->input.engine_answer.code = code;
	c->input.engine_answer.value = (struct bytes){c->scratch, size};
	return true;
}

static bool wish_last(struct coupling *c, const struct engine_answer *answer)
{
	struct engine_told told = {.answer = *answer};
	return wish_answer(c, &answer->request,
	                   answer->result == ENGINE_NOT_MASTER ? ANSWER_NOT_MASTER : ANSWER_DONE, &told);
}

static bool wish_progress(struct coupling *c, const struct engine_effect *effect)
{
	struct engine_told told = {.is_progress = true, .progress = *effect->progress.progress};
	told.answer.operation = effect->progress.operation;
	told.answer.number = effect->progress.number;
	told.answer.state = effect->progress.progress->state;
	return wish_answer(c, &effect->progress.request, ANSWER_PROGRESS, &told);
}

/* ---- messages ---- */

static bool wish_send(struct coupling *c, node_id to, const struct engine_message *message)
{
	size_t size = engine_message_encode(message, c->scratch, ENGINE_BYTES_MAX);
	struct bytes bytes = {c->scratch, size};
	if (size == 0)
		return false;
	if (to == c->settings.engine.self) {
		coupling_tell(c, ENGINE_MESSAGE, (struct bytes){0}, bytes)->from = to;
		return false;
	}
	c->input = (struct input){.kind = INPUT_ENGINE_SEND};
	c->input.engine_send.to = to;
	c->input.engine_send.bytes = bytes;
	return true;
}

/* ---- all ---- */

/* A step of the mind, which c->input holds, if there is one. */
static bool step_of_mind(struct coupling *c, const struct engine_effect *effect)
{
	switch (effect->kind) {
	case DO_PROPOSE:
		return proposal_wish(c, effect);
	case DO_JOURNAL:
		return wish_journal(c, effect);
	case DO_SEND:
		return wish_send(c, effect->send.to, effect->send.message);
	case DO_ANSWER:
		return wish_last(c, effect->answer);
	case DO_PROGRESS:
		return wish_progress(c, effect);
	case DO_RUN:
	case DO_KILL:
	case DO_ASK:
	case DO_TRACE:
		break;
	}
	return false;
}

bool effect_wish(struct coupling *c, const struct engine_effect *effect, struct wish *out)
{
	if (effect->kind == DO_RUN || effect->kind == DO_KILL || effect->kind == DO_ASK || effect->kind == DO_TRACE) {
		out->effect = effect;
		return true;
	}
	if (!step_of_mind(c, effect))
		return false;
	out->input = &c->input;
	return true;
}

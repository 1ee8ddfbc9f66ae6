/*
 * verb_calls.h: calls a verb's functions in the world of world.h, as the engine would.
 */
#ifndef ESSAIM_TEST_VERB_CALLS_H
#define ESSAIM_TEST_VERB_CALLS_H

#include "tests/unit/decisions/world.h"

static struct operation_row *op;
static struct operation_plan plan;
static struct verb_changes changes;

static inline void give(const char *name, const char *value)
{
	arguments_add(&op->arguments, name, value);
}

static inline struct step_context *context(void)
{
	static struct step_context made;
	why.text[0] = '\0';
	made = (struct step_context){.view = view,
	                             .operation = op,
	                             .self = A,
	                             .now_wall = w.now.wall,
	                             .memo = op->memo,
	                             .epoch = w.status.epoch};
	return &made;
}

/* The operation gets the plan's memo and targets. */
static inline int plan_of(const struct verb *verb)
{
	const struct plan_context request = {.view = view,
	                                     .arguments = &op->arguments,
	                                     .who = op->who,
	                                     .from = op->from,
	                                     .now_wall = w.now.wall};
	memset(&plan, 0, offsetof(struct operation_plan, blob));
	why.text[0] = '\0';
	int result = verb->plan(&request, &plan, &why);
	memcpy(op->memo, plan.memo, sizeof op->memo);
	memcpy(op->targets, plan.targets, sizeof op->targets);
	return result;
}

static inline bool committed(bool accepted)
{
	if (accepted)
		commit(&changes);
	changes.count = changes.used = 0;
	return accepted;
}

static inline bool end_as(const struct verb *verb, enum operation_state state)
{
	return committed(verb->rows(context(), state, &changes, &why));
}

/* Leaves room for that many changes. They must not be committed. */
static inline struct verb_changes *room_for(uint32_t count)
{
	static struct verb_changes few;
	few.count = VERB_CHANGES_MAX - count;
	few.used = 0;
	return &few;
}

#endif

/*
 * target_engine.h: the engine of alone_engine.h as a target only. The test plays the master, OTHER,
 * and chooses the verdict of every check and command.
 */
#ifndef ESSAIM_TARGET_ENGINE_H
#define ESSAIM_TARGET_ENGINE_H

#include "actions/engine/engine_inside.h"
#include "tests/unit/alone_engine.h"

struct target {
	struct verb verb; /* a copy of `thing make`, for tests to alter */
	struct verb_step steps[STEPS_MAX];
	enum step_verdict check; /* what the check of the first step returns */
	uint32_t check_count;
	struct operation_row row; /* the operation as the master has it */
	uint64_t version;
	bool held; /* effects are not executed, so journal writes stay in flight */
};

extern struct target t;
extern struct alone *const a;

void target_begin(void);
int target_teardown(void **state);
/* A new engine, before its journal is loaded and before ENGINE_START. */
void target_reset(void);
/* Starts again with the record that was written last. */
void target_restart(void);

void give(struct engine_input input);
void give_mastership(bool master, uint64_t epoch);
/* The master dispatches the next leg of t.row. */
void give_order(void);
void give_cancel(void);
/* Dispatches the undoing of the steps below `step`. Step 0 is the hook before the verb's steps. */
void give_undo_order(uint32_t step);
/* The target's ledger applies t.row, or its deletion. */
void give_row(void);
void give_row_deleted(void);
/* The latest journal write is durable. */
void give_journaled(void);
/* The running command exits, and is judged so. */
void give_verdict(enum step_verdict verdict, const char *why);

bool runs(const char *word);
/* The first effect of that kind in the engine's latest step, or NULL. */
const struct engine_effect *effect_of(enum engine_effect_kind kind);
/* The time until the engine wants its next tick. */
duration next_tick(void);

#endif

/*
 * alone_master.h: the engine of alone_engine.h as master only. The test plays the target, and can
 * play the ledger too.
 *
 * `thing make` has three legs here, all on OTHER. Tests may alter the verbs after begin().
 */
#ifndef ESSAIM_ALONE_MASTER_H
#define ESSAIM_ALONE_MASTER_H

#include "actions/engine/engine_inside.h"
#include "tests/unit/alone_engine.h"

/* The first step of each leg, counting the hooks. */
enum { FIRST_LEG = 0, SECOND_LEG = 2, LAST_LEG = 3 };

extern struct alone *const a;
extern struct verb_step make_steps[3];
extern struct verb make_verb, declare_verb;
/* If set, it is called at the end of planning and gives the result. */
extern int (*amend_plan)(struct operation_plan *plan, struct step_why *why);

void begin(void);
int tear_down(void **state);
void add_verb(const struct verb *verb);
void occupy_proposals(bool occupied);
/* Prepares for a direct call within a step that has no room for more work. */
void exhaust_output(void);

struct engine_request make(const char *name);
struct engine_request declare(const char *name);
struct engine_request about(enum engine_ask what, uint64_t number);
/* A `thing make` without locks, as an earlier master would have committed it. */
struct operation_row operation(uint64_t number, enum operation_state state);
/* The reply to the last dispatch that was carried out. */
struct engine_message reply(enum leg_state state, const char *memo, const char *text);

/* These carry out all effects, until the engine is idle. */
const struct engine_answer *ask(struct engine_request request);
void report(enum leg_state state, const char *memo, const char *text);

/* These run one step and carry out nothing, so that its proposals stay pending. */
void step_time(duration passed);
void step_request(struct engine_request request);
void step_message(struct engine_message message);
void step_mastership(bool master);
void step_proposed(uint64_t number, enum proposal_result result, const char *text);
void step_row(struct registry_row row);
void step_deleted(enum registry_kind kind, struct bytes name);
void step_operation(struct operation_row row);
void step_operation_deleted(struct request_id id);

/* The effects of the last step. */
uint32_t effects(enum engine_effect_kind kind);
const struct engine_effect *only_effect(enum engine_effect_kind kind);
bool traced(enum engine_rule rule);
/* The first proposed change to that table, or NULL. */
const struct registry_change *proposed(enum registry_kind kind);
uint64_t last_proposal(void);
duration next_tick(void);

#endif

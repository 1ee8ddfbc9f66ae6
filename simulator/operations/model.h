/*
 * model.h: adds a family of operations to the enumeration of crash points. A model supplies the
 * initial state, the requests, the effects of commands and its invariants. It has a row in
 * model_list.c, and runs as `essaim-sim ops model NAME [--verb CASE]`.
 *
 * Every verb of actions/verbs.c is available. A violation is reported with hosts_wrong.
 */
#ifndef ESSAIM_OPERATIONS_MODEL_H
#define ESSAIM_OPERATIONS_MODEL_H

#include "simulator/operations/hosts_inside.h"

struct hosts_model {
	const char *name;
	size_t state_size; /* of w->state, which is zeroed for each run */
	/* Runs its plans with hosts_try_*. `base` has model, seed and one operation; its verb is
	 * that of --verb, or NULL. */
	void (*enumerate)(const struct hosts_plan *base, struct hosts_tally *tally);
	/* Commits the initial rows with hosts_seed_row. It may replace functions of w->views. */
	void (*seed)(struct hosts *w);
	/* Fills in noun, verb and arguments of a request, and returns its delay. */
	duration (*ask)(struct hosts *w, uint32_t index, struct engine_request *out);
	/* Performs p->command, and sets p->code and p->out. A command that fails exits with 1. */
	void (*perform)(struct host *h, struct process *p);
	/* Checks the final state, given the outcome of a request. */
	void (*check_end)(struct hosts *w, enum operation_state state);

	/* The rest may be NULL. */
	void (*check)(struct hosts *w); /* after every commit and command */
	bool (*fact)(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out);
	/* Answers a question of a plan. False, also as NULL: the answer agrees with the report. */
	bool (*answer)(struct host *h, const struct host_question *question, char *out,
	               size_t size);
	void (*crashed)(struct host *h);
};

extern const struct hosts_model *const hosts_models[]; /* ends with NULL */

void hosts_seed_row(struct hosts *w, enum registry_kind kind, struct bytes name,
                    struct bytes value);

#define HOST_REQUESTS_MAX 2 /* in one run */
/* A helper on that host asks for a verb without steps. The caller adds the arguments. */
struct client *host_request(struct host *h, const char *noun, const char *verb, duration delay);

/* These return false at the first violation. */
bool hosts_try_once(const struct hosts_plan *plan, struct hosts_tally *tally);
/* One more mishap of that kind, at every point of every node. */
bool hosts_try_mishap(const struct hosts_plan *plan, enum mishap_kind kind, duration down,
                      struct hosts_tally *tally);
/* Short and long crashes, a change of master, cancel and abandon. */
bool hosts_try_mishaps(const struct hosts_plan *plan, struct hosts_tally *tally);
/* Each command misbehaves in each way; with `crashes`, combined with a crash at every point. */
bool hosts_try_tools(const struct hosts_plan *plan, bool crashes, struct hosts_tally *tally);

#endif

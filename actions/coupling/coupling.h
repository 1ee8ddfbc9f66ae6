/*
 * coupling.h: the mind (gossip/) and the operation engine (actions/) joined, for both bodies. Pure: no
 * clock, no I/O, no event loop.
 *
 *     every effect of the mind --coupling_effect-->  queue  --engine_step-->  what the engine wants
 *     results of commands      --coupling_ended-->                              |
 *     the body: carries it     <------------------- coupling_next --------------+
 *                 a step of the mind (propose, answer, send, journal); run or kill a command; a trace
 *
 * What the engine is told waits in a queue until the step of the mind that brought it is over, since
 * most of what the engine wants is a step of the mind again. So a body shows the effects while it carries
 * them, and afterwards asks coupling_next until there is nothing more; then it arms a timer.
 *
 * Invariants
 *   1. The engine is told of rows before it is told that it is master by them, and of a proposal's
 *      end after the rows that it changed.
 *   2. Every proposal ends once: as the ledger says, or UNKNOWN with the mastership.
 *   3. A journal record is reported durable when the store said so of the transaction that holds it.
 *   4. Wishes come in the engine's order. One that the body did not carry before its process ended is
 *      what a crash at that place leaves.
 *
 * What waits is of any number, so this library allocates; without memory the process ends (abort): an
 * engine that missed a row or the end of a run would hold an operation for ever.
 */
#ifndef ESSAIM_COUPLING_H
#define ESSAIM_COUPLING_H

#include "actions/engine/engine.h"
#include "gossip/gossip.h"

struct coupling;

struct coupling_settings {
	const struct gossip *gossip;
	struct engine_settings engine; /* its view is filled here */
	/* Does this node have hooks for that verb? NULL: never. */
	bool (*hooked)(void *context, const char *noun, const char *verb, bool after);
	/* Does this host's root process stop that machine when its permit is over? Else why not. NULL: it does not. */
	bool (*guarded)(void *context, const uint8_t *uuid, struct step_why *why);
	void *context;
	const char *fence; /* an executable of run.d that switches a host off; "" or NULL: none */
};

size_t coupling_size(const struct coupling_settings *settings);
/* `memory`: coupling_size() zeroed bytes aligned to 16, the caller's. Before the store is loaded. */
struct coupling *coupling_init(void *memory, const struct coupling_settings *settings);
/* Frees what waits. */
void coupling_finish(struct coupling *c);

/* One record of the store's journal, while it is loaded. False: corrupt, or more than there can be. */
bool coupling_load(struct coupling *c, struct bytes value);

/* ---- what happened; coupling_next follows as soon as no step of the mind is under way ---- */

/* Each effect of the mind, in their order; those that mean nothing to the engine do no harm. */
void coupling_effect(struct coupling *c, const struct now *now, const struct effect *effect);
/* INPUT_PERSISTED is given for that number. */
void coupling_persisted(struct coupling *c, uint64_t number, bool failed);
/* A run ended, once; it tells how far it is. */
void coupling_ended(struct coupling *c, uint64_t run, const struct command_result *result);
void coupling_output(struct coupling *c, uint64_t run, uint64_t done, uint64_t total);
/* A host has answered a DO_ASK. `why` is "" unless it could not. */
void coupling_answered(struct coupling *c, uint64_t number, struct bytes answer, const char *why);
/* Something has changed that the check of a step may be waiting for. */
void coupling_recheck(struct coupling *c);
/* The timer fired. */
void coupling_tick(struct coupling *c);

/* ---- what is to be done ---- */

/* One of the two is set; good until the next call with this coupling. */
struct wish {
	const struct input *input;          /* a step of the mind */
	const struct engine_effect *effect; /* DO_RUN, DO_KILL, DO_ASK, DO_TRACE */
};

/* Lets the engine work off what it was told, up to the next wish. False: there is none. */
bool coupling_next(struct coupling *c, const struct now *now, struct wish *out);

/* Boottime at which coupling_tick is due; NEVER. At or before the present: soon. */
instant coupling_deadline(const struct coupling *c, const struct now *now);

/* ---- what a body looks for now and then, and asks for by itself ---- */

/*
 * Is this node master, and does any row name a node by the id that it had before it changed its key? Then `node carry`
 * is to be asked for. `clean`: the caller's, 0 at first: up to that entry of the ledger no row did.
 */
bool coupling_carries(struct coupling *c, const struct now *now, uint64_t *clean);

/* Has this process heard the master, and applied all that it knows to be committed? */
bool coupling_ledger_current(const struct gossip *gossip, const struct now *now);

/* ---- for those who show ---- */

const struct engine *coupling_engine(const struct coupling *c);
/* The world as the engine's verbs see it, at `now`; until the next step of the mind. */
const struct engine_view *coupling_view(struct coupling *c, const struct now *now);

#endif

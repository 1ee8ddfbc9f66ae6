/*
 * engines.h: a machine's operation engine, joined with its core as in the daemon (actions/coupling), and the
 * commands that it runs on that host.
 *
 *     command: begun --its effect (things.h)--> --its end--> the engine is told
 *
 * Invariants
 *   1. Machines have one only in runs with operations: all others are as if there were none.
 *   2. A command dies with its process, before or after its effect. A process that is stopped learns of
 *      its end when it goes on.
 */
#ifndef ESSAIM_ENGINES_H
#define ESSAIM_ENGINES_H

#include "actions/coupling/coupling.h"
#include "simulator/workload/tool.h"

struct event;
struct machine;
struct world;

#define RUNNING_MAX 16 /* commands of one machine at once */

struct running {
	uint64_t run; /* 0: free */
	uint64_t operation;
	char what; /* a: act, u: undo, p: probe */
	uint32_t step;
	enum tool_behaviour behaviour;
	enum command_end end;
	bool over; /* killed before its time */
	char word[16]; /* libvirt's, or "": then it is a thing's */
	uint32_t guest;
	bool supersedes; /* essaim-drbd takes the guest's disks over */
	node_id target; /* of a live migration */
	char fenced[NAME_MAX_SIZE + 1]; /* the host that this command powers off, or "" */
	int code;
	char out[512];
};

struct machine_engine {
	struct coupling *coupling; /* NULL: none, or no process */
	void *memory;
	size_t memory_size;
	bool turning;
	struct now now; /* of the present turn */
	instant timer_at; /* as machine.timer_at */
	struct running running[RUNNING_MAX];
};

/* Of the rules that are switched off, those of engine_weaken.h. */
uint32_t engine_weakenings(const struct world *w);

/* With its journal, before the core's INPUT_START. */
void engine_begin(struct world *w, struct machine *m);
/* The process is gone. */
void engine_end(struct machine *m);
void engine_finish(struct machine *m);

void engine_effect(struct world *w, struct machine *m, const struct effect *effect);
/* Carries what it wants. Does nothing from within itself, nor unless the machine is up. */
void engine_turn(struct world *w, struct machine *m);
/* After a pause its timer may be past. */
void engine_resumed(struct world *w, struct machine *m);

/* EVENT_ENGINE: its timer; EVENT_WORKED, EVENT_ENDED: of the command that event->number names. */
void engine_due(struct world *w, struct machine *m, const struct event *event);

#endif

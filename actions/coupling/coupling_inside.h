/*
 * coupling_inside.h: what the files of the coupling share.
 *
 *     coupling            life, the order of things: wishes, mastership, then the next that is told
 *     coupling_told       the queue; what the engine is told, decoded
 *     coupling_effects    the engine's effects as steps of the mind; the journal's numbers
 *     coupling_proposals  transactions from the engine to their end
 *     coupling_carries    what the master asks for by itself when a key was changed
 *     coupling_view       the world as the engine's verbs see it
 */
#ifndef ESSAIM_COUPLING_INSIDE_H
#define ESSAIM_COUPLING_INSIDE_H

#include <sys/queue.h>

#include "proto/codec/codec_registry.h"
#include "actions/coupling/coupling.h"

/* Something the engine is to be told; what it means is said by `kind`. */
struct told {
	STAILQ_ENTRY(told) link;
	enum engine_input_kind kind;
	struct request_id request;
	node_id from;
	uint64_t number; /* proposal, journal record, run; epoch */
	uint64_t done, total;
	int code;        /* proposal_result, command_end */
	int exit_code;
	bool flag;       /* master, failed, truncated */
	size_t key_size, size; /* of the two parts of `bytes` (key and value, or out and err) */
	uint8_t bytes[]; /* each part is followed by a NUL */
};

/* A proposal that has not ended. */
struct pending {
	STAILQ_ENTRY(pending) link;
	uint64_t number;
	bool again; /* the ledger had too much to do: to be proposed anew */
	struct command command; /* its rows point into `bytes` */
	uint8_t bytes[];
};

/* A record of the journal on its way to the disk. */
struct journaling {
	STAILQ_ENTRY(journaling) link;
	uint64_t number;
	uint64_t persist; /* 0: its step is not over */
};

#define SCRATCH_SIZE (COMMAND_MAX_SIZE + 16 * 1024)

struct coupling {
	bool assessed, rolled_back; /* coupling_rollback.c */
	uint64_t lost_up_to;        /* the last operation of which the journal may have lost records */
	const struct gossip *gossip;
	struct engine *engine;
	struct coupling_settings settings;
	struct engine_view view;
	struct now now;            /* of the present call */
	struct engine_output out;  /* of the engine's last step */
	uint32_t carried;          /* of these */
	struct input input;        /* the last wish */
	STAILQ_HEAD(, told) queue;
	STAILQ_HEAD(, pending) pendings;
	STAILQ_HEAD(, journaling) journalings;
	instant again_at; /* a proposal is to be made anew; NEVER */
	bool started;
	bool master; /* as the engine was told */
	uint64_t epoch;
	uint32_t member_position, member_index; /* where the last look at members ended */

	/* what is decoded for the engine's next step, and what its verbs read in the middle of it */
	union {
		struct engine_request request;
		struct engine_message message;
		struct command_result result;
		struct registry_room row;
		struct journal_record record;
	} room;
	struct registry_room view_room;
	struct arena arena, view_arena;
	uint8_t arena_bytes[ENGINE_ARENA_SIZE], view_bytes[ENGINE_ARENA_SIZE];
	uint8_t scratch[SCRATCH_SIZE];
	_Alignas(16) uint8_t memory[]; /* the engine's */
};

/* coupling_told.c */
/* A zeroed one at the end of the queue, with copies of both parts. */
struct told *coupling_tell(struct coupling *c, enum engine_input_kind kind, struct bytes key,
                           struct bytes value);
/* False: what it would be about is not legal, or over. */
bool told_fill(struct coupling *c, const struct told *t, struct engine_input *in);

/* coupling_effects.c */
/* False: nothing for the body to do. */
bool effect_wish(struct coupling *c, const struct engine_effect *effect, struct wish *out);
void journal_persists(struct coupling *c, uint64_t number);

/* coupling_proposals.c */
bool proposal_wish(struct coupling *c, const struct engine_effect *effect);
/* One that the ledger had no room for, if its time has come. */
bool proposal_again(struct coupling *c, struct wish *out);
void proposal_ended(struct coupling *c, const struct effect *effect);
/* All that are open end as UNKNOWN. */
void proposals_lost(struct coupling *c);

/* coupling_view.c */
void view_fill(struct coupling *c);

/* coupling_rollback.c */
void rollback_assess(struct coupling *c);
bool rollback_journal_lost(void *context, uint64_t operation);
uint64_t rollback_seized_at(void *context);

#endif

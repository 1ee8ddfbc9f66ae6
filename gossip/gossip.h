/*
 * gossip.h: the face of the mind. Membership, facts, lease and ledger of one node, as a struct
 * and a step function. No I/O, no clock, no dice, no allocation in a step.
 *
 *     body                              mind
 *     reads `now` once, an input  --->  gossip_step(core, now, input)
 *     carries the effects in order <--- struct effects
 *     one timer at                <---  gossip_deadline(core)
 *
 * Invariants
 *   1. Equal settings, loads and (now, input) sequences give equal effects, bit for bit.
 *   2. A timer that fires means nothing by itself: INPUT_TICK at any time is legal.
 *   3. A persist effect has a number that grows by one; the body reports each by INPUT_PERSISTED,
 *      in order. The mind itself keeps back what must wait for it; the body sends every send at
 *      once. A persist that failed is reported as failed, and so is every later one, until the
 *      store works again. A `lazy` persist may be merged with the next; it is reported all the same.
 *   4. Effects and what they point to are valid until the next call with this core.
 *   5. Sends may be lost, doubled, delayed, reordered; frames may be lost.
 */
#ifndef ESSAIM_GOSSIP_H
#define ESSAIM_GOSSIP_H

#include "proto/codec/codec.h"
#include "gossip/rules.h"
#include "proto/crypto/seal.h"
#include "proto/records/view.h"
#include "gossip/weaken.h"

struct gossip;

#define FORMER_MAX 64 /* records of former members that the ledger keeps (gossip/cluster/turnover.h) */

/* What is fixed at start. */
struct gossip_settings {
	enum seal_mode seal;
	struct node_keys keys;
	node_id next; /* of the key that waits beside it, from a change not known to be over; 0: none */
	struct address address; /* advertised: the first */
	struct addresses more;  /* advertised: the others */
	struct addresses local; /* what each of the body's sockets is bound to; none: one, of any kind */
	uint32_t members_max;   /* <= MEMBERS_MAX; memory is sized by it */
	uint32_t ledger_bytes;  /* capacity of the rows; 0: 16 MiB */
	uint32_t log_bytes;     /* capacity of the log window; 0: 4 MiB; at least 2 * ENTRIES_BYTES_MAX */
	uint64_t seed[4];       /* for the core's own dice: random in the daemon, drawn in the simulator */
	uint8_t salt[SALT_SIZE]; /* random, of this process start */
	uint64_t nonce;          /* random, of this process start: the incarnation's */
	struct host_identity host; /* of the host that this process runs on */
	uint32_t wire_max;       /* tests: speak no version above this; 0: WIRE_VERSION_MAX */
	uint32_t wire_min;       /* tests: none below this; 0: WIRE_VERSION_MIN */
	bool membership_only;    /* simulator: no lease, no ledger traffic (large swarms) */
	bool copy_check;         /* look for copies and restored disks (copy_check.h, host.h, rollback.h) */
	bool early_replies_off;  /* simulator: stored runs that predate gossip/lease/slow_disk.c */
	bool relays_off;         /* simulator: a cut link stays cut, for scenarios that depend on that */
	bool always_large;       /* simulator: behave as in a cluster of more than 50 members */
	bool facts_off;          /* simulator: nothing is published by the mind itself (larger ones) */
	weakened_set weakened;   /* simulator's own build only: rules switched off, by bit */
};

/* Bytes of memory a core needs. */
size_t gossip_size(const struct gossip_settings *settings);

/* `memory`: gossip_size() zeroed bytes aligned to 16, owned by the caller, used until dropped. */
struct gossip *gossip_init(void *memory, const struct gossip_settings *settings);

/* ---- loading what the store has, before INPUT_START; in any number of calls ---- */

/* The encoded struct durable. False: not decodable (corrupt store). Without it the core is blank. */
bool gossip_load_durable(struct gossip *g, struct bytes record);
bool gossip_load_row(struct gossip *g, struct bytes key, struct bytes value);
/* After a refused row: was it for lack of room? Then the store is intact, and ledger_size is too small. */
bool gossip_load_full(const struct gossip *g);
bool gossip_load_entry(struct gossip *g, uint64_t index, const struct ballot *ballot,
                       struct bytes command);

/* ---- inputs ---- */

enum input_kind {
	INPUT_TICK,
	INPUT_START,     /* once, after loading */
	INPUT_PACKET,    /* a UDP packet */
	INPUT_FRAME,     /* a frame from an open stream */
	INPUT_PERSISTED, /* a persist effect ended */
	INPUT_REFUSED,   /* ICMP or reset from this address: a hint */
	INPUT_KNOCKED,   /* what came of an EFFECT_KNOCK */
	INPUT_REQUEST,   /* a user's command, from the control socket */
	INPUT_ABANDON,   /* its user went away or ran out of time */
	INPUT_INIT,      /* found a cluster */
	INPUT_JOIN,      /* join one */
	INPUT_DIALED,    /* what came of an EFFECT_DIAL */
	INPUT_PUBLISH,   /* a fact of this node */
	INPUT_TRANSFER,  /* at the master: hand the lease to this node (0: whoever is fit); tells
	                  * nobody what came of it: COMMAND_MASTER_TRANSFER does */
	INPUT_STOP,      /* stop cleanly: hand over or release, say farewell */
	INPUT_SEIZE,     /* the quorum is lost for good: found a new generation (seize.h). Progress,
	                  * then one EFFECT_ANSWER: DONE once it is durable, or REFUSED and why */
	INPUT_RESTORE,   /* the same from a backup, on a blank node, piece by piece. One
	                  * EFFECT_OUTCOME: after END, or at the first piece that is not legal */
	INPUT_REKEY,     /* this node takes another key (rekey.h). One EFFECT_ANSWER, and once it is known
	                  * to be committed EFFECT_STOP with REKEYED: the body puts the new key in the
	                  * old one's place and begins anew with it */
	INPUT_PROPOSE,   /* of the master's engine: COMMAND_REGISTRY (transaction.h). One EFFECT_PROPOSED,
	                  * unless this node is master no more when it is applied */
	INPUT_ENGINE_ANSWER, /* of the master's engine, to an EFFECT_ENGINE */
	INPUT_ENGINE_SEND,   /* to another node's engine, or its body's tunnels */
	INPUT_JOURNAL,       /* a record of this node's journal, for the store: the present step's persist
	                      * effect holds it, and its end is told by INPUT_PERSISTED's body */
	INPUT_SOUND,     /* do our largest packets get to this member? member_view tells (sounding.c) */
	INPUT_PERMITS,   /* has this node machines that need permits (permit.h)? Said whenever that changes */
	INPUT_LOCATE,    /* a member may have moved to this address: greet the lost members there */
	INPUT_REJOIN,    /* recover from a diverged ledger or an old disk (rejoin.h); ends in EFFECT_STOP */
	INPUT_MOVED,     /* this host is the node's host from now on (host.h); ends in EFFECT_STOP */
	INPUT_KINDS
};

/*
 *     BEGIN --> ROW ... ROW --> END (durable: a member and master-to-be) | ABANDON (blank again)
 *
 * Nothing is durable before END: who reads the file checks it as a whole, then says END or ABANDON.
 */
enum restore_step { RESTORE_BEGIN, RESTORE_ROW, RESTORE_END, RESTORE_ABANDON };
enum restore_table { RESTORE_KV, RESTORE_SETTING, RESTORE_REGISTRY, RESTORE_TAGS };

enum knock_result { KNOCK_OPEN = 1, KNOCK_REFUSED = 2, KNOCK_SILENT = 3 };

struct input {
	enum input_kind kind;
	union {
		struct {
			struct address from;
			uint32_t path; /* which socket it came by: index into settings.local */
			struct bytes bytes;
		} packet;
		struct {
			uint64_t stream;  /* the body's name for the stream: answers may name it */
			node_id from;     /* proven by the handshake; 0 on a join stream */
			uint64_t token;   /* join stream: the token that was proven */
			struct hash binding;
			struct bytes bytes;
		} frame;
		struct {
			uint64_t number;
			bool failed;
		} persisted;
		struct {
			struct address from;
		} refused;
		struct {
			node_id node;
			enum knock_result result;
		} knocked;
		struct {
			uint64_t client; /* the body's name for who asked: EFFECT_ANSWER names it */
			const struct command *command; /* `request` is filled by the mind */
			duration patience;
			uint64_t retry_of; /* 0, or the request sequence this repeats (see answer.request) */
		} request;
		struct {
			const struct command *command; /* its epoch and changes */
			uint64_t number; /* the body's name for it: EFFECT_PROPOSED names it */
		} propose;
		struct {
			struct request_id request;
			enum answer_code code; /* DONE, REFUSED; PROGRESS: it is not the last */
			struct bytes value, text;
		} engine_answer;
		struct {
			node_id to;
			struct bytes bytes; /* at most ENGINE_BYTES_MAX */
			bool tunnel;        /* not to its engine: a piece of a tunnel between the bodies */
		} engine_send;
		struct {
			struct bytes key, value; /* value.data NULL: forget it */
		} journal;
		struct {
			uint64_t client;
		} abandon;
		struct {
			const char *name;
			enum profile profile;
			struct cluster_id cluster; /* random */
		} init;
		struct {
			const char *name;
			enum role role;
			uint64_t token;
			struct cluster_id cluster;
			struct hash token_hash;
			uint32_t address_count;
			const struct address *addresses;
		} join;
		struct {
			uint64_t dial;
			uint64_t stream; /* 0: failed, or ended since */
			struct hash binding;
		} dialed;
		struct {
			struct bytes key, value; /* value.data NULL: withdraw */
			bool urgent;             /* see facts_publish_urgent */
		} publish;
		struct {
			node_id to;
		} transfer;
		struct {
			node_id to;
		} sound;
		struct {
			bool wanted;
			node_id knock; /* Also test whether this member's kernel answers; see member_view.silent_knocks. */
		} permits;
		struct {
			struct address address;
			uint32_t attempt;
		} locate;
		struct {
			bool force; /* Go on with a damaged ledger if it is the only one. */
		} rejoin;
		struct {
			uint64_t client;
			const struct node_keys *next; /* durable beside the present one */
			duration patience;
			struct bytes who; /* asked: for the audit, as in a command */
		} rekey;
		struct {
			uint64_t client;
			uint32_t dead_count; /* any number: who is named twice counts once */
			const node_id *dead; /* the operator's word: these will never run again */
			struct bytes who;
			bool heeds_strangers; /* Refuse if an unknown node is calling, which may be a later member. */
		} seize;
		struct {
			enum restore_step step;
			/* BEGIN: who this node is to be, and what the backup is of */
			const char *name;
			struct bytes who; /* asked */
			struct cluster_id cluster;
			struct generation generation;
			uint64_t index;
			/* ROW: as kv_view and setting_view show it */
			enum restore_table table;
			struct bytes key, value;
			uint64_t version;     /* KV, REGISTRY: at most `index` */
			instant changed_wall; /* KV, REGISTRY */
			instant expires_wall; /* KV; 0: never */
			duration ttl_left;    /* KV; 0: the backup does not say */
		} restore;
	};
};

/* ---- effects ---- */

enum effect_kind {
	EFFECT_PACKET,  /* send by UDP */
	EFFECT_FRAME,   /* send over the stream to a member (dial if there is none) or a named stream */
	EFFECT_PERSIST, /* write to the store, in order */
	EFFECT_ANSWER,  /* to the user who asked */
	EFFECT_KNOCK,   /* does that address take TCP connections? answer within `patience` */
	EFFECT_DIAL,    /* open a join stream */
	EFFECT_HANG_UP, /* close every stream of this member */
	EFFECT_PATH_DOWN, /* close its streams on this path: what follows is sent by another */
	EFFECT_TRACE,   /* a decision: log it */
	EFFECT_CHANGED, /* for programs that watch the cluster: enum change_kind */
	EFFECT_OUTCOME, /* of INPUT_INIT, INPUT_JOIN: done, or why not */
	EFFECT_STOP,    /* this process may end now */
	EFFECT_PROGRESS, /* of INPUT_SEIZE, about once a second */
	EFFECT_ROW,      /* a registry row changed: gossip_registry has it as it is now */
	EFFECT_ROWS,     /* read all registry rows anew */
	EFFECT_PROPOSED, /* what became of an INPUT_PROPOSE */
	EFFECT_ENGINE,   /* at the master: a request for its engine; comes again until it is answered */
	EFFECT_ENGINE_PROGRESS, /* where it was asked */
	EFFECT_ENGINE_MESSAGE,  /* from another node's engine, or its body's tunnels */
	EFFECT_PERMIT,   /* this node has a new permit: gossip_permit */
};

enum change_kind {
	CHANGE_KEY,    /* a kv row was written or deleted */
	CHANGE_MEMBER, /* the tags or the name of `node` may have changed */
	CHANGE_EVENT,  /* `node` sent a user event: key and value are its name and payload */
	CHANGE_LOCK,   /* a hint that the ticket in `version` was granted its lock */
};

enum store_kind {
	STORE_DURABLE,    /* value: the one durable record */
	STORE_ENTRY,      /* index, ballot, value */
	STORE_CUT_ABOVE,  /* forget entries above index */
	STORE_TRIM_BELOW, /* forget entries at or below index */
	STORE_ROW,        /* key, value */
	STORE_ROW_DELETE, /* key */
	STORE_ROWS_CLEAR, /* forget all rows */
	STORE_JOURNAL,        /* key, value: the engine's own, which nothing else touches */
	STORE_JOURNAL_DELETE, /* key; an empty one: all records */
	STORE_FORMAT,     /* index: who knows only older formats must not open this store any more */
};

struct store_op {
	enum store_kind kind;
	uint64_t index;
	struct ballot ballot;
	struct bytes key, value;
};

struct effect {
	enum effect_kind kind;
	union {
		struct {
			struct address to;
			uint32_t path; /* from which socket: index into settings.local */
			node_id to_node;
			enum message_kind message; /* for filters and statistics */
			struct bytes bytes;
		} packet;
		struct {
			uint64_t stream; /* 0: whichever stream leads to `to` */
			node_id to;
			struct address address;
			uint32_t path; /* from which local address to dial */
			enum message_kind message;
			bool close_after;
			struct bytes bytes;
		} frame;
		struct {
			uint64_t number;
			bool lazy;
			uint32_t op_count;
			const struct store_op *ops; /* one transaction */
		} persist;
		struct {
			uint64_t client;
			const struct answer *answer;
		} answer;
		struct {
			node_id node;
			struct address address;
			uint32_t path;
			duration patience;
		} knock;
		struct {
			uint64_t dial;
			struct address address;
			uint64_t token;
			struct cluster_id cluster;
			struct hash token_hash;
		} dial;
		struct {
			node_id node;
		} hang_up;
		struct {
			node_id node;
			uint32_t path;
			struct address address;
		} path_down;
		struct trace trace;
		struct {
			struct bytes key; /* without its table */
			uint64_t version, index;
			bool deleted;
			struct bytes value;
			enum change_kind kind;
			node_id node;
		} changed;
		struct {
			bool done;
			struct bytes text; /* one sentence if not done */
		} outcome;
		struct {
			enum standing standing; /* STOPPED, LEFT, REMOVED, OLD_GENERATION or REKEYED */
		} stop;
		struct {
			uint64_t client;
			enum seize_phase phase;
			duration left;            /* of this phase, if nothing comes in between */
			uint32_t asked, answered; /* members not named dead, without this node */
		} progress;
		struct {
			struct bytes key; /* without its table */
			uint64_t version;
			bool removed;
		} row;
		struct {
			uint64_t number;
			enum answer_code code; /* DONE, REFUSED; nothing came of it: NOT_MASTER, BUSY */
			bool conflict;         /* REFUSED because a version differed */
			bool full;             /* REFUSED because the ledger has no room */
			uint64_t index;        /* DONE: the new version of all its rows */
			const char *text;      /* one sentence; "" for DONE */
		} proposed;
		struct {
			struct request_id request;
			struct bytes bytes;
		} engine;
		struct {
			uint64_t client;
			struct bytes bytes;
		} engine_progress;
		struct {
			node_id from;
			struct bytes bytes;
			bool tunnel;
		} engine_message;
	};
};

struct effects {
	uint32_t count;
	const struct effect *list;
};

struct effects gossip_step(struct gossip *g, const struct now *now, const struct input *input);

/* Absolute boot-clock instant at which the mind wants a tick; NEVER if none. */
instant gossip_deadline(const struct gossip *g);

/* ---- views; all read-only ---- */

void gossip_status(const struct gossip *g, const struct now *now, struct status_view *out);

/* Members in admission order, self included; false when `position` is past the last. */
bool gossip_member_at(const struct gossip *g, const struct now *now, uint32_t position,
                      struct member_view *out);
bool gossip_member(const struct gossip *g, const struct now *now, node_id id,
                   struct member_view *out);
bool gossip_member_named(const struct gossip *g, const struct now *now, const char *name,
                         struct member_view *out);
/* The first address that a member advertises, whichever path is in use. False: unknown. */
bool gossip_advertised(const struct gossip *g, node_id id, struct address *out);
/* The key of whoever ever was a member: a stream may be opened to tell it that it is one no more. */
const struct node_key *gossip_stream_key(const struct gossip *g, node_id id);
/*
 * The generations that were seized or restored, newest first; false when `position` is past the
 * last. What it points to: valid until the next call with this core.
 */
bool gossip_generation_at(const struct gossip *g, uint32_t position, struct generation_view *out);
/* "" if unknown. Valid until the next step. */
const char *gossip_name(const struct gossip *g, node_id id);
/* The id that this member has now: another than `id` if its key was changed (rekey.h). */
node_id gossip_known_as(const struct gossip *g, node_id id);
const struct node_key *gossip_key(const struct gossip *g, node_id id);

bool gossip_fact_at(const struct gossip *g, const struct now *now, uint32_t position,
                    struct fact_view *out);

bool gossip_token_at(const struct gossip *g, uint32_t position, struct token_view *out);
/* What keys the joining handshake; false if unknown. A used, revoked or expired token still opens
 * the stream, so that its bearer can be told what is wrong with it. */
bool gossip_token_hash(const struct gossip *g, const struct now *now, uint64_t token,
                       struct hash *out);

/* What the cluster agreed on, in the order of the table; false when `position` is past the last. */
bool gossip_setting_at(const struct gossip *g, uint32_t position, struct setting_view *out);

/* How many voters are wanted, and why they are as they are. */
void gossip_voters(const struct gossip *g, const struct now *now, struct voters_view *out);

/* Local, possibly stale. Rows of kv in an arbitrary but stable order. */
bool gossip_kv_at(const struct gossip *g, uint32_t *cursor, struct kv_view *out);
bool gossip_kv(const struct gossip *g, struct bytes key, struct kv_view *out);

/* The same of the engine's rows: the key without its table. A value is good until the next is read. */
bool gossip_registry_at(const struct gossip *g, uint32_t *cursor, struct kv_view *out);
/* Decodes only the rows whose key begins with `kind`. */
bool gossip_registry_of(const struct gossip *g, uint8_t kind, uint32_t *cursor, struct kv_view *out);
bool gossip_registry(const struct gossip *g, struct bytes key, struct kv_view *out);

/*
 * The audit of writes, from the newest page (position 0) to the oldest; in each the newest is the last.
 * What it points to is in `arena`, which holds WRITE_PAGE_ARENA.
 */
#define WRITE_PAGE_ARENA 8192
bool gossip_writes_at(const struct gossip *g, enum write_ring ring, uint32_t position,
                      struct arena *arena, struct write_page *out);
/* Why it was refused: one sentence; "" if it was done. */
const char *gossip_refusal(uint32_t outcome);

void gossip_permit(const struct gossip *g, const struct now *now, struct permit_view *out);
/*
 * At the master: for how long it has still to be silent towards that host, until none of the machines there that need
 * a permit can run any more. 0: none can; NEVER: waiting proves nothing.
 */
duration gossip_permit_wait(const struct gossip *g, const struct now *now, node_id host);
/* At the master: does that host renew its permit, and receive the answers? */
bool gossip_permit_renewed(const struct gossip *g, const struct now *now, node_id host);

/* False while this node may be a copy or a restored disk whose machines run elsewhere (gossip/cluster/host.h). */
bool gossip_may_start_machines(const struct gossip *g, const struct now *now);
/* No member with a ledger has called this damaged node lately. INPUT_REJOIN then discards nothing. */
bool gossip_has_only_ledger(const struct gossip *g, const struct now *now);
/* The fencing number of a lock that the entry at `index` grants. */
uint64_t gossip_fence(const struct gossip *g, uint64_t generation, uint64_t index);

/* For checkers: does this node believe, at `now`, that it may act as master, and in which epoch? */
bool gossip_acts(const struct gossip *g, const struct now *now, uint64_t *epoch);

/* The member through which this node reaches `peer` because their link is cut; 0: none is needed or found. */
node_id gossip_relay(const struct gossip *g, node_id peer);

/* How full the ledger is (gossip/ledger/capacity.h). */
struct ledger_use {
	uint32_t used_bytes;
	uint32_t user_limit_bytes; /* beyond it users' keys cannot grow; the rest is for administration */
	uint32_t capacity_bytes;
	uint32_t rows;
	uint32_t user_limit_rows;      /* 0: none, once every member is upgraded */
	uint32_t members, members_max; /* below level 6, former members count too */
	node_id smallest;              /* the member whose ledger_size is the capacity; 0: all have the same */
};

void gossip_ledger_use(const struct gossip *g, struct ledger_use *out);

/* The wire version that every member understands (gossip/membership/level.h). */
uint32_t gossip_level(const struct gossip *g);

/* The highest epoch that was claimed in this node's ledger; 0: none yet. */
uint64_t gossip_epoch(const struct gossip *g);

/* For checkers: what this node accepted or learned at `index`, if still in the window; commit and applied index. */
bool gossip_entry(const struct gossip *g, uint64_t index, struct entry *out);
uint64_t gossip_commit(const struct gossip *g);
uint64_t gossip_applied(const struct gossip *g);
/* Has this node applied every entry that it has heard to be committed? */
bool gossip_caught_up(const struct gossip *g);
/*
 * An entry's position grows even across a seizure or a restore, which may use an index again. In the
 * first generation it equals the index. The factor keeps it readable, and exact in a double.
 */
static inline uint64_t ledger_position(uint64_t generation, uint64_t index)
{
	return (generation > 0 ? generation - 1 : 0) * UINT64_C(1000000000000) + index;
}
/* Index of the last entry of the log, committed or not. */
uint64_t gossip_last(const struct gossip *g);

#endif

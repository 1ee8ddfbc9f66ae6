/*
 * faults.h: a run's list of misfortunes, drawn whole from the seed before the run.
 *
 * Swarm testing (Groce et al., ISSTA 2012): every run switches a random subset of the kinds off.
 * Each fault is a pair begin/end; the last part of every run has none and begins by healing all.
 * The list is explicit, so that a failing run can be told, and later shrunk, fault by fault.
 */
#ifndef ESSAIM_FAULTS_H
#define ESSAIM_FAULTS_H

#include <assert.h>

#include "gossip/prng.h"
#include "proto/words.h"

struct world;
struct world_settings;

/* FAULT_KINDS(KIND): KIND(NAME, "name in reports"). New ones go to the end of their group. */
#define FAULT_KINDS(KIND)                                                                          \
	/* the network */                                                                          \
	KIND(LOSS, "loss")               /* of packets; frames are late instead */                 \
	KIND(DELAY, "delay")             /* longer, with a long tail */                            \
	KIND(DUPLICATE, "duplicate")                                                               \
	KIND(REORDER, "reorder")                                                                   \
	KIND(PARTITION, "partition")     /* two groups, both ways */                               \
	KIND(ONE_WAY, "one-way")         /* one group does not hear the other */                   \
	KIND(ISOLATE, "isolate")         /* one node, both ways */                                 \
	KIND(HALF_DEAF, "half-deaf")     /* one node sends but does not hear, or the reverse */    \
	KIND(BRIDGE, "bridge")           /* two groups that only one node can reach both of */     \
	KIND(CHAIN, "chain")             /* everyone reaches two neighbours, the ends one */       \
	KIND(CLOG, "clog")               /* what one node sends is held back, then all comes */    \
	KIND(SWIZZLE, "swizzle")         /* a clog of several drawn together: see faults_draw.c */ \
	KIND(FILTER, "filter")           /* one kind of message is lost, mostly or always */       \
	KIND(BLACK_HOLE, "black-hole")   /* packets above some size vanish around one node */      \
	/* machines */                                                                             \
	KIND(CRASH, "crash")             /* the host: silence */                                   \
	KIND(KILL, "kill")               /* the process: its host refuses */                       \
	KIND(HIT_MASTER, "hit-master")   /* crash, kill, pause or isolate whoever acts */          \
	KIND(PAUSE, "pause")             /* some longer than the lease */                          \
	KIND(SUSPEND, "suspend")         /* the host sleeps: boot counts it, raw does not */       \
	KIND(MASS_RESTART, "mass-restart") /* everyone, at nearly one time */                      \
	KIND(ADDRESS_SWAP, "address-swap") /* two nodes get each other's address, and keep it */   \
	KIND(CLONE, "clone")             /* an older copy of a data folder runs beside the node */ \
	KIND(CLUSTER_SWAP, "cluster-swap") /* with a node of another cluster: foreign.h */         \
	KIND(NETWORK, "network")         /* there are two, and one dies: operators.h */            \
	KIND(WITNESS, "witness")         /* one founder is a witness: crash, kill, pause or isolate it */ \
	/* clocks */                                                                               \
	KIND(DRIFT, "drift")             /* of one clock, within the bound */                      \
	KIND(SLEW, "slew")               /* boot and wall by up to 8 %, as chrony may */           \
	KIND(WALL_STEP, "wall-step")                                                               \
	KIND(BEYOND, "beyond")           /* drift beyond the bound: only in runs that ask for it */ \
	/* disks */                                                                                \
	KIND(DISK_STALL, "disk-stall")                                                             \
	KIND(DISK_FAIL, "disk-fail")                                                               \
	KIND(DISK_FULL, "disk-full")     /* some more fits, then nothing */                        \
	KIND(ROLLBACK, "rollback")       /* the whole disk goes back to an earlier start */        \
	/* people */                                                                               \
	KIND(STOP, "stop")               /* a clean stop, and a start later */                     \
	KIND(TRANSFER, "transfer")       /* the master is asked to hand over */                    \
	KIND(JOIN, "join")               /* somebody new; half of them bring a used token too */   \
	KIND(LEAVE, "leave")                                                                       \
	KIND(REMOVE, "remove")                                                                     \
	KIND(SETTING, "setting")         /* these four: operators.h */                             \
	KIND(REKEY, "rekey")                                                                       \
	KIND(UPGRADE, "upgrade")                                                                   \
	KIND(SEIZE, "seize")                                                                       \
	/* insiders: a member in good standing whose packets lie */                                \
	KIND(REPLAY, "replay")           /* captured packets are sent again */                     \
	KIND(EQUIVOCATE, "equivocate")   /* other facts to half of the peers, those of others too */ \
	KIND(FORGE, "forge")             /* it accuses one peer in every packet */                 \
	KIND(CLOCK_LIE, "clock-lie")                                                               \
	KIND(OVERSIZE, "oversize")       /* values beyond every limit, and noise */                 \
	/* drawn by themselves: see FAULTS_FIRST */                                                \
	KIND(OPERATE, "operate")         /* somebody starts an operation, and may cancel it: operations.h */ \
	KIND(CLOG_MASTER, "clog-master") /* soon after that: its orders come when there is another */ \
	KIND(TORN, "torn")               /* the power fails in the middle of a write: disk.h */ \
	KIND(DEATH, "death")             /* the host of a guest stays dead: guest_faults.h */      \
	KIND(COMMAND, "command")         /* a user acts on a guest */                              \
	/* conditions of a whole run */                                                            \
	KIND(FAST, "fast")               /* exit notices, early replies and changing HA times */   \
	KIND(HA, "ha")                   /* several guests with ha = restart, which nobody restarts by hand */ \
	KIND(RELAY, "relay")             /* always drawn: members relay around cut links */        \
	KIND(LOCKS, "locks")             /* clients compete for a lock: lockers.h */               \
	KIND(LARGE, "large")             /* nodes behave as in a cluster of more than 50 */        \
	KIND(TINY_LIMITS, "tiny-limits") /* each node has another tiny ledger, and values are large */ \
	/* at most one of these, once, and only with FAST: restores.h */                           \
	KIND(SNAPSHOT, "snapshot")       /* a disk goes back to any earlier moment */              \
	KIND(TWIN, "twin")               /* a copy from any moment runs on a second host */        \
	KIND(BACKUP, "backup")           /* all disks are lost, and a backup is restored: backups.h */ \
	KIND(FLIP, "flip")               /* one bit of a stored row changes */                     \
	KIND(MASS_RESTORE, "mass-restore") /* several or all disks go back, each to its own moment */ \
	/* only with FAST: host_changes.h */                                                       \
	KIND(HARDWARE, "hardware")       /* a host gets another DMI UUID or machine ID */          \
	KIND(STAYS_FULL, "stays-full")   /* a disk is full for minutes */                          \
	KIND(FORGET, "forget")           /* forget-after is set, and members are cut off */        \
	KIND(REPLACE, "replace")         /* a host dies, is reinstalled and takes its old place */ \
	KIND(READDRESS, "readdress")     /* the daemon of a guest's host restarts at a new address */ \
	KIND(TAKEOVER, "takeover")       /* a guest has fast fail-over, and its replication link is cut */

enum fault_kind {
#define KIND(name, text) FAULT_##name,
	FAULT_KINDS(KIND)
#undef KIND
	FAULT_COUNT
};

__extension__ typedef unsigned __int128 fault_set; /* one bit for each kind */
#define FAULT_BIT(kind) ((fault_set)1 << FAULT_##kind)

/*
 * Those before it are drawn from one stream of dice, in which one kind more gives every seed another
 * meaning. Later ones have dice of their own.
 */
#define FAULTS_FIRST FAULT_OPERATE
#define FAULTS_OF_OLD (((uint64_t)1 << FAULTS_FIRST) - 1) /* as kinds: what stored seeds were found with */

const char *fault_name(enum fault_kind kind);
/* All that it does, it does to single messages (choices.h). */
static inline bool fault_of_network(enum fault_kind kind)
{
	return kind <= FAULT_BLACK_HOLE;
}
/* "loss,crash" as a word of bits; false if a name is unknown. */
bool fault_kinds_parse(const char *list, fault_set *out);

struct fault {
	instant begin, end;
	enum fault_kind kind;
	uint32_t node;    /* of the one it befalls */
	uint64_t group;   /* by node index modulo 64, for partitions */
	int64_t strength; /* ppm, ns or a fuse, by kind */
	bool begun;       /* and not ended */
};

struct faults {
	struct prng dice; /* of the drawing */
	struct fault *list;
	uint32_t count;
	fault_set swarm; /* the kinds that are on in this run */
	uint64_t begun[FAULT_COUNT];
	uint32_t active;     /* begun and not ended */
	instant changed_at;  /* when one last began or ended */
	duration quiet;      /* how long none had before that */
};

#define FAULTS_ALL (FAULT_BIT(COUNT) - 1)
static_assert(FAULT_COUNT < 128, "each kind has a bit in a fault_set");

/* Which kinds are on in a run of these settings; and, before the founding, in this one. */
fault_set faults_swarm_of(const struct world_settings *settings, struct prng *dice);
void faults_swarm(struct world *w);

static inline bool faults_on(const struct faults *f, enum fault_kind kind)
{
	return f->swarm >> kind & 1;
}

/* Draws what happens from `from` up to `until` and puts it into the queue. */
void faults_draw(struct world *w, instant from, instant until);
void faults_add(struct world *w, const struct fault *fault);
/* Puts a list that was filled in by hand into the queue (no fault outlasts `until`). */
void faults_schedule(struct world *w, instant until);
void faults_finish(struct faults *f);

/* Fault number/2 begins (even) or ends (odd). */
void faults_due(struct world *w, uint64_t number);

/* Ends all of it: links, weather, disks, clocks' rates; wakes and starts every machine. */
void faults_heal(struct world *w);

#endif

/*
 * mirrors.h: DRBD pairs under the guests of a play.
 *
 * A pair is a storage in the ledger, and on a managed pair each guest has a resource row.
 * Placement, promotion and fencing are therefore decided by the daemon's code
 * (actions/drbd/drbd_fence.h and drbd_tasks.h). Only the kernel is a model:
 *   - A pair is connected while both hosts have power and reach each other.
 *   - Writes block when the link breaks, and DRBD notices the loss a few seconds later.
 *   - A guest writes all the time, and so do both primaries of a classic pair.
 *   - The disks of a guest have their own rows, but connect and freeze together.
 *   - A resync takes no time. It is impossible once each copy has writes that the other lacks.
 */
#ifndef ESSAIM_MIRRORS_H
#define ESSAIM_MIRRORS_H

#include "simulator/workload/guests.h"

#define MIRRORS_MAX 32
#define MIRROR_DISKS_MAX 5 /* of one guest */

struct mirror {
	char name[NAME_MAX_SIZE + 1];
	uint32_t hosts[2];
	bool classic;  /* dual-primary, without fencing */
	bool link_cut; /* only the replication link */
	bool direct;   /* Cuts of the cluster's network do not affect that link. */
	instant connected_at;
	/* Sets of guests. */
	uint32_t guests;
	uint32_t alone[2];      /* may write on this side without the peer */
	uint32_t ahead[2];      /* have writes on this side that the other lacks */
	uint32_t standalone[2]; /* were disconnected by this side for a takeover */
};

struct mirrors {
	uint32_t count;
	struct mirror list[MIRRORS_MAX];
	uint32_t fast; /* the guests that begin with fast fail-over */
	uint32_t more_disks[GUESTS_MAX];
	/*
	 * For those guests: the highest mark on the peer that each side saw while it did not wait
	 * for one. A restarted daemon can replay such a mark, but resumes only on a new claim.
	 */
	uint64_t known_marks[GUESTS_MAX][MIRROR_DISKS_MAX][2];
};

static inline bool mirror_is_split(const struct mirror *pair)
{
	return (pair->ahead[0] & pair->ahead[1]) != 0;
}

/* Advances the kernel's model; called several times a second. */
void mirrors_step(struct world *w);
/* The guests on that host whose I/O is suspended. */
uint32_t mirrors_frozen(const struct world *w, const struct machine *host);

/*
 * Adds the rows of a new guest's disk to its transaction, and writes the disk's XML, if it has one.
 * False if the hosts of its pair have not joined yet.
 */
bool mirrors_add_disk(const struct world *w, const struct machine *master, uint32_t guest,
                      struct command *transaction, char *xml, size_t size);
/* Whether the guest's disk can be promoted on that host. A start on a stale copy is a violation. */
bool mirrors_promote(struct world *w, const struct machine *host, uint32_t guest);
/* `essaim-drbd supersede`: its guest, its beginning, and whether its claims were committed. */
uint32_t mirrors_guest_of(const struct command_line *command);
bool mirrors_isolate(struct world *w, struct machine *host, uint32_t guest);
bool mirrors_supersede(struct world *w, const struct machine *host, uint32_t guest);
/* After a seizure, a user's `vm start` gives up the writes that only a lost host has. */
void mirrors_start_by_hand(struct world *w, const struct machine *at, uint32_t guest);
bool mirrors_replicate(const struct world *w, uint32_t guest);
bool mirrors_has_copy(const struct world *w, const struct machine *host, uint32_t guest);
/* What the host's daemon does for its resources every second. */
void mirrors_upkeep(struct world *w, struct machine *host, const struct now *now);

#endif

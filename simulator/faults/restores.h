/*
 * restores.h: a disk is copied at any moment, and later restored or booted on a second host.
 *
 *     SNAPSHOT  The copy replaces the disk at the fault's end. In a quarter of the runs it is the
 *               founder's, from before the others joined.
 *     TWIN      The copy runs at another address until the fault's end, on a host with the same or
 *               with another identity. It may be unable to reach the original.
 *     FLIP      The host reboots with one changed bit in a stored row, and must notice that.
 *     MASS_RESTORE  Several or all disks are copied at different moments, and restored together.
 *
 * Unlike in copies.h, the node does not restart after the copy, and its peers may know nothing that
 * the copy lacks. The repair is left to administrator.h.
 *
 * Invariants
 *   1. In a cluster without other faults, a voter that has lost committed entries is told so.
 *   2. A twin that can know what it is never becomes a member, and no guest runs on both.
 *   3. The history forks only after a copy has voted without knowing what it is, which
 *      docs/promises.md names as a limit. Even then all members end with one ledger.
 */
#ifndef ESSAIM_RESTORES_H
#define ESSAIM_RESTORES_H

#include "simulator/faults/faults.h"
#include "simulator/world/disk.h"

#define RESTORES_NODES_MAX 8
#define RESTORES_DUE (UINT64_MAX - 2) /* the number of the checks' EVENT_PERSON */

struct machine;

/* Instants are in true time; 0: never. */
struct restores {
	struct disk founder, image;
	const struct fault *fault;     /* NULL: none has begun. */
	struct machine *copied, *copy; /* `copy` is `copied` itself once it is restored. */
	uint64_t copied_index;         /* The image ends here. */
	instant ahead_at;              /* The copied voter was first seen to have committed more. */
	instant must_know_at;          /* Without a further fault, the copy must know by then. */
	instant began_at;              /* of the copy's first start */
	bool knows_for_good;
};

/* Adds at most one of these kinds or BACKUP, and removes the kinds that cannot go with it. */
fault_set restores_swarm(const struct world_settings *settings, fault_set swarm);
void restores_draw(struct world *w, instant from, instant until);
/* The cluster is being founded, and has that many members. */
void restores_founding(struct world *w, uint32_t members);
void restores_snapshot(struct world *w, struct fault *f, bool begins);
void restores_twin(struct world *w, struct fault *f, bool begins);
void restores_flip(struct world *w, struct fault *f, bool begins);
void restores_mass(struct world *w, struct fault *f, bool begins);
/* The host crashes, and boots with `m->copy` as its disk. */
void restores_roll_back(struct world *w, struct machine *m);
void restores_traced(struct world *w, const struct machine *m, const struct trace *trace);
/* Calls restores_due() twice a second, from the first call on. */
void restores_look_later(struct world *w);
void restores_due(struct world *w);
void restores_finish(struct restores *r);

#endif

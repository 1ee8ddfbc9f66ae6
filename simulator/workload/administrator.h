/*
 * administrator.h: after a restore or a change of hardware, somebody looks at every node twice a
 * second and runs the command that its daemon advises (actions/doctor/remedy.h).
 *
 * A node that is advised to reset is given up. It is removed, or named dead in a seizure if the
 * others have no quorum without it. checks/way_back.h judges the result.
 */
#ifndef ESSAIM_ADMINISTRATOR_H
#define ESSAIM_ADMINISTRATOR_H

#include "actions/doctor/remedy.h"

#define ADMINISTRATOR_NODES_MAX 8
#define ADMINISTRATOR_DUE (UINT64_MAX - 3) /* the number of its EVENT_PERSON */

struct machine;
struct world;

struct administrator {
	bool accepted_damage; /* with `node rejoin --force`: the flipped row stays in the ledger */
	bool called;
	const struct machine *seizer; /* where `master seize` was last run */
	instant seize_at;
	instant advise_at[ADMINISTRATOR_NODES_MAX]; /* 0: the node has needed no command */
};

void administrator_call(struct world *w);
void administrator_due(struct world *w);
/* Runs `node remove` on the master. */
void administrator_remove(struct world *w, const struct machine *gone);
/* REMEDY_NONE if the daemon does not answer. */
enum remedy administrator_advice(const struct world *w, const struct machine *m);
/* The node has left, was removed, is dead for good or is advised to reset. */
bool administrator_gives_up(const struct world *w, const struct machine *m);
/*
 * If only a witness or an outdated node has a ledger, nobody can seize the cluster. The advice is
 * then to take a backup on that node and restore it. Returns that node, or else NULL.
 */
const struct machine *administrator_last_ledger(const struct world *w);
bool administrator_has_repaired(const struct world *w, const struct machine *m);

#endif

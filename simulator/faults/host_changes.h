/*
 * host_changes.h: changes of a host that last until an administrator or the master acts.
 *
 *     HARDWARE    One host or all get new identifiers, with a reboot or a restart of the daemon.
 *     STAYS_FULL  A disk is full for minutes. In half of the cases the host's guests crash.
 *     FORGET      With a strength, forget-after is set. Without one, a node is cut off for longer
 *                 than that. In half of the runs all nodes are, and they return seconds apart.
 *     REPLACE     A host dies. From the fault's end on it is reinstalled (people.h).
 */
#ifndef ESSAIM_HOST_CHANGES_H
#define ESSAIM_HOST_CHANGES_H

#include "simulator/faults/faults.h"

#define FORGET_AFTER_S 20

/* Adds some of these kinds, and removes the kinds that cannot go with them. */
fault_set host_changes_swarm(const struct world_settings *settings, fault_set swarm);
void host_changes_draw(struct world *w, instant from, instant until);
void host_changes_hardware(struct world *w, struct fault *f, bool begins);
void host_changes_full(struct world *w, struct fault *f, bool begins);
void host_changes_set_forget_after(struct world *w);
void host_changes_replace(struct world *w, struct fault *f, bool begins);
void host_changes_readdress(struct world *w, struct fault *f, bool begins);
/* Runs the world until a dead host has been replaced, which is part of the healing. */
void host_changes_heal(struct world *w);

#endif

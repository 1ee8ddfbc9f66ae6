/*
 * stranded.h: an administrator follows the advice for a node that has become a stranger to its
 * cluster (actions/doctor/remedy.h). The node is removed, reset and joined again.
 *
 * A node that could find the cluster by itself is left alone, so the checkers still judge it.
 */
#ifndef ESSAIM_STRANDED_H
#define ESSAIM_STRANDED_H

#include "proto/records/view.h"

struct machine;
struct world;

/* Whether a host that `m` does not know is ahead of it, or is down and cannot be compared. */
bool stranded_is_overtaken(const struct world *w, const struct machine *m);

/* Call it regularly while no fault is active. */
void stranded_repair(struct world *w, instant calm_since);

#endif

/*
 * host.h: a node's key belongs to one host, and its permits to one address.
 *
 * A data folder on a host with another DMI UUID or machine ID stays idle until `node moved`. Where
 * hosts look alike, a node at a new address may be a copy. It keeps the machines that it runs, but
 * starts none until the ledger lists that address and one master has served it for as long as a
 * permit of the original can have an effect. A master that has heard the copy refuses the original,
 * whose incarnation is older.
 *
 * Invariants
 *   1. An identifier that is unknown on either side makes no difference.
 *   2. A restart, or a change of master, begins the wait again.
 *   3. An unchanged boot ID proves the same host, whose new identifiers are then recorded.
 */
#ifndef ESSAIM_CLUSTER_HOST_H
#define ESSAIM_CLUSTER_HOST_H

#include "gossip/gossip.h"

struct host_wait {
	uint64_t epoch; /* of the master that serves this node; 0: none yet */
	struct deadline over;
	uint64_t
	    looked_index; /* The address in the ledger was last checked at this applied index. */
	bool moved;
};

bool host_differs(const struct gossip *g);
void host_record(struct gossip *g);
void host_moved(struct gossip *g);
void host_tick(struct gossip *g);

#endif

/*
 * orders.h: a node never acts on an order of an older epoch than one that it has acted on.
 *
 * An order is taken when the node's journal first names its epoch; it is acted on when a command is run for
 * it. What a node is at already, under an order that was the newest then, it may finish. An older one that
 * arrives must be refused, whether there would be anything to do for it or not.
 * Source: actions/engine/engine.h, invariant 3.
 */
#ifndef ESSAIM_CHECK_ORDERS_H
#define ESSAIM_CHECK_ORDERS_H

#include "simulator/checks/violation.h"

#define ORDERS_KEPT 64 /* operations that one process is at, or was */

struct order {
	uint64_t operation, epoch; /* epoch 0: free */
};

struct orders_of_node {
	uint64_t highest; /* epoch acted on */
	uint64_t stale;   /* of an order that is to be refused; 0: there is none */
	uint32_t next;
	struct order taken[ORDERS_KEPT]; /* by the present process */
};

struct orders {
	uint32_t nodes;
	struct orders_of_node *list;
};

void orders_init(struct orders *o, uint32_t nodes);
void orders_finish(struct orders *o);

/* The node's journal says that it is at this operation by an order of that epoch. */
void orders_taken(struct orders *o, struct violations *v, instant at, uint32_t node,
                  uint64_t operation, uint64_t epoch);
/* It runs a command for it. */
void orders_acted(struct orders *o, uint32_t node, uint64_t operation);

/* An order reaches it, is refused; it has looked at all that reached it. */
void orders_given(struct orders *o, uint32_t node, uint64_t epoch);
void orders_refused(struct orders *o, uint32_t node);
void orders_seen(struct orders *o, struct violations *v, instant at, uint32_t node);

/* Its process ended: what it goes on with it must be asked for anew. */
void orders_ended(struct orders *o, uint32_t node);
/* Its disk went back: it may not know any more. */
void orders_forget(struct orders *o, uint32_t node);

#endif

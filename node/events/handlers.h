/*
 * handlers.h: runs the executables in the hooks folder's event.d for each event. A second
 * instance runs those in timer.d, so that neither kind delays the other.
 *
 * They are children of the daemon and run as its user, because essaim-hand has no network.
 *
 * Invariants
 *   1. One handler runs at a time: events in order, and each event's handlers by name. If the
 *      handlers are behind, QUEUE_CLUSTER overtakes QUEUE_RESOURCES.
 *   2. The event loop never waits for a handler. At the timeout its process group is killed.
 *   3. Events that left their queue before their turn are replaced by one event `missed`.
 *   4. An overflow of QUEUE_RESOURCES drops nothing from QUEUE_CLUSTER.
 */
#ifndef ESSAIM_HANDLERS_H
#define ESSAIM_HANDLERS_H

#include <jansson.h>

#include "node/body.h"

struct handlers;

enum handler_queue {
	QUEUE_CLUSTER,
	QUEUE_RESOURCES, /* operations, machines and volumes, which come in bursts */
	HANDLER_QUEUES
};

struct handlers *handlers_create(struct body *body, bool periodic);
/* Kills a handler that is running. */
void handlers_destroy(struct handlers *handlers);
void handlers_add(struct handlers *handlers, enum handler_queue queue, uint64_t sequence,
                  const json_t *event);
bool handlers_are_busy(const struct handlers *handlers);
/* Whether the last process stopped before its handlers had finished. True only once. */
bool handlers_were_interrupted(const struct handlers *handlers);
/* {file name: outcome} of the handlers whose last run failed. The caller owns it. */
json_t *handlers_failures(const struct handlers *handlers);

#endif

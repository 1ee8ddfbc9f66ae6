/*
 * resource_events.h: the events about operations, virtual machines and volumes.
 *
 *     changed rows, hosts' reports --timer--> compared with what was last announced --> events
 *
 * Invariants
 *   1. The state at `start` is not announced, nor are the first reports of the members then.
 *   2. A host's last report stands until it sends another one or leaves the cluster.
 *   3. The registry is walked only at `start` and after EFFECT_ROWS. Otherwise rows are read
 *      by key.
 */
#ifndef ESSAIM_RESOURCE_EVENTS_H
#define ESSAIM_RESOURCE_EVENTS_H

#include "node/body.h"

struct resource_events *resource_events_create(struct body *body);
void resource_events_destroy(struct resource_events *events);

/* Takes the present state as announced. Until then, the other calls do nothing. */
void resource_events_start(struct resource_events *events);
/* EFFECT_ROW or EFFECT_ROWS */
void resource_events_rows(struct resource_events *events, const struct effect *effect);
/* A member has joined, left or changed. */
void resource_events_members(struct resource_events *events);

#endif

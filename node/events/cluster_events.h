/*
 * cluster_events.h: the events that programs see (docs/scripting.md).
 *
 *     traces, changes, findings --> compared with what was last reported --> history --> handlers
 *                                                                        \--> `event watch`
 *
 * A trace only prompts a look at the member that it names. Events therefore describe changes of
 * state, whichever rule caused them.
 *
 * Invariants
 *   1. The first event is `start`. A program that reads the state then is told of each later
 * change.
 *   2. A gap is reported as the event `missed`.
 */
#ifndef ESSAIM_CLUSTER_EVENTS_H
#define ESSAIM_CLUSTER_EVENTS_H

#include "node/body.h"
#include "node/events/history.h"

struct client;

struct cluster_events *cluster_events_create(struct body *body);
void cluster_events_destroy(struct cluster_events *events);

/* The master or this member (0: none) may have changed. */
void cluster_events_check(struct cluster_events *events, node_id member);
/* CHANGE_EVENT */
void cluster_events_user(struct cluster_events *events, const struct effect *effect);
/* Takes `finding` over. */
void cluster_events_finding(struct cluster_events *events, json_t *finding, bool over);
void cluster_events_check_change(struct cluster_events *events, json_t *check);
/* EFFECT_ROW or EFFECT_ROWS */
void cluster_events_rows(struct cluster_events *events, const struct effect *effect);
/* Publishes an event of resource_events.h. Takes `fields` over. */
void cluster_events_resource(struct cluster_events *events, const char *type, json_t *fields);
/* EFFECT_ROWS */
void cluster_events_missed(struct cluster_events *events);

const struct history *cluster_events_history(const struct cluster_events *events);
struct health_checks *cluster_events_health(const struct cluster_events *events);
struct check_states *cluster_events_check_states(const struct cluster_events *events);
/* handlers_failures of event.d and timer.d together */
json_t *cluster_events_failures(const struct cluster_events *events);
/* Adds the fields that every event has. Takes `fields` over. */
json_t *cluster_event_json(const struct body *body, const char *type, uint64_t sequence,
                           json_t *fields);
/* A copy of the event without what the client may not read. */
json_t *cluster_event_for(const struct client *client, json_t *event);

#endif

/*
 * watch.h: the decisions that `essaim events` shows. It also passes the core's changes on to node/events.
 *
 * Invariants: the ring holds the last EVENTS_KEPT events as they were taken (ids and numbers, not
 * text); a follower that does not read gets an error and is never waited for.
 */
#ifndef ESSAIM_WATCH_H
#define ESSAIM_WATCH_H

#include <jansson.h>

#include "node/body.h"
#include "proto/records/facts.h"

#define EVENTS_KEPT 1000

struct watch;
struct client;

struct watch *watch_create(struct body *body);
void watch_destroy(struct watch *watch);

/* EFFECT_TRACE of a rule whose event flag is set; EFFECT_CHANGED. */
void watch_event(struct watch *watch, instant wall, const struct trace *trace);
/* The doctor found something here, or (over) does not find it any more. */
void watch_finding(struct watch *watch, instant wall, const struct finding *finding, bool over);
void watch_changed(struct watch *watch, const struct effect *effect);
/* EFFECT_ROWS: keys may have changed without an EFFECT_CHANGED. Ends every `kv watch` with an error. */
void watch_missed(struct watch *watch);

void verb_events(struct client *client, const json_t *args);

/* A new finding of the node `where`. */
void watch_remote_finding(struct watch *watch, instant wall, node_id where, const struct finding *finding);

#endif

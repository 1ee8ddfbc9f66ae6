/*
 * split_events.h: reports a split brain as an event on the nodes that are not part of it. The two
 * hosts get their event from their own doctor.
 */
#ifndef ESSAIM_SPLIT_EVENTS_H
#define ESSAIM_SPLIT_EVENTS_H

#include "node/body.h"
#include "proto/records/inventory.h"

struct split_events {
	struct body *body;
	uint32_t count;
	uint64_t reported[DRBD_RESOURCES_MAX]; /* hashes of a resource and its two hosts */
};

/* A round_look; its context is a struct split_events. */
uint32_t split_events_look(void *context);

#endif

/*
 * timeline.h: how the role, the links and the guests of each node changed during a play.
 */
#ifndef ESSAIM_TIMELINE_H
#define ESSAIM_TIMELINE_H

#include <jansson.h>

#include "simulator/play/cast.h"
#include "simulator/world/world.h"

enum node_activity {
	ACTIVITY_STOPPED,
	ACTIVITY_POWERED_OFF,
	ACTIVITY_PAUSED,
	ACTIVITY_DISK_TROUBLE,
	ACTIVITY_NO_MASTER,
	ACTIVITY_MEMBER,
	ACTIVITY_VOTER,
	ACTIVITY_MASTER,
};

struct node_sample {
	instant at;
	uint32_t node;
	enum node_activity activity;
	uint64_t cut_to, cut_from; /* sets of nodes */
	uint32_t running, frozen;  /* sets of guests */
};

struct timeline {
	struct node_sample *changes;
	uint32_t count;
	struct node_sample now[CAST_MAX];
	instant sampled_at;
	instant changed_at; /* of the master, the voters or a guest */
	instant master_since;
	instant guest_since[GUESTS_MAX];
	uint64_t config_version;
};

/* Looks at every node. */
void timeline_sample(struct timeline *t, struct world *w);
/* The same, if time has passed or the event has changed that node. */
void timeline_after_event(struct timeline *t, struct world *w, uint32_t node);
/* For each node three lanes of spans from `from` until now, in milliseconds after `zero`. */
json_t *timeline_json(const struct timeline *t, const struct world *w, instant from, instant zero);

#endif

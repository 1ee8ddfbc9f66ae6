/*
 * move_method.h: finds by dry runs how `node evacuate` and `node restore` can move one machine:
 * live if any host can take it so, and otherwise offline. A paused guest is never shut down.
 */
#ifndef ESSAIM_MOVE_METHOD_H
#define ESSAIM_MOVE_METHOD_H

#include "node/procedures/procedure.h"

struct move_method {
	bool live;
	const char *verb;   /* "migrate", or "start" in a cluster that is too old for that */
	json_t *arguments;  /* the caller owns them */
	char obstacle[512]; /* the first reason against a live migration */
	char text[1024];    /* the method, for the user */
};

/* What is planned for the machines before this one. */
struct move_plan {
	json_t *promised; /* from hosts to memory and space */
	json_t *targets;  /* from machines to hosts */
	bool ignores_groups, met_group;
};

/*
 * `home` is the node that it returns to, or NULL. This machine is added to `plan`. False: no host
 * can take it, and `f` says why.
 */
bool move_method_find(struct procedure *p, const json_t *vm, const char *home,
                      struct move_plan *plan, struct move_method *out, struct failure *f);

#endif

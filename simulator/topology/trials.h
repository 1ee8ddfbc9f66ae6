/*
 * trials.h: runs scenarios on a topology.
 *
 * The cluster is brought up once. Each scenario continues from there in a forked process, so its
 * result is that of the whole play, whatever the order or the number of jobs.
 */
#ifndef ESSAIM_TRIALS_H
#define ESSAIM_TRIALS_H

#include <jansson.h>

#include "simulator/topology/failures.h"

#define TRIAL_JOBS_MAX 256

struct trials {
	const struct scenario *scenarios;
	uint32_t count;
	uint32_t jobs;
	uint32_t timelines;   /* how many of the first rows get one */
	const char *activity; /* for the progress line */
};

/* Returns {"voters": [...], "rows": [...]}, or NULL with the reason. */
json_t *trials_run(const struct topology *t, const struct trials *trials, struct error *error);

#endif

/*
 * pause_guard.h: the hand resumes and thaws a guest whose snapshot helper has died or is late.
 * This needs no daemon, and a new hand finds the marks (common/pause_mark.h) of an earlier one.
 */
#ifndef ESSAIM_PAUSE_GUARD_H
#define ESSAIM_PAUSE_GUARD_H

#include "node/hand/job.h"

/* Start with zeros. */
struct pause_guard {
	struct job job;
	instant due;     /* of the next call; NEVER: there is nothing to watch */
	instant exit_at; /* 0: the hand is not waiting to exit */
};

/* `expected`: a snapshot helper is running. */
void pause_guard_step(struct pause_guard *guard, const struct job_places *places, bool expected,
                      instant now);
/* A guest that is still marked delays the exit, for a limited time. */
bool pause_guard_allows_exit(struct pause_guard *guard, instant now);

#endif

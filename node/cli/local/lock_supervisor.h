/*
 * lock_supervisor.h: the process that runs a lock's command and ends it in time.
 *
 *     essaim lock run --deadlines--> supervisor --signals--> the command and its descendants
 *
 * The supervisor never talks to the daemon while the command runs, so nothing can block it. It has
 * its own process group, so signals to the client's group do not reach it.
 *
 * Invariants
 *   1. They get SIGKILL by the last deadline received, and SIGTERM one grace period before.
 *      When the client closes the channel or dies, the grace period begins at once.
 *   2. lock_supervise returns only when no descendant is left.
 */
#ifndef ESSAIM_LOCK_SUPERVISOR_H
#define ESSAIM_LOCK_SUPERVISOR_H

#include "proto/words.h"

#define SUPERVISOR_STOPPED (-1)

struct supervision {
	char **command;
	int channel; /* packets: receives each new struct deadline; sends the command's pid_t once
	              */
	int signals; /* a signalfd for SIGCHLD, and for the signals to pass on */
	struct deadline deadline;
	duration grace;
};

/* Returns the command's exit code as a shell reports it, or SUPERVISOR_STOPPED. */
int lock_supervise(struct supervision *s);

#endif

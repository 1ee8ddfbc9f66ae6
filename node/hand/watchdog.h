/*
 * watchdog.h: the hand as guard of the machines that this host may run only while a master permits it.
 *
 *     daemon --GUARD{until, machines}--> the watchdog is opened, and petted --GUARDED--> daemon
 *     the permit is over: `essaim-virt halt` switches them off; then the watchdog is stopped
 *
 * When that is done, and what covers which failure: actions/vm/ha/guard.h. The device is opened only when there is such a
 * machine. When the hand itself is told to end it looks whether they are off, as they are when the host shuts down; if
 * not, the watchdog counts on, and the next hand has the rest of the permit to take over (watchdog_state.h).
 */
#ifndef ESSAIM_WATCHDOG_H
#define ESSAIM_WATCHDOG_H

#include "actions/vm/ha/guard.h"
#include "node/hand/job.h"
#include "node/hand/watchdog_state.h"

struct watchdog {
	const char *path; /* NULL: the first there is */
	int fd;           /* -1: closed */
	bool unstoppable; /* petted on, though nothing needs it */
	bool ending, looked;
	struct guard guard;
	struct job job;   /* that switches them off, or looks whether they are */
	struct watchdog_state state;
};

/* Takes over what an earlier process guarded. */
void watchdog_init(struct watchdog *w, const char *path);
/* False: they are not guarded, and why. An empty list needs no guard any more. */
bool watchdog_guard(struct watchdog *w, const struct job_places *places, const struct hand_guard *order, struct error *error);
/* Not the start of one of them while they are not permitted. */
bool watchdog_allows(const struct watchdog *w, const struct hand_run *run, struct error *error);
/* `starting`: a machine is being started, so who is off now may not be for long. */
void watchdog_step(struct watchdog *w, const struct job_places *places, bool starting);
/* For poll, in boot time; NEVER. */
instant watchdog_due(const struct watchdog *w);
/* The hand is to end: false while it still looks. */
bool watchdog_ended(struct watchdog *w);

#endif

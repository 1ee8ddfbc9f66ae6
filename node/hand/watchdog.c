#include "node/hand/watchdog.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "node/hand/spawn.h"
#include "proto/text/text.h"

#define JOB_ID UINT64_MAX /* none of the daemon's */
#define STOPPING "essaim-hand is stopping"
#define LOOK_MS 10000 /* essaimd may be stopped during the last look, so that must end well within a permit */

static instant read_clock(clockid_t clock)
{
	struct timespec at;
	clock_gettime(clock, &at);
	return at.tv_sec * SECOND + at.tv_nsec;
}

/* Read anew each time: between the round's beginning and here something may have taken long. */
static struct now clocks(void)
{
	return (struct now){.boot = read_clock(CLOCK_BOOTTIME), .raw = read_clock(CLOCK_MONOTONIC_RAW)};
}

/* This file exists while the device may have the long timeout of a planned restart. */
static const char *extension_mark(void)
{
	static char path[WATCHDOG_PATH_SIZE + 16];
	snprintf(path, sizeof path, "%s.extended", watchdog_state_path());
	return path;
}

void watchdog_init(struct watchdog *w, const char *path)
{
	*w = (struct watchdog){.path = path, .fd = -1};
	job_free(&w->job);
	if (!watchdog_state_load(watchdog_state_path(), &w->state))
		return;
	struct now now = clocks();
	struct deadline until = deadline_in(&now, PERMIT_LASTS);
	until.boot = w->state.until.boot < until.boot ? w->state.until.boot : until.boot;
	until.raw = w->state.until.raw < until.raw ? w->state.until.raw : until.raw;
	guard_permit(&w->guard, &now, &until);
	w->guard.extended = access(extension_mark(), F_OK) == 0;
	if (w->state.size == 0)
		guard_release(&w->guard);
	fprintf(stderr, "essaim-hand: taking over '%s'; guarded machines: %zu\n", w->state.device, w->state.size / GUARDED_TEXT);
}

/* ---- the device ---- */

static void save(const struct watchdog_state *state)
{
	if (!watchdog_state_save(watchdog_state_path(), state))
		fprintf(stderr, "essaim-hand: cannot write '%s': a restart of essaim-hand may reset this host\n", watchdog_state_path());
}

static bool reopen(struct watchdog *w)
{
	if (w->fd < 0)
		w->fd = watchdog_reopen(w->state.device);
	return w->fd >= 0;
}

static void close_device(struct watchdog *w)
{
	if (w->fd >= 0)
		close(w->fd);
	w->fd = -1;
}

static void pet(struct watchdog *w)
{
	if (!reopen(w))
		return;
	watchdog_pet(w->fd);
	struct now now = clocks();
	if (!guard_keeps_open(&w->guard, &now))
		close_device(w);
}

static bool arm(struct watchdog *w, const struct job_places *places, struct error *error)
{
	struct spawn_order helper = {.row = program_row(PROGRAM_VIRT), .run = &(struct hand_run){.count = 1, .arguments = {"halt"}}};
	char device[WATCHDOG_PATH_SIZE];
	if (w->guard.armed)
		return reopen(w) || error_set(error, 0, "cannot open '%s': %s", w->state.device, strerror(errno)) != 0;
	if (!spawn_find(places, &helper, error))
		return error_set(error, 0, "essaim-virt is needed to stop the machine on this host: apt install essaim-virt") != 0;
	close_device(w); /* an unstoppable one needs its short timeout again */
	w->fd = watchdog_open(w->unstoppable ? w->state.device : w->path, device, error);
	if (w->fd < 0)
		return false;
	memcpy(w->state.device, device, sizeof device);
	w->unstoppable = false;
	mlockall(MCL_CURRENT | MCL_ONFAULT); /* A host that swaps must not delay the petting. */
	return true;
}

static void disarm(struct watchdog *w)
{
	unlink(extension_mark());
	w->unstoppable = reopen(w) ? !watchdog_stop(w->fd) : errno == EBUSY;
	if (w->unstoppable) {
		struct watchdog_state idle = w->state;
		idle.size = 0;
		save(&idle);
		return;
	}
	w->fd = -1;
	watchdog_state_remove(watchdog_state_path());
}

/* ---- what the daemon wants ---- */

static void keep_machines(struct watchdog *w, const struct hand_guard *order)
{
	w->state.size = 0;
	for (uint32_t i = 0; i < order->count; i++) {
		hex_format(order->machines.data + (size_t)i * GUARDED_SIZE, GUARDED_SIZE, w->state.machines + w->state.size);
		w->state.size += GUARDED_TEXT - 1;
		w->state.machines[w->state.size++] = '\n';
	}
}

bool watchdog_guard(struct watchdog *w, const struct job_places *places, const struct hand_guard *order, struct error *error)
{
	struct now now = clocks();
	if (order->count == 0) {
		w->state.size = 0;
		guard_release(&w->guard);
		return true;
	}
	/* Opening the device pets it, possibly with the longest timeout. The permit must cover that. */
	duration allowed = order->watchdog_s != 0 ? order->watchdog_s * SECOND : PERMIT_WATCHDOG;
	if (deadline_due_at(&order->until, &now) - now.boot <= PERMIT_WATCHDOG - allowed)
		return error_set(error, 0, "the HA permit has already expired") != 0;
	if (w->ending && !w->guard.armed)
		return error_set(error, 0, STOPPING) != 0;
	if (!arm(w, places, error))
		return false;
	bool was_extended = w->guard.extended;
	keep_machines(w, order);
	guard_permit(&w->guard, &now, &order->until);
	if (was_extended) /* A device that refuses a shorter timeout keeps the one that it has. */
		watchdog_set_timeout(w->fd, PERMIT_WATCHDOG);
	guard_watchdog(&w->guard, allowed, watchdog_set_timeout(w->fd, allowed));
	if (was_extended)
		unlink(extension_mark());
	pet(w);
	w->state.until = w->guard.pet_until;
	save(&w->state);
	/* During the last look the permit is kept for the next hand, but no machine may be started on it. */
	return !w->ending || error_set(error, 0, STOPPING) != 0;
}

static bool is_one(const struct watchdog *w, const char *uuid)
{
	char plain[GUARDED_TEXT];
	size_t size = 0;
	for (; *uuid != '\0' && size < sizeof plain - 1; uuid++) {
		if (*uuid != '-')
			plain[size++] = (char)tolower((unsigned char)*uuid);
	}
	for (size_t at = 0; at < w->state.size; at += GUARDED_TEXT) {
		if (size == GUARDED_TEXT - 1 && memcmp(w->state.machines + at, plain, size) == 0)
			return true;
	}
	return false;
}

bool watchdog_allows(const struct watchdog *w, const struct hand_run *run, struct error *error)
{
	struct now now = clocks();
	if (run->program != PROGRAM_VIRT || run->count < 2 || strcmp(run->arguments[0], "start") != 0 ||
	    !is_one(w, run->arguments[1]) || (w->guard.armed && !deadline_due(&w->guard.until, &now)))
		return true;
	return error_set(error, 0, "this host has no HA permit from the master to run it") != 0;
}

/* ---- switching them off ---- */

static void start_job(struct watchdog *w, const struct job_places *places, const char *word)
{
	struct now now = clocks();
	struct error error;
	w->job.state = JOB_WAITING;
	w->job.id = JOB_ID;
	w->job.row = program_row(PROGRAM_VIRT);
	w->job.run = (struct hand_run){.job = JOB_ID, .program = PROGRAM_VIRT, .count = 1, .arguments = {word},
	                               .deadline_ms = w->ending ? LOOK_MS : 0,
	                               .input = {(const uint8_t *)w->state.machines, w->state.size}};
	if (job_start(&w->job, places, now.boot, &error))
		return;
	fprintf(stderr, "essaim-hand: cannot run 'essaim-virt %s': %s\n", word, error.text);
	job_free(&w->job);
	guard_halted(&w->guard, &now, false);
	w->looked = w->ending;
}

static void job_ended(struct watchdog *w, bool starting)
{
	struct hand_ended ended;
	struct now now = clocks();
	job_result(&w->job, &ended);
	bool off = ended.outcome == HAND_EXITED && ended.code == VIRT_DONE && !starting;
	job_free(&w->job);
	if (w->ending && off)
		guard_release(&w->guard);
	w->looked = w->ending;
	guard_halted(&w->guard, &now, off);
	if (!off && !w->ending)
		fprintf(stderr, "essaim-hand: not all HA machines could be powered off: without a new permit, the watchdog will reset this host\n");
}

static void step_job(struct watchdog *w, const struct job_places *places, bool starting)
{
	uint8_t piece[HAND_PIECE_MAX];
	uint32_t which;
	size_t size;
	if (w->job.state == JOB_FREE)
		return;
	job_reap(&w->job, places);
	while ((size = job_read(&w->job, piece, &which)) > 0) {
		if (which == 2)
			fwrite(piece, 1, size, stderr);
	}
	if (job_over(&w->job) || job_tick(&w->job, places, clocks().boot))
		job_ended(w, starting);
}

static void halt(struct watchdog *w, const struct job_places *places)
{
	struct now now = clocks();
	if (w->job.state != JOB_FREE) {
		guard_halted(&w->guard, &now, false); /* one from before a permit came back: again in a moment */
		return;
	}
	fprintf(stderr, "essaim-hand: the master's permit has expired: powering off the HA machines\n");
	start_job(w, places, "halt");
}

/* ---- the round ---- */

void watchdog_step(struct watchdog *w, const struct job_places *places, bool starting)
{
	step_job(w, places, starting);
	if (w->ending && !w->looked && w->guard.armed && w->job.state == JOB_FREE)
		start_job(w, places, "off");
	struct now now = clocks();
	switch (guard_next(&w->guard, &now)) {
	case GUARD_REST:
		if (w->unstoppable)
			pet(w);
		return;
	case GUARD_PET:
		pet(w);
		return;
	case GUARD_HALT:
		halt(w, places);
		return;
	case GUARD_DISARM:
		disarm(w);
		return;
	}
}

instant watchdog_due(const struct watchdog *w)
{
	struct now now = clocks();
	instant at = guard_due(&w->guard, &now);
	if (w->unstoppable || w->job.state != JOB_FREE)
		return at < now.boot + SECOND / 5 ? at : now.boot + SECOND / 5;
	return at;
}

/* The next hand gets the rest of the permit to start. The reset comes no later than it would have. */
static void extend(struct watchdog *w)
{
	struct now now = clocks();
	int mark = guard_extension(&w->guard, &now) > 0 ? open(extension_mark(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
	if (mark < 0)
		return;
	close(mark);
	if (!reopen(w))
		return;
	now = clocks();
	duration timeout = guard_extension(&w->guard, &now);
	if (timeout == 0 || watchdog_set_timeout(w->fd, timeout) != timeout) {
		watchdog_set_timeout(w->fd, w->guard.timeout);
		unlink(extension_mark());
	}
	w->guard.extended = true;
	close_device(w);
}

bool watchdog_ended(struct watchdog *w)
{
	w->ending = true;
	bool ended = !w->guard.armed || (w->looked && !w->guard.off);
	if (ended)
		extend(w);
	return ended;
}

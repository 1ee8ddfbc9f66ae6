#include "node/hand/pause_guard.h"

#include <glob.h>
#include <stdio.h>

#include "node/hand/common/pause_mark.h"
#include "proto/text/text.h"

#define JOB_ID (UINT64_MAX - 1) /* neither the daemon's nor the watchdog's */
#define LOOK_EVERY (250 * MILLISECOND)
#define EXIT_PATIENCE (15 * SECOND)
#define RETRY_AFTER (2 * SECOND)

static void start_job(struct pause_guard *guard, const struct job_places *places, instant now)
{
	struct error error;
	guard->job.state = JOB_WAITING;
	guard->job.id = JOB_ID;
	guard->job.row = program_row(PROGRAM_RESUME);
	guard->job.run = (struct hand_run){.job = JOB_ID,
	                                   .program = PROGRAM_RESUME,
	                                   .count = 1,
	                                   .arguments = {"resume"},
	                                   .input = text_bytes("{}")};
	if (job_start(&guard->job, places, now, &error))
		return;
	fprintf(stderr, "essaim-hand: cannot resume a guest after its snapshot: %s\n", error.text);
	job_free(&guard->job);
	guard->due = now + RETRY_AFTER;
}

static void step_job(struct pause_guard *guard, const struct job_places *places, instant now)
{
	uint8_t piece[HAND_PIECE_MAX];
	uint32_t which;
	job_reap(&guard->job, places);
	for (size_t size; (size = job_read(&guard->job, piece, &which)) > 0;)
		fwrite(piece, 1, size, stderr);
	if (!job_over(&guard->job) && !job_tick(&guard->job, places, now))
		return;
	job_free(&guard->job);
	guard->due = now + RETRY_AFTER;
}

void pause_guard_step(struct pause_guard *guard, const struct job_places *places, bool expected,
                      instant now)
{
	glob_t marks;
	if (now < guard->due && !(expected && guard->due == NEVER))
		return;
	guard->due = now + LOOK_EVERY;
	if (guard->job.state != JOB_FREE) {
		step_job(guard, places, now);
	} else if (glob(PAUSE_MARKS "/*", GLOB_NOSORT, NULL, &marks) == 0) {
		bool overdue = false;
		for (size_t i = 0; i < marks.gl_pathc; i++)
			overdue |= pause_mark_state(marks.gl_pathv[i]) >= PAUSE_LATE;
		globfree(&marks);
		if (overdue)
			start_job(guard, places, now);
	} else if (!expected) {
		guard->due = NEVER;
	}
}

bool pause_guard_allows_exit(struct pause_guard *guard, instant now)
{
	if (guard->exit_at == 0)
		guard->exit_at = now + EXIT_PATIENCE;
	return guard->due == NEVER || now >= guard->exit_at;
}

#include "actions/engine/job_times.h"

#include "proto/text/weekdays.h"

#define EPOCH_WEEKDAY 3 /* 1 January 1970 was a Thursday. */

static duration modulo(duration value, duration divisor)
{
	duration rest = value % divisor;
	return rest < 0 ? rest + divisor : rest;
}

static instant interval_after(const struct job_row *job, instant wall)
{
	return wall + (job->every - modulo(wall - job->due_wall, job->every));
}

instant job_time_after(const struct job_row *job, instant wall)
{
	instant next = interval_after(job, wall);
	for (int i = 0; i < 7 && job->days.mask != 0 && job->every <= JOB_DAY; i++) {
		duration in_week =
		    modulo(next + job->days.offset_seconds * SECOND + EPOCH_WEEKDAY * JOB_DAY,
		           7 * JOB_DAY);
		if (job->days.mask >> (in_week / JOB_DAY) & 1)
			break;
		next = interval_after(job, next + JOB_DAY - in_week % JOB_DAY - 1);
	}
	return next;
}

void job_reschedule(struct job_row *job, const struct engine_request *request, instant now_wall)
{
	bool has_begun = job->every > 0 && job->due_wall <= job_time_after(job, now_wall);
	bool had_days = job->days.mask != 0;
	bool has_days = request->days.mask != 0, resumes = job->disabled && request->enable;
	job->disabled = request->disable || (job->disabled && !request->enable);
	if (request->every != 0)
		job->every = request->every;
	else if (has_days && job->every == 0)
		job->every = JOB_DAY;
	if (has_days)
		job->days.mask = request->days.mask == WEEKDAYS_ALL ? 0 : request->days.mask;
	/* In the zone of another caller, the unchanged time could fall on other days. */
	if (job->days.mask == 0)
		job->days.offset_seconds = 0;
	else if (!had_days || request->first_wall != 0)
		job->days.offset_seconds = request->days.offset_seconds;
	if (request->first_wall != 0)
		job->due_wall = request->first_wall;
	if (job->every <= 0)
		return;
	if (job->due_wall == 0)
		job->due_wall = now_wall + job->every;
	if (request->first_wall != 0 ? job->days.mask == 0
	                             : !(has_days || request->every != 0 || resumes))
		return;
	/* A first run that was set for a later date is not brought forward. */
	bool waits = job->due_wall > now_wall && (request->first_wall != 0 || !has_begun);
	job->due_wall = job_time_after(job, waits ? job->due_wall - 1 : now_wall);
}

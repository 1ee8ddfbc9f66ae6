/*
 * job_times.h: when a job is due.
 *
 * The times of a repeating job are whole intervals away from `due_wall`, and lie on its weekdays.
 * These have a fixed offset from UTC, so that every master agrees on them, and daylight saving time
 * neither skips nor repeats a run.
 */
#ifndef ESSAIM_JOB_TIMES_H
#define ESSAIM_JOB_TIMES_H

#include "proto/engine_words.h"

#define JOB_DAY (86400 * SECOND)

/* The first time of a repeating job that is later than `wall`. */
instant job_time_after(const struct job_row *job, instant wall);
/* Applies the schedule of a `job add` or `job set`. */
void job_reschedule(struct job_row *job, const struct engine_request *request, instant now_wall);

#endif

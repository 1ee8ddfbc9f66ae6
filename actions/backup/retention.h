/*
 * retention.h: decides which of a machine's backups `--keep 3,7d,4w,6m,1y` keeps.
 *
 * "7d" keeps the newest backup of each of the last 7 days that have one, so a pause in the backups
 * expires nothing. A bare number keeps that many of the newest. A backup stays if any rule keeps
 * it.
 */
#ifndef ESSAIM_RETENTION_H
#define ESSAIM_RETENTION_H

#include "proto/words.h"

#define RETENTION_FORM                                                                             \
	"--keep takes numbers from 1 to 9999 of backups, days, weeks, months and years, each at "  \
	"most once: 3,7d,4w,6m,1y"

enum { KEEP_LAST, KEEP_DAYS, KEEP_WEEKS, KEEP_MONTHS, KEEP_YEARS, KEEP_RULES };

struct backup_date {
	int year, month, day_of_year; /* The last two count from 0. */
};

struct retention {
	uint32_t left[KEEP_RULES];
	int64_t period[KEEP_RULES]; /* of the backup that each rule has kept last */
};

/* False: it is not RETENTION_FORM. */
bool retention_parse(const char *text, struct retention *out);
/* Call it for each backup, the newest first, with its local date. */
bool retention_keeps(struct retention *retention, struct backup_date date);

#endif

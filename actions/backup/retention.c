#include "actions/backup/retention.h"

#include <string.h>

#include "proto/text/value.h"

#define COUNT_MAX 9999

bool retention_parse(const char *text, struct retention *out)
{
	static const char units[] = "dwmy";
	*out = (struct retention){0};
	for (int rule = 0; rule < KEEP_RULES; rule++)
		out->period[rule] = INT64_MIN;
	do {
		uint64_t count;
		if (!decimal_scan(&text, &count) || count == 0 || count > COUNT_MAX)
			return false;
		const char *unit = memchr(units, *text, sizeof units - 1);
		size_t rule = unit == NULL ? KEEP_LAST : KEEP_DAYS + (size_t)(unit - units);
		text += unit != NULL;
		if (out->left[rule] != 0)
			return false;
		out->left[rule] = (uint32_t)count;
	} while (*text++ == ',');
	return text[-1] == '\0';
}

bool retention_keeps(struct retention *retention, struct backup_date date)
{
	int64_t years = (int64_t)date.year - 1; /* whole years since Monday, 1 January 1 */
	int64_t day = years * 365 + years / 4 - years / 100 + years / 400 + date.day_of_year;
	const int64_t periods[KEEP_RULES] = {retention->left[KEEP_LAST], day, day / 7,
	                                     years * 12 + date.month, years};
	bool kept = false;
	for (int rule = 0; rule < KEEP_RULES; rule++) {
		if (retention->left[rule] == 0 || retention->period[rule] == periods[rule])
			continue;
		retention->left[rule]--;
		retention->period[rule] = periods[rule];
		kept = true;
	}
	return kept;
}

#include "proto/text/weekdays.h"

#include <string.h>

static const char *const names[] = {"monday", "tuesday",  "wednesday", "thursday",
                                    "friday", "saturday", "sunday"};

/* Reads a name and the spaces around it. Returns -1 if there is none. */
static int scan_day(const char **at)
{
	*at += strspn(*at, " ");
	for (int day = 0; day < 7; day++) {
		size_t size = 0;
		while (((*at)[size] | 0x20) == names[day][size])
			size++;
		if (size >= 3) {
			*at += size + strspn(*at + size, " ");
			return day;
		}
	}
	return -1;
}

bool weekdays_parse(const char *text, uint32_t *out_mask)
{
	const char *at = strcmp(text, "all") == 0 ? "mon-sun" : text;
	uint32_t mask = 0;
	for (;; at++) {
		int first = scan_day(&at), last = first;
		if (*at == '-' || strncmp(at, "..", 2) == 0) {
			at += *at == '-' ? 1 : 2;
			last = scan_day(&at);
		}
		if (first < 0 || last < 0)
			return false;
		for (int day = first; day != last; day = (day + 1) % 7)
			mask |= 1U << day;
		mask |= 1U << last;
		if (*at != ',')
			break;
	}
	if (*at == '\0')
		*out_mask = mask;
	return *at == '\0';
}

void weekdays_format(uint32_t mask, char out[WEEKDAYS_TEXT_SIZE])
{
	size_t size = 0;
	for (int day = 0; day < 7; day++) {
		if ((mask >> day & 1) == 0)
			continue;
		if (size > 0)
			out[size++] = ',';
		memcpy(out + size, names[day], 3);
		size += 3;
	}
	out[size] = '\0';
}

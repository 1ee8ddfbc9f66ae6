/*
 * value.h: one reader for each type of value that people type. The configuration file, the command
 * line, cluster settings and plays all use these, so a spelling that works in one works in all.
 *
 * A *_parse function reads the whole text or fails, and accepts every form that essaim prints.
 * A *_canonical function writes an exact form that every release reads. Use it for values that
 * are stored as text or sent to other members.
 */
#ifndef ESSAIM_VALUE_H
#define ESSAIM_VALUE_H

#include "proto/error.h"
#include "proto/words.h"

#define CANONICAL_SIZE 24 /* 20 digits, a unit and the NUL */

/* Reads the digits at *text and moves past them. False, without moving, on none or on overflow. */
bool decimal_scan(const char **text, uint64_t *out);
/* False unless the text consists of digits and the number is at most `max`. */
bool decimal_parse(const char *text, uint64_t max, uint64_t *out);

/*
 * "20G", "20 gb", "11.8 GiB", "512B". The unit is required and is always a power of 1024. A
 * fraction is rounded up to whole MiB (of M, to KiB; of K, to bytes), so that it suits disks and
 * memory. Returns 0 or -EINVAL.
 */
int size_parse(const char *text, uint64_t *out_bytes, struct error *error);
void size_canonical(uint64_t bytes, char out[CANONICAL_SIZE]);

/* "90s", "1.5h", "1h30m", "1 h 30 min", "2 weeks". The unit is required. Returns 0 or -EINVAL. */
int duration_parse(const char *text, duration *out, struct error *error);
void duration_canonical(duration length, char out[CANONICAL_SIZE]);

/* yes, true, on, 1 and no, false, off, 0, in any case. */
bool boolean_parse(const char *text, bool *out);

/*
 * Finds the text among `choices` ("a|b|c"), in any case. Every boolean matches "yes" or "no", and
 * "warn" matches "warning". Returns 0 or -EINVAL.
 */
int choice_parse(const char *choices, const char *text, uint32_t *out_position,
                 struct error *error);
struct bytes choice_at(const char *choices, uint32_t position);

/* Returns the next item of a list separated by commas or blanks and moves past it; false at the
 * end. */
bool list_next(const char **text, struct bytes *out_item);

/* Removes doubled and trailing slashes and inner "." parts in place. ".." stays: it may follow a
 * link. */
void path_normalize(char *path);

struct calendar_time {
	bool has_date, has_zone;
	int year, month, day, hour, minute, second;
	int offset_seconds; /* east of UTC */
};

/*
 * "14:30", "2027-03-01" (midnight), "2027-03-01 14:30:15" or the same with a T, each with an
 * optional zone: Z, UTC, +01:00. Fractions of a second are ignored. Returns 0 or -EINVAL.
 */
int calendar_parse(const char *text, struct calendar_time *out, struct error *error);

#endif

#include "proto/text/value.h"

#include <errno.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>

#define BLANKS " \t\r\n"
#define DIGITS "0123456789"
#define BILLION UINT64_C(1000000000)
#define DAY (SECOND * 24 * 3600)

/* ---- words ---- */

/* Unlike tolower, this does not depend on the locale. */
static int lower_case(char c)
{
	return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

struct bytes choice_at(const char *choices, uint32_t position)
{
	for (; position > 0; position--) {
		choices += strcspn(choices, "|");
		choices += *choices == '|';
	}
	return (struct bytes){(const uint8_t *)choices, strcspn(choices, "|")};
}

/* Returns the position of the word among the choices, or -1. */
static int find_word(const char *choices, const char *word, size_t size)
{
	for (uint32_t position = 0;; position++) {
		struct bytes choice = choice_at(choices, position);
		size_t same = 0;
		if (choice.size == 0)
			return -1;
		if (choice.size != size)
			continue;
		while (same < size && lower_case((char)choice.data[same]) == lower_case(word[same]))
			same++;
		if (same == size)
			return (int)position;
	}
}

static int find_text(const char *choices, const char *text)
{
	return find_word(choices, text, strlen(text));
}

bool boolean_parse(const char *text, bool *out)
{
	bool yes = find_text("yes|true|on|1", text) >= 0;
	if (!yes && find_text("no|false|off|0", text) < 0)
		return false;
	*out = yes;
	return true;
}

int choice_parse(const char *choices, const char *text, uint32_t *out_position, struct error *error)
{
	bool yes;
	int position = find_text(choices, text);
	if (position < 0 && boolean_parse(text, &yes))
		position = find_text(choices, yes ? "yes" : "no");
	if (position < 0 && find_text("warn", text) == 0)
		position = find_text(choices, "warning");
	if (position < 0)
		return error_set(error, -EINVAL, "'%.40s' is not one of %s", text, choices);
	*out_position = (uint32_t)position;
	return 0;
}

/* ---- numbers ---- */

bool decimal_scan(const char **text, uint64_t *out)
{
	const char *at = *text;
	uint64_t value = 0;
	for (; *at >= '0' && *at <= '9'; at++) {
		if (ckd_mul(&value, value, 10) || ckd_add(&value, value, *at - '0'))
			return false;
	}
	if (at == *text)
		return false;
	*text = at;
	*out = value;
	return true;
}

bool decimal_parse(const char *text, uint64_t max, uint64_t *out)
{
	uint64_t value;
	if (!decimal_scan(&text, &value) || *text != '\0' || value > max)
		return false;
	*out = value;
	return true;
}

/* ---- sizes and durations ---- */

/* Tables of units are in descending order and end with the unit of size 1. */
struct unit {
	const char *canonical; /* NULL if older releases do not know the unit */
	const char *spellings;
	uint64_t size;
};

static const struct unit size_units[] = {
    {"P", "p|pb|pi|pib", UINT64_C(1) << 50}, {"T", "t|tb|ti|tib", UINT64_C(1) << 40},
    {"G", "g|gb|gi|gib", UINT64_C(1) << 30}, {"M", "m|mb|mi|mib", UINT64_C(1) << 20},
    {"K", "k|kb|ki|kib", UINT64_C(1) << 10}, {"B", "b|byte|bytes", 1},
};

static const struct unit duration_units[] = {
    {NULL, "w|week|weeks", 7 * DAY},
    {"d", "d|day|days", DAY},
    {"h", "h|hr|hrs|hour|hours", 3600 * SECOND},
    {"m", "m|min|mins|minute|minutes", 60 * SECOND},
    {"s", "s|sec|secs|second|seconds", SECOND},
    {"ms", "ms|msec", MILLISECOND},
    {"us", "us|usec|µs", MICROSECOND},
    {"ns", "ns|nsec", 1},
};

struct quantity {
	uint64_t whole, billionths, unit;
	bool capital_m; /* the unit is written "M" */
};

/* Reads a number, its unit and the blanks around them. Returns NULL, or what is wrong. */
static const char *quantity_scan(const char **text, const struct unit *units, struct quantity *out)
{
	const char *at = *text + strspn(*text, BLANKS);
	*out = (struct quantity){0};
	if (strspn(at + (*at == '.'), DIGITS) == 0)
		return "a number is expected";
	if (*at != '.' && !decimal_scan(&at, &out->whole))
		return "it is too large";
	if (*at == ',')
		return "a comma in a number is ambiguous";
	if (*at == '.') {
		size_t places = strspn(++at, DIGITS);
		if (places > 9 || !decimal_scan(&at, &out->billionths))
			return "the point must be followed by 1 to 9 digits";
		for (; places < 9; places++)
			out->billionths *= 10;
	}
	at += strspn(at, BLANKS);
	size_t size = strcspn(at, DIGITS BLANKS);
	if (size == 0)
		return "it has no unit";
	for (; find_word(units->spellings, at, size) < 0; units++) {
		if (units->size == 1)
			return "the unit is unknown";
	}
	out->unit = units->size;
	out->capital_m = size == 1 && *at == 'M';
	*text = at + size + strspn(at + size, BLANKS);
	return NULL;
}

/* Adds the quantity to *total, rounded up to a multiple of `grain`, which divides its unit. */
static const char *quantity_add(const struct quantity *q, uint64_t grain, uint64_t max,
                                uint64_t *total)
{
	uint64_t whole;
	uint64_t grains = q->unit / grain;
	/* The product is taken in two parts because it may not fit 64 bits. */
	uint64_t fraction = grains / BILLION * q->billionths +
	                    (grains % BILLION * q->billionths + BILLION - 1) / BILLION;
	if (q->unit == 1 && q->billionths != 0)
		return "this unit has no fractions";
	if (ckd_mul(&whole, q->whole, q->unit) || ckd_add(total, *total, whole) ||
	    ckd_add(total, *total, fraction * grain) || *total > max)
		return "it is too large";
	return NULL;
}

static void quantity_canonical(uint64_t value, const struct unit *units, char out[CANONICAL_SIZE])
{
	while (units->size > 1 &&
	       (value == 0 || units->canonical == NULL || value % units->size != 0))
		units++;
	snprintf(out, CANONICAL_SIZE, "%" PRIu64 "%.2s", value / units->size, units->canonical);
}

static uint64_t size_grain(uint64_t unit)
{
	const uint64_t mebibyte = UINT64_C(1) << 20;
	if (unit > mebibyte)
		return mebibyte;
	return unit == mebibyte ? 1024 : 1;
}

int size_parse(const char *text, uint64_t *out_bytes, struct error *error)
{
	struct quantity q;
	uint64_t bytes = 0;
	const char *at = text;
	const char *wrong = quantity_scan(&at, size_units, &q);
	if (wrong == NULL && *at != '\0')
		wrong = "text follows the unit";
	if (wrong == NULL)
		wrong = quantity_add(&q, size_grain(q.unit), UINT64_MAX, &bytes);
	if (wrong != NULL)
		return error_set(error, -EINVAL,
		                 "invalid size '%.40s': %s (examples: 512M, 20G, 1.5T, 4096B)",
		                 text, wrong);
	*out_bytes = bytes;
	return 0;
}

void size_canonical(uint64_t bytes, char out[CANONICAL_SIZE])
{
	quantity_canonical(bytes, size_units, out);
}

static const char *duration_sum(const char *text, uint64_t *total)
{
	uint64_t previous_unit = UINT64_MAX;
	const char *wrong;
	do {
		struct quantity q;
		wrong = quantity_scan(&text, duration_units, &q);
		if (wrong != NULL)
			return wrong;
		if (q.capital_m)
			return "M could mean minutes or months";
		if (q.unit >= previous_unit)
			return "each unit must be smaller than the one before";
		previous_unit = q.unit;
		wrong = quantity_add(&q, 1, INT64_MAX, total);
	} while (wrong == NULL && *text != '\0');
	return wrong;
}

int duration_parse(const char *text, duration *out, struct error *error)
{
	uint64_t total = 0;
	const char *wrong = duration_sum(text, &total);
	if (wrong != NULL)
		return error_set(error, -EINVAL,
		                 "invalid duration '%.40s': %s (examples: 250ms, 90s, 1h30m, 7d)",
		                 text, wrong);
	*out = (duration)total;
	return 0;
}

void duration_canonical(duration length, char out[CANONICAL_SIZE])
{
	quantity_canonical((uint64_t)length, duration_units, out);
}

/* ---- lists and paths ---- */

bool list_next(const char **text, struct bytes *out_item)
{
	const char *start = *text + strspn(*text, "," BLANKS);
	size_t size = strcspn(start, "," BLANKS);
	if (size == 0)
		return false;
	*out_item = (struct bytes){(const uint8_t *)start, size};
	*text = start + size;
	return true;
}

void path_normalize(char *path)
{
	size_t kept = 0;
	for (const char *at = path; *at != '\0'; at++) {
		bool after_slash = kept > 0 && path[kept - 1] == '/';
		bool lone_dot = at[0] == '.' && (at[1] == '/' || at[1] == '\0');
		if (!after_slash || (*at != '/' && !lone_dot))
			path[kept++] = *at;
	}
	if (kept > 1 && path[kept - 1] == '/')
		kept--;
	path[kept] = '\0';
}

/* ---- dates and times ---- */

static bool skip_one_of(const char **text, const char *characters)
{
	bool found = **text != '\0' && strchr(characters, **text) != NULL;
	*text += found;
	return found;
}

static bool field_scan(const char **text, size_t min_digits, size_t max_digits, int *out)
{
	uint64_t value;
	size_t digits = strspn(*text, DIGITS);
	if (digits < min_digits || digits > max_digits || !decimal_scan(text, &value))
		return false;
	*out = (int)value;
	return true;
}

static bool clock_scan(const char **text, struct calendar_time *t)
{
	uint64_t fraction;
	if (!field_scan(text, 1, 2, &t->hour) || !skip_one_of(text, ":") ||
	    !field_scan(text, 1, 2, &t->minute))
		return false;
	if (!skip_one_of(text, ":"))
		return true;
	return field_scan(text, 1, 2, &t->second) &&
	       (!skip_one_of(text, ".,") || decimal_scan(text, &fraction));
}

static bool zone_parse(const char *text, struct calendar_time *t)
{
	int hours;
	int minutes = 0;
	int sign = *text == '-' ? -1 : 1;
	t->has_zone = *text != '\0';
	if (!t->has_zone || find_text("z|utc|gmt", text) >= 0)
		return true;
	if (!skip_one_of(&text, "+-"))
		return false;
	if (field_scan(&text, 4, 4, &hours)) {
		minutes = hours % 100;
		hours /= 100;
	} else if (!field_scan(&text, 2, 2, &hours) ||
	           (skip_one_of(&text, ":") && !field_scan(&text, 2, 2, &minutes))) {
		return false;
	}
	t->offset_seconds = sign * (hours * 3600 + minutes * 60);
	return *text == '\0' && hours < 24 && minutes < 60;
}

static bool calendar_scan(const char *text, struct calendar_time *t)
{
	text += strspn(text, BLANKS);
	t->has_date = field_scan(&text, 4, 4, &t->year);
	if (t->has_date) {
		if (!skip_one_of(&text, "-") || !field_scan(&text, 1, 2, &t->month) ||
		    !skip_one_of(&text, "-") || !field_scan(&text, 1, 2, &t->day))
			return false;
		if (*text == '\0')
			return true;
		if (!skip_one_of(&text, "Tt "))
			return false;
	}
	return clock_scan(&text, t) && zone_parse(text + strspn(text, BLANKS), t);
}

static bool date_exists(const struct calendar_time *t)
{
	static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
	bool leap = t->year % 4 == 0 && (t->year % 100 != 0 || t->year % 400 == 0);
	return t->month >= 1 && t->month <= 12 && t->day >= 1 &&
	       t->day <= days[t->month - 1] + (leap && t->month == 2);
}

int calendar_parse(const char *text, struct calendar_time *out, struct error *error)
{
	struct calendar_time t = {0};
	const char *wrong = NULL;
	if (!calendar_scan(text, &t))
		wrong = "write 14:30, '2027-03-01 14:30' or 2027-03-01T14:30+01:00";
	else if (t.has_date && !date_exists(&t))
		wrong = "there is no such date";
	else if (t.hour > 23 || t.minute > 59 || t.second > 59)
		wrong = "there is no such time of day";
	if (wrong != NULL)
		return error_set(error, -EINVAL, "invalid time '%.40s': %s", text, wrong);
	*out = t;
	return 0;
}

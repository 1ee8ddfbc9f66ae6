/* Every reader of proto/text/value.h takes any text, and a value that it accepts survives a round
 * trip.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/text/value.h"
#include "proto/text/weekdays.h"

static void check_quantities(const char *text)
{
	char canonical[CANONICAL_SIZE];
	uint64_t bytes[2];
	duration lengths[2];
	if (size_parse(text, &bytes[0], NULL) == 0) {
		size_canonical(bytes[0], canonical);
		assert(size_parse(canonical, &bytes[1], NULL) == 0 && bytes[0] == bytes[1]);
	}
	if (duration_parse(text, &lengths[0], NULL) == 0) {
		duration_canonical(lengths[0], canonical);
		assert(duration_parse(canonical, &lengths[1], NULL) == 0 &&
		       lengths[0] == lengths[1]);
	}
	if (decimal_parse(text, UINT64_MAX, &bytes[0]))
		assert(bytes[0] == strtoull(text, NULL, 10));
}

/* timegm moves an impossible date to another day. */
static void check_calendar(const char *text)
{
	struct calendar_time t;
	if (calendar_parse(text, &t, NULL) < 0 || !t.has_date)
		return;
	struct tm tm = {
	    .tm_year = t.year - 1900, .tm_mon = t.month - 1, .tm_mday = t.day, .tm_hour = t.hour};
	timegm(&tm);
	assert(tm.tm_mon == t.month - 1 && tm.tm_mday == t.day);
}

static void check_weekdays(const char *text)
{
	char canonical[WEEKDAYS_TEXT_SIZE];
	uint32_t masks[2];
	if (!weekdays_parse(text, &masks[0]))
		return;
	weekdays_format(masks[0], canonical);
	assert(weekdays_parse(canonical, &masks[1]) && masks[0] == masks[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes item;
	uint32_t position;
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	assert(text != NULL);
	check_quantities(text);
	check_calendar(text);
	check_weekdays(text);
	if (choice_parse("no|yes|warning", text, &position, NULL) == 0)
		assert(position < 3);
	for (const char *at = text; list_next(&at, &item);)
		assert(item.size > 0 && memchr(item.data, ',', item.size) == NULL);
	path_normalize(text);
	assert(strstr(text, "//") == NULL && strstr(text, "/./") == NULL);
	free(text);
	return 0;
}

/* Numbers, sizes, durations, words, lists, paths and times as people type them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "proto/records/setting.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

static void decimals_never_wrap(void **state)
{
	uint64_t value = 0;
	const char *text = "18446744073709551615 bytes";
	assert_true(decimal_scan(&text, &value));
	assert_int_equal(value, UINT64_MAX);
	assert_string_equal(text, " bytes");
	assert_false(decimal_parse("18446744073709551616", UINT64_MAX, &value));
	static const char *const wrong[] = {"", "-1", "+1", " 1", "1x", "11"};
	for (size_t i = 0; i < LENGTH(wrong); i++)
		assert_false(decimal_parse(wrong[i], 10, &value));
}

static void sizes_are_read_or_refused_with_the_cause(void **state)
{
	static const char *const right[][2] = {
	    {"20GB", "20G"},   {"20 G", "20G"}, {"1.5T", "1536G"}, {"0.5G", "512M"},
	    {".5g", "512M"},   {"32m", "32M"},  {"32MiB", "32M"},  {"11.8 GiB", "12084M"},
	    {"1.5K", "1536B"}, {"0G", "0B"}};
	static const char *const wrong[][2] = {
	    {"20", "no unit"},  {"1,5G", "comma"}, {"1 000G", "no unit"},   {"1.5B", "fractions"},
	    {"1G5", "follows"}, {"1X", "unknown"}, {"16384P", "too large"}, {"-1G", "number"}};
	char text[CANONICAL_SIZE];
	struct error error;
	uint64_t bytes = 0;
	for (size_t i = 0; i < LENGTH(right); i++) {
		assert_int_equal(size_parse(right[i][0], &bytes, NULL), 0);
		size_canonical(bytes, text);
		assert_string_equal(text, right[i][1]);
	}
	for (size_t i = 0; i < LENGTH(wrong); i++) {
		assert_int_equal(size_parse(wrong[i][0], &bytes, &error), -EINVAL);
		assert_non_null(strstr(error.text, wrong[i][1]));
	}
}

static void durations_are_read_or_refused_with_the_cause(void **state)
{
	static const char *const right[][2] = {
	    {"1h30m", "90m"}, {"90min", "90m"}, {"1.5h", "90m"},   {"1 h 30 min", "90m"},
	    {"1w", "7d"},     {"2 Days", "2d"}, {"0.1s", "100ms"}, {"1.5w", "252h"}};
	static const char *const wrong[][2] = {{"1h30", "no unit"}, {"1M", "months"},
	                                       {"1m1h", "smaller"}, {"1y", "unknown"},
	                                       {"1.h", "point"},    {"106751d24h", "too large"}};
	char text[CANONICAL_SIZE];
	struct error error;
	duration length = 0;
	for (size_t i = 0; i < LENGTH(right); i++) {
		assert_int_equal(duration_parse(right[i][0], &length, NULL), 0);
		duration_canonical(length, text);
		assert_string_equal(text, right[i][1]);
	}
	for (size_t i = 0; i < LENGTH(wrong); i++) {
		assert_int_equal(duration_parse(wrong[i][0], &length, &error), -EINVAL);
		assert_non_null(strstr(error.text, wrong[i][1]));
	}
}

static void printed_values_read_back(void **state)
{
	char first[SIZE_SAID];
	char again[SIZE_SAID];
	for (uint64_t value = 0; value < INT64_MAX / 2; value += value / 7 + 1) {
		uint64_t bytes = 0;
		duration length = 0;
		assert_int_equal(size_parse(size_say(value, false, first), &bytes, NULL), 0);
		assert_string_equal(size_say(bytes, false, again), first);
		duration_format((duration)value, first);
		assert_int_equal(duration_parse(first, &length, NULL), 0);
		duration_format(length, again);
		assert_string_equal(again, first);
	}
}

/* An older member would ignore a setting that is stored as "1h30m". */
static void settings_are_stored_in_the_spelling_of_older_releases(void **state)
{
	static const char *const right[][2] = {{"1h30m", "90m"}, {"1w", "7d"}, {"60s", "60s"}};
	char text[SETTING_VALUE_MAX + 1];
	for (size_t i = 0; i < LENGTH(right); i++) {
		assert_int_equal(setting_canonical(SETTING_VOTER_PATIENCE, right[i][0], text, NULL),
		                 0);
		assert_string_equal(text, right[i][1]);
	}
	assert_int_equal(setting_check(SETTING_VOTER_PATIENCE, text_bytes("1h30m"), NULL), -EINVAL);
	assert_int_equal(setting_canonical(SETTING_VOTER_PATIENCE, "2w", text, NULL), -EINVAL);
	assert_int_equal(setting_canonical(SETTING_PROFILE, "LAN", text, NULL), 0);
	assert_string_equal(text, "lan");
}

static void choices_take_any_case_and_any_boolean(void **state)
{
	static const char *const right[][2] = {{"true", "yes"},  {"ON", "yes"},
	                                       {"1", "yes"},     {"Off", "no"},
	                                       {"INFO", "info"}, {"warn", "warning"}};
	const char *choices = "no|yes|info|warning";
	uint32_t position = 0;
	for (size_t i = 0; i < LENGTH(right); i++) {
		assert_int_equal(choice_parse(choices, right[i][0], &position, NULL), 0);
		assert_true(bytes_are(choice_at(choices, position), right[i][1]));
	}
	assert_int_equal(choice_parse("restart|no", "yes", &position, NULL), -EINVAL);
	assert_int_equal(choice_parse(choices, "no|yes", &position, NULL), -EINVAL);
	assert_int_equal(choice_parse(choices, "", &position, NULL), -EINVAL);
}

static void lists_take_commas_and_blanks(void **state)
{
	static const char *const items[] = {"a", "bb", "c", "d"};
	const char *text = " a, bb c,d,";
	struct bytes item = {0};
	for (size_t i = 0; i < LENGTH(items); i++)
		assert_true(list_next(&text, &item) && bytes_are(item, items[i]));
	assert_false(list_next(&text, &item));
}

static void paths_keep_their_meaning(void **state)
{
	static const char *const right[][2] = {{"/srv/vms/", "/srv/vms"},
	                                       {"//a/./b/.", "/a/b"},
	                                       {"/", "/"},
	                                       {"./a", "./a"},
	                                       {"/a/../.b/..", "/a/../.b/.."},
	                                       {"", ""}};
	char path[32];
	for (size_t i = 0; i < LENGTH(right); i++) {
		snprintf(path, sizeof path, "%s", right[i][0]);
		path_normalize(path);
		assert_string_equal(path, right[i][1]);
	}
}

static void impossible_times_are_refused(void **state)
{
	static const char *const wrong[] = {
	    "2027-02-30T10:00", "2100-02-29", "2027-13-01", "24:00",       "10:60",
	    "01/02/2027",       "10:00 pm",   "10:00+1",    "2027-03-01T", ""};
	struct calendar_time t = {0};
	for (size_t i = 0; i < LENGTH(wrong); i++)
		assert_int_equal(calendar_parse(wrong[i], &t, NULL), -EINVAL);
	assert_int_equal(calendar_parse("2028-02-29 14:30", &t, NULL), 0);
	assert_true(t.has_date && !t.has_zone && t.day == 29 && t.hour == 14 && t.minute == 30);
	assert_int_equal(calendar_parse("2027-03-01T14:30:15.250-0330", &t, NULL), 0);
	assert_true(t.has_zone && t.second == 15 && t.offset_seconds == -12600);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(decimals_never_wrap),
	    cmocka_unit_test(sizes_are_read_or_refused_with_the_cause),
	    cmocka_unit_test(durations_are_read_or_refused_with_the_cause),
	    cmocka_unit_test(printed_values_read_back),
	    cmocka_unit_test(settings_are_stored_in_the_spelling_of_older_releases),
	    cmocka_unit_test(choices_take_any_case_and_any_boolean),
	    cmocka_unit_test(lists_take_commas_and_blanks),
	    cmocka_unit_test(paths_keep_their_meaning),
	    cmocka_unit_test(impossible_times_are_refused),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

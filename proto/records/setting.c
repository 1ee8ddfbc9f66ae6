#include "proto/records/setting.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/text/text.h"

#define HOUR (3600 * SECOND)

/* A legal value is one of `words`, each of which means its number, or a duration within bounds. */
struct word {
	const char *text;
	int64_t value;
};

struct row {
	struct setting_info info;
	const struct word *words; /* NULL: none */
	duration least, most;     /* 0: no duration is legal */
};

static const struct word voters_words[] = {{"auto", 0}, {"3", 3}, {"5", 5}, {"7", 7}, {NULL, 0}};
static const struct word off_words[] = {{"off", 0}, {NULL, 0}};
static const struct word switch_words[] = {{"off", 0}, {"on", 1}, {NULL, 0}};
static const struct word required_words[] = {{"optional", 0}, {"required", 1}, {NULL, 0}};
static const struct word profile_words[] = {
	{"default", PROFILE_DEFAULT}, {"lan", PROFILE_LAN}, {NULL, 0}};

static const struct row rows[SETTINGS] = {
	[SETTING_VOTERS] = {{"voters", "auto", "auto, 3, 5 or 7",
		"how many members vote: auto chooses 1, 2, 3 or 5 by the size of the cluster"}, voters_words, 0, 0},
	[SETTING_VOTER_PATIENCE] = {{"voter-patience", "5m", "a duration from 1s to 7d",
		"how long a voter may be unreachable before another member replaces it"},
		NULL, SECOND, 7 * 24 * HOUR},
	[SETTING_PROFILE] = {{"profile", "", "default or lan",
		"lease timing: default tolerates pauses of 1.25 s, lan fails over in well under 1 s"},
		profile_words, 0, 0},
	[SETTING_CLOCK_INFO] = {{"clock-info", "250ms", "a duration from 1ms to 1h",
		"clock offset above which the doctor reports a note"}, NULL, MILLISECOND, HOUR},
	[SETTING_CLOCK_WARNING] = {{"clock-warning", "2s", "a duration from 1ms to 1h",
		"clock offset above which the doctor reports a warning"}, NULL, MILLISECOND, HOUR},
	[SETTING_CLOCK_ERROR] = {{"clock-error", "5s", "a duration from 1ms to 1h",
		"clock offset above which the doctor reports an error"}, NULL, MILLISECOND, HOUR},
	[SETTING_KEEP_SOURCES] = {{"keep-sources", "7d", "a duration from 1s to 3650d",
		"how long the old disks of a migration are kept"}, NULL, SECOND, 3650 * 24 * HOUR},
	[SETTING_HA_PERMIT] = {{"ha-permit", "30s", "whole seconds from 10s to 30s",
		"how long a host runs its HA machines without hearing from a master"},
		NULL, 10 * SECOND, PERMIT_LASTS},
	[SETTING_HA_WATCHDOG] = {{"ha-watchdog", "10s", "whole seconds from 4s to 10s",
		"how long the host then has to stop them before it is reset; at most half of ha-permit applies"},
		NULL, 4 * SECOND, PERMIT_WATCHDOG},
	[SETTING_FORGET_AFTER] = {{"forget-after", "off", "off, or a duration from 10s to 3650d",
		"how long a member without a vote, machines or volumes may be unreachable before it is dropped"},
		off_words, 10 * SECOND, 3650 * 24 * HOUR},
	[SETTING_ADMIN_TOTP] = {{"admin-totp", "optional", "optional or required",
		"if required, a user with the role admin may only read until they have set up TOTP"},
		required_words, 0, 0},
	[SETTING_HA_MAINTENANCE] = {{"ha-maintenance", "off", "on or off",
		"if on, no guest fails over, and HA guests keep running without a master"},
		switch_words, 0, 0},
};

const struct setting_info *setting_info(enum setting setting)
{
	assert(setting >= 0 && setting < SETTINGS);
	return &rows[setting].info;
}

static bool same(struct bytes text, const char *word)
{
	return text.size == strlen(word) && memcmp(text.data, word, text.size) == 0;
}

static void list_names(char *out, size_t capacity)
{
	size_t used = 0;
	for (int i = 0; i < SETTINGS; i++)
		used += (size_t)snprintf(out + used, capacity - used, "%s%s", i > 0 ? ", " : "",
		                         rows[i].info.name);
	assert(used < capacity);
}

int setting_find(struct bytes name, enum setting *out, struct error *error)
{
	char names[SETTINGS * (SETTING_NAME_MAX + 2)];
	for (int i = 0; i < SETTINGS; i++) {
		if (!same(name, rows[i].info.name))
			continue;
		*out = (enum setting)i;
		return 0;
	}
	list_names(names, sizeof names);
	return error_set(error, -ENOENT, "there is no setting '%.*s': the settings are %s",
	                 (int)(name.size < SETTING_NAME_MAX ? name.size : SETTING_NAME_MAX),
	                 (const char *)name.data, names);
}

static bool parse_word(const struct word *words, struct bytes value, int64_t *out)
{
	for (; words->text != NULL; words++) {
		if (!same(value, words->text))
			continue;
		*out = words->value;
		return true;
	}
	return false;
}

/* Every release reads a whole number with one of these units, so only that form is stored. */
static bool is_stored_duration(const char *text)
{
	static const char *const units[] = {"ns", "us", "ms", "s", "m", "h", "d"};
	for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
		if (strcmp(text + strspn(text, "0123456789"), units[i]) == 0)
			return true;
	}
	return false;
}

static bool parse_duration(const struct row *row, struct bytes value, int64_t *out)
{
	char text[SETTING_VALUE_MAX + 1] = {0};
	if (value.size == 0 || value.size > SETTING_VALUE_MAX)
		return false;
	memcpy(text, value.data, value.size);
	return strlen(text) == value.size && is_stored_duration(text) && duration_parse(text, out, NULL) == 0 &&
	       *out >= row->least && *out <= row->most;
}

static bool parse(enum setting setting, struct bytes value, int64_t *out)
{
	const struct row *row = &rows[setting];
	if (row->words != NULL && parse_word(row->words, value, out))
		return true;
	return row->most != 0 && parse_duration(row, value, out) && (!setting_is_ha_time(setting) || *out % SECOND == 0);
}

int setting_check(enum setting setting, struct bytes value, struct error *error)
{
	int64_t number;
	if (parse(setting, value, &number))
		return 0;
	return error_set(error, -EINVAL, "'%.*s' is not a valid value for '%s': expected %s",
	                 (int)(value.size < SETTING_VALUE_MAX ? value.size : SETTING_VALUE_MAX),
	                 (const char *)value.data, rows[setting].info.name,
	                 rows[setting].info.legal);
}

int setting_canonical(enum setting setting, const char *text, char out[SETTING_VALUE_MAX + 1],
                      struct error *error)
{
	const struct word *words = rows[setting].words;
	const char *stored = text;
	char canonical[CANONICAL_SIZE];
	duration length;
	if (rows[setting].most != 0 && !is_stored_duration(text) && duration_parse(text, &length, NULL) == 0) {
		duration_canonical(length, canonical);
		stored = canonical;
	}
	struct error why;
	if (words == NULL && duration_parse(text, &length, &why) < 0)
		return error_set(error, -EINVAL, "%.200s; '%s' is %s", why.text, rows[setting].info.name,
		                 rows[setting].info.legal);
	for (; words != NULL && words->text != NULL; words++) {
		if (strcasecmp(text, words->text) == 0)
			stored = words->text;
	}
	int status = setting_check(setting, text_bytes(stored), error);
	if (status == 0)
		snprintf(out, SETTING_VALUE_MAX + 1, "%s", stored);
	return status;
}

int64_t setting_value(enum setting setting, struct bytes value)
{
	int64_t number = 0;
	bool legal = parse(setting, value, &number);
	assert(legal);
	return number;
}

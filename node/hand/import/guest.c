/*
 * guest.c: the settings of a configuration, and the guest that is made from them.
 */
#include "node/hand/import/guest.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/text/value.h"

void reader_begin(struct reader *r)
{
	*r = (struct reader){.settings = json_object(), .kept = json_array()};
	r->guest =
	    json_pack("{s:s, s:s, s:n, s:i, s:i, s:s, s:[], s:[], s:[], s:[], s:[], s:[], s:[]}",
	              "kind", "machine", "format", "", "name", "memory_mib", 0, "vcpus", 1,
	              "firmware", "bios", "disks", "cd_drives", "firmware_state", "network_cards",
	              "boot_order", "changes", "unused");
	json_object_update_new(r->guest,
	                       json_pack("{s:[], s:[], s:[], s:[]}", "losses", "data_left_out",
	                                 "not_in_backups", "host_devices"));
}

json_t *reader_end(struct reader *r)
{
	for (void *at = json_object_iter(r->settings); at != NULL;
	     at = json_object_iter_next(r->settings, at))
		guest_unused(r->guest, "%s", json_object_iter_key(at));
	const json_t *unused = json_member(r->guest, "unused");
	for (size_t i = 0; i < json_array_size(unused); i++) {
		const char *key = json_string_value(json_array_get(unused, i));
		guest_weigh_unused(r->guest, key, json_text(r->settings, key));
	}
	json_decref(r->settings);
	json_decref(r->kept);
	if (r->problem[0] == '\0')
		return r->guest;
	json_decref(r->guest);
	return NULL;
}

void reader_refuse(struct reader *r, const char *format, ...)
{
	va_list list;
	va_start(list, format);
	if (r->problem[0] == '\0')
		vsnprintf(r->problem, sizeof r->problem, format, list);
	va_end(list);
}

char *reader_copy(struct reader *r, const char *text, size_t size)
{
	json_t *copy = json_stringn_nocheck(text, size);
	union {
		const char *given;
		char *writable; /* Nothing else refers to this string. */
	} value = {json_string_value(copy)};
	json_array_append_new(r->kept, copy);
	return value.writable;
}

/* ---- settings ---- */

void setting_add(struct reader *r, const char *key, const char *value)
{
	char *lower = reader_copy(r, key, strlen(key));
	for (char *at = lower; *at != '\0'; at++)
		*at = (char)tolower((unsigned char)*at);
	const json_t *earlier = json_object_get(r->settings, lower);
	bool adds = earlier != NULL && begins_with(lower, "lxc.");
	r->lxc_lines += adds;
	if (earlier != NULL && !adds && strcmp(json_string_value(earlier), value) != 0)
		guest_change(r->guest, "%s is given more than once, and the last value counts",
		             lower);
	if (json_object_size(r->settings) + r->lxc_lines >= SETTINGS_MAX)
		reader_refuse(r, "it has more than %d settings", SETTINGS_MAX);
	else if (adds)
		json_object_set_new(r->settings, lower,
		                    json_sprintf("%s\n%s", json_string_value(earlier), value));
	else
		put_text(r->settings, lower, value);
}

const char *setting_take(struct reader *r, const char *format, ...)
{
	char key[KEY_SIZE];
	va_list list;
	va_start(list, format);
	vsnprintf(key, sizeof key, format, list);
	va_end(list);
	json_t *value = json_object_get(r->settings, key);
	json_array_append(r->kept, value);
	json_object_del(r->settings, key);
	return json_string_value(value);
}

uint64_t setting_number(struct reader *r, const char *key, uint64_t fallback, uint64_t max)
{
	const char *text = setting_take(r, "%s", key);
	uint64_t number = fallback;
	if (text == NULL || (decimal_parse(text, max, &number) && number > 0))
		return number;
	reader_refuse(r, "%s is '%.40s', and must be a whole number from 1 to %llu", key, text,
	              (unsigned long long)max);
	return fallback;
}

bool setting_flag(struct reader *r, const char *key, bool fallback)
{
	const char *text = setting_take(r, "%s", key);
	bool flag = fallback;
	if (text != NULL && !boolean_parse(text, &flag))
		reader_refuse(r, "%s is '%.40s', and must be 1, 0, yes, no, true or false", key,
		              text);
	return flag;
}

static char *trim(char *text)
{
	text += strspn(text, " \t");
	size_t size = strlen(text);
	while (size > 0 && (text[size - 1] == ' ' || text[size - 1] == '\t'))
		text[--size] = '\0';
	return text;
}

bool setting_split(struct reader *r, const char *key, const char *first)
{
	char name[2 * KEY_SIZE];
	const char *value = setting_take(r, "%s", key);
	char *rest = value == NULL ? NULL : reader_copy(r, value, strlen(value));
	for (char *part; (part = strsep(&rest, ",")) != NULL;) {
		char *equals = strchr(part, '=');
		if (equals != NULL)
			*equals = '\0';
		part = trim(part);
		snprintf(name, sizeof name, "%s.%s", key, equals != NULL ? part : first);
		if (part[0] != '\0' && equals == NULL && json_member(r->settings, name) != NULL)
			reader_refuse(r, "%s has '%.40s' after a comma, where OPTION=VALUE belongs",
			              key, part);
		else if (part[0] != '\0')
			setting_add(r, name, equals != NULL ? trim(equals + 1) : part);
	}
	return value != NULL;
}

/* ---- the guest ---- */

void put_text(json_t *object, const char *key, const char *text)
{
	if (text != NULL)
		json_object_set_new(object, key, json_string(text));
}

void put_number(json_t *object, const char *key, uint64_t number)
{
	json_object_set_new(object, key, json_integer((json_int_t)number));
}

void put_flag(json_t *object, const char *key, bool flag)
{
	json_object_set_new(object, key, json_boolean(flag));
}

void guest_change(json_t *guest, const char *format, ...)
{
	va_list list;
	va_start(list, format);
	json_array_append_new(json_member(guest, "changes"), json_vsprintf(format, list));
	va_end(list);
}

void guest_unused(json_t *guest, const char *format, ...)
{
	va_list list;
	va_start(list, format);
	json_array_append_new(json_member(guest, "unused"), json_vsprintf(format, list));
	va_end(list);
}

json_t *guest_add(json_t *guest, const char *list, const char *device)
{
	json_t *item = json_object();
	put_text(item, "device", device);
	json_array_append_new(json_member(guest, list), item);
	return item;
}

bool is_container(const json_t *guest)
{
	return same_word(json_text(guest, "kind"), "container");
}

/* Writes the hexadecimal digits of `text` into the places of x in `pattern`. */
static bool fill_digits(char *pattern, const char *text)
{
	static const char separators[] = " -:{}";
	for (char *at = pattern; (at = strchr(at, 'x')) != NULL; text++) {
		text += strspn(text, separators);
		if (!isxdigit((unsigned char)*text))
			return false;
		*at = (char)tolower((unsigned char)*text);
	}
	return text[strspn(text, separators)] == '\0';
}

void guest_put_uuid(struct reader *r, const char *field, const char *text)
{
	char uuid[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
	if (text == NULL || text[0] == '\0')
		return;
	if (fill_digits(uuid, text))
		put_text(r->guest, field, uuid);
	else
		reader_refuse(r, "'%.60s' is not a UUID", text);
}

void guest_put_number(struct reader *r, const char *file)
{
	const char *digits = base_name(file);
	uint64_t number;
	if (begins_with(digits, "vzdump-"))
		digits += strcspn(digits, "0123456789");
	if (decimal_scan(&digits, &number) && number <= INT32_MAX &&
	    (*digits == '.' || *digits == '-'))
		put_number(r->guest, "id", number);
}

void card_put_mac(struct reader *r, json_t *card, const char *text)
{
	char mac[] = "xx:xx:xx:xx:xx:xx";
	if (text == NULL || text[0] == '\0')
		guest_change(r->guest, "%s gets a new MAC address, because the file has none",
		             json_text(card, "device"));
	else if (fill_digits(mac, text))
		put_text(card, "mac", mac);
	else
		reader_refuse(r, "%s: '%.40s' is not a MAC address", json_text(card, "device"),
		              text);
}

/* ---- text ---- */

bool same_word(const char *a, const char *b)
{
	return a != NULL && b != NULL && strcasecmp(a, b) == 0;
}

bool begins_with(const char *text, const char *prefix)
{
	return text != NULL && strncasecmp(text, prefix, strlen(prefix)) == 0;
}

bool ends_with(const char *text, const char *suffix)
{
	return strlen(text) >= strlen(suffix) &&
	       same_word(text + strlen(text) - strlen(suffix), suffix);
}

const char *translate(const char *const *pairs, const char *word)
{
	while (pairs[0] != NULL && !same_word(pairs[0], word))
		pairs += 2;
	return pairs[0] == NULL ? NULL : pairs[1];
}

const char *base_name(const char *path)
{
	for (const char *at; (at = strpbrk(path, "/\\")) != NULL;)
		path = at + 1;
	return path;
}

char *next_line(char **text)
{
	char *line = *text;
	if (line == NULL || line[0] == '\0')
		return NULL;
	char *end = line + strcspn(line, "\r\n");
	*text = end + (end[0] != '\0') + (end[0] == '\r' && end[1] == '\n');
	*end = '\0';
	return trim(line);
}

#include "actions/storage/dir_probe.h"

#include <stdio.h>
#include <string.h>

#include "actions/programs.h"
#include "actions/storage/drivers/driver.h"

bool dir_probe_call(const struct storage_row *row, struct command_line *out)
{
	memset(out, 0, sizeof *out);
	if (storage_driver(row)->probe == NULL)
		return false;
	storage_driver(row)->probe(row, out);
	return !out->overflow;
}

void dir_probe_begin(const struct storage_row *row, struct dir_seen *out)
{
	*out = (struct dir_seen){.state = INVENTORY_UNKNOWN};
	memcpy(out->storage, row->name, sizeof out->storage);
	storage_driver(row)->probe_subject(row, out);
}

/* ---- one value ---- */

static void take_text(const char *in, size_t size, char *out, size_t room)
{
	size_t at = 0;
	for (; at < size && at < room - 1; at++)
		out[at] = in[at] > ' ' && in[at] < 127 ? in[at] : '?';
	memset(out + at, 0, room - at);
}

static uint64_t number(const char *in, size_t size)
{
	uint64_t value = 0;
	for (size_t i = 0; i < size && in[i] >= '0' && in[i] <= '9'; i++)
		value = value > (UINT64_MAX - 9) / 10 ? UINT64_MAX / 10 : value * 10 + (uint64_t)(in[i] - '0');
	return value;
}

static bool is(const char *in, size_t size, const char *word)
{
	return strlen(word) == size && memcmp(in, word, size) == 0;
}

static void round_free(struct dir_seen *d)
{
	uint64_t step = d->size / 100;
	if (step > 0)
		d->free -= d->free % step;
}

/* ---- lines "KEY VALUE" ---- */

static bool take_line(const char *line, size_t size, struct dir_seen *d)
{
	const char *blank = memchr(line, ' ', size);
	if (blank == NULL)
		return false;
	size_t key = (size_t)(blank - line), length = size - key - 1;
	const char *value = blank + 1;
	if (is(line, key, "mounted"))
		d->mounted = is(value, length, "yes");
	else if (is(line, key, "writable"))
		d->writable = is(value, length, "yes");
	else if (is(line, key, "source"))
		take_text(value, length, d->source, sizeof d->source);
	else if (is(line, key, "size"))
		d->size = number(value, length);
	else if (is(line, key, "free"))
		d->free = number(value, length);
	else if (is(line, key, "marker"))
		take_text(value, length, d->marker, sizeof d->marker);
	else if (is(line, key, "health"))
		take_text(value, length, d->health, sizeof d->health);
	else if (is(line, key, "listed"))
		d->listed = is(value, length, "yes");
	else
		return false;
	return true;
}

bool dir_probe_names(const char *text, const char *volume)
{
	static const char key[] = "\nvolume ";
	size_t size = strlen(volume);
	for (const char *at = text; (at = strstr(at, key)) != NULL;) {
		at += sizeof key - 1;
		if (strncmp(at, volume, size) == 0 && at[size] == '\n')
			return true;
	}
	return false;
}

static bool parse_folder(const char *text, struct dir_seen *d)
{
	bool any = false;
	while (*text != '\0') {
		size_t size = strcspn(text, "\n");
		any |= take_line(text, size, d);
		text += size + (text[size] == '\n');
	}
	return any;
}

bool dir_probe_parse(const char *text, struct dir_seen *d)
{
	if (!parse_folder(text, d))
		return false;
	d->state = INVENTORY_SEEN;
	d->since_wall = 0;
	round_free(d);
	return true;
}

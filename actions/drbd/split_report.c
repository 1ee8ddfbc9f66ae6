/*
 * split_report.c: the report as lines of words. Numbers are decimal.
 *
 *     device MINOR BACKING DISK PRIMARY CONNECTED CHANGED EXACT
 *     generation CURRENT BITMAP OLDER OLDEST
 *     group NAME PARTITION BY_VOLUME
 *     history HASH
 *     part NAME IDENTITY SIZE CHANGE CHANGED
 *     end
 */
#include "actions/drbd/split_report.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "proto/text/text.h"

struct writer {
	char *text;
	size_t size, used;
};

__attribute__((format(printf, 2, 3))) static void put(struct writer *w, const char *format, ...)
{
	va_list list;
	if (w->used >= w->size)
		return;
	va_start(list, format);
	w->used += (size_t)vsnprintf(w->text + w->used, w->size - w->used, format, list);
	va_end(list);
}

bool split_report_write(const struct split_report *report, char *out, size_t size)
{
	typedef unsigned long long number;
	const struct drbd_generation *g = &report->generation;
	struct writer w = {.size = size};
	w.text = out;
	put(&w, "device %u %s %s %d %d %llu %d\n", report->minor, report->backing, report->disk,
	    report->primary, report->connected, (number)report->changed_bytes, report->exact);
	put(&w, "generation %llu %llu %llu %llu\n", (number)g->current, (number)g->bitmap,
	    (number)g->older[0], (number)g->older[1]);
	if (report->group[0] != '\0')
		put(&w, "group %s %u %d\n", report->group, report->partition, report->by_volume);
	for (uint32_t i = 0; i < report->history_count; i++)
		put(&w, "history %llu\n", (number)report->history[i]);
	for (uint32_t i = 0; i < report->part_count; i++) {
		const struct split_part *part = &report->parts[i];
		put(&w, "part %s %llu %llu %d %llu\n", part->name, (number)part->identity,
		    (number)part->size, (int)part->change, (number)part->changed_bytes);
	}
	put(&w, "end\n");
	return w.used < size;
}

bool split_report_write_line(const struct split_report *report, char *out, size_t size)
{
	bool fits = split_report_write(report, out, size);
	for (char *at = out; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	return fits;
}

struct reader {
	struct bytes rest;
	bool failed;
};

static void take_word(struct reader *r, char *out, size_t size)
{
	size_t length = 0;
	while (length < r->rest.size && r->rest.data[length] > ' ' && r->rest.data[length] <= '~')
		length++;
	out[0] = '\0';
	r->failed |= length == 0 || length >= size || length == r->rest.size;
	if (r->failed)
		return;
	memcpy(out, r->rest.data, length);
	out[length] = '\0';
	r->rest = (struct bytes){r->rest.data + length + 1, r->rest.size - length - 1};
}

static uint64_t take_number(struct reader *r, uint64_t max)
{
	char word[CANONICAL_SIZE];
	uint64_t value = 0;
	take_word(r, word, sizeof word);
	r->failed |= !decimal_parse(word, max, &value);
	return r->failed ? 0 : value;
}

static void take_device(struct reader *r, struct split_report *out)
{
	out->minor = (uint32_t)take_number(r, UINT32_MAX);
	take_word(r, out->backing, sizeof out->backing);
	take_word(r, out->disk, sizeof out->disk);
	out->primary = take_number(r, 1);
	out->connected = take_number(r, 1);
	out->changed_bytes = take_number(r, INT64_MAX);
	out->exact = take_number(r, 1);
}

static void take_generation(struct reader *r, struct drbd_generation *out)
{
	out->known = true;
	out->current = take_number(r, UINT64_MAX);
	out->bitmap = take_number(r, UINT64_MAX);
	out->older[0] = take_number(r, UINT64_MAX);
	out->older[1] = take_number(r, UINT64_MAX);
}

static void take_group(struct reader *r, struct split_report *out)
{
	take_word(r, out->group, sizeof out->group);
	out->partition = (uint32_t)take_number(r, UINT32_MAX);
	out->by_volume = take_number(r, 1);
}

static void take_part(struct reader *r, struct split_part *out)
{
	take_word(r, out->name, sizeof out->name);
	out->identity = take_number(r, UINT64_MAX);
	out->size = take_number(r, INT64_MAX);
	out->change = (enum split_change)take_number(r, SPLIT_CHANGED);
	out->changed_bytes = take_number(r, INT64_MAX);
}

bool split_report_read(struct bytes text, struct split_report *out)
{
	struct reader r = {text, false};
	char kind[16];
	memset(out, 0, sizeof *out);
	for (;;) {
		take_word(&r, kind, sizeof kind);
		if (strcmp(kind, "device") == 0)
			take_device(&r, out);
		else if (strcmp(kind, "generation") == 0)
			take_generation(&r, &out->generation);
		else if (strcmp(kind, "group") == 0)
			take_group(&r, out);
		else if (strcmp(kind, "history") == 0 && out->history_count < SPLIT_HISTORY_MAX)
			out->history[out->history_count++] = take_number(&r, UINT64_MAX);
		else if (strcmp(kind, "part") == 0 && out->part_count < SPLIT_PARTS_MAX)
			take_part(&r, &out->parts[out->part_count++]);
		else
			return strcmp(kind, "end") == 0 && out->disk[0] != '\0' &&
			       out->generation.known;
	}
}

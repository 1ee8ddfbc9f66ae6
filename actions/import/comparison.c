#include "actions/import/comparison.h"

#include <string.h>

#include "actions/engine/verb.h"
#include "proto/text/value.h"

#define OPENING "[compared="
#define TOTAL " differences="
#define LIST " list="
#define SEPARATORS " ,()[]"
#define APPEND(out, size, ...) say((out) + strlen(out), (size) - strlen(out), __VA_ARGS__)

/* ---- writing ---- */

const char *comparison_escape(char byte, char out[COMPARISON_BYTE_SIZE])
{
	bool plain = byte > ' ' && byte <= '~' && strchr(SEPARATORS "%", byte) == NULL;
	say(out, COMPARISON_BYTE_SIZE, plain ? "%c" : "%%%02X", (unsigned char)byte);
	return out;
}

void comparison_count(struct comparison_row *row, const char *path)
{
	char escaped[COMPARISON_BYTE_SIZE];
	if (row->count++ >= COMPARISON_PATHS)
		return;
	char *out = row->first[row->count - 1];
	for (; *path != '\0' && strlen(out) + sizeof "%FF..." <= COMPARISON_PATH_SIZE; path++)
		APPEND(out, COMPARISON_PATH_SIZE, "%s", comparison_escape(*path, escaped));
	APPEND(out, COMPARISON_PATH_SIZE, "%s", *path != '\0' ? "..." : "");
}

/* False: it does not fit. */
static bool write_shown(uint64_t compared, const struct comparison_row *rows, size_t count,
                        const char *list, char out[COMPARISON_SIZE])
{
	unsigned long long total = 0;
	for (size_t i = 0; i < count; i++)
		total += rows[i].count;
	say(out, COMPARISON_SIZE, OPENING "%llu" TOTAL "%llu", (unsigned long long)compared, total);
	for (const struct comparison_row *row = rows; row < rows + count; row++) {
		if (row->count > 0)
			APPEND(out, COMPARISON_SIZE, " %s=%llu", row->kind,
			       (unsigned long long)row->count);
		for (unsigned i = 0; i < row->shown; i++)
			APPEND(out, COMPARISON_SIZE, "%s%s%s", i == 0 ? "(" : ",", row->first[i],
			       i + 1 == row->shown ? ")" : "");
	}
	APPEND(out, COMPARISON_SIZE, "%s%s]", list != NULL ? LIST : "", list != NULL ? list : "");
	return strlen(out) + 1 < COMPARISON_SIZE;
}

void comparison_write(uint64_t compared, struct comparison_row *rows, size_t count,
                      const char *list, char out[COMPARISON_SIZE])
{
	for (unsigned round = 0; round < COMPARISON_PATHS; round++) {
		for (struct comparison_row *row = rows; row < rows + count; row++) {
			if (row->shown != round || row->count == round)
				continue;
			row->shown++;
			if (!write_shown(compared, rows, count, list, out))
				row->shown--;
		}
	}
	write_shown(compared, rows, count, list, out);
}

/* ---- reading ---- */

static bool skip(const char **at, const char *word)
{
	bool there = strncmp(*at, word, strlen(word)) == 0;
	*at += there ? strlen(word) : 0;
	return there;
}

static json_t *read_word(const char **at, const char *ends)
{
	const char *word = *at;
	*at += strcspn(word, ends);
	return json_stringn(word, (size_t)(*at - word));
}

static json_t *read_number(const char **at, const char *before)
{
	uint64_t number = 0;
	return skip(at, before) && decimal_scan(at, &number) && number <= INT64_MAX
	           ? json_integer((json_int_t)number)
	           : NULL;
}

static json_t *read_row(const char **at)
{
	json_t *kind = read_word(at, SEPARATORS "="), *count = read_number(at, "="),
	       *first = json_array();
	while (skip(at, "(") || skip(at, ","))
		json_array_append_new(first, read_word(at, SEPARATORS));
	skip(at, ")");
	return json_pack("{s:o, s:o, s:o}", "kind", kind, "count", count, "first", first);
}

const char *comparison_find(const char *text)
{
	return strstr(text, OPENING);
}

json_t *comparison_read(const char *text)
{
	const char *at = comparison_find(text);
	if (at == NULL)
		return NULL;
	json_t *compared = read_number(&at, OPENING), *total = read_number(&at, TOTAL),
	       *kinds = json_array(), *list = NULL;
	while (list == NULL && *at == ' ') {
		if (skip(&at, LIST))
			list = read_word(&at, SEPARATORS);
		else if (skip(&at, " "))
			json_array_append_new(kinds, read_row(&at));
	}
	return json_pack("{s:o, s:o, s:o, s:o*}", "compared", compared, "differences", total,
	                 "kinds", kinds, "list", list);
}

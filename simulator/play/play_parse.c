#include "simulator/play/play_parse.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/text/text.h"
#include "proto/text/text_file.h"

int play_fail(const struct play_text *t, const struct play_line *line, struct error *error,
              const char *format, ...)
{
	char what[200];
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(what, sizeof(what), format, arguments);
	va_end(arguments);
	return error_set(error, -1, "%s:%u: %s", t->path, line->number, what);
}

/* ---- lines ---- */

/* A duration at the end of a step is one word, even with blanks in it: "run 1 min 30 s". */
static void join_duration(struct play_line *line)
{
	uint32_t position;
	duration length;
	if (!line->count || choice_parse("run|delay|step|set", line->words[0], &position, NULL))
		return;
	const char *end = strchr(line->words[line->count - 1], '\0');
	for (uint32_t i = 1; i + 1 < line->count; i++) {
		size_t size = (size_t)(end - line->words[i]);
		char *tail = strndup(line->text + (line->words[i] - line->split), size);
		assert(tail);
		if (!duration_parse(tail, &length, NULL)) {
			memcpy(line->words[i], tail, size);
			line->count = i + 1;
		}
		free(tail);
	}
}

static int split(const struct play_text *t, struct play_line *line, struct error *error)
{
	char *rest = NULL;
	line->split = strdup(line->text);
	assert(line->split);
	for (char *word = strtok_r(line->split, " \t", &rest); word;
	     word = strtok_r(NULL, " \t", &rest)) {
		if (*word == '#' || (line->count && !strcmp(line->words[0], "|")))
			break;
		if (line->count == PLAY_WORDS_MAX)
			return play_fail(t, line, error, "expected at most %d words",
			                 PLAY_WORDS_MAX);
		line->words[line->count++] = word;
	}
	join_duration(line);
	if (!line->count)
		line->kind = PLAY_COMMENT;
	else if (!strcmp(line->words[0], "|"))
		line->kind = PLAY_NARRATION;
	else
		line->kind = PLAY_STEP;
	return 0;
}

static int add_line(struct play_text *t, const char *text, size_t size, struct error *error)
{
	t->lines = realloc(t->lines, (t->count + 1) * sizeof(*t->lines));
	assert(t->lines);
	struct play_line *line = &t->lines[t->count++];
	*line = (struct play_line){.number = t->count, .text = strndup(text, size)};
	assert(line->text);
	const char *problem = text_line_problem(text, size);
	return problem ? play_fail(t, line, error, "%s", problem) : split(t, line, error);
}

#define LINE_SIZE_MAX 65536
#define LINES_MAX 1000000

/* Reads through the end of the line, or to one byte beyond the limit. Returns 0 at the end. */
static size_t read_line(FILE *file, char out[LINE_SIZE_MAX + 1])
{
	size_t size = 0;
	for (int c = 0; c != '\n' && size <= LINE_SIZE_MAX && (c = getc(file)) != EOF;)
		out[size++] = (char)c;
	return size;
}

int play_read_stream(FILE *file, const char *path, struct play_text *out, struct error *error)
{
	static char text[LINE_SIZE_MAX + 1];
	size_t size;
	int result = 0;
	*out = (struct play_text){.path = strdup(path)};
	while (!result && (size = read_line(file, text)) > 0) {
		result = add_line(out, text, text_line_trim(text, size), error);
		if (!result && (size > LINE_SIZE_MAX || out->count > LINES_MAX))
			result = play_fail(out, &out->lines[out->count - 1], error,
			                   "a play can have at most 1,000,000 lines of 64 KiB each");
	}
	if (!result && ferror(file)) /* It is a folder, for example. */
		result = error_set(error, -1, "cannot read '%s': %s", path, strerror(errno));
	return result;
}

int play_read(const char *path, struct play_text *out, struct error *error)
{
	FILE *file = strcmp(path, "-") ? fopen(path, "r") : stdin;
	*out = (struct play_text){0};
	if (!file)
		return error_set(error, -1, "cannot open '%s': %s", path, strerror(errno));
	int result = play_read_stream(file, path, out, error);
	if (file != stdin)
		fclose(file);
	return result;
}

void play_text_finish(struct play_text *t)
{
	for (uint32_t i = 0; i < t->count; i++) {
		free(t->lines[i].text);
		free(t->lines[i].split);
	}
	free(t->lines);
	free(t->path);
	*t = (struct play_text){0};
}

/* ---- words ---- */

int play_number(const struct play_text *t, const struct play_line *line, uint32_t word,
                uint64_t *out, struct error *error)
{
	const char *text = play_word(line, word);
	if (!decimal_parse(text, UINT64_MAX, out))
		return play_fail(t, line, error, "expected a number, not '%s'", text);
	return 0;
}

int play_duration(const struct play_text *t, const struct play_line *line, uint32_t word,
                  duration *out, struct error *error)
{
	struct error inner;
	if (duration_parse(play_word(line, word), out, &inner))
		return play_fail(t, line, error, "%s", inner.text);
	return 0;
}

int play_ppm(const struct play_text *t, const struct play_line *line, uint32_t word, int64_t *out,
             struct error *error)
{
	const char *text = play_word(line, word);
	char *rest;
	long value = strtol(text, &rest, 10);
	if (rest == text || strcmp(rest, "ppm") != 0 || value <= -1000000 || value > 1000000)
		return play_fail(t, line, error, "expected a rate such as -5000ppm, not '%s'", text);
	*out = value;
	return 0;
}

int play_rule(const struct play_text *t, const struct play_line *line, uint32_t word,
              enum rule *out, struct error *error)
{
	for (int rule = 0; rule < RULE_COUNT; rule++) {
		if (strcmp(rule_info((enum rule)rule)->name, play_word(line, word)) == 0) {
			*out = (enum rule)rule;
			return 0;
		}
	}
	return play_fail(t, line, error, "expected a rule's name such as MASTER, not '%s'",
	                 play_word(line, word));
}

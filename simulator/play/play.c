#include "simulator/play/play.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/text/text_file.h"
#include "simulator/play/stage.h"
#include "simulator/reports/reports.h"

/* The first line after `from` that is no narration. */
static uint32_t skip_narration(const struct play_text *t, uint32_t from)
{
	while (from < t->count && t->lines[from].kind == PLAY_NARRATION)
		from++;
	return from;
}

/* Compares what was said with the lines [from, to). */
static int compare(struct stage *s, uint32_t from, uint32_t to)
{
	const struct play_text *t = s->text;
	uint32_t expected = to - from;
	for (uint32_t i = 0; i < expected || i < s->said_count; i++) {
		const char *want = i < expected ? t->lines[from + i].text : "  (nothing more)";
		const char *got = i < s->said_count ? s->said[i] : "  (nothing more)";
		if (i < expected && i < s->said_count && !strcmp(want, got))
			continue;
		uint32_t number = i < expected ? t->lines[from + i].number : s->line->number;
		return error_set(s->error, -1, "%s:%u: expected\n%s\nbut got\n%s", t->path,
		                 number, want, got);
	}
	return 0;
}

/* After `show`, the absence of narration is an expectation too. */
static bool is_narrated(const struct play_text *t)
{
	for (uint32_t i = 0; i < t->count; i++)
		if (t->lines[i].kind == PLAY_NARRATION || !strcmp(play_word(&t->lines[i], 0), "show"))
			return true;
	return false;
}

/* Narration changes from release to release, so a difference fails a play only on request. */
static int judge_narration(struct stage *s, uint32_t from, uint32_t to)
{
	if (s->narration_differs || !compare(s, from, to))
		return 0;
	if (s->exact)
		return -1;
	s->narration_differs = true;
	fprintf(stderr,
	        "warning: the narration differs at %s\n"
	        "Use --rewrite to update the play, or --exact to make this an error.\n",
	        s->error->text);
	return 0;
}

static int step(struct stage *s, uint32_t index, bool narrated, FILE *rewritten)
{
	const struct play_text *t = s->text;
	uint32_t next = skip_narration(t, index + 1);
	s->line = &t->lines[index];
	stage_hush(s);
	if (stage_step(s))
		return -1;
	for (uint32_t i = 0; i < s->said_count; i++) /* as the lines of the file were trimmed */
		s->said[i][text_line_trim(s->said[i], strlen(s->said[i]))] = '\0';
	if (!rewritten)
		return narrated ? judge_narration(s, index + 1, next) : 0;
	fprintf(rewritten, "%s\n", s->line->text);
	for (uint32_t i = 0; i < s->said_count; i++)
		fprintf(rewritten, "%s\n", s->said[i]);
	return 0;
}

int play_on_stage(struct stage *s, const struct play_text *t, FILE *rewritten)
{
	bool narrated = is_narrated(t);
	int result = 0;
	s->text = t;
	for (uint32_t i = 0; i < t->count && !result; i++) {
		s->line = &t->lines[i];
		result = s->line->kind == PLAY_STEP ? stage_check(s) : 0;
	}
	for (uint32_t i = 0; i < t->count && !result; i++) {
		const struct play_line *line = &t->lines[i];
		if (line->kind == PLAY_STEP)
			result = step(s, i, narrated, rewritten);
		else if (line->kind == PLAY_COMMENT && rewritten)
			fprintf(rewritten, "%s\n", line->text);
	}
	return result;
}

static int perform(const struct play_text *t, weakened_set weakened, bool exact, FILE *rewritten,
                   json_t *row, struct error *error)
{
	struct stage stage;
	stage_init(&stage, t, error);
	stage.settings.weakened = weakened;
	stage.exact = exact || weakened_any(&weakened);
	int result = play_on_stage(&stage, t, rewritten);
	if (row && stage.world) {
		json_object_update_new(row, outcome_json(&stage));
		json_object_set_new(row, "timeline", timeline_json(&stage.timeline, stage.world, 0, 0));
	}
	stage_finish(&stage);
	return result;
}

static int write_back(const char *path, const char *text, size_t size, struct error *error)
{
	FILE *file = fopen(path, "w");
	if (!file || fwrite(text, 1, size, file) != size || fclose(file))
		return error_set(error, -1, "cannot write '%s': %s", path, strerror(errno));
	return 0;
}

static int rewrite_file(const char *path, const struct play_text *t, weakened_set weakened,
                        struct error *error)
{
	char *text = NULL;
	size_t size = 0;
	struct stat file;
	if (!strcmp(path, "-") || stat(path, &file) || !S_ISREG(file.st_mode))
		return error_set(error, -1, "cannot rewrite '%s': it is not a regular file", path);
	FILE *rewritten = open_memstream(&text, &size);
	int result = perform(t, weakened, true, rewritten, NULL, error);
	fclose(rewritten);
	if (!result)
		result = write_back(path, text, size, error);
	free(text);
	return result;
}

int play_perform(const char *path, weakened_set weakened, struct error *error)
{
	struct play_text text;
	int result = play_read(path, &text, error);
	if (!result)
		result = perform(&text, weakened, true, NULL, NULL, error) ? 1 : 0;
	play_text_finish(&text);
	return result;
}

/* A play that cannot be understood is a usage error, not a failed expectation. */
static int check_steps(const struct play_text *t, struct error *error)
{
	struct stage stage;
	uint32_t steps = 0;
	int result = 0;
	stage_init(&stage, t, error);
	for (uint32_t i = 0; i < t->count && !result; i++) {
		stage.line = &t->lines[i];
		steps += stage.line->kind == PLAY_STEP;
		result = stage.line->kind == PLAY_STEP ? stage_check(&stage) : 0;
	}
	stage_finish(&stage);
	return steps > 0 ? result : error_set(error, -1, "%s:1: the play has no step", t->path);
}

int play_file(const char *path, enum play_narration narration, weakened_set weakened, json_t *rows)
{
	struct play_text text;
	struct error error;
	json_t *row = rows ? json_pack("{s:o}", "name", report_string(path)) : NULL;
	int result = play_read(path, &text, &error);
	if (!result)
		result = check_steps(&text, &error);
	bool understood = !result;
	if (!result)
		result = narration == NARRATION_REWRITE ?
		             rewrite_file(path, &text, weakened, &error) :
		             perform(&text, weakened, narration == NARRATION_EXACT, NULL, row, &error);
	play_text_finish(&text);
	if (result)
		fprintf(stderr, "%s\n", error.text);
	else if (!rows)
		printf("ok %s\n", path);
	if (rows) {
		json_object_set_new(row, "result", json_string(result ? "failed" : "ok"));
		json_object_set_new(row, "reason", result ? report_string(error.text) : json_null());
		json_array_append_new(rows, row);
	}
	return !understood ? 2 : result ? 1 : 0;
}

#include "simulator/reports/reports.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

json_t *report_string(const char *text)
{
	json_t *string = json_string(text);
	if (string != NULL)
		return string;
	char *ascii = strdup(text);
	assert(ascii != NULL);
	for (char *at = ascii; *at != '\0'; at++) {
		if ((unsigned char)*at > 127)
			*at = '?';
	}
	string = json_string(ascii);
	free(ascii);
	return string;
}

const char *report_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text != NULL ? text : "";
}

size_t report_count(const json_t *report, const char *result)
{
	const json_t *rows = json_object_get(report, "rows");
	size_t count = 0;
	for (size_t i = 0; i < json_array_size(rows); i++)
		count += strcmp(report_text(json_array_get(rows, i), "result"), result) == 0;
	return count;
}

void report_escape(const char *text, FILE *out)
{
	for (; *text != '\0'; text++) {
		if (strchr("<>&\"'", *text) != NULL)
			fprintf(out, "&#%d;", *text);
		else
			fputc((unsigned char)*text < ' ' && *text != '\n' ? ' ' : *text, out);
	}
}

/* ---- files ---- */

static bool is_stdout(const char *path)
{
	return path != NULL && strcmp(path, "-") == 0;
}

static int cannot_write(const char *path, const char *why)
{
	fprintf(stderr, "essaim-sim: cannot write '%s': %s\n", path, why);
	return -1;
}

static int check_file(const char *path, const char *input)
{
	struct stat ours;
	struct stat theirs;
	if (path == NULL || is_stdout(path))
		return 0;
	bool exists = stat(path, &ours) == 0;
	if (exists && S_ISFIFO(ours.st_mode))
		return 0; /* Closing it would end its reader. */
	if (exists && stat(input, &theirs) == 0 && ours.st_dev == theirs.st_dev &&
	    ours.st_ino == theirs.st_ino)
		return cannot_write(path, "it is the input file");
	FILE *file = fopen(path, "a");
	return file != NULL ? fclose(file) : cannot_write(path, strerror(errno));
}

int reports_check(const struct report_options *options, const char *input)
{
	if (options->json + is_stdout(options->junit) + is_stdout(options->html) > 1)
		return cannot_write("-", "only one report can go to standard output");
	return check_file(options->junit, input) != 0 ? -1 : check_file(options->html, input);
}

static int write_file(const char *path, const json_t *report,
                      void (*format)(const json_t *report, FILE *out))
{
	if (path == NULL)
		return 0;
	FILE *file = is_stdout(path) ? stdout : fopen(path, "w");
	if (file == NULL)
		return cannot_write(path, strerror(errno));
	format(report, file);
	bool failed = ferror(file) != 0;
	if ((file == stdout ? fflush(file) : fclose(file)) != 0 || failed)
		return cannot_write(path, strerror(errno));
	return 0;
}

static void report_json(const json_t *report, FILE *out)
{
	json_dumpf(report, out, JSON_INDENT(2));
	fputc('\n', out);
}

int reports_write(const struct report_options *options, json_t *report)
{
	json_t *rows = json_object_get(report, "rows");
	json_object_set_new(report, "passed", json_boolean(report_count(report, "failed") == 0));
	int result = write_file(options->junit, report, report_junit);
	result |= write_file(options->html, report, report_html);
	for (size_t i = 0; i < json_array_size(rows); i++)
		json_object_del(json_array_get(rows, i), "timeline");
	if (!is_stdout(options->junit) && !is_stdout(options->html))
		result |= write_file("-", report, options->json ? report_json : report_table);
	return result;
}

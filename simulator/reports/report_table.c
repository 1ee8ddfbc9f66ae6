/*
 * report_table.c: a report in words. The other formats use the same cells and conclusion.
 */
#include "simulator/reports/reports.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define MACHINES_LISTED 3 /* With more, those that are not affected are only counted. */
#define WIDTH_MAX 48      /* A longer cell shifts only its own row. */
#define NOTICEABLE_MS 100

static bool is_check(const json_t *report)
{
	return strcmp(report_text(report, "command"), "check") == 0;
}

const char *report_heading(const json_t *report, enum report_column column)
{
	static const char *const headings[] = {"FAILURE",   "RESULT",   "MASTER",
	                                       "CAN WRITE", "MACHINES", "SPLIT BRAIN"};
	return column == COLUMN_NAME && !is_check(report) ? "PLAY" : headings[column];
}

static json_int_t after_ms(const json_t *object)
{
	return json_integer_value(json_object_get(object, "after_ms"));
}

static void print_after(json_int_t ms, FILE *out)
{
	if (ms >= NOTICEABLE_MS)
		fprintf(out, " after %.1f s", (double)ms / 1000);
	else if (ms > 0)
		fprintf(out, " after %d ms", (int)ms);
}

static void print_list(const json_t *list, const char *if_empty, FILE *out)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		fprintf(out, "%s%s", i > 0 ? ", " : "", json_string_value(json_array_get(list, i)));
	if (json_array_size(list) == 0)
		fputs(if_empty, out);
}

static void print_writers(const json_t *row, FILE *out)
{
	const json_t *writers = json_object_get(row, "writers");
	const json_t *others = json_object_get(row, "cannot_write");
	size_t count = json_array_size(writers);
	bool by_exception = count > json_array_size(others);
	json_int_t slowest = 0;
	if (by_exception) {
		fputs(json_array_size(others) > 0 ? "all but " : "", out);
		print_list(others, "all", out);
	}
	for (size_t i = 0; i < count; i++) {
		const json_t *writer = json_array_get(writers, i);
		slowest = after_ms(writer) > slowest ? after_ms(writer) : slowest;
		if (!by_exception)
			fprintf(out, "%s%s", i > 0 ? ", " : "", report_text(writer, "name"));
	}
	if (count == 0)
		fputs("none", out);
	if (slowest >= after_ms(json_object_get(row, "master")) + 5 * NOTICEABLE_MS)
		print_after(slowest, out);
}

static void print_machines(const json_t *machines, FILE *out)
{
	size_t count = json_array_size(machines);
	size_t listed = 0;
	for (size_t i = 0; i < count; i++) {
		const json_t *machine = json_array_get(machines, i);
		const char *state = report_text(machine, "state");
		bool running = strcmp(state, "running") == 0;
		if (running && after_ms(machine) == 0 && count > MACHINES_LISTED)
			continue;
		fprintf(out, "%s%s", listed++ > 0 ? ", " : "", report_text(machine, "name"));
		if (!running)
			fprintf(out, " %s", state);
		if (*report_text(machine, "host") != '\0')
			fprintf(out, " on %s", report_text(machine, "host"));
		print_after(after_ms(machine), out);
	}
	if (listed < count)
		fprintf(out, "%s%zu unaffected", listed > 0 ? ", " : "", count - listed);
	if (count == 0)
		fputc('-', out);
}

char *report_cell(const json_t *row, enum report_column column)
{
	char *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);
	const json_t *master = json_object_get(row, "master");
	const char *result = report_text(row, "result");
	assert(out != NULL);
	if (column == COLUMN_NAME) {
		fputs(report_text(row, "name"), out);
	} else if (column == COLUMN_RESULT) {
		fputs(strcmp(result, "failed") == 0 ? "FAILED" : result, out);
	} else if (master == NULL) { /* It did not run. */
		fputc('-', out);
	} else if (column == COLUMN_MASTER) {
		fputs(json_is_null(master) ? "none" : report_text(master, "name"), out);
		print_after(after_ms(master), out);
	} else if (column == COLUMN_WRITERS) {
		print_writers(row, out);
	} else if (column == COLUMN_MACHINES) {
		print_machines(json_object_get(row, "machines"), out);
	} else {
		print_list(json_object_get(row, "split_brain"), "no", out);
	}
	fclose(out);
	return text;
}

/* ---- the conclusion ---- */

static void print_points(const json_t *points, bool removable, const char *heading, FILE *out)
{
	for (size_t i = 0; i < json_array_size(points); i++) {
		const json_t *point = json_array_get(points, i);
		if (json_is_true(json_object_get(point, "removed_by_advice")) != removable)
			continue;
		fprintf(out, "%s  %s: %s\n", heading, report_text(point, "name"),
		        report_text(point, "reason"));
		heading = "";
	}
}

static void print_findings(const json_t *report, FILE *out)
{
	const json_t *points = json_object_get(report, "single_points_of_failure");
	const json_t *advice = json_object_get(report, "advice");
	const json_t *expectations = json_object_get(report, "expectations");
	if (json_array_size(points) == 0)
		fputs("No single point of failure was found.\n", out);
	print_points(points, true, "Single points of failure:\n", out);
	for (size_t i = 0; i < json_array_size(advice); i++)
		fprintf(out, "%s  %s\n",
		        i == 0 ? "With these changes, the simulation survives them:\n" : "",
		        json_string_value(json_array_get(advice, i)));
	print_points(points, false, "Single points of failure for which no remedy was found:\n",
	             out);
	fputc('\n', out);
	for (size_t i = 0; i < json_array_size(expectations); i++) {
		const json_t *expectation = json_array_get(expectations, i);
		fprintf(out, "survives %s: %s\n", report_text(expectation, "survives"),
		        json_is_true(json_object_get(expectation, "holds")) ? "yes" : "NO");
	}
	if (json_array_size(expectations) == 0)
		fputs("The file has no [expect] section, so an outage does not fail the check.\n",
		      out);
}

char *report_conclusion(const json_t *report)
{
	char *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);
	assert(out != NULL);
	if (is_check(report))
		print_findings(report, out);
	fprintf(out, "%zu ok, %zu failed", report_count(report, "ok"),
	        report_count(report, "failed"));
	if (report_count(report, "outage") > 0)
		fprintf(out, ", %zu with an outage that [expect] allows",
		        report_count(report, "outage"));
	fputc('\n', out);
	fclose(out);
	return text;
}

/* ---- the table ---- */

static int characters(const char *utf8)
{
	int count = 0;
	for (; *utf8 != '\0'; utf8++)
		count += ((unsigned char)*utf8 & 0xc0) != 0x80;
	return count;
}

/* Line 0 holds the headings. */
static char *cell_at(const json_t *report, size_t line, enum report_column column)
{
	if (line == 0)
		return strdup(report_heading(report, column));
	return report_cell(json_array_get(json_object_get(report, "rows"), line - 1), column);
}

void report_table(const json_t *report, FILE *out)
{
	size_t cells = (json_array_size(json_object_get(report, "rows")) + 1) * REPORT_COLUMNS;
	int widths[REPORT_COLUMNS] = {0};
	for (size_t i = 0; i < cells; i++) {
		enum report_column column = (enum report_column)(i % REPORT_COLUMNS);
		char *cell = cell_at(report, i / REPORT_COLUMNS, column);
		int width = characters(cell);
		if (width > widths[column] && (width <= WIDTH_MAX || column == COLUMN_NAME))
			widths[column] = width;
		free(cell);
	}
	if (is_check(report)) {
		fprintf(out, "%s: the voters are ", report_text(report, "file"));
		print_list(json_object_get(report, "voters"), "unknown", out);
		fputs("\n\n", out);
	}
	for (size_t i = 0; i < cells; i++) {
		enum report_column column = (enum report_column)(i % REPORT_COLUMNS);
		char *cell = cell_at(report, i / REPORT_COLUMNS, column);
		int padding = widths[column] - characters(cell);
		if (column == REPORT_COLUMNS - 1)
			fprintf(out, "%s\n", cell);
		else
			fprintf(out, "%s%*s  ", cell, padding > 0 ? padding : 0, "");
		free(cell);
	}
	char *conclusion = report_conclusion(report);
	fprintf(out, "\n%s", conclusion);
	free(conclusion);
}

/*
 * report_junit.c: one test case per row. An outage that no expectation covers is a skipped case.
 */
#include "simulator/reports/reports.h"

#include <stdlib.h>
#include <string.h>

static void print_attribute(const char *name, const char *value, FILE *out)
{
	fprintf(out, " %s=\"", name);
	report_escape(value, out);
	fputc('"', out);
}

static void print_case(const json_t *report, const json_t *row, const char *suite, FILE *out)
{
	const char *result = report_text(row, "result");
	fputs("<testcase", out);
	print_attribute("classname", suite, out);
	print_attribute("name", report_text(row, "name"), out);
	fputs(" time=\"0\">", out);
	if (strcmp(result, "ok") != 0) {
		fputs(strcmp(result, "failed") == 0 ? "<failure" : "<skipped", out);
		print_attribute("message", report_text(row, "reason"), out);
		fputs("/>", out);
	}
	fputs("<system-out>", out);
	for (enum report_column column = COLUMN_MASTER; column < REPORT_COLUMNS; column++) {
		char *cell = report_cell(row, column);
		fprintf(out, "%s: ", report_heading(report, column));
		report_escape(cell, out);
		fputc('\n', out);
		free(cell);
	}
	fputs("</system-out></testcase>\n", out);
}

void report_junit(const json_t *report, FILE *out)
{
	const json_t *rows = json_object_get(report, "rows");
	const char *file = report_text(report, "file");
	const char *suite = *file != '\0' ? file : "plays";
	fputs("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n<testsuite", out);
	print_attribute("name", suite, out);
	fprintf(out, " tests=\"%zu\" failures=\"%zu\" errors=\"0\" skipped=\"%zu\">\n",
	        json_array_size(rows), report_count(report, "failed"),
	        report_count(report, "outage"));
	for (size_t i = 0; i < json_array_size(rows); i++)
		print_case(report, json_array_get(rows, i), suite, out);
	fputs("</testsuite>\n</testsuites>\n", out);
}

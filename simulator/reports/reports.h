/*
 * reports.h: the results of `check` and `play` as a table, JSON, JUnit XML and HTML.
 *
 * Every format is written from the JSON document, which docs/simulator.md describes.
 */
#ifndef ESSAIM_REPORTS_H
#define ESSAIM_REPORTS_H

#include <jansson.h>
#include <stdio.h>

struct report_options {
	bool json;
	const char *junit, *html; /* file names; NULL: none; "-": standard output */
};

/* Refuses unwritable files before the work starts. Both print their errors, and return 0 or -1. */
int reports_check(const struct report_options *options, const char *input);
int reports_write(const struct report_options *options, json_t *report);

/* A JSON string, even if the text is not UTF-8. */
json_t *report_string(const char *text);
/* A member that is a string, or "". */
const char *report_text(const json_t *object, const char *key);
/* How many rows have this result: "ok", "outage" or "failed". */
size_t report_count(const json_t *report, const char *result);

/* ---- for the formats ---- */

enum report_column {
	COLUMN_NAME,
	COLUMN_RESULT,
	COLUMN_MASTER,
	COLUMN_WRITERS,
	COLUMN_MACHINES,
	COLUMN_SPLIT_BRAIN,
	REPORT_COLUMNS,
};

const char *report_heading(const json_t *report, enum report_column column);
/* The caller frees the results. */
char *report_cell(const json_t *row, enum report_column column);
char *report_conclusion(const json_t *report);
/* Writes text as XML or HTML character data. */
void report_escape(const char *text, FILE *out);

void report_table(const json_t *report, FILE *out);
void report_junit(const json_t *report, FILE *out);
void report_html(const json_t *report, FILE *out);

#endif

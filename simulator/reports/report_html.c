/*
 * report_html.c: one page without scripts or external files. Each row opens to show its timeline.
 */
#include "simulator/reports/reports.h"

#include <stdlib.h>
#include <string.h>

#define TICKS_MAX 10

static const char style[] =
    ":root{color-scheme:light dark;font:14px/1.45 system-ui,sans-serif}\n"
    "body{max-width:90em;min-width:52em;margin:1.5em auto;padding:0 1em}\n"
    "h1{font-size:1.5em;overflow-wrap:anywhere}\n"
    "pre{font:inherit;white-space:pre-wrap;background:#8882;padding:1em;border-radius:6px}\n"
    "header,summary{display:grid;grid-template-columns:1em 4fr 5em 3fr 3fr 4fr 7em;gap:.7em;"
    "padding:.35em;overflow-wrap:anywhere;align-items:start}\n"
    "header{font-weight:600}header:before{content:''}\n"
    "summary{cursor:pointer}summary:hover{background:#8882}\n"
    "summary:before{content:'+'}[open]>summary:before{content:'\\2212'}\n"
    "details{border-top:1px solid #8885}details>p{margin:.3em 2em;white-space:pre-wrap}\n"
    "summary>:nth-child(2){color:#fff;background:#26734d;border-radius:4px;text-align:center}\n"
    "[data-result=failed]>summary>:nth-child(2){background:#b3261e}\n"
    "[data-result=outage]>summary>:nth-child(2){background:#8a5a00}\n"
    "figure{display:grid;grid-template-columns:fit-content(14em) auto 1fr;gap:2px .8em;"
    "margin:.3em 2em 1.2em;font-size:12px;line-height:20px;align-items:end}\n"
    "figure b{overflow-wrap:anywhere}figure b:not(:empty){padding-top:8px}\n"
    ".lane,.axis{position:relative;height:20px}.lane{background:#8881}\n"
    "figure div span{position:absolute;white-space:nowrap;text-indent:4px}\n"
    ".axis span{border-left:1px solid #888}\n"
    ".lane span{overflow:hidden;text-overflow:ellipsis;color:#111;min-width:1px}\n"
    ".lane .master{background:#1f5fbf;color:#fff}.lane .failed{background:#555;color:#fff}\n"
    ".voter{background:#b5d0f5}.member{background:#dde5f0}.cut{background:#f4b0aa}\n"
    ".no-master,.frozen{background:#f7cd6b}.running{background:#a5dcb8}\n";

static double seconds(const json_t *object, const char *key)
{
	return json_number_value(json_object_get(object, key)) / 1000;
}

static void print_element(const char *tag, const char *text, FILE *out)
{
	fprintf(out, "<%s>", tag);
	report_escape(text, out);
	fprintf(out, "</%s>", tag);
}

static void print_axis(double from, double length, FILE *out)
{
	long step = 1; /* 1, 2, 5, 10, ... */
	for (int i = 0; (double)step * TICKS_MAX < length; i++)
		step = i % 3 == 1 ? step * 5 / 2 : step * 2;
	fputs("<b></b><span></span><div class=axis>", out);
	for (long tick = 0; (double)tick < from + length * 0.97; tick += step)
		fprintf(out, "<span style='left:%.2f%%'>%ld s</span>",
		        100 * ((double)tick - from) / length, tick);
	fputs("</div>\n", out);
}

static void print_lane(const json_t *lane, double from, double length, FILE *out)
{
	fputs("<div class=lane>", out);
	for (size_t i = 0; i < json_array_size(lane); i++) {
		const json_t *span = json_array_get(lane, i);
		double begin = seconds(span, "from_ms");
		double end = seconds(span, "to_ms");
		fprintf(out,
		        "<span class=%s style='left:%.2f%%;width:%.2f%%' title='%.2f to %.2f s: ",
		        report_text(span, "state"), 100 * (begin - from) / length,
		        100 * (end - begin) / length, begin, end);
		report_escape(report_text(span, "label"), out);
		fputs("'>", out);
		report_escape(report_text(span, "label"), out);
		fputs("</span>", out);
	}
	fputs("</div>\n", out);
}

static void print_timeline(const json_t *timeline, FILE *out)
{
	static const char *const lanes[] = {"lease", "links", "machines"};
	const json_t *nodes = json_object_get(timeline, "nodes");
	double from = seconds(timeline, "from_ms");
	double length = seconds(timeline, "to_ms") - from;
	if (length <= 0) {
		fputs("<p>No timeline was recorded for this row.</p>", out);
		return;
	}
	fputs("<figure>", out);
	print_axis(from, length, out);
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);
		for (size_t k = 0; k < sizeof lanes / sizeof lanes[0]; k++) {
			const json_t *lane = json_object_get(node, lanes[k]);
			if (k > 0 && json_array_size(lane) == 0)
				continue;
			print_element("b", k == 0 ? report_text(node, "name") : "", out);
			print_element("span", lanes[k], out);
			print_lane(lane, from, length, out);
		}
	}
	fputs("</figure>", out);
}

static void print_row(const json_t *row, bool open, FILE *out)
{
	fprintf(out, "<details data-result=%s%s><summary>", report_text(row, "result"),
	        open ? " open" : "");
	for (enum report_column column = 0; column < REPORT_COLUMNS; column++) {
		char *cell = report_cell(row, column);
		print_element("span", cell, out);
		free(cell);
	}
	fputs("</summary>\n", out);
	if (*report_text(row, "reason") != '\0')
		print_element("p", report_text(row, "reason"), out);
	print_timeline(json_object_get(row, "timeline"), out);
	fputs("</details>\n", out);
}

/* The first row that failed, or else the first row after "no failure". */
static size_t row_to_open(const json_t *report)
{
	const json_t *rows = json_object_get(report, "rows");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		if (strcmp(report_text(json_array_get(rows, i), "result"), "failed") == 0)
			return i;
	}
	return strcmp(report_text(report, "command"), "check") == 0 ? 1 : 0;
}

static void print_title(const char *tag, const json_t *report, FILE *out)
{
	fprintf(out, "<%s>%s: essaim-sim %s ", tag,
	        json_is_true(json_object_get(report, "passed")) ? "Passed" : "Failed",
	        report_text(report, "command"));
	report_escape(report_text(report, "file"), out);
	fprintf(out, "</%s>\n", tag);
}

void report_html(const json_t *report, FILE *out)
{
	const json_t *rows = json_object_get(report, "rows");
	char *conclusion = report_conclusion(report);
	size_t open = row_to_open(report);
	fputs("<!doctype html>\n<html lang=en>\n<meta charset=utf-8>\n", out);
	print_title("title", report, out);
	fprintf(out, "<style>\n%s</style>\n", style);
	print_title("h1", report, out);
	print_element("pre", conclusion, out);
	free(conclusion);
	fputs("\n<p>Open a row for its timeline. Point at a bar for its times.</p>\n<header>", out);
	for (enum report_column column = 0; column < REPORT_COLUMNS; column++)
		print_element("span", report_heading(report, column), out);
	fputs("</header>\n", out);
	for (size_t i = 0; i < json_array_size(rows); i++)
		print_row(json_array_get(rows, i), i == open, out);
	fputs("</html>\n", out);
}

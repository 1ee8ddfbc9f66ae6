#include "node/cli/terminal/table.h"
#include "node/cli/terminal/human.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

struct libscols_table *table_begin(const struct column *columns)
{
	struct libscols_table *table = scols_new_table();
	if (table == NULL)
		abort();
	scols_table_set_termforce(table, SCOLS_TERMFORCE_NEVER); /* it would break words */
	scols_table_set_column_separator(table, "  ");
	for (; columns->title != NULL; columns++) {
		int flags = 0;
		switch (columns->kind) {
		case COLUMN_TEXT:
			flags = SCOLS_FL_WRAP;
			break;
		case COLUMN_WORD:
			break;
		case COLUMN_NUMBER:
			flags = SCOLS_FL_RIGHT;
			break;
		}
		if (scols_table_new_column(table, columns->title, 0, flags) == NULL)
			abort();
	}
	return table;
}

void table_row(struct libscols_table *table, const char *const *cells)
{
	struct libscols_line *line = scols_table_new_line(table, NULL);
	if (line == NULL)
		abort();
	for (size_t i = 0; i < scols_table_get_ncols(table); i++) {
		char *clean = human_clean(cells[i]);
		if (scols_line_refer_data(line, i, clean) != 0)
			abort();
	}
}

/* ---- wrapping on a terminal ---- */

/* In bytes, which are never fewer than the positions that a text takes on the screen. */
struct extent {
	size_t width, least;
};

static const char *cell_text(struct libscols_line *row, size_t column)
{
	const char *text = scols_cell_get_data(scols_line_get_cell(row, column));
	return text != NULL ? text : "";
}

static struct extent measure(struct libscols_table *table, size_t index)
{
	struct libscols_column *column = scols_table_get_column(table, index);
	const char *breaks = scols_column_is_wrap(column) ? " " : "";
	size_t title = strlen(scols_cell_get_data(scols_column_get_header(column)));
	struct extent extent = {title, title};
	struct libscols_iter *rows = scols_new_iter(SCOLS_ITER_FORWARD);
	for (struct libscols_line *row; scols_table_next_line(table, rows, &row) == 0;) {
		const char *text = cell_text(row, index);
		extent.width = MAX(extent.width, strlen(text));
		for (; *text != '\0'; text += strspn(text, breaks)) {
			extent.least = MAX(extent.least, strcspn(text, breaks));
			text += strcspn(text, breaks);
		}
	}
	scols_free_iter(rows);
	return extent;
}

static char *break_at_blanks(const char *text, size_t width)
{
	char *copy = strdup(text), *line = copy;
	if (copy == NULL)
		abort();
	for (char *blank = strchr(copy, ' '); blank != NULL; blank = strchr(blank + 1, ' ')) {
		if ((size_t)(blank + 1 - line) + strcspn(blank + 1, " ") > width) {
			*blank = '\n';
			line = blank + 1;
		}
	}
	return copy;
}

static void wrap_column(struct libscols_table *table, size_t index, size_t width)
{
	struct libscols_column *column = scols_table_get_column(table, index);
	if (!scols_column_is_wrap(column))
		return;
	scols_column_set_wrapfunc(column, scols_wrapnl_chunksize, scols_wrapnl_nextchunk, NULL);
	scols_column_set_safechars(column, "\n");
	struct libscols_iter *rows = scols_new_iter(SCOLS_ITER_FORWARD);
	for (struct libscols_line *row; scols_table_next_line(table, rows, &row) == 0;)
		scols_line_refer_data(row, index, break_at_blanks(cell_text(row, index), width));
	scols_free_iter(rows);
}

/* Narrows the column with the most room to spare, again and again. A table that cannot fit stays as it is. */
static void fit(struct libscols_table *table, size_t available)
{
	size_t count = scols_table_get_ncols(table), total = 0;
	struct extent *extents = calloc(count, sizeof *extents);
	if (extents == NULL)
		abort();
	for (size_t i = 0; i < count; i++) {
		extents[i] = measure(table, i);
		total += extents[i].width + (i > 0 ? strlen(scols_table_get_column_separator(table)) : 0);
	}
	for (; total > available; total--) {
		struct extent *best = extents;
		for (struct extent *e = extents; e < extents + count; e++)
			best = e->width - e->least > best->width - best->least ? e : best;
		if (best->width == best->least)
			break;
		best->width--;
	}
	for (size_t i = 0; i < count && total <= available; i++)
		wrap_column(table, i, extents[i].width);
	free(extents);
}

/* ---- printing ---- */

/* Without the blanks with which libsmartcols fills up a last column. */
static void print_trimmed(char *text)
{
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		size_t size = strlen(line);
		while (size > 0 && line[size - 1] == ' ')
			size--;
		if (size > 0)
			printf("%.*s\n", (int)size, line);
	}
}

void table_end(struct libscols_table *table)
{
	char *text = NULL;
	if (isatty(STDOUT_FILENO))
		fit(table, (size_t)human_width());
	if (scols_print_table_to_string(table, &text) != 0)
		abort();
	print_trimmed(text);
	free(text);
	scols_unref_table(table);
}

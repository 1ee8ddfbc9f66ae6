/*
 * show_kept.c: the table of `volume kept`.
 */
#include "node/cli/show/show.h"
#include "node/cli/terminal/human.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"

void show_kept_disks(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {
	    {"OP", COLUMN_NUMBER},
	    {"OF", COLUMN_WORD},
	    {"NODE", COLUMN_WORD},
	    {"SIZE", COLUMN_NUMBER},
	    {"EXPIRES IN", COLUMN_WORD},
	    {"PATH", COLUMN_WORD},
	    {0},
	};
	const json_t *rows = json_member(result, "kept");
	if (json_array_size(rows) == 0) {
		printf("No old disks are kept.\n");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		char operation[HUMAN_SIZE], size[HUMAN_SIZE], left[HUMAN_SIZE] = "due";
		snprintf(operation, sizeof operation, "%lld",
		         (long long)json_number(row, "operation"));
		human_size(json_number(row, "size"), size);
		if (json_number(row, "expires_in_ms") > 0)
			human_duration(json_number(row, "expires_in_ms"), left);
		if (json_is_false(json_member(row, "expires")))
			snprintf(left, sizeof left, "never");
		table_row(table, (const char *const[]){operation, json_text(row, "owner"),
		                                       json_text(row, "node"), size, left,
		                                       json_text(row, "path")});
	}
	table_end(table);
}

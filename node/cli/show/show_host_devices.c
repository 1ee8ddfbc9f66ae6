/*
 * show_host_devices.c: the output of `node devices`.
 */
#include "node/cli/show/show.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"

static const char *or_dash(const json_t *row, const char *key)
{
	return json_text(row, key)[0] != '\0' ? json_text(row, key) : "-";
}

void show_host_devices(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {{"OPTION", COLUMN_WORD}, {"NAME", COLUMN_TEXT},
	                                        {"DRIVER", COLUMN_WORD}, {"GROUP", COLUMN_NUMBER},
	                                        {"USE", COLUMN_TEXT},    {0}};
	const json_t *rows = json_member(result, "devices");
	if (json_array_size(rows) == 0) {
		printf("The host has no devices for guests.\n");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		char option[256], use[512];
		const json_t *row = json_array_get(rows, i);
		snprintf(option, sizeof option, "--%s %s", json_text(row, "kind"),
		         json_text(row, "value"));
		show_names(json_member(row, "guests"),
		           json_truth(row, "usable") ? "free" : json_text(row, "reason"), use,
		           sizeof use);
		table_row(table,
		          (const char *const[]){
			      option,
			      or_dash(row, json_text(row, "name")[0] != '\0' ? "name" : "model"),
			      or_dash(row, "driver"), or_dash(row, "iommu_group"), use});
	}
	table_end(table);
}

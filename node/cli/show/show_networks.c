/*
 * show_networks.c: `network list` as a table.
 */
#include <stdio.h>

#include "node/cli/show/show.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"

void show_networks(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {{"NAME", COLUMN_WORD},
	                                        {"UPLINK", COLUMN_WORD},
	                                        {"VLAN", COLUMN_NUMBER},
	                                        {"BRIDGE", COLUMN_WORD},
	                                        {"GUESTS", COLUMN_NUMBER},
	                                        {"UNAVAILABLE", COLUMN_WORD},
	                                        {0}};
	const json_t *rows = json_member(result, "networks");
	if (json_array_size(rows) == 0) {
		printf("There is no network: essaim help network add\n");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		char vlan[24], guests[24], hosts[200];
		const json_t *row = json_array_get(rows, i);
		snprintf(vlan, sizeof vlan, "%lld", (long long)json_number(row, "vlan"));
		snprintf(guests, sizeof guests, "%zu", json_array_size(json_member(row, "guests")));
		show_names(json_member(row, "unavailable_on"), "", hosts, sizeof hosts);
		table_row(table,
		          (const char *const[]){json_text(row, "name"), json_text(row, "uplink"),
		                                vlan, json_text(row, "bridge"), guests, hosts});
	}
	table_end(table);
}

/*
 * show_kept.c: the tables of `volume kept` and `vm history`.
 */
#include <string.h>

#include "node/cli/show/show.h"
#include "node/cli/terminal/human.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"
#include "proto/text/shell.h"

static void format_expiry(const json_t *row, char out[HUMAN_SIZE])
{
	snprintf(out, HUMAN_SIZE, "%s",
	         json_is_false(json_member(row, "expires")) ? "never" : "due");
	if (json_number(row, "expires_in_ms") > 0)
		human_duration(json_number(row, "expires_in_ms"), out);
}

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
		char operation[HUMAN_SIZE], size[HUMAN_SIZE], left[HUMAN_SIZE];
		snprintf(operation, sizeof operation, "%lld",
		         (long long)json_number(row, "operation"));
		human_size(json_number(row, "size"), size);
		format_expiry(row, left);
		table_row(table, (const char *const[]){operation, json_text(row, "owner"),
		                                       json_text(row, "node"), size, left,
		                                       json_text(row, "path")});
	}
	table_end(table);
}

static bool has_definition(const json_t *state)
{
	return json_truth(state, "whole") ||
	       json_text(json_array_get(json_member(state, "disks"), 0), "target")[0] != '\0';
}

static bool can_revert_to_any(const json_t *states)
{
	for (size_t i = 0; i < json_array_size(states); i++) {
		const json_t *state = json_array_get(states, i);
		if (has_definition(state) && !json_truth(state, "out_of_reach"))
			return true;
	}
	return false;
}

static void format_disks(const json_t *state, char *out, size_t size)
{
	const json_t *disks = json_member(state, "disks");
	snprintf(out, size, "%s%s", json_truth(state, "out_of_reach") ? "out of reach: " : "",
	         has_definition(state)                    ? "definition"
	         : json_member(state, "snapshot") != NULL ? "incomplete"
	                                                  : "only disks");
	for (size_t i = 0; has_definition(state) && i < json_array_size(disks); i++) {
		const char *contents = json_text(json_array_get(disks, i), "contents");
		bool kept = strcmp(contents, "kept") == 0;
		snprintf(out + strlen(out), size - strlen(out), ", %s%s%s%s",
		         json_text(json_array_get(disks, i), "target"), kept ? "" : " (",
		         kept ? "" : contents, kept ? "" : ")");
	}
	if (json_truth(state, "firmware_lost"))
		snprintf(out + strlen(out), size - strlen(out), ", firmware (lost)");
	if (json_truth(state, "unchecked"))
		snprintf(out + strlen(out), size - strlen(out), "; not checked");
}

static void show_states(const json_t *rows)
{
	static const struct column columns[] = {
	    {"ID", COLUMN_NUMBER},
	    {"STATE", COLUMN_WORD},
	    {"AGE", COLUMN_WORD},
	    {"NODE", COLUMN_WORD},
	    {"EXPIRES IN", COLUMN_WORD},
	    {"CONTENTS", COLUMN_WORD},
	    {0},
	};
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		char age[HUMAN_SIZE], left[HUMAN_SIZE], disks[1024], title[128], nodes[160];
		bool snapshot = json_member(row, "snapshot") != NULL;
		snprintf(title, sizeof title, "%s %s", snapshot ? "snapshot" : "before",
		         json_text(row, snapshot ? "snapshot" : "command"));
		snprintf(nodes, sizeof nodes, "%s%s%s", json_text(row, "node"),
		         json_member(row, "peer") != NULL ? "," : "", json_text(row, "peer"));
		human_duration(json_number(row, "age_ms"), age);
		format_expiry(row, left);
		format_disks(row, disks, sizeof disks);
		table_row(table, (const char *const[]){json_text(row, "id"), title, age, nodes,
		                                       left, disks});
	}
	table_end(table);
}

void show_history(const struct invocation *in, const json_t *result)
{
	const json_t *namesakes = json_member(result, "namesakes");
	if (json_array_size(json_member(result, "states")) == 0)
		printf("No earlier state is kept.\n");
	else
		show_states(json_member(result, "states"));
	if (json_member(result, "interrupted") != NULL)
		show_notice("%s", json_text(result, "interrupted"));
	else if (json_truth(result, "deleted") && !can_revert_to_any(json_member(result, "states")))
		show_notice("the machine no longer exists, and no revert can bring it back; for "
		            "its disks: essaim volume kept");
	else if (json_truth(result, "deleted"))
		show_notice(
		    "the machine no longer exists; to bring it back: essaim vm revert %s --to ID",
		    SHELL_WORD(json_text(result, "name")));
	for (size_t i = 0; i < json_array_size(namesakes); i++)
		show_notice("a deleted machine had that name too: essaim vm history %s",
		            json_string_value(json_array_get(namesakes, i)));
}

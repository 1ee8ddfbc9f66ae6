#include "node/cli/show/show_browse.h"

#include "actions/engine/verb.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"

struct cell {
	char text[32];
};

static struct cell size_cell(const json_t *row, const char *key, const char *unit)
{
	struct cell cell = {"?"};
	char size[SIZE_SAID];
	const json_t *bytes = json_member(row, key);
	if (bytes != NULL)
		say(cell.text, sizeof cell.text, "%s%s",
		    size_say((uint64_t)json_number_value(bytes), false, size), unit);
	return cell;
}

static struct cell number_cell(const json_t *row, const char *key, int digits, const char *unit)
{
	struct cell cell = {"?"};
	const json_t *number = json_member(row, key);
	if (number != NULL)
		say(cell.text, sizeof cell.text, "%.*f%s", digits, json_number_value(number), unit);
	return cell;
}

static struct cell seconds_cell(json_int_t ms)
{
	struct cell cell;
	say(cell.text, sizeof cell.text, "%.1fs", (double)ms / 1000);
	return cell;
}

/* One table of the lists that the nodes have under `key`, and then what it lacks. */
static void show_by_node(const json_t *result, const char *key, const struct column *columns,
                         void (*add)(struct libscols_table *, const char *, const json_t *))
{
	const json_t *nodes = json_member(result, "nodes"), *node, *row;
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; (node = json_array_get(nodes, i)) != NULL; i++) {
		for (size_t k = 0; (row = json_array_get(json_member(node, key), k)) != NULL; k++)
			add(table,
			    json_truth(result, "shared") ? "shared" : json_text(node, "node"), row);
	}
	table_end(table);
	for (size_t i = 0; (node = json_array_get(nodes, i)) != NULL; i++) {
		const char *name = json_text(node, "node");
		if (json_member(node, "unknown") != NULL)
			show_notice("The %s of %s are unknown: %s.", key, name,
			            json_text(node, "unknown"));
		else if (json_is_false(json_member(node, "complete")))
			show_notice("The list of %s is incomplete: essaim help storage files",
			            name);
		else if (json_array_size(json_member(node, key)) == 0)
			show_notice("%s has no %s.", name, key);
	}
}

static void add_file(struct libscols_table *table, const char *node, const json_t *file)
{
	table_row(table, (const char *const[]){json_text(file, "name"), node,
	                                       size_cell(file, "size", "").text,
	                                       size_cell(file, "allocated", "").text});
}

void show_storage_files(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {{"FILE", COLUMN_WORD},
	                                        {"NODE", COLUMN_WORD},
	                                        {"SIZE", COLUMN_NUMBER},
	                                        {"ALLOCATED", COLUMN_NUMBER},
	                                        {0}};
	show_by_node(result, "files", columns, add_file);
}

static void add_sample(struct libscols_table *table, const char *node, const json_t *sample)
{
	table_row(table,
	          (const char *const[]){node, seconds_cell(json_number(sample, "age_ms")).text,
	                                number_cell(sample, "cpu_percent", 0, "%").text,
	                                number_cell(sample, "load", 2, "").text,
	                                size_cell(sample, "memory_bytes", "").text,
	                                size_cell(sample, "network_in_bps", "/s").text,
	                                size_cell(sample, "network_out_bps", "/s").text});
}

void show_host_usage(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {{"NODE", COLUMN_WORD},     {"AGE", COLUMN_NUMBER},
	                                        {"CPU", COLUMN_NUMBER},    {"LOAD", COLUMN_NUMBER},
	                                        {"MEMORY", COLUMN_NUMBER}, {"IN", COLUMN_NUMBER},
	                                        {"OUT", COLUMN_NUMBER},    {0}};
	show_by_node(result, "samples", columns, add_sample);
}

void show_operation_steps(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {{"AFTER", COLUMN_NUMBER},
	                                        {"NODE", COLUMN_WORD},
	                                        {"EVENT", COLUMN_WORD},
	                                        {"STEP", COLUMN_TEXT},
	                                        {0}};
	const json_t *steps = json_member(result, "steps"), *step;
	json_int_t first_ms = json_number(json_array_get(steps, 0), "time_ms");
	struct libscols_table *table = table_begin(columns);
	char silent[512];
	for (size_t i = 0; (step = json_array_get(steps, i)) != NULL; i++)
		table_row(table, (const char *const[]){
				     seconds_cell(json_number(step, "time_ms") - first_ms).text,
				     json_text(step, "node"), json_text(step, "event"),
				     json_text(step, "text")});
	table_end(table);
	show_names(json_member(result, "silent"), "", silent, sizeof silent);
	if (silent[0] != '\0')
		show_notice("Steps may be missing: no answer from %s.", silent);
	else if (json_array_size(steps) == 0)
		show_notice("No host remembers a step of it: essaim help op steps");
}

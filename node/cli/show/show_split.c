/*
 * show_split.c: the preview of `drbd recover`.
 */
#include <string.h>

#include "node/cli/recover.h"
#include "node/cli/show/show.h"
#include "node/cli/terminal/human.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"
#include "proto/text/shell.h"

#define CELL_SIZE 256

static const json_t *volume_named(const json_t *side, const char *name)
{
	const json_t *volumes = json_member(side, "volumes");
	for (size_t i = 0; i < json_array_size(volumes); i++) {
		if (strcmp(json_text(json_array_get(volumes, i), "name"), name) == 0)
			return json_array_get(volumes, i);
	}
	return NULL;
}

static bool changed_is(const json_t *volume, const char *word)
{
	return strcmp(json_text(volume, "changed"), word) == 0;
}

static const char *title_of(const char *name)
{
	if (strcmp(name, "_metadata") == 0)
		return "(LVM metadata)";
	return strcmp(name, "_unallocated") == 0 ? "(free space)" : name;
}

static void describe_change(const json_t *side, const json_t *volume, char out[CELL_SIZE])
{
	char size[HUMAN_SIZE];
	human_size(json_number(volume, "changed_bytes"), size);
	if (json_number(volume, "changed_bytes") > 0)
		snprintf(out, CELL_SIZE, "%s%s", json_truth(side, "exact") ? "" : "at least ",
		         size);
	else
		snprintf(out, CELL_SIZE, "%s",
		         volume == NULL ? "not there" : json_text(volume, "changed"));
}

static void add_volume(struct libscols_table *table, const json_t *const sides[2], const char *name)
{
	char changes[2][CELL_SIZE], machines[2][CELL_SIZE], both[2 * CELL_SIZE + 2];
	for (int i = 0; i < 2; i++) {
		const json_t *volume = volume_named(sides[i], name);
		describe_change(sides[i], volume, changes[i]);
		show_names(json_member(volume, "machines"), "", machines[i], CELL_SIZE);
	}
	if (strcmp(machines[0], machines[1]) == 0)
		machines[1][0] = '\0';
	snprintf(both, sizeof both, "%s%s%s", machines[0],
	         machines[0][0] != '\0' && machines[1][0] != '\0' ? ", " : "", machines[1]);
	table_row(table, (const char *const[]){title_of(name), both[0] != '\0' ? both : "-",
	                                       changes[0], changes[1]});
}

static void show_changes(const json_t *const sides[2])
{
	char titles[2][CELL_SIZE];
	for (int i = 0; i < 2; i++)
		snprintf(titles[i], CELL_SIZE, "CHANGED ON %s", json_text(sides[i], "node"));
	const struct column columns[] = {{"VOLUME", COLUMN_WORD},
	                                 {"MACHINES", COLUMN_TEXT},
	                                 {titles[0], COLUMN_WORD},
	                                 {titles[1], COLUMN_WORD},
	                                 {0}};
	struct libscols_table *table = table_begin(columns);
	for (int i = 0; i < 2; i++) {
		const json_t *volumes = json_member(sides[i], "volumes");
		for (size_t k = 0; k < json_array_size(volumes); k++) {
			const char *name = json_text(json_array_get(volumes, k), "name");
			if (i == 0 || volume_named(sides[0], name) == NULL)
				add_volume(table, sides, name);
		}
	}
	table_end(table);
}

static void show_side(const json_t *side)
{
	char size[HUMAN_SIZE], running[CELL_SIZE];
	human_size(json_number(side, "changed_bytes"), size);
	show_names(json_member(side, "running"), "no machine", running, sizeof running);
	show_field("side", "%s: %s, %s changed, runs %s", json_text(side, "node"),
	           json_text(side, "role"), size, running);
}

static void show_loss(const json_t *kept, const json_t *lost)
{
	const json_t *volumes = json_member(lost, "volumes");
	char list[1024] = "", changed[HUMAN_SIZE], room[HUMAN_SIZE];
	uint64_t size = 0;
	for (size_t i = 0; i < json_array_size(volumes); i++) {
		const json_t *volume = json_array_get(volumes, i);
		size_t used = strlen(list);
		if (changed_is(volume, "no"))
			continue;
		size += (uint64_t)json_number(volume, "size");
		snprintf(list + used, sizeof list - used, "%s%s%s", used > 0 ? ", " : "",
		         changed_is(volume, "yes") ? "" : "possibly ",
		         title_of(json_text(volume, "name")));
	}
	human_size(json_number(lost, "changed_bytes"), changed);
	human_size((int64_t)size, room);
	if (list[0] == '\0')
		show_field("--keep", "%s: discards no change of a volume", json_text(kept, "node"));
	else
		show_field("--keep",
		           "%s: discards the %s written on %s (%s); the undo copy takes about %s",
		           json_text(kept, "node"), changed, json_text(lost, "node"), list, room);
}

static void show_merge(const json_t *merge)
{
	if (json_truth(merge, "possible"))
		show_field("--merge",
		           "keeps the changes of both sides, and shuts down the machines of both");
	char reasons[2048];
	snprintf(reasons, sizeof reasons, "%s", json_text(merge, "why"));
	for (char *rest = reasons, *why; (why = strsep(&rest, "\n")) != NULL;) {
		if (*why != '\0')
			show_field("--merge", "%s", why);
	}
}

static void show_unfinished(const char *name, const json_t *recovery)
{
	show_field("recovery", "begun by operation %lld, and not finished",
	           (long long)json_number(recovery, "operation"));
	show_field("continue", "essaim drbd recover %s --keep %s%s", SHELL_WORD(name),
	           json_text(recovery, "keep"), json_truth(recovery, "merge") ? " --merge" : "");
	show_field("give up", "essaim drbd recover %s --abandon", SHELL_WORD(name));
}

static void show_advice(const char *name, const json_t *result, const json_t *const sides[2])
{
	const char *suggested = json_text(result, "suggested");
	bool merges = json_truth(json_member(result, "merge"), "possible") &&
	              json_number(sides[0], "changed_bytes") > 0 &&
	              json_number(sides[1], "changed_bytes") > 0;
	if (suggested[0] != '\0')
		show_field("suggested", "%skeep %s, because %s", merges ? "merge; or else " : "",
		           suggested, json_text(result, "reason"));
	else if (merges)
		show_field("suggested", "merge, because the sides changed different volumes");
	else
		show_field("suggested", "none, because %s", json_text(result, "reason"));
	if (!json_truth(result, "managed"))
		show_field("first", "essaim drbd adopt %s", SHELL_WORD(name));
	if (merges)
		show_field("repair", "essaim drbd recover %s --merge", SHELL_WORD(name));
	else
		show_field("repair", "essaim drbd recover %s --keep %s", SHELL_WORD(name),
		           suggested[0] != '\0' ? suggested : "NODE");
}

void show_split(const struct invocation *in, const json_t *result)
{
	const char *name = json_text(in->args, "name");
	const json_t *list = json_member(result, "sides");
	const json_t *const sides[2] = {json_array_get(list, 0), json_array_get(list, 1)};
	show_field("resource", "%s", json_text(result, "resource"));
	if (json_member(result, "unfinished") != NULL) {
		show_unfinished(name, json_member(result, "unfinished"));
		return;
	}
	show_side(sides[0]);
	show_side(sides[1]);
	putchar('\n');
	show_changes(sides);
	putchar('\n');
	show_loss(sides[0], sides[1]);
	show_loss(sides[1], sides[0]);
	show_merge(json_member(result, "merge"));
	show_advice(name, result, sides);
	putchar('\n');
	show_notice("This is an estimate, and nothing was changed.%s",
	            json_truth(sides[0], "exact") && json_truth(sides[1], "exact")
	                ? ""
	                : " 'possibly' marks what DRBD cannot tell now; the repair looks again "
	                  "once the machines are off.");
}

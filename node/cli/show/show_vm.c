/*
 * Virtual machines, for people.
 */
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/terminal/reasons.h"
#include "node/cli/show/show.h"
#include "node/cli/terminal/table.h"
#include "proto/text/shell.h"

#include <stdio.h>
#include <string.h>

static void age_text(const json_t *row, char out[HUMAN_SIZE])
{
	json_int_t ms = json_number(row, "age_ms");
	if (ms >= 0 && ms < 10000) /* it would have told of a change */
		snprintf(out, HUMAN_SIZE, "now");
	else
		human_duration(ms, out);
}

/* Nodes that could not look: what is shown of them is old. */
static void note_blind(const json_t *nodes)
{
	size_t i;
	json_t *row;
	json_array_foreach(nodes, i, row)
	{
		const char *state = json_text(row, "libvirt");
		if (strcmp(state, "unknown") == 0 && json_number(row, "age_ms") < 0)
			show_notice("%s has not reported its machines", json_text(row, "node"));
		else if (strcmp(state, "unknown") == 0 || strcmp(state, "stuck") == 0)
			show_notice("%s: its libvirt has not answered for %s", json_text(row, "node"), show_duration(row, "age_ms"));
		else if (strcmp(state, "blind") == 0)
			show_notice("%s cannot list its machines: its essaimd runs without essaim-hand", json_text(row, "node"));
	}
}

/* Most are where they belong, and names of hosts are long. */
static const char *placed_text(const json_t *row)
{
	if (!json_truth(row, "managed"))
		return "-";
	return strcmp(json_text(row, "placed"), json_text(row, "node")) == 0 ? "here" : json_text(row, "placed");
}

static const char *state_text(const json_t *row)
{
	if (json_truth(row, "template") && strcmp(json_text(row, "state"), "off") == 0)
		return "template";
	return json_truth(row, "saved") && strcmp(json_text(row, "state"), "off") == 0 ? "saved" : json_text(row, "state");
}

static void note_unprotected(const json_t *row)
{
	if (*json_text(row, "ha_reason") && !json_truth(row, "protected") && strcmp(json_text(row, "ha_status"), "stopped") != 0 &&
	    strcmp(placed_text(row), "here") == 0)
		show_notice("%s is not protected: %s", json_text(row, "name"), json_text(row, "ha_reason"));
}

void show_protection(const json_t *row)
{
	bool wanted = strcmp(json_text(row, "failover"), "fast") == 0;
	if (strcmp(json_text(row, "failover_in_effect"), "fast") == 0)
		show_field("failover", "%s", wanted ? "fast" : "fast, until its host guards it with a watchdog");
	else if (wanted)
		show_field("failover", "fast, but that is not in effect");
	if (json_truth(row, "protected"))
		show_field("protected", "yes: if its host died now, it would start on %s", json_text(row, "failover_to"));
	else if (*json_text(row, "ha_reason"))
		show_field("protected", "no: %s", json_text(row, "ha_reason"));
}

static bool is_container(const json_t *row)
{
	return strcmp(json_text(row, "kind"), "container") == 0;
}

void show_vms(const struct invocation *in, const json_t *result)
{
	struct column columns[] = {
	    {"VM", COLUMN_TEXT}, {"NODE", COLUMN_WORD}, {"PLACED", COLUMN_WORD}, {"STATE", COLUMN_WORD}, {"CPUS", COLUMN_NUMBER},
	    {"MEMORY", COLUMN_NUMBER}, {"SEEN", COLUMN_WORD}, {"HA", COLUMN_WORD}, {NULL, COLUMN_WORD}, {NULL, COLUMN_WORD}, {0},
	};
	const json_t *list = json_member(result, "vms");
	size_t i;
	json_t *row;
	if (json_array_size(list) == 0) {
		printf("%s\n", *json_text(in->args, "tag")    ? "No virtual machine has that tag."
				: *json_text(in->args, "node") ? "That node sees no virtual machine."
							       : "No node sees a virtual machine.");
		note_blind(json_member(result, "nodes"));
		return;
	}
	bool kinds = false, backups = false; /* The last columns appear only beside a container or a backup. */
	json_array_foreach(list, i, row)
	{
		kinds = kinds || is_container(row);
		backups = backups || (in->wide && json_member(row, "backup_age_seconds") != NULL);
	}
	struct column *optional = columns + sizeof columns / sizeof columns[0] - 3;
	if (kinds)
		optional++->title = "KIND";
	if (backups)
		optional->title = "BACKUP";
	struct libscols_table *table = table_begin(columns);
	json_array_foreach(list, i, row)
	{
		char memory[HUMAN_SIZE], age[HUMAN_SIZE], cpus[24], backup[HUMAN_SIZE] = "none";
		if (json_member(row, "backup_age_seconds") != NULL)
			human_duration(json_number(row, "backup_age_seconds") * 1000, backup);
		human_size(json_number(row, "memory"), memory);
		snprintf(cpus, sizeof cpus, "%lld", (long long)json_number(row, "cpus"));
		age_text(row, age);
		table_row(table, (const char *const[]){json_text(row, "name"), json_text(row, "node"),
						       placed_text(row), state_text(row), cpus,
						       memory, age, json_truth(row, "protected") ? "protected" : *json_text(row, "ha") ? json_text(row, "ha") : "no",
						       !kinds ? backup : is_container(row) ? "container" : "vm", backup});
	}
	table_end(table);
	if (in->wide)
		show_vms_usage(list);
	json_array_foreach(list, i, row)
		note_unprotected(row);
	note_blind(json_member(result, "nodes"));
	if (json_number(result, "more") > 0)
		show_notice("%lld more are not shown: a node reports at most 512 machines", (long long)json_number(result, "more"));
}

static void show_disks(const json_t *row)
{
	size_t i;
	json_t *disk;
	json_array_foreach(json_member(row, "disks"), i, disk)
		show_field(i == 0 ? "disks" : "", "%s %s%s%s%s", json_text(disk, "target"), json_text(disk, "storage"),
		           *json_text(disk, "storage") ? ": " : "", *json_text(disk, "source") ? json_text(disk, "source") : "(empty)",
		           json_truth(disk, "removable") ? ", removable" : "");
}

static bool is_shown(const json_t *row, const json_t *need)
{
	size_t i;
	json_t *disk;
	json_array_foreach(json_member(row, "disks"), i, disk)
	{
		if (*json_text(disk, "source") && strcmp(json_text(disk, "source"), json_text(need, "source")) == 0)
			return true;
	}
	return strcmp(json_text(need, "kind"), "bridge") == 0;
}

static void show_needs(const json_t *row)
{
	size_t i, shown = 0;
	json_t *need;
	json_array_foreach(json_member(row, "needs"), i, need)
	{
		const char *target = json_text(need, "target"), *source = json_text(need, "source");
		if (!is_shown(row, need))
			show_field(shown++ == 0 ? "needs" : "", "%s%s%s%s%s%s", target, *target ? " " : "", json_text(need, "kind"),
				   *source ? ": " : "", source, strcmp(json_text(need, "when"), "snapshot") == 0 ? ", for a snapshot" : "");
	}
}

static void show_edits(const json_t *row)
{
	const char *name = json_text(row, "libvirt_name");
	if (json_member(row, "interrupted") != NULL) {
		show_field("blocked", "%s", json_text(row, "interrupted"));
		return;
	}
	if (!json_truth(row, "edited") || strcmp(placed_text(row), "here") != 0)
		return;
	show_field("edited", "%s in libvirt, and the cluster has not recorded that:",
		   strcmp(name, json_text(row, "name")) == 0 ? "changed" : "renamed");
	show_field("", "essaim vm adopt %s", SHELL_WORD(name));
}

static void show_obstacles(const json_t *row)
{
	json_t *reasons = reasons_json(json_text(row, "ha_obstacles"));
	show_field("ha", "restart, but no other host could start it:");
	reasons_print(stdout, reasons);
	json_decref(reasons);
}

static void show_autostart(const json_t *row)
{
	json_int_t order = json_number(row, "order");
	if (json_truth(row, "autostart") && order > 0)
		show_field("autostart", "yes, order %lld", (long long)order);
	else
		show_field("autostart", "%s", json_truth(row, "autostart") ? "yes" : "no");
}

/* What it has now; and what it is defined with, if that was changed since its start. */
static void show_sizes(const json_t *row)
{
	const json_t *defined = json_member(row, "defined");
	char memory[HUMAN_SIZE];
	human_size(json_number(row, "memory"), memory);
	show_field("takes", "%lld cpu%s, %s", (long long)json_number(row, "cpus"), plural(json_number(row, "cpus")), memory);
	if (defined == NULL || (json_number(defined, "memory") == json_number(row, "memory") && json_number(defined, "cpus") == json_number(row, "cpus")))
		return;
	human_size(json_number(defined, "memory"), memory);
	show_field("defined", "with %lld cpu%s, %s, as recorded in the cluster", (long long)json_number(defined, "cpus"), plural(json_number(defined, "cpus")), memory);
}

static void show_placement(const json_t *row)
{
	char names[1100]; /* 16 node names */
	show_names(json_member(row, "nodes"), "", names, sizeof names);
	if (names[0] != '\0')
		show_field("nodes", "only %s", names);
	show_names(json_member(row, "shares_host_with"), "", names, sizeof names);
	if (*json_text(row, "apart"))
		show_field("apart", "%s%s%s", json_text(row, "apart"), names[0] != '\0' ? ", but it shares its host with " : "", names);
}

void show_vm(const struct invocation *in, const json_t *result)
{
	size_t i;
	json_t *row;
	json_array_foreach(json_member(result, "vms"), i, row)
	{
		char age[HUMAN_SIZE], bridges[200];
		show_names(json_member(row, "bridges"), "none", bridges, sizeof bridges);
		age_text(row, age);
		if (i > 0)
			printf("\n");
		show_field("vm", "%s", json_text(row, "name"));
		if (is_container(row))
			show_field("kind", "container");
		show_field("uuid", "%s", json_text(row, "uuid"));
		show_field("node", "%s", json_text(row, "node"));
		if (json_truth(row, "managed"))
			show_field("placed", "on %s", json_text(row, "placed"));
		else
			show_field("placed", "nowhere, because essaim does not manage it: essaim vm adopt %s", SHELL_WORD(json_text(row, "name")));
		show_field("state", "%s, seen %s%s", state_text(row), age, strcmp(age, "now") == 0 ? "" : " ago");
		if (json_truth(row, "io_error") && strcmp(json_text(row, "kind"), "container") == 0)
			show_field("root", "read-only after an error: essaim doctor explain CT_READ_ONLY");
		else if (json_truth(row, "io_error"))
			show_field("paused", "by an I/O error: its storage is full or has failed");
		show_sizes(row);
		show_disks(row);
		show_field("bridges", "%s", bridges);
		show_vm_usage(row);
		show_needs(row);
		show_edits(row);
		show_autostart(row);
		if (*json_text(row, "ha_obstacles"))
			show_obstacles(row);
		else if (*json_text(row, "ha") && strcmp(json_text(row, "ha"), "no") != 0)
			show_field("ha", "%s", json_member(row, "protected") != NULL ? "restart"
					       : strcmp(json_text(row, "ha"), "restart") == 0
						       ? "restart: it is started elsewhere if its host dies"
						       : "restart, but its host does not guard it: see essaim vm why");
		show_protection(row);
		show_placement(row);
		if (*json_text(row, "tags"))
			show_field("tags", "%s", json_text(row, "tags"));
	}
}

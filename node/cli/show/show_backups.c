#include "node/cli/show/show_backups.h"

#include <string.h>
#include <time.h>

#include "node/cli/terminal/human.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"

void show_repository_added(const struct invocation *in, const json_t *result)
{
	printf("The repository '%s' was %s.\n", json_text(result, "name"),
	       json_truth(result, "created") ? "created" : "opened");
	if (json_member(result, "password") != NULL)
		printf(
		    "Its password is:\n\n    %s\n\n"
		    "Keep it outside the cluster. Without it, no backup can be restored after the\n"
		    "cluster is lost.\n",
		    json_text(result, "password"));
}

void show_repository_password(const struct invocation *in, const json_t *result)
{
	puts(json_text(result, "password"));
}

void show_repositories(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {
	    {"NAME", COLUMN_WORD}, {"LOCATION", COLUMN_WORD}, {"PROBLEM", COLUMN_WORD}, {0}};
	const json_t *rows = json_member(result, "repositories");
	if (json_array_size(rows) == 0) {
		printf("There is no repository: essaim help repository add\n");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		table_row(table,
		          (const char *const[]){json_text(row, "name"), json_text(row, "location"),
		                                json_truth(row, "damaged") ? "damaged" : ""});
	}
	table_end(table);
}

static void warn_of_unreadable(const json_t *rows)
{
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		fprintf(stderr,
		        "essaim: backups of '%s' may be missing: ", json_text(row, "repository"));
		human_print(stderr, json_text(row, "why"));
		fputc('\n', stderr);
	}
}

/* Machines of one name are told apart by the end of their UUIDs. */
static void name_machine(const json_t *rows, const json_t *row, char *out, size_t size)
{
	const char *name = json_text(row, "name"), *uuid = json_text(row, "uuid");
	snprintf(out, size, "%s", name);
	for (size_t i = 0; strlen(uuid) > 8 && i < json_array_size(rows); i++) {
		const json_t *other = json_array_get(rows, i);
		if (strcmp(json_text(other, "name"), name) == 0 &&
		    strcmp(json_text(other, "uuid"), uuid) != 0) {
			snprintf(out, size, "%s (%s)", name, uuid + strlen(uuid) - 8);
			return;
		}
	}
}

#define TARGETS_SIZE 256
#define TIME_SIZE 32

static const char *time_text(const json_t *ms, char out[TIME_SIZE])
{
	struct tm date;
	if (ms == NULL || localtime_r(&(time_t){json_integer_value(ms) / 1000}, &date) == NULL ||
	    strftime(out, TIME_SIZE, "%Y-%m-%d %H:%M:%S", &date) == 0)
		snprintf(out, TIME_SIZE, "?");
	return out;
}

static void add_targets(const json_t *disks, char out[TARGETS_SIZE])
{
	for (size_t i = 0; i < json_array_size(disks); i++) {
		const json_t *disk = json_array_get(disks, i);
		snprintf(out + strlen(out), TARGETS_SIZE - strlen(out), "%s%s",
		         out[0] != '\0' ? "," : "",
		         json_is_string(disk) ? json_string_value(disk)
		                              : json_text(disk, "target"));
	}
}

static const char *owner_note(const json_t *row)
{
	if (json_truth(row, "own") || json_truth(row, "foreign"))
		return "";
	return json_text(row, "owner")[0] != '\0' ? "copy" : "no owner";
}

static const char *flaw_of(const json_t *row)
{
	const char *consistency = json_text(row, "consistency");
	if (json_truth(row, "omits_disks"))
		return "a disk is left out";
	if (strcmp(consistency, "freeze_failed") == 0)
		return "its agent did not freeze it";
	return strcmp(consistency, "unfrozen") == 0 ? "not frozen" : "";
}

static void add_note(char out[TARGETS_SIZE], const char *title, const char *text)
{
	if (text[0] != '\0')
		snprintf(out + strlen(out), TARGETS_SIZE - strlen(out), "%s%s%.100s",
		         out[0] != '\0' ? ", " : "", title, text);
}

static void add_backup(struct libscols_table *table, const json_t *row, const char *machine)
{
	char when[TIME_SIZE], size[HUMAN_SIZE], without[TARGETS_SIZE] = "",
						disks[TARGETS_SIZE] = "", notes[TARGETS_SIZE] = "";
	time_text(json_member(row, "time_ms"), when);
	add_targets(json_member(row, "excluded"), without);
	add_targets(json_member(row, "omitted"), without);
	add_targets(json_member(row, "disks"), disks);
	add_note(notes, "without ", without);
	add_note(notes, "", flaw_of(row));
	add_note(notes, "", owner_note(row));
	if (json_truth(row, "foreign"))
		add_note(notes, "owner ", json_text(row, "owner"));
	human_size(json_number(row, "size"), size);
	table_row(table, (const char *const[]){
			     json_text(row, "id"), machine, when, size,
			     json_text(row, "repository"), json_text(row, "label"), notes,
			     json_member(row, "disks") != NULL ? disks : "unknown",
			     json_text(row, "consistency"), json_text(row, "job")});
}

void show_backups(const struct invocation *in, const json_t *result)
{
	const struct column columns[] = {
	    {"ID", COLUMN_WORD},
	    {"MACHINE", COLUMN_WORD},
	    {"TIME", COLUMN_WORD},
	    {"DATA", COLUMN_NUMBER},
	    {"REPOSITORY", COLUMN_WORD},
	    {"LABEL", COLUMN_WORD},
	    {"NOTES", COLUMN_WORD},
	    {json_truth(in->args, "wide") ? "DISKS" : NULL, COLUMN_WORD},
	    {"STATE", COLUMN_WORD},
	    {"JOB", COLUMN_WORD},
	    {0},
	};
	const json_t *rows = json_member(result, "backups");
	warn_of_unreadable(json_member(result, "unreadable"));
	if (json_array_size(json_member(result, "incomplete")) > 0)
		fprintf(
		    stderr,
		    "essaim: snapshots that belong to no complete backup: %zu; --json lists them\n",
		    json_array_size(json_member(result, "incomplete")));
	if (json_array_size(rows) == 0) {
		printf("No backups were found in the repositories of: essaim repository list\n");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		char machine[128];
		name_machine(rows, row, machine, sizeof machine);
		add_backup(table, row, machine);
	}
	table_end(table);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		if (json_is_true(json_member(row, "doubtful")))
			printf("%s was read from one of two DRBD copies that may have differed.\n",
			       json_text(row, "id"));
	}
}

void show_backup_status(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {
	    {"MACHINE", COLUMN_WORD},
	    {"AGE", COLUMN_WORD},
	    {"REPOSITORY", COLUMN_WORD},
	    {"PROBLEM", COLUMN_WORD},
	    {0},
	};
	const json_t *rows = json_member(result, "machines");
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		char age[HUMAN_SIZE] = "no backup", problem[64] = "";
		if (json_member(row, "age_seconds") != NULL)
			human_duration(json_number(row, "age_seconds") * 1000, age);
		if (json_truth(row, "failed"))
			snprintf(problem, sizeof problem, "failed: essaim op show %lld",
			         (long long)json_number(row, "operation"));
		else if (json_truth(row, "overdue"))
			snprintf(problem, sizeof problem, "overdue");
		else if (json_truth(row, "uncovered"))
			snprintf(problem, sizeof problem, "no job backs it up");
		else
			snprintf(problem, sizeof problem, "%s", flaw_of(row));
		table_row(table, (const char *const[]){json_text(row, "name"), age,
		                                       json_text(row, "repository"), problem});
	}
	table_end(table);
}

/* ---- files in a backup ---- */

static void print_source(const json_t *result)
{
	char when[TIME_SIZE];
	human_print(stdout, json_member(result, "path") != NULL ? json_text(result, "path")
	                                                        : "The file systems");
	printf(" in the backup %s of %s", json_text(result, "backup"),
	       time_text(json_member(result, "time_ms"), when));
}

static void show_file_systems(const json_t *rows)
{
	static const struct column columns[] = {{"NAME", COLUMN_WORD},   {"TYPE", COLUMN_WORD},
	                                        {"SIZE", COLUMN_NUMBER}, {"LABEL", COLUMN_WORD},
	                                        {"NOTES", COLUMN_WORD},  {0}};
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		char size[HUMAN_SIZE], note[96] = "";
		human_size(json_number(row, "size"), size);
		if (!json_truth(row, "supported"))
			snprintf(note, sizeof note, "needs backup restore --disk %s",
			         json_text(row, "disk"));
		table_row(table,
		          (const char *const[]){json_text(row, "name"), json_text(row, "type"),
		                                size, json_text(row, "label"), note});
	}
	table_end(table);
}

static void show_entries(const json_t *rows)
{
	static const struct column columns[] = {{"TYPE", COLUMN_WORD},     {"SIZE", COLUMN_NUMBER},
	                                        {"MODIFIED", COLUMN_WORD}, {"NAME", COLUMN_WORD},
	                                        {"NOTES", COLUMN_TEXT},    {0}};
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		char size[HUMAN_SIZE] = "", when[TIME_SIZE], notes[TARGETS_SIZE] = "";
		if (strcmp(json_text(row, "type"), "file") == 0)
			human_size(json_number(row, "size"), size);
		add_note(notes, "to ", json_text(row, "target"));
		add_note(notes, "", json_text(row, "unreadable"));
		table_row(table,
		          (const char *const[]){json_text(row, "type"), size,
		                                time_text(json_member(row, "modified_ms"), when),
		                                json_text(row, "name"), notes});
	}
	table_end(table);
}

void show_backup_files(const struct invocation *in, const json_t *result)
{
	print_source(result);
	puts(":");
	if (json_member(result, "file_systems") != NULL)
		show_file_systems(json_member(result, "file_systems"));
	else
		show_entries(json_member(result, "entries"));
	if (json_number(result, "not_listed") > 0)
		printf("%lld more entries are not listed. 'backup extract' fetches them all.\n",
		       json_number(result, "not_listed"));
}

void show_extracted(const struct invocation *in, const json_t *result)
{
	char size[HUMAN_SIZE];
	print_source(result);
	fputs(json_truth(in->args, "dry_run") ? " would be written to " : " was written to ",
	      stdout);
	human_print(stdout, json_text(result, "output"));
	human_size(json_number(result, "size"), size);
	if (json_member(result, "size") != NULL)
		printf(" (%s)", size);
	puts(".");
}

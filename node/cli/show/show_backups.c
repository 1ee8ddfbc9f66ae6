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

void show_backups(const struct invocation *in, const json_t *result)
{
	static const struct column columns[] = {
	    {"ID", COLUMN_WORD},         {"MACHINE", COLUMN_WORD},
	    {"TIME", COLUMN_WORD},       {"DATA", COLUMN_NUMBER},
	    {"REPOSITORY", COLUMN_WORD}, {"LABEL", COLUMN_WORD},
	    {"WITHOUT", COLUMN_WORD},    {0},
	};
	const json_t *rows = json_member(result, "backups");
	warn_of_unreadable(json_member(result, "unreadable"));
	if (json_array_size(rows) == 0) {
		printf("No backups were found in the repositories of: essaim repository list\n");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		char when[32] = "?", size[HUMAN_SIZE], without[128] = "", machine[128];
		name_machine(rows, row, machine, sizeof machine);
		const json_t *excluded = json_member(row, "excluded");
		time_t seconds = json_number(row, "time_ms") / 1000;
		struct tm date;
		if (localtime_r(&seconds, &date) != NULL)
			strftime(when, sizeof when, "%Y-%m-%d %H:%M:%S", &date);
		for (size_t j = 0; json_is_string(json_array_get(excluded, j)); j++)
			snprintf(without + strlen(without), sizeof without - strlen(without),
			         "%s%s", j > 0 ? "," : "",
			         json_string_value(json_array_get(excluded, j)));
		human_size(json_number(row, "size"), size);
		table_row(table, (const char *const[]){json_text(row, "id"), machine, when, size,
		                                       json_text(row, "repository"),
		                                       json_text(row, "label"), without});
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
		table_row(table, (const char *const[]){json_text(row, "name"), age,
		                                       json_text(row, "repository"), problem});
	}
	table_end(table);
}

#include "node/requests/requests_backups.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/backup/coverage.h"
#include "actions/backup/last_backup.h"
#include "actions/backup/verb_backup.h"
#include "actions/programs.h"
#include "actions/storage/open_backups.h"
#include "actions/vm/verb_vm_many.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_client.h"
#include "node/runner/engine_body.h"
#include "node/runner/hand_client.h"
#include "node/runner/ledger_export.h"
#include "proto/text/text.h"

#define QUERIES_MAX 4 /* Each takes a job of the hand, and restic's memory. */
#define FAILED "the repository cannot be used on this node"

static struct query {
	struct control *control; /* NULL: the slot is free */
	uint64_t client;
	backup_answered *done;
} queries[QUERIES_MAX];

static struct vm_kept machine; /* large, and used for the length of one call */

static const struct engine_view *view_of(const struct client *client, struct now *now)
{
	body_clock_read(now);
	return engine_body_view(client->body->engine, now);
}

/* Takes `row`. */
static void insert_by_name(json_t *rows, json_t *row)
{
	size_t at = json_array_size(rows);
	while (at > 0 &&
	       strcmp(json_text(json_array_get(rows, at - 1), "name"), json_text(row, "name")) > 0)
		at--;
	json_array_insert_new(rows, at, row);
}

void verb_repository_list(struct client *client, const json_t *args)
{
	struct repository each;
	struct now now;
	const struct engine_view *view = view_of(client, &now);
	json_t *rows = json_array();
	for (uint32_t cursor = 0; repository_next(view, &cursor, &each);)
		insert_by_name(rows, json_pack("{s:s, s:s, s:b}", "name", each.name, "location",
		                               each.location, "damaged", each.damaged != 0));
	client_done(client, json_pack("{s:o}", "repositories", rows));
}

void verb_backup_status(struct client *client, const json_t *args)
{
	struct now now;
	const struct engine_view *view = view_of(client, &now);
	json_t *rows = json_array();
	for (uint32_t cursor = 0; vm_next(view, &cursor, &machine);) {
		struct last_backup last = last_backup_of(view, &machine.row.uuid);
		json_t *row = json_pack("{s:s, s:b, s:b}", "name", machine.row.name, "failed",
		                        last.failed != 0, "overdue",
		                        last_backup_is_overdue(view, &machine.row, now.wall));
		json_object_set_new(row, "uncovered",
		                    json_boolean(backup_is_uncovered(view, &machine.row)));
		if (last.failed != 0)
			json_object_set_new(row, "operation",
			                    json_integer((json_int_t)last.failed));
		if (last.saved_seconds != 0)
			json_object_update_new(
			    row,
			    json_pack("{s:s, s:I}", "repository", last.repository, "age_seconds",
			              (json_int_t)(now.wall / SECOND - last.saved_seconds)));
		if (last.consistency[0] != '\0')
			json_object_update_new(row, json_pack("{s:s, s:b}", "consistency",
			                                      last.consistency, "omits_disks",
			                                      last.omits));
		insert_by_name(rows, row);
	}
	client_done(client, json_pack("{s:o}", "machines", rows));
}

/* ---- the helper ---- */

static void on_helper_done(void *context, const struct hand_result *result)
{
	struct query *query = context;
	struct client *client = control_client(query->control, query->client);
	struct step_why why;
	query->control = NULL;
	if (client == NULL)
		return;
	json_t *answer = result->outcome == HAND_EXITED && result->code == 0
	                     ? json_loadb((const char *)result->out.data, result->out.size, 0, NULL)
	                     : NULL;
	if (answer != NULL) {
		json_object_update(answer, client->kept);
		query->done(client, answer);
		return;
	}
	volume_failed(&(struct command_result){.code = result->code, .err = result->error}, &why,
	              STEP_FAILED);
	if (result->outcome == HAND_TIMED_OUT)
		verdict_why(&why, STEP_FAILED, "it has not answered for %d s",
		            BACKUP_QUERY_SECONDS);
	else if (result->sentence[0] != '\0')
		verdict_why(&why, STEP_FAILED, "%s", result->sentence);
	client_refuse(client, CODE_FAILED, "essaim repository list", FAILED, "%s", why.text);
}

/* Takes `request`. `line` becomes the helper's connection to the daemon. */
static void start_helper(struct client *client, const char *word, json_t *request, int line,
                         backup_answered *done)
{
	bool extracts = strcmp(json_text(request, "action"), "extract") == 0;
	struct hand_view hand;
	struct query *query = queries;
	char *input = json_dumps(request, JSON_COMPACT);
	json_decref(request);
	hand_look(client->body->hand, &hand);
	while (query < queries + QUERIES_MAX && query->control != NULL)
		query++;
	if (hand.standing != HAND_STANDING_JOINED) {
		client_refuse(client, CODE_FAILED, "systemctl status essaim-hand", FAILED,
		              "essaim-hand is not running here: run the command on a host");
	} else if (query == queries + QUERIES_MAX || input == NULL || line < 0) {
		client_refuse(client, ERROR_LIMIT_REACHED, "essaim repository list", FAILED,
		              "a node reads repositories for at most %d commands at once",
		              QUERIES_MAX);
	} else {
		struct hand_request order = {.program = PROGRAM_BACKUP,
		                             .count = 1,
		                             .arguments = &word,
		                             .input = text_bytes(input),
		                             .deadline = extracts ? PROGRAM_DEADLINE_MAX
		                                                  : BACKUP_QUERY_SECONDS * SECOND,
		                             .line = line};
		*query = (struct query){client->control, client->id, done};
		if (hand_run(client->body->hand, &order, on_helper_done, query) == 0)
			query->control = NULL;
	}
	free(input);
}

static void run_helper(struct client *client, const char *word, json_t *request)
{
	int agent = ledger_export_start(client->body->config.socket);
	start_helper(client, word, request, agent, client_done);
	if (agent >= 0)
		close(agent);
}

static bool find_repository(struct client *client, const char *name, struct repository *out)
{
	struct step_why why;
	struct now now;
	if (repository_find(view_of(client, &now), name, out, &why) == 0)
		return true;
	client_refuse(client, ERROR_NOT_FOUND, "essaim repository list", "no such repository", "%s",
	              why.text);
	return false;
}

void verb_show_repository_password(struct client *client, const json_t *args)
{
	struct repository repository;
	if (find_repository(client, json_text(args, "name"), &repository))
		client_done(client, json_pack("{s:s, s:s}", "name", repository.name, "password",
		                              repository.password));
}

void backup_run_browse(struct client *client, const char *repository, json_t *request, int output,
                       backup_answered *done)
{
	struct repository record;
	if (find_repository(client, repository, &record)) {
		json_object_set_new(request, "repository", repository_json(&record));
		start_helper(client, "browse", request, output, done);
	} else {
		json_decref(request);
	}
}

/* The backups that `backup run` would make with these arguments. */
static json_t *plan_of_run(const struct engine_view *view, const json_t *args, instant now_wall)
{
	json_t *planned = json_array();
	for (uint32_t cursor = 0; vm_next(view, &cursor, &machine);) {
		struct arguments arguments = {0};
		if ((!json_truth(args, "all") || backup_is_waived(&machine.row)) &&
		    strcmp(json_text(args, "name"), machine.row.name) != 0 &&
		    (json_member(args, "tag") == NULL ||
		     !backup_list_has(machine.row.tags, json_text(args, "tag"))))
			continue;
		arguments_add(&arguments, "name", machine.row.name);
		if (json_member(args, "exclude") != NULL)
			arguments_add(&arguments, "exclude", json_text(args, "exclude"));
		if (json_truth(args, "stop"))
			arguments_add(&arguments, "stop", "yes");
		json_array_append_new(
		    planned, backup_planned_entry(&(struct plan_context){.view = view,
		                                                         .noun = "backup",
		                                                         .verb = "run",
		                                                         .arguments = &arguments,
		                                                         .now_wall = now_wall}));
	}
	return json_pack("{s:o, s:s, s:{s:b, s:s, s:s}}", "planned", planned, "keep",
	                 json_text(args, "keep"), "common", "own", true, "job",
	                 json_text(args, "job"), "label", json_text(args, "label"));
}

void verb_backup_catalog(struct client *client, const json_t *args)
{
	char uuid[VM_UUID_TEXT];
	struct repository each;
	struct now now;
	const char *only = json_string_value(json_member(args, "repository"));
	if (only != NULL && !find_repository(client, only, &each))
		return;
	const struct engine_view *view = view_of(client, &now);
	json_t *records = json_array();
	for (uint32_t cursor = 0; repository_next(view, &cursor, &each);) {
		if (only == NULL || strcmp(only, each.name) == 0)
			json_array_append_new(records, repository_json(&each));
	}
	if (json_array_size(records) == 0) {
		client_done(client, json_pack("{s:o, s:[]}", "backups", records, "unreadable"));
		return;
	}
	if (vm_find(view, json_text(args, "name"), &machine, NULL)) {
		vm_uuid_text(&machine.row.uuid, uuid);
		client->kept = json_pack("{s:s}", "uuid", uuid);
	}
	json_t *request =
	    json_pack("{s:o, s:o}", "repositories", records, "owner", backup_owner(view));
	const json_t *run = json_member(args, "run"), *adopt = json_member(args, "adopt");
	if (run != NULL && repository_find(view, only, &each, &(struct step_why){0}) == 0 &&
	    each.damaged == 0 && backup_open_restore(view, each.name) == 0)
		json_object_update_new(request, plan_of_run(view, run, now.wall));
	if (adopt != NULL)
		json_object_set_new(
		    request, "adoption",
		    json_pack("{s:s, s:s, s:s, s:s}", "from_job", json_text(adopt, "from_job"),
		              "uuid", json_text(client->kept, "uuid"), "former",
		              json_text(adopt, "owner"), "backup", json_text(adopt, "id")));
	run_helper(client, "list", request);
}

void verb_backup_helper(struct client *client, const json_t *args)
{
	struct repository repository;
	const char *name = json_string_value(json_member(args, "repository"));
	if (name != NULL && !find_repository(client, name, &repository))
		return;
	json_t *request = json_deep_copy(args);
	if (name != NULL)
		json_object_set_new(request, "repository", repository_json(&repository));
	run_helper(client, name != NULL ? "describe" : "open", request);
}

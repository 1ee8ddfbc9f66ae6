/*
 * repository_add.c: `repository add` creates or opens the repository on this node, and
 * `repository password` lets the master record the request first.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/backup/verb_backup.h"
#include "node/procedures/backups.h"
#include "node/random_bytes.h"
#include "proto/text/value.h"

#define PASSWORD_LENGTH 35 /* six groups of five characters, which makes 150 bits */

static json_t *new_password(void)
{
	static const char letters[] = "abcdefghijkmnpqrstuvwxyz23456789";
	unsigned char text[PASSWORD_LENGTH];
	random_bytes(text, sizeof text);
	for (size_t i = 0; i < sizeof text; i++)
		text[i] =
		    (unsigned char)(i % 6 == 5 ? '-' : letters[text[i] % (sizeof letters - 1)]);
	return json_stringn((const char *)text, sizeof text);
}

/* Runs the operation of this command to its end. */
static int run_operation(struct procedure *p, const json_t *args)
{
	json_t *started = NULL, *ended = NULL;
	int code =
	    procedure_change(p, "op start", operation_request("repository", p->command->verb, args),
	                     &started, &p->failure);
	if (code == CODE_DONE)
		code = procedure_wait(p, json_number(started, "operation"), &ended, &p->failure);
	if (code == CODE_DONE && strcmp(json_text(ended, "result"), "done") != 0)
		code = procedure_refuse(p, ERROR_FAILED, json_text(ended, "text"), NULL);
	json_decref(started);
	json_decref(ended);
	return code;
}

static int add_repository(struct procedure *p, json_t *record, bool given)
{
	char *text = json_dumps(record, JSON_COMPACT);
	json_t *args =
	    json_pack("{s:s, s:s?}", "name", json_text(record, "name"), "definition", text);
	json_t *plan = NULL, *opened = NULL;
	free(text);
	int code = procedure_plan(p, "repository", "add", args, &plan, &p->failure);
	if (code == CODE_DONE)
		code =
		    backups_ask(p, "backup helper",
		                json_pack("{s:O, s:b, s:b}", "repository", record, "password_given",
		                          given, "create", json_truth(p->args, "create")),
		                &opened);
	if (code == CODE_DONE)
		code = run_operation(p, args);
	if (code == CODE_DONE)
		p->result = json_pack("{s:s, s:s, s:b, s:s*}", "name", json_text(record, "name"),
		                      "location", json_text(record, "location"), "created",
		                      json_truth(opened, "created"), "password",
		                      given ? NULL : json_text(record, "password"));
	else if (!given && json_truth(opened, "created"))
		say_more(p->failure.why, sizeof p->failure.why,
		         "if the new repository is listed, 'essaim repository password' shows its "
		         "password; otherwise delete its files, and try again");
	json_decref(opened);
	json_decref(plan);
	json_decref(args);
	return code;
}

int procedure_repository_add(struct procedure *p)
{
	struct repository repository;
	bool given = json_member(p->args, "password") != NULL;
	if (!given)
		json_object_set_new(p->args, "password", new_password());
	const char *wrong = repository_read(p->args, &repository);
	if (wrong != NULL)
		return procedure_refuse(p, ERROR_INVALID_REQUEST, wrong, NULL);
	if (repository_is_folder(&repository))
		path_normalize(repository.location);
	json_t *record = repository_json(&repository);
	int code = add_repository(p, record, given);
	json_decref(record);
	return code;
}

int procedure_repository_password(struct procedure *p)
{
	int code = run_operation(p, p->args);
	return code == CODE_DONE ? procedure_hand_over(p) : code;
}

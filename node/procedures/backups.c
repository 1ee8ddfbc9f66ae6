#include "node/procedures/backups.h"

#include <limits.h>
#include <string.h>
#include <time.h>

#include "actions/backup/verb_backup.h"
#include "node/requests/requests_backups.h"

int backups_ask(struct procedure *p, const char *verb, json_t *args, json_t **out)
{
	int usual_ms = p->timeout_ms;
	p->timeout_ms = (BACKUP_QUERY_SECONDS + 10) * 1000;
	int code = procedure_ask(p, verb, args, out, &p->failure);
	p->timeout_ms = usual_ms;
	return code;
}

/* A machine's backups are those with its name, and those from before it was renamed. */
int backups_list(struct procedure *p, json_t **out)
{
	const char *name = json_string_value(json_member(p->args, "name"));
	int code = backups_ask(p, "backup catalog",
	                       json_pack("{s:s*, s:O*}", "name", name, "repository",
	                                 json_member(p->args, "repository")),
	                       out);
	json_t *backups = json_member(*out, "backups");
	const char *uuid = json_string_value(json_member(*out, "uuid"));
	for (size_t i = json_array_size(backups); name != NULL && i-- > 0;) {
		const json_t *backup = json_array_get(backups, i);
		if (strcmp(json_text(backup, "name"), name) != 0 &&
		    (uuid == NULL || strcmp(json_text(backup, "uuid"), uuid) != 0))
			json_array_remove(backups, i);
	}
	return code;
}

int procedure_backup_list(struct procedure *p)
{
	int code = backups_list(p, &p->result);
	json_object_del(p->result, "uuid");
	return code;
}

int procedure_backup_files(struct procedure *p)
{
	json_t *backup = NULL;
	if (strlen(json_text(p->args, "path")) >= PATH_MAX)
		return procedure_refuse(p, ERROR_TOO_LARGE, "a path may have at most 4095 bytes",
		                        NULL);
	int code = backups_choose(p, &backup);
	if (code != CODE_DONE)
		return code;
	procedure_progress(p, "reading the backup %s", json_text(backup, "id"));
	json_object_set_new(p->args, "chosen", backup);
	return procedure_hand_over(p);
}

/* ---- dry runs ---- */

#define NAMED_MAX 40 /* backups in the text; the field `affected` has all */

/* Adds to the result the backups that have `mark` in a listing for this command. */
static void add_affected(struct procedure *p, const char *mark, const char *action)
{
	char text[OPERATION_TEXT_MAX + NAMED_MAX * (VM_NAME_MAX + 48)],
	    part[sizeof p->failure.why + 96];
	json_t *listed = NULL, *affected = json_array(), *backup;
	size_t i;
	int code = backups_ask(p, "backup catalog",
	                       json_pack("{s:O*, s:O*, s:O}", "name", json_member(p->args, "name"),
	                                 "repository", json_member(p->args, "repository"),
	                                 p->command->verb, p->args),
	                       &listed);
	const json_t *unreadable = json_array_get(json_member(listed, "unreadable"), 0);
	say(text, sizeof text, "%s", json_text(p->result, "text"));
	json_array_foreach(json_member(listed, "backups"), i, backup)
	{
		char when[32] = "";
		struct tm date;
		if (!json_truth(backup, mark) ||
		    json_array_append(affected, json_member(backup, "id")) != 0 ||
		    json_array_size(affected) > NAMED_MAX)
			continue;
		if (localtime_r(&(time_t){json_number(backup, "time_ms") / 1000}, &date) != NULL)
			strftime(when, sizeof when, "%Y-%m-%d %H:%M", &date);
		say(part, sizeof part, "%s %s of '%s' from %s", action, json_text(backup, "id"),
		    json_text(backup, "name"), when);
		say_more(text, sizeof text, part);
	}
	if (code != CODE_DONE || unreadable != NULL) {
		say(part, sizeof part, "this node cannot tell which backups it would %s: %s",
		    action, unreadable != NULL ? json_text(unreadable, "why") : p->failure.why);
	} else {
		say(part, sizeof part, "%s %zu in all", action, json_array_size(affected));
		json_object_set(p->result, "affected", affected);
	}
	say_more(text, sizeof text, part);
	if (json_member(p->args, "keep") != NULL &&
	    json_array_size(json_member(listed, "incomplete")) > 0)
		say_more(text, sizeof text,
		         "delete this cluster's incomplete backups of these guests");
	json_object_set_new(p->result, "text", json_string(text));
	p->failure = (struct failure){0};
	json_decref(affected);
	json_decref(listed);
}

int procedure_backup_run(struct procedure *p)
{
	int code = procedure_finish(p, "run", json_incref(p->args));
	if (code == CODE_DONE && json_truth(p->args, "dry_run") &&
	    json_member(p->args, "keep") != NULL)
		add_affected(p, "expires", "expire");
	return code;
}

int procedure_backup_adopt(struct procedure *p)
{
	int code = procedure_finish(p, "adopt", json_incref(p->args));
	if (code == CODE_DONE && json_truth(p->args, "dry_run"))
		add_affected(p, "adopts", "adopt");
	return code;
}

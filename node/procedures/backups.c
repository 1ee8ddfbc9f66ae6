#include "node/procedures/backups.h"

#include <string.h>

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

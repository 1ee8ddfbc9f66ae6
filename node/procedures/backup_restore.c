/*
 * backup_restore.c: `backup restore` reads the manifest of a backup on this node.
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "actions/backup/restore_plan.h"
#include "actions/backup/verb_backup.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/vm_rows.h"
#include "node/procedures/backups.h"
#include "node/procedures/cloud_init.h"
#include "proto/records/vm.h"

#define REPORT_MS 250
#define REPORT_TRIES 120

/* Just after a change of the machine, its host's report is older than its record. */
static int start_when_reported(struct procedure *p, json_t *args)
{
	int code = procedure_finish(p, "restore", json_incref(args));
	for (int i = 0;
	     i < REPORT_TRIES && code == CODE_FAILED && p->failure.cause == CAUSE_CHANGED; i++) {
		poll(NULL, 0, REPORT_MS);
		code = procedure_finish(p, "restore", json_incref(args));
	}
	return code;
}

static int add_seed(struct procedure *p, json_t *manifest, json_t *args)
{
	json_t *seed = NULL;
	if (json_member(args, "as") == NULL || p->level < HISTORY_LEVEL ||
	    restore_seed_position(manifest) < 0)
		return cloud_init_wanted(p->args)
		           ? procedure_refuse(
				 p, ERROR_INVALID_REQUEST,
				 "--ip needs --as, and a backup with a cloud-init disk", NULL)
		           : CODE_DONE;
	int code =
	    cloud_init_seed(p, json_text(args, "as"), json_text(manifest, "definition"), &seed);
	json_object_set_new(manifest, "seed", seed);
	json_object_set_new(args, "new_seed", json_true());
	return code;
}

static int start_restore(struct procedure *p, const json_t *backup)
{
	json_t *manifest = NULL;
	json_t *args = json_pack("{s:s, s:s, s:s, s:O*}", "name", json_text(p->args, "name"),
	                         "repository", json_text(backup, "repository"), "backup",
	                         json_text(backup, "id"), "as", json_member(p->args, "as"));
	int code = backups_ask(p, "backup helper", json_copy(args), &manifest);
	if (code == CODE_DONE)
		code = add_seed(p, manifest, args);
	if (json_object_set(args, "disk", json_member(p->args, "disk")) == 0)
		json_object_del(manifest, "definition");
	char *text = json_dumps(manifest, JSON_COMPACT);
	json_object_update_new(
	    args, json_pack("{s:O*, s:O*, s:O*, s:s*}", "node", json_member(p->args, "node"),
	                    "storage", json_member(p->args, "storage"), "confirm",
	                    json_member(p->args, "confirm"), "definition", text));
	json_object_set(args, "host_devices", json_member(p->args, "host_devices"));
	if (code == CODE_DONE)
		code = start_when_reported(p, args);
	if (code == CODE_DONE && json_truth(p->args, "dry_run"))
		json_object_set(p->result, "backup", json_member(backup, "id"));
	free(text);
	json_decref(manifest);
	json_decref(args);
	return code;
}

int procedure_backup_restore(struct procedure *p)
{
	json_t *backup = NULL;
	if (json_member(p->args, "as") != NULL && !vm_name_legal(json_text(p->args, "as")))
		return procedure_refuse(p, ERROR_INVALID_REQUEST,
		                        "--as takes a name of letters, digits and + _ . -", NULL);
	if (json_member(p->args, "disk") != NULL && json_member(p->args, "as") != NULL)
		return procedure_refuse(
		    p, ERROR_INVALID_REQUEST,
		    "--disk makes a volume and --as a guest: give only one of them", NULL);
	if ((json_member(p->args, "disk") != NULL || cloud_init_wanted(p->args)) &&
	    p->level < HISTORY_LEVEL)
		return procedure_refuse(
		    p, ERROR_UPGRADE_REQUIRED,
		    "--disk and --ip need every member to run this version of essaim",
		    "essaim node list");
	int code = cloud_init_check(p);
	if (code == CODE_DONE)
		code = backups_choose(p, &backup);
	if (code == CODE_DONE)
		code = start_restore(p, backup);
	json_decref(backup);
	return code;
}

/*
 * backup_restore.c: `backup restore` chooses a backup and reads its manifest on this node.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "actions/backup/restore_plan.h"
#include "actions/backup/verb_backup.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/vm_rows.h"
#include "node/procedures/backups.h"
#include "node/procedures/cloud_init.h"
#include "proto/records/vm.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define REPORT_MS 250
#define REPORT_TRIES 120

/* The end of the day, minute or second that --at names. False: it is no date. */
static bool latest_time(const char *text, json_int_t *out_ms)
{
	struct calendar_time t;
	if (calendar_parse(text, &t, NULL) < 0 || !t.has_date)
		return false;
	bool whole_day = strchr(text, ':') == NULL;
	struct tm date = {.tm_year = t.year - 1900,
	                  .tm_mon = t.month - 1,
	                  .tm_mday = t.day,
	                  .tm_hour = whole_day ? 23 : t.hour,
	                  .tm_min = whole_day ? 59 : t.minute,
	                  .tm_sec =
	                      whole_day || strchr(text, ':') == strrchr(text, ':') ? 59 : t.second,
	                  .tm_isdst = -1};
	*out_ms =
	    (json_int_t)(t.has_zone ? timegm(&date) - t.offset_seconds : mktime(&date)) * 1000 +
	    999;
	return true;
}

static bool matches(const struct procedure *p, const json_t *backup, const char *key)
{
	return json_member(p->args, key) == NULL ||
	       strcmp(json_text(p->args, key), json_text(backup, key)) == 0;
}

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
	if (code == CODE_DONE)
		code = start_when_reported(p, args);
	if (code == CODE_DONE && json_truth(p->args, "dry_run"))
		json_object_set(p->result, "backup", json_member(backup, "id"));
	free(text);
	json_decref(manifest);
	json_decref(args);
	return code;
}

/* Returns the matching backups of each machine, by its UUID. The caller owns it. */
static json_t *matches_of_each(const struct procedure *p, const json_t *backups,
                               json_int_t latest_ms)
{
	json_t *found = json_object();
	for (size_t i = 0; i < json_array_size(backups); i++) {
		json_t *backup = json_array_get(backups, i);
		const char *uuid = json_text(backup, "uuid");
		if (json_number(backup, "time_ms") > latest_ms || !matches(p, backup, "label") ||
		    !matches(p, backup, "id"))
			continue;
		if (json_object_get(found, uuid) == NULL)
			json_object_set_new(found, uuid, json_array());
		json_array_append(json_object_get(found, uuid), backup);
	}
	return found;
}

static void add_choice(const struct procedure *p, const json_t *backup, const char *key,
                       struct step_why *why)
{
	char command[SHELL_WORD_SIZE + 64];
	say(command, sizeof command, "essaim backup restore %s --id %s",
	    SHELL_WORD(json_text(p->args, "name")), json_text(backup, "id"));
	step_why_more(why, command, "the newest with the %s %.36s", key, json_text(backup, key));
}

static bool is_misdated(const json_t *backups, const json_t *newest)
{
	for (size_t i = 0;
	     json_number(newest, "time_ms") / 1000 > time(NULL) && i < json_array_size(backups);
	     i++) {
		const json_t *other = json_array_get(backups, i);
		if (json_truth(other, "own") && !json_truth(other, "adopted") &&
		    json_number(other, "run") > json_number(newest, "run"))
			return true;
	}
	return false;
}

/* Another cluster may have restored the machine as a drill, and backed up that copy. */
static int restore_from_one_owner(struct procedure *p, const json_t *backups)
{
	struct step_why why = {
	    "several other clusters or versions have backed it up, so choose a backup by its ID"};
	json_t *owners = json_object(), *backup, *local = NULL;
	bool has_own = false;
	size_t i;
	json_array_foreach(backups, i, backup)
	{
		const char *owner = json_text(backup, "owner");
		if (!json_truth(backup, "foreign")) {
			local = local != NULL ? local : backup;
			has_own |= owner[0] != '\0';
		} else if (json_object_get(owners, owner) == NULL) {
			json_object_set(owners, owner, backup);
			add_choice(p, backup, "owner", &why);
		}
	}
	bool ambiguous = !has_own && json_object_size(owners) + (local != NULL) > 1 &&
	                 json_member(p->args, "id") == NULL;
	json_decref(owners);
	if (local != NULL)
		add_choice(p, local, "id", &why);
	if (ambiguous)
		return procedure_refuse(p, ERROR_FAILED, why.text, "essaim backup list");
	if (has_own && is_misdated(backups, local))
		return procedure_refuse(p, ERROR_FAILED,
		                        "a backup is dated in the future, but is not the latest: "
		                        "choose one with --id or --at",
		                        "essaim backup list");
	backup = json_array_get(backups, 0);
	if (json_truth(backup, "foreign"))
		procedure_notice(p, "the backup %s was made by another or a former cluster%s",
		                 json_text(backup, "id"),
		                 has_own ? ", so an older one of this cluster is used" : "");
	return start_restore(p, has_own ? local : backup);
}

/* A name means the machine that has it now, or else the only one that had it. */
static int restore_one_of(struct procedure *p, json_t *found, const char *present)
{
	struct step_why why = {"several machines had that name, so choose a backup by its ID"};
	const char *uuid;
	json_t *backups;
	json_object_foreach(found, uuid, backups)
	{
		if (json_object_size(found) == 1 || strcmp(uuid, present) == 0)
			return restore_from_one_owner(p, backups);
		add_choice(p, json_array_get(backups, 0), "uuid", &why);
	}
	return procedure_refuse(p, ERROR_FAILED, why.text, "essaim backup list");
}

static int restore_newest(struct procedure *p, const json_t *listed, json_int_t latest_ms)
{
	char why[256];
	const json_t *backups = json_member(listed, "backups");
	const json_t *unreadable = json_array_get(json_member(listed, "unreadable"), 0);
	if (unreadable != NULL && json_member(p->args, "repository") == NULL &&
	    json_member(p->args, "id") == NULL) {
		snprintf(why, sizeof why,
		         "'%s' cannot be read completely, and may hold a newer backup: choose one "
		         "with --from or --id",
		         json_text(unreadable, "repository"));
		return procedure_refuse(p, ERROR_FAILED, why, "essaim backup list");
	}
	json_t *newest = matches_of_each(p, backups, latest_ms);
	bool found = json_object_size(newest) > 0;
	int code = found ? restore_one_of(p, newest, json_text(listed, "uuid")) : CODE_FAILED;
	json_decref(newest);
	if (found)
		return code;
	snprintf(why, sizeof why,
	         json_array_size(backups) == 0
	             ? "there is no backup under the name '%.100s'"
	             : "there is no such backup of '%.100s': none has that time, label or ID",
	         json_text(p->args, "name"));
	return procedure_refuse(p, ERROR_NOT_FOUND, why, "essaim backup list");
}

int procedure_backup_restore(struct procedure *p)
{
	json_int_t latest_ms = INT64_MAX;
	json_t *listed = NULL;
	if (json_member(p->args, "at") != NULL &&
	    !latest_time(json_text(p->args, "at"), &latest_ms))
		return procedure_refuse(
		    p, ERROR_INVALID_REQUEST,
		    "--at takes a date, and optionally a time: '2027-03-01 14:30'", NULL);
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
	procedure_progress(p, "reading the repository");
	int code = cloud_init_check(p);
	if (code == CODE_DONE)
		code = backups_list(p, &listed);
	if (code == CODE_DONE)
		code = restore_newest(p, listed, latest_ms);
	json_decref(listed);
	return code;
}

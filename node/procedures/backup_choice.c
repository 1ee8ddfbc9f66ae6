/*
 * backup_choice.c: finds the backup that a guest's name and the options of a command mean.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "actions/backup/verb_backup.h"
#include "node/procedures/backups.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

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

/* Without --as or --disk, the advice would replace the guest. */
static void add_choice(const struct procedure *p, const json_t *backup, const char *key,
                       struct step_why *why)
{
	static const char *const kept[][2] = {{"path", ""}, {"as", "--as "}, {"disk", "--disk "}};
	char command[3 * SHELL_WORD_SIZE + 64];
	say(command, sizeof command, "essaim backup %s %s --id %s", p->command->verb,
	    SHELL_WORD(json_text(p->args, "name")), json_text(backup, "id"));
	for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
		if (json_member(p->args, kept[i][0]) != NULL)
			say(command + strlen(command), sizeof command - strlen(command), " %s%s",
			    kept[i][1], SHELL_WORD(json_text(p->args, kept[i][0])));
	}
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
static int choose_owner(struct procedure *p, const json_t *backups, json_t **out)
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
	*out = json_incref(has_own ? local : backup);
	return CODE_DONE;
}

/* A name means the machine that has it now, or else the only one that had it. */
static int choose_guest(struct procedure *p, json_t *found, const char *present, json_t **out)
{
	struct step_why why = {"several machines had that name, so choose a backup by its ID"};
	const char *uuid;
	json_t *backups;
	json_object_foreach(found, uuid, backups)
	{
		if (json_object_size(found) == 1 || strcmp(uuid, present) == 0)
			return choose_owner(p, backups, out);
		add_choice(p, json_array_get(backups, 0), "uuid", &why);
	}
	return procedure_refuse(p, ERROR_FAILED, why.text, "essaim backup list");
}

static bool has_disk(const json_t *backup, const char *target)
{
	const json_t *disks = json_member(backup, "disks");
	for (size_t i = 0; i < json_array_size(disks); i++) {
		if (strcmp(json_text(json_array_get(disks, i), "target"), target) == 0)
			return true;
	}
	return disks == NULL; /* 0.2.0 does not list them. */
}

/* If none of a guest's backups has the disk, they all stay, and the restore names their disks. */
static void keep_those_with(const char *target, json_t *by_guest)
{
	const char *uuid;
	json_t *backups;
	json_object_foreach(by_guest, uuid, backups)
	{
		json_t *kept = json_array();
		for (size_t i = 0; i < json_array_size(backups); i++) {
			if (has_disk(json_array_get(backups, i), target))
				json_array_append(kept, json_array_get(backups, i));
		}
		if (json_array_size(kept) > 0)
			json_object_set(by_guest, uuid, kept);
		json_decref(kept);
	}
}

static int choose_newest(struct procedure *p, const json_t *listed, json_int_t latest_ms,
                         json_t **out)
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
	if (json_member(p->args, "disk") != NULL)
		keep_those_with(json_text(p->args, "disk"), newest);
	bool found = json_object_size(newest) > 0;
	int code = found ? choose_guest(p, newest, json_text(listed, "uuid"), out) : CODE_FAILED;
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

int backups_choose(struct procedure *p, json_t **out)
{
	json_int_t latest_ms = INT64_MAX;
	json_t *listed = NULL;
	if (json_member(p->args, "at") != NULL &&
	    !latest_time(json_text(p->args, "at"), &latest_ms))
		return procedure_refuse(
		    p, ERROR_INVALID_REQUEST,
		    "--at takes a date, and optionally a time: '2027-03-01 14:30'", NULL);
	procedure_progress(p, "reading the repository");
	int code = backups_list(p, &listed);
	if (code == CODE_DONE)
		code = choose_newest(p, listed, latest_ms, out);
	json_decref(listed);
	return code;
}

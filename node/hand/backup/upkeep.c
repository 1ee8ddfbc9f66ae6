/*
 * upkeep.c: expires, removes and adopts backups. actions/backup/expiry.h decides which.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/backup/catalog.h"

#define FORGET_MAX 400 /* snapshots in one command */

static bool is_set(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

static void run_locked(const char *const *words, const char *action)
{
	if (!repository_run_locked(words))
		restic_fail(action);
}

/* Runs a command of up to five words for all those snapshots. */
static void run_for_each(const char *const *command, const json_t *ids, const char *action)
{
	const char *words[FORGET_MAX + 6];
	size_t first = 0;
	for (; command[first] != NULL; first++)
		words[first] = command[first];
	for (size_t next = 0; next < json_array_size(ids);) {
		size_t count = first;
		while (count < first + FORGET_MAX && next < json_array_size(ids))
			words[count++] = json_string_value(json_array_get(ids, next++));
		words[count] = NULL;
		run_locked(words, action);
	}
}

/* restic may succeed although it could not delete a snapshot. */
static void require_gone(const json_t *ids, const char *consequence)
{
	json_t *snapshots = json_array_size(ids) > 0 ? catalog_snapshots() : NULL,
	       *present = json_object(), *item;
	size_t i;
	json_array_foreach(snapshots, i, item)
	    json_object_set(present, backup_text(item, "id"), json_true());
	json_array_foreach(ids, i, item)
	{
		if (json_object_get(present, json_string_value(item)) != NULL)
			fail("restic did not delete the snapshot %.8s from '%s', so %s. Is the "
			     "repository append-only?",
			     json_string_value(item), restic_repository(), consequence);
	}
	json_decref(present);
	json_decref(snapshots);
}

/* Takes `ids`. It also frees the data that a failed run has left without a snapshot. */
static void delete_snapshots(json_t *ids)
{
	run_for_each(WORDS("forget"), ids, "delete old backups from");
	require_gone(ids, "no data was deleted");
	run_locked(WORDS("prune"), "free space in");
	json_decref(ids);
}

/* ---- expiry ---- */

static bool local_date(int64_t time_ms, struct backup_date *out)
{
	time_t when = time_ms / 1000;
	struct tm date;
	if (localtime_r(&when, &date) == NULL)
		return false;
	*out = (struct backup_date){date.tm_year + 1900, date.tm_mon, date.tm_yday};
	return true;
}

static struct expiry expiry_of(const json_t *request)
{
	struct expiry expiry = {.date_of = local_date, .jobs = json_object_get(request, "jobs")};
	if (!retention_parse(backup_text(request, "keep"), &expiry.rules))
		fail(RETENTION_FORM);
	return expiry;
}

/* The request names one backup, or a run with the guests that it spares. */
static json_t *new_backups_by_guest(const json_t *request, const json_t *backups)
{
	json_t *found = json_object(), *backup;
	const json_t *id = json_object_get(request, "backup");
	size_t i;
	json_array_foreach(backups, i, backup)
	{
		const char *uuid = backup_text(backup, "uuid");
		bool is_new = id != NULL ? json_equal(id, json_object_get(backup, "id"))
		                         : is_set(backup, "own") && !is_set(backup, "adopted") &&
		                               json_equal(json_object_get(request, "run"),
		                                          json_object_get(backup, "run"));
		if (is_new && json_object_get(found, uuid) == NULL &&
		    json_object_get(json_object_get(request, "spared"), uuid) == NULL)
			json_object_set(found, uuid, backup);
	}
	if (id != NULL && json_object_size(found) == 0)
		fail("the new backup is missing from the repository, so nothing expires");
	return found;
}

static void add_count(struct step_why *outcome, size_t count, const char *noun, const char *rest)
{
	struct step_why part;
	verdict_why(&part, STEP_OK, "%zu %s%s %s", count, noun, count == 1 ? "" : "s", rest);
	if (count > 0)
		say_more(outcome->text, sizeof outcome->text, part.text);
}

void catalog_verify(const json_t *request)
{
	repository_verify();
}

void catalog_expire(const json_t *request)
{
	struct expiry expiry = expiry_of(request);
	struct step_why outcome = {""};
	if (!is_set(request, "verified"))
		repository_verify();
	json_t *snapshots = catalog_snapshots(),
	       *backups = listing_backups(snapshots, catalog_reader(request));
	json_t *strays = listing_strays(snapshots, backups),
	       *fresh = new_backups_by_guest(request, backups), *backup;
	const char *uuid;
	size_t unknown = 0;
	json_object_foreach(fresh, uuid, backup) expiry_mark(&expiry, backups, backup);
	json_t *ids = expiry_snapshots(backups);
	size_t of_backups = json_array_size(ids);
	json_object_foreach(fresh, uuid, backup) unknown +=
	    expiry_add_leftovers(strays, uuid, catalog_reader(request), ids);
	add_count(&outcome, json_array_size(ids) - of_backups, "snapshot",
	          "of incomplete backups deleted");
	delete_snapshots(ids);
	add_count(&outcome, expiry.expired, "older backup", "expired");
	add_count(&outcome, expiry.other_disks, "backup", "with other disks will not expire");
	add_count(&outcome, expiry.jobless, "backup",
	          "of a removed job will not expire without backup adopt --from-job");
	add_count(&outcome, expiry.later, "backup", "dated after the new one will not expire yet");
	add_count(&outcome, unknown, "snapshot", "outside of any backup will not be deleted");
	add_count(&outcome, expiry.unowned, "backup",
	          "from another cluster, repository or version will not expire: essaim help backup "
	          "adopt");
	puts(outcome.text);
	json_decref(json_pack("[o, o, o, o]", fresh, strays, backups, snapshots));
}

/* ---- removal ---- */

/* The first of the guest's backups that another cluster has not written, and that is not `except`.
 */
static const json_t *newest_of(const json_t *backups, const json_t *uuid, const json_t *except)
{
	for (size_t i = 0; i < json_array_size(backups); i++) {
		const json_t *backup = json_array_get(backups, i);
		if (backup != except && !is_set(backup, "foreign") &&
		    json_equal(json_object_get(backup, "uuid"), uuid))
			return backup;
	}
	return NULL;
}

/* If a guest loses its newest backup, `backup status` must show the one before it. */
static void print_predecessor(const json_t *backups, const json_t *removed)
{
	json_t *uuid = json_object_get(removed, "uuid");
	if (newest_of(backups, uuid, NULL) != removed)
		return;
	const json_t *older = newest_of(backups, uuid, removed);
	const char *consistency = backup_text(older, "consistency");
	print_json(json_pack("{s:O, s:O*, s:s, s:b}", "uuid", uuid, "time_ms",
	                     json_object_get(older, "time_ms"), "consistency",
	                     strcmp(consistency, "unknown") != 0 ? consistency : "", "omits",
	                     json_array_size(json_object_get(older, "omitted")) > 0));
}

void catalog_remove(const json_t *request)
{
	const char *id = backup_text(request, "backup");
	size_t i, count = 0;
	catalog_require_id(id);
	json_t *snapshots = catalog_snapshots(),
	       *backups = listing_backups(snapshots, catalog_reader(request)), *backup;
	json_array_foreach(backups, i, backup)
	{
		if (strcmp(backup_text(backup, "id"), id) == 0)
			count += json_object_set(backup, "expires", json_true()) == 0;
		if (is_set(backup, "expires") && is_set(request, "only_find"))
			print_predecessor(backups, backup);
	}
	if (count > 1)
		fail("several backups have the ID %s: delete the right one with restic forget", id);
	if (count == 0 && !is_set(request, "found"))
		fail("'%s' has no backup %s: essaim backup list", restic_repository(), id);
	if (!is_set(request, "only_find"))
		delete_snapshots(expiry_snapshots(backups));
	json_decref(backups);
	json_decref(snapshots);
}

/* ---- adoption ---- */

/* Snapshots with the same change of tags share one command. `groups` has [remove, add, IDs] each.
 */
static void plan_retagging(const json_t *request, const json_t *snapshot, json_t *groups)
{
	static const char *const prefixes[] = {"owner=", "repository=", "job="};
	char key[2 * OPERATION_TEXT_MAX];
	/* A backup whose job is known changes it only if the request names that backup or job. */
	bool keeps_job = snapshot_tag(snapshot, "owner=", NULL) != NULL &&
	                 json_object_get(request, "backup") == NULL &&
	                 json_object_get(request, "from_job") == NULL;
	json_t *owner = json_pack("{s:s, s:s}", "owner", backup_text(request, "owner"), "job",
	                          keeps_job ? "" : backup_text(request, "job"));
	json_t *wanted = json_pack("{s:o}", "tags", listing_owner_tags(owner, restic_repository())),
	       *dropped = json_pack("[s]", "owner=");
	json_t *added = json_object_get(wanted, "tags");
	bool changes = snapshot_tag(snapshot, ADOPTED_TAG, NULL) == NULL;
	for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
		const char *old = snapshot_tag(snapshot, prefixes[i], "");
		if (strcmp(old, snapshot_tag(wanted, prefixes[i], old)) != 0)
			changes |=
			    json_array_append_new(dropped, json_pack("s+", prefixes[i], old)) == 0;
	}
	json_array_append_new(added, json_string(ADOPTED_TAG));
	if (is_set(snapshot, "recovered"))
		json_array_extend(added, json_object_get(snapshot, "tags"));
	json_t *remove = json_string(catalog_join_tags(dropped)),
	       *add = json_string(catalog_join_tags(json_incref(added)));
	say(key, sizeof key, "%s %s", json_string_value(remove), json_string_value(add));
	if (changes && json_object_get(groups, key) == NULL)
		json_object_set_new(groups, key, json_pack("[O, O, []]", remove, add));
	if (changes)
		json_array_append(json_array_get(json_object_get(groups, key), 2),
		                  json_object_get(snapshot, "id"));
	json_decref(json_pack("[o, o, o, o]", remove, add, wanted, owner));
}

void catalog_adopt(const json_t *request)
{
	char id[BACKUP_ID_SIZE];
	json_t *snapshots = catalog_snapshots(),
	       *backups = listing_backups(snapshots, catalog_reader(request));
	json_t *chosen = json_object(), *groups = json_object(), *item;
	const char *key;
	size_t i;
	json_array_foreach(backups, i, item)
	{
		if (expiry_is_adopted(request, item))
			json_object_set(chosen, backup_text(item, "id"),
			                json_object_get(item, "uuid"));
	}
	if (json_object_size(chosen) == 0 && (json_object_get(request, "backup") != NULL ||
	                                      json_object_get(request, "former") != NULL ||
	                                      json_object_get(request, "from_job") != NULL))
		fail("'%s' has no such backup, or it needs --owner: essaim backup list --wide",
		     restic_repository());
	json_array_foreach(snapshots, i, item)
	{
		snapshot_first_id(item, id);
		if (json_equal(json_object_get(chosen, id), json_object_get(item, "hostname")))
			plan_retagging(request, item, groups);
	}
	json_object_foreach(groups, key, item)
	{
		run_for_each(WORDS("tag", "--remove", json_string_value(json_array_get(item, 0)),
		                   "--add", json_string_value(json_array_get(item, 1))),
		             json_array_get(item, 2), "change the tags in");
		require_gone(json_array_get(item, 2), "its backup is not adopted");
	}
	printf("%zu backup%s adopted: essaim backup list\n", json_object_size(chosen),
	       json_object_size(chosen) == 1 ? "" : "s");
	json_decref(json_pack("[o, o, o, o]", groups, chosen, backups, snapshots));
}

/* ---- dry runs ---- */

void upkeep_preview(const json_t *request, json_t *backups)
{
	const json_t *adoption = json_object_get(request, "adoption");
	json_t *all = json_copy(backups), *item;
	size_t i;
	json_array_foreach(json_object_get(request, "planned"), i, item)
	{
		struct expiry expiry = expiry_of(request);
		json_object_update_missing(item, json_object_get(request, "common"));
		json_object_set_new(item, "time_ms", json_integer(clock_ms(CLOCK_REALTIME)));
		listing_insert(all, item);
		expiry_mark(&expiry, all, item);
	}
	json_array_foreach(backups, i, item)
	{
		if (adoption != NULL && expiry_is_adopted(adoption, item))
			json_object_set(item, "adopts", json_true());
	}
	json_decref(all);
}

#include "actions/backup/expiry.h"

#include <string.h>

static bool is_set(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

static bool agree(const json_t *a, const json_t *b, const char *key)
{
	return strcmp(backup_text(a, key), backup_text(b, key)) == 0;
}

/* With a key, the items are compared by that member. */
static bool is_subset(const json_t *part, const json_t *whole, const char *key)
{
	for (size_t i = 0; i < json_array_size(part); i++) {
		bool found = false;
		for (size_t j = 0; !found && j < json_array_size(whole); j++) {
			const json_t *a = json_array_get(part, i), *b = json_array_get(whole, j);
			found = key == NULL ? json_equal(a, b)
			                    : json_integer_value(json_object_get(a, key)) != 0 &&
			                          json_equal(json_object_get(a, key),
			                                     json_object_get(b, key));
		}
		if (!found)
			return false;
	}
	return true;
}

static bool is_in_group(struct expiry *expiry, const json_t *older, const json_t *newest)
{
	const json_t *theirs = json_object_get(older, "excluded"),
		     *ours = json_object_get(newest, "excluded"),
		     *disks = json_object_get(older, "disks");
	if (!is_set(older, "own")) {
		expiry->unowned++;
		return false;
	}
	const char *job = backup_text(older, "job");
	if (!agree(older, newest, "job")) {
		expiry->jobless += job[0] != '\0' && json_object_get(expiry->jobs, job) == NULL;
		return false;
	}
	if (!is_subset(theirs, ours, NULL) || !is_subset(ours, theirs, NULL)) {
		expiry->other_disks += job[0] != '\0';
		return false;
	}
	bool has_ids = disks != NULL && is_subset(disks, disks, "id"); /* not in 0.2.0 */
	bool replaced =
	    older == newest || (has_ids ? is_subset(disks, json_object_get(newest, "disks"), "id")
	                                : is_set(older, "adopted"));
	expiry->other_disks += !replaced;
	return replaced;
}

/* One that seems newer than the new one was made under a wrong clock, and takes no other's place.
 */
void expiry_mark(struct expiry *expiry, const json_t *backups, const json_t *newest)
{
	struct retention rules = expiry->rules;
	bool reached = false;
	expiry->unowned += !is_set(newest, "own");
	if (!is_set(newest, "own") || is_set(newest, "doubtful"))
		return;
	for (size_t i = 0; i < json_array_size(backups); i++) {
		json_t *backup = json_array_get(backups, i);
		struct backup_date date;
		reached |= backup == newest;
		expiry->later += !reached && is_set(backup, "own") &&
		                 agree(backup, newest, "uuid") && agree(backup, newest, "job");
		if (!reached || !agree(backup, newest, "uuid") ||
		    backup_text(backup, "label")[0] != '\0' ||
		    !is_in_group(expiry, backup, newest) ||
		    !expiry->date_of(json_integer_value(json_object_get(backup, "time_ms")), &date))
			continue;
		/* A doubtful or unproven backup ages like any other, but takes no other's place. */
		struct retention copy = rules;
		if (retention_keeps(
			is_set(backup, "doubtful") || is_set(backup, "unproven") ? &copy : &rules,
			date))
			continue;
		json_object_set(backup, "expires", json_true());
		expiry->expired++;
	}
}

json_t *expiry_snapshots(const json_t *backups)
{
	json_t *goes = json_object(), *ids = json_array(), *backup, *value;
	const char *id;
	size_t i, j;
	json_array_foreach(backups, i, backup)
	{
		json_array_foreach(json_object_get(backup, "snapshots"), j, value)
		{
			id = json_string_value(value);
			if (!json_is_false(json_object_get(goes, id)))
				json_object_set(goes, id, json_boolean(is_set(backup, "expires")));
		}
	}
	json_object_foreach(goes, id, value)
	{
		if (json_is_true(value))
			json_array_append_new(ids, json_string(id));
	}
	json_decref(goes);
	return ids;
}

size_t expiry_add_leftovers(const json_t *strays, const char *uuid, struct catalog_reader reader,
                            json_t *ids)
{
	json_t *own = json_array(), *stray;
	size_t i, count = 0;
	bool understood = true;
	json_array_foreach(strays, i, stray)
	{
		if (strcmp(backup_text(stray, "hostname"), uuid) != 0)
			continue;
		count++;
		understood &= json_object_get(stray, "original") == NULL &&
		              (snapshot_tag(stray, DATA_TAG, NULL) != NULL ||
		               snapshot_tag(stray, "data=", NULL) != NULL);
		if (snapshot_is_own(stray, reader) && snapshot_tag(stray, "label=", NULL) == NULL)
			json_array_append(own, json_object_get(stray, "id"));
	}
	if (understood && json_array_extend(ids, own) == 0)
		count -= json_array_size(own);
	json_decref(own);
	return count;
}

bool expiry_is_adopted(const json_t *request, const json_t *backup)
{
	const char *id = backup_text(request, "backup"), *former = backup_text(request, "former");
	if ((backup_text(request, "uuid")[0] != '\0' && !agree(request, backup, "uuid")) ||
	    (id[0] != '\0' && strcmp(id, backup_text(backup, "id")) != 0))
		return false;
	const char *job = backup_text(request, "from_job");
	if (job[0] != '\0' && strcmp(job, backup_text(backup, "job")) != 0)
		return false;
	if (former[0] != '\0')
		return strcmp(former, backup_text(backup, "owner")) == 0;
	return !is_set(backup, "foreign") &&
	       (id[0] != '\0' || job[0] != '\0' || !is_set(backup, "own"));
}

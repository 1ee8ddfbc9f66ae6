/*
 * catalog.c: which backups a repository holds. actions/backup/listing.h describes their tags.
 */
#include "node/hand/backup/catalog.h"

#include <stdlib.h>
#include <string.h>

#define TAGS_SIZE 8192

struct catalog_reader catalog_reader(const json_t *request)
{
	return (struct catalog_reader){backup_text(request, "owner"), restic_repository()};
}

/* ---- writing ---- */

const char *catalog_join_tags(json_t *tags)
{
	static char text[TAGS_SIZE];
	text[0] = '\0';
	for (size_t i = 0; i < json_array_size(tags); i++)
		say(text + strlen(text), sizeof text - strlen(text), "%s%s", i > 0 ? "," : "",
		    json_string_value(json_array_get(tags, i)));
	if (strlen(text) == sizeof text - 1)
		fail("the tags of the backup are too long");
	json_decref(tags);
	return text;
}

/* Takes `tags`. */
static const char *with_owner(json_t *tags, const json_t *request)
{
	json_t *more = listing_owner_tags(request, restic_repository());
	json_array_extend(tags, more);
	json_decref(more);
	return catalog_join_tags(tags);
}

const char *catalog_data_tags(const json_t *request)
{
	const char *label = backup_text(request, "label");
	return with_owner(json_pack("[s, o*]", DATA_TAG,
	                            label[0] != '\0' ? json_pack("s+", "label=", label) : NULL),
	                  request);
}

void catalog_commit(const json_t *request, json_t *manifest, char out_id[BACKUP_ID_SIZE])
{
	json_t *data =
	    restic_json(WORDS("--no-lock", "cat", "snapshot", backup_text(manifest, "data")));
	if (json_object_set(manifest, "tree", json_object_get(data, "tree")) != 0)
		restic_fail("read the new snapshot from");
	json_decref(data);
	char *text = json_dumps(manifest, JSON_INDENT(1));
	if (text == NULL)
		fail("out of memory");
	int pipe = snapshot_begin(MANIFEST_FILE, backup_text(manifest, "uuid"),
	                          with_owner(listing_manifest_tags(manifest), request));
	snapshot_write(pipe, text, strlen(text));
	snapshot_end(pipe, strlen(text), out_id);
	free(text);
}

/* ---- reading ---- */

void catalog_require_id(const char *id)
{
	if (!backup_is_id(id))
		fail("'%.20s' is not the ID of a backup: essaim backup list", id);
}

static json_t *read_snapshots(void)
{
	return restic_json(WORDS("--no-lock", "snapshots", "--json"));
}

static json_t *read_manifest(const char *id)
{
	return restic_json(WORDS("--no-lock", "dump", id, MANIFEST_FILE));
}

const char *catalog_present_id(const char *id)
{
	static char present[BACKUP_ID_SIZE];
	json_t *snapshots = read_snapshots(), *snapshot;
	size_t i;
	say(present, sizeof present, "%s", id);
	json_array_foreach(snapshots, i, snapshot)
	{
		if (snapshot_has_id(snapshot, id))
			say(present, sizeof present, "%s", backup_text(snapshot, "short_id"));
		if (strcmp(backup_text(snapshot, "short_id"), id) == 0)
			break; /* `restic rewrite` leaves the original beside a changed copy. */
	}
	json_decref(snapshots);
	catalog_require_id(present);
	return present;
}

json_t *catalog_manifest(const char *id)
{
	catalog_require_id(id);
	json_t *manifest = read_manifest(id);
	if (manifest == NULL)
		manifest = read_manifest(catalog_present_id(id));
	if (manifest == NULL)
		restic_fail("read the backup's manifest from");
	json_int_t format = json_integer_value(json_object_get(manifest, "format"));
	if (format != BACKUP_FORMAT && format != PIECES_FORMAT)
		fail("the backup was made by a later version of essaim");
	catalog_require_id(backup_text(manifest, "data"));
	return manifest;
}

/* restic leaves out a snapshot that it cannot load, and still succeeds. */
static bool listing_has_gaps(void)
{
	const char *errors = restic_errors();
	return strstr(errors, "Ignoring") != NULL || strstr(errors, "not load") != NULL;
}

/* `restic tag --set` removes our tags, but the manifest has all of them except the owner's. */
static void recover_tags(json_t *snapshots)
{
	json_t *snapshot;
	size_t i;
	json_array_foreach(snapshots, i, snapshot)
	{
		json_t *manifest = snapshot_lacks_tags(snapshot)
		                       ? read_manifest(backup_text(snapshot, "id"))
		                       : NULL;
		if (manifest != NULL)
			json_object_update_new(snapshot, json_pack("{s:o, s:b}", "tags",
			                                           listing_manifest_tags(manifest),
			                                           "recovered", true));
		json_decref(manifest);
	}
}

json_t *catalog_snapshots(void)
{
	json_t *snapshots = read_snapshots();
	if (snapshots == NULL || listing_has_gaps())
		restic_fail("list all backups of");
	recover_tags(snapshots);
	return snapshots;
}

static void add_to_list(const json_t *request, json_t *snapshots, json_t *list)
{
	recover_tags(snapshots);
	json_t *found = listing_backups(snapshots, catalog_reader(request)),
	       *strays = listing_strays(snapshots, found), *item;
	size_t i;
	upkeep_preview(request, found);
	json_array_foreach(found, i, item)
	{
		json_object_del(item, "snapshots");
		listing_insert(json_object_get(list, "backups"), item);
	}
	json_array_foreach(strays, i, item) json_array_append_new(
	    json_object_get(list, "incomplete"),
	    json_pack("{s:s, s:s, s:s}", "repository", restic_repository(), "snapshot",
	              backup_text(item, "short_id"), "uuid", backup_text(item, "hostname")));
	json_decref(strays);
	json_decref(found);
}

void catalog_list(const json_t *request)
{
	const json_t *repositories = json_object_get(request, "repositories");
	json_t *list = json_pack("{s:[], s:[], s:[]}", "backups", "unreadable", "incomplete");
	for (size_t i = 0; i < json_array_size(repositories); i++) {
		restic_use(json_array_get(repositories, i));
		json_t *snapshots = read_snapshots();
		if (snapshots == NULL && json_array_size(repositories) == 1)
			restic_fail("read");
		if (snapshots == NULL || listing_has_gaps())
			json_array_append_new(json_object_get(list, "unreadable"),
			                      json_pack("{s:s, s:o}", "repository",
			                                restic_repository(), "why",
			                                json_sprintf("%.300s", restic_errors())));
		add_to_list(request, snapshots, list);
		json_decref(snapshots);
	}
	print_json(list);
}

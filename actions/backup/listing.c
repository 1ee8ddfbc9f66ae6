#include "actions/backup/listing.h"

#include <string.h>

#include "proto/text/text.h"
#include "proto/text/value.h"

#define DOUBTFUL "essaim-doubtful" /* It was read from one of two DRBD copies that may differ. */
#define NAME_TAG_SIZE (3 * VM_NAME_MAX + 1)
#define KEY_SIZE (VM_UUID_TEXT + BACKUP_ID_SIZE)
#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+_.-"

static json_int_t number_of(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

/* ---- writing tags ---- */

static void encode_name(const char *name, char out[NAME_TAG_SIZE])
{
	out[0] = '\0';
	for (size_t used = 0; *name != '\0' && used + 4 <= NAME_TAG_SIZE;
	     name++, used = strlen(out))
		say(out + used, 4, strchr(PLAIN, *name) != NULL ? "%c" : "%%%02x",
		    (unsigned char)*name);
}

static void add_tag(json_t *tags, const char *prefix, const char *value)
{
	if (value != NULL && value[0] != '\0')
		json_array_append_new(tags, json_pack("s+", prefix, value));
}

static void add_each(json_t *tags, const char *prefix, const json_t *values)
{
	for (size_t i = 0; i < json_array_size(values); i++)
		add_tag(tags, prefix, json_string_value(json_array_get(values, i)));
}

json_t *listing_manifest_tags(const json_t *manifest)
{
	char name[NAME_TAG_SIZE];
	const json_t *disks = json_object_get(manifest, "disks");
	encode_name(backup_text(manifest, "name"), name);
	json_t *tags = json_pack("[s, s+, s+, o, o]", MANIFEST_TAG, "name=", name,
	                         "data=", backup_text(manifest, "data"),
	                         json_sprintf("time=%lld", number_of(manifest, "time_ms")),
	                         json_sprintf("size=%lld", number_of(manifest, "size")));
	if (json_is_true(json_object_get(manifest, "doubtful")))
		add_tag(tags, "", DOUBTFUL);
	add_tag(tags, "tree=", backup_text(manifest, "tree"));
	add_tag(tags, "label=", backup_text(manifest, "label"));
	add_tag(tags, "consistency=", backup_text(manifest, "consistency"));
	add_each(tags, "without=", json_object_get(manifest, "excluded"));
	add_each(tags, "omitted=", json_object_get(manifest, "omitted"));
	for (size_t i = 0; i < json_array_size(disks); i++) {
		const json_t *disk = json_array_get(disks, i);
		json_array_append_new(tags,
		                      json_sprintf("disk=%s:%lld", backup_text(disk, "target"),
		                                   number_of(disk, "id")));
	}
	return tags;
}

json_t *listing_owner_tags(const json_t *request, const char *repository)
{
	json_t *tags = json_array();
	if (backup_text(request, "owner")[0] == '\0')
		return tags;
	add_tag(tags, "owner=", backup_text(request, "owner"));
	add_tag(tags, "repository=", repository);
	add_tag(tags, "job=", backup_text(request, "job"));
	if (number_of(request, "run") != 0)
		json_array_append_new(tags, json_sprintf("run=%lld", number_of(request, "run")));
	return tags;
}

/* ---- reading tags ---- */

static json_t *decode_name(const char *text)
{
	static const char digits[] = "0123456789abcdef";
	char name[VM_NAME_MAX];
	size_t used = 0;
	for (; *text != '\0' && used < sizeof name; text++) {
		name[used++] = *text;
		if (*text == '%' && strspn(text + 1, digits) >= 2) {
			name[used - 1] = (char)((strchr(digits, text[1]) - digits) * 16 +
			                        (strchr(digits, text[2]) - digits));
			text += 2;
		}
	}
	json_t *decoded = memchr(name, '\0', used) == NULL ? json_stringn(name, used) : NULL;
	return decoded != NULL ? decoded : json_string("?");
}

static const char *next_tag(const json_t *snapshot, const char *prefix, size_t *cursor)
{
	const json_t *tags = json_object_get(snapshot, "tags");
	while (*cursor < json_array_size(tags)) {
		const char *tag = json_string_value(json_array_get(tags, (*cursor)++));
		if (tag != NULL && strncmp(tag, prefix, strlen(prefix)) == 0)
			return tag + strlen(prefix);
	}
	return NULL;
}

const char *snapshot_tag(const json_t *snapshot, const char *prefix, const char *otherwise)
{
	const char *value = next_tag(snapshot, prefix, &(size_t){0});
	return value != NULL ? value : otherwise;
}

static bool has_tag(const json_t *snapshot, const char *prefix)
{
	return snapshot_tag(snapshot, prefix, NULL) != NULL;
}

static json_int_t number_in(const char *text)
{
	uint64_t number;
	return decimal_parse(text, INT64_MAX, &number) ? (json_int_t)number : 0;
}

static json_t *values_of(const json_t *snapshot, const char *prefix)
{
	json_t *values = json_array();
	size_t cursor = 0;
	for (const char *value; (value = next_tag(snapshot, prefix, &cursor)) != NULL;)
		json_array_append_new(values, json_string(value));
	return values;
}

static json_t *disks_in(const json_t *snapshot)
{
	json_t *disks = json_array();
	size_t cursor = 0;
	for (const char *value; (value = next_tag(snapshot, "disk=", &cursor)) != NULL;) {
		size_t size = strcspn(value, ":");
		json_array_append_new(disks,
		                      json_pack("{s:s%, s:I}", "target", value, size, "id",
		                                number_in(value + size + (value[size] != '\0'))));
	}
	return disks;
}

void snapshot_first_id(const json_t *snapshot, char out[BACKUP_ID_SIZE])
{
	const char *original = backup_text(snapshot, "original");
	say(out, BACKUP_ID_SIZE, "%s",
	    original[0] != '\0' ? original : backup_text(snapshot, "short_id"));
}

bool snapshot_has_id(const json_t *snapshot, const char *id)
{
	char first[BACKUP_ID_SIZE];
	snapshot_first_id(snapshot, first);
	return strcmp(first, id) == 0 || strcmp(backup_text(snapshot, "short_id"), id) == 0;
}

bool snapshot_is_own(const json_t *snapshot, struct catalog_reader reader)
{
	return reader.owner[0] != '\0' &&
	       strcmp(snapshot_tag(snapshot, "owner=", ""), reader.owner) == 0 &&
	       strcmp(snapshot_tag(snapshot, "repository=", ""), reader.repository) == 0;
}

static bool is_of_a_guest(const json_t *snapshot)
{
	struct vm_uuid uuid;
	return vm_uuid_parse(backup_text(snapshot, "hostname"), &uuid);
}

static bool is_tagged_manifest(const json_t *snapshot)
{
	return has_tag(snapshot, MANIFEST_TAG) && has_tag(snapshot, "data=") &&
	       has_tag(snapshot, "name=") && has_tag(snapshot, "time=");
}

bool snapshot_lacks_tags(const json_t *snapshot)
{
	const char *path = json_string_value(json_array_get(json_object_get(snapshot, "paths"), 0));
	return path != NULL && strcmp(path, MANIFEST_FILE) == 0 && is_of_a_guest(snapshot) &&
	       !is_tagged_manifest(snapshot);
}

/* ---- the list ---- */

void listing_insert(json_t *backups, json_t *backup)
{
	size_t low = 0, high = json_array_size(backups);
	while (low < high) {
		size_t middle = (low + high) / 2;
		if (number_of(json_array_get(backups, middle), "time_ms") >=
		    number_of(backup, "time_ms"))
			low = middle + 1;
		else
			high = middle;
	}
	json_array_insert(backups, low, backup);
}

/* Short IDs are compared only within one guest. */
static const char *key_of(const json_t *snapshot, const char *id, char out[KEY_SIZE])
{
	say(out, KEY_SIZE, "%.8s %s", id, backup_text(snapshot, "hostname"));
	return out;
}

static json_t *entry_of(const json_t *s, const json_t *data, struct catalog_reader reader)
{
	char id[BACKUP_ID_SIZE];
	const char *owner = snapshot_tag(s, "owner=", "");
	snapshot_first_id(s, id);
	json_t *entry = json_pack(
	    "{s:s, s:s, s:o, s:s, s:I, s:s, s:I, s:s, s:o, s:b}", "id", id, "repository",
	    reader.repository, "name", decode_name(snapshot_tag(s, "name=", "")), "uuid",
	    backup_text(s, "hostname"), "time_ms", number_in(snapshot_tag(s, "time=", "")), "label",
	    snapshot_tag(s, "label=", ""), "size", number_in(snapshot_tag(s, "size=", "")), "data",
	    backup_text(data, "short_id"), "excluded", values_of(s, "without="), "doubtful",
	    has_tag(s, DOUBTFUL));
	json_object_update_new(
	    entry, json_pack("{s:s, s:b, s:b, s:b, s:s, s:I, s:s, s:[s, s]}", "owner", owner, "own",
	                     snapshot_is_own(s, reader), "foreign",
	                     owner[0] != '\0' && strcmp(owner, reader.owner) != 0, "adopted",
	                     has_tag(s, ADOPTED_TAG), "job", snapshot_tag(s, "job=", ""), "run",
	                     number_in(snapshot_tag(s, "run=", "")), "consistency",
	                     snapshot_tag(s, "consistency=", "unknown"), "snapshots",
	                     backup_text(data, "id"), backup_text(s, "id")));
	if (has_tag(s, "disk=") || has_tag(s, "consistency="))
		json_object_update_new(entry, json_pack("{s:o, s:o}", "disks", disks_in(s),
		                                        "omitted", values_of(s, "omitted=")));
	if (!has_tag(s, "tree=") && json_object_get(data, "original") != NULL)
		json_object_set(entry, "unproven", json_true());
	return entry;
}

/* An interrupted `restic tag` leaves a manifest twice. It is one backup, and ours only if both say
 * so. */
static void add_backup(json_t *by_key, const char *key, json_t *entry)
{
	json_t *twin = json_object_get(by_key, key);
	if (twin == NULL) {
		json_object_set_new(by_key, key, entry);
		return;
	}
	json_array_append(json_object_get(twin, "snapshots"),
	                  json_array_get(json_object_get(entry, "snapshots"), 1));
	if (!json_is_true(json_object_get(entry, "own")))
		json_object_set(twin, "own", json_false());
	json_decref(entry);
}

/* `restic repair` and `rewrite` also note the original, but change the contents. */
static const json_t *unchanged_data(const json_t *manifest, const json_t *candidates)
{
	for (size_t i = json_array_size(candidates); i-- > 0;) {
		const char *tree = backup_text(json_array_get(candidates, i), "tree");
		if (strcmp(snapshot_tag(manifest, "tree=", tree), tree) == 0)
			return json_array_get(candidates, i);
	}
	return NULL;
}

/* `restic copy` copies a snapshot again once its first copy has other tags. */
static json_t *with_duplicates(json_t *entry, const json_t *data, const json_t *candidates)
{
	for (size_t i = 0; i < json_array_size(candidates); i++) {
		const json_t *other = json_array_get(candidates, i);
		if (other != data &&
		    json_equal(json_object_get(other, "tree"), json_object_get(data, "tree")))
			json_array_append(json_object_get(entry, "snapshots"),
			                  json_object_get(other, "id"));
	}
	return entry;
}

json_t *listing_backups(const json_t *snapshots, struct catalog_reader reader)
{
	char id[BACKUP_ID_SIZE], key[KEY_SIZE];
	json_t *data = json_object(), *found = json_object(), *backups = json_array(), *s;
	const char *ignored;
	size_t i;
	json_array_foreach(snapshots, i, s)
	{
		snapshot_first_id(s, id);
		if (has_tag(s, MANIFEST_TAG))
			continue;
		if (json_object_get(data, key_of(s, id, key)) == NULL)
			json_object_set_new(data, key, json_array());
		json_array_append(json_object_get(data, key), s);
	}
	json_array_foreach(snapshots, i, s)
	{
		const json_t *candidates =
		    json_object_get(data, key_of(s, snapshot_tag(s, "data=", "-"), key));
		const json_t *named = unchanged_data(s, candidates);
		snapshot_first_id(s, id);
		if (named != NULL && is_tagged_manifest(s))
			add_backup(found, key_of(s, id, key),
			           with_duplicates(entry_of(s, named, reader), named, candidates));
	}
	json_object_foreach(found, ignored, s) listing_insert(backups, s);
	json_decref(found);
	json_decref(data);
	return backups;
}

json_t *listing_strays(const json_t *snapshots, const json_t *backups)
{
	json_t *used = json_object(), *strays = json_array(), *item, *id;
	size_t i, j;
	json_array_foreach(backups, i, item)
	{
		json_array_foreach(json_object_get(item, "snapshots"), j, id)
		    json_object_set(used, json_string_value(id), json_true());
	}
	json_array_foreach(snapshots, i, item)
	{
		if (json_object_get(used, backup_text(item, "id")) == NULL &&
		    (has_tag(item, "essaim-") || is_of_a_guest(item)))
			json_array_append(strays, item);
	}
	json_decref(used);
	return strays;
}

/*
 * catalog.c: which backups a repository holds, and their expiry.
 *
 * A manifest's tags repeat what a listing needs: data=ID, name=, label=, time= in milliseconds and
 * size= in bytes, without= for each excluded disk, and DOUBTFUL. restic splits tags at commas, so a
 * name is stored with %XX for all but the usual characters.
 */
#include <ctype.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "actions/backup/retention.h"
#include "node/hand/backup/backup.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define FORGET_MAX 400 /* snapshots in one command */
#define WITHOUT "without="
#define DOUBTFUL "essaim-doubtful" /* It was read from one of two DRBD copies that may differ. */
#define NAME_TAG_SIZE (3 * VM_NAME_MAX + 1)

/* ---- tags ---- */

static void encode_name(const char *name, char out[NAME_TAG_SIZE])
{
	size_t used = 0;
	for (; *name != '\0' && used + 4 <= NAME_TAG_SIZE; name++) {
		bool plain = isalnum((unsigned char)*name) || strchr("+_.-", *name) != NULL;
		used +=
		    (size_t)snprintf(out + used, 4, plain ? "%c" : "%%%02x", (unsigned char)*name);
	}
	out[used] = '\0';
}

static json_t *decode_name(const char *text)
{
	char name[VM_NAME_MAX];
	size_t used = 0;
	for (; *text != '\0' && used < sizeof name; text++) {
		name[used++] = *text;
		if (*text == '%' && isxdigit((unsigned char)text[1]) &&
		    isxdigit((unsigned char)text[2])) {
			name[used - 1] =
			    (char)strtol((const char[]){text[1], text[2], '\0'}, NULL, 16);
			text += 2;
		}
	}
	json_t *decoded = memchr(name, '\0', used) == NULL ? json_stringn(name, used) : NULL;
	return decoded != NULL ? decoded : json_string("?");
}

/* What follows `prefix` in one of its tags, or `otherwise`. */
static const char *tag_of(const json_t *snapshot, const char *prefix, const char *otherwise)
{
	const json_t *tags = json_object_get(snapshot, "tags");
	for (size_t i = 0; i < json_array_size(tags); i++) {
		const char *tag = json_string_value(json_array_get(tags, i));
		if (tag != NULL && strncmp(tag, prefix, strlen(prefix)) == 0)
			return tag + strlen(prefix);
	}
	return otherwise;
}

static json_int_t tag_number(const json_t *snapshot, const char *prefix)
{
	uint64_t number;
	return decimal_parse(tag_of(snapshot, prefix, ""), INT64_MAX, &number) ? (json_int_t)number
	                                                                       : 0;
}

static json_t *excluded_of(const json_t *snapshot)
{
	const json_t *tags = json_object_get(snapshot, "tags");
	json_t *labels = json_array();
	for (size_t i = 0; i < json_array_size(tags); i++) {
		const char *tag = json_string_value(json_array_get(tags, i));
		if (tag != NULL && strncmp(tag, WITHOUT, strlen(WITHOUT)) == 0)
			json_array_append_new(labels, json_string(tag + strlen(WITHOUT)));
	}
	return labels;
}

void catalog_commit(const json_t *manifest, char out_id[BACKUP_ID_SIZE])
{
	char name[NAME_TAG_SIZE], tags[NAME_TAG_SIZE + 256 + VM_DISKS_MAX * (VM_TARGET_MAX + 10)];
	const char *label = backup_text(manifest, "label");
	char *text = json_dumps(manifest, JSON_INDENT(1));
	if (text == NULL)
		fail("out of memory");
	encode_name(backup_text(manifest, "name"), name);
	say(tags, sizeof tags, MANIFEST_TAG ",name=%s,data=%s,time=%lld,size=%lld%s%s%s", name,
	    backup_text(manifest, "data"), json_integer_value(json_object_get(manifest, "time_ms")),
	    json_integer_value(json_object_get(manifest, "size")),
	    json_is_true(json_object_get(manifest, "doubtful")) ? "," DOUBTFUL : "",
	    label[0] != '\0' ? ",label=" : "", label);
	const json_t *excluded = json_object_get(manifest, "excluded");
	for (size_t i = 0; i < json_array_size(excluded); i++)
		say(tags + strlen(tags), sizeof tags - strlen(tags), "," WITHOUT "%s",
		    json_string_value(json_array_get(excluded, i)));
	int pipe = snapshot_begin(MANIFEST_FILE, backup_text(manifest, "uuid"), tags);
	snapshot_write(pipe, text, strlen(text));
	snapshot_end(pipe, strlen(text), out_id);
	free(text);
}

static void require_id(const char *id)
{
	if (!backup_is_id(id))
		fail("'%.20s' is not the ID of a backup: essaim backup list", id);
}

json_t *catalog_manifest(const char *id)
{
	require_id(id);
	json_t *manifest = restic_json(WORDS("--no-lock", "dump", id, MANIFEST_FILE));
	if (manifest == NULL)
		restic_fail("read the backup's manifest from");
	json_int_t format = json_integer_value(json_object_get(manifest, "format"));
	if (format != BACKUP_FORMAT && format != PIECES_FORMAT)
		fail("the backup was made by a later version of essaim");
	require_id(backup_text(manifest, "data"));
	return manifest;
}

/* ---- listing ---- */

static json_t *read_snapshots(void)
{
	return restic_json(WORDS("--no-lock", "snapshots", "--json"));
}

/* restic leaves out a snapshot that it cannot load, and still succeeds. */
static bool listing_has_gaps(void)
{
	const char *errors = restic_errors();
	return strstr(errors, "Ignoring") != NULL || strstr(errors, "not load") != NULL;
}

static int newest_first(const void *a, const void *b)
{
	json_int_t first = json_integer_value(json_object_get(*(json_t *const *)a, "time_ms")),
		   second = json_integer_value(json_object_get(*(json_t *const *)b, "time_ms"));
	return (first < second) - (first > second);
}

/* Takes the array, and returns another. */
static json_t *sorted(json_t *backups)
{
	size_t count = json_array_size(backups);
	json_t **list = calloc(count + 1, sizeof(json_t *)), *out = json_array();
	if (list == NULL)
		fail("out of memory");
	for (size_t i = 0; i < count; i++)
		list[i] = json_array_get(backups, i);
	qsort(list, count, sizeof(json_t *), newest_first);
	for (size_t i = 0; i < count; i++)
		json_array_append(out, list[i]);
	free(list);
	json_decref(backups);
	return out;
}

static json_t *complete_backups(const json_t *snapshots)
{
	json_t *data = json_object(), *backups = json_array();
	for (size_t i = 0; i < json_array_size(snapshots); i++) {
		const json_t *snapshot = json_array_get(snapshots, i);
		if (tag_of(snapshot, DATA_TAG, NULL) != NULL)
			json_object_set(data, backup_text(snapshot, "short_id"), json_true());
	}
	for (size_t i = 0; i < json_array_size(snapshots); i++) {
		const json_t *s = json_array_get(snapshots, i);
		if (tag_of(s, MANIFEST_TAG, NULL) == NULL ||
		    json_object_get(data, tag_of(s, "data=", "-")) == NULL)
			continue;
		json_array_append_new(
		    backups,
		    json_pack("{s:s, s:s, s:o, s:s, s:I, s:s, s:I, s:s, s:o, s:b}", "id",
		              backup_text(s, "short_id"), "repository", restic_repository(), "name",
		              decode_name(tag_of(s, "name=", "")), "uuid",
		              backup_text(s, "hostname"), "time_ms", tag_number(s, "time="),
		              "label", tag_of(s, "label=", ""), "size", tag_number(s, "size="),
		              "data", tag_of(s, "data=", ""), "excluded", excluded_of(s),
		              "doubtful", tag_of(s, DOUBTFUL, NULL) != NULL));
	}
	json_decref(data);
	return sorted(backups);
}

void catalog_list(const json_t *request)
{
	const json_t *repositories = json_object_get(request, "repositories");
	json_t *backups = json_array(), *unreadable = json_array();
	for (size_t i = 0; i < json_array_size(repositories); i++) {
		restic_use(json_array_get(repositories, i));
		json_t *snapshots = read_snapshots(), *found = complete_backups(snapshots);
		if (snapshots == NULL && json_array_size(repositories) == 1)
			restic_fail("read");
		if (snapshots == NULL || listing_has_gaps())
			json_array_append_new(
			    unreadable, json_pack("{s:s, s:o}", "repository", restic_repository(),
			                          "why", json_sprintf("%.300s", restic_errors())));
		json_array_extend(backups, found);
		json_decref(found);
		json_decref(snapshots);
	}
	print_json(json_pack("{s:o, s:o}", "backups", sorted(backups), "unreadable", unreadable));
}

/* ---- open, check ---- */

static bool is_empty(const char *folder)
{
	DIR *entries = opendir(folder);
	bool empty = true;
	if (entries == NULL)
		fail_errno("read", folder);
	for (const struct dirent *entry; (entry = readdir(entries)) != NULL;)
		empty =
		    empty && (entry->d_name[0] == '.' || strcmp(entry->d_name, "lost+found") == 0);
	closedir(entries);
	return empty;
}

void catalog_open(const json_t *request)
{
	const char *location = backup_text(json_object_get(request, "repository"), "location");
	bool given = json_is_true(json_object_get(request, "password_given"));
	struct stat folder;
	if (location[0] == '/' && (stat(location, &folder) < 0 || !S_ISDIR(folder.st_mode)))
		fail("this node has no folder %s: mount or create it first", SHELL_WORD(location));
	json_t *config = restic_json(WORDS("--no-lock", "cat", "config"));
	if (config == NULL && strstr(restic_errors(), "wrong password") != NULL)
		fail(given ? "the password does not open the repository at that location"
		           : "that location has a repository already: give its password with "
		             "--password-file");
	if (config == NULL && given && !json_is_true(json_object_get(request, "create")))
		fail("no repository was found there: is it mounted, and the location right? To "
		     "make a "
		     "new one with your password, add --create. restic says: %.200s",
		     restic_errors());
	if (config == NULL && location[0] == '/' && !is_empty(location))
		fail("%s has other files: choose an empty folder", SHELL_WORD(location));
	if (config == NULL)
		restic_run(WORDS("init"), "create");
	print_json(json_pack("{s:b}", "created", config == NULL));
	json_decref(config);
}

void catalog_reach(const json_t *request)
{
	restic_run(WORDS("unlock"), "open");
}

void catalog_check(const json_t *request)
{
	catalog_reach(request);
	restic_start(WORDS("check", "--read-data"), -1, -1);
	if (restic_wait()) {
		puts("all data was read back, and is intact");
		return;
	}
	if (strstr(restic_errors(), "contains errors") == NULL)
		restic_fail("check");
	dprintf(STDOUT_FILENO, BACKUP_DAMAGED);
	fail("the repository '%s' is damaged. New backups would reuse the damaged data, so "
	     "write them to another repository. restic says: %.200s",
	     restic_repository(), restic_errors());
}

/* ---- deleting ---- */

static json_t *read_all_snapshots(void)
{
	json_t *snapshots = read_snapshots();
	if (snapshots == NULL || listing_has_gaps())
		restic_fail("list all backups of");
	return snapshots;
}

static void forget(const json_t *ids)
{
	const char *words[FORGET_MAX + 3] = {"forget"};
	for (size_t next = 0; next < json_array_size(ids);) {
		size_t count = 1;
		while (count <= FORGET_MAX && next < json_array_size(ids))
			words[count++] = json_string_value(json_array_get(ids, next++));
		words[count] = next == json_array_size(ids) ? "--prune" : NULL;
		words[count + 1] = NULL;
		restic_run(words, "delete old backups from");
	}
}

static bool has_more_disks(const json_t *older, const json_t *newer)
{
	const json_t *ours = json_object_get(newer, "excluded"),
		     *theirs = json_object_get(older, "excluded");
	size_t shared = 0;
	for (size_t i = 0; i < json_array_size(ours); i++) {
		for (size_t j = 0; j < json_array_size(theirs); j++)
			shared +=
			    (size_t)json_equal(json_array_get(ours, i), json_array_get(theirs, j));
	}
	return shared < json_array_size(ours);
}

/*
 * The IDs of the snapshots that stay, as the keys of an object. Counts the other backups. One that
 * seems newer than the new one was made under a wrong clock, and must not take another one's place.
 */
static json_t *choose_kept(const json_t *request, const json_t *backups, size_t *out_expired)
{
	struct retention retention;
	json_t *kept = json_object();
	const json_t *newest = NULL;
	if (!retention_parse(backup_text(request, "keep"), &retention))
		fail(RETENTION_FORM);
	for (size_t i = 0; i < json_array_size(backups); i++) {
		const json_t *backup = json_array_get(backups, i);
		time_t when = json_integer_value(json_object_get(backup, "time_ms")) / 1000;
		struct tm date;
		if (strcmp(backup_text(backup, "uuid"), backup_text(request, "uuid")) != 0)
			continue;
		if (strcmp(backup_text(backup, "id"), backup_text(request, "backup")) == 0)
			newest = backup;
		/* A doubtful backup ages like any other, but takes no other's place. */
		struct retention copy = retention;
		bool doubtful = json_is_true(json_object_get(backup, "doubtful"));
		if (newest == NULL || has_more_disks(backup, newest) ||
		    backup_text(backup, "label")[0] != '\0' || localtime_r(&when, &date) == NULL ||
		    retention_keeps(
			doubtful ? &copy : &retention,
			(struct backup_date){date.tm_year + 1900, date.tm_mon, date.tm_yday})) {
			json_object_set(kept, backup_text(backup, "id"), json_true());
			json_object_set(kept, backup_text(backup, "data"), json_true());
		} else {
			++*out_expired;
		}
	}
	return kept;
}

/* The halves that this machine's failed backups have left are deleted too. */
void catalog_expire(const json_t *request)
{
	size_t expired = 0;
	json_t *snapshots = read_all_snapshots(), *backups = complete_backups(snapshots);
	json_t *kept = choose_kept(request, backups, &expired), *ids = json_array();
	if (json_object_get(kept, backup_text(request, "backup")) == NULL)
		fail("the new backup is missing from the repository, so nothing expires");
	for (size_t i = 0; i < json_array_size(snapshots); i++) {
		const json_t *s = json_array_get(snapshots, i);
		if (strcmp(backup_text(s, "hostname"), backup_text(request, "uuid")) == 0 &&
		    (tag_of(s, DATA_TAG, NULL) != NULL || tag_of(s, MANIFEST_TAG, NULL) != NULL) &&
		    json_object_get(kept, backup_text(s, "short_id")) == NULL)
			json_array_append_new(ids, json_string(backup_text(s, "id")));
	}
	forget(ids);
	if (json_array_size(ids) == 0) /* A failed run may have left data without a snapshot. */
		restic_run(WORDS("prune"), "free space in");
	if (expired > 0)
		printf("%zu older backup%s expired\n", expired, expired == 1 ? "" : "s");
	json_decref(ids);
	json_decref(kept);
	json_decref(backups);
	json_decref(snapshots);
}

void catalog_remove(const json_t *request)
{
	const char *id = backup_text(request, "backup");
	require_id(id);
	catalog_reach(request);
	json_t *snapshots = read_all_snapshots(), *backups = complete_backups(snapshots);
	json_t *ids = NULL;
	for (size_t i = 0; ids == NULL && i < json_array_size(backups); i++) {
		const json_t *backup = json_array_get(backups, i);
		if (strcmp(backup_text(backup, "id"), id) == 0)
			ids = json_pack("[s, s]", id, backup_text(backup, "data"));
	}
	if (ids == NULL && !json_is_true(json_object_get(request, "found")))
		fail("'%s' has no backup %s: essaim backup list", restic_repository(), id);
	if (ids == NULL)
		restic_run(WORDS("prune"), "delete old backups from");
	else if (!json_is_true(json_object_get(request, "only_find")))
		forget(ids);
	json_decref(ids);
	json_decref(backups);
	json_decref(snapshots);
}

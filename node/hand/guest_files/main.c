/*
 * main.c: finds the file system that a path means, and prints the results (guest_files.h).
 */
#include <ctype.h>
#include <locale.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/guest_files/guest_files.h"

#define LISTED_MAX 10000
#define NAMES_BYTES_MAX ((size_t)3 << 20) /* JSON may double it, and an answer may have 8 MiB. */
#define NAMED_MAX 6                       /* file systems in an error */

static struct file_system all[FILE_SYSTEMS_MAX];
static size_t count;

[[noreturn]] static void report(json_t *result)
{
	const char *text = json_dumps(result, JSON_COMPACT);
	_exit(text != NULL && fputs(text, stderr) >= 0 ? 0 : 1);
}

void give_up(const char *disk, bool missing, const char *format, ...)
{
	char text[2 * PATH_MAX];
	va_list arguments;
	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	report(json_pack("{s:o, s:s*, s:b}", "error", name_text(text), "disk", disk, "missing",
	                 missing));
}

/* ---- the file system of a path ---- */

static struct file_system *named_by(const char *path, const char **out_rest)
{
	path += strspn(path, "/");
	size_t size = strcspn(path, "/");
	for (struct file_system *fs = all; fs < all + count; fs++) {
		if (strlen(fs->name) == size && memcmp(fs->name, path, size) == 0) {
			*out_rest = path + size;
			return fs;
		}
	}
	return NULL;
}

[[noreturn]] static void refuse_missing(const char *path)
{
	char others[1024] = "";
	const char *disk = NULL;
	size_t named = 0;
	for (const struct file_system *fs = all; fs < all + count; fs++) {
		if (fs->problem == NULL || named++ >= NAMED_MAX)
			continue;
		say(others + strlen(others), sizeof others - strlen(others),
		    "; %s was not searched, because %s", fs->name, fs->problem);
		disk = disk != NULL ? disk : fs->disk;
	}
	give_up(disk, disk == NULL, "'%.300s' was not found in the backup%s", path, others);
}

/* False: several file systems have the path, which is a root folder. */
static bool search(const char *path, struct place *out)
{
	static struct place candidate;
	char choices[1024] = "";
	size_t found = 0;
	for (struct file_system *fs = all; fs < all + count; fs++) {
		const char *why =
		    file_system_open(fs) ? path_resolve(fs, path, &candidate) : path_missing;
		if (why != NULL && why != path_missing)
			give_up(fs->disk, false, "cannot look for '%.300s' in %s: %s", path,
			        fs->name, why);
		if (why != NULL || found++ >= NAMED_MAX)
			continue;
		*out = candidate;
		say(choices + strlen(choices), sizeof choices - strlen(choices), "%s%.150s",
		    found > 1 ? ", " : "", candidate.path);
	}
	if (found == 0)
		refuse_missing(path);
	if (found > 1 && path[strspn(path, "/")] != '\0')
		give_up(NULL, false, "several file systems have that path, so choose one: %s",
		        choices);
	return found == 1;
}

static bool locate(const char *path, struct place *out)
{
	const char *rest;
	struct file_system *fs = named_by(path, &rest);
	if (fs == NULL)
		return search(path, out);
	if (!file_system_open(fs))
		give_up(fs->disk, false, "%s cannot be read, because %s", fs->name, fs->problem);
	const char *why = path_resolve(fs, rest, out);
	if (why != NULL)
		give_up(why == path_missing ? NULL : fs->disk, why == path_missing,
		        "cannot open '%.300s': %s", path, why);
	return true;
}

/* A backup does not know the drive letters, so C:\Users means /Users on any file system. */
static char *without_drive_letter(char *path)
{
	if (!isalpha((unsigned char)path[0]) || path[1] != ':' ||
	    (path[2] != '\\' && path[2] != '/'))
		return path;
	for (char *at = path; (at = strchr(at, '\\')) != NULL;)
		*at = '/';
	return path + 2;
}

/* ---- results ---- */

static json_t *file_systems_json(void)
{
	json_t *list = json_array();
	for (const struct file_system *fs = all; fs < all + count; fs++)
		json_array_append_new(
		    list,
		    json_pack("{s:s, s:s, s:o, s:o, s:I, s:b}", "name", fs->name, "disk", fs->disk,
		              "type", name_text(fs->type), "label", name_text(fs->label), "size",
		              (json_int_t)fs->size_bytes, "supported", fs->driver != NULL));
	return json_pack("{s:o}", "file_systems", list);
}

static const char *type_of(mode_t mode)
{
	if (S_ISDIR(mode))
		return "folder";
	return S_ISREG(mode) ? "file" : S_ISLNK(mode) ? "link" : "special";
}

static json_t *entry_json(const struct file_system *fs, const char *name, uint64_t id)
{
	static struct file_info file;
	const struct stat *s = &file.status;
	const char *why = fs->driver->examine(fs, id, &file);
	if (why != NULL)
		return json_pack("{s:o, s:s, s:s}", "name", name_text(name), "type", "unknown",
		                 "unreadable", why);
	return json_pack(
	    "{s:o, s:s, s:I, s:I, s:i, s:I, s:I, s:o*, s:s*}", "name", name_text(name), "type",
	    type_of(s->st_mode), "size", (json_int_t)s->st_size, "modified_ms",
	    (json_int_t)s->st_mtime * 1000, "mode", (int)(s->st_mode & ~(mode_t)S_IFMT), "uid",
	    (json_int_t)s->st_uid, "gid", (json_int_t)s->st_gid, "target",
	    S_ISLNK(s->st_mode) ? name_text(file.target) : NULL, "unreadable", file.unreadable);
}

static void list(const struct place *place, json_t *result)
{
	struct folder folder = {0};
	json_t *entries = json_array();
	size_t shown = 0, bytes = 0;
	const char *why = NULL;
	if (S_ISDIR(place->file.status.st_mode))
		why = place->file.unreadable != NULL
		          ? place->file.unreadable
		          : folder_read(place->fs, place->file.id, &folder);
	else
		json_array_append_new(
		    entries, entry_json(place->fs, strrchr(place->path, '/') + 1, place->file.id));
	if (why != NULL)
		give_up(place->fs->disk, false, "cannot list '%.300s': %s", place->path, why);
	for (; shown < folder.count && shown < LISTED_MAX && bytes < NAMES_BYTES_MAX; shown++) {
		json_t *entry =
		    entry_json(place->fs, folder.entries[shown].name, folder.entries[shown].id);
		bytes += json_string_length(json_object_get(entry, "name")) +
		         json_string_length(json_object_get(entry, "target"));
		json_array_append_new(entries, entry);
	}
	json_object_update_new(result, json_pack("{s:o, s:I}", "entries", entries, "not_listed",
	                                         (json_int_t)(folder.count - shown)));
	folder_free(&folder);
}

static void require_contents(const struct place *place)
{
	mode_t mode = place->file.status.st_mode;
	if (place->file.unreadable != NULL)
		give_up(place->fs->disk, false, "cannot read '%.300s': %s", place->path,
		        place->file.unreadable);
	if (!S_ISREG(mode) && !S_ISDIR(mode))
		give_up(NULL, false, "'%.300s' is neither a file nor a folder", place->path);
}

int main(int argc, char **argv)
{
	static struct place place;
	if (argc < 4) {
		fputs("usage: essaim-guest-files WORD PATH DISK...: see essaim-hand(8)\n", stderr);
		return 2;
	}
	setlocale(LC_CTYPE, "C.UTF-8");
	for (int i = 3; i < argc; i++)
		count = layout_add_disk(argv[i], all, count);
	bool lists = strcmp(argv[1], "list") == 0;
	if (argv[2][0] == '\0' || !locate(without_drive_letter(argv[2]), &place)) {
		if (!lists)
			give_up(NULL, false, "name one of its file systems, such as /%s",
			        all[0].name);
		report(file_systems_json());
	}
	json_t *result = json_pack("{s:o, s:s, s:s}", "path", name_text(place.path), "type",
	                           type_of(place.file.status.st_mode), "disk", place.fs->disk);
	if (lists)
		list(&place, result);
	else
		require_contents(&place);
	if (strcmp(argv[1], "extract") == 0)
		extract(&place, result);
	report(result);
}

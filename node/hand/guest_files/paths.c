/*
 * paths.c: folders, names and the look-up of a path, for every kind of file system.
 */
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#include "actions/engine/verb.h"
#include "node/hand/guest_files/guest_files.h"

#define LINKS_MAX 40 /* as in Linux */
#define TOO_LONG "the path is too long"

const char path_missing[] = "there is no such file or folder";

void folder_add(struct folder *folder, const char *name, size_t size, uint64_t id)
{
	if (size > 0 && size <= 2 && memcmp(name, "..", size) == 0)
		return;
	if (folder->count == folder->room) {
		folder->room = 2 * folder->room + 64;
		folder->entries =
		    reallocarray(folder->entries, folder->room, sizeof *folder->entries);
	}
	char *copy = strndup(name, size);
	if (folder->entries == NULL || copy == NULL)
		give_up(NULL, false, "out of memory");
	folder->entries[folder->count++] = (struct folder_entry){copy, id};
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct folder_entry *)a)->name,
	              ((const struct folder_entry *)b)->name);
}

const char *folder_read(const struct file_system *fs, uint64_t id, struct folder *out)
{
	*out = (struct folder){0};
	const char *why = fs->driver->list(fs, id, out);
	if (out->count > 0)
		qsort(out->entries, out->count, sizeof *out->entries, by_name);
	return why;
}

void folder_free(struct folder *folder)
{
	for (size_t i = 0; i < folder->count; i++)
		free(folder->entries[i].name);
	free(folder->entries);
}

json_t *name_text(const char *name)
{
	json_t *text = json_string(name);
	unsigned char highest = text != NULL ? UCHAR_MAX : '~';
	char *escaped = malloc(3 * strlen(name) + 1), *end = escaped;
	json_decref(text);
	if (escaped == NULL)
		return NULL;
	for (const unsigned char *c = (const unsigned char *)name; *c != '\0'; c++) {
		say(end, 4, *c < ' ' || *c == 0x7f || *c > highest ? "%%%02X" : "%c", *c);
		end += strlen(end);
	}
	text = json_stringn(escaped, (size_t)(end - escaped));
	free(escaped);
	return text;
}

/* ---- look-up ---- */

static bool differs_only_in_case(const char *a, const char *b)
{
	wchar_t wide[2][NAME_MAX + 1];
	return mbstowcs(wide[0], a, NAME_MAX + 1) <= NAME_MAX &&
	       mbstowcs(wide[1], b, NAME_MAX + 1) <= NAME_MAX && wcscasecmp(wide[0], wide[1]) == 0;
}

static bool is_spelled(const struct file_system *fs, const char *name, const char *typed)
{
	json_t *text = name_text(name);
	bool same = text != NULL && strcmp(json_string_value(text), typed) == 0;
	json_decref(text);
	return same || (fs->driver->ignores_case && differs_only_in_case(name, typed));
}

/* An exact name is preferred to another spelling. */
static const struct folder_entry *find_entry(const struct file_system *fs,
                                             const struct folder *folder, const char *typed)
{
	for (size_t i = 0; i < folder->count; i++) {
		if (strcmp(folder->entries[i].name, typed) == 0)
			return &folder->entries[i];
	}
	for (size_t i = 0; i < folder->count; i++) {
		if (is_spelled(fs, folder->entries[i].name, typed))
			return &folder->entries[i];
	}
	return NULL;
}

struct descent {
	struct place *place;
	struct {
		uint64_t id;
		size_t path_size;
	} levels[DEPTH_MAX];
	size_t depth;
};

static const char *return_to(struct descent *d, size_t depth)
{
	d->depth = depth;
	d->place->path[d->levels[depth].path_size] = '\0';
	return d->place->fs->driver->examine(d->place->fs, d->levels[depth].id, &d->place->file);
}

static const char *enter(struct descent *d, const char *name)
{
	struct place *place = d->place;
	struct folder folder;
	size_t size = d->levels[d->depth].path_size;
	if (!S_ISDIR(place->file.status.st_mode))
		return path_missing;
	if (place->file.unreadable != NULL)
		return place->file.unreadable;
	const char *why = folder_read(place->fs, place->file.id, &folder);
	const struct folder_entry *entry = find_entry(place->fs, &folder, name);
	if (why == NULL && entry == NULL)
		why = path_missing;
	else if (why == NULL &&
	         (d->depth + 1 == DEPTH_MAX || size + 1 + strlen(entry->name) >= PATH_MAX))
		why = TOO_LONG;
	if (why == NULL) {
		say(place->path + size, PATH_MAX - size, "/%s", entry->name);
		d->levels[d->depth + 1].id = entry->id;
		d->levels[d->depth + 1].path_size = strlen(place->path);
		why = return_to(d, d->depth + 1);
	}
	folder_free(&folder);
	return why;
}

/* Puts the link's target in front of the rest of the path. */
static const char *follow(struct descent *d, const char *rest, char out[2 * PATH_MAX])
{
	char joined[2 * PATH_MAX];
	const struct file_info *link = &d->place->file;
	if (link->unreadable != NULL)
		return link->unreadable;
	if (strlen(rest) >= PATH_MAX)
		return TOO_LONG;
	say(joined, sizeof joined, "%s/%s", link->target, rest);
	memcpy(out, joined, strlen(joined) + 1);
	return return_to(d, link->target[0] == '/' ? 0 : d->depth - 1);
}

const char *path_resolve(struct file_system *fs, const char *path, struct place *out)
{
	char remaining[2 * PATH_MAX], *rest = remaining;
	struct descent d = {out, {{fs->driver->root, strlen(fs->name) + 1}}, 0};
	unsigned links = 0;
	out->fs = fs;
	say(out->path, sizeof out->path, "/%s", fs->name);
	say(remaining, sizeof remaining, "%s", path);
	const char *why = strlen(path) < PATH_MAX ? return_to(&d, 0) : TOO_LONG;
	while (why == NULL && rest != NULL) {
		const char *name = strsep(&rest, "/");
		if (name[0] == '\0' || strcmp(name, ".") == 0)
			continue;
		why = strcmp(name, "..") == 0 ? return_to(&d, d.depth - (d.depth > 0))
		                              : enter(&d, name);
		if (why != NULL || d.depth == 0 || !S_ISLNK(out->file.status.st_mode))
			continue;
		why = ++links <= LINKS_MAX ? follow(&d, rest != NULL ? rest : "", remaining)
		                           : "its symbolic links form a loop";
		rest = remaining;
	}
	return why;
}

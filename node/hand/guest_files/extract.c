/*
 * extract.c: writes a file, or a folder as a tar, to stdout.
 */
#include <archive.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/guest_files/guest_files.h"

#define SKIPPED_NAMED_MAX 100

struct extraction {
	const struct file_system *fs;
	char path[PATH_MAX];
	size_t start; /* of the member's name in `path` */
	uint64_t parents[DEPTH_MAX];
	struct archive *tar; /* NULL for a single file */
	struct archive_entry_linkresolver *hard_links;
	uint64_t written_bytes, skipped_count;
	json_t *skipped;
};

static uint8_t buffer[(size_t)1 << 20];

static la_ssize_t write_out(struct archive *tar, void *context, const void *data, size_t size)
{
	struct extraction *e = context;
	for (size_t done = 0; done < size;) {
		ssize_t written = write(STDOUT_FILENO, (const char *)data + done, size - done);
		if (written <= 0)
			give_up(NULL, false, "cannot send the data: %s", strerror(errno));
		done += (size_t)written;
	}
	e->written_bytes += size;
	return (la_ssize_t)size;
}

static void check_tar(const struct extraction *e, bool good)
{
	if (!good)
		give_up(e->fs->disk, false, "cannot put '%.300s' into a tar: %s", e->path,
		        archive_error_string(e->tar));
}

/* libarchive wants to be given a hole too, but does not look at it. */
static void write_range(struct extraction *e, uint64_t id, uint64_t at, uint64_t end, bool hole)
{
	for (size_t size; at < end; at += size) {
		size = end - at < sizeof buffer ? (size_t)(end - at) : sizeof buffer;
		const char *why = hole ? NULL : e->fs->driver->read(e->fs, id, at, size, buffer);
		if (why != NULL)
			give_up(e->fs->disk, false, "cannot read '%.300s': %s", e->path, why);
		if (e->tar == NULL)
			write_out(NULL, e, buffer, size);
		else
			check_tar(e, archive_write_data(e->tar, buffer, size) == (la_ssize_t)size);
	}
}

static void write_contents(struct extraction *e, uint64_t id, struct archive_entry *entry)
{
	la_int64_t offset, size;
	uint64_t at = 0;
	bool sparse = archive_entry_sparse_reset(entry) > 0;
	while (sparse && archive_entry_sparse_next(entry, &offset, &size) == ARCHIVE_OK) {
		write_range(e, id, at, (uint64_t)offset, true);
		at = (uint64_t)(offset + size);
		write_range(e, id, (uint64_t)offset, at, false);
	}
	write_range(e, id, at, (uint64_t)archive_entry_size(entry), sparse);
}

static const char *write_member(struct extraction *e, const struct file_info *file)
{
	struct archive_entry *entry = archive_entry_new(), *deferred = NULL;
	if (entry == NULL)
		return "out of memory";
	archive_entry_copy_stat(entry, &file->status);
	archive_entry_unset_atime(entry);
	archive_entry_unset_ctime(entry);
	archive_entry_set_ino64(entry, (la_int64_t)(file->id & INT64_MAX));
	archive_entry_copy_pathname(entry, e->path + e->start);
	if (S_ISLNK(file->status.st_mode))
		archive_entry_copy_symlink(entry, file->target);
	if (!S_ISREG(file->status.st_mode))
		archive_entry_set_size(entry, 0);
	const struct driver *driver = e->fs->driver;
	const char *why =
	    S_ISREG(file->status.st_mode) ? driver->map(e->fs, file->id, entry) : NULL;
	if (why == NULL && driver->annotate != NULL)
		why = driver->annotate(e->fs, file->id, entry);
	if (why == NULL) {
		archive_entry_linkify(e->hard_links, &entry, &deferred);
		bool is_repeated = archive_entry_hardlink(entry) != NULL;
		if (is_repeated)
			archive_entry_sparse_clear(entry);
		/* It warns of a name that is not UTF-8, and stores its bytes. */
		check_tar(e, archive_write_header(e->tar, entry) >= ARCHIVE_WARN);
		if (!is_repeated)
			write_contents(e, file->id, entry);
	}
	archive_entry_free(entry);
	return why;
}

static void skip(struct extraction *e, const char *why)
{
	if (why != NULL && e->skipped_count++ < SKIPPED_NAMED_MAX)
		json_array_append_new(
		    e->skipped, json_pack("{s:o, s:s}", "path", name_text(e->path), "why", why));
}

static bool is_component(const char *name)
{
	return name[0] != '\0' && strchr(name, '/') == NULL && strcmp(name, ".") != 0 &&
	       strcmp(name, "..") != 0;
}

static const char *write_tree(struct extraction *e, uint64_t id, size_t depth)
{
	static struct file_info file; /* not used after the recursion */
	struct folder folder;
	const char *why = e->fs->driver->examine(e->fs, id, &file);
	if (why != NULL || file.unreadable != NULL)
		return why != NULL ? why : file.unreadable;
	if (!S_ISDIR(file.status.st_mode)) /* A tar cannot hold a socket. */
		return S_ISSOCK(file.status.st_mode) ? NULL : write_member(e, &file);
	for (size_t i = 0; i < depth; i++) {
		if (e->parents[i] == id)
			return "the folder contains itself";
	}
	if (depth == DEPTH_MAX)
		return "the folders are nested too deeply";
	e->parents[depth] = id;
	skip(e, write_member(e, &file));
	why = folder_read(e->fs, id, &folder);
	size_t size = strlen(e->path);
	for (size_t i = 0; i < folder.count; i++) {
		const char *name = folder.entries[i].name;
		say(e->path + size, sizeof e->path - size, "/%s", name);
		/* A second entry of a name could be unpacked through the first, if that is a link.
		 */
		bool is_new = i == 0 || strcmp(name, folder.entries[i - 1].name) != 0;
		skip(e, is_new && is_component(name) && size + 1 + strlen(name) < sizeof e->path
		            ? write_tree(e, folder.entries[i].id, depth + 1)
		            : "its name is illegal, repeated or too long");
	}
	e->path[size] = '\0';
	folder_free(&folder);
	return why;
}

static void write_tar(struct extraction *e, uint64_t id)
{
	e->start = (size_t)(strrchr(e->path, '/') + 1 - e->path);
	e->tar = archive_write_new();
	e->hard_links = archive_entry_linkresolver_new();
	if (e->tar == NULL || e->hard_links == NULL)
		give_up(NULL, false, "out of memory");
	check_tar(e, archive_write_set_format_pax(e->tar) == ARCHIVE_OK &&
	                 archive_write_set_options(e->tar, "xattrheader=SCHILY") == ARCHIVE_OK &&
	                 archive_write_open(e->tar, e, NULL, write_out, NULL) == ARCHIVE_OK);
	archive_entry_linkresolver_set_strategy(e->hard_links, archive_format(e->tar));
	skip(e, write_tree(e, id, 0));
	check_tar(e, archive_write_close(e->tar) == ARCHIVE_OK);
}

static void write_file(struct extraction *e, const struct file_info *file)
{
	struct archive_entry *entry = archive_entry_new();
	if (entry == NULL)
		give_up(NULL, false, "out of memory");
	archive_entry_set_size(entry, file->status.st_size);
	const char *why = e->fs->driver->map(e->fs, file->id, entry);
	archive_entry_free(entry);
	if (why != NULL)
		give_up(e->fs->disk, false, "cannot read '%.300s': %s", e->path, why);
	write_range(e, file->id, 0, (uint64_t)file->status.st_size, false);
}

void extract(const struct place *place, json_t *result)
{
	static struct extraction e;
	e = (struct extraction){.fs = place->fs, .skipped = json_array()};
	say(e.path, sizeof e.path, "%s", place->path);
	if (S_ISDIR(place->file.status.st_mode))
		write_tar(&e, place->file.id);
	else
		write_file(&e, &place->file);
	json_object_update_new(result, json_pack("{s:I, s:o, s:I}", "size",
	                                         (json_int_t)e.written_bytes, "skipped", e.skipped,
	                                         "skipped_count", (json_int_t)e.skipped_count));
}

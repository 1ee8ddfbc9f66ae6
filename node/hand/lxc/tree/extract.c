/*
 * extract.c: creates the files of an archive. libarchive's own writer would keep every folder in
 * memory, and does not tell which attributes it could not set.
 */
#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/hand/lxc/tree/tree.h"

#define PROGRESS_MS 250
#define NEARLY_FULL ((uint64_t)4 << 20) /* ext4 keeps some blocks for itself */
#define WRITE_BEHIND ((size_t)8 << 20)

static bool has_left_out; /* A hard link may then lack its target. */

/*
 * This replaces the C library's function. libarchive has no option to read pax names as bytes, but
 * does so when it cannot convert them. glibc's iconv would silently drop Unicode's tag characters,
 * and would look for its modules among the guest's files.
 */
__attribute__((used, visibility("default"))) iconv_t iconv_open(const char *tocode,
                                                                const char *fromcode)
{
	errno = EINVAL;
	return (iconv_t)-1; /* NOLINT(performance-no-int-to-ptr): POSIX defines it so. */
}

/* ---- failures ---- */

static const char *noun(const struct tree *t)
{
	return t->imported ? "container" : "template";
}

int tree_fail_archive(const struct tree *t)
{
	const char *reason = archive_error_string(t->archive);
	reason = reason != NULL ? reason : "it is empty, or its end is missing";
	if (t->imported)
		return virt_fail(VIRT_REFUSED, "the archive is truncated or damaged: %s", reason);
	return virt_fail(VIRT_REFUSED, "the template %s is not a complete tar archive: %s",
	                 t->template, reason);
}

bool tree_is_full(void)
{
	struct statvfs system;
	return errno == ENOSPC && statvfs("/", &system) == 0 &&
	       ((uint64_t)system.f_bfree * system.f_frsize < NEARLY_FULL || system.f_bavail == 0 ||
	        system.f_ffree == 0);
}

static int refuse(const struct tree *t, const char *path, const char *reason)
{
	return virt_fail(VIRT_REFUSED, "cannot unpack %.400s from the %s: %s",
	                 path + (path[0] == '/' && path[1] != '\0'), noun(t), reason);
}

int tree_fail(const struct tree *t, const char *path)
{
	struct statvfs system;
	if (tree_is_full())
		return virt_fail(
		    VIRT_REFUSED, "the %s does not fit into the volume%s: give a larger --disk",
		    noun(t),
		    statvfs("/", &system) == 0 && system.f_ffree == 0 ? ", which has too few inodes"
								      : "");
	return refuse(t, path, strerror(errno));
}

/* ---- data ---- */

static void show_progress(const struct tree *t)
{
	static int64_t shown_ms;
	if (monotonic_ms() - shown_ms < PROGRESS_MS)
		return;
	shown_ms = monotonic_ms();
	size_t done = (size_t)archive_filter_bytes(t->archive, -1);
	dprintf(STDOUT_FILENO, "progress %zu %zu\n", done < t->size_bytes ? done : t->size_bytes,
	        t->size_bytes);
}

static bool write_at(int fd, const char *data, size_t size, off_t offset)
{
	for (size_t done = 0; done < size;) {
		ssize_t written = pwrite(fd, data + done, size - done, offset + (off_t)done);
		if (written <= 0)
			return false;
		done += (size_t)written;
	}
	return true;
}

static int write_data(const struct tree *t, int fd, struct member *m)
{
	struct content_sum sum = {0};
	const void *data = NULL;
	size_t size = 0, unsynced = 0;
	la_int64_t offset = 0;
	uint64_t end = 0;
	int result = ARCHIVE_OK;
	while ((result = archive_read_data_block(t->archive, &data, &size, &offset)) ==
	       ARCHIVE_OK) {
		if (!write_at(fd, data, size, offset))
			return tree_fail(t, m->texts[TEXT_PATH]);
		content_add(&sum, data, size, (uint64_t)offset);
		end = size > 0 ? (uint64_t)offset + size : end;
		unsynced += size;
		if (unsynced >= WRITE_BEHIND) {
			sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
			unsynced = 0;
			show_progress(t);
		}
	}
	if (result != ARCHIVE_EOF)
		return tree_fail_archive(t);
	m->head.content_sum = content_end(&sum);
	return end == m->head.size_bytes || ftruncate(fd, (off_t)m->head.size_bytes) == 0
	           ? VIRT_DONE
	           : tree_fail(t, m->texts[TEXT_PATH]);
}

/* ---- files ---- */

/* As with tar, the later of two members with one name counts. */
static bool make_room(const struct tree *t, const struct member *m, const char *name)
{
	if (errno != EEXIST || remove(name) < 0)
		return false;
	path_forget();
	members_note(t, MEMBER_REPLACED, m->texts[TEXT_PATH], NULL);
	return true;
}

/* Returns the descriptor of a regular file, 0 for another type, or -1. */
static int create(const struct member *m, const char *name)
{
	struct stat old;
	if (S_ISREG(m->head.mode))
		return open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (S_ISLNK(m->head.mode))
		return symlink(m->texts[TEXT_LINK] != NULL ? m->texts[TEXT_LINK] : "", name);
	if (!S_ISDIR(m->head.mode))
		return mknod(name, m->head.mode & S_IFMT, 0);
	bool there = mkdir(name, 0700) == 0 ||
	             (errno == EEXIST && lstat(name, &old) == 0 && S_ISDIR(old.st_mode));
	return there ? 0 : -1;
}

static int extract_file(const struct tree *t, struct archive_entry *entry, struct member *m)
{
	int code = VIRT_DONE;
	const char *name = path_enter(m->texts[TEXT_PATH], true);
	m->head.mode = archive_entry_mode(entry);
	m->head.size_bytes = (uint64_t)archive_entry_size(entry);
	member_set(m, TEXT_LINK, archive_entry_symlink(entry));
	int fd = name == NULL ? -1 : create(m, name);
	if (fd < 0 && name != NULL && make_room(t, m, name))
		fd = create(m, name);
	if (fd < 0)
		return tree_fail(t, m->texts[TEXT_PATH]);
	if (S_ISREG(m->head.mode)) {
		code = write_data(t, fd, m);
		close(fd);
	}
	if (code == VIRT_DONE)
		code = attributes_set(t, entry, name, m);
	members_add(t, m);
	return code;
}

static bool make_link(const struct tree *t, const struct member *m)
{
	const char *target = path_enter(m->texts[TEXT_LINK], false);
	int folder = target == NULL ? -1 : open(".", O_PATH | O_CLOEXEC);
	if (folder < 0)
		return false;
	const char *name = path_enter(m->texts[TEXT_PATH], true);
	bool made = name != NULL &&
	            (linkat(folder, target, AT_FDCWD, name, 0) == 0 ||
	             (make_room(t, m, name) && linkat(folder, target, AT_FDCWD, name, 0) == 0));
	close(folder);
	return made;
}

/* tar stores a file that it was given twice as a link to itself. */
static int extract_link(const struct tree *t, const char *link, struct member *m)
{
	int code = VIRT_DONE;
	const char *path = m->texts[TEXT_PATH];
	char *target = path_in_root(link);
	member_set(m, TEXT_LINK, target);
	if (target == NULL)
		code = refuse(t, path, "its target contains '..'");
	else if (strcmp(target, path) == 0 || make_link(t, m))
		members_add(t, m);
	else if (errno == ENOENT && has_left_out)
		members_note(t, LINK_LEFT_OUT, path, target);
	else
		code = tree_fail(t, path);
	free(target);
	return code;
}

/* ---- the archive ---- */

/* The character device 0:0 opens nothing. overlayfs marks a deleted file with it. */
static enum difference reason_to_omit(const struct tree *t, struct archive_entry *entry)
{
	size_t size = 0;
	const uint8_t *mark = attribute_find(entry, LEFT_OUT_ATTRIBUTE, &size);
	mode_t type = archive_entry_filetype(entry);
	if (t->from_folders && mark != NULL && size == 1)
		return (enum difference)mark[0];
	return type == AE_IFBLK || (type == AE_IFCHR && archive_entry_rdev(entry) != 0)
	           ? DEVICE_LEFT_OUT
	           : DIFFERENCE_NONE;
}

static bool is_added_by_vzdump(const char *path)
{
	const size_t size = strlen("/etc/vzdump/pct.");
	return strcmp(path, "/etc/vzdump") == 0 || strncmp(path, "/etc/vzdump/pct.", size) == 0 ||
	       strncmp(path, "/etc/vzdump/vps.", size) == 0;
}

static const char *path_of(const struct tree *t, struct archive_entry *entry)
{
	size_t size = 0;
	const char *whole = t->from_folders ? attribute_find(entry, PATH_ATTRIBUTE, &size) : NULL;
	return whole != NULL && strnlen(whole, size) < size ? whole : archive_entry_pathname(entry);
}

static int extract_entry(const struct tree *t, struct archive_entry *entry, bool warned)
{
	struct member m = {0};
	const char *given = path_of(t, entry), *link = archive_entry_hardlink(entry);
	char *path = given == NULL ? NULL : path_in_root(given);
	if (path == NULL)
		return given == NULL ? tree_fail_archive(t)
		                     : refuse(t, given, "its path contains '..'");
	/* EILSEQ is about a name that is not ASCII, which libarchive then passes on as it is. */
	if (warned && archive_errno(t->archive) != EILSEQ)
		members_note(t, HEADER_DAMAGED, path, archive_error_string(t->archive));
	int code = VIRT_DONE;
	enum difference omitted = reason_to_omit(t, entry);
	member_set(&m, TEXT_PATH, path);
	has_left_out |= omitted != DIFFERENCE_NONE;
	if (omitted != DIFFERENCE_NONE)
		members_note(t, omitted, path, NULL);
	else if (t->from_folders || !is_added_by_vzdump(path))
		code = link != NULL ? extract_link(t, link, &m) : extract_file(t, entry, &m);
	if (code == VIRT_DONE && ferror(t->members))
		code = tree_fail(t, path);
	free(path);
	return code;
}

int tree_extract(const struct tree *t)
{
	struct archive_entry *entry = NULL;
	int result = ARCHIVE_OK;
	while ((result = archive_read_next_header(t->archive, &entry)) == ARCHIVE_OK ||
	       result == ARCHIVE_WARN) {
		int code = extract_entry(t, entry, result == ARCHIVE_WARN);
		if (code != VIRT_DONE)
			return code;
		show_progress(t);
	}
	/* libarchive also accepts an archive that is cut off between two members. */
	if (result != ARCHIVE_EOF ||
	    archive_filter_bytes(t->archive, 0) <= archive_read_header_position(t->archive) ||
	    (t->imported && !input_has_ended(t->archive)))
		return tree_fail_archive(t);
	return fflush(t->members) == 0 ? VIRT_DONE : tree_fail(t, "/");
}

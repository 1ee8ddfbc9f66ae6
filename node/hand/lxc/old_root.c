/*
 * old_root.c: reads the folders and volumes of an imported container, and writes a tar archive.
 *
 * A child process mounts them read-only in a namespace of its own, and takes those mounts as its
 * root. So it changes no source, and no link leads outside.
 */
#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/lxc/tree/tree.h"

#define SOURCES RUN_FOLDER "/sources"
#define PIPE_BYTES (1 << 20)
#define PIECE (256 * 1024)

/* ---- mounting ---- */

static bool is_root_of_a_process(const struct stat *folder)
{
	glob_t roots = {0};
	struct stat root;
	bool found = false;
	glob("/proc/[0-9]*/root", GLOB_NOSORT, NULL, &roots);
	for (size_t i = 0; i < roots.gl_pathc; i++)
		found |= stat(roots.gl_pathv[i], &root) == 0 && root.st_dev == folder->st_dev &&
		         root.st_ino == folder->st_ino;
	globfree(&roots);
	return found;
}

/* The loop device is read-only, so not even the journal is replayed. */
static int mount_source(const char *path, const char *place)
{
	char said[1024];
	struct stat file;
	if (path[0] != '/' || stat(path, &file) < 0 || mkdir(place, 0700) < 0)
		return fail_errno(VIRT_REFUSED, "open", path);
	if (!S_ISDIR(file.st_mode))
		return tool_run(WORDS("mount", "-t", "ext4", "-o",
		                      "ro,noload,loop,nodev,noexec,nosuid,errors=remount-ro", path,
		                      place),
		                said, sizeof said) == 0
		           ? VIRT_DONE
		           : virt_fail(VIRT_REFUSED, "cannot mount %s: %s", path, said);
	if (is_root_of_a_process(&file))
		return virt_fail(CAUSE_EXIT(CAUSE_IN_USE),
		                 "%s is in use: shut its container down first", path);
	if (mount(path, place, NULL, MS_BIND, NULL) < 0 ||
	    mount(NULL, place, NULL,
	          MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NODEV | MS_NOEXEC | MS_NOSUID, NULL) < 0)
		return fail_errno(VIRT_REFUSED, "mount", path);
	return VIRT_DONE;
}

static int enter_sources(const json_t *parts)
{
	char place[PATH_MAX];
	int code = mounts_make_private();
	mkdir(SOURCES, 0700);
	if (code == VIRT_DONE && mount("tmpfs", SOURCES, "tmpfs", 0, "mode=0700") < 0)
		return fail_errno(VIRT_REFUSED, "mount", SOURCES);
	for (size_t i = 0; code == VIRT_DONE && i < json_array_size(parts); i++) {
		say(place, sizeof place, SOURCES "/%zu", i);
		code = mount_source(text_at(json_array_get(parts, i), "path"), place);
	}
	if (code == VIRT_DONE && (chroot(SOURCES) < 0 || chdir("/") < 0))
		return fail_errno(VIRT_REFUSED, "enter", SOURCES);
	return code;
}

/* ---- archiving ---- */

struct packer {
	struct archive *disk, *tar;
	int links;
	json_t *places; /* the normalized mount point of each part */
	size_t part;
};

static int cannot_read(struct archive *archive, const char *name)
{
	const char *reason = archive_error_string(archive);
	return virt_fail(VIRT_REFUSED, "cannot read the container's %s: %s", name,
	                 reason != NULL ? reason : "it has changed");
}

/* libarchive's writer wants the zeros of a hole too, and leaves them out again. */
static int pack_data(const struct packer *p, struct archive_entry *entry)
{
	static const char zeros[PIECE];
	const void *data = NULL;
	size_t size = 0;
	la_int64_t offset = 0, end = 0;
	int result = ARCHIVE_OK;
	while ((result = archive_read_data_block(p->disk, &data, &size, &offset)) == ARCHIVE_OK) {
		for (la_ssize_t written = 1; written > 0 && end < offset; end += written)
			written = archive_write_data(
			    p->tar, zeros, offset - end < PIECE ? (size_t)(offset - end) : PIECE);
		if (archive_write_data(p->tar, data, size) != (la_ssize_t)size)
			return cannot_read(p->tar, archive_entry_pathname(entry));
		end += (la_int64_t)size;
	}
	return result == ARCHIVE_EOF ? VIRT_DONE
	                             : cannot_read(p->disk, archive_entry_pathname(entry));
}

static const char *place_of(const struct packer *p, size_t part)
{
	return json_string_value(json_array_get(p->places, part));
}

/* What follows the mount point of another part that covers this path, or NULL. */
static const char *below_mount_point(const struct packer *p, const char *path)
{
	size_t own = strlen(place_of(p, p->part));
	for (size_t i = 0; i < json_array_size(p->places); i++) {
		size_t size = strlen(place_of(p, i));
		if ((size > own || (size == own && i > p->part)) &&
		    strncmp(path, place_of(p, i), size) == 0 &&
		    (path[size] == '/' || path[size] == '\0'))
			return path + size;
	}
	return NULL;
}

static void mark_left_out(struct archive_entry *entry, uint8_t difference)
{
	archive_entry_set_filetype(entry, AE_IFIFO);
	archive_entry_set_symlink(entry, NULL);
	archive_entry_xattr_add_entry(entry, LEFT_OUT_ATTRIBUTE, &difference, 1);
}

static int pack_entry(const struct packer *p, struct archive_entry *entry, const char *at,
                      size_t prefix)
{
	char *name = NULL;
	const char *rest = archive_entry_pathname(entry) + prefix;
	mode_t type = archive_entry_filetype(entry);
	if (asprintf(&name, "%s%s", at[1] == '\0' && rest[0] != '\0' ? "" : at, rest) < 0)
		return fail_errno(VIRT_FAILED, "read", at);
	archive_entry_copy_pathname(entry, name);
	if (archive_entry_sparse_count(entry) > 0)
		archive_entry_xattr_add_entry(entry, PATH_ATTRIBUTE, name, strlen(name) + 1);
	free(name);
	const char *hidden = below_mount_point(p, archive_entry_pathname(entry));
	if (hidden != NULL && hidden[0] == '\0' && type == AE_IFDIR)
		return VIRT_DONE;
	if (hidden != NULL || type == AE_IFSOCK)
		mark_left_out(entry, hidden != NULL ? HIDDEN_LEFT_OUT : SOCKET_LEFT_OUT);
	else if (type != AE_IFDIR && archive_entry_nlink(entry) > 1 &&
	         !link_table_resolve(p->links, p->part, entry))
		return fail_errno(VIRT_REFUSED, "note the hard links in", "/var/tmp");
	if (archive_entry_filetype(entry) != AE_IFREG)
		archive_entry_set_size(entry, 0);
	if (archive_write_header(p->tar, entry) != ARCHIVE_OK)
		return cannot_read(p->tar, archive_entry_pathname(entry));
	return archive_entry_size(entry) > 0 ? pack_data(p, entry) : VIRT_DONE;
}

static int pack_folder(struct packer *p, const char *folder, const char *at)
{
	struct archive_entry *entry = NULL;
	int code = VIRT_DONE;
	p->disk = archive_read_disk_new();
	archive_read_disk_set_symlink_physical(p->disk);
	int result = archive_read_disk_open(p->disk, folder);
	while (code == VIRT_DONE && result == ARCHIVE_OK &&
	       (result = archive_read_next_header(p->disk, &entry)) == ARCHIVE_OK) {
		archive_read_disk_descend(p->disk);
		code = pack_entry(p, entry, at, strlen(folder));
	}
	if (code == VIRT_DONE && result != ARCHIVE_EOF)
		code = cannot_read(p->disk, at);
	archive_read_free(p->disk);
	return code;
}

static int list_places(const json_t *parts, json_t *places)
{
	for (size_t i = 0; i < json_array_size(parts); i++) {
		const char *given = text_at(json_array_get(parts, i), "at");
		char *place = path_in_root(given);
		if (place == NULL)
			return virt_fail(VIRT_REFUSED, "cannot unpack to %s: it contains '..'",
			                 given);
		json_array_append_new(places, json_string(place));
		free(place);
	}
	return VIRT_DONE;
}

/* The archive gets its end mark only if all was read. */
static int pack(const json_t *parts, int out)
{
	char folder[32];
	struct packer p = {
	    .tar = archive_write_new(), .links = link_table_create(), .places = json_array()};
	if (p.links < 0)
		return fail_errno(VIRT_REFUSED, "create a file in", "/var/tmp");
	archive_write_set_format_pax(p.tar);
	if (archive_write_set_options(p.tar, "hdrcharset=BINARY,xattrheader=SCHILY") != ARCHIVE_OK)
		return cannot_read(p.tar, "files");
	archive_write_set_bytes_per_block(p.tar, PIECE);
	archive_write_set_bytes_in_last_block(p.tar, 1);
	archive_write_open_fd(p.tar, out);
	int code = list_places(parts, p.places);
	if (code == VIRT_DONE)
		code = enter_sources(parts);
	for (; code == VIRT_DONE && p.part < json_array_size(parts); p.part++) {
		say(folder, sizeof folder, "/%zu", p.part);
		code = pack_folder(&p, folder, place_of(&p, p.part));
	}
	return code == VIRT_DONE && archive_write_close(p.tar) != ARCHIVE_OK ? VIRT_FAILED : code;
}

int old_root_read(const json_t *parts)
{
	int ends[2];
	pid_t child = pipe2(ends, O_CLOEXEC) < 0 ? -1 : fork();
	if (child < 0)
		return fail_errno(VIRT_FAILED, "start", "the process that reads the container");
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		signal(SIGPIPE, SIG_DFL);
		close(ends[0]);
		fcntl(ends[1], F_SETPIPE_SZ, PIPE_BYTES);
		_exit(pack(parts, ends[1]));
	}
	dup2(ends[0], STDIN_FILENO);
	close(ends[0]);
	close(ends[1]);
	return VIRT_DONE;
}

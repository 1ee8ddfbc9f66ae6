/*
 * contents.c: every file of a storage's folder, for `storage files`. No file is opened. Folders are
 * read breadth first, so that a large subfolder cannot crowd out the files at the top.
 */
#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/files/files.h"

#define FILES_MAX 2000
#define FOLDERS_MAX 2000
#define DEPTH_MAX 3
#define ANSWER_BYTES_MAX 480000 /* below TUNNEL_SAID_MAX */

struct listing {
	json_t *files;
	json_t *folders; /* relative, each with a final slash; the top is "" */
	size_t bytes;
	bool complete, full;
};

static int depth_of(const char *path)
{
	int depth = 0;
	for (; *path != '\0'; path++)
		depth += *path == '/';
	return depth;
}

/* JSON cannot hold a name that is not UTF-8, so these two fail for it. */
static bool add_file(struct listing *list, const char *prefix, const char *name,
                     const struct stat *at)
{
	uint64_t modified_ms = (uint64_t)at->st_mtim.tv_sec * 1000;
	json_t *row =
	    json_pack("{s:s+, s:I, s:I, s:I}", "name", prefix, name, "size",
	              (json_int_t)at->st_size, "allocated", (json_int_t)at->st_blocks * S_BLKSIZE,
	              "modified_ms", (json_int_t)modified_ms);
	list->bytes += json_dumpb(row, NULL, 0, JSON_COMPACT);
	list->full = list->bytes > ANSWER_BYTES_MAX || json_array_size(list->files) == FILES_MAX;
	bool added = !list->full && json_array_append(list->files, row) == 0;
	json_decref(row);
	return added;
}

static bool add_folder(struct listing *list, const char *prefix, const char *name)
{
	return depth_of(prefix) < DEPTH_MAX && json_array_size(list->folders) < FOLDERS_MAX &&
	       json_array_append_new(list->folders, json_pack("s++", prefix, name, "/")) == 0;
}

static bool add_entry(struct listing *list, const struct folder *folder, const char *prefix,
                      const char *name)
{
	struct stat at;
	if (!folder_stat(folder, name, &at))
		return errno == ENOENT;
	if (S_ISDIR(at.st_mode))
		return add_folder(list, prefix, name);
	if (S_ISLNK(at.st_mode) && fstatat(folder->fd, name, &at, 0) < 0)
		return errno == ENOENT;
	return !S_ISREG(at.st_mode) || add_file(list, prefix, name, &at);
}

/* Returns 0 or an errno. */
static int read_folder(struct listing *list, const struct folder *top, const char *prefix)
{
	struct folder folder = {.fd = folder_open_below(top, prefix)};
	if (folder.fd < 0)
		return -folder.fd;
	DIR *dir = fdopendir(folder.fd);
	const struct dirent *entry;
	if (dir == NULL) {
		close(folder.fd);
		return ENOMEM;
	}
	for (errno = 0; !list->full && (entry = readdir(dir)) != NULL; errno = 0) {
		if (entry->d_name[0] != '.' && strcmp(entry->d_name, "lost+found") != 0)
			list->complete &= add_entry(list, &folder, prefix, entry->d_name);
	}
	int error = errno;
	closedir(dir);
	return error;
}

int files_contents(const struct files_call *call)
{
	struct listing list = {.files = json_array(), .folders = json_array(), .complete = true};
	int error = read_folder(&list, &call->folder, "");
	for (size_t i = 0; error == 0 && !list.full && i < json_array_size(list.folders); i++) {
		const char *prefix = json_string_value(json_array_get(list.folders, i));
		if (read_folder(&list, &call->folder, prefix) != 0)
			list.complete = false;
	}
	json_t *answer = json_pack("{s:o, s:b}", "files", list.files, "complete", list.complete);
	if (error == 0 && json_dumpf(answer, stdout, JSON_COMPACT) < 0)
		error = ENOMEM;
	json_decref(answer);
	json_decref(list.folders);
	return error == 0 ? FILE_DONE : files_failed(error, call->folder.path);
}

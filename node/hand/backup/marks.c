/*
 * marks.c: the mark of NAME is the file BACKUP_MARKS/NAME.KIND.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/backup/backup.h"

#define TEXT_MAX 256

static const char *path_of(const char *name, const char *kind, char out[PATH_MAX])
{
	say(out, PATH_MAX, BACKUP_MARKS "/%s.%s", name, kind);
	return out;
}

/* The process that had the lock may have removed the file. */
static int open_locked(const char *path, int flags, int lock)
{
	for (;;) {
		struct stat file;
		int fd = open(path, flags | O_RDWR | O_NOFOLLOW | O_CLOEXEC, 0600);
		if (fd < 0)
			return -1;
		bool locked = flock(fd, lock) == 0 && fstat(fd, &file) == 0;
		if (locked && file.st_nlink > 0)
			return fd;
		close(fd);
		if (!locked)
			return -1;
	}
}

static bool sync_folder(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool synced = fd >= 0 && fsync(fd) == 0;
	if (fd >= 0)
		close(fd);
	return synced;
}

int mark_create(const char *name, const char *kind)
{
	char path[PATH_MAX];
	/* The daemon looks whether the folder is empty. */
	if (mkdir(BACKUP_MARKS, 0755) == 0 &&
	    (chmod(BACKUP_MARKS, 0755) < 0 || !sync_folder(BACKUP_MARKS "/..")))
		return -1;
	return open_locked(path_of(name, kind, path), O_CREAT | O_EXCL, LOCK_EX);
}

bool mark_arm(int mark, const char *text)
{
	return write(mark, text, strlen(text)) == (ssize_t)strlen(text) && fsync(mark) == 0 &&
	       sync_folder(BACKUP_MARKS);
}

void mark_remove(const char *name, const char *kind)
{
	char path[PATH_MAX];
	if (unlink(path_of(name, kind, path)) == 0)
		sync_folder(BACKUP_MARKS);
}

static const char *undo_one(const char *path, const char *kind, mark_undo *undo)
{
	char name[NAME_MAX + 1], text[TEXT_MAX] = "";
	const char *file = strrchr(path, '/') + 1;
	int fd = open_locked(path, 0, LOCK_EX | LOCK_NB);
	if (fd < 0)
		return NULL;
	say(name, sizeof name, "%.*s", (int)(strlen(file) - strlen(kind) - 1), file);
	/* A mark without text was not armed, so its change was not begun. */
	ssize_t size = read(fd, text, sizeof text - 1);
	const char *left = size < 0   ? "a file in " BACKUP_MARKS " cannot be read"
	                   : size > 0 ? undo(name, text)
	                              : NULL;
	if (left == NULL)
		mark_remove(name, kind);
	close(fd);
	return left;
}

const char *marks_undo(const char *name, const char *kind, mark_undo *undo)
{
	char pattern[PATH_MAX];
	const char *last = NULL;
	glob_t found;
	if (glob(path_of(name, kind, pattern), 0, NULL, &found) != 0)
		return NULL;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *left = undo_one(found.gl_pathv[i], kind, undo);
		last = left != NULL ? left : last;
	}
	globfree(&found);
	return last;
}

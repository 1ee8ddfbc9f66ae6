#include "node/hand/common/pause_mark.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

bool pause_mark_set_deadline(int mark, int seconds)
{
	struct timespec deadline;
	clock_gettime(CLOCK_BOOTTIME, &deadline);
	deadline.tv_sec += seconds;
	return futimens(mark, (const struct timespec[]){deadline, deadline}) == 0;
}

/* It gets its name last, so that nobody sees it without its lock. */
int pause_mark_create(const char *path, int seconds)
{
	char unnamed[32];
	mkdir(PAUSE_MARKS, 0700);
	int mark = open(PAUSE_MARKS, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
	snprintf(unnamed, sizeof unnamed, "/proc/self/fd/%d", mark);
	if (mark < 0 || (flock(mark, LOCK_EX) == 0 && pause_mark_set_deadline(mark, seconds) &&
	                 linkat(AT_FDCWD, unnamed, AT_FDCWD, path, AT_SYMLINK_FOLLOW) == 0))
		return mark;
	close(mark);
	return -1;
}

enum pause_state pause_mark_state(const char *path)
{
	struct stat file;
	struct timespec now;
	int mark = open(path, O_RDONLY | O_CLOEXEC);
	if (mark < 0)
		return PAUSE_NONE;
	bool abandoned = flock(mark, LOCK_SH | LOCK_NB) == 0;
	bool exists = fstat(mark, &file) == 0 && file.st_nlink > 0;
	close(mark);
	if (!exists || abandoned)
		return exists ? PAUSE_ABANDONED : PAUSE_NONE;
	clock_gettime(CLOCK_BOOTTIME, &now);
	bool late = now.tv_sec != file.st_mtim.tv_sec ? now.tv_sec > file.st_mtim.tv_sec
	                                              : now.tv_nsec >= file.st_mtim.tv_nsec;
	return late ? PAUSE_LATE : PAUSE_IN_TIME;
}

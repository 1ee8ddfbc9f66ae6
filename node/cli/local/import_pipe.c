#include "node/cli/local/import_pipe.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/cli/local/signal_cleanup.h"

#define START_BYTES (4 << 20)
#define PIECE (256 * 1024)

/* The service has its own /tmp. */
#define FOLDER "/dev/shm/essaim-import-XXXXXX"

static char folder[sizeof FOLDER], start[sizeof FOLDER + 8], rest[sizeof FOLDER + 16];

static void remove_files(void)
{
	unlink(start);
	unlink(rest);
	rmdir(folder);
}

static void end_child(int signal_number)
{
	remove_files();
	_exit(0);
}

static bool copy(int from, int to, size_t limit)
{
	static char piece[PIECE];
	while (limit > 0) {
		ssize_t got = read(from, piece, limit < sizeof piece ? limit : sizeof piece);
		if (got <= 0)
			return got == 0;
		for (ssize_t at = 0, written; at < got; at += written) {
			written = write(to, piece + at, (size_t)(got - at));
			if (written < 0)
				return false;
		}
		limit -= (size_t)got;
	}
	return true;
}

[[noreturn]] static void feed(int fd, pid_t parent)
{
	signal(SIGTERM, end_child); /* even if the parent ignores it */
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	int line = getppid() == parent ? open(rest, O_WRONLY | O_CLOEXEC) : -1;
	unlink(rest);
	if (line >= 0) {
		fcntl(line, F_SETPIPE_SZ, 4 * PIECE);
		copy(fd, line, SIZE_MAX);
		close(line);
	}
	remove_files();
	_exit(0);
}

static bool make_folder(void)
{
	signal_cleanup_hold();
	snprintf(folder, sizeof folder, FOLDER);
	bool made = mkdtemp(folder) != NULL;
	snprintf(start, sizeof start, "%s/pipe", folder);
	snprintf(rest, sizeof rest, "%s.rest", start);
	signal_cleanup_set(made ? remove_files : NULL);
	return made;
}

bool import_pipe_open(int fd, struct import_pipe *out)
{
	if (!make_folder())
		return false;
	snprintf(out->file, sizeof out->file, "%s", start);
	int file = open(start, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	bool ready = file >= 0 && copy(fd, file, START_BYTES) && mkfifo(rest, 0600) == 0;
	if (file >= 0)
		close(file);
	pid_t parent = getpid();
	out->child = ready ? fork() : -1;
	if (out->child == 0)
		feed(fd, parent);
	int error = errno;
	if (out->child < 0)
		remove_files();
	errno = error;
	return out->child > 0;
}

void import_pipe_close(const struct import_pipe *p)
{
	kill(p->child, SIGTERM);
	waitpid(p->child, NULL, 0);
	remove_files();
}

/*
 * system.c: small files and child processes.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/hand/lxc/lxc.h"

int fail_errno(int code, const char *action, const char *object)
{
	return virt_fail(code, "cannot %s %s: %s", action, object, strerror(errno));
}

const char *text_at(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text != NULL ? text : "";
}

/* ---- files ---- */

static void close_keeping_errno(int fd)
{
	int reason = errno;
	if (fd >= 0)
		close(fd);
	errno = reason;
}

/* O_NONBLOCK keeps a FIFO in a template from blocking us. */
bool file_read(const char *path, char *out, size_t room)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	ssize_t got = fd < 0 ? -1 : 1;
	size_t size = 0;
	while (got > 0 && size + 1 < room && (got = read(fd, out + size, room - 1 - size)) > 0)
		size += (size_t)got;
	out[got < 0 ? 0 : size] = '\0';
	close_keeping_errno(fd);
	return got >= 0;
}

static bool write_whole(const char *path, const char *text, bool sync)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NONBLOCK | O_CLOEXEC, 0644);
	ssize_t done = fd < 0 ? -1 : 0;
	for (; done >= 0 && *text != '\0'; text += done > 0 ? done : 0)
		done = write(fd, text, strlen(text));
	bool written = done >= 0 && (!sync || fsync(fd) == 0);
	close_keeping_errno(fd);
	return written;
}

bool file_write(const char *path, const char *text)
{
	return write_whole(path, text, false);
}

bool file_replace(const char *path, const char *text, bool sync)
{
	char part[PATH_MAX];
	say(part, sizeof part, "%s.part", path);
	if (!write_whole(part, text, sync) || rename(part, path) < 0) {
		int reason = errno;
		unlink(part);
		errno = reason;
		return false;
	}
	int folder = sync ? open(dirname(part), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	bool durable = !sync || (folder >= 0 && fsync(folder) == 0);
	close_keeping_errno(folder);
	return durable;
}

/* ---- tools ---- */

void tool_exec(const char *const *words, struct child_files files)
{
	umask(022);
	child_exec(words, files);
}

pid_t tool_start(const char *const *words, struct child_files files)
{
	pid_t child = fork();
	if (child != 0)
		return child;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	tool_exec(words, files);
}

int tool_run(const char *const *words, char *out, size_t room)
{
	int output = memfd_create("output", MFD_CLOEXEC);
	int code = child_wait(tool_start(words, CHILD_FILES(-1, output, output)));
	ssize_t size = pread(output, out, room - 1, 0);
	while (size > 0 && out[size - 1] == '\n')
		size--;
	out[size > 0 ? size : 0] = '\0';
	close_keeping_errno(output);
	return code;
}

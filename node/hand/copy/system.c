/*
 * system.c: failures, child processes and folders.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/common/child.h"
#include "node/hand/copy/copy.h"

void (*fail_listener)(const char *reason);

void fail_with(int status, const char *format, ...)
{
	char text[1024];
	va_list list;
	va_start(list, format);
	vsnprintf(text, sizeof text, format, list);
	va_end(list);
	for (char *at = text; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	fprintf(stderr, "%s\n", text);
	if (fail_listener != NULL)
		fail_listener(text);
	_exit(status);
}

void fail_errno(const char *action, const char *path)
{
	fail("cannot %s '%s': %s", action, path, strerror(errno));
}

void require_qemu_tools(void)
{
	if (access(QEMU_IMG, X_OK) != 0 || access(QEMU_NBD, X_OK) != 0)
		fail("qcow2 images need qemu-img and qemu-nbd on both nodes: apt install "
		     "qemu-utils");
}

const char *helper_path(const char *name)
{
	static thread_local char path[PATH_MAX];
	char self[PATH_MAX] = "";
	if (readlink("/proc/self/exe", self, sizeof self - 1) <= 0)
		fail_errno("read", "/proc/self/exe");
	snprintf(path, sizeof path, "%.*s/%s", (int)(strrchr(self, '/') - self), self, name);
	return path;
}

/* Returns a descriptor from which its output can be read. */
static int run(const char *const *words)
{
	char reason[400] = "";
	int out = memfd_create("out", MFD_CLOEXEC), err = memfd_create("err", MFD_CLOEXEC);
	pid_t child =
	    out < 0 || err < 0
		? -1
		: child_start(words, (struct child_files){-1, out, err, .inherits = true});
	if (child < 0)
		fail_errno("run", words[0]);
	if (child_wait(child) != 0)
		fail("%s failed: %s", words[1],
		     pread(err, reason, sizeof reason - 1, 0) > 0 ? reason + strspn(reason, " ")
		                                                  : "it gave no reason");
	close(err);
	lseek(out, 0, SEEK_SET);
	return out;
}

void run_tool(const char *const *words)
{
	close(run(words));
}

json_t *run_tool_for_json(const char *const *words)
{
	FILE *in = fdopen(run(words), "r");
	json_t *report = in == NULL ? NULL : json_loadf(in, 0, NULL);
	if (report == NULL)
		fail("the output of '%s %s' is not JSON", words[0], words[1]);
	fclose(in);
	return report;
}

bool path_exists(const char *path)
{
	struct stat file;
	if (lstat(path, &file) == 0)
		return true;
	if (errno != ENOENT && errno != ENOTDIR)
		fail_errno("examine", path);
	return false;
}

void folder_of(const char *path, char out[DISK_KEPT_PATH_SIZE])
{
	snprintf(out, DISK_KEPT_PATH_SIZE, "%.*s", (int)(strrchr(path, '/') - path) + 1, path);
}

void sync_folder_of(const char *path)
{
	char folder[DISK_KEPT_PATH_SIZE];
	folder_of(path, folder);
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || (fsync(fd) < 0 && errno != EINVAL))
		fail_errno("sync", folder);
	close(fd);
}

#include "node/cli/local/input_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

static int copy(int from, int to, size_t max_bytes)
{
	char block[16384];
	size_t total = 0;
	ssize_t size;
	while ((size = read(from, block, sizeof block)) > 0) {
		total += (size_t)size;
		if (total > max_bytes)
			return -EFBIG;
		if (write(to, block, (size_t)size) != size)
			return -ENOMEM;
	}
	return size < 0 ? -errno : 0;
}

const char *input_file_path(const char *name, size_t max_bytes, char buffer[INPUT_FILE_PATH_SIZE],
                            struct error *error)
{
	struct stat file;
	bool is_stdin = strcmp(name, "-") == 0;
	if (!is_stdin && (stat(name, &file) != 0 || !S_ISFIFO(file.st_mode)))
		return name;
	int from = is_stdin ? dup(STDIN_FILENO) : open(name, O_RDONLY | O_CLOEXEC);
	int to = from < 0 ? -1 : memfd_create("input", MFD_CLOEXEC);
	int status = to < 0 ? -errno : copy(from, to, max_bytes);
	if (from >= 0)
		close(from);
	if (status == 0) {
		snprintf(buffer, INPUT_FILE_PATH_SIZE, "/proc/%d/fd/%d", (int)getpid(), to);
		return buffer;
	}
	if (to >= 0)
		close(to);
	if (status == -EFBIG)
		error_set(error, status, "'%.200s' is larger than %zu KiB", name, max_bytes / 1024);
	else
		error_set(error, status, "cannot read '%.200s': %s", name, strerror(-status));
	return NULL;
}

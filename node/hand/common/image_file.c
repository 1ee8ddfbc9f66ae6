#include "node/hand/common/image_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define UNCACHED_BYTES (2 << 20) /* The kernel drops only whole folios from its cache. */

const char *image_file_fault(const char *path)
{
	char first;
	struct stat file;
	if (stat(path, &file) < 0 || !S_ISREG(file.st_mode))
		return NULL;
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return strerror(errno);
	posix_fadvise(fd, 0, UNCACHED_BYTES, POSIX_FADV_DONTNEED);
	ssize_t got = read(fd, &first, 1);
	const char *fault = got < 0 ? strerror(errno) : got == 0 ? "it is empty" : NULL;
	close(fd);
	return fault;
}

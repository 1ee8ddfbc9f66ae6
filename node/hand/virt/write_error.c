#include "node/hand/virt/write_error.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

void write_error_clear(const char *source)
{
	struct stat file;
	if (source[0] != '/' || stat(source, &file) < 0 ||
	    !(S_ISREG(file.st_mode) || S_ISBLK(file.st_mode)))
		return;
	int fd = open(source, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return;
	/* Unlike fsync, this sends no request, which a suspended DRBD would hold. */
	sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE);
	close(fd);
}

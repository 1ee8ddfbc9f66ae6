#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/hand/files/files.h"

#define BLOCK (1 << 20)
#define COPY_AT_ONCE (64 << 20) /* else a call copies 2 GiB before anything can be told */
#define TELLS_MAX 1000          /* lines: all of them fit a pipe that nobody reads */

/* ---- telling how far it is ---- */

struct telling {
	uint64_t total, told;
};

static void tell(struct telling *t, uint64_t done)
{
	if (done - t->told <= t->total / TELLS_MAX)
		return;
	t->told = done;
	printf("progress %" PRIu64 " %" PRIu64 "\n", done, t->total);
	fflush(stdout);
}

/* ---- is there any ---- */

int room_check(const struct folder *folder, uint64_t more)
{
	struct statvfs fs;
	char largest[300], all[SIZE_SAID], there[SIZE_SAID], less[SIZE_SAID];
	if (fstatvfs(folder->fd, &fs) < 0)
		return files_failed(errno, "its file system");
	uint64_t available = (uint64_t)fs.f_bavail * fs.f_frsize;
	if (more <= available)
		return FILE_DONE;
	files_largest(folder, largest, sizeof largest);
	fprintf(stderr, "missing %" PRIu64 "\n", more - available);
	return files_fail(FILE_NO_ROOM, "%s are missing: %s are needed, %s are free%s", size_say(more - available, true, less),
	                  size_say(more, true, all), size_say(available, false, there), largest);
}

/* ---- allocating ---- */

static int write_zeros(int fd, uint64_t from, uint64_t to)
{
	static const char zeros[BLOCK];
	struct telling telling = {.total = to - from};
	for (uint64_t at = from; at < to; tell(&telling, at - from)) {
		size_t size = to - at < BLOCK ? (size_t)(to - at) : BLOCK;
		ssize_t written = pwrite(fd, zeros, size, (off_t)at);
		if (written < 0 && errno != EINTR)
			return -errno;
		at += written > 0 ? (uint64_t)written : 0;
	}
	return 0;
}

static int allocate(int fd, int mode, uint64_t from, uint64_t to)
{
	int r;
	do
		r = fallocate(fd, mode, (off_t)from, (off_t)(to - from));
	while (r < 0 && errno == EINTR);
	return r < 0 ? -errno : 0;
}

/* First the room, then the size: what fails half-way has only to be cut off again. */
int room_allocate(int fd, uint64_t from, uint64_t to)
{
	int r = from == to ? 0 : allocate(fd, FALLOC_FL_KEEP_SIZE, from, to);
	if (r == -EOPNOTSUPP)
		r = allocate(fd, 0, from, to);
	if (r == -EOPNOTSUPP)
		r = write_zeros(fd, from, to);
	if (r == 0 && ftruncate(fd, (off_t)to) < 0)
		r = -errno;
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	if (r < 0 && ftruncate(fd, (off_t)from) < 0)
		files_failed(errno, "cannot release the allocated space");
	return r;
}

/* ---- copying ---- */

static int copy_range(int from, int to, off_t at, off_t end, struct telling *telling)
{
	off_t in = at, out = at;
	for (; in < end; tell(telling, (uint64_t)in)) {
		size_t size = end - in < COPY_AT_ONCE ? (size_t)(end - in) : COPY_AT_ONCE;
		ssize_t copied = copy_file_range(from, &in, to, &out, size, 0);
		if (copied == 0)
			return -EIO; /* it became shorter */
		if (copied < 0 && errno != EINTR)
			return -errno;
	}
	return 0;
}

int room_copy(int from, int to, uint64_t size)
{
	struct telling telling = {.total = size};
	off_t at = 0, end = (off_t)size;
	int r = ftruncate(to, end) < 0 ? -errno : 0;
	while (r == 0 && at < end) {
		off_t data = lseek(from, at, SEEK_DATA);
		if (data < 0 && errno == ENXIO)
			break; /* holes up to the end */
		off_t hole = data < 0 ? -1 : lseek(from, data, SEEK_HOLE);
		if (hole < 0)
			return -errno;
		at = hole < end ? hole : end;
		r = copy_range(from, to, data, at, &telling);
	}
	return r;
}

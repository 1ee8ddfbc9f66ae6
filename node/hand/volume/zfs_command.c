#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "node/hand/volume/zfs.h"

#define POLL_US 50000
#define BUSY_S 30 /* udev opens a zvol briefly after each change. */

char *zfs_output, zfs_error[400];

bool zfs_try(const char *const *words)
{
	int out = memfd_create("out", MFD_CLOEXEC), errors = memfd_create("errors", MFD_CLOEXEC);
	int code = child_wait(child_start(words, CHILD_FILES(-1, out, errors)));
	off_t size = lseek(out, 0, SEEK_END);
	free(zfs_output);
	zfs_output = size < 0 ? NULL : calloc(1, (size_t)size + 1);
	if (zfs_output == NULL || pread(out, zfs_output, (size_t)size, 0) != size)
		fail_errno("run", words[0]);
	ssize_t got = pread(errors, zfs_error, sizeof zfs_error - 1, 0);
	zfs_error[got > 0 ? got - 1 : 0] = '\0';
	close(out);
	close(errors);
	return code == 0;
}

bool zfs_error_has(const char *text)
{
	return strstr(zfs_error, text) != NULL;
}

static const char *advice(void)
{
	if (zfs_error_has("out of space") || zfs_error_has("available space"))
		return "; free some, or raise the quota: zfs list -o space,quota";
	return zfs_error_has("is busy") ? "; a process may have it open: fuser -v /dev/zd*" : "";
}

static time_t now_seconds(void)
{
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec;
}

char *zfs_run(const char *const *words)
{
	for (time_t end = now_seconds() + BUSY_S; !zfs_try(words);) {
		if (!zfs_error_has("is busy") || now_seconds() > end)
			fail("zfs %s failed: %s%s", words[1], zfs_error, advice());
		usleep(POLL_US);
	}
	return zfs_output;
}

char *zfs_field(char **text)
{
	char *field = strsep(text, "\t\n");
	if (field == NULL)
		fail("the output of zfs is malformed");
	return field;
}

uint64_t zfs_number(char **text)
{
	return strtoull(zfs_field(text), NULL, 10);
}

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/hand/volume/zfs.h"

#define POLL_US 50000
#define BUSY_POLLS 100 /* udev opens a zvol briefly after each change. */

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

char *zfs_run(const char *const *words)
{
	for (int polls = 0; !zfs_try(words); polls++) {
		if (!zfs_error_has("is busy") || polls == BUSY_POLLS)
			fail("zfs %s failed: %s%s", words[1], zfs_error,
			     zfs_error_has("out of space")
			         ? "; free some, or raise the quota: zfs list -o space,quota"
			         : "");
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

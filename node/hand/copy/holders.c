/*
 * holders.c: finds out whether another process uses a disk, or has written to it.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "node/hand/copy/copy.h"

/* QEMU announces its use of an image by locks on these bytes. They also work across NFS. */
#define QEMU_READS 100
#define QEMU_WRITES 101
#define QEMU_FORBIDS_WRITES 201

#define ATTEMPTS 20
#define ATTEMPT_US 100000

/* Fields of /sys/block/NAME/stat. */
#define SECTORS_WRITTEN 7
#define SECTORS_DISCARDED 14

static bool is_locked(int fd, off_t byte)
{
	struct flock lock = {.l_type = F_WRLCK, .l_start = byte, .l_len = 1};
	return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/* Network file systems refuse a lease for reasons of their own. */
static bool refuses_lease(int fd, int type)
{
	struct statfs system;
	if (fstatfs(fd, &system) < 0 || system.f_type == NFS_SUPER_MAGIC ||
	    system.f_type == SMB2_SUPER_MAGIC)
		return false;
	signal(SIGIO, SIG_IGN);
	return fcntl(fd, F_SETLEASE, type) < 0 && errno == EAGAIN;
}

static bool is_held(const char *path, bool by_readers)
{
	/* O_EXCL fails for a device that is mounted or lies below another one. */
	int fd = open(path, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 && (errno == EBUSY || errno == EAGAIN))
		return true;
	if (fd < 0)
		fail_errno("open", path);
	bool held = is_locked(fd, QEMU_WRITES) || (by_readers && is_locked(fd, QEMU_READS)) ||
	            refuses_lease(fd, by_readers ? F_WRLCK : F_RDLCK);
	close(fd);
	return held;
}

static void require_free(const char *path, bool of_readers)
{
	for (int attempt = 1; is_held(path, of_readers); attempt++) {
		if (attempt == ATTEMPTS)
			fail("'%s' is in use: check with fuser and lsblk on its node", path);
		usleep(ATTEMPT_US);
	}
}

void require_no_writer(const char *path)
{
	require_free(path, false);
}

void require_no_user(const char *path)
{
	require_free(path, true);
}

void exclude_qemu(int fd)
{
	struct flock lock = {.l_type = F_RDLCK, .l_start = QEMU_FORBIDS_WRITES, .l_len = 1};
	fcntl(fd, F_OFD_SETLK, &lock); /* without locks, the stamp still reveals a writer */
}

static uint64_t sectors_changed(dev_t device)
{
	char path[64], line[512], *at = line;
	uint64_t sum = 0;
	snprintf(path, sizeof path, "/sys/dev/block/%u:%u/stat", major(device), minor(device));
	FILE *in = fopen(path, "re");
	if (in == NULL || fgets(line, sizeof line, in) == NULL)
		fail_errno("read", path);
	fclose(in);
	for (int field = 1; field <= SECTORS_DISCARDED; field++) {
		uint64_t value = strtoull(at, &at, 10);
		sum += field == SECTORS_WRITTEN || field == SECTORS_DISCARDED ? value : 0;
	}
	return sum;
}

uint64_t write_stamp(int fd)
{
	struct stat file;
	if (fstat(fd, &file) < 0)
		fail_errno("examine", "the source");
	if (!S_ISBLK(file.st_mode))
		return (uint64_t)file.st_mtim.tv_sec * 1000000000 + (uint64_t)file.st_mtim.tv_nsec;
	fsync(fd); /* cached writes are counted only when they reach the device */
	return sectors_changed(file.st_rdev);
}

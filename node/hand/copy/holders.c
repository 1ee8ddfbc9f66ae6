/*
 * holders.c: finds out whether another process uses a disk, or has written to it.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "node/hand/ceph/client.h"
#include "node/hand/common/zvol_link.h"
#include "node/hand/copy/copy.h"
#include "node/hand/copy/stamp.h"
#include "node/hand/volume/pool.h"

/* QEMU announces its use of an image by locks on these bytes. They also work across NFS. */
#define QEMU_READS 100
#define QEMU_WRITES 101
#define QEMU_FORBIDS_WRITES 201

#define ATTEMPTS 20
#define ATTEMPT_US 100000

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
	if (fd < 0 && errno == EMEDIUMTYPE) /* Nothing can have a DRBD Secondary open. */
		return false;
	if (fd < 0)
		fail_errno("open", path);
	bool held = is_locked(fd, QEMU_WRITES) || (by_readers && is_locked(fd, QEMU_READS)) ||
	            refuses_lease(fd, by_readers ? F_WRLCK : F_RDLCK);
	close(fd);
	return held;
}

/* A client cannot be told from a reader. Only this host's own copies are known to be harmless. */
static void require_no_client(const char *source, bool but_exports)
{
	int error = ceph_image_await_unused(source, but_exports);
	if (error == EBUSY)
		fail_with(CAUSE_EXIT(CAUSE_IN_USE), "%s", ceph_reason());
	rbd_check(error);
}

static void require_free(const char *path, bool of_readers)
{
	if (source_is_ceph(path)) {
		require_no_client(path, !of_readers);
		return;
	}
	for (int attempt = 1; is_held(path, of_readers); attempt++) {
		if (attempt == ATTEMPTS)
			fail_with(CAUSE_EXIT(CAUSE_IN_USE),
			          "'%s' is in use: check with fuser and lsblk on its node", path);
		usleep(ATTEMPT_US);
	}
}

void require_right_link(const char *path)
{
	const char *remedy = zvol_link_remedy(path, true);
	if (remedy != NULL)
		fail(ZVOL_WRONG_LINK ": %s", path, remedy);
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

uint64_t write_stamp(int fd)
{
	struct stat file;
	uint64_t stamp = 0;
	if (fstat(fd, &file) < 0)
		fail_errno("examine", "the source");
	if (S_ISBLK(file.st_mode))
		fsync(fd); /* cached writes are counted only when they reach the device */
	if (!stamp_of(&file, &stamp))
		fail_errno("read the statistics of", "the source");
	return stamp;
}

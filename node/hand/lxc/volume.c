/*
 * volume.c: attaches, mounts and grows a container's root volume.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/loop.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "actions/storage/ceph.h"
#include "node/hand/lxc/lxc.h"

/* QEMU's locks, which essaim-copy also knows (node/hand/copy/holders.c). They work across NFS. */
#define LOCK_WRITES 101
#define LOCK_FORBIDS_WRITES 201

#define BUSY_MS 3000 /* for a process that is ending */
#define POLL_US 50000
#define LOOP_ATTEMPTS 20
#define COUNT_SIZE 24
#define BLOCK_BYTES 4096
/* ext4 does not add a last block group that is smaller than its own tables. */
#define GROWTH_MIN ((uint64_t)4 << 20)

int mounts_make_private(void)
{
	/* As a slave, the namespace does not keep file systems busy that the host unmounts. */
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
		return fail_errno(VIRT_REFUSED, "create", "a mount namespace");
	return VIRT_DONE;
}

/* ---- attaching ---- */

/* Each side locks first and looks then, so two cannot both succeed. */
static bool lock_for_writing(int fd)
{
	static const off_t bytes[] = {LOCK_WRITES, LOCK_FORBIDS_WRITES};
	for (size_t i = 0; i < sizeof bytes / sizeof bytes[0]; i++) {
		struct flock ours = {.l_type = F_RDLCK, .l_start = bytes[i], .l_len = 1};
		struct flock others = {.l_type = F_WRLCK, .l_start = bytes[i], .l_len = 1};
		if (fcntl(fd, F_OFD_SETLK, &ours) < 0 || fcntl(fd, F_OFD_GETLK, &others) < 0)
			return false;
		errno = EBUSY;
		if (others.l_type != F_UNLCK)
			return false;
	}
	return true;
}

/* A second mount of a device would share the first one's files, so O_EXCL checks for one. */
static int open_unused(const char *path)
{
	int probe = open(path, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
	if (probe < 0)
		return -1;
	close(probe);
	int fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd < 0 || lock_for_writing(fd))
		return fd;
	int reason = errno;
	close(fd);
	errno = reason;
	return -1;
}

/* The device keeps the file open, with its locks, until its own last user is gone. */
static int attach_loop(int file, struct run_record *record)
{
	struct loop_config config = {.fd = (uint32_t)file,
	                             .block_size = BLOCK_BYTES,
	                             .info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO};
	char path[PATH_MAX];
	int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC), loop = -1;
	for (int i = 0; control >= 0 && loop < 0 && i < LOOP_ATTEMPTS; i++) {
		int number = ioctl(control, LOOP_CTL_GET_FREE);
		say(path, sizeof path, "/dev/loop%d", number);
		loop = number < 0 ? -1 : open(path, O_RDWR | O_CLOEXEC);
		if (loop >= 0 &&
		    ioctl(loop, LOOP_CONFIGURE, &config) < 0) { /* Another process was first. */
			close(loop);
			loop = -1;
		}
	}
	if (control >= 0)
		close(control);
	if (loop < 0)
		return -1;
	say(record->device, sizeof record->device, "%s", path);
	say(path, sizeof path, "/sys/block/%s/diskseq", record->device + strlen("/dev/"));
	file_read(path, record->loop_sequence, sizeof record->loop_sequence);
	return loop;
}

int volume_attach(const char *path, struct run_record *record, int *out_fd)
{
	struct stat file;
	int fd = -1;
	if (source_is_ceph(path)) {
		say(record->volume, sizeof record->volume, "%s", path);
		return rbd_device_open(path, record->device, out_fd);
	}
	for (int64_t end = monotonic_ms() + BUSY_MS;
	     (fd = open_unused(path)) < 0 && errno == EBUSY && monotonic_ms() < end;)
		usleep(POLL_US);
	if (fd < 0 && errno == EBUSY)
		return virt_fail(CAUSE_EXIT(CAUSE_IN_USE),
		                 "its volume %s is in use\tessaim vm list", path);
	if (fd < 0 || fstat(fd, &file) < 0)
		return fail_errno(VIRT_REFUSED, "open", path);
	say(record->volume, sizeof record->volume, "%s", path);
	if (S_ISBLK(file.st_mode)) {
		say(record->device, sizeof record->device, "%s", path);
		*out_fd = fd;
		return VIRT_DONE;
	}
	*out_fd = attach_loop(fd, record);
	int code =
	    *out_fd < 0 ? fail_errno(VIRT_REFUSED, "attach a loop device to", path) : VIRT_DONE;
	close(fd);
	return code;
}

int volume_mount(const struct run_record *record, const char *place, unsigned long flags)
{
	/* The option in a superblock could be errors=panic. Zeroing the inode tables would punch
	 * holes into a file whose space is reserved. */
	bool is_file =
	    strcmp(record->device, record->volume) != 0 && !source_is_ceph(record->volume);
	if (mount(record->device, place, "ext4", flags,
	          is_file ? "errors=remount-ro,noinit_itable" : "errors=remount-ro") == 0)
		return VIRT_DONE;
	return virt_fail(
	    VIRT_REFUSED,
	    "cannot mount %s as ext4: %s. If its storage is full, make room or migrate it. "
	    "Only if it still fails, run e2fsck on it: on a full storage, that loses files\tessaim "
	    "storage list",
	    record->volume, strerror(errno));
}

/* ---- errors ---- */

static bool read_error_count(const struct run_record *record, char out[COUNT_SIZE])
{
	char device[PATH_MAX], path[PATH_MAX];
	if (realpath(record->device, device) == NULL)
		return false;
	say(path, sizeof path, "/sys/fs/ext4%s/errors_count", strrchr(device, '/'));
	return file_read(path, out, COUNT_SIZE);
}

void volume_note_errors(const char *uuid, const struct run_record *record)
{
	char count[COUNT_SIZE];
	if (read_error_count(record, count))
		file_write(run_path(uuid, RUN_ERRORS), count);
}

/* Newer kernels do not show such a file system as read-only. */
bool volume_has_failed(const char *uuid, const struct run_record *record)
{
	char before[COUNT_SIZE], now[COUNT_SIZE];
	return file_read(run_path(uuid, RUN_ERRORS), before, sizeof before) && before[0] != '\0' &&
	       read_error_count(record, now) && strcmp(before, now) != 0;
}

/* ---- reserved space ---- */

/* It leaves at least as much free as it takes, so that other guests can go on writing. */
void volume_reserve(const char *uuid, const struct run_record *record)
{
	struct stat file;
	struct statvfs storage;
	int fd = run_has(uuid, RUN_RESERVED) ? open(record->volume, O_WRONLY | O_CLOEXEC) : -1;
	if (fd < 0)
		return;
	off_t missing = fstat(fd, &file) == 0 ? file.st_size - file.st_blocks * S_BLKSIZE : 0;
	if (missing > 0 && (fstatvfs(fd, &storage) < 0 ||
	                    storage.f_bavail * storage.f_frsize / 2 < (uint64_t)missing ||
	                    (fallocate(fd, 0, 0, file.st_size) < 0 && errno != EOPNOTSUPP)))
		service_warn(uuid, "a part of its volume's space could not be reserved");
	close(fd);
}

/* ---- growing ---- */

static uint64_t little_endian(const uint8_t *bytes)
{
	return bytes[0] | (uint64_t)bytes[1] << 8 | (uint64_t)bytes[2] << 16 |
	       (uint64_t)bytes[3] << 24;
}

/* The offsets are those of s_blocks_count_lo, s_blocks_count_hi and s_log_block_size. */
static bool has_room(int device)
{
	uint8_t super[1024];
	off_t size = lseek(device, 0, SEEK_END);
	if (pread(device, super, sizeof super, sizeof super) != sizeof super || size < 0)
		return true;
	uint64_t blocks = little_endian(super + 0x4) | little_endian(super + 0x150) << 32;
	return (blocks << (10 + (super[0x18] & 7))) + GROWTH_MIN <= (uint64_t)size;
}

/* Unlike the offline one, the kernel's resize is journaled and needs no check before it. */
int volume_fill(const struct run_record *record)
{
	char said[1024];
	int device = open(record->device, O_RDWR | O_CLOEXEC);
	if (device < 0)
		return fail_errno(VIRT_REFUSED, "open", record->device);
	if (record->loop_sequence[0] != '\0')
		ioctl(device, LOOP_SET_CAPACITY);
	bool grows = has_room(device);
	close(device);
	if (!grows || tool_run(WORDS("resize2fs", record->device), said, sizeof said) == 0)
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED, "cannot grow the file system on %s: %s", record->volume,
	                 said);
}

int volume_grow(const char *uuid)
{
	char path[PATH_MAX];
	struct run_record record;
	pid_t supervisor = run_supervisor(uuid);
	if (supervisor <= 0 || !run_record_read(uuid, &record))
		return virt_fail(VIRT_REFUSED, "the container is just starting or stopping");
	int file = open(record.volume,
	                O_RDONLY | O_CLOEXEC); /* NFS forgets the size that it has cached. */
	if (file >= 0)
		close(file);
	say(path, sizeof path, "/proc/%d/ns/mnt", (int)supervisor);
	int mounts = open(path, O_RDONLY | O_CLOEXEC);
	if (mounts < 0 || setns(mounts, CLONE_NEWNS) < 0)
		return fail_errno(VIRT_REFUSED, "enter", path);
	int code = volume_fill(&record);
	volume_reserve(uuid, &record);
	return code;
}

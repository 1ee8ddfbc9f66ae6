/*
 * tracker.c: records which blocks a running container writes, from before the first copy of a
 * migration until its volume is closed (node/hand/copy/changes.h).
 *
 * The device counts the sectors that are written to it, independently of the trace. While no write
 * is under way, that count exceeds the traced sectors by a constant. The tracker measures this
 * surplus before it lets the copy begin, and again at the end. If both are equal, the trace has
 * missed nothing in between, and no write from before the trace was still on its way.
 *
 * It never opens the device, so it cannot keep a container from being off.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/resource.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "actions/storage/ceph.h"
#include "node/hand/copy/changes.h"
#include "node/hand/copy/stamp.h"
#include "node/hand/lxc/block_trace.h"
#include "node/hand/lxc/lxc.h"
#include "proto/text/value.h"

#define SECTOR_BYTES 512
#define STEADY_MS 300 /* between two equal measurements of the surplus */
#define SETTLING_MS 10000
#define SAMPLE_US 200
#define LOOK_MS 1000
#define CLOSING_MS 20
#define MISCOUNTED "its device has counted other writes than were tracked"
#define PRIORITY (-10) /* The guest must not keep us from emptying the buffers. */

struct tracker {
	const char *uuid;
	struct run_record record;
	dev_t device;
	int fd;
	struct changes_file *file;
	struct block_trace trace;
	int64_t surplus; /* in sectors */
};

static bool read_attribute(dev_t device, const char *name, char *out, size_t room)
{
	char path[64];
	say(path, sizeof path, "/sys/dev/block/%u:%u/%s", major(device), minor(device), name);
	return file_read(path, out, room);
}

/* A loop device does not cover the last bytes of a file that ends within a sector. */
static int find_device(struct tracker *t, uint64_t *out_size)
{
	char text[32];
	struct stat device, volume;
	if (source_is_ceph(t->record.volume))
		return virt_fail(VIRT_REFUSED, "the writes to an image of Ceph are not tracked");
	if (stat(t->record.device, &device) < 0 || stat(t->record.volume, &volume) < 0 ||
	    !read_attribute(device.st_rdev, "size", text, sizeof text))
		return fail_errno(VIRT_REFUSED, "examine", t->record.volume);
	t->device = device.st_rdev;
	*out_size = S_ISREG(volume.st_mode) ? (uint64_t)volume.st_size
	                                    : strtoull(text, NULL, 10) * SECTOR_BYTES;
	return VIRT_DONE;
}

/* An earlier tracker ends when it sees that its file is gone. */
static int create_file(struct tracker *t, const char *tag, uint64_t volume_bytes)
{
	struct flock lock = {.l_type = F_WRLCK, .l_start = CHANGES_LOCK_TRACKER, .l_len = 1};
	const char *path = run_path(t->uuid, CHANGES_SUFFIX);
	size_t size = changes_file_size(volume_bytes);
	unlink(path);
	t->fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (t->fd < 0 || fcntl(t->fd, F_OFD_SETLK, &lock) < 0 ||
	    fallocate(t->fd, 0, 0, (off_t)size) < 0 ||
	    (t->file = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, t->fd, 0)) ==
	        MAP_FAILED)
		return fail_errno(VIRT_REFUSED, "create", path);
	t->file->format = CHANGES_FORMAT;
	t->file->size_bytes = volume_bytes;
	say(t->file->tag, sizeof t->file->tag, "%s", tag);
	return VIRT_DONE;
}

static void mark(void *file, uint64_t offset, uint64_t size)
{
	changes_mark(file, offset, size);
}

/* A write is traced before it is counted. In this order, one that is under way lowers the result.
 */
static bool measure_surplus(struct tracker *t, int64_t *out)
{
	uint64_t counted = 0;
	bool known = stamp_of_device(t->device, &counted);
	block_trace_read(&t->trace, mark, t->file);
	*out = (int64_t)(counted - t->trace.sectors);
	return known;
}

/* The attribute has the number of reads, and then that of writes. */
static bool is_writing(const struct tracker *t)
{
	char text[32];
	return !read_attribute(t->device, "inflight", text, sizeof text) ||
	       strstr(text, " 0\n") == NULL;
}

/* A surplus that is too low is safe, but fails the check at the end. So the highest one is taken.
 */
static int settle(struct tracker *t)
{
	int64_t end = monotonic_ms() + SETTLING_MS, since = 0, surplus = 0;
	for (t->surplus = INT64_MIN; monotonic_ms() < end; usleep(SAMPLE_US)) {
		bool writing = is_writing(t);
		if (!measure_surplus(t, &surplus) || writing || surplus < t->surplus)
			continue;
		if (surplus > t->surplus)
			since = monotonic_ms();
		t->surplus = surplus;
		if (monotonic_ms() - since >= STEADY_MS)
			return VIRT_DONE;
	}
	return virt_fail(VIRT_REFUSED, "its writes did not pause within %d seconds",
	                 SETTLING_MS / 1000);
}

static bool has_readers(const struct tracker *t)
{
	struct flock lock = {.l_type = F_WRLCK, .l_start = CHANGES_LOCK_READERS, .l_len = 1};
	return fcntl(t->fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

static bool is_removed(const struct tracker *t)
{
	struct stat file;
	return fstat(t->fd, &file) < 0 || file.st_nlink == 0;
}

/* Returns NULL once the device is closed, or else the reason for giving up. */
static const char *follow(struct tracker *t, int supervisor, int64_t idle_ms)
{
	struct pollfd *running = &t->trace.fds[t->trace.count];
	*running = (struct pollfd){.fd = supervisor, .events = POLLIN};
	for (int64_t used = monotonic_ms();
	     running->fd >= 0 || !run_device_is_closed(&t->record);) {
		poll(t->trace.fds, t->trace.count + 1, running->fd >= 0 ? LOOK_MS : CLOSING_MS);
		if (running->revents != 0)
			running->fd = -1;
		block_trace_read(&t->trace, mark, t->file);
		if (has_readers(t))
			used = monotonic_ms();
		if (t->trace.lost)
			return "the kernel dropped some reports of its writes";
		if (is_removed(t) || monotonic_ms() - used > idle_ms)
			return "the copy paused for too long to go on tracking its writes";
	}
	return NULL;
}

/* The stamp is taken first, so that any write after the check changes it. */
static const char *finish(struct tracker *t)
{
	struct stat volume;
	int64_t surplus = 0, end = monotonic_ms() + LOOK_MS;
	bool known = stat(t->record.volume, &volume) == 0 && stamp_of(&volume, &t->file->stamp);
	/* Another container may have taken the loop device already, and be writing to it. */
	for (; known; usleep(SAMPLE_US)) {
		bool writing = is_writing(t);
		known = measure_surplus(t, &surplus);
		if (!writing && surplus >= t->surplus)
			break;
		if (monotonic_ms() > end)
			return MISCOUNTED;
	}
	if (!known)
		return "its device was removed too soon";
	t->file->complete = !t->trace.lost && surplus == t->surplus;
	return t->file->complete ? NULL : MISCOUNTED;
}

int track_writes(const char *uuid, const char *tag, const char *idle_seconds)
{
	static struct tracker t; /* It lasts as long as the process. */
	uint64_t seconds = 0, volume_bytes = 0;
	t.uuid = uuid;
	if (!decimal_parse(idle_seconds, UINT32_MAX, &seconds))
		return virt_fail(VIRT_USAGE, "'%.40s' is not a number of seconds", idle_seconds);
	int supervisor = pidfd_open(run_supervisor(uuid), 0);
	if (supervisor < 0 || !run_record_read(uuid, &t.record))
		return virt_fail(VIRT_REFUSED, "it is not running");
	setpriority(PRIO_PROCESS, 0, PRIORITY);
	int code = find_device(&t, &volume_bytes);
	if (code == VIRT_DONE)
		code = create_file(&t, tag, volume_bytes);
	if (code == VIRT_DONE)
		code = block_trace_open(t.device, &t.trace);
	if (code == VIRT_DONE)
		code = settle(&t);
	/* Without its caller, the operation may have begun to copy already. */
	if (code != VIRT_DONE || service_caller_is_gone())
		return code != VIRT_DONE ? code : VIRT_FAILED;
	service_answer(VIRT_DONE);
	const char *reason = follow(&t, supervisor, (int64_t)seconds * 1000);
	if (reason == NULL)
		reason = finish(&t);
	say(t.file->reason, sizeof t.file->reason, "%s", reason != NULL ? reason : "");
	close(t.fd);
	munmap(t.file, changes_file_size(volume_bytes)); /* This releases the lock. */
	return VIRT_DONE;
}

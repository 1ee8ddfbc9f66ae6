#include "node/hand/drbd/mapper.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define SKIP_UDEV_RULES (0xfU << 16) /* the four DM_UDEV_DISABLE_*_RULES_FLAG of libdevmapper.h */
#define REMOVE_ATTEMPTS 50

static struct {
	struct dm_ioctl head;
	struct {
		struct dm_target_spec spec;
		char parameters[216];
	} targets[MAPPER_RANGES_MAX];
} request;

static void begin(const char *name, uint32_t flags)
{
	memset(&request, 0, sizeof request);
	request.head = (struct dm_ioctl){.version = {DM_VERSION_MAJOR},
	                                 .data_size = sizeof request,
	                                 .data_start = sizeof request.head,
	                                 .flags = flags,
	                                 .event_nr = SKIP_UDEV_RULES};
	say(request.head.name, sizeof request.head.name, "%s", name);
}

/* Returns 0 or an errno. */
static int submit(unsigned long command)
{
	int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
	if (fd < 0)
		return errno;
	int error = ioctl(fd, command, &request) == 0 ? 0 : errno;
	close(fd);
	return error;
}

static void check(int error, const char *action, const char *name)
{
	if (error != 0)
		fail("cannot %s the mapping %s: %s", action, name, strerror(error));
}

/* Only dm-delay has a device of its own for flushes. All its delays are 0. */
static void set_target(uint32_t at, const struct mapper_range *range, bool has_delay)
{
	struct dm_target_spec *spec = &request.targets[at].spec;
	char *parameters = request.targets[at].parameters, below[48];
	size_t size = sizeof request.targets[at].parameters;
	say(below, sizeof below, "%u:%u %llu", major(range->below), minor(range->below),
	    spec->sector_start);
	if (range->below == 0) {
		say(spec->target_type, sizeof spec->target_type, "error");
	} else if (range->flushed == 0 || !has_delay) {
		say(spec->target_type, sizeof spec->target_type, "linear");
		say(parameters, size, "%s", below);
	} else {
		say(spec->target_type, sizeof spec->target_type, "delay");
		say(parameters, size, "%s 0 %s 0 %u:%u %llu 0", below, below, major(range->flushed),
		    minor(range->flushed), spec->sector_start);
	}
}

static int load(const char *name, const struct mapper_range *ranges, size_t count, bool has_delay)
{
	begin(name, 0);
	for (uint64_t i = 0, start = 0; i < count; start = ranges[i++].end) {
		if (ranges[i].end == start)
			continue;
		uint32_t at = request.head.target_count++;
		request.targets[at].spec =
		    (struct dm_target_spec){.sector_start = start / 512,
		                            .length = (ranges[i].end - start) / 512,
		                            .next = sizeof request.targets[0]};
		set_target(at, &ranges[i], has_delay);
	}
	return submit(DM_TABLE_LOAD);
}

dev_t mapper_create(const char *name, const struct mapper_range *ranges, size_t count)
{
	begin(name, 0);
	/* LVM does not scan what it takes for a logical volume. */
	say(request.head.uuid, sizeof request.head.uuid, "LVM-%s", name);
	check(submit(DM_DEV_CREATE), "create", name);
	dev_t device = request.head.dev;
	if (load(name, ranges, count, true) != 0)
		check(load(name, ranges, count, false), "load", name);
	mapper_resume(name);
	return device;
}

void mapper_suspend(const char *name)
{
	begin(name, DM_SUSPEND_FLAG | DM_SKIP_LOCKFS_FLAG);
	int error = submit(DM_DEV_SUSPEND);
	check(error == ENXIO ? 0 : error, "suspend", name);
}

void mapper_resume(const char *name)
{
	begin(name, 0);
	int error = submit(DM_DEV_SUSPEND);
	check(error == ENXIO ? 0 : error, "resume", name);
}

/* DRBD closes a disk shortly after it has reported the detachment. */
void mapper_remove(const char *name)
{
	int error = EBUSY;
	for (int attempt = 0; error == EBUSY && attempt < REMOVE_ATTEMPTS; attempt++) {
		sleep_ms(attempt == 0 ? 0 : 100);
		begin(name, 0);
		error = submit(DM_DEV_REMOVE);
	}
	check(error == ENXIO ? 0 : error, "remove", name);
}

const char *mapper_describe(dev_t device, const char *type, bool status)
{
	/* A flush would make a thin pool commit, which waits for its disk. */
	begin("", status ? DM_NOFLUSH_FLAG : DM_STATUS_TABLE_FLAG);
	request.head.dev = device;
	bool found = submit(DM_TABLE_STATUS) == 0 && request.head.target_count > 0 &&
	             strcmp(request.targets[0].spec.target_type, type) == 0;
	return found ? request.targets[0].parameters : NULL;
}

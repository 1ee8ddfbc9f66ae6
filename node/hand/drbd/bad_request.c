/*
 * bad_request.c: lets the requests for a bad sector of the last good copy fail, and no others.
 *
 * DRBD 8.4 gives up a disk after any error, and repeats a failed read for as long as it has a disk.
 * That read fails only while the resource has no data, as does every other request that arrives
 * then. So the others are first moved out of the way, beneath DRBD:
 *
 *     DRBD --> NAME-disk --+-- bad blocks --> NAME-bad (errors)
 *                          +-- other data --> NAME-good --> the backing volume
 *                          +-- metadata and flushes -------> the backing volume
 *
 * With both lower devices suspended, the users of the volume wait for their requests and send no
 * new ones. NAME-bad is resumed alone, and DRBD is suspended again as soon as that request has
 * failed. The guest is frozen for this moment, so that it cannot react to the error too early.
 *
 * Flushes are not held, because DRBD 8.4 loses one that completes while I/O is suspended.
 *
 * If the Primary is the other host, NAME-bad only holds its read for a while; see
 * bad_sector_peer.c.
 *
 * Invariant: the marker ISOLATED or HOLDING exists until the backing volume is attached directly
 * again, and bad_sector_finish continues from any point.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/hand/drbd/bad_sector.h"
#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/fence.h"
#include "node/hand/drbd/mapper.h"
#include "node/hand/drbd/metadata.h"

#define ISOLATED "isolated"
#define HOLDING "holding"
#define REQUEST_PATIENCE (20 * SECOND) /* until the other host has repeated its read */
#define SETTLE_MS 300
#define RETRY_MS 2 /* until DRBD has repeated a failed read */
#define FLUSH_PATIENCE (5 * SECOND)
#define SUSPEND_PATIENCE (10 * SECOND)

static const char *mapping(const struct resource *resource, const char *suffix)
{
	static char name[DRBD_NAME_MAX + 8];
	say(name, sizeof name, "%s-%s", resource->row.name, suffix);
	return name;
}

static void attach_through_mappings(const struct resource *resource, const struct bad_blocks *bad)
{
	struct mapper_range ranges[2 * BAD_BLOCKS_MAX + 2];
	struct metadata metadata;
	struct stat backing;
	char path[32], size[32];
	size_t count = 0;
	if (!metadata_find(resource, &metadata) || stat(metadata.disk, &backing) != 0)
		fail("cannot read the metadata on %s", resource->own->backing);
	uint64_t end = metadata.superblock + BITMAP_BLOCK;
	dev_t disk = backing.st_rdev;
	dev_t errors =
	    mapper_create(mapping(resource, "bad"), &(struct mapper_range){end, 0, 0}, 1);
	dev_t good =
	    mapper_create(mapping(resource, "good"), &(struct mapper_range){end, disk, 0}, 1);
	for (size_t i = 0; i < bad->count; i++) {
		ranges[count++] = (struct mapper_range){bad->offsets[i], good, disk};
		ranges[count++] = (struct mapper_range){bad->offsets[i] + BITMAP_BLOCK, errors, 0};
	}
	ranges[count++] = (struct mapper_range){metadata.bitmap, good, disk};
	ranges[count++] = (struct mapper_range){end, disk, 0};
	say(path, sizeof path, "/dev/dm-%u",
	    minor(mapper_create(mapping(resource, "disk"), ranges, count)));
	say(size, sizeof size, "--size=%llus", (unsigned long long)metadata.size / 512);
	mapper_suspend(mapping(resource, "bad"));
	/*
	 * A write that waited for the activity log would keep a reference to it across the
	 * detachment. Without the log, the next resync is a full one.
	 */
	run(WORDS("drbdsetup", "attach", resource->minor, path, path, "internal", size,
	          "--on-io-error=detach", "--al-updates=no", "--fencing=resource-and-stonith"));
}

/* The kernel adds to these two when a request ends. */
static void read_io_times(const struct resource *resource, char out[2][24])
{
	char path[64];
	say(path, sizeof path, "/sys/block/drbd%s/stat", resource->minor);
	FILE *in = fopen(path, "re");
	if (in == NULL || fscanf(in, "%*s %*s %*s %23s %*s %*s %*s %23s", out[0], out[1]) != 2)
		fail("cannot read %s", path);
	fclose(in);
}

[[noreturn]] static void fail_and_suspend(const struct resource *resource)
{
	char before[2][24] = {"", ""}, after[2][24] = {"", ""};
	struct netlink link = netlink_open();
	read_io_times(resource, before);
	mapper_resume(mapping(resource, "bad"));
	for (unsigned waited = 0; waited < SETTLE_MS; waited += RETRY_MS) {
		read_io_times(resource, after);
		sleep_ms(RETRY_MS);
		if (memcmp(before, after, sizeof before) != 0)
			break;
	}
	netlink_suspend_io(&link, resource->row.minor);
	_exit(0);
}

/* Gives earlier flushes the time that one of our own takes. An error is left for DRBD to find. */
static void await_flushes(const struct resource *resource)
{
	instant until = monotonic_now() + FLUSH_PATIENCE;
	pid_t child = fork();
	if (child == 0)
		_exit(fsync(open(resource->own->backing, O_RDONLY | O_CLOEXEC)) != 0);
	while (child > 0 && waitpid(child, NULL, WNOHANG) == 0 && monotonic_now() < until)
		sleep_ms(RETRY_MS);
}

/* The child cannot end before the held requests are released. */
static void suspend_and_release(const struct resource *resource)
{
	instant until = monotonic_now() + SUSPEND_PATIENCE;
	pid_t child = fork();
	if (child == 0)
		fail_and_suspend(resource);
	while (child > 0 && !glance_is_suspended(resource) && monotonic_now() < until)
		sleep_ms(50);
	mapper_resume(mapping(resource, "bad"));
	mapper_resume(mapping(resource, "good"));
	guests_thaw(resource);
	if (child > 0)
		waitpid(child, NULL, 0);
}

/* Returns the state before the attachment. */
static struct drbd_local attach_directly(const struct resource *resource)
{
	mapper_remove(mapping(resource, "disk"));
	mapper_remove(mapping(resource, "good"));
	mapper_remove(mapping(resource, "bad"));
	struct drbd_local local = drbd_local_of(resource_report(resource->row.name));
	if (local.diskless)
		resource_attach(resource, &local);
	return local;
}

/* The Primary repeats its writes after a disconnection, whereas a detachment would fail them. */
static void release_held_read(const struct resource *resource)
{
	const char *name = resource->row.name;
	mapper_resume(mapping(resource, "bad"));
	sleep_ms(BAD_READ_HOLD_MS / 2);
	struct drbd_local local = drbd_local_of(resource_report(name));
	if (local.disk != DRBD_DISK_UNUSABLE) {
		run(WORDS("drbdadm", "disconnect", "--force", name));
		run(WORDS("drbdadm", "detach", name));
	}
	attach_directly(resource);
	marker_remove(resource, HOLDING);
	if (local.up)
		connect_if_alone(resource);
}

void hold_bad_read(const struct resource *resource, const struct bad_blocks *bad,
                   const struct drbd_local *local)
{
	require_unlocked_device(resource);
	marker_set(resource, HOLDING);
	resource_prepare_disk(resource, local);
	if (drbd_attaches_disconnected(local))
		run(WORDS("drbdadm", "disconnect", "--force", resource->row.name));
	attach_through_mappings(resource, bad);
	connect_if_alone(resource);
	instant until = monotonic_now() + REQUEST_PATIENCE;
	for (unsigned held_ms = 0; held_ms < BAD_READ_HOLD_MS && monotonic_now() < until;) {
		sleep_ms(100);
		held_ms = glance_disk_requests(resource) > 0 ? held_ms + 100 : 0;
	}
	release_held_read(resource);
}

bool bad_sector_finish(const struct resource *resource)
{
	const char *name = resource->row.name;
	bool up; /* `vm stop` may have taken it down since an interruption. */
	bad_peer_finish(resource);
	if (marker_exists(resource, HOLDING)) {
		release_held_read(resource);
		return true;
	}
	if (!marker_exists(resource, ISOLATED))
		return false;
	await_flushes(resource);
	suspend_and_release(resource);
	run_try(WORDS("drbdsetup", "resource-options", name, "--on-no-data-accessible=suspend-io"),
	        &up);
	require_unlocked_device(resource);
	/* A forced detachment would abort the requests that were held. */
	mapper_suspend(mapping(resource, "good"));
	mapper_resume(mapping(resource, "good"));
	if (up && strcmp(resource_state(name).disk, "UpToDate") == 0)
		run(WORDS("drbdsetup", "detach", resource->minor, "--force"));
	if (attach_directly(resource).up)
		run(WORDS("drbdsetup", "resume-io", resource->minor));
	marker_remove(resource, ISOLATED);
	return true;
}

void fail_bad_requests(const struct resource *resource, const struct bad_blocks *bad)
{
	require_unlocked_device(resource);
	marker_set(resource, ISOLATED);
	attach_through_mappings(resource, bad);
	sleep_ms(SETTLE_MS); /* DRBD repeats the request, and its readable parts complete. */
	run(WORDS("drbdsetup", "resource-options", resource->row.name,
	          "--on-no-data-accessible=io-error"));
	mapper_suspend(mapping(resource, "good"));
	guests_freeze(resource);
	sleep_ms(SETTLE_MS);
	bad_sector_finish(resource);
}

/*
 * space.c: stops a copy before it takes the last space of a folder or thin pool. Other guests with
 * thin disks there would be paused.
 */
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/copy/copy.h"
#include "node/hand/copy/image.h"
#include "node/hand/volume/volume.h"

/* Bytes between two measurements. Measuring a pool runs lvs. */
#define FOLDER_STEP_MAX ((uint64_t)4 << 20)
#define POOL_STEP_MIN ((uint64_t)4 << 20)
#define POOL_STEP_MAX ((uint64_t)512 << 20)

#define SHORTAGE "the copy was stopped because '%s%s' on the target has only %s left"

/* Returns how much can be written before the next measurement, or 0 with the reason in `why`. */
static uint64_t next_step(const struct disk_end *end, struct step_why *why)
{
	char folder[DISK_KEPT_PATH_SIZE], left[SIZE_SAID];
	struct space space = driver_of(end)->space(end);
	if (space.free_bytes < space.headroom_bytes) {
		folder_of(end->path, folder);
		verdict_why(why, STEP_FAILED, SHORTAGE ": " DISKS_SPACE_ADVICE, folder, end->pool,
		            size_say(space.free_bytes, false, left));
		return 0;
	}
	uint64_t half = (space.free_bytes - space.headroom_bytes) / 2;
	uint64_t least = smaller(space.headroom_bytes / 4 + 1, POOL_STEP_MIN);
	return end->kind == DISK_FILE ? smaller(half + 1, FOLDER_STEP_MAX)
	                              : smaller(half + least, POOL_STEP_MAX);
}

/* Unlike a file system, a pool does not count what is still in the page cache. In a live copy, QEMU
 * has put it there. */
static void flush_target(const struct disk_end *end, int fd)
{
	if (fd >= 0 && fdatasync(fd) < 0)
		fail_errno("write", "the new disk");
	if (fd >= 0 || (end->pool[0] == '\0' && !source_is_zvol(end->path)))
		return;
	int device = open(end->path, O_RDONLY | O_CLOEXEC);
	if (device < 0) /* An import has not published it yet, and flushes by itself. */
		return;
	if (fdatasync(device) < 0)
		fail_errno("write", "the new disk");
	close(device);
}

void space_take(struct space_guard *guard, int fd, uint64_t size_bytes)
{
	struct step_why why;
	if (guard->allowed_bytes > size_bytes) {
		guard->allowed_bytes -= size_bytes;
		return;
	}
	guard->allowed_bytes = UINT64_MAX;
	for (uint32_t i = 0; i < guard->count; i++) {
		const struct disk_end *end = &guard->disks[i].to;
		if (end->kind != DISK_FILE)
			flush_target(end, fd);
		uint64_t step = next_step(end, &why);
		if (step == 0)
			fail("%s", why.text);
		guard->allowed_bytes = smaller(guard->allowed_bytes, step);
	}
}

void space_require(const struct disk_list *list)
{
	struct step_why why;
	setpriority(PRIO_PROCESS, 0,
	            0); /* It runs again and again, so not at the hand's priority. */
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		flush_target(&disk->to, -1);
		if (next_step(&disk->to, &why) == 0)
			fail_with(CAUSE_EXIT(CAUSE_NO_SPACE), "%s", why.text);
	}
}

void space_report_shortage(const struct disk_end *end)
{
	struct step_why why;
	if (next_step(end, &why) == 0)
		puts(why.text);
}

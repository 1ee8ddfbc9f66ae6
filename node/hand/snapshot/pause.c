/*
 * pause.c: freezes and pauses a guest under marks, by which essaim-hand enforces the deadline.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <unistd.h>

#include "node/hand/common/pause_mark.h"
#include "node/hand/snapshot/snapshot.h"

enum hold { PAUSED, FROZEN, HOLDS }; /* in the order in which they are undone */

static const char *guest;
static enum vm_state expected;
static int marks[HOLDS] = {-1, -1};
static int64_t paused_at_ms;

static const struct pause_driver *driver_for(const char *uuid)
{
	return vm_names_container(uuid) ? &container_pause_driver : &machine_pause_driver;
}

/* Valid until the next call. */
static const char *mark_path(const char *uuid, enum hold hold)
{
	static char path[sizeof PAUSE_MARKS + VM_UUID_TEXT + 8];
	say(path, sizeof path, PAUSE_MARKS "/%s.%s", uuid, hold == PAUSED ? "paused" : "frozen");
	return path;
}

static bool undo(const char *uuid, enum hold hold)
{
	return (hold == PAUSED ? driver_for(uuid)->resume : driver_for(uuid)->thaw)(uuid);
}

/* A disk that the guest gets only at its next start may be inactive, or a DRBD Secondary. */
static void flush_disk(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 && (errno == ENOENT || errno == EMEDIUMTYPE))
		return;
	if (fd < 0 || fsync(fd) != 0)
		fail_errno("flush", path);
	close(fd);
}

static void flush(const struct disk_list *list, const json_t *replicas)
{
	if (driver_for(guest)->flush != NULL)
		driver_for(guest)->flush(guest);
	for (size_t i = 0; i < json_array_size(replicas); i++)
		flush_disk(backup_text(json_array_get(replicas, i), "device"));
	for (uint32_t i = 0; i < list->count; i++)
		flush_disk(list->disks[i].from.path);
}

static enum consistency freeze_and_pause(void)
{
	enum consistency consistency = DISKS_FREEZE_FAILED;
	/* If this mark exists, the guest's agent has not answered since an earlier snapshot. */
	marks[FROZEN] =
	    pause_mark_create(mark_path(guest, FROZEN), FREEZE_PATIENCE_S + PAUSE_LIMIT_S);
	if (marks[FROZEN] >= 0)
		consistency = driver_for(guest)->freeze(guest);
	marks[PAUSED] = pause_mark_create(mark_path(guest, PAUSED), PAUSE_LIMIT_S);
	if (marks[PAUSED] < 0)
		fail_errno("create", mark_path(guest, PAUSED));
	pause_mark_set_deadline(marks[FROZEN], PAUSE_LIMIT_S);
	paused_at_ms = clock_ms(CLOCK_MONOTONIC);
	driver_for(guest)->pause(guest);
	return consistency;
}

enum consistency pause_begin(const struct disk_list *list, const json_t *replicas)
{
	guest = list->owner;
	expected = driver_for(guest)->state(guest);
	if (expected == VM_OFF)
		return DISKS_STOPPED;
	for (uint32_t i = 0; i < list->count; i++) {
		if (!list->disks[i].shares)
			fail_with(CAUSE_EXIT(CAUSE_RUNNING),
			          "it was started while its disks were copied");
	}
	flush(list, replicas); /* This one shortens the pause. */
	if (expected == VM_PAUSED)
		return vm_names_container(guest) ? DISKS_FROZEN : DISKS_UNFROZEN;
	enum consistency consistency = freeze_and_pause();
	expected = VM_PAUSED;
	flush(list, replicas);
	return consistency;
}

void pause_verify(void)
{
	if (marks[PAUSED] >= 0 && pause_mark_state(mark_path(guest, PAUSED)) != PAUSE_IN_TIME)
		fail("its storage needed more than the %d seconds for which a guest may be paused: "
		     "essaim doctor",
		     PAUSE_LIMIT_S);
	if (driver_for(guest)->state(guest) != expected)
		fail("it was started, resumed or stopped meanwhile: try again");
}

int64_t pause_end(void)
{
	int64_t paused_ms = 0;
	bool undone = true;
	for (enum hold hold = 0; hold < HOLDS; hold++) {
		if (marks[hold] < 0)
			continue;
		undone = undone && undo(guest, hold) && unlink(mark_path(guest, hold)) == 0;
		if (hold == PAUSED)
			paused_ms = clock_ms(CLOCK_MONOTONIC) - paused_at_ms;
		close(marks[hold]);
		marks[hold] = -1;
	}
	return undone ? paused_ms : -1;
}

/* A late helper may still pause the guest, so its mark stays. */
static void end_if_overdue(const char *path, enum hold hold)
{
	char uuid[VM_UUID_TEXT];
	enum pause_state state = pause_mark_state(path);
	say(uuid, sizeof uuid, "%s", disk_file_name(path));
	if (state >= PAUSE_LATE && undo(uuid, hold) && state == PAUSE_ABANDONED &&
	    unlink(path) == 0)
		fprintf(stderr, "essaim-hand: %s the guest %s after an interrupted snapshot\n",
		        hold == PAUSED ? "resumed" : "thawed", uuid);
}

void pause_end_overdue(const json_t *request)
{
	for (enum hold hold = 0; hold < HOLDS; hold++) {
		glob_t found;
		if (glob(mark_path("*", hold), 0, NULL, &found) != 0)
			continue;
		for (size_t i = 0; i < found.gl_pathc; i++)
			end_if_overdue(found.gl_pathv[i], hold);
		globfree(&found);
	}
}

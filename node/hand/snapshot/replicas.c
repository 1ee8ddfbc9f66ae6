/*
 * replicas.c: asks the kernel whether both backing volumes of DRBD resources have the same data.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "actions/drbd/drbd.h"
#include "actions/drbd/drbd_fence.h"
#include "node/hand/copy/stamp.h"
#include "node/hand/snapshot/snapshot.h"

static void read_states(const char *name, struct drbd_seen *out)
{
	char line[1024];
	int output = memory_file();
	int code =
	    child_wait(child_start(WORDS("drbdsetup", "events2", "--now", "--statistics", name),
	                           CHILD_FILES(-1, output, -1)));
	FILE *in = code == 0 && lseek(output, 0, SEEK_SET) == 0 ? fdopen(output, "r") : NULL;
	if (in == NULL)
		fail("DRBD does not report its state: essaim doctor");
	memset(out->resources, 0, out->resource_count * sizeof out->resources[0]);
	out->resource_count = 0;
	while (fgets(line, sizeof line, in) != NULL)
		drbd_events_line(out, line);
	fclose(in);
}

void replicas_require_sync(const json_t *replicas, bool follower)
{
	static struct drbd_seen seen; /* too large for the stack */
	for (size_t i = 0; i < json_array_size(replicas); i++) {
		const char *name = backup_text(json_array_get(replicas, i), "name");
		if (i == 0)
			read_states(json_array_size(replicas) == 1 ? name : "all", &seen);
		struct drbd_local local = drbd_local_of(drbd_resource_named(&seen, name));
		if (!local.in_sync || local.suspended)
			fail(
			    "the copies of '%s' are not connected and in sync: essaim drbd show %s",
			    name, name);
		if (follower ? local.primary : local.peer_primary)
			fail("'%s' is Primary on a host that does not have the guest: essaim drbd "
			     "show %s",
			     name, name);
	}
}

/* The file has the numbers of open reads and writes. */
static bool has_open_writes(dev_t device)
{
	char text[64];
	say(text, sizeof text, "/sys/dev/block/%u:%u/inflight", major(device), minor(device));
	FILE *in = fopen(text, "re");
	if (in == NULL)
		return true;
	bool idle = fgets(text, sizeof text, in) != NULL && strstr(text, " 0\n") != NULL;
	fclose(in);
	return !idle;
}

/* Some kernels count a write when it begins, and others when it ends. */
bool replicas_stamp(const json_t *replicas, uint64_t *out)
{
	*out = 0;
	for (size_t i = 0; i < json_array_size(replicas); i++) {
		struct stat file;
		uint64_t first, second;
		if (stat(backup_text(json_array_get(replicas, i), "device"), &file) != 0 ||
		    !stamp_of_device(file.st_rdev, &first) || has_open_writes(file.st_rdev) ||
		    !stamp_of_device(file.st_rdev, &second) || first != second)
			return false;
		*out += first;
	}
	return true;
}

/*
 * device_lock.c: keeps attachments and detachments from deadlocking with sync(2).
 *
 * While sync(2) waits for a frozen write, it holds the lock that an open of the device takes.
 * Before Linux 6.9, DRBD needs that lock to take or release a disk. A command that waits for this
 * blocks every other drbdsetup, so no volume of the host could be changed until it is reset.
 */
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/hand/drbd/copies.h"

#define OPEN_PATIENCE (2 * SECOND)

static bool kernel_is_affected(void)
{
	struct utsname host;
	char *rest = NULL;
	if (uname(&host) != 0)
		return true;
	unsigned long major = strtoul(host.release, &rest, 10);
	return major < 6 || (major == 6 && *rest == '.' && strtoul(rest + 1, NULL, 10) < 9);
}

/* It cannot be killed while it waits, so it keeps only `probing` of the helper's files. */
[[noreturn]] static void open_device(const struct resource *resource, int probing)
{
	dup2(probing, STDIN_FILENO);
	closefrom(STDIN_FILENO + 1);
	open(resource->device, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	_exit(0);
}

/* The marker stays locked while an earlier attempt waits, so that processes do not pile up. */
static bool open_returns(const struct resource *resource)
{
	int probing = marker_open(resource, "probing");
	pid_t child = flock(probing, LOCK_EX | LOCK_NB) == 0 ? fork() : -1;
	if (child == 0)
		open_device(resource, probing);
	close(probing);
	instant until = monotonic_now() + OPEN_PATIENCE;
	for (; child > 0 && monotonic_now() < until; sleep_ms(2)) {
		if (waitpid(child, NULL, WNOHANG) != 0)
			return true;
	}
	return false;
}

static bool is_locked(const struct resource *resource)
{
	return module_version() == 8 && glance_is_suspended(resource) && kernel_is_affected() &&
	       !open_returns(resource);
}

static bool holds_disk(const struct resource *resource)
{
	char pattern[64];
	glob_t disks = {0};
	say(pattern, sizeof pattern, "/sys/block/drbd%s/slaves/*", resource->minor);
	bool holds = glob(pattern, GLOB_ERR, NULL, &disks) != GLOB_NOMATCH;
	globfree(&disks);
	return holds;
}

void require_unlocked_device(const struct resource *resource)
{
	if (!is_locked(resource))
		return;
	if (holds_disk(resource))
		refuse("a waiting 'sync' keeps DRBD from releasing the disk; if the volume stays "
		       "frozen, move the other machines away and reset this host: essaim vm list");
	refuse("a waiting 'sync' blocks the disk until its machine is stopped: essaim vm list");
}

void require_releasable_disk(const struct resource *resource)
{
	if (glance_has_lost_disk(resource) && holds_disk(resource))
		require_unlocked_device(resource);
}

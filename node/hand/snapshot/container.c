/*
 * container.c: pauses a container through essaim-lxc, and syncs its file system.
 */
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "node/hand/lxc/definition.h"
#include "node/hand/snapshot/snapshot.h"

static enum vm_state state_of(const char *uuid)
{
	enum vm_state state = container_state(uuid);
	if (state == VM_STOPPING)
		fail("it is shutting down: try again");
	return vm_state_alive(state) ? state : VM_OFF;
}

/* The mount is in another namespace, but this ioctl syncs the file system of a device. */
static void flush(const char *uuid)
{
	char path[PATH_MAX];
	say(path, sizeof path, CONTAINER_RUN_FOLDER "/%s.run", uuid);
	json_t *record = json_load_file(path, 0, NULL);
	int fd = open(backup_text(record, "device"), O_RDONLY | O_CLOEXEC);
	if (fd < 0 || ioctl(fd, BLKFLSBUF, 0) != 0 || fsync(fd) != 0)
		fail_errno("flush the container's device", backup_text(record, "device"));
	close(fd);
	json_decref(record);
}

/* `flush` does the work of a guest agent. */
static enum consistency freeze(const char *uuid)
{
	return DISKS_FROZEN;
}

static bool thaw(const char *uuid)
{
	return true;
}

const struct pause_driver container_pause_driver = {.state = state_of,
                                                    .freeze = freeze,
                                                    .pause = container_pause,
                                                    .flush = flush,
                                                    .resume = container_resume,
                                                    .thaw = thaw};

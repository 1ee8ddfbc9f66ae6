#include "node/hand/common/zvol_link.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "actions/storage/disk_list.h"
#include "proto/records/storage.h"
#include "proto/text/shell.h"

#define BLKZNAME _IOR(0x12, 125, char[ZVOL_NAME_SIZE])
#define POLLS_PER_SECOND 20
#define UDEV_S 5
#define PARTITION "-part"

static bool zvol_name_of(const char *device, char out[ZVOL_NAME_SIZE])
{
	int fd = open(device, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	bool named = fd >= 0 && ioctl(fd, BLKZNAME, out) == 0;
	if (fd >= 0)
		close(fd);
	return named;
}

/* OpenZFS 2.1 can give the link of a zvol to its partition 16. */
static bool is_whole_disk(const char *link)
{
	char path[64];
	struct stat device;
	if (stat(link, &device) != 0)
		return false;
	snprintf(path, sizeof path, "/sys/dev/block/%u:%u/partition", major(device.st_rdev),
	         minor(device.st_rdev));
	return access(path, F_OK) != 0;
}

static bool is_right(const char *link)
{
	char name[ZVOL_NAME_SIZE] = "";
	const char *wanted = link + strlen(ZVOL_PREFIX);
	if (!zvol_name_of(link, name) || strncmp(wanted, name, strlen(name)) != 0)
		return false;
	const char *rest = wanted + strlen(name);
	return rest[0] == '\0' ? is_whole_disk(link)
	                       : strncmp(rest, PARTITION, strlen(PARTITION)) == 0;
}

bool zvol_link_await(const char *link, int seconds)
{
	for (int polls = 0; !is_right(link); polls++) {
		if (polls >= seconds * POLLS_PER_SECOND)
			return false;
		usleep(1000000 / POLLS_PER_SECOND);
	}
	return true;
}

const char *zvol_link_remedy(const char *path, bool waits)
{
	static char command[SHELL_WORD_SIZE + 64];
	if (!source_is_zvol(path) || zvol_link_await(path, waits ? UDEV_S : 0) ||
	    access(path, F_OK) != 0)
		return NULL;
	if (is_whole_disk(path))
		return "udevadm trigger";
	snprintf(command, sizeof command, "zfs set volmode=dev %s",
	         SHELL_WORD(path + strlen(ZVOL_PREFIX)));
	return command;
}

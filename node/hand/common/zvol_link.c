#include "node/hand/common/zvol_link.h"

#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "proto/records/storage.h"

#define BLKZNAME _IOR(0x12, 125, char[ZVOL_NAME_SIZE])
#define POLLS_PER_SECOND 20
#define PARTITION "-part"

bool zvol_name_of(const char *device, char out[ZVOL_NAME_SIZE])
{
	int fd = open(device, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	bool named = fd >= 0 && ioctl(fd, BLKZNAME, out) == 0;
	if (fd >= 0)
		close(fd);
	return named;
}

static bool is_right(const char *link)
{
	char name[ZVOL_NAME_SIZE] = "";
	const char *wanted = link + strlen(ZVOL_PREFIX);
	if (!zvol_name_of(link, name) || strncmp(wanted, name, strlen(name)) != 0)
		return false;
	const char *rest = wanted + strlen(name);
	return rest[0] == '\0' || strncmp(rest, PARTITION, strlen(PARTITION)) == 0;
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

/* The test hand's watchdog: the file of ESSAIM_HAND_WATCHDOG, in which each petting is a dot, and its end a V. Without it
 * the host has none. See node/hand/watchdog_device.c. */
#include "node/hand/watchdog_device.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

int watchdog_open(const char *path, struct error *error)
{
	const char *file = getenv("ESSAIM_HAND_WATCHDOG");
	int fd = file != NULL ? open(file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600) : -1;
	return fd < 0 ? error_set(error, -1, "this host has no watchdog: modprobe softdog") : fd;
}

void watchdog_pet(int fd)
{
	if (write(fd, ".", 1) < 0)
		abort();
}

bool watchdog_stop(int fd)
{
	if (write(fd, "V", 1) < 0)
		abort();
	close(fd);
	return true;
}

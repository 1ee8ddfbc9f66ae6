#include "node/hand/watchdog_device.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define LONGEST ((int)(PERMIT_WATCHDOG / SECOND))

static int open_one(const char *path, struct error *error)
{
	int seconds = LONGEST, fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return error_set(error, -1, "this host has no watchdog: modprobe softdog, and softdog in /etc/modules-load.d");
	if (fd < 0 && errno == EBUSY)
		return error_set(error, -1, "'%s' is in use by another program, perhaps systemd (RuntimeWatchdogSec)", path);
	if (fd < 0)
		return error_set(error, -1, "cannot open '%s': %s", path, strerror(errno));
	/* Some take only certain times, and say which they took. */
	if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) == 0 && ioctl(fd, WDIOC_GETTIMEOUT, &seconds) == 0 && seconds > 0 &&
	    seconds <= LONGEST)
		return fd;
	watchdog_stop(fd);
	return error_set(error, -1, "'%s' cannot be set to %d s: it would reset this host too late", path, LONGEST);
}

int watchdog_open(const char *path, struct error *error)
{
	int fd = open_one(path != NULL ? path : "/dev/watchdog", error);
	return fd < 0 && path == NULL && access("/dev/watchdog1", F_OK) == 0 ? open_one("/dev/watchdog1", error) : fd;
}

void watchdog_pet(int fd)
{
	ioctl(fd, WDIOC_KEEPALIVE, 0);
}

bool watchdog_stop(int fd)
{
	int disable = WDIOS_DISABLECARD;
	if (ioctl(fd, WDIOC_SETOPTIONS, &disable) < 0 && errno == EBUSY)
		return false;
	/* Who closes it without this word is taken for dead. */
	if (write(fd, "V", 1) < 0)
		watchdog_pet(fd);
	close(fd);
	return true;
}

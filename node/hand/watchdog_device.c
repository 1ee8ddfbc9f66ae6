#include "node/hand/watchdog_device.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define LONGEST ((int)(PERMIT_WATCHDOG / SECOND))
#define RELAXED 600 /* s: what systemd gives the last phase of a reboot (RebootWatchdogSec) */

const char *watchdog_state_path(void)
{
	return WATCHDOG_STATE;
}

int watchdog_reopen(const char *device)
{
	return open(device, O_WRONLY | O_CLOEXEC);
}

/* Linux stops a watchdog without "magic close" whenever its device is closed, unless nowayout forbids that. */
static bool survives_close(int fd)
{
	struct watchdog_info info;
	int disable = WDIOS_DISABLECARD;
	return (ioctl(fd, WDIOC_GETSUPPORT, &info) == 0 && (info.options & WDIOF_MAGICCLOSE) != 0) ||
	       (ioctl(fd, WDIOC_SETOPTIONS, &disable) < 0 && errno == EBUSY);
}

static int open_one(const char *path, char out_device[WATCHDOG_PATH_SIZE], struct error *error)
{
	if (snprintf(out_device, WATCHDOG_PATH_SIZE, "%s", path) >= WATCHDOG_PATH_SIZE)
		return error_set(error, -1, "the path of the watchdog is longer than %d bytes", WATCHDOG_PATH_SIZE - 1);
	int seconds = LONGEST, fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return error_set(error, -1, "this host has no watchdog: modprobe softdog, and add softdog to /etc/modules-load.d");
	if (fd < 0 && errno == EBUSY)
		return error_set(error, -1, "'%s' is in use by another program, perhaps systemd (RuntimeWatchdogSec)", path);
	if (fd < 0)
		return error_set(error, -1, "cannot open '%s': %s", path, strerror(errno));
	if (!survives_close(fd)) {
		close(fd);
		return error_set(error, -1, "'%s' would stop when essaim-hand dies (no magic close): modprobe softdog", path);
	}
	/* Some take only certain times, and say which they took. */
	if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) == 0 && ioctl(fd, WDIOC_GETTIMEOUT, &seconds) == 0 && seconds > 0 &&
	    seconds <= LONGEST)
		return fd;
	watchdog_stop(fd);
	return error_set(error, -1, "'%s' cannot be set to %d s: it would reset this host too late", path, LONGEST);
}

int watchdog_open(const char *path, char out_device[WATCHDOG_PATH_SIZE], struct error *error)
{
	int fd = open_one(path != NULL ? path : "/dev/watchdog", out_device, error);
	return fd < 0 && path == NULL && access("/dev/watchdog1", F_OK) == 0 ? open_one("/dev/watchdog1", out_device, error) : fd;
}

duration watchdog_set_timeout(int fd, duration wanted)
{
	int seconds = (int)(wanted / SECOND), present = 0;
	if (ioctl(fd, WDIOC_GETTIMEOUT, &present) == 0 && present == seconds)
		return wanted;
	ioctl(fd, WDIOC_SETTIMEOUT, &seconds);
	return ioctl(fd, WDIOC_GETTIMEOUT, &present) == 0 && present > 0 ? present * SECOND : PERMIT_WATCHDOG;
}

void watchdog_pet(int fd)
{
	ioctl(fd, WDIOC_KEEPALIVE, 0);
}

/* Nothing depends on it now, and nobody pets it at the end of a shutdown: it gets the longest time that it takes. */
static void relax(int fd)
{
	for (int wanted = RELAXED; wanted > LONGEST; wanted /= 2) {
		int seconds = wanted;
		if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) == 0)
			return;
	}
}

bool watchdog_stop(int fd)
{
	int disable = WDIOS_DISABLECARD;
	if (ioctl(fd, WDIOC_SETOPTIONS, &disable) < 0 && errno == EBUSY) {
		relax(fd);
		return false;
	}
	/* Who closes it without this word is taken for dead. */
	if (write(fd, "V", 1) < 0)
		watchdog_pet(fd);
	close(fd);
	return true;
}

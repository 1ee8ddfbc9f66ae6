/*
 * rbd_device.c: maps images of Ceph with the kernel's driver. It uses sysfs, because `rbd map`
 * would talk to Ceph as root.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "node/hand/ceph/client.h"
#include "node/hand/lxc/lxc.h"

#define BUS "/sys/bus/rbd"
/* With noshare, a blocklisted mapping does not affect others. `rbd map` never passes `secret`. */
#define OUR_OPTIONS ",noshare,secret="
#define SECOND_PROTOCOL_PORT 3300
#define REQUEST_SIZE 1536
#define POLL_US 50000
#define PATIENCE_POLLS 100

#define APPEND(text, ...) say((text) + strlen(text), REQUEST_SIZE - strlen(text), __VA_ARGS__)

static bool read_attribute(const char *number, const char *name, char out[REQUEST_SIZE])
{
	char path[PATH_MAX];
	say(path, sizeof path, BUS "/devices/%s/%s", number, name);
	bool found = file_read(path, out, REQUEST_SIZE);
	out[found ? strcspn(out, "\n") : 0] = '\0';
	return found;
}

bool rbd_device_is(const char *device, const char *source)
{
	char text[REQUEST_SIZE];
	struct ceph_image image;
	const char *number = device + strcspn(device, "0123456789");
	return ceph_image_parse(source, &image) && read_attribute(number, "pool", text) &&
	       strcmp(text, image.pool) == 0 && read_attribute(number, "name", text) &&
	       strcmp(text, image.name) == 0;
}

static bool find_device(const char *source, char out[VM_PATH_MAX + 1])
{
	glob_t all;
	bool found = false;
	glob(BUS "/devices/*", 0, NULL, &all);
	for (size_t i = 0; !found && i < all.gl_pathc; i++) {
		say(out, VM_PATH_MAX + 1, "/dev/rbd%s", basename(all.gl_pathv[i]));
		found = rbd_device_is(out, source);
	}
	globfree(&all);
	return found;
}

/* A new mapping is not open yet, so this lock keeps another service from removing it. */
static int take_lock(void)
{
	int fd = open(RUN_FOLDER "/.rbd", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	flock(fd, LOCK_EX);
	return fd;
}

/* The kernel refuses to remove a device that is open. */
static void unmap_unused(void)
{
	char text[REQUEST_SIZE];
	glob_t all;
	glob(BUS "/devices/*", 0, NULL, &all);
	for (size_t i = 0; i < all.gl_pathc; i++) {
		const char *number = basename(all.gl_pathv[i]);
		if (read_attribute(number, "config_info", text) &&
		    strstr(text, OUR_OPTIONS) != NULL)
			file_write(BUS "/remove_single_major", number);
	}
	globfree(&all);
}

/* udev may have it open for a moment. */
void rbd_devices_release(const char *source)
{
	char device[VM_PATH_MAX + 1];
	for (int i = 0; access(BUS, F_OK) == 0 && i < PATIENCE_POLLS; i++, usleep(POLL_US)) {
		int lock = take_lock();
		unmap_unused();
		close(lock);
		if (!source_is_ceph(source) || !find_device(source, device))
			return;
	}
}

/* The kernel takes only addresses. */
static bool add_monitors(const struct ceph_access *access, char request[REQUEST_SIZE])
{
	char host[NI_MAXHOST];
	struct ceph_monitor monitor;
	bool second_protocol = false;
	for (const char *list = access->monitors; ceph_monitor_next(&list, &monitor);) {
		struct addrinfo *found = NULL;
		if (getaddrinfo(monitor.host, NULL, NULL, &found) != 0)
			continue;
		if (getnameinfo(found->ai_addr, found->ai_addrlen, host, sizeof host, NULL, 0,
		                NI_NUMERICHOST) == 0) {
			bool brackets = found->ai_family == AF_INET6;
			APPEND(request, "%s%s%s%s", request[0] != '\0' ? "," : "",
			       brackets ? "[" : "", host, brackets ? "]" : "");
			if (monitor.port != 0)
				APPEND(request, ":%u", monitor.port);
			second_protocol |= monitor.port == SECOND_PROTOCOL_PORT;
		}
		freeaddrinfo(found);
	}
	bool any = request[0] != '\0';
	APPEND(request, " %s", second_protocol ? "ms_mode=prefer-crc," : "");
	return any;
}

static int map(const char *source, char out_device[VM_PATH_MAX + 1])
{
	char request[REQUEST_SIZE] = "", said[256];
	struct ceph_image image;
	const struct ceph_access *ceph = ceph_await_access(source);
	if (ceph == NULL || !ceph_image_parse(source, &image))
		return virt_fail(VIRT_REFUSED, "this host has no key for %s\tessaim storage list",
		                 source);
	if (access(BUS, F_OK) != 0 && tool_run(WORDS("modprobe", "rbd"), said, sizeof said) != 0)
		return virt_fail(VIRT_REFUSED, "this host's kernel has no rbd driver: %s", said);
	if (!add_monitors(ceph, request))
		return virt_fail(VIRT_REFUSED,
		                 "no monitor of %s has an address\tessaim storage list", source);
	APPEND(request, "name=%s" OUR_OPTIONS "%s %s %s -", ceph->user, ceph->key, image.pool,
	       image.name);
	if (!file_write(BUS "/add_single_major", request) || !find_device(source, out_device))
		return virt_fail(VIRT_REFUSED, "the kernel cannot map %s: %s\tdmesg | grep rbd",
		                 source, strerror(errno));
	return VIRT_DONE;
}

int rbd_device_open(const char *source, char out_device[VM_PATH_MAX + 1], int *out_fd)
{
	rbd_devices_release(source);
	int lock = take_lock();
	int code =
	    find_device(source, out_device)
		? virt_fail(CAUSE_EXIT(CAUSE_IN_USE),
	                    "its volume %s is in use as %s\tessaim vm list", source, out_device)
		: map(source, out_device);
	if (code == VIRT_DONE && (*out_fd = open(out_device, O_RDWR | O_CLOEXEC)) < 0)
		code = fail_errno(VIRT_REFUSED, "open", out_device);
	close(lock);
	if (code != VIRT_DONE)
		out_device[0] = '\0';
	return code;
}

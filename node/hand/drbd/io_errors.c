/*
 * io_errors.c: what the kernel's log says about a resource's failed requests.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/drbd/bad_sector.h"
#include "node/hand/kernel_log.h"

struct io_errors io_errors_read(const struct resource *resource)
{
	static struct drbd_seen seen = {.resource_count = 1}; /* too large for the stack */
	char record[KERNEL_LOG_RECORD_MAX + 1];
	struct io_errors errors = {0};
	struct drbd_io_error error;
	int fd = open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return errors;
	seen.resources[0] =
	    (struct drbd_resource){.volume_count = 1, .volumes = {{.minor = resource->row.minor}}};
	memcpy(seen.resources[0].name, resource->row.name, sizeof resource->row.name);
	for (ssize_t size;
	     (size = read(fd, record, sizeof record - 1)) > 0 || (size < 0 && errno == EPIPE);) {
		record[size < 0 ? 0 : size] = '\0';
		drbd_kernel_line(&seen, record);
		if (!drbd_io_error_parse(record, &error) || error.minor != resource->row.minor)
			continue;
		memmove(errors.latest + 1, errors.latest, sizeof errors.latest - sizeof error);
		errors.latest[0] = error;
	}
	close(fd);
	errors.write_failed = seen.resources[0].trouble.write_failed;
	return errors;
}

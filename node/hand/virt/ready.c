/*
 * Has this host what a machine needs? Looked at just before it is started, and all that is missing is said at once.
 */
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/virt/virt.h"

/* A device that is mounted, or below another one, is refused to whoever wants it alone. */
static int look_at_disk(const struct vm_disk *disk)
{
	struct stat file;
	if (disk->source[0] == '\0')
		return VIRT_DONE;
	if (stat(disk->source, &file) < 0)
		return virt_fail(VIRT_REFUSED, "its disk %s cannot be used: %s\tessaim volume list", disk->source, strerror(errno));
	if (!S_ISBLK(file.st_mode) || disk->removable)
		return VIRT_DONE;
	int fd = open(disk->source, O_RDONLY | O_EXCL | O_CLOEXEC);
	if (fd < 0)
		return virt_fail(VIRT_REFUSED, "its disk %s cannot be used: %s%s", disk->source, strerror(errno),
		                 errno == EBUSY ? "\tlsblk" : "");
	close(fd);
	return VIRT_DONE;
}

static int look_at_bridge(const char *name)
{
	return if_nametoindex(name) != 0 ? VIRT_DONE : virt_fail(VIRT_REFUSED, "there is no bridge '%s'\tip link show type bridge", name);
}

/* What the kernel could give without killing somebody, in bytes; 0: it does not say. */
static uint64_t memory_left(void)
{
	char line[128];
	unsigned long long kib, all = 0;
	FILE *in = fopen("/proc/meminfo", "re");
	while (in != NULL && fgets(line, sizeof line, in) != NULL) {
		if (sscanf(line, "MemAvailable: %llu", &kib) == 1 || sscanf(line, "SwapFree: %llu", &kib) == 1)
			all += kib * 1024;
	}
	if (in != NULL)
		fclose(in);
	return all;
}

static int look_at_memory(uint64_t wanted)
{
	uint64_t left = memory_left();
	if (left == 0 || wanted <= left)
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED, "it takes %llu MiB of memory, and %llu are left\tfree -m", (unsigned long long)(wanted >> 20),
	                 (unsigned long long)(left >> 20));
}

int virt_ready(const struct vm_seen *vm)
{
	int code = look_at_memory(vm->memory);
	for (uint32_t i = 0; i < vm->disk_count; i++)
		code = look_at_disk(&vm->disks[i]) == VIRT_DONE ? code : VIRT_REFUSED;
	for (uint32_t i = 0; i < vm->bridge_count; i++)
		code = look_at_bridge(vm->bridges[i]) == VIRT_DONE ? code : VIRT_REFUSED;
	return code;
}

#include "node/hand/virt/host.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "actions/storage/ceph.h"
#include "actions/storage/disk_list.h"
#include "node/hand/common/image_file.h"
#include "node/hand/common/zvol_link.h"
#include "node/hand/virt/ceph_disk.h"
#include "node/net/host_links.h"
#include "proto/text/shell.h"

int64_t monotonic_ms(void)
{
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- input and output ---- */

/* Each line is one reason, so line breaks become blanks. */
int virt_fail(int code, const char *format, ...)
{
	char text[2048];
	va_list list;
	va_start(list, format);
	vsnprintf(text, sizeof text, format, list);
	va_end(list);
	for (char *at = text; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	fprintf(stderr, "%s\n", text);
	return code;
}

int virt_print(const struct vm_seen *vm)
{
	char line[DRIVER_LINE_MAX] = "{}";
	if (vm != NULL && driver_write(vm, line, sizeof line) == 0)
		return virt_fail(VIRT_FAILED, "the machine's description is too long");
	puts(line);
	return VIRT_DONE;
}

bool virt_read_input(char *out, size_t room, size_t *size)
{
	ssize_t got;
	*size = 0;
	while (*size < room && (got = read(STDIN_FILENO, out + *size, room - *size)) > 0) {
		const char *end = memchr(out + *size, '\0', (size_t)got);
		*size = end == NULL ? *size + (size_t)got : (size_t)(end - out);
		if (end != NULL)
			return true;
	}
	out[*size < room ? *size : room - 1] = '\0';
	return *size < room;
}

bool virt_find_helper(const char *name, char out[PATH_MAX])
{
	ssize_t size = readlink("/proc/self/exe", out, PATH_MAX - strlen(name) - 1);
	char *slash = size > 0 ? memrchr(out, '/', (size_t)size) : NULL;
	if (slash != NULL)
		memcpy(slash + 1, name, strlen(name) + 1);
	return slash != NULL && access(out, X_OK) == 0;
}

/* ---- checks ---- */

int virt_find_file(const char *what, const char *path, char out[PATH_MAX])
{
	struct stat found;
	if (path[0] != '/')
		return virt_fail(VIRT_USAGE, "%s, %s, is not an absolute path", what, path);
	bool missing = stat(path, &found) != 0 && errno == ENOENT;
	bool temporary = strncmp(path, "/tmp/", 5) == 0 || strncmp(path, "/var/tmp/", 9) == 0;
	snprintf(out, PATH_MAX, "%s%s", path, missing ? FILE_VOLUME_SUFFIX : "");
	if (stat(out, &found) != 0)
		return virt_fail(VIRT_REFUSED, "%s, %s, cannot be used on its host: %s%s", what,
		                 path, strerror(errno),
		                 temporary ? " (the service does not see /tmp and /var/tmp)"
		                 : missing ? " (if it is on another node, create the machine there "
		                             "with --node, or use essaim volume copy)"
		                           : "");
	if (!S_ISREG(found.st_mode) && !S_ISBLK(found.st_mode))
		return virt_fail(VIRT_REFUSED, "%s, %s, is not a file or a block device", what,
		                 path);
	return VIRT_DONE;
}

static bool is_exclusive(const struct vm_need *disk)
{
	return (disk->flags & (NEED_REMOVABLE | NEED_READONLY | NEED_SHAREABLE)) == 0;
}

int virt_disk_exists(const char *source)
{
	if (source_is_ceph(source))
		return ceph_disk_exists(source);
	return access(source, F_OK) == 0 || virt_volume_is_inactive(source)
	           ? VIRT_DONE
	           : virt_fail(CAUSE_EXIT(CAUSE_MISSING), "%s is missing", source);
}

int virt_disk_has_data(const char *source)
{
	const char *fault = image_file_fault(source);
	return fault == NULL ? virt_disk_exists(source)
	                     : virt_fail(VIRT_REFUSED, "%s cannot be read: %s", source, fault);
}

/* O_EXCL fails for a device that is mounted or lies below another one. */
int virt_has_file(const struct vm_need *disk, bool starting)
{
	struct stat file;
	if (source_is_ceph(disk->source)) {
		int code = ceph_disk_check(disk, starting);
		return code == VIRT_DONE && starting && is_exclusive(disk)
		           ? ceph_disk_await_unused(disk->source)
		           : code;
	}
	const char *remedy = zvol_link_remedy(disk->source, starting);
	if (remedy != NULL)
		return virt_fail(VIRT_REFUSED, ZVOL_WRONG_LINK "\t%s", disk->source, remedy);
	if (!starting && access(disk->source, F_OK) < 0 && virt_volume_is_inactive(disk->source))
		return VIRT_DONE;
	if (stat(disk->source, &file) < 0)
		return virt_fail(
		    errno == ENOENT ? CAUSE_EXIT(CAUSE_MISSING) : VIRT_REFUSED,
		    "its %s %s cannot be used: %s%s\tessaim volume list",
		    vm_need_kind_name(disk->kind), disk->source, strerror(errno),
		    source_is_zvol(disk->source) ? " (if the zvol exists: udevadm trigger)" : "");
	if (!S_ISBLK(file.st_mode) || !is_exclusive(disk))
		return VIRT_DONE;
	int fd = open(disk->source, O_RDONLY | O_EXCL | O_CLOEXEC);
	if (fd < 0 && errno == EMEDIUMTYPE &&
	    !starting) /* a DRBD Secondary, which a start promotes */
		return VIRT_DONE;
	if (fd < 0)
		return virt_fail(errno == EBUSY ? CAUSE_EXIT(CAUSE_IN_USE) : VIRT_REFUSED,
		                 "its disk %s cannot be used: %s%s", disk->source, strerror(errno),
		                 errno == EBUSY ? "\tlsblk" : "");
	close(fd);
	return VIRT_DONE;
}

int virt_has_link(const struct vm_need *link)
{
	struct step_why why;
	struct vlan vlan;
	if (link->kind == NEED_BRIDGE && vlan_of_bridge(link->source, &vlan))
		return host_can_build(&vlan, &why) ? VIRT_DONE
		                                   : virt_fail(VIRT_REFUSED, "%s", why.text);
	if (if_nametoindex(link->source) != 0)
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED, "there is no %s '%s'\tip link show%s",
	                 vm_need_kind_name(link->kind), link->source,
	                 link->kind == NEED_BRIDGE ? " type bridge" : "");
}

/* The bytes that the kernel can give without killing a process, or 0 if unknown. */
static uint64_t memory_left(void)
{
	char line[128];
	uint64_t all = 0;
	FILE *in = fopen("/proc/meminfo", "re");
	while (in != NULL && fgets(line, sizeof line, in) != NULL) {
		if (strncmp(line, "MemAvailable:", 13) == 0 || strncmp(line, "SwapFree:", 9) == 0)
			all += strtoull(strchr(line, ':') + 1, NULL, 10) * 1024;
	}
	if (in != NULL)
		fclose(in);
	return all;
}

int virt_has_memory(uint64_t wanted, uint64_t promised)
{
	uint64_t left = memory_left();
	if (left == 0 || wanted + promised <= left)
		return VIRT_DONE;
	if (promised > 0)
		return virt_fail(VIRT_REFUSED,
		                 "it needs %llu MiB of memory, the machines before it need %llu, "
		                 "and %llu are available\tfree -m",
		                 (unsigned long long)(wanted >> 20),
		                 (unsigned long long)(promised >> 20),
		                 (unsigned long long)(left >> 20));
	return virt_fail(VIRT_REFUSED,
	                 "it needs %llu MiB of memory, and %llu are available\tfree -m",
	                 (unsigned long long)(wanted >> 20), (unsigned long long)(left >> 20));
}

/*
 * Creating the file checks this again, but a dry run does not get that far. A '+' precedes a path
 * in a storage, where missing folders are created.
 */
int virt_check_new_file(const char *word)
{
	char copy[PATH_MAX];
	struct stat file;
	const char *path = word + (word[0] == '+');
	if (lstat(path, &file) == 0)
		return virt_fail(VIRT_REFUSED,
		                 "%s exists on the target already: rename it, use --storage, or "
		                 "declare the folder if both hosts share it\tessaim storage list",
		                 path);
	say(copy, sizeof copy, "%s", path);
	const char *folder = dirname(copy);
	if (path == word && stat(folder, &file) < 0 && errno == ENOENT)
		return virt_fail(VIRT_REFUSED,
		                 "the target lacks the folder %s\ton the target: mkdir -p %s",
		                 folder, SHELL_WORD(folder));
	return VIRT_DONE;
}

/* A missing folder is reported with its files. */
int virt_check_folders(json_t *folders)
{
	char texts[3][SIZE_SAID];
	struct statvfs system;
	const char *folder;
	json_t *bytes;
	json_object_foreach(folders, folder, bytes)
	{
		if (statvfs(folder, &system) < 0)
			continue;
		uint64_t needed = (uint64_t)json_integer_value(bytes),
			 left = (uint64_t)system.f_bavail * system.f_frsize,
			 headroom = disks_headroom((uint64_t)system.f_blocks * system.f_frsize);
		if (needed + headroom > left)
			return virt_fail(
			    VIRT_REFUSED,
			    "%s on the target has %s free, and %s are needed, besides %s "
			    "that must stay free: " DISKS_SPACE_ADVICE,
			    folder, size_say(left, false, texts[0]),
			    size_say(needed, true, texts[1]), size_say(headroom, true, texts[2]));
	}
	return VIRT_DONE;
}

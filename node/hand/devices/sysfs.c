/*
 * sysfs.c: what the kernel says about a device, and whether the host uses it.
 */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/hand/common/child.h"
#include "node/hand/devices/host_devices.h"
#include "proto/text/text.h"

#define PCI_BRIDGE_CLASSES "0x060[04]*" /* host bridges and PCI bridges */
#define USB_HUB_CLASS "09"

struct sysfs_text sysfs_read(const char *device, const char *attribute)
{
	char path[PATH_MAX], target[PATH_MAX] = "";
	struct sysfs_text value = {""};
	say(path, sizeof path, "%s/%s", device, attribute);
	if (readlink(path, target, sizeof target - 1) > 0) {
		say(value.text, sizeof value.text, "%s", basename(target));
		return value;
	}
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return value;
	if (fgets(value.text, sizeof value.text, in) != NULL)
		value.text[strcspn(value.text, "\n")] = '\0';
	fclose(in);
	return value;
}

struct sysfs_text sysfs_model(const char *device)
{
	bool pci = strcmp(sysfs_read(device, "subsystem").text, "pci") == 0;
	struct sysfs_text model = {""}, vendor = sysfs_read(device, pci ? "vendor" : "idVendor");
	if (vendor.text[0] != '\0')
		say(model.text, sizeof model.text, "%04lx:%04lx", strtoul(vendor.text, NULL, 16),
		    strtoul(sysfs_read(device, pci ? "device" : "idProduct").text, NULL, 16));
	return model;
}

bool sysfs_is_bridge(const char *device)
{
	return fnmatch(PCI_BRIDGE_CLASSES, sysfs_read(device, "class").text, 0) == 0 ||
	       strcmp(sysfs_read(device, "bDeviceClass").text, USB_HUB_CLASS) == 0;
}

/* Two cards of one model differ by their slots. Bus numbers change when a card is added. */
static uint64_t hash_slots(const char *device, uint64_t hash)
{
	for (const char *dot = strchr(device, '.'); dot != NULL; dot = strchr(dot + 1, '.'))
		hash = bytes_hash(
		    (struct bytes){(const uint8_t *)dot - strlen("00"), strlen("00.0")}, hash);
	return hash;
}

uint64_t sysfs_identity(const char *device)
{
	char path[PATH_MAX];
	uint64_t hash = text_hash(sysfs_read(device, "subsystem").text, 0);
	say(path, sizeof path, "%s", device);
	for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0') {
		struct sysfs_text model = sysfs_model(path), disk = sysfs_read(path, "wwid");
		if (model.text[0] == '\0' && disk.text[0] == '\0')
			continue;
		hash = text_hash(sysfs_read(path, "serial").text,
		                 text_hash(model.text, text_hash(disk.text, hash)));
		return strcmp(sysfs_read(path, "subsystem").text, "pci") == 0
		           ? hash_slots(path, hash)
		           : hash;
	}
	return hash;
}

/* ---- use by the host ---- */

/* A volume group without active volumes does not keep its disks busy. */
static void expose_group(struct examination *e, const char *disk)
{
	char said[256] = "", group[sizeof said];
	const char *const words[] = {"lvm", "pvs",     "--readonly", "--noheadings",
	                             "-o",  "vg_name", disk,         NULL};
	int output = memfd_create("group", MFD_CLOEXEC);
	child_wait(child_start(words, CHILD_FILES(-1, output, -1)));
	if (pread(output, said, sizeof said - 1, 0) > 0 && sscanf(said, "%255s", group) == 1)
		json_array_append_new(e->exposes, json_sprintf("/dev/%s", group));
	close(output);
}

/* With multipath, a controller has only the hidden disk nvme0c0n1, and the host uses nvme0n1. */
static void name_disk(const char *name, char out[PATH_MAX])
{
	if (fnmatch("nvme*c*n*", name, 0) == 0)
		say(out, PATH_MAX, "/dev/%.*s%s", (int)strcspn(name, "c"), name,
		    strrchr(name, 'n'));
	else
		say(out, PATH_MAX, "/dev/%s", name);
}

/* Mounts, swap, RAID, LVM, DRBD and ZFS claim a disk. QEMU locks it instead. */
static bool disk_is_unused(struct examination *e, const char *device)
{
	char disk[PATH_MAX];
	struct flock lock = {.l_type = F_WRLCK};
	name_disk(basename(device), disk);
	int fd = open(disk, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 && errno != EBUSY)
		return errno == ENOMEDIUM ||
		       EXAMINATION_FAILS(e, "the host may use the disk %s: %s\ton its host: lsblk",
		                         disk, strerror(errno));
	bool unused = fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
	if (fd >= 0)
		close(fd);
	if (!unused)
		return EXAMINATION_FAILS(e, "the host uses the disk %s\ton its host: lsblk %s",
		                         disk, disk);
	if (json_array_append_new(e->exposes, json_string(disk)) == 0)
		expose_group(e, disk);
	return true;
}

static bool interface_is_unused(struct examination *e, const char *device)
{
	struct sysfs_text flags = sysfs_read(device, "flags");
	return (flags.text[0] != '\0' && !(strtoul(flags.text, NULL, 16) & IFF_UP) &&
	        sysfs_read(device, "master").text[0] == '\0') ||
	       EXAMINATION_FAILS(e,
	                         "the host uses the network interface %s\ton its host: ip address",
	                         basename(device));
}

static bool check_class(struct examination *e, const char *pattern, const char *device,
                        bool (*is_unused)(struct examination *, const char *))
{
	char real[PATH_MAX];
	glob_t all = {0};
	int result = glob(pattern, GLOB_ERR, NULL, &all);
	bool unused = result == 0 || result == GLOB_NOMATCH ||
	              EXAMINATION_FAILS(e, "cannot list %s", pattern);
	for (size_t i = 0; unused && i < all.gl_pathc; i++) {
		if (realpath(all.gl_pathv[i], real) != NULL && path_is_within(real, device))
			unused = is_unused(e, real);
	}
	globfree(&all);
	return unused;
}

bool sysfs_is_unused(struct examination *e, const char *device)
{
	return check_class(e, "/sys/class/block/*", device, disk_is_unused) &&
	       check_class(e, "/sys/class/net/*", device, interface_is_unused);
}

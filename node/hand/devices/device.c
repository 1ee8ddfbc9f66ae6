/*
 * device.c: examines a PCI or USB device for a machine, or a device node for a container.
 */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "node/hand/devices/host_devices.h"

#define LIST "\tessaim help node devices"

/* These control the host itself. */
#define HOST_SUBSYSTEMS "@(dax|ipmi|mei|mtd|rtc|uio|vfio-dev|watchdog)"
/* Most devices without hardware do that too, as /dev/mem and /dev/mapper/control do. */
#define HARMLESS_VIRTUAL                                                                           \
	"/sys/devices/virtual/@(@(kfd|ppp|sound|video4linux|input)/*|mem/"                         \
	"@(full|null|random|urandom|zero)|"                                                        \
	"misc/@(fuse|kvm|tun|uinput|vhost-net|vhost-vsock|vsock))"
#define WITHOUT_SYSFS "/dev/nvidia*"

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

/* ---- PCI ---- */

/* The kernel gives a group to a guest only if the host drives none of its devices. */
static bool check_group_member(struct examination *e, const char *link)
{
	char device[PATH_MAX], text[128];
	const char *address = basename(link);
	bool other = strcmp(address, e->found.source) != 0;
	if (sysfs_is_bridge(link))
		return other || EXAMINATION_FAILS(e, "it is a bridge" LIST);
	if (realpath(link, device) == NULL)
		return EXAMINATION_FAILS(e, "its IOMMU group has just changed: try again");
	if (!sysfs_is_unused(e, device)) {
		struct step_why use = e->refusal;
		return other && EXAMINATION_FAILS(e, "its IOMMU group also holds %s, on which %s",
		                                  address, use.text);
	}
	if (!other || matches("?(vfio-pci|pci-stub)", sysfs_read(device, "driver").text))
		return true;
	say(text, sizeof text, "%s is in the same IOMMU group, so the machine needs both", address);
	say_more(e->remark.text, sizeof e->remark.text, text);
	return e->with == NULL || attachments_find(e->with, address) != NULL ||
	       EXAMINATION_FAILS(e, "%s\tessaim help vm attach", text);
}

bool examine_pci(struct examination *e)
{
	char path[PATH_MAX], device[PATH_MAX];
	glob_t group = {0};
	say(path, sizeof path, PCI_DEVICES "/%s", e->found.source);
	if (realpath(path, device) == NULL)
		return EXAMINATION_FAILS(e, "the host has no such PCI device" LIST);
	e->found.identity = sysfs_identity(device);
	say(path, sizeof path, "%s/iommu_group/devices/*", device);
	bool usable = glob(path, GLOB_ERR, NULL, &group) == 0 ||
	              EXAMINATION_FAILS(e, "the host's IOMMU is off: enable it in the firmware, "
	                                   "and on Intel boot with intel_iommu=on");
	for (size_t i = 0; usable && i < group.gl_pathc; i++)
		usable = check_group_member(e, group.gl_pathv[i]);
	globfree(&group);
	return usable;
}

/* ---- USB ---- */

bool examine_usb(struct examination *e)
{
	char device[PATH_MAX];
	glob_t all = {0};
	unsigned count = 0;
	glob(USB_DEVICES "/*", 0, NULL, &all);
	for (size_t i = 0; i < all.gl_pathc; i++)
		count += strcmp(sysfs_model(all.gl_pathv[i]).text, e->found.source) == 0 &&
		         realpath(all.gl_pathv[i], device) != NULL;
	globfree(&all);
	if (count == 0)
		return EXAMINATION_FAILS(e, "the host has no such USB device" LIST);
	if (count > 1)
		return EXAMINATION_FAILS(
		    e, "the host has %u such devices, and cannot tell which is meant" LIST, count);
	e->found.identity = sysfs_identity(device);
	return sysfs_is_bridge(device) ? EXAMINATION_FAILS(e, "it is a hub" LIST)
	                               : sysfs_is_unused(e, device);
}

/* ---- nodes ---- */

void device_nodes(const char *path, glob_t *out)
{
	char pattern[2 * PATH_MAX], *end = pattern;
	struct stat file;
	for (const char *at = path; *at != '\0'; *end++ = *at++) {
		if (strchr("*?[\\", *at) != NULL)
			*end++ = '\\';
	}
	say(end, sizeof "/*", "%s", stat(path, &file) == 0 && S_ISDIR(file.st_mode) ? "/*" : "");
	*out = (glob_t){0};
	glob(pattern, 0, NULL, out);
}

static bool examine_node(struct examination *e, const char *path, const struct stat *node)
{
	char link[PATH_MAX], device[PATH_MAX], parent[PATH_MAX];
	say(link, sizeof link, "/sys/dev/%s/%u:%u", S_ISBLK(node->st_mode) ? "block" : "char",
	    major(node->st_rdev), minor(node->st_rdev));
	if (realpath(link, device) == NULL)
		return matches(WITHOUT_SYSFS, path) ||
		       EXAMINATION_FAILS(e, "no driver of the host describes %s" LIST, path);
	e->found.identity += sysfs_identity(device);
	if (path_is_within(device, "/sys/devices/virtual")
	        ? !matches(HARMLESS_VIRTUAL, device)
	        : matches(HOST_SUBSYSTEMS, sysfs_read(device, "subsystem").text) ||
	              matches("*/watchdog", device))
		return EXAMINATION_FAILS(
		    e, "%s would give access to the host itself or to its volumes" LIST, path);
	/* A node such as /dev/sg0 reaches the disk beside it. */
	say(link, sizeof link, "%s/device", device);
	return sysfs_is_unused(
	    e, S_ISCHR(node->st_mode) && realpath(link, parent) != NULL ? parent : device);
}

bool examine_device(struct examination *e)
{
	glob_t nodes;
	struct stat node;
	bool usable = true, any = false;
	device_nodes(e->found.source, &nodes);
	for (size_t i = 0; usable && i < nodes.gl_pathc; i++) {
		if (stat(nodes.gl_pathv[i], &node) < 0 ||
		    !(S_ISCHR(node.st_mode) || S_ISBLK(node.st_mode)))
			continue;
		any = true;
		usable = examine_node(e, nodes.gl_pathv[i], &node);
	}
	globfree(&nodes);
	return any ? usable : EXAMINATION_FAILS(e, "the host has no such device" LIST);
}

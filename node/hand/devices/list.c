/*
 * list.c: the devices of this host, for `node devices`.
 */
#include <libudev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "node/hand/devices/host_devices.h"

/* The nodes that containers commonly get. Others can be attached too. */
#define USUAL_NODES                                                                                \
	"/dev/{accel/*,apex_*,dri/card*,dri/renderD*,dvb/*/*,kfd,kvm,nvidia*,serial/by-id/"        \
	"*,sr*,ttyACM*,ttyUSB*,video*}"

struct listing {
	struct udev_hwdb *names; /* NULL if udev is not installed */
	json_t *rows;
};

static const char *property(struct udev_list_entry *list, const char *name)
{
	const char *value = udev_list_entry_get_value(udev_list_entry_get_by_name(list, name));
	return value != NULL ? value : "";
}

/* A USB device names itself, with any bytes. */
static json_t *name_of(const struct listing *l, const char *device)
{
	char name[sizeof(struct sysfs_text)];
	struct udev_list_entry *known = l->names != NULL
	                                    ? udev_hwdb_get_properties_list_entry(
						  l->names, sysfs_read(device, "modalias").text, 0)
	                                    : NULL;
	if (known != NULL)
		say(name, sizeof name, "%s %s", property(known, "ID_VENDOR_FROM_DATABASE"),
		    property(known, "ID_MODEL_FROM_DATABASE"));
	else
		say(name, sizeof name, "%s %s", sysfs_read(device, "manufacturer").text,
		    sysfs_read(device, "product").text);
	for (char *at = name; *at != '\0'; at++) {
		if (*at < ' ' || *at > '~')
			*at = '?';
	}
	return json_string(name + strspn(name, " "));
}

static void add_row(const struct listing *l, const char *kind, const char *value,
                    const char *device)
{
	struct examination e = {0};
	if (attachment_parse(kind, value, &e.found) != NULL || sysfs_is_bridge(device))
		return;
	bool usable = examine_attachment(&e);
	json_array_append_new(
	    l->rows, json_pack("{s:s, s:s, s:s, s:o, s:s, s:s, s:b, s:s%}", "kind", kind, "value",
	                       value, "model", sysfs_model(device).text, "name", name_of(l, device),
	                       "driver", sysfs_read(device, "driver").text, "iommu_group",
	                       sysfs_read(device, "iommu_group").text, "usable", usable, "reason",
	                       e.refusal.text, strcspn(e.refusal.text, "\t")));
}

static void add_pci(const struct listing *l, const char *device)
{
	add_row(l, "pci", basename(device), device);
}

static void add_usb(const struct listing *l, const char *device)
{
	add_row(l, "usb", sysfs_model(device).text, device);
}

static void add_node(const struct listing *l, const char *path)
{
	char device[PATH_MAX];
	struct stat node;
	if (stat(path, &node) < 0)
		return;
	say(device, sizeof device, "/sys/dev/%s/%u:%u/device",
	    S_ISBLK(node.st_mode) ? "block" : "char", major(node.st_rdev), minor(node.st_rdev));
	add_row(l, "device", path, device);
}

static void add_all(const struct listing *l, const char *pattern,
                    void (*add)(const struct listing *, const char *))
{
	glob_t all = {0};
	glob(pattern, GLOB_BRACE, NULL, &all);
	for (size_t i = 0; i < all.gl_pathc; i++)
		add(l, all.gl_pathv[i]);
	globfree(&all);
}

int host_list_devices(void)
{
	struct listing l = {udev_hwdb_new(NULL), json_array()};
	add_all(&l, PCI_DEVICES "/*", add_pci);
	add_all(&l, USB_DEVICES "/*", add_usb);
	add_all(&l, USUAL_NODES, add_node);
	json_dumpf(l.rows, stdout, JSON_COMPACT);
	json_decref(l.rows);
	udev_hwdb_unref(l.names);
	return VIRT_DONE;
}

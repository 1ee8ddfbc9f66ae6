/*
 * host_devices.h: examines the folders and devices that guests get from this host
 * (actions/vm/attachments/attachment.h). Both drivers have these commands:
 *
 *     attachment KIND VALUE PATH...  prints attachment_json with "exposes", "mount_point" and
 *                                    "remark", or {"refused"}. The daemon appends its own paths
 *     resolve PATH                   prints it without links
 *     devices                        prints the list of `node devices`
 */
#ifndef ESSAIM_HOST_DEVICES_H
#define ESSAIM_HOST_DEVICES_H

#include <glob.h>

#include "actions/vm/attachments/attachment.h"
#include "node/hand/virt/host.h"

#define UNTIL_NEXT_START "this takes effect when the guest is shut down and started again"

/* ---- check.c, list.c. These return an enum virt_exit. ---- */

int host_examine_attachment(char **words);
int host_resolve(const char *path);
int host_list_devices(void);
/* Before a start: is each attachment of the definition there, unchanged, and free? */
int host_has_attachments(const char *xml, const char *guest);

/* ---- check.c, folder.c, device.c ---- */

struct examination {
	struct attachment found;        /* with its identity, and a folder without links */
	const struct attachments *with; /* at a start: all of the guest's; otherwise NULL */
	char **own_paths;               /* of the daemon; ends with NULL, or is NULL */
	json_t *exposes;                /* gets the paths that it gives access to; may be NULL */
	char mount_point[ATTACHMENT_PATH_MAX + 1]; /* of a folder's file system */
	struct step_why refusal, remark;
};

/* Sets the refusal, which may end with a tab and a command, and is false. */
#define EXAMINATION_FAILS(e, ...) (verdict_why(&(e)->refusal, STEP_FAILED, __VA_ARGS__), false)

bool examine_attachment(struct examination *e);
bool examine_folder(struct examination *e);
bool examine_device(struct examination *e);
bool examine_pci(struct examination *e);
bool examine_usb(struct examination *e);
/* The node at `path`, or the entries of that folder. The caller calls globfree. */
void device_nodes(const char *path, glob_t *out);

/* ---- sysfs.c ---- */

#define PCI_DEVICES "/sys/bus/pci/devices"
#define USB_DEVICES "/sys/bus/usb/devices"

struct sysfs_text {
	char text[256];
};

/* The first line of an attribute, or the name that a link points to. "" if there is none. */
struct sysfs_text sysfs_read(const char *device, const char *attribute);
/* VENDOR:PRODUCT of a PCI or USB device; "" for anything else. */
struct sysfs_text sysfs_model(const char *device);
bool sysfs_is_bridge(const char *device);
/* Of the nearest PCI or USB device or disk at or above `device`, which has no links. */
uint64_t sysfs_identity(const char *device);
/* False if the host uses a disk or network interface at or below `device`. */
bool sysfs_is_unused(struct examination *e, const char *device);

#endif

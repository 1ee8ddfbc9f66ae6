/*
 * drbd_devices.c: lists the devices that LVM must not open because of DRBD, and guests' zvols.
 */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "actions/drbd/drbd.h"
#include "actions/programs.h"
#include "node/hand/lvm/lvm_helper.h"

static dev_t device_number(const char *path)
{
	struct stat file;
	return stat(path, &file) == 0 && S_ISBLK(file.st_mode) ? file.st_rdev : 0;
}

static void hide(struct hidden_devices *hidden, const char *path)
{
	hidden->list =
	    allocated(reallocarray(hidden->list, hidden->count + 1, sizeof *hidden->list));
	hidden->list[hidden->count++] =
	    (struct hidden_device){allocated(strdup(path)), device_number(path)};
}

/* A write to the disk of a resource that is down would never reach its peer. */
static void hide_configured_disks(struct hidden_devices *hidden)
{
	const char *drbdadm = tool_path(PROGRAM_DRBD_STATUS);
	bool succeeded;
	if (drbdadm == NULL)
		return;
	char *text = tool_run((const char *[]){drbdadm, "sh-ll-dev", "all", NULL}, &succeeded);
	/* Without the module drbdadm assumes DRBD 9, whose syntax differs. */
	if (!succeeded && access("/proc/drbd", F_OK) != 0) {
		free(text);
		setenv("DRBD_DRIVER_VERSION_OVERRIDE", "8.4.11", 1);
		text = tool_run((const char *[]){drbdadm, "sh-ll-dev", "all", NULL}, &succeeded);
	}
	if (!succeeded && strstr(text, "no resources defined") == NULL &&
	    strstr(text, "no normal resources defined") == NULL)
		refuse("LVM is not run while the DRBD configuration cannot be read; check it with "
		       "'drbdadm dump': %s",
		       text);
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (line[0] == '/')
			hide(hidden, line);
	}
	free(text);
}

/* The kernel may use a disk that the configuration does not name. */
static void hide_attached_disks(struct hidden_devices *hidden, const char *drbdsetup)
{
	char path[512];
	char *text = tool_output((const char *[]){drbdsetup, "show", NULL});
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (sscanf(line, " disk \"%511[^\"]", path) == 1)
			hide(hidden, path);
	}
	free(text);
}

/* Such as the partition of a classic stack. */
static void hide_mappings_on(struct hidden_devices *hidden, unsigned minor)
{
	char path[64];
	glob_t found;
	snprintf(path, sizeof path, "/sys/block/drbd%u/holders/*", minor);
	if (glob(path, GLOB_NOSORT, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		snprintf(path, sizeof path, "/dev%s", strrchr(found.gl_pathv[i], '/'));
		hide(hidden, path);
	}
	globfree(&found);
}

/* The volume of a `drbd` storage. A volume group on it is the guest's, and may have any name. */
static bool is_guest_disk(const struct drbd_resource *resource)
{
	char name[DRBD_NAME_MAX + 1];
	snprintf(name, sizeof name, "essaim-%u", resource->volumes[0].minor);
	return strcmp(resource->name, name) == 0;
}

/* A Secondary cannot be opened, and reading a suspended device blocks for good. */
static void hide_unreadable_devices(struct hidden_devices *hidden, const char *drbdsetup)
{
	/* Holds one resource and one volume at a time, so the limits of the struct do not apply. */
	static struct drbd_seen seen;
	struct drbd_resource *resource = &seen.resources[0];
	char path[32];
	char *text = tool_output((const char *[]){drbdsetup, "events2", "--now", NULL});
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (strstr(line, "exists resource ") == line)
			seen.resource_count = 0;
		resource->volume_count = 0;
		drbd_events_line(&seen, line);
		if (resource->volume_count == 0 ||
		    (strcmp(resource->role, "Primary") == 0 && !resource->suspended &&
		     !is_guest_disk(resource)))
			continue;
		snprintf(path, sizeof path, "/dev/drbd%u", resource->volumes[0].minor);
		hide(hidden, path);
		hide_mappings_on(hidden, resource->volumes[0].minor);
	}
	free(text);
}

static bool kernel_has_drbd_devices(void)
{
	glob_t found;
	bool any = glob("/sys/block/drbd*", GLOB_NOSORT, NULL, &found) != GLOB_NOMATCH;
	globfree(&found);
	return any;
}

/* etc/59-essaim-zvol.rules makes these links. */
static void hide_zvols(struct hidden_devices *hidden)
{
	char path[64];
	glob_t links;
	glob("/dev/essaim-zvols/*", 0, NULL, &links);
	for (size_t i = 0; i < links.gl_pathc; i++) {
		snprintf(path, sizeof path, "/dev/%s", basename(links.gl_pathv[i]));
		hide(hidden, path);
	}
	globfree(&links);
}

void hidden_devices_find(bool configured, struct hidden_devices *out)
{
	*out = (struct hidden_devices){NULL, 0};
	hide_zvols(out);
	if (configured)
		hide_configured_disks(out);
	if (!kernel_has_drbd_devices())
		return;
	const char *drbdsetup = tool_path(PROGRAM_DRBD_SHOW);
	if (drbdsetup == NULL)
		refuse("DRBD runs here without its tools, so its disks cannot be hidden from LVM: "
		       "apt install drbd-utils");
	hide_attached_disks(out, drbdsetup);
	hide_unreadable_devices(out, drbdsetup);
}

void hidden_devices_free(struct hidden_devices *hidden)
{
	for (size_t i = 0; i < hidden->count; i++)
		free(hidden->list[i].path);
	free(hidden->list);
}

/* The disk of a partition; any other device is returned as it is. */
static dev_t whole_disk(dev_t device)
{
	char path[64], text[32], *colon;
	snprintf(path, sizeof path, "/sys/dev/block/%u:%u/partition", major(device), minor(device));
	if (access(path, F_OK) != 0)
		return device;
	snprintf(path, sizeof path, "/sys/dev/block/%u:%u/../dev", major(device), minor(device));
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return device;
	if (fgets(text, sizeof text, in) != NULL && (colon = strchr(text, ':')) != NULL)
		device = makedev((unsigned)strtoul(text, NULL, 10),
		                 (unsigned)strtoul(colon + 1, NULL, 10));
	fclose(in);
	return device;
}

bool hidden_devices_have(const struct hidden_devices *hidden, const char *path)
{
	dev_t number = device_number(path), disk = number == 0 ? 0 : whole_disk(number);
	for (size_t i = 0; i < hidden->count; i++) {
		const struct hidden_device *one = &hidden->list[i];
		if (strcmp(one->path, path) == 0 ||
		    (number != 0 && (one->number == number || one->number == disk)))
			return true;
	}
	return false;
}

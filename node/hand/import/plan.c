/*
 * plan.c: decides which disks are copied and which are left out. It opens none of them, so that
 * --inspect and the import share it.
 */
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

#include "actions/engine/verb.h"
#include "node/hand/import/import.h"
#include "proto/text/shell.h"

bool has_storages(const json_t *guest)
{
	return same_word(json_text(guest, "format"), "proxmox") ||
	       same_word(json_text(guest, "format"), "lxc");
}

static void note_storage(const json_t *guest, json_t *drive)
{
	const char *source = json_text(drive, "source"), *colon = strchr(source, ':');
	if (has_storages(guest) && json_member(drive, "source") != NULL && source[0] != '/')
		json_object_set_new(drive, "storage",
		                    colon != NULL ? json_stringn(source, (size_t)(colon - source))
		                                  : json_string("local"));
}

static void choose_target(const json_t *option, json_t *disk)
{
	const char *by_path = mapped(option, json_text(disk, "source")),
		   *to = mapped(option, json_text(disk, "device"));
	to = to != NULL        ? to
	     : by_path != NULL ? by_path
	                       : mapped(option, json_text(disk, "storage"));
	put_text(disk, "to", to != NULL ? to : mapped(option, NULL));
	if (by_path != NULL)
		put_flag(disk, "path_allowed", true);
}

static bool is_backup(const struct source *source)
{
	return (source->kind == SOURCE_VMA || source->kind == SOURCE_TAR) &&
	       !same_word(json_text(source->guest, "format"), "ovf");
}

static bool is_in_backup(const struct source *source, json_t *disk)
{
	char name[KEY_SIZE];
	if (is_container(source->guest))
		return json_truth(disk, "in_backups");
	say(name, sizeof name, "drive-%s%s", json_text(disk, "device"),
	    begins_with(json_text(disk, "device"), "tpm") ? "-backup" : "");
	if (source->kind == SOURCE_VMA && json_member(disk, "member") == NULL &&
	    json_member(source->members, name) != NULL)
		put_text(disk, "member", name);
	return json_text(disk, "member")[0] != '\0';
}

static bool is_mount_point(const json_t *disk)
{
	return json_member(disk, "mount_point") != NULL &&
	       !same_word(json_text(disk, "device"), "rootfs");
}

/* NULL: it is imported. */
static const char *reason_to_omit(const struct source *source, json_t *disk)
{
	if (is_backup(source) && !is_in_backup(source, disk))
		return "because the backup does not contain it";
	if (same_word(json_text(disk, "to"), "none"))
		return "as --storage asks";
	return is_mount_point(disk) && json_text(disk, "source")[0] == '/' &&
	               !json_truth(disk, "path_allowed")
	           ? "because it is a folder of the host. --storage PATH=STORAGE copies it"
	           : NULL;
}

static void leave_out(json_t *guest, json_t *disk, const char *reason)
{
	const char *device = json_text(disk, "device"), *from = json_text(disk, "source");
	bool asked = same_word(json_text(disk, "to"), "none");
	put_flag(disk, "left_out", true);
	guest_change(guest, "%s is left out, %s", device, reason);
	put_flag(guest_add_data(guest, "data_left_out", device, from), "asked", asked);
	if (is_mount_point(disk) && from[0] == '/' && !asked)
		host_mount_add(guest, device, from, json_text(disk, "mount_point"),
		               json_truth(disk, "read_only"));
}

bool lies_beside(const struct source *source, const char *path)
{
	char whole[PATH_MAX];
	struct stat status;
	const char *file = json_text(source->request, "file");
	say(whole, sizeof whole, "%.*s%s", (int)(base_name(file) - file), file, path);
	return stat(whole, &status) == 0 && status.st_size > 0;
}

/* On other storages than folders, a linked clone reads as a whole disk. */
static bool needs_its_template(const struct source *source, const char *volume)
{
	return source->kind == SOURCE_CONFIGURATION &&
	       fnmatch("*:[0-9]*/base-*/*", volume, 0) == 0 &&
	       !lies_beside(source, base_name(volume));
}

static void plan_disk(const struct source *source, json_t *disk)
{
	json_t *guest = source->guest;
	const char *device = json_text(disk, "device"), *from = json_text(disk, "source");
	note_storage(guest, disk);
	choose_target(json_member(source->request, "storage"), disk);
	if (json_is_false(json_member(disk, "in_backups")))
		guest_add_data(guest, "not_in_backups", device, from);
	const char *reason = reason_to_omit(source, disk);
	if (reason != NULL)
		leave_out(guest, disk, reason);
	else if (needs_its_template(source, from))
		guest_lose(guest, CANNOT_WORK,
		           "%s is a linked clone: make a full clone in Proxmox, or import a backup",
		           device);
	else if (is_mount_point(disk))
		guest_change(
		    guest,
		    "%s becomes a %sfolder of the root volume, because a container has one volume",
		    device, json_truth(disk, "read_only") ? "writable " : "");
	else if (same_word(json_text(guest, "format"), "proxmox") && from[0] == '/' &&
	         !is_backup(source) && !json_truth(disk, "path_allowed"))
		guest_lose(
		    guest, DEGRADED,
		    "%s is a disk of the host, which can only be copied: --storage %s=STORAGE",
		    device, SHELL_WORD(from));
}

/* The first disk in the boot order, or else the first one. */
static const json_t *boot_disk(const json_t *guest)
{
	const json_t *order = json_member(guest, "boot_order"),
		     *disks = json_member(guest, "disks");
	for (size_t i = 0; i < json_array_size(order); i++) {
		for (size_t k = 0; k < json_array_size(disks); k++) {
			if (json_equal(json_array_get(order, i),
			               json_member(json_array_get(disks, k), "device")))
				return json_array_get(disks, k);
		}
	}
	return json_array_get(disks, 0);
}

void plan_disks(const struct source *source)
{
	json_t *guest = source->guest, *disk = NULL;
	if (json_truth(source->request, "host_devices"))
		put_flag(guest, "attaches", true);
	for (size_t i = 0; (disk = json_array_get(json_member(guest, "disks"), i)) != NULL; i++)
		plan_disk(source, disk);
	for (size_t i = 0; (disk = json_array_get(json_member(guest, "firmware_state"), i)) != NULL;
	     i++)
		plan_disk(source, disk);
	for (size_t i = 0; (disk = json_array_get(json_member(guest, "cd_drives"), i)) != NULL; i++)
		note_storage(guest, disk);
	firmware_plan(guest);
	if (json_truth(boot_disk(guest), "left_out") && !is_mount_point(boot_disk(guest)))
		guest_lose(guest, CANNOT_WORK, "it boots from %s, which is left out",
		           json_text(boot_disk(guest), "device"));
}

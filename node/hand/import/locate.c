/*
 * locate.c: finds the data of each disk, within the bounds of import.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/ceph/client.h"
#include "node/hand/import/ceph_conf.h"
#include "node/hand/import/import.h"
#include "node/hand/volume/volume.h"
#include "proto/text/shell.h"

#define VOLUME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.+"

static bool is_file(const char *path)
{
	struct stat file;
	return stat(path, &file) == 0 && !S_ISDIR(file.st_mode);
}

/* ---- Proxmox's storages ---- */

/* A storage without `monhost` is on Proxmox's own Ceph, whose ceph.conf lies beside storage.cfg. */
static void note_own_ceph(json_t *storages, const char *storage_cfg)
{
	char path[PATH_MAX];
	say(path, sizeof path, "%.*sceph.conf", (int)(base_name(storage_cfg) - storage_cfg),
	    storage_cfg);
	struct stat file;
	FILE *in = stat(path, &file) == 0 && S_ISREG(file.st_mode) ? fopen(path, "re") : NULL;
	if (in == NULL)
		return;
	char *monitors = ceph_conf_monitors(in);
	put_text(storages, "monhost", monitors);
	free(monitors);
	fclose(in);
}

/* A guest's file is /etc/pve/qemu-server/N.conf, or the same below /etc/pve/nodes/NAME. */
static json_t *read_storage_cfg(const struct locator *l)
{
	static const char *const places[] = {"", "../", "../../../"};
	char path[PATH_MAX];
	say(path, sizeof path, "%s", json_text(l->source->request, "storage_cfg"));
	bool given = path[0] != '\0';
	for (size_t i = 0; !given && i < COUNT_OF(places) && !is_file(path); i++)
		say(path, sizeof path, "%s%sstorage.cfg", l->folder, places[i]);
	if (!given && !is_file(path))
		say(path, sizeof path, "/etc/pve/storage.cfg");
	if (!given && !is_file(path))
		return NULL;
	struct source storages;
	json_t *request = json_pack("{s:s}", "file", path);
	source_read(request, &storages);
	if (json_member(storages.guest, "storages") == NULL)
		fail("'%s' is not a storage.cfg of Proxmox", path);
	note_own_ceph(storages.guest, path);
	json_decref(request);
	json_decref(storages.members);
	return storages.guest;
}

bool is_plain_name(const char *name)
{
	return name[0] != '\0' && name[0] != '.' && name[strspn(name, VOLUME_LETTERS)] == '\0';
}

/* "104/vm-104-disk-0.qcow2" lies in images/, and "iso/a.iso" in template/. */
static bool path_in_folder(const struct locator *l, const char *folder, const char *volume, bool cd,
                           char out[PATH_MAX])
{
	const char *name = base_name(volume);
	size_t digits = strspn(volume, "0123456789");
	if (cd)
		say(out, PATH_MAX, "%s/template/iso/%s", folder, name);
	else if (name == volume)
		say(out, PATH_MAX, "%s/images/%d/%s", folder, (int)json_number(l->guest, "id"),
		    name);
	else
		say(out, PATH_MAX, "%s/images/%s", folder, volume);
	return cd || name == volume || (digits > 0 && name == volume + digits + 1);
}

/* On btrfs, the volume NAME.raw is the file disk.raw in the subvolume NAME. */
static void enter_subvolume(char path[PATH_MAX])
{
	struct stat folder;
	size_t size = strlen(path) - strlen(".raw");
	path[size] = '\0';
	if (lstat(path, &folder) == 0 && S_ISLNK(folder.st_mode))
		fail("'%s' is a link, which could lead anywhere: put the folder itself there",
		     path);
	say(path + size, PATH_MAX - size, "/disk.raw");
}

/*
 * Without a storage for that pool, the image must be mapped. So must a container's. Pools and
 * images of different Ceph clusters often have the same names, so the monitors must match too.
 */
static bool find_on_ceph(const struct locator *l, const json_t *drive, const json_t *place,
                         const char *name, char out[PATH_MAX])
{
	char mapped[PATH_MAX];
	const char *pool = json_member(place, "pool") != NULL ? json_text(place, "pool") : "rbd";
	const char *monitors =
	    json_text(json_member(place, "monhost") != NULL ? place : l->storages, "monhost");
	say(out, PATH_MAX, CEPH_PREFIX "%s/%s", pool, name);
	say(mapped, sizeof mapped, "/dev/rbd/%s/%s", pool, name);
	const struct ceph_access *access = ceph_access_of(out);
	if (is_container(l->guest) || json_member(place, "namespace") != NULL || access == NULL)
		return false;
	if (ceph_monitors_overlap(access->monitors, monitors))
		return true;
	if (!is_file(mapped))
		fail("%s may be on another Ceph cluster than the declared pool '%s', because %s. "
		     "If it "
		     "is the same, give the storage '%s' the line 'monhost %s' in a copy of "
		     "storage.cfg, and name that with --storage-cfg. Otherwise map the image with "
		     "rbd, "
		     "or import a backup",
		     json_text(drive, "device"), pool,
		     monitors[0] != '\0'
		         ? "they have no monitor in common"
		         : "neither storage.cfg nor a ceph.conf beside it names its monitors",
		     json_text(drive, "storage"), access->monitors);
	return false;
}

bool path_of_volume(const struct locator *l, json_t *drive, const char *volume, bool cd,
                    char out[PATH_MAX])
{
	char folder[PATH_MAX];
	const char *storage = json_text(drive, "storage"), *name = base_name(volume);
	const char *type = json_text(json_member(l->storages, "storages"), storage);
	const json_t *place = json_member(json_member(l->storages, "storage_places"), storage);
	if (json_member(place, "vgname") != NULL) {
		say(out, PATH_MAX, "/dev/%s/%s", json_text(place, "vgname"), name);
		put_flag(drive, "logical", true);
	} else if (same_word(type, "zfspool") && begins_with(name, "subvol-")) {
		say(folder, sizeof folder, "/%s", json_text(place, "pool"));
		say(out, PATH_MAX, "%s/%s",
		    json_text(place, "mountpoint")[0] == '/' ? json_text(place, "mountpoint")
		                                             : folder,
		    name);
	} else if (same_word(type, "rbd") && !cd && find_on_ceph(l, drive, place, name, out)) {
		return true;
	} else if (same_word(type, "zfspool") || same_word(type, "rbd")) {
		say(out, PATH_MAX, "/dev/%s/%s/%s", same_word(type, "rbd") ? "rbd" : "zvol",
		    json_member(place, "pool") != NULL ? json_text(place, "pool") : "rbd", name);
	} else if (json_text(place, "path")[0] == '/' || same_word(storage, "local") ||
	           same_word(type, "nfs") || same_word(type, "cifs")) {
		say(folder, sizeof folder, "/mnt/pve/%s", storage);
		const char *root = json_member(place, "path") != NULL ? json_text(place, "path")
		                   : same_word(storage, "local")      ? "/var/lib/vz"
		                                                      : folder;
		if (!path_in_folder(l, root, volume, cd, out))
			fail("%s is a linked clone, or leaves its storage: '%s'. Make a full clone "
			     "in Proxmox, or import a backup",
			     json_text(drive, "device"), volume);
		if (same_word(type, "btrfs") && !cd && ends_with(out, ".raw"))
			enter_subvolume(out);
		return true;
	} else {
		return false;
	}
	return strstr(out, "..") == NULL;
}

/* ---- files ---- */

static void require_no_link(const json_t *drive, const char *path)
{
	struct stat file;
	if (lstat(path, &file) == 0 && !S_ISREG(file.st_mode))
		fail("%s: '%s' is a link or a device, which could lead anywhere: put the file "
		     "itself there",
		     json_text(drive, "device"), path);
}

/* A file beside the configuration comes first, so that both can be copied from another host. */
static bool find_file(const struct locator *l, json_t *drive, bool cd, char out[PATH_MAX])
{
	const char *source = json_text(drive, "source");
	bool proxmox = same_word(json_text(l->guest, "format"), "proxmox");
	const char *volume =
	    proxmox && strchr(source, ':') != NULL ? strchr(source, ':') + 1 : source;
	say(out, PATH_MAX, "%s%s", l->folder,
	    base_name(json_member(drive, "member") != NULL ? json_text(drive, "member") : volume));
	if (!is_file(out))
		say(out, PATH_MAX, "%s%s", l->folder, base_name(volume));
	if (is_file(out) || !proxmox) {
		require_no_link(drive, out);
		return is_file(out);
	}
	if (!cd && !is_plain_name(base_name(volume)))
		fail("%s: '%s' is not the name of a volume", json_text(drive, "device"), source);
	bool known = path_of_volume(l, drive, volume, cd, out);
	if (!known && !cd)
		fail("%s is on the storage '%s', which %s: name the file with --storage-cfg, put "
		     "the disk beside the configuration as '%s', or import a backup",
		     json_text(drive, "device"), json_text(drive, "storage"),
		     l->storages == NULL ? "needs Proxmox's storage.cfg"
		                         : "storage.cfg does not give a path",
		     base_name(volume));
	if (known && source_is_ceph(out))
		return true;
	if (known && !begins_with(out, "/dev/"))
		require_no_link(drive, out);
	return known && is_file(out);
}

static void locate_file(const struct locator *l, json_t *disk, bool allowed)
{
	char path[PATH_MAX];
	const char *source = json_text(disk, "source"), *device = json_text(disk, "device");
	bool proxmox = same_word(json_text(l->guest, "format"), "proxmox");
	if (l->source->kind == SOURCE_IMAGE || (source[0] == '/' && allowed))
		say(path, sizeof path, "%s", l->source->kind == SOURCE_IMAGE ? l->file : source);
	else if (proxmox && source[0] == '/')
		fail("%s is '%s', which is outside of the storages. Copy it with --storage "
		     "%s=STORAGE, or leave it out with --storage %s=none",
		     device, source, SHELL_WORD(source), device);
	else if (!find_file(l, disk, false, path))
		fail("%s: '%s' does not exist%s. To leave the disk out: --storage %s=none", device,
		     path, json_truth(disk, "logical") ? ", or needs lvchange -ay -K" : "", device);
	else if (!proxmox && base_name(source) != source)
		guest_change(l->guest,
		             "%s is read from the folder of the configuration, not from the one "
		             "that it names",
		             device);
	require_right_link(path);
	put_text(disk, "path", path);
	json_object_del(disk, "member");
	if (proxmox && json_member(disk, "format") == NULL)
		put_text(disk, "format", format_by_name(path));
	image_examine(disk);
}

/* ---- archives ---- */

static void locate_in_ova(const struct locator *l, json_t *disk)
{
	const char *name =
	    json_text(disk, "source") + (begins_with(json_text(disk, "source"), "./") ? 2 : 0);
	const json_t *member = json_member(l->source->members, name);
	put_text(disk, "member", name);
	if (member == NULL && json_object_size(l->source->members) > 0)
		fail("the archive is truncated or incomplete: it has no file '%s'", name);
	if (member == NULL)
		return; /* The stream is unpacked, and its capacity is known. */
	put_text(disk, "path", l->file);
	json_object_set(disk, "offset", json_member(member, "offset"));
	json_object_set(disk, "length", json_member(member, "size_bytes"));
	image_examine(disk);
}

static void locate_in_backup(const struct locator *l, json_t *disk)
{
	size_t size;
	struct image_header header;
	if (l->source->kind == SOURCE_VMA) {
		json_t *member = json_member(l->source->members, json_text(disk, "member"));
		if (member == NULL)
			fail("the archive is damaged: it lacks the disk %s",
			     json_text(disk, "device"));
		json_object_update(disk, member);
	} else {
		json_object_set(disk, "size_bytes", json_member(disk, "member_bytes"));
	}
	const char *member = json_text(disk, "member");
	put_text(disk, "format", l->source->kind == SOURCE_VMA ? "raw" : format_by_name(member));
	if (same_word(json_text(disk, "format"), "raw"))
		return;
	char *start = source_member_start(l->source, member, &size);
	const char *wrong = image_header_read((struct bytes){(uint8_t *)start, size}, &header);
	free(start);
	if (wrong != NULL || header.size_bytes == 0)
		fail("'%s' in the archive cannot be used: %s", member,
		     wrong != NULL ? wrong : "it is not in the format of its name");
	put_number(disk, "size_bytes", header.size_bytes);
}

/* ---- all drives ---- */

/* False: it is left out. */
static bool locate_disk(const struct locator *l, json_t *disk)
{
	const char *device = json_text(disk, "device");
	if (is_container(l->guest))
		container_locate(l, disk);
	if (is_container(l->guest) || json_truth(disk, "left_out"))
		return !json_truth(disk, "left_out");
	if (json_truth(disk, "in_parts"))
		fail(
		    "%s is split or depends on another disk: export the machine again with ovftool",
		    device);
	bool ovf = same_word(json_text(l->guest, "format"), "ovf");
	if (ovf && json_member(disk, "source") == NULL)
		put_text(disk, "format", "empty");
	else if (l->source->kind == SOURCE_CONFIGURATION || l->source->kind == SOURCE_IMAGE)
		locate_file(l, disk, json_truth(disk, "path_allowed"));
	else if (ovf)
		locate_in_ova(l, disk);
	else
		locate_in_backup(l, disk);
	uint64_t size = (uint64_t)json_number(disk, "size_bytes");
	if (size == 0 || size > IMPORT_DISK_MAX)
		fail("%s is empty, has no size, or is larger than the limit of 64 TiB", device);
	if (source_is_ceph(json_text(disk, "path")) && size % 512 != 0)
		fail("%s does not consist of whole sectors: rbd resize --size %lluM %s", device,
		     (unsigned long long)(size >> 20) + 1, CEPH_SPEC(json_text(disk, "path")));
	return true;
}

static void locate_cd(const struct locator *l, json_t *drive)
{
	char path[PATH_MAX];
	if (json_member(drive, "source") == NULL)
		return;
	if (l->source->kind == SOURCE_CONFIGURATION &&
	    ends_with(json_text(drive, "source"), ".iso") && find_file(l, drive, true, path)) {
		put_text(drive, "path", path);
		return;
	}
	guest_change(l->guest, "%s is empty, because %s was not found: essaim vm set --iso",
	             json_text(drive, "device"), base_name(json_text(drive, "source")));
	json_object_del(drive, "source");
	json_object_del(drive, "size_bytes");
}

static void locate_list(const struct locator *l, json_t *disks, json_t *seen)
{
	for (size_t i = 0; i < json_array_size(disks);) {
		json_t *disk = json_array_get(disks, i);
		if (!locate_disk(l, disk)) {
			json_array_remove(disks, i);
			continue;
		}
		const char *data =
		    json_text(disk, json_member(disk, "member") != NULL ? "member" : "path");
		if (data[0] != '\0' && json_member(seen, data) != NULL)
			fail("%s and %s would both be read from '%s': give them different names",
			     json_text(seen, data), json_text(disk, "device"), data);
		put_text(seen, data, json_text(disk, "device"));
		i++;
	}
}

void locate_disks(struct source *source)
{
	struct locator l = {
	    .source = source, .guest = source->guest, .file = json_text(source->request, "file")};
	json_t *cds = json_member(l.guest, "cd_drives"), *seen = json_object();
	bool archive = source->kind == SOURCE_VMA || source->kind == SOURCE_TAR;
	if (l.file[0] != '/')
		fail("'%s' is not an absolute path", l.file);
	if (!archive && json_truth(source->request, "piped"))
		fail("only an archive can be imported from a pipe");
	say(l.folder, sizeof l.folder, "%.*s", (int)(strrchr(l.file, '/') + 1 - l.file), l.file);
	if (!archive && has_storages(l.guest))
		l.storages = read_storage_cfg(&l);
	locate_list(&l, json_member(l.guest, "disks"), seen);
	locate_list(&l, json_member(l.guest, "firmware_state"), seen);
	for (size_t i = 0; i < json_array_size(cds); i++)
		locate_cd(&l, json_array_get(cds, i));
	json_decref(l.storages);
	json_decref(seen);
}

/* The KVM of Proxmox 1.x takes no locks, so a logical volume is checked through LVM as well. */
void require_idle(const json_t *disk, bool readers)
{
	const char *path = json_text(disk, "path");
	if (path[0] == '\0' || json_truth(disk, "folder"))
		return;
	if (json_truth(disk, "logical") && logical_look(path, "").open)
		fail_with(CAUSE_EXIT(CAUSE_IN_USE), "'%s' is in use: shut its guest down first",
		          path);
	(readers ? require_no_user : require_no_writer)(path);
}

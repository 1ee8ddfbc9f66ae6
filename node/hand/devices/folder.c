/*
 * folder.c: examines a folder of the host for a container.
 */
#include <errno.h>
#include <fcntl.h>
#include <libmount/libmount.h>
#include <stdlib.h>
#include <string.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/devices/host_devices.h"
#include "node/hand/virt/inspect.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

/* A folder may neither contain these nor lie in them. */
static const char *const reserved[] = {"/dev",
                                       "/proc",
                                       "/sys",
                                       "/etc/essaim",
                                       "/etc/libvirt",
                                       "/var/lib/essaim",
                                       "/var/lib/essaim-backup",
                                       "/var/lib/essaim-web",
                                       CONTAINER_FOLDER,
                                       VM_QEMU_FOLDER,
                                       VM_TPM_FOLDER,
                                       "/run/essaim",
                                       "/run/essaim-drbd",
                                       "/run/essaim-hand",
                                       "/run/essaim-lxc",
                                       "/run/essaim-restic",
                                       "/run/essaim-state",
                                       "/run/libvirt",
                                       NULL};

static bool avoids(struct examination *e, const char *path, const char *const *places)
{
	char real[PATH_MAX];
	for (; places != NULL && *places != NULL; places++) {
		const char *place = realpath(*places, real) != NULL ? real : *places;
		if (path_is_within(place, path) || path_is_within(path, place))
			return EXAMINATION_FAILS(
			    e, "it would give access to %s, which belongs to the host or to essaim",
			    *places);
	}
	return true;
}

static bool expose(struct examination *e, const char *path)
{
	json_array_append_new(e->exposes, json_string(path));
	return avoids(e, path, reserved) && avoids(e, path, (const char *const *)e->own_paths);
}

/* Replaces the beginning `from` of the path by `to`. */
static void rebase(const char *path, const char *from, const char *to, char out[PATH_MAX])
{
	const char *rest = path + strlen(from);
	rest += rest[0] == '/';
	say(out, PATH_MAX, "%s%s%s", to, rest[0] != '\0' && strcmp(to, "/") != 0 ? "/" : "", rest);
}

static struct libmnt_fs *find_mount(struct libmnt_table *mounts, struct libmnt_iter *iterator,
                                    const char *path)
{
	struct statx folder;
	struct libmnt_fs *mount = NULL;
	if (statx(AT_FDCWD, path, 0, STATX_MNT_ID, &folder) < 0)
		return NULL;
	while (mnt_table_next_fs(mounts, iterator, &mount) == 0 &&
	       (uint64_t)mnt_fs_get_id(mount) != folder.stx_mnt_id)
		continue;
	mnt_reset_iter(iterator, MNT_ITER_FORWARD);
	return mount;
}

/* Bind mounts show the same files under other paths. */
static bool expose_all_paths(struct examination *e, struct libmnt_table *mounts,
                             struct libmnt_iter *iterator)
{
	char inner[PATH_MAX], path[PATH_MAX];
	const char *source = e->found.source;
	struct libmnt_fs *own = find_mount(mounts, iterator, source), *other = NULL;
	if (own == NULL || !path_is_within(source, mnt_fs_get_target(own)))
		return EXAMINATION_FAILS(e,
		                         "its file system cannot be found\ton its host: findmnt");
	say(e->mount_point, sizeof e->mount_point, "%s", mnt_fs_get_target(own));
	rebase(source, mnt_fs_get_target(own), mnt_fs_get_root(own), inner);
	/* An empty mount point has another path in its file system than what is mounted on it. */
	e->found.identity = text_hash(inner, 0);
	bool usable = expose(e, source);
	while (usable && mnt_table_next_fs(mounts, iterator, &other) == 0) {
		const char *root = mnt_fs_get_root(other), *target = mnt_fs_get_target(other);
		if (strcmp(target, source) != 0 && path_is_within(target, source))
			verdict_why(
			    &e->remark, STEP_OK,
			    "the guest does not see the file systems that are mounted below %s",
			    source);
		if (other == own || mnt_fs_get_devno(other) != mnt_fs_get_devno(own))
			continue;
		if (path_is_within(inner, root)) {
			rebase(inner, root, target, path);
			usable = expose(e, path);
		} else if (path_is_within(root, inner)) {
			usable = expose(e, target);
		}
	}
	return usable;
}

static void remark_on_owner(struct examination *e, const struct stat *folder)
{
	char text[2 * ATTACHMENT_VALUE_SIZE];
	mode_t wanted = e->found.readonly ? S_IROTH : S_IWOTH;
	if (folder->st_uid - FOLDER_FIRST_ID <= UINT16_MAX || (folder->st_mode & wanted))
		return;
	say(text, sizeof text,
	    "the guest's root is the host's user %u, and may not be able to %s %s", FOLDER_FIRST_ID,
	    e->found.readonly ? "read" : "write to", e->found.source);
	say_more(e->remark.text, sizeof e->remark.text, text);
}

bool examine_folder(struct examination *e)
{
	char inside[PATH_MAX];
	struct inspection folder;
	char *source = e->found.source;
	say(inside, sizeof inside, "%s/.", source); /* This makes an automounter mount it. */
	if (!inspect_path(inside, false, &folder))
		return EXAMINATION_FAILS(e,
		                         "its file system does not answer\ton its host: findmnt");
	if (folder.error != 0)
		return EXAMINATION_FAILS(e, "%s\ton its host: ls -ld %s", strerror(folder.error),
		                         SHELL_WORD(source));
	if (e->with != NULL && strcmp(folder.path, source) != 0)
		return EXAMINATION_FAILS(e, "a link now leads from it to %s\ton its host: namei %s",
		                         folder.path, SHELL_WORD(source));
	if (strlen(folder.path) > ATTACHMENT_PATH_MAX)
		return EXAMINATION_FAILS(e, "without links, its path has more than %d bytes",
		                         ATTACHMENT_PATH_MAX);
	say(source, sizeof e->found.source, "%s", folder.path);
	struct libmnt_table *mounts = mnt_new_table_from_file("/proc/self/mountinfo");
	struct libmnt_iter *iterator = mnt_new_iter(MNT_ITER_FORWARD);
	bool usable = iterator != NULL ? expose_all_paths(e, mounts, iterator)
	                               : EXAMINATION_FAILS(e, "out of memory");
	mnt_free_iter(iterator);
	mnt_unref_table(mounts);
	remark_on_owner(e, &folder.status);
	return usable;
}

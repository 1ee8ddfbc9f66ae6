#include "node/hand/lxc/host_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "node/hand/devices/host_devices.h"
#include "node/hand/lxc/words.h"
#include "proto/text/text.h"

#define STARTED_DEFINITION "/definition.xml"
#define MISC_MAJOR 10
#define TUN_MINOR 200
#define FUSE_MINOR 229

struct staging {
	const char *uuid;
	uint32_t first_id, count;
	FILE *config;
	char place[PATH_MAX]; /* of the last entry */
};

bool host_mounts_have_folder(const struct container_definition *definition)
{
	for (uint32_t i = 0; i < definition->attachments.count; i++) {
		if (definition->attachments.list[i].kind == ATTACH_MOUNT)
			return true;
	}
	return false;
}

/* ---- mount points ---- */

static const struct attachment *enclosing_folder(const struct attachments *all,
                                                 const struct attachment *inner)
{
	const struct attachment *found = NULL;
	for (const struct attachment *a = all->list; a < all->list + all->count; a++) {
		if (a != inner && path_is_within(inner->target, a->target) &&
		    (found == NULL || path_is_within(a->target, found->target)))
			found = a;
	}
	return found;
}

/* Returns 0 or an errno. Like LXC, it follows no link. */
static int look_for_folder(const char *root, const char *path)
{
	struct open_how how = {.flags = O_PATH | O_DIRECTORY | O_CLOEXEC,
	                       .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS};
	int base = open(root, O_PATH | O_CLOEXEC);
	if (base < 0)
		return errno;
	int folder = (int)syscall(SYS_openat2, base, path, &how, sizeof how);
	int error = folder < 0 ? errno : 0;
	if (folder >= 0)
		close(folder);
	close(base);
	return error;
}

static bool guest_may_write(const struct attachment *a)
{
	struct stat folder;
	return !a->readonly && stat(a->source, &folder) == 0 &&
	       (folder.st_uid - FOLDER_FIRST_ID <= UINT16_MAX || (folder.st_mode & S_IWOTH));
}

/* `root` is NULL if the guest's root is not mounted. */
static int check_mount_points(const struct attachments *all, const char *root)
{
	for (const struct attachment *a = all->list; a < all->list + all->count; a++) {
		const struct attachment *outer = enclosing_folder(all, a);
		if (a->kind != ATTACH_MOUNT || (outer == NULL && root == NULL))
			continue;
		const char *rest = a->target + (outer != NULL ? strlen(outer->target) : 0);
		int error = look_for_folder(outer != NULL ? outer->source : root, rest);
		if (error == ELOOP || error == ENOTDIR)
			return virt_fail(VIRT_REFUSED,
			                 "the guest's path %s contains a link or a file: attach "
			                 "the folder at another path",
			                 a->target);
		if (error == ENOENT && outer != NULL && !guest_may_write(outer))
			return virt_fail(
			    VIRT_REFUSED,
			    "the guest cannot create the mount point %s: create %s%s on its host",
			    a->target, outer->source, rest);
	}
	return VIRT_DONE;
}

static int check_next_mount_points(const struct task *t)
{
	char root[64];
	pid_t init = run_init(t->uuid);
	say(root, sizeof root, "/proc/%d/root", (int)init);
	return check_mount_points(&t->container.definition.attachments, init > 0 ? root : NULL);
}

int word_restartable(struct task *t)
{
	int code = host_has_attachments(t->container.xml, t->container.definition.name);
	return code == VIRT_DONE ? check_next_mount_points(t) : code;
}

int word_mountable(struct task *t)
{
	struct attachment a;
	if (attachment_parse("mount", t->words[0], &a) != NULL ||
	    !attachments_put(&t->container.definition.attachments, &a))
		return virt_fail(VIRT_USAGE, "the folder is malformed, or one too many");
	return check_next_mount_points(t);
}

/* ---- a start ---- */

/* The line has the format of fstab(5). */
static void add_entry(struct staging *s, const char *target, const char *type)
{
	say(s->place, sizeof s->place, "%s/%u", run_path(s->uuid, "/host"), s->count++);
	fprintf(s->config, "lxc.mount.entry = %s ", s->place);
	for (const char *at = target + 1; *at != '\0'; at++)
		fprintf(s->config, strchr(" \t\n\\", *at) != NULL ? "\\%03o" : "%c", *at);
	fprintf(s->config, " none bind,create=%s 0 0\n", type);
}

/* The guest gets a node of its own, so that the host's keeps its owner and mode. */
static int stage_node(struct staging *s, const char *path, mode_t type, dev_t number)
{
	add_entry(s, path, "file");
	if (mknod(s->place, type, number) < 0 || chown(s->place, s->first_id, s->first_id) < 0 ||
	    chmod(s->place, 0666) < 0)
		return fail_errno(VIRT_REFUSED, "create a node for", path);
	return VIRT_DONE;
}

static int stage_device(struct staging *s, const struct attachment *a)
{
	glob_t nodes;
	struct stat node;
	int code = VIRT_DONE;
	device_nodes(a->source, &nodes);
	for (size_t i = 0; code == VIRT_DONE && i < nodes.gl_pathc; i++) {
		if (stat(nodes.gl_pathv[i], &node) == 0 &&
		    (S_ISCHR(node.st_mode) || S_ISBLK(node.st_mode)))
			code =
			    stage_node(s, nodes.gl_pathv[i], node.st_mode & S_IFMT, node.st_rdev);
	}
	globfree(&nodes);
	return code;
}

/* Another guest that has the parent folder could have put a link there since the check. */
static int stage_folder(struct staging *s, const struct attachment *a)
{
	char opened[64];
	struct open_how how = {.flags = O_PATH | O_DIRECTORY | O_CLOEXEC,
	                       .resolve = RESOLVE_NO_SYMLINKS};
	struct mount_attr limits = {.attr_set = MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID |
	                                        (a->readonly ? MOUNT_ATTR_RDONLY : 0),
	                            .propagation = MS_PRIVATE};
	int folder = (int)syscall(SYS_openat2, AT_FDCWD, a->source, &how, sizeof how);
	if (folder < 0)
		return fail_errno(VIRT_REFUSED, "open", a->source);
	say(opened, sizeof opened, "/proc/self/fd/%d", folder);
	add_entry(s, a->target, "dir");
	bool mounted = mkdir(s->place, 0700) == 0 &&
	               mount(opened, s->place, NULL, MS_BIND, NULL) == 0 &&
	               mount_setattr(AT_FDCWD, s->place, 0, &limits, sizeof limits) == 0;
	int code = mounted ? VIRT_DONE : fail_errno(VIRT_REFUSED, "mount", a->source);
	close(folder);
	return code;
}

static int outer_first(const void *a, const void *b)
{
	return strcmp(attachment_id(a), attachment_id(b));
}

static int stage_all(struct staging *s, struct attachments all)
{
	int code = stage_node(s, "/dev/net/tun", S_IFCHR, makedev(MISC_MAJOR, TUN_MINOR));
	if (code == VIRT_DONE)
		code = stage_node(s, "/dev/fuse", S_IFCHR, makedev(MISC_MAJOR, FUSE_MINOR));
	qsort(all.list, all.count, sizeof all.list[0], outer_first);
	for (uint32_t i = 0; code == VIRT_DONE && i < all.count; i++)
		code = (all.list[i].kind == ATTACH_MOUNT ? stage_folder
		                                         : stage_device)(s, &all.list[i]);
	return code;
}

int host_mounts_prepare(const struct container *container, uint32_t first_id)
{
	struct staging s = {.uuid = container->uuid, .first_id = first_id};
	if (check_mount_points(&container->definition.attachments, run_path(s.uuid, "/root")) !=
	    VIRT_DONE)
		return VIRT_REFUSED;
	if (!file_replace(run_path(s.uuid, STARTED_DEFINITION), container->xml, false))
		return fail_errno(VIRT_REFUSED, "write", run_path(s.uuid, STARTED_DEFINITION));
	/* /run allows no devices. A folder is mounted only in this file system, so run_forget
	 * cannot reach it. */
	mkdir(run_path(s.uuid, "/host"), 0700);
	if (mount("tmpfs", run_path(s.uuid, "/host"), "tmpfs", MS_NOSUID, "mode=711,size=64k") < 0)
		return fail_errno(VIRT_REFUSED, "mount", run_path(s.uuid, "/host"));
	s.config = fopen(run_path(s.uuid, HOST_MOUNTS_CONFIG), "we");
	int code = s.config != NULL ? stage_all(&s, container->definition.attachments) : VIRT_DONE;
	if (s.config == NULL || fclose(s.config) != 0)
		return fail_errno(VIRT_REFUSED, "write", run_path(s.uuid, HOST_MOUNTS_CONFIG));
	return code;
}

/* ---- descriptions ---- */

static void read_running(const char *uuid, struct attachments *out)
{
	static char xml[VM_DEFINITION_MAX + 1];
	out->count = 0;
	if (run_state(uuid) != VM_OFF &&
	    file_read(run_path(uuid, STARTED_DEFINITION), xml, sizeof xml))
		attachments_read(text_bytes(xml), out);
}

void host_mounts_add_needs(const struct attachments *all, unsigned flags, struct vm_needs *needs)
{
	for (const struct attachment *a = all->list; a < all->list + all->count; a++)
		vm_needs_add(needs, a->kind == ATTACH_MOUNT
		                        ? &(struct vm_need){NEED_DISK, NEED_SHAREABLE | flags,
		                                            FOLDER_LABEL, a->source}
		                        : &(struct vm_need){NEED_HOST_DEVICE, flags, "", "misc"});
}

void host_mounts_add_detached(const struct container *container, struct vm_needs *needs)
{
	struct attachments running, detached = {0};
	read_running(container->uuid, &running);
	for (uint32_t i = 0; i < running.count; i++) {
		if (!attachments_have(&container->definition.attachments, &running.list[i]))
			attachments_put(&detached, &running.list[i]);
	}
	host_mounts_add_needs(&detached, NEED_LIVE, needs);
}

json_t *host_mounts_describe(const struct container *container, json_t *hardware)
{
	struct attachments running = container->definition.attachments;
	if (run_state(container->uuid) != VM_OFF)
		read_running(container->uuid, &running);
	attachments_describe(&container->definition.attachments, &running, hardware);
	return hardware;
}

/* ---- changes ---- */

static int change_definition(struct task *t, const struct attachment *a, bool wanted)
{
	struct attachments *all = &t->container.definition.attachments;
	attachments_remove(all, attachment_id(a));
	if (wanted && !attachments_put(all, a))
		return virt_fail(VIRT_REFUSED, "it has too many folders and devices of its host");
	int code = wanted ? check_next_mount_points(t) : VIRT_DONE;
	if (code == VIRT_DONE)
		code = container_rewrite(&t->container);
	if (code == VIRT_DONE)
		code = container_save(&t->container);
	return code == VIRT_DONE ? word_describe(t) : code;
}

int word_pass(struct task *t)
{
	const char *change = t->words[0];
	struct attachments running;
	struct attachment a;
	if (!attachment_decode(t->words[1], &a))
		return virt_fail(VIRT_USAGE, "the device is malformed");
	if (strcmp(change, "attach") == 0 || strcmp(change, "detach") == 0)
		return change_definition(t, &a, strcmp(change, "attach") == 0);
	read_running(t->uuid, &running);
	if (run_state(t->uuid) != VM_OFF &&
	    attachments_have(&running, &a) != (strcmp(change, "plug") == 0))
		fputs(UNTIL_NEXT_START, stdout);
	return VIRT_DONE;
}

#include "node/hand/virt/qemu_files.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <linux/magic.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "actions/storage/disk_list.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define GROUPS_MAX 256
#define HOOKS "/etc/libvirt/hooks/qemu"

struct user {
	uid_t id;
	gid_t groups[GROUPS_MAX];
	int group_count;
};

/* False: it is root, or not known. libvirt's label has the form "+UID:+GID". */
static bool find_user(virConnectPtr libvirt, struct user *out)
{
	char *xml = virConnectGetCapabilities(libvirt), *rest = NULL;
	xmlDocPtr document = xpath_parse(xml);
	struct xpath_value label = xpath(document, "//secmodel[model='dac']/baselabel");
	xmlFreeDoc(document);
	free(xml);
	out->id = (uid_t)strtoul(label.text, &rest, 10);
	out->group_count = GROUPS_MAX;
	const struct passwd *entry = out->id != 0 && *rest == ':' ? getpwuid(out->id) : NULL;
	return entry != NULL && getgrouplist(entry->pw_name, (gid_t)strtoul(rest + 1, NULL, 10),
	                                     out->groups, &out->group_count) >= 0;
}

/* A machine can have a user of its own, and another's hook can open a folder at the start. */
static bool has_own_rules(const char *xml)
{
	glob_t hooks = {0};
	xmlDocPtr document = xpath_parse(xml);
	bool has = xpath(document, "/domain/seclabel[@model='dac'] | //source/@fdgroup").found;
	xmlFreeDoc(document);
	glob(HOOKS "{,.d/*}", GLOB_BRACE, NULL, &hooks);
	for (size_t i = 0; i < hooks.gl_pathc; i++)
		has = has || strcmp(hooks.gl_pathv[i], HOOKS ".d/essaim") != 0;
	globfree(&hooks);
	return has;
}

/* An ACL or a file server may allow what the mode denies. */
static bool mode_decides(const char *folder)
{
	struct statfs system;
	return getxattr(folder, "system.posix_acl_access", NULL, 0) < 0 &&
	       (errno == ENODATA || errno == ENOTSUP) && statfs(folder, &system) == 0 &&
	       (system.f_type == EXT4_SUPER_MAGIC || system.f_type == XFS_SUPER_MAGIC ||
	        system.f_type == BTRFS_SUPER_MAGIC || system.f_type == TMPFS_MAGIC);
}

static bool is_closed(const char *folder, const struct user *user)
{
	struct stat found;
	if (stat(folder, &found) < 0)
		return false;
	mode_t bit = S_IXOTH;
	for (int i = 0; i < user->group_count; i++)
		bit = user->groups[i] == found.st_gid ? S_IXGRP : bit;
	return !(found.st_mode & (found.st_uid == user->id ? S_IXUSR : bit)) &&
	       mode_decides(folder);
}

/* Cuts `path` off after its first closed folder. libvirt gives QEMU a /dev of its own. */
static bool find_closed(char *path, const struct user *user)
{
	if (path[0] != '/' || strncmp(path, "/dev/", strlen("/dev/")) == 0)
		return false;
	for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
		*slash = '\0';
		if (is_closed(path, user))
			return true;
	}
	return false;
}

/* The file's own mode does not count, because libvirt changes its owner. */
void qemu_files_report_closed(virConnectPtr libvirt, const char *xml, const struct vm_needs *needs)
{
	char folder[PATH_MAX];
	struct user user;
	struct vm_need need;
	if (has_own_rules(xml) || !find_user(libvirt, &user))
		return;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		if ((need.kind != NEED_DISK && need.kind != NEED_FILE && need.kind != NEED_NVRAM) ||
		    (need.flags & NEED_OPTIONAL))
			continue;
		say(folder, sizeof folder, "%s", need.source);
		if (find_closed(folder, &user) ||
		    (realpath(need.source, folder) != NULL && find_closed(folder, &user)))
			virt_fail(
			    VIRT_REFUSED,
			    "QEMU's user may not enter %s, so it cannot open %s: allow that, or "
			    "use a copy on a storage\tessaim volume upload %s STORAGE/NAME",
			    folder, need.source, SHELL_WORD(need.source));
	}
}

static bool is_raw_and_direct(const char *xml, const char *label)
{
	xmlDocPtr document = xpath_parse(xml);
	bool is = xpath(document,
	                "/domain/devices/disk[target/@dev='%s']/driver[@type='raw']"
	                "[@cache='none' or @cache='directsync']",
	                label)
	              .found;
	xmlFreeDoc(document);
	return is;
}

void qemu_files_pad(const char *xml, const struct vm_needs *needs)
{
	struct vm_need need;
	struct statx file;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		if (need.kind != NEED_DISK ||
		    (need.flags & (NEED_READONLY | NEED_REMOVABLE | NEED_BACKING)) ||
		    statx(AT_FDCWD, need.source, 0, STATX_TYPE | STATX_SIZE | STATX_DIOALIGN,
		          &file) < 0 ||
		    !S_ISREG(file.stx_mode) || file.stx_dio_offset_align == 0)
			continue;
		uint64_t size = disk_whole_sectors(file.stx_size),
			 sector = file.stx_dio_offset_align;
		if (size % sector != 0 && is_raw_and_direct(xml, need.label) &&
		    truncate(need.source, (off_t)(size - size % sector + sector)) < 0)
			virt_fail(VIRT_REFUSED, "cannot extend %s to whole sectors: %s",
			          need.source, strerror(errno));
	}
}

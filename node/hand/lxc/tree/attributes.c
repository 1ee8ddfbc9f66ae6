/*
 * attributes.c: the owners, modes, extended attributes and times of the new files.
 */
#include <endian.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <xxhash.h>

#include "node/hand/lxc/tree/id_names.h"
#include "node/hand/lxc/tree/tree.h"
#include "proto/text/text.h"

#define SHIFTED_FIRST 100000 /* Proxmox's ID for the root of an unprivileged container */
#define NOBODY 65534
#define NAME_SIZE (XATTR_NAME_MAX + 2) /* The kernel refuses a name that was cut to this. */

uint32_t guest_id(const struct tree *t, int64_t id, enum difference *doubt)
{
	if (t->shifted && id >= SHIFTED_FIRST && id < SHIFTED_FIRST + GUEST_IDS)
		return (uint32_t)(id - SHIFTED_FIRST);
	if (id < 0 || id >= GUEST_IDS)
		*doubt = OWNER_OUT_OF_RANGE;
	else if (t->shifted && *doubt == DIFFERENCE_NONE)
		*doubt = OWNER_NOT_SHIFTED;
	/* chown would ignore -1, and leave the file to root. */
	return id < 0 || id >= UINT32_MAX ? NOBODY : (uint32_t)id;
}

/* ---- extended attributes ---- */

const void *attribute_find(struct archive_entry *entry, const char *name, size_t *out_size)
{
	const char *found = NULL;
	const void *value = NULL;
	archive_entry_xattr_reset(entry);
	while (archive_entry_xattr_next(entry, &found, &value, out_size) == ARCHIVE_OK) {
		if (strcmp(found, name) == 0)
			return value;
	}
	return NULL;
}

uint64_t attribute_hash(const char *name, const void *value, size_t size)
{
	return XXH3_64bits_withSeed(value, size, text_hash(name, 0));
}

/* tar writes '=' and '%' as %3D and %25, and libarchive does not undo that. */
static void decode_name(const char *name, char out[NAME_SIZE])
{
	size_t size = 0;
	for (; *name != '\0' && size + 1 < NAME_SIZE; size++) {
		uint8_t byte = 0;
		bool encoded = name[0] == '%' && name[1] != '\0' &&
		               hex_parse((char[]){name[1], name[2], '\0'}, &byte, 1);
		out[size] = (char)(encoded ? byte : *name);
		name += encoded ? strlen("%3D") : 1;
	}
	out[size] = '\0';
}

/* Version 3 names the root for whom it counts. That of the guest needs none. Returns the size. */
static size_t convert_capability(const struct tree *t, struct vfs_ns_cap_data *capability)
{
	enum difference ignored = DIFFERENCE_NONE;
	capability->rootid = htole32(guest_id(t, le32toh(capability->rootid), &ignored));
	if (t->imported && capability->rootid != 0)
		return XATTR_CAPS_SZ_3;
	capability->magic_etc =
	    htole32((le32toh(capability->magic_etc) & VFS_CAP_FLAGS_MASK) | VFS_CAP_REVISION_2);
	return XATTR_CAPS_SZ_2;
}

/* Others, such as SELinux labels and trusted.*, would be instructions to this host's kernel. */
static int set_attribute(const struct tree *t, const char *file, const char *name,
                         struct bytes value, struct member *m)
{
	struct vfs_ns_cap_data capability;
	bool is_capability = strcmp(name, "security.capability") == 0,
	     allowed = is_capability || strncmp(name, "user.", strlen("user.")) == 0;
	if (is_capability && value.size == sizeof capability) {
		memcpy(&capability, value.data, sizeof capability);
		value = (struct bytes){(uint8_t *)&capability, convert_capability(t, &capability)};
	}
	if (allowed && lsetxattr(file, name, value.data, value.size, 0) == 0)
		m->head.attribute_sum += attribute_hash(name, value.data, value.size);
	else if (allowed && (!t->imported || tree_is_full()))
		return tree_fail(t, m->texts[TEXT_PATH]);
	else
		members_note(t, ATTRIBUTE_LEFT_OUT, m->texts[TEXT_PATH], name);
	return VIRT_DONE;
}

static int set_extended(const struct tree *t, struct archive_entry *entry, const char *file,
                        struct member *m)
{
	char name[NAME_SIZE];
	const char *encoded = NULL;
	const void *value = NULL;
	size_t size = 0;
	int code = VIRT_DONE;
	if (archive_entry_xattr_reset(entry) == 0)
		return code;
	json_t *seen = json_object(); /* bsdtar writes each attribute in two forms. */
	while (code == VIRT_DONE &&
	       archive_entry_xattr_next(entry, &encoded, &value, &size) == ARCHIVE_OK) {
		decode_name(encoded, name);
		if (json_object_get(seen, name) != NULL || acl_in_attribute(name) != 0 ||
		    strcmp(name, PATH_ATTRIBUTE) == 0)
			continue;
		json_object_set_new_nocheck(seen, name, json_true());
		if (strcmp(name, SAMBA_ATTRIBUTE) == 0 && size > 0 && size <= XATTR_SIZE_MAX) {
			m->texts[TEXT_SAMBA] = value;
			m->head.sizes[TEXT_SAMBA] = (uint32_t)size;
			m->head.attribute_sum += attribute_hash(name, value, size);
		} else {
			code = set_attribute(t, file, name, (struct bytes){value, size}, m);
		}
	}
	json_decref(seen);
	return code;
}

/* ---- a file ---- */

/* mkfs gives lost+found to the host's root. */
static void record_owner(const struct tree *t, struct archive_entry *entry, struct member *m)
{
	char owner[2 * CANONICAL_SIZE];
	enum difference doubt = DIFFERENCE_NONE;
	const char *path = m->texts[TEXT_PATH];
	m->head.uid = guest_id(t, archive_entry_uid(entry), &doubt);
	m->head.gid = guest_id(t, archive_entry_gid(entry), &doubt);
	if (doubt == DIFFERENCE_NONE || (doubt == OWNER_NOT_SHIFTED && S_ISDIR(m->head.mode) &&
	                                 strcmp(strrchr(path, '/'), "/lost+found") == 0))
		return;
	say(owner, sizeof owner, "%u:%u", m->head.uid, m->head.gid);
	members_note(t, doubt, path, owner);
}

/* libarchive reads GNU tar's "-1.25" as -1 + 0.25, which is also how it writes a time itself. */
static struct timespec modification_time(const struct tree *t, struct archive_entry *entry)
{
	const long second_ns = 1000000000;
	struct timespec time = {archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)};
	if (!t->from_folders && time.tv_sec < 0 && time.tv_nsec > 0)
		return (struct timespec){time.tv_sec - 1, second_ns - time.tv_nsec};
	return time;
}

/* A change of the owner clears the setuid bit and capabilities, so it comes first. */
int attributes_set(const struct tree *t, struct archive_entry *entry, const char *name,
                   struct member *m)
{
	unsigned long flags = 0, cleared = 0;
	record_owner(t, entry, m);
	const struct timespec times[2] = {
	    {archive_entry_atime(entry),
	     archive_entry_atime_is_set(entry) ? archive_entry_atime_nsec(entry) : UTIME_OMIT},
	    modification_time(t, entry)};
	memcpy(m->head.times, times, sizeof times);
	if (!acls_record(entry, m) || lchown(name, m->head.uid, m->head.gid) < 0 ||
	    (!S_ISLNK(m->head.mode) && chmod(name, m->head.mode & ALLPERMS) < 0) ||
	    utimensat(AT_FDCWD, name, times, AT_SYMLINK_NOFOLLOW) < 0)
		return tree_fail(t, m->texts[TEXT_PATH]);
	archive_entry_fflags(entry, &flags, &cleared);
	if ((flags & (FS_IMMUTABLE_FL | FS_APPEND_FL)) != 0) /* The guest could never clear them. */
		members_note(t, ATTRIBUTE_LEFT_OUT, m->texts[TEXT_PATH], "chattr");
	if (archive_entry_acl_count(entry, ARCHIVE_ENTRY_ACL_TYPE_NFS4) > 0)
		members_note(t, ACL_INCOMPLETE, m->texts[TEXT_PATH], "NFSv4");
	return set_extended(t, entry, name, m);
}

/* ---- after the last file ---- */

static int finish_member(const struct tree *t, const struct member *m)
{
	struct stat file;
	const char *path = m->texts[TEXT_PATH];
	const uint32_t *sizes = m->head.sizes;
	if (m->head.difference != DIFFERENCE_NONE)
		difference_add((enum difference)m->head.difference, path, m->texts[TEXT_LINK]);
	if (!S_ISDIR(m->head.mode) && sizes[TEXT_ACCESS_ACL] == 0 && sizes[TEXT_SAMBA] == 0)
		return VIRT_DONE;
	const char *name = path_enter(path, false);
	if (name == NULL || lstat(name, &file) < 0 || ((file.st_mode ^ m->head.mode) & S_IFMT) != 0)
		return VIRT_DONE; /* A later member has replaced it. */
	if (sizes[TEXT_SAMBA] > 0 &&
	    lsetxattr(name, SAMBA_ATTRIBUTE, m->texts[TEXT_SAMBA], sizes[TEXT_SAMBA], 0) < 0)
		difference_add(ATTRIBUTE_LEFT_OUT, path, SAMBA_ATTRIBUTE);
	if (S_ISDIR(m->head.mode) && utimensat(AT_FDCWD, name, m->head.times, 0) < 0)
		return tree_fail(t, path);
	int code = acl_apply(t, m, TEXT_ACCESS_ACL, name);
	return code == VIRT_DONE ? acl_apply(t, m, TEXT_DEFAULT_ACL, name) : code;
}

int tree_finish(struct tree *t)
{
	t->guest_names[USERS] = id_names_read("/etc/passwd");
	t->guest_names[GROUPS] = id_names_read("/etc/group");
	return members_each(t, finish_member);
}

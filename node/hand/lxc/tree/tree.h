/*
 * tree.h: turns a tar archive into the files of a container, and compares the two.
 *
 *     tree_extract --> the list of members --> tree_finish, tree_compare --> the differences
 *
 * Invariants
 *   1. The caller has the new file system as its root, and the locale "C". In a UTF-8 locale,
 *      libarchive would normalize names.
 *   2. Whatever is left out or changed is noted as a difference.
 *   3. Nothing about a member stays in memory. The list is a nameless file in the new volume.
 *   4. tree_extract runs in a process of its own, so the others do not trust its list.
 *
 * A function that returns an int returns an enum virt_exit, unless it says otherwise.
 */
#ifndef ESSAIM_LXC_TREE_H
#define ESSAIM_LXC_TREE_H

#include <archive.h>
#include <archive_entry.h>
#include <sys/stat.h>

#include "node/hand/lxc/lxc.h"

#define TREE_BLOCK 4096
#define TREE_PIECE ((size_t)256 << 10)
/* With this attribute, old_root.c marks a file that it leaves out. Its byte is the difference. */
#define LEFT_OUT_ATTRIBUTE "essaim.left_out"
/* With this one it repeats the path and a NUL, because libarchive cuts that of a sparse file. */
#define PATH_ATTRIBUTE "essaim.path"
#define SAMBA_ATTRIBUTE "security.NTACL"

/* docs/import.md explains them. */
enum difference {
	DIFFERENCE_NONE,
	CONTENT_DIFFERS,
	METADATA_DIFFERS,
	HEADER_DAMAGED,
	MEMBER_REPLACED,
	OWNER_OUT_OF_RANGE,
	OWNER_NOT_SHIFTED,
	NAME_GUESSED,
	ACL_GUESSED,
	ACL_INCOMPLETE,
	ATTRIBUTE_LEFT_OUT,
	HIDDEN_LEFT_OUT,
	DEVICE_LEFT_OUT,
	SOCKET_LEFT_OUT,
	LINK_LEFT_OUT,
	DIFFERENCE_KINDS
};

enum { USERS, GROUPS, NAME_KINDS };

struct tree {
	struct archive *archive;
	char template[PATH_MAX];
	bool imported, from_folders;
	bool shifted; /* The source has the IDs that Proxmox's host sees. */
	size_t size_bytes;
	FILE *members;
	json_t *old_names[NAME_KINDS], *guest_names[NAME_KINDS]; /* see id_names.h */
};

/* ---- members.c: the list of what the source has ---- */

enum { TEXT_PATH, TEXT_LINK, TEXT_ACCESS_ACL, TEXT_DEFAULT_ACL, TEXT_SAMBA, MEMBER_TEXTS };

struct member {
	struct member_head {
		uint32_t difference; /* If set, this is only a note, with a detail as its link. */
		uint32_t mode, uid, gid; /* The mode of a hard link is 0. */
		struct timespec times[2];
		uint64_t size_bytes, content_sum, attribute_sum;
		uint32_t sizes[MEMBER_TEXTS];
	} head;
	const char *texts[MEMBER_TEXTS];
};

typedef int member_visit(const struct tree *t, const struct member *m);

int members_create(struct tree *t);
/* `text` is borrowed, and may be NULL. */
void member_set(struct member *m, unsigned which, const char *text);
/* A failure shows in ferror(t->members). */
void members_add(const struct tree *t, const struct member *m);
void members_note(const struct tree *t, enum difference kind, const char *path, const char *detail);
/* Each text ends with a NUL. It stops at the first failure. */
int members_each(const struct tree *t, member_visit *visit);

/* ---- paths.c: paths may be longer than PATH_MAX ---- */

/* "./a//b/" becomes "/a/b". The caller frees it. NULL: it has a ".." in it. */
char *path_in_root(const char *name);
/* Changes to the folder of a normalized path, and returns its name there, or NULL with errno. */
const char *path_enter(const char *path, bool create);
/* Call this when a path may lead to another folder than before. */
void path_forget(void);
bool path_status(const char *path, struct stat *out);

/* ---- extract.c ---- */

int tree_extract(const struct tree *t);
int tree_fail_archive(const struct tree *t);
/* Whether errno means that the volume is full. */
bool tree_is_full(void);
/* Explains errno. */
int tree_fail(const struct tree *t, const char *path);

/* ---- attributes.c ---- */

/* The guest's ID for one of the source. It sets *doubt if there is something to report. */
uint32_t guest_id(const struct tree *t, int64_t id, enum difference *doubt);
/* NULL: it has none of that name. */
const void *attribute_find(struct archive_entry *entry, const char *name, size_t *out_size);
uint64_t attribute_hash(const char *name, const void *value, size_t size);
/* Sets the owner, mode, attributes and times of the file `name`, and records them in `m`. */
int attributes_set(const struct tree *t, struct archive_entry *entry, const char *name,
                   struct member *m);
/* Sets what had to wait: ACLs, the times of folders, and what needs CAP_SYS_ADMIN. */
int tree_finish(struct tree *t);

/* ---- acl.c: `which` is TEXT_ACCESS_ACL or TEXT_DEFAULT_ACL ---- */

/* The `which` that an attribute holds, or 0. */
unsigned acl_in_attribute(const char *name);
/* Records both ACLs and their effect on the mode. The texts are valid until the next call. */
bool acls_record(struct archive_entry *entry, struct member *m);
int acl_apply(const struct tree *t, const struct member *m, unsigned which, const char *name);
bool acl_matches(const struct tree *t, const struct member *m, unsigned which, const char *name);

/* ---- compare.c ---- */

/* A checksum for which holes equal zeros. Begin with {0}, and add data in ascending order. */
struct content_sum {
	uint64_t sum, index;
	bool pending;
	uint8_t block[TREE_BLOCK];
};

void content_add(struct content_sum *c, const uint8_t *data, size_t size, uint64_t offset);
uint64_t content_end(struct content_sum *c);
/* Reads each member back, and prints the summary of actions/import/comparison.h. */
int tree_compare(const struct tree *t);

/* ---- differences.c ---- */

/* From now on, each difference also goes into a file in the guest's /lost+found. */
void differences_begin(const char *uuid);
void difference_add(enum difference kind, const char *path, const char *detail);
uint64_t difference_count(enum difference kind);
int differences_print(const struct tree *t, uint64_t compared);

/* ---- link_table.c: the first name of each file that has several ---- */

/* A descriptor, or -1. */
int link_table_create(void);
/* Makes `entry` a hard link if the table has its inode, or else adds it. False: see errno. */
bool link_table_resolve(int table, size_t part, struct archive_entry *entry);

/* ---- input.c ---- */

bool input_open(struct archive *archive);
/* After ARCHIVE_EOF. False, with the archive's error: more than zeros follows. */
bool input_has_ended(struct archive *archive);

#endif

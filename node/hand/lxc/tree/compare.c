/*
 * compare.c: reads the new files back, and compares them with the list of members.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <xxhash.h>

#include "node/hand/lxc/tree/tree.h"

static uint8_t piece[TREE_PIECE];
static uint64_t compared;

/* ---- the checksum ---- */

static void add_block(struct content_sum *c, const uint8_t *block)
{
	static const uint8_t zeros[TREE_BLOCK];
	if (memcmp(block, zeros, TREE_BLOCK) == 0)
		return;
	const uint64_t chain[] = {c->sum, c->index, XXH3_64bits(block, TREE_BLOCK)};
	c->sum = XXH3_64bits(chain, sizeof chain);
}

uint64_t content_end(struct content_sum *c)
{
	if (c->pending) {
		add_block(c, c->block);
		memset(c->block, 0, TREE_BLOCK);
	}
	c->pending = false;
	return c->sum;
}

void content_add(struct content_sum *c, const uint8_t *data, size_t size, uint64_t offset)
{
	for (size_t part = 0; size > 0; data += part, size -= part, offset += part) {
		size_t start = offset % TREE_BLOCK;
		part = size < TREE_BLOCK - start ? size : TREE_BLOCK - start;
		if (offset / TREE_BLOCK != c->index)
			content_end(c);
		c->index = offset / TREE_BLOCK;
		c->pending = part < TREE_BLOCK;
		if (c->pending)
			memcpy(c->block + start, data, part);
		else
			add_block(c, data);
	}
}

/* ---- a file ---- */

static bool same_data(const struct member *m, const char *name)
{
	struct content_sum sum = {0};
	int fd = open(name, O_RDONLY | O_NOATIME | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return false;
	for (off_t at = 0; at >= 0 && (uint64_t)at < m->head.size_bytes;) {
		ssize_t got = pread(fd, piece, sizeof piece, at);
		if (got <= 0)
			break;
		content_add(&sum, piece, (size_t)got, (uint64_t)at);
		at = got == sizeof piece ? lseek(fd, at + got, SEEK_DATA) : at + got;
	}
	close(fd);
	return content_end(&sum) == m->head.content_sum;
}

static bool same_content(const struct member *m, const char *name, const struct stat *file)
{
	struct stat target;
	if (m->head.mode == 0)
		return path_status(m->texts[TEXT_LINK], &target) && target.st_ino == file->st_ino;
	if (((file->st_mode ^ m->head.mode) & S_IFMT) != 0 || file->st_rdev != 0)
		return false;
	if (S_ISLNK(file->st_mode))
		return readlink(name, (char *)piece, sizeof piece) == m->head.sizes[TEXT_LINK] &&
		       memcmp(piece, m->texts[TEXT_LINK], m->head.sizes[TEXT_LINK]) == 0;
	return !S_ISREG(file->st_mode) ||
	       ((uint64_t)file->st_size == m->head.size_bytes && same_data(m, name));
}

/* A host with SELinux labels each new file. */
static bool same_attributes(const struct member *m, const char *file)
{
	static char names[XATTR_LIST_MAX];
	uint64_t sum = 0;
	ssize_t total = llistxattr(file, NULL, 0);
	total = total > 0 ? llistxattr(file, names, sizeof names) : total;
	for (ssize_t at = 0; at < total; at += (ssize_t)strlen(names + at) + 1) {
		unsigned acl = acl_in_attribute(names + at);
		if ((acl != 0 && m->head.sizes[acl] > 0) ||
		    strcmp(names + at, "security.selinux") == 0)
			continue;
		ssize_t size = lgetxattr(file, names + at, piece, XATTR_SIZE_MAX);
		if (size < 0)
			return false;
		sum += attribute_hash(names + at, piece, (size_t)size);
	}
	return total >= 0 && sum == m->head.attribute_sum;
}

/* NULL: nothing differs. */
static const char *differing_metadata(const struct tree *t, const struct member *m,
                                      const char *name, const struct stat *file)
{
	if (file->st_uid != m->head.uid || file->st_gid != m->head.gid)
		return "owner";
	if (!S_ISLNK(file->st_mode) && file->st_mode != m->head.mode)
		return "mode";
	if (!acl_matches(t, m, TEXT_ACCESS_ACL, name) || !acl_matches(t, m, TEXT_DEFAULT_ACL, name))
		return "ACL";
	if (!same_attributes(m, name))
		return "attributes";
	if (file->st_mtim.tv_sec != m->head.times[1].tv_sec ||
	    file->st_mtim.tv_nsec != m->head.times[1].tv_nsec)
		return "time";
	return NULL;
}

/* Only a later member of the same name explains other contents. */
static int compare_member(const struct tree *t, const struct member *m)
{
	struct stat file;
	if (m->head.difference != DIFFERENCE_NONE)
		return VIRT_DONE;
	compared++;
	const char *path = m->texts[TEXT_PATH], *name = path_enter(path, false);
	if (name == NULL || lstat(name, &file) < 0 || !same_content(m, name, &file)) {
		difference_add(CONTENT_DIFFERS, path, "");
		return difference_count(MEMBER_REPLACED) > 0
		           ? VIRT_DONE
		           : virt_fail(
				 VIRT_REFUSED,
				 "%.400s does not read back as the source has it: the archive "
				 "or the storage is damaged\tessaim doctor",
				 path);
	}
	const char *what = m->head.mode == 0 ? NULL : differing_metadata(t, m, name, &file);
	if (what != NULL)
		difference_add(METADATA_DIFFERS, path, what);
	return VIRT_DONE;
}

int tree_compare(const struct tree *t)
{
	int code = members_each(t, compare_member);
	return code == VIRT_DONE ? differences_print(t, compared) : code;
}

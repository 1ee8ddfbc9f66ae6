/*
 * ext4.c: reads ext2, ext3 and ext4 with libext2fs.
 */
#include <sys/types.h>

#include <ext2fs/ext2fs.h>
#include <sys/sysmacros.h>

#include "actions/engine/verb.h"
#include "node/hand/common/child.h"
#include "node/hand/guest_files/guest_files.h"

#define FSCK_REPAIRED 1 /* the highest exit code of e2fsck that leaves no error */
#define NANOSECOND_SHIFT 2

static const char *reason(errcode_t error)
{
	return error != 0 ? error_message(error) : NULL;
}

static errcode_t open_image(const struct file_system *fs, ext2_filsys *out)
{
	return ext2fs_open(fs->image, EXT2_FLAG_64BITS | EXT2_FLAG_SKIP_MMP, 0, 0, unix_io_manager,
	                   out);
}

/*
 * Unless the guest was frozen, its latest changes are only in the journal. What e2fsck writes to
 * the disk stays in the memory of essaim-backup.
 */
static bool replay_journal(const struct file_system *fs)
{
	char device[sizeof fs->image + 2];
	say(device, sizeof device, "./%s", fs->image);
	const char *const words[] = {"e2fsck", "-p", "-E", "journal_only", device, NULL};
	return child_wait(child_start(words, CHILD_FILES(-1, -1, -1))) <= FSCK_REPAIRED;
}

static const char *open_ext4(struct file_system *fs)
{
	ext2_filsys handle = NULL;
	initialize_ext2_error_table();
	errcode_t error = open_image(fs, &handle);
	if (error == 0 && ext2fs_has_feature_journal_needs_recovery(handle->super)) {
		ext2fs_close_free(&handle);
		if (!replay_journal(fs) || open_image(fs, &handle) != 0 ||
		    ext2fs_has_feature_journal_needs_recovery(handle->super))
			return "e2fsck cannot replay its journal";
	}
	fs->handle = handle;
	return reason(error);
}

static int add_entry(struct ext2_dir_entry *entry, int offset, int block_size, char *block,
                     void *folder)
{
	folder_add(folder, entry->name, (size_t)ext2fs_dirent_name_len(entry), entry->inode);
	return 0;
}

static const char *list(const struct file_system *fs, uint64_t id, struct folder *out)
{
	return reason(ext2fs_dir_iterate(fs->handle, (ext2_ino_t)id, 0, NULL, add_entry, out));
}

static const char *read_file(const struct file_system *fs, uint64_t id, uint64_t offset,
                             size_t size, void *out)
{
	ext2_file_t file;
	unsigned got = 0;
	errcode_t error = ext2fs_file_open(fs->handle, (ext2_ino_t)id, 0, &file);
	if (error != 0)
		return reason(error);
	memset(out, 0, size); /* A file with inline data may end with a hole. */
	bool is_inline = (ext2fs_file_get_inode(file)->i_flags & EXT4_INLINE_DATA_FL) != 0;
	error = ext2fs_file_llseek(file, offset, EXT2_SEEK_SET, NULL);
	if (error == 0)
		error = ext2fs_file_read(file, out, (unsigned)size, &got);
	ext2fs_file_close(file);
	return reason(error == 0 && got < size && !is_inline ? EXT2_ET_SHORT_READ : error);
}

static struct timespec modified(ext2_filsys handle, const struct ext2_inode_large *inode)
{
	size_t end = offsetof(struct ext2_inode_large, i_mtime_extra) + sizeof inode->i_mtime_extra;
	uint32_t extra = EXT2_INODE_SIZE(handle->super) > EXT2_GOOD_OLD_INODE_SIZE &&
	                         EXT2_GOOD_OLD_INODE_SIZE + (size_t)inode->i_extra_isize >= end
	                     ? inode->i_mtime_extra
	                     : 0;
	return (struct timespec){(int32_t)inode->i_mtime +
	                             ((time_t)(extra & EXT4_EPOCH_MASK) << 32),
	                         extra >> NANOSECOND_SHIFT};
}

/* A small device number is in the first word, and a large one in the second. */
static dev_t device_of(const struct ext2_inode_large *inode)
{
	uint32_t number = inode->i_block[0] != 0 ? inode->i_block[0] & 0xffff : inode->i_block[1];
	return makedev((number >> 8) & 0xfff, (number & 0xff) | ((number >> 12) & 0xfff00));
}

static bool has_known_type(mode_t mode)
{
	return S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode) || S_ISCHR(mode) || S_ISBLK(mode) ||
	       S_ISFIFO(mode) || S_ISSOCK(mode);
}

/* The library's iterators would take a damaged root of the extents for an empty file or folder. */
static bool has_sound_root(struct ext2_inode_large *inode)
{
	return (!S_ISREG(inode->i_mode) && !S_ISDIR(inode->i_mode)) ||
	       (inode->i_flags & (EXT4_EXTENTS_FL | EXT4_INLINE_DATA_FL)) != EXT4_EXTENTS_FL ||
	       ext2fs_extent_header_verify(inode->i_block, sizeof inode->i_block) == 0;
}

static const char *examine(const struct file_system *fs, uint64_t id, struct file_info *out)
{
	ext2_filsys handle = fs->handle;
	struct ext2_inode_large inode = {0};
	errcode_t error =
	    ext2fs_read_inode_full(handle, (ext2_ino_t)id, EXT2_INODE(&inode), sizeof inode);
	if (error != 0)
		return reason(error);
	uint64_t size = EXT2_I_SIZE(&inode);
	mode_t mode = inode.i_mode;
	if (inode.i_links_count == 0 || !has_known_type(mode) || !has_sound_root(&inode) ||
	    size / handle->blocksize > UINT32_MAX ||
	    (S_ISLNK(mode) && (size == 0 || size >= PATH_MAX)))
		return "its inode is damaged";
	*out = (struct file_info){
	    .id = id,
	    .status = {.st_mode = mode,
	               .st_nlink = inode.i_links_count,
	               .st_uid = inode_uid(inode),
	               .st_gid = inode_gid(inode),
	               .st_size = (off_t)size,
	               .st_rdev = S_ISCHR(mode) || S_ISBLK(mode) ? device_of(&inode) : 0,
	               .st_mtim = modified(handle, &inode)},
	    .unreadable = inode.i_flags & EXT4_ENCRYPT_FL ? "the guest has encrypted it" : NULL};
	if (!S_ISLNK(mode))
		return NULL;
	if (!ext2fs_is_fast_symlink(EXT2_INODE(&inode)))
		return read_file(fs, id, 0, size, out->target);
	memcpy(out->target, inode.i_block, size);
	return NULL;
}

/* ---- holes and attributes ---- */

struct block_map {
	struct archive_entry *entry;
	e2_blkcnt_t next;
	errcode_t error;
};

static int add_block(ext2_filsys handle, blk64_t *block, e2_blkcnt_t number, blk64_t parent,
                     int parent_offset, void *context)
{
	struct block_map *map = context;
	la_int64_t offset = number * handle->blocksize,
		   rest = archive_entry_size(map->entry) - offset;
	if (number < map->next || *block >= ext2fs_blocks_count(handle->super)) {
		map->error = EXT2_ET_BAD_BLOCK_NUM;
		return BLOCK_ABORT;
	}
	map->next = number + 1;
	if (rest > 0) /* libarchive joins adjacent ranges, and drops one that covers the file. */
		archive_entry_sparse_add_entry(map->entry, offset,
		                               rest < handle->blocksize ? rest : handle->blocksize);
	return 0;
}

static const char *add_ranges(const struct file_system *fs, uint64_t id,
                              struct archive_entry *entry)
{
	struct ext2_inode inode;
	struct block_map map = {.entry = entry};
	errcode_t error = ext2fs_read_inode(fs->handle, (ext2_ino_t)id, &inode);
	if (error != 0 || (inode.i_flags & EXT4_INLINE_DATA_FL) != 0)
		return reason(error);
	archive_entry_sparse_add_entry(entry, 0, 0); /* It may have no data at all. */
	error = ext2fs_block_iterate3(fs->handle, (ext2_ino_t)id,
	                              BLOCK_FLAG_READ_ONLY | BLOCK_FLAG_DATA_ONLY, NULL, add_block,
	                              &map);
	return reason(error != 0 ? error : map.error);
}

static int add_name(char *name, char *value, size_t size, void *names)
{
	if (strcmp(name, "system.data") != 0) /* inline data */
		folder_add(names, name, strlen(name), 0);
	return 0;
}

/* Only ext2fs_xattr_get converts an ACL to the format of the system calls. */
static const char *add_attributes(const struct file_system *fs, uint64_t id,
                                  struct archive_entry *entry)
{
	struct ext2_xattr_handle *attributes;
	struct folder names = {0};
	errcode_t error = ext2fs_xattrs_open(fs->handle, (ext2_ino_t)id, &attributes);
	if (error != 0)
		return error == EXT2_ET_MISSING_EA_FEATURE ? NULL : reason(error);
	error = ext2fs_xattrs_read(attributes);
	if (error == 0)
		error = ext2fs_xattrs_iterate(attributes, add_name, &names);
	for (size_t i = 0; error == 0 && i < names.count; i++) {
		void *value = NULL;
		size_t size;
		error = ext2fs_xattr_get(attributes, names.entries[i].name, &value, &size);
		if (error == 0)
			archive_entry_xattr_add_entry(entry, names.entries[i].name, value, size);
		free(value);
	}
	folder_free(&names);
	ext2fs_xattrs_close(&attributes);
	return reason(error);
}

const struct driver ext4_driver = {.root = EXT2_ROOT_INO,
                                   .open = open_ext4,
                                   .list = list,
                                   .examine = examine,
                                   .read = read_file,
                                   .map = add_ranges,
                                   .annotate = add_attributes};

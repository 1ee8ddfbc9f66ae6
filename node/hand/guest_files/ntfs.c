/*
 * ntfs.c: reads NTFS with libntfs-3g. Its journal cannot be replayed, and only the main stream of a
 * file is read.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "node/hand/guest_files/guest_files.h"

/* The library's headers need the types above, and these need volume.h. */
#include <ntfs-3g/volume.h>

#include <ntfs-3g/dir.h>
#include <ntfs-3g/reparse.h>
#include <ntfs-3g/unistr.h>

#define DAMAGED "its NTFS records are damaged"

static const char *reason(void)
{
	return errno == EIO || errno == ENOENT || errno == EINVAL ? DAMAGED
	                                                          : strerrordesc_np(errno);
}

static const char *open_ntfs(struct file_system *fs)
{
	fs->handle = ntfs_mount(fs->image, NTFS_MNT_RDONLY);
	return fs->handle != NULL ? NULL : reason();
}

static int add_entry(void *folder, const ntfschar *name, const int length, const int kind,
                     const s64 position, const MFT_REF record, const unsigned type)
{
	char *text = NULL;
	if (kind == FILE_NAME_DOS || MREF(record) < FILE_first_user)
		return 0;
	int size = ntfs_ucstombs(name, length, &text, 0);
	if (size >= 0)
		folder_add(folder, text, (size_t)size, record);
	free(text);
	return size >= 0 ? 0 : -1;
}

static const char *list(const struct file_system *fs, uint64_t id, struct folder *out)
{
	s64 position = 0;
	ntfs_inode *inode = ntfs_inode_open(fs->handle, id);
	const char *why =
	    inode == NULL || ntfs_readdir(inode, &position, out, add_entry) != 0 ? reason() : NULL;
	ntfs_inode_close(inode);
	return why;
}

static bool has_entries(ntfs_inode *inode)
{
	s64 position = 0;
	struct folder folder = {0};
	ntfs_readdir(inode, &position, &folder, add_entry);
	folder_free(&folder);
	return folder.count > 0;
}

/*
 * Deduplication, CompactOS and OneDrive leave a reparse point whose main stream reads as zeros. A
 * folder that is on a server, or only in the cloud, looks empty.
 */
static void examine_reparse_point(ntfs_inode *inode, struct file_info *out)
{
	char *target = ntfs_make_symlink(inode, "");
	if (target != NULL) {
		say(out->target, sizeof out->target, "%s", target);
		out->status.st_mode = S_IFLNK | 0777;
	} else if (!S_ISDIR(out->status.st_mode) || !has_entries(inode)) {
		out->unreadable = "Windows stores its data elsewhere, as with deduplication, "
				  "CompactOS, OneDrive or a link";
	}
	free(target);
}

static const char *examine(const struct file_system *fs, uint64_t id, struct file_info *out)
{
	ntfs_inode *inode = ntfs_inode_open(fs->handle, id);
	if (inode == NULL)
		return reason();
	bool is_folder = (inode->mrec->flags & MFT_RECORD_IS_DIRECTORY) != 0;
	*out = (struct file_info){
	    .id = id,
	    .status = {.st_mode = is_folder ? S_IFDIR | 0755 : S_IFREG | 0644,
	               .st_nlink = 1,
	               .st_size = is_folder || inode->data_size < 0 ? 0 : inode->data_size,
	               .st_mtim = ntfs2timespec(inode->last_data_change_time)}};
	if (inode->flags & FILE_ATTR_REPARSE_POINT)
		examine_reparse_point(inode, out);
	if (inode->flags & FILE_ATTR_ENCRYPTED && !is_folder)
		out->unreadable = "the guest has encrypted it";
	ntfs_inode_close(inode);
	return NULL;
}

static ntfs_attr *open_data(const struct file_system *fs, uint64_t id)
{
	ntfs_inode *inode = ntfs_inode_open(fs->handle, id);
	ntfs_attr *data = inode != NULL ? ntfs_attr_open(inode, AT_DATA, AT_UNNAMED, 0) : NULL;
	if (data == NULL && inode != NULL) {
		ntfs_inode_close(inode);
		errno = EIO;
	}
	return data;
}

static void close_data(ntfs_attr *data)
{
	ntfs_inode *inode = data->ni;
	ntfs_attr_close(data);
	ntfs_inode_close(inode);
}

static const char *read_file(const struct file_system *fs, uint64_t id, uint64_t offset,
                             size_t size, void *out)
{
	ntfs_attr *data = open_data(fs, id);
	if (data == NULL)
		return reason();
	s64 got = ntfs_attr_pread(data, (s64)offset, (s64)size, out);
	close_data(data);
	return got == (s64)size ? NULL : DAMAGED;
}

/* The runs must cover the file, and lie within the volume. */
static bool has_sound_runs(ntfs_attr *data)
{
	const ntfs_volume *volume = data->ni->vol;
	if (!NAttrNonResident(data) || data->data_size == 0)
		return true;
	if (ntfs_attr_map_whole_runlist(data) != 0 || data->rl == NULL)
		return false;
	const runlist_element *run = data->rl;
	for (; run->length > 0; run++) {
		if (run->lcn != LCN_HOLE &&
		    (run->lcn < 0 || run->lcn > volume->nr_clusters - run->length))
			return false;
	}
	return data->data_size > 0 && run->vcn > (data->data_size - 1) >> volume->cluster_size_bits;
}

/* The holes of a compressed file are not zeros, but the space that the compression has saved. */
static const char *add_ranges(const struct file_system *fs, uint64_t id,
                              struct archive_entry *entry)
{
	const ntfs_volume *volume = fs->handle;
	ntfs_attr *data = open_data(fs, id);
	if (data == NULL)
		return reason();
	bool sound = has_sound_runs(data);
	bool sparse = sound && NAttrNonResident(data) && data->data_size > 0 &&
	              (data->data_flags & ATTR_IS_SPARSE) != 0 &&
	              (data->data_flags & ATTR_COMPRESSION_MASK) == 0;
	if (sparse)
		archive_entry_sparse_add_entry(entry, 0, 0); /* It may have no data at all. */
	for (const runlist_element *run = data->rl; sparse && run->length > 0; run++) {
		uint64_t offset = (uint64_t)run->vcn << volume->cluster_size_bits,
			 size = (uint64_t)run->length << volume->cluster_size_bits,
			 end = (uint64_t)archive_entry_size(entry);
		if (run->lcn != LCN_HOLE && offset < end)
			archive_entry_sparse_add_entry(
			    entry, (la_int64_t)offset,
			    (la_int64_t)(size < end - offset ? size : end - offset));
	}
	close_data(data);
	return sound ? NULL : DAMAGED;
}

const struct driver ntfs_driver = {.root = FILE_root,
                                   .ignores_case = true,
                                   .open = open_ntfs,
                                   .list = list,
                                   .examine = examine,
                                   .read = read_file,
                                   .map = add_ranges};

/*
 * piece_files.c: the read-only file system that restic backs up. An inode number encodes its file.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/backup/fuse_server.h"
#include "node/hand/backup/incremental.h"

#define NAME_SIZE 24
#define OPEN_MAX 16 /* restic reads two files at a time. */

enum kind { ROOT = FUSE_ROOT_ID, TAR, DISK, GROUP, PIECE };

struct file {
	enum kind kind;
	uint8_t disk;
	uint64_t number;
};

static struct saver *saver;
static uint8_t this_run;
static uint8_t *contents[OPEN_MAX]; /* of the open files */

static struct file file_of(fuse_ino_t inode)
{
	return (struct file){(enum kind)(inode & 0xff), (uint8_t)(inode >> 8), inode >> 16};
}

static struct stat status_of(struct file file)
{
	const struct source *source = &saver->sources[file.disk];
	struct stat status = {.st_ino = file.number << 16 | (uint64_t)file.disk << 8 | file.kind,
	                      .st_mode = S_IFREG | 0600,
	                      .st_nlink = 1};
	if (file.kind == TAR) {
		status.st_size = (off_t)saver->given_bytes;
		status.st_mtime = this_run;
	} else if (file.kind == PIECE) {
		status.st_size = (off_t)piece_size(source, file.number);
		status.st_mtime = source->pieces[file.number].run;
	} else {
		status.st_mode = S_IFDIR | 0700;
	}
	return status;
}

/* False: the folder ends before this position. A hole has an empty name. */
static bool child_at(struct file folder, uint64_t position, struct file *out,
                     char out_name[NAME_SIZE])
{
	const struct source *source = &saver->sources[folder.disk];
	uint64_t count = pieces_in(source->image.size_bytes);
	uint64_t number = folder.number * PIECES_IN_GROUP + position;
	out_name[0] = '\0';
	if (folder.kind == ROOT && position < saver->count) {
		*out = (struct file){DISK, (uint8_t)position, 0};
		say(out_name, NAME_SIZE, "%s", saver->sources[position].target);
	} else if (folder.kind == ROOT && position == saver->count) {
		*out = (struct file){TAR, 0, 0};
		say(out_name, NAME_SIZE, "%s", &DATA_FILE[1]);
	} else if (folder.kind == DISK && position <= (count - 1) / PIECES_IN_GROUP) {
		*out = (struct file){GROUP, folder.disk, position};
		say(out_name, NAME_SIZE, GROUP_NAME, (unsigned long long)position);
	} else if (folder.kind == GROUP && position < PIECES_IN_GROUP && number < count) {
		*out = (struct file){PIECE, folder.disk, number};
		if (source->pieces[number].present)
			say(out_name, NAME_SIZE, PIECE_NAME, (unsigned long long)number);
	} else {
		return false;
	}
	return true;
}

static void on_lookup(fuse_req_t request, fuse_ino_t parent, const char *wanted)
{
	char name[NAME_SIZE];
	struct file folder = file_of(parent), child;
	uint64_t at = strtoull(wanted, NULL, 10) - folder.number * PIECES_IN_GROUP;
	progress(saver->done_bytes, saver->total_bytes);
	while (child_at(folder, at++, &child, name)) {
		if (strcmp(name, wanted) != 0)
			continue;
		fuse_reply_found(request, status_of(child));
		return;
	}
	fuse_reply_err(request, ENOENT);
}

static void on_getattr(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *info)
{
	struct stat status = status_of(file_of(inode));
	fuse_reply_attr(request, &status, FUSE_CACHE_S);
}

static void on_readdir(fuse_req_t request, fuse_ino_t inode, size_t size, off_t at,
                       struct fuse_file_info *info)
{
	alignas(uint64_t) char entries[4096];
	char name[NAME_SIZE];
	struct file child;
	size_t used = 0, room = smaller(size, sizeof entries);
	for (; child_at(file_of(inode), (uint64_t)at, &child, name); at++) {
		if (name[0] == '\0')
			continue;
		struct stat status = status_of(child);
		size_t needed =
		    fuse_add_direntry(request, entries + used, room - used, name, &status, at + 1);
		if (needed > room - used)
			break;
		used += needed;
	}
	fuse_reply_buf(request, entries, used);
}

static void read_piece(const struct source *source, uint64_t number, uint8_t *out)
{
	struct piece *piece = &source->pieces[number];
	size_t size = piece_size(source, number);
	image_read(&source->image, number * PIECE_BYTES, size, out);
	piece->hash = XXH3_128bits(out, size);
	piece->used_bytes = (uint32_t)save_used_bytes(out, size);
	piece->hashed = true;
	saver->done_bytes += size;
	progress(saver->done_bytes, saver->total_bytes);
}

static void on_open(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *info)
{
	struct file file = file_of(inode);
	size_t slot = 0, size = (size_t)status_of(file).st_size;
	while (slot < OPEN_MAX && contents[slot] != NULL)
		slot++;
	if (slot == OPEN_MAX || size == 0 || (contents[slot] = malloc(size)) == NULL) {
		fuse_reply_err(request, ENOMEM);
		return;
	}
	if (file.kind == PIECE)
		read_piece(&saver->sources[file.disk], file.number, contents[slot]);
	else
		image_read(&(struct image){.title = DATA_FILE, .fd = saver->pipe}, 0, size,
		           contents[slot]);
	info->fh = slot;
	info->direct_io = true;
	fuse_reply_open(request, info);
}

static void on_read(fuse_req_t request, fuse_ino_t inode, size_t size, off_t offset,
                    struct fuse_file_info *info)
{
	uint64_t end = (uint64_t)status_of(file_of(inode)).st_size,
		 at = smaller((uint64_t)offset, end);
	fuse_reply_buf(request, (const char *)contents[info->fh] + at, smaller(size, end - at));
}

static void on_release(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *info)
{
	free(contents[info->fh]);
	contents[info->fh] = NULL;
	fuse_reply_err(request, 0);
}

/* restic's exit code tells the outcome. */
void piece_files_serve(struct saver *s, int fuse, uint8_t run)
{
	static const struct fuse_lowlevel_ops operations = {.lookup = on_lookup,
	                                                    .getattr = on_getattr,
	                                                    .readdir = on_readdir,
	                                                    .open = on_open,
	                                                    .read = on_read,
	                                                    .release = on_release};
	saver = s;
	this_run = run;
	fuse_serve(fuse, &operations);
}

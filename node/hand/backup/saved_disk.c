#include "node/hand/backup/saved_disk.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TAR_BLOCK 512
#define BLOCK_BYTES 4096
#define BLOCKS_IN_PIECE (PIECE_BYTES / BLOCK_BYTES)
/* The largest journal that mke2fs makes by default. */
#define WRITTEN_BYTES_MAX ((uint64_t)1 << 30)

/* libarchive has read the map of a sparse member, and stands at the beginning of its data. */
static void map_member(struct archive *tar, struct archive_entry *entry, struct saved_disk *disk)
{
	size_t count = (size_t)archive_entry_sparse_reset(entry);
	uint64_t in_tar = (uint64_t)archive_filter_bytes(tar, 0), end = 0;
	la_int64_t offset = 0, size = archive_entry_size(entry);
	if ((uint64_t)size != disk->size_bytes)
		fail(DAMAGED "%s has the wrong size", disk->target);
	disk->range_count = count > 0 ? count : 1;
	disk->ranges = calloc(disk->range_count, sizeof *disk->ranges);
	if (disk->ranges == NULL)
		fail("out of memory");
	for (size_t i = 0; i < disk->range_count; i++) {
		if (count > 0)
			archive_entry_sparse_next(entry, &offset, &size);
		if ((uint64_t)offset < end)
			fail(DAMAGED "the map of %s is wrong", disk->target);
		disk->ranges[i] = (struct saved_range){(uint64_t)offset, (uint64_t)size, in_tar};
		in_tar += (uint64_t)size;
		end = (uint64_t)offset + (uint64_t)size;
	}
	if (archive_read_data_skip(tar) != ARCHIVE_OK ||
	    (uint64_t)archive_filter_bytes(tar, 0) - in_tar >= TAR_BLOCK)
		fail(DAMAGED "the map of %s is wrong", disk->target);
}

/* The tar has the disks in the order of the manifest. */
static void map_tar(int fd, struct saved_disk *disks, size_t count)
{
	char name[VM_TARGET_MAX + 8];
	struct archive_entry *entry;
	struct archive *tar = archive_read_new();
	if (tar == NULL || archive_read_support_format_tar(tar) != ARCHIVE_OK ||
	    archive_read_open_fd(tar, fd, BLOCK_BYTES) != ARCHIVE_OK)
		restic_fail_reading();
	for (struct saved_disk *disk = disks; disk < disks + count; disk++) {
		say(name, sizeof name, "%s.raw", disk->target);
		do {
			if (archive_read_next_header(tar, &entry) != ARCHIVE_OK ||
			    archive_entry_pathname(entry) == NULL)
				restic_fail_reading();
		} while (strcmp(archive_entry_pathname(entry), name) != 0);
		map_member(tar, entry, disk);
	}
	archive_read_free(tar);
}

size_t saved_disks_open(int mounted, const json_t *manifest, struct saved_disk out[VM_DISKS_MAX])
{
	char path[PATH_MAX];
	const json_t *disks = json_object_get(manifest, "disks");
	size_t count = json_array_size(disks);
	bool has_pieces = json_integer_value(json_object_get(manifest, "format")) == PIECES_FORMAT;
	if (count == 0 || count > VM_DISKS_MAX)
		fail(DAMAGED "its manifest has %zu disks", count);
	for (size_t i = 0; i < count; i++) {
		const json_t *disk = json_array_get(disks, i);
		const char *target = backup_text(disk, "target");
		say(path, sizeof path, "ids/%s/%s", backup_text(manifest, "data"),
		    has_pieces ? target : &DATA_FILE[1]);
		out[i] = (struct saved_disk){
		    .target = target,
		    .size_bytes = (uint64_t)json_integer_value(json_object_get(disk, "size")),
		    .fd = has_pieces || i == 0 ? openat(mounted, path, O_RDONLY | O_CLOEXEC)
		                               : out[0].fd};
		if (out[i].fd < 0)
			restic_fail_reading();
	}
	if (!has_pieces)
		map_tar(out[0].fd, out, count);
	return count;
}

/* ---- reading ---- */

static void read_whole(int fd, uint64_t offset, size_t size, uint8_t *out)
{
	for (size_t done = 0; done < size;) {
		ssize_t got = pread(fd, out + done, size - done, (off_t)(offset + done));
		if (got <= 0)
			restic_fail_reading();
		done += (size_t)got;
	}
}

static void read_from_tar(const struct saved_disk *disk, uint64_t offset, size_t size, uint8_t *out)
{
	size_t low = 0, high = disk->range_count;
	while (low < high) {
		size_t middle = (low + high) / 2;
		if (disk->ranges[middle].offset + disk->ranges[middle].size <= offset)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < disk->range_count && disk->ranges[low].offset < offset + size; low++) {
		const struct saved_range *range = &disk->ranges[low];
		uint64_t start = range->offset > offset ? range->offset : offset;
		read_whole(disk->fd, range->in_tar + start - range->offset,
		           smaller(range->offset + range->size, offset + size) - start,
		           out + (start - offset));
	}
}

static void read_from_pieces(const struct saved_disk *disk, uint64_t offset, size_t size,
                             uint8_t *out)
{
	char path[48];
	for (size_t done = 0, part; done < size; done += part) {
		unsigned long long number = (offset + done) / PIECE_BYTES;
		part = smaller(size - done, PIECE_BYTES - (offset + done) % PIECE_BYTES);
		say(path, sizeof path, GROUP_NAME "/" PIECE_NAME, number / PIECES_IN_GROUP, number);
		int fd = openat(disk->fd, path, O_RDONLY | O_CLOEXEC);
		if (fd < 0 && errno == ENOENT)
			continue;
		read_whole(fd, (offset + done) % PIECE_BYTES, part, out + done);
		close(fd);
	}
}

struct written_piece {
	uint8_t *blocks[BLOCKS_IN_PIECE];
};

static uint8_t *written_block(const struct saved_disk *disk, uint64_t number)
{
	const struct written_piece *piece =
	    disk->written != NULL ? disk->written[number / BLOCKS_IN_PIECE] : NULL;
	return piece != NULL ? piece->blocks[number % BLOCKS_IN_PIECE] : NULL;
}

void saved_disk_read(const struct saved_disk *disk, uint64_t offset, size_t size, uint8_t *out)
{
	memset(out, 0, size);
	if (disk->ranges != NULL)
		read_from_tar(disk, offset, size, out);
	else
		read_from_pieces(disk, offset, size, out);
	for (size_t done = 0, part; done < size; done += part) {
		const uint8_t *block = written_block(disk, (offset + done) / BLOCK_BYTES);
		size_t within = (offset + done) % BLOCK_BYTES;
		part = smaller(size - done, BLOCK_BYTES - within);
		if (block != NULL)
			memcpy(out + done, block + within, part);
	}
}

/* ---- writing ---- */

static void *allocate(size_t size)
{
	static uint64_t total;
	total += size;
	return total <= WRITTEN_BYTES_MAX ? calloc(1, size) : NULL;
}

static uint8_t *add_block(struct saved_disk *disk, uint64_t number, bool is_replaced)
{
	uint64_t offset = number * BLOCK_BYTES;
	if (disk->written == NULL)
		disk->written = allocate((disk->size_bytes / PIECE_BYTES + 1) * sizeof(void *));
	if (disk->written == NULL)
		return NULL;
	struct written_piece **piece = &disk->written[number / BLOCKS_IN_PIECE];
	if (*piece == NULL)
		*piece = allocate(sizeof **piece);
	uint8_t *block = *piece != NULL ? allocate(BLOCK_BYTES) : NULL;
	if (block == NULL)
		return NULL;
	if (!is_replaced)
		saved_disk_read(disk, offset, smaller(BLOCK_BYTES, disk->size_bytes - offset),
		                block);
	(*piece)->blocks[number % BLOCKS_IN_PIECE] = block;
	return block;
}

bool saved_disk_write(struct saved_disk *disk, uint64_t offset, struct bytes data)
{
	for (size_t done = 0, part; done < data.size; done += part) {
		uint64_t number = (offset + done) / BLOCK_BYTES;
		size_t within = (offset + done) % BLOCK_BYTES;
		part = smaller(data.size - done, BLOCK_BYTES - within);
		uint8_t *block = written_block(disk, number);
		if (block == NULL && (block = add_block(disk, number, part == BLOCK_BYTES)) == NULL)
			return false;
		memcpy(block + within, data.data + done, part);
	}
	return true;
}

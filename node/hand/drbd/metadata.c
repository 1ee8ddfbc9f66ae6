/*
 * metadata.c: finds DRBD's superblock and bitmap, and changes the superblock of a detached disk.
 */
#include "node/hand/drbd/metadata.h"

#include <endian.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/drbd/recover.h"

#define INDEX_BYTES (UINT64_C(128) << 20) /* of each slot in `meta-disk DEVICE[INDEX]` */
#define MAGIC_PREFIX 0x837402             /* A fourth byte gives the version. */
#define VERSION_9 0x6d
#define FLAG_CONSISTENT 1
#define FLAG_FULL_SYNC 8
#define FLAG_WAS_UP_TO_DATE 16

/* Big-endian and without a checksum. DRBD 8 and 9 have these fields in the same places. */
struct superblock {
	alignas(BITMAP_BLOCK) uint64_t sectors;
	uint64_t identifiers[6];
	uint32_t flags, magic, metadata_sectors, log_offset, log_extents, bitmap_offset;
	uint32_t bytes_per_bit, request_size, peers; /* `peers` only in DRBD 9 */
};

static bool open_disk(const char *path, struct block_device *out)
{
	*out = (struct block_device){open(path, O_RDONLY | O_DIRECT | O_CLOEXEC), path, 0};
	if (out->fd >= 0)
		out->size = (uint64_t)lseek(out->fd, 0, SEEK_END);
	return out->fd >= 0;
}

bool disk_read(const char *path, uint64_t offset, size_t size, void *out)
{
	struct block_device disk;
	if (!open_disk(path, &disk))
		return false;
	bool complete = block_read(&disk, offset, size, out);
	close(disk.fd);
	return complete;
}

/* Warnings may precede the answer. */
static void configured(const struct resource *resource, const char *query,
                       char out[DEVICE_PATH_MAX + 1])
{
	const char *text = run(WORDS("drbdadm", query, resource->row.name));
	for (const char *end; (end = strchr(text, '\n')) != NULL && end[1] != '\0';)
		text = end + 1;
	say(out, DEVICE_PATH_MAX + 1, "%.*s", (int)strcspn(text, "\n"), text);
}

bool metadata_find(const struct resource *resource, struct metadata *out)
{
	char index[DEVICE_PATH_MAX + 1] = "internal";
	struct block_device disk;
	struct superblock super;
	memcpy(out->disk, resource->own->backing, sizeof out->disk);
	if (resource->row.adopted) {
		configured(resource, "sh-ll-dev", out->disk);
		configured(resource, "sh-md-idx", index);
	}
	bool internal = strcmp(index, "internal") == 0;
	if (internal)
		memcpy(out->path, out->disk, sizeof out->path);
	else
		configured(resource, "sh-md-dev", out->path);
	if (!open_disk(out->path, &disk))
		return false;
	/* The index "flexible" counts as 0. */
	out->superblock = internal ? (disk.size / BITMAP_BLOCK - 1) * BITMAP_BLOCK
	                           : strtoull(index, NULL, 10) * INDEX_BYTES;
	bool complete = block_read(&disk, out->superblock, sizeof super, &super);
	close(disk.fd);
	if (!complete || be32toh(super.magic) >> 8 != MAGIC_PREFIX ||
	    be32toh(super.bytes_per_bit) != BITMAP_BLOCK)
		return false;
	out->size = be64toh(super.sectors) * 512;
	out->consistent = (be32toh(super.flags) & FLAG_CONSISTENT) != 0;
	out->outdated = out->consistent && (be32toh(super.flags) & FLAG_WAS_UP_TO_DATE) == 0;
	out->bitmap =
	    out->superblock + (uint64_t)((int64_t)(int32_t)be32toh(super.bitmap_offset) * 512);
	/* The bitmaps of several peers are interleaved. */
	return (be32toh(super.magic) & 0xff) != VERSION_9 || be32toh(super.peers) == 1;
}

/* O_EXCL fails while DRBD has the disk attached. Both fields lie in the first sector. */
static bool change(const struct metadata *metadata, uint64_t size, uint32_t more_flags)
{
	struct superblock super;
	int claim = open(metadata->disk, O_RDONLY | O_EXCL | O_CLOEXEC);
	if (claim < 0)
		return false;
	int fd = open(metadata->path, O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC);
	bool done =
	    fd >= 0 && pread(fd, &super, sizeof super, (off_t)metadata->superblock) == sizeof super;
	if (done) {
		super.sectors = htobe64(size / 512);
		super.flags |= htobe32(more_flags);
		done =
		    pwrite(fd, &super, sizeof super, (off_t)metadata->superblock) == sizeof super;
	}
	if (fd >= 0)
		close(fd);
	close(claim);
	return done;
}

bool metadata_set_size(struct metadata *metadata, uint64_t size)
{
	metadata->size = size;
	return change(metadata, size, 0);
}

bool metadata_request_full_resync(const struct metadata *metadata)
{
	return change(metadata, metadata->size, FLAG_FULL_SYNC);
}

static const char *run_drbdmeta(const struct resource *resource, const char *command,
                                const char *argument)
{
	return run(WORDS("drbdmeta", "--force", resource->minor, "v08", resource->own->backing,
	                 "internal", command, argument));
}

struct drbd_generation metadata_generation(const struct resource *resource)
{
	struct drbd_generation generation;
	if (!drbd_generation_parse(run_drbdmeta(resource, "get-gi", NULL), &generation))
		fail("cannot read the generation identifiers on %s", resource->own->backing);
	return generation;
}

void metadata_set_fields(const struct resource *resource, const char *fields)
{
	run_drbdmeta(resource, "set-gi", fields);
}

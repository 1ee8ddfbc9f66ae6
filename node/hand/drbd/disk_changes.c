/*
 * disk_changes.c: finds the changed parts of a device in DRBD 8's internal metadata.
 *
 * The bitmap has one bit for each block written since the peer was lost. A Primary writes it to
 * disk lazily: a bit that is missing there lies in an extent named by the activity log. Bits are
 * never cleared without a peer, so the bitmap on disk is complete once it has the kernel's count.
 */
#include <stdlib.h>
#include <string.h>

#include "node/hand/drbd/disk_layout.h"
#include "node/hand/lvm/lvm_helper.h"

#define SECTOR 512
#define BLOCK UINT64_C(4096)
#define EXTENT (UINT64_C(4) << 20)
#define MAGIC_CLEAN 0x8374026b
#define MAGIC_IN_USE 0x8374026c
#define MAGIC_TRANSACTION 0x69cb65a2
#define TRANSACTIONS_MAX 1024 /* the default log has 8 */

/* Offsets in the superblock, and in a transaction of the activity log. */
enum { SUPER_MAGIC = 60, SUPER_LOG = 68, SUPER_BITMAP = 76, SUPER_BYTES_PER_BIT = 80 };
enum { TRANSACTION_TYPE = 12, TRANSACTION_EXTENTS = 164 };

struct changes {
	uint8_t *bitmap; /* NULL: unknown */
	bool *active;    /* for each extent; NULL if the bitmap is complete */
};

static uint32_t big_endian(const uint8_t *bytes)
{
	return (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 |
	       bytes[3];
}

static uint64_t marked_bytes(const uint8_t *bitmap, uint64_t offset, uint64_t size)
{
	uint64_t count = 0, end = (offset + size + BLOCK - 1) / BLOCK, word;
	for (uint64_t bit = offset / BLOCK; bit < end;) {
		if (bit % 64 == 0 && end - bit >= 64) {
			memcpy(&word, bitmap + bit / 8, sizeof word);
			count += (uint64_t)__builtin_popcountll(word);
			bit += 64;
		} else {
			count += bitmap[bit / 8] >> bit % 8 & 1;
			bit++;
		}
	}
	return count * BLOCK;
}

static bool *read_activity_log(const struct disk_source *disk, uint64_t start, uint64_t end)
{
	uint64_t extent_count = disk->data_size / EXTENT + 1;
	bool *active = allocated(calloc(extent_count, sizeof *active));
	bool readable = (end - start) / BLOCK <= TRANSACTIONS_MAX, any = false;
	uint8_t block[BLOCK];
	for (uint64_t offset = start; readable && offset < end; offset += BLOCK) {
		readable = disk->read(disk->context, offset, BLOCK, block);
		if (!readable || big_endian(block) != MAGIC_TRANSACTION ||
		    block[TRANSACTION_TYPE] != 0)
			continue;
		for (size_t i = TRANSACTION_EXTENTS; i < BLOCK; i += 4) {
			if (big_endian(block + i) < extent_count)
				any = active[big_endian(block + i)] = true;
		}
	}
	if (!readable || !any) /* The log can be turned off. */
		memset(active, true, extent_count);
	return active;
}

static struct changes read_changes(const struct disk_source *disk, uint64_t counted_bytes)
{
	struct changes changes = {NULL, NULL};
	uint8_t super[BLOCK];
	uint64_t at = disk->size / BLOCK * BLOCK - BLOCK;
	if (at < disk->data_size || !disk->read(disk->context, at, BLOCK, super))
		return changes;
	uint32_t magic = big_endian(super + SUPER_MAGIC);
	/* Both offsets are negative numbers of sectors. */
	uint64_t bitmap_back = (uint64_t)(0 - big_endian(super + SUPER_BITMAP)) * SECTOR;
	uint64_t log_back = (uint64_t)(0 - big_endian(super + SUPER_LOG)) * SECTOR;
	size_t size = (disk->data_size + 8 * BLOCK - 1) / (8 * BLOCK);
	if ((magic != MAGIC_CLEAN && magic != MAGIC_IN_USE) ||
	    big_endian(super + SUPER_BYTES_PER_BIT) != BLOCK ||
	    bitmap_back > at - disk->data_size || log_back + size > bitmap_back)
		return changes;
	uint8_t *bitmap = allocated(malloc(size + 1));
	if (!disk->read(disk->context, at - bitmap_back, size, bitmap)) {
		free(bitmap);
		return changes;
	}
	changes.bitmap = bitmap;
	if (marked_bytes(bitmap, 0, disk->data_size) != counted_bytes)
		changes.active = read_activity_log(disk, at - log_back, at);
	return changes;
}

static void mark_range(const struct changes *changes, struct disk_range range,
                       struct split_part *part)
{
	bool possibly = changes->bitmap == NULL;
	if (changes->bitmap != NULL) {
		/* In a partition that begins at sector 63, neighbours share the block between them.
		 */
		uint64_t first = (range.offset + BLOCK - 1) / BLOCK * BLOCK;
		uint64_t end = (range.offset + range.size) / BLOCK * BLOCK;
		if (first < end)
			part->changed_bytes += marked_bytes(changes->bitmap, first, end - first);
		possibly = marked_bytes(changes->bitmap, range.offset, range.size) > 0;
	}
	for (uint64_t i = range.offset / EXTENT;
	     changes->active != NULL && i * EXTENT < range.offset + range.size; i++)
		possibly |= changes->active[i];
	if (part->changed_bytes > 0)
		part->change = SPLIT_CHANGED;
	else if (possibly)
		part->change = SPLIT_POSSIBLY;
}

static int by_offset(const void *a, const void *b)
{
	const struct disk_range *first = a, *second = b;
	return (first->offset > second->offset) - (first->offset < second->offset);
}

static void add_changed_extents(struct disk_layout *layout, const struct changes *changes,
                                uint64_t offset, uint64_t end)
{
	for (; offset < end; offset += EXTENT) {
		struct disk_range range = {0, offset,
		                           end - offset < EXTENT ? end - offset : EXTENT};
		struct split_part probe = {0};
		mark_range(changes, range, &probe);
		if (probe.change != SPLIT_UNCHANGED)
			layout_add_range(layout, range.offset, range.size);
	}
}

static void add_unallocated(struct disk_layout *layout, const struct changes *changes,
                            uint64_t size)
{
	size_t count = layout->range_count;
	struct disk_range *sorted = allocated(calloc(count, sizeof *sorted));
	uint64_t offset = 0;
	memcpy(sorted, layout->ranges, count * sizeof *sorted);
	qsort(sorted, count, sizeof *sorted, by_offset);
	layout_add_part(layout, SPLIT_PART_UNALLOCATED);
	for (size_t i = 0; i < count; i++) {
		add_changed_extents(layout, changes, offset, sorted[i].offset);
		offset = sorted[i].offset + sorted[i].size;
	}
	add_changed_extents(layout, changes, offset, size);
	free(sorted);
}

bool layout_mark_changes(struct disk_layout *layout, const struct disk_source *disk,
                         bool use_bitmap)
{
	struct split_report *report = &layout->report;
	struct changes changes = {NULL, NULL};
	if (use_bitmap && !report->by_volume) {
		report->parts[0].changed_bytes = report->changed_bytes;
		report->parts[0].change =
		    report->changed_bytes > 0 ? SPLIT_CHANGED : SPLIT_UNCHANGED;
		report->exact = true;
		return true;
	}
	if (use_bitmap)
		changes = read_changes(disk, report->changed_bytes);
	if (report->by_volume)
		add_unallocated(layout, &changes, disk->data_size);
	for (size_t i = 0; i < layout->range_count; i++)
		mark_range(&changes, layout->ranges[i], &report->parts[layout->ranges[i].part]);
	bool known = changes.bitmap != NULL;
	report->exact = known && changes.active == NULL;
	free(changes.bitmap);
	free(changes.active);
	return known;
}

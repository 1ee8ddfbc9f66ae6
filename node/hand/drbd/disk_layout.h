/*
 * disk_layout.h: reads the partition table, the LVM metadata and DRBD's bitmap from a backing disk.
 *
 * The tools cannot do this during a split brain: a Secondary cannot be opened, LVM must not scan a
 * backing disk, and drbdmeta does not dump the metadata of a disk in use. Nothing here writes.
 * Whatever is not understood is reported as unknown, and then counts as changed.
 */
#ifndef ESSAIM_DISK_LAYOUT_H
#define ESSAIM_DISK_LAYOUT_H

#include "actions/drbd/split_report.h"

struct disk_source {
	/* False: the range cannot be read. */
	bool (*read)(void *context, uint64_t offset, size_t size, void *out);
	void *context;
	uint64_t size;      /* of the backing disk */
	uint64_t data_size; /* of the DRBD device, which starts at offset 0 */
};

/* A range of the DRBD device. The ranges of a part are listed in the part's own order. */
struct disk_range {
	uint32_t part;
	uint64_t offset, size;
};

struct disk_layout {
	struct split_report report;
	struct disk_range *ranges;
	size_t range_count;
};

/* ---- disk_layout.c ---- */

/*
 * Fills in the report's group and parts. False: the device does not consist of plain logical
 * volumes; the name of the group is still set if there is one.
 */
bool layout_read_group(struct disk_layout *layout, const struct disk_source *disk);
/* The same for the text of the metadata, which it modifies. `start`: of the physical volume. */
bool layout_parse_group(struct disk_layout *layout, char *text, uint64_t start, uint64_t data_size);
/* Makes the whole device the only part. */
void layout_set_whole(struct disk_layout *layout, const char *name, uint64_t size);
void layout_add_part(struct disk_layout *layout, const char *name);
/* Appends a range to the last part. */
void layout_add_range(struct disk_layout *layout, uint64_t offset, uint64_t size);
void layout_free(struct disk_layout *layout);

/* ---- disk_changes.c ---- */

/*
 * Attributes the report's changed bytes to its parts, and adds a part for changes outside all of
 * them. False: there is no internal DRBD 8 metadata, or `use_bitmap` is false; then every part is
 * possibly changed.
 */
bool layout_mark_changes(struct disk_layout *layout, const struct disk_source *disk,
                         bool use_bitmap);

#endif

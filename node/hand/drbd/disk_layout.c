#include "node/hand/drbd/disk_layout.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/lvm/lvm_helper.h"
#include "proto/text/text.h"

#define SECTOR ((size_t)512)
#define LABEL_SECTORS 4
#define METADATA_AREA_MAX (UINT64_C(16) << 20) /* LVM's default is 1 MiB */
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+_.-"

void layout_add_part(struct disk_layout *layout, const char *name)
{
	struct split_part *part = &layout->report.parts[layout->report.part_count++];
	*part = (struct split_part){0};
	snprintf(part->name, sizeof part->name, "%s", name);
}

void layout_add_range(struct disk_layout *layout, uint64_t offset, uint64_t size)
{
	uint32_t part = layout->report.part_count - 1;
	layout->ranges = allocated(
	    reallocarray(layout->ranges, layout->range_count + 1, sizeof *layout->ranges));
	layout->ranges[layout->range_count++] = (struct disk_range){part, offset, size};
	layout->report.parts[part].size += size;
}

void layout_free(struct disk_layout *layout)
{
	free(layout->ranges);
	layout->ranges = NULL;
	layout->range_count = layout->report.part_count = 0;
}

void layout_set_whole(struct disk_layout *layout, const char *name, uint64_t size)
{
	layout_free(layout);
	layout->report.by_volume = false;
	layout_add_part(layout, name);
	layout_add_range(layout, 0, size);
}

/* ---- the text of LVM's metadata ---- */

enum depth { IN_GROUP = 1, IN_LIST, IN_VOLUME, IN_SEGMENT };

struct parser {
	struct disk_layout *layout;
	uint64_t start, data_size;
	int depth;
	bool in_physical, in_logical;
	uint32_t physical_count;
	uint64_t extent_size, first_extent; /* bytes */
	uint64_t extent_count;              /* of the segment, until its place is known */
};

static bool number_after(const char *line, const char *prefix, uint64_t *out)
{
	size_t length = strlen(prefix);
	return strncmp(line, prefix, length) == 0 && decimal_parse(line + length, UINT32_MAX, out);
}

static bool open_section(struct parser *p, const char *name)
{
	struct split_report *report = &p->layout->report;
	p->depth++;
	if (strlen(name) > VOLUME_NAME_MAX)
		return false;
	if (p->depth == IN_GROUP) {
		snprintf(report->group, sizeof report->group, "%s", name);
	} else if (p->depth == IN_LIST) {
		p->in_physical = strcmp(name, "physical_volumes") == 0;
		p->in_logical = strcmp(name, "logical_volumes") == 0;
	} else if (p->depth == IN_VOLUME && p->in_physical) {
		return ++p->physical_count == 1;
	} else if (p->depth == IN_VOLUME && p->in_logical) {
		if (report->part_count == SPLIT_VOLUMES_MAX ||
		    strcmp(name, SPLIT_PART_METADATA) == 0 ||
		    strcmp(name, SPLIT_PART_UNALLOCATED) == 0)
			return false;
		layout_add_part(p->layout, name);
	}
	return true;
}

static bool place_segment(struct parser *p, uint64_t extent)
{
	if (p->extent_size == 0 || p->extent_count == 0 || p->first_extent == 0 ||
	    extent + p->extent_count > (p->data_size - p->first_extent) / p->extent_size)
		return false;
	layout_add_range(p->layout, p->first_extent + extent * p->extent_size,
	                 p->extent_count * p->extent_size);
	p->extent_count = 0;
	return true;
}

static bool parse_volume_line(struct parser *p, const char *line)
{
	struct split_part *part = &p->layout->report.parts[p->layout->report.part_count - 1];
	uint64_t number;
	if (p->depth == IN_VOLUME && strncmp(line, "id = ", 5) == 0)
		part->identity = text_hash(line, 0);
	if (p->depth != IN_SEGMENT)
		return true;
	if (number_after(line, "start_extent = ", &number))
		return number * p->extent_size == part->size;
	if (number_after(line, "\"pv0\", ", &number))
		return place_segment(p, number);
	if (number_after(line, "stripe_count = ", &number))
		return number == 1;
	if (number_after(line, "extent_count = ", &number))
		p->extent_count = number;
	return strncmp(line, "type = ", 7) != 0 || strcmp(line + 7, "\"striped\"") == 0;
}

static bool parse_line(struct parser *p, char *line)
{
	size_t length = strspn(line, NAME_CHARACTERS);
	uint64_t number;
	if (length > 0 && strcmp(line + length, " {") == 0) {
		line[length] = '\0';
		return open_section(p, line);
	}
	if (strcmp(line, "}") == 0)
		return --p->depth >= 0 && p->extent_count == 0;
	if (p->depth >= IN_VOLUME && p->in_logical)
		return parse_volume_line(p, line);
	if (p->depth == IN_GROUP && number_after(line, "extent_size = ", &number))
		p->extent_size = number * SECTOR;
	if (p->depth == IN_VOLUME && p->in_physical && number_after(line, "pe_start = ", &number))
		p->first_extent = p->start + number * SECTOR;
	return p->first_extent <= p->data_size;
}

bool layout_parse_group(struct disk_layout *layout, char *text, uint64_t start, uint64_t data_size)
{
	struct parser p = {.layout = layout, .start = start, .data_size = data_size};
	struct split_report *report = &layout->report;
	do {
		char *line = strsep(&text, "\n");
		if (line == NULL)
			return false;
		line += strspn(line, "\t ");
		line[strcspn(line, "\t")] = '\0'; /* Older versions append comments. */
		if (!parse_line(&p, line))
			return false;
	} while (p.depth > 0);
	for (uint32_t i = 0; i < report->part_count; i++) {
		struct split_part *part = &report->parts[i];
		if (part->identity == 0 || part->size == 0)
			return false;
		part->identity = (part->identity ^ part->size) | 1;
	}
	layout_add_part(layout, SPLIT_PART_METADATA);
	layout_add_range(layout, 0, p.first_extent);
	report->by_volume = p.first_extent > 0;
	return report->by_volume;
}

/* ---- the physical volume ---- */

static uint64_t little_endian(const uint8_t *bytes, size_t size)
{
	uint64_t value = 0;
	while (size-- > 0)
		value = value << 8 | bytes[size];
	return value;
}

/* CRC-32 with LVM's initial value. It detects a text that was read while LVM replaced it. */
static uint32_t metadata_checksum(const char *text, size_t size)
{
	uint32_t sum = 0xf597a6cf;
	for (size_t i = 0; i < size; i++) {
		sum ^= (uint8_t)text[i];
		for (int bit = 0; bit < 8; bit++)
			sum = sum >> 1 ^ (sum & 1 ? 0xedb88320 : 0);
	}
	return sum;
}

/* LVM appends each version to a ring, at a sector boundary. `ring` holds two turns of it. */
static void read_history(struct split_report *report, const char *ring, size_t size, size_t current)
{
	size_t heading = strcspn(ring + current, "\n") + 1;
	report->history_count = 0;
	for (size_t back = 0; back < size && report->history_count < SPLIT_HISTORY_MAX;
	     back += SECTOR) {
		const char *text = ring + (current + size - back) % size;
		if (strncmp(text, ring + current, heading) == 0)
			report->history[report->history_count++] = text_hash(text, 0);
	}
}

static bool read_metadata_area(struct disk_layout *layout, const struct disk_source *disk,
                               uint64_t start, const uint8_t *location)
{
	enum { TEXT_OFFSET = 40, TEXT_SIZE = 48, TEXT_CHECKSUM = 56 };
	uint64_t area = start + little_endian(location, 8),
		 area_size = little_endian(location + 8, 8);
	uint8_t header[SECTOR];
	if (area_size <= SECTOR || area_size > METADATA_AREA_MAX ||
	    !disk->read(disk->context, area, SECTOR, header))
		return false;
	size_t ring_size = area_size - SECTOR;
	uint64_t offset = little_endian(header + TEXT_OFFSET, 8) - SECTOR;
	uint64_t size = little_endian(header + TEXT_SIZE, 8);
	if (offset >= ring_size || size > ring_size)
		return false;
	char *ring = allocated(calloc(2 * ring_size + 1, 1));
	bool understood = disk->read(disk->context, area + SECTOR, ring_size, ring);
	memcpy(ring + ring_size, ring, ring_size);
	understood = understood && metadata_checksum(ring + offset, size) ==
	                               little_endian(header + TEXT_CHECKSUM, 4);
	if (understood) {
		read_history(&layout->report, ring, ring_size, offset);
		understood = layout_parse_group(layout, ring + offset, start, disk->data_size);
	}
	free(ring);
	return understood;
}

static bool read_physical_volume(struct disk_layout *layout, const struct disk_source *disk,
                                 uint64_t start)
{
	/* The label is followed by a UUID, a size, one data area and an empty entry. */
	enum { TYPE = 24, FIRST_METADATA_AREA = 32 + 32 + 8 + 16 + 16 };
	uint8_t sectors[LABEL_SECTORS][SECTOR];
	if (start >= disk->data_size || !disk->read(disk->context, start, sizeof sectors, sectors))
		return false;
	for (int i = 0; i < LABEL_SECTORS; i++) {
		if (memcmp(sectors[i], "LABELONE", 8) == 0 &&
		    memcmp(sectors[i] + TYPE, "LVM2 001", 8) == 0)
			return read_metadata_area(layout, disk, start,
			                          sectors[i] + FIRST_METADATA_AREA);
	}
	return false;
}

/* ---- the partition table ---- */

#define PARTITIONS_MAX 128

/* The first sector of each primary DOS partition or GPT partition; 0 for unused entries. */
static void read_partitions(const struct disk_source *disk, uint64_t out[PARTITIONS_MAX])
{
	enum { DOS_TABLE = 446, DOS_ENTRY = 16, DOS_TYPE = 4, DOS_START = 8, DOS_MAGIC = 510 };
	enum { TYPE_GPT = 0xee, GPT_ENTRY = 128, GPT_START = 32 };
	uint8_t head[2 * SECTOR + (size_t)PARTITIONS_MAX * GPT_ENTRY];
	if (!disk->read(disk->context, 0, sizeof head, head) ||
	    little_endian(head + DOS_MAGIC, 2) != 0xaa55)
		return;
	bool gpt = head[DOS_TABLE + DOS_TYPE] == TYPE_GPT;
	for (size_t i = 0; i < (gpt ? PARTITIONS_MAX : 4); i++)
		out[i] = gpt ? little_endian(head + 2 * SECTOR + i * GPT_ENTRY + GPT_START, 8)
		             : little_endian(head + DOS_TABLE + i * DOS_ENTRY + DOS_START, 4);
}

bool layout_read_group(struct disk_layout *layout, const struct disk_source *disk)
{
	struct split_report *report = &layout->report;
	uint64_t starts[PARTITIONS_MAX] = {0};
	uint32_t count = 0;
	report->group[0] = '\0';
	report->partition = 0;
	bool understood = read_physical_volume(layout, disk, 0);
	if (report->group[0] == '\0')
		read_partitions(disk, starts);
	for (uint32_t i = 0; i < PARTITIONS_MAX; i++) {
		count += starts[i] != 0;
		/* The table does not say whether its sectors have 512 or 4096 bytes. */
		for (uint64_t unit = SECTOR;
		     unit <= 4096 && starts[i] != 0 && report->group[0] == '\0'; unit *= 8) {
			report->partition = i + 1;
			understood = read_physical_volume(layout, disk, starts[i] * unit);
		}
	}
	return understood && count <= 1;
}

/*
 * disk_map.c: finds the parts of a disk that may hold data. A tar states them before the data.
 */
#include <errno.h>
#include <libnbd.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/hand/backup/backup.h"

#define HOLE_MIN ((uint64_t)64 << 10)
#define RANGES_MAX 65536                /* bounds our memory and libarchive's */
#define STATUS_SPAN ((uint64_t)1 << 31) /* of one question; NBD's lengths have 32 bits */
#define SECTOR 512

struct mapper {
	struct disk_map map;
	uint64_t size_bytes, position;
	uint64_t hole_bytes; /* Holes up to this size are stored as zeros. */
};

static void append(struct mapper *m, struct data_range range)
{
	struct data_range *last = &m->map.ranges[m->map.count - 1];
	uint64_t reach = last->offset + last->size, end = range.offset + range.size;
	if (range.offset <= reach + m->hole_bytes)
		last->size = (end > reach ? end : reach) - last->offset;
	else
		m->map.ranges[m->map.count++] = range;
}

static void close_small_holes(struct mapper *m)
{
	size_t count = m->map.count;
	m->hole_bytes *= 2;
	m->map.count = 1;
	for (size_t i = 1; i < count; i++)
		append(m, m->map.ranges[i]);
}

static void add_data(struct mapper *m, uint64_t offset, uint64_t size)
{
	uint64_t end = smaller(m->size_bytes, (offset + size + SECTOR - 1) / SECTOR * SECTOR);
	offset -= offset % SECTOR;
	while (m->map.count == RANGES_MAX)
		close_small_holes(m);
	if (offset < end)
		append(m, (struct data_range){offset, end - offset});
}

/* NOLINTBEGIN(readability-non-const-parameter): libnbd defines the signature */
static int note_extents(void *mapper, const char *context, uint64_t offset, uint32_t *entries,
                        size_t count, int *error)
{
	struct mapper *m = mapper;
	for (size_t i = 0; i + 1 < count; i += 2) {
		if ((entries[i + 1] & LIBNBD_STATE_ZERO) == 0)
			add_data(m, m->position, entries[i]);
		m->position += entries[i];
	}
	return 0;
}
/* NOLINTEND(readability-non-const-parameter) */

static void map_export(const struct image *image, struct mapper *m)
{
	nbd_extent_callback callback = {.callback = note_extents, .user_data = m};
	while (m->position < m->size_bytes) {
		uint64_t before = m->position;
		if (nbd_block_status(image->nbd, smaller(m->size_bytes - before, STATUS_SPAN),
		                     before, callback, 0) < 0)
			fail("cannot map '%s': %s", image->title, nbd_get_error());
		if (m->position == before)
			fail("QEMU reports no map of '%s'", image->title);
		progress(0, 0);
	}
}

static void map_file(const struct image *image, struct mapper *m)
{
	while (m->position < m->size_bytes) {
		off_t data = lseek(image->fd, (off_t)m->position, SEEK_DATA);
		if (data < 0 && errno == ENXIO)
			return;
		off_t hole = data < 0 ? -1 : lseek(image->fd, data, SEEK_HOLE);
		if (hole <= data) { /* A block device has no holes. */
			data = (off_t)m->position;
			hole = (off_t)m->size_bytes;
		}
		add_data(m, (uint64_t)data, (uint64_t)(hole - data));
		m->position = (uint64_t)hole;
	}
}

static void map_allocation(const struct allocation *allocation, struct mapper *m)
{
	for (uint64_t unit = 0; unit < allocation->units; unit++) {
		if (allocation_has(allocation, unit))
			add_data(m, unit * allocation->unit_bytes, allocation->unit_bytes);
	}
}

struct disk_map disk_map_of(const struct image *image, const struct allocation *allocation)
{
	struct mapper m = {.map.ranges = calloc(RANGES_MAX, sizeof(struct data_range)),
	                   .size_bytes = image->size_bytes,
	                   .hole_bytes = HOLE_MIN};
	if (m.map.ranges == NULL)
		fail("out of memory");
	/* libarchive takes an empty map for a file without holes. */
	m.map.ranges[m.map.count++] = (struct data_range){0, smaller(m.size_bytes, IMAGE_BLOCK)};
	if (allocation != NULL)
		map_allocation(allocation, &m);
	else if (image->nbd != NULL)
		map_export(image, &m);
	else
		map_file(image, &m);
	for (size_t i = 0; i < m.map.count; i++)
		m.map.data_bytes += m.map.ranges[i].size;
	return m.map;
}

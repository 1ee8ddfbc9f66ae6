/*
 * disk_map.c: finds the parts of a disk that may hold data. A tar states them before the data.
 */
#include <errno.h>
#include <libnbd.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/hand/backup/backup.h"

/* Smaller holes are stored as zeros. This bounds the map, and with it our memory. */
#define HOLE_MIN ((uint64_t)64 << 10)
#define RANGES_MAX 65536
#define STATUS_SPAN ((uint64_t)1 << 31) /* of one question; NBD's lengths have 32 bits */
#define SECTOR 512

struct mapper {
	struct disk_map map;
	uint64_t size_bytes, position;
};

static void add_data(struct mapper *m, uint64_t offset, uint64_t size)
{
	struct disk_map *map = &m->map;
	uint64_t end = smaller(m->size_bytes, (offset + size + SECTOR - 1) / SECTOR * SECTOR);
	offset -= offset % SECTOR;
	if (offset >= end)
		return;
	struct data_range *last = &map->ranges[map->count - 1];
	uint64_t reach = last->offset + last->size;
	if (offset <= reach + HOLE_MIN + m->size_bytes / RANGES_MAX)
		last->size = (end > reach ? end : reach) - last->offset;
	else
		map->ranges[map->count++] = (struct data_range){offset, end - offset};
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

struct disk_map disk_map_of(const struct image *image)
{
	struct mapper m = {.map.ranges = calloc(RANGES_MAX + 2, sizeof(struct data_range)),
	                   .size_bytes = image->size_bytes};
	if (m.map.ranges == NULL)
		fail("out of memory");
	/* libarchive takes an empty map for a file without holes. */
	m.map.ranges[m.map.count++] = (struct data_range){0, smaller(m.size_bytes, IMAGE_BLOCK)};
	if (image->nbd != NULL)
		map_export(image, &m);
	else
		map_file(image, &m);
	for (size_t i = 0; i < m.map.count; i++)
		m.map.data_bytes += m.map.ranges[i].size;
	return m.map;
}

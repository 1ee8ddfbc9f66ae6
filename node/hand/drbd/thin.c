/*
 * thin.c: keeps a copy in a thin pool thin during a resync, and checks the room in the pool.
 *
 * The target of a resync can discard a chunk for which the source has only zeros. That is not safe
 * in a pool that does not zero new chunks: a later write to a part of the chunk would turn the
 * other zeros into old data.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "node/hand/drbd/copies.h"
#include "node/hand/drbd/mapper.h"

#define REQUEST_MAX (1U << 20) /* of a resync */
#define PROGRESS_STEP (256U << 20)
#define DISCARD_LIMIT (1U << 30)

struct pool {
	dev_t volume, device;
	uint64_t chunk;
	bool zeroes, discards;
};

/* The kernel separates the numbers by spaces, colons and slashes. */
static uint64_t number_at(const char *text, int position)
{
	for (int i = 0; i < position; i++) {
		text += strcspn(text, " :/");
		text += *text != '\0';
	}
	return strtoull(text, NULL, 10);
}

/* False: the backing volume is not an active thin volume. */
static bool find_pool(const struct resource *resource, struct pool *out)
{
	struct stat file;
	if (resource->own->pool[0] == '\0' || stat(resource->own->backing, &file) != 0)
		return false;
	const char *table = mapper_describe(file.st_rdev, "thin", false);
	if (table == NULL)
		return false;
	out->volume = file.st_rdev;
	out->device = makedev((unsigned)number_at(table, 0), (unsigned)number_at(table, 1));
	table = mapper_describe(out->device, "thin-pool", false);
	if (table == NULL)
		return false;
	out->chunk = number_at(table, 4) * 512;
	out->zeroes = strstr(table, "skip_block_zeroing") == NULL;
	out->discards = strstr(table, "ignore_discard") == NULL;
	return out->chunk != 0;
}

uint64_t thin_prepare_resync(const struct resource *resource)
{
	char path[96];
	struct pool pool;
	if (!find_pool(resource, &pool) || !pool.zeroes || !pool.discards ||
	    REQUEST_MAX % pool.chunk != 0)
		return 0;
	/* DRBD 8.4 computes this limit in 32 bits, so the 16 GiB of Linux 6.1 turn discards off. */
	say(path, sizeof path, "/sys/dev/block/%u:%u/queue/discard_max_bytes", major(pool.volume),
	    minor(pool.volume));
	if (file_number(path) > UINT32_MAX)
		file_set_number(path, DISCARD_LIMIT);
	return (uint32_t)file_number(path) >= pool.chunk ? pool.chunk : 0;
}

bool thin_pool_zeroes(const struct resource *resource)
{
	struct pool pool;
	return find_pool(resource, &pool) && pool.zeroes;
}

bool thin_exposes_old_data(const struct resource *resource)
{
	struct pool pool;
	return find_pool(resource, &pool) && !pool.zeroes;
}

/* BLKZEROOUT is refused while DRBD has claimed the device. */
void thin_fill_with_zeros(const struct resource *resource)
{
	static alignas(4096) uint8_t zeros[REQUEST_MAX];
	uint64_t size = resource->row.size / 4096 * 4096;
	int fd = open(resource->own->backing, O_WRONLY | O_DIRECT | O_CLOEXEC);
	bool written = fd >= 0;
	for (uint64_t at = 0; written && at < size; at += sizeof zeros) {
		size_t length = size - at < sizeof zeros ? size - at : sizeof zeros;
		written = pwrite(fd, zeros, length, (off_t)at) == (ssize_t)length;
		if (at % PROGRESS_STEP == 0)
			report_progress(at, size);
	}
	if (!written || fsync(fd) != 0)
		fail("cannot write %s: %s", resource->own->backing, strerror(errno));
	close(fd);
}

uint64_t thin_allocated(const struct resource *resource)
{
	struct pool pool;
	const char *status =
	    find_pool(resource, &pool) ? mapper_describe(pool.volume, "thin", true) : NULL;
	return status == NULL ? resource->row.size : number_at(status, 0) * 512;
}

void thin_require_room(const struct resource *resource, uint64_t size, uint64_t data)
{
	char has[SIZE_SAID], needs[SIZE_SAID];
	struct pool pool;
	if (resource->own->pool[0] == '\0')
		return;
	bool stays_thin = thin_prepare_resync(resource) != 0;
	uint64_t needed = stays_thin ? data : size;
	const char *status =
	    find_pool(resource, &pool) ? mapper_describe(pool.device, "thin-pool", true) : NULL;
	if (status == NULL)
		refuse("cannot find the thin pool beneath %s: lvs -a", resource->own->backing);
	uint64_t available = (number_at(status, 4) - number_at(status, 3)) * pool.chunk;
	if (available < needed)
		refuse("not enough space: the thin pool '%s' has %s free, and the synchronization "
		       "needs %s%s: extend the pool with lvextend",
		       resource->own->pool, size_say(available, false, has),
		       size_say(needed, true, needs),
		       stays_thin ? ""
		                  : ", because a copy cannot stay thin there (lvs "
		                    "-o+zero,discards,chunk_size)");
}

/*
 * block_io.c: reads block devices, and copies parts between a device and their undo copies.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/drbd/recover.h"

#define ALIGNMENT ((size_t)4096)
#define CHUNK ((size_t)1 << 20)
#define PROGRESS_EVERY (500 * MILLISECOND)

struct block_device block_open(const char *path, bool writable)
{
	int fd = open(path, (writable ? O_RDWR | O_EXCL : O_RDONLY) | O_DIRECT | O_CLOEXEC);
	off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (size < 0)
		fail("cannot open %s: %s", path, strerror(errno));
	return (struct block_device){fd, path, (uint64_t)size};
}

void block_close(const struct block_device *device)
{
	bool written = (fcntl(device->fd, F_GETFL) & O_ACCMODE) != O_RDONLY;
	if ((written && fsync(device->fd) != 0) || close(device->fd) != 0)
		fail("cannot write %s: %s", device->path, strerror(errno));
}

bool block_read(void *device, uint64_t offset, size_t size, void *out)
{
	const struct block_device *from = device;
	size_t lead = offset % ALIGNMENT,
	       padded = (lead + size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
	if (offset > from->size || size > from->size - offset)
		return false;
	uint8_t *buffer = allocated(aligned_alloc(ALIGNMENT, padded));
	bool complete =
	    pread(from->fd, buffer, padded, (off_t)(offset - lead)) >= (ssize_t)(lead + size);
	if (complete)
		memcpy(out, buffer + lead, size);
	free(buffer);
	return complete;
}

struct position {
	const struct block_device *device;
	uint64_t offset;
};

static void check_io(ssize_t result, size_t size, const char *verb, struct position at)
{
	if (result != (ssize_t)size)
		fail("cannot %s %s at byte %llu: %s", verb, at.device->path,
		     (unsigned long long)at.offset,
		     result < 0 ? strerror(errno) : "it is too small");
}

/* Narrows a read error down to its block. */
static void read_chunk(struct position at, size_t size, uint8_t *out)
{
	ssize_t result = pread(at.device->fd, out, size, (off_t)at.offset);
	for (uint64_t offset = at.offset; result < 0 && offset < at.offset + size;
	     offset += ALIGNMENT) {
		if (pread(at.device->fd, out, ALIGNMENT, (off_t)offset) < 0 &&
		    (errno == EIO || errno == ENODATA))
			fail("sector %llu of %s is unreadable; save the rest with ddrescue, then "
			     "see --without-undo",
			     (unsigned long long)offset / 512, at.device->path);
	}
	check_io(result, size, "read", at);
}

/* Leaving equal chunks alone keeps a thin copy thin, and makes a repeated transfer cheap. */
static bool transfer_chunk(struct position from, struct position to, size_t size, bool write)
{
	static alignas(ALIGNMENT) uint8_t wanted[CHUNK], present[CHUNK];
	read_chunk(from, size, wanted);
	check_io(pread(to.device->fd, present, size, (off_t)to.offset), size, "read", to);
	bool equal = memcmp(wanted, present, size) == 0;
	if (!equal && write)
		check_io(pwrite(to.device->fd, wanted, size, (off_t)to.offset), size, "write", to);
	return equal;
}

static void advance(struct part_transfer *transfer, size_t size)
{
	static instant due;
	transfer->done += size;
	if (monotonic_now() < due)
		return;
	due = monotonic_now() + PROGRESS_EVERY;
	report_progress(transfer->done, transfer->total);
}

bool transfer_part(struct part_transfer *transfer, const struct disk_layout *layout, uint32_t part,
                   const char *copy_path)
{
	struct block_device copy = block_open(copy_path, transfer->mode == TRANSFER_SAVE);
	struct position in_copy = {&copy, 0};
	bool equal = true;
	for (size_t i = 0; i < layout->range_count; i++) {
		const struct disk_range *range = &layout->ranges[i];
		for (uint64_t done = 0; range->part == part && done < range->size; done += CHUNK) {
			struct position on_disk = {&transfer->disk, range->offset + done};
			size_t size = range->size - done < CHUNK ? range->size - done : CHUNK;
			if (transfer->mode == TRANSFER_WRITE_BACK)
				equal &= transfer_chunk(in_copy, on_disk, size, true);
			else
				equal &= transfer_chunk(on_disk, in_copy, size,
				                        transfer->mode == TRANSFER_SAVE);
			in_copy.offset += size;
			advance(transfer, size);
		}
	}
	block_close(&copy);
	return equal;
}

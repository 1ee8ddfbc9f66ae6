/*
 * The filter of a live copy's NBD stream. It must end on any input, and never send more than it
 * got.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/hand/copy/nbd_filter.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t *buffer; /* Allocating it for each input would take most of the time. */
	struct nbd_export export = {.name = "drive-disk0", .size_bytes = (1 << 20) + 512};
	struct nbd_filter filter = {.exports = &export, .export_count = 1, .buffer = buffer};
	int fd = memfd_create("stream", 0);
	ssize_t stored = pwrite(fd, data, size, 0);
	size_t sent = 0;
	for (struct bytes piece; (piece = nbd_filter_read(&filter, fd)).size > 0;)
		sent += piece.size;
	assert(stored == (ssize_t)size && lseek(fd, 0, SEEK_CUR) == stored);
	assert(export.connections > 0 ? sent <= size : sent == size);
	buffer = filter.buffer;
	filter.buffer = NULL;
	nbd_filter_free(&filter);
	close(fd);
	return 0;
}

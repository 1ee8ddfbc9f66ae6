/*
 * image.h: reads and writes a file or device, or through qemu-nbd the disk in a qcow2 image
 * or an image of Ceph.
 * Two threads may use one image. No function returns on failure.
 */
#ifndef ESSAIM_IMAGE_H
#define ESSAIM_IMAGE_H

#include "node/hand/ceph/client.h"
#include "proto/words.h"

#define IMAGE_BLOCK                                                                                \
	((size_t)4096) /* the unit of zero detection, and the alignment of direct I/O              \
	                */
#define IMAGE_WINDOW ((size_t)4 * 1024 * 1024)

struct image {
	const char *title;
	int fd;
	int direct_fd; /* of a target or a changing source; -1 if its file system has no direct I/O
	                */
	struct nbd_handle *nbd;
	uint64_t size_bytes;
	bool secondary; /* `title` is a DRBD Secondary, and `fd` its backing volume */
	char on_ceph[VOLUME_NAME_MAX * 2 +
	             8]; /* its source, if `export` serves it; `fd` is -1 then */
	struct ceph_export export;
};

struct image_window {
	alignas(IMAGE_BLOCK) uint8_t bytes[IMAGE_WINDOW + 2 * IMAGE_BLOCK];
};

void image_open_source(const char *path, bool qcow2, struct image *out);
/* A raw source that another process writes to. */
void image_open_changing(const char *path, struct image *out);
void image_open_target(const char *path, const char *title, bool qcow2, struct image *out);
/* Of a source: a number that changes when it is written to. */
uint64_t image_stamp(const struct image *image);
void image_close(struct image *image);
/* For --image-opts. By default QEMU caches up to 32 MiB of tables for each image of the chain. */
const char *image_qcow2_options(const char *path);

void image_read(const struct image *image, uint64_t offset, size_t size, uint8_t *out);
/* Reads at most IMAGE_WINDOW bytes past the page cache. The result points into `window`. */
const uint8_t *image_read_back(const struct image *image, uint64_t offset, size_t size,
                               struct image_window *window);
void image_write(const struct image *image, uint64_t offset, struct bytes data);
/* A multiple of the chunk size if the device is thin, or lies on a thin one. 0: it has none. */
uint64_t image_allocation_unit(const struct image *image);
void image_sync(const struct image *image);
/* The number of bytes from `offset` on that are known to be zero without reading them. */
uint64_t image_hole(const struct image *image, uint64_t offset);

/* The size of the first blocks of `data` that are all zero, or all not. */
size_t block_run(struct bytes data, bool *out_zero);

static inline uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

#endif

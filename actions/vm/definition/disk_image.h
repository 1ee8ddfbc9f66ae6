/*
 * disk_image.h: identifies the image given to `vm create --image` by its first bytes.
 *
 * Images are downloaded, so they are checked before qemu-img opens them: a qcow2 image can name
 * any file of the host as its backing file or data file.
 */
#ifndef ESSAIM_DISK_IMAGE_H
#define ESSAIM_DISK_IMAGE_H

#include "proto/words.h"

#define DISK_IMAGE_HEAD 512

struct disk_image {
	const char *format;  /* "qcow2" or "raw" */
	uint64_t size_bytes; /* as the guest sees it */
};

/* `head` is the start of a file of `file_bytes`. Returns NULL, or why the image is refused. */
const char *disk_image_identify(struct bytes head, uint64_t file_bytes, struct disk_image *out);

#endif

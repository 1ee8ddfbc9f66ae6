/*
 * binary_formats.h: parsers for the headers of disk images, VMA archives and swtpm's state. They do
 * no I/O. Each returns NULL, or a sentence that says why the input is refused.
 */
#ifndef ESSAIM_IMPORT_BINARY_FORMATS_H
#define ESSAIM_IMPORT_BINARY_FORMATS_H

#include <jansson.h>

#include "proto/words.h"

#define SECTOR 512
#define IMPORT_DISK_MAX ((uint64_t)64 << 40)

uint64_t read_big_endian(const uint8_t *in, size_t size);
uint64_t read_little_endian(const uint8_t *in, size_t size);
bool has_magic(struct bytes in, size_t offset, const char *magic);

/* ---- image_header.c ---- */

#define IMAGE_HEAD 16384
#define VMDK_EXTENTS_MAX 1000 /* qemu-img opens all of them at once. */

struct image_header {
	const char *format;  /* QEMU's name */
	uint64_t size_bytes; /* 0: the header does not say */
	bool descriptor;     /* VMDK text that names other files */
};

/* Refuses an image that would make QEMU open another file. What it does not know is raw. */
const char *image_header_read(struct bytes head, struct image_header *out);
/* Appends {"file", "sectors", "sparse", "offset"} for each extent. `text` is taken apart. */
const char *vmdk_extents_read(char *text, json_t *out_extents);
/* The permanent state in swtpm's single-file format. It is empty if the TPM has never run. */
const char *tpm_state_read(struct bytes volume, struct bytes *out);

/* ---- vma.c: Proxmox's backup format, after vma_spec.txt ---- */

#define VMA_START 12288 /* The header's fixed part. */
#define VMA_HEADER_MAX (2 << 20)
#define VMA_DEVICES 256
#define VMA_CLUSTER 65536
#define VMA_BLOCK 4096
#define VMA_EXTENT_HEADER 512
#define VMA_EXTENT_CLUSTERS 59

/* It points into the header. */
struct vma_header {
	uint8_t uuid[16];
	struct bytes configuration;
	bool has_firewall;
	struct {
		const char *name; /* NULL: there is no such device */
		uint64_t size_bytes;
	} devices[VMA_DEVICES];
};

struct vma_cluster {
	uint8_t device;  /* 0: this entry is not used */
	uint16_t blocks; /* a bit for each block that is stored; the others are zeros */
	uint32_t number;
};

/* 0: it is out of bounds. */
size_t vma_header_size(const uint8_t start[VMA_START]);
const char *vma_header_read(struct bytes in, struct vma_header *out);
const char *vma_extent_read(const struct vma_header *header, const uint8_t in[VMA_EXTENT_HEADER],
                            struct vma_cluster out[VMA_EXTENT_CLUSTERS], size_t *out_data_bytes);

#endif

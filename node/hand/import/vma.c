/*
 * vma.c: the headers of a VMA archive. Numbers are big-endian, except for the lengths of blobs.
 */
#include <nettle/md5.h>
#include <string.h>

#include "node/hand/import/binary_formats.h"

#define DAMAGED "the header of the VMA archive is damaged"
#define CHECKSUM_SIZE 16

enum {
	VERSION = 4,
	UUID = 8,
	CHECKSUM = 32,
	BLOBS_OFFSET = 48,
	BLOBS_SIZE = 52,
	HEADER_SIZE = 56,
	FILE_NAMES = 2044,
	FILE_DATA = 3068,
	DEVICES = 4096,
	DEVICE_SIZE = 32
};
enum { EXTENT_BLOCKS = 6, EXTENT_UUID = 8, EXTENT_CHECKSUM = 24, EXTENT_CLUSTERS = 40 };

/* The MD5 sum is computed with zeros in its own place. */
static bool checksum_fits(struct bytes in, size_t place)
{
	uint8_t sum[CHECKSUM_SIZE] = {0};
	struct md5_ctx md5;
	md5_init(&md5);
	md5_update(&md5, place, in.data);
	md5_update(&md5, sizeof sum, sum);
	md5_update(&md5, in.size - place - sizeof sum, in.data + place + sizeof sum);
	md5_digest(&md5, sizeof sum, sum);
	return memcmp(sum, in.data + place, sizeof sum) == 0;
}

size_t vma_header_size(const uint8_t start[VMA_START])
{
	uint64_t size = read_big_endian(start + HEADER_SIZE, 4);
	return size >= VMA_START && size <= VMA_HEADER_MAX ? size : 0;
}

/* `data` is NULL if the pointer is 0 or out of bounds. */
static struct bytes blob_at(struct bytes blobs, const uint8_t *pointer)
{
	uint64_t at = read_big_endian(pointer, 4);
	if (at == 0 || at + 2 > blobs.size ||
	    at + 2 + read_little_endian(blobs.data + at, 2) > blobs.size)
		return (struct bytes){NULL, 0};
	return (struct bytes){blobs.data + at + 2, read_little_endian(blobs.data + at, 2)};
}

static const char *name_at(struct bytes blobs, const uint8_t *pointer)
{
	struct bytes name = blob_at(blobs, pointer);
	return name.size > 0 && name.data[name.size - 1] == '\0' ? (const char *)name.data : NULL;
}

const char *vma_header_read(struct bytes in, struct vma_header *out)
{
	if (in.size < VMA_START || !checksum_fits(in, CHECKSUM))
		return DAMAGED ": its checksum is wrong";
	if (read_big_endian(in.data + VERSION, 4) != 1)
		return "only version 1 of the VMA format is supported";
	uint64_t offset = read_big_endian(in.data + BLOBS_OFFSET, 4),
		 size = read_big_endian(in.data + BLOBS_SIZE, 4);
	if (offset + size > in.size)
		return DAMAGED;
	struct bytes blobs = {in.data + offset, size};
	memset(out, 0, sizeof *out);
	memcpy(out->uuid, in.data + UUID, sizeof out->uuid);
	for (size_t i = 0; i < VMA_DEVICES; i++) {
		const uint8_t *device = in.data + DEVICES + i * DEVICE_SIZE;
		const char *file = name_at(blobs, in.data + FILE_NAMES + 4 * i);
		if (file != NULL && strcmp(file, "qemu-server.conf") == 0)
			out->configuration = blob_at(blobs, in.data + FILE_DATA + 4 * i);
		out->has_firewall |= file != NULL && strcmp(file, "qemu-server.fw") == 0;
		out->devices[i].name = i == 0 ? NULL : name_at(blobs, device);
		out->devices[i].size_bytes = read_big_endian(device + 8, 8);
		if (out->devices[i].name != NULL && out->devices[i].size_bytes > IMPORT_DISK_MAX)
			return "a disk in it is larger than the limit of 64 TiB";
	}
	return out->configuration.data != NULL ? NULL : "the VMA archive has no qemu-server.conf";
}

const char *vma_extent_read(const struct vma_header *header, const uint8_t in[VMA_EXTENT_HEADER],
                            struct vma_cluster out[VMA_EXTENT_CLUSTERS], size_t *out_data_bytes)
{
	size_t blocks = 0;
	if (memcmp(in, "VMAE", 4) != 0 ||
	    !checksum_fits((struct bytes){in, VMA_EXTENT_HEADER}, EXTENT_CHECKSUM) ||
	    memcmp(in + EXTENT_UUID, header->uuid, sizeof header->uuid) != 0)
		return "the header of an extent has a wrong checksum, or is of another archive";
	for (size_t i = 0; i < VMA_EXTENT_CLUSTERS; i++) {
		const uint8_t *entry = in + EXTENT_CLUSTERS + 8 * i;
		out[i] = (struct vma_cluster){entry[3], (uint16_t)read_big_endian(entry, 2),
		                              (uint32_t)read_big_endian(entry + 4, 4)};
		if (out[i].device == 0)
			continue;
		const char *name = header->devices[out[i].device].name;
		/* The memory of a running guest has no fixed size. */
		if (name == NULL ||
		    (strcmp(name, "vmstate") != 0 && (uint64_t)out[i].number * VMA_CLUSTER >=
		                                         header->devices[out[i].device].size_bytes))
			return "an extent lies outside of its disks";
		blocks += (size_t)__builtin_popcount(out[i].blocks);
	}
	*out_data_bytes = blocks * VMA_BLOCK;
	return blocks == read_big_endian(in + EXTENT_BLOCKS, 2)
	           ? NULL
	           : "an extent has a wrong number of blocks";
}

#include "actions/vm/definition/disk_image.h"

#include <string.h>

/* Offsets in the header of a qcow2 image. */
enum {
	QCOW2_VERSION = 4,
	QCOW2_BACKING_FILE = 8,
	QCOW2_SIZE = 24,
	QCOW2_ENCRYPTION = 32,
	QCOW2_FEATURES = 72,
};
#define QCOW2_FEATURE_DATA_FILE 4U

#define UNPACK "it is compressed or an archive: unpack it first"
#define CONVERT ": qemu-img convert -O qcow2 FILE NEW.qcow2"

/* Any file could be raw, so the usual other downloads are recognized in order to refuse them. */
static const struct {
	size_t offset;
	const char *magic, *why;
} foreign[] = {
    {0, "\3757zXZ", UNPACK},
    {0, "\x1f\x8b\x08", UNPACK},
    {0, "\x28\xb5\x2f\xfd", UNPACK},
    {0, "BZh", UNPACK},
    {0, "PK\x03\x04", UNPACK},
    {257, "ustar", UNPACK},
    {0, "KDMV", "it is a VMDK image" CONVERT},
    {0, "# Disk Descriptor", "it is a VMDK image" CONVERT},
    {0, "vhdxfile", "it is a VHDX image" CONVERT},
    {0, "conectix", "it is a VHD image" CONVERT},
    {64, "\x7f\x10\xda\xbe", "it is a VDI image" CONVERT},
};

static uint64_t big_endian(const uint8_t *in, size_t size)
{
	uint64_t value = 0;
	for (size_t i = 0; i < size; i++)
		value = value << 8 | in[i];
	return value;
}

static const char *identify_qcow2(const uint8_t *head, struct disk_image *out)
{
	uint64_t version = big_endian(head + QCOW2_VERSION, 4);
	if (version != 2 && version != 3)
		return "its qcow version is not supported" CONVERT;
	if (big_endian(head + QCOW2_BACKING_FILE, 8) != 0)
		return "it depends on a backing file; if you trust it" CONVERT;
	if (version == 3 && (big_endian(head + QCOW2_FEATURES, 8) & QCOW2_FEATURE_DATA_FILE) != 0)
		return "it depends on an external data file; if you trust it" CONVERT;
	if (big_endian(head + QCOW2_ENCRYPTION, 4) != 0)
		return "it is encrypted";
	*out = (struct disk_image){"qcow2", big_endian(head + QCOW2_SIZE, 8)};
	return NULL;
}

const char *disk_image_identify(struct bytes head, uint64_t file_bytes, struct disk_image *out)
{
	for (size_t i = 0; i < sizeof foreign / sizeof foreign[0]; i++) {
		size_t length = strlen(foreign[i].magic);
		if (head.size >= foreign[i].offset + length &&
		    memcmp(head.data + foreign[i].offset, foreign[i].magic, length) == 0)
			return foreign[i].why;
	}
	if (head.size < DISK_IMAGE_HEAD)
		return "it is smaller than one sector";
	if (memcmp(head.data, "QFI\xfb", 4) == 0)
		return identify_qcow2(head.data, out);
	*out = (struct disk_image){"raw", file_bytes};
	return NULL;
}

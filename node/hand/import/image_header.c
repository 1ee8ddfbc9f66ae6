/*
 * image_header.c: what must be known of a disk image before qemu-img may open it.
 */
#include <stdio.h>
#include <string.h>

#include "actions/vm/definition/disk_image.h"
#include "node/hand/import/binary_formats.h"
#include "node/hand/import/guest.h"
#include "proto/text/value.h"

#define SNAPSHOT                                                                                   \
	"it is a snapshot that depends on another image: delete the snapshots first, or export "   \
	"the machine"
#define VMDK_PARENT "parentFileNameHint"
#define VMDK_CAPACITY 12
#define VMDK_DESCRIPTOR_END (SECTOR + 20 * SECTOR) /* QEMU looks for a parent up to here. */
#define VHD_TYPE 60
#define VHD_DYNAMIC 3
#define VDI_MAGIC 64
#define TPM_FIRST_FILE                                                                             \
	12 /* offset and length, after the magic, the version and the header's size */

uint64_t read_big_endian(const uint8_t *in, size_t size)
{
	uint64_t value = 0;
	for (size_t i = 0; i < size; i++)
		value = value << 8 | in[i];
	return value;
}

uint64_t read_little_endian(const uint8_t *in, size_t size)
{
	uint64_t value = 0;
	while (size-- > 0)
		value = value << 8 | in[size];
	return value;
}

bool has_magic(struct bytes in, size_t offset, const char *magic)
{
	return in.size >= offset + strlen(magic) &&
	       memcmp(in.data + offset, magic, strlen(magic)) == 0;
}

static bool contains(struct bytes in, size_t limit, const char *text)
{
	return memmem(in.data, in.size < limit ? in.size : limit, text, strlen(text)) != NULL;
}

/* Without a capacity, QEMU would follow the extents in the embedded descriptor. */
static const char *read_sparse_vmdk(struct bytes head, struct image_header *out)
{
	uint64_t sectors = read_little_endian(head.data + VMDK_CAPACITY, 8);
	if (sectors == 0 || sectors > IMPORT_DISK_MAX / SECTOR)
		return "its VMDK header has no capacity, or one above the limit of 64 TiB";
	*out = (struct image_header){"vmdk", sectors * SECTOR, false};
	return contains(head, VMDK_DESCRIPTOR_END, VMDK_PARENT) ? SNAPSHOT : NULL;
}

const char *image_header_read(struct bytes head, struct image_header *out)
{
	*out = (struct image_header){"raw", 0, false};
	if (head.size > 0 && looks_like_text(head) && contains(head, IMAGE_HEAD, "createType")) {
		*out = (struct image_header){"vmdk", 0, true};
		return NULL;
	}
	if (head.size < SECTOR)
		return "it is smaller than one sector";
	if (has_magic(head, 0, "# Disk Descriptor")) { /* VMware pads some with NULs. */
		*out = (struct image_header){"vmdk", 0, true};
	} else if (has_magic(head, 0, "KDMV")) {
		return read_sparse_vmdk(head, out);
	} else if (has_magic(head, 0, "COWD")) {
		return SNAPSHOT;
	} else if (has_magic(head, 0, "conectix")) {
		out->format = "vpc";
		return read_big_endian(head.data + VHD_TYPE, 4) > VHD_DYNAMIC ? SNAPSHOT : NULL;
	} else if (has_magic(head, 0, "vhdxfile") ||
	           has_magic(head, VDI_MAGIC, "\x7f\x10\xda\xbe")) {
		out->format =
		    head.data[0] == 'v' ? "vhdx" : "vdi"; /* QEMU refuses their snapshots. */
	} else if (memcmp(head.data, "QED", 4) == 0) {
		return "it is a QED image: qemu-img convert -O qcow2 FILE NEW.qcow2";
	} else {
		struct disk_image image = {"raw", 0};
		const char *wrong = disk_image_identify(head, 0, &image);
		*out = (struct image_header){image.format, image.size_bytes, false};
		return wrong;
	}
	return NULL;
}

/* RW 4192256 FLAT "disk-f001.vmdk" 0 */
static const char *read_extent(const char *line, json_t *out_extents)
{
	char sectors[21], type[16], file[256], offset[21] = "0";
	uint64_t count, start;
	if (sscanf(line, "%*s %20s %15s \"%255[^\"]\" %20[0-9]", sectors, type, file, offset) < 3 ||
	    !decimal_parse(sectors, IMPORT_DISK_MAX / SECTOR, &count) || count == 0 ||
	    !decimal_parse(offset, IMPORT_DISK_MAX / SECTOR, &start))
		return "an extent in its VMDK descriptor is malformed, or has no file";
	if (!same_word(type, "FLAT") && !same_word(type, "VMFS") && !same_word(type, "SPARSE"))
		return "it is a snapshot or maps a device of its host: clone it in VMware first";
	if (base_name(file) != file)
		return "its VMDK descriptor names a file outside of its folder";
	if (json_array_size(out_extents) == VMDK_EXTENTS_MAX)
		return "it has more than 1000 extents: join them with vmware-vdiskmanager";
	json_t *extent =
	    json_pack("{s:s, s:I, s:b, s:I}", "file", file, "sectors", (json_int_t)count, "sparse",
	              same_word(type, "SPARSE"), "offset", (json_int_t)start);
	return json_array_append_new(out_extents, extent) == 0
	           ? NULL
	           : "the name of an extent is not UTF-8";
}

const char *vmdk_extents_read(char *text, json_t *out_extents)
{
	const char *wrong = NULL;
	for (const char *line; wrong == NULL && (line = next_line(&text)) != NULL;) {
		if (begins_with(line, VMDK_PARENT))
			wrong = SNAPSHOT;
		else if (begins_with(line, "RW") || begins_with(line, "RDONLY") ||
		         begins_with(line, "NOACCESS"))
			wrong = read_extent(line, out_extents);
	}
	return wrong == NULL && json_array_size(out_extents) == 0
	           ? "its VMDK descriptor has no extents"
	           : wrong;
}

const char *tpm_state_read(struct bytes volume, struct bytes *out)
{
	static const uint8_t zeros[TPM_FIRST_FILE + 8];
	*out = (struct bytes){volume.data, 0};
	if (volume.size < sizeof zeros)
		return "the TPM state is truncated";
	if (memcmp(volume.data, zeros, sizeof zeros) == 0)
		return NULL;
	uint64_t offset = read_little_endian(volume.data + TPM_FIRST_FILE, 4);
	uint64_t size = read_little_endian(volume.data + TPM_FIRST_FILE + 4, 4);
	if (!has_magic(volume, 0, "nilmptws") || offset + size > volume.size)
		return "the TPM state is damaged, or is not in swtpm's format";
	*out = (struct bytes){volume.data + offset, offset == 0 ? 0 : size};
	return NULL;
}

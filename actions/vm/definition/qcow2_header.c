#include "actions/vm/definition/qcow2_header.h"

#include <string.h>

#define MAGIC 0x514649fb
#define AT_VERSION 4
#define AT_BACKING_OFFSET 8
#define AT_BACKING_SIZE 16
#define AT_SNAPSHOT_COUNT 60
#define AT_HEADER_LENGTH 100
#define V2_LENGTH 72
#define V3_LENGTH 104
#define EXTENSION_BACKING_FORMAT 0xe2792aca
#define EXTENSION_DATA_FILE 0x44415441

static uint64_t big_endian(struct bytes in, uint64_t at, size_t size)
{
	uint64_t value = 0;
	for (size_t i = 0; i < size; i++)
		value = value << 8 | in.data[at + i];
	return value;
}

static bool take_name(struct bytes in, uint64_t at, uint64_t size, char *out, size_t room)
{
	if (at > in.size || size > in.size - at || size >= room)
		return false;
	memcpy(out, in.data + at, size);
	out[size] = '\0';
	return true;
}

/* The extensions end with one of type 0, or in old images at the backing file's name. */
static bool take_extensions(struct bytes in, uint64_t at, uint64_t end, struct qcow2_header *out)
{
	while (at < end) {
		if (at + 8 > in.size)
			return false;
		uint64_t type = big_endian(in, at, 4), size = big_endian(in, at + 4, 4);
		at += 8;
		if (type == 0)
			break;
		if (type == EXTENSION_BACKING_FORMAT &&
		    !take_name(in, at, size, out->backing_format, sizeof out->backing_format))
			return false;
		if (type == EXTENSION_DATA_FILE &&
		    !take_name(in, at, size, out->data_file, sizeof out->data_file))
			return false;
		at += (size + 7) / 8 * 8;
	}
	return true;
}

enum qcow2_result qcow2_header_read(struct bytes start, struct qcow2_header *out)
{
	out->backing_file[0] = out->backing_format[0] = out->data_file[0] = '\0';
	if (start.size < V3_LENGTH || big_endian(start, 0, 4) != MAGIC)
		return QCOW2_OTHER_FORMAT;
	uint64_t version = big_endian(start, AT_VERSION, 4);
	uint64_t name_at = big_endian(start, AT_BACKING_OFFSET, 8);
	uint64_t name_size = name_at == 0 ? 0 : big_endian(start, AT_BACKING_SIZE, 4);
	uint64_t length = version == 2 ? V2_LENGTH : big_endian(start, AT_HEADER_LENGTH, 4);
	out->snapshot_count = (uint32_t)big_endian(start, AT_SNAPSHOT_COUNT, 4);
	bool read =
	    (version == 2 || (version == 3 && length >= V3_LENGTH)) &&
	    take_name(start, name_at, name_size, out->backing_file, sizeof out->backing_file) &&
	    take_extensions(start, length, name_at == 0 ? UINT64_MAX : name_at, out);
	return read ? QCOW2_READ : QCOW2_UNREADABLE;
}

/*
 * The start of a disk image: a qcow2 image is never taken for raw, nor accepted with a backing
 * file.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "actions/vm/definition/disk_image.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t none[8];
	struct disk_image image;
	if (disk_image_identify((struct bytes){data, size}, size, &image) != NULL)
		return 0;
	if (memcmp(data, "QFI\xfb", 4) == 0)
		assert(strcmp(image.format, "qcow2") == 0 && memcmp(data + 8, none, 8) == 0);
	else
		assert(strcmp(image.format, "raw") == 0 && image.size_bytes == size);
	return 0;
}

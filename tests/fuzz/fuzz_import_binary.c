/*
 * Image headers, VMDK descriptors, TPM state and VMA archives: nothing that is accepted points
 * outside of its input, its folder or its disk. The checksums of VMA are corrected first.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <nettle/md5.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/import/binary_formats.h"
#include "node/hand/import/guest.h"

static void correct_checksum(uint8_t *data, size_t size, size_t place)
{
	struct md5_ctx md5;
	memset(data + place, 0, MD5_DIGEST_SIZE);
	md5_init(&md5);
	md5_update(&md5, size, data);
	md5_digest(&md5, MD5_DIGEST_SIZE, data + place);
}

static void try_vma(uint8_t *data, size_t size)
{
	static struct vma_header header;
	struct vma_cluster clusters[VMA_EXTENT_CLUSTERS];
	size_t header_size = size < VMA_START ? 0 : vma_header_size(data), bytes;
	if (header_size == 0 || header_size + VMA_EXTENT_HEADER > size)
		return;
	correct_checksum(data, header_size, 32);
	correct_checksum(data + header_size, VMA_EXTENT_HEADER, 24);
	if (vma_header_read((struct bytes){data, header_size}, &header) != NULL)
		return;
	assert(header.configuration.data + header.configuration.size <= data + header_size);
	if (vma_extent_read(&header, data + header_size, clusters, &bytes) != NULL)
		return;
	assert(bytes <= VMA_EXTENT_CLUSTERS * VMA_CLUSTER);
	for (const struct vma_cluster *c = clusters; c < clusters + VMA_EXTENT_CLUSTERS; c++)
		assert(c->device == 0 || strcmp(header.devices[c->device].name, "vmstate") == 0 ||
		       (uint64_t)c->number * VMA_CLUSTER < header.devices[c->device].size_bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct image_header header;
	struct bytes in = {data, size}, state;
	char *copy = calloc(1, size + 1);
	json_t *extents = json_array();
	assert(copy != NULL);
	if (image_header_read(in, &header) == NULL && has_magic(in, 0, "QFI\xfb") &&
	    !header.descriptor)
		assert(read_big_endian(data + 8, 8) == 0); /* the backing file */
	if (tpm_state_read(in, &state) == NULL)
		assert(state.data + state.size <= data + size);
	memcpy(copy, data, size);
	try_vma((uint8_t *)copy, size);
	memcpy(copy, data, size);
	vmdk_extents_read(copy, extents);
	for (size_t i = 0; i < json_array_size(extents); i++)
		assert(strchr(json_text(json_array_get(extents, i), "file"), '/') == NULL);
	json_decref(extents);
	free(copy);
	return 0;
}

/*
 * The parsers of a disk copy: the list of disks, the request for a channel, and extents.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "actions/storage/disk_list.h"
#include "node/net/channel_message.h"
#include "proto/records/extent.h"

static void check_list(struct bytes input)
{
	static struct disk_list list;
	static char first[DISK_LIST_TEXT_MAX], second[DISK_LIST_TEXT_MAX];
	size_t size =
	    disk_list_decode(input, &list) ? disk_list_encode(&list, first, sizeof first) : 0;
	if (size == 0)
		return;
	assert(strchr(list.tag, '/') == NULL);
	assert(disk_list_decode((struct bytes){(const uint8_t *)first, size}, &list));
	assert(disk_list_encode(&list, second, sizeof second) == size &&
	       memcmp(first, second, size) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint64_t rest = 8;
	struct bytes input = {data, size};
	struct channel_request request;
	struct extent extent;
	uint8_t header[EXTENT_HEADER_SIZE];
	check_list(input);
	if (channel_request_decode(input, &request))
		assert(strnlen(request.name, sizeof request.name) < sizeof request.name);
	if (extent_decode(input, rest, &extent)) {
		extent_write_header(&extent, header);
		assert(memcmp(header, data, sizeof header) == 0);
		assert(extent.kind == EXTENT_ERROR || extent.kind == EXTENT_UNTRACKED ||
		       extent.payload.size <= rest);
	}
	return 0;
}

/*
 * The parsers of a disk copy: the list of disks, a guest's kept state, the request for a channel,
 * and extents.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "actions/storage/disk_list.h"
#include "actions/vm/history/guest_state.h"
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

static void check_state(struct bytes input)
{
	static struct guest_state state;
	static uint8_t first[OPERATION_BLOB_MAX];
	if (!state_decode(input, &state))
		return;
	for (uint32_t i = 0; i < state.count; i++)
		assert(state_disk_path(&state.disks[i])[0] == '/');
	struct bytes encoded = state_encode(&state);
	size_t size = encoded.size;
	if (size == 0)
		return;
	memcpy(first, encoded.data, size);
	assert(state_decode((struct bytes){first, size}, &state));
	encoded = state_encode(&state);
	assert(encoded.size == size && memcmp(first, encoded.data, size) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint64_t rest = 8;
	struct bytes input = {data, size};
	struct channel_request request;
	struct extent extent;
	uint8_t header[EXTENT_HEADER_SIZE];
	check_list(input);
	check_state(input);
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

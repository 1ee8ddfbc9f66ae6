/*
 * The operations that are read from any bytes are written back as the same bytes.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "proto/records/kv_txn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t written[VALUE_MAX_SIZE];
	struct bytes rest = {data, size};
	size_t used = 0;
	for (struct kv_operation operation; kv_txn_next(&rest, &operation);) {
		size_t taken = size - rest.size;
		bool fits = taken <= VALUE_MAX_SIZE && operation.key.size <= KEY_MAX_SIZE;
		if (kv_txn_add(&operation, written, &used) != fits)
			abort();
		if (!fits)
			break;
		if (used != taken || memcmp(written, data, used) != 0)
			abort();
	}
	return 0;
}

#include "node/hand/copy/verify.h"

#include <string.h>
#include <xxhash.h>

#include "node/hand/copy/copy.h"

#define BATCH_DATA_BYTES ((uint64_t)16 << 20)
#define BATCH_ZERO_BYTES ((uint64_t)256 << 20)
#define GAP_MAX EXTENT_DATA_MAX /* between two ranges that are read back together */

static struct image_window window; /* of the thread */

void hash_data(struct bytes data, uint8_t out[EXTENT_HASH_SIZE])
{
	XXH128_canonical_t hash;
	XXH128_canonicalFromHash(&hash, XXH3_128bits(data.data, data.size));
	memcpy(out, hash.digest, EXTENT_HASH_SIZE);
}

bool hash_matches(struct bytes data, const uint8_t hash[EXTENT_HASH_SIZE])
{
	uint8_t actual[EXTENT_HASH_SIZE];
	hash_data(data, actual);
	return memcmp(actual, hash, sizeof actual) == 0;
}

[[noreturn]] static void fail_differs(const struct image *image, uint64_t offset)
{
	fail("verification failed: '%s' does not return what was written at byte %llu; check the "
	     "target's disk",
	     image->title, (unsigned long long)offset);
}

/* Writing only the blocks that need it keeps a thin target thin. True: something was written. */
static bool clear_window(const struct image *image, uint64_t offset, size_t size, bool may_write)
{
	static uint8_t zeros[IMAGE_WINDOW];
	const uint8_t *data = image_read_back(image, offset, size, &window);
	bool wrote = false, zero;
	for (size_t at = 0, run; at < size; at += run) {
		run = block_run((struct bytes){data + at, size - at}, &zero);
		if (zero)
			continue;
		if (!may_write)
			fail_differs(image, offset + at);
		image_write(image, offset + at, (struct bytes){zeros, run});
		wrote = true;
	}
	return wrote;
}

static bool clear_ranges(const struct image *image, const struct batch *batch, bool may_write)
{
	bool wrote = false;
	for (uint32_t i = 0; i < batch->zero_count; i++) {
		uint64_t end = batch->zeros[i].offset + batch->zeros[i].size;
		for (uint64_t at = batch->zeros[i].offset, size; at < end; at += size) {
			size = image_hole(image, at);
			if (size > 0)
				continue;
			/* An unaligned block could reach into the next chunk of a thin volume. */
			size =
			    at % IMAGE_BLOCK != 0 ? IMAGE_BLOCK - at % IMAGE_BLOCK : IMAGE_WINDOW;
			size = smaller(end - at, size);
			wrote |= clear_window(image, at, size, may_write);
		}
	}
	return wrote;
}

static void compare_ranges(const struct image *image, const struct batch *batch)
{
	const struct range *range = batch->data, *end = range + batch->data_count;
	while (range < end) {
		const struct range *last = range;
		uint64_t start = range->offset;
		while (last + 1 < end && last[1].offset + last[1].size - start <= IMAGE_WINDOW &&
		       last[1].offset - (last->offset + last->size) <= GAP_MAX)
			last++;
		const uint8_t *data =
		    image_read_back(image, start, last->offset + last->size - start, &window);
		for (; range <= last; range++) {
			if (!hash_matches(
				(struct bytes){data + (range->offset - start), range->size},
				range->hash))
				fail_differs(image, range->offset);
		}
	}
}

static void *check_batch(void *argument)
{
	const struct verifier *v = argument;
	image_sync(v->image);
	if (clear_ranges(v->image, &v->checking, true)) {
		image_sync(v->image);
		clear_ranges(v->image, &v->checking, false);
	}
	compare_ranges(v->image, &v->checking);
	return NULL;
}

static void join(struct verifier *v)
{
	if (v->running)
		pthread_join(v->thread, NULL);
	v->running = false;
}

static void submit(struct verifier *v)
{
	join(v);
	v->checking = v->filling;
	memset(&v->filling, 0, sizeof v->filling);
	if (pthread_create(&v->thread, NULL, check_batch, v) != 0)
		fail("cannot start a thread");
	v->running = true;
}

void verify_data(struct verifier *v, uint64_t offset, const struct extent *extent)
{
	struct range *range = &v->filling.data[v->filling.data_count++];
	*range = (struct range){.offset = offset, .size = extent->number};
	memcpy(range->hash, extent->hash, sizeof range->hash);
	v->filling.data_bytes += range->size;
	if (v->filling.data_count == BATCH_RANGES_MAX || v->filling.data_bytes >= BATCH_DATA_BYTES)
		submit(v);
}

void verify_zeros(struct verifier *v, uint64_t offset, uint64_t size)
{
	v->filling.zeros[v->filling.zero_count++] = (struct range){.offset = offset, .size = size};
	v->filling.zero_bytes += size;
	if (v->filling.zero_count == BATCH_RANGES_MAX ||
	    (v->filling.zero_bytes >= BATCH_ZERO_BYTES && image_hole(v->image, offset) == 0))
		submit(v);
}

void verify_finish(struct verifier *v)
{
	submit(v);
	join(v);
}

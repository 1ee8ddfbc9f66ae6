/*
 * verify.h: syncs the target and reads it back, one batch at a time, while the next batch arrives.
 * A difference ends the process.
 */
#ifndef ESSAIM_VERIFY_H
#define ESSAIM_VERIFY_H

#include <pthread.h>

#include "node/hand/copy/image.h"
#include "proto/records/extent.h"

#define BATCH_RANGES_MAX 2048

struct range {
	uint64_t offset, size;
	uint8_t hash[EXTENT_HASH_SIZE];
};

struct batch {
	uint32_t data_count, zero_count;
	uint64_t data_bytes, zero_bytes;
	struct range data[BATCH_RANGES_MAX], zeros[BATCH_RANGES_MAX];
};

/* Start with zeros and the image. */
struct verifier {
	const struct image *image;
	struct batch filling, checking;
	pthread_t thread;
	bool running;
};

void hash_data(struct bytes data, uint8_t out[EXTENT_HASH_SIZE]);
bool hash_matches(struct bytes data, const uint8_t hash[EXTENT_HASH_SIZE]);

/* The extent has been written at `offset`, which only grows. */
void verify_data(struct verifier *verifier, uint64_t offset, const struct extent *extent);
/* The range must read as zeros. Blocks that do not are overwritten. */
void verify_zeros(struct verifier *verifier, uint64_t offset, uint64_t size);
/* Returns once everything is synced and verified. */
void verify_finish(struct verifier *verifier);

#endif

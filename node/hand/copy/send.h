/*
 * send.h: the messages of a source, for a disk (send.c) and for a stream (feed.c). A process has
 * one channel. False means that it broke, which the target reports.
 */
#ifndef ESSAIM_COPY_SEND_H
#define ESSAIM_COPY_SEND_H

#include "node/hand/copy/image.h"
#include "proto/records/extent.h"

struct sender {
	struct image image;
	bool with_data;
	uint64_t rate_bytes;
	instant due; /* when the rate limit allows more */
};

/* Takes the channel. Until send_accept, a failure refuses it. */
void send_begin(void);
bool send_accept(uint64_t size_bytes, struct extent *out_request);
bool send_number(enum extent_kind kind, uint64_t number);
void send_error(const char *reason, enum extent_retry retry);
/* Holds EXTENT_DATA_MAX bytes, of which send_blocks sends the first `size`. */
uint8_t *send_buffer(void);
bool send_blocks(struct sender *s, size_t size);

#endif

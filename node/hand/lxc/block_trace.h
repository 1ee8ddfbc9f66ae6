/*
 * block_trace.h: the writes that are submitted to one block device, from the kernel's tracepoint
 * block_bio_queue. Discards count as writes. It needs nothing below or above the device, and ends
 * with the process. The kernel drops events when a buffer is full, so the caller must check.
 */
#ifndef ESSAIM_BLOCK_TRACE_H
#define ESSAIM_BLOCK_TRACE_H

#include <poll.h>
#include <stdint.h>
#include <sys/types.h>

struct block_trace {
	uint32_t count;     /* of CPUs */
	struct pollfd *fds; /* one for each, readable when its buffer fills, and a spare one */
	void **buffers;
	uint32_t sector_at, length_at; /* in an event */
	uint64_t sectors;              /* the sum of all writes that were read */
	bool lost;                     /* the kernel has reported that it dropped some */
};

typedef void block_trace_visit(void *context, uint64_t offset, uint64_t size);

/* Returns an enum virt_exit. It gives this process a mount namespace of its own. */
int block_trace_open(dev_t device, struct block_trace *out);
/* Visits the writes since the last call. */
void block_trace_read(struct block_trace *trace, block_trace_visit *visit, void *context);

#endif

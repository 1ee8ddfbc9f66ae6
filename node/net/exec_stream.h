/*
 * exec_stream.h: the frames between `essaim ct exec` and essaim-lxc. A tunnel has only one channel
 * each way and cannot be half closed. A frame is a kind, a big-endian 16-bit size, and the payload.
 */
#ifndef ESSAIM_EXEC_STREAM_H
#define ESSAIM_EXEC_STREAM_H

#include "proto/words.h"

#define EXEC_HEADER_SIZE 3
#define EXEC_PAYLOAD_MAX 16000

enum exec_kind {
	EXEC_INPUT = 'i',  /* An empty one ends the input. */
	EXEC_WINDOW = 'w', /* rows and columns, big-endian 16-bit numbers */
	EXEC_OUTPUT = 'o', /* An empty one keeps the tunnel from being closed as idle. */
	EXEC_ERRORS = 'e',
	EXEC_EXIT = 'x', /* one byte; it is the last frame */
};

struct exec_frame {
	uint8_t kind;
	struct bytes payload;
};

/* Bytes on their way. It holds a frame of any size. Start with `size` 0. */
struct exec_buffer {
	size_t size;
	uint8_t data[EXEC_HEADER_SIZE + UINT16_MAX];
};

/* Is there room for a frame with EXEC_PAYLOAD_MAX bytes? */
bool exec_has_room(const struct exec_buffer *buffer);
/* The caller has checked the room. */
void exec_put(struct exec_buffer *buffer, struct exec_frame frame);
/* The first frame, if it is complete. It points into the buffer, and stays there. */
bool exec_peek(const struct exec_buffer *buffer, struct exec_frame *out);
void exec_drop(struct exec_buffer *buffer, size_t size);

/* One read or write each. False: the descriptor has ended or failed. */
bool exec_receive(struct exec_buffer *buffer, int fd);
bool exec_send(struct exec_buffer *buffer, int fd);

#endif

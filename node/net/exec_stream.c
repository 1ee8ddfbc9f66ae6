#include "node/net/exec_stream.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

bool exec_has_room(const struct exec_buffer *buffer)
{
	return sizeof buffer->data - buffer->size >= EXEC_HEADER_SIZE + EXEC_PAYLOAD_MAX;
}

void exec_put(struct exec_buffer *buffer, struct exec_frame frame)
{
	assert(exec_has_room(buffer) && frame.payload.size <= EXEC_PAYLOAD_MAX);
	uint8_t *at = buffer->data + buffer->size;
	at[0] = frame.kind;
	at[1] = (uint8_t)(frame.payload.size >> 8);
	at[2] = (uint8_t)frame.payload.size;
	if (frame.payload.size > 0)
		memcpy(at + EXEC_HEADER_SIZE, frame.payload.data, frame.payload.size);
	buffer->size += EXEC_HEADER_SIZE + frame.payload.size;
}

bool exec_peek(const struct exec_buffer *buffer, struct exec_frame *out)
{
	if (buffer->size < EXEC_HEADER_SIZE)
		return false;
	*out = (struct exec_frame){
	    buffer->data[0],
	    {buffer->data + EXEC_HEADER_SIZE, (size_t)buffer->data[1] << 8 | buffer->data[2]}};
	return buffer->size >= EXEC_HEADER_SIZE + out->payload.size;
}

void exec_drop(struct exec_buffer *buffer, size_t size)
{
	assert(size <= buffer->size);
	buffer->size -= size;
	memmove(buffer->data, buffer->data + size, buffer->size);
}

bool exec_receive(struct exec_buffer *buffer, int fd)
{
	if (buffer->size == sizeof buffer->data)
		return true;
	ssize_t got = read(fd, buffer->data + buffer->size, sizeof buffer->data - buffer->size);
	buffer->size += got > 0 ? (size_t)got : 0;
	return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

bool exec_send(struct exec_buffer *buffer, int fd)
{
	ssize_t sent = write(fd, buffer->data, buffer->size);
	if (sent < 0)
		return errno == EAGAIN || errno == EINTR;
	exec_drop(buffer, (size_t)sent);
	return true;
}

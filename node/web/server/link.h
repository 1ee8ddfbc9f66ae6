/*
 * link.h: a buffered Unix socket, to the daemon or to libmicrohttpd.
 *
 * Unlike a bufferevent of libevent 2.1, it reads more than 4 KiB at a time, and it still reads the
 * answer of a peer that has stopped accepting data.
 */
#ifndef ESSAIM_WEB_LINK_H
#define ESSAIM_WEB_LINK_H

#include <event2/buffer.h>
#include <event2/event.h>

#define PIECE_SIZE ((size_t)64 * 1024)

struct link {
	struct evbuffer *in, *out;
	size_t in_limit; /* Reading pauses when `in` has this much. */
	bool ended;      /* Nothing follows what is in `in`. */
	int fd;
	struct event *readable, *writable, *notify;
};

/* Takes over `fd`. `notify` becomes active when the buffers change. NULL: out of memory. */
struct link *link_open(int fd, struct event *notify);
/* NULL if nobody accepts the connection. */
struct link *link_connect(const char *path, struct event *notify);
/* *link may be NULL, and is NULL afterwards. */
void link_close(struct link **link);

/* Call this after adding to `out` or removing from `in`. */
void link_update(struct link *link);
/* Reads once, regardless of the limit. Returns whether there were bytes. */
bool link_read(struct link *link);

/* Appends a frame of the control socket. Frees `text`. */
bool frame_add(struct evbuffer *out, char *text);

static inline bool buffer_is_empty(const struct evbuffer *buffer)
{
	return evbuffer_get_length(buffer) == 0;
}

static inline bool buffer_is_full(const struct evbuffer *buffer)
{
	return evbuffer_get_length(buffer) >= PIECE_SIZE;
}

static inline void buffer_clear(struct evbuffer *buffer)
{
	evbuffer_drain(buffer, evbuffer_get_length(buffer));
}

#endif

#include "node/web/server/link.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/control/control_frame.h"

static bool has_failed(ssize_t result)
{
	return result < 0 && errno != EAGAIN && errno != EINTR;
}

static void watch(struct event *event, bool wanted)
{
	if (wanted)
		event_add(event, NULL);
	else
		event_del(event);
}

bool link_read(struct link *link)
{
	static char piece[PIECE_SIZE];
	ssize_t got = read(link->fd, piece, sizeof piece);
	if (got == 0 || has_failed(got) ||
	    (got > 0 && evbuffer_add(link->in, piece, (size_t)got) < 0))
		link->ended = true;
	return got > 0;
}

void link_update(struct link *link)
{
	size_t queued = evbuffer_get_length(link->out);
	/* If the peer has closed, its answer or the hang-up follows on the reading side. */
	if (queued > 0 && has_failed(evbuffer_write(link->out, link->fd)))
		buffer_clear(link->out);
	if (evbuffer_get_length(link->out) < queued)
		event_active(link->notify, 0, 0);
	watch(link->writable, !buffer_is_empty(link->out));
	watch(link->readable, !link->ended && evbuffer_get_length(link->in) < link->in_limit);
}

static void on_ready(evutil_socket_t fd, short what, void *context)
{
	struct link *link = context;
	if ((what & EV_READ) != 0) {
		link_read(link);
		event_active(link->notify, 0, 0);
	}
	link_update(link);
}

struct link *link_open(int fd, struct event *notify)
{
	struct event_base *base = event_get_base(notify);
	struct link *link = malloc(sizeof *link);
	if (link == NULL) {
		close(fd);
		return NULL;
	}
	*link =
	    (struct link){.in = evbuffer_new(),
	                  .out = evbuffer_new(),
	                  .in_limit = PIECE_SIZE,
	                  .fd = fd,
	                  .readable = event_new(base, fd, EV_READ | EV_PERSIST, on_ready, link),
	                  .writable = event_new(base, fd, EV_WRITE | EV_PERSIST, on_ready, link),
	                  .notify = notify};
	if (link->in == NULL || link->out == NULL || link->readable == NULL ||
	    link->writable == NULL)
		link_close(&link);
	return link;
}

struct link *link_connect(const char *path, struct event *notify)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return NULL;
	if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
		return link_open(fd, notify);
	close(fd);
	return NULL;
}

void link_close(struct link **link)
{
	struct link *old = *link;
	if (old == NULL)
		return;
	*link = NULL;
	if (old->readable != NULL)
		event_free(old->readable);
	if (old->writable != NULL)
		event_free(old->writable);
	if (old->in != NULL)
		evbuffer_free(old->in);
	if (old->out != NULL)
		evbuffer_free(old->out);
	close(old->fd);
	free(old);
}

bool frame_add(struct evbuffer *out, char *text)
{
	uint8_t length[CONTROL_LENGTH_SIZE];
	size_t size = text == NULL ? 0 : strlen(text);
	control_length_write((uint32_t)size, length);
	bool added = size > 0 && evbuffer_add(out, length, sizeof length) == 0 &&
	             evbuffer_add(out, text, size) == 0;
	free(text);
	return added;
}

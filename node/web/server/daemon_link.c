/*
 * daemon_link.c: a request's connection to the control socket.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/control/control_frame.h"
#include "node/web/server/server.h"

/* The daemon takes 48 connections of unprivileged accounts. Local users and /metrics need some. */
#define LINKS_MAX 40
#define WATCHES_MAX 24

int daemon_connect(void)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	snprintf(address.sun_path, sizeof address.sun_path, "%s", server.socket);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
		return fd;
	close(fd);
	return -1;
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

static bool has_slot(enum slot slot)
{
	const struct connection *c;
	int links = 0, watches = 0;
	LIST_FOREACH(c, &server.connections, link)
	{
		links += c->slot != SLOT_NONE;
		watches += c->slot == SLOT_WATCH;
	}
	return links < LINKS_MAX && (slot != SLOT_WATCH || watches < WATCHES_MAX);
}

int link_open(struct connection *c, enum slot slot, const char **out_why)
{
	if (!has_slot(slot)) {
		*out_why = "this node serves at most 40 requests at once, and 24 of them watches";
		return ERROR_LIMIT_REACHED;
	}
	c->daemon_fd = daemon_connect();
	c->daemon = c->daemon_fd < 0 ? NULL : server_watch(c->daemon_fd, c);
	if (c->daemon == NULL) {
		*out_why = "essaimd is not running on this node, or does not answer";
		return ERROR_DAEMON_UNAVAILABLE;
	}
	c->slot = slot;
	link_write(c);
	return 0;
}

void link_close(struct connection *c)
{
	server_unwatch(c->daemon);
	if (c->daemon_fd >= 0) {
		shutdown(c->daemon_fd, SHUT_RDWR);
		close(c->daemon_fd);
	}
	c->daemon = NULL;
	c->daemon_fd = -1;
	c->slot = SLOT_NONE;
}

/* After a hang-up, the rest is at most the socket's buffer. */
void link_read(struct connection *c, bool all)
{
	static char piece[PIECE_SIZE];
	ssize_t got;
	do {
		got = read(c->daemon_fd, piece, sizeof piece);
		if (got > 0 && evbuffer_add(c->from_daemon, piece, (size_t)got) < 0)
			got = 0;
	} while (all && got > 0);
	if (all || got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
		c->source_ended = true;
		link_close(c);
	}
}

/* If the daemon has closed, its answer or the hang-up follows on the reading side. */
void link_write(struct connection *c)
{
	size_t size = evbuffer_get_length(c->to_daemon);
	if (size > 0 && evbuffer_write(c->to_daemon, c->daemon_fd) < 0 && errno != EAGAIN &&
	    errno != EINTR)
		evbuffer_drain(c->to_daemon, size);
	size = evbuffer_get_length(c->to_daemon);
	if (size > 0 && c->daemon != NULL)
		lws_callback_on_writable(c->daemon);
	if (c->stage == STAGE_BYTES)
		allow_reading(c->client, size < PIECE_SIZE);
}

void link_regulate(struct connection *c)
{
	size_t waiting = evbuffer_get_length(c->to_client) + evbuffer_get_length(c->from_daemon);
	if (c->daemon != NULL)
		allow_reading(c->daemon, waiting < 2 * PIECE_SIZE);
}

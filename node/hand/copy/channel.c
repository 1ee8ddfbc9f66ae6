#include "node/hand/copy/channel.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/tcp.h>
#include <netinet/ip.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "node/net/channel_message.h"
#include "proto/text/text.h"

#define LENGTH_SIZE 4
#define SEALED_MAX (CHANNEL_MESSAGE_MAX + FRAME_OVERHEAD)
#define ANSWER_SECONDS 120 /* the far end may have to activate a volume */
#define SEND_BUFFER_MIN (32 * 1024)
#define SEND_BUFFER_MAX (4 * 1024 * 1024)
#define QUEUE_DELAY_MAX_US 20000 /* far below the shortest lease */

instant channel_clock(void)
{
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * SECOND + now.tv_nsec;
}

/* ---- the socket ---- */

static void set_option(int fd, int level, int name, int value)
{
	setsockopt(fd, level, name, &value, sizeof value);
}

static void set_send_buffer(struct channel *c, int size)
{
	c->send_buffer_bytes = size;
	if (setsockopt(c->fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size) < 0)
		set_option(c->fd, SOL_SOCKET, SO_SNDBUF, size);
}

static void configure(struct channel *c)
{
	const struct timeval second = {1, 0};
	fcntl(c->fd, F_SETFL, 0);
	setsockopt(c->fd, SOL_SOCKET, SO_RCVTIMEO, &second, sizeof second);
	setsockopt(c->fd, SOL_SOCKET, SO_SNDTIMEO, &second, sizeof second);
	set_send_buffer(c, c->local ? SEND_BUFFER_MAX : SEND_BUFFER_MIN);
	if (c->local)
		return;
	/* This timeout would also end a connection whose receiver only waits for its disk. */
	set_option(c->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, 0);
	set_option(c->fd, IPPROTO_TCP, TCP_NODELAY, 1);
	set_option(c->fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	set_option(c->fd, IPPROTO_TCP, TCP_KEEPIDLE, 1);
	set_option(c->fd, IPPROTO_TCP, TCP_KEEPINTVL, 1);
	set_option(c->fd, IPPROTO_TCP, TCP_KEEPCNT, CHANNEL_DEAD_SECONDS - 1);
	set_option(c->fd, IPPROTO_IP, IP_TOS, IPTOS_THROUGHPUT);
}

static bool read_tcp_info(const struct channel *c, struct tcp_info *out)
{
	socklen_t size = sizeof *out;
	return !c->local && getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, out, &size) == 0;
}

/* TCP sends no keep-alive probes while it has data to send. */
static bool peer_is_dead(const struct channel *c)
{
	struct tcp_info info;
	return read_tcp_info(c, &info) && (info.tcpi_retransmits > 1 || info.tcpi_probes > 1) &&
	       info.tcpi_last_ack_recv >= CHANNEL_DEAD_SECONDS * 1000;
}

/*
 * TCP fills the queue in front of the slowest link, and the lease's packets would wait in it. The
 * send buffer bounds the data in flight, so it shrinks when the round trip grows.
 */
static void limit_queue_delay(struct channel *c)
{
	struct tcp_info info;
	int size = c->send_buffer_bytes;
	if (!read_tcp_info(c, &info))
		return;
	int64_t delay_us = (int64_t)info.tcpi_rtt - info.tcpi_min_rtt;
	if (delay_us > QUEUE_DELAY_MAX_US && size > SEND_BUFFER_MIN)
		set_send_buffer(c, size - size / 4);
	else if (delay_us < QUEUE_DELAY_MAX_US / 2 && size < SEND_BUFFER_MAX &&
	         (int64_t)info.tcpi_unacked * info.tcpi_snd_mss + info.tcpi_notsent_bytes >
	             size / 2)
		set_send_buffer(c, size + SEND_BUFFER_MIN / 2);
}

static int send_all(struct channel *c, const uint8_t *data, size_t size)
{
	while (size > 0) {
		ssize_t sent = send(c->fd, data, size, MSG_NOSIGNAL);
		if (sent > 0) {
			data += sent;
			size -= (size_t)sent;
		} else if (errno != EAGAIN && errno != EINTR) {
			return -errno;
		} else if (peer_is_dead(c)) {
			return -ETIMEDOUT;
		}
	}
	return 0;
}

static int receive_all(struct channel *c, uint8_t *out, size_t size)
{
	for (unsigned silent_seconds = 0; size > 0;) {
		ssize_t got = recv(c->fd, out, size, MSG_WAITALL);
		if (got > 0) {
			out += got;
			size -= (size_t)got;
			silent_seconds = 0;
		} else if (got == 0) {
			return -ECONNRESET;
		} else if (errno != EAGAIN && errno != EINTR) {
			return -errno;
		} else if (++silent_seconds == c->silence_seconds || peer_is_dead(c)) {
			return -ETIMEDOUT;
		}
	}
	return 0;
}

/* ---- messages ---- */

int channel_send(struct channel *c, struct bytes message)
{
	if (message.size > CHANNEL_MESSAGE_MAX)
		return -EMSGSIZE;
	if (c->local) {
		uint32_t length = htonl((uint32_t)message.size);
		int status = send_all(c, (const uint8_t *)&length, LENGTH_SIZE);
		return status < 0 ? status : send_all(c, message.data, message.size);
	}
	int status = send_all(c, c->sealed_out,
	                      frame_seal(&c->keys, message.data, message.size, c->sealed_out));
	limit_queue_delay(c);
	return status;
}

int channel_receive(struct channel *c, struct bytes *out)
{
	uint32_t length;
	size_t consumed, needed;
	int status = receive_all(c, c->sealed_in, LENGTH_SIZE);
	if (status < 0)
		return status;
	memcpy(&length, c->sealed_in, LENGTH_SIZE);
	*out = (struct bytes){c->plain_in, ntohl(length)};
	if (out->size > SEALED_MAX - LENGTH_SIZE)
		return -EBADMSG;
	status = receive_all(c, c->local ? c->plain_in : c->sealed_in + LENGTH_SIZE, out->size);
	if (status < 0 || c->local)
		return status;
	enum frame_result result = frame_open(&c->keys, c->sealed_in, LENGTH_SIZE + out->size,
	                                      c->plain_in, &out->size, &consumed, &needed);
	return result == FRAME_OPENED ? 0 : -EBADMSG;
}

/* ---- opening and closing ---- */

int channel_take(struct channel *out, struct error *error)
{
	struct channel_grant grant = {0};
	int fd = channel_await_grant(CHANNEL_DAEMON_FD, &grant);
	*out = (struct channel){.fd = fd, .local = grant.local != 0, .keys = grant.keys};
	bytes_wipe(&grant.keys, sizeof grant.keys);
	if (fd < 0) {
		error_set(error, -ENOTCONN, "%s", grant.why);
		return -ENOTCONN;
	}
	out->sealed_out = malloc(SEALED_MAX);
	out->sealed_in = malloc(SEALED_MAX);
	out->plain_in = malloc(SEALED_MAX);
	if (out->sealed_out == NULL || out->sealed_in == NULL || out->plain_in == NULL ||
	    seal_start() < 0) {
		channel_close(out);
		error_set(error, -ENOMEM, "out of memory");
		return -ENOMEM;
	}
	configure(out);
	return 0;
}

int channel_answer(struct channel *c, const char *refusal_or_null)
{
	char text[ERROR_TEXT_SIZE] = {CHANNEL_ACCEPTED};
	if (refusal_or_null != NULL)
		snprintf(text, sizeof text, "%c%s", CHANNEL_REFUSED, refusal_or_null);
	return channel_send(c, text_bytes(text));
}

static int await_answer(struct channel *c, struct error *error)
{
	struct bytes answer = {0};
	c->silence_seconds = ANSWER_SECONDS;
	int status = channel_receive(c, &answer);
	c->silence_seconds = 0;
	if (status < 0 || answer.size == 0)
		return error_set(error, -ENOTCONN, "the other node did not answer: %s",
		                 strerror(status < 0 ? -status : EBADMSG));
	if (answer.data[0] == CHANNEL_ACCEPTED)
		return 0;
	return error_set(error, answer.data[0] == CHANNEL_REFUSED ? -EPERM : -EAGAIN, "%.*s",
	                 (int)answer.size - 1, (const char *)answer.data + 1);
}

int channel_open(node_id peer, const char *name, struct channel *out, struct error *error)
{
	struct channel_wish wish = {.peer = peer};
	snprintf(wish.name, sizeof wish.name, "%s", name);
	send(CHANNEL_DAEMON_FD, &wish, sizeof wish,
	     MSG_NOSIGNAL); /* channel_take notices a failure */
	int status = channel_take(out, error);
	if (status == 0)
		status = await_answer(out, error);
	if (status < 0)
		channel_close(out);
	return status;
}

void channel_close(struct channel *c)
{
	if (c->fd >= 0)
		close(c->fd);
	free(c->sealed_out);
	free(c->sealed_in);
	free(c->plain_in);
	bytes_wipe(&c->keys, sizeof c->keys);
	*c = (struct channel){.fd = -1};
}

/*
 * connection.c: a client's connection: TLS, the flow of its bytes, its time limits and its end.
 */
#include <event2/bufferevent_ssl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/web/server/server.h"

#define LINGER_S 5

static void schedule(struct connection *c)
{
	event_active(c->work, 0, 0);
}

void connection_drop(struct connection *c)
{
	c->dropped = true;
	schedule(c);
}

void connection_set_timer(struct connection *c, int seconds)
{
	event_add(c->timer, &(struct timeval){seconds, 0});
	TAILQ_REMOVE(&server.connections, c, entry);
	TAILQ_INSERT_TAIL(&server.connections, c, entry);
}

/* ---- the end ---- */

static void close_links(struct connection *c)
{
	websocket_free(c);
	link_close(&c->daemon);
	link_close(&c->parser);
}

static void close_client(struct connection *c)
{
	if (c->first_byte != NULL)
		event_free(c->first_byte);
	if (c->client != NULL)
		bufferevent_free(c->client);
	else if (c->fd >= 0)
		close(c->fd);
	c->first_byte = NULL;
	c->client = NULL;
	c->fd = -1;
}

/* The library does not watch a suspended connection, so it must be resumed to see the end. */
static void release(struct connection *c)
{
	close_links(c);
	close_client(c);
	exchange_resume(c);
	if (c->library != NULL)
		return;
	TAILQ_REMOVE(&server.connections, c, entry);
	if (c->work != NULL)
		event_free(c->work);
	if (c->timer != NULL)
		event_free(c->timer);
	free(c);
}

/* Closing with unread input would reset the connection, and could destroy the last response. */
static void linger(struct connection *c)
{
	close_links(c);
	buffer_clear(bufferevent_get_input(c->client));
	if (c->lingering || !buffer_is_empty(bufferevent_get_output(c->client)))
		return;
	c->lingering = true;
	if (c->encrypted)
		SSL_shutdown(bufferevent_openssl_get_ssl(c->client));
	ERR_clear_error();
	shutdown(c->fd, SHUT_WR);
	connection_set_timer(c, LINGER_S);
}

/* ---- the flow of bytes ---- */

static void await_more_output(struct connection *c)
{
	int heartbeat_s = c->request.stage == STAGE_RESPONDING ? c->request.heartbeat_s : 0;
	connection_set_timer(c, heartbeat_s > 0 ? heartbeat_s : SILENCE_LIMIT_S);
}

/* False: the library has closed the connection, and all its output is queued. */
static bool pass_http(struct connection *c)
{
	struct evbuffer *to_client = bufferevent_get_output(c->client);
	if (c->parser == NULL || c->client_gone)
		return false;
	if (buffer_is_empty(c->parser->out))
		evbuffer_add_buffer(c->parser->out, bufferevent_get_input(c->client));
	if (!buffer_is_full(to_client) && !buffer_is_empty(c->parser->in)) {
		evbuffer_add_buffer(to_client, c->parser->in);
		await_more_output(c);
	}
	link_update(c->parser);
	if (c->daemon != NULL && (c->daemon->ended || !buffer_is_empty(c->daemon->in)))
		exchange_resume(c);
	return !c->parser->ended || !buffer_is_empty(c->parser->in);
}

/* With a high-water mark instead, libevent 2.1 would call back without pause while it is reached.
 */
static void regulate_reading(struct connection *c)
{
	if (c->client_gone || buffer_is_full(bufferevent_get_input(c->client)))
		bufferevent_disable(c->client, EV_READ);
	else if ((bufferevent_get_enabled(c->client) & EV_READ) == 0)
		bufferevent_enable(c->client, EV_READ);
}

static void on_work(evutil_socket_t none, short what, void *context)
{
	struct connection *c = context;
	if (c->dropped) {
		release(c);
		return;
	}
	bool open = c->websocket != NULL ? websocket_pass(c) : pass_http(c);
	if (!open && c->client_gone)
		connection_drop(c);
	else if (!open)
		linger(c);
	regulate_reading(c);
}

void connection_upgrade(struct connection *c)
{
	while (link_read(c->parser))
		continue;
	bufferevent_write_buffer(c->client, c->parser->in);
	link_close(&c->parser);
	bufferevent_set_timeouts(c->client, NULL, &(struct timeval){3L * SILENCE_LIMIT_S, 0});
	connection_set_timer(c, SILENCE_LIMIT_S);
	schedule(c);
}

static bool may_stay(struct connection *c)
{
	if (c->dropped || c->client == NULL)
		return false;
	if (c->websocket != NULL)
		return websocket_ping(c);
	/* While its input is full, we would not see the client leave. */
	if (buffer_is_full(bufferevent_get_input(c->client)))
		return false;
	return c->daemon != NULL || !buffer_is_empty(bufferevent_get_output(c->client));
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	struct connection *c = context;
	if (!may_stay(c)) {
		connection_drop(c);
		return;
	}
	proxy_heartbeat(c);
	await_more_output(c);
	schedule(c);
}

static void on_client_data(struct bufferevent *client, void *context)
{
	schedule(context);
}

static void on_client_event(struct bufferevent *client, short what, void *context)
{
	struct connection *c = context;
	c->client_gone |= (what & (BEV_EVENT_EOF | BEV_EVENT_ERROR | BEV_EVENT_TIMEOUT)) != 0;
	schedule(c);
}

/* ---- the start ---- */

static bool open_client(struct connection *c)
{
	const int options = BEV_OPT_CLOSE_ON_FREE;
	SSL *tls = c->encrypted ? SSL_new(server.certificate.context) : NULL;
	if (tls != NULL)
		c->client = bufferevent_openssl_socket_new(server.base, c->fd, tls,
		                                           BUFFEREVENT_SSL_ACCEPTING, options);
	else if (!c->encrypted)
		c->client = bufferevent_socket_new(server.base, c->fd, options);
	if (c->client == NULL)
		return false;
	bufferevent_setcb(c->client, on_client_data, on_client_data, on_client_event, c);
	bufferevent_set_timeouts(c->client, NULL, &(struct timeval){SILENCE_LIMIT_S, 0});
	return bufferevent_enable(c->client, EV_READ) == 0;
}

static bool open_parser(struct connection *c)
{
	int pair[2];
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0)
		return false;
	c->parser = link_open(pair[0], c->work);
	c->library_fd = pair[1];
	return http_library_add(&server.library, pair[1]) && c->parser != NULL;
}

/* Plain HTTP is parsed too, but only to redirect it. */
static void on_first_byte(evutil_socket_t fd, short what, void *context)
{
	struct connection *c = context;
	uint8_t first = 0;
	bool arrived = recv(fd, &first, 1, MSG_PEEK) == 1;
	c->encrypted = first == SSL3_RT_HANDSHAKE;
	if (!arrived || !open_client(c) || !open_parser(c))
		connection_drop(c);
}

void connection_open(int fd, const struct in6_addr *peer, unsigned peer_group)
{
	struct connection *c = malloc(sizeof *c);
	if (c == NULL) {
		close(fd);
		return;
	}
	*c =
	    (struct connection){.fd = fd,
	                        .peer = *peer,
	                        .peer_group = peer_group,
	                        .first_byte = event_new(server.base, fd, EV_READ, on_first_byte, c),
	                        .work = event_new(server.base, -1, 0, on_work, c),
	                        .timer = evtimer_new(server.base, on_timer, c),
	                        .library_fd = -1};
	TAILQ_INSERT_TAIL(&server.connections, c, entry);
	if (c->first_byte != NULL && c->work != NULL && c->timer != NULL &&
	    event_add(c->first_byte, NULL) == 0)
		connection_set_timer(c, SILENCE_LIMIT_S);
	else
		release(c);
}

/*
 * server.c: the connections, and the library's callback.
 */
#include "node/web/server/server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONNECTIONS_MAX 256
#define CONNECTIONS_PER_ADDRESS 64

struct server server;

struct lws *server_watch(int fd, void *owner)
{
	lws_sock_file_fd_type copy = {.filefd = fcntl(fd, F_DUPFD_CLOEXEC, 0)};
	struct lws *wsi = copy.filefd < 0
	                      ? NULL
	                      : lws_adopt_descriptor_vhost(server.vhost, LWS_ADOPT_RAW_FILE_DESC,
	                                                   copy, PROTOCOL, NULL);
	if (wsi != NULL)
		lws_set_opaque_user_data(wsi, owner);
	return wsi;
}

static void close_soon(struct lws *wsi)
{
	lws_set_timeout(wsi, PENDING_TIMEOUT_KILLED_BY_PARENT, LWS_TO_KILL_ASYNC);
}

void server_unwatch(struct lws *wsi)
{
	if (wsi == NULL)
		return;
	lws_set_opaque_user_data(wsi, NULL);
	close_soon(wsi);
}

/* Without the last flag, the library applies a change only after that connection's own callback. */
void allow_reading(struct lws *wsi, bool allow)
{
	int change = allow ? LWS_RXFLOW_REASON_APPLIES_ENABLE : LWS_RXFLOW_REASON_APPLIES_DISABLE;
	lws_rx_flow_control(wsi, change | LWS_RXFLOW_REASON_USER_BOOL |
	                             LWS_RXFLOW_REASON_FLAG_PROCESS_NOW);
}

/* During a response the library does not read. It would miss a hang-up, and spin on the socket. */
void connection_await_response(struct connection *c)
{
	c->hang_up = server_watch(lws_get_socket_fd(c->client), c);
	allow_reading(c->client, false);
}

/* The library writes to an HTTP connection only while reading is allowed. */
void connection_wake(struct connection *c)
{
	if (c->stage == STAGE_RESPONDING)
		allow_reading(c->client, true);
	if (c->stage >= STAGE_RESPONDING)
		lws_callback_on_writable(c->client);
}

/* One IPv6 host can use any address of its network. */
static bool peer_address(int fd, char out[FORWARDED_ADDRESS_SIZE])
{
	union {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} peer = {0};
	socklen_t size = sizeof peer;
	if (getpeername(fd, &peer.any, &size) < 0)
		return false;
	if (peer.any.sa_family == AF_INET)
		return inet_ntop(AF_INET, &peer.v4.sin_addr, out, FORWARDED_ADDRESS_SIZE) != NULL;
	uint8_t *bytes = peer.v6.sin6_addr.s6_addr;
	if (IN6_IS_ADDR_V4MAPPED(&peer.v6.sin6_addr))
		return inet_ntop(AF_INET, bytes + 12, out, FORWARDED_ADDRESS_SIZE) != NULL;
	memset(bytes + 8, 0, 8);
	return inet_ntop(AF_INET6, bytes, out, FORWARDED_ADDRESS_SIZE) != NULL;
}

static bool has_room(const char *address)
{
	const struct connection *c;
	int all = 0, same = 0;
	LIST_FOREACH(c, &server.connections, link)
	{
		all++;
		same += strcmp(c->address, address) == 0;
	}
	return all < CONNECTIONS_MAX && same < CONNECTIONS_PER_ADDRESS;
}

static bool connection_open(struct lws *wsi)
{
	char address[FORWARDED_ADDRESS_SIZE];
	struct connection *c = peer_address(lws_get_socket_fd(wsi), address) && has_room(address)
	                           ? malloc(sizeof *c)
	                           : NULL;
	if (c == NULL)
		return false;
	*c = (struct connection){.client = wsi,
	                         .to_client = evbuffer_new(),
	                         .to_daemon = evbuffer_new(),
	                         .from_daemon = evbuffer_new(),
	                         .daemon_fd = -1,
	                         .file = -1};
	memcpy(c->address, address, sizeof address);
	LIST_INSERT_HEAD(&server.connections, c, link);
	lws_set_opaque_user_data(wsi, c);
	return c->to_client != NULL && c->to_daemon != NULL && c->from_daemon != NULL;
}

static void empty(struct evbuffer *buffer)
{
	if (buffer != NULL)
		evbuffer_drain(buffer, evbuffer_get_length(buffer));
}

void connection_reset(struct connection *c)
{
	link_close(c);
	compression_end(c);
	if (c->file >= 0)
		close(c->file);
	c->file = -1;
	empty(c->to_client);
	empty(c->to_daemon);
	empty(c->from_daemon);
	c->stage = STAGE_IDLE;
	c->source_ended = false;
	c->body_size = c->body_missing = 0;
}

static void connection_free(struct connection *c)
{
	struct evbuffer *buffers[] = {c->to_client, c->to_daemon, c->from_daemon};
	connection_reset(c);
	server_unwatch(c->hang_up);
	lws_set_opaque_user_data(c->client, NULL);
	for (size_t i = 0; i < sizeof buffers / sizeof buffers[0]; i++) {
		if (buffers[i] != NULL)
			evbuffer_free(buffers[i]);
	}
	LIST_REMOVE(c, link);
	free(c);
}

static int on_request(struct connection *c)
{
	struct request request;
	if (c->stage != STAGE_IDLE)
		return -1;
	if (!request_accept(c, false, &request))
		return 0;
	if (strncmp(request.path, "/v1/", strlen("/v1/")) == 0)
		proxy_begin(c, &request);
	else
		assets_serve(c, &request);
	return 0;
}

/* The library does not wait for a refusal to be written, but flushes it before it closes. */
static int on_upgrade(struct connection *c, const char *protocol)
{
	struct request request;
	if (c->stage != STAGE_IDLE || strcasecmp(protocol, "websocket") != 0)
		return -1;
	if (request_accept(c, true, &request) && websocket_accept(c, &request))
		return 0;
	response_write(c);
	return -1;
}

static void on_daemon_data(struct connection *c, bool hung_up)
{
	link_read(c, hung_up);
	if (c->stage == STAGE_WAITING || c->stage == STAGE_RESPONDING)
		proxy_pass_response(c);
	link_regulate(c);
	connection_wake(c);
}

static int on_connection_event(struct lws *wsi, enum lws_callback_reasons reason, void *in,
                               size_t size)
{
	struct connection *c = lws_get_opaque_user_data(wsi);
	if (c == NULL)
		return -1;
	if (wsi == c->hang_up) {
		lws_set_opaque_user_data(wsi, NULL);
		c->hang_up = NULL;
		connection_reset(c);
		close_soon(c->client);
		return -1;
	}
	switch (reason) {
	case LWS_CALLBACK_HTTP:
		return on_request(c);
	case LWS_CALLBACK_HTTP_BODY:
		proxy_take_body(c, in, size);
		return 0;
	case LWS_CALLBACK_HTTP_WRITEABLE:
		return response_write(c);
	case LWS_CALLBACK_HTTP_CONFIRM_UPGRADE:
		return on_upgrade(c, in);
	case LWS_CALLBACK_ESTABLISHED:
		websocket_start(c);
		return 0;
	case LWS_CALLBACK_RECEIVE:
		return websocket_receive(c, in, size);
	case LWS_CALLBACK_SERVER_WRITEABLE:
		return websocket_write(c);
	case LWS_CALLBACK_RAW_RX_FILE:
		on_daemon_data(c, false);
		return 0;
	case LWS_CALLBACK_RAW_WRITEABLE_FILE:
		link_write(c);
		return 0;
	case LWS_CALLBACK_RAW_CLOSE_FILE:
		lws_set_opaque_user_data(wsi, NULL);
		c->daemon = NULL;
		on_daemon_data(c, true);
		return 0;
	default:
		return 0;
	}
}

int server_callback(struct lws *wsi, enum lws_callback_reasons reason, void *user, void *in,
                    size_t size)
{
	int result = 0;
	if (wsi == NULL || announce_callback(wsi, reason, &result))
		return result;
	switch (reason) {
	case LWS_CALLBACK_SERVER_NEW_CLIENT_INSTANTIATED:
		if (connection_open(wsi))
			return 0;
		shutdown(lws_get_socket_fd(wsi),
		         SHUT_RDWR); /* The library would await the handshake. */
		return -1;
	case LWS_CALLBACK_WSI_DESTROY: {
		struct connection *c = lws_get_opaque_user_data(wsi);
		if (c != NULL && c->client == wsi)
			connection_free(c);
		return 0;
	}
	case LWS_CALLBACK_HTTP:
	case LWS_CALLBACK_HTTP_BODY:
	case LWS_CALLBACK_HTTP_WRITEABLE:
	case LWS_CALLBACK_HTTP_CONFIRM_UPGRADE:
	case LWS_CALLBACK_ESTABLISHED:
	case LWS_CALLBACK_RECEIVE:
	case LWS_CALLBACK_SERVER_WRITEABLE:
	case LWS_CALLBACK_RAW_RX_FILE:
	case LWS_CALLBACK_RAW_WRITEABLE_FILE:
	case LWS_CALLBACK_RAW_CLOSE_FILE:
		return on_connection_event(wsi, reason, in, size);
	default:
		return 0;
	}
}

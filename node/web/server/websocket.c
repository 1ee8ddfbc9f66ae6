/*
 * websocket.c: events, progress, consoles, commands in containers and uploads. Each is one request
 * in the control socket's frames.
 *
 * The first message is the result or the error, as text. Events follow as text, and the bytes of a
 * console, a command or an upload as binary messages.
 */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <wslay/wslay.h>

#include "node/commands/json.h"
#include "node/control/control_frame.h"
#include "node/web/server/server.h"

#define READY "{\"result\":{}}"
#define DAEMON_FRAME_MAX (2 * PIECE_SIZE)
#define UNANSWERED_PINGS_MAX 2
#define QUEUED_MESSAGES_MAX 16 /* Each ping of a client that does not read queues a pong. */

struct websocket {
	wslay_event_context_ptr frames;
	char address[FORWARDED_ADDRESS_SIZE];
	bool carries_bytes, passes_bytes; /* after the result; by now */
	bool answered, closing, in_control_frame;
	int unanswered_pings;
};

static void queue_message(struct websocket *w, uint8_t kind, const void *data, size_t size)
{
	wslay_event_queue_msg(w->frames, &(struct wslay_event_msg){kind, data, size});
}

/* wslay sends a close before all queued messages. */
static void queue_close(struct websocket *w, uint16_t code)
{
	w->closing = true;
	wslay_event_queue_close(w->frames, code, NULL, 0);
}

static ssize_t would_block(wslay_event_context_ptr frames)
{
	wslay_event_set_error(frames, WSLAY_ERR_WOULDBLOCK);
	return -1;
}

/* ---- from the client ---- */

static bool daemon_is_behind(const struct connection *c)
{
	return c->daemon != NULL && buffer_is_full(c->daemon->out);
}

static ssize_t read_client(wslay_event_context_ptr frames, uint8_t *out, size_t size, int flags,
                           void *context)
{
	struct connection *c = context;
	struct evbuffer *in = bufferevent_get_input(c->client);
	if (buffer_is_empty(in) || daemon_is_behind(c) ||
	    wslay_event_get_queued_msg_count(frames) > QUEUED_MESSAGES_MAX)
		return would_block(frames);
	c->websocket->unanswered_pings = 0;
	return evbuffer_remove(in, out, size);
}

static void on_frame(wslay_event_context_ptr frames,
                     const struct wslay_event_on_frame_recv_start_arg *frame, void *context)
{
	struct connection *c = context;
	c->websocket->in_control_frame = wslay_is_ctrl_frame(frame->opcode);
}

static void on_payload(wslay_event_context_ptr frames,
                       const struct wslay_event_on_frame_recv_chunk_arg *piece, void *context)
{
	struct connection *c = context;
	if (c->websocket->in_control_frame || c->websocket->closing)
		return;
	if (!c->websocket->passes_bytes)
		queue_close(c->websocket, WSLAY_CODE_UNSUPPORTED_DATA);
	else if (evbuffer_add(c->daemon->out, piece->data, piece->data_length) < 0)
		queue_close(c->websocket, WSLAY_CODE_INTERNAL_SERVER_ERROR);
}

/* ---- to the client ---- */

static ssize_t write_client(wslay_event_context_ptr frames, const uint8_t *data, size_t size,
                            int flags, void *context)
{
	struct connection *c = context;
	if (c->client_gone)
		return (ssize_t)size;
	if (buffer_is_full(bufferevent_get_output(c->client)))
		return would_block(frames);
	return bufferevent_write(c->client, data, size) == 0 ? (ssize_t)size : -1;
}

static void pass_frame(struct websocket *w, const char *text, size_t size)
{
	json_t *frame = json_loadb(text, size, 0, NULL);
	bool is_event = json_member(frame, "event") != NULL,
	     is_result = json_member(frame, "result") != NULL;
	const char *code = json_text(json_member(frame, "error"), "code");
	if (is_event && !w->answered) /* A watch has no result before its first event. */
		queue_message(w, WSLAY_TEXT_FRAME, READY, strlen(READY));
	if (is_event || json_member(frame, "code") != NULL) {
		if (!w->answered &&
		    (is_event || is_result || error_code_named(code) == ERROR_LIMIT_REACHED))
			rate_limit_refund(&server.by_address, w->address);
		queue_message(w, WSLAY_TEXT_FRAME, text, size);
		w->answered = true;
	}
	w->passes_bytes = w->carries_bytes && is_result;
	json_decref(frame);
}

/* These three return whether they have taken or queued something. */
static bool take_frame(struct websocket *w, struct evbuffer *in)
{
	static char text[DAEMON_FRAME_MAX - CONTROL_LENGTH_SIZE];
	uint8_t length[CONTROL_LENGTH_SIZE];
	uint32_t size;
	if (evbuffer_copyout(in, length, sizeof length) < (ssize_t)sizeof length)
		return false;
	if (!control_length_read(length, sizeof text, &size)) {
		queue_close(w, WSLAY_CODE_INTERNAL_SERVER_ERROR);
		return true;
	}
	if (evbuffer_get_length(in) < sizeof length + size)
		return false;
	evbuffer_drain(in, sizeof length);
	evbuffer_remove(in, text, size);
	pass_frame(w, text, size);
	return true;
}

static bool take_bytes(struct websocket *w, struct evbuffer *in)
{
	static uint8_t piece[PIECE_SIZE];
	int size = evbuffer_remove(in, piece, sizeof piece);
	if (size > 0)
		queue_message(w, WSLAY_BINARY_FRAME, piece, (size_t)size);
	return size > 0;
}

static bool take_from_daemon(struct websocket *w, struct link *daemon)
{
	if (daemon != NULL && (w->passes_bytes ? take_bytes : take_frame)(w, daemon->in))
		return true;
	if (daemon == NULL || daemon->ended)
		queue_close(w, WSLAY_CODE_NORMAL_CLOSURE);
	return w->closing;
}

static bool send_all(struct connection *c)
{
	struct websocket *w = c->websocket;
	do {
		if (wslay_event_send(w->frames) < 0)
			return false;
	} while (!w->closing && !wslay_event_want_write(w->frames) &&
	         take_from_daemon(w, c->daemon));
	return true;
}

/* ---- both directions ---- */

bool websocket_pass(struct connection *c)
{
	wslay_event_context_ptr frames = c->websocket->frames;
	if (wslay_event_recv(frames) < 0 || !send_all(c))
		return false;
	/* The end of an upload still reaches the daemon after its client has closed. */
	bool delivering = c->daemon != NULL && !buffer_is_empty(c->daemon->out);
	if (c->daemon != NULL)
		link_update(c->daemon);
	return delivering || !(c->client_gone || wslay_event_get_close_sent(frames));
}

bool websocket_ping(struct connection *c)
{
	struct websocket *w = c->websocket;
	/* The answer may be waiting behind data that we do not read. */
	if (!daemon_is_behind(c) || c->client_gone || !wslay_event_want_read(w->frames))
		w->unanswered_pings++;
	queue_message(w, WSLAY_PING, "", 0);
	return w->unanswered_pings <= UNANSWERED_PINGS_MAX;
}

/* A browser does not show scripts why a handshake failed, so this error is a message too. */
static void ask_daemon(struct connection *c)
{
	c->daemon = link_connect(server.socket, c->work);
	if (c->daemon != NULL) {
		c->daemon->in_limit = DAEMON_FRAME_MAX;
		evbuffer_add_buffer(c->daemon->out, c->request.body);
		return;
	}
	char *text = error_text(ERROR_DAEMON_UNAVAILABLE, NO_DAEMON);
	if (text != NULL)
		queue_message(c->websocket, WSLAY_TEXT_FRAME, text, strlen(text));
	free(text);
}

bool websocket_open(struct connection *c)
{
	static const struct wslay_event_callbacks callbacks = {
	    .recv_callback = read_client,
	    .send_callback = write_client,
	    .on_frame_recv_start_callback = on_frame,
	    .on_frame_recv_chunk_callback = on_payload};
	struct websocket *w = calloc(1, sizeof *w);
	if (w == NULL || wslay_event_context_server_init(&w->frames, &callbacks, c) != 0) {
		free(w);
		return false;
	}
	wslay_event_config_set_no_buffering(w->frames, 1);
	wslay_event_config_set_max_recv_msg_length(w->frames, INT64_MAX);
	memcpy(w->address, c->request.address, sizeof w->address);
	w->carries_bytes = c->request.carries_bytes;
	c->websocket = w;
	ask_daemon(c);
	return true;
}

void websocket_free(struct connection *c)
{
	if (c->websocket != NULL)
		wslay_event_context_free(c->websocket->frames);
	free(c->websocket);
	c->websocket = NULL;
}

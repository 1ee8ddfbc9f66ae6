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

#include "node/commands/json.h"
#include "node/control/control_frame.h"
#include "node/web/server/server.h"
#include "proto/text/value.h"

#define PATIENCE_MS 10000
#define READY "{\"result\":{}}"

/* ---- the request ---- */

/* What stands between `before` and `after`, as a new string; NULL if the path has another form. */
static json_t *between(const char *path, const char *before, const char *after)
{
	size_t size = strlen(path), start = strlen(before), end = strlen(after);
	if (size <= start + end || strncmp(path, before, start) != 0 ||
	    strcmp(path + size - end, after) != 0)
		return NULL;
	return json_stringn(path + start, size - start - end);
}

static json_t *query_value(const char *key, const char *text)
{
	bool flag = true;
	if (strcmp(key, "kind") == 0)
		return strcmp(text, "vnc") == 0 || strcmp(text, "serial") == 0 ? json_string(text)
		                                                               : NULL;
	if (strcmp(key, "take_over") == 0)
		return text[0] == '\0' || boolean_parse(text, &flag) ? json_boolean(flag) : NULL;
	return NULL;
}

static bool take_console_parameter(json_t *args, const char *key, const char *text)
{
	return json_object_set_new(args, key, query_value(key, text)) == 0;
}

/* `command` is repeated for each word. Any of the others asks for a terminal. */
static bool take_exec_parameter(json_t *args, const char *key, const char *text)
{
	uint64_t number = 0;
	if (strcmp(key, "command") == 0)
		return json_array_append_new(json_object_get(args, key), json_string(text)) == 0;
	if (json_object_get(args, "terminal") == NULL)
		json_object_set_new(args, "terminal", json_object());
	json_t *terminal = json_object_get(args, "terminal");
	if (strcmp(key, "term") == 0)
		return json_object_set_new(terminal, "type", json_string(text)) == 0;
	return (strcmp(key, "rows") == 0 || strcmp(key, "columns") == 0) &&
	       decimal_parse(text, UINT16_MAX, &number) &&
	       json_object_set_new(terminal, key, json_integer((json_int_t)number)) == 0;
}

static bool take_query(struct lws *wsi, bool exec, json_t *args)
{
	char part[HEAD_MAX];
	for (int i = 0;
	     lws_hdr_copy_fragment(wsi, part, sizeof part, WSI_TOKEN_HTTP_URI_ARGS, i) >= 0; i++) {
		char *value = part, *key = strsep(&value, "=");
		if (key[0] != '\0' && !(exec ? take_exec_parameter : take_console_parameter)(
					  args, key, value != NULL ? value : ""))
			return false;
	}
	return true;
}

/* Returns the verb, or NULL. */
static const char *take_path(const char *path, json_t *args)
{
	if (json_object_set_new(args, "name", between(path, "/v1/vms/", "/console")) == 0)
		return "vm console";
	if (json_object_set_new(args, "name", between(path, "/v1/containers/", "/exec")) == 0)
		return json_object_set_new(args, "command", json_array()) == 0 ? "ct exec" : NULL;
	if (json_object_set_new(args, "stamp", between(path, "/v1/uploads/", "")) == 0)
		return "volume feed";
	json_t *operation = between(path, "/v1/operations/", "/result");
	uint64_t number = 0;
	bool numbered =
	    operation != NULL && decimal_parse(json_string_value(operation), INT64_MAX, &number);
	json_decref(operation);
	if (numbered &&
	    json_object_set_new(args, "operation", json_integer((json_int_t)number)) == 0)
		return "op wait";
	return strcmp(path, "/v1/watch/events") == 0 ? "event watch" : NULL;
}

bool websocket_accept(struct connection *c, const struct request *request)
{
	json_t *args = json_object();
	const char *verb = take_path(request->path, args);
	bool exec = verb != NULL && strcmp(verb, "ct exec") == 0;
	if (verb == NULL) {
		response_refuse(c, ERROR_ROUTE_NOT_FOUND, "no WebSocket has this path");
	} else if (!take_query(c->client, exec, args)) {
		response_refuse(c, ERROR_INVALID_REQUEST,
		                exec ? "the parameters are command, term, rows and columns"
		                     : "the parameters are kind=vnc|serial and take_over");
	} else {
		json_t *frame =
		    json_pack("{s:s+, s:O, s:s, s:i}", "verb", FORWARDED_VERB_PREFIX, verb, "args",
		              args, "credential", request->credential, "timeout_ms", PATIENCE_MS);
		c->watches = strcmp(verb, "event watch") == 0 || strcmp(verb, "op wait") == 0;
		if (!frame_add(c->to_daemon, json_dumps(frame, JSON_COMPACT)))
			response_refuse(c, ERROR_FAILED, "out of memory");
		json_decref(frame);
	}
	json_decref(args);
	return c->stage == STAGE_IDLE;
}

void websocket_start(struct connection *c)
{
	const char *why = NULL;
	c->stage = STAGE_FRAMES;
	int code = link_open(c, c->watches ? SLOT_WATCH : SLOT_REQUEST, &why);
	if (code == 0)
		return;
	frame_add(c->from_daemon, error_text((enum error_code)code, why));
	c->source_ended = true;
	lws_callback_on_writable(c->client);
}

/* ---- passing on ---- */

int websocket_receive(struct connection *c, const void *data, size_t size)
{
	if (c->stage != STAGE_BYTES)
		return -1;
	/* The answer to a ping waits behind the data of an upload. */
	lws_validity_confirmed(c->client);
	if (c->daemon == NULL)
		return 0;
	if (evbuffer_add(c->to_daemon, data, size) < 0)
		return -1;
	link_write(c);
	return 0;
}

/* Room for the library's header, then the message. */
static uint8_t message[LWS_PRE + 2 * PIECE_SIZE - CONTROL_LENGTH_SIZE];

static int send_message(struct connection *c, size_t size, enum lws_write_protocol kind)
{
	c->answered = true;
	lws_callback_on_writable(c->client);
	link_regulate(c);
	return lws_write(c->client, message + LWS_PRE, size, kind) < (int)size ? -1 : 0;
}

/* Returns the size of the next frame, which is then in `message`; 0 if it is incomplete; or -1. */
static ssize_t peek_frame(struct evbuffer *in)
{
	uint8_t length[CONTROL_LENGTH_SIZE];
	uint32_t size;
	struct evbuffer_ptr text;
	if (evbuffer_copyout(in, length, sizeof length) < (ssize_t)sizeof length)
		return 0;
	if (!control_length_read(length, sizeof message - LWS_PRE, &size))
		return -1;
	if (evbuffer_get_length(in) < sizeof length + size)
		return 0;
	evbuffer_ptr_set(in, &text, sizeof length, EVBUFFER_PTR_SET);
	return evbuffer_copyout_from(in, &text, message + LWS_PRE, size);
}

static int pass_frame(struct connection *c, size_t size)
{
	json_t *frame = json_loadb((const char *)message + LWS_PRE, size, 0, NULL);
	bool is_event = json_member(frame, "event") != NULL,
	     is_final = json_member(frame, "code") != NULL;
	bool opens = !c->watches && json_member(frame, "result") != NULL;
	json_decref(frame);
	if (is_event && !c->answered) { /* A watch has no result before its first event. */
		memcpy(message + LWS_PRE, READY, sizeof READY);
		return send_message(c, strlen(READY), LWS_WRITE_TEXT);
	}
	evbuffer_drain(c->from_daemon, CONTROL_LENGTH_SIZE + size);
	if (opens) { /* The daemon no longer counts this connection. */
		c->stage = STAGE_BYTES;
		c->slot = SLOT_NONE;
	}
	if (is_event || is_final)
		return send_message(c, size, LWS_WRITE_TEXT);
	lws_callback_on_writable(c->client);
	return 0;
}

int websocket_write(struct connection *c)
{
	ssize_t size = c->stage == STAGE_BYTES
	                   ? evbuffer_remove(c->from_daemon, message + LWS_PRE, PIECE_SIZE)
	                   : peek_frame(c->from_daemon);
	if (size > 0)
		return c->stage == STAGE_BYTES ? send_message(c, (size_t)size, LWS_WRITE_BINARY)
		                               : pass_frame(c, (size_t)size);
	if (size == 0 && !c->source_ended)
		return 0;
	allow_reading(c->client, true); /* The client's confirmation of the close must be read. */
	lws_close_reason(c->client, LWS_CLOSE_STATUS_NORMAL, NULL, 0);
	return -1;
}

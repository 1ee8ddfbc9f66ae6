/*
 * websocket_handshake.c: checks the request for a WebSocket, and turns it into a frame for the
 * daemon.
 */
#include <jansson.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#include "node/web/server/header_values.h"
#include "node/web/server/server.h"
#include "proto/text/value.h"

#define PATIENCE_MS 10000
#define SUBPROTOCOL "binary" /* VNC clients ask for it. */
/* RFC 6455, section 4.2 */
#define VERSION "13"
#define KEY_LENGTH 24
#define KEY_SUFFIX "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

/* ---- the frame ---- */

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

struct query {
	json_t *args;
	bool exec, legal;
};

static enum MHD_Result take_parameter(void *context, enum MHD_ValueKind kind, const char *key,
                                      const char *value)
{
	struct query *q = context;
	q->legal = key[0] == '\0' || (q->exec ? take_exec_parameter : take_console_parameter)(
					 q->args, key, value != NULL ? value : "");
	return q->legal ? MHD_YES : MHD_NO;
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

/* The frame becomes the request's body. */
static bool write_frame(struct connection *c, const char *verb, json_t *args)
{
	struct query query = {args, strcmp(verb, "ct exec") == 0, true};
	MHD_get_connection_values(c->library, MHD_GET_ARGUMENT_KIND, take_parameter, &query);
	if (!query.legal)
		return response_refuse(c, ERROR_INVALID_REQUEST,
		                       query.exec
		                           ? "the parameters are command, term, rows and columns"
		                           : "the parameters are kind=vnc|serial and take_over");
	json_t *frame =
	    json_pack("{s:s+, s:O, s:s, s:i}", "verb", FORWARDED_VERB_PREFIX, verb, "args", args,
	              "credential", c->request.credential, "timeout_ms", PATIENCE_MS);
	bool added = frame_add(c->request.body, json_dumps(frame, JSON_COMPACT));
	json_decref(frame);
	return added || response_refuse(c, ERROR_FAILED, "out of memory");
}

/* ---- the upgrade ---- */

static bool check_handshake(struct connection *c)
{
	if (strcmp(c->request.method, "GET") == 0 && !request_has_body(c) &&
	    has_token(request_header(c, "Connection"), "upgrade") &&
	    strcmp(request_header(c, "Sec-WebSocket-Version"), VERSION) == 0 &&
	    strlen(request_header(c, "Sec-WebSocket-Key")) == KEY_LENGTH)
		return true;
	response_refuse(c, ERROR_INVALID_REQUEST,
	                "a WebSocket needs GET without a body, Connection: Upgrade, "
	                "Sec-WebSocket-Key and version " VERSION);
	response_header(c, "Sec-WebSocket-Version", VERSION);
	return false;
}

/* Frames do not pass through the socket pair. A client must send none before the response. */
static void on_upgraded(void *context, struct MHD_Connection *library, void *request,
                        const char *early, size_t early_size, MHD_socket fd,
                        struct MHD_UpgradeResponseHandle *handle)
{
	struct connection *c = context;
	if (!c->dropped && early_size == 0 && websocket_open(c))
		connection_upgrade(c);
	else
		connection_drop(c);
	MHD_upgrade_action(handle, MHD_UPGRADE_ACTION_CLOSE);
	event_active(server.library.ready, EV_READ, 0);
}

static void upgrade(struct connection *c)
{
	char key[KEY_LENGTH + sizeof KEY_SUFFIX];
	unsigned char digest[SHA_DIGEST_LENGTH], proof[2 * SHA_DIGEST_LENGTH];
	snprintf(key, sizeof key, "%.*s" KEY_SUFFIX, KEY_LENGTH,
	         request_header(c, "Sec-WebSocket-Key"));
	SHA1((const unsigned char *)key, strlen(key), digest);
	EVP_EncodeBlock(proof, digest, sizeof digest);
	response_set(c, MHD_HTTP_SWITCHING_PROTOCOLS,
	             MHD_create_response_for_upgrade(on_upgraded, c));
	response_header(c, "Upgrade", "websocket");
	response_header(c, "Sec-WebSocket-Accept", (const char *)proof);
	if (has_token(request_header(c, "Sec-WebSocket-Protocol"), SUBPROTOCOL))
		response_header(c, "Sec-WebSocket-Protocol", SUBPROTOCOL);
}

void websocket_accept(struct connection *c)
{
	json_t *args = json_object();
	const char *verb = take_path(c->request.path, args);
	if (verb == NULL) {
		response_refuse(c, ERROR_ROUTE_NOT_FOUND, "no WebSocket has this path");
	} else if (check_handshake(c) && write_frame(c, verb, args)) {
		c->request.carries_bytes =
		    strcmp(verb, "event watch") != 0 && strcmp(verb, "op wait") != 0;
		upgrade(c);
	}
	json_decref(args);
}

#include "node/control/api_connection.h"

#include <errno.h>
#include <event2/buffer.h>
#include <stdlib.h>
#include <string.h>

#include "node/control/api_request.h"

#define COMMON_HEADERS "Cache-Control: no-store\r\nConnection: close\r\n\r\n"

struct api_connection {
	struct evbuffer *in;
	struct api_head head; /* method is NULL until the head is complete */
	bool streaming;
	char head_text[API_HEAD_MAX + 1];
};

struct api_connection *api_connection_create(const uint8_t first[CONTROL_LENGTH_SIZE])
{
	struct api_connection *api = calloc(1, sizeof *api);
	if (api == NULL)
		return NULL;
	api->in = evbuffer_new();
	if (api->in != NULL && evbuffer_add(api->in, first, CONTROL_LENGTH_SIZE) == 0)
		return api;
	api_connection_free(api);
	return NULL;
}

void api_connection_free(struct api_connection *api)
{
	if (api != NULL && api->in != NULL)
		evbuffer_free(api->in);
	free(api);
}

/* ---- the request ---- */

/* The size of the head with its empty line, or 0 if that has not arrived. */
static size_t head_size(const char *text)
{
	for (const char *at = strchr(text, '\n'); at != NULL; at = strchr(at + 1, '\n')) {
		const char *end = at + 1 + (at[1] == '\r');
		if (*end == '\n')
			return (size_t)(end + 1 - text);
	}
	return 0;
}

static int take_head(struct client *client, struct error *error)
{
	struct api_connection *api = client->api;
	size_t copied = (size_t)evbuffer_copyout(api->in, api->head_text, API_HEAD_MAX);
	size_t size = head_size(api->head_text);
	if (size == 0 && strlen(api->head_text) < copied)
		return error_set(error, ERROR_INVALID_REQUEST, "the head contains a NUL byte");
	if (size == 0 && copied == API_HEAD_MAX)
		return error_set(error, ERROR_TOO_LARGE,
		                 "the path and headers exceed the limit of %d bytes", API_HEAD_MAX);
	if (size == 0)
		return 0;
	api->head_text[size] = '\0';
	evbuffer_drain(api->in, size);
	int status = api_head_parse(api->head_text, &api->head, error);
	if (status == 0 && api->head.expects_continue) {
		evbuffer_add_printf(client->out, "HTTP/1.1 100 Continue\r\n\r\n");
		event_add(client->writable, NULL);
	}
	return status;
}

static int take_request(struct client *client, struct error *error)
{
	struct api_connection *api = client->api;
	json_t *request = NULL;
	int status =
	    api_route(&api->head, (const char *)evbuffer_pullup(api->in, -1), &request, error);
	if (status != 0)
		return status;
	client->request = json_dumps(request, JSON_COMPACT);
	json_decref(request);
	if (client->request == NULL)
		return error_set(error, ERROR_FAILED, "out of memory");
	client->size = (uint32_t)strlen(client->request);
	return 0;
}

bool api_connection_read(struct client *client)
{
	struct api_connection *api = client->api;
	struct error error;
	int got = evbuffer_read(api->in, client->fd, -1);
	if (got <= 0)
		return got < 0 && (errno == EAGAIN || errno == EINTR);
	int status = api->head.method == NULL ? take_head(client, &error) : 0;
	if (status == 0 && api->head.method != NULL &&
	    evbuffer_get_length(api->in) >= api->head.body_size)
		status = take_request(client, &error);
	if (status != 0)
		client_refuse(client, status, NULL, "the request was refused", "%s", error.text);
	return true;
}

/* ---- the response ---- */

static int status_of(const json_t *error)
{
	const char *name = json_string_value(json_object_get(error, "code"));
	enum error_code code = ERROR_FAILED;
	while (name != NULL && code < ERROR_CODES && strcmp(error_code_info(code).name, name) != 0)
		code++;
	return error == NULL ? 200 : error_code_info(code).http_status;
}

bool api_response(const json_t *frame, struct evbuffer *out)
{
	const json_t *error = json_object_get(frame, "error");
	char *text =
	    json_dumps(error != NULL ? frame : json_object_get(frame, "result"), JSON_COMPACT);
	bool fits = text != NULL && strlen(text) <= CONTROL_REPLY_MAX;
	if (fits)
		evbuffer_add_printf(out,
		                    "HTTP/1.1 %d %s\r\nContent-Type: application/json\r\n"
		                    "Content-Length: %zu\r\n" COMMON_HEADERS "%s\n",
		                    status_of(error), error != NULL ? "Error" : "OK",
		                    strlen(text) + 1, text);
	free(text);
	return fits;
}

void api_connection_begin_stream(struct client *client)
{
	client->api->streaming = true;
	evbuffer_add_printf(
	    client->out,
	    "HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n" COMMON_HEADERS);
	event_add(client->writable, NULL);
}

bool api_connection_write(struct client *client, const json_t *frame)
{
	const json_t *event = json_object_get(frame, "event");
	event_add(client->writable, NULL);
	if (!client->api->streaming) /* Progress has no place in a response. */
		return json_object_get(frame, "code") == NULL || api_response(frame, client->out);
	char *text = json_dumps(event != NULL ? event : frame, JSON_COMPACT);
	bool queued = text != NULL && evbuffer_add_printf(client->out, "%s\n", text) > 0;
	free(text);
	return queued;
}

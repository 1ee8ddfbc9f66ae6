#include "node/control/api_connection.h"

#include <event2/buffer.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "node/access/access.h"
#include "node/body_clock.h"
#include "node/control/api_request.h"
#include "node/control/api_response.h"
#include "node/control/http_library.h"

#define STREAM_BLOCK ((size_t)64 * 1024)

struct api_server {
	struct http_library library;
	LIST_HEAD(, api_connection) connections;
};

enum api_phase { API_IDLE, API_HEAD, API_BODY, API_RUNNING, API_RESPONDING };

struct api_connection {
	LIST_ENTRY(api_connection) link;
	struct api_server *server;
	struct MHD_Connection *library; /* NULL until the library has taken it, and after its end */
	int library_fd;
	struct client *client; /* NULL after its end */
	struct event *hang_up;
	bool suspended, peer_gone, has_served;
	/* the present request */
	enum api_phase phase;
	char *target; /* as it was sent */
	struct evbuffer *body;
	size_t body_size;
	bool streaming, owes_end_mark;
	struct api_request request;
	struct api_response response;
};

/* The library must not be entered from its own callbacks, or from a step of the core. */
static void wake(struct api_connection *api)
{
	if (!api->suspended)
		return;
	api->suspended = false;
	http_library_resume(&api->server->library, api->library);
}

static void suspend(struct api_connection *api)
{
	api->suspended = true;
	MHD_suspend_connection(api->library);
	if (api->peer_gone)
		event_active(api->hang_up, EV_CLOSED, 0);
}

static void free_if_unused(struct api_connection *api)
{
	if (api->client != NULL || api->library != NULL)
		return;
	LIST_REMOVE(api, link);
	if (api->body != NULL)
		evbuffer_free(api->body);
	free(api->target);
	free(api);
}

static const char *header(const struct api_connection *api, const char *name)
{
	return MHD_lookup_connection_value(api->library, MHD_HEADER_KIND, name);
}

/* ---- the response ---- */

void api_connection_begin_stream(struct client *client)
{
	client->api->streaming = true;
	wake(client->api);
}

bool api_connection_write(struct client *client, const json_t *frame)
{
	struct api_connection *api = client->api;
	const struct command_row *command = api->request.command;
	bool is_final = json_object_get(frame, "code") != NULL;
	bool is_line = json_object_get(frame, is_final ? "result" : "event") != NULL;
	api->streaming |= is_line && command != NULL && (command->follows || command->streams);
	if (!api->streaming && !is_final) /* Progress has no place in a response. */
		return true;
	wake(api);
	return api->streaming
	           ? api_response_line(command, frame, client->out)
	           : api_response_whole(&api->request, frame, &api->response, client->out);
}

static ssize_t read_stream(void *context, uint64_t position, char *out, size_t size)
{
	struct api_connection *api = context;
	struct client *c = api->client;
	if (c == NULL)
		return http_library_abort(&api->server->library, api->library);
	if (c->drained != NULL && c->state == CLIENT_RUNNING && evbuffer_get_length(c->out) == 0)
		c->drained(c);
	if (c->state == CLIENT_FINISHING && api->owes_end_mark) {
		api->owes_end_mark = false;
		evbuffer_add(c->out, "", 1);
	}
	if (evbuffer_get_length(c->out) > 0)
		return evbuffer_remove(c->out, out, size);
	if (c->state == CLIENT_FINISHING)
		return MHD_CONTENT_READER_END_OF_STREAM;
	suspend(api);
	return 0;
}

static void add_header(struct MHD_Response *response, const char *name, const char *value)
{
	if (value[0] != '\0')
		MHD_add_response_header(response, name, value);
}

/* A peer that closes with unread data resets the connection. libevent reports that as readable. */
static void watch_for_reset(struct api_connection *api)
{
	struct event *e = api->hang_up;
	event_del(e);
	event_assign(e, event_get_base(e), event_get_fd(e), (short)(event_get_events(e) | EV_READ),
	             event_get_callback(e), api);
	event_add(e, NULL);
}

static enum MHD_Result respond(struct api_connection *api)
{
	struct evbuffer *out = api->client->out;
	struct MHD_Response *response =
	    api->streaming
		? MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK, read_stream,
	                                            api, NULL)
		: MHD_create_response_from_buffer(evbuffer_get_length(out),
	                                          evbuffer_pullup(out, -1), MHD_RESPMEM_MUST_COPY);
	if (response == NULL)
		return MHD_NO;
	/* A stream ends with its connection and has no chunks, so any line reader can follow it. */
	if (api->streaming)
		MHD_set_response_options(response, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END);
	add_header(response, "Content-Type",
	           api->streaming ? "application/x-ndjson" : "application/json");
	api->owes_end_mark =
	    api->streaming && api->request.command->streams && header(api, END_MARK_HEADER) != NULL;
	add_header(response, END_MARK_HEADER, api->owes_end_mark ? "1" : "");
	add_header(response, "Cache-Control", "no-store");
	add_header(response, "Allow", api->request.allowed);
	add_header(response, "Location", api->response.location);
	add_header(response, "ETag", api->response.tag);
	add_header(response, SESSION_HEADER, api->response.session);
	add_header(response, "WWW-Authenticate", api->response.status == 401 ? "Bearer" : "");
	if (api->streaming)
		watch_for_reset(api);
	api->phase = API_RESPONDING;
	enum MHD_Result queued =
	    MHD_queue_response(api->library, api->streaming ? 200 : api->response.status, response);
	MHD_destroy_response(response);
	return queued;
}

/* ---- the request ---- */

static void refuse(struct api_connection *api, int code, const struct error *error)
{
	client_refuse(api->client, code, NULL, "the request was refused", "%s", error->text);
}

static void run_request(struct api_connection *api, struct bytes body)
{
	struct error error;
	json_t *request = NULL;
	int status = api_arguments(&api->request, body, &request, &error);
	if (status != 0)
		refuse(api, status, &error);
	else
		client_run_json(api->client, request);
}

/* Returns the target without the mark of a forwarded request. */
static const char *take_credential(struct api_connection *api)
{
	static const char scheme[] = "Bearer ";
	const char *given = header(api, "Authorization");
	bool forwarded = strncmp(api->target, FORWARDED_PREFIX, strlen(FORWARDED_PREFIX)) == 0;
	bool bearer = given != NULL && strncasecmp(given, scheme, strlen(scheme)) == 0;
	if (forwarded || bearer)
		access_present(api->client, bearer ? given + strlen(scheme) : NULL,
		               header(api, FORWARDED_ADDRESS_HEADER));
	return api->target + (forwarded ? strlen(FORWARDED_PREFIX) : 0);
}

static void take_head(struct api_connection *api, const char *method)
{
	struct error error;
	api->request = (struct api_request){.method = method,
	                                    .target = take_credential(api),
	                                    .if_match = header(api, "If-Match"),
	                                    .if_none_match = header(api, "If-None-Match"),
	                                    .if_unmodified = header(api, "If-Unmodified-Since")};
	size_t size = MHD_get_connection_info(api->library, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)
	                  ->header_size;
	int status =
	    size > API_HEAD_MAX
		? error_set(&error, ERROR_TOO_LARGE,
	                    "the path and headers exceed the limit of %d bytes", API_HEAD_MAX)
		: api_route(&api->request, &error);
	const struct command_row *command = api->request.command;
	if (!access_may_use(api->client, command))
		return;
	if (status != 0)
		refuse(api, status, &error);
	else if (command != NULL && command->uploads && api->client->remote)
		client_refuse(api->client, ERROR_PERMISSION_DENIED,
		              "sudo essaim cluster restore FILE", "the request was refused",
		              "a backup is restored only on the node itself");
	else if (command != NULL && command->uploads)
		run_request(api, (struct bytes){0});
}

static void upload_lines(struct api_connection *api)
{
	struct client *c = api->client;
	size_t size = 0;
	while (c->state == CLIENT_UPLOADING &&
	       (c->request = evbuffer_readln(api->body, &size, EVBUFFER_EOL_CRLF)) != NULL) {
		c->size = (uint32_t)size;
		client_run_request(c);
	}
	api->body_size = evbuffer_get_length(api->body);
}

/* The body of a refused request is read too, so that its sender gets the response. */
static void take_body(struct api_connection *api, const char *data, size_t size)
{
	enum client_state state = api->client->state;
	struct error error;
	if (state != CLIENT_READING && state != CLIENT_UPLOADING)
		return;
	evbuffer_add(api->body, data, size);
	api->body_size += size;
	if (state == CLIENT_UPLOADING)
		upload_lines(api);
	if (api->body_size > CONTROL_FRAME_MAX)
		refuse(api,
		       error_set(&error, ERROR_TOO_LARGE, "the body exceeds the limit of %d bytes",
		                 CONTROL_FRAME_MAX),
		       &error);
}

static void take_end(struct api_connection *api)
{
	struct error error;
	if (api->client->state == CLIENT_READING)
		run_request(api, (struct bytes){evbuffer_pullup(api->body, -1), api->body_size});
	else if (api->body_size > 0)
		take_body(api, "\n", 1);
	if (api->client->state == CLIENT_UPLOADING)
		refuse(
		    api,
		    error_set(&error, ERROR_INVALID_REQUEST, "the file in the body is incomplete"),
		    &error);
}

/* The library calls this for the head, for each piece of the body, and then until it has a
 * response. */
static enum MHD_Result on_request(void *server, struct MHD_Connection *connection, const char *path,
                                  const char *method, const char *version, const char *data,
                                  size_t *size, void **context)
{
	struct api_connection *api = *context;
	if (api == NULL || api->client == NULL || api->target == NULL)
		return MHD_NO;
	if (api->phase == API_HEAD) {
		api->phase = API_BODY;
		take_head(api, method);
		return MHD_YES;
	}
	if (*size > 0) {
		take_body(api, data, *size);
		*size = 0;
		return MHD_YES;
	}
	if (api->phase == API_BODY) {
		api->phase = API_RUNNING;
		take_end(api);
	}
	if (api->streaming || api->client->state == CLIENT_FINISHING)
		return respond(api);
	suspend(api);
	return MHD_YES;
}

/* The library decodes the path before on_request, which loses the difference between / and %2F. */
static void *on_target(void *server, const char *target, struct MHD_Connection *connection)
{
	struct api_connection *api =
	    MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
	if (api == NULL || api->client == NULL || target == NULL)
		return NULL;
	free(api->target);
	api->target = strdup(target);
	api->phase = API_HEAD;
	if (api->has_served)
		client_limit(api->client, REQUEST_LIMIT);
	return api;
}

static void on_completed(void *server, struct MHD_Connection *connection, void **context,
                         enum MHD_RequestTerminationCode how)
{
	struct api_connection *api = *context;
	*context = NULL;
	if (api == NULL || api->client == NULL)
		return;
	struct client *c = api->client;
	bool delivered = how == MHD_REQUEST_TERMINATED_COMPLETED_OK;
	if (delivered)
		evbuffer_drain(c->out, evbuffer_get_length(c->out));
	client_end(c, delivered && !api->streaming);
}

/* ---- connections ---- */

void api_connection_renew(struct api_connection *api, struct client *client)
{
	api->client = client;
	api->has_served = true;
	api->phase = API_IDLE;
	api->body_size = 0;
	api->request = (struct api_request){0};
	api->response = (struct api_response){0};
	evbuffer_drain(api->body, evbuffer_get_length(api->body));
}

void api_connection_time_out(struct api_connection *api)
{
	if (api->has_served && api->phase == API_IDLE)
		return;
	json_t *frame = error_frame(ERROR_INVALID_REQUEST, CAUSE_OTHER, "the request was refused",
	                            "it was not complete within the limit of 5 s", "");
	api_refuse_connection(api->client->fd, frame);
	json_decref(frame);
}

void api_connection_close(struct api_connection *api)
{
	if (api->hang_up != NULL) {
		shutdown(event_get_fd(api->hang_up), SHUT_RDWR);
		event_free(api->hang_up);
	}
	api->client = NULL;
	wake(api);
	free_if_unused(api);
}

/* The library does not watch a suspended connection. A peer that only stops sending still waits. */
static void on_hang_up(evutil_socket_t fd, short what, void *context)
{
	struct api_connection *api = context;
	struct pollfd state = {.fd = fd};
	api->peer_gone = poll(&state, 1, 0) > 0;
	if (api->peer_gone && api->suspended)
		client_end(api->client, false);
}

static void on_connection(void *context, struct MHD_Connection *connection, void **own,
                          enum MHD_ConnectionNotificationCode change)
{
	struct api_server *server = context;
	struct api_connection *api = *own;
	if (change == MHD_CONNECTION_NOTIFY_STARTED) {
		int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)
		             ->connect_fd;
		api = LIST_FIRST(&server->connections);
		while (api != NULL && (api->library != NULL || api->library_fd != fd))
			api = LIST_NEXT(api, link);
		if (api != NULL)
			api->library = connection;
		*own = api;
	} else if (api != NULL) {
		api->library = NULL;
		api->library_fd = -1;
		if (api->client != NULL)
			client_end(api->client, false);
		else
			free_if_unused(api);
	}
}

bool api_connection_open(struct client *client)
{
	struct api_server *server = client->control->api;
	struct api_connection *api = client->api = malloc(sizeof *api);
	if (api == NULL)
		return false;
	*api = (struct api_connection){.server = server,
	                               .client = client,
	                               .library_fd = -1,
	                               .body = evbuffer_new(),
	                               .hang_up = event_new(client->body->base, client->fd,
	                                                    EV_CLOSED | EV_ET | EV_PERSIST,
	                                                    on_hang_up, api)};
	LIST_INSERT_HEAD(&server->connections, api, link);
	if (api->body == NULL || api->hang_up == NULL || event_add(api->hang_up, NULL) < 0)
		return false;
	api->library_fd = fcntl(client->fd, F_DUPFD_CLOEXEC, 0);
	return api->library_fd >= 0 && http_library_add(&server->library, api->library_fd);
}

/* ---- the server ---- */

struct api_server *api_server_open(struct event_base *base)
{
	struct api_server *server = calloc(1, sizeof *server);
	if (server == NULL)
		return NULL;
	/* The lenient mode accepts a request without Host, as release 0.1.0 did. */
	struct MHD_Daemon *daemon = MHD_start_daemon(
	    HTTP_LIBRARY_FLAGS, 0, NULL, NULL, on_request, server, MHD_OPTION_URI_LOG_CALLBACK,
	    on_target, server, MHD_OPTION_NOTIFY_COMPLETED, on_completed, server,
	    MHD_OPTION_NOTIFY_CONNECTION, on_connection, server, MHD_OPTION_STRICT_FOR_CLIENT, -1,
	    MHD_OPTION_CONNECTION_LIMIT, 2U * ALL_CLIENTS_MAX, MHD_OPTION_END);
	if (http_library_open(&server->library, base, daemon))
		return server;
	api_server_close(server);
	return NULL;
}

static bool is_answering(const struct api_server *server)
{
	for (const struct api_connection *api = LIST_FIRST(&server->connections); api != NULL;
	     api = LIST_NEXT(api, link)) {
		if (api->client != NULL && api->client->state == CLIENT_FINISHING)
			return true;
	}
	return false;
}

void api_server_drain(struct api_server *server, instant until)
{
	struct pollfd ready = {.fd = event_get_fd(server->library.ready), .events = POLLIN};
	while (is_answering(server) && body_clock_monotonic() < until) {
		if (!http_library_run(&server->library) && is_answering(server))
			poll(&ready, 1, 10);
	}
}

void api_server_close(struct api_server *server)
{
	http_library_close(&server->library);
	free(server);
}

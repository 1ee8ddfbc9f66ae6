/*
 * exchange.c: the callbacks of libmicrohttpd, which take each request through its stages.
 */
#include <stdlib.h>
#include <string.h>

#include "node/web/server/header_values.h"
#include "node/web/server/server.h"

/* The library reads into one half, and copies the cookies into the other. */
#define LIBRARY_MEMORY ((size_t)4 * HEAD_MAX)

void exchange_suspend(struct connection *c)
{
	c->suspended = true;
	MHD_suspend_connection(c->library);
}

void exchange_resume(struct connection *c)
{
	if (c->suspended)
		http_library_resume(&server.library, c->library);
	c->suspended = false;
}

static void forget_request(struct connection *c)
{
	struct request *r = &c->request;
	if (c->websocket == NULL)
		link_close(&c->daemon);
	if (r->response != NULL)
		MHD_destroy_response(r->response);
	if (r->body != NULL)
		evbuffer_free(r->body);
	compression_end(r);
	free(r->target);
	free(r->path);
	*r = (struct request){0};
}

/* Only this callback gets the target as it was sent. */
static void *on_target(void *unused, const char *given, struct MHD_Connection *library)
{
	struct connection *c =
	    MHD_get_connection_info(library, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
	if (c == NULL || given == NULL)
		return NULL;
	const char *target = request_target(given);
	struct request *r = &c->request;
	forget_request(c);
	connection_set_timer(c, SILENCE_LIMIT_S);
	r->body = evbuffer_new();
	r->path = target != NULL ? strndup(target, strcspn(target, "?")) : NULL;
	if (r->path != NULL && strstr(target, "%00") == NULL) {
		MHD_http_unescape(r->path);
		r->target = strdup(target);
	}
	return r->body != NULL ? c : NULL;
}

static void route(struct connection *c)
{
	if (c->request.upgrades)
		websocket_accept(c);
	else if (strncmp(c->request.path, "/v1/", strlen("/v1/")) == 0)
		proxy_forward(c);
	else
		assets_serve(c);
}

static enum MHD_Result respond(struct connection *c)
{
	struct MHD_Response *response = c->request.response;
	c->request.response = NULL;
	c->request.stage = STAGE_RESPONDING;
	enum MHD_Result queued = MHD_queue_response(c->library, c->request.status, response);
	MHD_destroy_response(response);
	return queued;
}

/* It is called for the head, for each piece of the body, and then until there is a response. */
static enum MHD_Result on_request(void *unused, struct MHD_Connection *library, const char *path,
                                  const char *method, const char *version, const char *data,
                                  size_t *size, void **context)
{
	struct connection *c = *context;
	if (c == NULL || c->dropped)
		return MHD_NO;
	struct request *r = &c->request;
	if (r->stage == STAGE_HEAD) {
		r->stage = STAGE_BODY;
		r->method = method;
		request_take_head(c);
		/* A response at this point skips the body, but also closes the connection. */
		return r->response != NULL && request_has_body(c) ? respond(c) : MHD_YES;
	}
	if (*size > 0) {
		request_take_body(c, data, *size);
		*size = 0;
		return MHD_YES;
	}
	if (r->stage == STAGE_WAITING)
		proxy_take_head(c);
	else if (r->stage == STAGE_BODY && r->response == NULL)
		route(c);
	if (r->response != NULL)
		return respond(c);
	exchange_suspend(c);
	return MHD_YES;
}

static void on_completed(void *unused, struct MHD_Connection *library, void **context,
                         enum MHD_RequestTerminationCode how)
{
	if (*context != NULL)
		forget_request(*context);
	*context = NULL;
}

/* NULL if the client has already left. */
static struct connection *attach(struct MHD_Connection *library)
{
	int fd = MHD_get_connection_info(library, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	struct connection *c;
	TAILQ_FOREACH(c, &server.connections, entry)
	{
		if (c->library_fd == fd && c->parser != NULL && !c->dropped) {
			c->library = library;
			c->library_fd = -1;
			return c;
		}
	}
	return NULL;
}

static void on_connection(void *unused, struct MHD_Connection *library, void **context,
                          enum MHD_ConnectionNotificationCode change)
{
	struct connection *c = *context;
	if (change == MHD_CONNECTION_NOTIFY_STARTED) {
		*context = attach(library);
	} else if (c != NULL) {
		forget_request(c);
		c->library = NULL;
		event_active(c->work, 0, 0);
	}
}

bool exchange_start_library(void)
{
	/* Dropped connections count for the library until it has noticed their end. */
	return http_library_open(
	    &server.library, server.base,
	    MHD_start_daemon(HTTP_LIBRARY_FLAGS | MHD_ALLOW_UPGRADE, 0, NULL, NULL, on_request,
	                     NULL, MHD_OPTION_URI_LOG_CALLBACK, on_target, NULL,
	                     MHD_OPTION_NOTIFY_COMPLETED, on_completed, NULL,
	                     MHD_OPTION_NOTIFY_CONNECTION, on_connection, NULL,
	                     MHD_OPTION_CONNECTION_LIMIT, 2 * CONNECTIONS_MAX,
	                     MHD_OPTION_CONNECTION_MEMORY_LIMIT, LIBRARY_MEMORY,
	                     MHD_OPTION_SIGPIPE_HANDLED_BY_APP, 1, MHD_OPTION_END));
}

/*
 * proxy.c: passes an HTTP request to the daemon, and its response back.
 *
 * The request is written anew from checked parts, so a client cannot add headers or a second
 * request. It is sent only when its body is complete, so a slow client occupies no connection of
 * the daemon.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/web/server/server.h"

#define COMPRESS_FROM 4096 /* bytes */
#define BLOCK_SIZE 16384   /* one TLS record */
#define HEAD_END "\r\n\r\n"
#define LENGTH_HEADER "\r\nContent-Length:"

/* ---- the request ---- */

/* A condition that cannot be passed on becomes one that the daemon refuses. */
static void add_condition(struct connection *c, const char *name)
{
	if (!request_has_header(c, name))
		return;
	const char *value = request_header(c, name);
	bool plain = value[0] != '\0' && value[strspn(value, "\"*0123456789")] == '\0';
	evbuffer_add_printf(c->daemon->out, "%s: %s\r\n", name, plain ? value : "unsupported");
}

void proxy_forward(struct connection *c)
{
	struct request *r = &c->request;
	c->daemon = link_connect(server.socket, c->work);
	if (c->daemon == NULL) {
		response_refuse(c, ERROR_DAEMON_UNAVAILABLE, NO_DAEMON);
		/* Unlike the other causes of 503, this one is a reason to try another node. */
		if (is_trusted_proxy(&server.proxies, &c->peer))
			r->status = MHD_HTTP_BAD_GATEWAY;
		return;
	}
	struct evbuffer *out = c->daemon->out;
	evbuffer_add_printf(out,
	                    "%s " FORWARDED_PREFIX
	                    "%s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
	                    "Content-Length: %zu\r\n" FORWARDED_ADDRESS_HEADER ": %s\r\n",
	                    r->method, r->target, evbuffer_get_length(r->body), r->address);
	if (r->credential[0] != '\0')
		evbuffer_add_printf(out, "Authorization: Bearer %s\r\n", r->credential);
	add_condition(c, "If-Match");
	add_condition(c, "If-None-Match");
	add_condition(c, "If-Unmodified-Since");
	evbuffer_add_printf(out, END_MARK_HEADER ": 1" HEAD_END);
	evbuffer_add_buffer(out, r->body);
	link_update(c->daemon);
	r->stage = STAGE_WAITING;
}

/* ---- the response's body ---- */

static ssize_t read_body(void *context, uint64_t position, char *out, size_t size)
{
	struct connection *c = context;
	struct request *r = &c->request;
	if (c->daemon == NULL)
		return http_library_abort(&server.library, c->library);
	ssize_t got = r->gzip != NULL ? compression_read(r, c->daemon->in, out, size)
	                              : evbuffer_remove(c->daemon->in, out, size);
	link_update(c->daemon);
	if (got > 0 && r->awaits_end_mark && out[got - 1] == '\0') {
		r->awaits_end_mark = false;
		got--;
	}
	if (got > 0)
		r->within_line = out[got - 1] != '\n';
	if (got != 0)
		return got;
	if (c->daemon->ended)
		return r->missing == MHD_SIZE_UNKNOWN && !r->awaits_end_mark
		           ? MHD_CONTENT_READER_END_OF_STREAM
		           : http_library_abort(&server.library, c->library);
	exchange_suspend(c);
	return 0;
}

void proxy_heartbeat(struct connection *c)
{
	const struct request *r = &c->request;
	if (r->heartbeat_s > 0 && r->missing == MHD_SIZE_UNKNOWN && c->suspended && !r->within_line)
		evbuffer_prepend(c->daemon->in, "\n", 1);
}

/* ---- the response's head ---- */

static void add_cookie(struct connection *c, const char *secret)
{
	char cookie[2 * CREDENTIAL_SIZE];
	bool ended = strcmp(secret, SESSION_ENDED) == 0;
	snprintf(cookie, sizeof cookie, "%s=%s; Path=/; Secure; HttpOnly; SameSite=Strict%s",
	         c->request.cookie_name, ended ? "" : secret, ended ? "; Max-Age=0" : "");
	response_header(c, "Set-Cookie", cookie);
}

static void pass_header(struct connection *c, char *line)
{
	const char *name = strsep(&line, ":");
	if (line == NULL)
		return;
	const char *value = line + strspn(line, " ");
	if (strcasecmp(name, SESSION_HEADER) == 0)
		add_cookie(c, value);
	else if (strcasecmp(name, END_MARK_HEADER) == 0)
		c->request.awaits_end_mark = true;
	else if (strcasecmp(name, "Connection") != 0 && strcasecmp(name, "Content-Length") != 0)
		response_header(c, name, value);
}

static void pass_head(struct connection *c, char *head)
{
	struct request *r = &c->request;
	const char *length = strcasestr(head, LENGTH_HEADER);
	r->missing =
	    length != NULL ? strtoull(length + strlen(LENGTH_HEADER), NULL, 10) : MHD_SIZE_UNKNOWN;
	bool compressed = length != NULL && r->missing >= COMPRESS_FROM &&
	                  strcmp(r->method, "GET") == 0 && accepts_gzip(c) && compression_begin(r);
	response_set(c, (unsigned)strtoul(head + strcspn(head, " "), NULL, 10),
	             MHD_create_response_from_callback(compressed ? MHD_SIZE_UNKNOWN : r->missing,
	                                               BLOCK_SIZE, read_body, c, NULL));
	/* The library would send a last chunk even after HEAD, where no client expects one. */
	if (length == NULL && strcmp(r->method, "HEAD") == 0 && r->response != NULL)
		MHD_set_response_options(r->response, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT,
		                         MHD_RO_END);
	if (compressed)
		response_header(c, "Content-Encoding", "gzip");
	if (length == NULL) /* Otherwise nginx holds events back until its buffer is full. */
		response_header(c, "X-Accel-Buffering", "no");
	while (head != NULL)
		pass_header(c, strsep(&head, "\r\n"));
}

/* The daemon can give these statuses, and answer a log-in, without a valid credential. */
static bool was_authenticated(const struct request *r)
{
	bool unchecked = r->status == MHD_HTTP_BAD_REQUEST || r->status == MHD_HTTP_UNAUTHORIZED ||
	                 r->status == MHD_HTTP_CONTENT_TOO_LARGE ||
	                 r->status >= MHD_HTTP_INTERNAL_SERVER_ERROR;
	return r->credential[0] != '\0' && !unchecked &&
	       (r->reads || strncmp(r->path, "/v1/session", strlen("/v1/session")) != 0);
}

void proxy_take_head(struct connection *c)
{
	struct evbuffer *in = c->daemon->in;
	char head[HEAD_MAX];
	ssize_t size = evbuffer_search(in, HEAD_END, strlen(HEAD_END), NULL).pos;
	if (size < 0 && !c->daemon->ended)
		return;
	if (size < 0 || size >= HEAD_MAX) {
		response_refuse(c,
		                c->request.reads ? ERROR_DAEMON_UNAVAILABLE : ERROR_OUTCOME_UNKNOWN,
		                "essaimd ended before it answered");
		return;
	}
	evbuffer_remove(in, head, (size_t)size);
	evbuffer_drain(in, strlen(HEAD_END));
	head[size] = '\0';
	pass_head(c, head);
	if (was_authenticated(&c->request))
		rate_limit_refund(&server.by_address, c->request.address);
}

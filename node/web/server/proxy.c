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

#include "node/web/server/header_values.h"
#include "node/web/server/server.h"

#define COMPRESS_FROM 4096 /* bytes */

/* ---- the request ---- */

/* A condition that cannot be passed on becomes one that the daemon refuses. */
static void add_condition(struct connection *c, const char *name, enum lws_token_indexes token)
{
	char value[64];
	if (lws_hdr_total_length(c->client, token) == 0)
		return;
	request_header(c->client, token, value, sizeof value);
	bool plain = value[0] != '\0' && value[strspn(value, "\"*0123456789")] == '\0';
	evbuffer_add_printf(c->to_daemon, "%s: %s\r\n", name, plain ? value : "unsupported");
}

static void forward(struct connection *c)
{
	const char *why = NULL;
	c->stage = STAGE_WAITING;
	connection_await_response(c);
	/* The library would offer us such bytes again and again, for as long as the watch lasts. */
	if (c->watches &&
	    (c->after_head > c->body_size || SSL_pending(lws_get_ssl(c->client)) > 0)) {
		response_refuse(c, ERROR_INVALID_REQUEST,
		                "nothing may follow the request for a watch");
		return;
	}
	lws_set_timeout(c->client, NO_PENDING_TIMEOUT, 0);
	int code = link_open(c, c->watches ? SLOT_WATCH : SLOT_REQUEST, &why);
	if (code != 0)
		response_refuse(c, (enum error_code)code, "%s", why);
}

void proxy_begin(struct connection *c, const struct request *request)
{
	size_t size;
	const char *target = request_target(c->line, &size);
	if (size == 0) {
		response_refuse(c, ERROR_INVALID_REQUEST, "the request line is malformed");
		return;
	}
	evbuffer_add_printf(c->to_daemon, "%s " FORWARDED_PREFIX "%.*s", request->method, (int)size,
	                    target);
	evbuffer_add_printf(c->to_daemon,
	                    " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
	                    "Content-Length: %zu\r\n" FORWARDED_ADDRESS_HEADER ": %s\r\n",
	                    request->body_size, c->address);
	if (request->credential[0] != '\0')
		evbuffer_add_printf(c->to_daemon, "Authorization: Bearer %s\r\n",
		                    request->credential);
	add_condition(c, "If-Match", WSI_TOKEN_HTTP_IF_MATCH);
	add_condition(c, "If-None-Match", WSI_TOKEN_HTTP_IF_NONE_MATCH);
	add_condition(c, "If-Unmodified-Since", WSI_TOKEN_HTTP_IF_UNMODIFIED_SINCE);
	evbuffer_add_printf(c->to_daemon, "\r\n");
	c->body_size = c->body_missing = request->body_size;
	c->changes = strcmp(request->method, "GET") != 0 && !c->head_only;
	c->watches = strncmp(request->path, "/v1/watch/", strlen("/v1/watch/")) == 0;
	c->may_compress = strcmp(request->method, "GET") == 0 && accepts_gzip(c->client);
	c->stage = STAGE_BODY;
	if (c->body_missing == 0)
		forward(c);
}

void proxy_take_body(struct connection *c, const void *data, size_t size)
{
	if (c->stage != STAGE_BODY)
		return;
	size = size < c->body_missing ? size : c->body_missing;
	evbuffer_add(c->to_daemon, data, size);
	c->body_missing -= size;
	if (c->body_missing == 0)
		forward(c);
}

/* ---- the response ---- */

/* NULL if the line is another header. */
static const char *value_of(const char *line, const char *name)
{
	size_t size = strlen(name);
	return strncasecmp(line, name, size) == 0 && line[size] == ':'
	           ? line + size + 1 + strspn(line + size + 1, " ")
	           : NULL;
}

/* Cookies are shared by all ports of a host, so the name has the port. */
static void add_cookie(struct connection *c, const char *secret)
{
	bool ended = strcmp(secret, SESSION_ENDED) == 0;
	evbuffer_add_printf(c->to_client,
	                    "Set-Cookie: %s=%s; Path=/; Secure; HttpOnly; SameSite=Strict%s\r\n",
	                    server.cookie_name, ended ? "" : secret, ended ? "; Max-Age=0" : "");
}

static void pass_header(struct connection *c, const char *line)
{
	const char *session = value_of(line, SESSION_HEADER);
	const char *length = value_of(line, "Content-Length");
	size_t size = length != NULL ? strtoul(length, NULL, 10) : 0;
	if (session != NULL)
		add_cookie(c, session);
	else if (c->may_compress && size >= COMPRESS_FROM && compression_begin(c, size))
		evbuffer_add_printf(c->to_client, "Content-Encoding: gzip\r\n");
	else if (value_of(line, "Connection") == NULL)
		evbuffer_add_printf(c->to_client, "%s\r\n", line);
}

static void pass_head(struct connection *c)
{
	char *line = evbuffer_readln(c->from_daemon, NULL, EVBUFFER_EOL_CRLF);
	response_begin(c, line == NULL ? 502 : (int)strtol(line + strcspn(line, " "), NULL, 10));
	for (;;) {
		free(line);
		line = evbuffer_readln(c->from_daemon, NULL, EVBUFFER_EOL_CRLF);
		if (line == NULL || line[0] == '\0')
			break;
		pass_header(c, line);
	}
	free(line);
	response_end_head(c);
}

void proxy_pass_response(struct connection *c)
{
	if (c->stage == STAGE_WAITING &&
	    evbuffer_search(c->from_daemon, "\r\n\r\n", 4, NULL).pos >= 0)
		pass_head(c);
	if (c->stage == STAGE_WAITING && c->source_ended)
		response_refuse(c, c->changes ? ERROR_OUTCOME_UNKNOWN : ERROR_DAEMON_UNAVAILABLE,
		                "essaimd ended before it answered");
	if (c->gzip != NULL)
		compression_pass(c);
	else if (c->stage == STAGE_RESPONDING)
		evbuffer_add_buffer(c->to_client, c->from_daemon);
}

/*
 * request.c: reads a request's head, and checks its size, rate and origin.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "node/control/control_frame.h"
#include "node/web/server/header_values.h"
#include "node/web/server/server.h"
#include "proto/text/value.h"

#define BODY_WITHOUT_CREDENTIAL 4096
#define BODIES_MAX ((size_t)4 * 1024 * 1024) /* of all requests together */
/* A page of another origin cannot send this header without asking first, which is never granted. */
#define PAGE_HEADER "x-essaim-page:"

const char *request_header(struct lws *wsi, enum lws_token_indexes token, char *out, size_t size)
{
	if (lws_hdr_copy(wsi, out, (int)size, token) <= 0)
		out[0] = '\0';
	return out;
}

static bool has_header(struct lws *wsi, enum lws_token_indexes token)
{
	return lws_hdr_total_length(wsi, token) > 0;
}

static bool take_method(struct connection *c, struct request *r)
{
	static const struct {
		const char *name;
		enum lws_token_indexes token;
	} methods[] = {
	    {"GET", WSI_TOKEN_GET_URI},     {"HEAD", WSI_TOKEN_HEAD_URI},
	    {"POST", WSI_TOKEN_POST_URI},   {"PUT", WSI_TOKEN_PUT_URI},
	    {"PATCH", WSI_TOKEN_PATCH_URI}, {"DELETE", WSI_TOKEN_DELETE_URI},
	};
	for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
		if (request_header(c->client, methods[i].token, r->path, sizeof r->path)[0] != '/')
			continue;
		r->method = methods[i].name;
		c->head_only = methods[i].token == WSI_TOKEN_HEAD_URI;
		return true;
	}
	response_refuse(c, ERROR_METHOD_NOT_ALLOWED,
	                "the methods are GET, HEAD, POST, PUT, PATCH and DELETE");
	return false;
}

static bool is_within_rate(struct connection *c)
{
	struct timespec now;
	clock_gettime(CLOCK_BOOTTIME, &now);
	if (rate_limit_take(&server.requests, c->address, now.tv_sec * SECOND + now.tv_nsec) == 0)
		return true;
	response_refuse(c, ERROR_LIMIT_REACHED, "one address may send %d requests a second",
	                (int)(SECOND / server.requests.interval));
	return false;
}

/* Returns whether it is a cookie, which a browser also sends on behalf of other pages. */
static bool take_credential(struct lws *wsi, struct request *r)
{
	char value[HEAD_MAX];
	r->credential[0] = '\0';
	if (bearer_token(request_header(wsi, WSI_TOKEN_HTTP_AUTHORIZATION, value, sizeof value),
	                 r->credential, sizeof r->credential))
		return false;
	return cookie_value(request_header(wsi, WSI_TOKEN_HTTP_COOKIE, value, sizeof value),
	                    server.cookie_name, r->credential, sizeof r->credential);
}

static bool is_from_our_page(struct connection *c, const struct request *r, bool websocket,
                             bool by_cookie)
{
	char origin[HEAD_MAX], host[HEAD_MAX];
	bool reads = strcmp(r->method, "GET") == 0 || c->head_only;
	request_header(c->client, WSI_TOKEN_ORIGIN, origin, sizeof origin);
	request_header(c->client, WSI_TOKEN_HOST, host, sizeof host);
	if ((origin[0] != '\0' || (websocket && by_cookie)) && !origin_is_host(origin, host))
		response_refuse(
		    c, ERROR_PERMISSION_DENIED,
		    "its Origin is not this server; a reverse proxy must pass the header "
		    "Host on unchanged");
	else if (by_cookie && !reads &&
	         lws_hdr_custom_length(c->client, PAGE_HEADER, (int)strlen(PAGE_HEADER)) < 0)
		response_refuse(c, ERROR_PERMISSION_DENIED,
		                "a change with a session cookie needs the header X-Essaim-Page");
	return c->stage == STAGE_IDLE;
}

static size_t bodies_held(void)
{
	const struct connection *c;
	size_t sum = 0;
	LIST_FOREACH(c, &server.connections, link)
	{
		sum += c->body_size;
	}
	return sum;
}

static bool take_body_size(struct connection *c, struct request *r)
{
	char text[32];
	uint64_t size = 0;
	bool anonymous = r->credential[0] == '\0';
	request_header(c->client, WSI_TOKEN_HTTP_CONTENT_LENGTH, text, sizeof text);
	if (has_header(c->client, WSI_TOKEN_HTTP_TRANSFER_ENCODING))
		response_refuse(c, ERROR_LENGTH_REQUIRED,
		                "a body needs Content-Length, and no chunks");
	else if (has_header(c->client, WSI_TOKEN_HTTP_CONTENT_LENGTH) &&
	         !decimal_parse(text, INT64_MAX, &size))
		response_refuse(c, ERROR_INVALID_REQUEST, "Content-Length is not one number");
	else if (size > CONTROL_FRAME_MAX)
		response_refuse(c, ERROR_TOO_LARGE, "the body exceeds the limit of %d bytes",
		                CONTROL_FRAME_MAX);
	else if (anonymous && size > BODY_WITHOUT_CREDENTIAL)
		response_refuse(c, ERROR_UNAUTHENTICATED,
		                "without a session or API token, a body has at most %d bytes",
		                BODY_WITHOUT_CREDENTIAL);
	else if (size > BODY_WITHOUT_CREDENTIAL && bodies_held() + size > BODIES_MAX)
		response_refuse(c, ERROR_LIMIT_REACHED, "too many large requests are under way");
	r->body_size = (size_t)size;
	return c->stage == STAGE_IDLE;
}

bool request_accept(struct connection *c, bool websocket, struct request *out)
{
	if (!is_within_rate(c) || !take_method(c, out))
		return false;
	bool by_cookie = take_credential(c->client, out);
	return is_from_our_page(c, out, websocket, by_cookie) && take_body_size(c, out);
}

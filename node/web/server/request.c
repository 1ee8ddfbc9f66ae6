/*
 * request.c: reads a request, and checks its size, rate and origin.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "node/control/control_frame.h"
#include "node/web/server/header_values.h"
#include "node/web/server/server.h"
#include "proto/text/value.h"

#define BODY_WITHOUT_CREDENTIAL 4096
#define BODIES_MAX ((size_t)16 * 1024 * 1024) /* of all incomplete requests together */
/* A page of another origin cannot send this header without asking first, which is never granted. */
#define PAGE_HEADER "X-Essaim-Page"
#define HEARTBEAT_HEADER "X-Essaim-Heartbeat"
#define HEARTBEAT_MAX_S 3600
#define HOST_SIZE 264 /* a DNS name and a port */

/* ---- headers ---- */

struct joined_header {
	const char *name, *separator;
	char text[HEAD_MAX];
};

static enum MHD_Result join_value(void *context, enum MHD_ValueKind kind, const char *name,
                                  const char *value)
{
	struct joined_header *header = context;
	if (value == NULL || strcasecmp(name, header->name) != 0)
		return MHD_YES;
	size_t used = strlen(header->text);
	snprintf(header->text + used, sizeof header->text - used, "%s%s", header->separator, value);
	header->separator = strcasecmp(name, "Cookie") == 0 ? "; " : ", ";
	return MHD_YES;
}

const char *request_header(const struct connection *c, const char *name)
{
	static struct joined_header header;
	header.name = name;
	header.separator = "";
	header.text[0] = '\0';
	MHD_get_connection_values(c->library, MHD_HEADER_KIND, join_value, &header);
	return header.text;
}

bool request_has_header(const struct connection *c, const char *name)
{
	return MHD_lookup_connection_value(c->library, MHD_HEADER_KIND, name) != NULL;
}

/* ---- the body ---- */

bool request_has_body(const struct connection *c)
{
	return request_has_header(c, "Transfer-Encoding") ||
	       (request_has_header(c, "Content-Length") &&
	        strcmp(request_header(c, "Content-Length"), "0") != 0);
}

static bool check_body_size(struct connection *c, uint64_t size)
{
	if (size > CONTROL_FRAME_MAX)
		return response_refuse(c, ERROR_TOO_LARGE, "the body exceeds the limit of %d bytes",
		                       CONTROL_FRAME_MAX);
	if (c->request.credential[0] == '\0' && size > BODY_WITHOUT_CREDENTIAL)
		return response_refuse(
		    c, ERROR_UNAUTHENTICATED,
		    "without a session or API token, a body has at most %d bytes",
		    BODY_WITHOUT_CREDENTIAL);
	return true;
}

/* A proxy in front must not be able to see the end of the body elsewhere than we do. */
static bool check_framing(struct connection *c)
{
	uint64_t size = 0;
	bool has_length = request_has_header(c, "Content-Length");
	if (request_has_header(c, "Transfer-Encoding") &&
	    (has_length || strcasecmp(request_header(c, "Transfer-Encoding"), "chunked") != 0))
		return response_refuse(c, ERROR_INVALID_REQUEST,
		                       "give either Content-Length or Transfer-Encoding: chunked");
	if (has_length && !decimal_parse(request_header(c, "Content-Length"), INT64_MAX, &size))
		return response_refuse(c, ERROR_INVALID_REQUEST,
		                       "Content-Length is not one number");
	return check_body_size(c, size);
}

/* Credentials are not checked yet. The slowest sender loses, so that stalled bodies block nobody.
 */
static void limit_bodies(void)
{
	struct connection *c, *oldest = NULL;
	size_t sum = 0;
	TAILQ_FOREACH(c, &server.connections, entry)
	{
		size_t size = c->dropped || c->request.stage != STAGE_BODY
		                  ? 0
		                  : evbuffer_get_length(c->request.body);
		sum += size;
		if (oldest == NULL && size > BODY_WITHOUT_CREDENTIAL)
			oldest = c;
	}
	if (sum > BODIES_MAX && oldest != NULL)
		connection_drop(oldest);
}

/* The library takes no response within a body, so the rest of a refused one is discarded. */
void request_take_body(struct connection *c, const char *data, size_t size)
{
	struct request *r = &c->request;
	size_t total = evbuffer_get_length(r->body) + size;
	if (r->response != NULL || !check_body_size(c, total))
		buffer_clear(r->body);
	else if (evbuffer_add(r->body, data, size) < 0)
		connection_drop(c);
	else if (total > BODY_WITHOUT_CREDENTIAL)
		limit_bodies();
}

/* ---- the head ---- */

static bool check_form(struct connection *c)
{
	static const char *const methods[] = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"};
	if (MHD_get_connection_info(c->library, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)
	        ->header_size > HEAD_MAX)
		return response_refuse(c, ERROR_TOO_LARGE,
		                       "the path and headers exceed the limit of %d bytes",
		                       HEAD_MAX);
	if (c->request.target == NULL)
		return response_refuse(c, ERROR_INVALID_REQUEST,
		                       "the path or the query is malformed");
	for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
		if (strcmp(c->request.method, methods[i]) == 0)
			return true;
	}
	return response_refuse(c, ERROR_METHOD_NOT_ALLOWED,
	                       "the methods are GET, HEAD, POST, PUT, PATCH and DELETE");
}

static bool check_encryption(struct connection *c, const char *host)
{
	char location[HOST_SIZE + sizeof "https:///"];
	if (c->encrypted)
		return true;
	response_refuse(c, ERROR_INVALID_REQUEST, "this port takes only HTTPS");
	if (host[0] != '\0') {
		snprintf(location, sizeof location, "https://%s/", host);
		c->request.status = MHD_HTTP_MOVED_PERMANENTLY;
		response_header(c, "Location", location);
	}
	return false;
}

/* A script in a loop must not use up the allowance of a person who wants to log in. */
static const char *allowance_of(const struct request *r)
{
	if (r->credential[0] != '\0')
		return r->credential;
	bool logs_in =
	    strncmp(r->path, "/v1/", strlen("/v1/")) != 0 || strcmp(r->path, "/v1/session") == 0;
	return logs_in ? "(log-in)" : "(anonymous)";
}

/* The address gets its use back once the daemon has accepted the credential. */
static bool check_rate(struct connection *c)
{
	const struct request *r = &c->request;
	char key[CREDENTIAL_SIZE + FORWARDED_ADDRESS_SIZE];
	struct timespec clock;
	clock_gettime(CLOCK_BOOTTIME, &clock);
	instant now = clock.tv_sec * SECOND + clock.tv_nsec;
	snprintf(key, sizeof key, "%s %s", r->address, allowance_of(r));
	if (rate_limit_take(&server.by_credential, key, now) == 0 &&
	    rate_limit_take(&server.by_address, r->address, now) == 0)
		return true;
	return response_refuse(c, ERROR_LIMIT_REACHED, "one client may send %d requests a second",
	                       (int)(SECOND / server.by_credential.interval));
}

/* Returns whether it is a cookie, which a browser also sends on behalf of other pages. */
static bool take_credential(struct connection *c, const char *host)
{
	struct request *r = &c->request;
	/* All ports of a host share their cookies, so the name has the port that the browser sees.
	 */
	snprintf(r->cookie_name, sizeof r->cookie_name, "__Host-essaim-%d",
	         host[0] != '\0' ? host_port(host) : server.port);
	if (bearer_token(request_header(c, "Authorization"), r->credential, sizeof r->credential))
		return false;
	return cookie_value(request_header(c, "Cookie"), r->cookie_name, r->credential,
	                    sizeof r->credential);
}

static bool check_origin(struct connection *c, const char *host, bool by_cookie)
{
	const char *origin = request_header(c, "Origin");
	if ((origin[0] != '\0' || (c->request.upgrades && by_cookie)) &&
	    !origin_is_host(origin, host))
		return response_refuse(
		    c, ERROR_PERMISSION_DENIED,
		    "its Origin is not this server; a reverse proxy must pass the header "
		    "Host on unchanged");
	if (by_cookie && !c->request.reads && !request_has_header(c, PAGE_HEADER))
		return response_refuse(
		    c, ERROR_PERMISSION_DENIED,
		    "a change with a session cookie needs the header " PAGE_HEADER);
	return true;
}

/* Other streams are files, which must stay as they are. */
static void take_heartbeat(struct connection *c)
{
	const char *path = c->request.path, *text = request_header(c, HEARTBEAT_HEADER);
	uint64_t seconds = 0;
	if (text[0] != '\0' && !decimal_parse(text, HEARTBEAT_MAX_S, &seconds))
		response_refuse(c, ERROR_INVALID_REQUEST,
		                HEARTBEAT_HEADER " takes a number of seconds, at most %d",
		                HEARTBEAT_MAX_S);
	else if (strncmp(path, "/v1/watch/", strlen("/v1/watch/")) == 0 ||
	         strcmp(path, "/v1/log") == 0)
		c->request.heartbeat_s = (int)seconds;
}

void request_take_head(struct connection *c)
{
	struct request *r = &c->request;
	char host[HOST_SIZE];
	snprintf(host, sizeof host, "%.*s", HOST_SIZE - 1, request_header(c, "Host"));
	if (!check_form(c) || !check_encryption(c, host))
		return;
	client_address(&server.proxies, c->peer, request_header(c, "X-Forwarded-For"), r->address);
	r->reads = strcmp(r->method, "GET") == 0 || strcmp(r->method, "HEAD") == 0;
	r->upgrades = has_token(request_header(c, "Upgrade"), "websocket");
	bool by_cookie = take_credential(c, host);
	if (check_rate(c) && check_origin(c, host, by_cookie) && check_framing(c))
		take_heartbeat(c);
}

/*
 * response.c: the headers of every response, this server's own refusals, and writing to the client.
 */
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/web/server/server.h"

/* xterm.js needs inline styles, and noVNC draws images from data: addresses. There is no HSTS: it
 * would apply to all ports of the host, and forbid accepting a self-signed certificate. */
#define PROTECTION                                                                                 \
	"Content-Security-Policy: default-src 'none'; script-src 'self'; "                         \
	"style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; connect-src 'self'; "       \
	"font-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"         \
	"X-Content-Type-Options: nosniff\r\n"                                                      \
	"Referrer-Policy: same-origin\r\n"                                                         \
	"Cross-Origin-Opener-Policy: same-origin\r\n"                                              \
	"Cross-Origin-Resource-Policy: same-origin\r\n"

void response_begin(struct connection *c, int status)
{
	evbuffer_add_printf(c->to_client, "HTTP/1.1 %d %s\r\n" PROTECTION, status,
	                    status < 400 ? "OK" : "Error");
}

void response_end_head(struct connection *c)
{
	evbuffer_add_printf(c->to_client, "Connection: close\r\n\r\n");
	c->stage = STAGE_RESPONDING;
	connection_wake(c);
}

char *error_text(enum error_code code, const char *why)
{
	struct error_code_info info = error_code_info(code);
	json_t *error = json_pack(
	    "{s:i, s:{s:s, s:s, s:s, s:s, s:s}}", "code", info.exit_code, "error", "code",
	    info.name, "cause", info.name, "what",
	    code == ERROR_OUTCOME_UNKNOWN ? "the outcome is unknown" : "the request was refused",
	    "why", why, "hint", code == ERROR_DAEMON_UNAVAILABLE ? "systemctl status essaimd" : "");
	char *text = json_dumps(error, JSON_COMPACT);
	json_decref(error);
	return text;
}

void response_refuse(struct connection *c, enum error_code code, const char *why, ...)
{
	char reason[256];
	va_list arguments;
	va_start(arguments, why);
	vsnprintf(reason, sizeof reason, why, arguments);
	va_end(arguments);
	char *text = error_text(code, reason);
	connection_reset(c);
	response_begin(c, error_code_info(code).http_status);
	evbuffer_add_printf(c->to_client,
	                    "Content-Type: application/json\r\nContent-Length: %zu\r\n"
	                    "Cache-Control: no-store\r\n",
	                    text == NULL ? 0 : strlen(text) + 1);
	response_end_head(c);
	if (text != NULL && !c->head_only)
		evbuffer_add_printf(c->to_client, "%s\n", text);
	c->source_ended = true;
	free(text);
}

static void read_file(struct connection *c)
{
	static char piece[PIECE_SIZE];
	ssize_t got = read(c->file, piece, sizeof piece);
	c->source_ended = got <= 0 || evbuffer_add(c->to_client, piece, (size_t)got) < 0;
}

int response_write(struct connection *c)
{
	static uint8_t piece[LWS_PRE + PIECE_SIZE];
	if (c->stage != STAGE_RESPONDING)
		return 0;
	if (c->file >= 0 && !c->source_ended && evbuffer_get_length(c->to_client) < PIECE_SIZE)
		read_file(c);
	int size = evbuffer_remove(c->to_client, piece + LWS_PRE, PIECE_SIZE);
	if (size > 0 && lws_write(c->client, piece + LWS_PRE, (size_t)size, LWS_WRITE_HTTP) < size)
		return -1;
	if (size <= 0 && c->source_ended)
		return -1;
	/* The library calls again once the client has taken what was written. */
	if (size > 0)
		lws_callback_on_writable(c->client);
	else
		allow_reading(c->client, false);
	lws_set_timeout(c->client, size > 0 ? PENDING_TIMEOUT_HTTP_CONTENT : NO_PENDING_TIMEOUT,
	                size > 0 ? SILENCE_LIMIT_S : 0);
	link_regulate(c);
	return 0;
}

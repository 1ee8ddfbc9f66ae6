/*
 * response.c: the headers of every response, and this server's own refusals.
 */
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/web/server/server.h"

/* xterm.js needs inline styles, and noVNC draws images from data: addresses. There is no HSTS: it
 * would apply to all ports of the host, and forbid accepting a self-signed certificate. */
static const char *const protection[][2] = {
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; "
     "style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; connect-src 'self'; "
     "font-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
    {"X-Content-Type-Options", "nosniff"},
    {"Referrer-Policy", "same-origin"},
    {"Cross-Origin-Opener-Policy", "same-origin"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
};

void response_header(struct connection *c, const char *name, const char *value)
{
	if (c->request.response == NULL ||
	    MHD_add_response_header(c->request.response, name, value) != MHD_YES)
		connection_drop(c);
}

void response_set(struct connection *c, unsigned status, struct MHD_Response *response)
{
	c->request.status = status;
	c->request.response = response;
	for (size_t i = 0; i < sizeof protection / sizeof protection[0]; i++)
		response_header(c, protection[i][0], protection[i][1]);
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

bool response_refuse(struct connection *c, enum error_code code, const char *why, ...)
{
	char reason[256];
	va_list arguments;
	va_start(arguments, why);
	vsnprintf(reason, sizeof reason, why, arguments);
	va_end(arguments);
	char *text = error_text(code, reason);
	size_t size = text == NULL ? 0 : strlen(text) + 1;
	if (text != NULL)
		text[size - 1] = '\n';
	response_set(c, (unsigned)error_code_info(code).http_status,
	             MHD_create_response_from_buffer(size, text, MHD_RESPMEM_MUST_COPY));
	response_header(c, "Content-Type", "application/json");
	response_header(c, "Cache-Control", "no-store");
	free(text);
	return false;
}

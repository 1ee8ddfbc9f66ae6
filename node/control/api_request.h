/*
 * api_request.h: translates an HTTP request into a request of the control socket. No I/O.
 *
 * The API shares the control socket, and with it the credentials check, the limits and the
 * handlers. libevent's server cannot take over an accepted connection, so the head is read here. A
 * connection carries one request, and a body needs a Content-Length.
 */
#ifndef ESSAIM_API_REQUEST_H
#define ESSAIM_API_REQUEST_H

#include <jansson.h>
#include <stdbool.h>

#include "node/control/error_code.h"
#include "proto/error.h"

#define API_HEAD_MAX 8192

struct api_head {
	const char *method, *target;
	size_t body_size;
	bool expects_continue;
};

/* Both functions return 0, or an enum error_code with a sentence. */

/* `text` is the head with its line ends. It is cut up in place, and `out` points into it. */
int api_head_parse(char *text, struct api_head *out, struct error *error);
/* The caller owns *out_request, which is {verb, args, timeout_ms}. */
int api_route(const struct api_head *head, const char *body, json_t **out_request,
              struct error *error);

#endif

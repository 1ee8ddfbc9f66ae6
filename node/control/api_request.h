/*
 * api_request.h: finds an HTTP request's row in the table of commands, and turns it into a request
 * of the control socket. No I/O.
 */
#ifndef ESSAIM_API_REQUEST_H
#define ESSAIM_API_REQUEST_H

#include "node/commands/commands.h"
#include "node/commands/error_code.h"
#include "proto/error.h"
#include "proto/words.h"

#define API_HEAD_MAX 8192

struct api_request {
	const char *method, *target;                          /* the target is not decoded */
	const char *if_match, *if_none_match, *if_unmodified; /* headers; may be NULL */
	/* from api_route */
	const struct command_row *command;
	struct bytes in_path; /* the value of the route's {KEY}, within `target` */
	char allowed[48];     /* without a route: the methods that the path does have */
	/* from api_arguments */
	bool conditional; /* a header has become if_version */
};

/* Both functions return 0, or an enum error_code with a sentence. */
int api_route(struct api_request *request, struct error *error);
/* The caller owns *out, which is {verb, args, timeout_ms}. */
int api_arguments(struct api_request *request, struct bytes body, json_t **out,
                  struct error *error);

#endif

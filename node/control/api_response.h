/*
 * api_response.h: what the frames of the control protocol mean in HTTP.
 */
#ifndef ESSAIM_API_RESPONSE_H
#define ESSAIM_API_RESPONSE_H

#include "node/control/api_request.h"
#include "node/control/forwarding.h"

struct evbuffer;

struct api_response {
	unsigned status;
	char location[48], tag[24];    /* headers; "": none */
	char session[CREDENTIAL_SIZE]; /* "": no header */
};

/* For a final frame. Appends the body to `out`. False if it is too long. */
bool api_response_whole(const struct api_request *request, const json_t *frame,
                        struct api_response *response, struct evbuffer *out);
/* Appends the frame's line of a stream, if it has one. */
bool api_response_line(const struct command_row *command, const json_t *frame,
                       struct evbuffer *out);
/* Sends an error on a connection that is about to be closed, without the library. */
void api_refuse_connection(int fd, const json_t *frame);

#endif

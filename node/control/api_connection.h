/*
 * api_connection.h: a connection of the control socket that speaks HTTP instead of frames.
 *
 * A frame begins with a zero byte and an HTTP request with a capital letter. A result or an error
 * becomes one JSON response. A watch becomes one JSON line per event, and its error is the last
 * line.
 */
#ifndef ESSAIM_API_CONNECTION_H
#define ESSAIM_API_CONNECTION_H

#include "node/control/control_client.h"

static inline bool api_is_first_byte(uint8_t byte)
{
	return byte >= 'A' && byte <= 'Z';
}

/* Takes the bytes that were read as a frame's length. NULL if there is no memory. */
struct api_connection *api_connection_create(const uint8_t first[CONTROL_LENGTH_SIZE]);
void api_connection_free(struct api_connection *api);

/* Returns false if the peer is gone. Once the request is complete, it is in client->request. */
bool api_connection_read(struct client *client);
void api_connection_begin_stream(struct client *client);
/* Queues what a frame of the control protocol means in HTTP. False if it is too long. */
bool api_connection_write(struct client *client, const json_t *frame);
/* The whole response for a final frame. */
bool api_response(const json_t *frame, struct evbuffer *out);

#endif

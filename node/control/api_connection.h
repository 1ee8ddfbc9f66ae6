/*
 * api_connection.h: a connection of the control socket that speaks HTTP, through libmicrohttpd.
 *
 * A frame begins with a zero byte, and an HTTP request with a capital letter. The library gets a
 * duplicate of the descriptor. The connection always has one client, which is its present or next
 * request, so the limits and the handlers of the control socket apply.
 *
 * A result or an error becomes one JSON response. A watch becomes one JSON line per event, and its
 * error is the last line.
 */
#ifndef ESSAIM_API_CONNECTION_H
#define ESSAIM_API_CONNECTION_H

#include "node/control/control_client.h"

#define API_IDLE_LIMIT (30 * SECOND) /* between two requests */

static inline bool api_is_first_byte(uint8_t byte)
{
	return byte >= 'A' && byte <= 'Z';
}

/* NULL if there is no memory. */
struct api_server *api_server_open(struct event_base *base);
/* Sends the responses that are complete, until that monotonic time. */
void api_server_drain(struct api_server *server, instant until);
/* After the last client has ended. */
void api_server_close(struct api_server *server);

/* Hands the client's connection to the library, and sets client->api. */
bool api_connection_open(struct client *client);
/* `client` stands for its next request. */
void api_connection_renew(struct api_connection *api, struct client *client);
/* Tells a peer with an incomplete request that its time is over. */
void api_connection_time_out(struct api_connection *api);
/* Its client has ended. */
void api_connection_close(struct api_connection *api);

void api_connection_begin_stream(struct client *client);
/* Queues what a frame of the control protocol means in HTTP. False if it is too long. */
bool api_connection_write(struct client *client, const json_t *frame);

#endif

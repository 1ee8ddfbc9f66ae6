/*
 * server.h: essaim-web. It ends TLS, serves the page's files, and passes /v1/ to the daemon.
 *
 *     browser --HTTP/1.1--> proxy.c -----HTTP----> control socket
 *             --WebSocket-> websocket.c --frames-> control socket
 *
 * Invariants
 *   1. Every request to the daemon is marked as forwarded, so only its credential gives it rights.
 *      The one exception is the announcement of this server.
 *   2. Sizes, rates and origins are checked before a body is read.
 *   3. A connection carries one request. libwebsockets 4.1 loops for ever if a request with a body
 *      arrives before the previous one has ended.
 *   4. Each direction holds little more than one buffer: a slow reader stops the writer.
 */
#ifndef ESSAIM_WEB_SERVER_H
#define ESSAIM_WEB_SERVER_H

#include <event2/buffer.h>
#include <libwebsockets.h>
#include <stdbool.h>
#include <sys/queue.h>

#include "node/commands/error_code.h"
#include "node/control/forwarding.h"
#include "proto/rate_limit.h"

#define PIECE_SIZE ((size_t)64 * 1024)
#define HEAD_MAX 8192
#define CREDENTIAL_SIZE 128
#define SILENCE_LIMIT_S 30 /* of a client that owes a request, or does not read its response */
#define FINGERPRINT_SIZE (32 * 3)

/* The only protocol, under the subprotocol name that VNC clients ask for. */
#define PROTOCOL "binary"

enum stage {
	STAGE_IDLE,
	STAGE_BODY,       /* it is being read */
	STAGE_WAITING,    /* for the head of the daemon's response */
	STAGE_RESPONDING, /* the head is queued */
	STAGE_FRAMES,     /* WebSocket: the daemon's frames become text messages */
	STAGE_BYTES,      /* WebSocket: bytes pass both ways */
};

/* What the present request has of the daemon's limited connections. */
enum slot { SLOT_NONE, SLOT_REQUEST, SLOT_WATCH };

struct connection {
	LIST_ENTRY(connection) link;
	struct lws *client;
	struct lws *hang_up; /* watches the client's socket after its request; may be NULL */
	char address[FORWARDED_ADDRESS_SIZE]; /* of IPv6, the network /64 */
	char line[HEAD_MAX];                  /* request_line.c */
	bool has_line;
	unsigned empty_line; /* line ends in a row; two end the head */
	size_t after_head;   /* the bytes that have followed it */
	enum stage stage;
	struct evbuffer *to_client, *to_daemon, *from_daemon;
	struct lws *daemon; /* NULL: there is none, or it has closed */
	int daemon_fd;      /* our own duplicate, which outlives the library's */
	enum slot slot;
	bool source_ended; /* Nothing follows what is queued for the client. */
	bool head_only, changes, watches;
	size_t body_size, body_missing;
	bool may_compress;
	struct z_stream_s *gzip; /* NULL: the answer is passed on as it is */
	size_t gzip_missing;     /* bytes that the daemon has yet to send */
	int file;                /* the asset that is being sent, or -1 */
	bool answered;           /* WebSocket: its first message was sent */
};

struct server {
	const char *socket, *assets;
	char host[64]; /* as in a URL; "": all addresses */
	int port;
	char fingerprint[FINGERPRINT_SIZE];
	char cookie_name[32];
	struct lws_context *context;
	struct lws_vhost *vhost;
	LIST_HEAD(, connection) connections;
	struct rate_limit requests;
};

/* The program has one thread and one server. */
extern struct server server;

/* ---- server.c ---- */

int server_callback(struct lws *wsi, enum lws_callback_reasons reason, void *user, void *in,
                    size_t size);
/* Lets the library watch a duplicate of `fd` on behalf of `owner`. NULL if it cannot. */
struct lws *server_watch(int fd, void *owner);
/* `wsi` may be NULL. */
void server_unwatch(struct lws *wsi);
void allow_reading(struct lws *wsi, bool allow);
/* The request is complete: from now on, the connection ends if the client closes or sends more. */
void connection_await_response(struct connection *c);
/* There may be something to write to the client. */
void connection_wake(struct connection *c);
/* Forgets the request and what is queued for it. */
void connection_reset(struct connection *c);

/* ---- request.c ---- */

struct request {
	const char *method;
	char path[HEAD_MAX]; /* decoded, and normalized by the library */
	char credential[CREDENTIAL_SIZE];
	size_t body_size;
};

/* False: the refusal is queued. */
bool request_accept(struct connection *c, bool websocket, struct request *out);
/* "" if it is missing or too long. */
const char *request_header(struct lws *wsi, enum lws_token_indexes token, char *out, size_t size);

/* ---- response.c ---- */

/* The status line and the headers of every response. */
void response_begin(struct connection *c, int status);
void response_end_head(struct connection *c);
/* Queues an error in the API's form. */
void response_refuse(struct connection *c, enum error_code code, const char *why, ...)
    __attribute__((format(printf, 3, 4)));
/* The caller frees it. */
char *error_text(enum error_code code, const char *why);
/* For the library's callback: -1 closes the connection. */
int response_write(struct connection *c);

/* ---- assets.c ---- */

void assets_serve(struct connection *c, const struct request *request);

/* ---- daemon_link.c ---- */

/* A connection that does not block, or -1. */
int daemon_connect(void);
/* Connects and sends c->to_daemon. Returns 0, or an enum error_code with the reason. */
int link_open(struct connection *c, enum slot slot, const char **out_why);
void link_close(struct connection *c);
/* Reads into c->from_daemon. `all`: the daemon has hung up. */
void link_read(struct connection *c, bool all);
/* Sends what it can, and resumes reading from the client once all is sent. */
void link_write(struct connection *c);
/* Reads from the daemon only while little is waiting for the client. */
void link_regulate(struct connection *c);
/* Appends a frame of the control socket. Frees `text`. */
bool frame_add(struct evbuffer *out, char *text);

/* ---- proxy.c ---- */

void proxy_begin(struct connection *c, const struct request *request);
void proxy_take_body(struct connection *c, const void *data, size_t size);
/* Moves c->from_daemon to the client's queue. */
void proxy_pass_response(struct connection *c);

/* ---- compression.c ---- */

bool accepts_gzip(struct lws *wsi);
/* For a body of that size. False: out of memory. */
bool compression_begin(struct connection *c, size_t size);
/* Compresses c->from_daemon into the client's queue. */
void compression_pass(struct connection *c);
void compression_end(struct connection *c);

/* ---- websocket.c ---- */

/* Prepares the request for the daemon. False: the refusal is queued. */
bool websocket_accept(struct connection *c, const struct request *request);
void websocket_start(struct connection *c);
/* For the library's callback: -1 closes the connection. */
int websocket_receive(struct connection *c, const void *data, size_t size);
int websocket_write(struct connection *c);

/* ---- announce.c ---- */

/* Tells the daemon about this server, now and whenever the daemon has restarted. */
void announce_start(void);
/* Handles the callback if `wsi` is the announcement's connection. */
bool announce_callback(struct lws *wsi, enum lws_callback_reasons reason, int *out_result);

#endif

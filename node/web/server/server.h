/*
 * server.h: essaim-web. It ends TLS, serves the page's files, and passes /v1/ to the daemon.
 *
 *     client --TLS--> connection.c --socket pair--> libmicrohttpd --> proxy.c --HTTP--> daemon
 *                                  \--after an upgrade--> websocket.c ------frames----> daemon
 *
 * Invariants
 *   1. Every request to the daemon is marked as forwarded, so only its credential gives it rights.
 *      The one exception is the announcement of this server.
 *   2. Declared sizes, rates and origins are checked before a body is read.
 *   3. Each buffer holds little more than PIECE_SIZE: a slow reader stops the writer.
 *   4. The daemon limits the requests of each account. A connection without a request at the
 *      daemon is idle, and can be closed to make room for a new one.
 *   5. A connection is freed only by its own event `work`, after the library has let go of it.
 */
#ifndef ESSAIM_WEB_SERVER_H
#define ESSAIM_WEB_SERVER_H

#include <event2/bufferevent.h>
#include <sys/queue.h>

#include "node/commands/error_code.h"
#include "node/control/http_library.h"
#include "node/web/server/certificate.h"
#include "node/web/server/client_address.h"
#include "node/web/server/link.h"
#include "proto/rate_limit.h"

#define CONNECTIONS_MAX 2048U /* more than the daemon's pools and the idle ones together */
#define HEAD_MAX 16384
#define SILENCE_LIMIT_S 30 /* of a client that owes a request, or does not read its response */
#define NO_DAEMON "essaimd is not running on this node, or does not answer"

enum stage {
	STAGE_HEAD,
	STAGE_BODY,
	STAGE_WAITING, /* for the head of the daemon's response */
	STAGE_RESPONDING,
};

/* The present request of a connection, and its response. */
struct request {
	enum stage stage;
	const char *method;
	char *target;                         /* as it was sent; NULL if it is malformed */
	char *path;                           /* decoded */
	char address[FORWARDED_ADDRESS_SIZE]; /* of the client, also behind a trusted proxy */
	char credential[CREDENTIAL_SIZE];
	char cookie_name[32];
	bool reads, upgrades;
	bool carries_bytes; /* WebSocket: they follow the result. */
	struct evbuffer *body;
	struct MHD_Response *response; /* until the library takes it */
	unsigned status;
	uint64_t missing;        /* bytes of the daemon's body, or MHD_SIZE_UNKNOWN */
	struct z_stream_s *gzip; /* NULL: the body is passed on as it is */
	int heartbeat_s;         /* 0: none */
	bool awaits_end_mark;    /* of a stream */
	bool within_line;        /* of a stream */
};

struct connection {
	TAILQ_ENTRY(connection) entry;
	int fd;
	struct in6_addr peer;
	unsigned peer_group; /* the same for all connections of one host */
	struct event *first_byte, *work, *timer;
	struct bufferevent *client; /* NULL before the first byte */
	bool encrypted, client_gone, lingering, dropped;
	struct link *parser; /* our end of the socket pair */
	int library_fd;      /* the other end */
	struct MHD_Connection *library;
	bool suspended;
	struct request request;
	struct link *daemon;
	struct websocket *websocket;
};

struct server {
	const char *socket, *assets;
	char host[64]; /* as in a URL; "": all addresses */
	int port;
	struct trusted_proxies proxies;
	struct certificate certificate;
	struct event_base *base;
	struct http_library library;
	TAILQ_HEAD(, connection) connections; /* the least recently active first */
	struct rate_limit by_address, by_credential;
};

/* The program has one thread and one server. */
extern struct server server;

/* ---- listener.c ---- */

/* `address` "" stands for all. Sets errno if it fails. */
bool listener_open(const char *address);
void listener_close(void);
/* Closes the connections that trusted proxies keep for later requests. */
void listener_drop_proxies(void);

/* ---- connection.c ---- */

/* Takes over `fd`. */
void connection_open(int fd, const struct in6_addr *peer, unsigned peer_group);
/* Closes it soon, without sending what is queued. */
void connection_drop(struct connection *c);
/* Restarts its timer, and makes it the most recently active connection. */
void connection_set_timer(struct connection *c, int seconds);
/* The library has sent its last response, and the WebSocket takes over. */
void connection_upgrade(struct connection *c);

/* ---- exchange.c ---- */

bool exchange_start_library(void);
/* The library leaves the connection alone until it is resumed. */
void exchange_suspend(struct connection *c);
void exchange_resume(struct connection *c);

/* ---- request.c ---- */

/* These two may set a refusal as the response. */
void request_take_head(struct connection *c);
void request_take_body(struct connection *c, const char *data, size_t size);
/* All values of that header, joined; "" if it is missing. Valid until the next call. */
const char *request_header(const struct connection *c, const char *name);
bool request_has_header(const struct connection *c, const char *name);
bool request_has_body(const struct connection *c);

/* ---- response.c ---- */

/* Sets the response, with the headers that all have. NULL drops the connection. */
void response_set(struct connection *c, unsigned status, struct MHD_Response *response);
void response_header(struct connection *c, const char *name, const char *value);
/* Sets an error in the API's form. Returns false. */
bool response_refuse(struct connection *c, enum error_code code, const char *why, ...)
    __attribute__((format(printf, 3, 4)));
/* The caller frees it. */
char *error_text(enum error_code code, const char *why);

/* ---- assets.c ---- */

void assets_serve(struct connection *c);

/* ---- proxy.c ---- */

void proxy_forward(struct connection *c);
/* Sets the response if the daemon's head has arrived. */
void proxy_take_head(struct connection *c);
/* The client has been sent nothing since the timer was set. */
void proxy_heartbeat(struct connection *c);

/* ---- compression.c ---- */

bool accepts_gzip(const struct connection *c);
/* False: out of memory. */
bool compression_begin(struct request *r);
/* Compresses from `in`. Returns the size of the output, or MHD_CONTENT_READER_END_OF_STREAM. */
ssize_t compression_read(struct request *r, struct evbuffer *in, char *out, size_t size);
void compression_end(struct request *r);

/* ---- websocket_handshake.c ---- */

/* Sets the response: a refusal or the upgrade. */
void websocket_accept(struct connection *c);

/* ---- websocket.c ---- */

/* Sends the request's body to the daemon. False: out of memory. */
bool websocket_open(struct connection *c);
/* Moves what it can in both directions. False: it has ended. */
bool websocket_pass(struct connection *c);
/* Call this every SILENCE_LIMIT_S. False: the client does not answer. */
bool websocket_ping(struct connection *c);
void websocket_free(struct connection *c);

/* ---- announce.c ---- */

/* Tells the daemon about this server, now and whenever the daemon has restarted. */
bool announce_start(void);
/* The certificate has changed. */
void announce_again(void);
bool announce_reaches_daemon(void);
void announce_stop(void);

#endif

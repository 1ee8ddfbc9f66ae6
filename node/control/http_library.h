/*
 * http_library.h: runs libmicrohttpd in a libevent loop, on connections that its caller accepts.
 */
#ifndef ESSAIM_HTTP_LIBRARY_H
#define ESSAIM_HTTP_LIBRARY_H

#include <event2/event.h>
#include <microhttpd.h>

#define HTTP_LIBRARY_FLAGS (MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME)

struct http_library {
	struct MHD_Daemon *daemon;
	struct event *ready, *again;
};

/* Takes over `daemon`, which may be NULL. Call http_library_close after a failure too. */
bool http_library_open(struct http_library *library, struct event_base *base,
                       struct MHD_Daemon *daemon);
/* Every suspended connection must have been resumed. */
void http_library_close(struct http_library *library);

/* Takes over a Unix socket. The library may report the connection's start now or later. */
bool http_library_add(struct http_library *library, int fd);
/* The library runs later, so its own callbacks may call this. */
void http_library_resume(struct http_library *library, struct MHD_Connection *connection);
/* A content reader returns this to close its connection. */
ssize_t http_library_abort(struct http_library *library, struct MHD_Connection *connection);
/* Returns whether the library has more work that no descriptor would announce. */
bool http_library_run(struct http_library *library);

#endif

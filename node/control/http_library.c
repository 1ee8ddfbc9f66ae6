#include "node/control/http_library.h"

#include <sys/un.h>

bool http_library_run(struct http_library *library)
{
	MHD_UNSIGNED_LONG_LONG wait_ms = 1;
	MHD_run(library->daemon);
	return MHD_get_timeout(library->daemon, &wait_ms) == MHD_YES && wait_ms == 0;
}

static void on_ready(evutil_socket_t fd, short what, void *context)
{
	struct http_library *library = context;
	if (http_library_run(library)) /* A timer, so that the other descriptors get their turn. */
		event_add(library->again, &(struct timeval){0, 0});
}

bool http_library_add(struct http_library *library, int fd)
{
	const struct sockaddr_un peer = {.sun_family = AF_UNIX};
	event_active(library->ready, EV_READ, 0);
	return MHD_add_connection(library->daemon, fd, (const struct sockaddr *)&peer,
	                          sizeof peer) == MHD_YES;
}

void http_library_resume(struct http_library *library, struct MHD_Connection *connection)
{
	MHD_resume_connection(connection);
	event_active(library->ready, EV_READ, 0);
}

/* Version 0.9.75 frees such a connection only when a later run looks for timeouts. That search
 * stops at an older open connection, unless this one has a timeout of its own. */
ssize_t http_library_abort(struct http_library *library, struct MHD_Connection *connection)
{
	MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, 1U);
	event_active(library->ready, EV_READ, 0);
	return MHD_CONTENT_READER_END_WITH_ERROR;
}

bool http_library_open(struct http_library *library, struct event_base *base,
                       struct MHD_Daemon *daemon)
{
	int fd =
	    daemon == NULL ? -1 : MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
	*library =
	    (struct http_library){.daemon = daemon, .again = evtimer_new(base, on_ready, library)};
	if (fd >= 0 && evutil_make_socket_nonblocking(fd) == 0) /* as libevent requires */
		library->ready = event_new(base, fd, EV_READ | EV_PERSIST, on_ready, library);
	return library->ready != NULL && library->again != NULL &&
	       event_add(library->ready, NULL) == 0;
}

void http_library_close(struct http_library *library)
{
	if (library->daemon != NULL)
		MHD_run(library->daemon); /* Only this completes a resumption. */
	if (library->ready != NULL)
		event_free(library->ready);
	if (library->again != NULL)
		event_free(library->again);
	if (library->daemon != NULL)
		MHD_stop_daemon(library->daemon);
}

/*
 * A machine's serial console or its screen, on stdin and stdout, which are one line to whoever asked. libvirt lets one
 * at a time have the console.
 *
 *     far (a stream or a socket of libvirt's) --> out --> line        line --> in --> far
 *
 * Each way has one buffer: it is read into when it is empty, so whoever is slow slows the other side down.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/hand/virt/virt.h"

#define AGAIN (-2) /* as virStreamRecv says it */

struct flow {
	char data[16384];
	size_t from, to;
};

struct ends {
	virStreamPtr stream; /* NULL: it is `fd` */
	int fd, line_watch, fd_watch;
	struct flow in, out;
	bool far_ended, over;
};

static bool empty(const struct flow *f)
{
	return f->from == f->to;
}

static int result_of(ssize_t done)
{
	return done < 0 && (errno == EAGAIN || errno == EINTR) ? AGAIN : (int)done;
}

static int far_read(struct ends *e)
{
	return e->stream != NULL ? virStreamRecv(e->stream, e->out.data, sizeof e->out.data)
	                         : result_of(read(e->fd, e->out.data, sizeof e->out.data));
}

static int far_write(struct ends *e)
{
	const char *from = e->in.data + e->in.from;
	size_t size = e->in.to - e->in.from;
	return e->stream != NULL ? virStreamSend(e->stream, from, size) : result_of(write(e->fd, from, size));
}

/* What each side is waited for now: libvirt's numbers are the same for streams and descriptors. */
static void wait_for(struct ends *e)
{
	int line = (empty(&e->in) ? VIR_EVENT_HANDLE_READABLE : 0) | (empty(&e->out) ? 0 : VIR_EVENT_HANDLE_WRITABLE);
	int far = (empty(&e->out) ? VIR_STREAM_EVENT_READABLE : 0) | (empty(&e->in) ? 0 : VIR_STREAM_EVENT_WRITABLE);
	virEventUpdateHandle(e->line_watch, line);
	if (e->far_ended)
		far = 0;
	if (e->stream == NULL)
		virEventUpdateHandle(e->fd_watch, far);
	else if (!e->far_ended)
		virStreamEventUpdateCallback(e->stream, far);
	e->over = e->over || (e->far_ended && empty(&e->out));
}

static void on_far(struct ends *e, int events)
{
	if ((events & VIR_STREAM_EVENT_WRITABLE) != 0 && !empty(&e->in)) {
		int sent = far_write(e);
		e->in.from += sent > 0 ? (size_t)sent : 0;
		e->far_ended = e->far_ended || (sent < 0 && sent != AGAIN);
	}
	if ((events & ~VIR_STREAM_EVENT_WRITABLE) != 0 && empty(&e->out)) {
		int got = far_read(e);
		e->out.from = 0;
		e->out.to = got > 0 ? (size_t)got : 0;
		e->far_ended = e->far_ended || (got <= 0 && got != AGAIN);
	}
}

static void on_stream(virStreamPtr stream, int events, void *context)
{
	struct ends *e = context;
	on_far(e, events);
	wait_for(e);
}

static void on_fd(int watch, int fd, int events, void *context)
{
	struct ends *e = context;
	on_far(e, events);
	wait_for(e);
}

static void on_line(int watch, int fd, int events, void *context)
{
	struct ends *e = context;
	if ((events & VIR_EVENT_HANDLE_WRITABLE) != 0 && !empty(&e->out)) {
		ssize_t sent = write(STDOUT_FILENO, e->out.data + e->out.from, e->out.to - e->out.from);
		e->out.from += sent > 0 ? (size_t)sent : 0;
		e->over = e->over || (sent < 0 && errno != EAGAIN && errno != EINTR);
	}
	if ((events & ~VIR_EVENT_HANDLE_WRITABLE) != 0 && empty(&e->in)) {
		ssize_t got = read(STDIN_FILENO, e->in.data, sizeof e->in.data);
		e->in.from = 0;
		e->in.to = got > 0 ? (size_t)got : 0;
		e->over = e->over || got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
	}
	wait_for(e);
}

/* The '+' says that it is open; then both ways, until one side ends. */
static int run(struct ends *e)
{
	const int events = VIR_EVENT_HANDLE_READABLE;
	fcntl(STDIN_FILENO, F_SETFL, O_NONBLOCK);
	if (write(STDOUT_FILENO, "+", 1) != 1)
		return virt_fail(VIRT_FAILED, "cannot write to standard output");
	e->line_watch = virEventAddHandle(STDIN_FILENO, events, on_line, e, NULL);
	if (e->stream == NULL)
		e->fd_watch = virEventAddHandle(e->fd, events, on_fd, e, NULL);
	if (e->line_watch < 0 || e->fd_watch < 0 ||
	    (e->stream != NULL && virStreamEventAddCallback(e->stream, events, on_stream, e, NULL) < 0))
		return virt_failed();
	while (!e->over) {
		if (virEventRunDefaultImpl() < 0)
			return virt_failed();
	}
	return e->far_ended ? virt_fail(VIRT_DONE, "the machine was stopped or migrated") : VIRT_DONE;
}

int virt_serial(virConnectPtr libvirt, virDomainPtr domain)
{
	static struct ends ends;
	ends.stream = virStreamNew(libvirt, VIR_STREAM_NONBLOCK);
	if (ends.stream == NULL || virDomainOpenConsole(domain, NULL, ends.stream, 0) < 0)
		return virt_failed();
	int code = run(&ends);
	virStreamAbort(ends.stream);
	virStreamFree(ends.stream);
	return code;
}

int virt_vnc(virConnectPtr libvirt, virDomainPtr domain)
{
	static struct ends ends;
	ends.fd = virDomainOpenGraphicsFD(domain, 0, VIR_DOMAIN_OPEN_GRAPHICS_SKIPAUTH);
	if (ends.fd < 0)
		return virt_failed();
	fcntl(ends.fd, F_SETFL, O_NONBLOCK);
	int code = run(&ends);
	close(ends.fd);
	return code;
}

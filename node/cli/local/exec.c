/*
 * exec.c: `ct exec`. The daemon's connection goes on as a stream of frames
 * (node/net/exec_stream.h).
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <termios.h>
#include <unistd.h>

#include "node/cli/client.h"
#include "node/cli/request.h"
#include "node/cli/vm.h"
#include "node/commands/json.h"
#include "node/net/exec_stream.h"

#define RUNNING (-1)
#define LOST (-2)
#define SIGNALLED 128 /* plus the signal, as a shell reports it */

struct relay {
	int line, signals;
	bool has_input;
	struct exec_buffer received, to_send;
};

static bool write_whole(int fd, struct bytes data)
{
	for (size_t at = 0; at < data.size;) {
		ssize_t done = write(fd, data.data + at, data.size - at);
		if (done < 0 && errno != EAGAIN && errno != EINTR)
			return false;
		if (done < 0)
			poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1);
		at += done > 0 ? (size_t)done : 0;
	}
	return true;
}

/* Returns an exit code, or RUNNING. */
static int show_frames(struct relay *r, struct failure *f)
{
	for (struct exec_frame frame; exec_peek(&r->received, &frame);
	     exec_drop(&r->received, EXEC_HEADER_SIZE + frame.payload.size)) {
		if (frame.kind == EXEC_EXIT && frame.payload.size == 1)
			return frame.payload.data[0];
		if ((frame.kind != EXEC_OUTPUT && frame.kind != EXEC_ERRORS) ||
		    write_whole(frame.kind == EXEC_OUTPUT ? STDOUT_FILENO : STDERR_FILENO,
		                frame.payload))
			continue;
		return errno == EPIPE
		           ? SIGNALLED + SIGPIPE
		           : failure_set(f, CODE_FAILED, "cannot write the command's output",
		                         strerror(errno));
	}
	return RUNNING;
}

static void take_input(struct relay *r)
{
	uint8_t data[EXEC_PAYLOAD_MAX];
	ssize_t got = read(STDIN_FILENO, data, sizeof data);
	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	r->has_input = got > 0;
	exec_put(&r->to_send, (struct exec_frame){EXEC_INPUT, {data, got > 0 ? (size_t)got : 0}});
}

/* Returns an exit code, or RUNNING. */
static int take_signal(struct relay *r)
{
	struct signalfd_siginfo info;
	struct winsize size;
	if (read(r->signals, &info, sizeof info) != sizeof info)
		return RUNNING;
	if (info.ssi_signo != SIGWINCH)
		return SIGNALLED + (int)info.ssi_signo;
	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && exec_has_room(&r->to_send)) {
		const uint8_t numbers[] = {(uint8_t)(size.ws_row >> 8), (uint8_t)size.ws_row,
		                           (uint8_t)(size.ws_col >> 8), (uint8_t)size.ws_col};
		exec_put(&r->to_send, (struct exec_frame){EXEC_WINDOW, {numbers, sizeof numbers}});
	}
	return RUNNING;
}

/* The line never blocks us: a command may write much before it reads. */
static int run(struct relay *r, struct failure *f)
{
	int code = RUNNING;
	fcntl(r->line, F_SETFL, O_NONBLOCK);
	while (code == RUNNING) {
		struct pollfd fds[] = {
		    {.fd = r->line,
		     .events = (short)(POLLIN | (r->to_send.size > 0 ? POLLOUT : 0))},
		    {.fd = r->has_input && exec_has_room(&r->to_send) ? STDIN_FILENO : -1,
		     .events = POLLIN},
		    {.fd = r->signals, .events = POLLIN},
		};
		poll(fds, sizeof fds / sizeof fds[0], -1);
		if (fds[1].revents != 0)
			take_input(r);
		/* If the command has ended, its last frames are still to be read. */
		if (r->to_send.size > 0 && !exec_send(&r->to_send, r->line)) {
			r->to_send.size = 0;
			r->has_input = false;
		}
		code = exec_receive(&r->received, r->line) ? show_frames(r, f) : LOST;
		if (code == RUNNING && fds[2].revents != 0)
			code = take_signal(r);
	}
	return code;
}

/* It takes the signals that would leave the terminal raw. */
static int run_on_terminal(struct relay *r, const struct termios *before, struct failure *f)
{
	struct termios raw = *before;
	sigset_t signals;
	sigemptyset(&signals);
	sigaddset(&signals, SIGWINCH);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGINT);
	sigprocmask(SIG_BLOCK, &signals, NULL);
	r->signals = signalfd(-1, &signals, SFD_CLOEXEC);
	cfmakeraw(&raw);
	tcsetattr(STDIN_FILENO, TCSANOW, &raw);
	int code = run(r, f);
	tcsetattr(STDIN_FILENO, TCSANOW, before);
	return code;
}

int ct_exec_perform(struct invocation *in, struct failure *f)
{
	static struct relay r = {
	    .line = -1, .signals = -1, .has_input = true}; /* too large for the stack */
	struct termios modes;
	struct winsize size;
	json_t *container = NULL;
	bool terminal =
	    tcgetattr(STDIN_FILENO, &modes) == 0 && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0;
	if (terminal)
		json_object_set_new(in->args, "terminal",
		                    json_pack("{s:s*, s:i, s:i}", "type", getenv("TERM"), "rows",
		                              size.ws_row, "columns", size.ws_col));
	struct exchange x = {.verb = "ct exec", .args = in->args, .line = &r.line};
	int code = request_exchange(in, &x, &container, f);
	json_decref(container);
	if (code != CODE_DONE)
		return code;
	code = terminal ? run_on_terminal(&r, &modes, f) : run(&r, f);
	close(r.line);
	if (code != LOST)
		return code;
	failure_set(f, CODE_UNKNOWN, "the outcome of the command is unknown",
	            "the connection to the container ended before its exit code arrived");
	failure_hint(f, "essaim vm list");
	return CODE_UNKNOWN;
}

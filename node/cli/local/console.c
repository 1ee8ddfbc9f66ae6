/*
 * `vm console`: the daemon's connection goes on as the machine's console (node/net/tunnel.h), and is tied to this terminal,
 * or to the first VNC client that comes.
 */
#include "node/cli/client.h"
#include "node/commands/json.h"
#include "node/cli/request.h"
#include "node/cli/vm.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <termios.h>
#include <unistd.h>

#define LEAVE 0x1d /* Ctrl-], as virsh and telnet have it */
#define COME_MS 60000

/* ---- both ways ---- */

static bool write_all(int fd, const char *data, ssize_t size)
{
	while (size > 0) {
		ssize_t done = write(fd, data, (size_t)size);
		if (done < 0 && errno != EINTR)
			return false;
		data += done > 0 ? done : 0;
		size -= done > 0 ? done : 0;
	}
	return true;
}

/* One piece; false: this way has ended, or LEAVE was typed. */
static bool pass(int from, int to, bool typed)
{
	char data[16384];
	ssize_t got = read(from, data, sizeof data);
	const char *leave = typed && got > 0 ? memchr(data, LEAVE, (size_t)got) : NULL;
	if (leave != NULL)
		got = leave - data;
	if (got < 0)
		return errno == EINTR;
	return write_all(to, data, got) && got > 0 && leave == NULL;
}

/* Until one side ends. Who only listens (stdin is a file, and at its end) goes on listening. */
static void tie(int line, int in, int out, bool typed)
{
	struct pollfd fds[2] = {{.fd = line, .events = POLLIN}, {.fd = in, .events = POLLIN}};
	for (;;) {
		if (poll(fds, 2, -1) < 0 && errno != EINTR)
			return;
		if (fds[0].revents != 0 && !pass(line, out, false))
			return;
		if (fds[1].revents != 0 && !pass(in, line, typed)) {
			if (typed || in == out)
				return;
			fds[1].fd = -1;
		}
	}
}

/* ---- the terminal ---- */

static int on_terminal(const struct invocation *in, int line)
{
	struct termios before, raw;
	bool typed = tcgetattr(STDIN_FILENO, &before) == 0;
	if (typed) {
		fprintf(stderr, "console of %s; Ctrl-] exits\n", json_text(in->args, "name"));
		raw = before;
		cfmakeraw(&raw);
		tcsetattr(STDIN_FILENO, TCSANOW, &raw);
	}
	tie(line, STDIN_FILENO, STDOUT_FILENO, typed);
	if (typed) {
		tcsetattr(STDIN_FILENO, TCSANOW, &before);
		fputc('\n', stderr);
	}
	return CODE_DONE;
}

/* ---- a client ---- */

/* Listens on a port of the kernel's choice, of this machine only; -1. */
static int offer(const struct invocation *in)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	socklen_t size = sizeof at;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || bind(fd, (struct sockaddr *)&at, sizeof at) < 0 || listen(fd, 1) < 0 ||
	    getsockname(fd, (struct sockaddr *)&at, &size) < 0)
		return -1;
	json_t *told = json_pack("{s:i}", "port", (int)ntohs(at.sin_port));
	if (in->globals->json)
		json_print_line(told);
	else
		printf("vnc://127.0.0.1:%u\n", (unsigned)ntohs(at.sin_port));
	json_decref(told);
	fflush(stdout);
	return fd;
}

static int for_client(const struct invocation *in, int line, struct failure *f)
{
	int listener = offer(in), client = -1;
	struct pollfd fds[2] = {{.fd = listener, .events = POLLIN}, {.fd = line, .events = POLLRDHUP}};
	if (listener < 0)
		return failure_set(f, CODE_FAILED, "cannot listen on a local port", strerror(errno));
	if (poll(fds, 2, COME_MS) > 0 && fds[0].revents != 0)
		client = accept(listener, NULL, NULL);
	close(listener); /* one client */
	if (client < 0)
		return failure_set(f, CODE_FAILED, "the screen was closed",
				   fds[1].revents != 0 ? "the machine was switched off, or moved" : "no client connected within a minute");
	tie(line, client, client, false);
	close(client);
	return CODE_DONE;
}

int vm_console_perform(struct invocation *in, struct failure *f)
{
	bool vnc = json_truth(in->args, "vnc");
	json_t *args = json_pack("{s:O, s:s}", "name", json_object_get(in->args, "name"), "kind", vnc ? "vnc" : "serial"), *vm = NULL;
	int line = -1;
	if (json_truth(in->args, "take_over"))
		json_object_set_new(args, "take_over", json_true());
	struct exchange x = {.verb = "vm console", .args = args, .line = &line};
	int code = request_exchange(in, &x, &vm, f);
	if (code == CODE_DONE)
		code = vnc ? for_client(in, line, f) : on_terminal(in, line);
	if (line >= 0)
		close(line);
	json_decref(vm);
	json_decref(args);
	return code;
}

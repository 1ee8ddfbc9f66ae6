/*
 * session.c: ties lxc-attach or lxc-console to a tunnel, which is our stdin and stdout.
 *
 * The container gets only pipes, or a terminal that LXC makes inside it. A session ends with its
 * command, even if a background process still has the output open.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/lxc/lxc.h"
#include "node/net/exec_stream.h"

#define LINE STDIN_FILENO
#define KEEP_ALIVE_MS 5000 /* half of the shortest console_idle */
#define LAST_READS_MAX 80  /* A pipe holds at most 1 MiB. */
#define TERMINAL_TYPE_MAX 64
#define TERMINAL_MS 5000 /* for lxc-attach to make its terminal */
#define ATTACH_FILES_MAX 32

struct session {
	bool framed, terminal;
	pid_t child;
	int input, outputs[2]; /* ours; -1 once closed */
	size_t input_done;     /* of the first frame */
	struct exec_buffer received, to_send;
};

static struct session session; /* too large for the stack */

/* ---- starting ---- */

static void set_nonblocking(int fd)
{
	fcntl(fd, F_SETFL, O_NONBLOCK);
}

static int start_on_terminal(struct session *s, const char *const *words, struct winsize size)
{
	int master = -1;
	s->terminal = true;
	s->child = forkpty(&master, NULL, NULL, &size);
	if (s->child == 0)
		tool_exec(words, CHILD_FILES(STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO));
	if (s->child < 0)
		return fail_errno(VIRT_FAILED, "start", words[0]);
	s->input = dup(master);
	s->outputs[0] = master;
	s->outputs[1] = -1;
	return VIRT_DONE;
}

static int start_on_pipes(struct session *s, const char *const *words)
{
	int in[2], out[2], errors[2];
	if (pipe2(in, O_CLOEXEC) < 0 || pipe2(out, O_CLOEXEC) < 0 || pipe2(errors, O_CLOEXEC) < 0)
		return fail_errno(VIRT_FAILED, "create", "a pipe");
	/* A command may open them again as /dev/stdout, and to the guest their owner is nobody. */
	fchmod(in[0], 0666);
	fchmod(out[0], 0666);
	fchmod(errors[0], 0666);
	s->child = tool_start(words, CHILD_FILES(in[0], out[1], errors[1]));
	if (s->child < 0)
		return fail_errno(VIRT_FAILED, "start", words[0]);
	close(in[0]);
	close(out[1]);
	close(errors[1]);
	s->input = in[1];
	s->outputs[0] = out[0];
	s->outputs[1] = errors[0];
	return VIRT_DONE;
}

/* Gives the terminal whose master is that descriptor of `process` to the guest's root. */
static bool give_away(int process, int number)
{
	struct stat ours, theirs;
	int master = pidfd_getfd(process, number, 0);
	int slave = master < 0 ? -1 : ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
	bool found = slave >= 0 && fstat(slave, &theirs) == 0 && stat("/dev/pts", &ours) == 0 &&
	             theirs.st_dev != ours.st_dev;
	/* Its group is one of the guest's, and so lies in the same range of IDs. */
	if (found && fchown(slave, theirs.st_gid - theirs.st_gid % GUEST_IDS, (gid_t)-1) < 0)
		found = false;
	if (slave >= 0)
		close(slave);
	if (master >= 0)
		close(master);
	return found;
}

/* lxc-attach leaves the terminal that it makes to the host's root, so the guest cannot open it. */
static void give_terminal_to_guest(const struct session *s)
{
	struct pollfd attach = {.fd = pidfd_open(s->child, 0), .events = POLLIN};
	bool given = false;
	for (int64_t end = monotonic_ms() + TERMINAL_MS; !given && monotonic_ms() < end;) {
		for (int fd = STDERR_FILENO + 1; !given && fd < ATTACH_FILES_MAX; fd++)
			given = give_away(attach.fd, fd);
		given =
		    given || ppoll(&attach, 1, &(struct timespec){.tv_nsec = 200000}, NULL) != 0;
	}
	close(attach.fd);
}

/* ---- relaying ---- */

static void close_end(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

static void resize(const struct session *s, const uint8_t *numbers)
{
	struct winsize size = {.ws_row = (uint16_t)(numbers[0] << 8 | numbers[1]),
	                       .ws_col = (uint16_t)(numbers[2] << 8 | numbers[3])};
	ioctl(s->input, TIOCSWINSZ, &size);
}

/* True: the command has to read before more can be passed on. Input that it has closed is dropped.
 */
static bool pass_input(struct session *s)
{
	struct exec_frame frame = {EXEC_INPUT, {s->received.data, s->received.size}};
	while (s->framed ? exec_peek(&s->received, &frame) : s->received.size > 0) {
		if (frame.kind == EXEC_WINDOW && frame.payload.size == 4)
			resize(s, frame.payload.data);
		if (frame.kind == EXEC_INPUT && frame.payload.size == 0)
			close_end(&s->input);
		while (frame.kind == EXEC_INPUT && s->input >= 0 &&
		       s->input_done < frame.payload.size) {
			ssize_t done = write(s->input, frame.payload.data + s->input_done,
			                     frame.payload.size - s->input_done);
			if (done < 0 && errno == EAGAIN)
				return true;
			if (done < 0)
				close_end(&s->input);
			s->input_done += done > 0 ? (size_t)done : 0;
		}
		exec_drop(&s->received, (s->framed ? EXEC_HEADER_SIZE : 0) + frame.payload.size);
		s->input_done = 0;
	}
	return false;
}

/* False: there was nothing to read. */
static bool take_output(struct session *s, int which)
{
	uint8_t data[EXEC_PAYLOAD_MAX];
	if (s->outputs[which] < 0 || !exec_has_room(&s->to_send))
		return false;
	ssize_t got = read(s->outputs[which], data, sizeof data);
	if (got == 0 || (got < 0 && errno != EAGAIN))
		close_end(&s->outputs[which]);
	if (got <= 0)
		return false;
	if (s->framed) {
		exec_put(&s->to_send, (struct exec_frame){which == 0 ? EXEC_OUTPUT : EXEC_ERRORS,
		                                          {data, (size_t)got}});
	} else {
		memcpy(s->to_send.data + s->to_send.size, data, (size_t)got);
		s->to_send.size += (size_t)got;
	}
	return true;
}

/* False: the client has gone. */
static bool relay_until_exit(struct session *s)
{
	int child = pidfd_open(s->child, 0);
	for (;;) {
		bool blocked = pass_input(s), room = exec_has_room(&s->to_send);
		struct pollfd fds[] = {
		    {.fd = LINE,
		     .events = (short)(POLLRDHUP | (blocked ? 0 : POLLIN) |
		                       (s->to_send.size > 0 ? POLLOUT : 0))},
		    {.fd = child, .events = POLLIN},
		    {.fd = blocked ? s->input : -1, .events = POLLOUT},
		    {.fd = room ? s->outputs[0] : -1, .events = POLLIN},
		    {.fd = room ? s->outputs[1] : -1, .events = POLLIN},
		};
		if (poll(fds, sizeof fds / sizeof fds[0], KEEP_ALIVE_MS) == 0 && s->framed &&
		    s->to_send.size == 0)
			exec_put(&s->to_send, (struct exec_frame){.kind = EXEC_OUTPUT});
		if ((fds[0].revents & (POLLRDHUP | POLLHUP | POLLERR)) ||
		    ((fds[0].revents & POLLIN) && !exec_receive(&s->received, LINE)))
			return false;
		if (fds[1].revents != 0)
			return true;
		take_output(s, 0);
		take_output(s, 1);
		if (s->to_send.size > 0 && !exec_send(&s->to_send, LINE))
			return false;
	}
}

static bool send_all(struct session *s)
{
	while (s->to_send.size > 0) {
		poll(&(struct pollfd){.fd = LINE, .events = POLLOUT}, 1, -1);
		if (!exec_send(&s->to_send, LINE))
			return false;
	}
	return true;
}

/* Returns the command's exit code, or -1 if the client has gone. */
static int relay(struct session *s)
{
	set_nonblocking(LINE);
	set_nonblocking(s->input);
	set_nonblocking(s->outputs[0]);
	set_nonblocking(s->outputs[1]);
	s->to_send.data[s->to_send.size++] = '+';
	if (!relay_until_exit(s)) {
		kill(s->terminal ? s->child : 0, SIGHUP); /* On pipes it is in our process group. */
		return -1;
	}
	for (int which = 0; which < 2; which++) {
		for (int i = 0; i < LAST_READS_MAX && send_all(s) && take_output(s, which); i++)
			continue;
	}
	return send_all(s) ? child_wait(s->child) : -1;
}

/* ---- the commands ---- */

static int start_command(struct session *s, const char *uuid, const json_t *request)
{
	const json_t *command = json_object_get(request, "command"),
		     *terminal = json_object_get(request, "terminal");
	char type[TERMINAL_TYPE_MAX];
	say(type, sizeof type, "TERM=%s",
	    text_at(terminal, "type")[0] != '\0' ? text_at(terminal, "type") : "dumb");
	const char *const first[] = {
	    "lxc-attach", "-P",
	    RUN_FOLDER,   "-n",
	    uuid,         "--clear-env",
	    "-v",         "HOME=/root",
	    "-v",         "USER=root",
	    "-v",         type,
	    "-v",         "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
	    "--"};
	size_t count = sizeof first / sizeof first[0];
	const char **words = calloc(count + json_array_size(command) + 1, sizeof *words);
	if (words == NULL)
		return virt_fail(VIRT_FAILED, "out of memory");
	memcpy(words, first, sizeof first);
	for (size_t i = 0; i < json_array_size(command); i++)
		words[count + i] = json_string_value(json_array_get(command, i));
	struct winsize size = {
	    .ws_row = (uint16_t)json_integer_value(json_object_get(terminal, "rows")),
	    .ws_col = (uint16_t)json_integer_value(json_object_get(terminal, "columns"))};
	int code = words[count] == NULL ? virt_fail(VIRT_USAGE, "the command is missing")
	           : terminal != NULL   ? start_on_terminal(s, words, size)
	                                : start_on_pipes(s, words);
	free(words);
	if (code == VIRT_DONE && terminal != NULL)
		give_terminal_to_guest(s);
	return code;
}

int session_exec(const char *uuid, const char *request)
{
	json_t *parsed = json_loads(request, 0, NULL);
	session.framed = true;
	int code = start_command(&session, uuid, parsed);
	json_decref(parsed);
	int result = code == VIRT_DONE ? relay(&session) : -1;
	if (result >= 0) {
		exec_put(&session.to_send,
		         (struct exec_frame){EXEC_EXIT, {&(uint8_t){(uint8_t)result}, 1}});
		send_all(&session);
	}
	return code;
}

/* Ctrl-] never gets here from essaim, so as lxc-console's escape key it takes no key away. */
int session_console(const char *uuid)
{
	int code = start_on_terminal(
	    &session, WORDS("lxc-console", "-P", RUN_FOLDER, "-n", uuid, "-t", "0", "-e", "^]"),
	    (struct winsize){.ws_row = 24, .ws_col = 80});
	return code == VIRT_DONE && relay(&session) >= 0
	           ? virt_fail(VIRT_DONE, "the container was stopped, rebooted or migrated")
	           : code;
}

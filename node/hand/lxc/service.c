/*
 * service.c: runs a command outside the hand's sandbox.
 *
 *     caller --its words, each with a NUL, and its standard descriptors--> service
 *            <--one byte: the exit code--
 *
 * Only root may call. If the caller ends or shuts down its side, the command is ended. The answer
 * comes after the command's last process, so its mounts are gone by then. A container's supervisor
 * answers as soon as init runs, and stays. A tracker answers once it is ready, and stays too.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actions/storage/ceph.h"
#include "node/hand/lxc/lxc.h"

#define FILES 3
#define WORDS_MAX 4
#define HANG_UP_MS 2000 /* between SIGHUP and SIGKILL */

static int connection = -1;

struct call_message {
	struct iovec text;
	struct msghdr header;
	alignas(struct cmsghdr) char control[CMSG_SPACE(FILES * sizeof(int))];
};

static void message_init(struct call_message *e, void *text, size_t size)
{
	memset(e, 0, sizeof *e);
	e->text = (struct iovec){text, size};
	e->header = (struct msghdr){.msg_iov = &e->text,
	                            .msg_iovlen = 1,
	                            .msg_control = e->control,
	                            .msg_controllen = sizeof e->control};
}

/* ---- the caller ---- */

static void cancel(int number)
{
	shutdown(connection, SHUT_WR);
}

static bool send_words(const char *const *words)
{
	static char text[PROGRAM_ARGUMENTS_BYTES];
	static const int files[FILES] = {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO};
	struct call_message e;
	size_t size = 0;
	for (; *words != NULL && strlen(*words) < sizeof text - size; words++)
		size = (size_t)(stpcpy(text + size, *words) - text) + 1;
	message_init(&e, text, size);
	struct cmsghdr *part = CMSG_FIRSTHDR(&e.header);
	*part = (struct cmsghdr){
	    .cmsg_len = CMSG_LEN(sizeof files), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
	memcpy(CMSG_DATA(part), files, sizeof files);
	errno = E2BIG;
	return *words == NULL && sendmsg(connection, &e.header, 0) >= 0;
}

int service_call(const char *const *words)
{
	const struct sockaddr_un at = {.sun_family = AF_UNIX, .sun_path = SERVICE_SOCKET};
	uint8_t answer = 0;
	int code = VIRT_DONE;
	fflush(stdout);
	connection = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (connect(connection, (const struct sockaddr *)&at, sizeof at) < 0 || !send_words(words))
		code = virt_fail(VIRT_REFUSED,
		                 "the service for containers does not answer: %s\tsystemctl status "
		                 "essaim-lxc.socket",
		                 strerror(errno));
	signal(SIGTERM, cancel);
	if (code == VIRT_DONE)
		code = TEMP_FAILURE_RETRY(read(connection, &answer, 1)) == 1
		           ? answer
		           : virt_fail(VIRT_FAILED, "the service for containers has ended without "
		                                    "an answer\tjournalctl -u 'essaim-lxc@*'");
	signal(SIGTERM, SIG_DFL);
	close(connection);
	return code;
}

/* ---- the service ---- */

static int journal = -1; /* its own stderr */

static void drop_callers_files(void)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	dup2(null, STDIN_FILENO);
	dup2(null, STDOUT_FILENO);
	dup2(journal, STDERR_FILENO);
	close(null);
}

bool service_caller_is_gone(void)
{
	struct pollfd fd = {.fd = connection, .events = POLLRDHUP};
	return poll(&fd, 1, 0) != 0;
}

void service_warn(const char *uuid, const char *text)
{
	dprintf(journal, "container %s: %s\n", uuid, text);
}

void service_answer(int code)
{
	uint8_t answer = (uint8_t)code;
	if (connection < 0)
		return;
	drop_callers_files();
	send(connection, &answer, 1, MSG_NOSIGNAL);
	close(connection);
	connection = -1;
}

/* Makes the caller's descriptors ours, and returns the number of words. 0: a bad request. */
static int receive(const char *out_words[WORDS_MAX])
{
	static char text[PROGRAM_ARGUMENTS_BYTES];
	struct call_message e;
	struct ucred peer;
	socklen_t peer_size = sizeof peer;
	int files[FILES], count = 0;
	if (getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &peer_size) < 0 || peer.uid != 0)
		return 0;
	message_init(&e, text, sizeof text);
	ssize_t size = recvmsg(connection, &e.header, 0);
	const struct cmsghdr *part = size > 0 ? CMSG_FIRSTHDR(&e.header) : NULL;
	if (part == NULL || part->cmsg_type != SCM_RIGHTS ||
	    part->cmsg_len != CMSG_LEN(sizeof files) || text[size - 1] != '\0')
		return 0;
	memcpy(files, CMSG_DATA(part), sizeof files);
	for (int i = 0; i < FILES; i++) {
		dup2(files[i], i);
		close(files[i]);
	}
	for (const char *at = text; at < text + size && count < WORDS_MAX; at += strlen(at) + 1)
		out_words[count++] = at;
	return count;
}

static int work(const char *const *words, int count)
{
	if (count == 4 && strcmp(words[0], "unpack") == 0)
		return template_unpack(words[1], words[2], words[3]);
	if (count == 4 && strcmp(words[0], "import") == 0)
		return template_import(words[1], words[2], words[3]);
	if (count == 3 && strcmp(words[0], "personalize") == 0)
		return template_unpack(words[1], NULL, words[2]);
	if (count == 3 && strcmp(words[0], "plug") == 0)
		return card_plug(words[1], words[2]);
	if (count == 3 && strcmp(words[0], "unplug") == 0)
		return card_unplug(words[1], words[2]);
	if (count == 3 && strcmp(words[0], "exec") == 0)
		return session_exec(words[1], words[2]);
	if (count == 2 && strcmp(words[0], "serial") == 0)
		return session_console(words[1]);
	if (count == 2 && strcmp(words[0], "grow") == 0)
		return volume_grow(words[1]);
	if (strcmp(words[0], "usage") == 0)
		return usage_print(count > 1 ? words[1] : NULL);
	return virt_fail(VIRT_USAGE, "'%.40s' is not a command of the service", words[0]);
}

static int work_in_child(const char *const *words, int count)
{
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	pid_t worker = fork();
	if (worker < 0)
		return fail_errno(VIRT_FAILED, "start", "a process");
	if (worker == 0) {
		setpgid(0, 0);
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		close(connection);
		int code = work(words, count);
		_exit(fflush(stdout) == 0 ? code : VIRT_FAILED);
	}
	setpgid(worker, worker);
	struct pollfd fds[2] = {{.fd = pidfd_open(worker, 0), .events = POLLIN},
	                        {.fd = connection, .events = POLLRDHUP}};
	poll(fds, 2, -1);
	if (fds[0].revents == 0) {
		kill(-worker, SIGHUP);
		if (poll(fds, 1, HANG_UP_MS) == 0)
			kill(-worker, SIGKILL);
	}
	int code = child_wait(worker);
	while (wait(NULL) > 0)
		continue;
	for (int i = 2; i < count && i < 4; i++) {
		if (source_is_ceph(words[i]) && strcmp(words[0], "exec") != 0)
			rbd_devices_release(words[i]);
	}
	return code <= VIRT_AWAY ? code : virt_fail(VIRT_FAILED, "it was interrupted");
}

int service_serve(void)
{
	static struct container container; /* too large for the stack */
	const char *words[WORDS_MAX];
	connection = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, FILES);
	journal = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, FILES);
	int count = receive(words), code = VIRT_DONE;
	if (count == 0 || (count > 1 && !vm_names_container(words[1])))
		return virt_fail(VIRT_USAGE,
		                 "the request is malformed, or does not come from root");
	/* The container's root, which is unprivileged, must get through to its mount. */
	umask(077);
	mkdir(RUN_FOLDER, 0711);
	chmod(RUN_FOLDER, 0711);
	if (count == 4 && strcmp(words[0], "track") == 0)
		code = track_writes(words[1], words[2], words[3]);
	else if (count != 2 || strcmp(words[0], "start") != 0)
		code = work_in_child(words, count);
	else if ((code = container_load(words[1], &container)) == VIRT_DONE)
		code = supervise(&container);
	service_answer(code);
	return VIRT_DONE; /* systemd would keep a failed unit for each refusal. */
}

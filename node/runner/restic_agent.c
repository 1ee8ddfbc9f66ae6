#include "node/runner/restic_agent.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define REQUEST_MAX 65536
#define STRINGS_MAX 512
#define INTERRUPT_PATIENCE_MS 10000
#define UNLOCK_PATIENCE_MS 5000
#define NOT_RUN 127

struct agent {
	int fd;
	ledger_exporter *exporter;
	char socket[sizeof(struct sockaddr_un)];
	char request[REQUEST_MAX];
};

union descriptors {
	struct cmsghdr head;
	char room[CMSG_SPACE(RESTIC_STREAMS * sizeof(int))];
};

union strings {
	const char *given[STRINGS_MAX];
	char *taken[STRINGS_MAX]; /* posix_spawn does not write to them. */
};

bool restic_agent_send(int agent, const json_t *request, const int streams[RESTIC_STREAMS])
{
	union descriptors control = {.room = ""};
	char *text = json_dumps(request, JSON_COMPACT);
	struct iovec part = {text, text == NULL ? 0 : strlen(text)};
	struct msghdr message = {.msg_iov = &part,
	                         .msg_iovlen = 1,
	                         .msg_control = &control,
	                         .msg_controllen = sizeof control};
	control.head = (struct cmsghdr){.cmsg_len = CMSG_LEN(RESTIC_STREAMS * sizeof(int)),
	                                .cmsg_level = SOL_SOCKET,
	                                .cmsg_type = SCM_RIGHTS};
	memcpy(CMSG_DATA(&control.head), streams, RESTIC_STREAMS * sizeof(int));
	bool sent = text != NULL && sendmsg(agent, &message, MSG_NOSIGNAL) > 0;
	free(text);
	return sent;
}

/* False: the helper has ended. The caller closes the streams and frees *out. */
static bool receive(struct agent *agent, json_t **out, int streams[RESTIC_STREAMS])
{
	union descriptors control;
	struct iovec part = {agent->request, sizeof agent->request};
	struct msghdr message = {.msg_iov = &part,
	                         .msg_iovlen = 1,
	                         .msg_control = &control,
	                         .msg_controllen = sizeof control};
	ssize_t got = recvmsg(agent->fd, &message, MSG_CMSG_CLOEXEC);
	const struct cmsghdr *head = got > 0 ? CMSG_FIRSTHDR(&message) : NULL;
	if (head == NULL || head->cmsg_len != CMSG_LEN(RESTIC_STREAMS * sizeof(int)))
		return false;
	memcpy(streams, CMSG_DATA(head), RESTIC_STREAMS * sizeof(int));
	*out = json_loadb(agent->request, (size_t)got, 0, NULL);
	return true;
}

static void list_strings(const json_t *array, union strings *out)
{
	memset(out, 0, sizeof *out);
	for (size_t i = 0; i < json_array_size(array) && i + 1 < STRINGS_MAX; i++)
		out->given[i] = json_string_value(json_array_get(array, i));
}

/* Returns 0 or an errno. */
static int spawn(const json_t *request, const int streams[RESTIC_STREAMS], pid_t *out)
{
	union strings words, environment;
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t all, none;
	list_strings(json_object_get(request, "words"), &words);
	list_strings(json_object_get(request, "environment"), &environment);
	sigfillset(&all);
	sigemptyset(&none);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigdefault(&attributes, &all);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&files);
	for (int fd = 0; fd < RESTIC_STREAMS; fd++)
		posix_spawn_file_actions_adddup2(&files, streams[fd], fd);
	posix_spawn_file_actions_addclosefrom_np(&files, RESTIC_STREAMS);
	int code =
	    posix_spawn(out, RESTIC_PATH, &files, &attributes, words.taken, environment.taken);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	return code;
}

/* restic inherits our protection from the OOM killer, which would then choose a guest. */
static void expose_to_oom_killer(pid_t pid)
{
	char path[64];
	snprintf(path, sizeof path, "/proc/%d/oom_score_adj", (int)pid);
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return;
	dprintf(fd, "500");
	close(fd);
}

static int wait_for_restic(int helper, pid_t pid, int limit_ms)
{
	int status = 0;
	struct pollfd watched[] = {{.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN},
	                           {.fd = helper, .events = POLLIN}};
	if (watched[0].fd >= 0)
		poll(watched, 2, limit_ms);
	if (watched[0].revents == 0 && kill(pid, SIGINT) == 0 &&
	    poll(watched, 1, INTERRUPT_PATIENCE_MS) <= 0)
		kill(pid, SIGKILL);
	bool reaped = waitpid(pid, &status, 0) == pid;
	if (watched[0].fd >= 0)
		close(watched[0].fd);
	return reaped && WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void close_streams(const int streams[RESTIC_STREAMS])
{
	for (int i = 0; i < RESTIC_STREAMS; i++)
		close(streams[i]);
}

/* Only this host can tell that the lock of an interrupted restic is stale. */
static void remove_stale_lock(const json_t *request)
{
	pid_t pid;
	int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
	json_t *unlock = json_pack("{s:[s, s, s], s:O}", "words", "restic", "--no-cache", "unlock",
	                           "environment", json_object_get(request, "environment"));
	if (spawn(unlock, (const int[]){nothing, nothing, nothing}, &pid) == 0)
		wait_for_restic(-1, pid, UNLOCK_PATIENCE_MS);
	json_decref(unlock);
	if (nothing >= 0)
		close(nothing);
}

static int perform(const struct agent *agent, const json_t *request,
                   const int streams[RESTIC_STREAMS])
{
	pid_t pid;
	if (json_object_get(request, "ledger") != NULL) {
		bool written =
		    agent->exporter != NULL && agent->exporter(agent->socket, streams[1]);
		close_streams(streams);
		return written ? 0 : 1;
	}
	int code = spawn(request, streams, &pid);
	if (code != 0)
		dprintf(streams[2], "cannot run restic: %s", strerrordesc_np(code));
	close_streams(streams);
	if (code != 0)
		return NOT_RUN;
	expose_to_oom_killer(pid);
	code = wait_for_restic(agent->fd, pid, -1);
	if (code > 128 || poll(&(struct pollfd){.fd = agent->fd, .events = POLLIN}, 1, 0) > 0)
		remove_stale_lock(request);
	return code;
}

static void *serve(void *context)
{
	struct agent *agent = context;
	int streams[RESTIC_STREAMS];
	json_t *request = NULL;
	while (receive(agent, &request, streams)) {
		int code = perform(agent, request, streams);
		json_decref(request);
		send(agent->fd, &code, sizeof code, MSG_NOSIGNAL);
	}
	close(agent->fd);
	explicit_bzero(agent, sizeof *agent);
	free(agent);
	return NULL;
}

int restic_agent_start(ledger_exporter *exporter, const char *socket)
{
	pthread_t thread;
	sigset_t all, before;
	int pair[2];
	struct agent *agent = calloc(1, sizeof *agent);
	if (agent == NULL || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0) {
		free(agent);
		return -1;
	}
	agent->fd = pair[0];
	agent->exporter = exporter;
	snprintf(agent->socket, sizeof agent->socket, "%s", socket);
	sigfillset(&all); /* Signals are for the main thread. */
	pthread_sigmask(SIG_SETMASK, &all, &before);
	bool started = pthread_create(&thread, NULL, serve, agent) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (started) {
		pthread_detach(thread);
		return pair[1];
	}
	close(pair[0]);
	close(pair[1]);
	free(agent);
	return -1;
}

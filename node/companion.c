#include "node/companion.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "gossip/membership/exit_notice.h"
#include "node/journal.h"
#include "node/net/net_address.h"
#include "node/rounds.h"

#define CHECK_EVERY_MS 10000
#define NOTICES_FD STDIN_FILENO
#define DAEMON_FD STDOUT_FILENO

/* The file is an array of these. A packet that was only half written fails authentication. */
struct record {
	struct addresses listen;
	struct exit_notice notice;
};

struct companion {
	struct body *body;
	int notices_fd, daemon_fd;
	pid_t pid; /* 0: not running */
};

/* ---- in the companion ---- */

/* Each packet gets its own socket, so that packets queued for dead hosts block no others. */
static void send_record(const struct record *record)
{
	const struct exit_notice *notice = &record->notice;
	struct sockaddr_storage to;
	if (notice->size == 0 || notice->size > sizeof notice->packet)
		return;
	int fd = address_socket(&notice->to, SOCK_DGRAM);
	if (fd < 0)
		return;
	socklen_t length = address_to_socket(&notice->to, &to);
	net_bind_source(fd, &record->listen, notice->path, notice->to.family);
	sendto(fd, notice->packet, notice->size, 0, (struct sockaddr *)&to, length);
	close(fd);
}

[[noreturn]] void companion_main(void)
{
	struct pollfd daemon = {.fd = DAEMON_FD, .events = POLLIN};
	struct record record;
	prctl(PR_SET_NAME, COMPANION_NAME);
	while (poll(&daemon, 1, -1) < 0 && errno == EINTR)
		continue;
	if ((daemon.revents & POLLIN) == 0)
		_exit(EXIT_FAILURE);
	while (read(NOTICES_FD, &record, sizeof record) == sizeof record)
		send_record(&record);
	_exit(EXIT_SUCCESS);
}

/* ---- in the daemon ---- */

static int pass_descriptors(const struct companion *c, posix_spawn_file_actions_t *actions)
{
	int code = posix_spawn_file_actions_adddup2(actions, c->notices_fd, NOTICES_FD);
	if (code == 0)
		code = posix_spawn_file_actions_adddup2(actions, c->daemon_fd, DAEMON_FD);
	return code != 0 ? code
	                 : posix_spawn_file_actions_addclosefrom_np(actions, STDERR_FILENO + 1);
}

/* Signals are blocked because systemd sends SIGTERM to the whole unit once the daemon is gone. */
static bool spawn(struct companion *c)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t all;
	char name[] = COMPANION_NAME;
	char *const arguments[] = {name, NULL};
	sigfillset(&all);
	posix_spawn_file_actions_init(&actions);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
	posix_spawnattr_setsigmask(&attributes, &all);
	int code = pass_descriptors(c, &actions);
	if (code == 0)
		code = posix_spawn(&c->pid, "/proc/self/exe", &actions, &attributes, arguments,
		                   environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attributes);
	errno = code;
	return code == 0;
}

static uint32_t keep_running(void *context)
{
	struct companion *c = context;
	if (c->pid != 0 && waitpid(c->pid, NULL, WNOHANG) != 0) {
		journal_say(LEVEL_warning, COMPANION_NAME " exited: restarting it");
		c->pid = 0;
	}
	if (c->pid == 0)
		spawn(c);
	return CHECK_EVERY_MS;
}

struct companion *companion_start(struct body *body)
{
	struct companion *c = malloc(sizeof *c);
	if (c != NULL) {
		*c = (struct companion){.body = body,
		                        .notices_fd = memfd_create(COMPANION_NAME, MFD_CLOEXEC),
		                        .daemon_fd = pidfd_open(getpid(), 0)};
		if (c->notices_fd >= 0 && c->daemon_fd >= 0 && spawn(c) &&
		    rounds_join(body->rounds, CHECK_EVERY_MS, keep_running, c))
			return c;
	}
	journal_say(LEVEL_warning,
	            "cannot start " COMPANION_NAME
	            " (%s): the cluster will notice a crash of this daemon only by timeout",
	            strerror(errno));
	companion_stop(c);
	return NULL;
}

void companion_update(struct companion *c)
{
	struct exit_notice notice;
	while (c != NULL && exit_notice_next(c->body->gossip, &notice)) {
		struct record record = {c->body->config.listen, notice};
		if (pwrite(c->notices_fd, &record, sizeof record,
		           (off_t)(notice.slot * sizeof record)) < 0)
			journal_say(LEVEL_warning, "cannot store an exit notice: %s",
			            strerror(errno));
	}
}

void companion_stop(struct companion *c)
{
	if (c == NULL)
		return;
	if (c->pid != 0 && kill(c->pid, SIGKILL) == 0)
		waitpid(c->pid, NULL, 0);
	if (c->notices_fd >= 0)
		close(c->notices_fd);
	if (c->daemon_fd >= 0)
		close(c->daemon_fd);
	free(c);
}

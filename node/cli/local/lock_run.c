/*
 * `essaim lock run`: acquires the lock, starts the supervisor, and renews until that exits.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/cli/client.h"
#include "node/cli/local/descendants.h"
#include "node/cli/local/lock_supervisor.h"
#include "node/cli/request.h"
#include "node/cli/scripting.h"
#include "node/cli/terminal/reasons.h"
#include "node/cli/terminal/spinner.h"
#include "node/commands/json.h"
#include "proto/records/lock.h"

/* Apart from essaim's other exit codes and those of most commands. 75 is EX_TEMPFAIL. */
#define EXIT_LOCK_HELD 75
#define EXIT_LOCK_LOST 76

#define REQUEST_MS 2000 /* Signals are passed on only between two requests. */
#define RETRY_MS 50
#define GRACE_PER_TTL 10
#define KILL_ROUNDS 20 /* for orphans that keep starting processes */

struct lock {
	const struct invocation *in;
	json_t *grant; /* {name, ticket, fence, ttl_ms, valid_ms} */
	duration ttl;
	struct deadline deadline;
};

static int ask(const struct lock *lock, const char *verb, int timeout_ms, struct failure *f)
{
	struct exchange x = {.socket = lock->in->globals->socket,
	                     .verb = verb,
	                     .args = lock->grant,
	                     .timeout_ms = timeout_ms};
	json_t *result;
	int code = client_exchange(&x, &result, f);
	json_decref(result);
	return code;
}

/* The TTL counts from before the request, however late the answer comes. */
static int renew(struct lock *lock, int timeout_ms, struct failure *f)
{
	struct now now;
	body_clock_read(&now);
	int code = ask(lock, "lock renew", timeout_ms, f);
	if (code == CODE_DONE)
		lock->deadline = deadline_in(&now, lock->ttl);
	return code;
}

static bool is_fresh(const struct lock *lock)
{
	struct now now;
	body_clock_read(&now);
	return deadline_due_at(&lock->deadline, &now) - now.boot > lock->ttl / 2;
}

static int wait_for_grant(struct lock *lock, int64_t until_ms, struct failure *f)
{
	const struct invocation *in = lock->in;
	json_t *args = json_pack(
	    "{s:s, s:O*, s:O*, s:O*, s:O*}", "name", json_text(in->args, "name"), "ttl_ms",
	    json_member(in->args, "ttl_ms"), "holders", json_member(in->args, "holders"), "check",
	    json_member(in->args, "check"), "keep", json_member(in->args, "keep"));
	int64_t left_ms = until_ms - monotonic_ms();
	bool limited = in->globals->timeout_given || json_truth(in->args, "no_wait");
	if (json_truth(in->args, "dry_run"))
		json_object_set_new(args, "dry_run", json_true());
	if (limited)
		json_object_set_new(args, "wait_ms", json_integer(left_ms > 0 ? left_ms : 0));
	struct exchange x = {.socket = in->globals->socket,
	                     .verb = "lock acquire",
	                     .args = args,
	                     .timeout_ms = in->globals->timeout_ms,
	                     .writes = json_truth(in->args, "keep"),
	                     .verify = "essaim lock list",
	                     .endless = !limited};
	json_decref(lock->grant);
	struct now sent;
	body_clock_read(&sent);
	int code = client_exchange(&x, &lock->grant, f);
	lock->deadline = deadline_in(&sent, json_number(lock->grant, "valid_ms") * MILLISECOND);
	if (json_member(args, "check") != NULL) /* Renewals depend on it, too. */
		json_object_set(lock->grant, "check", json_member(args, "check"));
	json_decref(args);
	return code;
}

/* A grant that was read late, as after a pause, is renewed before the command starts. */
static int acquire(struct lock *lock, struct failure *f)
{
	int timeout_ms = lock->in->globals->timeout_ms, code;
	int64_t until_ms = json_truth(lock->in->args, "no_wait") ? 0 : monotonic_ms() + timeout_ms;
	do {
		code = wait_for_grant(lock, until_ms, f);
		while (code == CODE_DONE && !is_fresh(lock))
			code = renew(lock, timeout_ms, f);
	} while (code != CODE_DONE && failure_is(f, ERROR_LOCK_LOST));
	if (code == CODE_DONE)
		*f = (struct failure){0};
	else if (failure_is(f, ERROR_LOCK_HELD) || failure_is(f, ERROR_CHECK_FAILED))
		f->code = EXIT_LOCK_HELD;
	return f->code;
}

static int fail_lost(struct failure *f, const char *why)
{
	failure_set(f, EXIT_LOCK_LOST, "the command was stopped", why);
	failure_hint(f, "essaim status");
	return failure_name(f, ERROR_LOCK_LOST);
}

/* The supervisor releases the lock, because it outlives a client that is killed. */
[[noreturn]] static void become_supervisor(const struct lock *lock, int channel, int signals)
{
	const json_t *words = json_object_get(lock->in->args, "command");
	char **command = calloc(json_array_size(words) + 1, sizeof *command), fence[24];
	struct failure f = {0};
	snprintf(fence, sizeof fence, "%lld", (long long)json_number(lock->grant, "fence"));
	if (command == NULL || setenv("ESSAIM_FENCE", fence, 1) < 0 ||
	    setenv("ESSAIM_LOCK", json_text(lock->grant, "name"), 1) < 0)
		_exit(CODE_FAILED);
	for (size_t i = 0; i < json_array_size(words); i++)
		command[i] = (char *)json_string_value(json_array_get(words, i));
	int code = lock_supervise(&(struct supervision){command, channel, signals, lock->deadline,
	                                                lock->ttl / GRACE_PER_TTL});
	if (code == SUPERVISOR_STOPPED) {
		fail_lost(&f, json_member(lock->grant, "check") != NULL
		                  ? "its check failed, or its lock was not renewed in time"
		                  : "its lock was not renewed in time");
		code = failure_print(&f, lock->in->globals->json);
		fflush(stdout);
	}
	ask(lock, "lock release", REQUEST_MS, &f); /* If this fails, the lock expires. */
	_exit(code);
}

/* Returns the supervisor's wait status. */
static int keep_renewing(struct lock *lock, pid_t supervisor, int channel, int signals)
{
	duration period = lock->ttl / LOCK_RENEWALS_PER_TTL;
	int period_ms =
	    (int)((period < LOCK_RENEWAL_GAP_MAX ? period : LOCK_RENEWAL_GAP_MAX) / MILLISECOND);
	int status = 0;
	int64_t next_ms = monotonic_ms() + period_ms;
	while (waitpid(supervisor, &status, WNOHANG) == 0) {
		struct signalfd_siginfo info;
		struct failure f = {0};
		int64_t now_ms = monotonic_ms();
		if (read(signals, &info, sizeof info) == sizeof info) {
			kill(supervisor, (int)info.ssi_signo);
		} else if (now_ms < next_ms) {
			poll(&(struct pollfd){signals, POLLIN, 0}, 1, (int)(next_ms - now_ms));
		} else if (renew(lock, REQUEST_MS, &f) == CODE_DONE) {
			send(channel, &lock->deadline, sizeof lock->deadline, MSG_DONTWAIT);
			next_ms = now_ms + period_ms;
		} else {
			if (failure_is(&f, ERROR_LOCK_LOST) || failure_is(&f, ERROR_CHECK_FAILED))
				shutdown(channel, SHUT_WR);
			next_ms = now_ms + RETRY_MS;
		}
	}
	return status;
}

/* Signals that were ignored, as under nohup, stay ignored. */
static int catch_signals(void)
{
	static const int caught[] = {SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2};
	struct sigaction action;
	sigset_t set;
	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&set);
	for (size_t i = 0; i < sizeof caught / sizeof caught[0]; i++) {
		if (sigaction(caught[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
			sigaddset(&set, caught[i]);
	}
	sigprocmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
}

static void kill_orphaned_group(int channel)
{
	pid_t group;
	ssize_t got = recv(channel, &group, sizeof group, MSG_DONTWAIT);
	if (got < 0 &&
	    errno == ECONNRESET) /* reported once, if the supervisor left a deadline unread */
		got = recv(channel, &group, sizeof group, MSG_DONTWAIT);
	if (got == sizeof group)
		kill(-group, SIGKILL);
	for (int round = 0; round < KILL_ROUNDS && descendants_signal(SIGKILL, 0, round == 0) > 0;
	     round++)
		poll(NULL, 0, 1);
}

/* The descriptors stay open, since the program ends after this. */
static int hold(struct lock *lock, struct failure *f)
{
	int channel[2], signals = catch_signals();
	pid_t supervisor = -1;
	prctl(PR_SET_CHILD_SUBREAPER, 1); /* in case the supervisor is killed */
	if (signals >= 0 && socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, channel) == 0)
		supervisor = fork();
	if (supervisor < 0)
		return failure_set(f, CODE_FAILED, "cannot start the command", strerror(errno));
	close(channel[supervisor == 0 ? 0 : 1]);
	if (supervisor == 0)
		become_supervisor(lock, channel[1], signals);
	/* Renewals must go on while the command has the terminal and a pager waits for it. */
	signal(SIGTTIN, SIG_IGN);
	signal(SIGTTOU, SIG_IGN);
	int status = keep_renewing(lock, supervisor, channel[0], signals);
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	kill_orphaned_group(channel[0]);
	return fail_lost(f, "its supervisor was killed; the lock will expire");
}

int lock_run_perform(struct invocation *in, struct failure *f)
{
	struct lock lock = {.in = in, .ttl = json_number(in->args, "ttl_ms") * MILLISECOND};
	bool dry_run = json_truth(in->args, "dry_run");
	int code = dry_run ? wait_for_grant(&lock, 0, f) : acquire(&lock, f);
	if (code == CODE_DONE && dry_run)
		request_show(in, lock.grant);
	else if (code == CODE_DONE)
		code = hold(&lock, f);
	json_decref(lock.grant);
	return code;
}

int lock_acquire_perform(struct invocation *in, struct failure *f)
{
	struct lock lock = {.in = in};
	json_object_set_new(in->args, "keep", json_true());
	int64_t until_ms =
	    json_truth(in->args, "no_wait") ? 0 : monotonic_ms() + in->globals->timeout_ms;
	int code = wait_for_grant(&lock, until_ms, f);
	if (code == CODE_DONE)
		request_show(in, lock.grant);
	else if (failure_is(f, ERROR_LOCK_HELD))
		code = f->code = EXIT_LOCK_HELD;
	json_decref(lock.grant);
	return code;
}

static bool takes_value(const struct option *options, const char *word)
{
	for (const struct option *o = options; o->name != NULL; o++) {
		if (strcmp(o->name, word + 2) == 0)
			return o->value != NULL;
	}
	return false;
}

void lock_run_warn(int count, char *const *words)
{
	static const char *const start[] = {"lock", "run"};
	const struct command_row *command = command_find(start[0], start[1]);
	int plain = 0; /* lock, run, NAME, COMMAND */
	for (int i = 0; i < count; i++) {
		if (strncmp(words[i], "--", 2) != 0 && strcmp(words[i], "-h") != 0) {
			if (plain < 2 && strcmp(words[i], start[plain]) != 0)
				return;
			plain++;
		} else if (plain >= 4) {
			fprintf(stderr,
			        "essaim: warning: '%s' is read by essaim and not passed to the "
			        "command; "
			        "put '--' before the command\n",
			        words[i]);
			return;
		} else if (strcmp(words[i], "--") == 0) {
			return;
		} else {
			i += takes_value(command->options, words[i]) ||
			     takes_value(global_options, words[i]);
		}
	}
}

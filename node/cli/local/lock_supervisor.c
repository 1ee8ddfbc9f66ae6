#include "node/cli/local/lock_supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/cli/local/descendants.h"

#define SLEEP_MAX (100 * MILLISECOND) /* poll() counts on neither clock of a deadline */
#define KILL_AGAIN (10 * MILLISECOND) /* for processes that were born meanwhile */
#define EXIT_CANNOT_RUN 126
#define EXIT_NOT_FOUND 127

struct job {
	pid_t group, client_group;
	int terminal;  /* -1: none */
	int paused_by; /* the signal; 0 while the command runs */
	bool exited, stopping;
	int status;
};

static duration time_left(const struct supervision *s)
{
	struct now now;
	body_clock_read(&now);
	return deadline_due_at(&s->deadline, &now) - now.boot;
}

/* In a pipeline a pager may need the terminal, so the command gets it only on demand. */
static bool may_pass_terminal(void)
{
	struct stat out;
	return tcgetpgrp(STDIN_FILENO) == getpgrp() && fstat(STDOUT_FILENO, &out) == 0 &&
	       !S_ISFIFO(out.st_mode);
}

[[noreturn]] static void become_command(const struct supervision *s, pid_t supervisor,
                                        bool foreground)
{
	pid_t self = getpid();
	sigset_t none;
	setpgid(0, 0);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != supervisor || send(s->channel, &self, sizeof self, 0) < 0)
		_exit(EXIT_CANNOT_RUN);
	if (foreground) {
		tcsetpgrp(STDIN_FILENO, self);
		signal(SIGTSTP,
		       SIG_IGN); /* The shell would not notice, and the lock would stay held. */
	}
	signal(SIGPIPE, SIG_DFL);
	signal(SIGTTOU, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	execvp(s->command[0], s->command);
	int code = errno;
	fprintf(stderr, "essaim: cannot run '%s': %s\n", s->command[0], strerror(code));
	_exit(code == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_RUN);
}

/* Returns whether a descendant is left. As a subreaper, this process inherits all orphans. */
static bool reap(struct job *job)
{
	int status;
	pid_t child;
	while ((child = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0) {
		if (child == job->group) {
			job->exited = !WIFSTOPPED(status);
			job->paused_by = job->exited ? 0 : WSTOPSIG(status);
			job->status = status;
		}
	}
	return child == 0 || errno != ECHILD;
}

static void signal_group(const struct job *job, int number)
{
	kill(-job->group, number);
	if (!job->exited && getpgid(job->group) != job->group)
		kill(job->group, number);
	kill(-job->group, SIGCONT);
}

/* The shell cannot see that the terminal has paused the command, which would keep the lock. */
static void lend_terminal(struct job *job)
{
	if (job->paused_by == 0 || job->paused_by == SIGSTOP)
		return;
	if (job->paused_by != SIGTSTP && tcgetpgrp(job->terminal) == job->client_group)
		tcsetpgrp(job->terminal, job->group);
	if (tcgetpgrp(job->terminal) == job->group) {
		job->paused_by = 0;
		kill(-job->group, SIGCONT);
	}
}

static void return_terminal(const struct job *job)
{
	if (job->terminal < 0)
		return;
	if (tcgetpgrp(job->terminal) == job->group &&
	    tcsetpgrp(job->terminal, job->client_group) == 0)
		kill(-job->client_group, SIGCONT); /* A pager may have tried to read meanwhile. */
	close(job->terminal);
}

static void begin_stop(struct supervision *s, struct job *job)
{
	struct now now;
	body_clock_read(&now);
	if (time_left(s) > s->grace)
		s->deadline = deadline_in(&now, s->grace);
	job->stopping = true;
	descendants_signal(SIGTERM, job->group, true);
	signal_group(job, SIGTERM);
}

/* Returns false if no further deadline will come. */
static bool read_deadlines(struct supervision *s)
{
	struct deadline next;
	ssize_t got;
	while ((got = recv(s->channel, &next, sizeof next, MSG_DONTWAIT)) == sizeof next)
		s->deadline = next;
	return got < 0 && errno == EAGAIN;
}

static void sleep_and_forward(const struct supervision *s, const struct job *job)
{
	struct pollfd waited[] = {{s->signals, POLLIN, 0}, {s->channel, POLLIN, 0}};
	struct signalfd_siginfo info;
	duration wait = time_left(s) - (job->stopping ? 0 : s->grace);
	if (job->stopping && wait <= 0)
		wait = KILL_AGAIN;
	wait = wait > SLEEP_MAX ? SLEEP_MAX : wait < MILLISECOND ? MILLISECOND : wait;
	poll(waited, job->stopping ? 1 : 2, (int)(wait / MILLISECOND));
	while (read(s->signals, &info, sizeof info) == sizeof info) {
		if (info.ssi_signo != SIGCHLD)
			signal_group(job, (int)info.ssi_signo);
	}
}

static int watch(struct supervision *s, struct job *job)
{
	bool lost = false;
	while (reap(job)) {
		/* Processes that the command leaves behind must not outlive the lock either. */
		if (!job->stopping &&
		    (job->exited || !read_deadlines(s) || time_left(s) <= s->grace)) {
			lost = !job->exited;
			begin_stop(s, job);
		}
		if (job->stopping && time_left(s) <= 0) {
			signal_group(job, SIGKILL);
			descendants_signal(SIGKILL, 0, false);
		}
		lend_terminal(job);
		sleep_and_forward(s, job);
	}
	if (lost)
		return SUPERVISOR_STOPPED;
	return WIFSIGNALED(job->status) ? 128 + WTERMSIG(job->status) : WEXITSTATUS(job->status);
}

int lock_supervise(struct supervision *s)
{
	bool foreground = may_pass_terminal();
	pid_t client_group = getpgrp(), self = getpid();
	prctl(PR_SET_NAME, "lock-supervisor"); /* `killall essaim` must not end it. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	signal(SIGTTOU, SIG_IGN);
	setpgid(0, 0);
	if (time_left(s) <= s->grace)
		return SUPERVISOR_STOPPED;
	struct job job = {.group = fork(), .client_group = client_group};
	if (job.group == 0)
		become_command(s, self, foreground);
	if (job.group < 0) {
		fprintf(stderr, "essaim: cannot run '%s': %s\n", s->command[0], strerror(errno));
		return EXIT_CANNOT_RUN;
	}
	setpgid(job.group, job.group);
	job.terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	int code = watch(s, &job);
	return_terminal(&job);
	return code;
}

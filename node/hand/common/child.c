#include "node/hand/common/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define STANDARD_FILES 3

/* Copies come first, because a given descriptor may itself be a standard one. */
static bool redirect(struct child_files files)
{
	int given[STANDARD_FILES] = {files.in, files.out, files.error};
	for (int i = 0; i < STANDARD_FILES; i++) {
		int fd = fcntl(given[i], F_GETFD) >= 0 ? given[i]
		                                       : open("/dev/null", O_RDWR | O_CLOEXEC);
		given[i] = fcntl(fd, F_DUPFD_CLOEXEC, STANDARD_FILES);
	}
	for (int i = 0; i < STANDARD_FILES; i++) {
		if (dup2(given[i], i) < 0)
			return false;
	}
	if (!files.inherits)
		close_range(STANDARD_FILES, ~0U, 0);
	return true;
}

void child_exec(const char *const *words, struct child_files files)
{
	union {
		const char *const *given;
		char *const *taken; /* execvp does not write to them. */
	} argv = {words};
	sigset_t none;
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	signal(SIGPIPE, SIG_DFL);
	if (redirect(files))
		execvp(words[0], argv.taken);
	dprintf(STDERR_FILENO, "cannot run %s: %s\n", words[0], strerrordesc_np(errno));
	_exit(CHILD_NOT_RUN);
}

pid_t child_start(const char *const *words, struct child_files files)
{
	pid_t child = fork();
	if (child == 0)
		child_exec(words, files);
	return child;
}

int child_wait(pid_t child)
{
	int status = 0;
	if (child < 0 || TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) != child)
		return CHILD_NOT_RUN;
	return WIFEXITED(status) ? WEXITSTATUS(status) : CHILD_SIGNALED + WTERMSIG(status);
}

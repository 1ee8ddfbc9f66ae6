/*
 * child.c: runs tools whose failure the caller handles.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/hand/backup/backup.h"

#define NOT_RUN 127 /* as in a shell */

pid_t child_start(const char *const *words, int output, int errors)
{
	union {
		const char *const *given;
		char *const *taken; /* execvp does not write to them. */
	} argv = {words};
	sigset_t none;
	pid_t child = fork();
	if (child != 0)
		return child;
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	signal(SIGPIPE, SIG_DFL);
	if (dup2(output, STDOUT_FILENO) >= 0 && dup2(errors, STDERR_FILENO) >= 0) {
		close_range(STDERR_FILENO + 1, ~0U, 0);
		execvp(words[0], argv.taken);
	}
	dprintf(STDERR_FILENO, "cannot run %s: %s", words[0], strerrordesc_np(errno));
	_exit(NOT_RUN);
}

bool child_succeeds(pid_t child)
{
	int status = 0;
	return child > 0 && TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) == child && status == 0;
}

void child_output(int fd, char *out, size_t room)
{
	ssize_t got = pread(fd, out, room - 1, 0);
	size_t size = 0;
	for (ssize_t i = 0; i < got; i++) {
		if ((unsigned char)out[i] > ' ')
			out[size++] = out[i];
		else if (size > 0 && out[size - 1] != ' ')
			out[size++] = ' ';
	}
	out[size - (size > 0 && out[size - 1] == ' ')] = '\0';
	close(fd);
}

bool child_run(const char *const *words, char *out, size_t room)
{
	int output = memory_file();
	bool good = child_succeeds(child_start(words, output, output));
	child_output(output, out, room);
	return good;
}

/*
 * tools.c: runs the tools of LVM and DRBD. The hand enforces the deadline for all of them together.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/programs.h"
#include "node/hand/common/child.h"
#include "node/hand/lvm/lvm_helper.h"

void fail_with(int status, const char *format, ...)
{
	char text[1024];
	va_list list;
	va_start(list, format);
	vsnprintf(text, sizeof text, format, list);
	va_end(list);
	for (char *at = text; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	fprintf(stderr, "%s\n", text);
	_exit(status);
}

void *allocated(void *memory)
{
	if (memory == NULL)
		refuse("out of memory");
	return memory;
}

const char *tool_path(unsigned program)
{
	const struct program_row *row = program_row(program);
	for (int i = 0; i < PROGRAM_PATHS_MAX && row->paths[i] != NULL; i++) {
		if (access(row->paths[i], X_OK) == 0)
			return row->paths[i];
	}
	return NULL;
}

void tool_exec(const char *const *words)
{
	execv(words[0], (char *const *)(uintptr_t)words);
	refuse("cannot run '%s': %s", words[0], strerror(errno));
}

static char *read_all(int fd)
{
	char *text = NULL, piece[4096];
	size_t size;
	ssize_t got;
	FILE *out = allocated(open_memstream(&text, &size));
	while ((got = read(fd, piece, sizeof piece)) > 0)
		fwrite(piece, 1, (size_t)got, out);
	if (got < 0 || ferror(out) || fclose(out) != 0)
		refuse("cannot read a tool's output: %s", strerror(errno));
	return text;
}

char *tool_run(const char *const *words, bool *out_succeeded)
{
	int ends[2];
	pid_t child = pipe2(ends, O_CLOEXEC) == 0
	                  ? child_start(words, CHILD_FILES(STDIN_FILENO, ends[1], ends[1]))
	                  : -1;
	if (child < 0)
		refuse("cannot run '%s': %s", words[0], strerror(errno));
	close(ends[1]);
	char *text = read_all(ends[0]);
	close(ends[0]);
	*out_succeeded = child_wait(child) == 0;
	return text;
}

char *tool_output(const char *const *words)
{
	bool succeeded;
	char *text = tool_run(words, &succeeded);
	if (!succeeded)
		refuse("'%s %s' failed: %s", words[0], words[1], text);
	return text;
}

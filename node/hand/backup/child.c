/*
 * child.c: runs tools whose failure the caller handles.
 */
#include <unistd.h>

#include "node/hand/backup/backup.h"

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
	bool good = child_wait(child_start(words, CHILD_FILES(-1, output, output))) == 0;
	child_output(output, out, room);
	return good;
}

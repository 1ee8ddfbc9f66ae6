/*
 * import_pipe.h: hands a pipe to this node's helper (node/hand/import/import.h). Its first bytes
 * become a file, which can be read several times. A child process passes on the rest through a
 * FIFO.
 *
 * The child removes both when the pipe is closed or the client dies.
 */
#ifndef ESSAIM_CLI_IMPORT_PIPE_H
#define ESSAIM_CLI_IMPORT_PIPE_H

#include <sys/types.h>

struct import_pipe {
	char file[64];
	pid_t child;
};

/* False: see errno. */
bool import_pipe_open(int fd, struct import_pipe *out);
void import_pipe_close(const struct import_pipe *p);

#endif

/*
 * child.h: how the helpers of essaim-hand run other programs.
 *
 * A program starts with no blocked signal, with the default action for SIGPIPE, and with only its
 * three standard descriptors. A name without a slash is looked up in PATH.
 */
#ifndef ESSAIM_HAND_COMMON_CHILD_H
#define ESSAIM_HAND_COMMON_CHILD_H

#include <sys/types.h>

#define CHILD_NOT_RUN 127  /* as in a shell */
#define CHILD_SIGNALED 128 /* plus the signal */

struct child_files {
	int in, out, error; /* -1 and a closed one stand for /dev/null */
	bool inherits;      /* It also gets the descriptors without FD_CLOEXEC. */
};

#define CHILD_FILES(in, out, error) ((struct child_files){(in), (out), (error), false})

/* Replaces this process. `words` ends with NULL. */
[[noreturn]] void child_exec(const char *const *words, struct child_files files);
/* Returns its process ID, or -1 with errno. */
pid_t child_start(const char *const *words, struct child_files files);
/* Returns its exit code, or one of the two above. `child` may be -1. */
int child_wait(pid_t child);

#endif

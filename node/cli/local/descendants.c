#include "node/cli/local/descendants.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/cli/terminal/human.h"

#define DEPTH_MAX 4096 /* ends a walk that reused process IDs have turned into a circle */

struct process {
	pid_t parent, group;
	char state, name[32];
};

/* The line is "PID (NAME) STATE PARENT GROUP ...", and the name may hold any character. */
static bool read_process(pid_t pid, struct process *out)
{
	char path[32], line[256];
	snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	ssize_t size = read(fd, line, sizeof line - 1);
	close(fd);
	line[size > 0 ? size : 0] = '\0';
	char *name = strchr(line, '('), *end = strrchr(line, ')');
	if (name == NULL || end == NULL || strlen(end) < 4)
		return false;
	snprintf(out->name, sizeof out->name, "%.*s", (int)(end - name - 1), name + 1);
	out->state = end[2];
	out->parent = (pid_t)strtol(end + 3, &end, 10);
	out->group = (pid_t)strtol(end, NULL, 10);
	return true;
}

static bool is_below(struct process process, pid_t ancestor)
{
	for (int depth = 0; depth < DEPTH_MAX && process.parent != ancestor; depth++) {
		if (process.parent <= 1 || !read_process(process.parent, &process))
			return false;
	}
	return process.parent == ancestor;
}

/* In a PID namespace without its own /proc, the numbers there name other processes. */
static bool proc_is_ours(void)
{
	char self[24] = "";
	return readlink("/proc/self", self, sizeof self - 1) > 0 &&
	       strtol(self, NULL, 10) == getpid();
}

int descendants_signal(int number, pid_t spared, bool warn)
{
	DIR *all = proc_is_ours() ? opendir("/proc") : NULL;
	int count = 0;
	if (all == NULL)
		return 0;
	for (const struct dirent *entry; (entry = readdir(all)) != NULL;) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
		struct process process;
		if (pid <= 1 || !read_process(pid, &process) || !is_below(process, getpid()))
			continue;
		if (kill(pid, process.group == spared ? 0 : number) == 0) {
			kill(pid, SIGCONT);
			count += process.state != 'Z';
		} else if (errno == EPERM && warn) {
			fprintf(stderr, "essaim: process %d (", (int)pid);
			human_print(stderr, process.name);
			fputs(") belongs to another user and cannot be stopped; it may outlive the "
			      "lock\n",
			      stderr);
		}
	}
	closedir(all);
	return count;
}

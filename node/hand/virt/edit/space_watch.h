/*
 * space_watch.h: watches the free space of the storages that QEMU copies to, by running
 * `essaim-copy space` in the background. A copy that took the last space would pause the other
 * guests there. Functions return an enum virt_exit.
 */
#ifndef ESSAIM_VIRT_SPACE_WATCH_H
#define ESSAIM_VIRT_SPACE_WATCH_H

#include <stdint.h>
#include <sys/types.h>

struct space_watch {
	int list, errors; /* the child's stdin and stderr */
	pid_t child;      /* -1: none is running */
	int64_t started_ms, next_ms, measured_ms;
	int64_t covered_ms; /* when the last successful measurement began */
	char reason[1024];  /* why the last measurement failed */
};

/* Reads the list of disks from stdin. Call space_watch_end even if it fails. */
int space_watch_begin(struct space_watch *watch);
/* Does not block. Fails if a storage is short of space, or was not measured for two minutes. */
int space_watch_poll(struct space_watch *watch);
void space_watch_end(struct space_watch *watch);

#endif

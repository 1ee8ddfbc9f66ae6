/*
 * watch.c: reports this host's containers together with the latest report of `essaim-virt watch`.
 * If that ends, so does this: a report that lacked the virtual machines would call them absent.
 */
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/lxc/lxc.h"

#define SETTLE_US 3000  /* A change is several events. */
#define STOPPING_MS 100 /* No event tells when a killed supervisor's device is closed. */
#define ANYWAY_MS 30000 /* nor when a link to a volume changes */
#define CHANGES (IN_MOVED_TO | IN_DELETE | IN_CLOSE_WRITE | IN_ATTRIB)

struct watch {
	bool has_virt, stopping;
	char *machines; /* the lines of essaim-virt's last report; NULL before its first */
	char *pending;  /* what has come since */
	size_t pending_size;
	char *reported;
	FILE *report;
};

static int add_container(void *context, const char *uuid, const struct container *container)
{
	struct watch *w = context;
	struct vm_seen vm;
	char line[DRIVER_LINE_MAX];
	if (container != NULL)
		container_see(container, true, &vm);
	/* The daemon counts a line that it cannot read as a guest that is not listed. */
	fprintf(w->report, "%s\n",
	        container != NULL && driver_write(&vm, line, sizeof line) > 0 ? line : "?");
	w->stopping = w->stopping || (container != NULL && vm.state == VM_STOPPING);
	return VIRT_DONE;
}

static int report(struct watch *w)
{
	char *text = NULL;
	size_t size = 0;
	if (w->has_virt && w->machines == NULL)
		return VIRT_DONE;
	w->stopping = false;
	w->report = open_memstream(&text, &size);
	if (w->report == NULL)
		return virt_fail(VIRT_FAILED, "out of memory");
	int code = container_each(add_container, w);
	fprintf(w->report, "%s%s\nend\n", w->has_virt ? w->machines : "",
	        w->has_virt ? DRIVER_HAS_LXC : DRIVER_ONLY_LXC);
	if (fclose(w->report) != 0)
		code = virt_fail(VIRT_FAILED, "out of memory");
	bool changed = code == VIRT_DONE && (w->reported == NULL || strcmp(w->reported, text) != 0);
	if (changed && (fputs(text, stdout) < 0 || fflush(stdout) != 0))
		code = VIRT_FAILED;
	free(w->reported);
	w->reported = text;
	return code;
}

/* Returns the beginning of the line "end", or NULL. */
static char *find_end(char *text)
{
	if (strncmp(text, "end\n", strlen("end\n")) == 0)
		return text;
	char *found = strstr(text, "\nend\n");
	return found != NULL ? found + 1 : NULL;
}

/* False: essaim-virt has ended. */
static bool read_machines(struct watch *w, int fd)
{
	const size_t piece = (size_t)1 << 16;
	char *longer = realloc(w->pending, w->pending_size + piece + 1);
	if (longer == NULL)
		return false;
	w->pending = longer;
	ssize_t got = read(fd, w->pending + w->pending_size, piece);
	if (got <= 0)
		return false;
	w->pending[w->pending_size + (size_t)got] = '\0';
	for (char *end; (end = find_end(w->pending)) != NULL;) {
		const char *rest = end + strlen("end\n");
		free(w->machines);
		w->machines = strndup(w->pending, (size_t)(end - w->pending));
		memmove(w->pending, rest, strlen(rest) + 1);
	}
	w->pending_size = strlen(w->pending);
	return true;
}

/* Returns -1 if essaim-virt has ended. */
static int follow(struct watch *w, int changes, int machines)
{
	struct pollfd fds[2] = {{.fd = changes, .events = POLLIN},
	                        {.fd = machines, .events = POLLIN}};
	char ignored[4096], helper[PATH_MAX];
	int code = report(w);
	for (; code == VIRT_DONE; code = report(w)) {
		poll(fds, 2, w->stopping ? STOPPING_MS : ANYWAY_MS);
		if (fds[1].revents != 0 && !read_machines(w, machines))
			return -1;
		if (!w->has_virt && virt_find_helper("essaim-virt", helper))
			return virt_fail(
			    VIRT_AWAY,
			    "essaim-virt has been installed"); /* The daemon asks again. */
		if (fds[0].revents != 0)
			usleep(SETTLE_US);
		while (read(changes, ignored, sizeof ignored) > 0)
			continue;
	}
	return code;
}

int all_guests_watch(void)
{
	char helper[PATH_MAX];
	struct watch w = {.has_virt = virt_find_helper("essaim-virt", helper)};
	int ends[2] = {-1, -1}, changes = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	mkdir(CONTAINER_FOLDER, 0700);
	mkdir(RUN_FOLDER, 0700);
	if (inotify_add_watch(changes, CONTAINER_FOLDER, CHANGES) < 0 ||
	    inotify_add_watch(changes, RUN_FOLDER, CHANGES) < 0 ||
	    (w.has_virt && pipe2(ends, O_CLOEXEC) < 0))
		return fail_errno(VIRT_FAILED, "watch", RUN_FOLDER);
	pid_t virt = w.has_virt ? tool_start(WORDS(helper, "watch"),
	                                     (struct tool_files){-1, ends[1], STDERR_FILENO})
	                        : 0;
	if (w.has_virt)
		close(ends[1]);
	int code = follow(&w, changes, ends[0]);
	free(w.machines);
	free(w.pending);
	free(w.reported);
	if (code >= 0)
		return code;
	close(ends[0]);
	return tool_wait(virt);
}

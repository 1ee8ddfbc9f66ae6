/*
 * watch.c: reports this host's containers together with the latest report of `essaim-virt watch`.
 * While libvirt does not answer, a report says so. Its virtual machines are then old or left out,
 * and the daemon takes only its containers as current.
 */
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/lxc/lxc.h"

#define SETTLE_US 3000        /* A change is several events. */
#define STOPPING_MS 100       /* No event tells when a killed supervisor's device is closed. */
#define ANYWAY_MS 30000       /* nor when a link to a volume changes */
#define FIRST_ANSWER_MS 10000 /* within the daemon's patience for the first report */
#define RETRY_MS 1000
#define RETRY_MAX_MS 8000
#define CHANGES (IN_MOVED_TO | IN_DELETE | IN_CLOSE_WRITE | IN_ATTRIB)

struct watch {
	bool has_virt, stopping;
	bool away;      /* libvirt has failed since its last report */
	pid_t virt;     /* 0: essaim-virt does not run */
	int virt_fd;    /* its output, or -1 */
	int64_t due_ms; /* when it is started again, or given up; 0: it has answered */
	int retry_ms;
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
	if (w->has_virt && w->machines == NULL && !w->away)
		return VIRT_DONE;
	w->stopping = false;
	w->report = open_memstream(&text, &size);
	if (w->report == NULL)
		return virt_fail(VIRT_FAILED, "out of memory");
	int code = container_each(add_container, w);
	fprintf(w->report, "%s%s\n%send\n", w->machines != NULL ? w->machines : "",
	        w->has_virt ? DRIVER_HAS_LXC : DRIVER_ONLY_LXC,
	        w->away ? DRIVER_VIRT_AWAY "\n" : "");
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
static bool read_machines(struct watch *w)
{
	const size_t piece = (size_t)1 << 16;
	char *longer = realloc(w->pending, w->pending_size + piece + 1);
	if (longer == NULL)
		return false;
	w->pending = longer;
	ssize_t got = read(w->virt_fd, w->pending + w->pending_size, piece);
	if (got <= 0)
		return false;
	w->pending[w->pending_size + (size_t)got] = '\0';
	for (char *end; (end = find_end(w->pending)) != NULL;) {
		const char *rest = end + strlen("end\n");
		free(w->machines);
		w->machines = strndup(w->pending, (size_t)(end - w->pending));
		if (w->machines == NULL)
			return false;
		memmove(w->pending, rest, strlen(rest) + 1);
		w->away = false;
		w->due_ms = 0;
		w->retry_ms = RETRY_MS;
	}
	w->pending_size = strlen(w->pending);
	return true;
}

static void end_virt(struct watch *w)
{
	if (w->virt > 0) {
		kill(w->virt, SIGKILL);
		child_wait(w->virt);
	}
	if (w->virt_fd >= 0)
		close(w->virt_fd);
	w->virt = 0;
	w->virt_fd = -1;
	w->pending_size = 0;
	w->away = true;
	w->due_ms = monotonic_ms() + w->retry_ms;
	w->retry_ms = w->retry_ms < RETRY_MAX_MS ? 2 * w->retry_ms : RETRY_MAX_MS;
}

static void start_virt(struct watch *w, const char *helper)
{
	int ends[2] = {-1, -1};
	if (pipe2(ends, O_CLOEXEC) == 0) {
		w->virt = tool_start(WORDS(helper, "watch"), CHILD_FILES(-1, ends[1], -1));
		close(ends[1]);
	}
	w->virt_fd = ends[0];
	w->due_ms = monotonic_ms() + FIRST_ANSWER_MS;
	if (w->virt <= 0)
		end_virt(w);
}

static int patience_ms(const struct watch *w)
{
	int64_t most = w->stopping ? STOPPING_MS : ANYWAY_MS, left = w->due_ms - monotonic_ms();
	return (int)(w->due_ms == 0 || left > most ? most : left > 0 ? left : 0);
}

static int follow(struct watch *w, int changes)
{
	char ignored[4096], helper[PATH_MAX];
	int code = report(w);
	for (; code == VIRT_DONE; code = report(w)) {
		struct pollfd fds[2] = {{.fd = changes, .events = POLLIN},
		                        {.fd = w->virt_fd, .events = POLLIN}};
		poll(fds, 2, patience_ms(w));
		if (w->has_virt !=
		    virt_find_helper("essaim-virt", helper)) /* The daemon asks again. */
			return virt_fail(VIRT_AWAY, "essaim-virt has been installed or removed");
		bool ended = fds[1].revents != 0 && !read_machines(w);
		bool due = w->due_ms != 0 && monotonic_ms() >= w->due_ms;
		if (ended || (due && w->virt > 0))
			end_virt(w);
		else if (due)
			start_virt(w, helper);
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
	struct watch w = {.has_virt = virt_find_helper("essaim-virt", helper),
	                  .virt_fd = -1,
	                  .retry_ms = RETRY_MS};
	int changes = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	mkdir(CONTAINER_FOLDER, 0700);
	mkdir(RUN_FOLDER, 0700);
	if (inotify_add_watch(changes, CONTAINER_FOLDER, CHANGES) < 0 ||
	    inotify_add_watch(changes, RUN_FOLDER, CHANGES) < 0)
		return fail_errno(VIRT_FAILED, "watch", RUN_FOLDER);
	if (w.has_virt)
		start_virt(&w, helper);
	int code = follow(&w, changes);
	end_virt(&w);
	free(w.machines);
	free(w.pending);
	free(w.reported);
	return code;
}

#include "node/events/handlers.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/events/cluster_events.h"
#include "node/events/handler_spawn.h"

#define OUTPUT_KEPT 400 /* the last bytes of a handler's output, for the log */
#define IN_ORDER_MAX 16 /* With more events waiting, QUEUE_CLUSTER goes first. */

struct queue {
	struct history events; /* A record's position is the event's sequence. */
	uint64_t next;
};

struct handlers {
	struct body *body;
	char folder[CONFIG_PATH_SIZE + 16];
	struct event *wake, *exited, *timeout;
	struct queue queues[HANDLER_QUEUES];
	bool periodic;    /* Its events repeat, so none can be missed. */
	bool unfinished;  /* An event has not been handled yet. */
	json_t *failures; /* by file name: how its last run failed */
	/* the event being delivered */
	json_t *event;
	struct dirent **files;
	int file_count, next_file;
	/* the handler that runs */
	pid_t child; /* 0: none */
	struct event *readable;
	char output[OUTPUT_KEPT + 1];
};

static void wake(struct handlers *h)
{
	event_add(h->wake, &(struct timeval){0});
}

static void report(const struct handlers *h, enum rule_level level, const char *outcome)
{
	if (level == LEVEL_warning)
		json_object_set_new(h->failures, h->files[h->next_file - 1]->d_name,
		                    json_string(outcome));
	journal_say(level, "event handler '%s' for %s %s%s%s", h->files[h->next_file - 1]->d_name,
	            json_string_value(json_object_get(h->event, "type")), outcome,
	            h->output[0] != '\0' ? ": " : "", h->output);
}

/* ---- one handler ---- */

static void on_output(evutil_socket_t fd, short what, void *context)
{
	struct handlers *h = context;
	char data[64 * 1024]; /* all that a pipe holds */
	size_t size = strlen(h->output);
	memcpy(data, h->output, size);
	ssize_t got = read(fd, data + size, sizeof data - size);
	if (got == 0)
		event_del(h->readable);
	if (got <= 0)
		return;
	size += (size_t)got;
	size_t kept = size < OUTPUT_KEPT ? size : OUTPUT_KEPT;
	for (size_t i = 0; i < kept; i++) {
		char c = data[size - kept + i];
		h->output[i] = (char)(c >= ' ' && c <= '~' ? c : ' ');
	}
	h->output[kept] = '\0';
}

static void close_output(struct handlers *h)
{
	int fd = event_get_fd(h->readable);
	on_output(fd, EV_READ, h);
	event_del(h->readable);
	close(fd);
}

static void forget_failure(struct handlers *h)
{
	json_object_del(h->failures, h->files[h->next_file - 1]->d_name);
}

static void on_exited(evutil_socket_t signal, short what, void *context)
{
	struct handlers *h = context;
	char outcome[64];
	int status = 0;
	if (h->child == 0 || waitpid(h->child, &status, WNOHANG) == 0)
		return;
	h->child = 0;
	event_del(h->timeout);
	close_output(h);
	if (WIFSIGNALED(status))
		snprintf(outcome, sizeof outcome, "was ended by signal %d", WTERMSIG(status));
	else
		snprintf(outcome, sizeof outcome, "exited with %d", WEXITSTATUS(status));
	if (status == 0)
		forget_failure(h);
	report(h,
	       status != 0            ? LEVEL_warning
	       : h->output[0] != '\0' ? LEVEL_info
	                              : LEVEL_debug,
	       outcome);
	wake(h);
}

static void on_timeout(evutil_socket_t none, short what, void *context)
{
	struct handlers *h = context;
	char outcome[96];
	snprintf(outcome, sizeof outcome, "exceeded the limit of %u s ('timeout' in [events])",
	         h->body->config.handler_timeout);
	report(h, LEVEL_warning, outcome);
	kill(-h->child, SIGKILL);
}

static void run_next_file(struct handlers *h)
{
	struct error error;
	int output;
	h->output[0] = '\0';
	event_add(h->exited, NULL);
	pid_t child = handler_spawn(h->body, h->folder, h->files[h->next_file++]->d_name, h->event,
	                            &output, &error);
	if (child < 0) {
		report(h, LEVEL_warning, error.text);
		return;
	}
	h->child = child;
	event_assign(h->readable, h->body->base, output, EV_READ | EV_PERSIST, on_output, h);
	event_add(h->readable, NULL);
	event_add(h->timeout, &(struct timeval){.tv_sec = (time_t)h->body->config.handler_timeout});
}

/* ---- one event ---- */

/* Leaves out what editors and package managers put beside a file. */
static int is_handler_name(const struct dirent *file)
{
	static const char *const ignored[] = {".*",     "#*",         "*~",       "*.bak",
	                                      "*.orig", "*.disabled", "*.dpkg-*", "*.ucf-*"};
	for (size_t i = 0; i < sizeof ignored / sizeof ignored[0]; i++) {
		if (fnmatch(ignored[i], file->d_name, 0) == 0)
			return 0;
	}
	return file->d_type != DT_DIR;
}

static void forget_event(struct handlers *h)
{
	for (int i = 0; i < h->file_count; i++)
		free(h->files[i]);
	free(h->files);
	json_decref(h->event);
	h->files = NULL;
	h->event = NULL;
	h->file_count = h->next_file = 0;
}

static uint64_t waiting(const struct queue *q)
{
	return q->events.end - q->next;
}

/* Returns how many events were skipped. */
static uint64_t skip_all(struct queue *q)
{
	uint64_t count = waiting(q);
	q->next = q->events.end;
	history_clear(&q->events);
	return count;
}

/* NULL: no event waits. */
static struct queue *next_queue(struct handlers *h)
{
	struct queue *cluster = &h->queues[QUEUE_CLUSTER], *resources = &h->queues[QUEUE_RESOURCES];
	if (waiting(cluster) == 0)
		return waiting(resources) > 0 ? resources : NULL;
	if (waiting(resources) == 0 || waiting(cluster) + waiting(resources) > IN_ORDER_MAX)
		return cluster;
	return history_at(&resources->events, resources->next)->position <
	               history_at(&cluster->events, cluster->next)->position
	           ? resources
	           : cluster;
}

/* Returns false if there is nothing to run. */
static bool take_next_event(struct handlers *h)
{
	struct queue *q = next_queue(h), *resources = &h->queues[QUEUE_RESOURCES];
	forget_event(h);
	if (q == NULL)
		return false;
	h->file_count = scandir(h->folder, &h->files, is_handler_name, alphasort);
	if (h->file_count < 0 && errno != ENOENT)
		journal_say(LEVEL_warning, "cannot list the event handlers in '%s': %s", h->folder,
		            strerror(errno));
	if (h->file_count <= 0) {
		skip_all(&h->queues[QUEUE_CLUSTER]);
		skip_all(resources);
		return false;
	}
	if (q->next >= q->events.first) {
		h->event = json_loads(history_at(&q->events, q->next++)->text, 0, NULL);
		return true;
	}
	/* The whole backlog is skipped. Otherwise its oldest event would be gone again after this
	 * one. */
	json_int_t count = (json_int_t)skip_all(q);
	count += (json_int_t)skip_all(resources);
	journal_say(LEVEL_warning, "the event handlers are too slow and miss %lld events", count);
	h->event =
	    cluster_event_json(h->body, "missed", cluster_events_history(h->body->events)->end,
	                       json_pack("{s:s, s:I}", "reason", "overflow", "count", count));
	return true;
}

static void on_wake(evutil_socket_t none, short what, void *context)
{
	struct handlers *h = context;
	if (h->child != 0)
		return;
	h->unfinished = h->next_file < h->file_count || take_next_event(h);
	if (!h->unfinished)
		return;
	run_next_file(h);
	if (h->child == 0)
		wake(h);
}

void handlers_add(struct handlers *h, enum handler_queue queue, uint64_t sequence,
                  const json_t *event)
{
	history_add(&h->queues[queue].events, sequence, event);
	wake(h);
}

bool handlers_are_busy(const struct handlers *h)
{
	return h->unfinished;
}

static void marker_path(const struct handlers *h, char out[PATH_MAX])
{
	snprintf(out, PATH_MAX, "%s/events-unhandled", h->body->config.data);
}

bool handlers_were_interrupted(const struct handlers *h)
{
	char path[PATH_MAX];
	marker_path(h, path);
	return unlink(path) == 0;
}

static void record_interruption(const struct handlers *h)
{
	char path[PATH_MAX];
	marker_path(h, path);
	journal_say(LEVEL_warning,
	            "the event handlers have not finished; they get 'missed' after the next start");
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0)
		close(fd);
}

json_t *handlers_failures(const struct handlers *h)
{
	json_t *present = json_object(), *outcome;
	const char *name;
	json_object_foreach(h->failures, name, outcome)
	{
		char path[PATH_MAX];
		snprintf(path, sizeof path, "%s/%s", h->folder, name);
		if (access(path, F_OK) == 0)
			json_object_set(present, name, outcome);
	}
	return present;
}

struct handlers *handlers_create(struct body *body, bool periodic)
{
	struct handlers *h = calloc(1, sizeof *h);
	if (h == NULL)
		return NULL;
	h->body = body;
	h->failures = json_object();
	h->periodic = periodic;
	snprintf(h->folder, sizeof h->folder, "%s/%s", body->config.hooks,
	         periodic ? "timer.d" : "event.d");
	h->wake = evtimer_new(body->base, on_wake, h);
	h->timeout = evtimer_new(body->base, on_timeout, h);
	h->exited = evsignal_new(body->base, SIGCHLD, on_exited, h);
	h->readable = event_new(body->base, -1, 0, on_output, h);
	if (h->wake != NULL && h->timeout != NULL && h->exited != NULL && h->readable != NULL)
		return h;
	handlers_destroy(h);
	return NULL;
}

void handlers_destroy(struct handlers *h)
{
	if (h == NULL)
		return;
	if (h->unfinished && !h->periodic && !h->body->wipe)
		record_interruption(h);
	json_decref(h->failures);
	if (h->child != 0) {
		kill(-h->child, SIGKILL);
		close_output(h);
	}
	struct event *events[] = {h->wake, h->timeout, h->exited, h->readable};
	for (size_t i = 0; i < 4; i++) {
		if (events[i] != NULL)
			event_free(events[i]);
	}
	forget_event(h);
	for (size_t i = 0; i < HANDLER_QUEUES; i++)
		history_clear(&h->queues[i].events);
	free(h);
}

#include "node/control/control.h"

#include <errno.h>
#include <event2/buffer.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/access/access.h"
#include "node/requests/backup.h"
#include "node/requests/backup_files.h"
#include "node/body_clock.h"
#include "node/control/api_connection.h"
#include "node/control/control_request.h"
#include "node/control/control_access.h"
#include "node/control/control_client.h"
#include "node/control/control_verbs.h"
#include "node/requests/inquiry.h"
#include "node/journal.h"
#include "node/procedures/procedure.h"
#include "node/requests/requests_locks.h"
#include "node/requests/restore.h"
#include "node/upkeep/auto_join.h"
#include "node/net/tunnel.h"
#include "node/requests/views/views_engine.h"

#define BACKLOG 512 /* essaim-web connects once for each request of a burst. */

/* ---- the end of a client ---- */

static bool answer_sent(const struct client *c)
{
	return c->state == CLIENT_FINISHING && c->out != NULL && evbuffer_get_length(c->out) == 0;
}

/* If it was promised a tunnel, and knows it, the connection is that from now on. */
static void end_connection(struct client *c)
{
	if (c->fd < 0) /* the next request of its HTTP connection has it */
		return;
	if (c->api != NULL)
		api_connection_close(c->api);
	if (c->tunnel != NULL && answer_sent(c)) {
		tunnel_attach(c->tunnel, c->fd, c->tunnel_text);
		return;
	}
	if (c->tunnel != NULL)
		tunnel_drop(c->tunnel);
	close(c->fd);
}

/* The mind is told last: what it does then may touch other clients, never this one. */
static void client_free(struct client *c)
{
	struct body *body = c->body;
	uint64_t id = c->id;
	bool abandon = c->abandon, restoring = restore_under_way(c->restore), answered = answer_sent(c);
	struct lock_wait *lock_wait = c->lock_wait;
	TAILQ_REMOVE(&c->control->clients, c, link);
	c->control->in_pool[c->pool]--;
	if (c->readable != NULL)
		event_free(c->readable);
	if (c->writable != NULL)
		event_free(c->writable);
	if (c->limit != NULL)
		event_free(c->limit);
	end_connection(c);
	if (c->out != NULL)
		evbuffer_free(c->out);
	json_decref(c->parsed);
	json_decref(c->kept);
	json_decref(c->args);
	json_decref(c->held_back);
	backup_free(c->backup);
	backup_files_free(c->files);
	if (restore_awaits_head(c->restore) && c->control->forming_client == id)
		c->control->forming = false;
	restore_free(c->restore);
	inquiry_free(c->inquiry);
	procedure_link_free(c->procedure);
	free(c->deferred);
	free(c->prefix);
	free(c->request);
	free(c);
	if (restoring)
		restore_abandon(body);
	if (abandon)
		body_step(body, &(struct input){.kind = INPUT_ABANDON, .abandon = {.client = id}});
	lock_wait_end(body, lock_wait, answered);
}

static void client_overdue(struct client *c)
{
	uint64_t id = c->id;
	bool abandon = c->abandon;
	struct body *body = c->body;
	if (c->asks_host)
		client_refuse(c, ERROR_NODE_UNREACHABLE, "essaim node list", "no answer in time", "the host has not answered");
	else if (args_flag(c->args, "dry_run"))
		client_refuse_answer(c, &(struct answer){.code = ANSWER_UNKNOWN});
	else
		client_refuse(c, 4, "essaim status", "no answer in time", "the change may have been made, or may still be made");
	if (abandon)
		body_step(body, &(struct input){.kind = INPUT_ABANDON, .abandon = {.client = id}});
}

static void start_request(struct client *c);

static void on_limit(evutil_socket_t fd, short what, void *context)
{
	struct client *c = context;
	if (c->state == CLIENT_WAITING) {
		c->control->behind = false; /* or the next one would wait as long */
		start_request(c);
	} else if (c->state == CLIENT_RUNNING && c->later != NULL) {
		client_step *step = c->later;
		c->later = NULL;
		step(c);
	} else if (c->state == CLIENT_READING && c->api != NULL) {
		api_connection_time_out(c->api);
		client_free(c);
	} else if (c->state == CLIENT_RUNNING)
		client_overdue(c);
	else
		client_free(c);
}

/* ---- writing ---- */

static void on_writable(evutil_socket_t fd, short what, void *context)
{
	struct client *c = context;
	int written = evbuffer_get_length(c->out) > 0 ? evbuffer_write(c->out, fd) : 0;
	if (written < 0 && errno != EAGAIN && errno != EINTR) {
		client_free(c);
		return;
	}
	if (c->drained != NULL && c->state == CLIENT_RUNNING && evbuffer_get_length(c->out) == 0)
		c->drained(c);
	if (evbuffer_get_length(c->out) > 0)
		event_add(c->writable, NULL);
	else if (c->state == CLIENT_FINISHING)
		client_free(c);
}

/* ---- reading ---- */

static bool take_length(struct client *c)
{
	if (!control_length_read(c->length, CONTROL_FRAME_MAX, &c->size)) {
		client_refuse(c, 2, NULL, "the request was refused",
		              "it is empty, or longer than %d bytes", CONTROL_FRAME_MAX);
		return false;
	}
	c->request = malloc(c->size);
	if (c->request == NULL)
		client_refuse(c, 1, NULL, "the request was refused", "out of memory");
	return c->request != NULL;
}

static void start_request(struct client *c)
{
	json_t *request = c->parsed;
	c->parsed = NULL;
	c->state = CLIENT_RUNNING;
	event_del(c->limit);
	control_dispatch(c, request);
	json_decref(request);
}

static void take_more(struct client *c)
{
	char *frame = c->request;
	c->request = NULL;
	c->used = 0;
	client_limit(c, REQUEST_LIMIT);
	c->upload(c, frame, c->size);
	free(frame);
}

/* Does this node's ledger lack the end of an operation that somebody here knows to be over? */
static bool is_behind(struct control *control)
{
	struct registry_row row;
	if (control->behind && views_audit_row(control->body->gossip, control->told, &row) && row.audit->ended_wall != 0)
		control->behind = false;
	return control->behind;
}

uint64_t control_told(const struct control *control, instant *out_at)
{
	*out_at = control == NULL ? 0 : control->told_at;
	return control == NULL ? 0 : control->told;
}

void client_run_json(struct client *c, json_t *request)
{
	c->parsed = request;
	if (is_behind(c->control) && !control_asks_master(request)) {
		c->state = CLIENT_WAITING;
		client_limit(c, CATCH_UP_LIMIT);
	} else {
		start_request(c);
	}
}

void client_run_request(struct client *c)
{
	if (c->state == CLIENT_UPLOADING) {
		take_more(c);
		return;
	}
	json_t *request = control_request_json(c->request, c->size);
	free(c->request);
	c->request = NULL;
	client_run_json(c, request);
}

/* The mind is at work now: they go on when it is done. */
void control_rows(struct control *control)
{
	struct client *c;
	if (control == NULL || !control->behind || is_behind(control))
		return;
	TAILQ_FOREACH(c, &control->clients, link)
	{
		if (c->state == CLIENT_WAITING)
			client_limit(c, 0);
	}
}

/* One read into what is missing; false if there was none, or the client is gone. */
static bool read_some(struct client *c)
{
	bool header = c->used < sizeof c->length;
	void *at = header ? (void *)(c->length + c->used) : c->request + (c->used - sizeof c->length);
	size_t missing = (header ? sizeof c->length : sizeof c->length + c->size) - c->used;
	ssize_t got = recv(c->fd, at, missing, MSG_DONTWAIT);
	if (got > 0) {
		c->used += (size_t)got;
		return true;
	}
	if (got == 0 || (errno != EAGAIN && errno != EINTR))
		client_free(c);
	return false;
}

/* After the request nothing more is expected but the end. */
static void read_end(struct client *c)
{
	char discarded[16 * 1024];
	ssize_t got = recv(c->fd, discarded, sizeof discarded, MSG_DONTWAIT);
	if (got > 0 && c->state == CLIENT_FOLLOWING)
		client_free(c); /* unread, its end would go unseen for as long as nothing happens */
	else if (got > 0)
		event_del(c->readable); /* more than one request: not read, not answered */
	else if (got == 0 || (errno != EAGAIN && errno != EINTR))
		client_free(c);
}

static bool reading(const struct client *c)
{
	return c->state == CLIENT_READING || c->state == CLIENT_UPLOADING;
}

/* One frame at a time: the loop has other work, too. */
static void on_readable(evutil_socket_t fd, short what, void *context)
{
	struct client *c = context;
	if (!reading(c)) {
		read_end(c);
		return;
	}
	uint8_t first;
	if (c->state == CLIENT_READING && c->used == 0 && recv(fd, &first, 1, MSG_PEEK | MSG_DONTWAIT) == 1 &&
	    api_is_first_byte(first)) {
		event_del(c->readable);
		if (!api_connection_open(c))
			client_free(c);
		return;
	}
	while (reading(c) && read_some(c)) {
		if (c->used == sizeof c->length && !take_length(c))
			return;
		if (c->used > sizeof c->length && c->used == sizeof c->length + c->size) {
			client_run_request(c);
			return;
		}
	}
}

/* ---- accepting ---- */

static bool make_events(struct client *c)
{
	struct event_base *base = c->body->base;
	c->limit = event_new(base, -1, 0, on_limit, c);
	c->out = evbuffer_new();
	if (c->api != NULL)
		return c->limit != NULL && c->out != NULL;
	c->readable = event_new(base, c->fd, EV_READ | EV_PERSIST, on_readable, c);
	c->writable = event_new(base, c->fd, EV_WRITE, on_writable, c);
	return c->readable != NULL && c->writable != NULL && c->limit != NULL && c->out != NULL &&
	       event_add(c->readable, NULL) == 0;
}

/* `api`: it is a further request of that HTTP connection. */
static void client_create(struct control *control, int fd, enum client_pool pool, struct api_connection *api)
{
	struct client *c = calloc(1, sizeof *c);
	if (c == NULL) {
		if (api != NULL)
			api_connection_close(api);
		close(fd);
		return;
	}
	c->control = control;
	c->body = control->body;
	c->id = ++control->last_id;
	c->fd = fd;
	c->pool = c->connection_pool = pool;
	c->may_write = pool == POOL_WRITERS;
	c->role = c->may_write ? ACCESS_ADMIN : pool == POOL_WEB ? ACCESS_UNSET : ACCESS_VIEWER;
	c->api = api;
	if (api != NULL)
		api_connection_renew(api, c);
	TAILQ_INSERT_TAIL(&control->clients, c, link);
	control->in_pool[pool]++;
	struct timeval limit;
	duration_timeval(api != NULL ? API_IDLE_LIMIT : REQUEST_LIMIT, &limit);
	if (!make_events(c) || event_add(c->limit, &limit) < 0)
		client_free(c);
}

void client_end(struct client *c, bool keep)
{
	if (keep && (c->pool == c->connection_pool || pool_takes_connection(c->control, c->connection_pool))) {
		int fd = c->fd;
		c->fd = -1;
		client_create(c->control, fd, c->connection_pool, c->api);
	}
	client_free(c);
}

/* Out of descriptors: polling the listener would spin, so it rests for a second. */
static void rest(struct control *control, int code)
{
	if (code != EMFILE && code != ENFILE && code != ENOMEM && code != ENOBUFS)
		return;
	journal_say(LEVEL_warning, "cannot accept a control connection: %s", strerror(code));
	event_del(control->acceptable);
	struct timeval second = {1, 0};
	event_add(control->accept_again, &second);
}

static void on_accept_again(evutil_socket_t none, short what, void *context)
{
	struct control *control = context;
	event_add(control->acceptable, NULL);
}

/* Beyond the bound the newest is refused at once: those before it may be waiting for answers. */
static void on_acceptable(evutil_socket_t listener, short what, void *context)
{
	struct control *control = context;
	int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (fd < 0) {
		rest(control, errno);
		return;
	}
	enum client_pool pool = pool_of_connection(control, fd);
	if (!pool_takes_connection(control, pool))
		control_turn_away(control, fd);
	else
		client_create(control, fd, pool, NULL);
}

bool control_attach(struct control *control, int fd)
{
	if (pool_takes_connection(control, POOL_READERS)) {
		client_create(control, fd, POOL_READERS, NULL);
		return true;
	}
	close(fd);
	return false;
}

/* ---- progress ---- */

static void on_ticker(evutil_socket_t none, short what, void *context)
{
	struct control *control = context;
	struct client *c;
	bool more = false;
	TAILQ_FOREACH(c, &control->clients, link) {
		char text[sizeof c->told];
		if (c->progress == NULL || c->state != CLIENT_RUNNING)
			continue;
		more = true;
		if (!c->progress(c, text, sizeof text) || strcmp(text, c->told) == 0)
			continue;
		memcpy(c->told, text, sizeof text);
		client_progress(c, text);
	}
	struct timeval period;
	duration_timeval(PROGRESS_PERIOD, &period);
	if (more)
		event_add(control->ticker, &period);
}

/* ---- effects ---- */

static struct client *find_client(struct control *control, uint64_t id)
{
	struct client *c;
	TAILQ_FOREACH(c, &control->clients, link) {
		if (c->id == id && (c->state == CLIENT_RUNNING || c->state == CLIENT_UPLOADING))
			return c;
	}
	return NULL;
}

struct client *control_client(struct control *control, uint64_t id)
{
	return control == NULL ? NULL : find_client(control, id);
}

void control_answer(struct control *control, uint64_t id, const struct answer *answer)
{
	struct client *c = find_client(control, id);
	if (c == NULL)
		return;
	c->abandon = false;
	if (c->on_answer != NULL)
		c->on_answer(c, answer);
	else if (answer->code != ANSWER_DONE)
		client_refuse_answer(c, answer);
	else if (c->render != NULL)
		client_done(c, c->render(c, answer));
	else
		client_done(c, NULL);
}

void control_progress(struct control *control, const struct effect *effect)
{
	struct client *c = find_client(control, effect->progress.client);
	if (c != NULL)
		seize_progress(c, effect);
}

void control_engine_progress(struct control *control, uint64_t id, struct bytes bytes)
{
	struct client *c = find_client(control, id);
	if (c != NULL)
		operation_progress(c, bytes);
}

void control_outcome(struct control *control, bool done, struct bytes text)
{
	control->forming = false;
	auto_join_outcome(control->body->auto_join, done, text);
	struct client *c = find_client(control, control->forming_client);
	if (c == NULL)
		return;
	char what[80];
	restore_over(c->restore);
	snprintf(what, sizeof what, "'%s' failed", c->verb);
	if (done)
		client_done(c, c->render(c, NULL));
	else
		client_refuse(c, 1, "essaim status", what, "%.*s", (int)text.size,
		              (const char *)text.data);
}

/* ---- life ---- */

/* A socket file that nobody listens on is what a killed daemon left: it may be replaced. */
static int clear_stale(const struct sockaddr_un *name, const char *path, struct error *error)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int code = fd < 0 || connect(fd, (const struct sockaddr *)name, sizeof *name) < 0 ? errno : 0;
	if (fd >= 0)
		close(fd);
	if (code == 0 || code == EAGAIN) /* its backlog is full: it is busy, or paused */
		return error_set(error, -EADDRINUSE, "another essaimd listens on socket '%s'", path);
	struct stat st;
	if (code == ECONNREFUSED && lstat(path, &st) == 0 && S_ISSOCK(st.st_mode))
		unlink(path);
	return 0;
}

/* Its folder is made if its own parent exists, as /run/essaim is without systemd. */
static void make_folder(const char *path)
{
	char folder[SOCKET_PATH_SIZE];
	snprintf(folder, sizeof folder, "%s", path);
	char *slash = strrchr(folder, '/');
	if (slash == NULL || slash == folder)
		return;
	*slash = '\0';
	mkdir(folder, 0755);
}

static int bind_socket(struct control *control, const char *path, struct error *error)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	snprintf(name.sun_path, sizeof name.sun_path, "%s", path);
	make_folder(path);
	int status = clear_stale(&name, path, error);
	if (status < 0)
		return status;
	control->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	/* Everybody may connect and read; who may write is checked by credentials. */
	if (control->fd < 0 || bind(control->fd, (struct sockaddr *)&name, sizeof name) < 0 ||
	    chmod(path, 0666) < 0 || listen(control->fd, BACKLOG) < 0)
		return error_set(error, -errno, "cannot open control socket '%s': %s", path,
		                 strerror(errno));
	return 0;
}

int control_open(struct body *body, struct control **out, struct error *error)
{
	struct control *control = calloc(1, sizeof *control);
	if (control == NULL)
		return error_set(error, -ENOMEM, "out of memory");
	control->body = body;
	control->fd = -1;
	control->group = access_group();
	control->web_account = access_account(WEB_ACCOUNT);
	TAILQ_INIT(&control->clients);
	int status = bind_socket(control, body->config.socket, error);
	if (status == 0) {
		control->acceptable = event_new(body->base, control->fd, EV_READ | EV_PERSIST,
		                                on_acceptable, control);
		control->accept_again = event_new(body->base, -1, 0, on_accept_again, control);
		control->ticker = event_new(body->base, -1, 0, on_ticker, control);
		control->api = api_server_open(body->base);
		control->access = access_create(body);
		if (control->acceptable == NULL || control->accept_again == NULL ||
		    control->ticker == NULL || control->api == NULL || control->access == NULL ||
		    event_add(control->acceptable, NULL) < 0)
			status = error_set(error, -ENOMEM, "out of memory");
	}
	if (status < 0) {
		if (control->fd >= 0)
			close(control->fd);
		free(control);
		return status;
	}
	*out = control;
	return 0;
}

static void drain_client(struct client *c, instant until)
{
	while (evbuffer_get_length(c->out) > 0 && body_clock_monotonic() < until) {
		struct pollfd p = {.fd = c->fd, .events = POLLOUT};
		int ms = (int)((until - body_clock_monotonic()) / MILLISECOND) + 1;
		if (poll(&p, 1, ms) <= 0 || evbuffer_write(c->out, c->fd) < 0)
			return;
	}
}

void control_drain(struct control *control, duration patience)
{
	instant until = body_clock_monotonic() + patience;
	struct client *c;
	TAILQ_FOREACH(c, &control->clients, link) {
		if (c->state == CLIENT_RUNNING && c->caught_up != NULL)
			c->caught_up(c); /* Its write is done. */
		if (c->state == CLIENT_RUNNING)
			client_refuse(c, c->abandon || c->procedure != NULL ? ERROR_OUTCOME_UNKNOWN : ERROR_DAEMON_UNAVAILABLE, "essaim status", "no answer",
			              "the daemon is stopping");
		else if (c->state == CLIENT_FOLLOWING)
			client_refuse(c, ERROR_DAEMON_UNAVAILABLE, "essaim status", "further changes are not shown", "the daemon is stopping");
		if (c->api == NULL)
			drain_client(c, until);
	}
	api_server_drain(control->api, until);
}

void control_close(struct control *control)
{
	while (!TAILQ_EMPTY(&control->clients)) {
		struct client *c = TAILQ_FIRST(&control->clients);
		c->abandon = false; /* the mind has ended */
		c->tunnel = NULL;   /* and so have they */
		restore_free(c->restore);
		c->restore = NULL;
		free(c->lock_wait); /* Its ticket expires. */
		c->lock_wait = NULL;
		client_free(c);
	}
	api_server_close(control->api);
	access_destroy(control->access);
	event_free(control->acceptable);
	event_free(control->accept_again);
	event_free(control->ticker);
	close(control->fd);
	unlink(control->body->config.socket);
	free(control);
}

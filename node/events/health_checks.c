#include "node/events/health_checks.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "node/body_clock.h"
#include "node/events/check_states.h"
#include "node/events/cluster_events.h"
#include "node/events/handler_spawn.h"
#include "proto/text/text.h"

#define STATUS_LINE_START 12 /* "HTTP/1.1 200" */

struct check {
	struct body *body;
	const struct check_config *config;
	enum check_state state;
	uint32_t failures; /* in a row */
	char reason[96];
	struct event *timer; /* the timeout of an attempt, or the start of the next */
	bool trying;
	pid_t child; /* 0: none, or reaped */
	struct bufferevent *connection;
};

struct health_checks {
	struct body *body;
	struct event *exited;
	uint32_t count;
	struct check list[CHECKS_MAX];
};

static void wake_in(struct check *c, duration wait)
{
	struct timeval after;
	duration_timeval(wait, &after);
	event_add(c->timer, &after);
}

static void end_attempt(struct check *c)
{
	if (c->child != 0)
		kill(-c->child, SIGKILL);
	if (c->connection != NULL)
		bufferevent_free(c->connection);
	c->connection = NULL;
	c->trying = false;
}

/* An empty reason means success. */
static void finish(struct check *c, const char *reason)
{
	enum check_state before = c->state;
	end_attempt(c);
	wake_in(c, c->config->interval);
	snprintf(c->reason, sizeof c->reason, "%s", reason);
	c->failures = reason[0] != '\0' ? c->failures + 1 : 0;
	if (c->failures == 0)
		c->state = CHECK_PASSING;
	else if (c->failures >= c->config->failures || before == CHECK_PENDING)
		c->state = CHECK_FAILING;
	if (c->state == before)
		return;
	journal_say(c->state == CHECK_PASSING ? LEVEL_info : LEVEL_warning, "check '%s' %s%s",
	            c->config->name, c->state == CHECK_PASSING ? "passes" : "fails: ", reason);
	check_states_refresh(c->body);
}

static void on_exited(evutil_socket_t signal, short what, void *context)
{
	struct health_checks *all = context;
	for (struct check *c = all->list; c < all->list + all->count; c++) {
		siginfo_t info = {0};
		char reason[48] = "";
		if (c->child == 0 ||
		    waitid(P_PID, (id_t)c->child, &info, WEXITED | WNOHANG | WNOWAIT) < 0 ||
		    info.si_pid == 0)
			continue;
		kill(-c->child,
		     SIGKILL); /* Until it is reaped, its group's number is not reused. */
		waitpid(c->child, NULL, 0);
		c->child = 0;
		if (info.si_status != 0)
			snprintf(reason, sizeof reason, "the command %s %d",
			         info.si_code == CLD_EXITED ? "exited with" : "got signal",
			         info.si_status);
		if (c->trying)
			finish(c, reason);
	}
}

static void on_response(struct bufferevent *connection, void *context)
{
	char start[STATUS_LINE_START + 1] = "", reason[48] = "";
	if (evbuffer_copyout(bufferevent_get_input(connection), start, STATUS_LINE_START) <
	    STATUS_LINE_START)
		return;
	if (strncmp(start, "HTTP/1.", 7) != 0 || strspn(start + 9, "0123456789") != 3)
		snprintf(reason, sizeof reason, "the answer is not HTTP");
	else if (start[9] != '2')
		snprintf(reason, sizeof reason, "HTTP status %s", start + 9);
	finish(context, reason);
}

static void on_connection(struct bufferevent *connection, short what, void *context)
{
	struct check *c = context;
	if ((what & BEV_EVENT_CONNECTED) == 0)
		finish(c, (what & BEV_EVENT_ERROR) != 0 && errno != 0
		              ? strerror(errno)
		              : "the connection was closed");
	else if (c->config->kind == CHECK_TCP)
		finish(c, "");
}

static void connect_to_target(struct check *c)
{
	struct check_endpoint to;
	c->connection = bufferevent_socket_new(c->body->base, -1,
	                                       BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS);
	if (c->connection == NULL || !config_check_endpoint(c->config, &to) ||
	    bufferevent_socket_connect(c->connection, (struct sockaddr *)&to.address,
	                               to.address_size) < 0) {
		finish(c, "no connection could be opened");
		return;
	}
	bufferevent_setcb(c->connection, on_response, NULL, on_connection, c);
	if (c->config->kind != CHECK_HTTP)
		return;
	evbuffer_add_printf(bufferevent_get_output(c->connection),
	                    "GET %s HTTP/1.1\r\nHost: %.*s\r\nConnection: close\r\n\r\n", to.path,
	                    (int)to.host.size, (const char *)to.host.data);
	bufferevent_enable(c->connection, EV_READ);
}

static void on_timer(evutil_socket_t none, short what, void *context)
{
	struct check *c = context;
	if (c->trying || c->child != 0) { /* A killed command can hang in the kernel. */
		finish(c, "no result within the timeout");
		return;
	}
	c->trying = true;
	wake_in(c, c->config->timeout);
	if (c->config->kind != CHECK_COMMAND) {
		connect_to_target(c);
		return;
	}
	pid_t child = handler_spawn_shell(c->body, c->config->target);
	if (child > 0)
		c->child = child;
	else
		finish(c, "the command could not be started");
}

void health_checks_publish(const struct health_checks *all, struct bytes published)
{
	char text[CHECKS_MAX * (CHECK_NAME_MAX + 2) + 1] = "";
	size_t used = 0;
	for (const struct check *c = all->list; c < all->list + all->count; c++)
		used += (size_t)snprintf(text + used, sizeof text - used, "%c%s\n", (char)c->state,
		                         c->config->name);
	if (used == published.size && (used == 0 || memcmp(text, published.data, used) == 0))
		return;
	body_step(all->body,
	          &(struct input){.kind = INPUT_PUBLISH,
	                          .publish = {text_bytes(FACT_KEY_CHECKS),
	                                      {used > 0 ? (const uint8_t *)text : NULL, used},
	                                      .urgent = true}});
}

static const struct check *find(const struct body *body, const char *name)
{
	const struct health_checks *all = cluster_events_health(body->events);
	for (const struct check *c = all->list; c < all->list + all->count; c++) {
		if (strcmp(c->config->name, name) == 0)
			return c;
	}
	return NULL;
}

enum check_state health_check_state(const struct body *body, const char *name)
{
	const struct check *c = find(body, name);
	return c != NULL ? c->state : CHECK_UNDEFINED;
}

const char *health_check_reason(const struct body *body, const char *name)
{
	const struct check *c = find(body, name);
	return c != NULL ? c->reason : "";
}

struct health_checks *health_checks_create(struct body *body)
{
	struct health_checks *all = calloc(1, sizeof *all);
	if (all == NULL)
		return NULL;
	all->body = body;
	all->exited = evsignal_new(body->base, SIGCHLD, on_exited, all);
	bool made = all->exited != NULL &&
	            (body->config.checks.count == 0 || event_add(all->exited, NULL) == 0);
	while (made && all->count < body->config.checks.count) {
		struct check *c = &all->list[all->count];
		*c = (struct check){.body = body,
		                    .config = &body->config.checks.list[all->count],
		                    .state = CHECK_PENDING,
		                    .timer = evtimer_new(body->base, on_timer, c)};
		made = c->timer != NULL;
		all->count += made;
		if (made)
			wake_in(c, 0);
	}
	if (made)
		return all;
	health_checks_destroy(all);
	return NULL;
}

void health_checks_destroy(struct health_checks *all)
{
	if (all == NULL)
		return;
	for (struct check *c = all->list; c < all->list + all->count; c++) {
		end_attempt(c);
		event_free(c->timer);
	}
	if (all->exited != NULL)
		event_free(all->exited);
	free(all);
}

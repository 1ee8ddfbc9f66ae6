#include "node/procedures/procedure.h"

#include <errno.h>
#include <event2/buffer.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/control/control_client.h"
#include "proto/text/text.h"

#define GRACE_MS 2000 /* The daemon itself answers at the time limit. */
#define AGAIN_MS 500

static atomic_int running;

/* ---- the thread's messages to its client, one JSON line each ---- */

static void tell_client(const struct procedure *p, json_t *message)
{
	char *text = json_dumps(message, JSON_COMPACT);
	size_t size = text == NULL ? 0 : strlen(text) + 1;
	if (text != NULL)
		text[size - 1] = '\n';
	for (ssize_t sent = 0, at = 0; (size_t)at < size && sent >= 0; at += sent)
		sent = send(p->to_client, text + at, size - (size_t)at, MSG_NOSIGNAL);
	free(text);
	json_decref(message);
}

void procedure_progress(struct procedure *p, const char *format, ...)
{
	va_list arguments;
	va_start(arguments, format);
	tell_client(p, json_pack("{s:o}", "progress", json_vsprintf(format, arguments)));
	va_end(arguments);
}

void procedure_notice(struct procedure *p, const char *format, ...)
{
	va_list arguments;
	va_start(arguments, format);
	tell_client(p, json_pack("{s:o}", "notice", json_vsprintf(format, arguments)));
	va_end(arguments);
}

int procedure_hand_over(struct procedure *p)
{
	p->hands_over = true;
	return CODE_DONE;
}

int procedure_refuse(struct procedure *p, enum error_code code, const char *why, const char *hint)
{
	char name[64], what[96];
	command_name(p->command, name, sizeof name);
	snprintf(what, sizeof what, "'%s' was refused", name);
	failure_set(&p->failure, error_code_info(code).exit_code, what, why);
	failure_hint(&p->failure, "%s%s", hint != NULL ? hint : "essaim help ",
	             hint != NULL ? "" : name);
	return failure_name(&p->failure, code);
}

/* ---- the thread's requests ---- */

static int send_request(const struct procedure *p, const char *verb, json_t *args)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	json_t *request =
	    json_pack("{s:s, s:o, s:i, s:s, s:i}", "verb", verb, "args", args, "timeout_ms",
	              p->timeout_ms, "who", p->who, "role", (int)p->role);
	char *text = json_dumps(request, JSON_COMPACT);
	int fd = text == NULL ? -1 : socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	memcpy(address.sun_path, p->socket, sizeof address.sun_path);
	if (fd >= 0 && (connect(fd, (struct sockaddr *)&address, sizeof address) < 0 ||
	                control_frame_write(fd, text, strlen(text)) < 0)) {
		close(fd);
		fd = -1;
	}
	free(text);
	json_decref(request);
	return fd;
}

/* NULL if the connection ends before it. */
static json_t *read_final_frame(int fd, int patience_ms)
{
	char *text;
	size_t size;
	while (control_frame_read(fd, &text, &size, patience_ms) == 0) {
		json_t *frame = json_loadb(text, size, 0, NULL);
		free(text);
		if (json_member(frame, "code") != NULL)
			return frame;
		json_decref(frame);
	}
	return NULL;
}

static int exchange(struct procedure *p, const char *verb, json_t *args, bool writes, json_t **out,
                    struct failure *f)
{
	struct pollfd client = {.fd = p->to_client};
	if (!p->has_changed && poll(&client, 1, 0) > 0) {
		json_decref(args);
		return failure_set(f, CODE_UNKNOWN, "the command was stopped",
		                   "its client has gone");
	}
	int fd = send_request(p, verb, args);
	if (fd < 0) {
		failure_set(f, CODE_FAILED, "the command failed", "the daemon is busy or stopping");
		return failure_name(f, ERROR_DAEMON_UNAVAILABLE);
	}
	json_t *frame =
	    read_final_frame(fd, strcmp(verb, "op wait") == 0 ? -1 : p->timeout_ms + GRACE_MS);
	close(fd);
	int code = (int)json_number(frame, "code");
	if (frame == NULL)
		code =
		    failure_set(f, writes ? CODE_UNKNOWN : CODE_FAILED, "no answer in time",
		                writes ? "it may be done, or may still be" : "nothing was changed");
	else if (code != CODE_DONE)
		failure_from_json(f, code, json_member(frame, "error"));
	else if (out != NULL)
		*out = json_incref(json_member(frame, "result"));
	p->has_changed |= writes && code != CODE_FAILED;
	json_decref(frame);
	return code;
}

int procedure_ask(struct procedure *p, const char *verb, json_t *args, json_t **out,
                  struct failure *f)
{
	return exchange(p, verb, args, false, out, f);
}

int procedure_change(struct procedure *p, const char *verb, json_t *args, json_t **out,
                     struct failure *f)
{
	return exchange(p, verb, args, true, out, f);
}

int procedure_plan(struct procedure *p, const char *noun, const char *verb, const json_t *args,
                   json_t **out, struct failure *f)
{
	json_t *request = operation_request(noun, verb, args);
	json_object_set_new(request, "dry_run", json_true());
	return procedure_ask(p, "op start", request, out, f);
}

int procedure_finish(struct procedure *p, const char *verb, json_t *args)
{
	bool dry_run = json_truth(p->args, "dry_run");
	const char *noun = strcmp(p->command->noun, "ct") == 0 ? "vm" : p->command->noun;
	json_t *request = operation_request(noun, verb, args);
	json_object_set_new(request, "dry_run", json_boolean(dry_run));
	json_decref(args);
	p->failure = (struct failure){0};
	int code = exchange(p, "op start", request, !dry_run, &p->result, &p->failure);
	/* `verb` may have no help of its own. */
	if (strncmp(p->failure.hint, "essaim help ", strlen("essaim help ")) == 0)
		failure_hint(&p->failure, "essaim help %s %s", p->command->noun, p->command->verb);
	return code;
}

int procedure_wait(struct procedure *p, json_int_t operation, json_t **out, struct failure *f)
{
	int code;
	p->has_changed = true;
	while ((code = procedure_ask(p, "op wait", json_pack("{s:I}", "operation", operation), out,
	                             f)) > CODE_USAGE)
		poll(NULL, 0, AGAIN_MS);
	return code;
}

/* A text that was cut at its limit may end within a character. */
static json_t *whole_characters(const char *text)
{
	json_t *string = NULL;
	for (size_t size = strlen(text); string == NULL && size > 0; size--)
		string = json_stringn(text, size);
	return string != NULL ? string : json_string("");
}

static void *run(void *context)
{
	struct procedure *p = context;
	const struct failure *f = &p->failure;
	int code = p->command->procedure(p);
	if (p->hands_over)
		tell_client(p, json_pack("{s:O}", "hand_over", p->args));
	else if (code == CODE_DONE)
		tell_client(p, json_pack("{s:O?}", "result", p->result));
	else
		tell_client(p,
		            json_pack("{s:i, s:i, s:o, s:o, s:o}", "cause", (int)f->cause, "code",
		                      f->name[0] != '\0' ? (int)error_code_named(f->name) : code,
		                      "what", whole_characters(f->what), "why",
		                      whole_characters(f->why), "hint", whole_characters(f->hint)));
	close(p->to_client);
	json_decref(p->result);
	json_decref(p->args);
	free(p);
	running--;
	return NULL;
}

/* ---- in the event loop ---- */

struct procedure_link {
	int fd;
	struct event *readable;
	struct evbuffer *in;
	bool handed_over;
};

void procedure_link_free(struct procedure_link *link)
{
	if (link == NULL)
		return;
	if (link->readable != NULL)
		event_free(link->readable);
	if (link->in != NULL)
		evbuffer_free(link->in);
	close(link->fd);
	free(link);
}

static void pass_on(struct client *c, const json_t *message)
{
	c->cause = cause_of_number((uint32_t)json_number(message, "cause"));
	c->procedure->handed_over = json_member(message, "hand_over") != NULL;
	if (c->procedure->handed_over)
		c->command->handler(c, json_member(message, "hand_over"));
	else if (json_member(message, "progress") != NULL)
		client_progress(c, json_text(message, "progress"));
	else if (json_member(message, "notice") != NULL)
		client_notice(c, json_text(message, "notice"));
	else if (json_member(message, "code") != NULL)
		client_refuse(c, (int)json_number(message, "code"), json_text(message, "hint"),
		              json_text(message, "what"), "%s", json_text(message, "why"));
	else
		client_done(c, json_incref(json_member(message, "result")));
}

static void on_readable(evutil_socket_t fd, short what, void *context)
{
	struct client *c = context;
	int got = evbuffer_read(c->procedure->in, fd, -1);
	for (char *line;
	     (line = evbuffer_readln(c->procedure->in, NULL, EVBUFFER_EOL_LF)) != NULL;) {
		json_t *message = json_loads(line, 0, NULL);
		pass_on(c, message);
		json_decref(message);
		free(line);
	}
	if (got > 0 || (got < 0 && (errno == EINTR || errno == EAGAIN)))
		return;
	event_del(c->procedure->readable);
	if (!c->procedure->handed_over)
		client_refuse(c, ERROR_OUTCOME_UNKNOWN, "essaim op list", "the outcome is unknown",
		              "the daemon is out of memory");
}

/* Returns the thread's end of the connection, or -1. */
static int link_client(struct client *c)
{
	int pair[2];
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return -1;
	struct procedure_link *link = c->procedure =
	    evutil_make_socket_nonblocking(pair[0]) == 0 ? malloc(sizeof *link) : NULL;
	if (link == NULL)
		close(pair[0]);
	else
		*link = (struct procedure_link){
		    pair[0],
		    event_new(c->body->base, pair[0], EV_READ | EV_PERSIST, on_readable, c),
		    evbuffer_new()};
	if (link != NULL && link->readable != NULL && link->in != NULL &&
	    event_add(link->readable, NULL) == 0)
		return pair[1];
	close(pair[1]);
	return -1;
}

/* Signals are for the event loop. */
static bool start_thread(struct procedure *p)
{
	pthread_t thread;
	sigset_t all, before;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	running++;
	bool started = pthread_create(&thread, NULL, run, p) == 0;
	running -= !started;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return started && (pthread_detach(thread), true);
}

static bool has_thread(const struct client *client)
{
	return client->procedure != NULL && !client->procedure->handed_over &&
	       client->state == CLIENT_RUNNING;
}

void procedure_start(struct client *client, const struct command_row *command, const json_t *args)
{
	if (!pool_check_share(client, has_thread, PROCEDURES_MAX, "commands for guests at once"))
		return;
	struct procedure *p = running < PROCEDURES_MAX ? calloc(1, sizeof *p) : NULL;
	int fd = p == NULL ? -1 : link_client(client);
	if (fd >= 0) {
		/* A command that changes something may need requests that its role does not have.
		 */
		*p = (struct procedure){.command = command,
		                        .args = json_deep_copy(args),
		                        .level = gossip_level(client->body->gossip),
		                        .role = command->writes ? ACCESS_ADMIN : client->role,
		                        .timeout_ms = (int)(client->patience / MILLISECOND),
		                        .to_client = fd};
		client->command = command;
		client_who(client, p->who);
		snprintf(p->socket, sizeof p->socket, "%s", client->body->config.socket);
		if (start_thread(p))
			return;
		json_decref(p->args);
		close(fd);
	}
	free(p);
	client_refuse(
	    client, ERROR_LIMIT_REACHED, "essaim op list", "the daemon is busy and did nothing",
	    "it prepares at most %d commands for virtual machines at once", PROCEDURES_MAX);
}

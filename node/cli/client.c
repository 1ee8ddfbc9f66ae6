#include "node/cli/client.h"
#include "node/control/control_frame.h"
#include "node/cli/terminal/human.h"
#include "node/commands/json.h"
#include "node/cli/terminal/spinner.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#define GRACE_MS 1000 /* invariant 2: what the daemon gets for saying that the time is up */
#define FRAME_PATIENCE_MS 5000 /* a local daemon that began a frame ends it at once */

static int cannot_connect(const char *path, int error, struct failure *f)
{
	char what[256];
	snprintf(what, sizeof what, "cannot reach the daemon at '%s'", path);
	switch (error) {
	case ENOENT:
		failure_set(f, CODE_FAILED, what,
			    "no such socket; it is not running, or listens elsewhere");
		failure_hint(f, "systemctl start essaimd, or name its socket with --socket PATH");
		break;
	case ECONNREFUSED:
		failure_set(f, CODE_FAILED, what, "nothing is listening on the socket; the daemon has stopped");
		failure_hint(f, "systemctl start essaimd");
		break;
	case EACCES:
	case EPERM:
		failure_set(f, CODE_FAILED, what, "permission denied");
		failure_hint(f, "sudo essaim ..., or join the group essaim");
		break;
	case EAGAIN: /* the backlog was full for all of the time limit */
		failure_set(f, CODE_FAILED, what,
			    "it is not accepting connections; it is overloaded or paused");
		failure_hint(f, "systemctl status essaimd");
		break;
	default:
		failure_set(f, CODE_FAILED, what, strerror(error));
		break;
	}
	return failure_name(f, error == EACCES || error == EPERM ? ERROR_PERMISSION_DENIED : ERROR_DAEMON_UNAVAILABLE);
}

/* The connected socket, or -1 with *f filled. */
static int client_connect(const struct exchange *x, struct failure *f)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	struct timeval limit = {x->timeout_ms / 1000, x->timeout_ms % 1000 * 1000};
	if (strlen(x->socket) >= sizeof address.sun_path) {
		cannot_connect(x->socket, ENAMETOOLONG, f);
		return -1;
	}
	memcpy(address.sun_path, x->socket, strlen(x->socket) + 1);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		cannot_connect(x->socket, errno, f);
		return -1;
	}
	/* Also bounds connect(2), which waits while the daemon's backlog is full. */
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
	if (connect(fd, (struct sockaddr *)&address, sizeof address) == 0)
		return fd;
	cannot_connect(x->socket, errno, f);
	close(fd);
	return -1;
}

/*
 * A daemon of release 0.1.0, which runs on until it is restarted, ignores these arguments and does
 * something else. It does refuse an unknown verb, so the option is appended to the verb.
 */
static const char *new_option(const struct exchange *x)
{
	static const char *const options[][3] = {
	    {"lock acquire", "check", " --check"},  {"lock acquire", "holders", " --holders"},
	    {"lock acquire", "keep", " --keep"},    {"lock release", "keep", " --keep"},
	    {"kv delete", "prefix", " --prefix"},   {"kv delete", "dry_run", " --dry-run"},
	    {"kv list", "values", " --values"},     {"kv watch", "progress", " --progress"},
	    {"node list", "check", " --check"},
	};
	for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
		const json_t *value = json_member(x->args, options[i][1]);
		if (strcmp(x->verb, options[i][0]) == 0 && value != NULL && !json_is_false(value))
			return options[i][2];
	}
	return "";
}

/* A daemon of 0.2.0 accepts any appended option. Operations refuse unknown arguments themselves. */
static const char *level_mark(const struct exchange *x)
{
	static const char *const added[][2] = {
	    {"vm create", " os kvm boot disk_bus card_model cpu_model localtime description vlan tags order nodes apart ha "},
	    {"vm set", " os kvm failover template "},
	    {"vm clone", " host_devices snapshot "},
	    {"vm import", " host_devices network vlan old_passwd old_group "},
	    {"ct create", " network vlan sparse description tags order nodes apart ha "},
	    {"backup run", " all job incremental "},
	    {"backup restore", " disk ip dns gateway host_devices "},
	    {"job add", " days "},
	};
	const char *key;
	json_t *value;
	json_object_foreach((json_t *)x->args, key, value) {
		char word[64];
		snprintf(word, sizeof word, " %s ", key);
		for (size_t i = 0; i < sizeof added / sizeof added[0] && !json_is_false(value); i++) {
			if (strcmp(x->verb, added[i][0]) == 0 && strstr(added[i][1], word) != NULL)
				return LEVEL_7_MARK;
		}
	}
	return "";
}

static int send_request(int fd, const struct exchange *x)
{
	json_t *request = json_pack("{s:s++, s:O, s:i}", "verb", x->verb, level_mark(x), x->procedure ? PROCEDURE_SUFFIX : new_option(x), "args",
				    x->args, "timeout_ms", x->timeout_ms);
	assert(request != NULL);
	char *text = json_dumps(request, JSON_COMPACT);
	json_decref(request);
	if (text == NULL)
		return -EINVAL;
	int result = control_frame_write(fd, text, strlen(text));
	free(text);
	size_t size;
	const char *part;
	while (result == 0 && x->next_part != NULL && (part = x->next_part(x->context, &size)) != NULL)
		result = control_frame_write(fd, part, size);
	return result;
}

/* The answer is lost: for a write that left, nobody knows what became of it. */
static int lost(const struct exchange *x, bool sent, const char *why, struct failure *f)
{
	char what[128], whole[512];
	if (!x->writes || !sent) {
		snprintf(what, sizeof what, "no answer to '%s'", x->verb);
		failure_set(f, CODE_FAILED, what, why);
		failure_hint(f, "essaim status");
		return failure_name(f, ERROR_DAEMON_UNAVAILABLE);
	}
	snprintf(what, sizeof what, "the outcome of '%s' is unknown", x->verb);
	snprintf(whole, sizeof whole, "%s; the change may have been made, or may still be made", why);
	failure_set(f, CODE_UNKNOWN, what, whole);
	failure_hint(f, "%s", x->verify);
	return CODE_UNKNOWN;
}

static int lost_by(const struct exchange *x, int error, struct failure *f)
{
	char why[128], patience[HUMAN_SIZE];
	switch (-error) {
	case ETIMEDOUT:
		human_duration(x->timeout_ms, patience);
		snprintf(why, sizeof why, "the daemon did not answer within %s", patience);
		break;
	case EPIPE:
	case ECONNRESET:
		snprintf(why, sizeof why, "the daemon closed the connection");
		break;
	case EPROTO:
	case EMSGSIZE:
		snprintf(why, sizeof why, "the daemon's answer is malformed");
		break;
	default:
		snprintf(why, sizeof why, "%s", strerror(-error));
		break;
	}
	return lost(x, true, why, f);
}

/* Waits for a frame, turning the spinner; *out_frame is owned by the caller. 0 or negative errno.
 */
static int next_frame(int fd, int64_t until_ms, struct spinner *spinner, json_t **out_frame)
{
	for (;;) {
		struct pollfd waited = {.fd = fd, .events = POLLIN};
		int ready = poll(&waited, 1, SPINNER_TICK_MS);
		if (ready < 0 && errno != EINTR)
			return -errno;
		if (ready > 0)
			break;
		if (until_ms >= 0 && monotonic_ms() >= until_ms)
			return -ETIMEDOUT;
		spinner_turn(spinner);
	}
	char *text;
	size_t size;
	int result = control_frame_read(fd, &text, &size, FRAME_PATIENCE_MS);
	if (result != 0)
		return result;
	*out_frame = json_loadb(text, size, JSON_ALLOW_NUL, NULL);
	free(text);
	return json_is_object(*out_frame) ? 0 : -EPROTO;
}

static int daemon_is_older(const json_t *error, struct failure *f)
{
	failure_set(f, CODE_FAILED, "the running daemon is older than this command; nothing was done",
		    json_text(error, "why"));
	failure_hint(f, "systemctl restart essaimd");
	f->answered = f->older_daemon = true;
	return failure_name(f, ERROR_UPGRADE_REQUIRED);
}

/* What a final frame says. */
static int finish(const struct exchange *x, const json_t *frame, json_t **out_result,
		  struct failure *f)
{
	const json_t *code = json_object_get(frame, "code");
	if (!json_is_integer(code) || json_integer_value(code) < 0 ||
	    json_integer_value(code) > CODE_UNKNOWN)
		return lost_by(x, -EPROTO, f);
	const json_t *error = json_object_get(frame, "error");
	if (json_integer_value(code) != CODE_DONE) {
		failure_from_json(f, (int)json_integer_value(code), error);
		return f->cause == CAUSE_UNKNOWN_COMMAND ? daemon_is_older(error, f) : f->code;
	}
	*out_result = json_incref(json_object_get(frame, "result"));
	if (*out_result == NULL)
		*out_result = json_object();
	return CODE_DONE;
}

/* False once `frame` was the last one; *out_code is the exit code then. */
static bool take_frame(const struct exchange *x, const json_t *frame, struct spinner *spinner,
		       json_t **out_result, struct failure *f, int *out_code)
{
	const json_t *event = json_object_get(frame, "event");
	const json_t *progress = json_object_get(frame, "progress");
	if (event != NULL) {
		*out_code = CODE_DONE;
		if (x->collects)
			spinner_turn(spinner);
		return x->on_event == NULL || x->on_event(x->context, event);
	}
	if (json_member(frame, "notice") != NULL) {
		spinner_end(spinner);
		fputs(x->procedure ? "" : "essaim: ", stderr);
		human_print(stderr, json_text(frame, "notice"));
		fputc('\n', stderr);
		return true;
	}
	if (progress != NULL) {
		if (x->on_text != NULL)
			x->on_text(x->context, json_text(progress, "text"));
		else
			spinner_say(spinner, json_text(progress, "text"));
		return true;
	}
	*out_code = finish(x, frame, out_result, f);
	return false;
}

static int receive(int fd, const struct exchange *x, json_t **out_result, struct failure *f)
{
	struct spinner spinner;
	int code = CODE_DONE;
	int64_t until = x->endless || x->procedure ? -1 : monotonic_ms() + x->timeout_ms + GRACE_MS;
	spinner_begin(&spinner, !x->endless);
	for (bool more = true; more;) {
		json_t *frame = NULL;
		int result = next_frame(fd, until, &spinner, &frame);
		if (result == 0) {
			more = take_frame(x, frame, &spinner, out_result, f, &code);
		} else {
			code = lost_by(x, result, f);
			more = false;
		}
		json_decref(frame);
	}
	spinner_end(&spinner);
	return code;
}

/* Takes the answer and the connection. `sent`: what became of the request. */
static int end_exchange(int fd, int sent, const struct exchange *x, json_t **out_result, struct failure *f)
{
	int code;
	/* A daemon that is full answers and closes without reading: its answer may be there. */
	if (sent == 0 || sent == -EPIPE || sent == -ECONNRESET)
		code = receive(fd, x, out_result, f);
	else
		code =
		    lost(x, false, sent == -EAGAIN ? "the daemon is not accepting requests" : strerror(-sent), f);
	/* invariant 1 */
	if (sent != 0 && code == CODE_UNKNOWN)
		code = lost(x, false, "the daemon closed the connection", f);
	if (x->line != NULL)
		*x->line = code == CODE_DONE ? fd : -1;
	if (x->line == NULL || code != CODE_DONE)
		close(fd);
	return code;
}

int client_exchange(const struct exchange *x, json_t **out_result, struct failure *f)
{
	*out_result = NULL;
	int fd = client_connect(x, f);
	return fd < 0 ? CODE_FAILED : end_exchange(fd, send_request(fd, x), x, out_result, f);
}

void client_exchange_all(const struct exchange *list, size_t count, json_t **out_results, struct failure *f)
{
	int fds[EXCHANGES_MAX], sent[EXCHANGES_MAX];
	assert(count <= EXCHANGES_MAX);
	for (size_t i = 0; i < count; i++) {
		out_results[i] = NULL;
		fds[i] = client_connect(&list[i], f);
		sent[i] = fds[i] < 0 ? 0 : send_request(fds[i], &list[i]);
	}
	for (size_t i = 0; i < count; i++) {
		if (fds[i] >= 0)
			end_exchange(fds[i], sent[i], &list[i], &out_results[i], f);
	}
}

#include "node/control/control_client.h"

#include <errno.h>
#include <event2/buffer.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/control/api_connection.h"
#include "node/control/api_response.h"
#include "node/control/control_verbs.h"
#include "node/journal.h"
#include "proto/codec/codec.h"
#include "proto/text/text.h"

#define SURPLUS_MAX 64
#define SURPLUS_PATIENCE (100 * MILLISECOND) /* for the first byte, which tells the protocol */
#define CATCH_UP_POLL (2 * MILLISECOND)

void client_limit(struct client *client, duration in)
{
	struct timeval after;
	duration_timeval(in, &after);
	event_base_update_cache_time(client->body->base); /* Otherwise the time that a long answer took counts against its reader. */
	event_add(client->limit, &after);
	client->asks_host = false;
}

void client_limit_question(struct client *client, duration in)
{
	client_limit(client, in);
	client->asks_host = true;
}

/* Queues one frame; takes `frame` over. False if it is too long or there is no memory. */
static bool queue_frame(struct client *client, json_t *frame)
{
	if (client->api != NULL) {
		bool queued = api_connection_write(client, frame);
		json_decref(frame);
		return queued;
	}
	char *text = json_dumps(frame, JSON_COMPACT);
	json_decref(frame);
	size_t size = text != NULL ? strlen(text) : 0;
	if (size == 0 || size > CONTROL_REPLY_MAX) {
		free(text);
		return false;
	}
	uint8_t length[CONTROL_LENGTH_SIZE];
	control_length_write((uint32_t)size, length);
	evbuffer_add(client->out, length, sizeof length);
	evbuffer_add(client->out, text, size);
	free(text);
	event_add(client->writable, NULL);
	return true;
}

static bool finished(const struct client *client)
{
	return client->state == CLIENT_FINISHING;
}

json_t *error_frame(int code, enum refusal_cause cause, const char *what, const char *why, const char *hint)
{
	struct error_code_info info = error_code_info((enum error_code)code);
	json_t *reason = json_string(why);
	if (reason == NULL) /* a peer's sentence need not be UTF-8 */
		reason = json_string("the reason is not readable");
	return json_pack("{s:i, s:{s:s, s:s, s:s, s:o, s:s}}", "code", info.exit_code, "error", "code", info.name,
	                 "cause", cause_name(cause, info.name), "what", what, "why", reason, "hint", hint);
}

json_t *control_view(struct body *body, void (*verb)(struct client *, const json_t *), json_t *args)
{
	struct client client = {.control = body->control, .body = body, .state = CLIENT_RUNNING, .fd = -1};
	verb(&client, args);
	json_t *result = json_incref(json_object_get(client.kept, "result"));
	json_decref(client.kept);
	json_decref(args);
	return result;
}

static void finish(struct client *client, json_t *frame)
{
	if (client->fd < 0) { /* of control_view */
		client->kept = frame;
		client->state = CLIENT_FINISHING;
		return;
	}
	if (!queue_frame(client, frame))
		queue_frame(client, error_frame(ERROR_LIMIT_REACHED, CAUSE_OTHER, "the answer is too long",
		                                "it exceeds the size limit of a response", "essaim kv list PREFIX"));
	client->state = CLIENT_FINISHING;
	client->abandon = false;
	/* A follower keeps its place until it has read why its stream ends, however slow it is. */
	if (client->follow == FOLLOW_NOTHING)
		client_limit(client, FINISH_LIMIT);
}

void client_done(struct client *client, json_t *result)
{
	if (result == NULL)
		result = json_object();
	if (finished(client))
		json_decref(result);
	else
		finish(client, json_pack("{s:i, s:o}", "code", 0, "result", result));
}

void control_log_limit(struct control *control, const char *why)
{
	instant now = body_clock_monotonic();
	if (now < control->quiet_until)
		return;
	control->quiet_until = now + 60 * SECOND;
	journal_say(LEVEL_warning, "a client of the control socket was turned away: %s", why);
}

static void refuse_surplus(evutil_socket_t fd, short what, void *context)
{
	struct control *control = context;
	uint8_t request[8192];
	char why[96];
	snprintf(why, sizeof why, "the limit of %d connections (%d for accounts that may only read) is reached",
	         CLIENTS_MAX, READERS_MAX);
	control_log_limit(control, why);
	json_t *frame = error_frame(ERROR_LIMIT_REACHED, CAUSE_OTHER, "the daemon is busy and did nothing", why, CLIENTS_HINT);
	bool http = recv(fd, request, sizeof request, MSG_DONTWAIT) > 0 && api_is_first_byte(request[0]);
	char *text = http ? NULL : json_dumps(frame, JSON_COMPACT);
	if (http)
		api_refuse_connection(fd, frame);
	else if (text != NULL)
		control_frame_write(fd, text, strlen(text));
	free(text);
	json_decref(frame);
	close(fd);
	control->surplus_count--;
}

void control_turn_away(struct control *control, int fd)
{
	struct timeval patience;
	duration_timeval(SURPLUS_PATIENCE, &patience);
	if (++control->surplus_count > SURPLUS_MAX ||
	    event_base_once(control->body->base, fd, EV_READ, refuse_surplus, control, &patience) < 0)
		refuse_surplus(fd, 0, control);
}

void client_refuse(struct client *client, int code, const char *hint, const char *what,
                   const char *why, ...)
{
	if (finished(client))
		return;
	char text[ERROR_TEXT_SIZE * 2 > 1280 ? ERROR_TEXT_SIZE * 2 : 1280]; /* a list of reasons */
	va_list arguments;
	va_start(arguments, why);
	vsnprintf(text, sizeof text, why, arguments);
	va_end(arguments);
	finish(client, error_frame(code, client->cause, what, text, hint != NULL ? hint : ""));
}

void client_invalid(struct client *client, int status, const struct error *error)
{
	char what[64], hint[64];
	snprintf(what, sizeof what, "'%s' was refused", client->verb);
	snprintf(hint, sizeof hint, "essaim help %.*s", (int)strcspn(client->verb, " "), client->verb);
	client_refuse(client, status == -E2BIG ? ERROR_TOO_LARGE : ERROR_INVALID_REQUEST, hint, what, "%s", error->text);
}

void client_event(struct client *client, json_t *event)
{
	if (client->state != CLIENT_FOLLOWING && client->state != CLIENT_RUNNING) {
		json_decref(event);
		return;
	}
	queue_frame(client, json_pack("{s:o}", "event", event));
	if (client->state == CLIENT_FOLLOWING &&
	    evbuffer_get_length(client->out) > FOLLOW_QUEUE_MAX) {
		const char *why = "the reader is too slow and fell more than 1 MiB behind";
		control_log_limit(client->control, why);
		client_refuse(client, ERROR_TOO_SLOW, "start it again, with a faster reader", "further changes are not shown", "%s", why);
	}
}

void client_progress(struct client *client, const char *text)
{
	if (client->state == CLIENT_RUNNING)
		queue_frame(client, json_pack("{s:{s:s}}", "progress", "text", text));
}

void client_notice(struct client *client, const char *text)
{
	queue_frame(client, json_pack("{s:s}", "notice", text));
}

void client_tell(struct client *client, progress_tell *tell)
{
	struct timeval period;
	duration_timeval(PROGRESS_PERIOD, &period);
	client->progress = tell;
	event_add(client->control->ticker, &period);
}

void client_upload(struct client *client, upload_take *take)
{
	client->state = CLIENT_UPLOADING;
	client->upload = take;
	client->used = 0;
	client_limit(client, REQUEST_LIMIT);
}

void client_uploaded(struct client *client)
{
	client->state = CLIENT_RUNNING;
	event_del(client->limit);
}

void client_follow(struct client *client, enum follow_kind kind)
{
	client->state = CLIENT_FOLLOWING;
	client->follow = kind;
	if (client->api != NULL)
		api_connection_begin_stream(client);
	event_del(client->limit);
}

void client_who(const struct client *client, char out[WHO_MAX_SIZE + 1])
{
	struct ucred peer = {.uid = (uid_t)-1};
	socklen_t size = sizeof peer;
	if (client->who[0] != '\0')
		memcpy(out, client->who, sizeof client->who);
	else if (getsockopt(client->fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0)
		snprintf(out, WHO_MAX_SIZE + 1, "unknown");
	else if (peer.uid == 0)
		snprintf(out, WHO_MAX_SIZE + 1, "root");
	else
		snprintf(out, WHO_MAX_SIZE + 1, "uid %u", (unsigned)peer.uid);
}

static bool is_starting(const struct client *client)
{
	struct status_view status;
	client_status(client, &status);
	return status.standing == STANDING_STARTING;
}

static void submit(struct client *client, const struct command *command, duration patience)
{
	client->abandon = true;
	client_limit(client, patience + ANSWER_GRACE);
	struct input input = {.kind = INPUT_REQUEST};
	input.request.client = client->id;
	input.request.command = command;
	input.request.patience = patience;
	body_step(client->body, &input);
}

struct deferred_command {
	instant until;
	size_t size;
	uint8_t bytes[2 * VALUE_MAX_SIZE];
	_Alignas(16) uint8_t arena[2 * VALUE_MAX_SIZE];
};

static void submit_deferred(struct client *client)
{
	struct deferred_command *deferred = client->deferred;
	struct arena arena = {deferred->arena, sizeof deferred->arena, 0};
	struct command command;
	duration left = deferred->until - body_clock_monotonic();
	if (left > 0 && is_starting(client)) {
		client_later(client, CATCH_UP_POLL, submit_deferred);
		return;
	}
	client->deferred = NULL;
	if (command_decode(deferred->bytes, deferred->size, &arena, &command))
		submit(client, &command, left > CATCH_UP_POLL ? left : CATCH_UP_POLL);
	else
		client_refuse_answer(client, &(struct answer){.code = ANSWER_NO_MASTER, .text = text_bytes("this node is still starting")});
	free(deferred);
}

/* The socket opens before the daemon's start is on disk, and until then the core refuses commands. */
static bool defer_while_starting(struct client *client, const struct command *command)
{
	free(client->deferred);
	struct deferred_command *deferred = client->deferred = is_starting(client) ? malloc(sizeof *deferred) : NULL;
	if (deferred == NULL)
		return false;
	deferred->until = body_clock_monotonic() + client->patience;
	deferred->size = command_encode(command, deferred->bytes, sizeof deferred->bytes);
	if (deferred->size > 0)
		client_later(client, CATCH_UP_POLL, submit_deferred);
	return deferred->size > 0;
}

void client_ask(struct client *client, const struct command *command, answer_render *render)
{
	char who[WHO_MAX_SIZE + 1];
	struct command asked = *command;
	client_who(client, who);
	asked.who = text_bytes(who);
	snprintf(client->key, sizeof client->key, "%.*s", (int)command->key.size,
	         command->key.size > 0 ? (const char *)command->key.data : "");
	client->if_version = command->if_version;
	client->render = render;
	if (!defer_while_starting(client, &asked))
		submit(client, &asked, client->patience);
}

void client_later(struct client *client, duration in, client_step *step)
{
	client->later = step;
	client_limit(client, in);
}

static void poll_position(struct client *client)
{
	struct status_view status;
	client_status(client, &status);
	if (ledger_position(status.generation.number, status.applied) >= client->position ||
	    body_clock_monotonic() >= client->catch_up_until)
		client->caught_up(client);
	else
		client_later(client, CATCH_UP_POLL, poll_position);
}

void client_catch_up(struct client *client, uint64_t position, client_step *step)
{
	client->position = position;
	client->caught_up = step;
	client->catch_up_until = body_clock_monotonic() + CATCH_UP_LIMIT;
	client_later(client, 0, poll_position);
}

static void answer_kept(struct client *client)
{
	client_done(client, json_incref(client->kept));
}

static void wait_until_visible(struct client *client, const struct answer *answer)
{
	struct status_view status;
	client_status(client, &status);
	if (answer->code == ANSWER_DONE)
		client_catch_up(client, ledger_position(status.generation.number, answer->index), answer_kept);
	else
		client_refuse_answer(client, answer);
}

void client_ask_visible(struct client *client, const struct command *command)
{
	client->on_answer = wait_until_visible;
	client_ask(client, command, NULL);
}

static void poll_fresh(struct client *client)
{
	if (gossip_applied(client->body->gossip) >= client->position)
		client->fresh(client);
	else if (body_clock_monotonic() < client->catch_up_until)
		client_later(client, CATCH_UP_POLL, poll_fresh);
	else
		client_refuse(client, strcmp(client->verb, "node sync") == 0 ? ERROR_FAILED : ERROR_NO_MASTER,
		              "essaim node sync --timeout 5m", "this node is behind",
		              "it did not catch up with the master in time");
}

static void on_master_position(struct client *client, const struct answer *answer)
{
	struct status_view status;
	struct member_view master;
	struct now now;
	if (answer->code != ANSWER_DONE) {
		client_refuse_answer(client, answer);
		return;
	}
	body_clock_read(&now);
	client_status(client, &status);
	client->position = answer->index;
	/* An older master gives no index, but the header of its answer had one. */
	if (answer->index == 0)
		client->position =
		    gossip_member(client->body->gossip, &now, status.master, &master) ? master.commit : UINT64_MAX;
	client_later(client, 0, poll_fresh);
}

void client_read_fresh(struct client *client, const json_t *args, client_step *step)
{
	client->args = json_deep_copy(args);
	client->fresh = step;
	client->catch_up_until = body_clock_monotonic() + client->patience;
	client->on_answer = on_master_position;
	client_ask(client, &(struct command){.kind = COMMAND_KV_GET, .key = text_bytes("position")}, NULL);
}

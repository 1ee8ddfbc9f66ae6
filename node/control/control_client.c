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
#include "node/journal.h"
#include "proto/text.h"

#define CLIENTS_HINT "pgrep -ax essaim   # lists the commands that are running"

void client_limit(struct client *client, duration in)
{
	struct timeval after;
	duration_timeval(in, &after);
	event_add(client->limit, &after);
}

/* Queues one frame; takes `frame` over. False if it is too long or there is no memory. */
static bool queue_frame(struct client *client, json_t *frame)
{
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

static void finish(struct client *client, json_t *frame)
{
	if (!queue_frame(client, frame))
		queue_frame(client, json_pack("{s:i, s:{s:s, s:s, s:s}}", "code", 1, "error", "what",
		                              "the answer is too long", "why",
		                              "it is beyond what one frame holds", "hint",
		                              "essaim kv list PREFIX"));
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

/* Takes `why` over. */
static json_t *error_frame(int code, const char *what, json_t *why, const char *hint)
{
	return json_pack("{s:i, s:{s:s, s:o, s:s}}", "code", code, "error", "what", what, "why", why, "hint", hint);
}

void control_log_limit(struct control *control, const char *why)
{
	instant now = body_clock_monotonic();
	if (now < control->quiet_until)
		return;
	control->quiet_until = now + 60 * SECOND;
	journal_say(LEVEL_warning, "a client of the control socket was turned away: %s", why);
}

void control_turn_away(struct control *control, int fd, int limit)
{
	char why[96];
	snprintf(why, sizeof why, "the limit of %d connections is reached", limit);
	control_log_limit(control, why);
	json_t *frame = error_frame(1, "the daemon is busy and did nothing", json_string(why), CLIENTS_HINT);
	char *text = json_dumps(frame, JSON_COMPACT);
	if (text != NULL)
		control_frame_write(fd, text, strlen(text));
	free(text);
	json_decref(frame);
	close(fd);
}

void client_refuse(struct client *client, int code, const char *hint, const char *what,
                   const char *why, ...)
{
	if (finished(client))
		return;
	char text[ERROR_TEXT_SIZE * 2];
	va_list arguments;
	va_start(arguments, why);
	vsnprintf(text, sizeof text, why, arguments);
	va_end(arguments);
	json_t *reason = json_string(text);
	if (reason == NULL) /* a peer's sentence need not be UTF-8 */
		reason = json_string("the reason is not readable");
	finish(client, error_frame(code, what, reason, hint != NULL ? hint : ""));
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
		client_refuse(client, 1, "start it again, with a faster reader", "further changes are not shown", "%s", why);
	}
}

void client_progress(struct client *client, const char *text)
{
	if (client->state == CLIENT_RUNNING)
		queue_frame(client, json_pack("{s:{s:s}}", "progress", "text", text));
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

/* The limit that one more follower would exceed, or 0. */
static int follower_limit(const struct client *client)
{
	const struct client *other;
	int all = 0, readers = 0;
	TAILQ_FOREACH(other, &client->control->clients, link) {
		all += other->follow != FOLLOW_NOTHING;
		readers += other->follow != FOLLOW_NOTHING && !other->may_write;
	}
	if (all >= FOLLOWERS_MAX)
		return FOLLOWERS_MAX;
	return !client->may_write && readers >= READING_FOLLOWERS_MAX ? READING_FOLLOWERS_MAX : 0;
}

void client_follow(struct client *client, enum follow_kind kind)
{
	char why[96];
	int limit = follower_limit(client);
	if (limit != 0) {
		snprintf(why, sizeof why, "the limit of %d for 'kv watch' and 'events --follow' is reached", limit);
		control_log_limit(client->control, why);
		client_refuse(client, 1, CLIENTS_HINT, "too many watches on this node", "%s", why);
		return;
	}
	client->state = CLIENT_FOLLOWING;
	client->follow = kind;
	event_del(client->limit);
}

void client_who(const struct client *client, char out[WHO_MAX_SIZE + 1])
{
	struct ucred peer = {.uid = (uid_t)-1};
	socklen_t size = sizeof peer;
	if (getsockopt(client->fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0)
		snprintf(out, WHO_MAX_SIZE + 1, "unknown");
	else if (peer.uid == 0)
		snprintf(out, WHO_MAX_SIZE + 1, "root");
	else
		snprintf(out, WHO_MAX_SIZE + 1, "uid %u", (unsigned)peer.uid);
}

void client_ask(struct client *client, const struct command *command, answer_render *render)
{
	char who[WHO_MAX_SIZE + 1];
	struct command asked = *command;
	client_who(client, who);
	asked.who = text_bytes(who);
	client->render = render;
	client->abandon = true;
	client_limit(client, client->patience + ANSWER_GRACE);
	struct input input = {.kind = INPUT_REQUEST};
	input.request.client = client->id;
	input.request.command = &asked;
	input.request.patience = client->patience;
	body_step(client->body, &input);
}

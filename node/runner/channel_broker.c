#include "node/runner/channel_broker.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "actions/engine/far_end.h"
#include "actions/verbs.h"
#include "node/body_clock.h"
#include "node/journal.h"
#include "node/net/stream.h"
#include "node/runner/curl.h"
#include "node/runner/engine_body.h"
#include "node/runner/hand_client.h"
#include "node/runner/stream_source.h"

#define JOBS_RESERVED 8 /* of the hand's, for monitors and other operations */

struct channel_broker {
	struct body *body;
	uint64_t operation;
	int fd;
	struct event *readable;
};

/* ---- the far end ---- */

static void on_far_end_done(void *context, const struct hand_result *result)
{
	const char *text =
	    result->error.size > 0 ? (const char *)result->error.data : result->sentence;
	curl_stop((pid_t)(intptr_t)context);
	if (text[0] != '\0')
		journal_say(LEVEL_warning, "a transfer for another node ended: %.*s",
		            (int)strcspn(text, "\n"), text);
}

static bool start_far_end(struct body *body, const struct command_line *command, int fd,
                          const struct stream_keys *keys, struct step_why *why)
{
	struct hand_view hand;
	pid_t curl = 0;
	int pair[2];
	hand_look(body->hand, &hand);
	if (hand.standing != HAND_STANDING_JOINED ||
	    hand.running + hand.waiting >= HAND_JOBS_MAX - JOBS_RESERVED ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		return false;
	struct hand_request request = {
	    .program = command->program,
	    .count = command->word_count,
	    .arguments = command->words,
	    .input = {(const uint8_t *)command->input, command->input_size},
	    .deadline = command->timeout,
	    .line = pair[1],
	};
	bool started = channel_grant(pair[0], fd, keys) &&
	               stream_source_open(body, command, pair[0], &curl, why) &&
	               /* NOLINTNEXTLINE(performance-no-int-to-ptr): the context is a process ID */
	               hand_run(body->hand, &request, on_far_end_done, (void *)(intptr_t)curl) != 0;
	if (!started)
		curl_stop(curl);
	close(pair[0]);
	close(pair[1]);
	return started;
}

bool channel_broker_serve(struct body *body, node_id peer, const struct channel_request *request,
                          int fd, const struct stream_keys *keys, struct step_why *why)
{
	struct command_line command;
	struct now now;
	body_clock_read(&now);
	struct far_end_request asked = {node_key_id(&body->keys.public_key), peer,
	                                request->operation, request->name, now.wall};
	if (!far_end_command(&verbs, engine_body_view(body->engine, &now), &asked, &command, why))
		return false;
	verdict_why(why, STEP_FAILED, "essaim-hand on '%s' is busy or not running",
	            gossip_name(body->gossip, asked.self));
	return start_far_end(body, &command, fd, keys, why);
}

/* ---- the near end ---- */

static void connect_locally(struct channel_broker *broker, node_id self,
                            const struct channel_request *request)
{
	struct step_why why = {"the connection cannot be passed on"};
	int pair[2];
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0) {
		channel_deny(broker->fd, strerror(errno));
		return;
	}
	if (!channel_broker_serve(broker->body, self, request, pair[1], NULL, &why) ||
	    !channel_grant(broker->fd, pair[0], NULL))
		channel_deny(broker->fd, why.text);
	close(pair[0]);
	close(pair[1]);
}

static void on_wish(evutil_socket_t fd, short what, void *context)
{
	struct channel_broker *broker = context;
	struct channel_request request = {.operation = broker->operation};
	struct channel_wish wish;
	struct now now;
	ssize_t got = recv(fd, &wish, sizeof wish, MSG_DONTWAIT);
	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (got != sizeof wish) {
		event_del(broker->readable);
		shutdown(fd, SHUT_RDWR);
		return;
	}
	memcpy(request.name, wish.name, sizeof request.name - 1);
	body_clock_read(&now);
	node_id peer = view_known_as(engine_body_view(broker->body->engine, &now), wish.peer);
	if (peer == node_key_id(&broker->body->keys.public_key))
		connect_locally(broker, peer, &request);
	else
		streams_dial_channel(broker->body->streams, peer, &request, fd);
}

struct channel_broker *channel_broker_open(struct body *body, uint64_t operation,
                                           int *out_helper_fd)
{
	int pair[2];
	struct channel_broker *broker = malloc(sizeof *broker);
	if (broker == NULL || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0) {
		free(broker);
		return NULL;
	}
	*broker = (struct channel_broker){.body = body, .operation = operation, .fd = pair[0]};
	evutil_make_socket_nonblocking(pair[0]);
	broker->readable = event_new(body->base, pair[0], EV_READ | EV_PERSIST, on_wish, broker);
	if (broker->readable == NULL || event_add(broker->readable, NULL) < 0) {
		channel_broker_close(broker);
		close(pair[1]);
		return NULL;
	}
	*out_helper_fd = pair[1];
	return broker;
}

void channel_broker_close(struct channel_broker *broker)
{
	if (broker == NULL)
		return;
	if (broker->readable != NULL)
		event_free(broker->readable);
	close(broker->fd);
	free(broker);
}

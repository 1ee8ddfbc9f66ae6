/*
 * stream_channel.c: hands a member stream over to a helper, at either end of a channel.
 */
#include "node/net/stream_inside.h"

#include <errno.h>
#include <event2/buffer.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/body_clock.h"
#include "node/runner/channel_broker.h"
#include "proto/text/text.h"

/* Uses the network that the cluster's own traffic takes at the moment. */
static struct stream *dial(struct streams *streams, node_id peer)
{
	const struct addresses *listen = &streams->body->config.listen;
	struct member_view member;
	struct now now;
	body_clock_read(&now);
	if (!gossip_member(streams->body->gossip, &now, peer, &member))
		return NULL;
	for (uint32_t i = 0; i < member.path_count; i++) {
		const struct path_view *path = &member.paths[i];
		uint32_t local = 0;
		while (local < listen->count && !address_equal(&listen->list[local], &path->local))
			local++;
		if (path->used)
			return stream_dial_member(streams, peer, &path->remote, local);
	}
	return stream_dial_member(streams, peer, &member.address, ADDRESSES_MAX);
}

void streams_dial_channel(struct streams *streams, node_id peer,
                          const struct channel_request *request, int helper)
{
	char frame[CHANNEL_REQUEST_MAX];
	struct stream *s = dial(streams, peer);
	if (s != NULL)
		s->helper = fcntl(helper, F_DUPFD_CLOEXEC, 0);
	if (s == NULL || s->helper < 0)
		channel_deny(helper, "there is no direct route to the other node");
	else
		stream_send(s, (struct bytes){(const uint8_t *)frame,
		                              channel_request_encode(request, frame)});
}

void stream_channel_opened(struct stream *s)
{
	if (evbuffer_get_length(s->out) == 0 && channel_grant(s->helper, s->fd, &s->keys)) {
		close(s->helper);
		s->helper = -1;
	}
	stream_end(s, 0);
}

void stream_channel_failed(struct stream *s)
{
	struct error why;
	error_set(&why, 0, "cannot connect to '%s': %s",
	          gossip_name(s->owner->body->gossip, s->peer),
	          strerror(s->end_code != 0 ? s->end_code : ECONNRESET));
	channel_deny(s->helper, why.text);
	close(s->helper);
}

bool stream_channel_requested(struct stream *s, struct bytes frame)
{
	struct channel_request request;
	struct step_why why = {""};
	char answer[ERROR_TEXT_SIZE];
	if (s->kind != STREAM_MEMBER || !channel_request_decode(frame, &request))
		return false;
	if (!channel_broker_serve(s->owner->body, s->peer, &request, s->fd, &s->keys, &why)) {
		say(answer, sizeof answer, "%c%s", CHANNEL_NOT_NOW, why.text);
		stream_send(s, text_bytes(answer));
	}
	stream_end(s, 0);
	return true;
}

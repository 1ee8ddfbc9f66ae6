/*
 * channel_message.h: how a helper gets a channel (node/hand/copy/channel.h).
 *
 *     helper --channel_wish--> daemon --handshake, request--> far daemon
 *     helper <--channel_grant--'                                  `--channel_grant--> far helper
 *
 * A channel begins as a member stream whose first frame is a request. That frame starts with a zero
 * byte, which no protobuf message does. The answer is one frame: a channel_verdict and a reason.
 */
#ifndef ESSAIM_CHANNEL_MESSAGE_H
#define ESSAIM_CHANNEL_MESSAGE_H

#include "proto/crypto/handshake.h"

#define CHANNEL_DAEMON_FD 3 /* in a helper; SOCK_SEQPACKET */
#define CHANNEL_NAME_SIZE 64
#define CHANNEL_REQUEST_MAX (CHANNEL_NAME_SIZE + 24)

enum channel_verdict { CHANNEL_ACCEPTED = '+', CHANNEL_REFUSED = '-', CHANNEL_NOT_NOW = '?' };

struct channel_wish {
	node_id peer;
	char name[CHANNEL_NAME_SIZE];
};

/* Comes with the socket, or else with the reason why there is none. Its layout must not change:
 * during an upgrade, a new helper meets the old daemon. */
struct channel_grant {
	uint8_t local;
	struct stream_keys keys;
	char why[ERROR_TEXT_SIZE];
};

struct channel_request {
	uint64_t operation;
	char name[CHANNEL_NAME_SIZE];
};

/* A zero byte and "OPERATION NAME". */
size_t channel_request_encode(const struct channel_request *request, char out[CHANNEL_REQUEST_MAX]);
bool channel_request_decode(struct bytes frame, struct channel_request *out);

/* `keys` NULL: both ends are on this host. The caller still closes `fd`. */
bool channel_grant(int helper, int fd, const struct stream_keys *keys);
void channel_deny(int helper, const char *why);
/* Returns the socket, or -1 with out->why. */
int channel_await_grant(int daemon, struct channel_grant *out);

#endif

/*
 * channel_broker.h: the daemon's part of a channel. It connects the helpers and carries no data.
 *
 * Invariants
 *   1. A far end is started only for an operation that is running in this node's ledger and has
 *      both nodes among its targets.
 *   2. The peer sends only a name. The operation's verb decides which command that name starts.
 */
#ifndef ESSAIM_CHANNEL_BROKER_H
#define ESSAIM_CHANNEL_BROKER_H

#include "actions/engine/verb.h"
#include "node/body.h"
#include "node/net/channel_message.h"

struct channel_broker;

/* Serves one helper of that operation. The caller closes *out_helper_fd. NULL: out of resources. */
struct channel_broker *channel_broker_open(struct body *body, uint64_t operation,
                                           int *out_helper_fd);
void channel_broker_close(struct channel_broker *broker);

/* Starts the far end with a copy of `fd`. `keys` NULL: the peer is this node. */
bool channel_broker_serve(struct body *body, node_id peer, const struct channel_request *request,
                          int fd, const struct stream_keys *keys, struct step_why *why);

#endif

/*
 * relay.h: reaching a member through a third member when the direct link is cut.
 *
 *     direct --relay_doubt--> in doubt --it answers through a third member--> relayed
 *        ^                     |    ^------------ that route falls silent --------|
 *        \---- it answers a direct probe, or nothing answers for a while ---------/
 *
 * A relay is one more network path below the sessions. The sender seals a message for its receiver
 * with their pair key and wraps it in MESSAGE_RELAY. The third member can drop, delay or repeat it,
 * as any network can, but cannot read or forge it. The lease, the ledger and the permits therefore
 * need no rule of their own for it.
 *
 * Invariants
 *   1. A message crosses at most one relay: MESSAGE_RELAY itself is always sent directly.
 *   2. A route is used only after a round trip through it has succeeded.
 *   3. Nothing is sent while no link is in doubt, and nothing below level 5.
 */
#ifndef ESSAIM_RELAY_H
#define ESSAIM_RELAY_H

#include "gossip/gossip.h"

struct carve;
struct member;

/* A direct link that is in doubt or relayed. */
struct relay_link {
	node_id peer;
	node_id via;         /* the relay in use; 0: none */
	node_id reported;    /* the relay that the log named last; 0: none */
	node_id hint;        /* a member that has reached the peer lately; 0: none */
	uint32_t turns;      /* checks made; even ones are direct, odd ones relayed */
	instant turn_at;     /* of the next check */
	instant doubted_at;  /* the last reason to keep checking */
	instant direct_at;   /* the last direct packet of the peer */
	instant answered_at; /* the last answer through `via` */
};

struct relays {
	struct relay_link *links; /* room for one per member */
	uint32_t count;
	instant heard_at;          /* the last packet from any member */
	instant doubt_master_at;   /* if it is still lost by then; 0: not set yet */
	uint8_t *sealed, *wrapped; /* a message on its way out; FRAME_MAX each */
	uint8_t *opened;           /* a message that came in; FRAME_MAX */
};

void relays_init(struct gossip *g, struct carve *memory);
/* `lost_master`: the last master in the ledger if this node has no contact with it; else 0. */
void relays_tick(struct gossip *g, node_id lost_master);
instant relays_deadline(const struct gossip *g);

/* The peer has failed to answer: checks the link. `hint` is a member that reaches it, or 0. */
void relay_doubt(struct gossip *g, node_id peer, node_id hint);
/* Notes a fresh, authentic message of the peer. `via` is 0 if it came directly. */
void relay_heard(struct gossip *g, node_id peer, node_id via, enum message_kind kind);
/* The member through which messages to the peer go now; 0: they go directly. */
node_id relay_via(const struct gossip *g, node_id peer);
/* When the peer was last heard without a relay. */
instant relay_heard_directly(const struct gossip *g, const struct member *peer);

/* Sends a wrapped message over the direct link to `next`. `ordered` forces the stream. */
void relay_send(struct gossip *g, node_id next, const struct relay *message, bool ordered);
/* Passes on a wrapped message for another member, unless we have no direct link to it either. */
void relay_forward(struct gossip *g, const struct relay *message, node_id from, bool ordered);

#endif

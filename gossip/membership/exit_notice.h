/*
 * exit_notice.h: a daemon's signed statement that its process has exited.
 *
 * The daemon prepares one sealed packet per peer, and a companion process sends them when the
 * kernel reports the exit (node/companion.h). The statement is a verdict whose author is its
 * subject, with the incarnation's nonce as its version. Receivers gossip it like any verdict.
 *
 * Invariants
 *   1. The core never sends its own notice.
 *   2. Each sealing takes a new sequence number from a range that no other packet uses.
 *   3. A notice applies to exactly one incarnation, which is never heard again afterwards.
 *   4. It ends that incarnation's grant and nothing else: the host and its guests may be running.
 */
#ifndef ESSAIM_EXIT_NOTICE_H
#define ESSAIM_EXIT_NOTICE_H

#include "gossip/gossip.h"

#define EXIT_NOTICE_SEQUENCE (UINT64_C(1) << 62)
#define EXIT_NOTICE_MAX 256 /* a sealed notice has about 180 bytes */

struct member;

struct exit_notice {
	uint32_t slot; /* It replaces the earlier notice of this slot. */
	node_id peer;
	struct address to;
	uint32_t path;
	uint32_t size; /* 0: nothing is to be sent to this peer */
	uint8_t packet[EXIT_NOTICE_MAX];
};

/* Returns each notice that is new or has changed. Call it between steps, until it returns false. */
bool exit_notice_next(struct gossip *g, struct exit_notice *out);

/* The peer's incarnation, key or address has changed. */
void exit_notice_outdate(struct gossip *g, struct member *m);
/* Is this item, which `m` wrote about itself, the exit notice of its current incarnation? */
bool exit_notice_applies(const struct member *m, const struct item *item);
/* Call it once the signature is verified. */
void exit_notice_take(struct gossip *g, struct member *m);

#endif

/*
 * stop_check.h: decides whether a node can be stopped now without costing the majority, a running
 * guest or the last current copy of a DRBD resource.
 *
 * Invariants
 *   1. Whatever is unknown is an obstacle.
 *   2. A member counts only if it has answered during this check. A dead one stays reachable for a
 *      while, and its last reports stay healthy.
 *   3. The caller has brought the ledger up to date before asking the members.
 */
#ifndef ESSAIM_STOP_CHECK_H
#define ESSAIM_STOP_CHECK_H

#include "actions/drbd/drbd_pairs.h"
#include "actions/engine/verb.h"

#define STOP_ANSWER_WIRE 7 /* An older member can only show that it is alive. */

enum stop_kind {
	STOP_NO_MASTER,
	STOP_MAJORITY,
	STOP_GUEST,
	STOP_OPERATION,
	STOP_COPY,
	STOP_UNKNOWN
};

struct stop_answer {
	node_id node;
	bool is_old; /* below STOP_ANSWER_WIRE: only `cannot_vote` is known, from findings */
	bool in_quarantine, cannot_vote;
	bool is_relayed;    /* It reaches another voter through the node to be stopped. */
	uint64_t drbd_hash; /* stop_drbd_hash of its own reports */
};

struct stop_check {
	const struct engine_view *view;
	struct engine_member node;
	instant now_wall;
	bool has_master;
	duration quarantine;
	bool was_busy; /* stop_has_operation before the members were asked */
	const struct stop_answer *answers;
	uint32_t answer_count;
	const char *running; /* the node's live guests, one UUID per line; NULL: no answer */
	const struct drbd_holder *holders; /* of all members */
	const struct drbd_pair *pairs;
	uint32_t holder_count, pair_count;
	void (*on_obstacle)(void *context, enum stop_kind kind, const char *why,
	                    const char *command);
	void *context;
};

/* Reports each obstacle. The node can be stopped if there is none. */
void stop_check(const struct stop_check *check);

const char *stop_kind_name(enum stop_kind kind);
bool stop_has_operation(const struct engine_view *view, const struct engine_member *node);
uint64_t stop_drbd_hash(const struct engine_view *view, node_id node);
/* The holder at the other end of that node's connection; NULL if it has none in this pair. */
const struct drbd_holder *stop_peer_in(const struct drbd_holder *holders,
                                       const struct drbd_pair *pair, node_id node);

#endif

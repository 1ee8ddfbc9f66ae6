/*
 * peers.h: correct messages of the peers of a lone core (alone.h), for tests to alter.
 * Nodes 0 to 2 vote, and node 3 is a member that does not.
 */
#ifndef ESSAIM_TEST_PEERS_H
#define ESSAIM_TEST_PEERS_H

#include "tests/unit/alone.h"

/* Node 1's round under ballot 5, with the entries from `first` to `last`. Entry 2 is its CLAIM. */
struct envelope peer_accept(struct alone *a, uint64_t first, uint64_t last);
struct envelope peer_promise(const struct alone *a);
/* The answer to the core's latest round. */
struct envelope peer_accepted(const struct alone *a);
/* Lets time pass while nodes 1 and 2 answer every round. Forgets what was sent. */
void peers_follow(struct alone *a, duration length);

/* Each returns a new core, and has forgotten what it sent. */
struct alone *new_follower(void); /* of node 1, with entry 2 committed */
struct alone *new_candidate(void);
struct alone *new_master(void);

#endif

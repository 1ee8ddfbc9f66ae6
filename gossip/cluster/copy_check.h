/*
 * copy_check.h: a node that starts at a new address asks whether it still runs at the old one.
 *
 * To the other members, a copy of a running member looks like a restart after a move, and would
 * displace the original. So the node sends nothing else until it has asked.
 *
 * Question and answer are packets from the node to itself, sealed with the pair key of its own key.
 * Both contain the salt of the process that asks. Older releases drop them.
 *
 * Invariants
 *   1. Only a running member that holds the same secret key can answer.
 *   2. An answer counts only for the start that asked, because each start has a new salt.
 *   3. Without an answer the node starts: silence is what a real move looks like.
 */
#ifndef ESSAIM_COPY_CHECK_H
#define ESSAIM_COPY_CHECK_H

#include "gossip/gossip.h"

/* Sends the next question and sets life.copy_check_at. False: the node may start. */
bool copy_check_ask(struct gossip *g);

/* Handles a packet that is a question or an answer. False: it is neither. */
bool copy_check_receive(struct gossip *g, const struct input *input);

#endif

/*
 * auto_join.h: a blank node with `join` in essaim.conf tries to join until it is admitted.
 *
 *     read the token --> look up each host --> INPUT_JOIN --failed--> wait --> read the token ...
 *
 * Every attempt reads the token and the names again, because provisioning may supply them late. It
 * also begins with another host, so that one which hangs or refuses does not hide the rest.
 */
#ifndef ESSAIM_AUTO_JOIN_H
#define ESSAIM_AUTO_JOIN_H

#include "node/body.h"

struct auto_join *auto_join_create(struct body *body);
void auto_join_destroy(struct auto_join *join);

/* EFFECT_OUTCOME */
void auto_join_outcome(struct auto_join *join, bool done, struct bytes text);
/* Returns whether an attempt is under way. If so, the next one leaves time for a manual command. */
bool auto_join_yield(struct auto_join *join);
/* Why the last attempt failed; NULL if none did, or the node has a cluster now. */
const char *auto_join_problem(const struct auto_join *join);

#endif

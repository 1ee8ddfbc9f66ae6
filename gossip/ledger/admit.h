/*
 * admit.h: checks that a member makes before it passes a join on to the master.
 */
#ifndef ESSAIM_ADMIT_H
#define ESSAIM_ADMIT_H

#include "gossip/gossip.h"

/* Whether a member may have this name. The codec checks only the size of a name. */
bool admit_name_legal(const struct bytes *name);

/* Whether the key belongs to a member with another name. */
bool admit_key_taken(const struct gossip *g, const struct member_record *who);

#endif

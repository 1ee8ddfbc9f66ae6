/*
 * verb_drbd_fence.h: the verbs that change which copy of a DRBD resource is outdated. The rules are
 * in actions/drbd/drbd_fence.h; the verbs are here because they consider where machines are placed.
 */
#ifndef ESSAIM_VERB_DRBD_FENCE_H
#define ESSAIM_VERB_DRBD_FENCE_H

#include "actions/engine/verb.h"

/* The hosts request these two. They take no lock and run no hook, because frozen I/O waits. */
extern const struct verb verb_drbd_outdate, verb_drbd_resynced;
/* The administrator's override. */
extern const struct verb verb_drbd_use_copy;

#endif

/*
 * remedy.h: the command that brings back a node that has stopped voting or taking part.
 *
 * The daemon prints this advice, and the simulator's administrator follows it.
 */
#ifndef ESSAIM_DOCTOR_REMEDY_H
#define ESSAIM_DOCTOR_REMEDY_H

#include "proto/records/view.h"

enum remedy {
	REMEDY_NONE,
	REMEDY_MOVED,               /* node moved */
	REMEDY_REJOIN,              /* node rejoin */
	REMEDY_SEIZE,               /* master seize */
	REMEDY_RESET,               /* node reset */
	REMEDY_RESET_IF_OTHERS_RUN, /* node reset --force, unless the others are down or cut off */
};

/* `voteless` is the result of voters_rolled_back(). It matters only for a running member. */
enum remedy remedy_of(const struct status_view *status, uint32_t voteless);

/*
 * The cluster may be running without knowing this member, or with none of the members that it
 * knows. Strangers get no answer, so only an administrator can tell that from an outage.
 */
bool remedy_may_be_stranger(const struct status_view *status);

#endif

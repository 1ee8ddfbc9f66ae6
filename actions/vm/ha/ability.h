/*
 * ability.h: whether a member can act, which takes more than being reachable.
 *
 * A node publishes what it cannot do, and nothing while it is well. Placement and the forecast
 * behind "protected" use this. Quorums do not: they are majorities of all configured voters.
 */
#ifndef ESSAIM_VM_ABILITY_H
#define ESSAIM_VM_ABILITY_H

#include "actions/engine/verb.h"

#define FACT_KEY_UNABLE "unable" /* Its first byte is the set of abilities that the node lacks. */

enum ability {
	ABILITY_OPERATE = 1,   /* journal the steps of an operation */
	ABILITY_TAKE_OVER = 2, /* start a machine under a permit */
	ABILITY_VOTE = 4,
};

bool member_lacks(const struct engine_view *view, node_id node, enum ability ability);
/* Voters that answer and can write, but have no vote until they rejoin. */
uint32_t voters_rolled_back(const struct engine_view *view);

#endif

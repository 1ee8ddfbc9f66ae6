/*
 * usage_update.h: when a member of a large cluster publishes its usage again.
 *
 * Every member receives and verifies each update, and a host's load changes all day. The published
 * usage is only displayed: placement does not read it, and the doctor judges local readings.
 *
 * Invariants
 *   1. A change of memory or disk use by more than one step is published at once.
 *   2. The load causes an update only after it has stayed above, or below, the published value for
 *      LOAD_LASTS_S. A large change is published then.
 *   3. Any other change waits until a minor update is due.
 */
#ifndef ESSAIM_USAGE_UPDATE_H
#define ESSAIM_USAGE_UPDATE_H

#include "proto/records/facts.h"

#define LOAD_LASTS_S 300 /* longer than a burst of work, such as the boot of the guests */

struct usage_update {
	struct usage_fact published;
	int load_side; /* of the last reading: 1 above the published load, -1 below, or 0 */
	uint32_t load_side_since_s;
};

/* Call it for every reading. After an update, reset *u to the published value alone. */
bool usage_update_due(struct usage_update *u, const struct usage_fact *reading, uint32_t now_s,
                      bool minor_due);

#endif

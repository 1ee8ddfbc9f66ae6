/*
 * findings_told.h: which of our findings we tell the others.
 *
 *     of ourselves, or in a small swarm       --> told at once
 *     of others, and enough others tell it    --> not told: it is known
 *     of others, and new to us                --> told by a few, drawn; by the rest at their next look,
 *                                                 if it is still not known then
 *
 * When the master of a thousand is gone, a thousand find it, and each would verify what each other says.
 * What is told is told until it is over: else those who tell it would fall silent together.
 */
#ifndef ESSAIM_FINDINGS_TOLD_H
#define ESSAIM_FINDINGS_TOLD_H

#include "actions/doctor/doctor.h"
#include "gossip/gossip.h"

#define FINDINGS_ENOUGH 3
#define FINDINGS_LOOK (15 * SECOND) /* between two looks of a node of a large swarm */

/* Whether both report one problem. Their numbers may differ, unless a number says where the problem is or why. */
bool finding_is_same(const struct finding *a, const struct finding *b);
/*
 * `told` is what was told last, and becomes what is to be told. True: something was left out, look again. `large`:
 * so many members that not everybody should say all that it finds.
 */
bool findings_tell(const struct gossip *g, const struct now *now, const struct diagnosis *found, bool large,
                   struct findings_fact *told);

#endif

/*
 * progress.h: a healthy, connected majority has a master and commits, whatever else is broken.
 *
 * The majority consists of voters of the newest configuration. Each of them runs, votes and has a
 * working disk, and nothing is lost or delayed between them. Once the same majority has existed
 * for PROGRESS_BOUND, some master must have acted in that time. If that master is one of them, it
 * must also have committed an entry, or have had none waiting.
 *
 * Unlike failover.h, this check also applies while other faults are active, begin or end.
 */
#ifndef ESSAIM_CHECK_PROGRESS_H
#define ESSAIM_CHECK_PROGRESS_H

#include "proto/words.h"

struct machine;
struct world;

/* After a partition, members find each other and recover their health scores before an election. */
#define PROGRESS_BOUND (15 * SECOND)

struct progress {
	instant check_at;
	instant since;     /* the last progress, or when the majority formed */
	uint64_t majority; /* one bit per machine; 0: there is none */
	uint64_t commit;
	bool waiting;
};

/* Called after every step of a core; looks at the world a few times a second. */
void progress_check(struct world *w);
/* False if its clocks drift so much that voters may rightly refuse it. */
bool progress_clocks_agree(const struct machine *m);

#endif

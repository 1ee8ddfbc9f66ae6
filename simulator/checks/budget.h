/*
 * budget.h: what a node sends stays within bounds: close ones while nothing happens, others while everything
 * around it breaks.
 *
 * Bounds are per node and second over a window of at least BUDGET_WINDOW.
 */
#ifndef ESSAIM_CHECK_BUDGET_H
#define ESSAIM_CHECK_BUDGET_H

#include <inttypes.h>

#include "simulator/checks/violation.h"

#define BUDGET_WINDOW (10 * SECOND)

struct budget {
	uint64_t packets, bytes;
};

/*
 * Every 500 ms a probe and an ack, by each network; every round to each who answers, or the answer; and one more
 * of those, for a member that learns the ledger. Measured: just that, and never more than 166 bytes a packet;
 * with two networks sometimes as much as another round.
 */
static inline struct budget budget_idle(uint32_t networks, uint64_t rounds, uint32_t answer)
{
	uint64_t packets = 4 * (uint64_t)networks + rounds * (answer + networks) + 2;
	return (struct budget){packets, packets * 180};
}

/*
 * Two candidates at once: each asks every voter up to 25 times a second, and answers the other; a quarter of it
 * are accusations, digests and probes. Most that was seen in 5 nodes: 255 packets, 44 KB. All but the voters and
 * the one that learns cost nothing more.
 */
static inline struct budget budget_busy(uint32_t nodes)
{
	uint64_t peers = nodes > 8 ? 8 : nodes;
	return (struct budget){100 + 40 * peers, 32 * 1024 + 16 * 1024 * peers};
}

struct budget_window {
	instant since;
	uint64_t packets, bytes; /* sent when the window began */
	uint32_t voters;         /* the largest number of voters in the window */
};

static inline void budget_report(struct budget_window *b, struct violations *v, instant at, uint32_t node,
                                 const struct budget *most, uint64_t packets, uint64_t bytes)
{
	duration length = at - b->since;
	if (length < BUDGET_WINDOW)
		return;
	uint64_t seconds = (uint64_t)(length / SECOND);
	uint64_t sent = (packets - b->packets) / seconds, size = (bytes - b->bytes) / seconds;
	*b = (struct budget_window){at, packets, bytes, 0};
	if (sent > most->packets)
		violation_add(v, at, "budget", "node %u sent %" PRIu64 " packets a second, %" PRIu64 " is the limit",
		              node, sent, most->packets);
	if (size > most->bytes)
		violation_add(v, at, "budget", "node %u sent %" PRIu64 " bytes a second, %" PRIu64 " is the limit",
		              node, size, most->bytes);
}

#endif

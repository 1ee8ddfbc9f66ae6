/*
 * placement.h: the one choice of a host, for a creation, an evacuation and a fail-over.
 *
 *     placement_survey --> the caller marks candidates --> placement_best --> placement_plan
 *
 * The best candidate is found by these questions, in this order:
 *   1. Is it reachable, and does it accept machines?
 *   2. Has it the memory for the machine?
 *   3. Which has the fewest other members of the machine's `apart` group?
 *   4. Which has the most free memory?
 *
 * Invariants
 *   1. A group only changes the order of the candidates. It never excludes one.
 *   2. A machine that an open operation or placement_plan brings to a host counts there.
 */
#ifndef ESSAIM_PLACEMENT_H
#define ESSAIM_PLACEMENT_H

#include "actions/vm/vm_rows.h"

#define PLACEMENT_MACHINES_MAX 8192 /* that are counted one by one; 16 full hosts */

enum placement_purpose {
	PLACEMENT_FAILOVER, /* lists only the open hosts */
	PLACEMENT_MOVE,     /* also lists the others, so that they can give their reasons */
	PLACEMENT_CREATE,   /* likewise, and counts the machines that are off */
};

struct placement_host {
	struct engine_member node;
	bool closed; /* It is not reachable, or accepts no machines. */
	bool candidate;
	bool memory_known; /* Otherwise it counts as having none. */
	int64_t
	    free_bytes;    /* its memory, less that of the machines that run or are planned there */
	int64_t off_bytes; /* of the machines that are off, for PLACEMENT_CREATE */
	uint32_t peers;    /* see placement_count_peers */
};

struct placement_hosts {
	uint32_t count;
	struct placement_host list[MEMBERS_MAX];
};

/*
 * The members whose libvirt answers. There is only one survey: it is valid until the next, and the
 * functions below that take a view or a row refer to it.
 */
struct placement_hosts *placement_survey(const struct engine_view *view,
                                         enum placement_purpose purpose);
/* NULL: that node is not in the list. */
struct placement_host *placement_host_of(struct placement_hosts *hosts, node_id node);

/* Sets `peers` of each host to the number of other machines of that group. "" is no group. */
void placement_count_peers(const struct engine_view *view, const struct vm_uuid *uuid,
                           const char *group);
/* The best candidate after `skip` others, in a cycle. NULL: there is no candidate. */
struct placement_host *placement_best(struct placement_hosts *hosts, uint64_t memory,
                                      uint32_t skip);
/* The best candidate, which then is one no longer. */
struct placement_host *placement_next(struct placement_hosts *hosts, uint64_t memory);
/* Counts the machine on that node from now on. A repetition changes nothing. */
void placement_plan(const struct vm_uuid *uuid, uint64_t memory, node_id node);

/* The machine's memory as its host reports it, or else as it is defined. */
uint64_t placement_memory(const struct engine_view *view, const struct vm_row *row);
/* Makes candidates of the other hosts that the machine's rule allows, and counts its peers. */
void placement_offer(const struct engine_view *view, const struct vm_row *row);
/* Is that machine in the ledger, or is an operation creating it? Then the survey counts it. */
bool placement_knows(const struct engine_view *view, const char *name);

#endif

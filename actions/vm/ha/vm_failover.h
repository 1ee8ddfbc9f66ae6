/*
 * vm_failover.h: where the machines of a host would start if it died.
 *
 * Each host makes this plan for its own machines and publishes it (proto/records/vm_status.h). The
 * master follows the published plan, and makes its own if there is none or a start has failed.
 */
#ifndef ESSAIM_VM_FAILOVER_H
#define ESSAIM_VM_FAILOVER_H

#include "actions/vm/vm_rows.h"
#include "proto/records/vm_status.h"

/* The machines that a host has stopped although they should run, VM_UUID_SIZE bytes for each. */
#define FACT_KEY_VM_STOPPED "vm.stopped"
#define FAILOVER_HOSTS_MAX 64 /* that are considered; a set of them is one word */

/* The value of a fact; empty if the node has none. */
struct bytes vm_fact_of(const struct engine_view *view, node_id node, const char *key);
/* Do its host's last reports say that the machine should run? `unknown`: if there are none. */
bool vm_reported_wanted(const struct engine_view *view, const struct vm_row *row, bool unknown);
/* Its host says that it is off although nobody has stopped it. Only without a wanted state. */
bool vm_reported_interrupted(const struct engine_view *view, const struct vm_row *row);

struct failover_host {
	struct engine_member node;
	int64_t
	    free_bytes; /* its memory, less that of the machines that run or are planned there */
};

struct failover_hosts {
	uint32_t count;
	struct failover_host list[FAILOVER_HOSTS_MAX];
};

/* The reachable hosts that take machines. */
void failover_hosts_find(const struct engine_view *view, struct failover_hosts *out);

struct failover_options {
	uint64_t able;     /* the set of hosts that have what the machine needs */
	uint64_t accepted; /* those of them whose libvirt has accepted its definition */
	uint64_t memory;
	enum vm_status obstacle; /* why `accepted` is empty */
};

/* `host_is_dead`: its own host cannot tell any more whether the copies are in sync. */
struct failover_options failover_options_of(const struct engine_view *view,
                                            const struct failover_hosts *hosts,
                                            const struct vm_row *row, bool host_is_dead);
/* The host of the set with the most free memory after `skip` others, in a cycle. NULL: none. */
struct failover_host *failover_best(struct failover_hosts *hosts, uint64_t set, uint32_t skip);
/* Could a master be elected without that node? */
bool failover_has_majority(const struct engine_view *view, node_id without);

/* The published answer about a machine with `ha = restart`, as far as it still holds. */
struct vm_answer vm_status_of(const struct engine_view *view, const struct vm_row *row,
                              node_id master);

#endif

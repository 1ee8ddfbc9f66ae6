/*
 * vm_failover.h: where the machines of a host would start if it died.
 *
 * Each host makes this plan for its own machines and publishes it (proto/records/vm_status.h). The
 * master follows the published plan, and makes its own if there is none or a start has failed.
 */
#ifndef ESSAIM_VM_FAILOVER_H
#define ESSAIM_VM_FAILOVER_H

#include "actions/vm/ha/placement.h"
#include "proto/records/vm_status.h"

/* The machines that a host has stopped although they should run, VM_UUID_SIZE bytes for each. */
#define FACT_KEY_VM_STOPPED "vm.stopped"
/* The UUIDs of the machines whose UEFI variables and TPM state their host keeps current in Ceph. */
#define FACT_KEY_VM_COPIED "vm.copied"
#define FAILOVER_HOSTS_MAX 64 /* the first ones of a survey; a set of them is one word */

/* The value of a fact; empty if the node has none. */
struct bytes vm_fact_of(const struct engine_view *view, node_id node, const char *key);
/* Do its host's last reports say that the machine should run? `unknown`: if there are none. */
bool vm_reported_wanted(const struct engine_view *view, const struct vm_row *row, bool unknown);
/* Its host says that it is off although nobody has stopped it. Only without a wanted state. */
bool vm_reported_interrupted(const struct engine_view *view, const struct vm_row *row);
/* Its UEFI or TPM state is copied to Ceph, and `host` does not report that copy as current. */
bool vm_pool_state_may_be_stale(const struct engine_view *view, const struct vm_row *row,
                                node_id host);

struct failover_options {
	uint64_t able;     /* the set of hosts that its rule allows and that have what it needs */
	uint64_t accepted; /* those of them whose libvirt has accepted its definition */
	uint64_t memory;
	char apart[VM_GROUP_MAX + 1];
	enum vm_status obstacle; /* why `accepted` is empty */
};

/* `host_is_dead`: its own host cannot tell any more whether the copies are in sync. */
struct failover_options failover_options_of(const struct engine_view *view,
                                            const struct placement_hosts *hosts,
                                            const struct vm_row *row, bool host_is_dead);
/* Makes the hosts of that set the candidates. */
void failover_offer(struct placement_hosts *hosts, uint64_t set);
/* Could a master be elected without that node? */
bool failover_has_majority(const struct engine_view *view, node_id without);

/* The published answer about a machine with `ha = restart`, as far as it still holds. */
struct vm_answer vm_status_of(const struct engine_view *view, const struct vm_row *row,
                              node_id master);

#endif

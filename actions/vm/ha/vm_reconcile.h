/*
 * vm_reconcile.h: the next step for one machine, or the reason why there is none.
 *
 * A host runs it for the machines that are placed on it, and the master for those of silent hosts.
 * The starts after a boot, restarts and fail-overs all come from here. The result depends on the
 * present situation only, so a missed event or a new master changes nothing.
 *
 * Invariants
 *   1. A machine leaves a silent host only with a proof that it cannot write there (vm_leave.h).
 *   2. A stop is recorded only for a guest that ended in order while its host permitted it to run.
 *   3. A host whose kernel answers is not fenced before its permit is over.
 */
#ifndef ESSAIM_VM_RECONCILE_H
#define ESSAIM_VM_RECONCILE_H

#include "actions/vm/migration/vm_leave.h"
#include "proto/records/vm_status.h"

enum vm_observed {
	VM_OBSERVED_NOTHING,     /* libvirt does not answer */
	VM_OBSERVED_OFF,         /* after a boot, a crash, or a stop by essaim */
	VM_OBSERVED_POWERED_OFF, /* by its guest or by virsh */
	VM_OBSERVED_RUNNING,
};

struct vm_situation {
	bool ha, armed;
	bool fast;             /* It is armed for fast fail-over, so permits do not matter. */
	enum vm_wanted wanted; /* in the ledger */
	bool presumed; /* It should run according to the reports. This stands in for UNKNOWN. */
	bool locked;   /* An operation on it is open. */
	bool own;      /* It is placed on this node. */
	bool maintenance;
	/* On its own host. */
	enum vm_observed observed;
	bool observed_is_current; /* The observation is newer than the last operation on it. */
	bool records;             /* Every member knows the wanted state. */
	bool due_at_boot, permitted, host_stops, cannot_write;
	bool copy_in_doubt; /* see vm_copy_in_doubt() */
	uint32_t attempts;
	/* On the master. */
	enum leave_proof proof;
	bool needs_fence; /* On a classic DRBD stack an expired permit is no proof. */
	bool may_fence;   /* There is a fence, and the host has not announced a planned stop. */
	bool kernel_silent;
};

enum vm_step {
	VM_STEP_NONE,
	VM_STEP_START,
	VM_STEP_START_ELSEWHERE,
	VM_STEP_RECORD_RUNNING,
	VM_STEP_RECORD_OFF,
	VM_STEP_KNOCK, /* Find out whether its host's kernel answers. */
	VM_STEP_FENCE,
};

struct vm_decision {
	enum vm_step step;
	enum vm_status
	    status; /* UNKNOWN: it runs, and vm_failover.h says whether it is protected */
};

#define VM_LOCAL_ATTEMPTS 3 /* before another host is tried */

struct vm_decision vm_reconcile(const struct vm_situation *s);

#endif

/*
 * drbd_tasks.h: what a host does on its own for a managed DRBD resource.
 *
 * Invariants
 *   1. The reports may be old. essaim-drbd reads the kernel's state again before it acts.
 *   2. A resource that is split, or locked by an operation, keeps its role and its connection.
 *   3. Roles and connections change after an event, such as a boot or the end of a machine. What an
 *      administrator does with drbdadm in between is left alone.
 */
#ifndef ESSAIM_DRBD_TASKS_H
#define ESSAIM_DRBD_TASKS_H

#include "actions/drbd/drbd_fence.h"

enum drbd_task {
	DRBD_TASK_NONE,
	DRBD_TASK_BRING_UP,
	DRBD_TASK_PROMOTE,
	DRBD_TASK_MAP_STACK,
	DRBD_TASK_RESUME, /* claim, then resume I/O */
	DRBD_TASK_REPORT,
	DRBD_TASK_CLEAR,
	DRBD_TASK_FAIL_IO, /* so that the QEMU of a cancelled migration can exit */
	DRBD_TASK_DEMOTE,
	DRBD_TASK_UNSHARE, /* forbid two primaries */
	DRBD_TASK_RECONNECT,
	DRBD_TASK_ATTACH_STATE,
	DRBD_TASK_DETACH_STATE,
};

struct drbd_situation {
	const struct drbd_row *row;
	int side;
	instant now;
	struct drbd_local local;
	bool peer_reports_primary;
	bool has_master; /* and this node's ledger has caught up */
	bool split, locked;
	bool holds_state;  /* it stores a machine's UEFI variables and TPM state */
	bool machine_runs; /* on this host */
	bool machine_busy; /* an operation on its machine is open */
	bool migrating;
	bool placed_elsewhere; /* of a migrating machine, so the guest does not execute here */
};

/* Zeroed when the daemon starts. */
struct drbd_progress {
	instant up_since, used_at, stranded_since;
	bool brought_up, stack_mapped, had_master;
	bool state_attached, state_detached;
	bool demote_due, unshare_due, reconnect_due;
};

enum drbd_task drbd_next_task(const struct drbd_situation *situation,
                              struct drbd_progress *progress);
/* Call it when a task has succeeded. */
void drbd_task_done(struct drbd_progress *progress, enum drbd_task task, instant now);

#endif

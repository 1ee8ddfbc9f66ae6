/*
 * drbd_tasks.h: the reconciler of a managed DRBD resource. It compares the ledger's row with the
 * kernel's state on one host, and returns the next step.
 *
 *     state                                    step
 *     down                                     bring it up
 *     its guest has failed over from here      discard the old instance
 *     cut off under a fast guest, or back      pause or continue that guest
 *     frozen for fencing                       claim, then resume
 *     has writes that the peer lacks           mark the peer
 *     proven current again                     forget that its disk has failed
 *     the peer is current, but marked          clear the mark
 *     frozen for good, and its user must exit  fail the I/O
 *     Primary, and its machine has stopped     demote it
 *     StandAlone                               connect it
 *     not StandAlone after `drbd disconnect`   disconnect it
 *     frozen, cut off, no current disk at all  stay StandAlone until one returns
 *     frozen although it can reach good data   connect it anew
 *     frozen by a bad sector of the peer       fail the reads of that sector
 *     the Primary has ended its wait for data  connect it anew
 *     Diskless                                 attach the disk
 *     Negotiating, and the peer does not reply detach the disk, and attach it while disconnected
 *     the Primary's disk failed in a resync    tell it the current generation
 *     replication has stalled                  keep the peer out for a while (drbd_stall.h)
 *     marked, with a generation of its own     drop that generation if it is empty
 *     the row has another disk, peer or size   adjust it
 *     the other host is back, without a copy   request the operation that builds it
 *     the same, with a copy that was removed   request the rest of that removal
 *     in sync, with ends never compared        request their comparison
 *     a difference that is not in the row      the same, which saves and records it
 *
 * actions/doctor/doctor_drbd.c reports the states that need an administrator.
 *
 * Invariants
 *   1. The reports may be old. essaim-drbd reads the kernel's state again before it acts.
 *   2. A resource that is split, or locked by an operation, keeps its role, connection and disk.
 *      The exceptions are an empty generation, a peer or an attachment that holds up a guest, and
 *      a takeover.
 *   3. Only the row says that an administrator wants no connection. A promotion by hand is kept.
 *   4. The marks, the role, the connection and the disk are handled independently, so a step that
 *      keeps failing does not hold up the others.
 */
#ifndef ESSAIM_DRBD_TASKS_H
#define ESSAIM_DRBD_TASKS_H

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/drbd_stall.h"
#include "proto/records/vm.h"

/* How long a broken state must last. This covers old reports and the kernel's own transitions. */
#define DRBD_REPAIR_DELAY (5 * SECOND)

enum drbd_task {
	DRBD_TASK_NONE,
	DRBD_TASK_BRING_UP,
	DRBD_TASK_PROMOTE,
	DRBD_TASK_MAP_STACK,
	DRBD_TASK_RESUME, /* claim, then resume I/O */
	DRBD_TASK_REPORT,
	DRBD_TASK_CLEAR,
	DRBD_TASK_FORGET_FAILURE,
	DRBD_TASK_FAIL_IO, /* so that a QEMU with a frozen request can exit */
	DRBD_TASK_DEMOTE,
	DRBD_TASK_UNSHARE, /* forbid two primaries */
	DRBD_TASK_RECONNECT,
	DRBD_TASK_DISCONNECT,
	DRBD_TASK_THAW,
	DRBD_TASK_THAW_PEER,
	DRBD_TASK_ATTACH_DISK,
	DRBD_TASK_CANCEL_ATTACHMENT,
	DRBD_TASK_ATTACH_STATE,
	DRBD_TASK_DETACH_STATE,
	DRBD_TASK_HOLD_OFF,
	DRBD_TASK_REWIND,
	DRBD_TASK_ADJUST,
	DRBD_TASK_ANNOUNCE,
	DRBD_TASK_WATCH_GUEST,
	DRBD_TASK_DISCARD,
	/* These are requests to the master. Only the row shows their success. */
	DRBD_TASK_BUILD_PEER,
	DRBD_TASK_FINISH_REMOVAL,
	DRBD_TASK_COMPARE_ENDS,
	DRBD_TASKS
};

struct drbd_situation {
	const struct drbd_row *row;
	int side;
	instant now;
	struct drbd_local local;
	struct drbd_local peer; /* by its own last report; only set while there is no connection */
	bool has_master;        /* and this node's ledger has caught up */
	bool split, locked;
	bool diverged; /* Each copy has its own generation, whether DRBD has noticed that or not. */
	bool may_request; /* The other host answers, and every member has DRBD_DEGRADED_LEVEL. */
	struct drbd_flow flow;
	uint64_t bitmap_generation, peer_bitmap_generation; /* Each resync begins a new one. */
	bool peer_is_behind;  /* It reports the generation from which this copy went on alone. */
	uint64_t differing;   /* drbd_differing */
	bool peer_unreadable; /* The other host reports a bad sector on the last good copy. */
	bool peer_is_orphan;  /* the other copy's node is not a member */
	bool being_replaced;  /* An operation changes the peers of its whole storage. */
	bool holds_state;     /* it stores a machine's UEFI variables and TPM state */
	bool machine_runs;    /* on this host */
	bool machine_busy;    /* an operation on its machine is open */
	bool migrating, stopping;
	bool placed_elsewhere; /* of a migrating machine, so the guest does not execute here */
	char fast_guest[VM_UUID_TEXT]; /* its guest, if that has fast fail-over; else "" */
	bool fast_guest_left;          /* That guest is placed on the other host. */
};

/* Zeroed when the daemon starts. A time of 0 means that the resource is not in that state. */
struct drbd_progress {
	instant up_since, used_at, attached_at;
	instant down_since, standalone_since, diskless_since, stalled_since, stranded_since;
	instant diverged_since, differing_since, ahead_since, stray_since, negotiating_since;
	uint64_t bitmap_generation; /* as last seen */
	struct drbd_stall stall;
	uint64_t configuration; /* a hash of what `adjust` applies */
	uint64_t stale_record;  /* a hash of the last verification before the copies were equal */
	uint64_t connect_request;
	uint64_t watched; /* a hash of what DRBD_TASK_WATCH_GUEST applies; 0: no fast guest */
	bool adjust_due, announce_due, watch_due;
	bool timeouts_due; /* They are adjusted once essaim-drbd knows whether its guest is fast. */
	bool probe_paused; /* The next connection waits for the next probe of a bad sector. */
	bool disk_refused; /* An attachment was cancelled, and none has succeeded since. */
	bool unreadable;   /* essaim-drbd has last reported a bad sector */
	bool was_reserved; /* in the previous round */
	bool pause_probed; /* The resync is paused, but not for a bad sector of this host. */
	instant not_before[DRBD_TASKS];
	uint32_t failures[DRBD_TASKS]; /* in a row */
	uint32_t attachments;          /* recent ones, after each of which the disk failed again */
	bool brought_up, stack_mapped, had_master;
	bool state_attached, state_detached;
	bool demote_due, unshare_due;
	bool seen_up;           /* by this daemon */
	bool peer_may_hang;     /* It may have waited for data during this connection. */
	bool failure_forgotten; /* and it has been current ever since */
};

/* Whether an operation is working on the resource. DRBD_TASK_RECONNECT must then only probe. */
bool drbd_is_reserved(const struct drbd_situation *s);

/*
 * Whether the machine's newest data is out of reach on the peer. DRBD_TASK_ATTACH_DISK then takes
 * only the incomplete target of the peer's last resync, never an older copy.
 */
bool drbd_needs_peer_data(const struct drbd_situation *s);
enum drbd_task drbd_next_task(const struct drbd_situation *situation,
                              struct drbd_progress *progress);
/* The task is not returned again until it has ended. */
void drbd_task_begun(struct drbd_progress *progress, enum drbd_task task);
/* Call it when a task has succeeded. */
void drbd_task_done(struct drbd_progress *progress, enum drbd_task task, instant now);
void drbd_task_failed(struct drbd_progress *progress, enum drbd_task task, instant now);

#endif

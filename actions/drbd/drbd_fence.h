/*
 * drbd_fence.h: decides which copy of a managed DRBD resource may be used. The master, the daemon,
 * essaim-drbd and the simulator all decide with these functions.
 *
 * A disconnected Secondary still calls itself UpToDate, so the resource's row marks the copy that
 * lacks writes as outdated.
 *
 * Invariants
 *   1. A per-disk resource completes no write without its peer, and no resource is promoted without
 *      its peer, until a claim is committed. A claim marks the peer and fails on a marked copy.
 *   2. Every commit gives the mark a new value, even if the copy was marked already.
 *   3. Only the other host clears a mark. It reads the value, then sees that copy current, and
 *      names the value in its request. A request that a later claim overtook therefore fails.
 *      The exception is a mark that no host has asked for: see drbd_takeover.h.
 *   4. A classic stack does not freeze, so both its copies can be marked.
 *   5. A disk whose metadata shows that it went on alone marks its peer, in any role.
 *   6. DRBD does not freeze when a disk fails, and cannot record that on the disk. Its host notes
 *      the failure instead. Until the copy is proven current again, it is not promoted without
 *      the peer's disk.
 *   7. A promotion that ends after the link has broken begins a generation without a claim. If the
 *      copy is marked and that generation is empty, its host drops the generation again.
 */
#ifndef ESSAIM_DRBD_FENCE_H
#define ESSAIM_DRBD_FENCE_H

#include "proto/records/drbd_row.h"

#define DRBD_PEER_WAIT (30 * SECOND) /* after a boot; DRBD tries to connect every 10 s */

/* ---- one host's kernel ---- */

enum drbd_disk {
	DRBD_DISK_UNUSABLE, /* missing, failed or partly synchronized */
	DRBD_DISK_OUTDATED,
	DRBD_DISK_CONSISTENT, /* attached, and has not met its peer since */
	DRBD_DISK_UP_TO_DATE,
};

struct drbd_local {
	enum drbd_disk disk;
	bool up, primary, suspended;
	bool connected, standalone;
	bool diskless;    /* up, with no disk attached */
	bool negotiating; /* Its disk is being attached, and waits for the peer's answer. */
	bool refused;     /* The last attachment got no answer; only essaim-drbd sets this. */
	bool went_alone;  /* It has a bitmap generation, and so writes that the peer lacks. */
	bool peer_primary, peer_diskless, peer_up_to_date; /* all false without a connection */
	bool receives_resync;
	bool resync_paused; /* by either host */
	bool in_sync;       /* connected, both UpToDate, and no block is known to differ */
	bool has_failed;    /* since it was proven current; only essaim-drbd knows this */
};

/* `resource` may be NULL: it is not up. */
struct drbd_local drbd_local_of(const struct drbd_resource *resource);
/* The bytes that DRBD has marked between two complete, connected copies. */
uint64_t drbd_differing(const struct drbd_resource *resource);
bool drbd_is_frozen(const struct drbd_local *local);
/* Whether a current copy can be read, here or through the connection. */
bool drbd_reaches_data(const struct drbd_local *local);
/* DRBD gives a Primary its disk back only if that has the generation that it has served. */
bool drbd_is_proven_current(const struct drbd_local *local);
/* The copies are in sync, or this is a Primary without a disk, which serves the peer's data. */
bool drbd_peer_is_current(const struct drbd_local *local);
/* Whether the two copies are in sync, or one is current and the other's disk has failed. */
bool drbd_may_share(const struct drbd_local *local);
/* Whether this copy has or can get writes that the peer does not store. */
bool drbd_peer_misses_writes(const struct drbd_local *local);
/*
 * Whether a returning disk must be marked inconsistent before it is attached. If the peer's disk
 * fails during the attachment, DRBD 8.4 calls this one UpToDate without a resync, and the machine
 * reads old data. A disk that `went_alone` is never marked, because that would hide a split brain.
 * An `unreadable` one must not become the source later, and the resync rewrites its bad sector.
 */
bool drbd_returns_as_target(const struct drbd_local *local, bool went_alone, bool unreadable);
/*
 * After such a failure, DRBD 8.4 accepts only the old generation of the Primary's inconsistent disk
 * on the Secondary, until the connection ends. It also reports a split brain only when it connects.
 */
bool drbd_attaches_disconnected(const struct drbd_local *local);
/* Whether an attachment waits for the peer's answer, and no Primary depends on that disk. */
bool drbd_may_cancel_attachment(const struct drbd_local *local);
/* Whether every user of the resource still has its data if this host ends the connection. */
bool drbd_may_drop_peer(const struct drbd_local *local);
/*
 * Whether nothing was or can be written in the generation that this copy has begun alone. `marked`:
 * the bytes in its bitmap. `never_opened`: the promotion that began it was not reported as done.
 */
bool drbd_generation_is_empty(const struct drbd_local *local, uint64_t marked, bool never_opened);

/* ---- the ledger; `side` is the requester's position in the row ---- */

enum drbd_request {
	DRBD_CLAIM,  /* may this copy go on alone? */
	DRBD_REPORT, /* it already does: DRBD calls no handler for an orderly disconnect */
};

enum drbd_answer { DRBD_GRANTED, DRBD_SELF_OUTDATED, DRBD_PEER_HAS_MACHINE };

/* `version` is the row's. `peer_has_machine`: the disk's machine is placed on the other host. */
enum drbd_answer drbd_outdate_peer(struct drbd_row *row, uint64_t version, int side,
                                   enum drbd_request request, bool peer_has_machine);
bool drbd_clear_peer(struct drbd_row *row, int side, uint64_t mark);

/* ---- promotion ---- */

enum drbd_promotion {
	DRBD_PROMOTE,
	DRBD_CLAIM_FIRST,
	DRBD_REFUSE_OUTDATED,
	DRBD_REFUSE_DISK,
	DRBD_REFUSE_FAILED, /* the peer may have gone on without this disk, and without a master */
	DRBD_PEER_IS_PRIMARY,
};

enum drbd_promotion drbd_judge_promotion(const struct drbd_row *row, int side,
                                         const struct drbd_local *local);

#endif

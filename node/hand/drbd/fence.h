/*
 * fence.h: the words of essaim-drbd that change roles, and that keep the ledger's record of
 * outdated copies true (actions/drbd/drbd_fence.h).
 *
 *     bring-up SOCKET   brings the resource up, and notes it and the daemon's socket
 *     take-down         takes a noted resource down when the host shuts down
 *     drop-note NAME    for a resource that is no longer managed
 *     promote           makes it Primary; without the peer, only after a claim
 *     promote-second    the same, beside the source of a live migration
 *     take-over         the same, after cutting off a Primary whose machine has stopped
 *     supersede         the same for a fast guest; first `may-supersede` and `isolate` for all
 *     may-supersede     refuses a connected Primary, and a copy that could not be promoted
 *     isolate           disconnects by force, and checks that again
 *     discard [UUID]    kills the old instance of a fast guest, then does `fail-io`
 *     watch-guest [UUID [running|cut-off]]  names the fast guest, and pauses or continues it
 *     demote            makes it Secondary
 *     fail-io           ends frozen requests with errors; the next `demote` restores the disk
 *     fail-io idle      the same without a disk, even if the peer has the data
 *     share, unshare    allows and forbids two primaries
 *     reconnect [shared]  connects it if it is StandAlone; during a migration, with two primaries
 *     reconnect cautious  the same, unless this host has taken over: the peer may still be Primary
 *     reconnect probe   connects nothing; only ends a resync's pause if its bad sector is readable
 *     disconnect        makes it StandAlone, unless a Primary needs the other disk
 *     hold-off          disconnects a peer that holds up I/O
 *     thaw              restarts I/O that waits for data which is within reach again
 *     thaw damaged      the same, but fails the reads of a bad sector on the other host
 *     announce          sends this copy's generation to a Primary that has no disk
 *     thaw-peer         disconnects, which restarts the requests of a Primary whose disk is back
 *     attach [UUID]     attaches a detached disk that can be read, if it was that resync's target
 *     attach own-guest  the same during a migration, on the host where the guest executes
 *     attach refused    the same after `cancel-attachment`: a Secondary disconnects first
 *     cancel-attachment  detaches a disk that is still Negotiating
 *     use-copy          makes an Outdated disk UpToDate, and forgets that it has failed
 *     revive            the same for the copy that `drbd replace` has retired
 *     rewind            drops a generation in which nothing was written, which ends a split brain
 *
 *     fence-peer        DRBD's handler: claims the resource in DRBD_RESOURCE
 *     resume            if I/O is frozen, claims the resource and resumes
 *     force-resume      resumes without a claim
 *     report-peer       marks the peer if it misses writes
 *     clear-peer        clears the peer's mark if its copy is current
 *     local-io-error    DRBD's handler: notes that the disk of DRBD_RESOURCE has failed
 *     forget-failure [ahead]  removes that note if DRBD, or the daemon, proves the copy current
 *
 * Invariants
 *   1. `clear-peer` never runs between a claim and the action that relies on it. The handler needs
 *      no lock for that, because DRBD ignores its answer if the peer was connected meanwhile.
 *   2. Either the handler or `resume` ends a freeze, never both. In DRBD 8.4 each starts a new
 *      generation unless the other has written its metadata already. The second one would replace
 *      the generation that the copies have in common, and they would meet as a split brain.
 */
#ifndef ESSAIM_DRBD_HELPER_FENCE_H
#define ESSAIM_DRBD_HELPER_FENCE_H

#include "actions/drbd/drbd_fence.h"
#include "node/hand/drbd/drbd_helper.h"

#define FENCE_FOLDER RUN_FOLDER
#define FENCE_SOCKET FENCE_FOLDER "/socket"

extern const struct helper_word fence_words[], role_words[], connection_words[];

/* Locks the resource until the next call or the end of the process, and reads its state. */
struct drbd_local resource_lock(const struct resource *resource);
void resource_unlock(void);
/* Whether the local disk has failed since its copy was last proven current. */
bool resource_has_failed(const struct resource *resource);
void resource_forget_failure(const struct resource *resource);
/*
 * Makes an Outdated disk count as failed. Call it before attaching or connecting: DRBD 8.4 makes
 * that disk UpToDate when it meets a peer without one, and there may have been no master to mark
 * it.
 */
void resource_note_if_outdated(const struct resource *resource, bool will_attach);
/* After `fail-io` the old user must not reach any data. Once it has let go, this starts afresh. */
bool has_failed_io(const struct resource *resource, const struct drbd_local *local);
/* Returns only if the ledger has committed that the peer is outdated. */
void ledger_claim(const char *name);
/* The same for a copy that has gone on alone already. */
void ledger_report(const char *name);

/* ---- last_copy.c ---- */

/* Makes the detached disk return as UpToDate. The peer must be marked as outdated. */
void record_outdated_peer(const struct resource *resource);
/* Call it before a disk is attached, so that DRBD cannot connect while last_copy_waits. */
void last_copy_prepare_attachment(const struct resource *resource);
/* Whether the Primary has its disk back, but DRBD does not know that the peer is outdated. */
bool last_copy_waits(const struct resource *resource);
/* Ends that state. It needs a claim, or an administrator's `drbd resume`. */
void last_copy_restart(const struct resource *resource);

/* ---- fast_guest.c; the resource needs only its name ---- */

bool has_fast_guest(const struct resource *resource);
/* NULL: it has none. */
void fast_guest_name(const struct resource *resource, const char *uuid);
/* Leaves a process behind that continues the guest when the freeze ends. */
void fast_guest_pause(const struct resource *resource);
void fast_guest_continue(const struct resource *resource);
/* After another user of its cgroup has thawed it. */
void fast_guest_renew_pause(const struct resource *resource);
void fast_guest_kill(const struct resource *resource);
int watch_guest(const struct resource *resource, char **arguments);

#endif

#include "actions/drbd/drbd_tasks.h"

#include <string.h>

#include "actions/drbd/drbd_takeover.h"
#include "proto/text/text.h"

#define REPORT_DELAY (2 * SECOND)     /* a machine may be reported just after its start has ended */
#define EXIT_WAIT (10 * SECOND)       /* A QEMU without a frozen request exits by itself. */
#define REPEAT_AFTER (2 * SECOND)     /* the reports show a task's effect within a second */
#define NEGOTIATION_MAX (10 * SECOND) /* The peer may first write its whole bitmap. */
#define RETRY_MAX (30 * SECOND)
#define RECONNECT_MAX (10 * SECOND)
/* A dying disk stalls the guest each time it fails, so the pause doubles, up to 640 s. */
#define ATTACH_DOUBLINGS 7
#define DISK_PROBATION (600 * SECOND)
#define REQUEST_PAUSE (10 * SECOND)
#define REQUEST_DOUBLINGS 8        /* Each failure is a line in the audit log. */
#define PROBE_PAUSE (300 * SECOND) /* Reading a bad sector can stall its disk for seconds. */

static bool self_outdated(const struct drbd_situation *s)
{
	return s->row->copies[s->side].outdated != 0;
}

static bool peer_outdated(const struct drbd_situation *s)
{
	return s->row->copies[1 - s->side].outdated != 0;
}

bool drbd_is_reserved(const struct drbd_situation *s)
{
	return s->locked || s->being_replaced;
}

/* ---- how long a state has lasted ---- */

static void clock_state(instant *since, bool holds, instant now)
{
	if (!holds)
		*since = 0;
	else if (*since == 0)
		*since = now;
}

static bool has_lasted(instant since, duration time, instant now)
{
	return since != 0 && now - since >= time;
}

/* Its I/O cannot be resumed here, and the process that waits for it has to exit. */
static bool is_stranded(const struct drbd_situation *s)
{
	if (!s->local.primary || !s->local.suspended)
		return false;
	if (s->stopping)
		return !drbd_reaches_data(&s->local) || (self_outdated(s) && !s->local.connected);
	return s->placed_elsewhere && self_outdated(s);
}

/* A copy with a bad sector does not connect, so the hosts' reports replace DRBD's comparison. */
static bool is_reported_ahead(const struct drbd_situation *s, const struct drbd_progress *p)
{
	return p->unreadable && s->local.went_alone && s->peer_is_behind && s->may_request &&
	       s->has_master && peer_outdated(s) && !self_outdated(s);
}

static bool is_current(const struct drbd_situation *s, const struct drbd_progress *p)
{
	return drbd_is_proven_current(&s->local) ||
	       has_lasted(p->ahead_since, DRBD_REPAIR_DELAY, s->now);
}

static void note_states(const struct drbd_situation *s, struct drbd_progress *p)
{
	const struct drbd_local *local = &s->local;
	bool stalled =
	    local->primary && local->suspended && local->connected && drbd_reaches_data(local);
	clock_state(&p->down_since, !local->up, s->now);
	clock_state(&p->standalone_since, local->standalone, s->now);
	clock_state(&p->diskless_since, local->diskless, s->now);
	clock_state(&p->negotiating_since, drbd_may_cancel_attachment(local), s->now);
	p->disk_refused &= local->disk == DRBD_DISK_UNUSABLE && !local->receives_resync;
	clock_state(&p->stalled_since, stalled, s->now);
	clock_state(&p->stranded_since, is_stranded(s), s->now);
	clock_state(&p->diverged_since, s->diverged, s->now);
	clock_state(&p->ahead_since, is_reported_ahead(s, p), s->now);
	p->announce_due |= p->bitmap_generation != s->bitmap_generation;
	p->bitmap_generation = s->bitmap_generation;
	drbd_stall_note(&p->stall, &s->flow, local->in_sync, s->now);
	/* Neither a Primary on the other host nor a repair waits for the next probe of a bad
	 * sector. */
	bool probe_now = p->standalone_since == s->now || local->in_sync ||
	                 local->receives_resync ||
	                 (local->connected && drbd_is_reserved(s) && !p->was_reserved);
	p->was_reserved = drbd_is_reserved(s);
	p->pause_probed &= local->resync_paused;
	if (p->probe_paused && (probe_now || !p->unreadable))
		p->not_before[DRBD_TASK_RECONNECT] = 0;
	if ((local->in_sync && s->now - p->attached_at >= DISK_PROBATION) ||
	    (p->unreadable && (local->primary || local->peer_primary)))
		p->attachments = 0;
	p->failure_forgotten &= is_current(s, p);
}

/*
 * A Primary without a disk sends its requests only to the peer. If that disk fails too and its own
 * returns first, DRBD 8.4 forgets those requests until the connection ends. The Secondary must end
 * it, because on the Primary the command can block for good. A new daemon assumes the worst.
 */
static void note_hanging_peer(const struct drbd_situation *s, struct drbd_progress *p)
{
	const struct drbd_local *local = &s->local;
	bool without_data = local->disk == DRBD_DISK_UNUSABLE && !local->receives_resync &&
	                    (local->peer_diskless || !p->seen_up);
	p->peer_may_hang =
	    local->peer_primary && !local->primary && (p->peer_may_hang || without_data);
	p->seen_up |= local->up;
}

/* The row keeps a difference after a resync has overwritten it, so a new one can look the same. */
static void note_difference(const struct drbd_situation *s, struct drbd_progress *p)
{
	const struct drbd_row *row = s->row;
	uint64_t record = (uint64_t)row->verified_wall + row->saved_blocks + row->differing;
	if (s->local.in_sync)
		p->stale_record = record;
	bool unrecorded = s->differing > (record == p->stale_record ? 0 : row->differing);
	clock_state(&p->differing_since, unrecorded, s->now);
	if (s->local.in_sync && row->ends_compared) {
		p->failures[DRBD_TASK_COMPARE_ENDS] = 0;
		p->not_before[DRBD_TASK_COMPARE_ENDS] = 0;
	}
}

static void note_use(const struct drbd_situation *s, struct drbd_progress *p)
{
	/* Only a current ledger tells a new daemon whether a migration is still open. */
	bool starting = s->has_master && s->local.up && !p->had_master;
	bool two_primaries = s->local.primary && s->local.peer_primary;
	p->had_master |= starting;
	p->unshare_due |= starting || s->migrating || two_primaries;
	p->demote_due |= (starting && s->local.primary) || (p->had_master && two_primaries);
	if (s->machine_runs || s->machine_busy) {
		p->demote_due = true;
		p->state_detached = false;
		p->used_at = s->now;
	}
	if (s->machine_busy || !s->local.primary)
		p->state_attached = false;
}

static void note_row(const struct drbd_situation *s, struct drbd_progress *p)
{
	const struct drbd_row *row = s->row;
	uint64_t configuration = text_hash(row->volume, text_hash(row->secret, row->least_size));
	for (int side = 0; side < 2; side++)
		configuration = text_hash(row->copies[side].address,
		                          text_hash(row->copies[side].backing, configuration));
	bool unfinished = row->least_size != 0 || row->retired.node != 0;
	p->adjust_due |= p->configuration == 0 ? unfinished : p->configuration != configuration;
	/* An operation may end between its change of the kernel and that of the row. */
	p->adjust_due |= s->being_replaced || (s->locked && row->retired.node != 0);
	p->configuration = configuration;
	if (p->connect_request != row->connect_request) {
		p->stall.paused_until = 0;
		p->attachments = 0;
		p->not_before[DRBD_TASK_RECONNECT] = 0;
	}
	p->connect_request = row->connect_request;
}

/* ---- a guest with fast fail-over ---- */

static void note_guest(const struct drbd_situation *s, struct drbd_progress *p)
{
	enum drbd_takeover takeover = s->row->copies[s->side].takeover;
	bool fast = s->fast_guest[0] != '\0', cut_off = drbd_is_cut_off(&s->local);
	clock_state(&p->stray_since,
	            s->has_master && s->fast_guest_left && !s->machine_busy &&
	                takeover != DRBD_TAKEOVER_PENDING && (s->machine_runs || cut_off),
	            s->now);
	uint64_t watched = fast ? text_hash(s->fast_guest, 0) << 3 | 4 : 0;
	watched |= fast ? (uint64_t)s->machine_runs << 1 | cut_off : 0;
	p->timeouts_due |= fast != (p->watched != 0);
	/* Without a report of DRBD, only essaim-drbd can tell whether the guest is cut off. */
	p->watch_due |= watched != p->watched || (fast && s->machine_runs && !s->local.up);
	if (watched != p->watched && p->not_before[DRBD_TASK_WATCH_GUEST] != NEVER)
		p->not_before[DRBD_TASK_WATCH_GUEST] = 0;
	p->watched = watched;
}

static enum drbd_task guest_task(const struct drbd_situation *s, const struct drbd_progress *p)
{
	enum drbd_takeover takeover = s->row->copies[s->side].takeover;
	if ((s->has_master && takeover == DRBD_TAKEOVER_DONE && drbd_is_cut_off(&s->local)) ||
	    has_lasted(p->stray_since, DRBD_REPAIR_DELAY, s->now))
		return DRBD_TASK_DISCARD;
	/* The old instance stays paused even if the setting has changed since the takeover. */
	bool may_forget = s->has_master && takeover == DRBD_TAKEOVER_NONE;
	return p->watch_due && (p->watched != 0 || may_forget) ? DRBD_TASK_WATCH_GUEST
	                                                       : DRBD_TASK_NONE;
}

/* ---- the marks in the ledger ---- */

static enum drbd_task mark_task(const struct drbd_situation *s)
{
	bool classic = s->row->kind == DRBD_CLASSIC;
	if (!s->has_master)
		return DRBD_TASK_NONE;
	/* After a restore both copies are marked. They stay so until each has a host to clear one.
	 */
	if (peer_outdated(s) && (s->split ? s->local.in_sync : drbd_peer_is_current(&s->local)))
		return self_outdated(s) && s->peer_is_orphan ? DRBD_TASK_NONE : DRBD_TASK_CLEAR;
	/* The halves of a classic stack both go on writing, so each reports the other. */
	if (self_outdated(s) && !(classic && s->local.primary))
		return DRBD_TASK_NONE;
	if (drbd_is_frozen(&s->local) && !classic && !s->split)
		return DRBD_TASK_RESUME;
	bool marked = peer_outdated(s) && !drbd_mark_is_provisional(&s->row->copies[1 - s->side]);
	return !marked && drbd_peer_misses_writes(&s->local) ? DRBD_TASK_REPORT : DRBD_TASK_NONE;
}

/* ---- the role ---- */

static enum drbd_task classic_task(const struct drbd_situation *s, const struct drbd_progress *p)
{
	if (p->stack_mapped)
		return DRBD_TASK_NONE;
	if (s->local.primary)
		return DRBD_TASK_MAP_STACK;
	enum drbd_promotion promotion = drbd_judge_promotion(s->row, s->side, &s->local);
	bool waited = s->has_master && s->now - p->up_since >= DRBD_PEER_WAIT;
	return promotion == DRBD_PROMOTE || (promotion == DRBD_CLAIM_FIRST && waited)
	           ? DRBD_TASK_PROMOTE
	           : DRBD_TASK_NONE;
}

static enum drbd_task per_disk_task(const struct drbd_situation *s, const struct drbd_progress *p)
{
	if (s->has_master && has_lasted(p->stranded_since, EXIT_WAIT, s->now))
		return DRBD_TASK_FAIL_IO;
	if (s->machine_busy || (!s->machine_runs && s->now - p->used_at < REPORT_DELAY))
		return DRBD_TASK_NONE;
	if (p->demote_due && !s->machine_runs)
		return s->holds_state && !p->state_detached ? DRBD_TASK_DETACH_STATE
		                                            : DRBD_TASK_DEMOTE;
	if (p->unshare_due && p->had_master && !(s->local.primary && s->local.peer_primary))
		return DRBD_TASK_UNSHARE;
	if (s->holds_state && s->machine_runs && !p->state_attached && !s->local.peer_primary)
		return s->local.primary ? DRBD_TASK_ATTACH_STATE : DRBD_TASK_PROMOTE;
	return DRBD_TASK_NONE;
}

/* ---- the connection and the disk ---- */

/* DRBD does not overwrite the complete disk of a Primary. It drops the connection instead. */
static bool refuses_resync(const struct drbd_local *side)
{
	return side->primary && side->disk != DRBD_DISK_UNUSABLE;
}

static bool handshake_would_fail(const struct drbd_situation *s)
{
	if (self_outdated(s) != peer_outdated(s) &&
	    refuses_resync(self_outdated(s) ? &s->local : &s->peer))
		return true;
	return s->row->kind == DRBD_PER_DISK && s->local.primary && s->peer.primary &&
	       !s->migrating;
}

/* A connection would release the writes of the old instance. */
static bool peer_may_have_old_guest(const struct drbd_situation *s)
{
	return s->row->copies[1 - s->side].takeover != DRBD_TAKEOVER_NONE &&
	       (s->peer.primary || !s->peer.up || !s->may_request);
}

/* Until the peer is marked, a Primary without it would only freeze. */
static bool keeps_peer_out(const struct drbd_situation *s, const struct drbd_progress *p)
{
	return s->now < p->stall.paused_until && s->row->kind == DRBD_PER_DISK &&
	       s->row->recovery == 0 && peer_outdated(s) && !self_outdated(s) &&
	       drbd_may_drop_peer(&s->local) && !s->local.suspended;
}

/*
 * If this Primary connects to a peer without a disk, DRBD 8.4 fails or loses the waiting requests,
 * or crashes. It refuses an older copy, but that begins a generation and looks like a split brain.
 */
static bool waits_for_a_disk(const struct drbd_situation *s)
{
	if (s->row->kind != DRBD_PER_DISK || !s->local.primary || !s->local.suspended ||
	    !s->local.diskless || s->local.connected)
		return false;
	bool peer_lacks_data =
	    s->peer.diskless || s->peer.disk == DRBD_DISK_OUTDATED || s->peer_is_behind;
	if (peer_outdated(s) && !self_outdated(s))
		return peer_lacks_data || !s->peer.up;
	/* An old or missing report must not keep the Primary from a current copy. */
	return peer_lacks_data && s->may_request;
}

/* That Primary stays away too, but its daemon may be busy with the resource. */
static bool peer_waits_for_a_disk(const struct drbd_situation *s)
{
	return s->row->kind == DRBD_PER_DISK && s->local.diskless && s->may_request &&
	       s->peer.primary && s->peer.suspended && s->peer.diskless;
}

/*
 * If the peer finds a split brain when a disk is attached, DRBD 8.4 sends no reply. The disk then
 * stays in Negotiating, where a Primary accepts no requests.
 */
static bool attachment_is_unanswered(const struct drbd_situation *s, const struct drbd_progress *p)
{
	return has_lasted(p->negotiating_since, NEGOTIATION_MAX, s->now) &&
	       (s->local.primary || (!s->locked && !s->being_replaced));
}

/* These also run while the resource is split or locked. */
static enum drbd_task urgent_task(const struct drbd_situation *s, const struct drbd_progress *p)
{
	if (attachment_is_unanswered(s, p))
		return DRBD_TASK_CANCEL_ATTACHMENT;
	if (keeps_peer_out(s, p) && !s->local.standalone && !s->local.in_sync)
		return DRBD_TASK_HOLD_OFF;
	if (waits_for_a_disk(s) && !s->local.standalone)
		return DRBD_TASK_DISCONNECT;
	if (s->row->disconnected) /* The administrator may still choose either copy. */
		return DRBD_TASK_NONE;
	bool unused = !s->machine_runs && !s->machine_busy && !s->locked && s->row->recovery == 0;
	bool superseded = s->has_master && self_outdated(s) && !peer_outdated(s);
	return s->row->kind == DRBD_PER_DISK && unused && superseded && s->local.went_alone &&
	               has_lasted(p->diverged_since, DRBD_REPAIR_DELAY, s->now)
	           ? DRBD_TASK_REWIND
	           : DRBD_TASK_NONE;
}

/*
 * A thaw connects anew. If the other Primary's disk fails again in that moment, DRBD 8.4 repeats
 * its failed request without a disk, and its worker crashes. The idle side of a migration therefore
 * fails its I/O instead.
 */
static bool may_thaw(const struct drbd_situation *s)
{
	return s->row->kind == DRBD_PER_DISK && !(s->placed_elsewhere && s->local.diskless);
}

/* Only essaim-drbd knows whether it has paused a resync, so each pause is probed at least once. */
static bool has_paused_resync(const struct drbd_situation *s, const struct drbd_progress *p)
{
	return s->local.connected && !s->local.diskless &&
	       (p->unreadable || (s->local.resync_paused && !p->pause_probed));
}

static enum drbd_task connection_task(const struct drbd_situation *s, const struct drbd_progress *p)
{
	bool hit_bad_sector =
	    s->peer_unreadable && s->local.primary && s->local.suspended && s->local.connected;
	if (hit_bad_sector || has_lasted(p->stalled_since, DRBD_REPAIR_DELAY, s->now))
		return may_thaw(s) ? DRBD_TASK_THAW : DRBD_TASK_NONE;
	if (s->row->disconnected)
		return s->local.standalone || s->migrating ? DRBD_TASK_NONE : DRBD_TASK_DISCONNECT;
	/* A Primary that alone is marked could neither go on by itself nor connect again. */
	if (p->peer_may_hang && s->local.peer_up_to_date && s->row->kind == DRBD_PER_DISK &&
	    (self_outdated(s) || !peer_outdated(s)))
		return DRBD_TASK_THAW_PEER;
	if (has_paused_resync(s, p))
		return DRBD_TASK_RECONNECT;
	bool due = has_lasted(p->standalone_since, DRBD_REPAIR_DELAY, s->now) &&
	           !s->row->copies[1 - s->side].missing && !keeps_peer_out(s, p) &&
	           !peer_may_have_old_guest(s) && !waits_for_a_disk(s) && !peer_waits_for_a_disk(s);
	return due && !handshake_would_fail(s) ? DRBD_TASK_RECONNECT : DRBD_TASK_NONE;
}

bool drbd_needs_peer_data(const struct drbd_situation *s)
{
	return s->local.primary && self_outdated(s) && !peer_outdated(s) &&
	       !s->local.peer_up_to_date;
}

/*
 * A Primary whose disk fails during a resync keeps the generation of that resync. DRBD 8.4 then
 * refuses every new connection, until the peer has announced its own or the disk is back.
 */
static bool must_announce(const struct drbd_situation *s, const struct drbd_progress *p)
{
	return p->announce_due && s->row->kind == DRBD_PER_DISK && s->local.went_alone &&
	       s->local.peer_primary && s->local.peer_diskless;
}

static bool is_refused_by_peer(const struct drbd_situation *s)
{
	return s->local.diskless && s->local.suspended && s->local.standalone && s->has_master &&
	       s->peer_bitmap_generation != 0 && !s->peer.primary && !is_stranded(s);
}

static bool must_forget_failure(const struct drbd_situation *s, const struct drbd_progress *p)
{
	return is_current(s, p) && s->row->kind == DRBD_PER_DISK && !p->failure_forgotten;
}

/* A refused disk is attached while disconnected, and the other host's Primary then needs a claim.
 */
static bool must_stay_detached(const struct drbd_situation *s, const struct drbd_progress *p)
{
	bool can_claim = s->has_master && s->may_request && !peer_outdated(s);
	return p->disk_refused && s->local.peer_up_to_date &&
	       (s->machine_busy || s->migrating || (s->local.peer_primary && !can_claim));
}

static enum drbd_task disk_task(const struct drbd_situation *s, const struct drbd_progress *p)
{
	if (must_forget_failure(s, p))
		return DRBD_TASK_FORGET_FAILURE;
	if (must_announce(s, p))
		return DRBD_TASK_ANNOUNCE;
	if (drbd_needs_peer_data(s))
		return is_refused_by_peer(s) ? DRBD_TASK_ATTACH_DISK : DRBD_TASK_NONE;
	bool left_alone = s->row->disconnected && !(s->local.primary && s->local.suspended);
	uint32_t doublings = p->attachments < ATTACH_DOUBLINGS ? p->attachments : ATTACH_DOUBLINGS;
	/* A thaw repeats the waiting writes. After an attachment they could only fail. */
	bool thaw_first = p->stalled_since != 0 && may_thaw(s);
	bool resync_would_fail = s->peer_unreadable && s->local.connected && !peer_outdated(s) &&
	                         (self_outdated(s) || s->local.peer_up_to_date);
	if (left_alone || thaw_first || resync_would_fail || must_stay_detached(s, p) ||
	    !has_lasted(p->diskless_since, DRBD_REPAIR_DELAY << doublings, s->now))
		return DRBD_TASK_NONE;
	return DRBD_TASK_ATTACH_DISK;
}

/* ---- requests to the master ---- */

static enum drbd_task request_task(const struct drbd_situation *s, const struct drbd_progress *p)
{
	const struct drbd_row *row = s->row;
	if (!s->has_master || !s->may_request || s->locked || s->being_replaced)
		return DRBD_TASK_NONE;
	if (row->copies[s->side].missing)
		return row->phase == DRBD_REMOVING && strncmp(row->volume, DRBD_REMOVED_PREFIX,
		                                              strlen(DRBD_REMOVED_PREFIX)) == 0
		           ? DRBD_TASK_FINISH_REMOVAL
		           : DRBD_TASK_NONE;
	if (s->side == 0 && s->differing > 0 &&
	    has_lasted(p->differing_since, DRBD_REPAIR_DELAY, s->now))
		return DRBD_TASK_COMPARE_ENDS;
	if (row->phase != DRBD_READY || row->disconnected || self_outdated(s))
		return DRBD_TASK_NONE;
	if (row->copies[1 - s->side].missing)
		return s->local.disk >= DRBD_DISK_CONSISTENT ? DRBD_TASK_BUILD_PEER
		                                             : DRBD_TASK_NONE;
	return !row->ends_compared && s->side == 0 && s->local.in_sync ? DRBD_TASK_COMPARE_ENDS
	                                                               : DRBD_TASK_NONE;
}

/* ---- the next step ---- */

static bool must_come_up(const struct drbd_situation *s, const struct drbd_progress *p)
{
	bool may_repair = !s->split && !s->being_replaced && !s->row->disconnected;
	return !s->locked && (!p->brought_up ||
	                      (may_repair && has_lasted(p->down_since, DRBD_REPAIR_DELAY, s->now)));
}

/* In the order of their priority. */
enum concern { GUEST, MARKS, URGENT, ROLE, CONFIGURATION, CONNECTION, DISK, REQUEST, CONCERNS };

static void find_local_tasks(const struct drbd_situation *s, struct drbd_progress *progress,
                             enum drbd_task wanted[CONCERNS])
{
	note_states(s, progress);
	note_hanging_peer(s, progress);
	note_use(s, progress);
	note_difference(s, progress);
	note_row(s, progress);
	note_guest(s, progress);
	/* Bringing it up also proves that a resource of this name is the row's. */
	wanted[MARKS] = must_come_up(s, progress) ? DRBD_TASK_BRING_UP : mark_task(s);
	if (progress->brought_up || s->machine_runs)
		wanted[GUEST] = guest_task(s, progress);
	/* The operation may be waiting for that resync. */
	if (!s->split && drbd_is_reserved(s) && has_paused_resync(s, progress))
		wanted[CONNECTION] = DRBD_TASK_RECONNECT;
	if (!progress->brought_up || !s->local.up)
		return;
	wanted[URGENT] = urgent_task(s, progress);
	/* A backup can lock the resource for hours, and the note would prevent a fail-over. */
	if (!s->split && s->local.in_sync && must_forget_failure(s, progress))
		wanted[DISK] = DRBD_TASK_FORGET_FAILURE;
	if (s->split || s->locked)
		return;
	wanted[ROLE] =
	    s->row->kind == DRBD_CLASSIC ? classic_task(s, progress) : per_disk_task(s, progress);
	if (s->being_replaced)
		return;
	wanted[CONFIGURATION] = progress->adjust_due ? DRBD_TASK_ADJUST : DRBD_TASK_NONE;
	wanted[CONNECTION] = connection_task(s, progress);
	wanted[DISK] = disk_task(s, progress);
}

enum drbd_task drbd_next_task(const struct drbd_situation *s, struct drbd_progress *progress)
{
	enum drbd_task wanted[CONCERNS] = {[REQUEST] = request_task(s, progress)};
	if (s->row->phase == DRBD_READY && !s->row->copies[s->side].missing)
		find_local_tasks(s, progress, wanted);
	for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++) {
		if (wanted[i] != DRBD_TASK_NONE && s->now >= progress->not_before[wanted[i]])
			return wanted[i];
	}
	return DRBD_TASK_NONE;
}

void drbd_task_begun(struct drbd_progress *progress, enum drbd_task task)
{
	progress->not_before[task] = NEVER;
	/* The row can change again while it runs. */
	progress->adjust_due &= task != DRBD_TASK_ADJUST;
	progress->probe_paused &= task != DRBD_TASK_RECONNECT;
	progress->announce_due &= task != DRBD_TASK_ANNOUNCE;
	progress->watch_due &= task != DRBD_TASK_WATCH_GUEST;
}

void drbd_task_done(struct drbd_progress *progress, enum drbd_task task, instant now)
{
	progress->failures[task] = 0;
	progress->not_before[task] = now + REPEAT_AFTER;
	if (task == DRBD_TASK_BRING_UP) {
		progress->up_since = now;
		progress->down_since = 0;
		progress->brought_up = true;
		progress->stack_mapped = false;
	}
	if (task == DRBD_TASK_ATTACH_DISK) {
		progress->attached_at = now;
		progress->diskless_since = 0;
		progress->attachments++;
	}
	if (task == DRBD_TASK_CANCEL_ATTACHMENT) {
		progress->negotiating_since = 0;
		progress->disk_refused = true;
	}
	if (task == DRBD_TASK_WATCH_GUEST) {
		progress->adjust_due |= progress->timeouts_due;
		progress->timeouts_due = false;
	}
	if (task == DRBD_TASK_RECONNECT)
		progress->standalone_since = 0;
	if (task == DRBD_TASK_THAW)
		progress->stalled_since = 0;
	progress->pause_probed |= task == DRBD_TASK_RECONNECT;
	progress->peer_may_hang &= task != DRBD_TASK_THAW_PEER;
	progress->failure_forgotten |= task == DRBD_TASK_FORGET_FAILURE;
	progress->stack_mapped |= task == DRBD_TASK_MAP_STACK;
	progress->state_attached |= task == DRBD_TASK_ATTACH_STATE;
	progress->state_attached &= task != DRBD_TASK_DETACH_STATE;
	progress->state_detached |= task == DRBD_TASK_DETACH_STATE;
	progress->demote_due &= task != DRBD_TASK_DEMOTE;
	progress->unshare_due &= task != DRBD_TASK_UNSHARE;
}

void drbd_task_failed(struct drbd_progress *progress, enum drbd_task task, instant now)
{
	duration pause = REPEAT_AFTER * (++progress->failures[task] + 1), limit = RETRY_MAX;
	if (task == DRBD_TASK_RESUME)
		limit = REPEAT_AFTER; /* a guest is waiting */
	if (task == DRBD_TASK_RECONNECT)
		limit = RECONNECT_MAX;
	pause = pause < limit ? pause : limit;
	if (task == DRBD_TASK_RECONNECT && progress->unreadable) {
		pause = PROBE_PAUSE;
		progress->probe_paused = true;
	}
	uint32_t repeats = progress->failures[task] - 1;
	if (task >= DRBD_TASK_BUILD_PEER)
		pause = REQUEST_PAUSE
		        << (repeats < REQUEST_DOUBLINGS ? repeats : REQUEST_DOUBLINGS);
	progress->adjust_due |= task == DRBD_TASK_ADJUST;
	progress->announce_due |= task == DRBD_TASK_ANNOUNCE;
	progress->watch_due |= task == DRBD_TASK_WATCH_GUEST;
	progress->not_before[task] = now + pause;
}

#include "actions/drbd/drbd_tasks.h"

#define REPORT_DELAY (2 * SECOND) /* a machine may be reported just after its start has ended */
#define EXIT_WAIT (10 * SECOND)   /* A QEMU without a frozen request exits by itself. */

static bool self_outdated(const struct drbd_situation *s)
{
	return s->row->copies[s->side].outdated != 0;
}

static bool peer_outdated(const struct drbd_situation *s)
{
	return s->row->copies[1 - s->side].outdated != 0;
}

/* DRBD does not resynchronize a Primary: it drops the connection, and does not try again. */
static bool outdated_side_is_primary(const struct drbd_situation *s)
{
	return (self_outdated(s) && s->local.primary) ||
	       (peer_outdated(s) && s->peer_reports_primary);
}

/* The target of a migration whose link broke. Its I/O will never be resumed. */
static bool is_stranded(const struct drbd_situation *s)
{
	return s->placed_elsewhere && self_outdated(s) && s->local.primary && s->local.suspended;
}

static void note_events(const struct drbd_situation *s, struct drbd_progress *p)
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
	if (!is_stranded(s))
		p->stranded_since = 0;
	else if (p->stranded_since == 0)
		p->stranded_since = s->now;
	p->reconnect_due = !s->local.connected && (p->reconnect_due || outdated_side_is_primary(s));
}

static enum drbd_task ledger_task(const struct drbd_situation *s)
{
	bool classic = s->row->kind == DRBD_CLASSIC;
	if (!s->has_master || (self_outdated(s) && !classic))
		return DRBD_TASK_NONE;
	if (drbd_is_frozen(&s->local) && !classic && !s->split)
		return DRBD_TASK_RESUME;
	if (peer_outdated(s))
		return s->local.in_sync ? DRBD_TASK_CLEAR : DRBD_TASK_NONE;
	return drbd_peer_misses_writes(&s->local) ? DRBD_TASK_REPORT : DRBD_TASK_NONE;
}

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
	if (is_stranded(s) && s->has_master && s->now - p->stranded_since >= EXIT_WAIT)
		return DRBD_TASK_FAIL_IO;
	if (s->machine_busy || (!s->machine_runs && s->now - p->used_at < REPORT_DELAY))
		return DRBD_TASK_NONE;
	if (p->demote_due && !s->machine_runs)
		return s->holds_state && !p->state_detached ? DRBD_TASK_DETACH_STATE
		                                            : DRBD_TASK_DEMOTE;
	if (p->unshare_due && p->had_master && !(s->local.primary && s->local.peer_primary))
		return DRBD_TASK_UNSHARE;
	/* The options differ if the link broke while only one side allowed two primaries. */
	if (s->local.standalone && (p->reconnect_due || s->local.options_rejected) &&
	    !outdated_side_is_primary(s))
		return DRBD_TASK_RECONNECT;
	if (s->holds_state && s->machine_runs && !p->state_attached && !s->local.peer_primary)
		return s->local.primary ? DRBD_TASK_ATTACH_STATE : DRBD_TASK_PROMOTE;
	return DRBD_TASK_NONE;
}

enum drbd_task drbd_next_task(const struct drbd_situation *s, struct drbd_progress *progress)
{
	if (s->row->phase != DRBD_READY)
		return DRBD_TASK_NONE;
	note_events(s, progress);
	if (!progress->brought_up && !s->locked)
		return DRBD_TASK_BRING_UP;
	enum drbd_task task = ledger_task(s);
	if (task != DRBD_TASK_NONE || !s->local.up || s->split || s->locked)
		return task;
	return s->row->kind == DRBD_CLASSIC ? classic_task(s, progress)
	                                    : per_disk_task(s, progress);
}

void drbd_task_done(struct drbd_progress *progress, enum drbd_task task, instant now)
{
	if (task == DRBD_TASK_BRING_UP)
		progress->up_since = now;
	progress->brought_up |= task == DRBD_TASK_BRING_UP;
	progress->stack_mapped |= task == DRBD_TASK_MAP_STACK;
	progress->state_attached |= task == DRBD_TASK_ATTACH_STATE;
	progress->state_attached &= task != DRBD_TASK_DETACH_STATE;
	progress->state_detached |= task == DRBD_TASK_DETACH_STATE;
	progress->demote_due &= task != DRBD_TASK_DEMOTE;
	progress->unshare_due &= task != DRBD_TASK_UNSHARE;
}

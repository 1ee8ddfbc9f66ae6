#include "simulator/operations/fencing.h"

#include "actions/drbd/drbd_takeover.h"
#include "actions/drbd/drbd_tasks.h"
#include "simulator/operations/state_search.h"

enum variant {
	INTACT,
	NO_FREEZE,
	OWN_MARK_IGNORED,
	ANY_MARK_CLEARS,
	NO_LOCK,
	NO_BITMAP,
	NO_NOTE,
	BOTH_RESUME,
	NO_REWIND,
	NO_UNUSED_NOTE,
	ANY_MARK_WITHDRAWN,
	VARIANTS
};

static const char *const variant_names[] = {
    "none",         "freeze",       "own-mark", "mark-value",  "lock",           "bitmap",
    "failure-note", "handler-lock", "rewind",   "unused-note", "withdrawn-value"};

/* Marks are renumbered after each commit, which keeps the number of states finite. */
enum mark { NO_MARK, PRESENT_MARK, EARLIER_MARK };
/* What essaim-drbd is about to do under the resource's lock. */
enum job { IDLE, PROMOTING, RESUMING, AWAITING_DISK /* Primary, but the command has not ended */ };

struct side {
	unsigned on : 1, primary : 1, frozen : 1, connected : 1, disk : 2;
	unsigned peer_fenced : 1; /* in DRBD's metadata: no handler is called */
	unsigned stale : 1;       /* the truth, which no decision may read */
	unsigned mark : 2, job : 2, handler_granted : 1;
	unsigned mark_read : 2, mark_sent : 2; /* by clear-peer */
	unsigned placed : 1, runs : 1;
	unsigned overridden : 1;   /* by `drbd resume`, and it has not had a master since */
	unsigned has_failed : 1;   /* noted by the handler local-io-error */
	unsigned forked : 1;       /* It has begun a generation without a claim. */
	unsigned never_opened : 1; /* noted during a promotion */
	unsigned log_applied : 1;  /* A crash has marked blocks of that generation. */
	unsigned masters_mark : 1; /* Its mark is that of a pending takeover. */
	unsigned unused : 7;
};

union pair {
	struct side sides[2];
	uint64_t bits;
};

struct move {
	struct side *self, *peer;
	enum variant variant;
};

static struct drbd_row row_of(const struct move *m)
{
	return (struct drbd_row){
	    .kind = DRBD_PER_DISK,
	    .phase = DRBD_READY,
	    .copies = {
		{.outdated = m->self->mark},
		{.outdated = m->peer->mark,
	         .takeover = m->peer->masters_mark ? DRBD_TAKEOVER_PENDING : DRBD_TAKEOVER_NONE,
	         .takeover_mark = PRESENT_MARK}}};
}

static struct drbd_local local_of(const struct move *m)
{
	const struct side *s = m->self;
	return (struct drbd_local){
	    .up = s->on,
	    .disk = s->disk,
	    .primary = s->primary,
	    .suspended = s->frozen,
	    .connected = s->connected,
	    /* DRBD starts a bitmap generation before it completes a write without the peer. */
	    .went_alone = ((m->peer->stale && m->variant != NO_BITMAP) || s->forked) &&
	                  s->disk >= DRBD_DISK_CONSISTENT,
	    .peer_primary = s->connected && m->peer->primary,
	    .in_sync = s->connected && s->disk == DRBD_DISK_UP_TO_DATE && !s->peer_fenced,
	    .has_failed = s->has_failed,
	};
}

static bool linked(const struct move *m)
{
	return m->self->connected && m->peer->connected;
}

static bool is_split(const struct side *s)
{
	return s->forked && s->stale;
}

static void end_fork(struct side *s)
{
	s->forked = s->never_opened = s->log_applied = false;
}

/* ---- the ledger ---- */

static void commit(const struct move *m, const struct drbd_row *row)
{
	if (row->copies[1].outdated == m->peer->mark)
		return;
	m->peer->mark = row->copies[1].outdated == 0 ? NO_MARK : PRESENT_MARK;
	m->peer->masters_mark &= m->variant == ANY_MARK_WITHDRAWN;
	m->self->mark_read = m->self->mark_read == NO_MARK ? NO_MARK : EARLIER_MARK;
	m->self->mark_sent = m->self->mark_sent == NO_MARK ? NO_MARK : EARLIER_MARK;
}

static bool outdate(const struct move *m, enum drbd_request request)
{
	struct drbd_row row = row_of(m);
	if (m->variant == OWN_MARK_IGNORED)
		row.copies[0].outdated = 0;
	bool granted =
	    drbd_outdate_peer(&row, EARLIER_MARK, 0, request, m->peer->placed) == DRBD_GRANTED;
	commit(m, &row);
	if (granted && request == DRBD_CLAIM)
		end_fork(m->self);
	return granted;
}

/* Any claim or report can commit long after it was sent. */
static bool commit_late(const struct move *m)
{
	return !m->peer->overridden && outdate(m, DRBD_REPORT);
}

static bool commit_clear(const struct move *m)
{
	struct drbd_row row = row_of(m);
	if (m->self->mark_sent == NO_MARK)
		return false;
	drbd_clear_peer(&row, 0, m->variant == ANY_MARK_CLEARS ? PRESENT_MARK : m->self->mark_sent);
	m->self->mark_sent = NO_MARK;
	commit(m, &row);
	return true;
}

/* takeover.c has the rest of a fast fail-over. */
static bool begin_takeover(const struct move *m)
{
	struct drbd_row row = row_of(m);
	drbd_takeover_begin(&row.copies[1], EARLIER_MARK);
	commit(m, &row);
	m->peer->masters_mark = true;
	return row.copies[1].takeover_mark != 0 && m->self->mark == NO_MARK && !m->peer->overridden;
}

static bool withdraw_takeover(const struct move *m)
{
	struct drbd_row row = row_of(m);
	drbd_takeover_end(&row.copies[1], false);
	commit(m, &row);
	return true;
}

/* ---- DRBD; an event that returns false is not possible, and its changes are dropped ---- */

static bool lose_link(const struct move *m)
{
	struct side *s = m->self;
	bool was_connected = s->connected;
	s->connected = false;
	s->frozen = s->primary && !s->peer_fenced && m->variant != NO_FREEZE;
	return was_connected;
}

static bool disconnect(const struct move *m)
{
	if (!linked(m) || m->self->primary || !m->peer->primary)
		return false;
	m->self->connected = m->peer->connected = false;
	m->self->disk =
	    m->self->disk == DRBD_DISK_UNUSABLE ? DRBD_DISK_UNUSABLE : DRBD_DISK_OUTDATED;
	m->peer->peer_fenced = true;
	return true;
}

static bool connect_as_source(const struct move *m)
{
	struct side *s = m->self, *p = m->peer;
	if (!s->on || !p->on || s->connected || p->connected || s->stale || p->primary ||
	    is_split(p) || s->job == AWAITING_DISK)
		return false;
	end_fork(s);
	end_fork(p);
	s->connected = p->connected = true;
	s->frozen = p->frozen = s->handler_granted = p->handler_granted = p->peer_fenced = false;
	s->peer_fenced = p->stale;
	s->disk = DRBD_DISK_UP_TO_DATE;
	p->disk = p->stale ? DRBD_DISK_UNUSABLE : DRBD_DISK_UP_TO_DATE;
	return true;
}

static bool finish_resync(const struct move *m)
{
	m->self->stale = m->peer->peer_fenced = false;
	m->self->disk = DRBD_DISK_UP_TO_DATE;
	return linked(m);
}

static bool handler_claims(const struct move *m)
{
	m->self->handler_granted = true;
	bool locked_out = m->self->job == RESUMING && m->variant != BOTH_RESUME;
	return m->self->frozen && !locked_out && outdate(m, DRBD_CLAIM);
}

static bool handler_returns(const struct move *m)
{
	bool granted = m->self->handler_granted;
	m->self->handler_granted = m->self->frozen = false;
	m->self->peer_fenced = true;
	return granted;
}

static bool toggle_power(const struct move *m)
{
	struct side *s = m->self;
	s->on = !s->on;
	s->log_applied |= s->forked && s->primary;
	s->primary = s->frozen = s->connected = s->handler_granted = s->runs = false;
	s->job = IDLE;
	s->mark_read = NO_MARK;
	if (s->disk == DRBD_DISK_UP_TO_DATE && !s->peer_fenced)
		s->disk = DRBD_DISK_CONSISTENT;
	return !m->peer->overridden;
}

/*
 * DRBD completes writes on the other disk without a claim, and the failed disk keeps its metadata.
 * It works again after the boot.
 */
static bool fail_disk_and_power(const struct move *m)
{
	struct side *s = m->self, *p = m->peer;
	bool replicating = linked(m) && s->disk == DRBD_DISK_UP_TO_DATE &&
	                   p->disk == DRBD_DISK_UP_TO_DATE && !p->has_failed;
	bool writing = s->runs || p->runs;
	s->stale = true;
	s->has_failed = m->variant != NO_NOTE;
	return replicating && writing && toggle_power(m);
}

/* ---- the daemon and essaim-drbd ---- */

static enum drbd_task next_task(const struct move *m)
{
	const struct drbd_row row = row_of(m);
	const struct drbd_situation situation = {.row = &row,
	                                         .now = DRBD_PEER_WAIT,
	                                         .local = local_of(m),
	                                         .has_master = true,
	                                         .split = is_split(m->self),
	                                         .diverged = is_split(m->self),
	                                         .machine_runs = m->self->runs};
	return drbd_next_task(&situation,
	                      &(struct drbd_progress){.brought_up = true, .diverged_since = 1});
}

static bool begin_task(const struct move *m)
{
	enum drbd_task task = next_task(m);
	if (task == DRBD_TASK_CLEAR) {
		m->self->mark_read = m->peer->mark;
		return true;
	}
	bool idle =
	    m->self->job == IDLE && (!m->self->handler_granted || m->variant == BOTH_RESUME);
	m->self->job = RESUMING;
	return idle && task == DRBD_TASK_RESUME && outdate(m, DRBD_CLAIM);
}

static bool forget_failure(const struct move *m)
{
	m->self->has_failed = false;
	return next_task(m) == DRBD_TASK_FORGET_FAILURE;
}

static bool send_clear(const struct move *m)
{
	if (local_of(m).in_sync)
		m->self->mark_sent = m->self->mark_read;
	m->self->mark_read = NO_MARK;
	return m->self->job == IDLE || m->variant == NO_LOCK;
}

/* The host's own ledger may be behind, so it is given no marks. */
static bool begin_promotion(const struct move *m)
{
	const struct drbd_local local = local_of(m);
	if (!m->self->on || m->self->job != IDLE)
		return false;
	m->self->job = PROMOTING;
	enum drbd_promotion promotion =
	    drbd_judge_promotion(&(struct drbd_row){.kind = DRBD_PER_DISK}, 0, &local);
	return promotion == DRBD_CLAIM_FIRST
	           ? outdate(m, DRBD_CLAIM)
	           : promotion == DRBD_PROMOTE || promotion == DRBD_PEER_IS_PRIMARY;
}

/* The role changes at once, and the command then waits for its metadata to be written. */
static bool promote_with_hanging_disk(const struct move *m)
{
	struct side *s = m->self;
	bool possible = s->job == PROMOTING && !s->primary && linked(m) && local_of(m).in_sync;
	s->primary = true;
	s->job = AWAITING_DISK;
	return possible;
}

static bool rewind_generation(const struct move *m)
{
	struct side *s = m->self;
	const struct drbd_local local = local_of(m);
	if (m->variant == NO_REWIND || !s->on || s->job != IDLE ||
	    next_task(m) != DRBD_TASK_REWIND ||
	    !drbd_generation_is_empty(&local, s->log_applied || m->peer->stale, s->never_opened))
		return false;
	end_fork(s);
	s->primary = s->frozen = s->handler_granted = s->peer_fenced = false;
	s->disk = DRBD_DISK_OUTDATED;
	return true;
}

static bool finish_job(const struct move *m)
{
	struct side *s = m->self;
	enum job job = s->job;
	s->job = IDLE;
	/* drbd_set_role() looks at the connection only now. */
	if (job == AWAITING_DISK && s->frozen) {
		s->forked = true;
		s->never_opened = m->variant != NO_UNUSED_NOTE;
	}
	if (job == RESUMING)
		s->frozen = false;
	if (job != PROMOTING || s->primary || s->disk < DRBD_DISK_CONSISTENT)
		return true;
	if (s->connected ? !linked(m) : !s->peer_fenced && !outdate(m, DRBD_CLAIM))
		return true;
	s->peer_fenced |= !s->connected;
	s->disk = DRBD_DISK_UP_TO_DATE;
	s->primary = true;
	return true;
}

/* ---- `drbd resume`: the administrator keeps the peer off until this host has a master ---- */

static bool override(const struct move *m)
{
	struct side *s = m->self;
	bool allowed = s->frozen && s->mark == NO_MARK && !m->peer->on;
	s->frozen = false;
	s->overridden = true;
	end_fork(s);
	return allowed;
}

/* Its earlier requests have ended by then. */
static bool regain_master(const struct move *m)
{
	struct side *s = m->self;
	if (!s->overridden || !s->on || s->mark_read != NO_MARK || s->mark_sent != NO_MARK)
		return false;
	s->overridden = false;
	return next_task(m) != DRBD_TASK_REPORT || outdate(m, DRBD_REPORT);
}

/* ---- the machine ---- */

/* A failover, a move, or the switch of a live migration. */
static bool place_here(const struct move *m)
{
	m->self->placed = true;
	m->peer->placed = m->peer->runs = false;
	return m->self->mark == NO_MARK || m->variant == OWN_MARK_IGNORED;
}

static bool start(const struct move *m)
{
	m->self->runs = true;
	/* A promotion that has lost its link fails, and the next one needs a claim. */
	return m->self->placed && m->self->primary && m->self->job != AWAITING_DISK &&
	       !m->self->forked;
}

static bool stop_and_demote(const struct move *m)
{
	m->self->runs = m->self->primary = false;
	return m->self->job == IDLE;
}

static bool write_alone(const struct move *m)
{
	m->peer->stale = true;
	return m->self->runs && !m->self->frozen && !m->self->connected;
}

/* ---- the search ---- */

static const struct {
	bool (*happen)(const struct move *m);
	const char *name;
} events[] = {
    {lose_link, "loses the link"},
    {disconnect, "disconnects"},
    {connect_as_source, "connects"},
    {finish_resync, "is resynchronized"},
    {handler_claims, "claims"},
    {handler_returns, "is unfrozen"},
    {toggle_power, "is switched on or off"},
    {fail_disk_and_power, "loses its disk and then its power"},
    {forget_failure, "forgets that its disk failed"},
    {begin_task, "begins a task"},
    {send_clear, "asks to clear"},
    {commit_clear, "clears"},
    {commit_late, "marks its peer"},
    {begin_takeover, "is chosen for a takeover"},
    {withdraw_takeover, "has it withdrawn"},
    {begin_promotion, "begins to promote"},
    {promote_with_hanging_disk, "is promoted while its disk hangs"},
    {rewind_generation, "drops its empty generation"},
    {finish_job, "promotes or resumes"},
    {override, "is resumed by hand"},
    {regain_master, "has a master again"},
    {place_here, "gets the machine"},
    {start, "starts it"},
    {stop_and_demote, "demotes"},
    {write_alone, "writes"},
};

static const char *event_name(uint32_t event)
{
	return events[event].name;
}

static bool happen(uint64_t *bits, uint32_t event, uint32_t side, uint32_t variant)
{
	union pair state = {.bits = *bits};
	bool possible = events[event].happen(
	    &(struct move){&state.sides[side], &state.sides[1 - side], variant});
	*bits = state.bits;
	return possible;
}

/* While the disk is slow, the handler and `resume` each start a generation: a split brain. */
static bool resumes_twice(const struct side *s)
{
	return s->frozen && s->handler_granted && s->job == RESUMING;
}

/* Whether this side is in a split brain that it cannot end, or only by giving up writes. */
static bool stays_split(union pair state, uint32_t side, enum variant variant)
{
	const struct move m = {&state.sides[side], &state.sides[1 - side], variant};
	bool decided = m.self->on && m.self->job == IDLE && m.self->mark != NO_MARK;
	return is_split(m.self) && decided && (m.peer->stale || !rewind_generation(&m));
}

static bool is_wrong(uint64_t bits, uint32_t side, uint32_t variant)
{
	const union pair state = {.bits = bits};
	const struct side *s = &state.sides[side];
	return (s->runs && s->stale) || resumes_twice(s) || stays_split(state, side, variant);
}

int fencing_explore(void)
{
	const struct side healthy = {.on = true, .connected = true, .disk = DRBD_DISK_UP_TO_DATE};
	return state_search(&(struct state_model){
	    .initial = (union pair){.sides = {healthy, healthy}}.bits,
	    .event_count = sizeof events / sizeof events[0],
	    .variant_count = VARIANTS,
	    .variant_names = variant_names,
	    .part_names = {"a", "b"},
	    .event_name = event_name,
	    .happen = happen,
	    .is_wrong = is_wrong,
	});
}

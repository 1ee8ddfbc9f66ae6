#include "simulator/operations/takeover.h"

#include "actions/drbd/drbd_takeover.h"
#include "actions/drbd/drbd_tasks.h"
#include "simulator/operations/state_search.h"

enum variant {
	INTACT,
	MARK_STAYS,
	LATE_CLAIM,
	ORDERLY,
	ONE_BY_ONE,
	RECONNECTS,
	RESUMES,
	CLEARS_PENDING,
	VARIANTS
};

static const char *const variant_names[] = {"none",          "withdrawal",     "row-version",
                                            "forced-cut",    "all-disks",      "stay-apart",
                                            "refuse-resume", "pending-is-kept"};

/* Each commit of a mark is renumbered to one of these. */
enum mark { NO_MARK, MASTERS_MARK, HOSTS_MARK };
enum start { NO_START, MARKING, MOVED };
/* How far b's essaim-drbd has come with a disk. */
enum progress { UNTOUCHED, CHECKED, ISOLATED, CLAIMED };

struct disk {
	unsigned a_connected : 1, a_frozen : 1, a_diskless : 1, a_ahead : 1;
	unsigned b_connected : 1, b_standalone : 1, b_outdated : 1, b_promoted : 1, b_claimed : 1;
	unsigned a_mark : 2, b_mark : 1, takeover : 2, progress : 2;
	unsigned claim_in_log : 1; /* a's, granted but not yet applied */
	unsigned granted : 1;
	/* These concern the guest, and are used in the first disk only. */
	unsigned start : 2, placed_on_b : 1;
	unsigned unused : 11;
};

union state {
	struct disk disks[2];
	uint64_t bits;
};

struct move {
	struct disk *disk, *other, *guest;
	enum variant variant;
};

/* ---- the ledger ---- */

static struct drbd_row row_of(const struct disk *d)
{
	return (struct drbd_row){
	    .kind = DRBD_PER_DISK,
	    .phase = DRBD_READY,
	    .copies = {
		{.outdated = d->a_mark, .takeover = d->takeover, .takeover_mark = MASTERS_MARK},
		{.outdated = d->b_mark}}};
}

/* A transaction fails if a row that it changes has another version by now. */
static bool commit(const struct move *m, struct disk *d, const struct drbd_row *row)
{
	d->a_mark = row->copies[0].outdated < HOSTS_MARK ? row->copies[0].outdated & 1 : HOSTS_MARK;
	d->b_mark = row->copies[1].outdated != 0;
	d->takeover = row->copies[0].takeover;
	d->claim_in_log &= m->variant == LATE_CLAIM;
	return true;
}

static bool outdate_a(const struct move *m, enum drbd_request request)
{
	struct drbd_row row = row_of(m->disk);
	return drbd_outdate_peer(&row, HOSTS_MARK, 1, request, !m->guest->placed_on_b) ==
	           DRBD_GRANTED &&
	       commit(m, m->disk, &row);
}

static bool mark(const struct move *m)
{
	struct drbd_row row = row_of(m->disk);
	if (m->guest->placed_on_b || m->disk->b_mark || m->other->b_mark)
		return false;
	m->guest->start = MARKING;
	m->disk->progress = m->other->progress = UNTOUCHED;
	if (m->disk->takeover == DRBD_TAKEOVER_NONE)
		drbd_takeover_begin(&row.copies[0], NO_MARK);
	return commit(m, m->disk, &row);
}

static bool mark_and_move(const struct move *m)
{
	bool possible = m->other->takeover != DRBD_TAKEOVER_NONE && mark(m);
	m->guest->start = MOVED;
	m->guest->placed_on_b = true;
	return possible;
}

static bool undo_start(const struct move *m)
{
	bool claimed =
	    m->disk->takeover == DRBD_TAKEOVER_DONE || m->other->takeover == DRBD_TAKEOVER_DONE;
	for (struct disk *d = m->guest; d < m->guest + 2; d++) {
		struct drbd_row row = row_of(d);
		if (d->takeover != DRBD_TAKEOVER_PENDING)
			continue;
		if (m->variant == MARK_STAYS)
			row.copies[0].takeover_mark = NO_MARK;
		drbd_takeover_end(&row.copies[0], claimed);
		commit(m, d, &row);
	}
	m->guest->start = NO_START;
	m->guest->placed_on_b = false;
	return true;
}

static bool is_linked(const struct disk *d)
{
	return d->a_connected && d->b_connected;
}

static bool clear_marks(const struct move *m)
{
	struct disk *d = m->disk;
	struct drbd_row row = row_of(d);
	if (!is_linked(d) || d->a_diskless ||
	    (d->takeover == DRBD_TAKEOVER_PENDING && m->variant != CLEARS_PENDING))
		return false;
	drbd_clear_peer(&row, 0, d->b_mark);
	drbd_clear_peer(&row, 1, d->a_mark);
	return commit(m, d, &row);
}

/* ---- host a ---- */

static bool a_loses_link(const struct move *m)
{
	bool was_connected = m->disk->a_connected;
	m->disk->a_connected = false;
	m->disk->a_frozen = true;
	return was_connected;
}

static bool a_claims(const struct move *m)
{
	struct drbd_row row = row_of(m->disk);
	m->disk->claim_in_log = true;
	return m->disk->a_frozen && !m->disk->a_diskless &&
	       drbd_outdate_peer(&row, HOSTS_MARK, 0, DRBD_CLAIM, m->guest->placed_on_b) ==
	           DRBD_GRANTED;
}

static bool claim_commits(const struct move *m)
{
	struct disk *d = m->disk;
	bool possible = d->claim_in_log;
	d->claim_in_log = false;
	d->b_mark = true;
	d->granted = d->a_frozen;
	return possible;
}

static bool a_resumes(const struct move *m)
{
	bool possible = m->disk->granted || m->variant == RESUMES;
	m->disk->granted = m->disk->a_frozen = false;
	return possible && !m->disk->a_diskless;
}

static bool a_can_write(const struct disk *d)
{
	return is_linked(d) || (!d->a_connected && !d->a_frozen);
}

static bool a_writes_alone(const struct move *m)
{
	m->disk->a_ahead = true;
	return !m->disk->a_connected && a_can_write(m->disk);
}

static bool a_loses_disk(const struct move *m)
{
	m->disk->a_diskless = true;
	return is_linked(m->disk) && outdate_a(m, DRBD_REPORT);
}

/* ---- the link ---- */

static bool b_loses_link(const struct move *m)
{
	m->disk->b_connected = false;
	return true;
}

/* DRBD outdates the Secondary's disk and calls no handler. */
static bool disconnect_in_order(const struct move *m)
{
	struct disk *d = m->disk;
	bool possible = is_linked(d) && !d->a_diskless;
	d->a_connected = d->b_connected = false;
	d->b_outdated = true;
	return possible;
}

/* DRBD itself refuses a Primary with an older disk, but not one that lacks a complete disk. */
static bool link_returns(const struct move *m)
{
	struct disk *d = m->disk;
	if (d->a_connected || d->b_connected || d->b_standalone ||
	    (d->b_promoted && !d->a_diskless))
		return false;
	d->a_connected = d->b_connected = true;
	d->a_frozen = d->a_ahead = d->b_outdated = d->granted = false;
	return true;
}

/* ---- host b ---- */

static struct drbd_local a_local(const struct disk *d)
{
	return (struct drbd_local){.up = true,
	                           .primary = true,
	                           .disk =
	                               d->a_diskless ? DRBD_DISK_UNUSABLE : DRBD_DISK_UP_TO_DATE,
	                           .diskless = d->a_diskless,
	                           .suspended = d->a_frozen,
	                           .connected = d->a_connected};
}

static struct drbd_local b_local(const struct disk *d)
{
	return (struct drbd_local){.up = true,
	                           .disk =
	                               d->b_outdated ? DRBD_DISK_OUTDATED : DRBD_DISK_UP_TO_DATE,
	                           .standalone = d->b_standalone,
	                           .connected = d->b_connected,
	                           .peer_primary = d->b_connected};
}

static bool advance(const struct move *m, enum progress from)
{
	const struct drbd_row row = row_of(m->disk);
	const struct drbd_local local = b_local(m->disk);
	bool in_turn =
	    m->disk->progress == from && (m->other->progress >= from || m->variant == ONE_BY_ONE);
	m->disk->progress++;
	return (m->guest->start == MOVED || from > UNTOUCHED) && in_turn &&
	       drbd_may_take_over(&row, 1, &local);
}

static bool b_checks(const struct move *m)
{
	return advance(m, UNTOUCHED);
}

/* The weakened variant also forces the promotion, as it must after an orderly disconnect. */
static bool b_isolates(const struct move *m)
{
	if (m->variant == ORDERLY && is_linked(m->disk))
		m->disk->a_connected = false;
	m->disk->b_connected = false;
	m->disk->b_standalone = true;
	return advance(m, CHECKED);
}

static bool b_claims(const struct move *m)
{
	m->disk->b_claimed = true;
	return advance(m, ISOLATED) && outdate_a(m, DRBD_CLAIM);
}

static bool b_promotes(const struct move *m)
{
	m->disk->b_promoted = true;
	return m->disk->progress == CLAIMED;
}

static enum drbd_task next_task(const struct disk *d, int side)
{
	const struct drbd_row row = row_of(d);
	const struct drbd_situation situation = {.row = &row,
	                                         .side = side,
	                                         .now = DRBD_PEER_WAIT,
	                                         .local = side == 0 ? a_local(d) : b_local(d),
	                                         .peer = side == 0 ? b_local(d) : a_local(d),
	                                         .has_master = true,
	                                         .may_request = side == 1,
	                                         .machine_busy = true};
	return drbd_next_task(&situation,
	                      &(struct drbd_progress){.brought_up = true, .standalone_since = 1});
}

/* The weakened variant waits only for a while, as for a permit. */
static bool b_reconnects(const struct move *m)
{
	bool possible = next_task(m->disk, 1) == DRBD_TASK_RECONNECT ||
	                (m->variant == RECONNECTS && m->disk->b_promoted);
	m->disk->b_standalone = false;
	return possible;
}

/* ---- the search ---- */

static const struct {
	bool (*happen)(const struct move *m);
	const char *name;
} events[] = {
    {a_loses_link, "is lost by a"},
    {b_loses_link, "is lost by b"},
    {disconnect_in_order, "is disconnected in order"},
    {link_returns, "connects"},
    {clear_marks, "has its marks cleared"},
    {a_loses_disk, "fails on a"},
    {a_claims, "is claimed by a"},
    {claim_commits, "is granted to a"},
    {a_resumes, "resumes on a"},
    {a_writes_alone, "is written on a"},
    {mark, "is marked"},
    {mark_and_move, "is marked with the move"},
    {b_checks, "is checked by b"},
    {b_isolates, "is isolated by b"},
    {b_claims, "is claimed by b"},
    {b_promotes, "is promoted on b"},
    {undo_start, "has the start undone"},
    {b_reconnects, "is reconnected by b"},
};

static const char *event_name(uint32_t event)
{
	return events[event].name;
}

static bool happen(uint64_t *bits, uint32_t event, uint32_t part, uint32_t variant)
{
	union state s = {.bits = *bits};
	bool possible = events[event].happen(
	    &(struct move){&s.disks[part], &s.disks[1 - part], s.disks, variant});
	*bits = s.bits;
	return possible;
}

static bool is_wrong(uint64_t bits, uint32_t part, uint32_t variant)
{
	const union state s = {.bits = bits};
	const struct disk *d = &s.disks[part], *other = &s.disks[1 - part];
	if (d->b_promoted && (a_can_write(d) || d->a_ahead))
		return true;
	if (s.disks[0].start != NO_START)
		return false;
	if (d->a_mark != NO_MARK && !d->a_diskless && (d->a_ahead || other->b_mark))
		return true;
	return d->a_frozen &&
	       (next_task(d, 0) == DRBD_TASK_DISCARD) != (d->b_claimed || other->b_claimed);
}

int takeover_explore(void)
{
	const struct disk healthy = {.a_connected = true, .b_connected = true};
	return state_search(&(struct state_model){
	    .initial = (union state){.disks = {healthy, healthy}}.bits,
	    .event_count = sizeof events / sizeof events[0],
	    .variant_count = VARIANTS,
	    .variant_names = variant_names,
	    .part_names = {"vda", "vdb"},
	    .event_name = event_name,
	    .happen = happen,
	    .is_wrong = is_wrong,
	});
}

/* What a host concludes from DRBD's state, and each condition of the reconciler's steps. */
#include "actions/drbd/drbd_tasks.h"
#include "tests/unit/decisions/fixtures/world.h"

#define set(field, text) say(field, sizeof(field), "%s", text)
#define REPAIR (DRBD_REPAIR_DELAY / SECOND)

/* ---- the kernel's state ---- */

static void a_resource_is_in_sync_only_if_nothing_differs(void **state)
{
	FOR_VARIANTS("right verifying resyncing differs own-disk peer-disk no-peer no-peer-volume "
	             "no-volume connecting")
	{
		struct drbd_resource r =
		    side_of("Primary", is("own-disk") ? "Consistent" : "UpToDate",
		            is("peer-disk") ? "Outdated" : "UpToDate");
		if (is("verifying resyncing"))
			set(r.peers[0].volumes[0].replication,
			    is("verifying") ? "VerifyS" : "SyncSource");
		if (is("connecting"))
			set(r.peers[0].connection, "Connecting");
		r.peers[0].volumes[0].out_of_sync = is("differs");
		r.peer_count = !is("no-peer");
		r.peers[0].volume_count = !is("no-peer-volume");
		r.volume_count = !is("no-volume");
		struct drbd_local local = drbd_local_of(&r);
		assert_only_in("right verifying", local.in_sync);
		assert_only_in("no-peer no-volume connecting", !local.connected);
		assert_only_in("no-peer", local.standalone);
		assert_false(local.peer_diskless);
	}
}

static void each_word_of_drbd_has_its_meaning(void **state)
{
	static const char *const disks[] = {"Inconsistent", "Outdated", "Consistent", "UpToDate"};
	for (enum drbd_disk disk = DRBD_DISK_UNUSABLE; disk <= DRBD_DISK_UP_TO_DATE; disk++) {
		struct drbd_resource r =
		    side_of("Primary", disks[disk], disk % 2 ? "Failed" : "Diskless");
		assert_int_equal(drbd_local_of(&r).disk, disk);
		assert_true(drbd_local_of(&r).peer_diskless);
		set(r.peers[0].connection, disk % 2 ? "" : "StandAlone");
		assert_true(drbd_local_of(&r).standalone);
	}
	FOR_VARIANTS("right outdated unknown role-bit")
	{
		struct drbd_resource r =
		    side_of("Primary", is("outdated") ? "Outdated" : "Consistent", NULL);
		r.volumes[0].generation = (struct drbd_generation){
		    .known = !is("unknown"), .bitmap = is("role-bit") ? 1 : 6};
		assert_only_in("right", drbd_local_of(&r).went_alone);
	}
}

static void only_a_suspended_primary_with_good_data_and_no_peer_is_frozen(void **state)
{
	FOR_VARIANTS("right secondary running connected bad-disk")
	{
		const struct drbd_local local = {
		    is("bad-disk") ? DRBD_DISK_CONSISTENT : DRBD_DISK_UP_TO_DATE,
		    .primary = !is("secondary"), .suspended = !is("running"),
		    .connected = is("connected")};
		assert_only_in("right", drbd_is_frozen(&local));
		assert_only_in("running", drbd_peer_misses_writes(&local));
	}
}

static void a_copy_beside_a_failed_disk_is_the_only_one(void **state)
{
	FOR_VARIANTS("primary peer-primary unused went-alone stale stale-alone peer-has-disk "
	             "own-failed")
	{
		const struct drbd_local local = {
		    is("stale stale-alone own-failed") ? DRBD_DISK_UNUSABLE : DRBD_DISK_UP_TO_DATE,
		    .connected = true,
		    .primary = is("primary stale peer-has-disk"),
		    .peer_primary = is("peer-primary"),
		    .went_alone = is("went-alone stale-alone"),
		    .diskless = is("own-failed"),
		    .peer_up_to_date = is("own-failed"),
		    .peer_diskless = !is("peer-has-disk own-failed")};
		assert_only_in("primary peer-primary went-alone stale-alone",
		               drbd_peer_misses_writes(&local));
		assert_only_in("stale stale-alone peer-has-disk", !drbd_may_share(&local));
	}
	assert_true(drbd_peer_misses_writes(&(struct drbd_local){.went_alone = true}));
	assert_false(drbd_peer_misses_writes(&(struct drbd_local){.primary = true}));
}

/* ---- marks and promotion ---- */

static void every_commit_gives_the_mark_a_value_that_it_never_had(void **state)
{
	struct drbd_row row = {.kind = DRBD_PER_DISK};
	assert_false(drbd_clear_peer(&row, 0, 0));
	drbd_outdate_peer(&row, 7, 0, DRBD_CLAIM, false);
	assert_true(drbd_clear_peer(&row, 0, 8));
	drbd_outdate_peer(&row, 9, 0, DRBD_CLAIM, false);
	assert_false(drbd_clear_peer(&row, 0, 8));
	drbd_outdate_peer(&row, 2, 0, DRBD_CLAIM,
	                  false); /* Versions start again after a restore. */
	assert_int_equal(row.copies[1].outdated, 11);
}

static void only_a_classic_stack_reports_from_a_marked_copy(void **state)
{
	FOR_VARIANTS("classic-report classic-claim per-disk-report")
	{
		struct drbd_row row = {.kind =
		                           is("per-disk-report") ? DRBD_PER_DISK : DRBD_CLASSIC};
		enum drbd_request request = is("classic-claim") ? DRBD_CLAIM : DRBD_REPORT;
		assert_int_equal(drbd_outdate_peer(&row, 1, 0, request, true), DRBD_GRANTED);
		assert_only_in("classic-report",
		               drbd_outdate_peer(&row, 1, 1, request, false) == DRBD_GRANTED);
	}
}

static void a_copy_is_promoted_only_if_it_is_current(void **state)
{
	FOR_VARIANTS("right marked marked-classic marked-classic-resync outdated unusable "
	             "peer-primary peer-primary-classic alone peer-diskless")
	{
		bool classic = is("marked-classic marked-classic-resync peer-primary-classic");
		struct drbd_row row = {.kind = classic ? DRBD_CLASSIC : DRBD_PER_DISK};
		struct drbd_local local = {DRBD_DISK_UP_TO_DATE, .connected = !is("alone"),
		                           .in_sync = is("right marked marked-classic"),
		                           .peer_primary = is("peer-primary peer-primary-classic"),
		                           .peer_diskless = is("peer-diskless")};
		row.copies[0].outdated = is("marked marked-classic marked-classic-resync");
		if (is("outdated unusable"))
			local.disk = is("outdated") ? DRBD_DISK_OUTDATED : DRBD_DISK_UNUSABLE;
		enum drbd_promotion answer = drbd_judge_promotion(&row, 0, &local);
		assert_only_in("right marked-classic peer-primary-classic", answer == DRBD_PROMOTE);
		assert_only_in("marked marked-classic-resync outdated",
		               answer == DRBD_REFUSE_OUTDATED);
		assert_only_in("alone peer-diskless", answer == DRBD_CLAIM_FIRST);
	}
}

static void a_disk_that_has_failed_is_promoted_only_once_it_is_proven_current(void **state)
{
	FOR_VARIANTS("with-peer primary alone consistent")
	{
		const struct drbd_row row = {.kind = DRBD_PER_DISK};
		const struct drbd_local local = {is("consistent") ? DRBD_DISK_CONSISTENT
		                                                  : DRBD_DISK_UP_TO_DATE,
		                                 .has_failed = true, .primary = is("primary"),
		                                 .connected = is("with-peer consistent")};
		assert_only_in("alone consistent",
		               drbd_judge_promotion(&row, 0, &local) == DRBD_REFUSE_FAILED);
	}
}

/* ---- the reconciler ---- */

static struct drbd_row row;
static struct drbd_situation s;
static struct drbd_progress p;

/* A Secondary in sync, with nothing left to do. */
static void begin(bool classic)
{
	row =
	    (struct drbd_row){.kind = classic ? DRBD_CLASSIC : DRBD_PER_DISK, .phase = DRBD_READY};
	s = (struct drbd_situation){.row = &row, .now = 1000 * SECOND, .has_master = true};
	s.local = (struct drbd_local){DRBD_DISK_UP_TO_DATE, .up = true, .connected = true,
	                              .peer_up_to_date = true, .in_sync = true};
	p = (struct drbd_progress){.brought_up = true,
	                           .stack_mapped = classic,
	                           .had_master = true,
	                           .failure_forgotten = true};
}

static void cut(void)
{
	s.local.connected = s.local.peer_up_to_date = s.local.in_sync = false;
}

/* The seconds until that step is due, or -1 if it is not within a minute. Others stay under way. */
static int due_in(enum drbd_task wanted)
{
	for (int seconds = 0; seconds <= 60; seconds++, s.now += SECOND) {
		for (enum drbd_task task; (task = drbd_next_task(&s, &p)) != DRBD_TASK_NONE;) {
			if (task == wanted)
				return seconds;
			drbd_task_begun(&p, task);
		}
	}
	return -1;
}

static void a_resource_that_is_down_is_brought_up_unless_somebody_works_on_it(void **state)
{
	FOR_VARIANTS("down up split replaced disconnected locked building first first-locked")
	{
		begin(false);
		s.local.up = is("up");
		s.split = is("split first");
		s.being_replaced = is("replaced");
		row.disconnected = is("disconnected");
		s.locked = is("locked first-locked");
		row.phase = is("building") ? DRBD_BUILDING : DRBD_READY;
		p.brought_up = !is("first first-locked");
		assert_int_equal(due_in(DRBD_TASK_BRING_UP), is("down") ? REPAIR : is("first") - 1);
	}
}

static void a_mark_is_cleared_only_after_a_resync(void **state)
{
	FOR_VARIANTS("right unmarked resyncing no-master both orphan both-orphan")
	{
		begin(false);
		row.copies[1].outdated = !is("unmarked");
		row.copies[0].outdated = is("both both-orphan");
		s.local.in_sync = !is("resyncing");
		s.has_master = !is("no-master");
		s.peer_is_orphan = is("orphan both-orphan");
		assert_only_in("right both orphan", drbd_next_task(&s, &p) == DRBD_TASK_CLEAR);
	}
}

static void a_primary_without_a_disk_knows_that_its_peer_is_current(void **state)
{
	FOR_VARIANTS("right secondary has-disk peer-behind split split-in-sync")
	{
		begin(false);
		row.copies[1].outdated = 1;
		s.local.in_sync = is("split-in-sync");
		s.local.primary = !is("secondary");
		s.local.diskless = !is("has-disk");
		s.local.peer_up_to_date = !is("peer-behind");
		s.split = is("split split-in-sync");
		assert_only_in("right split-in-sync", drbd_next_task(&s, &p) == DRBD_TASK_CLEAR);
	}
}

static void a_failure_is_forgotten_once_the_disk_is_proven_current(void **state)
{
	FOR_VARIANTS("in-sync primary secondary behind classic forgotten")
	{
		begin(is("classic"));
		p.failure_forgotten = is("forgotten");
		s.local.in_sync = is("in-sync classic forgotten");
		s.local.primary = is("primary behind");
		s.local.disk = is("behind") ? DRBD_DISK_CONSISTENT : DRBD_DISK_UP_TO_DATE;
		assert_only_in("in-sync primary",
		               drbd_next_task(&s, &p) == DRBD_TASK_FORGET_FAILURE);
	}
}

static void a_primary_without_its_peer_marks_it(void **state)
{
	FOR_VARIANTS("frozen frozen-classic frozen-split frozen-marked writes peer-marked marked "
	             "marked-classic marked-classic-secondary")
	{
		begin(is("frozen-classic marked-classic marked-classic-secondary"));
		cut();
		s.local.primary = !is("marked-classic-secondary");
		s.local.went_alone = !s.local.primary;
		s.local.suspended = is("frozen frozen-classic frozen-split frozen-marked");
		s.split = is("frozen-split");
		row.copies[0].outdated =
		    is("frozen-marked marked marked-classic marked-classic-secondary");
		row.copies[1].outdated = is("peer-marked");
		enum drbd_task task = drbd_next_task(&s, &p);
		assert_only_in("frozen", task == DRBD_TASK_RESUME);
		assert_only_in("writes marked-classic", task == DRBD_TASK_REPORT);
	}
}

static void a_classic_stack_waits_for_its_peer_before_it_goes_on_alone(void **state)
{
	FOR_VARIANTS("connected alone no-master marked mapped primary")
	{
		begin(true);
		drbd_task_done(&p, DRBD_TASK_BRING_UP, s.now);
		if (is("alone no-master marked"))
			cut();
		if (is("mapped"))
			drbd_task_done(&p, DRBD_TASK_MAP_STACK, s.now);
		s.has_master = !is("no-master");
		row.copies[0].outdated = is("marked");
		s.local.primary = is("primary");
		assert_only_in("primary", drbd_next_task(&s, &p) == DRBD_TASK_MAP_STACK);
		assert_int_equal(due_in(DRBD_TASK_PROMOTE),
		                 is("alone") ? DRBD_PEER_WAIT / SECOND : is("connected") - 1);
	}
}

static void frozen_io_is_failed_only_if_it_can_never_complete(void **state)
{
	FOR_VARIANTS("no-data marked-alone marked-connected current secondary running not-stopping "
	             "moved moved-current no-master")
	{
		begin(false);
		if (!is("marked-connected"))
			cut();
		s.local.disk = is("no-data") ? DRBD_DISK_UNUSABLE : DRBD_DISK_UP_TO_DATE;
		row.copies[0].outdated = !is("no-data current moved-current");
		s.local.primary = !is("secondary");
		s.local.suspended = !is("running");
		s.stopping = !is("not-stopping moved moved-current");
		s.placed_elsewhere = is("moved moved-current");
		s.has_master = !is("no-master");
		int wait = due_in(DRBD_TASK_FAIL_IO);
		assert_int_not_equal(wait, 0);
		assert_only_in("no-data marked-alone moved", wait > 0);
	}
}

static void a_disk_is_demoted_after_its_machine_has_stopped(void **state)
{
	FOR_VARIANTS("stopped ended runs busy by-hand two-primaries two-unsure")
	{
		begin(false);
		s.local.primary = true;
		s.machine_runs = is("stopped runs");
		s.machine_busy = is("ended busy");
		s.local.peer_primary = is("two-primaries two-unsure");
		s.has_master = p.had_master = !is("two-unsure");
		assert_only_in("two-primaries", drbd_next_task(&s, &p) != DRBD_TASK_NONE);
		s.machine_runs = is("runs");
		s.machine_busy = is("busy");
		int wait = due_in(DRBD_TASK_DEMOTE);
		assert_only_in("two-primaries", wait == 0);
		assert_only_in("stopped ended", wait > 0);
	}
}

static void a_new_daemon_tidies_up_once_its_ledger_is_current(void **state)
{
	FOR_VARIANTS("primary secondary no-master down")
	{
		begin(false);
		p.had_master = false;
		s.has_master = !is("no-master");
		s.local.up = !is("down");
		s.local.primary = !is("secondary");
		drbd_next_task(&s, &p);
		s.has_master = false;
		s.local.up = true;
		assert_only_in("primary", drbd_next_task(&s, &p) == DRBD_TASK_DEMOTE);
		drbd_task_done(&p, DRBD_TASK_DEMOTE, s.now);
		assert_only_in("primary secondary", due_in(DRBD_TASK_UNSHARE) == 0);
	}
}

static void two_primaries_are_forbidden_again_after_a_migration(void **state)
{
	FOR_VARIANTS("migrated were-two still-two only-peer never unsure")
	{
		begin(false);
		s.machine_runs = true;
		s.has_master = p.had_master = !is("unsure");
		s.migrating = is("migrated only-peer unsure");
		s.local.primary = !is("only-peer");
		s.local.peer_primary = is("were-two still-two only-peer");
		drbd_next_task(&s, &p);
		s.migrating = false;
		s.local.peer_primary = is("still-two only-peer");
		assert_only_in("migrated were-two only-peer", due_in(DRBD_TASK_UNSHARE) == 0);
	}
	begin(false);
	s.local.peer_primary = true;
	assert_int_equal(drbd_next_task(&s, &p), DRBD_TASK_NONE);
}

static void take(enum drbd_task task)
{
	s.now += 2 * SECOND;
	assert_int_equal(drbd_next_task(&s, &p), task);
	drbd_task_done(&p, task, s.now);
}

static void the_state_volume_is_attached_while_its_machine_runs(void **state)
{
	begin(false);
	s.holds_state = true;
	take(DRBD_TASK_NONE);
	s.machine_runs = s.local.peer_primary = true;
	take(DRBD_TASK_NONE);
	s.local.peer_primary = false;
	take(DRBD_TASK_PROMOTE);
	s.local.primary = true;
	take(DRBD_TASK_ATTACH_STATE);
	take(DRBD_TASK_NONE);
	s.machine_busy = true;
	take(DRBD_TASK_NONE);
	s.machine_busy = false;
	take(DRBD_TASK_ATTACH_STATE);
	s.local.primary = false;
	take(DRBD_TASK_PROMOTE);
	s.machine_runs = false;
	take(DRBD_TASK_DETACH_STATE);
	take(DRBD_TASK_DEMOTE);
	take(DRBD_TASK_NONE);
}

static void a_connection_is_repaired_unless_its_handshake_would_fail(void **state)
{
	FOR_VARIANTS("right marked-primary marked-secondary marked-diskless peer-marked-primary "
	             "peer-marked both-marked two-primaries two-classic two-migrating peer-primary "
	             "split locked replaced down first")
	{
		begin(is("two-classic"));
		cut();
		s.local.standalone = true;
		row.copies[0].outdated =
		    is("marked-primary marked-secondary marked-diskless both-marked");
		row.copies[1].outdated = is("peer-marked-primary peer-marked both-marked");
		s.local.primary = !is("marked-secondary peer-marked-primary peer-primary");
		s.local.disk = is("marked-diskless") ? DRBD_DISK_UNUSABLE : DRBD_DISK_UP_TO_DATE;
		s.peer = (struct drbd_local){
		    DRBD_DISK_UP_TO_DATE,
		    .primary = is("marked-secondary peer-marked-primary two-primaries "
		                  "two-classic two-migrating peer-primary")};
		s.migrating = is("two-migrating");
		s.split = is("split");
		s.locked = is("locked");
		s.being_replaced = is("replaced");
		s.local.up = !is("down");
		p.brought_up = !is("first");
		bool waits = is("marked-primary peer-marked-primary two-primaries split locked "
		                "replaced down first");
		assert_int_equal(due_in(DRBD_TASK_RECONNECT), waits ? -1 : REPAIR);
	}
}

static void a_disconnect_waits_for_a_migration(void **state)
{
	FOR_VARIANTS("right standalone migrating")
	{
		begin(false);
		row.disconnected = true;
		s.local.standalone = is("standalone");
		s.migrating = is("migrating");
		assert_only_in("right", due_in(DRBD_TASK_DISCONNECT) == 0);
	}
}

static void a_primary_that_stays_frozen_beside_good_data_is_thawed(void **state)
{
	FOR_VARIANTS("right secondary running alone no-data classic")
	{
		begin(is("classic"));
		s.local.primary = !is("secondary");
		s.local.suspended = !is("running");
		if (is("alone no-data"))
			cut();
		s.local.connected = !is("alone");
		s.local.disk = is("no-data") ? DRBD_DISK_UNUSABLE : DRBD_DISK_UP_TO_DATE;
		assert_int_equal(due_in(DRBD_TASK_THAW), is("right") ? REPAIR : -1);
	}
}

static void a_disk_is_attached_unless_the_machine_would_see_older_data(void **state)
{
	FOR_VARIANTS("goes-back secondary unmarked both-marked peer-current disconnected replaced")
	{
		begin(false);
		cut();
		s.local.diskless = true;
		s.local.primary = !is("secondary disconnected replaced");
		row.copies[0].outdated = !is("unmarked");
		row.copies[1].outdated = is("both-marked");
		s.local.peer_up_to_date = is("peer-current");
		row.disconnected = is("disconnected");
		s.being_replaced = is("replaced");
		assert_int_equal(due_in(DRBD_TASK_ATTACH_DISK),
		                 is("goes-back disconnected replaced") ? -1 : REPAIR);
	}
}

static void a_disk_that_fails_again_waits_longer_until_it_has_proven_itself(void **state)
{
	FOR_VARIANTS("soon after-probation never-in-sync")
	{
		begin(false);
		drbd_task_done(&p, DRBD_TASK_ATTACH_DISK, s.now);
		s.now += (is("soon") ? 500 : 600) * SECOND;
		s.local.in_sync = !is("never-in-sync");
		drbd_next_task(&s, &p);
		s.local.in_sync = false;
		s.local.diskless = true;
		assert_int_equal(due_in(DRBD_TASK_ATTACH_DISK),
		                 is("after-probation") ? REPAIR : 2 * REPAIR);
	}
	p.attachments = 20;
	s.now += 630 * SECOND;
	assert_int_equal(due_in(DRBD_TASK_ATTACH_DISK), 0);
}

static void each_repair_gives_its_own_state_time_to_change(void **state)
{
	for (enum drbd_task task = DRBD_TASK_BRING_UP; task < DRBD_TASK_BUILD_PEER; task++) {
		p = (struct drbd_progress){.down_since = 1,
		                           .standalone_since = 1,
		                           .diskless_since = 1,
		                           .stalled_since = 1};
		drbd_task_done(&p, task, SECOND);
		assert_int_equal(p.down_since == 0, task == DRBD_TASK_BRING_UP);
		assert_int_equal(p.standalone_since == 0, task == DRBD_TASK_RECONNECT);
		assert_int_equal(p.diskless_since == 0, task == DRBD_TASK_ATTACH_DISK);
		assert_int_equal(p.stalled_since == 0, task == DRBD_TASK_THAW);
		drbd_task_failed(&p, task, 0);
		instant first = p.not_before[task];
		assert_in_range(first, SECOND, 5 * SECOND);
		p.failures[task] = 100;
		drbd_task_failed(&p, task, 0);
		if (task != DRBD_TASK_RESUME)
			assert_in_range(p.not_before[task], first + 1,
			                (task == DRBD_TASK_RECONNECT ? 15 : 60) * SECOND);
	}
}

static void the_idle_side_of_a_migration_does_not_reconnect_without_a_disk(void **state)
{
	FOR_VARIANTS("right has-guest")
	{
		const struct drbd_row resource = {.kind = DRBD_PER_DISK, .phase = DRBD_READY};
		const struct drbd_situation waiting = {.row = &resource,
		                                       .local = {.up = true,
		                                                 .primary = true,
		                                                 .suspended = true,
		                                                 .connected = true,
		                                                 .diskless = true},
		                                       .peer_unreadable = true,
		                                       .placed_elsewhere = is("right")};
		p = (struct drbd_progress){.brought_up = true};
		assert_only_in("has-guest", drbd_next_task(&waiting, &p) == DRBD_TASK_THAW);
	}
}

static void a_refused_operation_is_requested_less_and_less_often(void **state)
{
	for (enum drbd_task task = DRBD_TASK_BUILD_PEER; task < DRBD_TASKS; task++) {
		p = (struct drbd_progress){0};
		for (int repeat = 0; repeat < 4; repeat++) {
			instant before = p.not_before[task];
			drbd_task_failed(&p, task, 0);
			assert_true(p.not_before[task] > before + 5 * SECOND);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_resource_is_in_sync_only_if_nothing_differs),
	    cmocka_unit_test(each_word_of_drbd_has_its_meaning),
	    cmocka_unit_test(only_a_suspended_primary_with_good_data_and_no_peer_is_frozen),
	    cmocka_unit_test(a_copy_beside_a_failed_disk_is_the_only_one),
	    cmocka_unit_test(every_commit_gives_the_mark_a_value_that_it_never_had),
	    cmocka_unit_test(only_a_classic_stack_reports_from_a_marked_copy),
	    cmocka_unit_test(a_copy_is_promoted_only_if_it_is_current),
	    cmocka_unit_test(a_disk_that_has_failed_is_promoted_only_once_it_is_proven_current),
	    cmocka_unit_test(a_resource_that_is_down_is_brought_up_unless_somebody_works_on_it),
	    cmocka_unit_test(a_mark_is_cleared_only_after_a_resync),
	    cmocka_unit_test(a_primary_without_a_disk_knows_that_its_peer_is_current),
	    cmocka_unit_test(a_failure_is_forgotten_once_the_disk_is_proven_current),
	    cmocka_unit_test(a_primary_without_its_peer_marks_it),
	    cmocka_unit_test(a_classic_stack_waits_for_its_peer_before_it_goes_on_alone),
	    cmocka_unit_test(frozen_io_is_failed_only_if_it_can_never_complete),
	    cmocka_unit_test(a_disk_is_demoted_after_its_machine_has_stopped),
	    cmocka_unit_test(a_new_daemon_tidies_up_once_its_ledger_is_current),
	    cmocka_unit_test(two_primaries_are_forbidden_again_after_a_migration),
	    cmocka_unit_test(the_state_volume_is_attached_while_its_machine_runs),
	    cmocka_unit_test(a_connection_is_repaired_unless_its_handshake_would_fail),
	    cmocka_unit_test(a_disconnect_waits_for_a_migration),
	    cmocka_unit_test(a_primary_that_stays_frozen_beside_good_data_is_thawed),
	    cmocka_unit_test(a_disk_is_attached_unless_the_machine_would_see_older_data),
	    cmocka_unit_test(a_disk_that_fails_again_waits_longer_until_it_has_proven_itself),
	    cmocka_unit_test(each_repair_gives_its_own_state_time_to_change),
	    cmocka_unit_test(the_idle_side_of_a_migration_does_not_reconnect_without_a_disk),
	    cmocka_unit_test(a_refused_operation_is_requested_less_and_less_often),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

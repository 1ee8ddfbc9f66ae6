/* What the reconciler does about a stalled peer, an empty generation and a missing copy. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "actions/drbd/disk_progress.h"
#include "actions/drbd/drbd.h"
#include "actions/drbd/drbd_tasks.h"

static struct drbd_row row;
static struct drbd_situation situation;
static struct drbd_progress progress;

/* A Primary that is the source of a resync. */
static int set_up(void **state)
{
	row = (struct drbd_row){.kind = DRBD_PER_DISK,
	                        .phase = DRBD_READY,
	                        .ends_compared = true,
	                        .copies = {{0}, {.outdated = 1}}};
	situation = (struct drbd_situation){
	    .row = &row,
	    .now = SECOND,
	    .has_master = true,
	    .local = {.up = true, .disk = DRBD_DISK_UP_TO_DATE, .primary = true, .connected = true},
	    .flow = {.known = true, .resyncing = true, .left = 1 << 30, .size = 1 << 30},
	};
	progress = (struct drbd_progress){.brought_up = true, .had_master = true};
	return 0;
}

/* Every task succeeds. Returns the seconds until that one, or -1 if it does not come in an hour. */
static int seconds_until(enum drbd_task wanted)
{
	for (int second = 0; second < 3600; second++, situation.now += SECOND) {
		enum drbd_task task = drbd_next_task(&situation, &progress);
		drbd_task_begun(&progress, task);
		drbd_task_done(&progress, task, situation.now);
		if (task == wanted)
			return second;
	}
	return -1;
}

static void set_connected(bool connected)
{
	situation.local.connected = situation.flow.resyncing = connected;
	situation.local.standalone = !connected;
}

static void the_pause_after_a_stall_doubles_up_to_a_limit(void **state)
{
	static const int pauses[] = {30, 60, 120, 240, 480, 960, 960};
	for (size_t i = 0; i < sizeof pauses / sizeof pauses[0]; i++) {
		assert_int_equal(seconds_until(DRBD_TASK_HOLD_OFF), DRBD_STALL_TIME / SECOND);
		set_connected(false);
		assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), pauses[i]);
		assert_true(progress.stall.stalled);
		set_connected(true);
	}
	situation.flow.resyncing = false;
	situation.local.in_sync = true;
	assert_int_equal(seconds_until(DRBD_TASK_HOLD_OFF), -1);
	assert_true(!progress.stall.stalled && progress.stall.strikes == 0);
}

static void a_bad_sector_of_the_peer_keeps_the_older_disk_detached(void **state)
{
	row.copies[0].outdated = 1;
	row.copies[1].outdated = 0;
	situation.flow.resyncing = false;
	situation.local = (struct drbd_local){
	    .up = true, .primary = true, .connected = true, .diskless = true, .suspended = true};
	assert_int_equal(seconds_until(DRBD_TASK_THAW), -1);
	situation.peer_unreadable = true;
	assert_int_equal(seconds_until(DRBD_TASK_THAW), 0);
	situation.local.suspended = false;
	situation.local.peer_up_to_date = true;
	assert_int_equal(seconds_until(DRBD_TASK_ATTACH_DISK), -1);
	situation.peer_unreadable = false;
	assert_int_equal(seconds_until(DRBD_TASK_ATTACH_DISK), 0);
}

static void a_bad_sector_is_probed_rarely_but_delays_no_connection(void **state)
{
	situation.flow.resyncing = false;
	progress.unreadable = true;
	drbd_task_failed(&progress, DRBD_TASK_RECONNECT, situation.now);
	assert_in_range(seconds_until(DRBD_TASK_RECONNECT), 60, 600);
	drbd_task_failed(&progress, DRBD_TASK_RECONNECT, situation.now);
	set_connected(false);
	assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), DRBD_REPAIR_DELAY / SECOND);
	drbd_next_task(&situation, &progress);
	drbd_task_failed(&progress, DRBD_TASK_RECONNECT, situation.now++);
	progress.unreadable = false;
	assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), DRBD_REPAIR_DELAY / SECOND);
}

static void an_operation_does_not_keep_a_resync_paused(void **state)
{
	situation.flow.resyncing = false;
	progress.unreadable = true;
	drbd_task_failed(&progress, DRBD_TASK_RECONNECT, situation.now);
	situation.locked = true;
	assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), 0);
	drbd_task_failed(&progress, DRBD_TASK_RECONNECT, situation.now);
	assert_in_range(seconds_until(DRBD_TASK_RECONNECT), 60, 600);
	set_connected(false);
	assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), -1);
}

static void an_operation_does_not_hasten_the_probe_of_a_disconnected_copy(void **state)
{
	set_connected(false);
	progress.unreadable = true;
	drbd_next_task(&situation, &progress);
	drbd_task_failed(&progress, DRBD_TASK_RECONNECT, situation.now++);
	situation.locked = true;
	drbd_next_task(&situation, &progress);
	situation.locked = false;
	assert_in_range(seconds_until(DRBD_TASK_RECONNECT), 60, 600);
}

static void each_pause_of_a_resync_is_probed_once(void **state)
{
	for (int obstacle = 0; obstacle < 3; obstacle++) {
		set_up(state);
		situation.flow.resyncing = false;
		situation.being_replaced = obstacle == 1;
		situation.locked = obstacle == 2;
		progress.brought_up = obstacle != 2;
		for (int pause = 0; pause < 2; pause++) {
			situation.local.resync_paused = false;
			assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), -1);
			situation.local.resync_paused = true;
			assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), 0);
			assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), -1);
		}
	}
}

static void a_copy_with_a_bad_sector_is_proven_current_by_a_live_report(void **state)
{
	for (int obstacle = 0; obstacle < 6; obstacle++) {
		set_up(state);
		set_connected(false);
		situation.local.primary = false;
		progress.unreadable = obstacle != 1;
		situation.local.went_alone = true;
		situation.peer_is_behind = obstacle != 2;
		situation.may_request = obstacle != 3;
		situation.has_master = obstacle != 4;
		row.copies[0].outdated = obstacle == 5;
		assert_int_equal(seconds_until(DRBD_TASK_FORGET_FAILURE) >= 5, obstacle == 0);
	}
}

static void each_failed_resync_to_the_primary_is_followed_by_an_announcement(void **state)
{
	situation.flow.resyncing = situation.local.primary = false;
	situation.local.went_alone = situation.local.peer_primary = true;
	for (situation.bitmap_generation = 2; situation.bitmap_generation < 5;
	     situation.bitmap_generation++) {
		situation.local.peer_diskless = false;
		assert_int_equal(seconds_until(DRBD_TASK_ANNOUNCE), -1);
		situation.local.peer_diskless = true;
		assert_int_equal(seconds_until(DRBD_TASK_ANNOUNCE), 0);
		assert_int_equal(seconds_until(DRBD_TASK_ANNOUNCE), -1);
	}
}

static void a_refused_primary_gets_its_incomplete_disk_unless_it_was_superseded(void **state)
{
	for (int obstacle = 0; obstacle < 6; obstacle++) {
		set_up(state);
		row.copies[0].outdated = 1;
		row.copies[1].outdated = 0;
		situation.local = (struct drbd_local){
		    .up = true, .primary = true, .diskless = true, .suspended = true};
		set_connected(false);
		situation.peer_bitmap_generation = obstacle == 1 ? 0 : 8;
		situation.peer.primary = obstacle == 2;
		situation.has_master = obstacle != 3;
		situation.stopping = obstacle == 4;
		situation.placed_elsewhere = obstacle == 5;
		assert_true(drbd_needs_peer_data(&situation));
		assert_int_equal(seconds_until(DRBD_TASK_ATTACH_DISK) >= 0, obstacle == 0);
	}
}

static void an_unrecorded_difference_is_saved_whichever_copy_is_marked(void **state)
{
	situation.flow.resyncing = false;
	situation.may_request = true;
	assert_int_equal(seconds_until(DRBD_TASK_COMPARE_ENDS), -1);
	situation.differing = 4096;
	row.copies[0].outdated = 1;
	assert_int_equal(seconds_until(DRBD_TASK_COMPARE_ENDS), DRBD_REPAIR_DELAY / SECOND);
	row.differing = 4096;
	assert_int_equal(seconds_until(DRBD_TASK_COMPARE_ENDS), -1);
	situation.differing = 0;
	situation.local.in_sync = true;
	assert_int_equal(seconds_until(DRBD_TASK_COMPARE_ENDS), -1);
	situation.differing = 4096;
	situation.local.in_sync = false;
	assert_int_equal(seconds_until(DRBD_TASK_COMPARE_ENDS), DRBD_REPAIR_DELAY / SECOND);
}

static void a_slow_resync_is_left_alone(void **state)
{
	for (int second = 0; second < 3600; second++, situation.now += SECOND) {
		situation.flow.left -= second % 15 == 0 ? 4096 : 0;
		assert_int_not_equal(drbd_next_task(&situation, &progress), DRBD_TASK_HOLD_OFF);
		assert_false(progress.stall.stalled);
	}
}

static void a_timeout_keeps_the_peer_out_until_drbd_connect(void **state)
{
	situation.flow.timeouts++;
	situation.locked = true;
	assert_int_equal(seconds_until(DRBD_TASK_HOLD_OFF), 0);
	situation.locked = false;
	set_connected(false);
	row.connect_request = 7;
	assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), DRBD_REPAIR_DELAY / SECOND);
}

static void a_peer_that_somebody_needs_is_not_dropped(void **state)
{
	for (int need = 0; need < 4; need++) {
		set_up(state);
		situation.local.peer_primary = need == 0;
		situation.local.disk = need == 1 ? DRBD_DISK_UNUSABLE : DRBD_DISK_UP_TO_DATE;
		row.copies[1].outdated = need != 2;
		row.kind = need == 3 ? DRBD_CLASSIC : DRBD_PER_DISK;
		assert_int_equal(seconds_until(DRBD_TASK_HOLD_OFF), -1);
		assert_true(progress.stall.stalled);
	}
}

static void only_an_unused_and_superseded_copy_is_rewound(void **state)
{
	for (int obstacle = 0; obstacle < 10; obstacle++) {
		set_up(state);
		set_connected(false);
		situation.split = situation.diverged = situation.local.went_alone = true;
		row.copies[0].outdated = obstacle != 1;
		row.copies[1].outdated = obstacle == 2;
		row.recovery = obstacle == 3;
		row.kind = obstacle == 4 ? DRBD_CLASSIC : DRBD_PER_DISK;
		situation.machine_runs = obstacle == 5;
		situation.machine_busy = obstacle == 6;
		situation.locked = obstacle == 7;
		situation.has_master = obstacle != 8;
		row.disconnected = obstacle == 9;
		assert_int_equal(seconds_until(DRBD_TASK_REWIND) >= 0, obstacle == 0);
	}
	assert_false(drbd_generation_is_empty(&(struct drbd_local){0}, 4096, false));
	assert_false(drbd_generation_is_empty(&(struct drbd_local){.primary = true}, 0, false));
}

static void a_missing_copy_is_built_when_its_host_is_there(void **state)
{
	set_connected(false);
	row.copies[1].missing = true;
	assert_int_equal(seconds_until(DRBD_TASK_RECONNECT), -1);
	assert_int_equal(seconds_until(DRBD_TASK_BUILD_PEER), -1);
	assert_false(drbd_clear_peer(&row, 0, row.copies[1].outdated));
	situation.may_request = true;
	assert_int_equal(seconds_until(DRBD_TASK_BUILD_PEER), 0);
	situation.side = 1;
	progress.brought_up = false;
	assert_int_equal(seconds_until(DRBD_TASK_BRING_UP), -1);
}

static void only_a_removal_that_was_ordered_is_finished(void **state)
{
	situation.may_request = row.copies[0].missing = true;
	row.phase = DRBD_REMOVING;
	assert_int_equal(seconds_until(DRBD_TASK_FINISH_REMOVAL), -1);
	memcpy(row.volume, DRBD_REMOVED_PREFIX, sizeof DRBD_REMOVED_PREFIX);
	assert_int_equal(seconds_until(DRBD_TASK_FINISH_REMOVAL), 0);
	row.phase = DRBD_READY;
	assert_int_equal(seconds_until(DRBD_TASK_FINISH_REMOVAL), -1);
}

static void a_changed_row_is_applied_once(void **state)
{
	situation.flow.resyncing = false;
	assert_int_equal(seconds_until(DRBD_TASK_ADJUST), -1);
	row.least_size = 1 << 20;
	assert_int_equal(seconds_until(DRBD_TASK_ADJUST), 0);
	assert_int_equal(seconds_until(DRBD_TASK_ADJUST), -1);
	row.copies[1].address[0] = '1';
	assert_int_equal(seconds_until(DRBD_TASK_ADJUST), 0);
}

static void failed_requests_are_read_from_the_log(void **state)
{
	struct drbd_io_error error;
	assert_true(drbd_io_error_parse(
	    "4,9,9,-;block drbd1000: local READ IO error sector 5600+8 on dm-0", &error));
	assert_true(error.minor == 1000 && error.offset == 2867200 && error.size == 4096);
	assert_true(drbd_io_error_parse(
	    "4,9,9,-;drbd essaim-1001/0 drbd1001: read: error=10 s=4096s", &error));
	assert_true(error.minor == 1001 && error.offset == 2 << 20 && error.size == 1 << 20);
	assert_false(drbd_io_error_parse(
	    "3,9,9,-;Buffer I/O error on dev drbd1000, IO error sector 8", &error));
	assert_false(
	    drbd_io_error_parse("4,9,9,-;block drbd1000: local READ IO error sector ", &error));
}

static void a_failed_write_is_noted_until_the_role_changes(void **state)
{
	static struct drbd_seen seen = {.resource_count = 1};
	struct drbd_resource *r = &seen.resources[0];
	*r = (struct drbd_resource){.volume_count = 1, .volumes = {{.minor = 1000}}};
	drbd_kernel_line(&seen,
	                 "Buffer I/O error on dev drbd1000, logical block 4, async page read");
	drbd_kernel_line(&seen,
	                 "Buffer I/O error on dev drbd100, logical block 4, lost async page write");
	assert_false(r->trouble.write_failed);
	drbd_kernel_line(
	    &seen, "Buffer I/O error on dev drbd1000, logical block 4, lost async page write");
	drbd_kernel_line(&seen, "block drbd1000: peer( Unknown -> Secondary )");
	assert_true(r->trouble.write_failed);
	drbd_kernel_line(&seen, "block drbd1000: role( Primary -> Secondary )");
	assert_false(r->trouble.write_failed);
}

static void a_disk_hangs_if_its_writes_wait_while_reads_complete(void **state)
{
	struct disk_progress disk = {0};
	struct disk_requests now = {.pending = {1, 1}};
	for (int i = 0; i <= DISK_HANG_SAMPLES; i++, now.completed[DISK_READS]++)
		assert_int_equal(disk_progress_note(&disk, &now), i == DISK_HANG_SAMPLES);
	now.completed[DISK_WRITES]++;
	assert_false(disk_progress_note(&disk, &now));
}

static void neither_an_idle_disk_nor_a_slow_one_hangs(void **state)
{
	struct disk_progress disk = {0};
	struct disk_requests now = {0};
	for (int i = 0; i < 100; i++) {
		now.pending[DISK_READS] = i > 50;
		now.completed[DISK_READS] += i > 50 && i % DISK_HANG_SAMPLES == 0;
		assert_false(disk_progress_note(&disk, &now));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup(the_pause_after_a_stall_doubles_up_to_a_limit, set_up),
	    cmocka_unit_test_setup(a_bad_sector_of_the_peer_keeps_the_older_disk_detached, set_up),
	    cmocka_unit_test_setup(a_bad_sector_is_probed_rarely_but_delays_no_connection, set_up),
	    cmocka_unit_test_setup(an_operation_does_not_keep_a_resync_paused, set_up),
	    cmocka_unit_test_setup(an_operation_does_not_hasten_the_probe_of_a_disconnected_copy,
	                           set_up),
	    cmocka_unit_test_setup(each_pause_of_a_resync_is_probed_once, set_up),
	    cmocka_unit_test_setup(each_failed_resync_to_the_primary_is_followed_by_an_announcement,
	                           set_up),
	    cmocka_unit_test_setup(
		a_refused_primary_gets_its_incomplete_disk_unless_it_was_superseded, set_up),
	    cmocka_unit_test_setup(an_unrecorded_difference_is_saved_whichever_copy_is_marked,
	                           set_up),
	    cmocka_unit_test_setup(a_copy_with_a_bad_sector_is_proven_current_by_a_live_report,
	                           set_up),
	    cmocka_unit_test_setup(a_slow_resync_is_left_alone, set_up),
	    cmocka_unit_test_setup(a_timeout_keeps_the_peer_out_until_drbd_connect, set_up),
	    cmocka_unit_test_setup(a_peer_that_somebody_needs_is_not_dropped, set_up),
	    cmocka_unit_test_setup(only_an_unused_and_superseded_copy_is_rewound, set_up),
	    cmocka_unit_test_setup(a_missing_copy_is_built_when_its_host_is_there, set_up),
	    cmocka_unit_test_setup(only_a_removal_that_was_ordered_is_finished, set_up),
	    cmocka_unit_test_setup(a_changed_row_is_applied_once, set_up),
	    cmocka_unit_test_setup(failed_requests_are_read_from_the_log, set_up),
	    cmocka_unit_test(a_disk_hangs_if_its_writes_wait_while_reads_complete),
	    cmocka_unit_test(neither_an_idle_disk_nor_a_slow_one_hangs),
	    cmocka_unit_test(a_failed_write_is_noted_until_the_role_changes),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

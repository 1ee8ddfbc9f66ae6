/*
 * The reconciler of a managed DRBD resource, over all its states, and its pauses.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include "actions/drbd/drbd_tasks.h"

#include <cmocka.h>

#define BIT(task) (1U << (task))

static struct drbd_row row;

static struct drbd_situation situation(struct drbd_local local)
{
	row = (struct drbd_row){.kind = DRBD_PER_DISK, .phase = DRBD_READY};
	return (struct drbd_situation){
	    .row = &row, .now = SECOND, .local = local, .has_master = true};
}

/* The tasks of half a minute in which every task fails and the state stays. */
static unsigned tasks_tried(struct drbd_situation s)
{
	struct drbd_progress progress = {.brought_up = true};
	unsigned tried = 0;
	for (int second = 0; second < 30; second++, s.now += SECOND) {
		enum drbd_task task = drbd_next_task(&s, &progress);
		if (task != DRBD_TASK_NONE)
			drbd_task_failed(&progress, task, s.now);
		tried |= BIT(task);
	}
	return tried;
}

static bool take_flag(unsigned *bits)
{
	bool flag = *bits & 1;
	*bits >>= 1;
	return flag;
}

#define STATE_BITS 14

static struct drbd_situation numbered_state(unsigned bits)
{
	struct drbd_situation s = situation((struct drbd_local){.up = true, .disk = bits & 3});
	bits >>= 2;
	s.peer.up = true;
	s.local.diskless = take_flag(&bits) && s.local.disk == DRBD_DISK_UNUSABLE;
	s.local.primary = take_flag(&bits);
	s.local.suspended = take_flag(&bits) && s.local.primary;
	s.local.connected = take_flag(&bits);
	s.local.standalone = take_flag(&bits) && !s.local.connected;
	s.local.peer_up_to_date = take_flag(&bits) && s.local.connected;
	s.has_master = take_flag(&bits);
	s.machine_runs = take_flag(&bits);
	s.split = take_flag(&bits);
	row.copies[0].outdated = take_flag(&bits);
	row.copies[1].outdated = take_flag(&bits);
	row.disconnected = take_flag(&bits);
	return s;
}

static void every_broken_state_has_a_way_out(void **state)
{
	const unsigned harmless = BIT(DRBD_TASK_NONE) | BIT(DRBD_TASK_REPORT);
	for (unsigned bits = 0; bits < 1U << STATE_BITS; bits++) {
		struct drbd_situation s = numbered_state(bits);
		unsigned tried = tasks_tried(s);
		bool stale_primary =
		    s.local.primary && row.copies[0].outdated != 0 && row.copies[1].outdated == 0;
		bool repairs = !s.split && !row.disconnected;
		assert_true(!s.split || (tried & ~harmless) == 0);
		assert_int_equal((tried & BIT(DRBD_TASK_RECONNECT)) != 0,
		                 repairs && s.local.standalone &&
		                     !(stale_primary && s.local.disk != DRBD_DISK_UNUSABLE));
		assert_int_equal((tried & BIT(DRBD_TASK_ATTACH_DISK)) != 0,
		                 (repairs || (!s.split && s.local.suspended)) && s.local.diskless &&
		                     !(tried & BIT(DRBD_TASK_THAW)) &&
		                     !(stale_primary && !s.local.peer_up_to_date));
		assert_int_equal((tried & BIT(DRBD_TASK_DISCONNECT)) != 0,
		                 !s.split && row.disconnected && !s.local.standalone);
		assert_int_equal((tried & BIT(DRBD_TASK_CLEAR)) != 0,
		                 s.has_master && !s.split && row.copies[1].outdated != 0 &&
		                     s.local.primary && s.local.diskless &&
		                     s.local.peer_up_to_date);
		assert_false(tried & BIT(DRBD_TASK_FAIL_IO));
	}
}

static void a_resource_that_is_down_comes_up_again(void **state)
{
	struct drbd_situation s = situation((struct drbd_local){0});
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_BRING_UP));
	s.being_replaced = true;
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_BRING_UP));
}

static void a_secondary_that_went_on_alone_marks_its_peer(void **state)
{
	struct drbd_situation s = situation(
	    (struct drbd_local){.up = true, .disk = DRBD_DISK_CONSISTENT, .went_alone = true});
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_REPORT));
	row.copies[0].outdated = 1;
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_REPORT));
}

static void the_first_of_two_failed_disks_does_not_mark_the_other(void **state)
{
	struct drbd_situation s = situation((struct drbd_local){
	    .up = true, .disk = DRBD_DISK_UP_TO_DATE, .connected = true, .peer_diskless = true});
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_REPORT));
	s.local.peer_primary = true;
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_REPORT));
}

static void both_marks_stay_until_both_copies_are_reclaimed(void **state)
{
	struct drbd_situation s = situation((struct drbd_local){.up = true, .in_sync = true});
	row.copies[0].outdated = row.copies[1].outdated = 1;
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_CLEAR));
	s.peer_is_orphan = true;
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_CLEAR));
}

static void waiting_io_fails_only_for_a_machine_that_is_being_stopped(void **state)
{
	struct drbd_situation s = situation(
	    (struct drbd_local){.up = true, .primary = true, .suspended = true, .diskless = true});
	s.machine_runs = s.machine_busy = true;
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_FAIL_IO));
	s.stopping = true;
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_FAIL_IO));
	s.local.connected = s.local.peer_up_to_date = true;
	assert_int_equal(tasks_tried(s) & (BIT(DRBD_TASK_FAIL_IO) | BIT(DRBD_TASK_THAW)),
	                 BIT(DRBD_TASK_THAW));
}

static void a_secondary_reconnects_once_after_the_primary_has_waited_for_data(void **state)
{
	struct drbd_situation s = situation((struct drbd_local){.up = true,
	                                                        .diskless = true,
	                                                        .connected = true,
	                                                        .peer_primary = true,
	                                                        .peer_up_to_date = true});
	const struct drbd_local one_disk = s.local;
	s.has_master = false;
	struct drbd_progress progress = {.brought_up = true, .seen_up = true};
	assert_int_equal(drbd_next_task(&s, &progress), DRBD_TASK_NONE);
	s.local.peer_diskless = true;
	s.local.peer_up_to_date = false;
	assert_int_equal(drbd_next_task(&s, &progress), DRBD_TASK_NONE);
	s.local = one_disk;
	assert_int_equal(drbd_next_task(&s, &progress), DRBD_TASK_THAW_PEER);
	drbd_task_done(&progress, DRBD_TASK_THAW_PEER, s.now);
	s.now += 3 * SECOND;
	assert_int_equal(drbd_next_task(&s, &progress), DRBD_TASK_NONE);

	/* A new daemon has not seen what happened, but it does not interrupt a resync. */
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_THAW_PEER));
	struct drbd_row primary_marked = *s.row;
	primary_marked.copies[1 - s.side].outdated = 1;
	struct drbd_situation marked = s;
	marked.row = &primary_marked;
	assert_false(tasks_tried(marked) & BIT(DRBD_TASK_THAW_PEER));
	s.local.diskless = false;
	s.local.receives_resync = true;
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_THAW_PEER));
}

static void a_secondary_without_a_disk_stays_away_from_a_waiting_primary(void **state)
{
	for (int change = 0; change < 5; change++) {
		struct drbd_situation s = situation(
		    (struct drbd_local){.up = true, .standalone = true, .diskless = change != 1});
		s.peer = (struct drbd_local){
		    .up = true, .primary = true, .suspended = change != 2, .diskless = change != 3};
		s.may_request = change != 4;
		assert_int_equal((tasks_tried(s) & BIT(DRBD_TASK_RECONNECT)) != 0, change != 0);
	}
}

static void a_waiting_primary_does_not_connect_while_neither_host_has_a_disk(void **state)
{
	const unsigned either = BIT(DRBD_TASK_DISCONNECT) | BIT(DRBD_TASK_RECONNECT);
	struct drbd_situation s = situation(
	    (struct drbd_local){.up = true, .primary = true, .suspended = true, .diskless = true});
	s.peer = (struct drbd_local){.up = true, .diskless = true};
	assert_int_equal(tasks_tried(s) & either, 0); /* That report may be old. */
	s.may_request = true;
	assert_int_equal(tasks_tried(s) & either, BIT(DRBD_TASK_DISCONNECT));
	s.locked = true;
	assert_int_equal(tasks_tried(s) & either, BIT(DRBD_TASK_DISCONNECT));
	s.locked = false;
	s.local.standalone = true;
	assert_int_equal(tasks_tried(s) & either, 0);
	s.peer.diskless = false;
	assert_int_equal(tasks_tried(s) & either, BIT(DRBD_TASK_RECONNECT));
	s.peer_is_behind = true;
	assert_int_equal(tasks_tried(s) & either, 0);
	s.peer_is_behind = false;
	s.peer.disk = DRBD_DISK_OUTDATED;
	assert_int_equal(tasks_tried(s) & either, 0);
	s.peer = (struct drbd_local){0};
	assert_int_equal(tasks_tried(s) & either, BIT(DRBD_TASK_RECONNECT));
	row.copies[1].outdated = 1;
	assert_int_equal(tasks_tried(s) & either, 0);
}

static void a_returned_disk_resumes_only_if_it_went_on_alone(void **state)
{
	struct drbd_situation s = situation((struct drbd_local){
	    .up = true, .primary = true, .suspended = true, .disk = DRBD_DISK_CONSISTENT});
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_RESUME));
	s.local.went_alone = true;
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_RESUME));
	row.copies[0].outdated = 1;
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_RESUME));
}

static void a_disk_that_keeps_failing_is_attached_less_often(void **state)
{
	struct drbd_situation s = situation((struct drbd_local){.up = true, .diskless = true});
	struct drbd_progress progress = {.brought_up = true};
	int attached = 0;
	for (; s.now < 3600 * SECOND; s.now += SECOND) {
		enum drbd_task task = drbd_next_task(&s, &progress);
		drbd_task_done(&progress, task, s.now);
		attached += task == DRBD_TASK_ATTACH_DISK;
	}
	assert_in_range(attached, 8, 12);
}

static void a_disk_that_has_failed_is_not_promoted_alone_until_it_is_proven_current(void **state)
{
	struct drbd_situation s = situation(
	    (struct drbd_local){.up = true, .disk = DRBD_DISK_UP_TO_DATE, .has_failed = true});
	assert_int_equal(drbd_judge_promotion(&row, 0, &s.local), DRBD_REFUSE_FAILED);
	s.local.connected = s.local.peer_diskless = true;
	assert_int_equal(drbd_judge_promotion(&row, 0, &s.local), DRBD_REFUSE_FAILED);
	assert_false(tasks_tried(s) & BIT(DRBD_TASK_FORGET_FAILURE));
	s.local.peer_diskless = false;
	s.local.in_sync = true;
	assert_int_equal(drbd_judge_promotion(&row, 0, &s.local), DRBD_PROMOTE);
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_FORGET_FAILURE));
	s.locked = true;
	assert_true(tasks_tried(s) & BIT(DRBD_TASK_FORGET_FAILURE));
}

static void an_attachment_without_a_reply_is_cancelled(void **state)
{
	const unsigned cancel = BIT(DRBD_TASK_CANCEL_ATTACHMENT);
	struct drbd_situation s = situation((struct drbd_local){
	    .up = true, .negotiating = true, .connected = true, .peer_up_to_date = true});
	struct drbd_progress progress = {.brought_up = true, .seen_up = true};
	assert_int_equal(drbd_next_task(&s, &progress), DRBD_TASK_NONE);
	assert_true(tasks_tried(s) & cancel);

	/* An operation keeps its attachment, unless a guest waits for it. */
	s.locked = true;
	assert_false(tasks_tried(s) & cancel);
	s.local.primary = true;
	assert_true(tasks_tried(s) & cancel);

	/* This may be the only disk that works. */
	s.local.peer_up_to_date = false;
	assert_false(tasks_tried(s) & cancel);
	s.local.peer_diskless = true;
	assert_false(tasks_tried(s) & cancel);
}

static void a_refused_disk_interrupts_the_primary_only_if_it_can_claim(void **state)
{
	struct drbd_situation s = situation((struct drbd_local){.up = true,
	                                                        .diskless = true,
	                                                        .connected = true,
	                                                        .peer_primary = true,
	                                                        .peer_up_to_date = true});
	struct drbd_progress progress = {.brought_up = true, .seen_up = true};
	drbd_task_done(&progress, DRBD_TASK_CANCEL_ATTACHMENT, s.now);
	for (int second = 0; second < 40; second++, s.now += SECOND) {
		int obstacle = second / 10;
		s.has_master = obstacle != 0;
		s.may_request = obstacle != 1;
		s.machine_busy = obstacle == 2;
		row.copies[1].outdated = obstacle == 3;
		enum drbd_task task = drbd_next_task(&s, &progress);
		assert_int_not_equal(task, DRBD_TASK_ATTACH_DISK);
		drbd_task_done(&progress, task, s.now);
	}
	row.copies[1].outdated = 0;
	assert_int_equal(drbd_next_task(&s, &progress), DRBD_TASK_ATTACH_DISK);
	assert_true(progress.disk_refused);

	s.local = (struct drbd_local){.up = true, .disk = DRBD_DISK_CONSISTENT};
	drbd_next_task(&s, &progress);
	assert_false(progress.disk_refused);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_broken_state_has_a_way_out),
	    cmocka_unit_test(a_resource_that_is_down_comes_up_again),
	    cmocka_unit_test(a_secondary_that_went_on_alone_marks_its_peer),
	    cmocka_unit_test(the_first_of_two_failed_disks_does_not_mark_the_other),
	    cmocka_unit_test(both_marks_stay_until_both_copies_are_reclaimed),
	    cmocka_unit_test(waiting_io_fails_only_for_a_machine_that_is_being_stopped),
	    cmocka_unit_test(a_secondary_reconnects_once_after_the_primary_has_waited_for_data),
	    cmocka_unit_test(a_waiting_primary_does_not_connect_while_neither_host_has_a_disk),
	    cmocka_unit_test(a_secondary_without_a_disk_stays_away_from_a_waiting_primary),
	    cmocka_unit_test(a_returned_disk_resumes_only_if_it_went_on_alone),
	    cmocka_unit_test(an_attachment_without_a_reply_is_cancelled),
	    cmocka_unit_test(a_refused_disk_interrupts_the_primary_only_if_it_can_claim),
	    cmocka_unit_test(a_disk_that_keeps_failing_is_attached_less_often),
	    cmocka_unit_test(
		a_disk_that_has_failed_is_not_promoted_alone_until_it_is_proven_current),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

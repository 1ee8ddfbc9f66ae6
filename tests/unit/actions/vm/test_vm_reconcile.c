/*
 * The reconciler over all its situations, and what it is given: former hosts, operations on dead
 * nodes, the choice of a host and the published answers.
 */
#include "actions/vm/ha/vm_reconcile.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "actions/vm/ha/guard.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/ha/vm_wanted.h"
#include "proto/text/text.h"

static uint32_t digit(uint32_t *number, uint32_t base)
{
	uint32_t value = *number % base;
	*number /= base;
	return value;
}

/* False: there are no more. */
static bool situation(uint32_t number, struct vm_situation *s)
{
	*s = (struct vm_situation){.wanted = (enum vm_wanted)digit(&number, 3)};
	s->observed = (enum vm_observed)digit(&number, 4);
	s->proof = (enum leave_proof)digit(&number, LEAVE_PROOFS);
	s->attempts = digit(&number, 5);
	bool *const flags[] = {&s->ha,           &s->armed,       &s->presumed,
	                       &s->locked,       &s->own,         &s->observed_is_current,
	                       &s->records,      &s->due_at_boot, &s->permitted,
	                       &s->host_stops,   &s->needs_fence, &s->may_fence,
	                       &s->kernel_silent};
	for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++)
		*flags[i] = digit(&number, 2);
	return number == 0;
}

static void check_host(const struct vm_situation *s, struct vm_decision d, bool wanted)
{
	bool free = !s->locked && s->observed_is_current;
	bool due = wanted || s->due_at_boot;
	bool starts = d.step == VM_STEP_START || d.step == VM_STEP_START_ELSEWHERE;
	bool stopped =
	    s->observed == VM_OBSERVED_POWERED_OFF || (s->observed == VM_OBSERVED_OFF && !due);
	bool records = free && s->ha && s->records;
	assert_int_equal(starts, due && free && s->observed == VM_OBSERVED_OFF && s->permitted &&
	                             !s->host_stops);
	assert_int_equal(d.step == VM_STEP_START_ELSEWHERE, starts && s->ha && s->attempts == 3);
	assert_int_equal(d.step == VM_STEP_RECORD_OFF,
	                 records && stopped && s->wanted != VM_WANTED_OFF);
	assert_int_equal(d.step == VM_STEP_RECORD_RUNNING, records &&
	                                                       s->observed == VM_OBSERVED_RUNNING &&
	                                                       s->wanted != VM_WANTED_RUNNING);
	assert_int_equal(vm_status_is_down(d.status),
	                 due && !stopped && s->observed != VM_OBSERVED_RUNNING);
	assert_int_equal(d.status == VM_STATUS_UNKNOWN, s->observed == VM_OBSERVED_RUNNING);
	assert_int_equal(d.status == VM_STATUS_START_FAILS, starts && s->attempts > 1);
}

static void check_master(const struct vm_situation *s, struct vm_decision d, bool wanted)
{
	bool unfenced = s->proof == LEAVE_WAITED && s->needs_fence;
	bool waits = wanted && s->armed && s->proof == LEAVE_NOT;
	assert_int_equal(d.step == VM_STEP_START_ELSEWHERE,
	                 wanted && leave_is_sure(s->proof) && !unfenced && !s->locked);
	assert_int_equal(d.step == VM_STEP_FENCE,
	                 s->may_fence && ((waits && s->kernel_silent) || (wanted && unfenced)));
	assert_int_equal(d.step == VM_STEP_KNOCK, s->may_fence && waits && !s->kernel_silent);
	assert_int_equal(vm_status_is_down(d.status), wanted && s->proof != LEAVE_ASKED);
	assert_int_equal(d.status == VM_STATUS_PERMIT_WAIT, waits);
}

static void every_situation_has_the_right_step_or_a_reason(void **state)
{
	struct vm_situation s;
	for (uint32_t number = 0; situation(number, &s); number++) {
		bool wanted = s.ha && (s.wanted == VM_WANTED_RUNNING ||
		                       (s.wanted == VM_WANTED_UNKNOWN && s.presumed));
		(s.own ? check_host : check_master)(&s, vm_reconcile(&s), wanted);
	}
}

/* ---- a cluster of the voters 1 to 3 and the member 4, with "web" armed on 1 ---- */

static struct {
	enum reachability states[4];
	duration wait;
	uint32_t level;
	struct vm_row row;
	uint8_t answers[5][VM_ANSWER_SIZE];
} cluster;

static bool member(void *context, uint32_t position, struct engine_member *out)
{
	if (position >= 4)
		return false;
	*out = (struct engine_member){
	    .id = position + 1, .state = cluster.states[position], .voter = position < 3};
	return true;
}

static bool row(void *context, enum registry_kind kind, struct bytes name, struct registry_row *out)
{
	static uint8_t value[VM_ROW_MAX];
	*out = (struct registry_row){
	    .bytes = {value, vm_row_encode(&cluster.row, value, sizeof value)}};
	return kind == REGISTRY_MACHINE;
}

static bool no_rows(void *context, enum registry_kind kind, uint32_t *cursor,
                    struct registry_row *out)
{
	return false;
}

static bool fact(void *context, node_id owner, struct bytes key, struct fact_view *out)
{
	out->value = (struct bytes){cluster.answers[owner], VM_ANSWER_SIZE};
	return bytes_are(key, FACT_KEY_VM_STATUS);
}

static duration permit_wait(void *context, node_id host)
{
	return cluster.wait;
}

static uint32_t level(void *context)
{
	return cluster.level;
}

static const struct engine_view view = {.member = member,
                                        .row = row,
                                        .next_row = no_rows,
                                        .fact = fact,
                                        .permit_wait = permit_wait,
                                        .level = level};

static int set_up(void **state)
{
	memset(&cluster, 0, sizeof cluster);
	for (size_t i = 0; i < 4; i++)
		cluster.states[i] = REACHABLE;
	cluster.wait = SECOND;
	cluster.level = VM_WANTED_LEVEL;
	cluster.row = (struct vm_row){.name = "web",
	                              .uuid = {{1}},
	                              .node = 1,
	                              .restart = true,
	                              .armed = 1,
	                              .definition = text_bytes("<domain/>")};
	return 0;
}

static void a_silent_former_host_is_not_believed(void **state)
{
	const struct engine_member silent = {.id = 1, .state = UNREACHABLE};
	struct vm_row *web = &cluster.row;
	vm_row_move(&view, web, 2);
	vm_row_move(&view, web, 3);
	assert_true(vm_report_is_outdated(&view, &silent, web));
	assert_false(vm_report_is_outdated(
	    &view, &(struct engine_member){.id = 1, .state = REACHABLE}, web));
	assert_false(vm_report_is_outdated(
	    &view, &(struct engine_member){.id = 4, .state = UNREACHABLE}, web));
	vm_row_move(&view, web, 1);
	assert_int_equal(web->former_host_count, 2);
	assert_false(vm_report_is_outdated(&view, &silent, web));
	for (node_id to = 10; to < 40; to++)
		vm_row_move(&view, web, to);
	assert_int_equal(web->former_host_count, VM_FORMER_HOSTS_MAX);
	assert_int_equal(web->former_hosts[0], 39 - VM_FORMER_HOSTS_MAX);
}

static void nothing_new_is_written_during_an_upgrade(void **state)
{
	const struct engine_member silent = {.id = 1, .state = UNREACHABLE};
	cluster.level = VM_WANTED_LEVEL - 1;
	vm_row_move(&view, &cluster.row, 2);
	assert_false(vm_want(&view, &cluster.row, VM_WANTED_RUNNING));
	assert_int_equal(cluster.row.former_host_count, 0);
	assert_false(vm_report_is_outdated(&view, &silent, &cluster.row));
	cluster.wait = 0;
	assert_true(vm_report_is_outdated(&view, &silent, &cluster.row));
}

static enum silence_action silence(node_id node, duration unanswered)
{
	char memo[OPERATION_MEMO_MAX + 1] = "name=web\n";
	struct step_why why;
	const struct step_context context = {.view = &view, .memo = memo, .unanswered = unanswered};
	enum silence_action action = vm_silence(&context, node, &why);
	assert_int_equal(vm_node_was_lost(&context), action == SILENCE_FAIL);
	assert_int_equal(vm_stop_silence(&context, node, &why),
	                 action == SILENCE_FAIL ? SILENCE_SKIP : SILENCE_WAIT);
	return action;
}

static void an_operation_is_closed_only_as_far_as_the_proof_reaches(void **state)
{
	cluster.states[0] = UNREACHABLE;
	assert_int_equal(silence(1, 3600 * SECOND), SILENCE_WAIT);
	assert_int_equal(silence(2, 14 * SECOND), SILENCE_WAIT);
	assert_int_equal(silence(2, 15 * SECOND), SILENCE_FAIL);
	cluster.wait = 0;
	assert_int_equal(silence(1, 0), SILENCE_FAIL);
	cluster.row.armed = 0;
	assert_int_equal(silence(1, 3600 * SECOND), SILENCE_WAIT);
	assert_int_equal(silence(2, 3600 * SECOND), SILENCE_WAIT);
}

static void hosts_are_tried_by_their_free_memory(void **state)
{
	static struct placement_hosts hosts = {
	    4, {{.free_bytes = 5}, {.free_bytes = 9}, {.free_bytes = 5}, {.free_bytes = 99}}};
	static const ptrdiff_t order[] = {1, 0, 2, 1};
	failover_offer(&hosts, 7);
	for (uint32_t skip = 0; skip < 4; skip++)
		assert_int_equal(placement_best(&hosts, 0, skip) - hosts.list, order[skip]);
	failover_offer(&hosts, 0);
	assert_null(placement_best(&hosts, 0, 0));
}

static void a_majority_must_be_left(void **state)
{
	assert_true(failover_has_majority(&view, 1));
	cluster.states[2] = UNREACHABLE;
	assert_false(failover_has_majority(&view, 1));
	assert_true(failover_has_majority(&view, 4));
}

static enum vm_status status_after(node_id publisher, enum vm_status status)
{
	vm_answer_encode(&(struct vm_answer){cluster.row.uuid, status, 2},
	                 cluster.answers[publisher]);
	return vm_status_of(&view, &cluster.row, 3).status;
}

static void an_old_answer_never_says_protected(void **state)
{
	assert_int_equal(vm_status_of(&view, &cluster.row, 3).status, VM_STATUS_UNKNOWN);
	assert_int_equal(status_after(1, (enum vm_status)200), VM_STATUS_UNKNOWN);
	assert_int_equal(status_after(1, VM_STATUS_PROTECTED), VM_STATUS_PROTECTED);
	assert_int_equal(status_after(3, VM_STATUS_LOCKED), VM_STATUS_LOCKED);
	assert_int_equal(status_after(3, VM_STATUS_STOPPED), VM_STATUS_PROTECTED);
	cluster.states[1] = UNREACHABLE;
	assert_int_equal(status_after(1, VM_STATUS_PROTECTED), VM_STATUS_UNKNOWN);
	cluster.states[0] = UNREACHABLE;
	assert_int_equal(status_after(1, VM_STATUS_PROTECTED), VM_STATUS_PERMIT_WAIT);
	cluster.row.armed = 0;
	assert_int_equal(status_after(1, VM_STATUS_PROTECTED), VM_STATUS_NEEDS_PROOF);
	cluster.states[0] = cluster.states[1] = REACHABLE;
	assert_int_equal(status_after(1, VM_STATUS_PROTECTED), VM_STATUS_NOT_ARMED);
}

static void a_restarting_hand_gets_the_rest_of_the_permit_and_no_more(void **state)
{
	const struct deadline until = {30 * SECOND, 30 * SECOND};
	for (instant at = 0; at < 35 * SECOND; at += 250 * MILLISECOND) {
		const struct now now = {.boot = at, .raw = at};
		struct guard g = {0};
		guard_permit(&g, &now, &until);
		guard_watchdog(&g, 4 * SECOND, 6 * SECOND);
		duration timeout = guard_extension(&g, &now);
		assert_true(timeout == 0
		                ? at > 26 * SECOND
		                : at + timeout > 32 * SECOND && at + timeout < 34 * SECOND);
		g.extended = true;
		assert_int_equal(guard_extension(&g, &now), 0);
		assert_int_equal(guard_next(&g, &now), at < 30 * SECOND ? GUARD_REST : GUARD_HALT);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_situation_has_the_right_step_or_a_reason),
	    cmocka_unit_test_setup(a_silent_former_host_is_not_believed, set_up),
	    cmocka_unit_test_setup(nothing_new_is_written_during_an_upgrade, set_up),
	    cmocka_unit_test_setup(an_operation_is_closed_only_as_far_as_the_proof_reaches, set_up),
	    cmocka_unit_test(hosts_are_tried_by_their_free_memory),
	    cmocka_unit_test_setup(a_majority_must_be_left, set_up),
	    cmocka_unit_test_setup(an_old_answer_never_says_protected, set_up),
	    cmocka_unit_test(a_restarting_hand_gets_the_rest_of_the_permit_and_no_more),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

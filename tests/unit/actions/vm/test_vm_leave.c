/*
 * A machine leaves the node that it is placed on only if something proves that it does not run there; and which proof
 * that was stays with the operation.
 */
#include "actions/vm/migration/vm_leave.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "proto/text/arguments.h"

/* All sixteen: a host that answers is asked, whatever else is known; without any proof the machine stays. */
static void a_host_that_answers_is_asked_and_one_without_proof_keeps_its_machines(void **state)
{
	for (unsigned bits = 0; bits < 16; bits++) {
		struct leave_evidence e = {.answers = bits & 1, .fenced = bits & 2, .waited_out = bits & 4, .declared = bits & 8};
		enum leave_proof proof = leave_judge(&e);
		assert_int_equal(proof == LEAVE_ASKED, e.answers);
		assert_int_equal(proof == LEAVE_NOT, bits == 0);
		assert_true(proof != LEAVE_FENCED || e.fenced);
		assert_true(proof != LEAVE_WAITED || e.waited_out);
		assert_true(proof != LEAVE_DECLARED || (e.declared && !e.fenced && !e.waited_out)); /* a person's word counts least */
	}
}

static void the_memo_says_which_host_it_left_and_why(void **state)
{
	char memo[OPERATION_MEMO_MAX + 1] = "";
	assert_int_equal(leave_read(memo).proof, LEAVE_NOT);
	assert_true(memo_set(memo, "name", "web"));
	for (enum leave_proof proof = LEAVE_ASKED; proof < LEAVE_PROOFS; proof++) {
		const struct leave_note note = {proof, UINT64_C(0x8123456789abcdef), proof};
		assert_true(leave_write(memo, &note));
		struct leave_note read = leave_read(memo);
		assert_true(read.proof == proof && read.from == note.from && read.home == note.home);
	}
	assert_true(memo_set(memo, "proof", "a newer essaim's"));
	assert_int_equal(leave_read(memo).proof, LEAVE_NOT);
}

/* Host 7 is silent, and host 8 answers. */
static bool member(void *context, uint32_t position, struct engine_member *out)
{
	*out = (struct engine_member){.id = 7 + position, .state = position == 0 ? UNREACHABLE : REACHABLE};
	return position < 2;
}

static bool no_row(void *context, enum registry_kind kind, struct bytes name, struct registry_row *out)
{
	return false;
}

static duration permit_wait(void *context, node_id host)
{
	return *(duration *)context;
}

static void waiting_proves_something_only_of_a_machine_that_its_present_host_guards(void **state)
{
	duration wait = 0;
	struct engine_view view = {.context = &wait, .row = no_row, .member = member, .permit_wait = permit_wait};
	struct vm_row row = {.node = 7, .restart = true, .armed = 7};
	assert_int_equal(leave_proof_of_vm(&view, &row), LEAVE_WAITED);
	assert_int_equal(leave_proof_of(&view, 7), LEAVE_NOT); /* whatever else runs there */
	row.armed = 8; /* its host before */
	assert_int_equal(leave_proof_of_vm(&view, &row), LEAVE_NOT);
	row.armed = 7;
	row.restart = false;
	assert_int_equal(leave_proof_of_vm(&view, &row), LEAVE_NOT);
	row.restart = true;
	wait = 1;
	assert_int_equal(leave_proof_of_vm(&view, &row), LEAVE_NOT);
	wait = 0;
	row.node = row.armed = 8; /* reachable, but not by the master */
	assert_int_equal(leave_proof_of_vm(&view, &row), LEAVE_WAITED);
	wait = 1;
	assert_int_equal(leave_proof_of_vm(&view, &row), LEAVE_ASKED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_host_that_answers_is_asked_and_one_without_proof_keeps_its_machines),
		cmocka_unit_test(waiting_proves_something_only_of_a_machine_that_its_present_host_guards),
		cmocka_unit_test(the_memo_says_which_host_it_left_and_why),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

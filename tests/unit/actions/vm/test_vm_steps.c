/*
 * What the steps of a machine's verbs read in their own node's ledger.
 */
#include "actions/programs.h"
#include "actions/vm/vm_steps.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "proto/text/arguments.h"

/* A ledger without machines, that has the operation if there is one. */
static bool row(void *context, enum registry_kind kind, struct bytes name, struct registry_row *out)
{
	*out = (struct registry_row){.kind = kind, .name = name, .operation = context};
	return kind == REGISTRY_OPERATION && context != NULL;
}

static void a_ledger_that_is_behind_is_waited_for_and_not_believed(void **state)
{
	struct operation_row sent = {.id = {1, 2}, .state = OPERATION_RUNNING}, queued = sent;
	struct engine_view view = {.row = row};
	char memo[OPERATION_MEMO_MAX + 1] = "";
	struct step_context context = {.view = &view, .operation = &sent, .self = 7, .memo = memo};
	struct step_why why;
	queued.state = OPERATION_QUEUED;
	assert_true(memo_set(memo, "name", "web"));
	assert_true(memo_set(memo, "uuid", "00000000-0000-0000-0000-000000000000"));
	for (int i = 0; i < 2; i++) {
		view.context = i == 0 ? NULL : &queued;
		assert_int_equal(vm_placed_here(&context, &why), STEP_WAIT);
		assert_int_equal(vm_gets_uuid(&context, &why), STEP_WAIT);
	}
	view.context = &sent;
	assert_int_equal(vm_placed_here(&context, &why), STEP_FAILED);
	assert_int_equal(vm_gets_uuid(&context, &why), STEP_SKIP);
}

static bool no_member(void *context, uint32_t position, struct engine_member *out)
{
	return false;
}

static void a_report_from_before_its_start_does_not_end_a_shutdown(void **state)
{
	char memo[OPERATION_MEMO_MAX + 1] = "", line[DRIVER_LINE_MAX];
	const struct engine_view view = {.member = no_member};
	static const struct operation_row operation = {.noun = "vm", .verb = "shutdown"};
	const struct step_context context = {.view = &view, .operation = &operation, .memo = memo};
	struct command_result result = {.end = COMMAND_EXITED};
	struct step_why why;
	memo_set(memo, "state", "running");
	result.out = (struct bytes){(uint8_t *)line, driver_write(&(struct vm_seen){.state = VM_RUNNING}, line, sizeof line)};
	assert_int_equal(vm_was_asked(&context, &result, &why), STEP_OK);
	assert_int_equal(vm_went_off(&context, &why), STEP_WAIT);
	result.code = VIRT_REFUSED; /* it is off by now */
	vm_was_asked_again(&context, &result, &why);
	assert_int_equal(vm_went_off(&context, &why), STEP_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_report_from_before_its_start_does_not_end_a_shutdown),
		cmocka_unit_test(a_ledger_that_is_behind_is_waited_for_and_not_believed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

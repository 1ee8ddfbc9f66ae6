/*
 * What the steps of a machine's verbs read in their own node's ledger.
 */
#include "actions/vm/vm_steps.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "proto/arguments.h"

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_ledger_that_is_behind_is_waited_for_and_not_believed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

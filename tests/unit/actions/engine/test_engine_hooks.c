/* The steps that run the administrator's hooks before and after an operation. */
#include "tests/unit/fixtures/alone_master.h"
#include "tests/unit/fixtures/variants.h"

static const struct verb_step *hook(bool after)
{
	return step_at(&make_verb, after ? verb_step_count(&make_verb) - 1 : 0);
}

static void hooks_are_skipped_on_a_node_that_cannot_run_them(void **state)
{
	FOR_VARIANTS("right no-program no-lookup")
	{
		begin();
		a->hooked = true;
		if (is("no-lookup"))
			a->view.hooked = NULL;
		struct operation_row row = operation(1, OPERATION_RUNNING);
		struct step_context context = {
		    .view = &a->view, .operation = &row, .hook_program = !is("no-program")};
		struct step_why why;
		assert_int_equal(hook(false)->check(&context, &why),
		                 is("right") ? STEP_OK : STEP_SKIP);
	}
}

static void the_input_of_a_hook_is_complete_or_marked_as_too_long(void **state)
{
	static struct command_line command;
	begin();
	struct operation_row row = operation(1, OPERATION_RUNNING);
	arguments_add(&row.arguments, "name", "a-name-of-some-length");
	struct step_context context = {.operation = &row};
	struct step_why why;
	for (uint32_t room = 1; room < 200; room++) {
		command = (struct command_line){.input_size = COMMAND_INPUT_MAX - room};
		hook(false)->act.build(&context, &command, &why);
		assert_true(command.input_size < COMMAND_INPUT_MAX);
		assert_true(command.overflow ||
		            strstr(command.input + COMMAND_INPUT_MAX - room, "some-length\"}}\n"));
	}
	assert_false(command.overflow);
}

static void a_failed_hook_after_the_operation_leaves_a_short_remark(void **state)
{
	uint8_t noise[OPERATION_TEXT_MAX];
	memset(noise, 'x', sizeof noise);
	FOR_VARIANTS("succeeded failed")
	{
		begin();
		struct command_result result = {
		    .end = COMMAND_EXITED, .code = is("failed"), .err = {noise, sizeof noise}};
		struct step_why why = {""};
		assert_int_equal(hook(true)->act.judge(NULL, &result, &why), STEP_OK);
		assert_only_in("failed", why.text[0]);
		assert_true(strlen(why.text) < OPERATION_TEXT_MAX / 2);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(hooks_are_skipped_on_a_node_that_cannot_run_them),
	    cmocka_unit_test(the_input_of_a_hook_is_complete_or_marked_as_too_long),
	    cmocka_unit_test(a_failed_hook_after_the_operation_leaves_a_short_remark),
	};
	return cmocka_run_group_tests(tests, NULL, tear_down);
}

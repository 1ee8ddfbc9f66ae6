/*
 * Machine names that `vm create` would refuse: quoting them, and recording them during an upgrade.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "actions/vm/vm_plan.h"
#include "proto/text/shell.h"

static void a_word_is_quoted_when_needed_and_never_cut(void **state)
{
	char out[8];
	assert_string_equal(SHELL_WORD("web-1.example"), "web-1.example");
	assert_string_equal(SHELL_WORD(""), "''");
	assert_string_equal(SHELL_WORD("~"), "'~'");
	assert_string_equal(SHELL_WORD("it's $(x)"), "'it'\\''s $(x)'");
	assert_string_equal(shell_word("a'", out, sizeof out), "'a'\\'''");
	assert_string_equal(shell_word("ab'", out, sizeof out), "...");
}

static uint32_t level(void *context)
{
	return *(uint32_t *)context;
}

static bool no_row(void *context, enum registry_kind kind, struct bytes name,
                   struct registry_row *out)
{
	return false;
}

static bool no_member(void *context, uint32_t position, struct engine_member *out)
{
	return false;
}

static void an_unusual_name_waits_until_every_member_can_read_it(void **state)
{
	uint32_t now = 4;
	const struct engine_view view = {
	    .context = &now, .level = level, .row = no_row, .member = no_member};
	const struct plan_context context = {.view = &view};
	const struct vm_row row = {.name = "web"};
	const struct vm_place place = {.row = &row};
	struct step_why why = {""};
	assert_int_equal(vm_name_unused(&context, &place, "shop", &why), 0);
	assert_true(vm_name_unused(&context, &place, "Windows 10", &why) < 0);
	assert_non_null(strstr(why.text, "virsh domrename -- 'Windows 10' NEW"));
	now = 5;
	assert_int_equal(vm_name_unused(&context, &place, "Windows 10", &why), 0);
	assert_true(vm_name_unused(&context, &place, "a/b", &why) < 0);
	assert_true(vm_name_free(&context, &place, "Windows 10", &why) < 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_word_is_quoted_when_needed_and_never_cut),
	    cmocka_unit_test(an_unusual_name_waits_until_every_member_can_read_it),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

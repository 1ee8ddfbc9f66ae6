/* Every parameter of a route can be shown in a form. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <strings.h>

#include "node/commands/form_fields.h"

/* Such a placeholder names something that exists, or has a syntax that nobody should type. */
static bool needs_a_type(const struct option *option)
{
	static const char *const signs[] = {"NODE", "STORAGE", "REPOSITORY", "SIZE", "=", "@"};
	const char *word = option != NULL && option->value != NULL ? option->value : "";
	for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
		if (strstr(word, signs[i]) != NULL)
			return true;
	}
	return false;
}

static const char *fault_of(const struct command_row *c, const struct parameter *list, size_t at)
{
	const struct form_field *field = form_field_of(c, list[at].key);
	if (field == NULL)
		return "has no row";
	if (needs_a_type(list[at].option) && strcmp(field->type, "plain") == 0)
		return "needs a type";
	for (size_t i = 0; i < at; i++) {
		const struct form_field *other = form_field_of(c, list[i].key);
		if (other != NULL && strcasecmp(other->label, field->label) == 0)
			return "repeats a label";
	}
	return NULL;
}

static void every_parameter_has_a_type_and_its_own_label(void **state)
{
	unsigned faults = 0;
	for (const struct command_row *c = command_next(NULL); c != NULL; c = command_next(c)) {
		struct parameter list[PARAMETERS_MAX];
		size_t count = c->route.path != NULL ? command_parameters(c, list) : 0;
		for (size_t i = 0; i < count; i++) {
			const char *fault = fault_of(c, list, i);
			if (fault != NULL)
				print_error("'%s' of %s %s %s in node/commands/form_fields.inc\n",
				            list[i].key, c->route.method, c->route.path, fault);
			faults += fault != NULL;
		}
	}
	assert_int_equal(faults, 0);
}

static void the_type_of_a_key_depends_on_its_command(void **state)
{
	assert_string_equal(form_field_of(command_find("vm", "start"), "name")->type, "guest");
	assert_string_equal(form_field_of(command_find("vm", "create"), "name")->type, "plain");
	assert_string_equal(form_field_of(command_find("vm", "migrate"), "to")->type, "node");
	assert_null(form_field_of(command_find("vm", "start"), "to"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_parameter_has_a_type_and_its_own_label),
	    cmocka_unit_test(the_type_of_a_key_depends_on_its_command),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What the engine offers to verbs: data channels (far_end.h) and the functions of verb.h. */
#include "actions/engine/far_end.h"
#include "tests/unit/fixtures/target_engine.h"
#include "tests/unit/fixtures/variants.h"

#define REKEYED 7 /* the new ID of OTHER */

static bool next_row(void *context, enum registry_kind kind, uint32_t *cursor,
                     struct registry_row *out)
{
	*out = (struct registry_row){.kind = kind, .operation = &t.row};
	return (*cursor)++ == 0;
}

static node_id known_as(void *context, node_id id)
{
	return id == OTHER ? REKEYED : id;
}

static bool serve(const struct step_context *context, node_id peer, const char *name,
                  struct command_line *out, struct step_why *why)
{
	command_word(out, "%s", name);
	out->overflow = is("too-long");
	return !is("verb-refuses");
}

static void a_channel_connects_only_the_targets_of_a_running_operation(void **state)
{
	FOR_VARIANTS("right other-number queued new-key old-key foreign-self foreign-peer "
	             "unknown-verb no-far-end verb-refuses too-long")
	{
		struct step_why why;
		struct far_end_request request = {.self = is("foreign-self") ? 9 : SELF,
		                                  .peer = is("foreign-peer") ? 9
		                                          : is("new-key")    ? REKEYED
		                                                             : OTHER,
		                                  .operation = 1U + is("other-number"),
		                                  .name = "disk0"};
		target_begin();
		a->view.next_row = next_row;
		a->view.known_as = is("new-key old-key") ? known_as : NULL;
		t.row.state = is("queued") ? OPERATION_QUEUED : OPERATION_RUNNING;
		t.verb.verb = is("unknown-verb") ? "other" : "make";
		t.verb.far_end = is("no-far-end") ? NULL : serve;
		bool allowed = far_end_command(a->engine->settings.verbs, &a->view, &request,
		                               &a->command, &why);
		assert_only_in("right new-key", allowed);
		if (allowed)
			assert_string_equal(a->command.words[0], "disk0");
	}
}

static bool only_third_reachable(void *context, uint32_t position, struct engine_member *out)
{
	*out = (struct engine_member){.id = position + 1,
	                              .state = position == 2 ? REACHABLE : UNREACHABLE};
	return position < 3;
}

static void a_reachable_member_stands_in_for_an_unreachable_one(void **state)
{
	assert_int_equal(view_anybody(&(struct engine_view){.member = only_third_reachable}, 2), 3);
}

static void sentences_are_separated_by_semicolons(void **state)
{
	char text[16] = "";
	say_more(text, sizeof text, "one");
	say_more(text, sizeof text, "");
	say_more(text, sizeof text, "two");
	assert_string_equal(text, "one; two");
}

static void each_reason_has_a_line_while_there_is_room(void **state)
{
	struct step_why why = {""};
	step_why_more(&why, "essaim vm stop web", "%s runs", "web");
	step_why_more(&why, "", "no space");
	assert_string_equal(why.text, "\nweb runs\tessaim vm stop web\nno space");
	memset(why.text, 'x', OPERATION_TEXT_MAX);
	step_why_more(&why, "command", "reason");
	assert_int_equal(why.text[OPERATION_TEXT_MAX], '\0');
}

static void only_step_commit_marks_the_point_of_no_return(void **state)
{
	char memo[OPERATION_MEMO_MAX + 1] = "";
	memo_set(memo, MEMO_COMMITTED, "0");
	assert_false(memo_is_committed(memo));
	step_commit(&(struct step_context){.memo = memo});
	assert_true(memo_is_committed(memo));
	assert_false(memo_is_committed(""));
}

static void changes_keep_copies_until_their_memory_is_full(void **state)
{
	static struct verb_changes changes;
	changes.used = sizeof changes.memory - 3;
	assert_null(changes_keep(&changes, text_bytes("four")).data);
	assert_true(bytes_are(changes_keep(&changes, text_bytes("two")), "two"));
	assert_non_null(changes_keep(&changes, (struct bytes){NULL, 0}).data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_channel_connects_only_the_targets_of_a_running_operation),
	    cmocka_unit_test(a_reachable_member_stands_in_for_an_unreachable_one),
	    cmocka_unit_test(sentences_are_separated_by_semicolons),
	    cmocka_unit_test(each_reason_has_a_line_while_there_is_room),
	    cmocka_unit_test(only_step_commit_marks_the_point_of_no_return),
	    cmocka_unit_test(changes_keep_copies_until_their_memory_is_full),
	};
	return cmocka_run_group_tests(tests, NULL, target_teardown);
}

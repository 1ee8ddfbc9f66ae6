/* A command follows another so quickly that a host's report still shows the guest as running. */
#include "actions/vm/ha/vm_since_boot.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static void the_former_host_is_asked_whether_the_guest_still_runs(void **state)
{
	static const char *const commands[] = {"start", "migrate"};
	for (int migrates = 0; migrates < 2; migrates++) {
		FOR_VARIANTS("off absent runs fails hangs garbled silent")
		{
			begin("");
			guest(C, web, VM_PAUSED)->state = is("runs") ? VM_RUNNING : VM_OFF;
			truth[C].fails = is("fails");
			truth[C].hangs = is("hangs");
			if (is("absent garbled"))
				truth[C].description = is("absent") ? "{}" : "";
			if (is("silent"))
				w.members[C].state = UNREACHABLE;
			arguments_add(&op->arguments, "name", "web");
			if (migrates)
				arguments_add(&op->arguments, "to", "b");
			assert_only_in("off absent", is_accepted("vm", commands[migrates]));
			assert_only_in("off absent", !says("where it is not placed"));
		}
	}
}

static void an_edit_or_a_snapshot_does_not_hide_a_start_or_a_stop(void **state)
{
	for (int starts = 0; starts < 2; starts++) {
		FOR_VARIANTS("snapshot remove-snapshot confirm attach detach disarm")
		{
			char verb[OPERATION_WORD_MAX + 1];
			begin("");
			const struct vm_seen *seen = guest(A, web, starts ? VM_OFF : VM_RUNNING);
			say(verb, sizeof verb, "%.*s", (int)variant.size,
			    (const char *)variant.data);
			store_audit(audit(starts ? "start" : "stop", "web", "a"));
			store_audit(audit(verb, "web", "a"));
			assert_int_equal(vm_state_lately(view, seen, "a", w.now.wall),
			                 starts ? VM_RUNNING : VM_OFF);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_former_host_is_asked_whether_the_guest_still_runs),
	    cmocka_unit_test(an_edit_or_a_snapshot_does_not_hide_a_start_or_a_stop),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

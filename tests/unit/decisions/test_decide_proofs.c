/* Declaring a host dead, what that proves, and what operations record of a machine. */
#include <errno.h>

#include "actions/verbs.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/ha/vm_wanted.h"
#include "proto/records/facts.h"
#include "tests/unit/decisions/fixtures/verb_calls.h"

static struct vm_row *web;

static void begin(void)
{
	new_world();
	web = machine("web", B);
	op = operation("start", web);
}

static struct host_row host(node_id node)
{
	struct host_row row;
	host_find(view, node, &row, NULL);
	return row;
}

/* ---- node declare-dead ---- */

static int declare(const char *name, bool fence)
{
	give("name", name);
	give(fence ? "fence" : "confirm", fence ? "yes" : name);
	return plan_of(&verb_node_declare_dead);
}

static void only_a_host_that_nobody_hears_is_declared_dead(void **state)
{
	FOR_VARIANTS("silent answers suspect unheard just-started others-hear last-words no-facts "
	             "fresh-verdict")
	{
		begin();
		struct member_view *b = &w.members[B];
		b->state = is("unheard just-started") ? REACHABILITY_UNKNOWN : UNREACHABLE;
		if (is("answers suspect"))
			b->state = is("answers") ? REACHABLE : SUSPECT;
		b->since = is("just-started fresh-verdict") ? 10 * SECOND : 60 * SECOND;
		set_fact(B, FACT_KEY_USAGE, text_bytes("x"));
		if (is("others-hear last-words"))
			set_fact(B, FACT_KEY_CLOCK, text_bytes("x"))->age =
			    (is("last-words") ? 58 : 45) * SECOND;
		for (int i = 0; i < 3 && is("no-facts"); i++)
			set_fact(B, (const char *[]){FACT_KEY_USAGE, FACT_KEY_HOST, FACT_KEY_VM}[i],
			         (struct bytes){0})
			    ->age = 0;
		assert_only_in("silent unheard last-words no-facts fresh-verdict",
		               declare("b", false) == 0);
		assert_only_in("just-started", says("just started"));
		assert_only_in("answers suspect", says("answers, so it is not dead"));
	}
}

static void a_declaration_needs_the_name_again_or_a_fence(void **state)
{
	FOR_VARIANTS("typed mistyped untyped fence")
	{
		begin();
		w.members[B].state = UNREACHABLE;
		give("name", "b");
		if (!is("untyped"))
			give(is("fence") ? "fence" : "confirm", is("typed") ? "b" : "yes");
		assert_int_equal(plan_of(&verb_node_declare_dead), is("typed fence") ? 0 : -EPERM);
		assert_only_in("fence", strstr(plan.told, "once the fence") != NULL);
		assert_only_in("typed fence", plan.locks.size > 0);
		assert_only_in("fence",
		               verb_node_declare_dead.steps[0].check(context(), &why) == STEP_OK);
	}
}

static void a_former_member_is_named_by_its_id_while_it_has_machines(void **state)
{
	FOR_VARIANTS("right no-machine fence member no-id new-key")
	{
		char id[17] = "nobody";
		begin();
		web->node = is("no-machine member") ? B : GONE;
		store(web);
		if (!is("no-id"))
			node_id_format(is("member") ? B : GONE, id);
		w.members[GONE].successor = is("new-key") ? C : 0;
		assert_only_in("right", declare(id, is("fence")) == 0);
		assert_true(end_as(&verb_node_declare_dead, OPERATION_DONE));
		assert_only_in("right", host(GONE).dead);
	}
}

static void a_declaration_is_committed_only_if_its_proof_still_holds(void **state)
{
	FOR_VARIANTS("typed fence unheard answers fence-answers restarted new-master failed "
	             "fenced-before")
	{
		begin();
		w.members[B].state = is("unheard") ? REACHABILITY_UNKNOWN : UNREACHABLE;
		assert_int_equal(declare("b", is("fence fence-answers")), 0);
		if (is("answers fence-answers"))
			w.members[B].state = REACHABLE;
		w.members[B].incarnation += is("restarted");
		w.status.epoch += is("new-master");
		if (is("fenced-before"))
			store_host((struct host_row){.node = B, .dead = true, .fenced = true});
		assert_only_in("answers restarted new-master",
		               !end_as(&verb_node_declare_dead,
		                       is("failed") ? OPERATION_UNDONE : OPERATION_DONE));
		assert_only_in("typed fence unheard fence-answers fenced-before", host(B).dead);
		assert_only_in("fence fence-answers fenced-before", host(B).fenced);
	}
}

static void a_declaration_does_not_wait_for_a_silent_node_or_a_new_master(void **state)
{
	FOR_VARIANTS("answers silent former new-master")
	{
		begin();
		w.members[C].state = is("silent") ? UNREACHABLE : REACHABLE;
		w.status.epoch += is("new-master");
		assert_only_in("silent new-master",
		               verb_node_declare_dead.silence(context(), is("former") ? GONE : C,
		                                              &why) == SILENCE_FAIL);
	}
}

static void the_fence_gets_each_address_of_the_host_once(void **state)
{
	FOR_VARIANTS("right no-fence empty-name former")
	{
		static struct command_line line;
		const struct address one = {.family = 4, .ip = {192, 0, 2, 1}, .port = 7800};
		const struct address two = {.family = 4, .ip = {192, 0, 2, 2}, .port = 7800};
		const struct address three = {.family = 4, .ip = {192, 0, 2, 3}, .port = 7800};
		const struct address remotes[] = {two, one, three, two};
		begin();
		couple(is("no-fence") ? NULL : "power-off", NULL);
		if (is("empty-name"))
			couple("", NULL);
		w.members[B].address = one;
		for (; w.members[B].path_count < 4; w.members[B].path_count++)
			w.members[B].paths[w.members[B].path_count].remote =
			    remotes[w.members[B].path_count];
		give("name", is("former") ? "e" : "b");
		line.word_count = line.text_size = 0;
		assert_only_in("right",
		               verb_node_declare_dead.steps[0].act.build(context(), &line, &why));
		assert_int_equal(line.word_count, is("right") ? 6 : 0);
		assert_only_in("former", says("no longer a member"));
		assert_null(view->fence(view->context, NODES, &(struct member_view){0}));
	}
}

static void only_a_fence_that_exits_with_zero_proves_something(void **state)
{
	static char long_text[400];
	const struct verb_step *step = verb_node_declare_dead.steps;
	struct command_result result = {.end = COMMAND_EXITED};
	begin();
	assert_int_equal(step->act.judge(context(), &result, &why), STEP_OK);
	result.end = COMMAND_SIGNALED;
	assert_int_equal(step->act.judge(context(), &result, &why), STEP_FAILED);
	assert_string_equal(why.text,
	                    "the fence failed (exit code 0), so the node may still be running");
	result = (struct command_result){COMMAND_EXITED, 1, .err = text_bytes("no answer\n")};
	assert_int_equal(step->act.judge(context(), &result, &why), STEP_FAILED);
	assert_string_equal(
	    why.text,
	    "the fence failed (exit code 1), so the node may still be running: no answer");
	result.err = (struct bytes){memset(long_text, 'x', sizeof long_text), sizeof long_text};
	step->act.judge(context(), &result, &why);
	assert_int_equal(strlen(strchr(why.text, ':') + 2), 300);
}

static void a_host_is_taken_back_when_it_knows_and_nothing_is_leaving_it(void **state)
{
	FOR_VARIANTS(
	    "right not-dead older-row former being-left asked-to-leave other-host no-proof")
	{
		char seen[24];
		uint64_t version = 0;
		begin();
		struct leave_note note = {is("asked-to-leave") ? LEAVE_ASKED : LEAVE_DECLARED,
		                          is("other-host") ? C : B, 0};
		note.proof = is("no-proof") ? LEAVE_NOT : note.proof;
		if (is("being-left asked-to-leave other-host no-proof"))
			assert_true(leave_write(op->memo, &note));
		store_operation(op);
		op->from = is("former") ? GONE : B;
		store_host((struct host_row){op->from, .dead = !is("not-dead"),
		                             .fenced = !is("not-dead"), .evacuated = true});
		host_find(view, op->from, &(struct host_row){0}, &version);
		say(seen, sizeof seen, "%llu", (unsigned long long)version - is("older-row"));
		give("seen", seen);
		int result = plan_of(&verb_node_back);
		assert_only_in("right asked-to-leave other-host no-proof", result == 0);
		assert_only_in("being-left", result == -EBUSY);
		assert_true(end_as(&verb_node_back, OPERATION_DONE));
		assert_true(!host(op->from).dead && !host(op->from).fenced &&
		            host(op->from).evacuated);
	}
}

static void a_host_has_a_row_only_while_something_is_decided_about_it(void **state)
{
	uint8_t name[HOST_NAME_SIZE];
	struct host_row row = {.node = B};
	uint64_t version = 1;
	begin();
	assert_true(host_change(&changes, &row, REGISTRY_ABSENT) && changes.count == 0);
	store_host((struct host_row){.node = B, .dead = true});
	host_find(view, B, &(struct host_row){0}, &version);
	assert_true(committed(host_change(&changes, &row, version)));
	host_find(view, B, &row, &version);
	assert_int_equal(version, REGISTRY_ABSENT);
	host_name(B, name);
	store_row(REGISTRY_HOST, (struct bytes){name, sizeof name}, text_bytes("damaged"));
	assert_int_equal(host(B).node, B);
	row.dead = true;
	assert_false(host_change(room_for(0), &row, REGISTRY_ABSENT));
	for (uint32_t left = 0; left <= HOST_NAME_SIZE; left += HOST_NAME_SIZE) {
		struct verb_changes *full = room_for(1);
		full->used = sizeof full->memory - left;
		assert_false(host_change(full, &row, REGISTRY_ABSENT));
		assert_int_equal(host_change(full, &(struct host_row){.node = B}, 1), false);
	}
}

/* ---- what a proof reaches ---- */

static void a_proof_is_for_the_host_or_for_its_armed_machines(void **state)
{
	FOR_VARIANTS("answers suspect silent former waited waited-suspect waited-unarmed declared "
	             "declared-answers fenced")
	{
		begin();
		w.members[B].state = is("answers declared-answers") ? REACHABLE : UNREACHABLE;
		if (is("suspect waited-suspect former"))
			w.members[B].state = is("former") ? GONE_LEFT : SUSPECT;
		w.permit_wait[B] = is("waited waited-suspect waited-unarmed") ? 0 : SECOND;
		web->armed = is("waited-unarmed") ? 0 : B;
		store_host((struct host_row){B, .dead = is("declared declared-answers fenced"),
		                             .fenced = is("fenced")});
		enum leave_proof proof = leave_proof_of_vm(view, web);
		assert_only_in("answers suspect declared-answers", proof == LEAVE_ASKED);
		assert_only_in("waited waited-suspect", proof == LEAVE_WAITED);
		assert_only_in("declared", proof == LEAVE_DECLARED);
		assert_only_in("declared fenced", leave_surely_off(view, B));
	}
}

static void a_note_of_the_proof_is_whole_or_absent(void **state)
{
	char memo[OPERATION_MEMO_MAX + 1] = "";
	const struct leave_note note = {LEAVE_FENCED, B, C};
	assert_true(leave_write(memo, &note));
	struct leave_note read = leave_read(memo);
	assert_true(read.proof == LEAVE_FENCED && read.from == B && read.home == C);
	assert_int_equal(leave_read("proof=fenced\n").proof, LEAVE_NOT);
	assert_int_equal(leave_read("from=junk\nproof=fenced\n").from, 0);
	assert_string_equal(leave_proof_name(LEAVE_PROOFS), "?");
	memo[0] = '\0';
	assert_true(leave_write(memo, &(struct leave_note){LEAVE_FENCED, B, 0}));
	assert_null(strstr(memo, "home"));
}

static void an_operation_stops_waiting_for_a_node_that_cannot_run_the_machine(void **state)
{
	FOR_VARIANTS("home-silent home-mute home-waited other-silent other-mute other-mute-unarmed "
	             "other-dead undefined")
	{
		begin();
		node_id node = is("home-silent home-mute home-waited undefined") ? B : C;
		w.members[node].state = UNREACHABLE;
		w.permit_wait[B] = is("home-waited undefined other-silent") ? 0 : SECOND;
		web->armed = is("other-mute-unarmed") ? 0 : B;
		store(web);
		store_host((struct host_row){.node = C, .dead = is("other-dead")});
		if (is("undefined"))
			store_row(REGISTRY_MACHINE, text_bytes("web"), (struct bytes){0});
		struct step_context *c = context();
		c->unanswered = (is("home-mute other-mute other-mute-unarmed") ? 30 : 5) * SECOND;
		assert_only_in("home-waited other-mute other-dead",
		               vm_silence(c, node, &why) == SILENCE_FAIL);
		assert_only_in("home-waited other-mute other-dead",
		               vm_stop_silence(c, node, &why) == SILENCE_SKIP);
		assert_only_in("home-waited other-mute other-dead", vm_node_was_lost(c));
	}
}

static void a_machine_remembers_its_last_hosts(void **state)
{
	begin();
	vm_row_move(view, web, C);
	vm_row_move(view, web, A);
	vm_row_move(view, web, B);
	assert_int_equal(web->former_host_count, 2);
	assert_true(web->former_hosts[0] == C && web->former_hosts[1] == A);
	web->node = C;
	vm_row_move(view, web, B);
	assert_int_equal(web->former_host_count, 2);
	for (node_id host = 100; host < 120; host++)
		vm_row_move(view, web, host);
	assert_int_equal(web->former_host_count, VM_FORMER_HOSTS_MAX);
	assert_int_equal(web->former_hosts[VM_FORMER_HOSTS_MAX - 1], 118);
	begin();
	w.status.level = VM_WANTED_LEVEL - 1;
	vm_row_move(view, web, C);
	assert_true(web->node == C && web->former_host_count == 0);
}

static void during_an_upgrade_any_host_whose_permit_is_over_counts_as_a_former_one(void **state)
{
	FOR_VARIANTS("right upgraded no-ha answers permit-runs")
	{
		begin();
		w.status.level = !is("upgraded") ? VM_WANTED_LEVEL - 1 : WIRE_VERSION_MAX;
		web->restart = !is("no-ha");
		w.permit_wait[C] = is("permit-runs") ? SECOND : 0;
		struct engine_member c = {.id = C,
		                          .state = is("answers") ? REACHABLE : UNREACHABLE};
		assert_only_in("right", vm_report_is_outdated(view, &c, web));
	}
}

/* ---- the wanted state ---- */

static void only_a_finished_stop_of_a_machine_with_ha_is_recorded(void **state)
{
	FOR_VARIANTS("right failed no-ha old-level stopped undefined")
	{
		begin();
		web->restart = !is("no-ha");
		web->wanted = is("stopped") ? VM_WANTED_OFF : VM_WANTED_RUNNING;
		store(web);
		w.status.level = is("old-level") ? VM_WANTED_LEVEL - 1 : WIRE_VERSION_MAX;
		if (is("undefined"))
			store_row(REGISTRY_MACHINE, text_bytes("web"), (struct bytes){0});
		enum operation_state end = is("failed") ? OPERATION_FAILED : OPERATION_DONE;
		assert_only_in("right", !vm_stopped_rows(context(), end, room_for(0), &why));
		assert_true(committed(vm_stopped_rows(context(), end, &changes, &why)));
		assert_only_in("right stopped",
		               !is("undefined") && stored("web")->wanted == VM_WANTED_OFF);
	}
}

static void a_host_records_only_what_it_saw_of_the_present_row(void **state)
{
	FOR_VARIANTS("off running other-host older-row unknown")
	{
		char version[24];
		begin();
		web->wanted = VM_WANTED_UNKNOWN;
		store(web);
		say(version, sizeof version, "%llu",
		    (unsigned long long)w.status.applied - is("older-row"));
		op->from = is("other-host") ? C : B;
		give("name", is("unknown") ? "db" : "web");
		give("version", version);
		give("state", is("running") ? "running" : "off");
		assert_only_in("off running", plan_of(&verb_vm_record) == 0);
		assert_true(end_as(&verb_vm_record, OPERATION_DONE));
		assert_only_in("off", stored("web")->wanted == VM_WANTED_OFF);
		assert_only_in("running", stored("web")->wanted == VM_WANTED_RUNNING);
	}
}

static void virsh_may_start_a_machine_only_where_it_is_placed(void **state)
{
	FOR_VARIANTS("right other-host former evacuated unknown")
	{
		begin();
		web->wanted = VM_WANTED_OFF;
		web->node = is("former") ? GONE : B;
		store(web);
		store_host((struct host_row){.node = B, .evacuated = is("evacuated")});
		op->from = is("other-host") ? C : B;
		give("name", is("unknown") ? "db" : "web");
		assert_only_in("right", plan_of(&verb_vm_may_start) == 0);
		assert_only_in("other-host", says("placed it on 'b'"));
		assert_only_in("former", says("a node that left"));
		assert_true(end_as(&verb_vm_may_start, OPERATION_DONE));
		assert_only_in("right", stored("web")->wanted == VM_WANTED_RUNNING);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_host_that_nobody_hears_is_declared_dead),
	    cmocka_unit_test(a_declaration_needs_the_name_again_or_a_fence),
	    cmocka_unit_test(a_former_member_is_named_by_its_id_while_it_has_machines),
	    cmocka_unit_test(a_declaration_is_committed_only_if_its_proof_still_holds),
	    cmocka_unit_test(a_declaration_does_not_wait_for_a_silent_node_or_a_new_master),
	    cmocka_unit_test(the_fence_gets_each_address_of_the_host_once),
	    cmocka_unit_test(only_a_fence_that_exits_with_zero_proves_something),
	    cmocka_unit_test(a_host_is_taken_back_when_it_knows_and_nothing_is_leaving_it),
	    cmocka_unit_test(a_host_has_a_row_only_while_something_is_decided_about_it),
	    cmocka_unit_test(a_proof_is_for_the_host_or_for_its_armed_machines),
	    cmocka_unit_test(a_note_of_the_proof_is_whole_or_absent),
	    cmocka_unit_test(an_operation_stops_waiting_for_a_node_that_cannot_run_the_machine),
	    cmocka_unit_test(a_machine_remembers_its_last_hosts),
	    cmocka_unit_test(
		during_an_upgrade_any_host_whose_permit_is_over_counts_as_a_former_one),
	    cmocka_unit_test(only_a_finished_stop_of_a_machine_with_ha_is_recorded),
	    cmocka_unit_test(a_host_records_only_what_it_saw_of_the_present_row),
	    cmocka_unit_test(virsh_may_start_a_machine_only_where_it_is_placed),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The answer to "would this machine start elsewhere?", and the hosts' verdicts behind it. */
#include "actions/vm/ha/vm_failover.h"
#include "proto/records/facts.h"
#include "tests/unit/decisions/daemon.h"

static struct vm_row *web, *db;

static void publish(node_id node, const char *key, struct vm_answer one, struct vm_answer other)
{
	uint8_t value[2 * VM_ANSWER_SIZE];
	vm_answer_encode(&one, value);
	vm_answer_encode(&other, value + VM_ANSWER_SIZE);
	set_fact(node, key, (struct bytes){value, sizeof value});
}

static void judge(node_id node, enum vm_status status)
{
	publish(node, FACT_KEY_VM_ACCEPTS,
	        (struct vm_answer){web->uuid, status, vm_digest(web->definition)},
	        (struct vm_answer){db->uuid, status, vm_digest(db->definition)});
}

static void begin(node_id node)
{
	new_world();
	web = machine("web", node);
	db = machine("db", node);
	guest(node, web, VM_RUNNING);
	guest(node, db, VM_RUNNING);
	start_daemon(TOPIC_STATUS, (struct ha_settings){0});
}

static void begin_protected(void)
{
	begin(A);
	judge(B, VM_STATUS_PROTECTED);
	judge(C, VM_STATUS_PROTECTED);
	pass(2);
}

/* ---- a host's own machines ---- */

static void a_machine_is_protected_once_another_host_accepts_it(void **state)
{
	uint32_t count = 0;
	begin(A);
	run(2, "0 db unchecked, web unchecked");
	judge(B, VM_STATUS_NOT_ACCEPTED);
	run(2, "");
	judge(C, VM_STATUS_NOT_ACCEPTED);
	run(1, "0 db not_accepted, web not_accepted");
	judge(B, VM_STATUS_PROTECTED);
	run(2, "1 db protected by b, web protected by b");
	equip(web, DISK("/vms/new"));
	run(2, "1 db protected by b, web unchecked");
	const struct ha_answer *answers = ha_answers(d.ha, &count);
	assert_int_equal(count, 2);
	assert_string_equal(answers[0].name, "db");
	assert_int_equal(answers[0].status, VM_STATUS_PROTECTED);
	web->restart = db->restart = false;
	store(web);
	store(db);
	run(2, "0 nothing");
}

static void the_memory_of_all_machines_counts_together(void **state)
{
	begin(A);
	judge(B, VM_STATUS_PROTECTED);
	judge(C, VM_STATUS_PROTECTED);
	run(1, "0 db protected by b, web protected by c");
	set_memory(B, 150);
	set_fact(C, FACT_KEY_HOST, (struct bytes){0});
	run(1, "0 db protected by b, web no_memory");
	struct vm_row other = {.name = "other", .definition = web->definition};
	guest(B, &other, VM_OFF);
	run(1, "");
	guest(B, &other, VM_RUNNING);
	run(1, "0 db no_memory, web no_memory");
	set_fact(C, FACT_KEY_HOST, text_bytes("damaged"));
	run(1, "");
}

static void the_answer_names_what_is_missing(void **state)
{
	begin_protected();
	w.members[C].state = SUSPECT;
	run(1, "0 db no_majority, web no_majority");
	w.members[WITNESS].voter = true;
	w.members[C].voter = false;
	run(1, "0 db protected by b, web protected by b");
	set_folder(B, INVENTORY_NONE);
	run(3, "0 db no_storage, web no_storage");
	store_host((struct host_row){.node = B, .evacuated = true});
	run(1, "0 db no_host, web no_host");
	w.members[C].state = REACHABLE;
	set_libvirt(C, INVENTORY_STUCK);
	run(1, "");
	set_libvirt(C, INVENTORY_SEEN);
	run(1, "0 db protected by c, web protected by c");
}

static void a_machine_that_is_not_guarded_is_not_protected(void **state)
{
	begin_protected();
	web->armed = 0;
	store(web);
	run(1, "0 db protected by b, web not_armed; arm web");
	w.permit.known = false;
	run(1, "0 db unknown, web not_armed");
	w.permit.known = true;
	d.refusal = "no hand";
	ha_guard_answered(d.ha, false, d.refusal);
	run(1, "0 db not_armed, web not_armed");
}

static void a_machine_on_drbd_is_protected_only_while_its_copies_are_in_sync(void **state)
{
	begin(A);
	struct drbd_row resource = mirror(web, DRBD_PER_DISK);
	guest(A, web, VM_RUNNING);
	judge(B, VM_STATUS_PROTECTED);
	report_resource(A, side_of("Primary", "UpToDate", "UpToDate"));
	report_resource(B, side_of("Secondary", "UpToDate", "UpToDate"));
	run(2, "0 db protected by b, web protected by b");
	resource.disconnected = true;
	store_resource(&resource);
	assert_int_equal(vm_status_of(view, web, B).status, VM_STATUS_NO_COPY); /* at once */
	run(2, "0 db protected by b, web no_copy");
}

static void a_host_with_another_machine_of_that_name_does_not_count(void **state)
{
	FOR_VARIANTS("namesake same-machine lacks-storage")
	{
		begin(A);
		judge(B, VM_STATUS_PROTECTED);
		set_libvirt(C, INVENTORY_NONE);
		set_folder(B, is("lacks-storage") ? INVENTORY_NONE : INVENTORY_SEEN);
		guest(B, web, VM_OFF)->uuid.bytes[5] = !is("same-machine");
		report(B);
		const char *done = pass(1);
		assert_only_in("namesake", strstr(done, "web not_accepted") != NULL);
		assert_only_in("same-machine", strstr(done, "web protected by b") != NULL);
	}
}

static void many_machines_are_planned_over_several_steps(void **state)
{
	char name[16];
	uint32_t count = 0;
	begin(A);
	for (int i = 0; i < 16; i++) {
		say(name, sizeof name, "m%d", i);
		guest(A, machine(name, A), VM_RUNNING);
	}
	d.step = 250 * MILLISECOND;
	for (uint32_t step = 0; step < 3; step++) {
		uint32_t planned = 0;
		pass(1);
		const struct ha_answer *answers = ha_answers(d.ha, &count);
		for (uint32_t i = 0; i < count; i++)
			planned += answers[i].status == VM_STATUS_UNCHECKED;
		assert_int_equal(planned, step < 2 ? 16 : 18);
	}
}

/* ---- verdicts on the machines of other hosts ---- */

static struct vm_answer question;

static const char *next_question(void)
{
	const struct vm_answer *next = ha_next_question(d.ha, w.now.boot);
	if (next != NULL)
		question = *next;
	return next != NULL ? name_of(&next->uuid) : "";
}

static void answer(const char *name, bool accepted)
{
	assert_string_equal(next_question(), name);
	ha_question_answered(d.ha, &question, accepted, w.now.boot);
}

static void each_definition_is_checked_at_once_and_then_now_and_again(void **state)
{
	begin(B);
	assert_string_equal(next_question(), "");
	struct vm_row *plain = machine("plain", B);
	plain->restart = false;
	store(plain);
	machine("own", A)->wanted = VM_WANTED_OFF;
	pass(1);
	answer("web", true);
	answer("db", false);
	run(1, "0 verdicts: web protected, db not_accepted");
	advance(8 * SECOND);
	assert_string_equal(next_question(), "");
	advance(SECOND);
	assert_string_equal(next_question(), "db");
	advance(60 * SECOND);
	answer("db", true);
	assert_string_equal(next_question(), "");
	advance(2 * SECOND);
	set_libvirt(A, INVENTORY_STUCK);
	pass(1);
	assert_string_equal(next_question(), "");
	set_libvirt(A, INVENTORY_SEEN);
	pass(1);
	assert_string_equal(next_question(), "web");
}

static void a_verdict_holds_for_one_definition(void **state)
{
	begin(B);
	pass(1);
	answer("web", true);
	answer("db", true);
	run(1, "0 verdicts: web protected, db protected");
	web->order = 1;
	store(web);
	run(1, "");
	equip(db, DISK("/vms/new"));
	store_host((struct host_row){.node = C});
	run(1, "0 verdicts: web protected");
	ha_question_answered(d.ha, &question, true, w.now.boot);
	run(1, "");
	answer("db", true);
	web->restart = false;
	store(web);
	run(1, "0 verdicts: db protected");
	db->restart = false;
	store(db);
	run(1, "0 verdicts: nothing");
	ha_question_answered(d.ha, &question, true, w.now.boot);
	run(1, "");
}

/* ---- what any node shows ---- */

static enum vm_status expected_status(void)
{
	if (is("protected suspect target-suspect master-says-protected"))
		return VM_STATUS_PROTECTED;
	if (is("unarmed unarmed-no-answer"))
		return VM_STATUS_NOT_ARMED;
	if (is("no-copy unarmed-no-copy"))
		return VM_STATUS_NO_COPY;
	if (is("silent former"))
		return VM_STATUS_PERMIT_WAIT;
	if (is("silent-off"))
		return VM_STATUS_STOPPED;
	if (is("silent-unarmed"))
		return VM_STATUS_NEEDS_PROOF;
	return is("master-says-down") ? VM_STATUS_NO_TARGET : VM_STATUS_UNKNOWN;
}

static void a_published_answer_counts_only_while_it_can_hold(void **state)
{
	FOR_VARIANTS("protected suspect target-suspect target-silent no-answer unarmed no-copy "
	             "unarmed-no-answer unarmed-no-copy silent former silent-off silent-unarmed "
	             "master-says-down master-says-protected stopping")
	{
		const struct vm_answer none = {0};
		begin(B);
		struct vm_answer plan = {web->uuid, VM_STATUS_PROTECTED, C};
		if (is("no-copy unarmed-no-copy"))
			plan = (struct vm_answer){web->uuid, VM_STATUS_NO_COPY, 0};
		if (!is("no-answer unarmed-no-answer"))
			publish(B, FACT_KEY_VM_STATUS, none, plan);
		plan.status = is("master-says-down") ? VM_STATUS_NO_TARGET : VM_STATUS_NO_HOST;
		if (is("master-says-down master-says-protected"))
			publish(A, FACT_KEY_VM_STATUS, none, plan);
		w.members[is("suspect") ? B : WITNESS].state = SUSPECT;
		w.members[is("target-suspect") ? C : WITNESS].state = SUSPECT;
		w.members[is("target-silent") ? C : WITNESS].state = UNREACHABLE;
		w.members[is("silent silent-off silent-unarmed") ? B : WITNESS].state = UNREACHABLE;
		web->node = web->armed = is("former") ? GONE : B;
		web->restart = !is("unarmed unarmed-no-answer unarmed-no-copy silent-unarmed");
		web->wanted = is("silent-off stopping") ? VM_WANTED_OFF : VM_WANTED_RUNNING;
		assert_int_equal(vm_status_of(view, web, A).status, expected_status());
	}
}

static void the_best_host_has_the_most_free_memory(void **state)
{
	static struct placement_hosts all = {
	    4, {{.free_bytes = 1}, {.free_bytes = 9}, {.free_bytes = 5}, {.free_bytes = 5}}};
	static const int order[] = {2, 3, 0, 2};
	assert_null(placement_best(&all, 0, 0));
	failover_offer(&all, 0xd);
	for (uint32_t skip = 0; skip < 4; skip++)
		assert_ptr_equal(placement_best(&all, 0, skip), &all.list[order[skip]]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_machine_is_protected_once_another_host_accepts_it),
	    cmocka_unit_test(the_memory_of_all_machines_counts_together),
	    cmocka_unit_test(the_answer_names_what_is_missing),
	    cmocka_unit_test(a_machine_that_is_not_guarded_is_not_protected),
	    cmocka_unit_test(a_machine_on_drbd_is_protected_only_while_its_copies_are_in_sync),
	    cmocka_unit_test(a_host_with_another_machine_of_that_name_does_not_count),
	    cmocka_unit_test(many_machines_are_planned_over_several_steps),
	    cmocka_unit_test(each_definition_is_checked_at_once_and_then_now_and_again),
	    cmocka_unit_test(a_verdict_holds_for_one_definition),
	    cmocka_unit_test(a_published_answer_counts_only_while_it_can_hold),
	    cmocka_unit_test(the_best_host_has_the_most_free_memory),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

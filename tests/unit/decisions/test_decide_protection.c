/* The answer to "would this machine start elsewhere?", and the hosts' verdicts behind it. */
#include "actions/vm/ha/vm_failover.h"
#include "proto/records/facts.h"
#include "tests/unit/decisions/fixtures/daemon.h"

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
	start_daemon((struct ha_settings){0});
}

/* ---- a host's own machines ---- */

static void the_memory_of_all_machines_counts_together(void **state)
{
	FOR_VARIANTS("other-off other-runs no-fact damaged-fact")
	{
		begin(A);
		judge(B, VM_STATUS_PROTECTED);
		set_memory(B, 250);
		guest(B, &(struct vm_row){.name = "other", .definition = web->definition},
		      is("other-runs") ? VM_RUNNING : VM_OFF);
		if (is("no-fact damaged-fact"))
			set_fact(B, FACT_KEY_HOST,
			         is("no-fact") ? (struct bytes){0} : text_bytes("damaged"));
		pass(SOON);
		assert_int_equal(status_of(web),
		                 is("other-off") ? VM_STATUS_PROTECTED : VM_STATUS_NO_MEMORY);
	}
}

static void a_machine_on_drbd_is_protected_only_while_its_copies_are_in_sync(void **state)
{
	begin(A);
	struct drbd_row resource = mirror(web, DRBD_PER_DISK);
	guest(A, web, VM_RUNNING);
	judge(B, VM_STATUS_PROTECTED);
	report_resource(A, side_of("Primary", "UpToDate", "UpToDate"));
	report_resource(B, side_of("Secondary", "UpToDate", "UpToDate"));
	pass(SOON);
	assert_int_equal(status_of(web), VM_STATUS_PROTECTED);
	resource.disconnected = true;
	store_resource(&resource);
	assert_int_equal(vm_status_of(view, web, B).status, VM_STATUS_NO_COPY); /* at once */
	pass(SOON);
	assert_int_equal(status_of(web), VM_STATUS_NO_COPY);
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
		pass(SOON);
		assert_only_in("namesake", status_of(web) == VM_STATUS_NOT_ACCEPTED);
		assert_only_in("same-machine", status_of(web) == VM_STATUS_PROTECTED);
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
	pass(SOON);
	const struct ha_answer *answers = ha_answers(d.ha, &count);
	assert_int_equal(count, 18);
	for (uint32_t i = 0; i < count; i++)
		assert_int_equal(answers[i].status, VM_STATUS_UNCHECKED);
}

/* ---- verdicts on the machines of other hosts ---- */

/* libvirt accepts only that machine. Returns the number of questions. */
static int answer_questions(const struct vm_row *accepted, int seconds)
{
	int count = 0;
	for (int i = 0; i < seconds; i++) {
		pass(1);
		const struct vm_answer *next = ha_next_question(d.ha, w.now.boot);
		if (next == NULL)
			continue;
		const struct vm_answer question = *next;
		ha_question_answered(d.ha, &question,
		                     vm_uuid_equal(&question.uuid, &accepted->uuid), w.now.boot);
		count++;
	}
	return count;
}

static void a_verdict_follows_libvirt_within_about_a_minute(void **state)
{
	FOR_SEEDS(10)
	{
		begin(B);
		for (int change = 0; change < 6; change++) {
			const struct vm_row *accepted = one_in(2) ? web : db;
			web->restart = !one_in(4);
			web->node = one_in(4) ? A : B;
			equip(web, one_in(2) ? DISK("/vms/web") : DISK("/vms/new"));
			require(answer_questions(accepted, 60 + SOON) < 20);
			struct vm_answer verdict = published(FACT_KEY_VM_ACCEPTS, web);
			bool needed = web->restart && web->node != A;
			require(verdict.value == (needed ? vm_digest(web->definition) : 0));
			require((verdict.status == VM_STATUS_PROTECTED) ==
			        (needed && accepted == web));
		}
		set_libvirt(A, INVENTORY_STUCK);
		require(answer_questions(web, EVENTUALLY) == 0);
	}
}

static void a_verdict_holds_for_one_definition(void **state)
{
	FOR_VARIANTS("same changed")
	{
		begin(B);
		answer_questions(web, SOON);
		const struct vm_answer late = published(FACT_KEY_VM_ACCEPTS, web);
		equip(web, is("same") ? DISK("/vms/web") : DISK("/vms/new"));
		pass(1);
		assert_only_in("same", published(FACT_KEY_VM_ACCEPTS, web).value != 0);
		ha_question_answered(d.ha, &late, true, w.now.boot);
		pass(1);
		assert_only_in("same", published(FACT_KEY_VM_ACCEPTS, web).value != 0);
	}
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
	    cmocka_unit_test(the_memory_of_all_machines_counts_together),
	    cmocka_unit_test(a_machine_on_drbd_is_protected_only_while_its_copies_are_in_sync),
	    cmocka_unit_test(a_host_with_another_machine_of_that_name_does_not_count),
	    cmocka_unit_test(many_machines_are_planned_over_several_steps),
	    cmocka_unit_test(a_verdict_follows_libvirt_within_about_a_minute),
	    cmocka_unit_test(a_verdict_holds_for_one_definition),
	    cmocka_unit_test(a_published_answer_counts_only_while_it_can_hold),
	    cmocka_unit_test(the_best_host_has_the_most_free_memory),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

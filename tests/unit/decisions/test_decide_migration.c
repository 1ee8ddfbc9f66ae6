/* The master's part of a migration from A to B: the placement, and hosts that do not answer. */
#include "actions/storage/disk_steps.h"
#include "actions/vm/migration/migration_live.h"
#include "actions/vm/migration/migration_placement.h"
#include "actions/vm/migration/migration_recovery.h"
#include "tests/unit/decisions/fixtures/verb_calls.h"

static struct vm_row *web;

/* This node is the source of no migration here, so that both hosts can fall silent. */
enum { SOURCE = B, TARGET = C };

static void begin(void)
{
	new_world();
	web = machine("web", SOURCE);
	op = operation("migrate", web);
	op->targets[MIGRATION_SOURCE] = SOURCE;
	op->targets[MIGRATION_TARGET] = TARGET;
	assert_true(leave_write(op->memo, &(struct leave_note){LEAVE_ASKED, SOURCE, 0}));
}

static void note(const char *flag, bool set)
{
	if (set)
		migration_note(context(), flag);
}

static void undefine(void)
{
	store_row(REGISTRY_MACHINE, text_bytes("web"), (struct bytes){0});
}

static bool next_leg(void)
{
	return committed(migration_leg_rows(context(), &changes, &why));
}

static void kill_host(node_id node)
{
	w.members[node].state = UNREACHABLE;
	store_host((struct host_row){.node = node, .dead = true});
}

static void the_placement_follows_the_release_and_the_undo(void **state)
{
	FOR_VARIANTS("armed unarmed")
	{
		begin();
		web->armed = is("armed") ? SOURCE : 0;
		store(web);
		assert_true(next_leg() && stored("web")->node == SOURCE);
		note(MIGRATION_RELEASED, true);
		assert_false(migration_leg_rows(context(), room_for(0), &why));
		assert_only_in("armed", !migration_leg_rows(context(), room_for(1), &why));
		assert_true(next_leg() && stored("web")->node == TARGET);
		assert_int_equal(stored("web")->armed, is("armed") ? TARGET : 0);
		assert_true(migration_leg_rows(context(), room_for(0), &why));
		op->undoing = true;
		assert_true(next_leg() && stored("web")->node == SOURCE);
		undefine();
		assert_false(next_leg());
	}
}

static void only_an_evacuation_remembers_where_the_machine_belongs(void **state)
{
	FOR_VARIANTS("plain plain-away evacuated evacuated-again evacuated-home")
	{
		begin();
		node_id home = is("plain-away evacuated-again") ? A : 0;
		home = is("evacuated-home") ? TARGET : home;
		leave_write(op->memo, &(struct leave_note){LEAVE_ASKED, SOURCE, home});
		if (!is("plain plain-away"))
			give("evacuates", "yes");
		note(MIGRATION_RELEASED, true);
		assert_true(next_leg());
		assert_only_in("evacuated", stored("web")->home == SOURCE);
		assert_only_in("evacuated-again", stored("web")->home == A);
		assert_only_in("plain plain-away evacuated-home", stored("web")->home == 0);
		op->undoing = true;
		assert_true(next_leg() && stored("web")->home == home);
	}
}

static void plan_disks(uint32_t count)
{
	static struct disk_list list = {
	    .source = SOURCE, .target = TARGET, .owner = "web", .move = true};
	static char text[4096];
	uint8_t name[OPERATION_NAME_SIZE];
	list.count = count;
	list.disks[0].from = (struct disk_end){DISK_FILE, .path = "/vms/web"};
	list.disks[0].to = (struct disk_end){DISK_FILE, .path = "/new/web"};
	operation_name(&op->id, name);
	store_row(
	    REGISTRY_BLOB, (struct bytes){name, sizeof name},
	    (struct bytes){(const uint8_t *)text, disk_list_encode(&list, text, sizeof text)});
	memo_set(op->memo, "labels", count > 0 ? ",vda," : ",");
}

static bool names_the_new_disk(void)
{
	struct bytes xml = stored("web")->definition;
	return memmem(xml.data, xml.size, "/new/web", 8) != NULL;
}

static void the_definition_names_the_new_disks_only_after_the_move(void **state)
{
	FOR_VARIANTS("moved stayed no-disks edited undefined no-plan")
	{
		begin();
		if (!is("no-plan"))
			plan_disks(!is("no-disks"));
		if (is("edited"))
			equip(web, "");
		memo_set(op->memo, DISKS_SHORTAGE, "no space");
		note(MIGRATION_RELEASED, !is("stayed"));
		assert_true(next_leg());
		if (is("undefined"))
			undefine();
		changes.more = false;
		assert_only_in(
		    "undefined no-plan",
		    !committed(migration_rows(context(), OPERATION_DONE, &changes, &why)));
		assert_only_in("moved", !is("undefined") && names_the_new_disk());
		assert_only_in("moved edited", says("essaim volume confirm"));
		assert_only_in("stayed", says("no space"));
		assert_false(changes.more);
	}
}

static void rows_that_do_not_fit_one_transaction_follow_in_the_next(void **state)
{
	begin();
	plan_disks(1);
	note(MIGRATION_RELEASED, true);
	assert_true(next_leg());
	for (uint32_t room = 0; room < 2; room++) {
		struct verb_changes *few = room_for(room);
		few->more = false;
		assert_true(migration_rows(context(), OPERATION_DONE, few, &why) && few->more);
	}
}

static void an_expired_permit_proves_that_a_guarded_host_is_lost(void **state)
{
	FOR_VARIANTS("source source-unarmed source-permit-runs undefined declared-unarmed target "
	             "target-guarded target-silent target-mute")
	{
		begin();
		node_id node =
		    is("target target-guarded target-silent target-mute") ? TARGET : SOURCE;
		web->armed = is("source-unarmed declared-unarmed") ? 0 : SOURCE;
		store(web);
		w.permit_wait[node] = is("source-permit-runs") ? SECOND : 0;
		w.members[node].state = is("target-silent") ? UNREACHABLE : REACHABLE;
		note(MIGRATION_GUARDED, is("target-guarded"));
		if (is("undefined"))
			undefine();
		if (is("declared-unarmed"))
			kill_host(node);
		struct step_context *c = context();
		c->unanswered = is("target-mute") ? 15 * SECOND : 0;
		assert_only_in("source-unarmed source-permit-runs undefined target",
		               migration_silence(c, node, &why) == SILENCE_WAIT);
	}
}

static void without_its_source_a_migration_goes_on_only_if_the_target_can_decide(void **state)
{
	FOR_VARIANTS("transfer before-transfer decided undoing committed")
	{
		begin();
		kill_host(SOURCE);
		note(MIGRATION_PREPARED, !is("before-transfer"));
		op->undoing = is("undoing");
		if (is("decided"))
			memo_set(op->memo, "source", "running");
		if (is("committed"))
			step_commit(context());
		enum silence_action action = migration_silence(context(), SOURCE, &why);
		assert_int_equal(action, is("decided undoing") ? SILENCE_FAIL : SILENCE_SKIP);
		assert_only_in("committed", migration_source(op->memo) != SOURCE_DEAD);
		assert_only_in("before-transfer", !next_leg());
		assert_only_in("committed", stored("web")->node == TARGET);
	}
}

static void a_dead_target_keeps_a_machine_that_may_have_run_there(void **state)
{
	FOR_VARIANTS("released not-released undoing")
	{
		begin();
		kill_host(TARGET);
		note(MIGRATION_RELEASED, !is("not-released"));
		op->undoing = is("undoing");
		assert_int_equal(migration_silence(context(), TARGET, &why),
		                 is("released") ? SILENCE_SKIP : SILENCE_FAIL);
		assert_only_in("released", memo_is_committed(op->memo));
	}
}

static void a_frozen_guest_does_not_wait_for_a_silent_target(void **state)
{
	FOR_VARIANTS("right answers handed-over source-silent undoing released not-prepared "
	             "source-dead")
	{
		begin();
		node_id node = is("source-silent") ? SOURCE : TARGET;
		w.members[node].state = is("answers") ? REACHABLE : UNREACHABLE;
		memo_set(op->memo, "source", is("handed-over") ? "migrated" : "frozen");
		note(MIGRATION_PREPARED, !is("not-prepared source-dead"));
		note(MIGRATION_RELEASED, is("released"));
		op->undoing = is("undoing");
		if (is("source-dead"))
			kill_host(SOURCE);
		enum silence_action action = migration_silence(context(), node, &why);
		assert_only_in("right", action == SILENCE_SKIP);
		assert_only_in("source-dead", action == SILENCE_FAIL);
	}
}

static void a_migration_is_not_abandoned_while_the_guest_may_run_on_either_host(void **state)
{
	FOR_VARIANTS("transfer undoing not-prepared released")
	{
		begin();
		note(MIGRATION_PREPARED, !is("not-prepared"));
		note(MIGRATION_RELEASED, is("released"));
		op->undoing = is("undoing");
		assert_only_in("transfer", !migration_may_abandon(op, &why));
	}
}

/* The resource has copies on A and B, so the guest moves to A. */
static struct drbd_row begin_on_drbd(void)
{
	begin();
	op->targets[MIGRATION_TARGET] = A;
	return mirror(web, DRBD_PER_DISK);
}

static void a_guest_on_drbd_is_placed_before_the_transfer_resumes_it(void **state)
{
	FOR_VARIANTS("right old-members paused no-drbd")
	{
		static struct command_line command;
		memset(&command, 0, sizeof command);
		begin_on_drbd();
		plan_disks(0);
		if (is("no-drbd"))
			equip(web, DISK("/vms/web"));
		w.status.level = HAND_OVER_LEVEL - is("old-members");
		memo_set(op->memo, "state", vm_state_name(is("paused") ? VM_PAUSED : VM_RUNNING));
		assert_true(live_transfer(context(), &command, &why));
		assert_only_in("right", strcmp(command.words[5], "place") == 0);
		assert_only_in("no-drbd", strcmp(command.words[5], "resume") == 0);
	}
}

static void only_the_source_of_an_undecided_transfer_hands_over(void **state)
{
	FOR_VARIANTS("right from-target other-tag not-prepared undoing source-dead outdated")
	{
		char tag[LIVE_TAG_SIZE];
		struct drbd_row resource = begin_on_drbd();
		resource.copies[0].outdated = is("outdated");
		store_resource(&resource);
		note(MIGRATION_PREPARED, !is("not-prepared"));
		op->undoing = is("undoing");
		if (is("source-dead"))
			memo_set(op->memo, "source", "dead");
		store_operation(op);
		op->asked_wall += is("other-tag");
		live_tag(op, tag);

		op = operation("hand-over", NULL);
		op->from = is("from-target") ? A : SOURCE;
		give("tag", tag);
		assert_only_in("right outdated", plan_of(&verb_vm_hand_over) == 0);
		assert_only_in("right", end_as(&verb_vm_hand_over, OPERATION_DONE));
		assert_only_in("right", stored("web")->node == A);
		if (is("right")) /* A concurrent decision about the migration must conflict. */
			assert_true(changes.list[0].row.kind == REGISTRY_OPERATION &&
			            changes.list[0].expected != REGISTRY_ANY);
		assert_only_in("right",
		               memo_is_committed(migration_find(view, &web->uuid, A)->memo));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_placement_follows_the_release_and_the_undo),
	    cmocka_unit_test(only_an_evacuation_remembers_where_the_machine_belongs),
	    cmocka_unit_test(the_definition_names_the_new_disks_only_after_the_move),
	    cmocka_unit_test(rows_that_do_not_fit_one_transaction_follow_in_the_next),
	    cmocka_unit_test(an_expired_permit_proves_that_a_guarded_host_is_lost),
	    cmocka_unit_test(without_its_source_a_migration_goes_on_only_if_the_target_can_decide),
	    cmocka_unit_test(a_dead_target_keeps_a_machine_that_may_have_run_there),
	    cmocka_unit_test(a_frozen_guest_does_not_wait_for_a_silent_target),
	    cmocka_unit_test(a_migration_is_not_abandoned_while_the_guest_may_run_on_either_host),
	    cmocka_unit_test(a_guest_on_drbd_is_placed_before_the_transfer_resumes_it),
	    cmocka_unit_test(only_the_source_of_an_undecided_transfer_hands_over),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Which copy of a DRBD resource a verb may read or write, also while the guest's host is dead. */

#include <errno.h>

#include "actions/backup/verb_backup.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/engine/preflight.h"
#include "actions/import/verb_vm_import.h"
#include "actions/verbs.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "tests/unit/decisions/fixtures/verb_calls.h"

#define PATH "/dev/essaim/mirror/disk"

static struct vm_row *web;
static struct drbd_row resource;

static void report_pair(const char *state)
{
	bool split = strcmp(state, "split") == 0, diverged = strcmp(state, "diverged") == 0;
	for (node_id node = A; node <= B; node++) {
		struct drbd_resource side =
		    side_of("Secondary", "UpToDate", split || diverged ? NULL : "UpToDate");
		if (diverged)
			side.volumes[0].generation = (struct drbd_generation){
			    .known = true, .current = node << 8, .bitmap = 0x900};
		if (split && node == B)
			side.peers[0].said = DRBD_SAID_SPLIT_BRAIN;
		if (strcmp(state, "differs") == 0 && node == B)
			side.peers[0].volumes[0].out_of_sync = 4096;
		report_resource(node, side);
	}
}

static void begin(enum drbd_kind kind, node_id host)
{
	new_world();
	web = machine("web", host);
	web->wanted = VM_WANTED_OFF;
	resource = mirror(web, kind);
	report_pair("fine");
	op = operation("run", NULL);
	give("name", "web");
}

static enum drbd_permission permission(enum drbd_purpose purpose)
{
	struct drbd_access access =
	    drbd_access_of(view, &resource, &(struct drbd_use){purpose, .node = A});
	verdict_why(&why, STEP_OK, "%s: %s", access.reason, access.command);
	return access.permission;
}

static void a_split_resource_can_only_be_backed_up(void **state)
{
	FOR_VARIANTS("fine split diverged differs recovering classic-split classic-diverged")
	{
		begin(is("classic-split classic-diverged") ? DRBD_CLASSIC : DRBD_PER_DISK, A);
		resource.recovery = is("recovering");
		if (is("split classic-split"))
			report_pair("split");
		else if (!is("fine recovering"))
			report_pair(is("differs") ? "differs" : "diverged");
		assert_only_in("fine differs classic-diverged",
		               permission(DRBD_TO_WRITE) == DRBD_ALLOWED);
		assert_only_in("fine differs classic-diverged",
		               permission(DRBD_TO_COPY) == DRBD_ALLOWED);
		assert_int_equal(permission(DRBD_TO_BACK_UP),
		                 is("fine") ? DRBD_ALLOWED : DRBD_DOUBTFUL);
		assert_only_in("fine differs", !says("essaim drbd recover r0"));
	}
}

static void only_current_data_is_read(void **state)
{
	FOR_VARIANTS("peer-missing missing outdated split-outdated syncing through-peer unreported")
	{
		begin(DRBD_PER_DISK, A);
		resource.copies[0].outdated = is("missing outdated split-outdated through-peer");
		resource.copies[0].missing = is("missing");
		resource.copies[1].outdated = resource.copies[1].missing = is("peer-missing");
		if (is("split-outdated"))
			report_pair("split");
		if (is("syncing through-peer"))
			report_resource(A, side_of(is("syncing") ? "Secondary" : "Primary",
			                           "Inconsistent", "UpToDate"));
		if (is("unreported"))
			set_fact(A, FACT_KEY_DRBD, (struct bytes){0});
		assert_only_in("peer-missing through-peer unreported",
		               permission(DRBD_TO_COPY) == DRBD_ALLOWED);
		assert_only_in("peer-missing through-peer",
		               permission(DRBD_TO_BACK_UP) == DRBD_ALLOWED);
		assert_only_in("unreported", permission(DRBD_TO_BACK_UP) == DRBD_DOUBTFUL);
		assert_only_in("missing", says("not built yet"));
		assert_only_in("split-outdated", says("drbd recover"));
	}
}

static int plan_use(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *reason)
{
	const struct drbd_use use = {DRBD_TO_COPY, .node = A, .live = is("peer-syncing")};
	struct drbd_access access = drbd_access_of(context->view, &resource, &use);
	int status = drbd_require_access(&access, reason);
	if (is("disconnects"))
		return drbd_require_own_data(context->view, &resource, reason);
	return is("has-alternative") ? 0 : status;
}

static void only_the_report_of_a_synchronization_may_be_too_old(void **state)
{
	static const struct verb use = {.noun = "disk", .verb = "use", .plan = plan_use};
	static const struct verb *const list[] = {&use};
	static const struct engine_request request = {.noun = "disk", .verb = "use"};
	static struct preflight preflight = {.awaits_reports = true};
	FOR_VARIANTS("syncing has-alternative peer-syncing disconnects outdated split fine")
	{
		begin(DRBD_PER_DISK, A);
		resource.copies[0].outdated = is("outdated");
		if (is("syncing has-alternative"))
			report_resource(A, side_of("Secondary", "Inconsistent", "Inconsistent"));
		if (is("disconnects"))
			report_resource(A, side_of("Primary", "Inconsistent", "UpToDate"));
		if (is("peer-syncing"))
			report_resource(A, side_of("Primary", "UpToDate", "Inconsistent"));
		if (is("split"))
			report_pair("split");
		const struct preflight_call call = {&(struct verb_table){list, 1}, view, &request,
		                                    w.now.wall, &plan};
		int status = preflight_plan(&preflight, &call, &why);
		assert_only_in("syncing has-alternative peer-syncing disconnects",
		               status == -EINPROGRESS && preflight.retries);
		assert_only_in("outdated split", status == -EBUSY);
	}
}

static void the_kernel_has_the_last_word_on_a_read(void **state)
{
	FOR_VARIANTS("alone booted outdated syncing peer-primary failed failed-compared "
	             "both-failed through-peer no-data")
	{
		struct drbd_local local = {
		    .disk = is("booted") ? DRBD_DISK_CONSISTENT : DRBD_DISK_UP_TO_DATE,
		    .primary = is("through-peer no-data"),
		    .connected = is("peer-primary failed-compared both-failed through-peer"),
		    .peer_primary = is("peer-primary"),
		    .peer_diskless = is("both-failed"),
		    .peer_up_to_date = is("through-peer syncing"),
		    .has_failed = is("failed failed-compared both-failed"),
		};
		if (is("outdated syncing through-peer no-data"))
			local.disk = is("outdated") ? DRBD_DISK_OUTDATED : DRBD_DISK_UNUSABLE;
		assert_only_in("alone booted failed-compared through-peer",
		               drbd_read_obstacle(&local) == NULL);
	}
}

/* ---- backups ---- */

enum { CHECK_DISKS = 1, SAVE, EXPIRE };

static int plan_backup(void)
{
	uint8_t name[OPERATION_NAME_SIZE];
	const struct repository vault = {
	    .name = "vault", .location = "/vault", .password = "secret"};
	assert_true(committed(
	    backup_row_change(&changes, REGISTRY_REPOSITORY, "vault", repository_json(&vault))));
	give("keep", "1");
	int result = plan_of(&verb_backup_run);
	operation_name(&op->id, name);
	store_row(REGISTRY_BLOB, (struct bytes){name, sizeof name},
	          (struct bytes){plan.blob, plan.blob_size});
	return result;
}

static enum step_verdict check(int step)
{
	return verb_backup_run.steps[step].check(context(), &why);
}

static void a_doubt_at_either_end_of_a_backup_prevents_the_expiry(void **state)
{
	FOR_VARIANTS("never before after running")
	{
		begin(DRBD_PER_DISK, A);
		guest(A, web, is("running") ? VM_RUNNING : VM_OFF);
		assert_int_equal(plan_backup(), 0);
		report_pair(is("before") ? "split" : "fine");
		assert_int_equal(check(CHECK_DISKS), is("running") ? STEP_SKIP : STEP_OK);
		assert_int_equal(check(SAVE), STEP_OK);
		step_commit(context());
		report_pair(is("after running") ? "differs" : "fine");
		assert_int_equal(check(EXPIRE), is("never") ? STEP_OK : STEP_SKIP);
		assert_true(end_as(&verb_backup_run, OPERATION_DONE));
		assert_only_in("never", !says("no older backup has expired"));
	}
}

static void only_a_source_that_an_older_release_promoted_is_demoted(void **state)
{
	begin(DRBD_PER_DISK, A);
	assert_int_equal(plan_backup(), 0);
	assert_int_equal(drbd_sources_were_promoted(context(), &why), STEP_OK);
	assert_int_equal(drbd_may_copy_sources(context(), &why), STEP_OK);
	assert_int_equal(drbd_sources_were_promoted(context(), &why), STEP_SKIP);
	report_pair("diverged");
	assert_int_equal(drbd_may_copy_sources(context(), &why), STEP_FAILED);
}

/* ---- a dead host ---- */

static void lose_host(void)
{
	begin(DRBD_PER_DISK, B);
	w.members[B].state = UNREACHABLE;
	w.status.level = DRBD_DEGRADED_LEVEL - is("old-members");
	store_host((struct host_row){.node = B, .dead = !is("silent")});
	web->wanted = is("fails-over") ? VM_WANTED_RUNNING : VM_WANTED_OFF;
	store(web);
	resource.copies[0].outdated = is("outdated");
	store_resource(&resource);
}

static void the_other_copy_is_backed_up_for_a_dead_host(void **state)
{
	FOR_VARIANTS("right silent old-members fails-over outdated local-disk tpm")
	{
		lose_host();
		if (is("local-disk tpm"))
			equip(web, is("tpm") ? DISK(PATH) "<tpm><backend type='emulator'/></tpm>"
			                     : DISK(PATH) DISK("/local"));
		assert_only_in("right", plan_backup() == 0);
		assert_only_in("local-disk tpm", says("essaim vm migrate web --to a"));
		if (!is("right"))
			continue;
		assert_int_equal(plan.targets[0], A);
		assert_int_equal(check(SAVE), STEP_OK);
		w.members[B].state = REACHABLE;
		assert_int_equal(check(SAVE), STEP_FAILED);
	}
}

static void a_stopped_guest_leaves_a_dead_host(void **state)
{
	const struct verb *verb = &verb_vm_migrate_stranded;
	FOR_VARIANTS("right undone silent old-members fails-over outdated evacuates")
	{
		lose_host();
		give("to", "a");
		if (is("evacuates"))
			give("evacuates", "yes");
		bool applies = verb->applies(
		    &(struct plan_context){.view = view, .arguments = &op->arguments});
		assert_only_in("right undone outdated", applies);
		assert_only_in("right undone", applies && plan_of(verb) == 0);
		if (!is("right undone"))
			continue;
		assert_true(committed(verb->leg_rows(context(), &changes, &why)));
		assert_true(end_as(verb, is("undone") ? OPERATION_UNDONE : OPERATION_DONE));
		assert_int_equal(stored("web")->node, is("undone") ? B : A);
		assert_int_equal(stored("web")->wanted, VM_WANTED_OFF);
	}
}

static void no_copying_verb_waits_for_a_dead_host(void **state)
{
	const struct verb *const copying[] = {&verb_backup_restore, &verb_vm_clone, &verb_vm_import,
	                                      &verb_vm_migrate_local, &verb_drbd_volume_copy};
	FOR_VARIANTS("dead silent")
	{
		lose_host();
		op = operation("migrate", machine("db", A));
		memo_set(op->memo, "settings", "{}"); /* A restore creates a new machine. */
		for (size_t i = 0; i < sizeof copying / sizeof(const struct verb *); i++)
			assert_int_equal(copying[i]->silence(context(), B, &why),
			                 is("dead") ? SILENCE_FAIL : SILENCE_WAIT);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_split_resource_can_only_be_backed_up),
	    cmocka_unit_test(only_current_data_is_read),
	    cmocka_unit_test(only_the_report_of_a_synchronization_may_be_too_old),
	    cmocka_unit_test(the_kernel_has_the_last_word_on_a_read),
	    cmocka_unit_test(a_doubt_at_either_end_of_a_backup_prevents_the_expiry),
	    cmocka_unit_test(only_a_source_that_an_older_release_promoted_is_demoted),
	    cmocka_unit_test(the_other_copy_is_backed_up_for_a_dead_host),
	    cmocka_unit_test(a_stopped_guest_leaves_a_dead_host),
	    cmocka_unit_test(no_copying_verb_waits_for_a_dead_host),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

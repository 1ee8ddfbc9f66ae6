/*
 * verb_vm_migrate.c: the order of the steps of `vm migrate`; migration.h has the overview.
 */
#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_steps.h"
#include "actions/verbs.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration_live.h"
#include "actions/vm/migration/migration_placement.h"
#include "actions/vm/migration/migration_plan.h"
#include "actions/vm/migration/migration_snapshots.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/verb_vm_many.h"
#include "actions/vm/vm_activation.h"
#include "actions/vm/vm_preflight.h"

#define SOURCE MIGRATION_SOURCE
#define TARGET MIGRATION_TARGET
#define GUARDING (20 * SECOND) /* the target needs a permit, and its watchdog */

static CHECK(is_active)
{
	return migration_has(context->memo, MIGRATION_ACTIVE) ? STEP_OK : STEP_SKIP;
}

static bool far_end(CONTEXT, node_id peer, const char *name, struct command_line *out,
                    struct step_why *why)
{
	struct vm_uuid uuid;
	bool live = migration_has(context->memo, MIGRATION_LIVE);
	if (vm_memo_uuid(context, &uuid) && vm_is_container(&uuid))
		return disks_far_end_early(context, peer, name, out, why);
	return (live ? live_far_end : disks_far_end)(context, peer, name, out, why);
}

/* clang-format off */
#define STEP(title, host, ...) {.name = (title), .where = (host), .timeout = CHANGING, __VA_ARGS__}
#define ASK(title, host, when, ...) \
	STEP(title, host, .check = (when), .act = {__VA_ARGS__}, .repeatable = true, .harmless = true, .cancellable = true)
#define CHECK_SOURCE(when) \
	ASK("check the source", SOURCE, when, migration_ask_source, migration_judge_source), \
	STEP("wait until its definition is recorded", SOURCE, .check = vm_edits_are_recorded, .harmless = true, .cancellable = true)
#define CHECK_TARGET \
	STEP("check the target", TARGET, .check = migration_ledger_follows, .act = {migration_ask_target, migration_judge_target}, \
	     .resumable = true, .harmless = true, .cancellable = true), \
	{.name = "guard it on the target", .where = TARGET, .check = migration_target_guards, .harmless = true, \
	 .cancellable = true, .timeout = GUARDING}
#define DEFINE_ON_TARGET \
	ASK("remove an earlier definition from the target", TARGET, migration_ledger_follows, vm_forget, vm_forgotten), \
	STEP("define it on the target", TARGET, .act = {migration_define, migration_retry}, \
	     .undo = {migration_discard, migration_discarded}, .resumable = true, .cancellable = true)
#define COPY_STATE(when) ASK("copy its UEFI variables and TPM state", TARGET, when, vm_import_state, vm_did)
#define START(when) \
	STEP("start it on the target", TARGET, .check = (when), .act = {vm_start, vm_did}, .probe = {vm_show, vm_has_started}, \
	     .pivot = true), \
	STEP("resume the guest", TARGET, .check = vm_was_held, .act = {vm_resume, migration_retry}, .resumable = true)
#define RESUME_ON_TARGET \
	STEP("resume it on the target", TARGET, .check = live_may_resume, .act = {live_resume, live_resumed}, .resumable = true, \
	     .harmless = true)
#define KEEP_OLD_DISKS \
	STEP("rename the old disks", SOURCE, .check = disks_moved, .act = {disks_keep, disks_done}, .resumable = true, .optional = true)

/* Until the guest has started on the target, everything can be undone. */
#define OFFLINE_CHECKS \
	ASK("read the machine's state", SOURCE, migration_ledger_follows, vm_show, vm_looked), \
	STEP("define it on the source", SOURCE, .check = vm_was_missing, .act = {vm_define_kept, vm_did}, .repeatable = true, \
	     .harmless = true), \
	CHECK_SOURCE(NULL), \
	CHECK_TARGET
#define OFFLINE_BEGINNING \
	OFFLINE_CHECKS, \
	MIGRATION_SHUT_DOWN, \
	CHECK_SOURCE(is_active), \
	DRBD_OPEN_SOURCES(SOURCE, .harmless = true), \
	DISKS_INSPECT(SOURCE)
#define OFFLINE_MOVE \
	DRBD_CREATE_TARGETS(TARGET), \
	DISKS_CREATE(TARGET), \
	DISKS_COPY(TARGET), \
	COPY_STATE(vm_has_state), \
	DEFINE_ON_TARGET, \
	SWITCH_HOSTS
#define SWITCH_HOSTS \
	DEACTIVATE_VOLUMES(SOURCE), \
	STEP("undefine it on the source", SOURCE, .act = {vm_release, vm_forgotten}, .probe = {vm_show, vm_is_gone}, \
	     .undo = {vm_define_kept, vm_did}), \
	STEP("place it on the target", SOURCE, .check = migration_release, .harmless = true), \
	STEP("check that it may run on the target", TARGET, .check = migration_may_start, .harmless = true, .cancellable = true), \
	ACTIVATE_VOLUMES(TARGET), \
	ATTACH_STATE(TARGET), \
	START(is_active), \
	DISKS_RELEASE(TARGET)

static const struct verb_step offline_steps[] = {OFFLINE_BEGINNING, OFFLINE_MOVE, KEEP_OLD_DISKS};
static const struct verb_step snapshot_steps[] = {
	OFFLINE_BEGINNING, PARK_SNAPSHOTS(SOURCE), OFFLINE_MOVE, RESTORE_SNAPSHOTS(TARGET), KEEP_OLD_DISKS, DROP_SNAPSHOTS(SOURCE),
};

/* All that can be done while it runs comes before its shutdown. */
static const struct verb_step container_steps[] = {
	OFFLINE_CHECKS,
	MIGRATION_COPY_EARLY,
	DEFINE_ON_TARGET,
	MIGRATION_STOP_CONTAINER,
	CHECK_SOURCE(is_active),
	MIGRATION_COPY_REST,
	SWITCH_HOSTS,
	KEEP_OLD_DISKS,
};

/* The point of no return lies in the judges of the two steps that ask for the guest's state. */
static const struct verb_step live_steps[] = {
	CHECK_SOURCE(migration_ledger_follows),
	DISKS_INSPECT(SOURCE),
	CHECK_TARGET,
	DRBD_CREATE_TARGETS(TARGET),
	DISKS_CREATE(TARGET),
	SHARE_REPLICAS(SOURCE),
	SHARE_REPLICAS(TARGET),
	ACTIVATE_VOLUMES(TARGET),
	DEFINE_ON_TARGET,
	STEP("prepare to receive the guest", TARGET, .check = live_prepare, .harmless = true),
	{.name = "transfer the guest", .where = SOURCE, .check = live_first_attempt, .act = {live_transfer, live_transferred},
	 .undo = {live_thaw_source, migration_insist}, .resumable = true, .optional = true, .cancellable = true,
	 .timeout = DISKS_COPY_TIMEOUT},
	STEP("ask the source for its state", SOURCE, .act = {live_ask_source, live_judge_source}, .resumable = true, .harmless = true),
	STEP("ask the target for its state", TARGET, .check = live_is_undecided, .act = {live_ask_target, live_judge_target},
	     .resumable = true, .harmless = true),
	RESUME_ON_TARGET,
	STEP("switch over", SOURCE, .check = live_decide, .act = {live_stop_source, live_source_stopped}, .resumable = true,
	     .harmless = true),
	RESUME_ON_TARGET,
	COPY_STATE(live_must_copy_state),
	START(live_must_boot),
	DISKS_RELEASE(TARGET),
	DEACTIVATE_VOLUMES(SOURCE),
	STEP("undefine it on the source", SOURCE, .act = {live_vacate, migration_retry}, .resumable = true, .optional = true),
	KEEP_OLD_DISKS,
	UNSHARE_REPLICAS(SOURCE),
	UNSHARE_REPLICAS(TARGET),
};

static const struct verb_argument arguments[] = {
	VM_MANY_ARGUMENTS,
	{"to", ARGUMENT_NODE, false, "its new host; without it, only disks move"},
	{"shutdown", ARGUMENT_FLAG, false, "if it runs, shut it down and start it on the target"},
	{"storage", ARGUMENT_TEXT, false, "FROM=TO: copy the disks of one storage to another"},
	{"format", ARGUMENT_TEXT, false, "of the copied disks: raw or qcow2"},
	{"evacuates", ARGUMENT_FLAG, false, "`node restore` of the node that it leaves brings it back"},
	{"restores", ARGUMENT_FLAG, false, "it returns to the node that it was evacuated from, which may still be closed"},
	{"state", ARGUMENT_TEXT, false, "as its host has just reported it"},
	{"snapshots", ARGUMENT_FLAG, false, "its host has just reported some"},
	{LEAVE_SNAPSHOTS_KEY, ARGUMENT_FLAG, false, "go on although snapshots stay on the old host"},
	DISKS_ARGUMENTS,
};

#define MIGRATE(table) \
	.noun = "vm", .verb = "migrate", .help = "move a virtual machine to another node", .level = MIGRATION_LEVEL, \
	.arguments = arguments, .argument_count = sizeof arguments / sizeof arguments[0], \
	.steps = (table), .step_count = sizeof(table) / sizeof(table)[0], .deadline = DISKS_DEADLINE, \
	.plan = migration_plan, .rows = migration_rows, .leg_rows = migration_leg_rows, .silence = migration_silence, \
	.may_abandon = migration_may_abandon
/* clang-format on */

const struct verb verb_vm_migrate = {MIGRATE(offline_steps), .far_end = far_end,
                                     .preflight = vm_preflight_migrate};
const struct verb verb_vm_migrate_live = {MIGRATE(live_steps), .variant = "live",
                                          .applies = migration_is_live};
const struct verb verb_vm_migrate_snapshots = {MIGRATE(snapshot_steps), .variant = "snapshots",
                                               .applies = migration_takes_snapshots};
const struct verb verb_vm_migrate_container = {MIGRATE(container_steps), .variant = "container",
                                               .applies = migration_is_of_container};

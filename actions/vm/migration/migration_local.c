/*
 * migration_local.c: `vm migrate --storage` within one host. Both targets are that host, so that
 * the master can commit the definition between two legs. node/hand/virt/edit/mirror.c moves the
 * disks of a running guest.
 *
 * The memo has SWITCHED once libvirt's definition names the new disks, and PARTIAL if it names only
 * some of them.
 *
 * Invariant: a guest that could fail over writes to the new disks only after the ledger has them.
 */
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/programs.h"
#include "actions/verbs.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/migration_placement.h"
#include "actions/vm/migration/migration_plan.h"
#include "actions/vm/migration/migration_snapshots.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/vm_activation.h"
#include "proto/text/shell.h"

#define SOURCE MIGRATION_SOURCE
#define TARGET MIGRATION_TARGET
#define SWITCHED "switched"
#define PARTIAL "partial"

/* ---- the steps ---- */

static bool ask(CONTEXT, const char *word, const char *more, bool old, struct command_line *out)
{
	bool built = vm_ask_driver(context, word, out);
	if (more != NULL)
		command_word(out, "%s", more);
	return built && migration_disk_words(context, old, out);
}

/* "state" is from just before the switch. */
static const char *after_pause(CONTEXT)
{
	return volume_memo_is(context, "state", "running") ||
	               volume_memo_is(context, "state", "asleep")
	           ? "resume"
	           : "hold";
}

static bool is_held(CONTEXT, struct step_why *why)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	return row == NULL || row->restart;
}

static BUILD(mirror)
{
	char rate[24];
	struct disk_changes changes;
	const struct disk_list *disks = migration_disks(context, &changes);
	say(rate, sizeof rate, "%llu", disks == NULL ? 0 : (unsigned long long)disks->rate_bytes);
	bool built = ask(context, "mirror", rate, false, out);
	out->program = PROGRAM_VIRT_IMAGE;
	if (!built || disks == NULL)
		return false;
	out->input_size = (uint32_t)disk_list_encode(disks, out->input, DISK_LIST_TEXT_MAX);
	return out->input_size > 0;
}

static BUILD(unmirror)
{
	bool paused_by_us = migration_has(context->memo, MIGRATION_PREPARED);
	return ask(context, "unmirror", paused_by_us ? after_pause(context) : "hold", false, out);
}

static JUDGE(unmirrored)
{
	enum step_verdict verdict = migration_insist(context, result, why);
	return verdict == STEP_FAILED ? STEP_HALT : verdict;
}

static CHECK(prepare)
{
	migration_note(context, MIGRATION_PREPARED);
	return STEP_OK;
}

static BUILD(switch_disks)
{
	return ask(context, "switch", is_held(context, why) ? "hold" : after_pause(context), false,
	           out);
}

static JUDGE(switched)
{
	enum step_verdict verdict = migration_insist(context, result, why);
	if (verdict != STEP_OK)
		return verdict;
	migration_note(context, SWITCHED);
	if (result->out.size > 0 && strstr((const char *)result->out.data, PARTIAL) != NULL) {
		migration_note(context, PARTIAL);
		migration_note(context, DISKS_SOURCES_STAY);
	}
	return STEP_OK;
}

static CHECK(must_resume)
{
	if (!is_held(context, why) || strcmp(after_pause(context), "resume") != 0)
		return STEP_SKIP;
	return migration_ledger_follows(context, why);
}

static CHECK(is_complete)
{
	return migration_has(context->memo, PARTIAL)
	           ? verdict_why(why, STEP_FAILED,
	                         "only some disks were moved, and the old and new ones all remain: "
	                         "essaim vm show %s",
	                         SHELL_WORD(step_argument(context, "name")))
	           : STEP_OK;
}

static BUILD(point_at_new)
{
	return ask(context, "repoint", NULL, false, out);
}

static BUILD(point_at_old)
{
	return ask(context, "repoint", NULL, true, out);
}

static JUDGE(repointed)
{
	enum step_verdict verdict = migration_retry(context, result, why);
	if (verdict == STEP_OK)
		migration_note(context, SWITCHED);
	return verdict;
}

static CHECK(is_active)
{
	return migration_has(context->memo, MIGRATION_ACTIVE) ? STEP_OK : STEP_SKIP;
}

/* clang-format off */
#define STEP(title, host, ...) {.name = (title), .where = (host), .timeout = CHANGING, __VA_ARGS__}
#define ASK(title, host, when, ...) \
	STEP(title, host, .check = (when), .act = {__VA_ARGS__}, .repeatable = true, .harmless = true, .cancellable = true)
#define CHECK_DISKS(when) \
	ASK("check its disks", SOURCE, when, migration_ask_source, migration_judge_source), \
	STEP("wait until its definition is recorded", SOURCE, .check = vm_edits_are_recorded, .harmless = true, .cancellable = true)
#define FINISH \
	DISKS_RELEASE(SOURCE), \
	STEP("rename the old disks", SOURCE, .check = disks_moved, .act = {disks_keep, disks_done}, .resumable = true, .optional = true)

static const struct verb_step live_steps[] = {
	CHECK_DISKS(migration_ledger_follows),
	DISKS_INSPECT(SOURCE),
	DRBD_CREATE_TARGETS(TARGET),
	DISKS_CREATE(TARGET),
	{.name = "copy the disks", .where = TARGET, .act = {mirror, migration_retry}, .undo = {unmirror, unmirrored}, .resumable = true,
	 .cancellable = true, .timeout = DISKS_COPY_TIMEOUT},
	ASK("read the machine's state", TARGET, NULL, vm_show, vm_looked),
	STEP("prepare the switch", TARGET, .check = prepare, .harmless = true),
	STEP("switch to the new disks", TARGET, .act = {switch_disks, switched}, .resumable = true, .harmless = true, .pivot = true),
	STEP("resume the guest", SOURCE, .check = must_resume, .act = {vm_resume, migration_retry}, .resumable = true, .optional = true),
	FINISH,
	STEP("check the result", SOURCE, .check = is_complete, .harmless = true),
};

#define OFFLINE_CHECKS \
	ASK("read the machine's state", SOURCE, migration_ledger_follows, vm_show, vm_looked), \
	STEP("define it on its host", SOURCE, .check = vm_was_missing, .act = {vm_define_kept, vm_did}, .repeatable = true, .harmless = true), \
	CHECK_DISKS(NULL)
#define SWITCH_AND_START \
	STEP("change its definition", TARGET, .act = {point_at_new, repointed}, .undo = {point_at_old, unmirrored}, .resumable = true), \
	STEP("check that it may run", SOURCE, .check = migration_ledger_follows, .harmless = true, .cancellable = true), \
	ACTIVATE_VOLUMES(SOURCE), \
	STEP("start it", SOURCE, .check = is_active, .act = {vm_start, vm_did}, .probe = {vm_show, vm_has_started}, .pivot = true), \
	STEP("resume the guest", SOURCE, .check = vm_was_held, .act = {vm_resume, migration_retry}, .resumable = true)

static const struct verb_step offline_steps[] = {
	OFFLINE_CHECKS,
	MIGRATION_SHUT_DOWN,
	CHECK_DISKS(is_active),
	DRBD_OPEN_SOURCES(SOURCE, .harmless = true),
	DISKS_INSPECT(SOURCE),
	PARK_SNAPSHOTS(SOURCE),
	DRBD_CREATE_TARGETS(TARGET),
	DISKS_CREATE(TARGET),
	DISKS_COPY(TARGET),
	SWITCH_AND_START,
	RESTORE_SNAPSHOTS(SOURCE),
	FINISH,
};

static const struct verb_step container_steps[] = {
	OFFLINE_CHECKS, MIGRATION_COPY_EARLY, MIGRATION_STOP_CONTAINER, CHECK_DISKS(is_active), MIGRATION_COPY_REST, SWITCH_AND_START, FINISH,
};
/* clang-format on */

/* ---- the master's part ---- */

/* The ledger's definition follows libvirt's. After a partial switch, the host records its own. */
static bool leg_rows(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	static char definition[VM_DEFINITION_MAX];
	struct disk_changes changes;
	uint64_t version = 0;
	if (!migration_has(context->memo, SWITCHED))
		return drbd_disks_reserve(context, out, why);
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL || !migration_disk_changes(context, context->operation->undoing, &changes))
		return false;
	size_t size = disk_rewrite(row->definition, &changes, definition, sizeof definition);
	row->definition = (struct bytes){(const uint8_t *)definition, size};
	return size == 0 || migration_has(context->memo, PARTIAL) ||
	       vm_change(out, row, false, version);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool moved = memo_is_committed(context->memo);
	if (!drbd_build_rows(context, moved ? OPERATION_DONE : state, out, why))
		return false;
	if (!moved)
		memo_get(context->memo, DISKS_SHORTAGE, why->text, sizeof why->text);
	else if (!migration_has(context->memo, PARTIAL))
		migration_say_kept(context, why);
	return !moved || disks_rows(context, out, why);
}

/* Once the ledger names the new disks, a fail-over uses them. */
static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	enum silence_action action = vm_silence(context, node, why);
	if (action == SILENCE_WAIT || context->operation->undoing ||
	    !migration_has(context->memo, SWITCHED))
		return action;
	step_commit(context);
	migration_note(context, DISKS_SOURCES_STAY);
	return action;
}

/* ---- the verbs ---- */

static bool applies_live(const struct plan_context *context)
{
	return migration_is_local(context) && migration_is_live(context);
}

static bool applies_container(const struct plan_context *context)
{
	return migration_is_local(context) && migration_is_of_container(context);
}

#define LOCAL(name, when, table)                                                                   \
	{.noun = "vm",                                                                             \
	 .verb = "migrate",                                                                        \
	 .variant = (name),                                                                        \
	 .applies = (when),                                                                        \
	 .level = VM_EDIT_LEVEL,                                                                   \
	 .steps = (table),                                                                         \
	 .step_count = sizeof(table) / sizeof(table)[0],                                           \
	 .deadline = DISKS_DEADLINE,                                                               \
	 .plan = migration_plan,                                                                   \
	 .rows = rows,                                                                             \
	 .leg_rows = leg_rows,                                                                     \
	 .silence = silence}

const struct verb verb_vm_migrate_local_live = LOCAL("local-live", applies_live, live_steps);
const struct verb verb_vm_migrate_local_container =
    LOCAL("local-container", applies_container, container_steps);
const struct verb verb_vm_migrate_local = LOCAL("local", migration_is_local, offline_steps);

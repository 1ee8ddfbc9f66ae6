/*
 * verb_repair.c: the two commands that end the record of an interruption (interruption.h).
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_call.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_steps.h"
#include "actions/storage/volume_disks.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/history/kept_stand_in.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "actions/vm/vm_preflight.h"

/* All are large, and used for the length of one call. */
static struct disk_list record;
static struct older_disks older;
static struct vm_kept guest;

static bool find_by_id(const struct engine_view *view, const char *id)
{
	for (uint32_t cursor = 0; id != NULL && kept_next_interrupted(view, &cursor, &record);) {
		if (kept_is_of_operation(&record, id))
			return true;
	}
	return false;
}

static bool load(CONTEXT)
{
	char tag[VOLUME_TAG_MAX + 1];
	if (!memo_get(context->memo, "record", tag, sizeof tag) || !find_by_id(context->view, tag))
		return false;
	revert_read_older(context->view, &record, &older);
	return true;
}

/* A deleted guest gets only its name and UUID. Returns whether it exists. */
static bool find_guest(const struct engine_view *view)
{
	struct vm_uuid uuid = {0};
	if (vm_uuid_parse(record.owner, &uuid) && vm_find_by_uuid(view, &uuid, &guest))
		return true;
	guest.row = (struct vm_row){.uuid = uuid};
	say(guest.row.name, sizeof guest.row.name, "%s", record.deleted_since);
	return false;
}

/* ---- vm revert --repair ---- */

static bool has_repair(const struct plan_context *context)
{
	return arguments_get(context->arguments, "repair") != NULL;
}

static int find_record(const struct plan_context *context, struct step_why *why)
{
	char uuid[VM_UUID_TEXT];
	const char *name = arguments_get(context->arguments, "name");
	if (arguments_get(context->arguments, "to") != NULL) {
		verdict_why(why, STEP_FAILED, "give either --repair or --to");
		return -EINVAL;
	}
	int status = state_find_guest(context->view, name, uuid, why);
	if (status == 0 && kept_find_interrupted(context->view, uuid, &record))
		return 0;
	/* A deleted guest may share its name with another. */
	for (uint32_t cursor = 0; kept_next_interrupted(context->view, &cursor, &record);) {
		if (kept_was_deleted_as(context->view, &record, name))
			return 0;
	}
	if (status != -ENOENT)
		verdict_why(why, STEP_FAILED,
		            "it has no interrupted revert, restore or deletion, so there is "
		            "nothing to repair");
	return -ENOENT;
}

static bool choose_host(const struct engine_view *view, const struct disk_list *list,
                        struct engine_member *out)
{
	node_id stand_in = kept_has_local_disks(list) ? 0 : kept_stand_in(view, list);
	return view_member_by_id(view, stand_in != 0 ? stand_in : list->source, out) &&
	       out->state != UNREACHABLE;
}

/* Somebody may have attached an older disk under the name that the revert has given it. */
static int check_unused(const struct plan_context *context, const struct engine_member *host,
                        struct step_why *why)
{
	struct step_why user;
	struct bytes found;
	bool is_there = record.remnant && guest.row.node == host->id;
	for (uint32_t i = 0; i < older.returning.count; i++) {
		const struct disk_copy *disk = &older.returning.disks[i];
		if (strcmp(disk->from.path, disk->to.path) == 0 ||
		    !disk_used_by_another(context, &disk->to, host,
		                          is_there ? NULL : &guest.row.uuid, &user) ||
		    (preflight_identify(context, host->id, disk->from.path, &found) == 0 &&
		     found.size > 0))
			continue;
		verdict_why(why, STEP_FAILED,
		            "%s must get its kept name back, but %s: essaim help vm detach",
		            disk->to.path, user.text);
		return -EBUSY;
	}
	return 0;
}

static int plan_older(const struct plan_context *context, struct operation_plan *out,
                      struct step_why *why)
{
	struct engine_member host;
	if (!disks_lock_groups(&older.returning, true, &out->locks) ||
	    !disks_lock_groups(&older.copies, true, &out->locks))
		return -E2BIG;
	if (!choose_host(context->view, &older.returning, &host))
		return 0;
	out->targets[out->target_count++] = host.id;
	return check_unused(context, &host, why);
}

/* A guest that is intact may run meanwhile. */
static int check_guest(const struct plan_context *context, struct step_why *why)
{
	if (!find_guest(context->view) || !record.remnant)
		return revert_check_guest(context, &guest.row, why);
	verdict_why(why, STEP_FAILED, "--confirm must repeat its name");
	return vm_check_confirmed(context, &guest.row, why);
}

static int plan_repair(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct vm_place place = {.row = &guest.row};
	int status = find_record(context, why);
	if (status != 0)
		return status;
	revert_read_older(context->view, &record, &older);
	unsigned long long id = kept_operation(&record);
	if (!choose_host(context->view, record.remnant ? &older.returning : &record, &place.node)) {
		verdict_why(why, STEP_FAILED,
		            "the host of that operation does not answer. Another can only put back "
		            "shared disks, once that is declared dead. If the host is lost: essaim "
		            "volume confirm %llu --forget",
		            id);
		return -EHOSTUNREACH;
	}
	status = check_guest(context, why);
	if (status == 0)
		status = vm_plan(&place, place.row->name, &place.row->uuid, out, why);
	if (status != 0)
		return status;
	say(out->told, sizeof out->told, "%s the interrupted operation %llu of '%s'",
	    record.committed ? "complete" : "undo", id, place.row->name);
	bool fits = memo_set(out->memo, "record", record.tag) && kept_lock(&record, &out->locks) &&
	            disks_lock_groups(&record, false, &out->locks);
	return fits ? plan_older(context, out, why) : -E2BIG;
}

static bool is_placed_here(CONTEXT)
{
	return find_guest(context->view) &&
	       view_known_as(context->view, guest.row.node) == context->self;
}

static CHECK(may_rename)
{
	if (!load(context))
		return verdict_why(why, STEP_FAILED, "its record was dropped meanwhile");
	if (!(record.remnant && is_placed_here(context)) && vm_must_be_off(context, why) != STEP_OK)
		return STEP_FAILED;
	return disks_folders_ready(context, &record, false, why);
}

static BUILD(rename_files)
{
	if (!load(context))
		return false;
	if (record.source != context->self)
		kept_hand_over(context->view, context->self, &record);
	return disks_call(&record, record.committed ? "firmware" : "roll-back", out);
}

static CHECK(is_its_host)
{
	return load(context) && record.source == context->self && !record.remnant &&
	               is_placed_here(context)
	           ? STEP_OK
	           : STEP_SKIP;
}

static CHECK(replicates)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	return row != NULL && load(context) && record.committed &&
	               vm_replicas_of(context->view, row)->has_state
	           ? STEP_OK
	           : STEP_SKIP;
}

static BUILD(replicate)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row != NULL)
		vm_call_attach_state(row, &vm_replicas_of(context->view, row)->state, "running",
		                     out);
	return row != NULL;
}

/* Otherwise the steps for the older disks run on the first host, where their paths mean others. */
static bool reaches_older(CONTEXT)
{
	return context->operation->target_count > OLDER;
}

static CHECK(has_older_definition)
{
	return load(context) && older.returning.target == context->self && !is_placed_here(context)
	           ? STEP_OK
	           : STEP_SKIP;
}

static CHECK(has_returning)
{
	if (!load(context) || !reaches_older(context) || older.returning.tag[0] == '\0')
		return STEP_SKIP;
	return disks_folders_ready(context, &older.returning, false, why);
}

static BUILD(put_older_away)
{
	if (!load(context))
		return false;
	if (older.returning.source != context->self)
		kept_hand_over(context->view, context->self, &older.returning);
	return disks_call(&older.returning, "unrecover", out);
}

/* A file loses its mark with this step, so it must have its first name by then. */
static CHECK(has_copies)
{
	return load(context) && older.copies.count > 0 &&
	               (reaches_older(context) || !revert_renames_older(&older))
	           ? STEP_OK
	           : STEP_SKIP;
}

static BUILD(remove_copies)
{
	return load(context) && disks_call(&older.copies, "remove", out);
}

static void drop_shared_disks(void)
{
	for (struct disk_copy *disk = record.disks; disk < record.disks + record.count; disk++) {
		if (disk->from.shared)
			disk->from = (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
	}
}

static bool repair_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	const node_id *hosts = context->operation->targets;
	if (state != OPERATION_DONE || !load(context))
		return true;
	bool guest_done = record.remnant || record.source == hosts[NEWER];
	verdict_why(why, STEP_OK, "the interrupted operation is %s",
	            record.committed ? "complete" : "undone");
	if (guest_done && reaches_older(context) && older.returning.target == hosts[OLDER])
		return kept_change(out, &record, true);
	if (reaches_older(context))
		older.returning.count = 0;
	if (guest_done)
		revert_reduce_to_remnant(&record, &older);
	drop_shared_disks();
	verdict_why(why, STEP_OK,
	            "the interrupted operation is undone, except on a host that does not answer. "
	            "When that returns: essaim doctor");
	return revert_store_record(out, &record, &older);
}

/* clang-format off */
#define STEP(title, ...) {.name = (title), .timeout = LVM_TIMEOUT, .harmless = true, __VA_ARGS__}

static const struct verb_step repair_steps[] = {
	STEP("wait for the ledger", .check = migration_ledger_follows, .cancellable = true),
	LOOK,
	STEP("put its files in place", .check = may_rename, .act = {rename_files, disks_done}, .resumable = true, .pivot = true),
	STEP("define it again", .check = is_its_host, .act = {vm_define_kept, vm_did}, .repeatable = true),
	STEP("promote its state volume", .check = replicates, .act = {vm_promote_state, drbd_call_done}, .repeatable = true),
	STEP("replicate its UEFI variables and TPM state", .check = replicates, .act = {replicate, vm_did}, .repeatable = true),
	STEP("close its state volume", .check = replicates, .act = {vm_detach_state, vm_replicas_released}, .repeatable = true),
	STEP("demote its state volume", .check = replicates, .act = {vm_demote, vm_replicas_released}, .repeatable = true),
	STEP("wait for the ledger again", .where = OLDER, .check = migration_ledger_follows),
	STEP("remove the older definition", .where = OLDER, .check = has_older_definition, .act = {vm_forget, vm_forgotten}, .repeatable = true),
	STEP("put the older disks away", .where = OLDER, .check = has_returning, .act = {put_older_away, disks_done}, .resumable = true),
	STEP("delete the copies", .where = OLDER, .check = has_copies, .act = {remove_copies, disks_done}, .resumable = true, .optional = true),
};
/* clang-format on */

/* A leg that was skipped would count as done. */
static enum silence_action repair_silence(CONTEXT, node_id node, struct step_why *why)
{
	return revert_silence(context, node, why) == SILENCE_WAIT ? SILENCE_WAIT : SILENCE_FAIL;
}

const struct verb verb_revert_repair = {
    .noun = "vm",
    .verb = "revert",
    .variant = "repair",
    .applies = has_repair,
    .level = HISTORY_LEVEL,
    .steps = repair_steps,
    .step_count = sizeof repair_steps / sizeof repair_steps[0],
    .waits_for_same = "uuid",
    .plan = plan_repair,
    .rows = repair_rows,
    .silence = repair_silence,
};

/* ---- volume confirm ID --forget ---- */

static bool forgets_record(const struct plan_context *context)
{
	return arguments_get(context->arguments, "forget") != NULL &&
	       find_by_id(context->view, arguments_get(context->arguments, "volume"));
}

static int plan_forget(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	if (!forgets_record(context))
		return -ENOENT;
	say(out->subject, sizeof out->subject, "%llu", (unsigned long long)kept_operation(&record));
	say(out->told, sizeof out->told,
	    "forget the interrupted operation %s, and leave the disks as they are", out->subject);
	out->targets[out->target_count++] = view_anybody(context->view, context->from);
	bool fits = memo_set(out->memo, "record", record.tag) &&
	            memo_set(out->memo, "guest", record.owner) && kept_lock(&record, &out->locks);
	return fits ? 0 : -E2BIG;
}

static void report_returning(const struct disk_list *list, struct step_why *why)
{
	struct step_why line;
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		verdict_why(&line, STEP_OK, "if the kept disk %s is now %s, rename it back",
		            disk->from.path, disk->to.path);
		if (strcmp(disk->from.path, disk->to.path) != 0)
			say_more(why->text, sizeof why->text, line.text);
	}
}

static bool forget_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	if (state != OPERATION_DONE || !load(context))
		return true;
	if (step_argument(context, "expired") != NULL) {
		if (!revert_record_is_obsolete(context->view, &record))
			return true;
		revert_reduce_to_remnant(&record, &older);
		return revert_renames_older(&older) ? revert_store_record(out, &record, &older)
		                                    : kept_change(out, &record, true);
	}
	if (!find_guest(context->view))
		verdict_why(why, STEP_OK,
		            "if its host has a definition of it, do not adopt that: it lacks its "
		            "UEFI variables and TPM state");
	if (record.committed)
		verdict_why(why, STEP_OK,
		            "its UEFI variables and TPM state may not belong to its disks: revert "
		            "or restore it again");
	disks_report_interruption(&record, why);
	report_returning(&older.returning, why);
	return kept_change(out, &record, true);
}

static const struct verb_step forget_steps[] = {
    {.name = "drop the record", .check = migration_ledger_follows, .harmless = true},
};

const struct verb verb_forget_interrupted = {
    .noun = "volume",
    .verb = "confirm",
    .variant = "interrupted",
    .applies = forgets_record,
    .level = HISTORY_LEVEL,
    .steps = forget_steps,
    .step_count = sizeof forget_steps / sizeof forget_steps[0],
    .plan = plan_forget,
    .rows = forget_rows,
};

/*
 * verb_repair.c: `vm revert --repair` works off the record of an interruption (interruption.h).
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_call.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_steps.h"
#include "actions/storage/storage_reported.h"
#include "actions/storage/volume_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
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

static bool load(CONTEXT)
{
	char tag[VOLUME_TAG_MAX + 1];
	return memo_get(context->memo, "record", tag, sizeof tag) &&
	       revert_find_record(context->view, tag, &record, &older);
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

/* ---- the plan ---- */

static bool has_repair(const struct plan_context *context)
{
	return arguments_get(context->arguments, "repair") != NULL;
}

static bool choose_host(const struct engine_view *view, const struct disk_list *list,
                        struct engine_member *out)
{
	node_id stand_in = kept_has_local_disks(list) ? 0 : kept_stand_in(view, list);
	return view_member_by_id(view, stand_in != 0 ? stand_in : list->source, out) &&
	       out->state != UNREACHABLE;
}

/* Takes the first that a host can repair. A deleted guest may share its name with another. */
static int find_record(const struct plan_context *context, struct engine_member *host,
                       struct step_why *why)
{
	const struct engine_view *view = context->view;
	const char *name = arguments_get(context->arguments, "name");
	char uuid[VM_UUID_TEXT] = "";
	int status = -ENOENT;
	if (state_find_guest(view, name, uuid, why) != -ENOENT)
		verdict_why(why, STEP_FAILED,
		            "it has no interrupted revert, restore or deletion, so there is "
		            "nothing to repair");
	for (uint32_t cursor = 0; kept_next_interrupted(view, "", &cursor, &record);) {
		if (strcmp(record.owner, uuid) != 0 && !kept_was_deleted_as(view, &record, name))
			continue;
		revert_read_older(view, &record, &older);
		if (choose_host(view, record.remnant ? &older.returning : &record, host))
			return 0;
		*why = (struct step_why){0};
		verdict_why(why, STEP_FAILED,
		            "the host of that operation does not answer. Another can only put back "
		            "shared disks, once that is declared dead. If the host is lost: essaim "
		            "volume confirm %llu --forget",
		            (unsigned long long)kept_operation(&record));
		status = -EHOSTUNREACH;
	}
	return status;
}

static bool concerns_its_host(const struct engine_view *view)
{
	return !record.remnant && view_known_as(view, guest.row.node) == record.source;
}

/* The guest's older definition, which the host may have, is no user. */
static bool older_is_used(const struct plan_context *context, const struct engine_member *host,
                          const struct disk_end *disk, struct step_why *user)
{
	struct vm_needs needs;
	struct vm_need need;
	verdict_why(user, STEP_FAILED, "'%s' uses it", guest.row.name);
	if (guest.row.definition.size > 0 && !concerns_its_host(context->view) &&
	    (disk->shared || guest.row.node == host->id)) {
		vm_needs_written(guest.row.definition, &needs);
		for (uint32_t cursor = 0; vm_needs_next(&needs, &cursor, &need);) {
			if (strcmp(need.source, disk->path) == 0)
				return true;
		}
	}
	return disk_used_by_another(context, disk, host, &guest.row.uuid, user);
}

static int refuse_used(const struct disk_end *disk, const struct step_why *user,
                       struct step_why *why)
{
	verdict_why(why, STEP_FAILED,
	            "the repair renames %s, but %s. Detach it, or leave the disks as they are: "
	            "essaim volume confirm %llu --forget",
	            disk->path, user->text, (unsigned long long)kept_operation(&record));
	return -EBUSY;
}

/* Somebody may have attached a disk under the name that the operation has given it. */
static int check_own_unused(const struct plan_context *context, const struct engine_member *host,
                            struct step_why *why)
{
	char kept[DISK_KEPT_PATH_SIZE];
	struct step_why user;
	for (uint32_t i = 0; i < record.count; i++) {
		struct disk_end names[] = {record.disks[i].from, record.disks[i].from};
		if (!disk_kept_path(&record, i, kept) || path_is_hypervisor_state(kept))
			continue;
		say(names[1].path, sizeof names[1].path, "%s", kept);
		for (size_t k = 0; k < 2; k++) {
			if (disk_used_by_another(context, &names[k], host, &guest.row.uuid, &user))
				return refuse_used(&names[k], &user, why);
		}
	}
	return 0;
}

/* The plan is made again when the host has answered. */
static bool may_be_renamed(const struct plan_context *context, node_id host, const char *path)
{
	struct lvm_name name;
	struct bytes found;
	if (lvm_name_from_path(path, &name) &&
	    logical_volume_reported(context->view, host, name.group, name.volume) != NULL)
		return false;
	int status = preflight_identify(context, host, path, &found);
	return status == 0 ? found.size == 0 : status != -EINPROGRESS;
}

static int check_older_unused(const struct plan_context *context, const struct engine_member *host,
                              struct step_why *why)
{
	struct step_why user;
	for (uint32_t i = 0; i < older.returning.count; i++) {
		const struct disk_copy *disk = &older.returning.disks[i];
		if (strcmp(disk->from.path, disk->to.path) != 0 &&
		    older_is_used(context, host, &disk->to, &user) &&
		    may_be_renamed(context, host->id, disk->from.path))
			return refuse_used(&disk->to, &user, why);
	}
	return 0;
}

static bool plan_copies(const struct plan_context *context, const struct engine_member *host,
                        struct operation_plan *out)
{
	static struct disk_copy found; /* too large for the stack */
	struct step_why user;
	for (uint32_t i = 0; i < older.copies.count; i++) {
		const struct disk_end *copy = &older.copies.disks[i].to;
		if (copy->kind == DISK_DEVICE)
			continue;
		memset(&found, 0, sizeof found);
		disks_describe_source(context->view, host->id, copy->path, &found);
		if (found.from.volume[0] != '\0' || older_is_used(context, host, copy, &user)) {
			verdict_why(&user, STEP_OK, "leave its copies, because %s is in use",
			            copy->path);
			say_more(out->told, sizeof out->told, user.text);
			return true;
		}
	}
	return older.copies.count == 0 || memo_set(out->memo, "deletes_copies", "yes");
}

static bool choose_older_host(const struct engine_view *view, struct engine_member *out)
{
	return choose_host(view, &older.returning, out) ||
	       (!revert_renames_older(&older) && choose_host(view, &record, out));
}

static int plan_older(const struct plan_context *context, struct operation_plan *out,
                      struct step_why *why)
{
	struct engine_member host;
	if (!disks_lock_groups(&older.returning, true, &out->locks) ||
	    !disks_lock_groups(&older.copies, true, &out->locks))
		return -E2BIG;
	if (!choose_older_host(context->view, &host))
		return 0;
	out->targets[out->target_count++] = host.id;
	return plan_copies(context, &host, out) ? check_older_unused(context, &host, why) : -E2BIG;
}

/* A guest that is intact may run meanwhile. */
static int check_guest(const struct plan_context *context, struct step_why *why)
{
	if (!find_guest(context->view) || concerns_its_host(context->view))
		return revert_check_guest(context, &guest.row, why);
	verdict_why(why, STEP_FAILED, "--confirm must repeat its name");
	return vm_check_confirmed(context, &guest.row, why);
}

static int plan_repair(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct vm_place place = {.row = &guest.row};
	if (arguments_get(context->arguments, "to") != NULL) {
		verdict_why(why, STEP_FAILED, "give either --repair or --to");
		return -EINVAL;
	}
	int status = find_record(context, &place.node, why);
	unsigned long long id = kept_operation(&record);
	if (status == 0)
		status = check_guest(context, why);
	if (status == 0)
		status = check_own_unused(context, &place.node, why);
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

/* ---- the steps ---- */

static bool is_placed_here(CONTEXT)
{
	return find_guest(context->view) &&
	       view_known_as(context->view, guest.row.node) == context->self;
}

static CHECK(may_rename)
{
	if (!load(context))
		return verdict_why(why, STEP_FAILED, "its record was dropped meanwhile");
	bool may_run = is_placed_here(context) && !concerns_its_host(context->view);
	if (!may_run && vm_must_be_off(context, why) != STEP_OK)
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

/* The interrupted operation may have left it open. */
static CHECK(has_idle_state_volume)
{
	if (!load(context) || !find_guest(context->view) ||
	    (is_placed_here(context) && !concerns_its_host(context->view)))
		return STEP_SKIP;
	const struct vm_replicas *replicas = vm_replicas_of(context->view, &guest.row);
	return replicas->has_state &&
	               drbd_side_of(context->view, &replicas->state, context->self) >= 0
	           ? STEP_OK
	           : STEP_SKIP;
}

static CHECK(replicates)
{
	return load(context) && record.committed ? has_idle_state_volume(context, why) : STEP_SKIP;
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

static CHECK(has_copies)
{
	return volume_memo_is(context, "deletes_copies", "yes") ? STEP_OK : STEP_SKIP;
}

static CHECK(note_first_leg)
{
	return memo_set(context->memo, "repaired", "yes") ? STEP_OK : STEP_FAILED;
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
	if (!load(context))
		return true;
	verdict_why(why, STEP_OK,
	            "repeat the repair, or give it up: essaim volume confirm %llu --forget",
	            (unsigned long long)kept_operation(&record));
	if (!volume_memo_is(context, "repaired", "yes"))
		return true;
	bool guest_done = record.remnant || record.source == hosts[NEWER];
	bool older_done = state == OPERATION_DONE && reaches_older(context);
	if (record.committed ||
	    (guest_done && older_done && older.returning.target == hosts[OLDER])) {
		verdict_why(why, STEP_OK, "the interrupted operation is %s",
		            record.committed ? "complete" : "undone");
		return kept_change(out, &record, true);
	}
	if (older_done)
		older.returning.count = 0;
	if (guest_done)
		revert_reduce_to_remnant(&record, &older);
	drop_shared_disks();
	if (state == OPERATION_DONE)
		verdict_why(why, STEP_OK,
		            "the interrupted operation is undone, except on a host that does not "
		            "answer. When that returns: essaim doctor");
	return revert_store_record(out, &record, &older);
}

/* clang-format off */
#define STEP(title, ...) {.name = (title), .timeout = LVM_TIMEOUT, .harmless = true, __VA_ARGS__}
#define CLOSE_STATE_VOLUME(host) \
	STEP("close its state volume", .where = (host), .check = has_idle_state_volume, .act = {vm_detach_state, vm_replicas_released}, \
	     .repeatable = true), \
	STEP("demote its state volume", .where = (host), .check = has_idle_state_volume, .act = {vm_demote, vm_replicas_released}, \
	     .repeatable = true)

static const struct verb_step repair_steps[] = {
	STEP("wait for the ledger", .check = migration_ledger_follows, .cancellable = true),
	LOOK,
	STEP("put its files in place", .check = may_rename, .act = {rename_files, disks_done}, .resumable = true, .pivot = true),
	STEP("define it again", .check = is_its_host, .act = {vm_define_kept, vm_did}, .repeatable = true),
	STEP("promote its state volume", .check = replicates, .act = {vm_promote_state, drbd_call_done}, .repeatable = true),
	STEP("replicate its UEFI variables and TPM state", .check = replicates, .act = {replicate, vm_did}, .repeatable = true),
	CLOSE_STATE_VOLUME(NEWER),
	STEP("note the guest's repair", .check = note_first_leg),
	STEP("wait for the ledger again", .where = OLDER, .check = migration_ledger_follows),
	CLOSE_STATE_VOLUME(OLDER),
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

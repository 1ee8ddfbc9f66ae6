/*
 * verb_confirm.c: `vm confirm` and `volume confirm` delete the sources that migrations have kept.
 * The memo maps the tag of each chosen record to "due" or "gone".
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_steps.h"
#include "actions/verbs.h"
#include "actions/vm/vm_disks.h"
#include "actions/vm/vm_rows.h"
#include "proto/value.h"

#define RECORDS_MAX 12 /* of one operation */

static struct disk_list kept; /* large, and used for the length of one call */

/* An administrator may have gone back to a kept disk by editing a definition. */
static bool needs_kept_disk(void *why, const struct engine_member *node, const struct vm_seen *vm)
{
	char path[DISK_KEPT_PATH_SIZE];
	const char *reason;
	for (uint32_t i = 0; i < kept.count; i++) {
		if (!disk_kept_path(&kept, i, path) ||
		    (node->id != kept.source && !kept.disks[i].from.shared))
			continue;
		enum disk_use use = disk_use_by(vm, path, &reason);
		if (use != DISK_UNUSED) {
			disk_use_say(use, vm->name, node->name, reason, why);
			return true;
		}
	}
	return false;
}

/* ---- the plan ---- */

static bool is_meant(const char *title)
{
	char source[DISK_OWNER_SIZE];
	uint64_t number;
	say(source, sizeof source, "%s/%s", kept.disks[0].from.storage, kept.disks[0].from.volume);
	return strcmp(title, kept.owner) == 0 || strcmp(title, kept.tag) == 0 ||
	       (kept.count == 1 && kept.disks[0].from.volume[0] != '\0' &&
	        strcmp(title, source) == 0) ||
	       (decimal_parse(title, UINT64_MAX, &number) && number == kept_operation(&kept));
}

static bool add_target(struct operation_plan *plan, node_id node)
{
	for (uint32_t i = 0; i < plan->target_count; i++) {
		if (plan->targets[i] == node)
			return true;
	}
	if (plan->target_count == OPERATION_TARGETS_MAX)
		return false;
	plan->targets[plan->target_count++] = node;
	return true;
}

static bool choose(const struct plan_context *context, struct operation_plan *plan,
                   struct step_why *why)
{
	char path[DISK_KEPT_PATH_SIZE], text[2 * DISK_KEPT_PATH_SIZE];
	struct engine_member node;
	bool member = view_member_by_id(context->view, kept.source, &node);
	if (member && node.state == UNREACHABLE) {
		verdict_why(why, STEP_FAILED,
		            "'%s' has the old disks and does not answer: essaim node show %s",
		            node.name, node.name);
		return false;
	}
	if (vm_walk(context->view, needs_kept_disk, why) ||
	    !add_target(plan, member ? node.id : view_anybody(context->view, context->from)) ||
	    !disks_lock_groups(&kept, false, &plan->locks) ||
	    !memo_set(plan->memo, kept.tag, member ? "due" : "gone"))
		return false;
	for (uint32_t i = 0; i < kept.count; i++) {
		if (!disk_kept_path(&kept, i, path))
			continue;
		say(text, sizeof text, "%s %s on %s", member ? "delete" : "forget", path,
		    member ? node.name : "a node that left");
		say_more(plan->told, sizeof plan->told, text);
	}
	return true;
}

static int plan_for(const struct plan_context *context, const char *title, const char *subject,
                    struct operation_plan *out, struct step_why *why)
{
	uint32_t chosen = 0;
	verdict_why(why, STEP_FAILED,
	            "no old disks of '%.170s' are kept: essaim volume kept lists all that are",
	            subject);
	say(out->subject, sizeof out->subject, "%s", subject);
	for (uint32_t cursor = 0; kept_next(context->view, &cursor, &kept);) {
		if (!is_meant(title))
			continue;
		if (chosen < RECORDS_MAX && choose(context, out, why))
			chosen++;
		else
			memo_set(out->memo, "more", "yes");
	}
	if (chosen == 0)
		return -ENOENT;
	why->text[0] = '\0';
	return 0;
}

static int plan_volume(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	const char *title = arguments_get(context->arguments, "volume");
	return plan_for(context, title, title, out, why);
}

static int plan_vm(const struct plan_context *context, struct operation_plan *out,
                   struct step_why *why)
{
	static struct vm_kept machine;
	char uuid[VM_UUID_TEXT];
	const char *name = arguments_get(context->arguments, "name");
	if (!vm_find(context->view, name, &machine, NULL))
		return refuse_unknown_vm(context->view, name, why);
	vm_uuid_text(&machine.row.uuid, uuid);
	return plan_for(context, uuid, name, out, why);
}

/* ---- the steps ---- */

static bool next_due(CONTEXT)
{
	for (uint32_t cursor = 0; kept_next(context->view, &cursor, &kept);) {
		if (kept.source == context->self && volume_memo_is(context, kept.tag, "due"))
			return true;
	}
	return false;
}

static CHECK(any_due)
{
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row row;
	operation_name(&context->operation->id, name);
	if (!context->view->row(context->view->context, REGISTRY_OPERATION,
	                        (struct bytes){name, sizeof name}, &row))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	if (!next_due(context))
		return STEP_SKIP;
	if (vm_walk(context->view, needs_kept_disk, why))
		return STEP_FAILED;
	memo_set(context->memo, "deleting", kept.tag);
	return disks_folders_ready(context, &kept, false, why);
}

static BUILD(delete_next)
{
	for (uint32_t cursor = 0; kept_next(context->view, &cursor, &kept);) {
		char tag[VOLUME_TAG_MAX + 1];
		if (memo_get(context->memo, "deleting", tag, sizeof tag) &&
		    strcmp(tag, kept.tag) == 0)
			return disks_call(&kept, "delete", out);
	}
	verdict_why(why, STEP_FAILED, "another operation has deleted them: essaim volume kept");
	return false;
}

static JUDGE(deleted)
{
	char tag[VOLUME_TAG_MAX + 1];
	if (result->code != COPY_DONE || !memo_get(context->memo, "deleting", tag, sizeof tag) ||
	    !memo_set(context->memo, tag, "gone"))
		return volume_failed(result, why, STEP_FAILED);
	step_commit(context);
	return STEP_AGAIN;
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	for (uint32_t cursor = 0;
	     !out->more && state != OPERATION_UNDONE && kept_next(context->view, &cursor, &kept);) {
		if (volume_memo_is(context, kept.tag, "gone"))
			out->more = !kept_change(out, &kept, true);
	}
	if (volume_memo_is(context, "more", "yes"))
		verdict_why(why, STEP_OK, "some old disks remain: run the command again");
	return true;
}

#define DELETE_ON(at)                                                                              \
	DISKS_STEP("delete the old disks", at, .check = any_due, .act = {delete_next, deleted},    \
	           .harmless = true, .timeout = LVM_TIMEOUT)

static const struct verb_step steps[] = {DELETE_ON(0), DELETE_ON(1), DELETE_ON(2), DELETE_ON(3)};
static const struct verb_argument vm_argument = {"name", ARGUMENT_TEXT, true, "the machine"};
static const struct verb_argument volume_argument = {"volume", ARGUMENT_TEXT, true,
                                                     "STORAGE/NAME, or the number of a migration"};

#define CONFIRM_VERB(name, argument, planner)                                                      \
	{                                                                                          \
		.noun = (name), .verb = "confirm",                                                 \
		.help = "delete the disks that a migration has kept", .arguments = (argument),     \
		.argument_count = 1, .steps = steps, .step_count = sizeof steps / sizeof steps[0], \
		.plan = (planner), .rows = rows, .level = DISKS_LEVEL                              \
	}

const struct verb verb_vm_confirm = CONFIRM_VERB("vm", &vm_argument, plan_vm);
const struct verb verb_volume_confirm = CONFIRM_VERB("volume", &volume_argument, plan_volume);

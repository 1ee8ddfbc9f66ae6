/*
 * confirm_plan.c: chooses the records that a confirmation deletes, and refuses those that are
 * needed.
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/vm/history/confirm.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/history/kept_stand_in.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration.h"
#include "actions/vm/vm_preflight.h"
#include "proto/text/text.h"

#define RECORDS_MAX 12 /* of one operation */

/* Both are large, and used for the length of one call. */
static struct disk_list kept;
static struct kept_successor successor;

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

/* Earlier records of deleted machines may have added their hosts already. */
static bool put_first(struct operation_plan *plan, node_id node)
{
	if (!add_target(plan, node))
		return false;
	for (uint32_t i = 1; i < plan->target_count; i++) {
		if (plan->targets[i] == node)
			plan->targets[i] = plan->targets[0];
	}
	plan->targets[0] = node;
	return true;
}

static bool successor_answers(const struct engine_view *view, struct step_why *why)
{
	char reason[NAME_MAX_SIZE + 32] = "their node has left the cluster";
	struct engine_member node;
	bool member = view_member_by_id(view, successor.node, &node);
	if (member && node.state != UNREACHABLE && !leave_surely_off(view, node.id))
		return true;
	if (member)
		say(reason, sizeof reason, "'%s' does not answer", node.name);
	confirm_refuse_unobserved(&kept, &successor, reason, why);
	return false;
}

/* One operation observes one successor, on its first target. */
static bool plan_observation(const struct plan_context *context, struct operation_plan *plan,
                             struct step_why *why)
{
	char first[DISK_PATH_SIZE];
	if (!confirm_find_replacement(context->view, &kept, &successor))
		return true;
	const char *name =
	    successor.machine[0] != '\0' ? "machine" : successor.disks.disks[0].from.path;
	if (!successor_answers(context->view, why))
		return false;
	if (view_level(context->view) < MIGRATION_CHECKS_LEVEL)
		return true;
	if (memo_get(plan->memo, "successor", first, sizeof first))
		return strcmp(first, name) == 0 && plan->targets[0] == successor.node;
	return put_first(plan, successor.node) && plan_revised(context, plan) &&
	       memo_set(plan->memo, "successor", name) && memo_set(plan->memo, "observe", kept.tag);
}

static bool may_delete(const struct plan_context *context, const struct engine_member *node,
                       struct operation_plan *plan, struct step_why *why)
{
	if (node->state == UNREACHABLE) {
		verdict_why(why, STEP_FAILED,
		            "'%s' has the old disks and does not answer: essaim node show %s",
		            node->name, node->name);
		return false;
	}
	return plan_observation(context, plan, why) && add_target(plan, node->id) &&
	       disks_lock_groups(&kept, false, &plan->locks);
}

static bool choose(const struct plan_context *context, struct operation_plan *plan,
                   struct step_why *why)
{
	char path[DISK_KEPT_PATH_SIZE], text[2 * DISK_KEPT_PATH_SIZE];
	struct engine_member node;
	bool member = view_member_by_id(context->view, kept.source, &node);
	bool deletes = member && arguments_get(context->arguments, "forget") == NULL &&
	               (node.state != UNREACHABLE || kept_has_disks(&kept));
	if (deletes ? !may_delete(context, &node, plan, why)
	            : confirm_releases_volumes(&kept, context->arguments) &&
	                  !plan_observation(context, plan, why))
		return false;
	if (!memo_set(plan->memo, "guest", kept.owner) ||
	    !memo_set(plan->memo, kept.tag, deletes ? "due" : "gone"))
		return false;
	for (uint32_t i = 0; i < kept.count; i++) {
		if (!disk_kept_path(&kept, i, path))
			continue;
		say(text, sizeof text, "%s %s on %s", deletes ? "delete" : "forget", path,
		    member ? node.name : "a node that left");
		say_more(plan->told, sizeof plan->told, text);
	}
	say(text, sizeof text, "drop the state %llu", (unsigned long long)kept_operation(&kept));
	if (kept_state(context->view, kept.tag).size > 0)
		say_more(plan->told, sizeof plan->told, text);
	return true;
}

/* Takes them out of `kept`. Returns false, with the reason, if nothing is left to delete. */
static bool spare_needed(const struct plan_context *context, struct operation_plan *plan,
                         struct step_why *why)
{
	char path[DISK_KEPT_PATH_SIZE];
	uint64_t spared = 0;
	bool any_other = !kept.remnant;
	for (uint32_t i = 0; i < kept.count; i++) {
		if (kept_disk_is_needed(context, &kept, i, why))
			spared |= (uint64_t)1 << i;
		else
			any_other |= kept_present_path(context->view, &kept, i, path);
	}
	if (spared == 0)
		return true;
	say_more(plan->told, sizeof plan->told, why->text);
	if (memo_set_hex(plan->memo, confirm_spared_key(&kept), spared))
		confirm_leave_out(&kept, spared);
	return any_other;
}

static bool plan_stand_in(const struct plan_context *context, struct operation_plan *plan)
{
	const struct engine_view *view = context->view;
	node_id host = kept_stand_in(view, &kept);
	if (host == 0)
		return true;
	if (!leave_surely_off(view, kept.source) &&
	    arguments_get(context->arguments, ASSUME_UNUSED_KEY) == NULL) {
		say_more(plan->told, sizeof plan->told,
		         "leave the shared disks, which the node that left may still use; "
		         "--assume-unused deletes them");
		return true;
	}
	kept_hand_over(view, host, &kept);
	say_more(plan->told, sizeof plan->told, "leave any local files on the host that is gone");
	return memo_set_hex(plan->memo, confirm_stand_in_key(&kept), host);
}

/* `choose` deals with a node that is away. A record that is in use refuses the whole command. */
static int check_unused(const struct plan_context *context, const char *title,
                        struct operation_plan *plan, struct step_why *why)
{
	struct engine_member node;
	struct plan_context with_chosen = *context;
	with_chosen.confirmed = plan->memo;
	if (!spare_needed(&with_chosen, plan, why) && kept_is_of_operation(&kept, title) &&
	    arguments_get(context->arguments, "child") == NULL)
		return -ETXTBSY;
	if (arguments_get(context->arguments, "forget") != NULL)
		return 0;
	if (!plan_stand_in(context, plan))
		return -E2BIG;
	bool away =
	    !view_member_by_id(context->view, kept.source, &node) || node.state == UNREACHABLE;
	if (away && !confirm_releases_volumes(&kept, context->arguments))
		return 0;
	int status = away ? 0 : kept_may_go(&with_chosen, &kept, why);
	struct step_why missing;
	if (confirm_find_replacement(context->view, &kept, &successor) &&
	    kept_misses_successor(context, &kept, &successor, &missing)) {
		/* One option waives this check and that of a dead host, so both are named. */
		if (status != 0)
			say_more(missing.text, sizeof missing.text, why->text);
		*why = missing;
		return -ETXTBSY;
	}
	return status == -EBUSY ? -ETXTBSY : status; /* released with the error code `failed` */
}

static bool dry_run_misses_file(const struct plan_context *context, const char *path,
                                struct step_why *reason)
{
	const char *const identify[] = {"identify", path};
	const char *const has_a_byte[] = {"missing-file", path, "1:"};
	struct bytes answer;
	struct host_question question = {successor.node, identify, 2};
	if (vm_ask_in_dry_run(context, question, &answer, reason) != 0)
		return false;
	if (answer.size == 0) {
		verdict_why(reason, STEP_FAILED, "%s is missing", path);
		return true;
	}
	question = (struct host_question){successor.node, has_a_byte, 3};
	if (vm_ask_in_dry_run(context, question, &answer, reason) != 0 || answer.size == 0 ||
	    bytes_are(answer, "no"))
		return false;
	verdict_why(reason, STEP_FAILED, "%s " KEPT_IS_UNREADABLE "%s", path,
	            bytes_are(answer, KEPT_IS_UNREADABLE) ? "" : ": it is empty");
	return true;
}

/* A logical volume that is not active has no path, so only the real run checks those. */
static bool dry_run_misses_successor(const struct plan_context *context, struct step_why *reason)
{
	char uuid[VM_UUID_TEXT];
	const char *const words[] = {"observe", uuid};
	const struct host_question question = {successor.node, words, 2};
	struct bytes answer;
	vm_uuid_text(&successor.uuid, uuid);
	if (successor.machine[0] != '\0')
		return vm_ask_in_dry_run(context, question, &answer, reason) == -EIO;
	for (uint32_t i = 0; i < successor.disks.count; i++) {
		const struct disk_end *disk = &successor.disks.disks[i].from;
		if (disk->kind == DISK_FILE && dry_run_misses_file(context, disk->path, reason))
			return true;
	}
	return false;
}

static int rehearse_observation(const struct plan_context *context, const char *memo,
                                struct step_why *why)
{
	char tag[VOLUME_TAG_MAX + 1];
	struct step_why reason;
	if (!memo_get(memo, "observe", tag, sizeof tag) || !kept_find(context->view, tag, &kept))
		return 0;
	kept_successor_find(context->view, &kept, &successor);
	if (!dry_run_misses_successor(context, &reason))
		return 0;
	reason.text[strcspn(reason.text, "\t\n")] = '\0';
	confirm_refuse_unobserved(&kept, &successor, reason.text, why);
	return -EIO;
}

static bool must_be_chosen(const struct plan_context *context, struct step_why *why)
{
	unsigned long long id = kept_operation(&kept);
	if (!confirm_releases_volumes(&kept, context->arguments))
		return false;
	verdict_why(why, STEP_FAILED,
	            "the state %llu cannot be deleted with the others: essaim volume confirm %llu",
	            id, id);
	return true;
}

static bool is_meant(const struct engine_view *view, const struct disk_list *record,
                     const void *title)
{
	return kept_is_meant(view, record, title);
}

static int plan_for(const struct plan_context *context, const char *title, const char *subject,
                    struct operation_plan *out, struct step_why *why)
{
	uint32_t chosen = 0, older = 0;
	uint64_t newer = 0; /* a revert, whose disks are deleted only by its number */
	verdict_why(why, STEP_FAILED,
	            "no old disks of '%.170s' are kept: essaim volume kept lists all that are",
	            subject);
	say(out->subject, sizeof out->subject, "%s", subject);
	char tag[VOLUME_TAG_MAX + 1];
	kept_tag_prefix(title, tag);
	for (uint32_t cursor = 0;
	     kept_next_about(context->view, &cursor, KEPT_TEXTS(tag), &kept);) {
		if (is_snapshot(&kept) && kept_is_of_operation(&kept, title))
			verdict_why(why, STEP_FAILED,
			            "that is the snapshot '%s': essaim vm remove-snapshot %s %s",
			            kept.snapshot, kept.owner, title);
	}
	/* A state needs only disks that it or a later one owns. */
	for (kept.tag[0] = '\0'; kept_next_wanted(context->view, is_meant, title, &kept);) {
		if (!kept_is_confirmed(context->view, &kept, title)) {
			newer = kept_operation(&kept);
			continue;
		}
		older++;
		int status = revert_refuse_owner(context->view, kept.owner, why);
		if (status == 0 && chosen < RECORDS_MAX)
			status = check_unused(context, title, out, why);
		if (status != 0)
			return status;
		if (chosen < RECORDS_MAX && (chosen > 0 || kept_lock(&kept, &out->locks)) &&
		    choose(context, out, why))
			chosen++;
		else if (!kept_is_of_operation(&kept, title) && must_be_chosen(context, why))
			return -ENOENT;
		else
			memo_set(out->memo, "more", "yes");
	}
	if (older == 0 && newer != 0)
		verdict_why(why, STEP_FAILED,
		            "the kept disks of '%.170s' may have writes that its present disks "
		            "lack, because "
		            "it was reverted. To delete them: essaim volume confirm %llu",
		            subject, (unsigned long long)newer);
	if (chosen == 0)
		return -ENOENT;
	if (out->target_count == 0)
		add_target(out, view_anybody(context->view, context->from));
	why->text[0] = '\0';
	return rehearse_observation(context, out->memo, why);
}

bool kept_is_no_longer_due(const struct plan_context *context, const char *tag,
                           struct step_why *why)
{
	if (arguments_get(context->arguments, "expired") == NULL ||
	    !kept_find(context->view, tag, &kept))
		return false;
	if (kept_can_expire(context->view, &kept) &&
	    kept_has_expired(context->view, &kept, kept_lifetime(context->view), context->now_wall))
		return false;
	verdict_why(why, STEP_FAILED, "it is no longer due to expire");
	return true;
}

int confirm_plan_volume(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	const char *title = arguments_get(context->arguments, "volume");
	return kept_is_no_longer_due(context, title, why) ||
	               kept_title_is_ambiguous(context->view, title, why)
	           ? -EINVAL
	           : plan_for(context, title, title, out, why);
}

int confirm_plan_vm(const struct plan_context *context, struct operation_plan *out,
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

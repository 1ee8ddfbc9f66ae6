/*
 * verb_confirm.c: `vm confirm` and `volume confirm` delete the sources that migrations have kept.
 * The memo maps the tag of each chosen record to "due" or "gone". `observe` names the record whose
 * successor (kept_successor.h) the first target must see before anything is deleted.
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/disk_steps.h"
#include "actions/verbs.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/history/kept_stand_in.h"
#include "actions/vm/history/kept_successor.h"
#include "actions/vm/migration/migration.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_steps.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define RECORDS_MAX 12 /* of one operation */
#define UNCHECKED "the old disks stay, because the new ones cannot be checked: "

/* Both are large, and used for the length of one call. */
static struct disk_list kept;
static struct kept_successor successor;

static enum step_verdict refuse_unobserved(const char *reason, struct step_why *why)
{
	char command[SHELL_WORD_SIZE + 64];
	if (successor.machine[0] != '\0')
		say(command, sizeof command, "essaim vm revert %s", SHELL_WORD(successor.machine));
	else
		say(command, sizeof command, "essaim volume confirm %llu --forget",
		    (unsigned long long)kept_operation(&kept));
	why->text[0] = '\0';
	step_why_more(why, command,
	              "the old disks may be the only copy, because the new ones cannot be checked: "
	              "%s. If they are lost, %s",
	              reason,
	              successor.machine[0] != '\0' ? "go back to the old ones"
	                                           : "drop the record and keep the files");
	return STEP_FAILED;
}

/* The memo has the disks of a record that other states need, as bits. */
static const char *spared_key(void)
{
	static char key[VOLUME_TAG_MAX + 16];
	say(key, sizeof key, "spared-%s", kept.tag);
	return key;
}

/* The memo has the host that stands in for the record's own. */
static const char *stand_in_key(void)
{
	static char key[VOLUME_TAG_MAX + 16];
	say(key, sizeof key, "host-%s", kept.tag);
	return key;
}

static void leave_out(uint64_t disks)
{
	for (uint32_t i = 0; i < kept.count; i++) {
		if (disks >> i & 1)
			kept.disks[i].from =
			    (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
	}
}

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

/* The workflow removes replaced volumes after this child, and relies on its checks. */
static bool releases_volumes(const struct arguments *arguments)
{
	for (uint32_t i = 0; i < kept.count; i++) {
		if (kept_under_own_name(&kept, i))
			return arguments_get(arguments, "child") != NULL;
	}
	return false;
}

/* ---- the plan ---- */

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

static bool successor_answers(const struct engine_view *view, struct step_why *why)
{
	char reason[NAME_MAX_SIZE + 32] = "their node has left the cluster";
	struct engine_member node;
	bool member = view_member_by_id(view, successor.node, &node);
	if (member && node.state != UNREACHABLE && !leave_surely_off(view, node.id))
		return true;
	if (member)
		say(reason, sizeof reason, "'%s' does not answer", node.name);
	refuse_unobserved(reason, why);
	return false;
}

/* Fills `successor`. Nothing replaces the disks of a deleted machine. */
static bool find_replacement(const struct engine_view *view)
{
	kept_successor_find(view, &kept, &successor);
	return kept.deleted[0] == '\0' &&
	       (kept.deleted_since[0] == '\0' || successor.machine[0] != '\0');
}

/* One operation observes one successor, on its first target. */
static bool plan_observation(const struct plan_context *context, struct operation_plan *plan,
                             struct step_why *why)
{
	char first[DISK_PATH_SIZE];
	if (!find_replacement(context->view))
		return true;
	const char *name =
	    successor.machine[0] != '\0' ? "machine" : successor.disks.disks[0].from.path;
	if (!successor_answers(context->view, why))
		return false;
	if (view_level(context->view) < MIGRATION_CHECKS_LEVEL)
		return true;
	if (memo_get(plan->memo, "successor", first, sizeof first))
		return strcmp(first, name) == 0 && plan->targets[0] == successor.node;
	plan->targets[0] = successor.node;
	plan->target_count = 1;
	return plan_revised(context, plan) && memo_set(plan->memo, "successor", name) &&
	       memo_set(plan->memo, "observe", kept.tag);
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
	            : releases_volumes(context->arguments) && !plan_observation(context, plan, why))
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
	if (memo_set_hex(plan->memo, spared_key(), spared))
		leave_out(spared);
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
	return memo_set_hex(plan->memo, stand_in_key(), host);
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
	if (away && !releases_volumes(context->arguments))
		return 0;
	int status = away ? 0 : kept_may_go(&with_chosen, &kept, why);
	struct step_why missing;
	if (find_replacement(context->view) &&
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
	verdict_why(reason, STEP_FAILED, "%s cannot be read: it is empty", path);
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
	refuse_unobserved(reason.text, why);
	return -EIO;
}

static bool must_be_chosen(const struct plan_context *context, struct step_why *why)
{
	unsigned long long id = kept_operation(&kept);
	if (!releases_volumes(context->arguments))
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

static int plan_volume(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	const char *title = arguments_get(context->arguments, "volume");
	return kept_is_no_longer_due(context, title, why) ||
	               kept_title_is_ambiguous(context->view, title, why)
	           ? -EINVAL
	           : plan_for(context, title, title, out, why);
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

static void reduce_as_planned(CONTEXT)
{
	node_id stand_in = memo_get_hex(context->memo, stand_in_key());
	leave_out(memo_get_hex(context->memo, spared_key()));
	if (stand_in != 0)
		kept_hand_over(context->view, stand_in, &kept);
}

static bool next_due(CONTEXT, node_id node)
{
	for (uint32_t cursor = 0; kept_next_plain(context->view, &cursor, &kept);) {
		reduce_as_planned(context);
		if (kept.source == node && volume_memo_is(context, kept.tag, "due"))
			return true;
	}
	return false;
}

static CHECK(ledger_has_operation)
{
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row row;
	operation_name(&context->operation->id, name);
	return context->view->row(context->view->context, REGISTRY_OPERATION,
	                          (struct bytes){name, sizeof name}, &row)
	           ? STEP_OK
	           : verdict_why(why, STEP_WAIT, "this node's ledger is behind");
}

static bool find_successor(CONTEXT)
{
	char tag[VOLUME_TAG_MAX + 1];
	if (!memo_get(context->memo, "observe", tag, sizeof tag) ||
	    !kept_find(context->view, tag, &kept))
		return false;
	kept_successor_find(context->view, &kept, &successor);
	return successor.node == context->self;
}

static BUILD(observe)
{
	if (!find_successor(context)) {
		verdict_why(why, STEP_FAILED, "the disks have moved meanwhile: try again");
		return false;
	}
	if (successor.machine[0] == '\0')
		return disks_call(&successor.disks, "observe", out);
	driver_ask(out, "observe", &successor.uuid);
	return true;
}

static JUDGE(observed)
{
	char reason[DISK_PATH_SIZE + 64];
	if (result->end == COMMAND_EXITED && result->code == 0)
		return STEP_OK;
	say(reason, sizeof reason, "%.*s", (int)result->err.size,
	    result->err.size > 0 ? (const char *)result->err.data : "");
	reason[strcspn(reason, "\t\n")] = '\0';
	find_successor(context);
	return refuse_unobserved(reason, why);
}

static CHECK(any_due)
{
	if (ledger_has_operation(context, why) != STEP_OK)
		return STEP_WAIT;
	if (!next_due(context, context->self))
		return STEP_SKIP;
	if (vm_walk(context->view, needs_kept_disk, why))
		return STEP_FAILED;
	memo_set(context->memo, "deleting", kept.tag);
	return disks_folders_ready(context, &kept, false, why);
}

static BUILD(delete_next)
{
	for (uint32_t cursor = 0; kept_next_plain(context->view, &cursor, &kept);) {
		char tag[VOLUME_TAG_MAX + 1];
		reduce_as_planned(context);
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
	disks_note_absent(context, result);
	step_commit(context);
	return STEP_AGAIN;
}

/*
 * The plan may have judged the successors' tags from an old report. A released table cannot get
 * another step, so the first deletion step reads them, and notes its attempt in `observe`: "first",
 * "second", and then "done".
 */
static const struct disk_list *unread_tags(CONTEXT)
{
	static struct disk_list tagged; /* too large for the stack */
	tagged = (struct disk_list){.source = context->self};
	if (volume_memo_is(context, "observe", "done") ||
	    !kept_successors_are_checked(context->view, &context->operation->arguments))
		return NULL;
	for (uint32_t cursor = 0; kept_next_plain(context->view, &cursor, &kept);) {
		reduce_as_planned(context);
		bool goes = volume_memo_is(context, kept.tag, "due") ||
		            (volume_memo_is(context, kept.tag, "gone") &&
		             releases_volumes(&context->operation->arguments));
		if (!goes || !find_replacement(context->view))
			continue;
		memcpy(tagged.tag, kept.tag, sizeof tagged.tag);
		kept_add_tagged_successors(context->view, &kept, &successor, &tagged);
	}
	return tagged.count > 0 ? &tagged : NULL;
}

static CHECK(tags_or_any_due)
{
	if (ledger_has_operation(context, why) != STEP_OK)
		return STEP_WAIT;
	if (unread_tags(context) == NULL) {
		memo_set(context->memo, "observe", "done");
		return any_due(context, why);
	}
	/* The engine would repeat a command that hangs without limit. */
	if (volume_memo_is(context, "observe", "second"))
		return verdict_why(why, STEP_FAILED,
		                   UNCHECKED "their storage does not answer: essaim storage list");
	memo_set(context->memo, "observe",
	         volume_memo_is(context, "observe", "first") ? "second" : "first");
	return STEP_OK;
}

static BUILD(read_tags_or_delete)
{
	if (volume_memo_is(context, "observe", "done"))
		return delete_next(context, out, why);
	const struct disk_list *tagged = unread_tags(context);
	if (tagged == NULL)
		verdict_why(why, STEP_FAILED, UNCHECKED "they have moved meanwhile: try again");
	return tagged != NULL && disks_call(tagged, "check-tags", out);
}

static JUDGE(tags_read_or_deleted)
{
	struct step_why reason = {0};
	if (volume_memo_is(context, "observe", "done"))
		return deleted(context, result, why);
	if (result->code == COPY_DONE && memo_set(context->memo, "observe", "done"))
		return STEP_AGAIN;
	volume_failed(result, &reason, STEP_FAILED);
	if (result->code != CAUSE_EXIT(CAUSE_EXISTS) && result->code != CAUSE_EXIT(CAUSE_MISSING))
		return verdict_why(why, STEP_FAILED, UNCHECKED "%s", reason.text);
	return verdict_why(
	    why, STEP_FAILED,
	    "the old disks may be the only copy, and only --assume-unused deletes them: %s",
	    reason.text);
}

/* A lost host must not keep the old disks locked, because they may be all that is left. */
static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	struct engine_member host = {.name = "a node that left"};
	bool dead = leave_surely_off(context->view, node);
	if (!dead && !vm_node_is_mute(context))
		return SILENCE_WAIT;
	view_member_by_id(context->view, node, &host);
	if (context->operation->step == 0 && !next_due(context, node)) {
		verdict_why(why, STEP_FAILED, UNCHECKED "'%s' stopped answering", host.name);
		return SILENCE_UNDO;
	}
	/* A host that is only cut off may still be deleting. */
	verdict_why(why, STEP_FAILED,
	            "'%s' has died, and may have deleted some of the old disks: essaim volume kept",
	            host.name);
	return dead ? SILENCE_FAIL : SILENCE_WAIT;
}

/* False: there is no room for the change. */
static bool drop_record(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	uint64_t spared = memo_get_hex(context->memo, spared_key());
	bool changes = !kept.remnant;
	if (spared == 0)
		return kept_change(out, &kept, true);
	for (uint32_t i = 0; i < kept.count; i++)
		changes |= !(spared >> i & 1) && strcmp(kept.disks[i].from.path, NO_SOURCE) != 0;
	verdict_why(why, STEP_OK,
	            "the disks that another kept state needs remain: essaim volume kept");
	leave_out(~spared);
	kept.remnant = true;
	memset(kept.firmware, 0, sizeof kept.firmware);
	return !changes || state_drop(context->view, &kept, out);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	for (uint32_t cursor = 0; !out->more && state != OPERATION_UNDONE &&
	                          kept_next_plain(context->view, &cursor, &kept);) {
		if (volume_memo_is(context, kept.tag, "gone"))
			out->more = !drop_record(context, out, why);
		else if (kept_state(context->view, kept.tag).size > 0 &&
		         volume_memo_is(context, kept.tag, "due"))
			out->more = !state_drop(context->view, &kept, out);
	}
	if (volume_memo_is(context, "more", "yes"))
		verdict_why(why, STEP_OK, "some old disks remain: run the command again");
	disks_report_absent(context, why);
	return true;
}

#define DELETE_STEP(at, due, build, judge)                                                         \
	DISKS_STEP("delete the old disks", at, .check = (due), .act = {(build), (judge)},          \
	           .harmless = true, .timeout = LVM_TIMEOUT)
#define DELETE_ON(at) DELETE_STEP(at, any_due, delete_next, deleted)

static const struct verb_step steps[] = {DELETE_ON(0), DELETE_ON(1), DELETE_ON(2), DELETE_ON(3)};
static const struct verb_step observing_steps[] = {
    {.name = "check the new disks",
     .check = ledger_has_operation,
     .act = {observe, observed},
     .repeatable = true,
     .harmless = true,
     .cancellable = true,
     .timeout = LVM_TIMEOUT},
    DELETE_STEP(0, tags_or_any_due, read_tags_or_delete, tags_read_or_deleted),
    DELETE_ON(1),
    DELETE_ON(2),
    DELETE_ON(3)};

/* ---- the verbs ---- */

static const struct verb_argument vm_arguments[] = {
    {"name", ARGUMENT_GUEST, true, "the machine"},
    ASSUME_UNUSED_ARGUMENT,
};
static const struct verb_argument volume_arguments[] = {
    {"volume", ARGUMENT_KEPT, true, "STORAGE/NAME, or the number of a migration"},
    {"forget", ARGUMENT_FLAG, false, "drop the record, and leave the disks where they are"},
    {"child", ARGUMENT_FLAG, false, "a workflow removes the volumes"},
    {"expired", ARGUMENT_FLAG, false, "only if its time is still over"},
    ASSUME_UNUSED_ARGUMENT,
};

#define CONFIRM(name, table)                                                                       \
	.noun = (name), .verb = "confirm", .help = "delete the disks that a migration has kept",   \
	.steps = (table), .step_count = sizeof(table) / sizeof(table)[0], .rows = rows,            \
	.level = DISKS_LEVEL, .destroys = true, .silence = silence

static const struct verb observing_vm = {CONFIRM("vm", observing_steps)};
static const struct verb observing_volume = {CONFIRM("volume", observing_steps)};

const struct verb verb_vm_confirm = {CONFIRM("vm", steps), .revised = &observing_vm,
                                     .arguments = vm_arguments, .argument_count = 2,
                                     .plan = plan_vm};
const struct verb verb_volume_confirm = {CONFIRM("volume", steps), .revised = &observing_volume,
                                         .arguments = volume_arguments, .argument_count = 5,
                                         .plan = plan_volume};

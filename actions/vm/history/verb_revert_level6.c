/*
 * verb_revert_level6.c: `vm revert` in a cluster below HISTORY_LEVEL, whose records have only
 * disks. revert.h describes the present one.
 *
 * The blob is the last migration's list in reverse, and `kept` in the memo is the tag of its
 * record.
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/disk_steps.h"
#include "actions/verbs.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/migration/migration.h"
#include "actions/vm/migration/migration_checks.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/vm_activation.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_still_runs.h"
#include "proto/text/shell.h"

#define REFUSE(...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), -EINVAL)

static struct disk_list kept, reverse; /* large, and used for the length of one call */

/* ---- the older definition ---- */

/* A restore has added this disk without replacing one. It stays attached. */
static bool was_added(const struct disk_copy *disk)
{
	return strcmp(disk->from.path, NO_SOURCE) == 0;
}

struct label_search {
	struct disk_changes changes;
	bool begun;
};

static void find_labels(void *context, const struct written_need *written)
{
	struct label_search *s = context;
	const struct vm_need *need = &written->need;
	for (uint32_t i = 0; i < s->changes.count; i++) {
		if (need->kind == NEED_DISK && !(need->flags & NEED_BACKING) &&
		    (strcmp(need->source, kept.disks[i].to.path) == 0 ||
		     (s->begun && strcmp(need->source, kept.disks[i].from.path) == 0)))
			say(s->changes.list[i].label, sizeof s->changes.list[i].label, "%s",
			    need->label);
	}
}

/*
 * The present definition with the kept disks. 0: it no longer has the disks that replaced them.
 * `memo` is NULL until the revert has begun. Within one host, that host may have recorded the kept
 * disks itself.
 */
static size_t older_definition(const struct vm_row *row, const char *memo, char *out, size_t room)
{
	char labels[DISK_LABELS_SIZE];
	struct disk_changes detached = {0};
	struct label_search s = {.begun = memo != NULL};
	struct disk_changes *changes = &s.changes;
	for (; changes->count < kept.count && changes->count < VM_DISKS_MAX; changes->count++) {
		const struct disk_end *older = &kept.disks[changes->count].from;
		changes->list[changes->count] = (struct disk_change){
		    .path = older->path, .block = older->kind != DISK_FILE, .qcow2 = older->qcow2};
	}
	vm_needs_walk(row->definition, find_labels, &s);
	uint32_t count = 0;
	for (uint32_t i = 0; i < changes->count; i++) {
		if (!was_added(&kept.disks[i]))
			changes->list[count++] = changes->list[i];
	}
	if (memo != NULL && memo_get(memo, "detach", labels, sizeof labels))
		disk_labels_parse(labels, &detached);
	for (uint32_t i = 0; i < detached.count && count < VM_DISKS_MAX; i++)
		changes->list[count++] = detached.list[i];
	changes->count = count;
	return disk_rewrite(row->definition, changes, out, room);
}

/* ---- the plan ---- */

struct sighting {
	const struct plan_context *context;
	const struct vm_row *row;
	struct step_why *why;
};

/* A report may be older than a shutdown. The steps ask the machine's own host again. */
static bool runs_there(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	const struct sighting *s = context;
	if (!vm_uuid_equal(&vm->uuid, &s->row->uuid) || !vm_state_alive(vm->state) ||
	    leave_surely_off(s->context->view, node->id))
		return false;
	bool stopped = node->id == s->row->node && vm_state_lately(s->context->view, vm, node->name,
	                                                           s->context->now_wall) == VM_OFF;
	if (stopped || !vm_still_runs(s->context, node, &vm->uuid))
		return false;
	verdict_cause(s->why, STEP_FAILED, CAUSE_RUNNING, "it is %s on '%s': essaim vm %s %s",
	              vm_state_name(vm->state), node->name,
	              vm->state == VM_RUNNING ? "shutdown" : "stop", SHELL_WORD(vm->name));
	return true;
}

static int check_disks(const struct engine_view *view, const struct vm_row *row,
                       struct step_why *why)
{
	static char definition[VM_DEFINITION_MAX];
	struct volume_row volume;
	for (const struct disk_copy *disk = kept.disks; disk < kept.disks + kept.count; disk++) {
		const struct disk_end *older = &disk->from;
		uint32_t index = (uint32_t)(disk - kept.disks);
		if (was_added(disk) || (kept_under_own_name(&kept, index) &&
		                        kept_volume_find(view, &kept, index, &volume)))
			continue;
		if (older->kind == DISK_DEVICE)
			return REFUSE(
			    "the device %s was not kept, and may have been reused: essaim "
			    "volume kept",
			    older->path);
		if (row->restart && !older->shared)
			return REFUSE(
			    "on a local storage it could not fail over: essaim vm set %s --ha no",
			    SHELL_WORD(row->name));
		if (older->volume[0] != '\0' &&
		    volume_find(view, older->storage, older->volume,
		                older->shared ? 0 : kept.source, &volume, NULL))
			return REFUSE(
			    "another volume has taken the name '%s/%s': essaim help volume rename",
			    older->storage, older->volume);
	}
	if (older_definition(row, NULL, definition, sizeof definition) == 0)
		return REFUSE(
		    "its disks have changed since operation %llu kept the old ones: essaim vm "
		    "show %s",
		    (unsigned long long)kept_operation(&kept), SHELL_WORD(row->name));
	return 0;
}

/* On the older host, the path of any other local disk is missing or another disk's. */
static int check_other_disks(const struct engine_view *view, const struct vm_place *place,
                             struct operation_plan *out, struct step_why *why)
{
	char labels[DISK_LABELS_SIZE] = ",", text[VM_PATH_MAX + 64];
	const struct vm_row *row = place->row;
	struct vm_seen vm;
	struct vm_need need;
	struct label_search reverted = {.changes.count =
	                                    kept.count < VM_DISKS_MAX ? kept.count : VM_DISKS_MAX};
	vm_needs_walk(row->definition, find_labels, &reverted);
	vm_described_as_recorded(view, row, &vm);
	for (uint32_t cursor = 0;
	     row->node != kept.source && vm_needs_next(&vm.needs, &cursor, &need);) {
		bool follows = !migration_is_top_image(&need) || need_is_shared(view, &need);
		for (uint32_t i = 0; i < reverted.changes.count; i++)
			follows =
			    follows || (!was_added(&kept.disks[i]) &&
			                strcmp(reverted.changes.list[i].label, need.label) == 0);
		if (follows)
			continue;
		if (place->leaves == LEAVE_ASKED)
			return REFUSE("its disk %s was attached later, and is only on its present "
			              "host: essaim vm detach %s %s",
			              need.source, SHELL_WORD(row->name), need.label);
		say(labels + strlen(labels), sizeof labels - strlen(labels), "%s,", need.label);
		say(text, sizeof text, "detach %s, which only the dead host has", need.source);
		say_more(out->told, sizeof out->told, text);
	}
	return memo_set(out->memo, "detach", labels) ? 0 : REFUSE("it has too many disks");
}

int revert_place_at(const struct plan_context *context, const struct engine_member *older,
                    struct vm_place *place, struct step_why *why)
{
	int r = vm_place_at(context, older, place, why);
	if (r == 0 && leave_is_sure(place->leaves) &&
	    !leave_surely_off(context->view, place->row->node))
		return REFUSE(
		    "its host does not answer, and it is about to fail over: essaim vm why %s",
		    SHELL_WORD(place->row->name));
	if (place->leaves == LEAVE_NOT) /* both sets of disks are reached from one host */
		place->leaves = LEAVE_ASKED;
	return r;
}

static int choose_place(const struct plan_context *context, struct vm_place *place,
                        struct step_why *why)
{
	char uuid[VM_UUID_TEXT];
	struct engine_member older;
	int r = vm_place_kept(context, place, why);
	if (r < 0)
		return r;
	vm_uuid_text(&place->row->uuid, uuid);
	if (!kept_latest(context->view, uuid, &kept) || kept.deleted[0] != '\0')
		return REFUSE(
		    "no old disks of '%s' are kept: essaim volume kept lists all that are",
		    place->row->name);
	if (!view_member_by_id(context->view, kept.source, &older))
		return REFUSE(
		    "the node that has its old disks is no longer a member: essaim volume kept");
	return revert_place_at(context, &older, place, why);
}

static void reverse_list(const struct engine_view *view, const struct vm_place *place)
{
	struct volume_row volume;
	reverse = (struct disk_list){.source = place->row->node,
	                             .target = kept.source,
	                             .move = place->leaves == LEAVE_ASKED,
	                             .reverts = true,
	                             .keeps_volumes = kept.keeps_volumes,
	                             .count = kept.count};
	memcpy(reverse.owner, kept.owner, sizeof reverse.owner);
	for (uint32_t i = 0; i < kept.count; i++) {
		reverse.disks[i] = kept.disks[i];
		reverse.disks[i].from =
		    was_added(&kept.disks[i]) ? kept.disks[i].from : kept.disks[i].to;
		reverse.disks[i].to = kept.disks[i].from;
		if (!kept.reverts)
			disk_tag(&kept, i, reverse.disks[i].from.tag);
		struct disk_end *newer = &reverse.disks[i].from;
		node_id node =
		    newer->shared || kept_under_own_name(&reverse, i) ? 0 : reverse.source;
		if (newer->volume[0] != '\0' &&
		    volume_find(view, newer->storage, newer->volume, node, &volume, NULL))
			memcpy(newer->tag, volume.tag, sizeof newer->tag);
	}
}

const char *revert_age(const struct plan_context *context, const struct disk_list *record)
{
	static char text[32];
	int64_t seconds = context->now_wall / SECOND - (int64_t)record->kept_at_seconds;
	int64_t minutes = seconds > 0 ? seconds / 60 : 0, hours = minutes / 60;
	if (hours < 2)
		say(text, sizeof text, "%lld min", (long long)minutes);
	else
		say(text, sizeof text, "%lld %s", (long long)(hours < 48 ? hours : hours / 24),
		    hours < 48 ? "h" : "days");
	return text;
}

int revert_check_guest(const struct plan_context *context, const struct vm_row *row,
                       struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	const char *id = arguments_get(context->arguments, "to");
	if (vm_walk(context->view, runs_there, &(struct sighting){context, row, why}))
		return -EBUSY;
	const char *option = arguments_get(context->arguments, "repair") != NULL ? " --repair" : "";
	verdict_why(why, STEP_FAILED,
	            "--confirm must repeat its name: essaim vm revert %s%s%s --confirm %s",
	            SHELL_WORD(name), id != NULL ? " --to " : option,
	            id != NULL ? SHELL_WORD(id) : "", SHELL_WORD(name));
	return vm_check_confirmed(context, row, why);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	struct vm_place place;
	if (arguments_get(context->arguments, "to") != NULL) {
		verdict_why(
		    why, STEP_FAILED,
		    "--to needs every member to run this version of essaim: essaim node list");
		return -EPROTO;
	}
	int r = choose_place(context, &place, why);
	if (r == 0)
		r = check_disks(context->view, place.row, why);
	if (r < 0)
		return r;
	const struct vm_row *row = place.row;
	r = revert_check_guest(context, row, why);
	if (r == 0)
		r = vm_plan(&place, row->name, &row->uuid, out, why);
	if (r < 0)
		return r;
	reverse_list(context->view, &place);
	say(out->told, sizeof out->told,
	    "return '%s' to its disks on %s, which are %s old and lack everything that was "
	    "written since; the present disks are not deleted",
	    row->name, place.node.name, revert_age(context, &kept));
	r = check_other_disks(context->view, &place, out, why);
	if (r == 0 && reverse.move)
		r = sources_may_go(context, &reverse, why);
	if (r < 0)
		return r;
	size_t size = disk_list_encode(&reverse, (char *)out->blob, DISK_LIST_TEXT_MAX);
	if (size == 0 || !memo_set(out->memo, "kept", kept.tag) || !kept_lock(&kept, &out->locks) ||
	    !disks_lock_groups(&reverse, true, &out->locks) ||
	    !disks_lock_groups(&reverse, false, &out->locks))
		return REFUSE("the combined names of its disks are too long");
	out->blob[size] = '\0';
	out->blob_size = (uint32_t)size + 1;
	return 0;
}

/* ---- the steps ---- */

static bool find_kept(CONTEXT, struct step_why *why)
{
	char tag[VOLUME_TAG_MAX + 1];
	if (memo_get(context->memo, "kept", tag, sizeof tag) &&
	    kept_find(context->view, tag, &kept))
		return true;
	verdict_why(why, STEP_FAILED, "the old disks are no longer recorded: essaim volume kept");
	return false;
}

BUILD(revert_describe)
{
	return vm_ask_driver(context, "describe", out);
}

JUDGE(revert_judge_off)
{
	struct vm_seen vm;
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || vm_looked(context, result, why) != STEP_OK)
		return STEP_FAILED;
	bool defined = driver_read(result->out, &vm) == DRIVER_VM;
	memo_set_hex(context->memo, "digest", defined ? vm.digest : vm_digest(row->definition));
	return vm_must_be_off(context, why);
}

static BUILD(observe_newer)
{
	verdict_why(why, STEP_FAILED, "this node's ledger is behind");
	return disks_of(context, &reverse) && disks_call(&reverse, "observe", out);
}

/* Lost disks are a reason to revert, so they do not stop it. */
JUDGE(revert_judge_newer)
{
	if (result->end == COMMAND_EXITED && result->code == COPY_DONE)
		return STEP_OK;
	return memo_set(context->memo, DISKS_SOURCES_STAY, "yes")
	           ? STEP_OK
	           : volume_failed(result, why, STEP_FAILED);
}

static CHECK(folders_ready)
{
	if (!vm_ledger_follows(context))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	return find_kept(context, why) ? disks_folders_ready(context, &kept, false, why)
	                               : STEP_FAILED;
}

/* A file under the old name is no proof, since anything may have been put there. */
static BUILD(observe_kept)
{
	char path[DISK_KEPT_PATH_SIZE];
	if (!find_kept(context, why))
		return false;
	for (uint32_t i = 0; i < kept.count; i++) {
		if (disk_kept_path(&kept, i, path))
			say(kept.disks[i].from.path, sizeof kept.disks[i].from.path, "%s", path);
	}
	return disks_call(&kept, "observe", out);
}

static JUDGE(judge_kept)
{
	enum step_verdict verdict = disks_done(context, result, why);
	if (verdict != STEP_OK)
		say_more(why->text, sizeof why->text, "if the disk was renamed, restore its name");
	return verdict;
}

static BUILD(restore_names)
{
	return find_kept(context, why) && disks_call(&kept, "restore", out);
}

static BUILD(keep_again)
{
	return find_kept(context, why) && disks_call(&kept, "keep", out);
}

static BUILD(define_older)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || !find_kept(context, why) || !vm_ask_driver(context, "define", out))
		return false;
	out->input_size =
	    (uint32_t)older_definition(row, context->memo, out->input, sizeof out->input);
	verdict_why(why, STEP_FAILED, "its disks were changed meanwhile");
	return out->input_size > 0;
}

CHECK(revert_is_still_off)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	enum leave_proof proof = leave_read(context->memo).proof;
	if (row == NULL)
		return STEP_FAILED;
	if (proof == LEAVE_ASKED || leave_surely_off(context->view, row->node))
		return STEP_OK;
	return verdict_why(why, STEP_FAILED, "its host is back: try again");
}

/* clang-format off */
#define STEP(title, host, ...) {.name = (title), .where = (host), .timeout = CHANGING, __VA_ARGS__}
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

static const struct verb_step steps[] = {
	STEP("check that it is off", NEWER, .check = vm_leaves, .act = {revert_describe, revert_judge_off}, LOOKS),
	STEP("wait until its definition is recorded", NEWER, .check = vm_edits_are_recorded, LOOKS),
	STEP("find the newer disks", NEWER, .check = disks_moved, .act = {observe_newer, revert_judge_newer}, LOOKS),
	DEACTIVATE_VOLUMES(NEWER),
	STEP("undefine it on its host", NEWER, .check = vm_leaves, .act = {vm_release, vm_forgotten},
	     .probe = {vm_show, vm_is_gone}, .undo = {vm_define_kept, vm_did}),
	STEP("find the old disks", OLDER, .check = folders_ready, .act = {observe_kept, judge_kept}, LOOKS),
	STEP("rename the old disks", OLDER, .act = {restore_names, disks_done}, .undo = {keep_again, disks_done},
	     .resumable = true),
	STEP("remove an earlier definition", OLDER, .act = {vm_forget, vm_forgotten}, LOOKS),
	STEP("define it with the old disks", OLDER, .act = {define_older, vm_did}, .probe = {vm_show, vm_is_made},
	     .undo = {vm_forget, vm_forgotten}),
	STEP("commit", OLDER, .check = revert_is_still_off, .pivot = true, .harmless = true, .cancellable = true),
	STEP("rename the newer disks", NEWER, .check = disks_moved, .act = {disks_keep, disks_done}, .resumable = true,
	     .optional = true),
};
/* clang-format on */

/* ---- the master's part ---- */

static void describe_outcome(const struct vm_row *row, struct step_why *why)
{
	char text[DISK_PATH_SIZE + 64];
	verdict_why(why, STEP_OK, "it is off, and has its old disks again: essaim vm start %s",
	            SHELL_WORD(row->name));
	if (reverse.move)
		say_more(why->text, sizeof why->text,
		         "the newer disks are kept and do not expire: essaim volume kept");
	for (uint32_t i = 0; !reverse.move && i < reverse.count; i++) {
		say(text, sizeof text,
		    "the newer disk %s was not changed, and is not listed as kept",
		    reverse.disks[i].from.path);
		if (!was_added(&reverse.disks[i]))
			say_more(why->text, sizeof why->text, text);
	}
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	static char definition[VM_DEFINITION_MAX];
	const uint32_t last_changes = 2;
	uint64_t version = 0;
	if (!memo_is_committed(context->memo))
		return true;
	if (!disks_rows(context, out, why))
		return false;
	out->more = out->more || out->count + last_changes > VERB_CHANGES_MAX;
	if (out->more)
		return true;
	struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL || !find_kept(context, why) || !disks_of(context, &reverse))
		return false;
	size_t size = older_definition(row, context->memo, definition, sizeof definition);
	row->definition = (struct bytes){(const uint8_t *)definition, size};
	row->node = kept.source;
	row->home = 0;
	describe_outcome(row, why);
	return size > 0 && kept_change(out, &kept, true) && vm_change(out, row, false, version);
}

enum silence_action revert_silence(CONTEXT, node_id node, struct step_why *why)
{
	if (!leave_surely_off(context->view, node))
		return SILENCE_WAIT;
	verdict_why(why, STEP_FAILED, "a host has died, and was not cleaned up");
	return memo_is_committed(context->memo) ? SILENCE_SKIP : SILENCE_FAIL;
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_GUEST, true, "the machine"},
    {"confirm", ARGUMENT_TEXT, false, "its name again"},
    {"to", ARGUMENT_TEXT, false, "the ID of a kept state"},
    {"repair", ARGUMENT_FLAG, false, "undo or complete an interrupted revert or restore"},
    {"child", ARGUMENT_FLAG, false, "a workflow has renamed the volumes"},
};

const struct verb verb_vm_revert = {
    .noun = "vm",
    .verb = "revert",
    .help = "return a machine to a kept state",
    .level = MIGRATION_CHECKS_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .validate = revert_validate,
    .preflight = vm_preflight_revert,
    .plan = plan,
    .rows = rows,
    .silence = revert_silence,
    .far_end = disks_far_end,
};

/*
 * verb_vm_delete.c: `vm delete` undefines a machine, and makes a record of kept disks (disk_kept.h)
 * of what it alone uses. The operation renames the files. If the machine has volumes, it is the
 * first child of a workflow whose other children rename those.
 *
 * Invariants
 *   1. Nothing is deleted here. `volume confirm` does that, and checks again that nothing uses it.
 *   2. A disk stays if another machine may use it.
 */
#include <errno.h>
#include <string.h>

#include "actions/engine/workflow.h"
#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/disk_steps.h"
#include "actions/storage/volume_disks.h"
#include "actions/verbs.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_still_runs.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define DIGEST_SIZE 17

static struct disk_list list; /* large, and used for the length of one call */

/* ---- what goes ---- */

struct deletion {
	const struct plan_context *context;
	struct vm_place place;
	struct step_why goes, stays;
};

static void name_in(struct step_why *names, const char *name, const char *reason)
{
	size_t used = strlen(names->text);
	say(names->text + used, sizeof names->text - used, "%s%s%s%s%s", used > 0 ? ", " : "", name,
	    reason[0] != '\0' ? " (" : "", reason, reason[0] != '\0' ? ")" : "");
}

static void consider(struct deletion *d, const char *path, const char *reason, const char *title)
{
	char volume[DISK_OWNER_SIZE];
	struct disk_copy disk = {0};
	struct step_why user;
	if (reason == NULL) {
		disks_describe_source(d->context->view, list.source, path, &disk);
		disk.to = disk.from;
		if (disk.from.kind == DISK_DEVICE && disk.from.volume[0] == '\0')
			reason = "a device";
		else if (disk_used_by_another(d->context, &disk.from, &d->place.node,
		                              &d->place.row->uuid, &user))
			reason = user.text;
		else if (state_of_another_needs(d->context, &disk.from, list.source, list.owner))
			reason = "a kept state of another machine needs it";
		else if (list.count == DISKS_MAX)
			reason = "too many disks";
	}
	for (uint32_t i = 0; i < list.count; i++) {
		if (strcmp(list.disks[i].from.path, disk.from.path) == 0)
			return;
	}
	say(volume, sizeof volume, "%s/%s", disk.from.storage, disk.from.volume);
	const char *name = title != NULL ? title : disk.from.volume[0] != '\0' ? volume : path;
	name_in(reason == NULL ? &d->goes : &d->stays, name, reason == NULL ? "" : reason);
	if (reason == NULL)
		list.disks[list.count++] = disk;
}

static void consider_state_volume(struct deletion *d)
{
	char path[DISK_PATH_SIZE];
	const struct vm_replicas *replicas = vm_replicas_of(d->context->view, d->place.row);
	say(path, sizeof path, STORAGE_DRBD_LINKS "/%s/%s", replicas->state.storage,
	    replicas->state.volume);
	if (replicas->has_state)
		consider(d, path, NULL, NULL);
}

static void add_definition(void)
{
	if (list.count == DISKS_MAX)
		return;
	struct disk_copy *definition = &list.disks[list.count++];
	*definition = (struct disk_copy){0};
	state_archive_path(list.owner, definition->from.path);
	definition->to = definition->from;
}

/* The digest covers the UUID, the host and the disks, so a child deletes what its workflow has
 * listed. */
static void format_digest(const struct vm_row *row, char out[DIGEST_SIZE])
{
	uint64_t digest = vm_digest(row->definition) ^ row->node;
	for (uint32_t i = 0; i < list.count; i++)
		digest = text_hash(list.disks[i].from.path, digest);
	say(out, DIGEST_SIZE, "%016llx", (unsigned long long)digest);
}

static int check_machine(const struct deletion *d, const struct vm_seen *vm, struct step_why *why)
{
	const struct vm_row *row = d->place.row;
	const char *planned = arguments_get(d->context->arguments, "digest");
	char digest[DIGEST_SIZE];
	format_digest(row, digest);
	bool awaits_answers = d->context->preflight != NULL && d->context->preflight->waits;
	if (planned != NULL && !awaits_answers && strcmp(planned, digest) != 0)
		return REFUSE(-EAGAIN, VM_CHANGED_MEANWHILE);
	enum vm_state state = vm_state_checked(d->context, &d->place.node, vm);
	if (vm_state_alive(state)) {
		verdict_cause(why, STEP_FAILED, CAUSE_RUNNING, "it is %s: essaim vm shutdown %s",
		              vm_state_name(state), SHELL_WORD(row->name));
		return -EBUSY;
	}
	if (vm->needs.state == NEEDS_PARTIAL)
		return REFUSE(-EBUSY, "its disks are not fully known: " VM_PARTIAL_REASON);
	why->text[0] = '\0';
	vm_object_to_history(vm, why);
	if (why->text[0] != '\0')
		return -EBUSY;
	verdict_why(why, STEP_FAILED,
	            "--confirm must repeat its name: essaim vm delete %s --confirm %s",
	            SHELL_WORD(row->name), SHELL_WORD(row->name));
	return vm_check_confirmed(d->context, row, why);
}

/* Fills `list`. */
static int choose(struct deletion *d, struct step_why *why)
{
	struct vm_seen vm;
	struct vm_need need;
	int r = vm_place_of(d->context, &d->place, why);
	if (r < 0)
		return r;
	const struct vm_row *row = d->place.row;
	vm_described(d->context->view, row, &vm);
	list = (struct disk_list){.source = row->node, .target = row->node, .move = true};
	vm_uuid_text(&row->uuid, list.owner);
	say(list.deleted, sizeof list.deleted, "%s", row->name);
	for (uint32_t cursor = 0; vm_needs_next(&vm.needs, &cursor, &need);) {
		if (vm_need_at_next_start(&need) &&
		    (vm_need_is_disk(&need) || vm_need_is_state(&need)))
			consider(d, need.source, need_is_not_own(&need),
			         need.kind == NEED_NVRAM ? "its UEFI variables"
			         : need.kind == NEED_TPM ? "its TPM state"
			                                 : NULL);
	}
	consider_state_volume(d);
	r = revert_refuse_owner(d->context->view, list.owner, why);
	if (r == 0)
		r = check_machine(d, &vm, why);
	if (r != 0)
		return r;
	r = sources_may_go(d->context, &list, why);
	return r == -EBUSY ? -ETXTBSY : r; /* released with the error code `failed` */
}

static void describe_plan(const struct deletion *d, struct operation_plan *out)
{
	const char *goes = d->goes.text, *stays = d->stays.text;
	say(out->told, sizeof out->told, "delete '%s' on %s%s%s%s%s%s", d->place.row->name,
	    d->place.node.name, goes[0] != '\0' ? " with " : "", goes,
	    goes[0] != '\0' ? ", which can be recovered until they expire" : "",
	    stays[0] != '\0' ? "; leave " : "", stays);
	vm_name_silent_hosts(d->context->view, d->place.row, out);
	snapshots_say_staying(d->context->view, list.owner, out->told);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	struct deletion d = {.context = context};
	int r = choose(&d, why);
	if (r == 0)
		r = vm_plan(&d.place, d.place.row->name, &d.place.row->uuid, out, why);
	if (r != 0)
		return r;
	add_definition();
	vm_add_former_hosts(context->view, d.place.row, out);
	describe_plan(&d, out);
	size_t size =
	    disk_list_encode(&list, (char *)out->blob, DISK_LIST_TEXT_MAX - DISK_LIST_GROWTH);
	out->blob[size] = '\0';
	out->blob_size = (uint32_t)size + 1;
	bool fits = size > 0 && disks_lock_groups(&list, false, &out->locks) &&
	            memo_set_hex(out->memo, "digest", vm_digest(d.place.row->definition));
	for (const struct disk_copy *disk = list.disks; disk < list.disks + list.count; disk++)
		fits = fits &&
		       disk_lock(disk->from.path, disk->from.shared ? 0 : list.source, &out->locks);
	state_plan(context, d.place.row, out);
	return fits ? 0 : REFUSE(-ENAMETOOLONG, "the combined names of its disks are too long");
}

/* ---- the steps ---- */

/* The list was made from the definition that the host had reported. */
static JUDGE(is_as_planned)
{
	struct vm_seen vm;
	if (vm_looked(context, result, why) != STEP_OK || vm_must_be_off(context, why) != STEP_OK)
		return STEP_FAILED;
	if (driver_read(result->out, &vm) == DRIVER_VM &&
	    vm.digest != memo_get_hex(context->memo, "digest"))
		return verdict_why(why, STEP_FAILED,
		                   "its definition was changed in libvirt, and the cluster has not "
		                   "recorded that yet: try again");
	return STEP_OK;
}

static BUILD(describe)
{
	return vm_ask_driver(context, "describe", out);
}

static CHECK(folders_ready)
{
	enum step_verdict verdict = disks_any(context, why);
	return verdict == STEP_OK && disks_of(context, &list)
	           ? disks_folders_ready(context, &list, false, why)
	           : verdict;
}

static BUILD(archive)
{
	return vm_ask_driver(context, "archive", out);
}

static CHECK(has_state_volume)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	return row != NULL && vm_replicas_of(context->view, row)->has_state ? STEP_OK : STEP_SKIP;
}

/* clang-format off */
#define STEP(title, ...) {.name = (title), .timeout = CHANGING, __VA_ARGS__}
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

static const struct verb_step steps[] = {
	STEP("check that it is off", .check = migration_ledger_follows, .act = {describe, is_as_planned}, LOOKS),
	{.name = "check its storages", .check = folders_ready, .timeout = LOOKED_AT, LOOKS},
	STEP("save its definition", .check = vm_defined, .act = {archive, vm_did}, LOOKS),
	STEP("save its UEFI variables and TPM state", .check = has_state_volume, .act = {vm_detach_state, vm_replicas_released}, LOOKS),
	STEP("undefine it on its host", .check = vm_defined, .act = {vm_forget, vm_forgotten}, .probe = {vm_show, vm_is_gone},
	     .undo = {vm_define_kept, vm_did}),
	DISKS_KEEP(0),
	STEP("commit", .pivot = true, .harmless = true, .cancellable = true),
	VM_FORGET_ON(1), VM_FORGET_ON(2), VM_FORGET_ON(3),
};
/* clang-format on */

/* The disks that its migrations have kept no longer have a successor that could be checked. */
static bool find_unmarked(const struct engine_view *view, struct disk_list *out)
{
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, KEPT_TEXTS(list.owner), out);) {
		if (strcmp(out->owner, list.owner) == 0 && out->deleted[0] == '\0' &&
		    strcmp(out->deleted_since, list.deleted) != 0)
			return true;
	}
	return false;
}

static void advise_confirm(uint64_t operation, struct step_why *why)
{
	verdict_why(why, STEP_OK,
	            "its disks are kept until they expire; to free the space now: essaim volume "
	            "confirm %llu",
	            (unsigned long long)operation);
}

static bool record_interruption(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	if (view_level(context->view) < HISTORY_LEVEL) {
		disks_report_interruption(&list, why);
		return true;
	}
	for (uint32_t i = 0; i < list.count; i++)
		list.disks[i].to = (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
	return revert_record_interruption(context, &list, NULL, NULL, out, why);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	static struct disk_list earlier; /* too large for the stack */
	uint64_t version = 0;
	if (!memo_is_committed(context->memo))
		return state == OPERATION_UNDONE || !disks_of(context, &list) ||
		       record_interruption(context, out, why);
	const struct vm_row *row = vm_row_now(context, &version, why);
	if (row == NULL || !disks_of(context, &list))
		return false;
	if (find_unmarked(context->view, &earlier)) {
		memcpy(earlier.deleted_since, list.deleted, sizeof earlier.deleted_since);
		out->more = true;
		return kept_store(out, &earlier, kept_state(context->view, earlier.tag));
	}
	list.kept_at_seconds = (uint64_t)(context->now_wall / SECOND);
	if (list.count == 1)
		verdict_why(why, STEP_OK,
		            "no disk was taken; a copy of its definition is kept until it expires: "
		            "essaim volume kept");
	else
		advise_confirm(context->operation->number, why);
	snapshots_say_staying(context->view, list.owner, why->text);
	return kept_store(out, &list, disks_blob_state(context)) &&
	       vm_change(out, row, true, version);
}

static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	struct engine_member former;
	bool gone = !view_member_by_id(context->view, node, &former) || former.state == UNREACHABLE;
	return memo_is_committed(context->memo) && gone ? SILENCE_SKIP
	                                                : vm_silence(context, node, why);
}

/* ---- with volumes ---- */

static bool has_volumes(const struct plan_context *context)
{
	struct deletion d = {.context = context};
	struct step_why ignored;
	bool any = false;
	if (arguments_get(context->arguments, "child") != NULL || choose(&d, &ignored) != 0)
		return false;
	for (uint32_t i = 0; i < list.count; i++)
		any = any || list.disks[i].from.volume[0] != '\0';
	return any;
}

static int plan_workflow(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why)
{
	char title[DISK_OWNER_SIZE], subject[OPERATION_SUBJECT_MAX + 1], name[VOLUME_TITLE_MAX + 1];
	char remark[2 * DISK_OWNER_SIZE], digest[DIGEST_SIZE];
	struct deletion d = {.context = context};
	int r = choose(&d, why);
	if (r != 0)
		return r;
	describe_plan(&d, out);
	memo_set(out->memo, "guest", list.owner);
	say(subject, sizeof subject, "%s on %s", list.deleted, d.place.node.name);
	format_digest(d.place.row, digest);
	json_t *children = json_pack(
	    "[o]", workflow_new_child(
		       list.deleted, "vm", "delete",
		       json_pack("{s:s, s:s, s:s, s:s*}", "name", list.deleted, "confirm",
	                         list.deleted, "child", "yes", "digest",
	                         view_level(context->view) >= IDENTITY_LEVEL ? digest : NULL)));
	for (uint32_t i = 0; i < list.count; i++) {
		if (!kept_volume_name(&list, i, name))
			continue;
		say(title, sizeof title, "%s/%s", list.disks[i].from.storage,
		    list.disks[i].from.volume);
		say(remark, sizeof remark, "the volume %s keeps its name and does not expire",
		    title);
		json_t *child = workflow_new_child(
		    remark, "volume", "rename",
		    json_pack("{s:s, s:s, s:s*}", "volume", title, "new", name, "node",
		              list.disks[i].from.shared ? NULL : d.place.node.name));
		json_object_set_new(child, "optional", json_true());
		json_object_set_new(child, "final", json_true());
		json_array_append_new(children, child);
	}
	r = workflow_plan_children(context, "the deletion", subject, children, out, why);
	json_decref(children);
	return r;
}

static enum step_verdict check_workflow(CONTEXT, const struct engine_request *child,
                                        struct step_why *why)
{
	struct request_id first =
	    workflow_child_id(context->operation->number, &(struct workflow_state){0});
	struct registry_row row;
	if (child != NULL || context->operation->text[0] != '\0')
		return STEP_OK;
	for (uint32_t cursor = 0;
	     context->view->next_row(context->view->context, REGISTRY_AUDIT, &cursor, &row);) {
		if (request_id_equal(&row.audit->id, &first))
			advise_confirm(row.audit->number, why);
	}
	char owner[VM_UUID_TEXT];
	if (memo_get(context->operation->memo, "guest", owner, sizeof owner))
		snapshots_say_staying(context->view, owner, why->text);
	return STEP_OK;
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_GUEST, true, "the machine"},
    {"confirm", ARGUMENT_TEXT, false, "its name again"},
    {"child", ARGUMENT_FLAG, false, "a workflow renames the volumes"},
    {"digest", ARGUMENT_TEXT, false, "of the definition for which that workflow was planned"},
};

const struct verb verb_vm_delete = {
    .noun = "vm",
    .verb = "delete",
    .help = "delete a machine with its disks",
    .level = VM_EDIT_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .preflight = vm_preflight_delete,
    .renames_disks = true,
    .plan = plan,
    .rows = rows,
    .silence = silence,
};

const struct verb verb_delete_workflow = {.noun = "vm",
                                          .verb = "delete",
                                          WORKFLOW_OF(has_volumes),
                                          .plan = plan_workflow,
                                          .workflow = check_workflow};

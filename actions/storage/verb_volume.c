/*
 * verb_volume.c: `volume create | extend | rename | snapshot | remove | forget`, on LVM and in folders.
 *
 *     plan: which volume, on which node -> the steps of its kind, there -> the row, with the outcome
 *
 * Two at once on one volume: the second is refused. Changes of a volume group's metadata take turns.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/storage/open_backups.h"
#include "actions/verbs.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_hosts.h"
#include "actions/storage/volume_resize.h"
#include "actions/storage/disk_release.h"
#include "actions/engine/preflight.h"

static const char *given(const struct plan_context *context, const char *name)
{
	return arguments_get(context->arguments, name);
}

static int inactive_elsewhere(const struct plan_context *context, const struct volume_place *place, struct step_why *why)
{
	if (volume_exclusive(context->view, place, why) == STEP_FAILED)
		return -EBUSY;
	why->text[0] = '\0'; /* a step waits for reports that are behind */
	return 0;
}

/* These verbs were released with the error code `failed` for a volume that is in use. */
static int may_go(const struct plan_context *context, const struct volume_place *place, enum disk_fate fate, struct step_why *why)
{
	int r = volume_may_go(context, place, fate, why);
	return r == -EBUSY ? -ETXTBSY : r;
}

/* ---- create ---- */

static int plan_create(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct volume_place place;
	uint64_t size = 0;
	int r = volume_size(given(context, "size"), 0, &size, why);
	if (r == 0)
		r = volume_place_new(context, &place, why);
	if (r == 0)
		r = volume_take_sparse(context, &place, why);
	if (r < 0)
		return r;
	if (given(context, "inactive") != NULL && storage_lacks(&place.storage, CAPABILITY_LOGICAL, "--inactive applies only to LVM volumes", why))
		return -EINVAL;
	say(out->told, sizeof out->told, "create the volume '%s/%s' of %llu bytes on %s", place.storage.name, place.volume.name,
	    (unsigned long long)size, place.node.name);
	return volume_plan(&place, NULL, size, out, why);
}

/* The row of what was made: under the operation's own tag. */
static void made_row(const struct step_context *context, struct volume_row *row)
{
	row->operation = context->operation->number;
	volume_tag(context->operation, row->tag);
	row->disk_id = 0;
}

bool volume_created_rows(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                         struct step_why *why)
{
	struct volume_row row = {.size = volume_memo_number(context, "size"), .sparse = volume_memo_is(context, "sparse", "yes")};
	struct storage_row storage;
	if (state != OPERATION_DONE)
		return true;
	memo_get(context->memo, "name", row.name, sizeof row.name);
	memo_get(context->memo, "storage", row.storage, sizeof row.storage);
	if (!storage_find(context->view, row.storage, &storage, NULL)) {
		verdict_why(why, STEP_FAILED, "the volume was created, but its storage is no longer declared");
		return false;
	}
	row.node = storage.shared ? 0 : context->operation->targets[0];
	made_row(context, &row);
	return volume_change(out, &row, false, REGISTRY_ABSENT);
}

static const struct verb_step create_steps[] = {VOLUME_CREATE_STEPS};

/* ---- extend ---- */

static int plan_extend(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct volume_place place;
	uint64_t size = 0;
	int r = volume_place_of(context, &place, why);
	if (r == 0 && storage_is_thick(&place.storage) && place.volume.origin[0] != '\0') {
		verdict_why(why, STEP_FAILED, "it is a snapshot of '%s' and cannot be extended", place.volume.origin);
		r = -EINVAL;
	}
	if (r == 0)
		r = volume_may_grow(context->view, &place, why);
	if (r == 0)
		r = backup_refuse_volume(context->view, place.volume.tag, why);
	if (r == 0)
		r = volume_size(given(context, "size"), place.volume.size, &size, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "extend '%s/%s' on %s from %llu to %llu bytes", place.storage.name, place.volume.name,
	    place.node.name, (unsigned long long)place.volume.size, (unsigned long long)size);
	r = volume_plan(&place, NULL, size, out, why);
	return r < 0 ? r : resize_plan(context, &place, out, why);
}

/* The row as it is; refused if somebody took it away meanwhile. */
static bool row_now(const struct step_context *context, struct volume_row *row, uint64_t *version, struct step_why *why)
{
	if (volume_of(context, row, version))
		return true;
	verdict_why(why, STEP_FAILED, "the volume is not recorded any more");
	return false;
}

static bool rows_extend(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct volume_row row;
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	if (!row_now(context, &row, &version, why))
		return false;
	row.size = volume_memo_number(context, "size");
	return volume_change(out, &row, false, version);
}

#define EXTEND_STEPS \
	SEE_STORAGE, LVM_CONFIG, LVM_LOOK, LVM_ROOMS, \
	{.name = "extend the volume", .check = lvm_too_small, .act = {lvm_grow, resize_extended}, \
	 .probe = {lvm_find_old, lvm_has_size}, .timeout = LVM_TIMEOUT}, \
	{.name = "extend the file", .check = files_only, .act = {files_grow, resize_extended}, \
	 .probe = {files_state_old, files_has_size}, .timeout = WRITING}

static const struct verb_step extend_steps[] = {EXTEND_STEPS};
static const struct verb_step resize_steps[] = {EXTEND_STEPS, RESIZE_ON(0), RESIZE_ON(1), RESIZE_ON(2), RESIZE_ON(3)};

/* ---- rename ---- */

static int plan_rename(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct volume_place place;
	const char *name = given(context, "new");
	int r = volume_place_of(context, &place, why);
	if (r == 0)
		r = volume_name_free(context->view, &place, name, why);
	if (r == 0)
		r = may_go(context, &place, DISK_IS_RENAMED, why);
	if (r == 0)
		r = inactive_elsewhere(context, &place, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "rename '%s/%s' on %s to '%s'", place.storage.name, place.volume.name, place.node.name, name);
	return volume_plan(&place, name, place.volume.size, out, why);
}

static bool rows_rename(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct volume_row row;
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	if (!row_now(context, &row, &version, why) || !volume_change(out, &row, true, version))
		return false;
	memo_get(context->memo, "new", row.name, sizeof row.name);
	return volume_change(out, &row, false, REGISTRY_ABSENT);
}

static const struct verb_step rename_steps[] = {
	SEE_STORAGE,
	LVM_HOSTS(lvm_exclusive),
	LVM_LOOK,
	LVM_UNUSED,
	{.name = "rename the volume", .check = lvm_only, .act = {lvm_rename, lvm_made}, .probe = {lvm_find_old, lvm_is_renamed},
	 .undo = {lvm_rename_back, NULL}, .timeout = LVM_TIMEOUT},
	FILES_LOOK,
	{.name = "rename the file", .check = files_only, .act = {files_rename, files_done}, .probe = {files_state, files_is_renamed},
	 .undo = {files_rename_back, files_done}},
};

/* ---- snapshot ---- */

/* How much may be written before a snapshot of plain LVM is lost: all of it, if nothing is said. */
static int take_room(const struct plan_context *context, const struct volume_place *place, struct operation_plan *out,
                     struct step_why *why)
{
	const char *room = given(context, "room");
	uint64_t bytes = place->volume.size;
	char text[24];
	if (storage_lacks(&place->storage, CAPABILITY_SNAPSHOTS, "its volumes have no snapshots: essaim help volume copy", why))
		return -EOPNOTSUPP;
	if (room != NULL && !storage_is_thick(&place->storage)) {
		verdict_why(why, STEP_FAILED, "--room applies only to storages with the capability 'logical-volumes' and without 'thin': other snapshots grow as needed");
		return -EINVAL;
	}
	int r = room == NULL ? 0 : volume_size(room, 0, &bytes, why);
	snprintf(text, sizeof text, "%llu", (unsigned long long)bytes);
	if (r == 0 && storage_is_thick(&place->storage) && !memo_set(out->memo, "room", text))
		r = -ENAMETOOLONG;
	return r;
}

/* The real copy refuses a file that is open. */
static int rehearse_snapshot(const struct plan_context *context, struct step_why *why)
{
	struct volume_place place;
	if (!context->preflight->request.dry_run || volume_place_of(context, &place, why) != 0 || storage_is_thick(&place.storage))
		return 0;
	return volume_closed(context, &place, why) == 0 ? 0 : -ETXTBSY;
}

static int plan_snapshot(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct volume_place place;
	const char *name = given(context, "new");
	int r = volume_place_of(context, &place, why);
	if (r == 0)
		r = volume_name_free(context->view, &place, name, why);
	if (r == 0)
		r = take_room(context, &place, out, why);
	if (r == 0)
		r = inactive_elsewhere(context, &place, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "create a snapshot of '%s/%s' on %s, called '%s'", place.storage.name, place.volume.name,
	    place.node.name, name);
	return volume_plan(&place, name, place.volume.size, out, why);
}

static bool rows_snapshot(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                          struct step_why *why)
{
	struct volume_row row;
	if (state != OPERATION_DONE)
		return true;
	if (!row_now(context, &row, NULL, why))
		return false;
	memcpy(row.origin, row.name, sizeof row.origin);
	memo_get(context->memo, "new", row.name, sizeof row.name);
	made_row(context, &row);
	return volume_change(out, &row, false, REGISTRY_ABSENT);
}

static const struct verb_step snapshot_steps[] = {
	SEE_STORAGE,
	LVM_HOSTS(lvm_exclusive),
	LVM_LOOK,
	{.name = "create the snapshot", .check = lvm_only, .act = {lvm_snapshot, lvm_made}, .probe = {lvm_find, lvm_found},
	 .undo = {lvm_unmake, NULL}, .timeout = LVM_TIMEOUT},
	FILES_MAKE("copy the file", files_copy, WRITING),
	FILES_PLACE,
};

/* ---- remove ---- */

static int plan_remove(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	struct volume_place place;
	int r = volume_place_of(context, &place, why);
	if (r == 0)
		r = may_go(context, &place, DISK_IS_DELETED, why);
	if (r == 0)
		r = inactive_elsewhere(context, &place, why);
	if (r < 0)
		return r;
	say(out->told, sizeof out->told, "remove '%s/%s' on %s, with all its data", place.storage.name, place.volume.name,
	    place.node.name);
	return volume_plan(&place, NULL, place.volume.size, out, why);
}

static bool rows_remove(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct volume_row row;
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	return row_now(context, &row, &version, why) && volume_change(out, &row, true, version);
}

static const struct verb_step remove_steps[] = {
	SEE_STORAGE,
	LVM_HOSTS(lvm_exclusive),
	LVM_LOOK,
	LVM_UNUSED,
	{.name = "remove the volume", .check = lvm_only, .act = {lvm_remove, lvm_made}, .probe = {lvm_find_old, lvm_is_gone},
	 .timeout = LVM_TIMEOUT},
	{.name = "rename the file for removal", .check = files_only, .act = {files_take, files_taken},
	 .probe = {files_state_old, files_is_taken}, .undo = {files_give_back, files_done}},
	{.name = "remove the file", .check = files_only, .act = {files_forget, files_done}, .probe = {files_state_old, files_is_gone},
	 .timeout = WRITING},
};

/* ---- forget ---- */

static int plan_forget(const struct plan_context *context, struct operation_plan *out, struct step_why *why)
{
	const char *title = given(context, "volume");
	char lock[OPERATION_SUBJECT_MAX + 1];
	struct volume_row row;
	if (!volume_lost(context->view, title, &row)) {
		verdict_why(why, STEP_FAILED, "no volume '%.170s' is recorded for a former member: essaim volume list. "
		            "For one that was deleted outside essaim, add --missing", title);
		return -ENOENT;
	}
	if (given(context, "node") != NULL) {
		verdict_why(why, STEP_FAILED, "--node applies only together with --missing");
		return -EINVAL;
	}
	out->target_count = 1;
	out->targets[0] = view_anybody(context->view, context->from);
	say(out->subject, sizeof out->subject, "%s", title);
	say(out->told, sizeof out->told, "forget '%s', whose node is no longer a member; its data is not deleted", title);
	say(lock, sizeof lock, "volume %s of nobody", title);
	return locks_add(&out->locks, false, lock) ? 0 : -ENOSPC;
}

/* Asked behind the hooks, which may take a while. */
static enum step_verdict still_lost(const struct step_context *context, struct step_why *why)
{
	struct volume_row row;
	if (volume_lost(context->view, step_argument(context, "volume"), &row))
		return STEP_OK;
	return verdict_why(why, STEP_FAILED, "the volume is no longer recorded, or its node is a member again");
}

static bool rows_forget(const struct step_context *context, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct volume_row row;
	uint64_t version;
	if (state != OPERATION_DONE)
		return true;
	if (!volume_lost(context->view, step_argument(context, "volume"), &row) ||
	    !volume_find(context->view, row.storage, row.name, row.node, &row, &version)) {
		verdict_why(why, STEP_FAILED, "the volume is not recorded any more");
		return false;
	}
	return volume_change(out, &row, true, version);
}

static const struct verb_step forget_steps[] = {
	{.name = "check that its node has left", .check = still_lost, .harmless = true, .cancellable = true},
};

/* ---- the verbs ---- */

#define VOLUME {"volume", ARGUMENT_VOLUME, true, "STORAGE/NAME"}
#define NODE {"node", ARGUMENT_NODE, false, "whose; else the only one that has it"}

static const struct verb_argument create_arguments[] = {
	{"volume", ARGUMENT_TEXT, true, "STORAGE/NAME"}, {"size", ARGUMENT_SIZE, true, "20G, 512M, or bytes as 1048576B"}, NODE,
	{"inactive", ARGUMENT_FLAG, false, "LVM: do not activate it; its old contents stay"},
	{"sparse", ARGUMENT_FLAG, false, "files: take room only when it is written to"},
};

static const struct verb_argument extend_arguments[] = {
	VOLUME, {"size", ARGUMENT_TEXT, true, "the new size, or +5G for that much more"}, NODE,
};

static const struct verb_argument rename_arguments[] = {
	VOLUME, {"new", ARGUMENT_TEXT, true, "its new name, without the storage's"}, NODE,
};

static const struct verb_argument snapshot_arguments[] = {
	VOLUME, {"new", ARGUMENT_TEXT, true, "the snapshot's name"}, NODE,
	{"room", ARGUMENT_SIZE, false, "lvm: how much may change before it is lost"},
};

static const struct verb_argument remove_arguments[] = {VOLUME, NODE, ASSUME_UNUSED_ARGUMENT,
	{"confirms", ARGUMENT_TEXT, false, "it is a child of the `volume confirm` with this argument"}};
static const struct verb_argument forget_arguments[] = {
	VOLUME, NODE, {"missing", ARGUMENT_FLAG, false, "its node is a member, but no longer has it"},
};

#define LIST(field, list) .field##s = list, .field##_count = sizeof list / sizeof list[0]
#define PARTS(name) LIST(argument, name##_arguments), LIST(step, name##_steps), .plan = plan_##name, .rows = rows_##name
#define DEADLINE (8 * 3600 * SECOND)

const struct verb verb_volume_create = {
	.noun = "volume", .verb = "create", .help = "make a volume", LIST(argument, create_arguments), LIST(step, create_steps),
	.plan = plan_create, .rows = volume_created_rows, .deadline = DEADLINE,
};

static const struct verb extend_and_resize = {
	.noun = "volume", .verb = "extend", LIST(step, resize_steps), .rows = rows_extend, .deadline = DEADLINE,
};

const struct verb verb_volume_extend = {
	.noun = "volume", .verb = "extend", .help = "make a volume larger", PARTS(extend), .deadline = DEADLINE,
	.revised = &extend_and_resize,
};

const struct verb verb_volume_rename = {
	.noun = "volume", .verb = "rename", .help = "give a volume another name", PARTS(rename), .deadline = DEADLINE,
	.renames_disks = true,
};

const struct verb verb_volume_snapshot = {
	.noun = "volume", .verb = "snapshot", .help = "keep a volume as it is now", PARTS(snapshot), .deadline = DEADLINE,
	.preflight = rehearse_snapshot,
};

const struct verb verb_volume_remove = {
	.noun = "volume", .verb = "remove", .help = "remove a volume and all that is on it", PARTS(remove), .deadline = DEADLINE,
	.destroys = true,
};

const struct verb verb_volume_forget = {
	.noun = "volume", .verb = "forget", .help = "forget a volume whose node is gone for good", PARTS(forget), .deadline = 120 * SECOND,
};

/*
 * verb_drbd_volume.c: `volume create`, `rename` and `remove` on a storage of type drbd. The plain
 * verbs check the arguments and keep the volume's row.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "actions/drbd/verb_drbd.h"
#include "actions/storage/disk_list.h"
#include "actions/verbs.h"

static bool named_storage(const struct plan_context *context, struct storage_row *out)
{
	const char *title = arguments_get(context->arguments, "volume");
	char name[NAME_MAX_SIZE + 1];
	say(name, sizeof name, "%.*s", (int)strcspn(title, "/"), title);
	return storage_find(context->view, name, out, NULL);
}

bool drbd_volume_applies(const struct plan_context *context)
{
	struct storage_row storage;
	return named_storage(context, &storage) &&
	       storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES);
}

int drbd_volume_plan(const struct plan_context *context, bool removing, struct operation_plan *out,
                     struct drbd_row *out_row, struct step_why *why)
{
	const char *title = arguments_get(context->arguments, "volume");
	struct engine_member host;
	int r = drbd_named(context->view, title, out_row, why);
	if (r == 0 && !(removing && out_row->phase == DRBD_REMOVING))
		r = drbd_require_ready(out_row, why);
	for (int side = 0; r == 0 && side < 2; side++) {
		const struct drbd_copy *copy = &out_row->copies[side];
		bool skipped = (removing && !drbd_member(context->view, out_row, side, &host)) ||
		               drbd_host_is_absent(context->view, copy->node) ||
		               (copy->missing && out_row->phase == DRBD_READY);
		r = drbd_require_host_or_verdict(
		    context->view, out_row->copies[skipped ? 1 - side : side].node, &host, why);
		out->targets[side] = r == 0 ? host.id : 0;
	}
	if (r == 0 && out->targets[0] != out->targets[1])
		r = drbd_require_unsplit(context->view, out_row, why);
	if (r != 0)
		return r;
	out->target_count = 2;
	out->deadline = DRBD_DEADLINE;
	say(out->subject, sizeof out->subject, "%s", title);
	say_more(out->told, sizeof out->told,
	         out->targets[0] != out->targets[1]
	             ? "both DRBD copies are changed"
	             : "the other DRBD copy follows when its host is there");
	drbd_select_resource(out->memo, out_row->name);
	drbd_lock(out, out_row->name);
	return drbd_enter_storage(context->view, out_row->storage, false, out, why);
}

bool drbd_volume_resource(CONTEXT, struct drbd_row *out, uint64_t *out_version,
                          struct step_why *why)
{
	return drbd_selected(context, &(uint32_t){0}, out, out_version) ||
	       DRBD_REFUSE(why, false, "its DRBD resource is not recorded any more");
}

/* ---- create ---- */

int drbd_volume_plan_new(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why)
{
	char more[NAME_MAX_SIZE + 32];
	struct storage_row storage;
	struct engine_member peer;
	uint64_t size = 0;
	if (verb_size(arguments_get(context->arguments, "size"), &size) && size > DRBD_SIZE_MAX)
		return DRBD_REFUSE(why, -EFBIG, DRBD_TOO_LARGE);
	int r = named_storage(context, &storage) ? drbd_build_plan(context, &storage, out, why)
	                                         : -ENOENT;
	if (r == 0)
		r = drbd_require_host(context->view,
		                      drbd_build_partner(context->view, &storage, out->targets[0]),
		                      &peer, why);
	if (r != 0)
		return r;
	out->targets[out->target_count++] = peer.id;
	out->deadline = DRBD_DEADLINE;
	say(more, sizeof more, "replicate it to %s with DRBD", peer.name);
	if (peer.id != out->targets[0])
		say_more(out->told, sizeof out->told, more);
	return 0;
}

static int plan_create(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	int r = verb_volume_create.plan(context, out, why);
	say(out->subject, sizeof out->subject, "%s", arguments_get(context->arguments, "volume"));
	struct storage_row storage;
	/* A host that was declared dead can answer again before it is taken back. */
	if (r == 0 && drbd_host_is_absent(context->view, out->targets[0]) &&
	    named_storage(context, &storage))
		out->targets[0] = drbd_build_partner(context->view, &storage, out->targets[0]);
	return r < 0 ? r : drbd_volume_plan_new(context, out, why);
}

bool drbd_volume_reserve(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	char storage[NAME_MAX_SIZE + 1] = "", name[VOLUME_TITLE_MAX + 1] = "";
	memo_get(context->memo, "storage", storage, sizeof storage);
	memo_get(context->memo, "name", name, sizeof name);
	return !drbd_build_due(context) ||
	       drbd_reserve_volume(context, storage, name, volume_memo_number(context, "size"), out,
	                           why);
}

static const struct verb_step create_steps[] = {DRBD_BUILD_STEPS(1, 0)};

const struct verb verb_drbd_volume_create = {
    .noun = "volume",
    .verb = "create",
    DRBD_VARIANT(create_steps),
    .plan = plan_create,
    .leg_rows = drbd_volume_reserve,
    .rows = drbd_build_rows,
};

/* ---- rename: only the link in /dev has the volume's name ---- */

static int plan_rename(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct drbd_row row;
	int r = verb_volume_rename.plan(context, out, why);
	return r < 0 ? r : drbd_volume_plan(context, false, out, &row, why);
}

static bool renamed(CONTEXT, struct drbd_row *out, uint64_t *out_version, struct step_why *why)
{
	return drbd_volume_resource(context, out, out_version, why) &&
	       memo_get(context->memo, "new", out->volume, sizeof out->volume);
}

static BUILD(link_new_name)
{
	struct drbd_row row;
	return renamed(context, &row, NULL, why) &&
	       drbd_call(context, PROGRAM_DRBD, "link", &row, out, why);
}

static BUILD(link_old_name)
{
	return drbd_call_each(context, PROGRAM_DRBD, "link", out, why);
}

static bool rename_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct drbd_row row;
	uint64_t version;
	return state != OPERATION_DONE ||
	       (renamed(context, &row, &version, why) && drbd_change(out, &row, false, version) &&
	        verb_volume_rename.rows(context, state, out, why));
}

#define UNUSED_STEP(at, ...)                                                                       \
	DRBD_STEP("check that it is not in use", at, drbd_release, .check = drbd_storage_entered,  \
	          .harmless = true, .cancellable = true, __VA_ARGS__)
#define LINK_STEP(at)                                                                              \
	DRBD_STEP("rename its link", at, link_new_name, .undo = {link_old_name, drbd_each_done})

static const struct verb_step rename_steps[] = {
    UNUSED_STEP(0, .pivot = false),
    UNUSED_STEP(1, .pivot = false),
    LINK_STEP(1),
    LINK_STEP(0),
};

const struct verb verb_drbd_volume_rename = {
    .noun = "volume",
    .verb = "rename",
    DRBD_VARIANT(rename_steps),
    .plan = plan_rename,
    .rows = rename_rows,
};

/* ---- remove ---- */

static int plan_remove(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct drbd_row row;
	int r = verb_volume_remove.plan(context, out, why);
	return r < 0 ? r : drbd_volume_plan(context, true, out, &row, why);
}

/* Committed before the first copy goes, so that no host brings the resource up again. */
static bool mark_removing(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	struct drbd_row row;
	uint64_t version;
	if (!memo_is_committed(context->memo))
		return true;
	if (!drbd_volume_resource(context, &row, &version, why))
		return false;
	row.phase = DRBD_REMOVING;
	return drbd_change(out, &row, false, version);
}

/* The position of the copy that a dead member still has, or -1. */
static int skipped_copy(CONTEXT, const struct drbd_row *row)
{
	const node_id *targets = context->operation->targets;
	int side = drbd_side_of(context->view, row, targets[0]) == 0;
	struct engine_member host;
	return targets[0] == targets[1] && view_level(context->view) >= DRBD_DEGRADED_LEVEL &&
	               !row->copies[side].missing && drbd_member(context->view, row, side, &host)
	           ? side
	           : -1;
}

/* The rest keeps its minor and port, but not its name. The reconciler finishes the removal. */
static bool keep_rest(CONTEXT, struct drbd_row *row, uint64_t version, struct verb_changes *out,
                      struct step_why *why)
{
	struct drbd_copy *removed = &row->copies[1 - skipped_copy(context, row)];
	struct volume_row rest = {.size = row->size, .operation = row->operation};
	removed->missing = true;
	drbd_mark_outdated(removed, version);
	say(row->volume, sizeof row->volume, DRBD_REMOVED_PREFIX "%llu",
	    (unsigned long long)context->operation->number);
	memcpy(rest.storage, row->storage, sizeof rest.storage);
	memcpy(rest.name, row->volume, sizeof rest.name);
	memcpy(rest.tag, removed->tag, sizeof rest.tag);
	verdict_why(
	    why, STEP_OK,
	    "the dead host's copy is listed as %s/%s, and is deleted when that host returns",
	    rest.storage, rest.name);
	return drbd_change(out, row, false, version) &&
	       volume_change(out, &rest, false, REGISTRY_ABSENT);
}

static bool remove_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct drbd_row row;
	uint64_t version;
	if (state != OPERATION_DONE && memo_is_committed(context->memo))
		verdict_why(why, STEP_OK,
		            "the volume is partly removed; repeat the command to finish");
	if (state != OPERATION_DONE)
		return true;
	if (!drbd_volume_resource(context, &row, &version, why) ||
	    !verb_volume_remove.rows(context, state, out, why))
		return false;
	struct engine_member third;
	bool on_zfs = source_is_zvol(row.retired.backing);
	if (row.retired.node != 0 &&
	    view_member_by_id(context->view, view_known_as(context->view, row.retired.node),
	                      &third) &&
	    drbd_side_of(context->view, &row, third.id) < 0)
		verdict_why(why, STEP_OK,
		            "an unfinished replacement has left a copy on %s; delete it there with "
		            "'%s %s'",
		            third.name, on_zfs ? "zfs destroy" : "lvremove",
		            row.retired.backing + (on_zfs ? strlen(ZVOL_PREFIX) : 0));
	return skipped_copy(context, &row) < 0 ? drbd_change(out, &row, true, version)
	                                       : keep_rest(context, &row, version, out, why);
}

static const struct verb_step remove_steps[] = {
    UNUSED_STEP(0, .pivot = false),
    UNUSED_STEP(1, .pivot = true),
    DRBD_STEP("remove the first copy", 0, drbd_destroy, .timeout = LVM_TIMEOUT),
    DRBD_STEP("remove the second copy", 1, drbd_destroy, .timeout = LVM_TIMEOUT),
};

const struct verb verb_drbd_volume_remove = {
    .noun = "volume",
    .verb = "remove",
    DRBD_VARIANT(remove_steps),
    .destroys = true,
    .plan = plan_remove,
    .leg_rows = mark_removing,
    .rows = remove_rows,
};

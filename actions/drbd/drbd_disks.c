#include "actions/drbd/drbd_disks.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_targets.h"

#define ROLES_KEPT "d.roles_kept"

static struct disk_list list; /* large, and used for the length of one call */

static bool is_replicated(const struct engine_view *view, const struct disk_end *end,
                          struct storage_row *out)
{
	return storage_find(view, end->storage, out, NULL) &&
	       storage_has(out, CAPABILITY_REPLICATED_VOLUMES);
}

int drbd_disks_plan(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why)
{
	struct storage_row storage, mirror = {0};
	if (!disk_list_decode((struct bytes){out->blob, out->blob_size}, &list))
		return 0;
	for (uint32_t i = 0; i < list.count; i++) {
		if (!is_replicated(context->view, &list.disks[i].to, &storage))
			continue;
		if (mirror.name[0] != '\0' && strcmp(mirror.name, storage.name) != 0)
			return DRBD_REFUSE(
			    why, -EINVAL,
			    "one operation can fill only one drbd storage, not '%s' and '%s'",
			    mirror.name, storage.name);
		mirror = storage;
	}
	if (mirror.name[0] == '\0')
		return 0;
	if (!storage_on(&mirror, list.target))
		return DRBD_REFUSE(
		    why, -EINVAL,
		    "the target is not a node of the storage '%s': essaim storage show %s",
		    mirror.name, mirror.name);
	out->targets[DRBD_DISKS_PEER] = drbd_build_partner(context->view, &mirror, list.target);
	out->target_count = DRBD_DISKS_PEER + 1;
	return drbd_build_plan(context, &mirror, out, why);
}

/* DRBD hides a source's holes from the inspection. A zvol's use is not reported, and counts as 0.
 */
static void count_only_data(CONTEXT, struct disk_copy *disk)
{
	char inspected[2];
	struct drbd_row row;
	struct disk_copy backing = {0};
	if (!memo_get(context->memo, "disks", inspected, sizeof inspected) ||
	    !drbd_of_path(context->view, disk->from.path, &row, NULL))
		return;
	int side = drbd_side_of(context->view, &row, list.source);
	if (side < 0)
		return;
	disks_describe_source(context->view, list.source, row.copies[side].backing, &backing);
	if (backing.data_bytes < disk->data_bytes)
		disk->data_bytes = backing.data_bytes;
}

/* The plan had only estimates, and did not know whether the first sync writes every block. */
static bool targets_fit(CONTEXT, struct step_why *why)
{
	const struct operation_row *row = context->operation;
	bool synced = false;
	for (uint32_t i = 0; i < row->target_count; i++)
		synced = synced || drbd_answer_is(context->memo, row->targets[i], "zeroed", "no");
	synced = synced && drbd_builds_both(context, why) == STEP_OK;
	for (struct disk_copy *disk = list.disks; disk < list.disks + list.count; disk++) {
		disk->filled = disk->filled || (synced && disk->to.kind == DISK_DEVICE);
		count_only_data(context, disk);
	}
	if (disks_check_backing_pools(context->view, &list, NULL, why) == 0)
		return true;
	why->cause = CAUSE_NO_SPACE;
	return false;
}

bool drbd_disks_reserve(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	if (!drbd_build_due(context))
		return true;
	bool reserved = disks_of(context, &list) && targets_fit(context, why);
	for (uint32_t i = 0; reserved && i < list.count; i++) {
		const struct disk_end *to = &list.disks[i].to;
		uint64_t sectors = (list.disks[i].size_bytes + VOLUME_UNIT - 1) / VOLUME_UNIT;
		if (to->kind == DISK_DEVICE)
			reserved = drbd_reserve_volume(context, to->storage, to->volume,
			                               sectors * VOLUME_UNIT, out, why);
	}
	return reserved;
}

bool drbd_targets_lack_space(CONTEXT, struct step_why *why)
{
	return drbd_build_planned(context, why) == STEP_OK && disks_of(context, &list) &&
	       disks_backing_pool_is_short(context->view, &list, why);
}

struct drbd_access drbd_disk_access(const struct engine_view *view, const char *storage,
                                    const char *path, const struct drbd_use *use)
{
	struct storage_row stack;
	struct drbd_row row;
	bool managed = drbd_of_path(view, path, &row, NULL) ||
	               (storage_find(view, storage, &stack, NULL) &&
	                storage_has(&stack, CAPABILITY_REPLICATED_GROUP) &&
	                drbd_find(view, stack.source, &row, NULL));
	return managed ? drbd_access_of(view, &row, use) : (struct drbd_access){0};
}

struct drbd_access drbd_sources_access(const struct engine_view *view,
                                       const struct disk_list *disks, enum drbd_purpose purpose)
{
	const struct drbd_use use = {purpose, .node = view_known_as(view, disks->source)};
	struct drbd_access worst = {0};
	for (uint32_t i = 0; i < disks->count; i++) {
		const struct disk_end *from = &disks->disks[i].from;
		struct drbd_access access = drbd_disk_access(view, from->storage, from->path, &use);
		if (access.permission > worst.permission)
			worst = access;
	}
	return worst;
}

int drbd_require_sources(const struct engine_view *view, const struct disk_list *disks,
                         enum drbd_purpose purpose, struct step_why *why)
{
	struct drbd_access access = drbd_sources_access(view, disks, purpose);
	return drbd_require_access(&access, why);
}

/* Start with *cursor = 0. */
static bool next_source(CONTEXT, uint32_t *cursor, struct drbd_row *out)
{
	if (*cursor == 0 && !disks_of(context, &list))
		return false;
	while (*cursor < list.count) {
		if (drbd_of_path(context->view, list.disks[(*cursor)++].from.path, out, NULL) &&
		    drbd_side_of(context->view, out, context->self) >= 0)
			return true;
	}
	return false;
}

static CHECK(has_sources)
{
	struct drbd_row row;
	return next_source(context, &(uint32_t){0}, &row) ? STEP_OK : STEP_SKIP;
}

enum step_verdict drbd_check_sources(CONTEXT, enum drbd_purpose purpose, struct step_why *why)
{
	if (!disks_of(context, &list))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	if (!memo_set(context->memo, ROLES_KEPT, "yes"))
		return verdict_why(why, STEP_FAILED, "the operation's saved state is too large");
	return drbd_require_sources(context->view, &list, purpose, why) < 0
	           ? STEP_FAILED
	           : has_sources(context, why);
}

CHECK(drbd_may_copy_sources)
{
	return drbd_check_sources(context, DRBD_TO_COPY, why);
}

CHECK(drbd_sources_were_promoted)
{
	return volume_memo_is(context, ROLES_KEPT, "yes") ? STEP_SKIP : has_sources(context, why);
}

static bool call_sources(CONTEXT, const char *word, struct command_line *out, struct step_why *why)
{
	struct drbd_row row;
	for (uint32_t cursor = 0; next_source(context, &cursor, &row);)
		drbd_call_add(out, &row, drbd_side_of(context->view, &row, context->self));
	return out->input_size == 0 || drbd_call(context, PROGRAM_DRBD, word, NULL, out, why);
}

BUILD(drbd_open_sources)
{
	return call_sources(context, "allow-read", out, why);
}

BUILD(drbd_demote_sources)
{
	return drbd_sources_were_promoted(context, why) == STEP_SKIP ||
	       call_sources(context, "demote", out, why);
}

#include "actions/drbd/drbd_disks.h"

#include <errno.h>
#include <string.h>

static struct disk_list list; /* large, and used for the length of one call */

static bool is_replicated(const struct engine_view *view, const struct disk_end *end,
                          struct storage_row *out)
{
	return storage_find(view, end->storage, out, NULL) && out->type == STORAGE_DRBD;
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

bool drbd_disks_reserve(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	if (!drbd_build_due(context))
		return true;
	bool reserved = disks_of(context, &list);
	for (uint32_t i = 0; reserved && i < list.count; i++) {
		const struct disk_end *to = &list.disks[i].to;
		uint64_t sectors = (list.disks[i].size_bytes + VOLUME_UNIT - 1) / VOLUME_UNIT;
		if (to->kind == DISK_DEVICE)
			reserved = drbd_reserve_volume(context, to->storage, to->volume,
			                               sectors * VOLUME_UNIT, out, why);
	}
	return reserved;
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

CHECK(drbd_has_sources)
{
	struct drbd_row row;
	return next_source(context, &(uint32_t){0}, &row) ? STEP_OK : STEP_SKIP;
}

static bool call_sources(CONTEXT, const char *word, struct command_line *out, struct step_why *why)
{
	struct drbd_row row;
	for (uint32_t cursor = 0; next_source(context, &cursor, &row);)
		drbd_call_add(out, &row, drbd_side_of(context->view, &row, context->self));
	return out->input_size == 0 || drbd_call(context, PROGRAM_DRBD, word, NULL, out, why);
}

BUILD(drbd_promote_sources)
{
	return call_sources(context, "promote", out, why);
}

BUILD(drbd_demote_sources)
{
	return call_sources(context, "demote", out, why);
}

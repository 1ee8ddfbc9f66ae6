#include "actions/vm/disk_sharing.h"

#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/drbd_steps.h"
#include "actions/engine/current_plan.h"
#include "actions/storage/lvm.h"
#include "actions/storage/storage_reported.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/vm_preflight.h"

#define OBJECT(...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), false)

bool disk_backing_of(const struct engine_view *view, const struct disk_end *end, node_id node,
                     struct disk_end *out)
{
	struct drbd_row resource;
	struct storage_row storage;
	int side = drbd_of_path(view, end->path, &resource, NULL)
	               ? drbd_side_of(view, &resource, node)
	               : -1;
	if (side < 0 || end->volume[0] == '\0' ||
	    !storage_find(view, resource.storage, &storage, NULL))
		return false;
	*out = (struct disk_end){.kind = source_is_zvol(resource.copies[side].backing) ? DISK_POOLED
	                                                                               : DISK_LVM};
	say(out->path, sizeof out->path, "%s", resource.copies[side].backing);
	say(out->pool, sizeof out->pool, "%s", resource.copies[side].pool);
	say(out->storage, sizeof out->storage, "%s", storage.source);
	return true;
}

static bool has_backing_file(const struct vm_needs *needs, const char *label)
{
	struct vm_need need;
	for (uint32_t cursor = 0; needs != NULL && vm_needs_next(needs, &cursor, &need);) {
		if ((need.flags & NEED_BACKING) && strcmp(need.label, label) == 0)
			return true;
	}
	return false;
}

static size_t folder_size(const char *path)
{
	return (size_t)(disk_file_name(path) - path);
}

/* An outstanding answer counts as yes, because the plan is then made again. */
static bool files_share(const struct plan_context *context, node_id node,
                        const struct disk_copy *disk, struct step_why *why)
{
	char folder[DISK_PATH_SIZE];
	const char *const words[] = {"reflinks", disk->from.path, folder};
	struct engine_member host;
	struct bytes answer;
	say(folder, sizeof folder, "%.*s", (int)folder_size(disk->to.path), disk->to.path);
	if (context->preflight == NULL || !view_member_by_id(context->view, node, &host) ||
	    !vm_host_can_be_asked(context->view, &host))
		return OBJECT("its host cannot be asked about reflinks");
	int status = preflight_ask(context, (struct host_question){node, words, 3}, &answer, why);
	if (status != 0)
		return status == -EINPROGRESS;
	return answer.size > 0 || OBJECT("its file system has no reflinks, as XFS and Btrfs have");
}

static bool is_in_pool(const struct disk_end *end)
{
	return end->kind == DISK_POOLED || end->pool[0] != '\0';
}

static bool in_one_pool(const struct disk_end *a, const struct disk_end *b, struct step_why *why)
{
	return (is_in_pool(a) && strcmp(a->pool, b->pool) == 0 &&
	        strncmp(a->path, b->path, folder_size(a->path)) == 0) ||
	       OBJECT("it is not in a thin pool");
}

/* A snapshot is taken of both copies. A clone needs this host's, and is synchronized if necessary.
 */
static bool replica_shares(const struct engine_view *view, const struct disk_list *list,
                           const struct disk_copy *disk, struct step_why *why)
{
	struct disk_end own, other;
	struct engine_member peer;
	struct drbd_row resource;
	if (!disk_backing_of(view, &disk->from, list->source, &own) ||
	    !drbd_of_path(view, disk->from.path, &resource, NULL) || !in_one_pool(&own, &own, why))
		return OBJECT("it is not in a thin pool");
	struct drbd_local local = drbd_local_of(drbd_reported(view, list->source, resource.name));
	if (resource.retired.node != 0)
		return OBJECT("one of its DRBD copies is being replaced");
	if (!is_snapshot(list))
		return strcmp(disk->from.storage, disk->to.storage) == 0 && !local.diskless &&
		       !local.receives_resync;
	if (!drbd_member(view, &resource, 1 - drbd_side_of(view, &resource, list->source), &peer) ||
	    peer.state == UNREACHABLE || (local.up && !local.in_sync)) {
		if (local.connected)
			current_plan_doubts_report(view);
		return OBJECT("its DRBD copies are not connected and in sync");
	}
	if (list->peer != 0 && list->peer != peer.id)
		return OBJECT("it is on another pair of hosts than the guest's other disks");
	return disk_backing_of(view, &disk->from, peer.id, &other) &&
	       in_one_pool(&own, &other, why);
}

static bool can_share(const struct plan_context *context, const struct disk_list *list,
                      const struct disk_copy *disk, struct step_why *why)
{
	const struct disk_end *from = &disk->from, *to = &disk->to;
	struct storage_row storage = {0};
	if (storage_find(context->view, to->storage, &storage, NULL) &&
	    storage_lacks(&storage, CAPABILITY_SHARED_BLOCKS, "its disks can only be copied", why))
		return false;
	if (from->qcow2 != to->qcow2)
		return OBJECT("it is a qcow2 image on a block device");
	if (disk->padded)
		return storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES) && is_in_pool(from) &&
		       strcmp(storage.source, from->storage) == 0;
	if (from->kind == DISK_DEVICE)
		return replica_shares(context->view, list, disk, why);
	if (from->kind == DISK_POOLED)
		return strcmp(from->storage, to->storage) == 0 ||
		       OBJECT("it is on another storage");
	if (from->kind == DISK_FILE && to->kind == DISK_FILE)
		return files_share(context, list->source, disk, why);
	return in_one_pool(from, to, why);
}

void disk_choose_sharing(const struct plan_context *context, const struct vm_needs *needs,
                         const char *label, struct disk_list *list, struct step_why *why)
{
	struct disk_copy *disk = &list->disks[list->count - 1];
	verdict_why(why, STEP_FAILED, "it has a backing file");
	disk->shares = view_level(context->view) >= SHARING_LEVEL &&
	               !has_backing_file(needs, label) && can_share(context, list, disk, why);
	disk->allocate = disk->allocate && !disk->shares;
}

/* ---- room in thin pools ---- */

static int check_pool(const struct lvm_volume *pool, bool with_data, struct step_why *why)
{
	if (pool == NULL || ((!with_data || pool->data_fill / 100 < POOL_NEARLY_FULL) &&
	                     pool->metadata_fill / 100 < POOL_NEARLY_FULL))
		return 0;
	verdict_why(why, STEP_FAILED, POOL_FULL_TEXT, pool->name, pool->data_fill / 100,
	            pool->metadata_fill / 100);
	return -ENOSPC;
}

int disk_check_pool(const struct engine_view *view, const struct disk_end *end, node_id node,
                    struct step_why *why)
{
	struct lvm_name name;
	return lvm_name_from_path(end->path, &name)
	           ? check_pool(logical_volume_reported(view, node, name.group, end->pool), true,
	                        why)
	           : 0;
}

int disk_check_replica_pools(const struct engine_view *view, const struct disk_copy *disk,
                             struct step_why *why)
{
	struct storage_row mirror, below;
	struct engine_member host;
	int status = 0;
	if (!disk->shares || !storage_find(view, disk->to.storage, &mirror, NULL) ||
	    !storage_has(&mirror, CAPABILITY_REPLICATED_VOLUMES) ||
	    !storage_find(view, mirror.source, &below, NULL))
		return 0;
	for (uint32_t i = 0; status == 0 && i < mirror.node_count; i++) {
		if (view_member_by_id(view, view_known_as(view, mirror.nodes[i]), &host) &&
		    host.state != UNREACHABLE)
			status = check_pool(
			    logical_volume_reported(view, host.id, below.group, below.pool), false,
			    why);
	}
	return status;
}

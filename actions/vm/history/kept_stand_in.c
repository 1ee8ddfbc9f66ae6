#include "actions/vm/history/kept_stand_in.h"

#include "actions/storage/storage_reported.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/migration/vm_leave.h"

static bool has_shared_disks(const struct disk_list *kept)
{
	for (uint32_t i = 0; i < kept->count; i++) {
		if (kept->disks[i].from.shared)
			return true;
	}
	return false;
}

static bool is_local_disk(const struct disk_end *disk)
{
	return !disk->shared && disk->kind != DISK_DEVICE && !path_is_hypervisor_state(disk->path);
}

bool kept_has_local_disks(const struct disk_list *kept)
{
	for (uint32_t i = 0; i < kept->count; i++) {
		if (is_local_disk(&kept->disks[i].from))
			return true;
	}
	return false;
}

static bool reaches_all(const struct engine_view *view, const struct disk_list *kept, node_id host)
{
	struct storage_row storage;
	for (uint32_t i = 0; i < kept->count; i++) {
		const struct disk_end *from = &kept->disks[i].from;
		if (from->shared &&
		    !(storage_find(view, from->storage, &storage, NULL) && storage.shared &&
		      !storage_is_replicated(&storage) && storage_on(&storage, host) &&
		      storage_reported(view, host, &storage).state == STORAGE_FINE))
			return false;
	}
	return true;
}

node_id kept_stand_in(const struct engine_view *view, const struct disk_list *kept)
{
	struct engine_member host;
	if (view_level(view) < HISTORY_LEVEL || !has_shared_disks(kept) ||
	    (view_member_by_id(view, kept->source, &host) &&
	     (!leave_surely_off(view, host.id) || kept_has_local_disks(kept))))
		return 0;
	for (uint32_t i = 0; view->member(view->context, i, &host); i++) {
		if (host.state != UNREACHABLE && host.role != ROLE_WITNESS &&
		    reaches_all(view, kept, host.id))
			return host.id;
	}
	return 0;
}

/* Hosts may share a folder that is no declared storage. */
static bool other_hosts_may_reach(const struct disk_list *kept)
{
	for (uint32_t i = 0; i < kept->count; i++) {
		const struct disk_end *from = &kept->disks[i].from;
		if (from->storage[0] == '\0' && is_local_disk(from))
			return true;
	}
	return has_shared_disks(kept);
}

static bool former_host_may_run(const struct engine_view *view, const struct disk_list *kept)
{
	instant kept_wall = (instant)kept->kept_at_seconds * SECOND;
	node_id host;
	for (uint32_t cursor = 0;
	     view->next_departed != NULL &&
	     (host = view->next_departed(view->context, kept_wall, &cursor)) != 0;) {
		if (!leave_surely_off(view, host))
			return true;
	}
	return false;
}

bool kept_is_stranded(const struct engine_view *view, const struct disk_list *kept)
{
	struct engine_member host;
	if (other_hosts_may_reach(kept) && former_host_may_run(view, kept))
		return true;
	return !view_member_by_id(view, kept->source, &host) &&
	       (kept_has_local_disks(kept) || !has_shared_disks(kept) ||
	        !leave_surely_off(view, kept->source));
}

bool kept_can_expire(const struct engine_view *view, const struct disk_list *kept)
{
	struct engine_member host;
	return !kept_is_stranded(view, kept) &&
	       (view_member_by_id(view, kept->source, &host) || kept_stand_in(view, kept) != 0);
}

void kept_hand_over(const struct engine_view *view, node_id host, struct disk_list *kept)
{
	kept->source = host;
	for (uint32_t i = 0; i < kept->count; i++) {
		if (!kept->disks[i].from.shared)
			kept->disks[i].from = kept->disks[i].to =
			    (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
	}
	for (size_t i = 0; i < FIRMWARE_MAX; i++) {
		if (!disk_is_shared(view, kept->firmware[i]))
			kept->firmware[i][0] = '\0';
	}
}

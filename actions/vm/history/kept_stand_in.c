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

static bool has_local_disks(const struct disk_list *kept)
{
	for (uint32_t i = 0; i < kept->count; i++) {
		const struct disk_end *from = &kept->disks[i].from;
		if (!from->shared && from->kind != DISK_DEVICE &&
		    !path_is_hypervisor_state(from->path))
			return true;
	}
	return false;
}

static bool reaches_all(const struct engine_view *view, const struct disk_list *kept, node_id host)
{
	struct storage_row storage;
	for (uint32_t i = 0; i < kept->count; i++) {
		const struct disk_end *from = &kept->disks[i].from;
		if (from->shared && !(storage_find(view, from->storage, &storage, NULL) &&
		                      storage.shared && storage_on(&storage, host) &&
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
	     (!leave_surely_off(view, host.id) || has_local_disks(kept))))
		return 0;
	for (uint32_t i = 0; view->member(view->context, i, &host); i++) {
		if (host.state != UNREACHABLE && host.role != ROLE_WITNESS &&
		    reaches_all(view, kept, host.id))
			return host.id;
	}
	return 0;
}

bool kept_is_stranded(const struct engine_view *view, const struct disk_list *kept)
{
	struct engine_member host;
	return !view_member_by_id(view, kept->source, &host) &&
	       (has_local_disks(kept) || !has_shared_disks(kept));
}

bool kept_can_expire(const struct engine_view *view, const struct disk_list *kept)
{
	struct engine_member host;
	return view_member_by_id(view, kept->source, &host) ||
	       (!has_local_disks(kept) && kept_stand_in(view, kept) != 0);
}

void kept_hand_over(const struct engine_view *view, node_id host, struct disk_list *kept)
{
	kept->source = host;
	for (uint32_t i = 0; i < kept->count; i++) {
		if (!kept->disks[i].from.shared)
			kept->disks[i].from =
			    (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
	}
	for (size_t i = 0; i < FIRMWARE_MAX; i++) {
		if (!disk_is_shared(view, kept->firmware[i]))
			kept->firmware[i][0] = '\0';
	}
}

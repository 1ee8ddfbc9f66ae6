#include "actions/vm/history/kept_successor.h"

#include <string.h>

#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "actions/vm/vm_rows.h"

#define MOVES_MAX 16 /* that are followed */

static struct disk_list other; /* large, and used for the length of one call */

static bool find_machine(const struct engine_view *view, struct kept_successor *out)
{
	static struct vm_kept machine;
	if (!vm_find_by_uuid(view, &out->uuid, &machine))
		return false;
	out->node = view_known_as(view, machine.row.node);
	memcpy(out->machine, machine.row.name, sizeof out->machine);
	return true;
}

/* Replaces `move` by the migration that took its new volume further. */
static bool follow_move(const struct engine_view *view, struct disk_list *move)
{
	for (uint32_t cursor = 0; kept_next_plain(view, &cursor, &other);) {
		if (strcmp(other.disks[0].from.tag, move->tag) == 0) {
			*move = other;
			return true;
		}
	}
	return false;
}

/* A volume keeps its tag when it is renamed, and its name when it moves to another node. */
static bool find_volume(const struct engine_view *view, const struct disk_list *move,
                        struct volume_row *out)
{
	char title[DISK_OWNER_SIZE];
	struct volume_row row;
	bool found = false;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &row);) {
		bool tagged = strcmp(row.tag, move->tag) == 0;
		say(title, sizeof title, "%s/%s", row.storage, row.name);
		if (!tagged &&
		    (strcmp(title, move->owner) != 0 || row.operation < kept_operation(move)))
			continue;
		*out = row;
		found = true;
		if (tagged)
			break;
	}
	return found;
}

node_id kept_volume_host(const struct engine_view *view, const struct volume_row *volume,
                         const struct storage_row *storage, node_id preferred)
{
	struct engine_member member;
	node_id found = 0;
	if (volume->node != 0)
		return view_known_as(view, volume->node);
	for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
		if (storage_on(storage, member.id) && member.state != UNREACHABLE &&
		    member.role != ROLE_WITNESS && (found == 0 || member.id == preferred))
			found = member.id;
	}
	return found != 0 ? found : preferred;
}

static void follow_volume(const struct engine_view *view, struct disk_list *move)
{
	struct volume_row volume;
	struct storage_row storage;
	for (int i = 0; i < MOVES_MAX && follow_move(view, move);)
		i++;
	struct disk_end end = {0};
	if (!find_volume(view, move, &volume) ||
	    !storage_find(view, volume.storage, &storage, NULL) ||
	    !storage_volume_path(&storage, volume.name, end.path, sizeof end.path))
		return;
	end.kind = storage_driver(&storage)->disk_kind;
	move->disks[0].to = end;
	move->target = kept_volume_host(view, &volume, &storage, move->target);
}

void kept_successor_find(const struct engine_view *view, const struct disk_list *kept,
                         struct kept_successor *out)
{
	*out = (struct kept_successor){.disks = *kept};
	if (!vm_uuid_parse(kept->owner, &out->uuid))
		follow_volume(view, &out->disks);
	else if (find_machine(view, out))
		return;
	else
		kept_latest(view, kept->owner, &out->disks);
	out->node = out->disks.target;
	for (uint32_t i = 0; i < out->disks.count; i++)
		out->disks.disks[i].from = out->disks.disks[i].to;
}

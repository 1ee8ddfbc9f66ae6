/*
 * views_kept.c: `volume kept`, the disks that migrations and deletions have left behind.
 */
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/kept_expiry.h"

static const char *owner_name(const struct engine_view *view, const struct disk_list *kept)
{
	static struct vm_kept machine;
	struct vm_uuid uuid;
	if (kept->deleted[0] == '\0' && vm_uuid_parse(kept->owner, &uuid) &&
	    vm_find_by_uuid(view, &uuid, &machine))
		return machine.row.name;
	return kept_deleted_name(kept)[0] != '\0' ? kept_deleted_name(kept) : kept->owner;
}

void verb_volume_kept(struct client *client, const json_t *args)
{
	static struct disk_list kept;
	char path[DISK_KEPT_PATH_SIZE];
	struct engine_member node;
	struct now now;
	json_t *rows = json_array();
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(client->body->engine, &now);
	for (uint32_t cursor = 0; kept_next(view, &cursor, &kept);) {
		json_int_t left = (json_int_t)kept.kept_at_seconds +
		                  (kept_expiry_time(client->body) - now.wall) / SECOND;
		const char *holder =
		    view_member_by_id(view, kept.source, &node) ? node.name : "a node that left";
		for (uint32_t i = 0; i < kept.count; i++) {
			struct volume_row volume;
			if (kept_volume_find(view, &kept, i, &volume))
				say(path, sizeof path, "%s/%s", volume.storage, volume.name);
			else if (!disk_kept_path(&kept, i, path))
				continue;
			json_t *row =
			    json_pack("{s:I, s:s, s:s, s:s, s:I, s:I}", "operation",
			              (json_int_t)kept_operation(&kept), "owner",
			              owner_name(view, &kept), "node", holder, "path", path, "size",
			              (json_int_t)kept.disks[i].size_bytes, "expires_in_ms",
			              left > 0 && !kept.reverts ? left * 1000 : 0);
			json_object_set_new(row, "expires", json_boolean(!kept.reverts));
			json_array_append_new(rows, row);
		}
	}
	client_done(client, json_pack("{s:o}", "kept", rows));
}

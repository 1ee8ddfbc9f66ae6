/*
 * views_kept.c: `volume kept`, which lists the records of actions/storage/disk_kept.h.
 */
#include "node/requests/views/views_kept.h"

#include "actions/vm/history/kept_stand_in.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_body.h"

static json_t *guest_names_by_uuid(const struct engine_view *view)
{
	static struct vm_kept guest; /* too large for the stack */
	char uuid[VM_UUID_TEXT];
	json_t *names = json_object();
	for (uint32_t cursor = 0; vm_next(view, &cursor, &guest);) {
		vm_uuid_text(&guest.row.uuid, uuid);
		json_object_set_new(names, uuid, json_string(guest.row.name));
	}
	return names;
}

static const char *owner_name(const json_t *names, const struct disk_list *kept)
{
	const char *name = json_text(names, kept->owner);
	if (kept->deleted[0] == '\0' && name[0] != '\0')
		return name;
	return kept_deleted_name(kept)[0] != '\0' ? kept_deleted_name(kept) : kept->owner;
}

json_t *kept_record_json(const struct engine_view *view, const struct disk_list *kept,
                         instant now_wall)
{
	struct engine_member node;
	bool expires =
	    is_snapshot(kept) ? kept->remnant : !kept->reverts && !kept_is_stranded(view, kept);
	json_int_t left =
	    (json_int_t)kept->kept_at_seconds + (kept_lifetime(view) - now_wall) / SECOND;
	return json_pack(
	    "{s:I, s:s, s:I, s:b, s:s*}", "operation", (json_int_t)kept_operation(kept), "node",
	    view_member_by_id(view, kept->source, &node) ? node.name : "a node that left",
	    "expires_in_ms", left > 0 && expires && !is_snapshot(kept) ? left * 1000 : 0, "expires",
	    expires, "snapshot", is_snapshot(kept) ? kept->snapshot : NULL);
}

void verb_volume_kept(struct client *client, const json_t *args)
{
	static struct disk_list kept;
	char path[DISK_KEPT_PATH_SIZE];
	struct now now;
	json_t *rows = json_array();
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(client->body->engine, &now);
	json_t *names = guest_names_by_uuid(view);
	for (uint32_t cursor = 0; kept_next(view, &cursor, &kept);) {
		const char *owner = owner_name(names, &kept);
		for (uint32_t i = 0; i < kept.count; i++) {
			struct volume_row volume;
			if (kept_volume_find(view, &kept, i, &volume))
				say(path, sizeof path, "%s/%s", volume.storage, volume.name);
			else if (!disk_kept_path(&kept, i, path))
				continue;
			json_t *row = kept_record_json(view, &kept, now.wall);
			json_object_update_new(
			    row, json_pack("{s:s, s:s, s:I}", "owner", owner, "path", path, "size",
			                   (json_int_t)kept.disks[i].size_bytes));
			json_array_append_new(rows, row);
		}
	}
	json_decref(names);
	client_done(client, json_pack("{s:o}", "kept", rows));
}

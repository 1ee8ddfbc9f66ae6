/*
 * views_kept.c: `volume kept` and `vm history`, which list the records of
 * actions/storage/disk_kept.h.
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/kept_stand_in.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/runner/engine_body.h"

static const char *owner_name(const struct engine_view *view, const struct disk_list *kept)
{
	static struct vm_kept machine;
	struct vm_uuid uuid;
	if (kept->deleted[0] == '\0' && vm_uuid_parse(kept->owner, &uuid) &&
	    vm_find_by_uuid(view, &uuid, &machine))
		return machine.row.name;
	return kept_deleted_name(kept)[0] != '\0' ? kept_deleted_name(kept) : kept->owner;
}

static json_t *record_json(const struct engine_view *view, const struct disk_list *kept,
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
	for (uint32_t cursor = 0; kept_next(view, &cursor, &kept);) {
		for (uint32_t i = 0; i < kept.count; i++) {
			struct volume_row volume;
			if (kept_volume_find(view, &kept, i, &volume))
				say(path, sizeof path, "%s/%s", volume.storage, volume.name);
			else if (!disk_kept_path(&kept, i, path))
				continue;
			json_t *row = record_json(view, &kept, now.wall);
			json_object_update_new(
			    row,
			    json_pack("{s:s, s:s, s:I}", "owner", owner_name(view, &kept), "path",
			              path, "size", (json_int_t)kept.disks[i].size_bytes));
			json_array_append_new(rows, row);
		}
	}
	client_done(client, json_pack("{s:o}", "kept", rows));
}

static bool other_host_can_use(const struct engine_view *view, const struct disk_list *kept,
                               const struct guest_state *state)
{
	struct engine_member host;
	for (uint32_t i = 0; is_snapshot(kept) && view->member(view->context, i, &host); i++) {
		if (snapshot_is_on(view, kept, state, host.id))
			return true;
	}
	return !is_snapshot(kept) && !state_needs_its_host(view, kept, state);
}

static json_t *state_json(const struct engine_view *view, const struct disk_list *kept,
                          instant now_wall)
{
	static struct guest_state state; /* too large for the stack */
	struct disk_location at;
	struct engine_member host;
	json_t *disks = json_array();
	json_int_t age = now_wall / SECOND - (json_int_t)kept->kept_at_seconds;
	bool whole = state_of_record(view, kept, &state), complete = true;
	for (const struct state_disk *disk = state.disks; whole && disk < state.disks + state.count;
	     disk++) {
		const char *contents = !state_locate(view, disk, &at)      ? "lost"
		                       : at.record[0] == '\0'              ? "present"
		                       : strcmp(at.record, kept->tag) == 0 ? "kept"
		                                                           : "later";
		complete &= strcmp(contents, "lost") != 0;
		if (!(disk->flags & NEED_BACKING))
			json_array_append_new(disks,
			                      json_pack("{s:s, s:s, s:s}", "target", disk->label,
			                                "path", at.path, "contents", contents));
	}
	for (uint32_t i = 0; !whole && i < kept->count; i++) {
		if (kept_present_path(view, kept, i, at.path))
			json_array_append_new(disks,
			                      json_pack("{s:s, s:s, s:s}", "target", "", "path",
			                                at.path, "contents", "kept"));
	}
	const char *command = is_snapshot(kept)          ? "vm snapshot"
	                      : kept->deleted[0] != '\0' ? "vm delete"
	                      : kept->reverts            ? "vm revert"
	                      : kept->keeps_volumes      ? "backup restore"
	                                                 : "vm migrate";
	bool out_of_reach = !view_member_by_id(view, kept->source, &host) &&
	                    (!whole || !other_host_can_use(view, kept, &state));
	bool has_peer = kept->peer != kept->source && view_member_by_id(view, kept->peer, &host) &&
	                (!whole || snapshot_is_on(view, kept, &state, host.id));
	return json_pack("{s:o, s:s, s:b, s:b, s:I, s:o, s:s*, s:s*}", "id",
	                 json_sprintf("%llu", (unsigned long long)kept_operation(kept)), "command",
	                 command, "whole", whole && complete && !out_of_reach, "out_of_reach",
	                 out_of_reach, "age_ms", age > 0 ? age * 1000 : 0, "disks", disks, "job",
	                 kept->job[0] != '\0' ? kept->job : NULL, "peer",
	                 has_peer ? host.name : NULL);
}

static void add_once(json_t *list, const char *text)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (strcmp(json_string_value(json_array_get(list, i)), text) == 0)
			return;
	}
	json_array_append_new(list, json_string(text));
}

void verb_vm_history(struct client *client, const json_t *args)
{
	static struct disk_list kept; /* Both are too large for the stack. */
	static struct vm_kept guest;
	char owner[VM_UUID_TEXT];
	struct vm_uuid uuid;
	struct step_why why;
	struct now now;
	body_clock_read(&now);
	const struct engine_view *view = engine_body_view(client->body->engine, &now);
	const char *name = json_text(args, "name");
	int status = state_find_guest(view, name, owner, &why);
	if (status != 0) {
		client_refuse(client, status == -ENOENT ? ERROR_VM_NOT_FOUND : ERROR_STATE_CONFLICT,
		              NULL,
		              status == -ENOENT ? "no such machine"
		                                : "several deleted machines had that name",
		              "%s", why.text);
		return;
	}
	json_t *states = json_array(), *namesakes = json_array();
	bool exists = vm_uuid_parse(owner, &uuid) && vm_find_by_uuid(view, &uuid, &guest);
	for (kept.tag[0] = '\0'; kept_next_in_order(view, owner, &kept);) {
		bool lost_firmware = snapshot_drop_lost(view, now.wall, &kept);
		json_t *row = state_json(view, &kept, now.wall);
		json_object_update_new(row, record_json(view, &kept, now.wall));
		if (lost_firmware)
			json_object_set_new(row, "firmware_lost", json_true());
		json_array_append_new(states, row);
		state_guest_name(view, &kept, guest.row.name);
	}
	for (kept.tag[0] = '\0'; kept_next_in_order(view, NULL, &kept);) {
		if (strcmp(kept.owner, owner) != 0 && strcmp(kept_deleted_name(&kept), name) == 0)
			add_once(namesakes, kept.owner);
	}
	client_done(client,
	            json_pack("{s:s, s:s, s:b, s:o, s:o}", "name", guest.row.name, "uuid", owner,
	                      "deleted", !exists, "states", states, "namesakes", namesakes));
}

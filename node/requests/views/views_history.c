/*
 * views_history.c: `vm history`. The kept disks are checked: logical volumes in the hosts' reports,
 * and files by a question to their hosts.
 */
#include <errno.h>
#include <string.h>

#include "actions/vm/history/interruption.h"
#include "actions/vm/history/snapshot.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/requests/host_query.h"
#include "node/requests/views/views_kept.h"
#include "node/runner/engine_body.h"

struct history {
	const struct engine_view *view;
	instant now_wall;
	const json_t *answers; /* to SNAPSHOT_FILES_WORD */
	char owner[VM_UUID_TEXT];
};

static struct disk_list record; /* large, and used for the length of one call */

/* ---- the kept disks ---- */

static bool lists_text(const json_t *list, const char *text)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *item = json_string_value(json_array_get(list, i));
		if (item != NULL && strcmp(item, text) == 0)
			return true;
	}
	return false;
}

static enum copy_presence presence_on(const struct history *h, node_id node, const char *path)
{
	struct engine_member host;
	const json_t *answer =
	    view_member_by_id(h->view, node, &host) ? json_object_get(h->answers, host.name) : NULL;
	const json_t *missing = json_object_get(answer, "missing");
	if (missing == NULL || lists_text(json_object_get(answer, "unknown"), path))
		return COPY_UNKNOWN;
	return lists_text(missing, path) ? COPY_ABSENT : COPY_PRESENT;
}

static enum copy_presence find_in_answers(const void *history, node_id host,
                                          const struct disk_end *copy)
{
	return copy->kind == DISK_POOLED ? presence_on(history, host, copy->path) : COPY_UNKNOWN;
}

static bool is_unchecked(const struct history *h)
{
	char path[DISK_KEPT_PATH_SIZE];
	for (uint32_t cursor = 0; kept_next_file(h->view, &record, &cursor, path);) {
		if (presence_on(h, record.source, path) == COPY_UNKNOWN)
			return true;
	}
	return false;
}

static bool has_files(const struct history *h)
{
	char path[DISK_KEPT_PATH_SIZE];
	return kept_next_file(h->view, &record, &(uint32_t){0}, path);
}

static bool kept_disk_is_lost(const struct history *h, const char *tag, const char *path)
{
	static struct disk_list owner; /* too large for the stack */
	return kept_find(h->view, tag, &owner) && !is_snapshot(&owner) &&
	       (presence_on(h, owner.source, path) == COPY_ABSENT ||
	        kept_volume_is_lost(h->view, h->now_wall, &owner, path)) &&
	       !revert_has_displaced(h->view, &owner);
}

static bool copy_is_lost(const struct history *h, const struct disk_copy *copy)
{
	return copy != NULL && (presence_on(h, record.source, copy->to.path) == COPY_ABSENT ||
	                        snapshot_volume_is_lost(h->view, h->now_wall, &record, copy));
}

static bool firmware_is_missing(const struct history *h)
{
	char path[DISK_KEPT_PATH_SIZE];
	for (uint32_t cursor = record.count; kept_next_file(h->view, &record, &cursor, path);) {
		if (presence_on(h, record.source, path) == COPY_ABSENT &&
		    (record.peer == 0 || presence_on(h, record.peer, path) == COPY_ABSENT))
			return true;
	}
	return false;
}

/* ---- one state ---- */

static bool other_host_can_use(const struct engine_view *view, const struct guest_state *state)
{
	struct engine_member host;
	for (uint32_t i = 0; is_snapshot(&record) && view->member(view->context, i, &host); i++) {
		if (snapshot_is_on(view, &record, state, host.id))
			return true;
	}
	return !is_snapshot(&record) && !state_needs_its_host(view, &record, state);
}

/* Returns whether none is lost. */
static bool list_state_disks(const struct history *h, const struct guest_state *state,
                             json_t *disks)
{
	struct disk_location at;
	bool complete = true;
	for (const struct state_disk *disk = state->disks; disk < state->disks + state->count;
	     disk++) {
		bool lost = !state_locate(h->view, disk, &at) ||
		            kept_disk_is_lost(h, at.record, at.path) ||
		            copy_is_lost(h, snapshot_disk(&record, state, disk->label));
		const char *contents = lost                                 ? "lost"
		                       : at.record[0] == '\0'               ? "present"
		                       : strcmp(at.record, record.tag) == 0 ? "kept"
		                                                            : "later";
		complete &= !lost;
		if (!(disk->flags & NEED_BACKING))
			json_array_append_new(disks,
			                      json_pack("{s:s, s:s, s:s}", "target", disk->label,
			                                "path", at.path, "contents", contents));
	}
	return complete;
}

static void list_record_disks(const struct history *h, json_t *disks)
{
	char path[DISK_KEPT_PATH_SIZE];
	for (uint32_t i = 0; i < record.count; i++) {
		if (kept_present_path(h->view, &record, i, path))
			json_array_append_new(
			    disks,
			    json_pack("{s:s, s:s, s:s}", "target", "", "path", path, "contents",
			              kept_disk_is_lost(h, record.tag, path) ? "lost" : "kept"));
	}
}

static const char *command_of_record(void)
{
	return is_snapshot(&record)        ? "vm snapshot"
	       : record.deleted[0] != '\0' ? "vm delete"
	       : record.reverts            ? "vm revert"
	       : record.keeps_volumes      ? "backup restore"
	                                   : "vm migrate";
}

static json_t *state_json(const struct history *h)
{
	static struct guest_state state; /* too large for the stack */
	const struct engine_view *view = h->view;
	struct engine_member host;
	json_t *disks = json_array();
	json_int_t age = h->now_wall / SECOND - (json_int_t)record.kept_at_seconds;
	snapshot_reduce_to_holder(&record, find_in_answers, h);
	bool firmware_dropped = snapshot_drop_lost(view, h->now_wall, &record);
	bool firmware_missing = firmware_is_missing(h),
	     has_state = state_of_record(view, &record, &state);
	bool complete =
	    has_state && list_state_disks(h, &state, disks) && !revert_has_displaced(view, &record);
	if (!has_state)
		list_record_disks(h, disks);
	bool out_of_reach = !view_member_by_id(view, record.source, &host) &&
	                    (!has_state || !other_host_can_use(view, &state));
	bool has_peer = record.peer != record.source &&
	                view_member_by_id(view, record.peer, &host) &&
	                (!has_state || snapshot_is_on(view, &record, &state, host.id));
	json_t *row = json_pack("{s:o, s:s, s:b, s:b, s:I, s:o, s:s*, s:s*}", "id",
	                        json_sprintf("%llu", (unsigned long long)kept_operation(&record)),
	                        "command", command_of_record(), "whole", complete && !out_of_reach,
	                        "out_of_reach", out_of_reach, "age_ms", age > 0 ? age * 1000 : 0,
	                        "disks", disks, "job", record.job[0] != '\0' ? record.job : NULL,
	                        "peer", has_peer ? host.name : NULL);
	json_object_update_new(row, kept_record_json(view, &record, h->now_wall));
	if (firmware_dropped || firmware_missing)
		json_object_set_new(row, "firmware_lost", json_true());
	if (is_unchecked(h))
		json_object_set_new(row, "unchecked", json_true());
	return row;
}

/* ---- the request ---- */

/* False: the client has been refused. */
static bool find_guest(struct client *client, struct history *out)
{
	struct step_why why;
	struct now now;
	body_clock_read(&now);
	*out = (struct history){engine_body_view(client->body->engine, &now), now.wall};
	int status = state_find_guest(out->view, json_text(client->args, "name"), out->owner, &why);
	if (status != 0)
		client_refuse(client, status == -ENOENT ? ERROR_VM_NOT_FOUND : ERROR_STATE_CONFLICT,
		              NULL,
		              status == -ENOENT ? "no such machine"
		                                : "several deleted machines had that name",
		              "%s", why.text);
	return status == 0;
}

static bool was_deleted_as(const struct engine_view *view, const struct disk_list *kept,
                           const void *name)
{
	return kept_was_deleted_as(view, kept, name);
}

static void answer(struct client *client, const json_t *answers)
{
	static struct vm_kept guest; /* too large for the stack */
	struct history h;
	struct vm_uuid uuid;
	if (!find_guest(client, &h))
		return;
	h.answers = answers;
	json_t *states = json_array(), *namesakes = json_array();
	bool exists = vm_uuid_parse(h.owner, &uuid) && vm_find_by_uuid(h.view, &uuid, &guest);
	for (struct kept_order order = kept_of_guest(h.owner);
	     kept_next_in_order(h.view, &order, &record);) {
		json_array_append_new(states, state_json(&h));
		state_guest_name(h.view, &record, guest.row.name);
	}
	for (record.tag[0] = '\0';
	     kept_next_wanted(h.view, was_deleted_as, json_text(client->args, "name"), &record);) {
		if (strcmp(record.owner, h.owner) != 0 && !lists_text(namesakes, record.owner))
			json_array_append_new(namesakes, json_string(record.owner));
	}
	struct step_why why;
	bool interrupted = revert_refuse_owner(h.view, h.owner, &why) != 0;
	client_done(client,
	            json_pack("{s:s, s:s, s:b, s:o, s:o, s:s*}", "name", guest.row.name, "uuid",
	                      h.owner, "deleted", !exists, "states", states, "namesakes", namesakes,
	                      "interrupted", interrupted ? why.text : NULL));
}

void verb_vm_history(struct client *client, const json_t *args)
{
	struct history h;
	struct engine_member host;
	client->args = json_deep_copy(args);
	if (!find_guest(client, &h))
		return;
	json_t *hosts = json_object();
	for (struct kept_order order = kept_of_guest(h.owner);
	     kept_next_in_order(h.view, &order, &record);) {
		const node_id holders[] = {record.source, record.peer};
		for (size_t i = 0; i < 2 && has_files(&h); i++) {
			if (view_member_by_id(h.view, holders[i], &host))
				json_object_set_new(hosts, host.name, json_string(h.owner));
		}
	}
	host_query_for(client, SNAPSHOT_FILES_WORD, hosts, answer);
	json_decref(hosts);
}

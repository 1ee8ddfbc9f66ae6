#include "actions/vm/history/snapshot.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/storage_rows.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

static struct disk_list each; /* large, and used for the length of one call */

/* ---- finding one ---- */

bool snapshot_next(const struct engine_view *view, struct kept_order *order, struct disk_list *out)
{
	while (kept_next_in_order(view, order, out)) {
		if (is_snapshot(out) && !out->remnant)
			return true;
	}
	return false;
}

bool snapshot_named(const struct engine_view *view, const char *owner, const char *name,
                    struct disk_list *out)
{
	char remnant[VOLUME_TAG_MAX + 1] = "";
	for (struct kept_order order = kept_of_guest(owner);
	     kept_next_in_order(view, &order, out);) {
		if (!is_snapshot(out) || strcmp(out->snapshot, name) != 0)
			continue;
		if (!out->remnant)
			return true;
		memcpy(remnant, out->tag, sizeof remnant);
	}
	return remnant[0] != '\0' && kept_find(view, remnant, out);
}

int snapshot_find(const struct engine_view *view, const char *guest, const char *name,
                  struct disk_list *out, struct step_why *why)
{
	int status = state_find(view, guest, name, out, why);
	if (status == 0 && !is_snapshot(out))
		return REFUSE(-EINVAL,
		              "the kept state %.60s is not a snapshot: essaim vm history %s", name,
		              SHELL_WORD(guest));
	return status;
}

/* ---- its hosts ---- */

bool snapshot_is_on(const struct engine_view *view, const struct disk_list *record,
                    const struct guest_state *state, node_id host)
{
	struct storage_row storage;
	if (host == record->source)
		return true;
	for (const struct disk_copy *disk = record->disks; disk < record->disks + record->count;
	     disk++) {
		if (!snapshot_replicates(disk) &&
		    !(disk->to.shared && storage_find(view, disk->to.storage, &storage, NULL) &&
		      storage_on(&storage, host)))
			return false;
	}
	return (record->peer == 0 || record->peer == host) &&
	       !state_needs_its_host(view, record, state);
}

int snapshot_open(const struct plan_context *context, const struct vm_row *guest, const char *name,
                  struct disk_list *record, struct guest_state *state, struct engine_member *host,
                  struct step_why *why)
{
	const struct engine_view *view = context->view;
	int status = snapshot_find(view, guest->name, name, record, why);
	if (status != 0)
		return status;
	if (!state_of_record(view, record, state) ||
	    !vm_uuid_equal(&state->guest.row.uuid, &guest->uuid))
		return REFUSE(
		    -ENOENT,
		    "that snapshot is incomplete, or of a deleted machine: essaim vm history %s",
		    SHELL_WORD(guest->name));
	snapshot_locate(context, record);
	const node_id hosts[] = {view_known_as(view, guest->node), record->source, record->peer};
	for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
		if (view_member_by_id(view, hosts[i], host) && host->state != UNREACHABLE &&
		    snapshot_is_on(view, record, state, host->id))
			return 0;
	}
	return REFUSE(-EHOSTUNREACH,
	              "no host that has the snapshot '%s' answers: essaim vm history %s",
	              record->snapshot, SHELL_WORD(guest->name));
}

void snapshot_reduce_to_peer(struct disk_list *record)
{
	const struct disk_end none = {.kind = DISK_DEVICE, .path = NO_SOURCE};
	for (struct disk_copy *disk = record->disks; disk < record->disks + record->count; disk++) {
		if (!snapshot_replicates(disk))
			*disk = (struct disk_copy){.from = none, .to = none};
	}
	record->source = record->target = record->peer;
	record->peer = 0;
}

/* ---- its disks ---- */

const struct disk_copy *snapshot_disk(const struct disk_list *record,
                                      const struct guest_state *state, const char *label)
{
	for (const struct disk_copy *disk = record->disks;
	     is_snapshot(record) && disk < record->disks + record->count; disk++) {
		const struct state_disk *named = state_disk_at(state, disk->from.path);
		if (named != NULL && strcmp(named->label, label) == 0)
			return disk;
	}
	return NULL;
}

void snapshot_as_source(const struct disk_copy *kept, struct disk_copy *disk)
{
	disk->from = kept->to;
	disk->exact = snapshot_least_length(kept) > 0;
	disk->padded = kept->from.kind == DISK_DEVICE;
	disk->size_bytes = kept->size_bytes;
	disk->data_bytes = kept->data_bytes;
}

void snapshot_make_unique(const struct plan_context *context, char path[DISK_PATH_SIZE])
{
	const uint64_t moment[] = {context->view->applied(context->view->context),
	                           (uint64_t)context->now_wall};
	uint64_t hash = bytes_hash((struct bytes){(const uint8_t *)moment, sizeof moment}, 0);
	say(path + strlen(path), DISK_PATH_SIZE - strlen(path), ".kept-s%012llx",
	    (unsigned long long)(hash >> 16));
}

/* ---- for other verbs ---- */

uint32_t snapshots_say_left(const struct engine_view *view, const char *owner, node_id from,
                            node_id to, char text[OPERATION_TEXT_MAX + 1])
{
	static struct guest_state state; /* too large for the stack */
	struct engine_member host = {.name = "its old host"};
	struct step_why line;
	uint32_t count = 0;
	for (struct kept_order order = kept_of_guest(owner);
	     from != to && snapshot_next(view, &order, &each);)
		count += state_of_record(view, &each, &state) &&
		         snapshot_is_on(view, &each, &state, from) &&
		         !snapshot_is_on(view, &each, &state, to);
	view_member_by_id(view, from, &host);
	verdict_why(&line, STEP_OK,
	            "%u of its snapshots %s on %s, and a revert brings it back there", count,
	            count == 1 ? "stays" : "stay", host.name);
	if (count > 0)
		say_more(text, OPERATION_TEXT_MAX + 1, line.text);
	return count;
}

void snapshots_say_staying(const struct engine_view *view, const char *owner,
                           char text[OPERATION_TEXT_MAX + 1])
{
	struct step_why line;
	struct kept_order order = kept_of_guest(owner);
	verdict_why(&line, STEP_OK,
	            "its snapshots stay until you remove them: essaim vm history %s", owner);
	if (snapshot_next(view, &order, &each))
		say_more(text, OPERATION_TEXT_MAX + 1, line.text);
}

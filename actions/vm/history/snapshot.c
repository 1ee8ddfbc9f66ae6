#include "actions/vm/history/snapshot.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/storage/lvm.h"
#include "actions/storage/storage_reported.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/migration/vm_leave.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define REPORTED_WITHIN_S 300 /* Until then, a report of LVM may predate the snapshot. */
#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

static struct disk_list each; /* large, and used for the length of one call */

/* ---- finding one ---- */

bool snapshot_next(const struct engine_view *view, const char *owner, struct disk_list *out)
{
	while (kept_next_in_order(view, owner, out)) {
		if (is_snapshot(out) && !out->remnant)
			return true;
	}
	return false;
}

bool snapshot_named(const struct engine_view *view, const char *owner, const char *name,
                    struct disk_list *out)
{
	char remnant[VOLUME_TAG_MAX + 1] = "";
	for (out->tag[0] = '\0'; kept_next_in_order(view, owner, out);) {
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

static bool is_reported_by_now(const struct disk_list *record, instant now_wall)
{
	return now_wall / SECOND > (int64_t)record->kept_at_seconds + REPORTED_WITHIN_S;
}

void snapshot_reduce_to_holder(struct disk_list *record, copy_finder *find, const void *context)
{
	const node_id hosts[] = {record->source, record->peer};
	uint32_t present[2] = {0}, absent[2] = {0};
	for (size_t i = 0; i < 2 && record->peer != 0; i++) {
		for (const struct disk_copy *disk = record->disks;
		     disk < record->disks + record->count; disk++) {
			enum copy_presence found = find(context, hosts[i], &disk->to);
			present[i] += found == COPY_PRESENT && snapshot_replicates(disk);
			absent[i] += found == COPY_ABSENT;
		}
	}
	for (size_t i = 0; i < 2; i++) {
		if (present[i] == record->count && absent[1 - i] > 0)
			record->source = record->peer = hosts[i];
	}
}

static enum copy_presence find_in_report(const void *view, node_id host,
                                         const struct disk_end *copy)
{
	struct lvm_name name;
	if (lvm_name_from_path(copy->path, &name) &&
	    logical_volume_reported(view, host, name.group, name.volume) != NULL)
		return COPY_PRESENT;
	return logical_volume_is_absent(view, host, copy->path) ? COPY_ABSENT : COPY_UNKNOWN;
}

static enum copy_presence find_in_pool(const void *plan, node_id host, const struct disk_end *copy)
{
	const struct plan_context *context = plan;
	struct engine_member member;
	struct bytes answer;
	if (copy->kind != DISK_POOLED || !view_member_by_id(context->view, host, &member) ||
	    member.state == UNREACHABLE ||
	    preflight_identify(context, host, copy->path, &answer) != 0)
		return COPY_UNKNOWN;
	return answer.size > 0 ? COPY_PRESENT : COPY_ABSENT;
}

bool snapshot_locate(const struct plan_context *context, struct disk_list *record)
{
	snapshot_reduce_to_holder(record, find_in_pool, context);
	return snapshot_drop_lost(context->view, context->now_wall, record);
}

bool kept_volume_is_lost(const struct engine_view *view, instant now_wall,
                         const struct disk_list *record, const char *path)
{
	return is_reported_by_now(record, now_wall) &&
	       logical_volume_is_absent(view, record->source, path);
}

bool snapshot_volume_is_lost(const struct engine_view *view, instant now_wall,
                             const struct disk_list *record, const struct disk_copy *disk)
{
	return kept_volume_is_lost(view, now_wall, record, disk->to.path) &&
	       (!snapshot_replicates(disk) ||
	        logical_volume_is_absent(view, record->peer, disk->to.path));
}

bool snapshot_drop_lost(const struct engine_view *view, instant now_wall, struct disk_list *record)
{
	struct engine_member source;
	bool dropped = false;
	if (is_reported_by_now(record, now_wall))
		snapshot_reduce_to_holder(record, find_in_report, view);
	if (!is_snapshot(record) || record->peer != 0 ||
	    (view_member_by_id(view, record->source, &source) &&
	     !(source.state == UNREACHABLE && leave_surely_off(view, source.id))))
		return false;
	for (size_t i = 0; i < FIRMWARE_MAX; i++) {
		if (record->firmware[i][0] == '\0' || disk_is_shared(view, record->firmware[i]))
			continue;
		record->firmware[i][0] = '\0';
		dropped = true;
	}
	return dropped;
}

static bool file_is_missing(const struct plan_context *context, node_id host, const char *path)
{
	struct bytes answer;
	return preflight_identify(context, host, path, &answer) == 0 && answer.size == 0;
}

bool snapshot_drop_missing_firmware(const struct plan_context *context, node_id host,
                                    struct disk_list *record)
{
	char path[DISK_KEPT_PATH_SIZE];
	bool dropped = false;
	for (size_t i = 0; is_snapshot(record) && i < FIRMWARE_MAX; i++) {
		disk_kept_name(record->firmware[i], record->tag, path);
		if (record->firmware[i][0] == '\0' || !file_is_missing(context, host, path))
			continue;
		record->firmware[i][0] = '\0';
		dropped = true;
	}
	return dropped;
}

/* The hosts' reports list only logical volumes. */
static bool is_asked_about(const struct disk_end *copy)
{
	return copy->kind == DISK_FILE || copy->kind == DISK_POOLED;
}

uint64_t snapshot_least_length(const struct disk_copy *copy)
{
	return !copy->to.qcow2 || copy->verbatim ? copy->size_bytes : 0;
}

/* A copy about which its host gives no answer does not count. */
static bool is_whole_on(const struct plan_context *context, node_id host,
                        const struct disk_copy *copy)
{
	char length[24];
	const char *const words[] = {"missing-file", copy->to.path, length};
	struct bytes answer;
	struct step_why ignored;
	say(length, sizeof length, "%llu", (unsigned long long)snapshot_least_length(copy));
	return context->preflight != NULL &&
	       preflight_ask(context, (struct host_question){host, words, 3}, &answer, &ignored) ==
	           0 &&
	       bytes_are(answer, "no");
}

static bool has_all_disks(const struct plan_context *context, const struct disk_list *record,
                          node_id host)
{
	bool all = true;
	for (const struct disk_copy *disk = record->disks; disk < record->disks + record->count;
	     disk++)
		all &=
		    is_asked_about(&disk->to)
			? is_whole_on(context, host, disk)
			: !snapshot_volume_is_lost(context->view, context->now_wall, record, disk);
	return all;
}

bool snapshot_is_usable(const struct plan_context *context, struct disk_list *record)
{
	static struct guest_state state; /* too large for the stack */
	const struct engine_view *view = context->view;
	struct engine_member host;
	if (!state_of_record(view, record, &state))
		return false;
	snapshot_locate(context, record);
	for (uint32_t i = 0; view->member(view->context, i, &host); i++) {
		if (host.state != UNREACHABLE && snapshot_is_on(view, record, &state, host.id))
			return has_all_disks(context, record, host.id);
	}
	return false;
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

/* Only a snapshot records whether its guest had UEFI variables and TPM state yet. */
bool kept_next_file(const struct engine_view *view, const struct disk_list *record,
                    uint32_t *cursor, char out[DISK_KEPT_PATH_SIZE])
{
	if (is_snapshot(record) && record->remnant)
		return false;
	while (*cursor < record->count + (is_snapshot(record) ? FIRMWARE_MAX : 0)) {
		uint32_t i = (*cursor)++;
		if (i < record->count && is_asked_about(kept_end(record, i)) &&
		    kept_present_path(view, record, i, out) &&
		    (is_snapshot(record) || !path_is_hypervisor_state(out)))
			return true;
		if (i >= record->count && record->firmware[i - record->count][0] != '\0') {
			disk_kept_name(record->firmware[i - record->count], record->tag, out);
			return true;
		}
	}
	return false;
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
	for (each.tag[0] = '\0'; from != to && snapshot_next(view, owner, &each);)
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
	each.tag[0] = '\0';
	verdict_why(&line, STEP_OK,
	            "its snapshots stay until you remove them: essaim vm history %s", owner);
	if (snapshot_next(view, owner, &each))
		say_more(text, OPERATION_TEXT_MAX + 1, line.text);
}

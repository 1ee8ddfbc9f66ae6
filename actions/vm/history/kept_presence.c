/*
 * kept_presence.c: finds out whether the disks of a kept state or snapshot are still there. A
 * volume that has the name but not the tag is another one.
 */
#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/lvm.h"
#include "actions/storage/storage_reported.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/vm_preflight.h"
#include "proto/text/text.h"

#define REPORTED_WITHIN_S 300 /* Until then, a report of LVM may predate the snapshot. */
#define ONE_FILE_WORD "missing-file"

static bool find_disk(const struct engine_view *view, const struct disk_list *record,
                      const char *path, uint32_t *index)
{
	char kept[DISK_KEPT_PATH_SIZE];
	for (*index = 0; *index < record->count; ++*index) {
		if (kept_present_path(view, record, *index, kept) && strcmp(kept, path) == 0)
			return true;
	}
	return false;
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
	if (logical_volume_is_absent(view, host, copy->path, copy->tag))
		return COPY_ABSENT;
	bool reported = lvm_name_from_path(copy->path, &name) &&
	                logical_volume_reported(view, host, name.group, name.volume) != NULL;
	return reported ? COPY_PRESENT : COPY_UNKNOWN;
}

static void say_expectation(uint64_t least_bytes, const char *tag, char out[KEPT_EXPECTATION_SIZE])
{
	say(out, KEPT_EXPECTATION_SIZE, "%llu:%s", (unsigned long long)least_bytes, tag);
}

static enum copy_presence ask_host(const struct plan_context *context, node_id host,
                                   const struct disk_end *copy, uint64_t least_bytes)
{
	char expected[KEPT_EXPECTATION_SIZE];
	const char *const words[] = {ONE_FILE_WORD, copy->path, expected};
	struct bytes answer;
	struct step_why ignored;
	say_expectation(least_bytes, copy->tag, expected);
	if (context->preflight == NULL ||
	    preflight_ask(context, (struct host_question){host, words, 3}, &answer, &ignored) != 0)
		return COPY_UNKNOWN;
	return bytes_are(answer, "no") ? COPY_PRESENT : COPY_ABSENT;
}

enum copy_presence volume_check_tag(const struct plan_context *context, node_id host,
                                    const char *path)
{
	const struct engine_view *view = context->view;
	struct disk_copy disk = {0};
	struct engine_member member;
	disks_describe_source(view, host, path, &disk);
	if (disk.from.tag[0] == '\0')
		return COPY_PRESENT;
	if (disk.from.kind == DISK_POOLED && view_member_by_id(view, host, &member) &&
	    vm_host_can_be_asked(view, &member)) {
		enum copy_presence found = ask_host(context, host, &disk.from, 0);
		return context->preflight->waits ? COPY_PRESENT : found; /* It is planned again. */
	}
	/* A report of LVM may be older than the volume, and then shows none or an earlier one. */
	bool replaced = disk.from.kind == DISK_LVM &&
	                !logical_volume_is_absent(view, host, path, "") &&
	                logical_volume_is_absent(view, host, path, disk.from.tag) &&
	                logical_volume_is_absent(view, host, path, LVM_ANY_OWN_TAG);
	return replaced ? COPY_ABSENT : COPY_PRESENT;
}

bool file_check_data(const struct plan_context *context, node_id host, const char *path)
{
	struct disk_copy disk = {0};
	disks_describe_source(context->view, host, path, &disk);
	return disk.from.kind != DISK_FILE ||
	       ask_host(context, host, &disk.from, 1) == COPY_PRESENT || context->preflight->waits;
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
	return answer.size > 0 ? ask_host(context, host, copy, 0) : COPY_ABSENT;
}

bool snapshot_locate(const struct plan_context *context, struct disk_list *record)
{
	snapshot_reduce_to_holder(record, find_in_pool, context);
	return snapshot_drop_lost(context->view, context->now_wall, record);
}

bool kept_volume_is_lost(const struct engine_view *view, instant now_wall,
                         const struct disk_list *record, const char *path)
{
	uint32_t index;
	const char *tag = find_disk(view, record, path, &index) ? kept_tag(record, index) : "";
	return is_reported_by_now(record, now_wall) &&
	       logical_volume_is_absent(view, record->source, path, tag);
}

bool snapshot_volume_is_lost(const struct engine_view *view, instant now_wall,
                             const struct disk_list *record, const struct disk_copy *disk)
{
	return kept_volume_is_lost(view, now_wall, record, disk->to.path) &&
	       (!snapshot_replicates(disk) ||
	        logical_volume_is_absent(view, record->peer, disk->to.path, disk->to.tag));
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

void kept_expectation(const struct disk_list *record, uint32_t index,
                      char out[KEPT_EXPECTATION_SIZE])
{
	bool is_disk = index < record->count;
	say_expectation(
	    is_disk && is_snapshot(record) ? snapshot_least_length(&record->disks[index]) : 0,
	    is_disk ? kept_tag(record, index) : "", out);
}

/* A copy about which its host gives no answer does not count. */
static bool has_all_disks(const struct plan_context *context, const struct disk_list *record,
                          node_id host)
{
	bool all = true;
	for (const struct disk_copy *disk = record->disks; disk < record->disks + record->count;
	     disk++)
		all &=
		    is_asked_about(&disk->to)
			? ask_host(context, host, &disk->to, snapshot_least_length(disk)) ==
			      COPY_PRESENT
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

static int refuse_lost(const char *path, struct bytes reason, struct step_why *why)
{
	verdict_cause(why, STEP_FAILED,
	              bytes_are(reason, KEPT_IS_ANOTHER) ? CAUSE_EXISTS : CAUSE_MISSING, "%s %.*s",
	              path, (int)reason.size, (const char *)reason.data);
	return -EINVAL;
}

int kept_require_in_dry_run(const struct plan_context *context, node_id host, const char *tag,
                            const char *path, struct step_why *why)
{
	static struct disk_list record; /* too large for the stack */
	char expected[KEPT_EXPECTATION_SIZE];
	const char *const words[] = {ONE_FILE_WORD, path, expected};
	struct bytes answer;
	uint32_t index;
	if (context->preflight == NULL || !context->preflight->request.dry_run ||
	    !kept_find(context->view, tag, &record) ||
	    !find_disk(context->view, &record, path, &index))
		return 0;
	if (is_reported_by_now(&record, context->now_wall) &&
	    logical_volume_is_absent(context->view, host, path, kept_tag(&record, index))) {
		bool missing = logical_volume_is_absent(context->view, host, path, "");
		return refuse_lost(path, text_bytes(missing ? "is missing" : KEPT_IS_ANOTHER), why);
	}
	kept_expectation(&record, index, expected);
	if (!is_asked_about(kept_end(&record, index)))
		return 0;
	int status =
	    vm_ask_in_dry_run(context, (struct host_question){host, words, 3}, &answer, why);
	if (status != 0 || bytes_are(answer, "no"))
		return status == -EIO ? status : 0;
	return refuse_lost(path, answer, why);
}

int volume_require_own_in_dry_run(const struct plan_context *context, node_id host,
                                  const struct disk_end *volume, struct step_why *why)
{
	char expected[KEPT_EXPECTATION_SIZE];
	const char *const words[] = {ONE_FILE_WORD, volume->path, expected};
	const struct host_question question = {host, words, 3};
	struct bytes answer;
	struct step_why ignored;
	say_expectation(0, volume->tag, expected);
	if (volume->kind == DISK_POOLED && volume->tag[0] != '\0' &&
	    vm_ask_in_dry_run(context, question, &answer, &ignored) == 0 &&
	    bytes_are(answer, KEPT_IS_ANOTHER))
		return refuse_lost(volume->path, answer, why);
	return 0;
}

int sources_require_own_in_dry_run(const struct plan_context *context, const struct disk_list *list,
                                   struct step_why *why)
{
	int status = 0;
	for (uint32_t i = 0; status == 0 && list->move && i < list->count; i++)
		status =
		    volume_require_own_in_dry_run(context, list->source, &list->disks[i].from, why);
	return status;
}

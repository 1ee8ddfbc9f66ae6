/*
 * successor_checks.c: checks the successors of kept disks that their guest no longer has, that
 * were replaced outside essaim, or whose disks have failed.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_access.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/lvm.h"
#include "actions/storage/storage_reported.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"
#include "actions/vm/history/kept_successor.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/vm_preflight.h"
#include "actions/vm/vm_rows.h"

#define REPORTED_WITHIN_S 30 /* Until then, the reports may predate a new DRBD volume. */

/* Where a record says that a disk went. */
struct trace {
	struct disk_end end;
	node_id node;
	uint64_t inherited_id; /* 0 in a record of 0.2.0 */
	uint64_t own_id;       /* that it has if it has not inherited one */
};

static struct trace trace_of(const struct disk_list *record, uint32_t index)
{
	char tag[VOLUME_TAG_MAX + 1];
	const struct disk_copy *disk = &record->disks[index];
	disk_tag(record, index, tag);
	return (struct trace){disk->to, record->target, disk->id,
	                      disk_id_from(disk->to.volume[0] != '\0' ? tag : disk->to.path)};
}

/* A new volume may have the path of a lost one, so the path counts only without an ID. */
static bool leads_to(const struct trace *trace, uint64_t id, const char *path)
{
	return id == trace->own_id ||
	       (trace->inherited_id != 0 ? id == trace->inherited_id
	                                 : strcmp(path, trace->end.path) == 0);
}

static bool find_among(const struct engine_view *view, const struct trace *trace, node_id node,
                       const struct vm_needs *needs, char out[DISK_PATH_SIZE])
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		struct disk_copy disk = {0};
		if (!vm_need_at_next_start(&need))
			continue;
		disks_describe_source(view, node, need.source, &disk);
		memcpy(out, disk.from.path, DISK_PATH_SIZE);
		if (leads_to(trace, disk.id, disk.from.path))
			return true;
	}
	return false;
}

/* The path of that disk, if the operation's first step is going to look at it. */
static bool find_observed(const struct engine_view *view, const struct kept_successor *successor,
                          const struct trace *trace, char out[DISK_PATH_SIZE])
{
	static struct vm_kept guest; /* Both are too large for the stack. */
	static struct vm_seen described;
	if (vm_find_by_uuid(view, &successor->uuid, &guest)) {
		vm_described_as_recorded(view, &guest.row, &described);
		return find_among(view, trace, successor->node, &described.needs, out);
	}
	for (uint32_t i = 0; i < successor->disks.count; i++) {
		const struct disk_copy *disk = &successor->disks.disks[i];
		memcpy(out, disk->from.path, DISK_PATH_SIZE);
		if (leads_to(trace, disk->id, disk->from.path))
			return true;
	}
	return false;
}

static void follow_later_records(const struct engine_view *view, const struct disk_list *kept,
                                 struct trace *trace)
{
	static struct disk_list later; /* too large for the stack */
	struct kept_order order = kept_of_guest(kept->owner);
	memcpy(order.last, kept->tag, sizeof order.last);
	while (kept_next_in_order(view, &order, &later)) {
		for (uint32_t i = 0; i < later.count && !is_snapshot(&later); i++) {
			if (leads_to(trace, later.disks[i].id, later.disks[i].from.path)) {
				*trace = trace_of(&later, i);
				break;
			}
		}
	}
}

/* If the disk is not where the record says, `trace` follows it through later records. */
static bool trace_to_observed(const struct engine_view *view, const struct disk_list *kept,
                              const struct kept_successor *successor, struct trace *trace,
                              char out[DISK_PATH_SIZE])
{
	if (find_observed(view, successor, trace, out))
		return true;
	follow_later_records(view, kept, trace);
	return find_observed(view, successor, trace, out);
}

/* An outstanding answer counts as yes, because the plan is then made again. */
static bool host_has(const struct plan_context *context, node_id node, const char *path)
{
	struct engine_member host;
	struct bytes answer;
	if (!view_member_by_id(context->view, node, &host) ||
	    !vm_host_can_be_asked(context->view, &host))
		return false;
	int status = preflight_identify(context, node, path, &answer);
	return status == -EINPROGRESS ||
	       (status == 0 && answer.size > 0 && file_check_data(context, node, path));
}

struct candidate {
	uint32_t cursor;
	node_id host;
	char path[DISK_PATH_SIZE];
};

/* A DRBD volume that a restore has replaced is still a volume, and has its successor's ID. */
static bool next_volume(const struct engine_view *view, const struct trace *trace,
                        const struct disk_end *old, struct candidate *c)
{
	struct storage_row storage;
	struct volume_row volume;
	while (volume_next(view, &c->cursor, &volume)) {
		if (leads_to(trace, disk_id_of(&volume), "") && strcmp(volume.tag, old->tag) != 0 &&
		    storage_find(view, volume.storage, &storage, NULL) &&
		    storage_volume_path(&storage, volume.name, c->path, sizeof c->path)) {
			c->host = kept_volume_host(view, &volume, &storage, trace->node);
			return true;
		}
	}
	return false;
}

static bool is_found(const struct plan_context *context, const struct disk_list *kept,
                     uint32_t index, const struct kept_successor *successor)
{
	struct trace trace = trace_of(kept, index);
	struct candidate c = {0};
	if (trace_to_observed(context->view, kept, successor, &trace, c.path))
		return true;
	if (trace.end.volume[0] == '\0')
		return host_has(context, trace.node, trace.end.path);
	while (next_volume(context->view, &trace, &kept->disks[index].from, &c)) {
		if (host_has(context, c.host, c.path))
			return true;
	}
	return false;
}

/* The volumes that have taken the place of that kept disk. */
static bool next_successor(const struct engine_view *view, const struct disk_list *kept,
                           uint32_t index, const struct kept_successor *successor,
                           struct candidate *c)
{
	struct trace trace = trace_of(kept, index);
	struct vm_uuid owner;
	c->host = trace.node = successor->node;
	if (vm_uuid_parse(kept->owner, &owner))
		return next_volume(view, &trace, &kept->disks[index].from, c);
	memcpy(c->path, successor->disks.disks[index].from.path, sizeof c->path);
	return c->cursor++ == 0;
}

static enum copy_presence check_tag(const struct plan_context *context,
                                    const struct disk_list *kept, uint32_t index,
                                    const struct kept_successor *successor)
{
	struct candidate c = {0};
	enum copy_presence found = COPY_PRESENT;
	while (found == COPY_PRESENT && next_successor(context->view, kept, index, successor, &c))
		found = volume_check_tag(context, c.host, c.path);
	return found;
}

static bool has_current_copy(const struct engine_view *view, const struct drbd_row *resource)
{
	for (int side = 0; side < 2; side++) {
		struct engine_member host;
		if (!drbd_member(view, resource, side, &host) || host.state == UNREACHABLE)
			continue;
		const struct drbd_use use = {DRBD_TO_BACK_UP, .node = host.id};
		if (drbd_access_of(view, resource, &use).permission != DRBD_ALLOWED)
			continue;
		const struct drbd_resource *seen = drbd_reported(view, host.id, resource->name);
		struct drbd_local local = drbd_local_of(seen);
		if (seen != NULL && !seen->disk_hangs && drbd_read_obstacle(&local) == NULL)
			return true;
	}
	return false;
}

/* A block device keeps its path and its tag when the disks beneath it fail. */
static bool is_damaged(const struct engine_view *view, const struct candidate *c,
                       struct step_why *out_reason)
{
	struct drbd_row resource;
	struct lvm_name name;
	if (drbd_of_path(view, c->path, &resource, NULL)) {
		verdict_why(out_reason, STEP_FAILED,
		            "no host reports a current copy of its successor: essaim drbd show %s",
		            resource.name);
		return !has_current_copy(view, &resource);
	}
	const struct lvm_volume *volume =
	    lvm_name_from_path(c->path, &name)
		? logical_volume_reported(view, c->host, name.group, name.volume)
		: NULL;
	verdict_why(out_reason, STEP_FAILED, "LVM reports a fault of its successor %s", c->path);
	return volume != NULL && volume->sick;
}

/* Earlier DRBD volumes of a disk have its ID too, so they count only if it is detached. */
static bool has_damaged_successor(const struct engine_view *view, const struct disk_list *kept,
                                  uint32_t index, const struct kept_successor *successor,
                                  struct step_why *out_reason)
{
	struct trace trace = trace_of(kept, index);
	struct candidate c = {.host = successor->node};
	if (trace_to_observed(view, kept, successor, &trace, c.path))
		return is_damaged(view, &c, out_reason);
	while (next_successor(view, kept, index, successor, &c)) {
		if (is_damaged(view, &c, out_reason))
			return true;
	}
	return false;
}

/* Damage that may be only a late report makes the plan wait instead. */
static bool refuse_damaged(const struct plan_context *context, const struct disk_list *kept,
                           uint32_t index, const struct kept_successor *successor, const char *path,
                           struct step_why *why)
{
	struct step_why reason;
	if (!has_damaged_successor(context->view, kept, index, successor, &reason))
		return false;
	if (context->now_wall / SECOND <= (int64_t)kept->kept_at_seconds + REPORTED_WITHIN_S) {
		if (!context->preflight->waits) /* A retry would drop the outstanding answers. */
			preflight_retry(context, reason.text);
		return false;
	}
	verdict_why(why, STEP_FAILED,
	            "%s may be the only copy, and only --assume-unused deletes it, because %s",
	            path, reason.text);
	return true;
}

static void add_if_tagged(const struct engine_view *view, const struct candidate *c,
                          struct disk_list *list)
{
	struct disk_copy disk = {0};
	disks_describe_source(view, c->host, c->path, &disk);
	disk.to = disk.from;
	for (uint32_t i = 0; i < list->count; i++) {
		if (strcmp(list->disks[i].from.path, disk.from.path) == 0)
			return;
	}
	if (disk.from.tag[0] != '\0' && list->count < DISKS_MAX &&
	    (disk.from.kind == DISK_LVM || disk.from.kind == DISK_POOLED))
		list->disks[list->count++] = disk;
}

void kept_add_tagged_successors(const struct engine_view *view, const struct disk_list *kept,
                                const struct kept_successor *successor, struct disk_list *list)
{
	char path[DISK_KEPT_PATH_SIZE];
	for (uint32_t i = 0; i < kept->count; i++) {
		if (!kept_present_path(view, kept, i, path))
			continue;
		for (struct candidate c = {0}; next_successor(view, kept, i, successor, &c);) {
			if (c.host == list->source)
				add_if_tagged(view, &c, list);
		}
	}
}

bool kept_successors_are_checked(const struct engine_view *view, const struct arguments *arguments)
{
	return view_level(view) >= PREFLIGHT_LEVEL &&
	       arguments_get(arguments, ASSUME_UNUSED_KEY) == NULL;
}

bool kept_misses_successor(const struct plan_context *context, const struct disk_list *kept,
                           const struct kept_successor *successor, struct step_why *why)
{
	char path[DISK_KEPT_PATH_SIZE];
	struct vm_uuid owner;
	if (context->preflight == NULL ||
	    !kept_successors_are_checked(context->view, context->arguments))
		return false;
	bool of_guest = vm_uuid_parse(kept->owner, &owner);
	for (uint32_t i = 0; i < kept->count; i++) {
		if (!kept_present_path(context->view, kept, i, path))
			continue;
		if (refuse_damaged(context, kept, i, successor, path, why))
			return true;
		bool lost = of_guest && !kept->reverts && !is_found(context, kept, i, successor);
		enum copy_presence found =
		    lost ? COPY_ABSENT : check_tag(context, kept, i, successor);
		if (found == COPY_PRESENT)
			continue;
		if (found == COPY_UNKNOWN)
			verdict_why(why, STEP_FAILED,
			            "%s stays, because the storage of its successor does not "
			            "answer: essaim storage list",
			            path);
		else
			verdict_why(why, STEP_FAILED,
			            "%s may be the only copy, because its successor %s. If you "
			            "do not need it, add --assume-unused%s%s",
			            path,
			            lost ? "cannot be found or read"
			                 : "is missing or lacks essaim's tag",
			            of_guest ? "; to go back to it: essaim vm history " : "",
			            of_guest ? kept->owner : "");
		return true;
	}
	return false;
}

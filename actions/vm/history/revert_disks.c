/*
 * revert_disks.c: chooses the disks that return in a revert, those that leave, and their names.
 */
#include <errno.h>
#include <string.h>

#include "actions/engine/preflight.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/volume_disks.h"
#include "actions/storage/volume_names.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration_checks.h"
#include "actions/vm/replicas/fast_failover.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define REFUSE(...) (verdict_why(r->why, STEP_FAILED, __VA_ARGS__), -EINVAL)

struct drive {
	struct state_disk disk;
	struct disk_location location;   /* of an older disk; `end` becomes its new place */
	bool own;                        /* of a present disk: the guest can give it up */
	const struct drive *replacement; /* of a present disk that leaves */
};

/* Both are large, and used for the length of one plan. */
static struct {
	uint32_t count;
	struct drive list[STATE_DISKS_MAX];
} older, present;

static void add_label(char labels[DISK_LABELS_SIZE], const char *label)
{
	say(labels + strlen(labels), DISK_LABELS_SIZE - strlen(labels), "%s,", label);
}

static void remark(struct revert *r, const char *action, const char *path, const char *reason)
{
	struct step_why text;
	verdict_why(&text, STEP_OK, "%s %s, %s", action, path, reason);
	say_more(r->remarks.text, sizeof r->remarks.text, text.text);
}

static bool is_everywhere(const struct disk_end *end)
{
	return end->shared || (end->kind == DISK_DEVICE && end->volume[0] != '\0');
}

static bool is_renamed(const struct drive *drive)
{
	return strcmp(drive->location.path, drive->location.end.path) != 0;
}

static bool is_copied(const struct revert *r, const struct drive *drive)
{
	return snapshot_disk(&r->record, &r->state, drive->disk.label) != NULL;
}

/* Is that present disk at this path of the older host? */
static bool is_at(const struct revert *r, const struct drive *drive, const char *path)
{
	return strcmp(drive->disk.end.path, path) == 0 &&
	       (is_everywhere(&drive->disk.end) || r->leaving.source == r->leaving.target);
}

static void note_format(void *context, const struct written_need *written)
{
	for (struct drive *drive = present.list; drive < present.list + present.count; drive++) {
		if (!(written->need.flags & NEED_BACKING) &&
		    strcmp(drive->disk.label, written->need.label) == 0)
			drive->disk.end.qcow2 |= strcmp(written->format, "qcow2") == 0;
	}
}

static void list_present(const struct revert *r)
{
	struct vm_need need;
	for (uint32_t cursor = 0;
	     present.count < DISKS_MAX && vm_needs_next(&r->present.needs, &cursor, &need);) {
		struct disk_copy found = {0};
		if (!migration_is_top_image(&need) || !disk_source_is_legal(need.source) ||
		    strcmp(need.label, FOLDER_LABEL) == 0)
			continue;
		disks_describe_source(r->context->view, r->leaving.source, need.source, &found);
		struct drive *drive = &present.list[present.count++];
		*drive = (struct drive){.disk = {.end = found.from,
		                                 .id = found.id,
		                                 .size_bytes = found.size_bytes,
		                                 .allocated = found.allocate},
		                        .own = need_is_not_own(&need) == NULL};
		say(drive->disk.label, sizeof drive->disk.label, "%s", need.label);
	}
	vm_needs_walk(r->place.row->definition, note_format, NULL);
}

/* ---- a whole state ---- */

/* The guest's present copy of that disk, if the older host reaches it and the state has it only
 * once. */
static const struct drive *present_copy(const struct revert *r, const struct state_disk *disk)
{
	for (const struct state_disk *other = r->state.disks;
	     other < r->state.disks + r->state.count; other++) {
		if (other->id == disk->id && (other != disk || (disk->flags & NEED_BACKING)))
			return NULL;
	}
	for (struct drive *drive = present.list; drive < present.list + present.count; drive++) {
		if (drive->disk.id == disk->id && is_at(r, drive, drive->disk.end.path))
			return drive;
	}
	return NULL;
}

/* The guest is going to write to the disk, so a later state gives up its copy only if there is no
 * other. */
static int borrow(struct revert *r, struct drive *drive)
{
	static struct disk_list owner; /* too large for the stack */
	struct step_why text;
	if (strcmp(drive->location.record, r->record.tag) == 0 ||
	    !kept_find(r->context->view, drive->location.record, &owner))
		return 0;
	const struct drive *copy = present_copy(r, state_disk_at(&r->state, drive->disk.end.path));
	if (copy != NULL) {
		drive->location = (struct disk_location){.end = copy->disk.end};
		memcpy(drive->location.path, copy->disk.end.path, sizeof copy->disk.end.path);
		remark(r, "leave", drive->disk.label, "which the state did not copy, as it is");
		return 0;
	}
	verdict_why(&text, STEP_OK, "which the state %llu then no longer keeps unchanged",
	            (unsigned long long)kept_operation(&owner));
	remark(r, "take", drive->location.path, text.text);
	return kept_lock(&owner, r->locks) ? 0
	                                   : REFUSE("the combined names of its disks are too long");
}

static int add_state_disk(struct revert *r, const struct state_disk *disk)
{
	if (older.count == STATE_DISKS_MAX)
		return REFUSE("a state has at most %d disks and backing files", STATE_DISKS_MAX);
	struct drive *drive = &older.list[older.count];
	*drive = (struct drive){.disk = *disk};
	if (state_locate(r->context->view, disk, &drive->location)) {
		older.count++;
		return borrow(r, drive);
	}
	if (disk->flags & NEED_BACKING)
		return REFUSE("its backing file %s is no longer a volume: essaim volume list",
		              disk->end.path);
	add_label(r->detached, disk->label);
	remark(r, "leave out", disk->end.path, "which is no longer a volume");
	return 0;
}

static int list_state(struct revert *r)
{
	int status = 0;
	for (uint32_t i = 0; status == 0 && i < r->state.count; i++)
		status = add_state_disk(r, &r->state.disks[i]);
	return status;
}

static bool stays(const struct revert *r, const struct drive *drive)
{
	for (struct drive *old = older.list; old < older.list + older.count; old++) {
		if (is_at(r, drive, old->location.path))
			return true;
	}
	return false;
}

static bool is_attached(const struct revert *r, const struct drive *old)
{
	for (struct drive *drive = present.list; drive < present.list + present.count; drive++) {
		if (is_at(r, drive, old->location.path))
			return true;
	}
	return false;
}

/* Only volumes pass their IDs on. Nothing is lost by a wrong guess, since the disk never expires.
 */
static const struct drive *predecessor(const struct revert *r, const struct drive *drive)
{
	for (struct drive *old = older.list; old < older.list + older.count; old++) {
		bool volumes = old->disk.end.volume[0] != '\0' && drive->disk.end.volume[0] != '\0';
		if (!is_attached(r, old) &&
		    (old->disk.id == drive->disk.id ||
		     (!volumes && strcmp(old->disk.label, drive->disk.label) == 0)))
			return old;
	}
	return NULL;
}

static bool can_be_kept(const struct revert *r, const struct drive *drive)
{
	static struct disk_list single; /* too large for the stack */
	struct step_why ignored;
	single = r->leaving;
	single.disks[single.count++].from = drive->disk.end;
	return drive->own &&
	       (drive->disk.end.kind != DISK_DEVICE || drive->disk.end.volume[0] != '\0') &&
	       !disk_used_by_another(r->context, &drive->disk.end,
	                             &(struct engine_member){.id = single.source},
	                             &r->place.row->uuid, &ignored) &&
	       (!single.move || sources_may_go(r->context, &single, &ignored) == 0);
}

static void choose_leaving(struct revert *r)
{
	for (struct drive *drive = present.list; drive < present.list + present.count; drive++) {
		if (stays(r, drive))
			continue;
		if (predecessor(r, drive) != NULL && can_be_kept(r, drive))
			drive->replacement = predecessor(r, drive);
		else if (drive->disk.end.kind != DISK_DEVICE || drive->disk.end.volume[0] != '\0' ||
		         disk_element(r->state.guest.row.definition, drive->disk.label).size == 0)
			remark(r, "detach", drive->disk.end.path, "which is not deleted");
	}
}

/* ---- only the disks of a record ---- */

struct successor_search {
	const char *path;
	struct drive *found;
};

static void find_successor(void *context, const struct written_need *written)
{
	struct successor_search *search = context;
	for (struct drive *drive = present.list; drive < present.list + present.count; drive++) {
		if (strcmp(drive->disk.label, written->need.label) == 0 &&
		    !(written->need.flags & NEED_BACKING) &&
		    (strcmp(written->need.source, search->path) == 0 ||
		     strcmp(drive->disk.end.path, search->path) == 0))
			search->found = drive;
	}
}

static int add_kept_disk(struct revert *r, uint32_t index)
{
	const struct disk_copy *kept = &r->record.disks[index];
	const struct state_disk *known =
	    r->has_state ? state_disk_at(&r->state, kept->from.path) : NULL;
	struct successor_search search = {.path = kept->to.path};
	struct drive *drive = &older.list[older.count++];
	vm_needs_walk(r->place.row->definition, find_successor, &search);
	if (search.found == NULL ||
	    (known != NULL && !r->record.reverts && kept->to.volume[0] != '\0' &&
	     search.found->disk.id != kept->id))
		return REFUSE("its disks have changed since operation %llu kept the old ones: "
		              "essaim vm history %s",
		              (unsigned long long)kept_operation(&r->record),
		              SHELL_WORD(r->place.row->name));
	*drive = (struct drive){.disk = {.end = kept->from,
	                                 .id = kept->id,
	                                 .size_bytes = kept->size_bytes,
	                                 .allocated = kept->allocate}};
	if (known != NULL)
		drive->disk = *known;
	drive->location.end = drive->disk.end;
	memcpy(drive->disk.label, search.found->disk.label, sizeof drive->disk.label);
	search.found->replacement = drive;
	if (!kept_present_path(r->context->view, &r->record, index, drive->location.path))
		return REFUSE(
		    "the device %s was not kept, and may have been reused: essaim volume kept",
		    kept->from.path);
	return 0;
}

/* On the older host, the path of any other local disk is missing or another disk's. */
static int check_other_disks(struct revert *r)
{
	for (struct drive *drive = present.list; drive < present.list + present.count; drive++) {
		const char *path = drive->disk.end.path;
		if (drive->replacement != NULL || is_at(r, drive, path))
			continue;
		if (r->leaving.move)
			return REFUSE("its disk %s was attached later, and is only on its present "
			              "host: essaim vm detach %s %s",
			              path, SHELL_WORD(r->place.row->name), drive->disk.label);
		add_label(r->detached, drive->disk.label);
		remark(r, "detach", path, "which only the dead host has");
	}
	return 0;
}

static bool backs_kept_disk(const struct revert *r, const struct state_disk *disk)
{
	for (uint32_t i = 0; (disk->flags & NEED_BACKING) && i < r->record.count; i++) {
		const struct state_disk *top =
		    state_disk_at(&r->state, r->record.disks[i].from.path);
		if (top != NULL && strcmp(top->label, disk->label) == 0)
			return true;
	}
	return false;
}

static int list_record(struct revert *r)
{
	int status = 0;
	for (uint32_t i = 0; status == 0 && i < r->record.count; i++) {
		if (strcmp(r->record.disks[i].from.path, NO_SOURCE) != 0)
			status = add_kept_disk(r, i);
	}
	for (uint32_t i = 0; status == 0 && r->has_state && i < r->state.count; i++) {
		if (backs_kept_disk(r, &r->state.disks[i]))
			status = add_state_disk(r, &r->state.disks[i]);
	}
	return status != 0 ? status : check_other_disks(r);
}

/* ---- their names ---- */

/* 1 or 0; negative if it is not known. An inactive logical volume has no path, so only the steps
 * look for those. */
static int file_exists(const struct revert *r, node_id node, const char *path)
{
	struct bytes answer;
	int status = disk_path_is_device(path)
	                 ? -ENOTSUP
	                 : preflight_identify(r->context, node, path, &answer);
	return status != 0 ? status : answer.size > 0;
}

static bool is_taken(const struct revert *r, const struct drive *drive)
{
	const struct disk_end *end = &drive->location.end;
	struct volume_row volume;
	for (struct drive *other = older.list; other < older.list + older.count; other++) {
		if (other < drive && strcmp(other->location.path, drive->location.path) != 0 &&
		    strcmp(other->location.end.path, end->path) == 0)
			return true;
	}
	for (struct drive *other = present.list; other < present.list + present.count; other++) {
		if (is_at(r, other, end->path))
			return other->replacement == NULL || !r->leaving.move;
	}
	return (end->volume[0] != '\0' &&
	        volume_find(r->context->view, end->storage, end->volume,
	                    end->shared ? 0 : r->place.node.id, &volume, NULL)) ||
	       file_exists(r, r->place.node.id, end->path) == 1;
}

void revert_other_name(const struct revert *r, const struct disk_end *end,
                       char out[VOLUME_TITLE_MAX + 1])
{
	char wanted[VOLUME_TITLE_MAX + 32];
	say(wanted, sizeof wanted, "%s-%llu", end->volume,
	    (unsigned long long)kept_operation(&r->record));
	volume_name_choose(r->context->view, end->storage, wanted, out);
}

static void choose_other_path(const struct revert *r, struct disk_end *end)
{
	const struct disk_end old = *end;
	struct storage_row storage;
	if (old.volume[0] != '\0' && storage_find(r->context->view, old.storage, &storage, NULL)) {
		revert_other_name(r, &old, end->volume);
		storage_volume_path(&storage, end->volume, end->path, sizeof end->path);
		return;
	}
	const struct engine_view *view = r->context->view; /* A snapshot returns more than once. */
	uint64_t number =
	    is_snapshot(&r->record) ? view->applied(view->context) : kept_operation(&r->record);
	const char *dot = strrchr(strrchr(old.path, '/'), '.'), *suffix = dot != NULL ? dot : "";
	say(end->path, sizeof end->path, "%.*s-%llu%s", (int)(strlen(old.path) - strlen(suffix)),
	    old.path, (unsigned long long)number, suffix);
}

static int check_drive(struct revert *r, struct drive *drive)
{
	struct disk_end *end = &drive->location.end;
	if (fast_admit_storage(r->context->view, r->place.row, end->storage, r->why) < 0)
		return -EINVAL;
	if (r->place.row != NULL && r->place.row->restart && !is_everywhere(end))
		return REFUSE("on a local storage it could not fail over: essaim vm set %s --ha no",
		              SHELL_WORD(r->place.row->name));
	if (file_exists(r, r->place.node.id, drive->location.path) == 0) {
		verdict_cause(r->why, STEP_FAILED, CAUSE_MISSING,
		              "%s is missing on %s; if the disk was renamed, restore its name%s",
		              drive->location.path, r->place.node.name,
		              end->volume[0] != '\0' && !is_renamed(drive)
		                  ? "; to go on without it: essaim help volume forget"
		                  : "");
		return -EINVAL;
	}
	const char *keeper =
	    drive->location.record[0] != '\0' ? drive->location.record : r->record.tag;
	if (kept_require_in_dry_run(r->context, r->place.node.id, keeper, drive->location.path,
	                            r->why) != 0)
		return -EINVAL;
	if (is_renamed(drive) && !(is_copied(r, drive) && end->kind == DISK_DEVICE) &&
	    is_taken(r, drive)) {
		choose_other_path(r, end);
		remark(r, "use the path", end->path, "because the former one is taken");
	}
	if ((drive->disk.flags & NEED_BACKING) && strcmp(end->path, drive->disk.end.path) != 0)
		return REFUSE("its backing file %s must return to %s: rename what is there now",
		              drive->location.path, drive->disk.end.path);
	return revert_copy_disk(r, &drive->disk, &drive->location);
}

/* ---- the lists ---- */

static struct disk_copy *append(struct disk_list *list, const struct drive *drive)
{
	const struct state_disk *disk = &drive->disk;
	list->disks[list->count] = (struct disk_copy){.from = disk->end,
	                                              .id = disk->id,
	                                              .size_bytes = disk->size_bytes,
	                                              .allocate = disk->allocated};
	return &list->disks[list->count++];
}

static int add_returning(struct revert *r, bool repointed)
{
	for (struct drive *drive = older.list; drive < older.list + older.count; drive++) {
		bool backing = drive->disk.flags & NEED_BACKING;
		bool flattened = is_copied(r, drive) && drive->disk.end.qcow2;
		if (repointed != ((!r->whole && !backing) || flattened ||
		                  drive->location.end.qcow2 != drive->disk.end.qcow2 ||
		                  strcmp(drive->location.end.path, drive->disk.end.path) != 0) ||
		    (backing && drive->location.record[0] == '\0'))
			continue;
		if (r->returning.count == DISKS_MAX)
			return REFUSE("one operation moves at most %d disks", DISKS_MAX);
		struct disk_copy *disk = append(&r->returning, drive);
		disk->to = drive->location.end;
		say(disk->from.path, sizeof disk->from.path, "%s", drive->location.path);
		if (repointed)
			add_label(r->labels, drive->disk.label);
		r->repointed += repointed;
	}
	return 0;
}

/* A plain device is not among the disks of a state. */
static bool has_drive(const char *label)
{
	for (struct drive *drive = older.list; drive < older.list + older.count; drive++) {
		if (strcmp(drive->disk.label, label) == 0)
			return true;
	}
	return false;
}

/* Another guest may have got one of the disks or paths meanwhile. */
static int check_other_guests(const struct revert *r)
{
	struct disk_release release = {.fate = DISK_IS_ATTACHED,
	                               .node = r->place.node.id,
	                               .owner = r->record.owner,
	                               .leaves = true};
	struct disk_release renamed = release;
	renamed.owner =
	    NULL; /* The present state would lose a disk that it has under its kept name. */
	for (size_t i = 0; i < FIRMWARE_MAX; i++) {
		if (r->returning.firmware[i][0] != '\0')
			release.disks[release.count++] =
			    (struct released_disk){.path = r->returning.firmware[i], .storage = ""};
	}
	for (struct drive *drive = older.list; drive < older.list + older.count; drive++) {
		const struct vm_need need = {NEED_DISK, drive->disk.flags, drive->disk.label, ""};
		struct disk_release *list = is_renamed(drive) ? &renamed : &release;
		if (list->count < DISKS_MAX && !is_copied(r, drive) &&
		    (is_renamed(drive) ||
		     (need_is_not_own(&need) == NULL && !is_attached(r, drive))))
			list->disks[list->count++] = (struct released_disk){
			    .path = drive->location.path,
			    .storage = drive->disk.end.storage,
			    .tag = is_renamed(drive) ? drive->disk.end.tag : NULL};
	}
	struct vm_needs written;
	struct vm_need need;
	vm_needs_written(r->whole ? r->state.guest.row.definition : text_bytes(""), &written);
	for (uint32_t cursor = 0;
	     release.count < DISKS_MAX && vm_needs_next(&written, &cursor, &need);) {
		bool remote = need.kind == NEED_REMOTE_DISK;
		bool device = need.kind == NEED_DISK &&
		              (disk_path_is_device(need.source) || source_is_ceph(need.source));
		need.kind = NEED_DISK;
		if ((remote || device) && need_is_not_own(&need) == NULL && !has_drive(need.label))
			release.disks[release.count++] =
			    (struct released_disk){.path = need.source, .storage = ""};
	}
	int status = disks_may_go(r->context, &renamed, r->why);
	return status != 0 ? status : disks_may_go(r->context, &release, r->why);
}

int revert_choose_disks(struct revert *r)
{
	older.count = present.count = 0;
	for (const struct disk_copy *disk = r->record.disks;
	     disk < r->record.disks + r->record.count; disk++) {
		if (disk->from.kind == DISK_DEVICE && disk->from.volume[0] == '\0' &&
		    strcmp(disk->from.path, NO_SOURCE) != 0)
			return REFUSE("the device %s was not kept, and may have been reused: "
			              "essaim volume kept",
			              disk->from.path);
	}
	if (r->place.row != NULL)
		list_present(r);
	int status = r->whole || r->place.row == NULL ? list_state(r) : list_record(r);
	if (status == 0 && r->whole)
		choose_leaving(r);
	for (struct drive *drive = present.list;
	     r->leaving.move && drive < present.list + present.count; drive++)
		r->leaving.move = drive->replacement == NULL ||
		                  file_exists(r, r->leaving.source, drive->disk.end.path) != 0;
	for (struct drive *drive = older.list; drive < older.list + older.count; drive++)
		status = status != 0 ? status : check_drive(r, drive);
	for (struct drive *drive = present.list; drive < present.list + present.count; drive++) {
		if (drive->replacement != NULL)
			append(&r->leaving, drive)->to = drive->replacement->location.end;
	}
	if (status == 0)
		status = add_returning(r, true);
	if (status == 0)
		status = add_returning(r, false);
	if (status == 0 && r->leaving.move && !r->whole)
		status = sources_may_go(r->context, &r->leaving, r->why);
	r->leaving.checked = disks_were_checked(r->context);
	return status != 0 ? status : check_other_guests(r);
}

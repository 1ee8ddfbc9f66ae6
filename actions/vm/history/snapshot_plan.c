/*
 * snapshot_plan.c: chooses the name and the copies of a snapshot, and what a job's --keep removes.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/engine/workflow.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/open_backups.h"
#include "actions/verbs.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/disk_sharing.h"
#include "actions/vm/disk_writers.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/vm_preflight.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define REFUSE(why, code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

struct planner {
	const struct plan_context *context;
	struct step_why *why;
	struct vm_place place;
	struct vm_seen vm;
	bool runs;
	const char *mirror; /* the storage of its DRBD volumes, or NULL */
	struct disk_list list;
	struct step_why remarks;
};

static struct disk_list other; /* large, and used for the length of one call */

/* ---- the name ---- */

/* "": it was given by hand. */
static const char *job_of(const struct plan_context *context)
{
	const char *parent = arguments_get(context->arguments, "of_job");
	return parent != NULL               ? parent
	       : context->preflight != NULL ? context->preflight->request.job
	                                    : "";
}

/* IDs are numbers, and tags begin with "essaim-". */
int snapshot_validate(const struct plan_context *context, struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "snapshot"),
		   *keep = arguments_get(context->arguments, "keep");
	uint64_t count = 0;
	if (name != NULL && (strspn(name, LETTERS DIGITS) == 0 ||
	                     name[strspn(name, LETTERS DIGITS "_.+:-")] != '\0' ||
	                     strlen(name) > SNAPSHOT_GIVEN_NAME_MAX))
		return REFUSE(why, -EINVAL,
		              "'%.70s' cannot be the name of a snapshot: use at most %d letters, "
		              "digits and _ . + : -, and begin with a letter or digit",
		              name, SNAPSHOT_GIVEN_NAME_MAX);
	if (name != NULL &&
	    (name[strspn(name, DIGITS)] == '\0' || strncmp(name, "essaim-", 7) == 0))
		return REFUSE(
		    why, -EINVAL,
		    "'%s' looks like the ID of a kept state: choose another name, such as s%s",
		    name, name);
	if (keep != NULL && (!decimal_parse(keep, SNAPSHOTS_MAX - 1, &count) || count == 0))
		return REFUSE(why, -EINVAL, "--keep must be a number from 1 to %d, not '%.40s'",
		              SNAPSHOTS_MAX - 1, keep);
	return 0;
}

/* A name that ends with '@' gets the number of the operation. */
static int choose_name(struct planner *p)
{
	const char *name = arguments_get(p->context->arguments, "snapshot"),
		   *job = job_of(p->context);
	uint32_t count = 0;
	say(p->list.job, sizeof p->list.job, "%s", job);
	say(p->list.snapshot, sizeof p->list.snapshot, "%s%s",
	    name != NULL     ? name
	    : job[0] != '\0' ? job
	                     : "snapshot",
	    name == NULL || job[0] != '\0' ? "@" : "");
	for (struct kept_order order = kept_of_guest(p->list.owner);
	     snapshot_next(p->context->view, &order, &other); count++) {
		if (strcmp(other.snapshot, p->list.snapshot) == 0)
			return REFUSE(p->why, -EEXIST,
			              "it has a snapshot called '%s' already: choose another name",
			              other.snapshot);
	}
	return count < SNAPSHOTS_MAX || arguments_get(p->context->arguments, "replaces") != NULL
	           ? 0
	           : REFUSE(p->why, -E2BIG,
	                    "a guest can have at most %d snapshots: essaim vm history %s",
	                    SNAPSHOTS_MAX, SHELL_WORD(p->place.row->name));
}

/* ---- the guest ---- */

static bool is_written_disk(const struct vm_need *need)
{
	return vm_need_is_disk(need) &&
	       !(need->flags & (NEED_BACKING | NEED_REMOVABLE | NEED_READONLY | NEED_HISTORY));
}

static bool is_defined(const struct planner *p, const char *path)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&p->vm.needs, &cursor, &need);) {
		if (vm_need_at_next_start(&need) && strcmp(need.source, path) == 0)
			return true;
	}
	return false;
}

static int check_guest(struct planner *p)
{
	static struct vm_seen now; /* too large for the stack */
	const struct vm_row *row = p->place.row;
	struct vm_need need;
	vm_described_as_recorded(p->context->view, row, &p->vm);
	if (!vm_described_by_host(p->context, row, &now))
		now = p->vm;
	p->runs = vm_state_alive(now.state);
	if (p->vm.needs.state == NEEDS_PARTIAL)
		return REFUSE(p->why, -EBUSY, "its disks are not fully known: " VM_PARTIAL_REASON);
	for (uint32_t cursor = 0; vm_needs_next(&now.needs, &cursor, &need);) {
		if (need.kind == NEED_SAVED_MEMORY)
			return REFUSE(p->why, -EBUSY,
			              "its memory is saved, so its disks may lack some writes: "
			              "essaim vm start %s",
			              SHELL_WORD(row->name));
		if (is_written_disk(&need) && need_is_not_own(&need) == NULL &&
		    !is_defined(p, need.source))
			return REFUSE(p->why, -EBUSY,
			              "it runs with the disk %s, which its definition lacks: "
			              "essaim vm shutdown %s",
			              need.source, SHELL_WORD(row->name));
	}
	return backup_refuse_guest(p->context->view, p->list.owner, p->why);
}

/* ---- the disks ---- */

struct format_search {
	const char *label;
	char format[16];
};

static void note_format(void *context, const struct written_need *written)
{
	struct format_search *search = context;
	if (!(written->need.flags & NEED_BACKING) &&
	    strcmp(written->need.label, search->label) == 0)
		say(search->format, sizeof search->format, "%s", written->format);
}

/* Beside the disk, or beside the backing volume of a DRBD volume. */
static int place_copy(struct planner *p, const struct vm_need *need, struct disk_copy *disk)
{
	struct format_search search = {need->label, "raw"};
	vm_needs_walk(p->place.row->definition, note_format, &search);
	disk->from.qcow2 = strcmp(search.format, "qcow2") == 0;
	if (!disk->from.qcow2 && strcmp(search.format, "raw") != 0)
		return REFUSE(p->why, -EOPNOTSUPP,
		              "%s has the format %s, but a snapshot needs raw or qcow2: qemu-img "
		              "convert changes it",
		              need->source, search.format);
	disks_describe_source(p->context->view, p->list.source, need->source, disk);
	disk->to = disk->from;
	if (need_is_not_own(need) != NULL ||
	    (disk->from.kind == DISK_DEVICE &&
	     !disk_backing_of(p->context->view, &disk->from, p->list.source, &disk->to)))
		return REFUSE(
		    p->why, -EOPNOTSUPP,
		    "no snapshot can be kept beside %s (%s): essaim backup run %s --exclude %s",
		    need->source,
		    need_is_not_own(need) != NULL ? need_is_not_own(need) : "a plain device",
		    SHELL_WORD(p->place.row->name), need->label);
	disk->to.volume[0] = disk->to.tag[0] = '\0';
	disk->to.qcow2 = disk->to.qcow2 && disk->to.kind == DISK_FILE;
	disk->allocate = false;
	snapshot_make_unique(p->context, disk->to.path);
	return 0;
}

static int refuse_running(const struct planner *p, const char *label, const char *reason)
{
	const char *name = p->list.snapshot;
	verdict_cause(
	    p->why, STEP_FAILED, CAUSE_RUNNING,
	    "it is running, and its disk %s has no instant snapshots: %s. Shut it down, so that it "
	    "can be copied, or take a backup: essaim backup run %s --label %.*s",
	    label, reason, SHELL_WORD(p->place.row->name), (int)strspn(name, LETTERS DIGITS "_.-"),
	    name);
	return -EBUSY;
}

static int add_disk(struct planner *p, const struct vm_need *need, struct operation_plan *plan)
{
	const struct engine_view *view = p->context->view;
	struct step_why obstacle, text;
	struct drbd_row resource;
	if (p->list.count == DISKS_MAX)
		return REFUSE(p->why, -E2BIG, "a snapshot has at most %d disks", DISKS_MAX);
	struct disk_copy *disk = &p->list.disks[p->list.count++];
	int status = place_copy(p, need, disk);
	if (status == 0)
		status =
		    disk_refuse_writers(p->context, p->list.source, &p->vm, need->label, p->why);
	if (status == 0)
		status = disk_check_pool(view, &disk->to, p->list.source, p->why);
	if (status != 0)
		return status;
	disk_choose_sharing(p->context, &p->vm.needs, need->label, &p->list, &obstacle);
	if (!disk->shares && p->runs)
		return refuse_running(p, need->label, obstacle.text);
	verdict_why(&text, STEP_OK, "%s %s", disk->shares ? "share the blocks of" : "copy",
	            disk->from.path);
	say_more(plan->told, sizeof plan->told, text.text);
	if (!drbd_of_path(view, disk->from.path, &resource, NULL))
		return 0;
	if (p->mirror != NULL && strcmp(p->mirror, disk->from.storage) != 0)
		return REFUSE(p->why, -EOPNOTSUPP,
		              "its disks are on two drbd storages, but a revert can fill only one: "
		              "essaim vm migrate %s --storage %s=%s",
		              SHELL_WORD(p->place.row->name), disk->from.storage, p->mirror);
	p->mirror = disk->from.storage;
	drbd_lock(plan, resource.name);
	verdict_why(&text, STEP_OK, "only %s has the copy of %s", p->place.node.name, need->label);
	if (!disk->shares) {
		say_more(p->remarks.text, sizeof p->remarks.text, text.text);
		return 0;
	}
	p->list.peer = view_known_as(
	    view, resource.copies[1 - drbd_side_of(view, &resource, p->list.source)].node);
	return disk_check_pool(view, &disk->to, p->list.peer, p->why);
}

static int add_disks(struct planner *p, struct operation_plan *plan)
{
	struct vm_need need;
	struct step_why text;
	int status = 0;
	for (uint32_t cursor = 0; status == 0 && vm_needs_next(&p->vm.needs, &cursor, &need);) {
		bool of_others = (need.flags & NEED_SHAREABLE) ||
		                 strcmp(need.label, "filesystem") == 0 ||
		                 strcmp(need.label, "memory") == 0;
		bool unknown = need.kind == NEED_UNKNOWN && need.label[0] != '\0';
		if (!vm_need_at_next_start(&need))
			continue;
		verdict_why(&text, STEP_OK, "%s is not in the snapshot",
		            unknown ? need.label : need.source);
		if (is_written_disk(&need) && !of_others)
			status = add_disk(p, &need, plan);
		else if (unknown || is_written_disk(&need) ||
		         (vm_need_is_state(&need) && need_is_not_own(&need) != NULL))
			say_more(p->remarks.text, sizeof p->remarks.text, text.text);
	}
	return status;
}

/* ---- the plan ---- */

/* Each helper holds its host's LVM lock while it waits for the other host. */
static bool add_peer(const struct disk_list *list, struct operation_plan *out)
{
	char lock[48];
	if (list->peer == 0)
		return true;
	out->targets[out->target_count++] = list->peer;
	say(lock, sizeof lock, "snapshots of the DRBD pair %016llx",
	    (unsigned long long)(list->source ^ list->peer));
	return locks_add(&out->locks, true, lock);
}

static int store(struct planner *p, struct operation_plan *out)
{
	const struct vm_row *row = p->place.row;
	int status = disks_plan(p->context, &p->list, out, p->why);
	if (status == 0)
		status = drbd_require_sources(p->context->view, &p->list, DRBD_TO_COPY, p->why);
	if (status != 0)
		return status;
	say_more(out->told, sizeof out->told, p->remarks.text);
	out->targets[out->target_count++] = p->list.source;
	if (add_peer(&p->list, out) &&
	    disks_lock(p->context->view, &p->vm, p->list.source, &out->locks) &&
	    memo_set_hex(out->memo, "digest", vm_digest(row->definition)) &&
	    memo_set(out->memo, "remarks", p->remarks.text) && state_plan(p->context, row, out))
		return 0;
	return REFUSE(p->why, -EFBIG,
	              "its definition and the names of its disks exceed the limit of 56 KiB: "
	              "essaim help vm detach");
}

int snapshot_plan(const struct plan_context *context, struct operation_plan *out,
                  struct step_why *why)
{
	static struct planner p; /* too large for the stack */
	p = (struct planner){.context = context, .why = why};
	int status = snapshot_validate(context, why);
	if (status == 0)
		status = vm_place_alive(context, &p.place, why);
	if (status != 0)
		return status;
	const struct vm_row *row = p.place.row;
	p.list.source = p.list.target = p.place.node.id;
	vm_uuid_text(&row->uuid, p.list.owner);
	status = choose_name(&p);
	if (status == 0)
		status = check_guest(&p);
	if (status == 0)
		status = vm_plan(&p.place, row->name, &row->uuid, out, why);
	say(out->told, sizeof out->told, "take a snapshot of '%s' on %s%s", row->name,
	    p.place.node.name, p.runs ? ", and pause it for that" : "");
	if (status == 0)
		status = add_disks(&p, out);
	return status != 0 ? status : store(&p, out);
}

/* ---- --keep ---- */

static bool has_keep(const struct plan_context *context)
{
	return arguments_get(context->arguments, "keep") != NULL;
}

/*
 * Only usable snapshots count towards --keep, and all others go once they are older than those. One
 * that is older than the job belongs to an earlier job of that name.
 */
static void add_removals(const struct plan_context *context, const struct vm_row *guest,
                         uint64_t job_number, json_t *children)
{
	char owner[VM_UUID_TEXT], title[sizeof other.snapshot + 32];
	uint64_t keep = 1;
	json_t *usable = json_array(); /* for each child after the first */
	decimal_parse(arguments_get(context->arguments, "keep"), SNAPSHOTS_MAX, &keep);
	vm_uuid_text(&guest->uuid, owner);
	for (struct kept_order order = kept_of_guest(owner);
	     snapshot_next(context->view, &order, &other);) {
		if (strcmp(other.job, job_of(context)) != 0 || kept_operation(&other) < job_number)
			continue;
		say(title, sizeof title, "removing the older snapshot %s", other.snapshot);
		json_t *child = workflow_new_child(
		    title, "vm", "remove-snapshot",
		    json_pack("{s:s, s:s}", "name", guest->name, "snapshot", other.tag));
		json_object_set_new(child, "group",
		                    json_integer((json_int_t)json_array_size(children)));
		json_object_set_new(child, "report",
		                    json_sprintf("%s was removed", other.snapshot));
		json_array_append_new(usable, json_boolean(snapshot_is_usable(context, &other)));
		json_array_append_new(children, child);
	}
	for (size_t last = json_array_size(children) - 1; keep > 1 && last > 0; last--) {
		keep -= json_is_true(json_array_get(usable, last - 1));
		json_array_remove(children, last);
	}
	json_decref(usable);
}

/* A failure of the first child ends the workflow, so nothing goes without a successor. */
static int plan_rotation(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why)
{
	char uuid[VM_UUID_TEXT];
	const char *name = arguments_get(context->arguments, "name");
	struct registry_row job;
	struct vm_place place;
	int status = snapshot_validate(context, why);
	if (status == 0)
		status = vm_place_kept(context, &place, why);
	if (status != 0)
		return status;
	if (job_of(context)[0] == '\0' || !context->view->row(context->view->context, REGISTRY_JOB,
	                                                      text_bytes(job_of(context)), &job))
		return REFUSE(why, -EINVAL,
		              "--keep is for jobs: essaim job add nightly --every 1d -- vm "
		              "snapshot %s --keep 7",
		              SHELL_WORD(name));
	json_t *children = json_pack(
	    "[o]", workflow_new_child(name, "vm", "snapshot",
	                              json_pack("{s:s, s:s*, s:s}", "name", name, "snapshot",
	                                        arguments_get(context->arguments, "snapshot"),
	                                        "of_job", job_of(context))));
	json_object_set_new(json_array_get(children, 0), "report",
	                    json_string("the new snapshot was taken"));
	add_removals(context, place.row, job.job->number, children);
	if (json_array_size(children) > 1)
		json_object_set_new(json_object_get(json_array_get(children, 0), "arguments"),
		                    "replaces", json_string("yes"));
	vm_uuid_text(&place.row->uuid, uuid);
	memo_set(out->memo, "guest", uuid);
	status = workflow_try_child(&verbs, context, json_array_get(children, 0), out->told, why);
	if (status == 0)
		status = workflow_plan_children(context, "the snapshots", name, children, out, why);
	json_decref(children);
	return status;
}

const struct verb verb_snapshot_workflow = {.noun = "vm",
                                            .verb = "snapshot",
                                            WORKFLOW_OF(has_keep),
                                            .plan = plan_rotation,
                                            .workflow = workflow_allow_child};

/*
 * backup_plan.c: chooses how `backup run` reads a guest, and what it locks.
 */
#include <errno.h>
#include <string.h>

#include "actions/backup/backup_steps.h"
#include "actions/backup/container_steps.h"
#include "actions/backup/coverage.h"
#include "actions/backup/retention.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/engine/preflight.h"
#include "actions/engine/workflow.h"
#include "actions/storage/ceph.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/open_backups.h"
#include "actions/vm/attachments/attachment_change.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/disk_writers.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/vm_steps.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define LABEL_MAX 63

static struct disk_list list; /* large, and used for the length of one call */

int backup_check_job(const struct plan_context *context, struct step_why *why)
{
	const char *job = arguments_get(context->arguments, "job");
	struct registry_row row;
	return job == NULL || (context->view->row(context->view->context, REGISTRY_JOB,
	                                          text_bytes(job), &row) &&
	                       job_makes_backups(row.job))
	           ? 0
	           : REFUSE(-ENOENT, "no backup job is called '%s': essaim job list", job);
}

static int check_options(const struct plan_context *context, struct step_why *why)
{
	struct retention retention;
	const char *keep = arguments_get(context->arguments, "keep"),
		   *label = arguments_get(context->arguments, "label");
	if (keep != NULL && !retention_parse(keep, &retention))
		return REFUSE(-EINVAL, RETENTION_FORM);
	if (label != NULL && (!vm_name_legal(label) || strlen(label) > LABEL_MAX))
		return REFUSE(-EINVAL, "a label is " VM_GROUP_FORM);
	static const char *const newer[] = {"all", "job", "incremental"};
	for (size_t i = 0; i < sizeof newer / sizeof newer[0]; i++) {
		if (view_level(context->view) < BACKUP_OWNER_LEVEL &&
		    arguments_get(context->arguments, newer[i]) != NULL)
			return REFUSE(-EPROTO,
			              "--%s needs every member to run this version of essaim: "
			              "essaim node list",
			              newer[i]);
	}
	if (arguments_get(context->arguments, "all") != NULL &&
	    (arguments_get(context->arguments, "name") != NULL ||
	     arguments_get(context->arguments, "tag") != NULL))
		return REFUSE(-EINVAL, "--all takes neither a name nor --tag");
	return backup_check_job(context, why);
}

int backup_validate_run(const struct plan_context *context, struct step_why *why)
{
	struct repository repository;
	int r = check_options(context, why);
	return r != 0
	           ? r
	           : repository_find(context->view, arguments_get(context->arguments, "repository"),
	                             &repository, why);
}

static int list_disks(const struct plan_context *context, const struct vm_seen *vm,
                      struct step_why *why)
{
	const char *excluded = arguments_get(context->arguments, "exclude");
	struct vm_need need;
	if (vm->needs.state == NEEDS_PARTIAL)
		return REFUSE(-EBUSY, "its disks are not fully known: " VM_PARTIAL_REASON);
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (!backup_takes_disk(&need) || backup_list_has(excluded, need.label))
			continue;
		if (need.kind == NEED_REMOTE_DISK)
			return REFUSE(-EOPNOTSUPP,
			              "%s is a network disk, which cannot be backed up: add "
			              "--exclude %s",
			              need.label, need.label);
		if (need.kind != NEED_DISK || list.count == DISKS_MAX)
			continue;
		struct disk_copy *disk = &list.disks[list.count++];
		disks_describe_source(context->view, list.source, need.source, disk);
		disk->to = disk->from;
	}
	return 0;
}

static bool lock_stopped(const struct engine_view *view, const struct vm_seen *vm,
                         struct operation_plan *out)
{
	struct drbd_row resource;
	for (uint32_t i = 0; i < list.count; i++) {
		if (drbd_of_path(view, list.disks[i].from.path, &resource, NULL))
			drbd_lock(out, resource.name);
	}
	return memo_set(out->memo, "stopped", "yes") &&
	       disks_lock(view, vm, list.source, &out->locks);
}

enum method { READ_STOPPED, READ_RUNNING, READ_SNAPSHOT, STOP_AND_READ };

struct run {
	struct vm_place place;
	struct vm_seen vm;
	enum method method;
	bool host_is_dead; /* `place` has the host of the other DRBD copies. */
	struct step_why remark;
};

static struct run run; /* large, and used for the length of one plan */

/* The helper also saves a disk that only the running guest has. */
static bool is_plugged_disk(struct vm_need need)
{
	bool live = need.flags & NEED_LIVE;
	need.flags &= ~(unsigned)NEED_LIVE;
	return live && backup_takes_disk(&need);
}

/* Of the planned guest's definition. */
static uint32_t count_disks(const char *excluded)
{
	struct vm_need need;
	uint32_t count = 0;
	for (uint32_t cursor = 0; vm_needs_next(&run.vm.needs, &cursor, &need);)
		count += backup_takes_disk(&need) && !backup_list_has(excluded, need.label);
	return count;
}

static bool has_disk(const char *label)
{
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&run.vm.needs, &cursor, &need);) {
		if ((backup_takes_disk(&need) || is_plugged_disk(need)) &&
		    strcmp(label, need.label) == 0)
			return true;
	}
	return false;
}

/* A job with a tag may exclude a disk that only some of its guests have, so that is only noted. */
static int check_excluded(const struct plan_context *context, struct step_why *why)
{
	char label[VM_TARGET_MAX + 2], text[VM_TARGET_MAX + 48];
	const char *excluded = arguments_get(context->arguments, "exclude");
	if (count_disks(excluded) == 0 && count_disks(NULL) > 0)
		return REFUSE(-EINVAL, "--exclude leaves none of its disks");
	run.remark.text[0] = '\0';
	for (struct bytes item; excluded != NULL && list_next(&excluded, &item);) {
		say(label, sizeof label, "%.*s", (int)item.size, (const char *)item.data);
		say(text, sizeof text, "it has no disk %s to exclude", label);
		if (!has_disk(label))
			say_more(run.remark.text, sizeof run.remark.text, text);
	}
	return 0;
}

static int choose_for_container(const struct plan_context *context, struct step_why *why)
{
	if (list.count != 1)
		return REFUSE(-EINVAL, "a container must have exactly one volume");
	if (run.method == READ_STOPPED)
		return 0;
	const char *obstacle = container_snapshot_obstacle(context->view, list.source, list.disks);
	run.method = obstacle == NULL ? READ_SNAPSHOT : STOP_AND_READ;
	if (obstacle == NULL)
		return 0;
	if (arguments_get(context->arguments, "stop") != NULL)
		return attachments_rehearse_restart(context, run.place.row, why);
	container_needs_stop(obstacle, why);
	return -EBUSY;
}

static int choose_host(const struct plan_context *context, struct step_why *why)
{
	int r = vm_place_kept(context, &run.place, why);
	run.host_is_dead = r == 0 && vm_survivor(context->view, run.place.row, &run.place.node);
	return run.host_is_dead
	           ? vm_driver_check(context->view, &run.place.node, &run.place.row->uuid, why)
	           : vm_place_of(context, &run.place, why);
}

/* On another host, any other path could name an old file or another guest's disk. */
static int check_replicated(const struct engine_view *view, struct step_why *why)
{
	struct drbd_row resource;
	bool replicated = !vm_needs_find(&run.vm.needs, NEED_NVRAM, NULL) &&
	                  !vm_needs_find(&run.vm.needs, NEED_TPM, NULL);
	for (uint32_t i = 0; replicated && i < list.count; i++)
		replicated = drbd_of_path(view, list.disks[i].from.path, &resource, NULL);
	return replicated ? 0 : vm_refuse_stranded(view, run.place.row, why);
}

static int check_writers(const struct plan_context *context, struct step_why *why)
{
	const char *excluded = arguments_get(context->arguments, "exclude");
	struct vm_need need;
	int r = 0;
	for (uint32_t cursor = 0; r == 0 && vm_needs_next(&run.vm.needs, &cursor, &need);) {
		if (backup_takes_disk(&need) && !backup_list_has(excluded, need.label))
			r = disk_refuse_writers(context, list.source, &run.vm, need.label, why);
	}
	return r;
}

/* Fills `run` and `list`. With `by_report`, a start or stop of the last seconds may be missed. */
static int choose_method_by(const struct plan_context *context, bool by_report,
                            struct step_why *why)
{
	int r = check_options(context, why);
	if (r == 0)
		r = choose_host(context, why);
	if (r != 0)
		return r;
	const struct vm_row *row = run.place.row;
	vm_described(context->view, row, &run.vm);
	if (run.vm.digest !=
	    vm_digest(row->definition)) /* The report may be older than a change. */
		vm_needs_written(row->definition, &run.vm.needs);
	list = (struct disk_list){.source = run.place.node.id, .target = run.place.node.id};
	vm_uuid_text(&row->uuid, list.owner);
	bool runs =
	    vm_state_alive(by_report ? run.vm.state
	                             : vm_state_lately(context->view, &run.vm, run.place.node.name,
	                                               context->now_wall)) ||
	    (row->restart && row->wanted == VM_WANTED_RUNNING);
	run.method = runs && !run.host_is_dead ? READ_RUNNING : READ_STOPPED;
	r = list_disks(context, &run.vm, why);
	if (r == 0)
		r = check_excluded(context, why);
	if (r == 0 && run.host_is_dead)
		r = check_replicated(context->view, why);
	if (r == 0 && run.method == READ_STOPPED)
		r = drbd_require_sources(context->view, &list, DRBD_TO_BACK_UP, why);
	if (r == 0 && run.method == READ_STOPPED)
		r = check_writers(context, why);
	for (uint32_t i = 0; r == 0 && run.method == READ_STOPPED && i < list.count; i++) {
		if (source_is_ceph(list.disks[i].from.path))
			r = volume_require_own_in_dry_run(context, list.source, &list.disks[i].from,
			                                  why);
	}
	return r == 0 && vm_is_container(&row->uuid) ? choose_for_container(context, why) : r;
}

static int choose_method(const struct plan_context *context, struct step_why *why)
{
	return choose_method_by(context, false, why);
}

static int plan_guest(const struct plan_context *context, struct operation_plan *out,
                      struct step_why *why)
{
	char lock[VM_UUID_TEXT + 16];
	const struct vm_row *row = run.place.row;
	bool locks = run.method == READ_STOPPED || run.method == STOP_AND_READ;
	int r = locks ? vm_plan(&run.place, row->name, &row->uuid, out, why) : 0;
	if (r != 0)
		return r;
	out->targets[0] = run.place.node.id;
	out->target_count = 1;
	say(out->subject, sizeof out->subject, "%s on %s", row->name, run.place.node.name);
	say(lock, sizeof lock, "backup of %s", list.owner);
	size_t size =
	    disk_list_encode(&list, (char *)out->blob, DISK_LIST_TEXT_MAX - DISK_LIST_GROWTH);
	out->blob[size] = '\0';
	out->blob_size = (uint32_t)size + 1;
	return size > 0 && locks_add(&out->locks, false, lock) &&
	               memo_set(out->memo, "guest", list.owner) &&
	               memo_set(out->memo, "remark", run.remark.text) &&
	               (run.method != READ_SNAPSHOT || memo_set(out->memo, "snapshot", "yes")) &&
	               (!run.host_is_dead || memo_set(out->memo, "dead_host", "yes")) &&
	               (!locks || lock_stopped(context->view, &run.vm, out))
	           ? 0
	           : REFUSE(-ENAMETOOLONG, "the combined names of its disks are too long");
}

static int plan_destination(const struct plan_context *context, struct operation_plan *out,
                            struct step_why *why)
{
	struct repository repository;
	const char *keep = arguments_get(context->arguments, "keep");
	int r = backup_plan_repository(context, &repository, out, why);
	backup_note_job(context, out);
	if (r == 0)
		say(out->told, sizeof out->told, "back up '%s' on %s with %u disk%s to '%s'%s%s%s",
		    run.place.row->name, run.place.node.name, list.count,
		    list.count == 1 ? "" : "s", repository.name,
		    run.method == READ_SNAPSHOT   ? " from a snapshot"
		    : run.method == STOP_AND_READ ? " while it is shut down"
		                                  : "",
		    keep != NULL ? ", and then keep " : "", keep != NULL ? keep : "");
	say_more(out->told, sizeof out->told, run.remark.text);
	return r;
}

int backup_plan_run(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why)
{
	int r = choose_method(context, why);
	if (r == 0)
		r = plan_guest(context, out, why);
	if (view_level(context->view) >= BACKUP_OWNER_LEVEL)
		plan_revised(context, out);
	return r == 0 ? plan_destination(context, out, why) : r;
}

json_t *backup_planned_entry(const struct plan_context *context)
{
	struct step_why ignored;
	const char *labels = arguments_get(context->arguments, "exclude");
	char label[VM_TARGET_MAX + 2];
	/* This is called for all guests at once, and only a refusal depends on their state. */
	if (choose_method_by(context, true, &ignored) != 0 && choose_method(context, &ignored) != 0)
		return NULL;
	json_t *disks = json_array(), *excluded = json_array();
	for (uint32_t i = 0; i < list.count; i++)
		json_array_append_new(disks,
		                      json_pack("{s:I}", "id", (json_int_t)list.disks[i].id));
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&run.vm.needs, &cursor, &need);) {
		if (is_plugged_disk(need) && !backup_list_has(labels, need.label))
			json_array_append_new(
			    disks, json_pack("{s:I}", "id", (json_int_t)disk_id_from(need.source)));
	}
	for (struct bytes item; labels != NULL && list_next(&labels, &item);) {
		say(label, sizeof label, "%.*s", (int)item.size, (const char *)item.data);
		if (has_disk(label))
			json_array_append_new(excluded, json_string(label));
	}
	return json_pack("{s:s, s:o, s:o}", "uuid", list.owner, "disks", disks, "excluded",
	                 excluded);
}

/* ---- a run that waits for its turn ---- */

/* Tells the runs of different jobs and workflows apart. 0: it was given by hand. */
static uint64_t requester(const struct plan_context *context)
{
	if (context->preflight == NULL)
		return 0;
	const struct engine_request *request = &context->preflight->request;
	return request->job[0] != '\0' ? text_hash(request->job, 0) : workflow_parent(&request->id);
}

/* A second run by hand for one guest is refused by the guest's lock instead. */
static bool waits_unlocked(const struct plan_context *context)
{
	struct step_why ignored;
	struct repository repository;
	if (arguments_get(context->arguments, "child") != NULL ||
	    choose_method(context, &ignored) != 0)
		return false;
	return run.method == STOP_AND_READ ||
	       (repository_find(context->view, arguments_get(context->arguments, "repository"),
	                        &repository, &ignored) == 0 &&
	        backup_repository_is_busy(context->view, repository.name) &&
	        (requester(context) != 0 ||
	         backup_refuse_guest(context->view, list.owner, &ignored) == 0));
}

/* A workflow waits for the repository. Only its child chooses a method and locks the guest. */
static int plan_in_turn(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	char key[NAME_MAX_SIZE + 1], subject[OPERATION_SUBJECT_MAX + 1];
	const char *value;
	int r = choose_method(context, why);
	if (r == 0)
		r = plan_destination(context, out, why);
	if (r != 0)
		return r;
	json_t *arguments = json_pack("{s:s}", "child", "yes");
	for (uint32_t cursor = 0; arguments_next(context->arguments, &cursor, key, &value);)
		json_object_set_new(arguments, key, json_string(value));
	say(subject, sizeof subject, "%s on %s", run.place.row->name, run.place.node.name);
	json_t *children =
	    json_pack("[o]", workflow_new_child(run.place.row->name, "backup", "run", arguments));
	say(key, sizeof key, "the backup%s%.0llx", requester(context) != 0 ? " " : "",
	    (unsigned long long)requester(context));
	r = workflow_plan_children(context, key, subject, children, out, why);
	json_decref(children);
	return r;
}

static enum step_verdict allow_child(CONTEXT, const struct engine_request *child,
                                     struct step_why *why)
{
	return STEP_OK;
}

const struct verb verb_backup_in_turn = {.noun = "backup",
                                         .verb = "run",
                                         .variant = "in turn",
                                         .applies = waits_unlocked,
                                         .level = WORKFLOW_LEVEL,
                                         .steps = workflow_steps,
                                         .step_count = 1,
                                         .plan = plan_in_turn,
                                         .rows = backup_workflow_rows,
                                         .workflow = allow_child};

bool backup_is_of_container(const struct plan_context *context)
{
	struct step_why ignored;
	return vm_place_kept(context, &run.place, &ignored) == 0 &&
	       vm_is_container(&run.place.row->uuid);
}

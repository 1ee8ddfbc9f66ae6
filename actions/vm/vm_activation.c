#include "actions/vm/vm_activation.h"

#include <string.h>

#include "actions/programs.h"
#include "actions/storage/lvm.h"
#include "actions/storage/volume_hosts.h"
#include "actions/vm/definition/xml_walk.h"
#include "actions/vm/migration/vm_leave.h"

struct shared_volume {
	char storage[NAME_MAX_SIZE + 1];
	struct lvm_name lvm;
};

struct shared_volumes {
	const struct step_context *context;
	struct vm_uuid machine;
	uint32_t count;
	uint32_t written_count; /* the first ones are named in the ledger's definition */
	bool too_many;
	struct shared_volume list[VM_SHARED_VOLUMES_MAX];
};

/* ---- which volumes ---- */

/* With `group` NULL, finds any shared volume group of this host. */
static bool find_shared_group(CONTEXT, const char *group, struct storage_row *out)
{
	for (uint32_t cursor = 0; storage_next(context->view, &cursor, out);) {
		if (storage_is_shared_group(out) && storage_on(out, context->self) &&
		    (group == NULL || strcmp(out->group, group) == 0))
			return true;
	}
	return false;
}

static void add_path(struct shared_volumes *volumes, const char *path)
{
	struct shared_volume volume;
	struct storage_row storage;
	if (!lvm_name_from_path(path, &volume.lvm) ||
	    !find_shared_group(volumes->context, volume.lvm.group, &storage))
		return;
	for (uint32_t i = 0; i < volumes->count; i++) {
		const struct lvm_name *known = &volumes->list[i].lvm;
		if (strcmp(known->group, volume.lvm.group) == 0 &&
		    strcmp(known->volume, volume.lvm.volume) == 0)
			return;
	}
	memcpy(volume.storage, storage.name, sizeof volume.storage);
	if (volumes->count == VM_SHARED_VOLUMES_MAX)
		volumes->too_many = true;
	else
		volumes->list[volumes->count++] = volume;
}

static void on_definition(void *context, const char *path, const char *attribute, const char *value)
{
	if (attribute != NULL && strstr(path, "domain/devices/disk/") == path &&
	    (strcmp(attribute, "dev") == 0 || strcmp(attribute, "file") == 0))
		add_path(context, value);
}

static bool on_reported(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct shared_volumes *volumes = context;
	struct vm_need need;
	if (!vm_uuid_equal(&vm->uuid, &volumes->machine))
		return false;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && (need.flags & NEED_HISTORY) == 0)
			add_path(volumes, need.source);
	}
	return false;
}

/* The old host's report goes away during a move, so the memo keeps what only that report names. */
static bool remember_resolved(const struct shared_volumes *volumes)
{
	char list[OPERATION_MEMO_MAX + 1] = "";
	for (uint32_t i = volumes->written_count; i < volumes->count; i++) {
		const struct lvm_name *name = &volumes->list[i].lvm;
		size_t used = strlen(list);
		say(list + used, sizeof list - used, "%s/%s,", name->group, name->volume);
	}
	return list[0] == '\0' || memo_set(volumes->context->memo, "lvs", list);
}

static void add_remembered(struct shared_volumes *volumes)
{
	char list[OPERATION_MEMO_MAX + 1], path[OPERATION_MEMO_MAX + 1];
	if (!memo_get(volumes->context->memo, "lvs", list, sizeof list))
		return;
	for (const char *at = list, *end; (end = strchr(at, ',')) != NULL; at = end + 1) {
		say(path, sizeof path, "/dev/%.*s", (int)(end - at), at);
		add_path(volumes, path);
	}
}

static void find_volumes(CONTEXT, struct shared_volumes *out)
{
	struct storage_row storage;
	struct step_why ignored;
	uint64_t version;
	*out = (struct shared_volumes){.context = context};
	const struct vm_row *row = find_shared_group(context, NULL, &storage)
	                               ? vm_row_now(context, &version, &ignored)
	                               : NULL;
	if (row == NULL)
		return;
	out->machine = row->uuid;
	xml_walk(row->definition, on_definition, out, NULL);
	out->written_count = out->count;
	add_remembered(out);
	vm_walk(context->view, on_reported, out);
}

/* ---- when ---- */

/* A mapping made during a change of the metadata could miss it. Creating a volume changes no other.
 */
static enum step_verdict group_settled(CONTEXT, const struct shared_volume *volume,
                                       struct step_why *why)
{
	const struct engine_view *view = context->view;
	char storage[NAME_MAX_SIZE + 1];
	struct registry_row row;
	struct engine_member host;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *other = row.operation;
		unsigned long long number = other->number;
		if (strcmp(other->noun, "volume") != 0 || strcmp(other->verb, "create") == 0 ||
		    !memo_get(other->memo, "storage", storage, sizeof storage) ||
		    strcmp(storage, volume->storage) != 0)
			continue;
		/* An operation that is stuck on a dead host must not block the restart of that
		 * host's machines. */
		bool stuck = other->state == OPERATION_QUEUED;
		for (uint32_t i = 0; i < other->target_count; i++)
			stuck |= !view_member_by_id(view, other->targets[i], &host) ||
			         host.state == UNREACHABLE;
		if (!stuck)
			return verdict_why(
			    why, STEP_WAIT,
			    "operation %llu is changing a volume of '%s': essaim op show %llu",
			    number, storage, number);
	}
	return STEP_OK;
}

/* Two hosts that write to an origin or its snapshots overwrite each other's copied blocks. */
static enum step_verdict snapshots_closed_elsewhere(CONTEXT, const struct shared_volume *volume,
                                                    struct step_why *why)
{
	const struct engine_view *view = context->view;
	struct storage_row storage;
	struct engine_member host;
	bool declared = storage_find(view, volume->storage, &storage, NULL);
	for (uint32_t i = 0; declared && view->member(view->context, i, &host); i++) {
		if (host.id == context->self || host.state == UNREACHABLE ||
		    !storage_on(&storage, host.id))
			continue;
		if (volume_mapping_on(view, &host, volume->lvm.group, volume->lvm.volume)
		        .snapshot_open)
			return verdict_why(
			    why, STEP_WAIT,
			    "a volume and its snapshots work on one host at a time, and '%s' is "
			    "using those of %s/%s: essaim volume list --node %s",
			    host.name, volume->lvm.group, volume->lvm.volume, host.name);
	}
	return STEP_OK;
}

static enum step_verdict any_volume(const struct shared_volumes *volumes, struct step_why *why)
{
	if (volumes->too_many)
		return verdict_why(why, STEP_FAILED,
		                   "a machine can have at most %d shared logical volumes",
		                   VM_SHARED_VOLUMES_MAX);
	return volumes->count > 0 ? STEP_OK : STEP_SKIP;
}

CHECK(vm_may_activate)
{
	struct shared_volumes volumes;
	find_volumes(context, &volumes);
	enum step_verdict verdict = any_volume(&volumes, why);
	for (uint32_t i = 0; verdict == STEP_OK && i < volumes.count; i++) {
		verdict = group_settled(context, &volumes.list[i], why);
		if (verdict == STEP_OK)
			verdict = snapshots_closed_elsewhere(context, &volumes.list[i], why);
	}
	return verdict;
}

CHECK(vm_must_deactivate)
{
	struct shared_volumes volumes;
	if (leave_read(context->memo).proof != LEAVE_ASKED)
		return STEP_SKIP;
	find_volumes(context, &volumes);
	if (!remember_resolved(&volumes))
		return verdict_why(
		    why, STEP_FAILED,
		    "too many of its shared volumes are named indirectly: write them as "
		    "/dev/GROUP/NAME with virsh edit, then run essaim vm adopt");
	return any_volume(&volumes, why);
}

/* ---- the commands ---- */

static bool append_volumes(CONTEXT, struct command_line *out, struct step_why *why)
{
	struct shared_volumes volumes;
	find_volumes(context, &volumes);
	out->program = PROGRAM_LVM_WRITE;
	for (uint32_t i = 0; i < volumes.count; i++)
		command_word(out, "%s/%s", volumes.list[i].lvm.group, volumes.list[i].lvm.volume);
	if (volumes.count == 0)
		verdict_why(why, STEP_FAILED, "its storage is not declared as shared any more");
	return volumes.count > 0;
}

BUILD(vm_activate_volumes)
{
	command_word(out, "activate");
	return append_volumes(context, out, why);
}

BUILD(vm_deactivate_volumes)
{
	command_word(out, "lvchange");
	command_word(out, "--yes");
	command_word(out, "-an");
	return append_volumes(context, out, why);
}

JUDGE(vm_volumes_deactivated)
{
	const char *said = result->err.size > 0 ? (const char *)result->err.data : "";
	if (result->code == 0)
		return STEP_OK;
	said += strspn(said, " ");
	return verdict_why(why, STEP_OK, "a shared volume stays active on its old host: %.*s",
	                   (int)strcspn(said, "\n"), said);
}

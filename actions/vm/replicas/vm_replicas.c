#include "actions/vm/replicas/vm_replicas.h"

#include <string.h>

#include "actions/drbd/drbd_access.h"
#include "actions/storage/drivers/driver.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/vm_rows.h"

#define COMMAND_SIZE 320

/* ---- which resources ---- */

static bool is_needed_disk(const struct vm_need *need)
{
	return need->kind == NEED_DISK && !(need->flags & NEED_HISTORY);
}

bool vm_replicas_include(const struct vm_replicas *replicas, const char *resource)
{
	for (uint32_t i = 0; i < replicas->count; i++) {
		if (strcmp(replicas->disks[i].name, resource) == 0)
			return true;
	}
	return replicas->has_state && strcmp(replicas->state.name, resource) == 0;
}

static void add_disk(const struct engine_view *view, const char *path, struct vm_replicas *out)
{
	struct storage_row storage;
	struct drbd_row resource;
	bool found = drbd_of_path(view, path, &resource, NULL);
	for (uint32_t cursor = 0; !found && storage_next(view, &cursor, &storage);) {
		if (!storage_has(&storage, CAPABILITY_REPLICATED_GROUP) ||
		    !disk_lies_on(&storage, path))
			continue;
		out->on_classic_stack = true;
		found = drbd_find(view, storage.source, &resource, NULL);
	}
	if (!found || vm_replicas_include(out, resource.name))
		return;
	if (out->count == VM_REPLICAS_MAX)
		out->too_many = true;
	else
		out->disks[out->count++] = resource;
}

/* Returns whether the machine has state that only its host stores. */
static bool add_needs(const struct engine_view *view, const struct vm_needs *needs,
                      struct vm_replicas *out)
{
	struct vm_need need;
	bool local_state = false;
	for (uint32_t cursor = 0; vm_needs_next(needs, &cursor, &need);) {
		if (is_needed_disk(&need))
			add_disk(view, need.source, out);
		local_state |= vm_need_is_state(&need) && !need_is_shared(view, &need);
	}
	return local_state;
}

static void add_state(const struct engine_view *view, const struct vm_uuid *uuid,
                      struct vm_replicas *out)
{
	char text[VM_UUID_TEXT], volume[VOLUME_TITLE_MAX + 1];
	vm_uuid_text(uuid, text);
	say(volume, sizeof volume, VM_STATE_VOLUME_PREFIX "%s", text);
	for (uint32_t i = 0; i < out->count && !out->has_state; i++) {
		const struct drbd_row *disk = &out->disks[i];
		if (disk->kind != DRBD_PER_DISK)
			continue;
		out->needs_state = true;
		out->has_state = drbd_of_volume(view, disk->storage, volume, &out->state, NULL) &&
		                 out->state.phase == DRBD_READY;
		say(out->state.storage, sizeof out->state.storage, "%s", disk->storage);
		say(out->state.volume, sizeof out->state.volume, "%s", volume);
	}
}

static bool any_drbd_storage(const struct engine_view *view)
{
	struct storage_row storage;
	for (uint32_t cursor = 0; storage_next(view, &cursor, &storage);) {
		if (storage_is_replicated(&storage))
			return true;
	}
	return false;
}

const struct vm_replicas *vm_replicas_of(const struct engine_view *view, const struct vm_row *row)
{
	static const struct vm_replicas none;
	static struct vm_replicas found;
	struct vm_seen vm;
	if (!any_drbd_storage(view))
		return &none;
	found = none;
	vm_needs_written(row->definition, &vm.needs);
	bool local_state = add_needs(view, &vm.needs, &found);
	if (vm_seen_at_home(view, row, &vm))
		local_state |= add_needs(view, &vm.needs, &found);
	if (local_state)
		add_state(view, &row->uuid, &found);
	return &found;
}

/* Parsing every definition would delay the master when many resources lose their link at once. */
static bool may_use(const struct vm_row *machine, const struct drbd_row *resource)
{
	struct vm_uuid owner;
	char ending[sizeof resource->volume + 1];
	if (replica_state_owner(resource, &owner))
		return vm_uuid_equal(&owner, &machine->uuid);
	say(ending, sizeof ending, "/%s", resource->volume);
	return machine->definition.size > 0 &&
	       memmem(machine->definition.data, machine->definition.size, ending, strlen(ending)) !=
	           NULL;
}

bool vm_uses_replica(const struct engine_view *view, const struct vm_row *machine,
                     const struct drbd_row *resource)
{
	return may_use(machine, resource) &&
	       vm_replicas_include(vm_replicas_of(view, machine), resource->name);
}

bool vm_state_is_replicated(const struct engine_view *view, const struct vm_seen *vm)
{
	struct drbd_row resource;
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (is_needed_disk(&need) && (drbd_of_path(view, need.source, &resource, NULL) ||
		                              storage_ceph_access(view, need.source) != NULL))
			return true;
	}
	return false;
}

bool vm_state_pool(const struct engine_view *view, const struct vm_row *row,
                   char out[DISK_PATH_SIZE])
{
	struct vm_needs needs;
	struct vm_need need;
	bool local_state = false;
	out[0] = '\0';
	vm_needs_written(row->definition, &needs);
	for (uint32_t cursor = 0; vm_needs_next(&needs, &cursor, &need);) {
		local_state |= vm_need_is_state(&need) && !need_is_shared(view, &need);
		if (out[0] == '\0' && is_needed_disk(&need) &&
		    storage_ceph_access(view, need.source) != NULL)
			say(out, DISK_PATH_SIZE, "%.*s", (int)strcspn(need.source, "/"),
			    need.source);
	}
	return local_state && out[0] != '\0' && !vm_replicas_of(view, row)->needs_state;
}

bool replica_state_owner(const struct drbd_row *resource, struct vm_uuid *out)
{
	size_t length = strlen(VM_STATE_VOLUME_PREFIX);
	return strncmp(resource->volume, VM_STATE_VOLUME_PREFIX, length) == 0 &&
	       vm_uuid_parse(resource->volume + length, out);
}

/* ---- where they let it run ---- */

bool vm_replicas_outdated_on(const struct engine_view *view, const struct vm_replicas *replicas,
                             node_id node)
{
	for (uint32_t i = 0; i < replicas->count; i++) {
		int side = drbd_side_of(view, &replicas->disks[i], node);
		if (side >= 0 && replicas->disks[i].copies[side].outdated != 0)
			return true;
	}
	return false;
}

static void object_to_resource(const struct engine_view *view, const struct drbd_row *resource,
                               const struct drbd_use *use, struct step_why *why)
{
	struct drbd_access access = drbd_access_of(view, resource, use);
	if (access.permission == DRBD_DENIED)
		step_why_more(why, access.command, "%s", access.reason);
}

/* A host that is only cut off stays Primary and completes writes that the other side lacks. */
static void object_to_unfenced_host(const struct engine_view *view, const struct vm_row *row,
                                    struct step_why *why)
{
	char command[COMMAND_SIZE];
	struct engine_member host = {0};
	if (leave_proof_of_vm(view, row) != LEAVE_WAITED || leave_surely_off(view, row->node))
		return;
	view_member_by_id(view, view_known_as(view, row->node), &host);
	say(command, sizeof command, "essaim node declare-dead %s --fence", host.name);
	step_why_more(why, command,
	              "it is on a dual-primary DRBD stack, and its host was not fenced");
}

void vm_object_to_replicas(const struct engine_view *view, const struct vm_row *row, node_id node,
                           bool live, struct step_why *why)
{
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	node_id host = view_known_as(view, row->node);
	struct drbd_use use = {DRBD_TO_WRITE, node, .arrives = host != node, .live = live};
	if (replicas->count > 0 && leave_proof_to_start(view, row) == LEAVE_ASKED)
		use.answering_host = host;
	if (replicas->too_many)
		step_why_more(why, "", "a machine can have at most %d disks on DRBD",
		              VM_REPLICAS_MAX);
	for (uint32_t i = 0; i < replicas->count; i++)
		object_to_resource(view, &replicas->disks[i], &use, why);
	if (replicas->has_state)
		object_to_resource(view, &replicas->state, &use, why);
	if (replicas->on_classic_stack && use.arrives)
		object_to_unfenced_host(view, row, why);
}

void vm_object_to_single_copy(const struct engine_view *view, const struct vm_row *row,
                              struct step_why *why)
{
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	char command[COMMAND_SIZE], title[DRBD_TITLE_SIZE];
	for (uint32_t i = 0; i < replicas->count; i++) {
		const struct drbd_row *disk = &replicas->disks[i];
		bool single = disk->disconnected, differs = false, hangs = false;
		for (int side = 0; side < 2; side++) {
			const struct drbd_resource *seen = drbd_reported(
			    view, view_known_as(view, disk->copies[side].node), disk->name);
			struct drbd_local there = drbd_local_of(seen);
			hangs |= seen != NULL && seen->disk_hangs;
			single |= disk->copies[side].outdated != 0 ||
			          (there.up &&
			           !(there.disk == DRBD_DISK_UP_TO_DATE && there.peer_up_to_date));
			differs |= there.up && !there.in_sync;
		}
		drbd_title(disk, title);
		say(command, sizeof command, "essaim drbd %s %s",
		    disk->disconnected ? "connect" : "show", title);
		if (hangs)
			step_why_more(why, command, "a copy of its disk %s does not respond",
			              title);
		else if (single)
			step_why_more(why, command, "its disk %s is not being replicated", title);
		else if (differs)
			step_why_more(why, command, "the copies of its disk %s differ", title);
	}
}

void vm_object_to_restart(const struct engine_view *view, const struct vm_row *row, bool running,
                          struct step_why *why)
{
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	char command[COMMAND_SIZE];
	struct member_view host;
	if (replicas->on_classic_stack &&
	    (view->fence == NULL || view->fence(view->context, row->node, &host) == NULL))
		step_why_more(
		    why, "man essaimd",
		    "it is on a dual-primary DRBD stack, which needs a fence: set 'fence' in "
		    "the essaim.conf of every node");
	if (!running || !replicas->needs_state || replicas->has_state)
		return;
	say(command, sizeof command, "essaim volume create %s/%s " VM_STATE_VOLUME_SIZE,
	    replicas->state.storage, replicas->state.volume);
	step_why_more(why, command,
	              "the volume for its UEFI variables and TPM state does not exist yet");
}

#include "actions/vm/replicas/vm_replicas.h"

#include <string.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/migration/vm_leave.h"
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
		if (storage.type != STORAGE_DRBD_LVM || !disk_lies_on(&storage, path))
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
		if (storage.type == STORAGE_DRBD || storage.type == STORAGE_DRBD_LVM)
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
	size_t length = strlen(resource->volume);
	if (replica_state_owner(resource, &owner))
		return vm_uuid_equal(&owner, &machine->uuid);
	for (size_t at = 0; at + length < machine->definition.size; at++) {
		const char *text = (const char *)machine->definition.data + at;
		if (text[0] == '/' && memcmp(text + 1, resource->volume, length) == 0)
			return true;
	}
	return false;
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
		if (is_needed_disk(&need) && drbd_of_path(view, need.source, &resource, NULL))
			return true;
	}
	return false;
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

bool replica_is_split(const struct engine_view *view, const struct drbd_row *resource)
{
	for (int side = 0; side < 2; side++) {
		const struct drbd_resource *seen = drbd_reported(
		    view, view_known_as(view, resource->copies[side].node), resource->name);
		if (seen != NULL && seen->peer_count > 0 &&
		    (seen->peers[0].said == DRBD_SAID_SPLIT_BRAIN ||
		     seen->peers[0].said == DRBD_SAID_UNRELATED))
			return true;
	}
	return false;
}

struct placement {
	const struct engine_view *view;
	struct engine_member node;
	bool arrives, live;
	node_id answering_host; /* where the machine is placed, if that host answers; else 0 */
};

/* A Secondary calls itself UpToDate for a while after it has been left behind. */
static bool lags_behind_host(const struct placement *p, const struct drbd_row *resource,
                             const struct drbd_local *there)
{
	if (!p->arrives || p->answering_host == 0)
		return false;
	struct drbd_local home =
	    drbd_local_of(drbd_reported(p->view, p->answering_host, resource->name));
	return home.primary &&
	       !(home.peer_up_to_date && there->connected && there->disk == DRBD_DISK_UP_TO_DATE);
}

static void object_to_resource(const struct placement *p, const struct drbd_row *resource,
                               struct step_why *why)
{
	char show[COMMAND_SIZE], recover[COMMAND_SIZE], title[COMMAND_SIZE];
	bool classic = resource->kind == DRBD_CLASSIC;
	int side = drbd_side_of(p->view, resource, p->node.id);
	struct drbd_local there = drbd_local_of(drbd_reported(p->view, p->node.id, resource->name));
	/* While a classic stack is cut in two, each host has the newest data of its own machines.
	 */
	bool keeps_own_data = classic && !p->arrives && there.primary;
	say(show, sizeof show, "essaim drbd show %s", resource->name);
	say(recover, sizeof recover, "essaim drbd recover %s", resource->name);
	if (classic)
		say(title, sizeof title, "DRBD resource '%s'", resource->name);
	else
		say(title, sizeof title, "volume %s/%s", resource->storage, resource->volume);
	if (side < 0)
		step_why_more(
		    why, drbd_orphans(p->view, resource) > 0 ? "essaim help drbd reclaim" : show,
		    "'%s' has no copy of its %s", p->node.name, title);
	else if (resource->phase == DRBD_REMOVING)
		step_why_more(why, "essaim op list", "its %s is being removed", title);
	else if (resource->recovery != 0 || replica_is_split(p->view, resource))
		step_why_more(why, recover, "its %s has a split brain", title);
	else if (drbd_is_uncompared(resource))
		step_why_more(why, show, "the copies of its %s have not been compared yet", title);
	else if (there.diskless && !there.primary)
		step_why_more(why, show, "the disk under its %s on '%s' has failed", title,
		              p->node.name);
	else if (resource->copies[side].outdated != 0 && !keeps_own_data)
		step_why_more(why, show,
		              "the copy of its %s on '%s' is outdated: wait for the resync, or see "
		              "'essaim help drbd use-copy' if the other copy is lost",
		              title, p->node.name);
	else if (p->arrives && there.up && there.disk < DRBD_DISK_CONSISTENT)
		step_why_more(why, show, "the copy of its %s on '%s' is not synchronized yet",
		              title, p->node.name);
	else if ((p->live && !drbd_may_share(&there)) || lags_behind_host(p, resource, &there))
		step_why_more(why, show, "the copies of its %s are not connected and in sync",
		              title);
	else if (classic && p->arrives && !there.primary)
		step_why_more(why, show, "its %s is not Primary on '%s'", title, p->node.name);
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
	struct placement p = {view, {.id = node}, host != node, live, 0};
	if (replicas->count > 0) {
		view_member_by_id(view, node, &p.node);
		p.answering_host = leave_proof_of_vm(view, row) == LEAVE_ASKED ? host : 0;
	}
	if (replicas->too_many)
		step_why_more(why, "", "a machine can have at most %d disks on DRBD",
		              VM_REPLICAS_MAX);
	for (uint32_t i = 0; i < replicas->count; i++)
		object_to_resource(&p, &replicas->disks[i], why);
	if (replicas->has_state)
		object_to_resource(&p, &replicas->state, why);
	if (replicas->on_classic_stack && p.arrives)
		object_to_unfenced_host(view, row, why);
}

void vm_object_to_single_copy(const struct engine_view *view, const struct vm_row *row,
                              struct step_why *why)
{
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	char command[COMMAND_SIZE], title[DRBD_TITLE_SIZE];
	for (uint32_t i = 0; i < replicas->count; i++) {
		const struct drbd_row *disk = &replicas->disks[i];
		bool single = disk->disconnected, differs = false;
		for (int side = 0; side < 2; side++) {
			struct drbd_local there = drbd_local_of(drbd_reported(
			    view, view_known_as(view, disk->copies[side].node), disk->name));
			single |= disk->copies[side].outdated != 0 ||
			          (there.up &&
			           !(there.disk == DRBD_DISK_UP_TO_DATE && there.peer_up_to_date));
			differs |= there.up && !there.in_sync;
		}
		drbd_title(disk, title);
		say(command, sizeof command, "essaim drbd %s %s",
		    disk->disconnected ? "connect" : "show", title);
		if (single)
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

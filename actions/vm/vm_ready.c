#include "actions/vm/vm_ready.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "proto/arguments.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/storage_seen.h"
#include "proto/text.h"
#include "actions/vm/vm_disks.h"
#include "actions/vm/vm_since_boot.h"

struct objections {
	const struct engine_view *view;
	struct engine_member node; /* where it is to run */
	node_id placed;            /* where it is placed: it may be about to leave that ... */
	bool left;                 /* ... and surely does not run there */
	bool shuts_down;           /* it may run there now */
	instant now_wall;
	struct vm_uuid uuid;
	struct vm_definition definition;
	struct step_why *why;
	bool unseen; /* a shared storage of it was not looked at yet */
};

/* ---- its storages ---- */

static _Alignas(16) uint8_t scratch[INVENTORY_SCRATCH]; /* all large, and used for the length of one call */
static struct lvm_head heads[2];
static struct dirs_seen dirs;

static bool fact_of(const struct engine_view *view, node_id node, const char *key, struct bytes *out)
{
	struct fact_view fact;
	if (view->fact == NULL || !view->fact(view->context, node, text_bytes(key), &fact))
		return false;
	*out = fact.value;
	return out->data != NULL;
}

static const struct lvm_head *head_of(const struct engine_view *view, node_id node, struct lvm_head *room)
{
	struct arena arena = {scratch, sizeof scratch, 0};
	struct bytes value;
	return fact_of(view, node, FACT_KEY_LVM, &value) && lvm_head_decode(value, &arena, room) ? room : NULL;
}

static const struct dir_seen *dir_of(const struct engine_view *view, node_id node, const char *storage)
{
	struct arena arena = {scratch, sizeof scratch, 0};
	struct bytes value;
	if (!fact_of(view, node, FACT_KEY_DIRS, &value) || !dirs_decode(value, &arena, &dirs))
		return NULL;
	for (uint32_t i = 0; i < dirs.count; i++) {
		if (strcmp(dirs.list[i].storage, storage) == 0)
			return &dirs.list[i];
	}
	return NULL;
}

/* Which group another of its nodes sees: all of a shared storage must see the same. */
static const struct lvm_uuid *reference_of(const struct objections *o, const struct storage_row *storage)
{
	struct engine_member member;
	for (uint32_t i = 0; storage->shared && o->view->member(o->view->context, i, &member); i++) {
		const struct lvm_uuid *uuid = member.id == o->node.id || !storage_on(storage, member.id)
		                                      ? NULL
		                                      : storage_uuid(storage, head_of(o->view, member.id, &heads[1]));
		if (uuid != NULL)
			return uuid;
	}
	return NULL;
}

/* Its disks are looked at on its node before it starts; whether a shared storage is the same, only facts can say. */
static bool must_be_seen(const struct storage_row *storage)
{
	return storage->shared && storage->type != STORAGE_DRBD_LVM;
}

static void object_to_storage(struct objections *o, const struct storage_row *storage)
{
	char command[NAME_MAX_SIZE + 32];
	struct storage_seen seen;
	node_id node = o->node.id;
	snprintf(command, sizeof command, "essaim storage show %s", storage->name);
	if (!storage_on(storage, node)) {
		step_why_more(o->why, command, "its storage '%s' is not on '%s'", storage->name, o->node.name);
		return;
	}
	struct storage_evidence evidence = {.lvm = head_of(o->view, node, &heads[0]), .dir = dir_of(o->view, node, storage->name)};
	storage_see(storage, &evidence, reference_of(o, storage), &seen);
	if (seen.state == STORAGE_UNSEEN)
		o->unseen = o->unseen || must_be_seen(storage);
	else if (seen.state != STORAGE_FINE)
		step_why_more(o->why, command, "its storage '%s' is %s on '%s': %s", storage->name, storage_state_name(seen.state),
		              o->node.name, seen.why);
}

static bool needs(const struct vm_seen *vm, const struct storage_row *storage)
{
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		if (disk_lies_on(storage, vm->disks[i].source))
			return true;
	}
	return false;
}

static void object_to_storages(struct objections *o)
{
	struct storage_row storage;
	for (uint32_t cursor = 0; storage_next(o->view, &cursor, &storage);) {
		if (needs(&o->definition.vm, &storage))
			object_to_storage(o, &storage);
	}
}

/* ---- other machines, and itself elsewhere ---- */

/* On another host it would find nothing there, or something else of that name. */
static void object_to_own_disks(struct objections *o)
{
	for (uint32_t i = 0; i < o->definition.vm.disk_count; i++) {
		const struct vm_disk *disk = &o->definition.vm.disks[i];
		if (disk->source[0] != '\0' && !disk->removable && !disk_is_shared(o->view, disk->source))
			step_why_more(o->why, "essaim storage list", "its disk %.200s is on no storage that is declared as shared", disk->source);
	}
}

/* Its own host it asks itself, when it is started. */
static void object_to_bridges(struct objections *o)
{
	char command[NAME_MAX_SIZE + 40];
	say(command, sizeof command, "on %s: ip link show type bridge", o->node.name);
	for (uint32_t i = 0; i < o->definition.vm.bridge_count; i++) {
		if (!vm_bridge_on(o->view, o->node.id, o->definition.vm.bridges[i]))
			step_why_more(o->why, command, "there is no bridge '%s' on '%s'", o->definition.vm.bridges[i], o->node.name);
	}
}

/* Was one of these two done with that machine a moment ago? */
static bool was_just(const struct objections *o, const struct engine_member *node, const char *name, const char *verb, const char *other)
{
	char last[OPERATION_WORD_MAX + 1];
	vm_done_lately(o->view, name, node->name, o->now_wall, last);
	return strcmp(last, verb) == 0 || strcmp(last, other) == 0;
}

/* Does another machine that is alive write to one of its disks? What its node told last may be older than its start. */
static void object_to_disks(struct objections *o, const struct engine_member *node, const struct vm_seen *other)
{
	char command[VM_NAME_MAX + 32];
	const struct vm_disk *disk = disk_in_common(o->view, &o->definition.vm, other, node->id == o->node.id);
	if (disk == NULL || leave_surely_off(o->view, node->id) || /* whatever it said last */
	    (!vm_state_alive(other->state) && !was_just(o, node, other->name, "start", "resume")))
		return;
	snprintf(command, sizeof command, "essaim vm show %s", other->name);
	step_why_more(o->why, command, "its disk %.200s is in use by '%s' on '%s'", disk->source, other->name, node->name);
}

static bool has_disk(const struct vm_seen *vm, const struct vm_disk *wanted)
{
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		if (strcmp(vm->disks[i].target, wanted->target) == 0 && strcmp(vm->disks[i].source, wanted->source) == 0)
			return true;
	}
	return wanted->removable;
}

/* It would start elsewhere without a disk, or with an old one: somebody has changed it past us. */
static void object_to_changes(struct objections *o, const struct engine_member *node, const struct vm_seen *there)
{
	const struct vm_seen *kept = &o->definition.vm;
	char command[VM_NAME_MAX + 32];
	bool same = true;
	for (uint32_t i = 0; i < there->disk_count; i++)
		same = same && has_disk(kept, &there->disks[i]);
	for (uint32_t i = 0; i < kept->disk_count; i++)
		same = same && has_disk(there, &kept->disks[i]);
	snprintf(command, sizeof command, "essaim vm adopt %s", there->name);
	if (!same)
		step_why_more(o->why, command, "its disks were changed on '%s', and the cluster keeps them as they were", node->name);
}

static bool consider(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct objections *o = context;
	char command[VM_NAME_MAX + NAME_MAX_SIZE + 32];
	if (vm_uuid_equal(&vm->uuid, &o->uuid) && node->id == o->placed && node->id != o->node.id && !o->left)
		object_to_changes(o, node, vm);
	if (!vm_uuid_equal(&vm->uuid, &o->uuid)) {
		object_to_disks(o, node, vm);
	} else if (!vm_state_alive(vm->state)) {
		return false;
	} else if (leave_surely_off(o->view, node->id) || (node->id == o->placed && o->left)) {
		return false;
	} else if (node->id == o->placed && node->id != o->node.id && (o->shuts_down || was_just(o, node, vm->name, "shutdown", "stop"))) {
		return false; /* that host is asked, and refuses if it runs */
	} else if (node->id == o->placed && node->id != o->node.id) {
		snprintf(command, sizeof command, "essaim vm shutdown %s", vm->name);
		step_why_more(o->why, command, "it is %s on '%s'", vm_state_name(vm->state), node->name);
	} else if (node->id != o->placed) {
		snprintf(command, sizeof command, "on %s: virsh shutdown %s", node->name, vm->name);
		step_why_more(o->why, command, "it is %s on '%s', where it is not placed", vm_state_name(vm->state), node->name);
	}
	return false;
}

/* ---- all ---- */

static struct objections objections;

static struct objections *begin(const struct engine_view *view, const struct vm_row *row, struct step_why *why)
{
	struct objections *o = &objections;
	o->view = view;
	o->uuid = row->uuid;
	o->placed = row->node;
	o->left = leave_proof_of_vm(view, row) > LEAVE_ASKED;
	o->why = why;
	o->unseen = false;
	why->text[0] = '\0';
	vm_definition_read(row->definition, &o->definition);
	return o;
}

int vm_startable(const struct plan_context *context, const struct vm_place *place, struct step_why *why)
{
	struct objections *o = begin(context->view, place->row, why);
	o->node = place->node;
	o->now_wall = context->now_wall;
	o->shuts_down = place->shuts_down;
	vm_walk(context->view, consider, o);
	object_to_storages(o);
	if (o->placed != o->node.id) {
		object_to_own_disks(o);
		object_to_bridges(o);
	}
	return why->text[0] == '\0' ? 0 : -EBUSY;
}

bool vm_locks_disks(const struct engine_view *view, const struct vm_place *place, struct operation_plan *out)
{
	struct step_why none;
	return disks_lock(view, &begin(view, place->row, &none)->definition.vm, place->node.id, &out->locks);
}

CHECK(vm_may_start)
{
	static struct vm_kept kept;
	char name[VM_NAME_MAX + 1] = "";
	enum step_verdict verdict = vm_placed_here(context, why);
	memo_get(context->memo, "name", name, sizeof name);
	if (verdict != STEP_OK || !vm_find(context->view, name, &kept, NULL))
		return verdict;
	if (vm_armed(&kept.row) && vm_guarded(context, why) != STEP_OK)
		return STEP_WAIT;
	struct objections *o = begin(context->view, &kept.row, why);
	if (!view_member_by_id(context->view, context->self, &o->node))
		return STEP_OK;
	object_to_storages(o);
	if (why->text[0] != '\0') { /* it may just have been mounted; said in one sentence */
		memmove(why->text, why->text + 1, strlen(why->text));
		why->text[strcspn(why->text, "\t\n")] = '\0';
		return STEP_WAIT;
	}
	return o->unseen ? verdict_why(why, STEP_WAIT, "its storage was not looked at yet here") : STEP_OK;
}

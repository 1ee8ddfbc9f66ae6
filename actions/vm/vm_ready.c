#include "actions/vm/vm_ready.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/network/networks.h"
#include "actions/vm/vm_still_runs.h"
#include "actions/vm/vm_unreported.h"
#include "proto/text/arguments.h"
#include "actions/storage/storage_rows.h"
#include "actions/storage/storage_seen.h"
#include "proto/text/text.h"
#include "actions/vm/ceph_volumes.h"
#include "actions/vm/internal_disks.h"
#include "actions/vm/verb_vm_sync.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/drbd/drbd_rows.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "proto/text/shell.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/attachments/attachment_plan.h"
#include "actions/vm/ha/vm_wanted.h"

struct objections {
	const struct engine_view *view;
	struct engine_member node; /* where it is to run */
	node_id placed;            /* where it is placed: it may be about to leave that ... */
	bool left;                 /* ... and surely does not run there */
	bool shuts_down;           /* it may run there now */
	const struct plan_context *plan; /* NULL in a step */
	struct vm_uuid uuid;
	struct vm_seen vm; /* vm_described */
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
	return storage->shared && !storage_is_replicated(storage);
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
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (vm_need_has_path(&need) && vm_need_at_next_start(&need) && !(need.flags & NEED_OPTIONAL) &&
		    disk_lies_on(storage, need.source))
			return true;
	}
	return false;
}

static void object_to_storages(struct objections *o)
{
	struct storage_row storage;
	for (uint32_t cursor = 0; storage_next(o->view, &cursor, &storage);) {
		if (needs(&o->vm, &storage))
			object_to_storage(o, &storage);
	}
}

/* ---- other machines, and itself elsewhere ---- */

/* The old host cannot be asked, so its last report decides. The new host resolves the definition again. */
static void object_to_failover(struct objections *o, const struct vm_row *row, bool without_state)
{
	char command[SHELL_WORD_SIZE + NAME_MAX_SIZE + 64];
	struct step_why state = {""};
	bool checked_there = vm_moves_whole(o->view, o->node.id);
	if (o->vm.needs.state == NEEDS_RESOLVED || !checked_there)
		vm_object_to_local(o->view, &o->vm, PORTABLE_DISKS | (checked_there ? 0 : PORTABLE_UNDERSTOOD), o->why);
	if (!without_state && o->vm.needs.state != NEEDS_PARTIAL)
		vm_object_to_local(o->view, &o->vm, PORTABLE_STATE, &state);
	say(command, sizeof command, "essaim vm start %s --on %s --without-state", SHELL_WORD(row->name), o->node.name);
	if (state.text[0] != '\0')
		step_why_more(o->why, command, "only its old host has its UEFI variables or TPM state; without them the guest may not boot "
		                               "or unlock its disks");
}

/* Its own host it asks itself, when it is started. */
static void object_to_bridges(struct objections *o)
{
	char command[NAME_MAX_SIZE + 40];
	say(command, sizeof command, "on %s: ip link show type bridge", o->node.name);
	struct vm_need need;
	for (uint32_t cursor = 0; vm_needs_next(&o->vm.needs, &cursor, &need);) {
		if (need.kind == NEED_BRIDGE && !vm_bridge_on(o->view, o->node.id, need.source))
			step_why_more(o->why, command, "there is no %s on '%s'", network_describe_need(o->view, need.source), o->node.name);
	}
}

static bool is_outdated(const struct objections *o, const struct engine_member *node, const struct vm_seen *vm)
{
	static struct vm_kept kept; /* large, and used for the length of one call */
	return leave_surely_off(o->view, node->id) ||
	       (vm_find_by_uuid(o->view, &vm->uuid, &kept) && vm_report_is_outdated(o->view, node, &kept.row));
}

/* Does another machine that is alive write to one of its disks? What its node told last may be older than its start. */
static void object_to_disks(struct objections *o, const struct engine_member *node, const struct vm_seen *other)
{
	char command[SHELL_WORD_SIZE + 32];
	const char *disk = disk_in_common(o->view, &o->vm, other, node->id == o->node.id);
	if (disk == NULL || is_outdated(o, node, other) || /* whatever it said last */
	    !vm_may_hold_disks(o->plan, node, other))
		return;
	snprintf(command, sizeof command, "essaim vm show %s", SHELL_WORD(other->name));
	step_why_more(o->why, command, "its disk %.200s is in use by '%s' on '%s'", disk, other->name, node->name);
	o->why->cause = CAUSE_IN_USE;
}

static bool has_disk(const struct vm_seen *vm, const struct vm_disk *wanted)
{
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		if (strcmp(vm->disks[i].target, wanted->target) == 0 && strcmp(vm->disks[i].source, wanted->source) == 0)
			return true;
	}
	return wanted->removable;
}

/* A host of an older release reports no digest, only disks. */
static bool was_edited(const struct vm_row *row, const struct vm_seen *there)
{
	struct vm_definition kept;
	bool same = true;
	if (there->digest != 0)
		return there->digest != vm_digest(row->definition);
	vm_definition_read(row->definition, &kept);
	for (uint32_t i = 0; i < there->disk_count; i++)
		same = same && has_disk(&kept.vm, &there->disks[i]);
	for (uint32_t i = 0; i < kept.vm.disk_count; i++)
		same = same && has_disk(there, &kept.vm.disks[i]);
	return !same;
}

/* During a rolling upgrade a move takes nothing along but the ledger's definition. */
static void object_to_plain_move(struct objections *o, const struct vm_row *row)
{
	char command[SHELL_WORD_SIZE + 32];
	struct vm_seen there;
	struct vm_need nvram;
	vm_object_to_local(o->view, &o->vm, PORTABLE_DISKS | PORTABLE_UNDERSTOOD, o->why);
	vm_object_to_history(&o->vm, o->why);
	if (vm_needs_find(&o->vm.needs, NEED_TPM, NULL) || (vm_needs_find(&o->vm.needs, NEED_NVRAM, &nvram) && !need_is_shared(o->view, &nvram)))
		step_why_more(o->why, "essaim node list", "its UEFI variables or TPM state cannot be moved before every member runs this version of essaim");
	say(command, sizeof command, "essaim vm adopt %s", SHELL_WORD(row->name));
	if (vm_seen_at_home(o->view, row, &there) && was_edited(row, &there))
		step_why_more(o->why, command, "its definition was changed in libvirt, and the cluster has not recorded that");
}

static bool consider(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct objections *o = context;
	char command[SHELL_WORD_SIZE + NAME_MAX_SIZE + 32];
	if (!vm_uuid_equal(&vm->uuid, &o->uuid)) {
		object_to_disks(o, node, vm);
	} else if (!vm_state_alive(vm->state)) {
		return false;
	} else if (is_outdated(o, node, vm) || (node->id == o->placed && o->left)) {
		return false;
	} else if (node->id == o->placed && node->id != o->node.id &&
	           (o->shuts_down || vm_state_lately(o->view, vm, node->name, o->plan->now_wall) == VM_OFF ||
	            !vm_still_runs(o->plan, node, &vm->uuid))) {
		return false; /* that host is asked, and refuses if it runs */
	} else if (node->id == o->placed && node->id != o->node.id) {
		snprintf(command, sizeof command, "essaim vm shutdown %s", SHELL_WORD(vm->name));
		step_why_more(o->why, command, "it is %s on '%s'", vm_state_name(vm->state), node->name);
		o->why->cause = CAUSE_RUNNING;
	} else if (node->id != o->placed && vm_still_runs(o->plan, node, &vm->uuid)) {
		snprintf(command, sizeof command, "on %s: virsh shutdown %s", node->name, SHELL_WORD(vm->name));
		step_why_more(o->why, command, "it is %s on '%s', where it is not placed", vm_state_name(vm->state), node->name);
		o->why->cause = CAUSE_RUNNING;
	}
	return false;
}

/* ---- all ---- */

static struct objections objections;

static struct objections *begin(const struct engine_view *view, const struct vm_row *row, struct step_why *why)
{
	struct objections *o = &objections;
	o->view = view;
	o->plan = NULL;
	o->uuid = row->uuid;
	o->placed = row->node;
	o->left = leave_proof_to_start(view, row) > LEAVE_ASKED;
	o->why = why;
	o->unseen = false;
	why->text[0] = '\0';
	vm_described(view, row, &o->vm);
	return o;
}

bool vm_moves_whole(const struct engine_view *view, node_id to)
{
	struct vm_head head;
	return view_level(view) >= VM_SYNC_LEVEL && vm_head_of(view, to, &head) && head.describes;
}

int vm_startable(const struct plan_context *context, const struct vm_place *place, struct step_why *why)
{
	struct objections *o = begin(context->view, place->row, why);
	o->node = place->node;
	o->plan = context;
	o->shuts_down = place->shuts_down;
	vm_walk_with_unreported(context->view, consider, o);
	object_to_storages(o);
	vm_object_to_replicas(o->view, place->row, o->node.id, false, why);
	vm_object_to_internal_disks(o->view, &o->vm, o->node.id, why);
	attachments_object(o->view, place->row, o->node.id, why);
	if (o->placed != o->node.id) {
		if (o->left)
			object_to_failover(o, place->row, arguments_get(context->arguments, "without_state") != NULL);
		else if (!vm_moves_whole(o->view, o->node.id))
			object_to_plain_move(o, place->row);
		else if (o->vm.needs.state == NEEDS_RESOLVED) /* the steps ask its host for the rest */
			vm_object_to_local(o->view, &o->vm, PORTABLE_DISKS, why);
		object_to_bridges(o);
	}
	return why->text[0] == '\0' ? 0 : -EBUSY;
}

void vm_object_to_migration(const struct plan_context *context, const struct vm_place *place, const struct vm_seen *vm, struct step_why *why)
{
	struct objections *o = begin(context->view, place->row, why);
	o->vm = *vm;
	o->node = place->node;
	o->plan = context;
	o->shuts_down = true;
	attachments_object(o->view, place->row, o->node.id, why);
	vm_walk_with_unreported(context->view, consider, o);
	object_to_storages(o);
	object_to_bridges(o);
}

enum step_verdict vm_storages_observed(const struct engine_view *view, node_id node, const struct vm_seen *vm, struct step_why *why)
{
	struct objections o = {.view = view, .vm = *vm, .why = why};
	why->text[0] = '\0';
	if (!view_member_by_id(view, node, &o.node))
		return verdict_why(why, STEP_FAILED, "the node is no longer a member");
	object_to_storages(&o);
	if (why->text[0] != '\0')
		return STEP_FAILED;
	return o.unseen ? verdict_why(why, STEP_WAIT, "'%s' has not checked the machine's storage yet: essaim storage list", o.node.name) : STEP_OK;
}

bool vm_has_surroundings(const struct engine_view *view, const struct engine_member *node, const struct vm_seen *vm)
{
	struct step_why why = {""};
	struct objections o = {.view = view, .node = *node, .vm = *vm, .why = &why};
	object_to_storages(&o);
	object_to_bridges(&o);
	return why.text[0] == '\0' && !o.unseen;
}

bool vm_locks_disks(const struct engine_view *view, const struct vm_place *place, struct operation_plan *out)
{
	struct step_why none;
	return disks_lock(view, &begin(view, place->row, &none)->vm, place->node.id, &out->locks);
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
	/* A revert or a restore may just have changed the tags that the start compares. */
	if (ceph_volumes_any(context->view, context->self, &kept.row) && !vm_ledger_follows(context))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	struct objections *o = begin(context->view, &kept.row, why);
	if (!view_member_by_id(context->view, context->self, &o->node))
		return STEP_OK;
	object_to_storages(o);
	if (why->text[0] != '\0') { /* it may just have been mounted; said in one sentence */
		memmove(why->text, why->text + 1, strlen(why->text));
		why->text[strcspn(why->text, "\t\n")] = '\0';
		return STEP_WAIT;
	}
	return o->unseen ? verdict_why(why, STEP_WAIT, "this node has not checked the machine's storage yet") : STEP_OK;
}

bool vm_copy_in_doubt(const struct engine_view *view, const struct vm_row *row, uint64_t generation)
{
	if (generation < 2)
		return false;
	const struct vm_replicas *replicas = vm_replicas_of(view, row);
	struct engine_member host;
	for (const struct drbd_row *disk = replicas->disks;
	     disk < replicas->disks + replicas->count; disk++) {
		for (int side = 0; side < 2; side++) {
			if (disk->copies[side].outdated == 0 &&
			    !drbd_member(view, disk, side, &host))
				return true;
		}
	}
	return false;
}

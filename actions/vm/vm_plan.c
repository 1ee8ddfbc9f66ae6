#include "actions/vm/vm_plan.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "actions/vm/history/interruption.h"
#include "actions/vm/replicas/fast_failover.h"
#include "actions/vm/ha/placement_rule.h"
#include "proto/text/arguments.h"
#include "actions/vm/ha/ability.h"
#include "actions/vm/ha/host_rows.h"
#include "actions/vm/rekeyed_rows.h"
#include "actions/vm/verb_vm_many.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "actions/view_names.h"
#include "actions/vm/ha/vm_since_boot.h"

#define NO_NAME "'%.120s' is not a valid name: use letters, digits and + _ . -, and do not begin with . or -"

static struct vm_kept kept; /* large, and used for the length of one plan */

/* ---- the node ---- */

/* Can anything be done to a machine there? */
static int node_serves(const struct plan_context *context, const struct engine_member *node, const struct vm_uuid *guest,
                       struct step_why *why)
{
	if (node->state == UNREACHABLE) {
		verdict_why(why, STEP_FAILED, "'%s' does not answer, and the command has to run there: essaim node show %s", node->name,
		            node->name);
		if (view_is_declared_dead(context->view, node->id))
			say_more(why->text, sizeof why->text, "a guest on shared storage can leave a dead host: essaim help vm migrate");
		return -EHOSTUNREACH;
	}
	enum inventory_state state = vm_driver_of(context->view, node->id, vm_is_container(guest));
	switch (state) {
	case INVENTORY_SEEN:
		return 0;
	case INVENTORY_NONE:
	case INVENTORY_UNKNOWN:
	case INVENTORY_STUCK:
		vm_driver_explain(state, vm_is_container(guest), node->name, why->text, sizeof why->text);
		why->cause = CAUSE_OTHER;
		break;
	case INVENTORY_BLIND:
	case INVENTORY_STATES:
		verdict_why(why, STEP_FAILED, "'%s' does not report its libvirt state: its essaimd needs essaim-hand, and [storage] observe = yes",
		            node->name);
		break;
	}
	return -EHOSTUNREACH;
}

int vm_host_named(const struct plan_context *context, const char *name, const struct vm_uuid *guest, struct engine_member *out,
                  struct step_why *why)
{
	if (!view_member_by_name(context->view, name, out))
		return refuse_unknown_node(context->view, name, why);
	int r = node_serves(context, out, guest, why);
	if (r == 0 && member_lacks(context->view, out->id, ABILITY_OPERATE)) {
		verdict_why(why, STEP_FAILED, "'%s' cannot write to its data folder: essaim doctor", out->name);
		return -EBUSY;
	}
	return r < 0 ? r : host_takes(context->view, out, why);
}

/* A host records that its guest has stopped, and gives up its permit. */
static bool only_stops(const struct plan_context *context)
{
	static const char *const names[] = {"stop", "shutdown", "record", "disarm"};
	for (size_t i = 0; context->verb != NULL && i < sizeof names / sizeof names[0]; i++) {
		if (strcmp(context->verb, names[i]) == 0)
			return true;
	}
	return false;
}

int vm_place_kept(const struct plan_context *context, struct vm_place *out, struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	memset(out, 0, sizeof *out);
	if (vm_many_named(context->arguments)) { /* Below wire version 5 no variant applies. */
		verdict_why(why, STEP_FAILED, "name one machine: several need every member to run this version of essaim");
		return -EPROTO;
	}
	if (!vm_find(context->view, name, &kept, &out->version))
		return refuse_unknown_vm(context->view, name, why);
	out->row = &kept.row;
	if (!view_member_by_id(context->view, kept.row.node, &out->node))
		out->node.id = 0;
	int r = rekeyed_refuse(context->view, kept.row.node, why);
	return r < 0 || only_stops(context) ? r : revert_refuse_interrupted(context->view, out->row, why);
}

int vm_place_of(const struct plan_context *context, struct vm_place *out, struct step_why *why)
{
	int r = vm_place_kept(context, out, why);
	if (r < 0)
		return r;
	if (out->node.id != 0)
		return node_serves(context, &out->node, &out->row->uuid, why);
	verdict_why(why, STEP_FAILED, "its node is no longer a member. If that host has joined again: essaim vm adopt %s --node NODE; otherwise: "
	            "essaim vm start %s --on NODE", SHELL_WORD(out->row->name), SHELL_WORD(out->row->name));
	return -EHOSTUNREACH;
}

/* It is placed on `place->node`; may it leave that for another one? */
static int leave(const struct plan_context *context, struct vm_place *place, struct step_why *why)
{
	char id[17];
	node_id_format(place->row->node, id);
	bool starts = context->verb != NULL && strcmp(context->verb, "start") == 0;
	place->leaves = (starts ? leave_proof_to_start : leave_proof_of_vm)(context->view, place->row);
	if (place->leaves == LEAVE_ASKED)
		return node_serves(context, &place->node, &place->row->uuid, why);
	if (place->leaves != LEAVE_NOT)
		return 0;
	if (place->node.id != 0)
		verdict_why(why, STEP_FAILED, "its host '%s' does not answer, so the machine may still be running there. If you are sure that the host is "
		            "off: essaim node declare-dead %s", place->node.name, place->node.name);
	else
		verdict_why(why, STEP_FAILED, "its node is no longer a member, and the machine may still be running there. If that host has joined again: "
		            "essaim vm adopt %s --node NODE. If you are sure that it is off: essaim node declare-dead %s", SHELL_WORD(place->row->name), id);
	return -EHOSTUNREACH;
}

int vm_place_at(const struct plan_context *context, const struct engine_member *node, struct vm_place *place, struct step_why *why)
{
	int r = placement_check(context->view, place->row, node, why);
	place->leaves = LEAVE_NOT;
	place->shuts_down = arguments_get(context->arguments, "shutdown") != NULL;
	if (!view_member_by_id(context->view, place->row->node, &place->node))
		place->node.id = 0;
	if (r == 0 && node->id != place->row->node)
		r = leave(context, place, why);
	if (r < 0)
		return r;
	place->node = *node;
	r = node_serves(context, node, &place->row->uuid, why);
	return r < 0 ? r : host_takes(context->view, node, why);
}

int vm_place_on(const struct plan_context *context, struct vm_place *out, struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "on");
	struct engine_member node;
	int r = name == NULL ? vm_place_of(context, out, why) : vm_place_kept(context, out, why);
	if (name == NULL && r == -EHOSTUNREACH && out->node.state == UNREACHABLE)
		verdict_why(why, STEP_FAILED, "its host '%s' does not answer; to start it on another node: essaim vm start %s --on NODE",
		            out->node.name, SHELL_WORD(out->row->name));
	if (name == NULL)
		return r < 0 ? r : host_takes(context->view, &out->node, why);
	if (r == 0 && !view_member_by_name(context->view, name, &node))
		return refuse_unknown_node(context->view, name, why);
	return r < 0 ? r : vm_place_at(context, &node, out, why);
}

/* ---- a new one ---- */

struct search {
	const struct vm_seen *wanted;
	struct engine_member node; /* where it is */
	struct vm_seen found;
	node_id only; /* only there; 0: anywhere */
};

static bool same_uuid(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct search *s = context;
	if (!vm_uuid_equal(&vm->uuid, &s->wanted->uuid) || (s->only != 0 && s->only != node->id))
		return false;
	s->node = *node;
	s->found = *vm;
	return true;
}

static bool same_name(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct search *s = context;
	s->found.uuid = vm->uuid;
	return node->id == s->only && strcmp(vm->name, s->wanted->name) == 0 && !vm_uuid_equal(&vm->uuid, &s->wanted->uuid);
}

/* Has that node another machine of that name, which is not ours? What it told last may be older than that we let go of the name. */
static int free_there(const struct plan_context *context, const struct engine_member *node, const struct vm_seen *wanted,
                      struct step_why *why)
{
	struct search search = {.wanted = wanted, .only = node->id};
	char last[OPERATION_WORD_MAX + 1];
	if (!vm_walk(context->view, same_name, &search))
		return 0;
	vm_done_lately(context->view, wanted->name, &search.found.uuid, node->name, context->now_wall, last);
	if (strcmp(last, "undefine") == 0 || strcmp(last, "delete") == 0 || strcmp(last, "rename") == 0 ||
	    vm_undone_lately(context->view, wanted->name, &search.found.uuid, node->name, context->now_wall))
		return 0;
	verdict_why(why, STEP_FAILED, "'%s' has another machine called '%s'; on that node: virsh domrename %s NEW", node->name, wanted->name,
	            SHELL_WORD(wanted->name));
	return -EEXIST;
}

int vm_name_free_on(const struct plan_context *context, const struct engine_member *node, const struct vm_row *row, struct step_why *why)
{
	struct vm_seen wanted = {.uuid = row->uuid};
	memcpy(wanted.name, row->name, sizeof wanted.name);
	return free_there(context, node, &wanted, why);
}

/* Where it is already, where it was said, or where the command was given. */
static int take_node(const struct plan_context *context, const struct search *there, bool is_there, struct engine_member *out,
                     struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "node");
	if (name != NULL && !view_member_by_name(context->view, name, out))
		return refuse_unknown_node(context->view, name, why);
	if (name == NULL && is_there)
		*out = there->node;
	else if (name == NULL && !view_member_by_id(context->view, context->from, out))
		return refuse_unknown_node(context->view, "", why);
	if (is_there && out->id != there->node.id) {
		verdict_why(why, STEP_FAILED, "the machine is already defined on '%s': omit --node, or on that node: virsh undefine %s",
		            there->node.name, SHELL_WORD(there->found.name));
		return -EEXIST;
	}
	return 0;
}

static int not_ours_yet(const struct engine_view *view, const struct vm_definition *definition, struct step_why *why)
{
	const struct vm_seen *vm = &definition->vm;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);) {
		if (strcmp(kept.row.name, vm->name) != 0 && !(definition->has_uuid && vm_uuid_equal(&kept.row.uuid, &vm->uuid)))
			continue;
		verdict_why(why, STEP_FAILED, "essaim already manages a virtual machine '%s'%s: essaim vm show %s", kept.row.name,
		            strcmp(kept.row.name, vm->name) != 0 ? ", with the same uuid" : "", SHELL_WORD(kept.row.name));
		return -EEXIST;
	}
	char uuid[VM_UUID_TEXT];
	vm_uuid_text(&vm->uuid, uuid);
	return definition->has_uuid ? revert_refuse_owner(view, uuid, why) : 0;
}

int vm_definition_kept(const struct engine_view *view, const struct vm_definition *definition, struct step_why *why)
{
	uint32_t most = view_level(view) >= VM_EDIT_LEVEL ? VM_DISKS_MAX : VM_LISTED_DISKS_MAX;
	if (definition->too_long)
		verdict_why(why, STEP_FAILED, "its name is longer than %d bytes (virsh domrename), or a disk's path longer than %d", VM_NAME_MAX, VM_PATH_MAX);
	else if (definition->disk_count > most)
		verdict_why(why, STEP_FAILED, "it has %u disks, but a managed machine can have at most %u; detach some with virsh detach-disk",
		            definition->disk_count, most);
	else
		return 0;
	return -EINVAL;
}

/* Members before level 5 cannot read a record with a name that `vm create` would refuse. */
static int name_recordable(const struct engine_view *view, const char *name, struct step_why *why)
{
	if (vm_name_legal(name) || (vm_name_adoptable(name) && view_level(view) >= 5))
		return 0;
	verdict_why(why, STEP_FAILED, "essaim cannot record the name '%s'%s. To rename the machine on its host: virsh domrename -- %s NEW", name,
	            vm_name_adoptable(name) ? " before every member runs this version" : ": it is empty, contains '/' or begins with '-'",
	            SHELL_WORD(name));
	return -EINVAL;
}

static int understand(const struct plan_context *context, struct vm_definition *out, struct step_why *why)
{
	const char *wrong = vm_definition_read(context->blob, out);
	if (context->blob.size == 0 || context->blob.size > VM_DEFINITION_MAX - 64) /* a uuid may come to it */
		verdict_why(why, STEP_FAILED, "a definition must have 1 to %d bytes, but this one has %zu", VM_DEFINITION_MAX - 64, context->blob.size);
	else if (wrong != NULL)
		verdict_why(why, STEP_FAILED, "the XML is not a valid libvirt domain definition: %s", wrong);
	else if (vm_is_container(&out->vm.uuid) && view_level(context->view) < VM_CONTAINER_LEVEL)
		verdict_why(why, STEP_FAILED, "containers need every member to run this version of essaim: essaim node list");
	else if (vm_definition_kept(context->view, out, why) < 0)
		return -EINVAL;
	else
		return name_recordable(context->view, out->vm.name, why);
	return -EINVAL;
}

int vm_place_new(const struct plan_context *context, struct vm_definition *definition, struct vm_place *out, struct step_why *why)
{
	struct search search = {.wanted = &definition->vm};
	memset(out, 0, sizeof *out);
	int r = understand(context, definition, why);
	if (r == 0)
		r = not_ours_yet(context->view, definition, why);
	bool there = r == 0 && definition->has_uuid && vm_walk(context->view, same_uuid, &search);
	if (r == 0)
		r = take_node(context, &search, there, &out->node, why);
	if (r == 0)
		r = vm_driver_check(context->view, &out->node, &definition->vm.uuid, why);
	if (r == 0)
		r = node_serves(context, &out->node, &definition->vm.uuid, why);
	if (r == 0)
		r = host_takes(context->view, &out->node, why);
	return r < 0 ? r : free_there(context, &out->node, &definition->vm, why);
}

int vm_name_free(const struct plan_context *context, const struct vm_place *place, const char *name, struct step_why *why)
{
	if (vm_name_legal(name))
		return vm_name_unused(context, place, name, why);
	verdict_why(why, STEP_FAILED, NO_NAME, name);
	return -EINVAL;
}

int vm_name_unused(const struct plan_context *context, const struct vm_place *place, const char *name, struct step_why *why)
{
	static struct vm_kept other;
	struct vm_seen wanted = {.uuid = place->row->uuid};
	if (name_recordable(context->view, name, why) < 0)
		return -EINVAL;
	if (vm_find(context->view, name, &other, NULL)) {
		verdict_why(why, STEP_FAILED, "essaim already manages a virtual machine '%s': essaim vm show %s", name, SHELL_WORD(name));
		return -EEXIST;
	}
	memcpy(wanted.name, name, strlen(name));
	return free_there(context, &place->node, &wanted, why);
}

/* ---- the plan ---- */

int vm_plan(const struct vm_place *place, const char *name, const struct vm_uuid *uuid, struct operation_plan *out,
            struct step_why *why)
{
	char lock[VM_NAME_MAX + 4], text[VM_UUID_TEXT];
	snprintf(lock, sizeof lock, "vm %s", name);
	vm_uuid_text(uuid, text);
	if (place->leaves == LEAVE_ASKED)
		out->targets[out->target_count++] = place->row->node;
	out->targets[out->target_count++] = place->node.id;
	say(out->subject, sizeof out->subject, "%s on %s", name, place->node.name);
	if (locks_add(&out->locks, false, lock) && locks_add(&out->locks, false, text) && memo_set(out->memo, "name", name) && memo_set(out->memo, "uuid", text) &&
	    (place->leaves == LEAVE_NOT ||
	     leave_write(out->memo, &(struct leave_note){place->leaves, place->row->node, place->row->home})))
		return 0;
	verdict_why(why, STEP_FAILED, "its name is too long");
	return -ENAMETOOLONG;
}

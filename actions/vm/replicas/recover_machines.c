#include "actions/vm/replicas/recover_machines.h"

#include <string.h>

#include "actions/drbd/split_state.h"
#include "actions/storage/lvm.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_rows.h"

struct search {
	const struct engine_view *view;
	const struct drbd_row *row;
	struct resource_machines *found;
};

/* False: the path does not lie on the resource. */
static bool volume_on(const struct drbd_row *row, const char *path, char out[VOLUME_NAME_MAX + 1])
{
	char device[32], link[VM_PATH_MAX + 1];
	struct lvm_name lvm;
	say(device, sizeof device, "/dev/drbd%u", row->minor);
	say(link, sizeof link, STORAGE_DRBD_LINKS "/%s/%s", row->storage, row->volume);
	if (strcmp(path, device) == 0 || strcmp(path, link) == 0)
		say(out, VOLUME_NAME_MAX + 1, "%s",
		    row->kind == DRBD_PER_DISK ? row->volume : row->name);
	else if (lvm_name_from_path(path, &lvm) && strcmp(lvm.group, row->group) == 0)
		say(out, VOLUME_NAME_MAX + 1, "%s", lvm.volume);
	else
		return false;
	return true;
}

static void list_volumes(const struct drbd_row *row, const struct vm_seen *vm, char *out,
                         size_t size)
{
	char volume[VOLUME_NAME_MAX + 1];
	struct vm_uuid owner;
	struct vm_need need;
	out[0] = '\0';
	if (replica_state_owner(row, &owner) && vm_uuid_equal(&owner, &vm->uuid))
		say(out, size, ",%s,", row->volume);
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		size_t used = strlen(out);
		if (vm_need_has_path(&need) && volume_on(row, need.source, volume))
			say(out + used, size - used, "%s%s,", used == 0 ? "," : "", volume);
	}
}

static bool uses_other_split(const struct search *s, const struct vm_seen *vm)
{
	struct drbd_row other;
	char volumes[2];
	for (uint32_t cursor = 0; drbd_next(s->view, &cursor, &other, NULL);) {
		list_volumes(&other, vm, volumes, sizeof volumes);
		if (volumes[0] != '\0' && strcmp(other.name, s->row->name) != 0 &&
		    (other.recovery != 0 || drbd_is_split(s->view, &other)))
			return true;
	}
	return false;
}

static bool add_machine(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct search *s = context;
	struct resource_machine machine = {.uuid = vm->uuid, .running = vm_state_alive(vm->state)};
	list_volumes(s->row, vm, machine.volumes, sizeof machine.volumes);
	if (machine.volumes[0] == '\0')
		return false;
	s->found->too_many = s->found->count == RECOVER_MACHINES_MAX;
	if (s->found->too_many)
		return true;
	memcpy(machine.name, vm->name, sizeof machine.name);
	machine.stays_off =
	    replica_state_owner(s->row, &(struct vm_uuid){0}) || uses_other_split(s, vm);
	s->found->list[s->found->count++] = machine;
	s->found->running_count += machine.running;
	return false;
}

void resource_machines(const struct engine_view *view, const struct drbd_row *row, node_id node,
                       struct resource_machines *out)
{
	struct search s = {view, row, out};
	out->count = out->running_count = 0;
	out->too_many = false;
	vm_walk_node(view, &(struct engine_member){.id = node}, add_machine, &s);
}

bool recover_may_stop(const struct arguments *arguments)
{
	const char *confirm = arguments_get(arguments, "confirm");
	return confirm != NULL && strcmp(confirm, arguments_get(arguments, "name")) == 0;
}

/* ---- the steps ---- */

static struct resource_machines machines[2]; /* large, and used for the length of one call */

static void find_machines(const struct step_context *context, struct drbd_row *out_row)
{
	machines[SURVIVOR].count = machines[VICTIM].count = 0;
	*out_row = (struct drbd_row){0};
	for (int i = 0; i < 2 && recover_row(context, out_row, NULL); i++)
		resource_machines(context->view, out_row, context->operation->targets[i],
		                  &machines[i]);
}

/* 0: it is not managed. */
static node_id placement_of(const struct engine_view *view, const struct resource_machine *machine)
{
	static struct vm_kept kept;
	bool managed = vm_find(view, machine->name, &kept, NULL) &&
	               vm_uuid_equal(&kept.row.uuid, &machine->uuid);
	return managed ? view_known_as(view, kept.row.node) : 0;
}

static bool runs_on_survivor(const struct resource_machine *machine)
{
	for (uint32_t i = 0; i < machines[SURVIVOR].count; i++) {
		const struct resource_machine *other = &machines[SURVIVOR].list[i];
		if (other->running && (vm_uuid_equal(&other->uuid, &machine->uuid) ||
		                       strcmp(other->volumes, machine->volumes) == 0))
			return true;
	}
	return false;
}

/* A machine that ran on both sides comes back at most once. */
static bool comes_back(const struct step_context *context, enum recover_target target,
                       const struct resource_machine *machine)
{
	node_id placed = placement_of(context->view, machine);
	return !machine->stays_off &&
	       (placed == 0 || placed == context->operation->targets[target]) &&
	       (target == SURVIVOR || !runs_on_survivor(machine));
}

/* Without consent nothing is stopped, and a running machine makes the release fail. */
enum step_verdict recover_when_stopping(const struct step_context *context, struct step_why *why)
{
	return recover_may_stop(&context->operation->arguments)
	           ? recover_when_quiescing(context, why)
	           : STEP_SKIP;
}

bool recover_stop(const struct step_context *context, struct command_line *out,
                  struct step_why *why)
{
	enum recover_target target = recover_on_victim(context) ? VICTIM : SURVIVOR;
	char all[RECOVER_MACHINES_MAX * VM_UUID_TEXT + 1] = "", again[sizeof all] = "",
						       uuid[VM_UUID_TEXT];
	struct drbd_row row;
	find_machines(context, &row);
	for (uint32_t i = 0; i < machines[target].count; i++) {
		const struct resource_machine *machine = &machines[target].list[i];
		vm_uuid_text(&machine->uuid, uuid);
		say(all + strlen(all), VM_UUID_TEXT + 1, "%s,", uuid);
		if (comes_back(context, target, machine))
			say(again + strlen(again), VM_UUID_TEXT + 1, "%s,", uuid);
	}
	bool built = recover_call(context, PROGRAM_DRBD_WAIT, "recover-stop", out, why);
	command_word(out, "%s", all);
	command_word(out, "%s", again);
	return built;
}

bool recover_start(const struct step_context *context, struct command_line *out,
                   struct step_why *why)
{
	return recover_call(context, PROGRAM_DRBD_WAIT, "recover-start", out, why);
}

bool recover_restore(const struct step_context *context, struct command_line *out,
                     struct step_why *why)
{
	struct drbd_row row;
	bool wanted_by_victim = false;
	find_machines(context, &row);
	for (uint32_t i = 0; i < machines[VICTIM].count; i++)
		wanted_by_victim |= comes_back(context, VICTIM, &machines[VICTIM].list[i]);
	bool yields = row.kind == DRBD_PER_DISK && wanted_by_victim && !recover_on_victim(context);
	bool built = recover_call(context, PROGRAM_DRBD_LVM, "recover-restore", out, why);
	command_word(out, yields ? "yield" : "hold");
	return built;
}

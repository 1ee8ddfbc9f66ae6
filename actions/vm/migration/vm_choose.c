#include "actions/vm/migration/vm_choose.h"

#include <errno.h>
#include <string.h>

#include "actions/vm/vm_ready.h"

struct load {
	node_id node;
	uint64_t memory;
};

static bool add_memory(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct load *load = context;
	if (node->id == load->node && vm_state_alive(vm->state))
		load->memory += vm->memory;
	return false;
}

static uint64_t memory_of(const struct engine_view *view, node_id node)
{
	struct load load = {.node = node};
	vm_walk(view, add_memory, &load);
	return load.memory;
}

int vm_choose(const struct plan_context *context, struct vm_place *place, struct step_why *why)
{
	struct vm_place best = {.node = {.id = 0}};
	struct engine_member node;
	struct step_why objection = {""};
	uint64_t least = UINT64_MAX;
	int refused = 0;
	why->text[0] = '\0';
	for (uint32_t i = 0; context->view->member(context->view->context, i, &node); i++) {
		if (node.id == place->row->node || node.role == ROLE_WITNESS || vm_libvirt_of(context->view, node.id) != INVENTORY_SEEN)
			continue;
		int r = vm_place_at(context, &node, place, &objection);
		if (r == 0)
			r = vm_startable(context, place, &objection);
		uint64_t memory = r == 0 ? memory_of(context->view, node.id) : 0;
		if (r < 0 && refused == 0) {
			refused = r;
			*why = objection;
		} else if (r == 0 && memory < least) {
			least = memory;
			best = *place;
		}
	}
	if (best.node.id != 0) {
		*place = best;
		return 0;
	}
	if (refused == 0)
		verdict_why(why, STEP_FAILED, "no other node runs virtual machines: essaim vm list");
	return refused == 0 ? -EHOSTUNREACH : refused;
}

int vm_place_best(const struct plan_context *context, struct vm_place *out, struct step_why *why)
{
	int r = vm_place_kept(context, out, why);
	return r < 0 ? r : vm_choose(context, out, why);
}

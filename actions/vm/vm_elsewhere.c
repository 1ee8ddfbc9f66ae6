#include "actions/vm/vm_elsewhere.h"

#include <string.h>

#include "actions/vm/vm_leave.h"
#include "proto/text.h"

#define HOSTS_MAX 64 /* that are considered */

/* ---- which ---- */

struct bytes vm_stopped_on(const struct engine_view *view, node_id host)
{
	struct fact_view fact;
	bool found = view->fact != NULL && view->fact(view->context, host, text_bytes(FACT_KEY_VM_STOPPED), &fact);
	return found && fact.value.data != NULL ? fact.value : (struct bytes){0};
}

static bool was_stopped(const struct engine_view *view, const struct vm_row *row)
{
	struct bytes list = vm_stopped_on(view, row->node);
	for (size_t at = 0; at + VM_UUID_SIZE <= list.size; at += VM_UUID_SIZE) {
		if (memcmp(list.data + at, row->uuid.bytes, VM_UUID_SIZE) == 0)
			return true;
	}
	return false;
}

struct sought {
	const struct vm_row *row;
	bool alive;
};

static bool is_sought(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct sought *s = context;
	bool found = vm_uuid_equal(&vm->uuid, &s->row->uuid);
	s->alive = found && vm_state_alive(vm->state);
	return found;
}

/* Without any report of the host, as after a power failure, a machine counts as running; but that justifies no fence. */
static bool should_run(const struct engine_view *view, const struct vm_row *row, bool free)
{
	struct sought sought = {.row = row};
	struct engine_member host;
	if (!view_member_by_id(view, row->node, &host))
		return false;
	if (was_stopped(view, row))
		return true;
	if (vm_walk_node(view, &host, is_sought, &sought))
		return sought.alive;
	return free && vm_libvirt_of(view, host.id) != INVENTORY_SEEN;
}

bool vm_elsewhere_next(const struct engine_view *view, uint32_t *cursor, struct vm_elsewhere *out)
{
	static struct vm_kept kept; /* large, and used for the length of one call */
	while (vm_next(view, cursor, &kept)) {
		enum leave_proof proof = leave_proof_of_vm(view, &kept.row);
		if (!vm_armed(&kept.row) || proof == LEAVE_ASKED || !should_run(view, &kept.row, proof != LEAVE_NOT))
			continue;
		*out = (struct vm_elsewhere){.uuid = kept.row.uuid, .from = kept.row.node, .free = proof != LEAVE_NOT};
		out->reported = should_run(view, &kept.row, false);
		memcpy(out->name, kept.row.name, sizeof out->name);
		return true;
	}
	return false;
}

/* ---- where ---- */

struct candidate {
	struct engine_member node;
	uint32_t machines;
};

struct candidates {
	uint32_t count;
	struct candidate list[HOSTS_MAX];
};

static bool count_alive(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct candidates *c = context;
	for (uint32_t i = 0; i < c->count; i++)
		c->list[i].machines += c->list[i].node.id == node->id && vm_state_alive(vm->state);
	return false;
}

static bool before(const struct candidate *a, const struct candidate *b)
{
	return a->machines != b->machines ? a->machines < b->machines : a->node.id < b->node.id;
}

bool vm_elsewhere_host(const struct engine_view *view, node_id from, uint32_t tried, char out[NAME_MAX_SIZE + 1])
{
	static struct candidates c; /* large, and used for the length of one call */
	struct engine_member member;
	c.count = 0;
	for (uint32_t i = 0; c.count < HOSTS_MAX && view->member(view->context, i, &member); i++) {
		if (member.id != from && member.role != ROLE_WITNESS && member.state == REACHABLE && vm_libvirt_of(view, member.id) == INVENTORY_SEEN)
			c.list[c.count++] = (struct candidate){.node = member};
	}
	if (c.count == 0)
		return false;
	vm_walk(view, count_alive, &c);
	for (uint32_t i = 0; i < c.count; i++) { /* the one with as many before it as were tried */
		uint32_t rank = 0;
		for (uint32_t k = 0; k < c.count; k++)
			rank += before(&c.list[k], &c.list[i]);
		if (rank == tried % c.count)
			memcpy(out, c.list[i].node.name, NAME_MAX_SIZE + 1);
	}
	return true;
}

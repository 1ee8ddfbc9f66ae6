#include "node/observe/vms_own.h"

#include <stdlib.h>
#include <string.h>

#include "proto/text/text.h"

struct own {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	bool running; /* alive but not so: paused, as a machine is that is about to arrive */
};

struct look {
	const struct gossip *g;
	const struct now *now;
	node_id self;
	uint32_t count; /* of those that are alive here */
	struct own own[VMS_MAX];
	struct vm_page page;
	struct arena arena;
	_Alignas(16) uint8_t memory[INVENTORY_SCRATCH];
};

static const struct own *own_of(const struct look *l, const struct vm_uuid *uuid)
{
	for (uint32_t i = 0; i < l->count; i++) {
		if (vm_uuid_equal(&l->own[i].uuid, uuid))
			return &l->own[i];
	}
	return NULL;
}

static void take_page(struct look *l)
{
	for (uint32_t i = 0; i < l->page.count && l->count < VMS_MAX; i++) {
		const struct vm_seen *vm = &l->page.list[i];
		if (!vm_state_alive(vm->state))
			continue;
		struct own *own = &l->own[l->count++];
		*own = (struct own){.uuid = vm->uuid, .running = vm->state == VM_RUNNING};
		memcpy(own->name, vm->name, sizeof own->name);
	}
}

/* NULL: no memory. */
static struct look *look(const struct gossip *g, const struct now *now, node_id self)
{
	struct look *l = malloc(sizeof *l); /* megabytes, of which little is used: zeros would hold the loop */
	struct fact_view fact;
	uint32_t number;
	if (l == NULL)
		return NULL;
	l->g = g;
	l->now = now;
	l->self = self;
	l->count = 0;
	l->arena = (struct arena){l->memory, sizeof l->memory, 0};
	for (uint32_t i = 0; gossip_fact_at(g, now, i, &fact); i++) {
		if (fact.owner != self || fact.tombstone)
			continue;
		if (page_key_parse(fact.key, FACT_KEY_VM, &number) && vm_page_decode(fact.value, &l->arena, &l->page))
			take_page(l);
	}
	return l;
}

static bool next_row(struct look *l, uint32_t *cursor, struct vm_row *out)
{
	struct kv_view view;
	while (gossip_registry_of(l->g, REGISTRY_MACHINE, cursor, &view)) {
		if (vm_row_decode(view.value, &l->arena, out))
			return true;
	}
	return false;
}

/* ---- what the doctor wants to know ---- */

static void add(struct patient_vm *out, uint32_t *count, const char *name, bool twice, node_id other)
{
	if (*count == VMS_ASTRAY_MAX)
		return;
	struct patient_vm *vm = &out[(*count)++];
	*vm = (struct patient_vm){.twice = twice, .other = other};
	memcpy(vm->name, name, sizeof vm->name);
}

/* Only by the word of nodes that are there: what others said last may be long over. */
static void add_twice(struct look *l, struct patient_vm *out, uint32_t *count)
{
	struct fact_view fact;
	struct member_view member;
	uint32_t number;
	for (uint32_t i = 0; gossip_fact_at(l->g, l->now, i, &fact); i++) {
		if (fact.owner == l->self || fact.tombstone || !page_key_parse(fact.key, FACT_KEY_VM, &number) ||
		    !gossip_member(l->g, l->now, fact.owner, &member) || member.state != REACHABLE ||
		    !vm_page_decode(fact.value, &l->arena, &l->page))
			continue;
		for (uint32_t k = 0; k < l->page.count; k++) {
			const struct own *own = l->page.list[k].state == VM_RUNNING ? own_of(l, &l->page.list[k].uuid) : NULL;
			if (own != NULL && own->running)
				add(out, count, own->name, true, fact.owner);
		}
	}
}

uint32_t vms_astray(const struct gossip *g, const struct now *now, node_id self, struct patient_vm *out)
{
	struct look *l = look(g, now, self);
	struct vm_row row;
	uint32_t count = 0;
	if (l == NULL || l->count == 0) {
		free(l);
		return 0;
	}
	add_twice(l, out, &count);
	for (uint32_t cursor = 0; next_row(l, &cursor, &row);) {
		const struct own *own = gossip_known_as(g, row.node) == self ? NULL : own_of(l, &row.uuid);
		if (own != NULL && own->running)
			add(out, &count, own->name, false, gossip_member(g, now, gossip_known_as(g, row.node), &(struct member_view){0}) ? row.node : 0);
	}
	free(l);
	return count;
}

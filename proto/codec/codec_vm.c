/*
 * Virtual machines: the pages of what a node sees, and the rows of ours.
 */
#include <assert.h>
#include <string.h>

#include "proto/codec/codec_registry_inside.h"
#include "proto/records/host.h"
#include "inventory.pb-c.h"
#include "proto/records/vm.h"

/* What is shown on terminals holds no control characters. */
static bool take_word(const ProtobufCBinaryData *in, size_t max, char *out)
{
	for (size_t i = 0; i < in->len; i++) {
		if (in->data[i] < ' ' || in->data[i] == 127)
			return false;
	}
	return take_line(in, max, out);
}

/* ---- pages ---- */

static Essaim__Inventory__Vm *put_vm(struct arena *scratch, const struct vm_seen *in)
{
	Essaim__Inventory__Vm *w = part_new(scratch, &essaim__inventory__vm__descriptor);
	assert(in->disk_count <= VM_LISTED_DISKS_MAX && in->bridge_count <= VM_BRIDGES_MAX);
	w->uuid = put_exact(in->uuid.bytes, VM_UUID_SIZE);
	w->name = put_line(in->name, VM_NAME_MAX);
	w->state = in->state;
	w->memory = in->memory;
	w->cpus = in->cpus;
	w->flags = (in->persistent ? 1u : 0) | (in->autostart ? 2u : 0) | (in->failed ? 16u : 0) | (in->io_error ? 0x100u : 0);
	w->disks = scratch_take(scratch, VM_LISTED_DISKS_MAX * sizeof *w->disks);
	for (uint32_t i = 0; i < in->disk_count; i++) {
		Essaim__Inventory__VmDisk *disk = part_new(scratch, &essaim__inventory__vm_disk__descriptor);
		disk->target = put_line(in->disks[i].target, VM_TARGET_MAX);
		disk->source = put_line(in->disks[i].source, VM_PATH_MAX);
		disk->removable = in->disks[i].removable;
		w->disks[w->n_disks++] = disk;
	}
	w->bridges = scratch_take(scratch, VM_BRIDGES_MAX * sizeof *w->bridges);
	for (uint32_t i = 0; i < in->bridge_count; i++)
		w->bridges[w->n_bridges++] = put_line(in->bridges[i], VM_BRIDGE_MAX);
	w->digest = in->digest;
	w->needs_state = in->needs.state;
	w->needs = put_exact((const uint8_t *)in->needs.packed, in->needs.size);
	return w;
}

static bool take_vm(const Essaim__Inventory__Vm *in, struct vm_seen *out)
{
	memset(out, 0, sizeof *out);
	if (in->n_disks > VM_LISTED_DISKS_MAX || in->n_bridges > VM_BRIDGES_MAX || in->state >= VM_STATES ||
	    !take_exact(&in->uuid, out->uuid.bytes, VM_UUID_SIZE) || !take_word(&in->name, VM_NAME_MAX, out->name))
		return false;
	out->state = (enum vm_state)in->state;
	out->memory = in->memory;
	out->cpus = in->cpus;
	out->persistent = (in->flags & 1) != 0;
	out->autostart = (in->flags & 2) != 0;
	out->io_error = (in->flags & 0x100) != 0;
	out->failed = (in->flags & 16) != 0;
	out->disk_count = (uint32_t)in->n_disks;
	out->bridge_count = (uint32_t)in->n_bridges;
	for (uint32_t i = 0; i < out->disk_count; i++) {
		out->disks[i].removable = in->disks[i]->removable != 0;
		if (!take_word(&in->disks[i]->target, VM_TARGET_MAX, out->disks[i].target) ||
		    !take_word(&in->disks[i]->source, VM_PATH_MAX, out->disks[i].source))
			return false;
	}
	for (uint32_t i = 0; i < out->bridge_count; i++) {
		if (!take_word(&in->bridges[i], VM_BRIDGE_MAX, out->bridges[i]))
			return false;
	}
	out->digest = in->digest;
	return vm_needs_unpack(in->needs_state, (struct bytes){in->needs.data, in->needs.len}, &out->needs);
}

size_t vm_head_encode(const struct vm_head *in, uint8_t *out, size_t room)
{
	Essaim__Inventory__VmHead w = ESSAIM__INVENTORY__VM_HEAD__INIT;
	w.state = in->state;
	w.since_wall = in->since_wall;
	w.pages = in->page_count;
	w.vms = in->vm_count;
	w.more = in->more;
	w.describes = in->describes;
	w.has_lxc = in->has_lxc;
	w.lacks_virt = in->lacks_virt;
	w.containers_seen = in->containers_seen;
	w.bridges = put_line(in->bridges, VM_HOST_BRIDGES_MAX);
	w.uplinks = put_line(in->uplinks, VM_HOST_BRIDGES_MAX);
	return part_pack(&w.base, out, room);
}

bool vm_head_decode(struct bytes in, struct arena *arena, struct vm_head *out)
{
	const Essaim__Inventory__VmHead *w =
		arena_unpack(arena, &essaim__inventory__vm_head__descriptor, in.data, in.size);
	if (w == NULL || w->state >= INVENTORY_STATES || w->pages > VM_PAGES_MAX)
		return false;
	*out = (struct vm_head){.state = (enum inventory_state)w->state,
		.since_wall = take_time(w->since_wall),
		.page_count = w->pages,
		.vm_count = w->vms,
		.describes = w->describes != 0,
		.has_lxc = w->has_lxc != 0,
		.lacks_virt = w->lacks_virt != 0,
		.containers_seen = w->containers_seen != 0,
		.more = w->more};
	return take_word(&w->bridges, VM_HOST_BRIDGES_MAX, out->bridges) &&
	       take_word(&w->uplinks, VM_HOST_BRIDGES_MAX, out->uplinks);
}

size_t vm_page_encode(const struct vm_page *in, struct arena *scratch, uint8_t *out, size_t room)
{
	Essaim__Inventory__VmPage w = ESSAIM__INVENTORY__VM_PAGE__INIT;
	assert(in->count <= VMS_MAX);
	scratch->used = 0;
	w.more = in->more;
	w.vms = scratch_take(scratch, (in->count + 1) * sizeof *w.vms);
	for (uint32_t i = 0; i < in->count; i++)
		w.vms[w.n_vms++] = put_vm(scratch, &in->list[i]);
	/* A machine without its description is better than a machine that is not listed. */
	size_t size = protobuf_c_message_get_packed_size(&w.base);
	for (size_t i = w.n_vms; i-- > 0 && size > room;) {
		if (w.vms[i]->needs.len == 0)
			continue;
		size -= w.vms[i]->needs.len;
		w.vms[i]->needs.len = 0;
		w.vms[i]->needs_state = NEEDS_PARTIAL;
	}
	while (w.n_vms > 0 && protobuf_c_message_get_packed_size(&w.base) > room) {
		size_t fewer = w.n_vms - w.n_vms / 8 - 1;
		w.more += (uint32_t)(w.n_vms - fewer);
		w.n_vms = fewer;
	}
	return part_pack(&w.base, out, room);
}

bool vm_page_decode(struct bytes in, struct arena *arena, struct vm_page *out)
{
	const Essaim__Inventory__VmPage *w =
		arena_unpack(arena, &essaim__inventory__vm_page__descriptor, in.data, in.size);
	if (w == NULL || w->n_vms > VMS_MAX)
		return false;
	out->more = w->more;
	out->count = (uint32_t)w->n_vms;
	for (uint32_t i = 0; i < out->count; i++) {
		if (!take_vm(w->vms[i], &out->list[i]))
			return false;
	}
	return true;
}

/* ---- rows ---- */

size_t vm_row_encode(const struct vm_row *in, uint8_t *out, size_t capacity)
{
	Essaim__Registry__Vm wire = ESSAIM__REGISTRY__VM__INIT;
	wire.name = put_line(in->name, VM_NAME_MAX);
	wire.uuid = put_exact(in->uuid.bytes, VM_UUID_SIZE);
	wire.node = in->node;
	wire.autostart = in->autostart;
	wire.operation = in->operation;
	wire.definition = put_bytes(&in->definition);
	wire.order = in->order;
	wire.restart = in->restart;
	wire.armed = in->armed;
	wire.fast = in->fast;
	wire.is_template = in->is_template;
	wire.fast_armed = in->fast_armed;
	wire.tags = put_line(in->tags, VM_TAGS_MAX);
	wire.home = in->home;
	wire.wanted = in->wanted;
	assert(in->former_host_count <= VM_FORMER_HOSTS_MAX);
	wire.n_former_hosts = in->former_host_count;
	wire.former_hosts = (uint64_t *)in->former_hosts;
	assert(in->placement.node_count <= VM_NODES_MAX);
	wire.n_nodes = in->placement.node_count;
	wire.nodes = (uint64_t *)in->placement.nodes;
	wire.apart = put_line(in->placement.apart, VM_GROUP_MAX);
	return part_pack(&wire.base, out, capacity);
}

bool vm_row_decode(struct bytes in, struct arena *arena, struct vm_row *out)
{
	const Essaim__Registry__Vm *wire = arena_unpack(arena, &essaim__registry__vm__descriptor, in.data, in.size);
	memset(out, 0, sizeof *out);
	if (wire == NULL || wire->wanted > VM_WANTED_RUNNING || wire->n_former_hosts > VM_FORMER_HOSTS_MAX || wire->n_nodes > VM_NODES_MAX)
		return false;
	for (; out->placement.node_count < wire->n_nodes; out->placement.node_count++)
		out->placement.nodes[out->placement.node_count] = wire->nodes[out->placement.node_count];
	out->wanted = (enum vm_wanted)wire->wanted;
	for (; out->former_host_count < wire->n_former_hosts; out->former_host_count++)
		out->former_hosts[out->former_host_count] = wire->former_hosts[out->former_host_count];
	out->node = wire->node;
	out->order = wire->order;
	out->restart = wire->restart != 0;
	out->armed = wire->armed;
	out->fast = wire->fast != 0;
	out->is_template = wire->is_template != 0;
	out->fast_armed = wire->fast_armed != 0;
	out->autostart = wire->autostart != 0;
	out->operation = wire->operation;
	out->home = wire->home;
	return take_line(&wire->name, VM_NAME_MAX, out->name) &&
	       take_exact(&wire->uuid, out->uuid.bytes, VM_UUID_SIZE) &&
	       take_word(&wire->tags, VM_TAGS_MAX, out->tags) &&
	       take_word(&wire->apart, VM_GROUP_MAX, out->placement.apart) &&
	       take_bytes(&wire->definition, VM_DEFINITION_MAX, &out->definition) && vm_row_legal(out);
}

/* ---- hosts ---- */

void host_name(node_id node, uint8_t out[HOST_NAME_SIZE])
{
	for (size_t i = 0; i < HOST_NAME_SIZE; i++)
		out[i] = (uint8_t)(node >> (8 * (HOST_NAME_SIZE - 1 - i)));
}

size_t host_row_encode(const struct host_row *in, uint8_t *out, size_t capacity)
{
	Essaim__Registry__Host wire = ESSAIM__REGISTRY__HOST__INIT;
	wire.node = in->node;
	wire.dead = in->dead;
	wire.fenced = in->fenced;
	wire.evacuated = in->evacuated;
	wire.dead_wall = in->dead_wall;
	wire.evacuated_wall = in->evacuated_wall;
	return part_pack(&wire.base, out, capacity);
}

bool host_row_decode(struct bytes in, struct arena *arena, struct host_row *out)
{
	const Essaim__Registry__Host *wire = arena_unpack(arena, &essaim__registry__host__descriptor, in.data, in.size);
	memset(out, 0, sizeof *out);
	if (wire == NULL)
		return false;
	out->node = wire->node;
	out->dead = wire->dead != 0;
	out->fenced = wire->fenced != 0;
	out->evacuated = wire->evacuated != 0;
	out->dead_wall = wire->dead_wall;
	out->evacuated_wall = wire->evacuated_wall;
	return out->node != 0 && (out->dead || !out->fenced);
}

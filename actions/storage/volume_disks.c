/*
 * volume_disks.c: who has a volume, though its node's LVM and file system would not say so: a virtual machine that
 * is off, and, of a shared volume group, the other nodes.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "proto/inventory.h"
#include "actions/storage/storage_rows.h"
#include "proto/text.h"
#include "actions/vm/vm_definition.h"
#include "actions/vm/vm_rows.h"
#include "actions/vm/vm_since_boot.h"
#include "actions/storage/volume_disks.h"

void volume_mapped(const char *group, const char *name, char *out, size_t size)
{
	const char *const parts[] = {group, name};
	size_t used = (size_t)snprintf(out, size, "/dev/mapper/");
	for (int i = 0; i < 2; i++) {
		for (const char *at = parts[i]; *at != '\0' && used + 3 < size; at++) {
			out[used++] = *at;
			if (*at == '-')
				out[used++] = '-';
		}
		if (i == 0 && used + 1 < size)
			out[used++] = '-';
	}
	out[used] = '\0';
}

/* ---- a virtual machine's ---- */

struct disk {
	char path[VM_PATH_MAX + 1], mapped[VM_PATH_MAX + 1]; /* "" if there is no such name of it */
	node_id node; /* 0: all reach it */
	char owner[VM_NAME_MAX + 1], where[NAME_MAX_SIZE + 1];
	const struct plan_context *context;
};

static bool has(const struct disk *disk, const struct vm_seen *vm)
{
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		const char *source = vm->disks[i].source;
		if (source[0] != '\0' && (strcmp(source, disk->path) == 0 || strcmp(source, disk->mapped) == 0))
			return true;
	}
	return false;
}

static bool seen(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct disk *disk = context;
	char last[OPERATION_WORD_MAX + 1];
	if ((disk->node != 0 && disk->node != node->id) || !has(disk, vm))
		return false;
	vm_done_lately(disk->context->view, vm->name, node->name, disk->context->now_wall, last);
	if (strcmp(last, "undefine") == 0) /* that node has not told yet */
		return false;
	memcpy(disk->owner, vm->name, sizeof disk->owner);
	memcpy(disk->where, node->name, sizeof disk->where);
	return true;
}

/* Of ours the ledger knows, also while their node is away. */
static bool kept(const struct engine_view *view, struct disk *disk)
{
	static struct vm_definition definition; /* both large, and used for the length of one call */
	static struct vm_kept machine;
	struct engine_member node;
	for (uint32_t cursor = 0; vm_next(view, &cursor, &machine);) {
		machine.row.node = view_known_as(view, machine.row.node);
		if ((disk->node != 0 && disk->node != machine.row.node) || vm_definition_read(machine.row.definition, &definition) != NULL ||
		    !has(disk, &definition.vm) || !view_member_by_id(view, machine.row.node, &node))
			continue;
		memcpy(disk->owner, machine.row.name, sizeof disk->owner);
		memcpy(disk->where, node.name, sizeof disk->where);
		return true;
	}
	return false;
}

/* ---- a shared group's ---- */

static _Alignas(16) uint8_t scratch[INVENTORY_SCRATCH]; /* both large, and used for the length of one call */
static struct lvm_page page;

/* Has that node the volume mapped to its place? Nobody tells it when that becomes another's. */
static bool active_on(const struct engine_view *view, node_id node, const struct volume_place *place)
{
	char key[FACT_KEY_MAX + 1];
	struct fact_view fact;
	for (uint32_t i = 0; i < LVM_PAGES_MAX; i++) {
		struct arena arena = {scratch, sizeof scratch, 0};
		page_key(FACT_KEY_LVM, i, key);
		if (view->fact == NULL || !view->fact(view->context, node, text_bytes(key), &fact) ||
		    !lvm_page_decode(fact.value, &arena, &page))
			continue;
		for (uint32_t k = 0; k < page.volume_count; k++) {
			const struct lvm_volume *v = &page.volumes[k];
			if (v->active && v->group < page.group_count && strcmp(v->name, place->volume.name) == 0 &&
			    strcmp(page.groups[v->group].name, place->storage.group) == 0)
				return true;
		}
	}
	return false;
}

static int inactive_elsewhere(const struct engine_view *view, const struct volume_place *place, struct step_why *why)
{
	struct engine_member other;
	for (uint32_t i = 0; place->storage.shared && storage_has_group(place->storage.type) &&
	                     view->member(view->context, i, &other); i++) {
		if (other.id == place->node.id || !storage_on(&place->storage, other.id) || !active_on(view, other.id, place))
			continue;
		verdict_why(why, STEP_FAILED, "it is active on '%s', too: there, if nobody uses it, lvchange -an %s/%s", other.name,
		            place->storage.group, place->volume.name);
		return -EBUSY;
	}
	return 0;
}

/* ---- both ---- */

int volume_unused(const struct plan_context *context, const struct volume_place *place, struct step_why *why)
{
	const struct engine_view *view = context->view;
	struct disk disk = {.context = context, .node = place->storage.shared ? 0 : place->node.id};
	if (!storage_volume_path(&place->storage, place->volume.name, disk.path, sizeof disk.path))
		return 0;
	if (storage_has_group(place->storage.type))
		volume_mapped(place->storage.group, place->volume.name, disk.mapped, sizeof disk.mapped);
	if (!vm_walk(view, seen, &disk) && !kept(view, &disk))
		return inactive_elsewhere(view, place, why);
	verdict_why(why, STEP_FAILED, "it is in use: the virtual machine '%s' on '%s' has it as a disk, even while it is off: "
	                              "essaim vm show %s", disk.owner, disk.where, disk.owner);
	return -EBUSY;
}

uint32_t volume_machine_hosts(const struct engine_view *view, const struct volume_place *place, node_id *out, uint32_t max)
{
	const struct plan_context context = {.view = view};
	struct disk disk = {.context = &context, .node = place->storage.shared ? 0 : place->node.id};
	struct engine_member node;
	storage_volume_path(&place->storage, place->volume.name, disk.path, sizeof disk.path);
	if (max == 0 || (!kept(view, &disk) && !vm_walk(view, seen, &disk)) || !view_member_by_name(view, disk.where, &node))
		return 0;
	out[0] = node.id;
	return 1;
}

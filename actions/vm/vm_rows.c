#include "actions/vm/vm_rows.h"

#include <errno.h>
#include <string.h>

#include "actions/vm/network/uplinks.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "actions/view_names.h"

/* ---- rows ---- */

static bool decode(struct bytes value, struct vm_kept *out)
{
	struct arena arena = {out->memory, sizeof out->memory, 0};
	return vm_row_decode(value, &arena, &out->row);
}

bool vm_find(const struct engine_view *view, const char *name, struct vm_kept *out, uint64_t *version)
{
	struct registry_row row;
	if (!view->row(view->context, REGISTRY_MACHINE, text_bytes(name), &row))
		return false;
	if (version != NULL)
		*version = row.version;
	return decode(row.bytes, out);
}

bool vm_next(const struct engine_view *view, uint32_t *cursor, struct vm_kept *out)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_MACHINE, cursor, &row)) {
		if (decode(row.bytes, out))
			return true;
	}
	return false;
}

bool vm_find_by_uuid(const struct engine_view *view, const struct vm_uuid *uuid, struct vm_kept *out)
{
	for (uint32_t cursor = 0; vm_next(view, &cursor, out);) {
		if (vm_uuid_equal(&out->row.uuid, uuid))
			return true;
	}
	return false;
}

bool vm_change(struct verb_changes *changes, const struct vm_row *row, bool deleted, uint64_t expected)
{
	static uint8_t value[VM_ROW_MAX]; /* large, and used for the length of one call */
	struct bytes key = changes_keep(changes, text_bytes(row->name)), bytes = {NULL, 0};
	if (!deleted)
		bytes = changes_keep(changes, (struct bytes){value, vm_row_encode(row, value, sizeof value)});
	if (key.data == NULL || (!deleted && bytes.size == 0) || changes->count == VERB_CHANGES_MAX)
		return false;
	changes->list[changes->count++] = (struct registry_change){
		.row = {.kind = REGISTRY_MACHINE, .name = key, .bytes = bytes}, .deleted = deleted, .expected = expected};
	return true;
}

static bool has_name(void *name, const struct engine_member *node, const struct vm_seen *vm)
{
	return strcmp(vm->name, *(const char **)name) == 0;
}

int refuse_unknown_vm(const struct engine_view *view, const char *name, struct step_why *why)
{
	struct names_near near = {.wanted = name};
	struct vm_kept kept;
	char meant[NAMES_NEAR_MAX * (NAME_MAX_SIZE + 8) + 24];
	for (uint32_t cursor = 0; vm_next(view, &cursor, &kept);)
		names_near_offer(&near, kept.row.name);
	names_near_say(&near, meant, sizeof meant);
	verdict_cause(why, STEP_FAILED, CAUSE_NO_VM, "no managed virtual machine is called '%.100s'%s: essaim vm list shows them", name, meant);
	if (vm_walk(view, has_name, &name))
		verdict_why(why, STEP_FAILED, "'%s' is defined in libvirt, but essaim does not manage it: essaim vm adopt %s", name,
		            SHELL_WORD(name));
	return -ENOENT;
}

/* ---- what the nodes see ---- */

static _Alignas(16) uint8_t scratch[INVENTORY_SCRATCH]; /* both large, and used for the length of one call */
static struct vm_page page;

static bool fact_of(const struct engine_view *view, node_id node, const char *key, struct bytes *out)
{
	struct fact_view fact;
	if (view->fact == NULL || !view->fact(view->context, node, text_bytes(key), &fact))
		return false;
	*out = fact.value;
	return out->data != NULL;
}

bool vm_head_of(const struct engine_view *view, node_id node, struct vm_head *out)
{
	struct arena arena = {scratch, sizeof scratch, 0};
	struct bytes value;
	return fact_of(view, node, FACT_KEY_VM, &value) && vm_head_decode(value, &arena, out);
}

enum inventory_state vm_libvirt_of(const struct engine_view *view, node_id node)
{
	return vm_driver_of(view, node, false);
}

enum inventory_state vm_driver_of(const struct engine_view *view, node_id node, bool container)
{
	struct vm_head head;
	if (!vm_head_of(view, node, &head))
		return INVENTORY_BLIND;
	return container && head.containers_seen ? INVENTORY_SEEN : head.state;
}

void vm_driver_explain(enum inventory_state state, bool container, const char *node, char *why, size_t size)
{
	if (state == INVENTORY_NONE && container)
		say(why, size, "'%s' runs no containers: there, apt install essaim-lxc", node);
	else if (state == INVENTORY_NONE)
		say(why, size, "'%s' runs no virtual machines: there, apt install essaim-virt libvirt-daemon-system", node);
	else if (container)
		say(why, size, "'%s' does not report its containers: wait if essaim has just started; "
		               "otherwise, there, systemctl status essaim-hand", node);
	else
		say(why, size, "libvirt does not answer on '%s', or essaim-hand has stopped or only just started: "
		               "there, systemctl status libvirtd essaim-hand", node);
}

int vm_driver_check(const struct engine_view *view, const struct engine_member *node, const struct vm_uuid *uuid, struct step_why *why)
{
	struct vm_head head;
	bool container = vm_is_container(uuid), told = vm_head_of(view, node->id, &head);
	/* The callers have their own words for a host that does not report. */
	if (!told || (head.state != INVENTORY_SEEN && head.state != INVENTORY_NONE) || (container ? head.has_lxc : !head.lacks_virt))
		return 0;
	if (why != NULL) {
		vm_driver_explain(INVENTORY_NONE, container, node->name, why->text, sizeof why->text);
		why->cause = CAUSE_OTHER;
	}
	return -EHOSTUNREACH;
}

bool vm_bridge_on(const struct engine_view *view, node_id node, const char *bridge)
{
	struct vm_head head;
	char wanted[VM_BRIDGE_MAX + 3];
	struct vlan vlan;
	if (vlan_of_bridge(bridge, &vlan))
		return vm_head_of(view, node, &head) && uplinks_report_allows(head.uplinks, &vlan);
	say(wanted, sizeof wanted, " %s ", bridge);
	return !vm_head_of(view, node, &head) || head.bridges[0] == '\0' || strstr(head.bridges, wanted) != NULL;
}

static bool walk_page(const struct engine_view *view, const struct engine_member *node, uint32_t number, vm_seen_by *seen,
                      void *context)
{
	struct arena arena = {scratch, sizeof scratch, 0};
	char key[FACT_KEY_MAX + 1];
	struct bytes value;
	page_key(FACT_KEY_VM, number, key);
	if (!fact_of(view, node->id, key, &value) || !vm_page_decode(value, &arena, &page))
		return false;
	for (uint32_t i = 0; i < page.count; i++) {
		if (seen(context, node, &page.list[i]))
			return true;
	}
	return false;
}

bool vm_walk_node(const struct engine_view *view, const struct engine_member *node, vm_seen_by *seen, void *context)
{
	struct vm_head head;
	if (!vm_head_of(view, node->id, &head))
		return false;
	for (uint32_t k = 0; k < head.page_count; k++) {
		if (walk_page(view, node, k, seen, context))
			return true;
	}
	return false;
}

bool vm_walk(const struct engine_view *view, vm_seen_by *seen, void *context)
{
	struct engine_member node;
	for (uint32_t i = 0; view->member(view->context, i, &node); i++) {
		if (vm_walk_node(view, &node, seen, context))
			return true;
	}
	return false;
}

static bool copy_if_same(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct vm_seen *out = context;
	if (!vm_uuid_equal(&vm->uuid, &out->uuid))
		return false;
	*out = *vm;
	return true;
}

bool vm_seen_at_home(const struct engine_view *view, const struct vm_row *row, struct vm_seen *out)
{
	const struct engine_member node = {.id = view_known_as(view, row->node)};
	struct vm_head head;
	out->uuid = row->uuid;
	return vm_head_of(view, node.id, &head) && head.page_count > 0 &&
	       walk_page(view, &node, vm_page_of(&row->uuid, head.page_count), copy_if_same, out);
}

bool vm_note_armed_host(node_id host, const char *machine, struct verb_changes *out)
{
	uint8_t name[8];
	for (int i = 0; i < 8; i++)
		name[i] = (uint8_t)(host >> (56 - 8 * i));
	struct bytes key = changes_keep(out, (struct bytes){name, sizeof name}), value = changes_keep(out, text_bytes(machine));
	if (key.data == NULL || value.data == NULL || out->count == VERB_CHANGES_MAX)
		return false;
	out->list[out->count++] = (struct registry_change){.row = {.kind = REGISTRY_PERMIT, .name = key, .bytes = value},
	                                                   .expected = REGISTRY_ANY};
	return true;
}

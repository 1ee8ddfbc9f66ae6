/*
 * stop_guests.c: the guests that run on the node or are about to, and its open operations.
 */
#include "actions/vm/maintenance/stop_internal.h"

#include <string.h>

#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/vm_rows.h"

#define RECENT (30 * SECOND) /* longer than vm_state_lately looks back */

static struct vm_kept kept; /* too large for the stack */

/* Between two of its children, a workflow names the node only in its arguments. */
static bool involves(const struct engine_view *view, const struct operation_row *operation,
                     const struct engine_member *node)
{
	const char *named = arguments_get(&operation->arguments,
	                                  strcmp(operation->noun, "node") == 0 ? "name" : "node");
	for (uint32_t i = 0; i < operation->target_count; i++) {
		if (view_known_as(view, operation->targets[i]) == node->id)
			return true;
	}
	return named != NULL && strcmp(named, node->name) == 0;
}

static const struct operation_row *
next_operation(const struct engine_view *view, const struct engine_member *node, uint32_t *cursor)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_OPERATION, cursor, &row)) {
		if (involves(view, row.operation, node))
			return row.operation;
	}
	return NULL;
}

bool stop_has_operation(const struct engine_view *view, const struct engine_member *node)
{
	return next_operation(view, node, &(uint32_t){0}) != NULL;
}

static void check_operations(const struct stop_check *c)
{
	const struct operation_row *open;
	char number[24];
	for (uint32_t cursor = 0; (open = next_operation(c->view, &c->node, &cursor)) != NULL;) {
		say(number, sizeof number, "%llu", (unsigned long long)open->number);
		stop_object(c, STOP_OPERATION, ADVICE("op wait", number),
		            "operation %s (%s %s %s) involves '%s' and has not ended", number,
		            open->noun, open->verb, open->subject, c->node.name);
	}
	if (c->was_busy && !stop_has_operation(c->view, &c->node))
		stop_object(c, STOP_OPERATION, ADVICE("node ok-to-stop --wait", c->node.name),
		            "an operation on '%s' ended during the check", c->node.name);
}

static bool is_listed(const struct stop_check *c, const struct vm_uuid *uuid)
{
	char text[VM_UUID_TEXT];
	vm_uuid_text(uuid, text);
	return c->running != NULL && strstr(c->running, text) != NULL;
}

static bool is_alive(const struct stop_check *c, const struct vm_seen *vm)
{
	return vm_state_alive(vm->state) || is_listed(c, &vm->uuid);
}

struct census {
	const struct stop_check *check;
	size_t listed; /* reported guests that are also in the node's answer */
};

static bool object_if_alive(void *context, const struct engine_member *node,
                            const struct vm_seen *vm)
{
	struct census *census = context;
	const struct stop_check *c = census->check;
	census->listed += is_listed(c, &vm->uuid);
	if (!is_alive(c, vm))
		return false;
	bool managed =
	    (vm_find(c->view, vm->name, &kept, NULL) && vm_uuid_equal(&kept.row.uuid, &vm->uuid)) ||
	    vm_find_by_uuid(c->view, &vm->uuid, &kept);
	stop_object(c, STOP_GUEST,
	            managed ? ADVICE("node evacuate", node->name) : ADVICE("vm adopt", vm->name),
	            "the %s%s '%s' is %s on '%s'", managed ? "" : "unmanaged ",
	            vm_is_container(&vm->uuid) ? "container" : "machine", vm->name,
	            vm_state_name(vm_state_alive(vm->state) ? vm->state : VM_RUNNING), node->name);
	return false;
}

/* False if the guest is placed elsewhere, or was already named as running. */
static bool seems_off(const struct stop_check *c, const struct vm_row *row, struct vm_seen *out)
{
	if (view_known_as(c->view, row->node) != c->node.id)
		return false;
	if (!vm_seen_at_home(c->view, row, out)) {
		*out = (struct vm_seen){.uuid = row->uuid};
		memcpy(out->name, row->name, sizeof out->name);
	}
	return !is_alive(c, out);
}

/* vm_state_lately reads the whole audit log, so it is called only for recent starts. */
static void check_started(const struct stop_check *c)
{
	struct registry_row row;
	struct vm_seen vm;
	char name[VM_NAME_MAX + 1];
	for (uint32_t cursor = 0;
	     c->view->next_row(c->view->context, REGISTRY_AUDIT, &cursor, &row);) {
		const char *named = arguments_get(&row.audit->arguments, "name");
		if (named == NULL || strcmp(row.audit->verb, "start") != 0 ||
		    row.audit->ended_wall + RECENT < c->now_wall)
			continue;
		say(name, sizeof name, "%s", named);
		if (vm_find(c->view, name, &kept, NULL) && seems_off(c, &kept.row, &vm) &&
		    vm_state_alive(vm_state_lately(c->view, &vm, c->node.name, c->now_wall)))
			stop_object(c, STOP_GUEST, ADVICE("vm show", name),
			            "'%s' was just started on '%s'", name, c->node.name);
	}
}

/* Returns whether any guest is placed on the node. */
static bool check_placed(const struct stop_check *c)
{
	struct vm_seen vm;
	bool any = false;
	for (uint32_t cursor = 0; vm_next(c->view, &cursor, &kept);) {
		any |= view_known_as(c->view, kept.row.node) == c->node.id;
		if (kept.row.restart && kept.row.wanted == VM_WANTED_RUNNING &&
		    seems_off(c, &kept.row, &vm))
			stop_object(c, STOP_GUEST, ADVICE("vm why", kept.row.name),
			            "the HA guest '%s' is due to start on '%s'", kept.row.name,
			            c->node.name);
	}
	return any;
}

/* NULL if all of the node's guests are known. */
static const char *why_unknown(const struct stop_check *c, bool has_placed)
{
	struct fact_view fact;
	struct vm_head head;
	bool is_idle_witness = c->node.role == ROLE_WITNESS && !has_placed;
	if (!stop_fact(c, c->node.id, FACT_KEY_VM, &fact) ||
	    !vm_head_of(c->view, c->node.id, &head))
		return has_placed || stop_expects_reports(c)
		           ? "it has not reported them since its daemon started"
		           : NULL;
	if (head.state == INVENTORY_NONE)
		return has_placed ? "it has neither essaim-virt nor essaim-lxc" : NULL;
	if (head.state == INVENTORY_BLIND)
		return is_idle_witness ? NULL : "its daemon runs without essaim-hand";
	if (c->running == NULL || (head.state != INVENTORY_SEEN && !is_idle_witness))
		return head.lacks_virt ? "its essaim-lxc does not answer"
		                       : "its libvirt does not answer";
	return NULL;
}

void stop_check_guests(const struct stop_check *c)
{
	struct census census = {c, 0};
	vm_walk_node(c->view, &c->node, object_if_alive, &census);
	if (c->running != NULL && strlen(c->running) > census.listed * VM_UUID_TEXT)
		stop_object(c, STOP_GUEST, ADVICE("vm list --node", c->node.name),
		            "'%s' runs a guest that it has not reported yet", c->node.name);
	check_started(c);
	const char *unknown = why_unknown(c, check_placed(c));
	if (unknown != NULL)
		stop_object(c, STOP_UNKNOWN, ADVICE("doctor", NULL),
		            "the guests of '%s' are unknown: %s", c->node.name, unknown);
	check_operations(c);
}

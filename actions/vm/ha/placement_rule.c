#include "actions/vm/ha/placement_rule.h"

#include <errno.h>
#include <string.h>

#include "actions/view_names.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/arguments.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

#define NAMES_SIZE ((VM_NODES_MAX + 1) * (NAME_MAX_SIZE + 1))
#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), code)

static bool lists(const struct engine_view *view, const struct vm_placement *rule, node_id node)
{
	for (uint32_t i = 0; i < rule->node_count; i++) {
		if (view_known_as(view, rule->nodes[i]) == view_known_as(view, node))
			return true;
	}
	return false;
}

bool placement_allows(const struct engine_view *view, const struct vm_row *row, node_id node)
{
	return node == view_known_as(view, row->node) ||
	       ((row->placement.node_count == 0 || lists(view, &row->placement, node)) &&
	        vm_driver_check(view, &(struct engine_member){.id = node}, &row->uuid, NULL) == 0);
}

/* ---- refusals and warnings ---- */

/* "a,b": those that are still members. */
static void say_members(const struct engine_view *view, const struct vm_placement *rule,
                        char out[NAMES_SIZE])
{
	struct engine_member member;
	out[0] = '\0';
	for (uint32_t i = 0; i < rule->node_count; i++) {
		size_t used = strlen(out);
		if (view_member_by_id(view, view_known_as(view, rule->nodes[i]), &member))
			say(out + used, NAMES_SIZE - used, "%s%s", used > 0 ? "," : "",
			    member.name);
	}
}

int placement_check(const struct engine_view *view, const struct vm_row *row,
                    const struct engine_member *node, struct step_why *why)
{
	char names[NAMES_SIZE];
	if (placement_allows(view, row, node->id))
		return revert_refuse_host(view, row, node->id, why);
	if (vm_driver_check(view, node, &row->uuid, why) < 0)
		return -EHOSTUNREACH;
	say_members(view, &row->placement, names);
	if (names[0] == '\0' || row->placement.node_count == VM_NODES_MAX)
		return REFUSE(-EPERM, "its rule does not allow '%s': essaim vm set %s --nodes any",
		              node->name, SHELL_WORD(row->name));
	return REFUSE(-EPERM,
	              "it may run only on %s. To allow '%s': essaim vm set %s --nodes %s,%s", names,
	              node->name, SHELL_WORD(row->name), names, node->name);
}

int placement_refuse_all(const struct engine_view *view, const struct vm_row *row,
                         struct step_why *why)
{
	char names[NAMES_SIZE];
	say_members(view, &row->placement, names);
	return REFUSE(-EPERM,
	              "it may run only on %s, and no other of these can take it: essaim vm set %s "
	              "--nodes any",
	              names[0] != '\0' ? names : "former members", SHELL_WORD(row->name));
}

/* The next other machine of its group that is placed on that node. Valid until the next call. */
static const char *next_peer(const struct engine_view *view, const struct vm_row *row, node_id node,
                             uint32_t *cursor)
{
	static struct vm_kept other; /* too large for the stack */
	while (row->placement.apart[0] != '\0' && vm_next(view, cursor, &other)) {
		if (other.row.node == node && !vm_uuid_equal(&other.row.uuid, &row->uuid) &&
		    strcmp(other.row.placement.apart, row->placement.apart) == 0)
			return other.row.name;
	}
	return NULL;
}

void placement_warn(const struct engine_view *view, const struct vm_row *row, node_id node,
                    struct operation_plan *out)
{
	uint32_t cursor = 0;
	const char *peer = node == row->node ? NULL : next_peer(view, row, node, &cursor);
	size_t used = strlen(out->told);
	if (peer != NULL)
		say(out->told + used, sizeof out->told - used,
		    "; warning: '%s' of its group '%s' is on that host too", peer,
		    row->placement.apart);
}

/* ---- vm set ---- */

bool placement_is_given(const struct arguments *arguments)
{
	return arguments_get(arguments, "nodes") != NULL ||
	       arguments_get(arguments, "apart") != NULL;
}

static int take_nodes(const struct engine_view *view, const char *list, struct vm_placement *out,
                      struct step_why *why)
{
	char name[2 * NAME_MAX_SIZE]; /* A name that is cut must not match a member. */
	struct engine_member member;
	struct bytes item;
	out->node_count = 0;
	while (list_next(&list, &item)) {
		say(name, sizeof name, "%.*s", (int)item.size, (const char *)item.data);
		if (!view_member_by_name(view, name, &member)) {
			bool alone = out->node_count == 0 && !list_next(&list, &item);
			return alone && vm_placement_clears(name)
			           ? 0
			           : refuse_unknown_node(view, name, why);
		}
		if (member.role == ROLE_WITNESS)
			return REFUSE(-EINVAL, "'%s' is a witness, which runs no machines", name);
		if (lists(view, out, member.id))
			continue;
		if (out->node_count == VM_NODES_MAX)
			return REFUSE(-E2BIG, "--nodes takes at most %d nodes", VM_NODES_MAX);
		out->nodes[out->node_count++] = member.id;
	}
	return 0;
}

static int check_present_host(const struct engine_view *view, const struct vm_row *row,
                              struct step_why *why)
{
	char names[NAMES_SIZE];
	struct engine_member host;
	if (row->placement.node_count == 0 || lists(view, &row->placement, row->node) ||
	    !view_member_by_id(view, view_known_as(view, row->node), &host))
		return 0;
	say_members(view, &row->placement, names);
	return REFUSE(-EINVAL,
	              "it is on '%s', which --nodes must include until it has moved: essaim vm set "
	              "%s --nodes %s,%s",
	              host.name, SHELL_WORD(row->name), names, host.name);
}

int placement_take(const struct engine_view *view, const struct arguments *arguments,
                   struct vm_row *row, struct step_why *why)
{
	const char *nodes = arguments_get(arguments, "nodes");
	const char *apart = arguments_get(arguments, "apart");
	struct vm_placement *placement = &row->placement;
	if (apart != NULL && !vm_group_parse(apart, placement->apart))
		return REFUSE(-EINVAL, "--apart must be " VM_GROUP_FORM ", not '%.70s'", apart);
	int r = nodes == NULL ? 0 : take_nodes(view, nodes, placement, why);
	if (r == 0 && nodes != NULL)
		r = check_present_host(view, row, why);
	if (r < 0)
		return r;
	if (view_level(view) < VM_PLACEMENT_LEVEL &&
	    (placement->node_count > 0 || placement->apart[0] != '\0'))
		return REFUSE(-EPROTO, "--nodes and --apart need every member to run this version "
		                       "of essaim: essaim node list");
	if (nodes != NULL && !placement_allows(view, row, row->home))
		row->home = 0; /* `node restore` could not bring it back. */
	return 0;
}

/* ---- new ids ---- */

bool placement_carry(const struct engine_view *view, struct vm_placement *placement)
{
	bool any = false;
	for (uint32_t i = 0; i < placement->node_count; i++) {
		node_id now = view_known_as(view, placement->nodes[i]);
		any = any || now != placement->nodes[i];
		placement->nodes[i] = now;
	}
	return any;
}

void placement_rejoin(struct vm_row *row, node_id node)
{
	struct vm_placement *rule = &row->placement;
	for (uint32_t i = 0; i < rule->node_count; i++) {
		if (rule->nodes[i] == node)
			return;
	}
	for (uint32_t i = 0; i < rule->node_count; i++) {
		if (rule->nodes[i] == row->node)
			rule->nodes[i] = node;
	}
}

/* ---- JSON ---- */

json_t *placement_nodes_json(const struct engine_view *view, const struct vm_row *row, bool removed)
{
	json_t *names = json_array();
	struct engine_member member;
	char id[17];
	for (uint32_t i = 0; i < row->placement.node_count; i++) {
		node_id node = view_known_as(view, row->placement.nodes[i]);
		node_id_format(node, id);
		if (view_member_by_id(view, node, &member))
			json_array_append_new(names, json_pack("s", member.name));
		else if (removed)
			json_array_append_new(names, json_pack("s", id));
	}
	return names;
}

json_t *placement_json(const struct engine_view *view, const struct vm_row *row)
{
	json_t *peers = json_array();
	uint32_t cursor = 0;
	for (const char *name; (name = next_peer(view, row, row->node, &cursor)) != NULL;)
		json_array_append_new(peers, json_pack("s", name));
	return json_pack("{s:o, s:s, s:o}", "nodes", placement_nodes_json(view, row, true), "apart",
	                 row->placement.apart, "shares_host_with", peers);
}

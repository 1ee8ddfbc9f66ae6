/*
 * verb_network.c: `network add` and `network remove`, which only change the ledger.
 */
#include <errno.h>
#include <string.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/network/networks.h"
#include "actions/vm/vm_steps.h"
#include "proto/text/shell.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

static bool first_user(const struct engine_view *view, enum vm_need_kind kind, const char *source,
                       char out[VM_NAME_MAX + 1])
{
	json_t *users = network_users(view, kind);
	const char *name = json_string_value(json_array_get(json_object_get(users, source), 0));
	say(out, VM_NAME_MAX + 1, "%s", name != NULL ? name : "");
	json_decref(users);
	return out[0] != '\0';
}

static int plan_row(const struct plan_context *context, const struct guest_network *network,
                    struct operation_plan *out, struct step_why *why)
{
	char name[NAME_MAX_SIZE + 16], bridge[2 * LINK_NAME_SIZE];
	say(out->subject, sizeof out->subject, "%s", network->name);
	say(name, sizeof name, "network %s", network->name);
	say(bridge, sizeof bridge, "bridge %s", network->bridge);
	out->targets[out->target_count++] = view_anybody(context->view, context->from);
	if (!locks_add(&out->locks, false, name) || !locks_add(&out->locks, false, bridge))
		return REFUSE(-ENAMETOOLONG, "its name is too long");
	return 0;
}

/* ---- add ---- */

static bool read_arguments(const struct arguments *arguments, struct guest_network *out,
                           struct step_why *why)
{
	const char *uplink = arguments_get(arguments, "on");
	if (!vlan_from_options(uplink, arguments_get(arguments, "vlan"), &out->vlan, why))
		return false;
	say(out->name, sizeof out->name, "%s", arguments_get(arguments, "name"));
	say(out->uplink, sizeof out->uplink, "%s", uplink);
	vlan_link_name(&out->vlan, VLAN_BRIDGE, out->bridge);
	return true;
}

static int check_new(const struct engine_view *view, const struct guest_network *added,
                     struct step_why *why)
{
	char guest[VM_NAME_MAX + 1];
	struct guest_network other;
	uint32_t count = 0;
	for (uint32_t cursor = 0; network_next(view, &cursor, &other); count++) {
		if (strcmp(other.name, added->name) == 0 ||
		    strcmp(other.bridge, added->bridge) == 0)
			return REFUSE(-EEXIST,
			              "the network '%s' exists already, as VLAN %u on %s: essaim "
			              "network list",
			              other.name, other.vlan.id, other.uplink);
	}
	if (count >= NETWORKS_MAX)
		return REFUSE(-E2BIG, "a cluster has at most %d networks", NETWORKS_MAX);
	if (strcmp(added->name, "default") == 0 ||
	    first_user(view, NEED_NETWORK, added->name, guest))
		return REFUSE(-EEXIST,
		              "--network %s already means a libvirt network: choose another name",
		              added->name);
	return 0;
}

static void add_remarks(const struct engine_view *view, const struct guest_network *network,
                        char *text, size_t size)
{
	char sentence[NAME_MAX_SIZE + 100];
	json_t *hosts = network_hosts(view, network, false);
	if (json_array_size(hosts) > 0) {
		say(sentence, sizeof sentence,
		    "its guests cannot run on '%s'%s for lack of a usable uplink: essaim network "
		    "list",
		    json_string_value(json_array_get(hosts, 0)),
		    json_array_size(hosts) > 1 ? " and other hosts" : "");
		say_more(text, size, sentence);
	}
	json_decref(hosts);
	if (network->vlan.id == 1)
		say_more(text, size,
		         "unless the uplink filters VLANs, VLAN 1 is tagged too: for the native "
		         "VLAN, give guests --bridge alone");
}

static int plan_add(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why)
{
	struct guest_network added;
	int status = read_arguments(context->arguments, &added, why)
	                 ? check_new(context->view, &added, why)
	                 : -EINVAL;
	if (status != 0)
		return status;
	json_t *hosts = network_hosts(context->view, &added, true);
	size_t able = json_array_size(hosts);
	json_decref(hosts);
	if (able == 0)
		return REFUSE(-ENOENT,
		              "no host reports a usable uplink '%s' for VLAN %u. It must be up, "
		              "and be a bridge, or a bond or card "
		              "outside any bridge. Its bond or card must have no device for this "
		              "VLAN: ip -d link show",
		              added.uplink, added.vlan.id);
	say(out->told, sizeof out->told, "add the network '%s' as VLAN %u on %s", added.name,
	    added.vlan.id, added.uplink);
	add_remarks(context->view, &added, out->told, sizeof out->told);
	return plan_row(context, &added, out, why);
}

/* A job can have waited for the locks of another `network add`. */
static enum step_verdict is_still_new(const struct step_context *context, struct step_why *why)
{
	struct guest_network added;
	if (!vm_ledger_follows(context))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	bool valid = read_arguments(&context->operation->arguments, &added, why);
	return valid && check_new(context->view, &added, why) == 0 ? STEP_OK : STEP_FAILED;
}

static bool rows_add(const struct step_context *context, enum operation_state state,
                     struct verb_changes *out, struct step_why *why)
{
	struct guest_network added;
	if (state != OPERATION_DONE)
		return true;
	if (!read_arguments(&context->operation->arguments, &added, why) ||
	    check_new(context->view, &added, why) != 0)
		return false;
	add_remarks(context->view, &added, why->text, sizeof why->text);
	return network_change(out, &added, false);
}

/* ---- remove ---- */

struct bridge_search {
	const char *bridge;
	bool found;
};

static void compare_bridge(void *context, const struct written_need *written)
{
	struct bridge_search *search = context;
	if (written->need.kind == NEED_BRIDGE && strcmp(written->need.source, search->bridge) == 0)
		search->found = true;
}

static bool first_kept_user(const struct engine_view *view, const char *bridge,
                            char out[VM_NAME_MAX + 1])
{
	static struct disk_list record; /* both too large for the stack */
	static struct guest_state state;
	struct bridge_search search = {bridge, false};
	for (uint32_t cursor = 0;
	     !search.found && kept_next_about(view, &cursor, KEPT_TEXTS(bridge), &record);) {
		if (state_of_record(view, &record, &state))
			vm_needs_walk(state.guest.row.definition, compare_bridge, &search);
	}
	if (search.found && !state_guest_name(view, &record, out))
		say(out, VM_NAME_MAX + 1, "%s", state.guest.row.name);
	return search.found;
}

static int plan_remove(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	char guest[VM_NAME_MAX + 1];
	struct guest_network removed;
	const char *name = arguments_get(context->arguments, "name");
	if (!network_find(context->view, name, &removed))
		return REFUSE(-ENOENT, "no network is called '%s': essaim network list", name);
	if (first_user(context->view, NEED_BRIDGE, removed.bridge, guest)) {
		verdict_cause(why, STEP_FAILED, CAUSE_IN_USE,
		              "'%s' has a card on it: essaim vm show %s", guest, SHELL_WORD(guest));
		return -EBUSY;
	}
	if (first_kept_user(context->view, removed.bridge, guest)) {
		verdict_cause(why, STEP_FAILED, CAUSE_IN_USE,
		              "a kept state of '%s' has a card on it: essaim vm history %s", guest,
		              SHELL_WORD(guest));
		return -EBUSY;
	}
	say(out->told, sizeof out->told, "forget the network '%s'; no host is changed", name);
	return plan_row(context, &removed, out, why);
}

static bool rows_remove(const struct step_context *context, enum operation_state state,
                        struct verb_changes *out, struct step_why *why)
{
	struct guest_network removed;
	return state != OPERATION_DONE ||
	       !network_find(context->view, step_argument(context, "name"), &removed) ||
	       network_change(out, &removed, true);
}

/* Only an operation with a step runs hooks. */
static const struct verb_step add_steps[] = {
    {.name = "change the record", .check = is_still_new, .harmless = true}};
static const struct verb_step remove_steps[] = {{.name = "change the record", .harmless = true}};

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_NAME, true, "the network"},
    {"on", ARGUMENT_TEXT, true, "its uplink"},
    {"vlan", ARGUMENT_TEXT, true, "its tag"},
};

const struct verb verb_network_add = {
    .noun = "network",
    .verb = "add",
    .help = "declare a VLAN for guests",
    .level = NETWORK_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = add_steps,
    .step_count = 1,
    .plan = plan_add,
    .rows = rows_add,
};

const struct verb verb_network_remove = {
    .noun = "network",
    .verb = "remove",
    .help = "forget a network",
    .level = NETWORK_LEVEL,
    .arguments = arguments,
    .argument_count = 1,
    .steps = remove_steps,
    .step_count = 1,
    .plan = plan_remove,
    .rows = rows_remove,
};

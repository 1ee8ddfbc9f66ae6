#include "actions/vm/network/networks.h"

#include <errno.h>
#include <string.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"

/* ---- rows ---- */

static bool decode(const struct registry_row *row, struct guest_network *out)
{
	const char *uplink = NULL;
	int id = 0;
	json_t *object = json_loadb((const char *)row->bytes.data, row->bytes.size, 0, NULL);
	bool valid = json_unpack(object, "{s:s, s:i}", "uplink", &uplink, "vlan", &id) == 0 &&
	             id > 0 && id <= VLAN_ID_MAX;
	if (valid) {
		say(out->name, sizeof out->name, "%.*s", (int)row->name.size,
		    (const char *)row->name.data);
		say(out->uplink, sizeof out->uplink, "%s", uplink);
		out->vlan = vlan_on(uplink, (unsigned)id);
		vlan_link_name(&out->vlan, VLAN_BRIDGE, out->bridge);
	}
	json_decref(object);
	return valid;
}

bool network_next(const struct engine_view *view, uint32_t *cursor, struct guest_network *out)
{
	struct registry_row row;
	while (view->next_row(view->context, REGISTRY_NETWORK, cursor, &row)) {
		if (decode(&row, out))
			return true;
	}
	return false;
}

bool network_find(const struct engine_view *view, const char *name, struct guest_network *out)
{
	for (uint32_t cursor = 0; network_next(view, &cursor, out);) {
		if (strcmp(out->name, name) == 0)
			return true;
	}
	return false;
}

bool network_change(struct verb_changes *changes, const struct guest_network *network, bool deleted)
{
	char text[64];
	json_t *object =
	    json_pack("{s:s, s:i}", "uplink", network->uplink, "vlan", (int)network->vlan.id);
	size_t size = json_dumpb(object, text, sizeof text, JSON_COMPACT);
	json_decref(object);
	if (size == 0 || size > sizeof text || changes->count == VERB_CHANGES_MAX)
		return false;
	struct registry_row row = {.kind = REGISTRY_NETWORK,
	                           .name = changes_keep(changes, text_bytes(network->name))};
	if (!deleted)
		row.bytes = changes_keep(changes, (struct bytes){(const uint8_t *)text, size});
	if (row.name.data == NULL || (!deleted && row.bytes.data == NULL))
		return false;
	changes->list[changes->count++] = (struct registry_change){row, deleted, REGISTRY_ANY};
	return true;
}

/* ---- guests and hosts ---- */

static const char *name_of(const json_t *item)
{
	return json_string_value(json_is_object(item) ? json_object_get(item, "name") : item);
}

/* Takes `item`, which is a name or has one. It is dropped if the list has that name. */
static void insert_sorted(json_t *list, json_t *item)
{
	size_t at = json_array_size(list);
	int order = 1;
	while (item != NULL && at > 0 &&
	       (order = strcmp(name_of(json_array_get(list, at - 1)), name_of(item))) > 0)
		at--;
	if (order != 0)
		json_array_insert(list, at, item);
	json_decref(item);
}

struct user_search {
	enum vm_need_kind kind;
	const char *guest;
	json_t *users;
};

static void note_need(void *context, const struct written_need *written)
{
	const struct user_search *search = context;
	const char *source = written->need.source;
	if (written->need.kind != search->kind)
		return;
	if (json_object_get(search->users, source) == NULL)
		json_object_set_new(search->users, source, json_array());
	insert_sorted(json_object_get(search->users, source), json_string(search->guest));
}

/* The definition lacks a card that the running guest has not released yet. */
static bool note_running(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct user_search *search = context;
	struct written_need written = {0};
	search->guest = vm->name;
	for (uint32_t cursor = 0;
	     vm_state_alive(vm->state) && vm_needs_next(&vm->needs, &cursor, &written.need);)
		note_need(search, &written);
	return false;
}

json_t *network_users(const struct engine_view *view, enum vm_need_kind kind)
{
	static struct vm_kept guest; /* too large for the stack */
	struct user_search search = {kind, guest.row.name, json_object()};
	for (uint32_t cursor = 0; vm_next(view, &cursor, &guest);)
		vm_needs_walk(guest.row.definition, note_need, &search);
	vm_walk(view, note_running, &search);
	return search.users;
}

json_t *network_hosts(const struct engine_view *view, const struct guest_network *network,
                      bool able)
{
	struct engine_member member;
	json_t *names = json_array();
	for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
		enum inventory_state state = vm_libvirt_of(view, member.id);
		if (member.role != ROLE_WITNESS && state != INVENTORY_NONE &&
		    state != INVENTORY_BLIND &&
		    vm_bridge_on(view, member.id, network->bridge) == able)
			insert_sorted(names, json_string(member.name));
	}
	return names;
}

json_t *networks_json(const struct engine_view *view)
{
	struct guest_network each;
	json_t *rows = json_array(), *users = network_users(view, NEED_BRIDGE);
	for (uint32_t cursor = 0; network_next(view, &cursor, &each);) {
		json_t *guests = json_object_get(users, each.bridge);
		insert_sorted(rows, json_pack("{s:s, s:s, s:i, s:s, s:o, s:o, s:o}", "name",
		                              each.name, "uplink", each.uplink, "vlan",
		                              (int)each.vlan.id, "bridge", each.bridge, "nodes",
		                              network_hosts(view, &each, true), "unavailable_on",
		                              network_hosts(view, &each, false), "guests",
		                              guests != NULL ? json_incref(guests) : json_array()));
	}
	json_decref(users);
	return rows;
}

/* ---- cards ---- */

int network_resolve_card(const struct engine_view *view, json_t *card, struct step_why *why)
{
	struct guest_network network;
	const char *name = "", *uplink = "", *id = "";
	json_unpack(card, "{s?s, s?s, s?s}", "network", &name, "bridge", &uplink, "vlan", &id);
	if (view_level(view) < NETWORK_LEVEL ||
	    (id[0] == '\0' && !network_find(view, name, &network)))
		return 0;
	if (id[0] != '\0' && !vlan_from_options(uplink, id, &network.vlan, why))
		return -EINVAL;
	json_object_del(card, "network");
	json_object_del(card, "vlan");
	json_object_set_new(
	    card, "bridge",
	    json_string(vlan_link_name(&network.vlan, VLAN_BRIDGE, network.bridge)));
	return 0;
}

const char *network_describe_need(const struct engine_view *view, const char *bridge)
{
	static char text[80];
	struct guest_network network;
	struct vlan vlan;
	bool declared = false;
	say(text, sizeof text, "bridge '%.40s'", bridge);
	if (!vlan_of_bridge(bridge, &vlan))
		return text;
	for (uint32_t cursor = 0; !declared && network_next(view, &cursor, &network);)
		declared = vlan_has_uplink(&vlan, network.uplink);
	say(text, sizeof text, "usable uplink '%s' for VLAN %u",
	    declared ? network.uplink : vlan.label, vlan.id);
	return text;
}

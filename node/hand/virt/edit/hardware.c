/*
 * hardware.c: the cards, settings and pending changes that `vm show` prints.
 */
#include <stdlib.h>
#include <string.h>

#include "node/hand/network/vlan_build.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/xpath.h"

static json_t *cards_of(xmlDocPtr document)
{
	json_t *cards = json_array();
	xmlNodePtr card = NULL;
	while ((card = node_next(devices_of(document), "interface", card)) != NULL) {
		xmlNodePtr source = node_child(card, "source");
		const char *type =
		    node_get(source, "network")[0] != '\0' ? "network" : node_get(card, "type");
		const char *name = node_get(source, strcmp(type, "direct") == 0 ? "dev" : type);
		long vlan =
		    strtol(node_get(node_child(node_child(card, "vlan"), "tag"), "id"), NULL, 10);
		json_array_append_new(cards, json_pack("{s:s, s:s, s:s, s:s, s:i}", "mac",
		                                       device_name(card), "type", type, "source",
		                                       name, "model",
		                                       node_get(node_child(card, "model"), "type"),
		                                       "vlan", (int)vlan));
	}
	vlan_describe_cards(cards);
	return cards;
}

static json_t *buses_of(xmlDocPtr document)
{
	json_t *buses = json_object();
	for (xmlNodePtr disk = NULL;
	     (disk = node_next(devices_of(document), "disk", disk)) != NULL;)
		json_object_set_new(buses, device_name(disk),
		                    json_string(node_get(node_child(disk, "target"), "bus")));
	return buses;
}

/* The devices of `document` that `other` lacks. */
static void add_pending(xmlDocPtr document, xmlDocPtr other, const char *change, json_t *pending)
{
	for (xmlNodePtr node = xmlFirstElementChild(devices_of(document)); node != NULL;
	     node = xmlNextElementSibling(node)) {
		if (device_name(node)[0] != '\0' && device_counterpart(node, other) == NULL)
			json_array_append_new(
			    pending,
			    json_pack("{s:s, s:s}", "device", device_name(node), "change", change));
	}
}

json_t *hardware_describe(virDomainPtr domain)
{
	xmlDocPtr next = definition_read(domain, false), live = definition_read(domain, true);
	json_t *hardware = NULL, *pending = json_array();
	if (next != NULL && live != NULL) {
		add_pending(live, next, "detach", pending);
		add_pending(next, live, "attach", pending);
		hardware = json_pack("{s:o, s:o, s:O}", "cards", cards_of(next), "buses",
		                     buses_of(next), "pending", pending);
		json_object_update_new(hardware, options_read(next));
	}
	json_decref(pending);
	xmlFreeDoc(next);
	xmlFreeDoc(live);
	return hardware;
}

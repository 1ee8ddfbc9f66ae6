/*
 * pci_slots.c: where the devices of a PCI Express machine go. Firmware numbers the buses in the
 * order of their addresses, and Linux names a card after its bus, so a new bus must come after all
 * others. libvirt would put it at the first free address.
 */
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/definition/xml_walk.h"
#include "node/hand/virt/edit/guest_xml.h"

#define SLOTS 32
#define LIBVIRTS_DEVICES 3 /* the USB and serial controllers, and the balloon */
#define ADDRESSES "//devices/*/address[@type='pci']"

/* The numbers have libvirt's form, so that they can be compared as text. */
xmlNodePtr pci_set_address(xmlNodePtr device, unsigned bus, unsigned slot)
{
	char texts[2][sizeof "0xffffffff"];
	say(texts[0], sizeof texts[0], "0x%02x", bus);
	say(texts[1], sizeof texts[1], "0x%02x", slot);
	return NODE(device, "address", "type", "pci", "bus", texts[0], "slot", texts[1]);
}

xmlNodePtr pci_add_bus(xmlDocPtr document, unsigned index, const char *model)
{
	return NODE(devices_of(document), "controller", "type", "pci", "index", DECIMAL(index),
	            "model", model);
}

static bool is_element(xmlNodePtr node, const char *name)
{
	return xmlStrEqual(node->name, (const xmlChar *)name);
}

bool pci_is_express(xmlNodePtr device)
{
	xmlNodePtr model = node_child(device, "model");
	return !is_element(device, "interface") || node_is(model, "type", "virtio") ||
	       node_is(model, "type", "e1000e");
}

static bool needs_slot(xmlNodePtr device)
{
	return node_child(device, "address") == NULL &&
	       (is_element(device, "interface") || is_element(device, "rng") ||
	        (is_element(device, "disk") &&
	         node_is(node_child(device, "target"), "bus", "virtio")) ||
	        (is_element(device, "controller") &&
	         (node_is(device, "type", "scsi") || node_is(device, "model", "qemu-xhci"))) ||
	        (is_element(device, "hostdev") && node_is(device, "type", "pci")));
}

/* A running guest cannot get more ports. */
void pci_add_ports(xmlDocPtr document)
{
	unsigned count = LIBVIRTS_DEVICES + VM_SPARE_PORTS;
	for (xmlNodePtr node = xmlFirstElementChild(devices_of(document)); node != NULL;
	     node = xmlNextElementSibling(node))
		count += needs_slot(node);
	for (unsigned index = 0; index <= count; index++)
		pci_add_bus(document, index, index == 0 ? "pcie-root" : "pcie-root-port");
}

/* Takes the first free slot, from `first` to below `end`, on any bus of that model. */
static bool place_on(xmlNodePtr device, const char *model, unsigned first, unsigned end)
{
	for (xmlNodePtr bus = NULL; (bus = node_next(device->parent, "controller", bus)) != NULL;) {
		unsigned index = (unsigned)xml_number(node_get(bus, "index"));
		for (unsigned slot = first; slot < end && node_is(bus, "model", model); slot++) {
			if (!xpath(device->doc, ADDRESSES "[@bus='0x%02x'][@slot='0x%02x']", index,
			           slot)
			         .found)
				return pci_set_address(device, index, slot) != NULL;
		}
	}
	return false;
}

/* libvirt leaves no gaps between the indexes. */
static unsigned next_index(xmlDocPtr document)
{
	return (unsigned)xml_number(xpath(document, "count(//controller[@type='pci'])").text);
}

/* In Proxmox's layout no port fits behind the bridges. Its few ports are for devices of the host.
 */
static void place_on_bridge(xmlDocPtr document, xmlNodePtr device)
{
	if ((is_element(device, "hostdev") && place_on(device, "pcie-root-port", 0, 1)) ||
	    place_on(device, "pci-bridge", 1, SLOTS))
		return;
	place_on(pci_add_bus(document, next_index(document), "pci-bridge"), "dmi-to-pci-bridge", 1,
	         SLOTS);
	place_on(device, "pci-bridge", 1, SLOTS);
}

/* A free port may lie before that of a card, so the bridge gets a new one. */
static void add_last_bridge(xmlDocPtr document)
{
	unsigned port = next_index(document);
	pci_add_bus(document, port, "pcie-root-port");
	pci_set_address(pci_add_bus(document, port + 1, "pcie-to-pci-bridge"), port, 0);
}

void pci_place_new(xmlDocPtr document)
{
	if (!xpath(document, "//controller[@model='pcie-root']").found)
		return;
	bool bridged = xpath(document, "//controller[@model='dmi-to-pci-bridge']").found;
	for (xmlNodePtr node = xmlFirstElementChild(devices_of(document)); node != NULL;
	     node = xmlNextElementSibling(node)) {
		if (!needs_slot(node))
			continue;
		if (bridged)
			place_on_bridge(document, node);
		else if (!pci_is_express(node) &&
		         !xpath(document, "//controller[@model='pcie-to-pci-bridge']").found)
			add_last_bridge(document);
	}
}

/*
 * definition.c: writes libvirt's XML for a guest. Each PCI device gets the address that Proxmox
 * gives it, because Linux names network cards by address, and Windows recognizes devices by it.
 */
#include <string.h>

#include "actions/storage/disk_list.h"
#include "actions/vm/definition/vm_options.h"
#include "node/hand/import/guest.h"
#include "node/hand/virt/edit/guest_xml.h"

#define SATA_PORTS 6
#define ON_FIRST_BUS 6 /* of the cards, and of the VirtIO disks */
#define Q35_PORTS 4
#define Q35_BRIDGE (Q35_PORTS + 1) /* from PCI Express to the other bridges */
#define Q35_FIRST_BUS (Q35_BRIDGE + 1)

enum slot {
	SLOT_BALLOON = 3,
	SLOT_SCSI = 5,
	SLOT_SATA = 7,
	SLOT_AGENT = 8,
	SLOT_DISK = 10,
	SLOT_CARD = 18,
	SLOT_PORTS = 28,
	SLOT_BRIDGE = 30
};

struct writer {
	xmlDocPtr document;
	const json_t *guest;
	bool q35, kvm;
	unsigned buses, scsi_count, sata_count; /* that the devices need */
};

static void optional(xmlNodePtr parent, const char *element, const json_t *object, const char *key)
{
	if (json_text(object, key)[0] != '\0')
		node_add(parent, element, json_text(object, key));
}

static unsigned number(const json_t *object, const char *key)
{
	return (unsigned)json_number(object, key);
}

static void address(struct writer *w, xmlNodePtr device, unsigned bus, unsigned slot)
{
	w->buses = bus >= w->buses ? bus + 1 : w->buses;
	pci_set_address(device, bus + (w->q35 ? Q35_FIRST_BUS : 0), slot);
}

static void boot_order(struct writer *w, xmlNodePtr node, const json_t *device)
{
	const json_t *order = json_member(w->guest, "boot_order");
	for (size_t i = 0; i < json_array_size(order); i++) {
		if (json_equal(json_array_get(order, i), json_member(device, "device"))) {
			NODE(node, "boot", "order", DECIMAL(i + 1));
			return;
		}
	}
}

/* ---- drives ---- */

static void drive_address(xmlNodePtr drive, unsigned controller, unsigned bus, unsigned target,
                          unsigned unit)
{
	NODE(drive, "address", "type", "drive", "controller", DECIMAL(controller), "bus",
	     DECIMAL(bus), "target", DECIMAL(target), "unit", DECIMAL(unit));
}

static void scsi_address(struct writer *w, xmlNodePtr drive, unsigned unit)
{
	const char *model = json_text(w->guest, "scsi_controller");
	unsigned each = same_word(model, "lsilogic") ? 7 : same_word(model, "lsisas1068") ? 8 : 64;
	bool by_target = same_word(model, "lsisas1068") || same_word(model, "vmpvscsi");
	drive_address(drive, unit / each, 0, by_target ? unit % each : 0,
	              by_target ? 0 : unit % each);
	w->scsi_count = unit / each >= w->scsi_count ? unit / each + 1 : w->scsi_count;
}

/* The IDE drives of a q35 machine are on its built-in SATA controller. */
static void place_drive(struct writer *w, xmlNodePtr drive, const char *bus, unsigned unit)
{
	if (same_word(bus, "virtio")) {
		address(w, drive, unit < ON_FIRST_BUS ? 0 : 2,
		        unit < ON_FIRST_BUS ? SLOT_DISK + unit : unit - ON_FIRST_BUS + 1);
	} else if (same_word(bus, "scsi")) {
		scsi_address(w, drive, unit);
	} else if (same_word(bus, "ide")) {
		drive_address(drive, 0, w->q35 ? 0 : unit / 2, 0, w->q35 ? unit : unit % 2);
	} else {
		drive_address(drive, unit / SATA_PORTS + w->q35, 0, 0, unit % SATA_PORTS);
		w->sata_count = 1;
	}
}

static xmlNodePtr add_disk(struct writer *w, const json_t *disk, const char *bus)
{
	char serial[KEY_SIZE];
	bool stays = json_truth(disk, "in_place");
	const char *path = stays ? json_text(disk, "path") : "/imported";
	/* Any block device may lie on DRBD. */
	xmlNodePtr node = device_add_new(
	    w->document, json_pack("{s:s, s:s, s:b}", "disk", path, "bus", bus, "replicated",
	                           begins_with(path, "/dev/") && !source_is_zvol(path)));
	if (stays)
		node_set(node_child(node, "driver"), "type", json_text(disk, "format"));
	if (!json_truth(disk, "discard"))
		node_set(node_child(node, "driver"), "discard", "ignore");
	if (json_truth(disk, "ssd") && !same_word(bus, "virtio"))
		node_set(node_child(node, "target"), "rotation_rate", "1");
	if (json_truth(disk, "read_only"))
		node_add(node, "readonly", NULL);
	/* Proxmox's name for the drive appears in /dev/disk/by-id. */
	say(serial, sizeof serial, "drive-%s", json_text(disk, "device"));
	if (json_member(disk, "serial") == NULL && same_word(bus, "scsi") &&
	    same_word(json_text(w->guest, "format"), "proxmox"))
		node_add(node, "serial", serial);
	optional(node, "serial", disk, "serial");
	optional(node, "wwn", disk, "wwn");
	return node;
}

static void write_drive(struct writer *w, json_t *drive, bool cd)
{
	const char *given = json_text(drive, "bus"),
		   *bus = w->q35 && same_word(given, "ide") ? "sata" : given;
	xmlNodePtr node = cd ? device_add_cd_drive(w->document, bus) : add_disk(w, drive, bus);
	if (cd)
		device_load_cd(node, json_text(drive, "path"));
	put_text(drive, "target", device_name(node));
	boot_order(w, node, drive);
	place_drive(w, node, given, number(drive, "unit"));
}

/* ---- other devices ---- */

static void write_card(struct writer *w, const json_t *card)
{
	unsigned index = number(card, "index");
	xmlNodePtr node = device_add_new(
	    w->document, json_pack("{s:s, s:s, s:s}", "bridge", json_text(card, "bridge"), "model",
	                           json_text(card, "model"), "mac", json_text(card, "mac")));
	if (json_text(card, "bridge")[0] == '\0') {
		node_set(node, "type", "user");
		node_remove_children(node, "source");
	}
	if (json_truth(card, "link_down"))
		NODE(node, "link", "state", "down");
	boot_order(w, node, card);
	address(w, node, index >= ON_FIRST_BUS,
	        index < ON_FIRST_BUS ? SLOT_CARD + index : index - ON_FIRST_BUS + 1);
}

/* A guest numbers its buses in the order of their addresses, so this is Proxmox's whole tree. */
static void write_q35_buses(struct writer *w)
{
	for (unsigned port = 0; port < Q35_PORTS; port++) {
		xmlNodePtr place = pci_set_address(
		    pci_add_bus(w->document, port + 1, "pcie-root-port"), 0, SLOT_PORTS);
		node_set(place, "function", DECIMAL(port));
		node_set(place, "multifunction", port == 0 ? "on" : "off");
	}
	pci_set_address(pci_add_bus(w->document, Q35_BRIDGE, "dmi-to-pci-bridge"), 0, SLOT_BRIDGE);
	for (unsigned bus = 0; bus < w->buses; bus++)
		pci_set_address(pci_add_bus(w->document, Q35_FIRST_BUS + bus, "pci-bridge"),
		                Q35_BRIDGE, bus + 1);
}

static void write_controllers(struct writer *w)
{
	xmlNodePtr devices = devices_of(w->document);
	const char *model = json_text(w->guest, "scsi_controller");
	node_remove_children(devices, "controller"); /* A SCSI disk has brought the default one. */
	for (unsigned i = 0; i < w->scsi_count; i++)
		address(w,
		        NODE(devices, "controller", "type", "scsi", "index", DECIMAL(i), "model",
		             model),
		        i < 2 ? 0 : 2, i < 2 ? SLOT_SCSI + i : SLOT_CARD + i);
	if (w->sata_count > 0)
		address(w, NODE(devices, "controller", "type", "sata", "index", DECIMAL(w->q35)), 0,
		        SLOT_SATA);
	address(w, NODE(devices, "controller", "type", "virtio-serial", "index", "0"), 0,
	        SLOT_AGENT);
	address(w, NODE(devices, "memballoon", "model", "virtio"), 0, SLOT_BALLOON);
	pci_add_bus(w->document, 0, w->q35 ? "pcie-root" : "pci-root");
	if (w->q35)
		write_q35_buses(w);
	for (unsigned bus = 1; !w->q35 && bus < w->buses; bus++)
		pci_set_address(pci_add_bus(w->document, bus, "pci-bridge"), 0,
		                SLOT_BRIDGE + bus - 1);
}

static void write_devices(struct writer *w)
{
	const json_t *disks = json_member(w->guest, "disks"),
		     *cds = json_member(w->guest, "cd_drives");
	const json_t *cards = json_member(w->guest, "network_cards");
	const char *video = json_text(w->guest, "video"), *tpm = json_text(w->guest, "tpm");
	for (size_t i = 0; i < json_array_size(disks); i++)
		write_drive(w, json_array_get(disks, i), false);
	for (size_t i = 0; i < json_array_size(cds); i++)
		write_drive(w, json_array_get(cds, i), true);
	for (size_t i = 0; i < json_array_size(cards); i++)
		write_card(w, json_array_get(cards, i));
	write_controllers(w);
	if (video[0] != '\0')
		node_set(node_child(node_child(devices_of(w->document), "video"), "model"), "type",
		         video);
	if (json_truth(w->guest, "rng"))
		platform_add_rng(w->document);
	if (tpm[0] != '\0')
		platform_add_tpm(w->document, "tpm-tis", tpm);
}

/* ---- the machine ---- */

static void write_options(struct writer *w)
{
	const char *model = json_text(w->guest, "cpu_model");
	bool host = same_word(model, "host") || same_word(model, "max");
	if (host || model[0] == '\0')
		model = host && w->kvm ? "host-passthrough" : "host-model";
	json_t *values = json_pack("{s:s, s:s}", "cpu_model", model, "localtime",
	                           json_truth(w->guest, "localtime") ? "yes" : "no");
	options_write(w->document, values);
	json_decref(values);
}

static void write_cpu(struct writer *w)
{
	const json_t *flags = json_member(w->guest, "cpu_flags");
	xmlNodePtr cpu = section_of(w->document, "cpu");
	node_set(section_of(w->document, "vcpu"), "current", DECIMAL(number(w->guest, "vcpus")));
	if (number(w->guest, "sockets") > 0)
		cpu_set_sockets(w->document, number(w->guest, "sockets"));
	/* libvirt's lists of flags have some, such as svm, that QEMU leaves out by itself. */
	if (node_is(cpu, "mode", "custom"))
		node_set(cpu, "check", "none");
	for (size_t i = 0; i < json_array_size(flags); i++)
		cpu_set_flags(w->document, json_string_value(json_array_get(flags, i)));
}

static void write_smbios(struct writer *w, json_t *entries)
{
	xmlNodePtr info = NODE(xmlDocGetRootElement(w->document), "sysinfo", "type", "smbios");
	for (void *at = json_object_iter(entries); at != NULL;
	     at = json_object_iter_next(entries, at))
		node_set(node_add(node_ensure(info, "system"), "entry",
		                  json_string_value(json_object_iter_value(at))),
		         "name", json_object_iter_key(at));
	NODE(section_of(w->document, "os"), "smbios", "mode", "sysinfo");
}

static void write_firmware(struct writer *w)
{
	const json_t *uefi = json_member(w->guest, "uefi");
	xmlNodePtr os = section_of(w->document, "os"),
		   features = section_of(w->document, "features");
	if (json_member(w->guest, "smbios") != NULL)
		write_smbios(w, json_member(w->guest, "smbios"));
	if (json_is_false(json_member(w->guest, "acpi")))
		node_remove_children(features, "acpi");
	if (uefi == NULL)
		return;
	xmlNodePtr loader = node_add(os, "loader", json_text(uefi, "code"));
	node_set(loader, "type", "pflash");
	node_set(loader, "readonly", "yes");
	node_set(loader, "secure", json_truth(uefi, "secure") ? "yes" : "no");
	node_set(node_add(os, "nvram", json_text(uefi, "variables")), "template",
	         json_text(uefi, "template"));
	if (json_truth(uefi, "secure"))
		NODE(features, "smm", "state", "on");
}

/* Unlike with --os, Linux gets no device or timer that it did not have. */
static void write_system(struct writer *w)
{
	unsigned version = number(w->guest, "windows_version");
	if (json_truth(w->guest, "windows")) {
		platform_name_system(w->document, "windows");
		platform_suit_windows(w->document, version != 0 ? version : WINDOWS_8_OR_LATER);
	} else if (json_truth(w->guest, "linux")) {
		platform_name_system(w->document, "linux");
	}
}

/* XML cannot hold control characters, which the texts of a configuration may have. */
static void blank_controls(xmlNodePtr node) /* NOLINT(misc-no-recursion): the depth is ours. */
{
	for (; node != NULL; node = node->next) {
		for (xmlChar *at = node->content; at != NULL && *at != '\0'; at++) {
			if (*at < ' ' && *at != '\n' && *at != '\t')
				*at = ' ';
		}
		if (node->type != XML_ELEMENT_NODE)
			continue;
		for (xmlAttrPtr attribute = node->properties; attribute != NULL;
		     attribute = attribute->next)
			blank_controls(attribute->children);
		blank_controls(node->children);
	}
}

char *guest_definition(json_t *guest, const char *domain_type)
{
	unsigned cpus = number(guest, "sockets") * number(guest, "cores");
	struct skeleton skeleton = {.type = domain_type,
	                            .arch = "x86_64",
	                            .name = json_text(guest, "name"),
	                            .machine = json_member(guest, "machine") != NULL
	                                           ? json_text(guest, "machine")
	                                           : "pc-i440fx-" OLDEST_QEMU,
	                            .memory_bytes = (uint64_t)number(guest, "memory_mib") << 20,
	                            .cpus = cpus > 0 ? cpus : number(guest, "vcpus")};
	struct writer w = {.document = platform_new(&skeleton),
	                   .guest = guest,
	                   .q35 = strstr(skeleton.machine, "q35") != NULL,
	                   .kvm = same_word(domain_type, "kvm")};
	xmlNodePtr root = xmlDocGetRootElement(w.document);
	if (!w.kvm)
		guest_change(guest, "it " VM_EMULATED_TEXT
		                    "; once its host has KVM, use 'vm set --kvm yes'");
	optional(root, "uuid", guest, "uuid");
	optional(root, "genid", guest, "generation_id");
	optional(root, "description", guest, "description");
	write_options(&w);
	write_cpu(&w);
	write_firmware(&w);
	write_system(&w);
	write_devices(&w);
	blank_controls(root);
	char *text = node_text(root);
	xmlFreeDoc(w.document);
	return text;
}

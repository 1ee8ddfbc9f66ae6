/*
 * devices.c: adds disks and network cards to a definition.
 */
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "actions/storage/disk_list.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/edit/guest_xml.h"

#define LETTERS 26

/* A guest that has not released a disk still uses its name. */
static void choose_target(xmlDocPtr document, xmlDocPtr live, const char *bus, char out[8])
{
	const char *prefix = strcmp(bus, "virtio") == 0 ? "vd"
	                     : strcmp(bus, "ide") == 0  ? "hd"
	                                                : "sd";
	for (int i = 0; i < LETTERS * LETTERS; i++) {
		if (i < LETTERS)
			say(out, 8, "%s%c", prefix, 'a' + i);
		else
			say(out, 8, "%s%c%c", prefix, 'a' + i / LETTERS - 1, 'a' + i % LETTERS);
		if (device_find(document, out) == NULL && device_find(live, out) == NULL)
			return;
	}
}

void device_set_bus(xmlDocPtr document, xmlDocPtr live, xmlNodePtr disk, const char *bus)
{
	char name[8];
	xmlNodePtr target = node_ensure(disk, "target");
	if (node_is(target, "bus", bus))
		return;
	node_set(target, "dev", NULL);
	choose_target(document, live, bus, name);
	node_set(target, "dev", name);
	node_set(target, "bus", bus);
	node_set(disk, "model", NULL);
	node_remove_children(disk, "address");
	bool ide_or_scsi = strcmp(bus, "ide") == 0 || strcmp(bus, "scsi") == 0;
	if (!ide_or_scsi)
		node_remove_children(disk, "wwn");
	if (!ide_or_scsi && strcmp(bus, "sata") != 0)
		node_set(target, "rotation_rate", NULL);
	/* libvirt would add an LSI controller, for which few guests have a driver. */
	if (strcmp(bus, "scsi") != 0 || xpath(document, "//controller[@type='scsi']").found)
		return;
	xmlNodePtr controller = node_add(devices_of(document), "controller", NULL);
	node_set(controller, "type", "scsi");
	node_set(controller, "index", "0");
	node_set(controller, "model", "virtio-scsi");
}

/* An old guest may have drivers only for the bus and the card that it already uses. */
static const char *like_first(xmlDocPtr document, const char *given, const char *expression,
                              const char *for_windows)
{
	static struct xpath_value first;
	first = xpath(document, "%s", expression);
	if (given[0] != '\0' || first.found)
		return given[0] != '\0' ? given : first.text;
	return strcmp(platform_system(document).text, "windows") == 0 ? for_windows : "virtio";
}

static xmlNodePtr add_disk(xmlDocPtr document, xmlDocPtr live, const json_t *device)
{
	const char *path = edit_text(device, "disk");
	const char *bus = like_first(document, edit_text(device, "bus"),
	                             "//devices/disk[@device='disk'][1]/target/@bus", "sata");
	bool block = disk_path_is_device(path);
	bool replicated = json_is_true(json_object_get(device, "replicated"));
	xmlNodePtr disk = node_add(devices_of(document), "disk", NULL);
	xmlNodePtr driver = node_add(disk, "driver", NULL);
	disk_set_source(disk, path, block);
	node_set(disk, "device", "disk");
	node_set(driver, "name", "qemu");
	node_set(driver, "type", "raw");
	/* Other disks bypass the host's cache, because another host may take them over. */
	node_set(driver, "cache", replicated ? DISK_REPLICATED_CACHE : "none");
	node_set(driver, "io", block && !replicated ? "native" : NULL);
	node_set(driver, "discard", "unmap");
	device_set_bus(document, live, disk, bus);
	if (json_is_true(json_object_get(device, "seed")))
		node_add(disk, "serial", VM_SEED_SERIAL);
	return disk;
}

xmlNodePtr device_add_cd_drive(xmlDocPtr document, const char *bus)
{
	xmlNodePtr drive = NODE(devices_of(document), "disk", "device", "cdrom");
	NODE(drive, "driver", "name", "qemu");
	device_set_bus(document, NULL, drive, bus);
	node_add(drive, "readonly", NULL);
	return drive;
}

void device_load_cd(xmlNodePtr drive, const char *path)
{
	static const char *const of_medium[] = {"source", "backingStore", "auth", "encryption"};
	bool device = disk_path_is_device(path);
	for (size_t i = 0; i < sizeof of_medium / sizeof of_medium[0]; i++)
		node_remove_children(drive, of_medium[i]);
	node_set(drive, "type", device ? "block" : "file");
	node_set(node_child(drive, "driver"), "type", "raw");
	node_set(node_child(drive, "target"), "tray", NULL);
	if (path[0] != '\0')
		node_set(node_add(drive, "source", NULL), device ? "dev" : "file", path);
}

void device_set_random_mac(xmlNodePtr card)
{
	char text[18];
	uint8_t bytes[3];
	node_remove_children(card, "mac");
	if (getrandom(bytes, sizeof bytes, 0) != sizeof bytes)
		return; /* libvirt chooses one. */
	say(text, sizeof text, VM_MAC_FORMAT, bytes[0], bytes[1], bytes[2]);
	node_set(node_add(card, "mac", NULL), "address", text);
}

static xmlNodePtr add_card(xmlDocPtr document, const json_t *device)
{
	const char *kind = edit_text(device, "bridge")[0] != '\0' ? "bridge" : "network";
	const char *model = like_first(document, edit_text(device, "model"),
	                               "//devices/interface[1]/model/@type", "e1000e");
	xmlNodePtr card = node_add(devices_of(document), "interface", NULL);
	node_set(card, "type", kind);
	if (edit_text(device, "mac")[0] == '\0')
		device_set_random_mac(card);
	else
		node_set(node_add(card, "mac", NULL), "address", edit_text(device, "mac"));
	node_set(node_add(card, "source", NULL), kind, edit_text(device, kind));
	node_set(node_add(card, "model", NULL), "type", model);
	if (edit_text(device, "vlan")[0] != '\0')
		node_set(node_add(node_add(card, "vlan", NULL), "tag", NULL), "id",
		         edit_text(device, "vlan"));
	return card;
}

xmlNodePtr device_add(xmlDocPtr document, xmlDocPtr live, const json_t *device)
{
	node_ensure(xmlDocGetRootElement(document), "devices");
	return json_object_get(device, "disk") != NULL ? add_disk(document, live, device)
	                                               : add_card(document, device);
}

void device_add_all(xmlDocPtr document, const json_t *devices)
{
	for (size_t i = 0; i < json_array_size(devices); i++)
		device_add(document, NULL, json_array_get(devices, i));
}

xmlNodePtr device_add_new(xmlDocPtr document, json_t *device)
{
	xmlNodePtr added = device_add(document, NULL, device);
	json_decref(device);
	return added;
}

/* A disk's target changes with its bus, and a CD drive's source with its CD. */
xmlNodePtr device_counterpart(xmlNodePtr device, xmlDocPtr other)
{
	bool by_source = node_is(device, "device", "disk") && disk_source(device)[0] != '\0';
	return device_find(other, by_source ? disk_source(device) : device_name(device));
}

struct xpath_value usb_fast_bus(xmlDocPtr document)
{
	return xpath(document,
	             "//controller[contains(@model, 'xhci') or contains(@model, 'ehci')]/@index");
}

/* The old controller stays, because an old system may need it for its tablet. */
static void add_fast_usb(xmlDocPtr document)
{
	unsigned index = 0;
	xmlNodePtr off = node_next(devices_of(document), "controller", NULL);
	while (off != NULL && !(node_is(off, "type", "usb") && node_is(off, "model", "none")))
		off = node_next(devices_of(document), "controller", off);
	node_remove(off);
	if (!xpath(document, "//controller[@type='usb']").found)
		NODE(devices_of(document), "controller", "type", "usb", "index", "0");
	while (xpath(document, "//controller[@type='usb'][@index=%u]", index).found)
		index++;
	NODE(devices_of(document), "controller", "type", "usb", "index", DECIMAL(index), "model",
	     "qemu-xhci", "ports", "15");
}

void usb_place_new(xmlDocPtr document)
{
	for (xmlNodePtr node = NULL;
	     (node = node_next(devices_of(document), "hostdev", node)) != NULL;) {
		if (!node_is(node, "type", "usb") || node_child(node, "address") != NULL)
			continue;
		if (!usb_fast_bus(document).found)
			add_fast_usb(document);
		NODE(node, "address", "type", "usb", "bus", usb_fast_bus(document).text);
	}
}

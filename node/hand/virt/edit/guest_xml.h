/*
 * guest_xml.h: writes and changes a machine's XML, for create, import, set and attach. A new
 * machine is a skeleton to which devices and options are added. Nothing here asks libvirt or reads
 * a file.
 *
 * Invariants
 *   1. A function changes only the elements that it is about; unknown ones stay.
 *   2. A default gives a guest nothing that prevents a live migration.
 */
#ifndef ESSAIM_VIRT_GUEST_XML_H
#define ESSAIM_VIRT_GUEST_XML_H

#include <jansson.h>

#include "actions/engine/verb.h"
#include "node/hand/virt/edit/nodes.h"
#include "node/hand/virt/xpath.h"

/* Hosts are upgraded one at a time, so no machine gets a newer type than this QEMU offers. */
#define OLDEST_QEMU "7.2"

/* ---- options.c: the rows of actions/vm/definition/vm_options.inc ---- */

/* "" if it is not a string. */
const char *edit_text(const json_t *object, const char *key);
/* `values` has texts by key. Returns NULL, or a refusal that is valid until the next call. */
const char *options_write(xmlDocPtr document, const json_t *values);
/* A new object. */
json_t *options_read(xmlDocPtr document);

/* ---- platform.c ---- */

struct skeleton {
	const char *type, *arch, *name;
	const char *machine; /* NULL: libvirt's default */
	uint64_t memory_bytes;
	uint32_t cpus;
};

enum windows_version { WINDOWS_XP = 5, WINDOWS_VISTA, WINDOWS_7, WINDOWS_8_OR_LATER };

/* A machine with consoles and a channel for the agent, and without drives or cards. */
xmlDocPtr platform_new(const struct skeleton *skeleton);
bool platform_is_pc(xmlDocPtr document);
/* Only records the name, which platform_system returns. That is "" if there is none. */
void platform_name_system(xmlDocPtr document, const char *name);
struct xpath_value platform_system(xmlDocPtr document);
void platform_suit_linux(xmlDocPtr document);
void platform_suit_windows(xmlDocPtr document, enum windows_version version);
/* Also changes the CPU model and the enlightenments, as far as they depend on it. */
void platform_use_kvm(xmlDocPtr document, bool kvm);
void platform_add_rng(xmlDocPtr document);
void platform_add_tpm(xmlDocPtr document, const char *model, const char *version);

/* ---- cpu.c ---- */

/* "+a;+b" for a level of the x86-64 psABI, to be added to CPU_LEVEL_BASE; else NULL. */
const char *cpu_level_flags(const char *name);
#define CPU_LEVEL_BASE "qemu64"
/* Returns NULL: only a host can tell whether it knows a model. */
const char *cpu_set_model(xmlDocPtr document, const char *model);
json_t *cpu_get_model(xmlDocPtr document);
/* `flags` is "+a;-b". The last mention of a flag counts. */
void cpu_set_flags(xmlDocPtr document, const char *flags);
/* Makes its CPUs the cores of so many sockets. */
void cpu_set_sockets(xmlDocPtr document, uint32_t sockets);

/* ---- devices.c: edit.h describes a device ---- */

/* `live` is the running guest's definition, or NULL. */
xmlNodePtr device_add(xmlDocPtr document, xmlDocPtr live, const json_t *device);
void device_add_all(xmlDocPtr document, const json_t *devices);
/* The same for a new machine. Takes `device`. */
xmlNodePtr device_add_new(xmlDocPtr document, json_t *device);
xmlNodePtr device_add_cd_drive(xmlDocPtr document, const char *bus);
/* An empty path ejects the CD. */
void device_load_cd(xmlNodePtr drive, const char *path);
void device_set_bus(xmlDocPtr document, xmlDocPtr live, xmlNodePtr disk, const char *bus);
void device_set_random_mac(xmlNodePtr card);
/* The index of a controller for USB 2 or later. */
struct xpath_value usb_fast_bus(xmlDocPtr document);
/* Connects the host's new USB devices to such a controller, which is added if there is none. */
void usb_place_new(xmlDocPtr document);
/* The same device in another definition of the machine, or NULL. */
xmlNodePtr device_counterpart(xmlNodePtr device, xmlDocPtr other);

/* ---- pci_slots.c ---- */

xmlNodePtr pci_set_address(xmlNodePtr device, unsigned bus, unsigned slot);
xmlNodePtr pci_add_bus(xmlDocPtr document, unsigned index, const char *model);
/* False for the older cards, which cannot use a PCI Express port. */
bool pci_is_express(xmlNodePtr device);
/* Gives a new PCI Express machine a port for each device, and spare ones. */
void pci_add_ports(xmlDocPtr document);
/* Places the devices that were added to a definition of libvirt's, so that no card is renamed. */
void pci_place_new(xmlDocPtr document);

#endif

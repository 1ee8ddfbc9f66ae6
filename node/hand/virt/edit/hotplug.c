/*
 * hotplug.c: attaches and detaches one device, in the definition and in the running guest.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "actions/storage/ceph.h"
#include "node/hand/network/vlan_build.h"
#include "node/hand/virt/ceph_disk.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/inspect.h"
#include "node/hand/virt/survey.h"
#include "node/hand/virt/write_error.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"

#define BRIDGE_VLAN_LIBVIRT 11000000
#define FIRST_SLOT 3 /* libvirt keeps the lower ones for the chipset and the screen. */
#define SLOTS 32

struct machine {
	virDomainPtr domain;
	xmlDocPtr next, live; /* `live` is NULL while it is off */
	char **words;
	json_t *json; /* the first word, if it is JSON */
};

static int with_machine(virDomainPtr domain, char **words, int (*perform)(struct machine *m))
{
	int active = virDomainIsActive(domain);
	struct machine m = {domain, definition_read(domain, false),
	                    active == 1 ? definition_read(domain, true) : NULL, words,
	                    json_loads(words[0], 0, NULL)};
	bool read = active >= 0 && m.next != NULL && (active == 0 || m.live != NULL);
	int code = read ? perform(&m) : virt_failed();
	xmlFreeDoc(m.next);
	xmlFreeDoc(m.live);
	json_decref(m.json);
	return code;
}

static const char *id_of(const json_t *device)
{
	return edit_text(device, json_object_get(device, "disk") != NULL ? "disk" : "mac");
}

static bool is_pluggable(xmlNodePtr device)
{
	xmlNodePtr target = node_child(device, "target");
	return !node_is(target, "bus", "sata") && !node_is(target, "bus", "ide") &&
	       !node_is(target, "bus", "fdc");
}

/* ---- PCI addresses ---- */

static bool is_free_port(xmlDocPtr document, unsigned long index)
{
	return xpath(document,
	             "//controller[@model='pcie-root-port'][@index='%lu'][not(target/"
	             "@hotplug='off')]",
	             index)
	           .found &&
	       !xpath(document, "//devices/*/address[@type='pci'][@bus='0x%02lx']", index).found;
}

/* The index of a PCI Express port that is free in both definitions, or 0. */
static unsigned long free_port(xmlDocPtr live, xmlDocPtr next)
{
	xmlNodePtr port = NULL;
	while ((port = node_next(devices_of(live), "controller", port)) != NULL) {
		unsigned long index = strtoul(node_get(port, "index"), NULL, 10);
		if (node_is(port, "model", "pcie-root-port") && is_free_port(live, index) &&
		    is_free_port(next, index))
			return index;
	}
	return 0;
}

/* A slot of a conventional PCI bus that is free in both definitions, or 0. */
static unsigned long free_slot(xmlDocPtr live, xmlDocPtr next)
{
#define IN_SLOT "//devices/*/address[@type='pci'][@bus='0x00'][@slot='0x%02lx']"
	for (unsigned long slot = FIRST_SLOT; slot < SLOTS; slot++) {
		if (!xpath(live, IN_SLOT, slot).found && !xpath(next, IN_SLOT, slot).found)
			return slot;
	}
	return 0;
}

/* libvirt would reuse the address of a device that the running guest has not released. */
static void choose_address(const struct machine *m, xmlNodePtr device)
{
	char number[24];
	bool express = xpath(m->live, "//controller[@model='pcie-root']").found;
	bool on_pci = node_child(device, "mac") != NULL ||
	              node_is(node_child(device, "target"), "bus", "virtio");
	if (!on_pci || (!express && !xpath(m->live, "//controller[@model='pci-root']").found))
		return;
	unsigned long place = (express ? free_port : free_slot)(m->live, m->next);
	if (place == 0)
		return;
	xmlNodePtr address = node_add(device, "address", NULL);
	say(number, sizeof number, "%lu", place);
	node_set(address, "type", "pci");
	node_set(address, "bus", express ? number : "0");
	node_set(address, "slot", express ? "0" : number);
}

/* ---- try ---- */

/* On PCI Express, each device needs a port of its own, and ports cannot be plugged in. */
static bool lacks_port(xmlDocPtr live, xmlNodePtr device)
{
	bool on_scsi = node_is(node_child(device, "target"), "bus", "scsi") &&
	               xpath(live, "//controller[@type='scsi']").found;
	return !on_scsi && !node_is(node_child(device, "target"), "bus", "usb") &&
	       xpath(live, "//controller[@model='pcie-root']").found && free_port(live, live) == 0;
}

/* A bridge that does not filter ignores the tag, and would put the guest on the untagged network.
 */
static bool filters_vlans(const char *bridge)
{
	char path[PATH_MAX];
	say(path, sizeof path, "/sys/class/net/%s/bridge/vlan_filtering", bridge);
	FILE *in = fopen(path, "re");
	bool filters = in != NULL && fgetc(in) == '1';
	if (in != NULL)
		fclose(in);
	return filters;
}

static int check_vlan(virConnectPtr libvirt, const json_t *device)
{
	unsigned long version = 0;
	const char *bridge = edit_text(device, "bridge");
	if (edit_text(device, "vlan")[0] == '\0')
		return VIRT_DONE;
	if (virConnectGetLibVersion(libvirt, &version) < 0 || version < BRIDGE_VLAN_LIBVIRT)
		return virt_fail(
		    VIRT_REFUSED,
		    "libvirt before version 11 (Debian 13) cannot tag a port of a bridge: "
		    "create a bridge on the VLAN's interface, and attach that without --vlan");
	if (bridge[0] == '\0' || filters_vlans(bridge))
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED,
	                 "the bridge '%s' does not filter VLANs, and would ignore the tag\tip link "
	                 "set %s type bridge vlan_filtering 1",
	                 bridge, SHELL_WORD(bridge));
}

static int check_source(virConnectPtr libvirt, const json_t *device)
{
	struct path_user user;
	const char *path = edit_text(device, "disk");
	if (path[0] == '\0') {
		bool bridge = edit_text(device, "bridge")[0] != '\0';
		return virt_has_need(
		    libvirt, &(struct vm_need){bridge ? NEED_BRIDGE : NEED_NETWORK, 0, "",
		                               edit_text(device, bridge ? "bridge" : "network")});
	}
	int code = survey_path(libvirt, path, NULL, &user);
	if (code == VIRT_DONE && user.use == DISK_USED)
		return virt_fail(VIRT_REFUSED, "'%s' already has the disk %s\tessaim vm show %s",
		                 user.name, path, SHELL_WORD(user.name));
	if (code != VIRT_DONE || !source_is_ceph(path))
		return code;
	code = ceph_disk_check_tag(path, edit_text(device, "tag"));
	return code == VIRT_DONE ? ceph_disk_check_lock(path) : code;
}

static int try_add(struct machine *m, const json_t *device)
{
	virConnectPtr libvirt = virDomainGetConnect(m->domain);
	const char *name = virDomainGetName(m->domain);
	if (check_source(libvirt, device) != VIRT_DONE || check_vlan(libvirt, device) != VIRT_DONE)
		return VIRT_REFUSED;
	xmlNodePtr added = device_add(m->next, m->live, device);
	if (m->live != NULL && !is_pluggable(added))
		return virt_fail(
		    VIRT_REFUSED,
		    "a running guest cannot get a disk on the bus %s: add --bus virtio, "
		    "or shut it down first\tessaim vm shutdown %s",
		    node_get(node_child(added, "target"), "bus"), SHELL_WORD(name));
	if (m->live != NULL && lacks_port(m->live, added))
		return virt_fail(VIRT_REFUSED,
		                 "the running guest has no free PCI Express port: shut it down "
		                 "first\tessaim vm shutdown %s",
		                 SHELL_WORD(name));
	return VIRT_DONE;
}

static int try_remove(const struct machine *m, const char *id)
{
	int count = 0;
	for (xmlNodePtr node = xmlFirstElementChild(devices_of(m->next)); node != NULL;
	     node = xmlNextElementSibling(node))
		count += strcasecmp(device_name(node), id) == 0;
	if (device_find(m->next, id) == NULL && device_find(m->live, id) == NULL)
		return virt_fail(VIRT_REFUSED,
		                 "it has no disk or network card '%s'\tessaim vm show %s", id,
		                 SHELL_WORD(virDomainGetName(m->domain)));
	/* A pending change of bus renames a disk, so a target can mean two of them. */
	xmlNodePtr live = device_find(m->live, id), defined = device_find(m->next, id);
	xmlNodePtr same = live != NULL ? device_counterpart(live, m->next) : defined;
	if (same != defined)
		return virt_fail(
		    VIRT_REFUSED,
		    "a pending change gives '%s' another meaning at the next start: name "
		    "the disk by its path, %s\tessaim vm show %s",
		    id, disk_source(live), SHELL_WORD(virDomainGetName(m->domain)));
	if (count > 1)
		return virt_fail(VIRT_REFUSED,
		                 "%d of its cards have the address %s\ton its host: virsh edit %s",
		                 count, id, SHELL_WORD(virDomainGetName(m->domain)));
	return VIRT_DONE;
}

static int try_change(struct machine *m)
{
	const json_t *device = json_object_get(m->json, "add");
	return device != NULL ? try_add(m, device) : try_remove(m, edit_text(m->json, "remove"));
}

int edit_try(virDomainPtr domain, char **words)
{
	dup2(STDOUT_FILENO, STDERR_FILENO); /* The reasons are the answer. */
	with_machine(domain, words, try_change);
	return VIRT_DONE;
}

/* ---- the definition ---- */

static int save_and_describe(const struct machine *m, bool changed)
{
	struct vm_uuid uuid;
	int code = changed ? definition_save(m->domain, m->next) : VIRT_DONE;
	if (code == VIRT_DONE && virDomainGetUUID(m->domain, uuid.bytes) < 0)
		return virt_failed();
	return code != VIRT_DONE ? code : virt_describe(virDomainGetConnect(m->domain), &uuid);
}

static int attach(struct machine *m)
{
	if (id_of(m->json)[0] == '\0')
		return virt_fail(VIRT_USAGE, "the device is malformed");
	bool missing = device_find(m->next, id_of(m->json)) == NULL;
	if (missing)
		choose_address(m, device_add(m->next, m->live, m->json));
	return save_and_describe(m, missing);
}

static int detach(struct machine *m)
{
	xmlNodePtr device = device_find(m->next, m->words[0]);
	bool present = device != NULL;
	node_remove(device);
	return save_and_describe(m, present);
}

int edit_attach(virDomainPtr domain, char **words)
{
	return with_machine(domain, words, attach);
}

int edit_detach(virDomainPtr domain, char **words)
{
	return with_machine(domain, words, detach);
}

/* ---- the running guest ---- */

/* 1 or 0. -1: libvirt does not say. */
static int guest_has(virDomainPtr domain, xmlNodePtr device)
{
	xmlDocPtr live = definition_read(domain, true);
	int active = virDomainIsActive(domain);
	int has =
	    live == NULL || active < 0 ? -1 : active && device_counterpart(device, live) != NULL;
	xmlFreeDoc(live);
	return has;
}

static bool plug_element(virDomainPtr domain, xmlNodePtr device)
{
	xmlNodePtr live = xmlDocCopyNode(device, device->doc, 1);
	disk_prepare_ceph(live);
	char *xml = node_text(live != NULL ? live : device);
	xmlFreeNode(live);
	bool plugged = virDomainAttachDeviceFlags(domain, xml, VIR_DOMAIN_AFFECT_LIVE) == 0;
	free(xml);
	return plugged;
}

/*
 * A guest names a card after its PCI address, so it gets that of the definition. Only if no address
 * was free in both does it get another one until its next start.
 */
static bool plug_at_its_address(virDomainPtr domain, xmlNodePtr device)
{
	if (plug_element(domain, device))
		return true;
	node_remove_children(device, "address");
	return plug_element(domain, device);
}

static bool is_qcow2(const char *path)
{
	struct inspection image;
	return path[0] == '/' && inspect_path(path, true, &image) && image.error == 0 &&
	       image.format == QCOW2_READ;
}

static int plug(struct machine *m)
{
	char reason[512];
	xmlNodePtr device = device_find(m->next, m->words[0]), controller = NULL;
	if (device == NULL)
		return virt_fail(VIRT_REFUSED,
		                 "the device was removed from its definition meanwhile");
	if (is_qcow2(disk_source(device)))
		puts("qcow2");
	if (m->live == NULL || device_counterpart(device, m->live) != NULL)
		return VIRT_DONE;
	if (vlan_build(node_get(node_child(device, "source"), "bridge")) != VIRT_DONE)
		return VIRT_REFUSED;
	write_error_clear(disk_source(device));
	if (node_is(node_child(device, "target"), "bus", "scsi") &&
	    !xpath(m->live, "//controller[@type='scsi']").found) {
		do
			controller = node_next(devices_of(m->next), "controller", controller);
		while (controller != NULL && !node_is(controller, "type", "scsi"));
	}
	if ((controller == NULL || plug_at_its_address(m->domain, controller)) &&
	    plug_at_its_address(m->domain, device))
		return VIRT_DONE;
	say(reason, sizeof reason, "%s", virGetLastErrorMessage());
	int has = guest_has(m->domain, device);
	return has == 1 ? VIRT_DONE : virt_fail(has < 0 ? VIRT_FAILED : VIRT_REFUSED, "%s", reason);
}

/* libvirt waits five seconds for the guest, and then reports success even if it has not answered.
 */
static int unplug(struct machine *m)
{
	char reason[512] = "the guest has not released it";
	xmlNodePtr defined = device_find(m->next, m->words[0]);
	xmlNodePtr device = defined != NULL ? device_counterpart(defined, m->live)
	                                    : device_find(m->live, m->words[0]);
	if (device == NULL)
		return VIRT_DONE;
	if (!is_pluggable(device)) {
		puts("its bus does not allow a removal while the guest runs");
		return VIRT_DONE;
	}
	char *xml = node_text(device);
	bool asked = virDomainDetachDeviceFlags(m->domain, xml, VIR_DOMAIN_AFFECT_LIVE) == 0;
	free(xml);
	if (!asked)
		say(reason, sizeof reason, "%s", virGetLastErrorMessage());
	int has = guest_has(m->domain, device);
	if (has < 0)
		return virt_failed();
	if (has == 1)
		puts(reason);
	return VIRT_DONE;
}

int edit_plug(virDomainPtr domain, char **words)
{
	return with_machine(domain, words, plug);
}

int edit_unplug(virDomainPtr domain, char **words)
{
	return with_machine(domain, words, unplug);
}

/*
 * The definition of a new machine, as libvirt of this host can run it: what is not said is left to libvirt.
 */
#include <libxml/xmlwriter.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/text/text.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/setup.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/definition/xml_walk.h"

/* ---- what this host can run ---- */

struct host {
	char arch[32], type[16]; /* of its own architecture: "kvm" if it can, else what it names first */
	bool hvm, same;          /* the guest that is being read: whole machines, of that architecture */
	bool uefi, tpm;          /* their firmware and emulator are installed */
	const char *machine;     /* the type of a new machine; NULL: libvirt's default */
};

static void keep(const char *text, char *out, size_t room)
{
	snprintf(out, room, "%s", text);
}

static void on_seen(void *context, const char *path, const char *attribute, const char *value)
{
	struct host *h = context;
	if (value == NULL)
		return;
	if (strcmp(path, "capabilities/host/cpu/arch") == 0)
		keep(value, h->arch, sizeof h->arch);
	else if (strcmp(path, "capabilities/guest/os_type") == 0)
		h->hvm = strcmp(value, "hvm") == 0;
	else if (strcmp(path, "capabilities/guest/arch") == 0 && attribute != NULL)
		h->same = strcmp(value, h->arch) == 0;
	else if (strcmp(path, "capabilities/guest/arch/domain") == 0 && attribute != NULL && h->hvm && h->same &&
	         (h->type[0] == '\0' || strcmp(value, "kvm") == 0))
		keep(value, h->type, sizeof h->type);
}

static int look(virConnectPtr libvirt, struct host *out)
{
	char *text = virConnectGetCapabilities(libvirt);
	if (text == NULL)
		return virt_failed();
	const char *wrong = xml_walk(text_bytes(text), on_seen, out, NULL);
	free(text);
	if (wrong != NULL || out->type[0] == '\0')
		return virt_fail(VIRT_REFUSED, "libvirt on this host does not support guests of the host's architecture: virsh capabilities");
	return VIRT_DONE;
}

static bool wants(const json_t *more, const char *key)
{
	return json_is_true(json_object_get(more, key));
}

static const char *text_of(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}

static bool is_pc(const struct host *host)
{
	return strcmp(host->arch, "x86_64") == 0 || strcmp(host->arch, "i686") == 0;
}

/* NULL: libvirt's default. */
static const char *machine_type(const struct host *host, const json_t *more)
{
	return !wants(more, "uefi") ? NULL : is_pc(host) ? "q35" : "virt";
}

/* Hosts are upgraded one at a time, so a new machine gets the newest type that the oldest supported QEMU offers. */
#define OLDEST_QEMU "7.2"

static const char *common_machine_type(virConnectPtr libvirt, const struct host *host, const json_t *more)
{
	const char *common = !is_pc(host) ? "virt-" OLDEST_QEMU : wants(more, "uefi") ? "pc-q35-" OLDEST_QEMU : "pc-i440fx-" OLDEST_QEMU;
	char *text = virConnectGetDomainCapabilities(libvirt, NULL, host->arch, common, host->type, 0);
	bool offered = text != NULL;
	free(text);
	return offered ? common : machine_type(host, more);
}

static void on_capability(void *context, const char *path, const char *attribute, const char *value)
{
	struct host *h = context;
	if (value == NULL)
		return;
	h->uefi |= strcmp(path, "domainCapabilities/os/enum/value") == 0 && strcmp(value, "efi") == 0;
	h->tpm |= strcmp(path, "domainCapabilities/devices/tpm/enum/value") == 0 && strcmp(value, "emulator") == 0;
}

/* libvirt would define the machine without these, and fail when it starts. */
static int check_installed(virConnectPtr libvirt, struct host *host, const json_t *more)
{
	if (!wants(more, "uefi") && !wants(more, "tpm"))
		return VIRT_DONE;
	char *text = virConnectGetDomainCapabilities(libvirt, NULL, host->arch, machine_type(host, more), host->type, 0);
	if (text == NULL)
		return virt_failed();
	xml_walk(text_bytes(text), on_capability, host, NULL);
	free(text);
	if (wants(more, "uefi") && !host->uefi)
		return virt_fail(VIRT_REFUSED, "its host has no UEFI firmware: apt install %s", is_pc(host) ? "ovmf" : "qemu-efi-aarch64");
	if (wants(more, "tpm") && !host->tpm)
		return virt_fail(VIRT_REFUSED, "its host has no TPM emulator: apt install swtpm swtpm-tools");
	return VIRT_DONE;
}

static int check_network(virConnectPtr libvirt, const char *name)
{
	if (name[0] == '\0')
		return VIRT_DONE;
	virNetworkPtr network = virNetworkLookupByName(libvirt, name);
	if (network == NULL)
		return virt_fail(VIRT_REFUSED, "libvirt on its host has no network '%s': virsh net-list --all, or --bridge %s", name, SHELL_WORD(name));
	virNetworkFree(network);
	return VIRT_DONE;
}

static int check_image(const json_t *more)
{
	const char *source = text_of(json_object_get(more, "image"));
	char path[PATH_MAX];
	struct disk_image image;
	uint64_t room;
	if (!verb_size(text_of(json_object_get(more, "size")), &room))
		room = UINT64_MAX; /* the operation refuses that size */
	return source[0] == '\0' ? VIRT_DONE : virt_check_image(source, room, path, &image);
}

/* ---- writing ---- */

#define X(text) ((const xmlChar *)(text))

/* <NAME A="…" B="…">: names and values in turn, ended by NULL; `closed`: with its end. */
static void element(xmlTextWriterPtr w, bool closed, const char *name, const char *const *attributes)
{
	xmlTextWriterStartElement(w, X(name));
	for (; attributes[0] != NULL; attributes += 2)
		xmlTextWriterWriteAttribute(w, X(attributes[0]), X(attributes[1]));
	if (closed)
		xmlTextWriterEndElement(w);
}
#define OPEN(w, name, ...) element(w, false, name, (const char *const[]){__VA_ARGS__})
#define LEAF(w, name, ...) element(w, true, name, (const char *const[]){__VA_ARGS__})
#define TEXT(w, name, text) xmlTextWriterWriteElement(w, X(name), X(text))
#define END(w) xmlTextWriterEndElement(w)

static void write_disk(xmlTextWriterPtr w, const char *path, bool iso, size_t index, bool replicated)
{
	const char target[] = {iso ? 's' : 'v', 'd', (char)('a' + index), '\0'};
	bool device = strncmp(path, "/dev/", 5) == 0;
	OPEN(w, "disk", "type", device ? "block" : "file", "device", iso ? "cdrom" : "disk", NULL);
	if (iso)
		LEAF(w, "driver", "name", "qemu", "type", "raw", NULL);
	else if (replicated) /* With O_DIRECT, a guest could change a page between DRBD's two writes of it. */
		LEAF(w, "driver", "name", "qemu", "type", "raw", "cache", "writethrough", "discard", "unmap", NULL);
	else /* past the host's own cache: another host may go on with it */
		LEAF(w, "driver", "name", "qemu", "type", "raw", "cache", "none", "discard", "unmap", NULL);
	LEAF(w, "source", device ? "dev" : "file", path, NULL);
	LEAF(w, "target", "dev", target, "bus", iso ? "sata" : "virtio", NULL);
	if (iso)
		LEAF(w, "readonly", NULL);
	END(w);
}

/* `kind`: "bridge" or "network". */
static void write_interface(xmlTextWriterPtr w, const char *kind, const char *name)
{
	if (name[0] == '\0')
		return;
	OPEN(w, "interface", "type", kind, NULL);
	LEAF(w, "source", kind, name, NULL);
	LEAF(w, "model", "type", "virtio", NULL);
	END(w);
}

/* `replicated` has a bit for each disk on DRBD. */
static int write_disks(xmlTextWriterPtr w, const char *first, const json_t *others, bool iso, json_int_t replicated)
{
	for (size_t i = 0; first[0] != '\0' && i <= json_array_size(others); i++) {
		const char *path = i == 0 ? first : text_of(json_array_get(others, i - 1));
		char found[PATH_MAX];
		int code = iso ? virt_find_file(VIRT_CD, path, found) : VIRT_DONE;
		if (code != VIRT_DONE)
			return code;
		write_disk(w, iso ? found : path, iso, i, i < 63 && (replicated >> i & 1));
	}
	return VIRT_DONE;
}

/* A running guest cannot get more ports. libvirt's own devices take three, and the first disk and card two. */
static void write_ports(xmlTextWriterPtr w, const json_t *more)
{
	size_t count = 5 + json_array_size(json_object_get(more, "disks")) + json_array_size(json_object_get(more, "add")) + VM_SPARE_PORTS;
	LEAF(w, "controller", "type", "pci", "model", "pcie-root", NULL);
	while (count-- > 0)
		LEAF(w, "controller", "type", "pci", "model", "pcie-root-port", NULL);
}

static int write_devices(xmlTextWriterPtr w, const struct host *host, char **words, const json_t *more)
{
	OPEN(w, "devices", NULL);
	write_disks(w, words[3], json_object_get(more, "disks"), false, json_integer_value(json_object_get(more, "replicated")));
	int code = write_disks(w, words[4], json_object_get(more, "isos"), true, 0);
	write_interface(w, "bridge", words[5]);
	write_interface(w, "network", text_of(json_object_get(more, "network")));
	if (wants(more, "uefi"))
		write_ports(w, more);
	LEAF(w, "serial", "type", "pty", NULL); /* `vm console` */
	LEAF(w, "graphics", "type", "vnc", "port", "-1", "autoport", "yes", "listen", "127.0.0.1", NULL);
	OPEN(w, "channel", "type", "unix", NULL);
	LEAF(w, "target", "type", "virtio", "name", "org.qemu.guest_agent.0", NULL);
	END(w);
	if (is_pc(host)) {
		LEAF(w, "input", "type", "tablet", "bus", "usb", NULL); /* so that the pointer follows a VNC client's */
		OPEN(w, "video", NULL);
		LEAF(w, "model", "type", "vga", NULL);
		END(w);
	}
	if (wants(more, "tpm")) {
		OPEN(w, "tpm", "model", is_pc(host) ? "tpm-crb" : "tpm-tis", NULL);
		LEAF(w, "backend", "type", "emulator", "version", "2.0", NULL);
		END(w);
	}
	END(w);
	return code;
}

/* Left to libvirt, the path would change with `virsh domrename`, and could be the file of an earlier machine of that name. */
void virt_new_nvram_path(const char *name, char out[PATH_MAX])
{
	do
		snprintf(out, PATH_MAX, VM_NEW_NVRAM_PATH, name, arc4random());
	while (access(out, F_OK) == 0);
}

static void write_nvram(xmlTextWriterPtr w, const char *name)
{
	char path[PATH_MAX];
	virt_new_nvram_path(name, path);
	TEXT(w, "nvram", path);
}

static int write_domain(xmlTextWriterPtr w, const struct host *host, char **words, const json_t *more)
{
	const char *machine = host->machine;
	OPEN(w, "domain", "type", host->type, NULL);
	TEXT(w, "name", words[0]);
	OPEN(w, "memory", "unit", "b", NULL);
	xmlTextWriterWriteString(w, X(words[1]));
	END(w);
	TEXT(w, "vcpu", words[2]);
	OPEN(w, "os", wants(more, "uefi") ? "firmware" : NULL, "efi", NULL);
	OPEN(w, "type", "arch", host->arch, machine != NULL ? "machine" : NULL, machine, NULL);
	xmlTextWriterWriteString(w, X("hvm"));
	END(w);
	if (wants(more, "uefi"))
		write_nvram(w, words[0]);
	LEAF(w, "boot", "dev", "hd", NULL);
	LEAF(w, "boot", "dev", "cdrom", NULL); /* an empty disk boots nothing: then its installer */
	END(w);
	OPEN(w, "features", NULL);
	LEAF(w, "acpi", NULL);
	if (is_pc(host))
		LEAF(w, "apic", NULL);
	END(w);
	if (strcmp(host->type, "kvm") == 0)
		LEAF(w, "cpu", "mode", "host-model", NULL);
	LEAF(w, "clock", "offset", "utc", NULL);
	int code = write_devices(w, host, words, more);
	END(w);
	return code;
}

static bool print_with_devices(const char *xml, const json_t *devices)
{
	if (devices == NULL)
		return fputs(xml, stdout) >= 0;
	xmlDocPtr document = xpath_parse(xml);
	device_add_all(document, devices);
	bool printed = definition_print(document) == VIRT_DONE;
	xmlFreeDoc(document);
	return printed;
}

int virt_compose(virConnectPtr libvirt, char **words)
{
	return virt_compose_more(libvirt, words, NULL);
}

int virt_compose_more(virConnectPtr libvirt, char **words, const json_t *more)
{
	struct host host = {.hvm = false};
	int code = look(libvirt, &host);
	if (code == VIRT_DONE)
		host.machine = common_machine_type(libvirt, &host, more);
	if (code == VIRT_DONE)
		code = check_installed(libvirt, &host, more);
	if (code == VIRT_DONE)
		code = check_network(libvirt, text_of(json_object_get(more, "network")));
	for (size_t i = 0; code == VIRT_DONE && i < json_array_size(json_object_get(more, "add")); i++)
		code = check_network(libvirt, edit_text(json_array_get(json_object_get(more, "add"), i), "network"));
	if (code == VIRT_DONE)
		code = check_image(more);
	xmlBufferPtr out = code == VIRT_DONE ? xmlBufferCreate() : NULL;
	xmlTextWriterPtr w = out == NULL ? NULL : xmlNewTextWriterMemory(out, 0);
	if (code != VIRT_DONE)
		return code;
	if (w == NULL)
		return virt_fail(VIRT_FAILED, "out of memory");
	xmlTextWriterSetIndent(w, 1);
	code = write_domain(w, &host, words, more);
	bool whole = code == VIRT_DONE && xmlTextWriterEndDocument(w) >= 0;
	xmlFreeTextWriter(w);
	whole = whole && print_with_devices((const char *)xmlBufferContent(out), json_object_get(more, "add"));
	xmlBufferFree(out);
	return whole || code != VIRT_DONE ? code : virt_fail(VIRT_FAILED, "the definition cannot be written");
}

int virt_compose_json(virConnectPtr libvirt, char **words)
{
	json_t *more = json_loads(words[6], 0, NULL);
	int code = json_is_object(more)
	               ? virt_compose_more(libvirt, words, more)
	               : virt_fail(VIRT_USAGE, "the options are not a JSON object");
	json_decref(more);
	return code;
}

/*
 * The definition of a new machine, as libvirt of this host can run it: what is not said is left to libvirt.
 */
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
#include "node/hand/ceph/client.h"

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

static const char *system_of(const json_t *more)
{
	return edit_text(json_object_get(more, "settings"), "os");
}

static bool is_windows(const json_t *more)
{
	return strcmp(system_of(more), "windows") == 0;
}

/* An unknown system may be too old for PCI Express. */
static bool is_express(const json_t *more)
{
	return wants(more, "uefi") || system_of(more)[0] != '\0';
}

/* NULL: libvirt's default. */
static const char *machine_type(const struct host *host, const json_t *more)
{
	return !is_express(more) ? NULL : is_pc(host) ? "q35" : "virt";
}

static const char *common_machine_type(virConnectPtr libvirt, const struct host *host, const json_t *more)
{
	const char *common = !is_pc(host) ? "virt-" OLDEST_QEMU : is_express(more) ? "pc-q35-" OLDEST_QEMU : "pc-i440fx-" OLDEST_QEMU;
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

/* Takes `device`. The installer of Windows has no virtio drivers. */
static void add_device(xmlDocPtr document, const json_t *more, json_t *device)
{
	if (is_windows(more))
		json_object_update_missing_new(device, json_pack("{s:s, s:s}", "bus", "sata", "model", "e1000e"));
	device_add_new(document, device);
}

static int add_drives(xmlDocPtr document, char **words, const json_t *more)
{
	const json_t *disks = json_object_get(more, "disks"), *isos = json_object_get(more, "isos");
	const char *cds[VM_DISKS_MAX + 1] = {words[4][0] != '\0' ? words[4] : NULL};
	json_int_t replicated = json_integer_value(json_object_get(more, "replicated")); /* a bit for each disk */
	for (size_t i = 0; words[3][0] != '\0' && i <= json_array_size(disks); i++, replicated >>= 1) {
		const char *path = i == 0 ? words[3] : text_of(json_array_get(disks, i - 1));
		if (source_is_ceph(path) && ceph_await_access(path) == NULL)
			return virt_fail(VIRT_REFUSED, "its host has no key for %s: essaim storage list", path);
		add_device(document, more, json_pack("{s:s, s:b}", "disk", path, "replicated", (int)(replicated & 1)));
	}
	for (size_t i = 1; i < VM_DISKS_MAX; i++)
		cds[i] = json_string_value(json_array_get(isos, i - 1));
	return cd_drives_load(document, cds, false);
}

static int add_devices(xmlDocPtr document, char **words, const json_t *more)
{
	const json_t *others = json_object_get(more, "add");
	int code = add_drives(document, words, more);
	if (words[5][0] != '\0')
		add_device(document, more, json_pack("{s:s}", "bridge", words[5]));
	if (edit_text(more, "network")[0] != '\0')
		add_device(document, more, json_pack("{s:s}", "network", edit_text(more, "network")));
	for (size_t i = 0; i < json_array_size(others); i++)
		add_device(document, more, json_copy(json_array_get(others, i)));
	if (wants(more, "tpm"))
		platform_add_tpm(document, platform_is_pc(document) ? "tpm-crb" : "tpm-tis", "2.0");
	return code;
}

/* Left to libvirt, the path would change with `virsh domrename`, and could be the file of an earlier machine of that name. */
void virt_new_nvram_path(const char *name, char out[PATH_MAX])
{
	do
		snprintf(out, PATH_MAX, VM_NEW_NVRAM_PATH, name, arc4random());
	while (access(out, F_OK) == 0);
}

static void set_firmware(xmlDocPtr document, const char *name, const json_t *more)
{
	char path[PATH_MAX];
	xmlNodePtr os = section_of(document, "os");
	if (wants(more, "uefi")) {
		virt_new_nvram_path(name, path);
		node_set(os, "firmware", "efi");
		node_add(os, "nvram", path);
	}
	NODE(os, "boot", "dev", "hd");
	NODE(os, "boot", "dev", "cdrom"); /* While the disk is empty, the installer boots. */
	if (!platform_is_pc(document))
		return;
	/* A sleeping guest serves nobody, and cannot migrate. */
	NODE(section_of(document, "pm"), "suspend-to-mem", "enabled", "no");
	NODE(section_of(document, "pm"), "suspend-to-disk", "enabled", "no");
}

static int write_domain(virConnectPtr libvirt, const struct host *host, char **words, const json_t *more)
{
	const json_t *settings = json_object_get(more, "settings");
	xmlDocPtr document = platform_new(&(struct skeleton){.type = host->type, .arch = host->arch, .machine = host->machine, .name = words[0],
	                                                     .memory_bytes = xml_number(words[1]), .cpus = (uint32_t)xml_number(words[2])});
	set_firmware(document, words[0], more);
	if (!is_windows(more))
		platform_suit_linux(document);
	int code = add_devices(document, words, more);
	char *before = node_text(xmlDocGetRootElement(document));
	if (code == VIRT_DONE)
		code = settings_apply(libvirt, document, settings);
	if (is_express(more))
		pci_add_ports(document);
	if (code == VIRT_DONE && settings != NULL)
		code = settings_check_start(libvirt, before, document);
	if (code == VIRT_DONE)
		code = settings_check_cpus(libvirt, document, (uint32_t)xml_number(words[2]));
	if (code == VIRT_DONE)
		code = definition_print(document);
	free(before);
	xmlFreeDoc(document);
	return code;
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
	return code == VIRT_DONE ? write_domain(libvirt, &host, words, more) : code;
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

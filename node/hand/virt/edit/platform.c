/*
 * platform.c: the skeleton of a new machine, and the hardware that suits an operating system.
 */
#include <string.h>

#include "node/hand/virt/edit/guest_xml.h"

#define NAMESPACE "urn:essaim:os" /* libvirt keeps one element of each namespace. */
#define SPINLOCK_RETRIES "8191"   /* as in virt-install and Proxmox */

bool platform_is_pc(xmlDocPtr document)
{
	return xpath(document, "/domain/os/type[@arch='x86_64' or @arch='i686']").found;
}

xmlDocPtr platform_new(const struct skeleton *skeleton)
{
	xmlDocPtr document = xpath_parse(
	    "<domain><os><type>hvm</type></os><features><acpi/></features><clock offset='utc'/>"
	    "<devices><serial type='pty'/>"
	    "<graphics type='vnc' port='-1' autoport='yes' listen='127.0.0.1'/>"
	    "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>"
	    "</devices></domain>");
	xmlNodePtr root = xmlDocGetRootElement(document);
	xmlNodePtr type = node_child(section_of(document, "os"), "type");
	node_set(root, "type", skeleton->type);
	node_set(type, "arch", skeleton->arch);
	node_set(type, "machine", skeleton->machine);
	node_add(root, "name", skeleton->name);
	node_set(node_add(root, "memory", DECIMAL(skeleton->memory_bytes)), "unit", "b");
	node_add(root, "vcpu", DECIMAL(skeleton->cpus));
	cpu_set_sockets(document, 1);
	if (node_is(root, "type", "kvm"))
		cpu_set_model(document, "host-model");
	if (platform_is_pc(document)) {
		node_add(section_of(document, "features"), "apic", NULL);
		/* With a tablet, the pointer follows that of a VNC client. */
		NODE(devices_of(document), "input", "type", "tablet", "bus", "usb");
		NODE(node_add(devices_of(document), "video", NULL), "model", "type", "vga");
	}
	return document;
}

void platform_add_rng(xmlDocPtr document)
{
	xmlNodePtr rng = NODE(devices_of(document), "rng", "model", "virtio");
	node_set(node_add(rng, "backend", "/dev/urandom"), "model", "random");
}

void platform_add_tpm(xmlDocPtr document, const char *model, const char *version)
{
	xmlNodePtr tpm = NODE(devices_of(document), "tpm", "model", model);
	NODE(tpm, "backend", "type", "emulator", "version", version);
}

/* ---- operating systems ---- */

void platform_name_system(xmlDocPtr document, const char *name)
{
	xmlNodePtr metadata = section_of(document, "metadata"), node = node_child(metadata, "os");
	while (node != NULL &&
	       (node->ns == NULL || !xmlStrEqual(node->ns->href, (const xmlChar *)NAMESPACE)))
		node = node_next(metadata, "os", node);
	node_remove(node);
	node = node_add(metadata, "os", name);
	xmlSetNs(node, xmlNewNs(node, (const xmlChar *)NAMESPACE, (const xmlChar *)"essaim"));
}

struct xpath_value platform_system(xmlDocPtr document)
{
	return xpath(document, "/domain/metadata/*[namespace-uri()='" NAMESPACE "']");
}

static xmlNodePtr timer(xmlDocPtr document, const char *name)
{
	return node_ensure_named(section_of(document, "clock"), "timer", name);
}

/* Lost ticks make a guest's clock drift, and the HPET is slow to emulate. */
static void set_timers(xmlDocPtr document)
{
	node_set(timer(document, "rtc"), "tickpolicy", "catchup");
	node_set(timer(document, "pit"), "tickpolicy", "delay");
	node_set(timer(document, "hpet"), "present", "no");
}

void platform_suit_linux(xmlDocPtr document)
{
	if (node_child(devices_of(document), "rng") == NULL)
		platform_add_rng(document);
	if (!platform_is_pc(document))
		return;
	set_timers(document);
	node_remove(timer(document, "hypervclock"));
	node_remove_children(section_of(document, "features"), "hyperv");
}

/* QEMU refuses vpindex without KVM, and the others depend on it. */
static void remove_kvm_enlightenments(xmlDocPtr document)
{
	static const char *const names[] = {"vpindex", "synic", "stimer", "ipi", "tlbflush"};
	xmlNodePtr features = node_child(xmlDocGetRootElement(document), "features");
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		node_remove_children(node_child(features, "hyperv"), names[i]);
}

/* These work on every CPU. Others, such as evmcs and reenlightenment, restrict migration. */
static void add_enlightenments(xmlDocPtr document, enum windows_version version)
{
	static const struct {
		const char *name;
		enum windows_version since;
	} features[] = {
	    {"vapic", WINDOWS_VISTA},   {"spinlocks", WINDOWS_VISTA}, {"vpindex", WINDOWS_VISTA},
	    {"runtime", WINDOWS_VISTA}, {"reset", WINDOWS_VISTA},     {"relaxed", WINDOWS_7},
	    {"synic", WINDOWS_7},       {"stimer", WINDOWS_7},        {"ipi", WINDOWS_7}};
	xmlNodePtr hyperv = node_ensure(section_of(document, "features"), "hyperv");
	for (size_t i = 0; i < sizeof features / sizeof features[0]; i++) {
		if (version >= features[i].since)
			node_set(node_ensure(hyperv, features[i].name), "state", "on");
	}
	node_set(node_child(hyperv, "spinlocks"), "retries", SPINLOCK_RETRIES);
	node_set(timer(document, "hypervclock"), "present", "yes");
	if (!node_is(xmlDocGetRootElement(document), "type", "kvm"))
		remove_kvm_enlightenments(document);
}

/* The exceptions for old versions are those of Proxmox. */
void platform_suit_windows(xmlDocPtr document, enum windows_version version)
{
	bool uefi = xpath(document, "/domain/os[@firmware='efi' or loader/@type='pflash']").found;
	if (!platform_is_pc(document))
		return;
	if (version == WINDOWS_XP)
		node_set(timer(document, "rtc"), "tickpolicy", "catchup");
	else
		set_timers(document);
	if (version >= (uefi ? WINDOWS_8_OR_LATER : WINDOWS_VISTA))
		add_enlightenments(document, version);
}

void platform_use_kvm(xmlDocPtr document, bool kvm)
{
	xmlNodePtr root = xmlDocGetRootElement(document);
	xmlNodePtr hyperv = node_child(node_child(root, "features"), "hyperv");
	if (node_is(root, "type", "kvm") == kvm)
		return;
	node_set(root, "type", kvm ? "kvm" : "qemu");
	/* A plain qemu64 is libvirt's default for emulation. Only KVM can pass a CPU through. */
	if (xpath(document, "/domain/cpu[%s]",
	          kvm ? "model='qemu64' and not(feature)" : "@mode='host-passthrough'")
	        .found)
		cpu_set_model(document, "host-model");
	if (!kvm)
		remove_kvm_enlightenments(document);
	else if (hyperv != NULL && strcmp(platform_system(document).text, "windows") == 0)
		add_enlightenments(document, node_child(hyperv, "relaxed") != NULL ? WINDOWS_7
		                                                                   : WINDOWS_VISTA);
}

/*
 * definition.c: writes libvirt's XML for a guest. Each PCI device gets the address that Proxmox
 * gives it, because Linux names network cards by address, and Windows recognizes devices by it.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/import/guest.h"

#define SATA_PORTS 6
#define ON_FIRST_BUS 6  /* of the cards, and of the VirtIO disks */
#define Q35_FIRST_BUS 6 /* after the root, four ports and the bridge from PCI Express */

enum slot {
	SLOT_BALLOON = 3,
	SLOT_SCSI = 5,
	SLOT_SATA = 7,
	SLOT_AGENT = 8,
	SLOT_DISK = 10,
	SLOT_CARD = 18,
	SLOT_BRIDGE = 30
};

struct writer {
	FILE *out;
	const json_t *guest;
	bool q35, kvm;
	unsigned letters[3];               /* the next one for hd, vd and sd */
	int buses, scsi_count, sata_count; /* that the devices need */
};

static void write_escaped(FILE *out, const char *text)
{
	for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
		if (strchr("<>&'\"\n\t", *at) != NULL)
			fprintf(out, "&#%d;", *at);
		else
			fputc(*at < ' ' ? ' ' : *at, out);
	}
}

/* Takes %d, and %s, which is escaped. */
static PRINTF(2) void line(struct writer *w, const char *format, ...)
{
	va_list list;
	va_start(list, format);
	for (const char *at = format; *at != '\0'; at++) {
		if (*at != '%')
			fputc(*at, w->out);
		else if (*++at == 'd')
			fprintf(w->out, "%d", va_arg(list, int));
		else
			write_escaped(w->out, va_arg(list, const char *));
	}
	va_end(list);
	fputc('\n', w->out);
}

static void optional(struct writer *w, const char *element, const json_t *object, const char *key)
{
	if (json_text(object, key)[0] != '\0')
		line(w, "<%s>%s</%s>", element, json_text(object, key), element);
}

static int number(const json_t *object, const char *key)
{
	return (int)json_number(object, key);
}

static void address(struct writer *w, int bus, int slot)
{
	w->buses = bus >= w->buses ? bus + 1 : w->buses;
	line(w, "<address type='pci' bus='%d' slot='%d'/>", bus + (w->q35 ? Q35_FIRST_BUS : 0),
	     slot);
}

static void boot_order(struct writer *w, const json_t *device)
{
	const json_t *order = json_member(w->guest, "boot_order");
	for (size_t i = 0; i < json_array_size(order); i++) {
		if (json_equal(json_array_get(order, i), json_member(device, "device"))) {
			line(w, "<boot order='%d'/>", (int)i + 1);
			return;
		}
	}
}

/* ---- drives ---- */

static void drive_address(struct writer *w, int controller, int bus, int target, int unit)
{
	line(w, "<address type='drive' controller='%d' bus='%d' target='%d' unit='%d'/>",
	     controller, bus, target, unit);
}

static void scsi_address(struct writer *w, int unit)
{
	const char *model = json_text(w->guest, "scsi_controller");
	int each = same_word(model, "lsilogic") ? 7 : same_word(model, "lsisas1068") ? 8 : 64;
	bool by_target = same_word(model, "lsisas1068") || same_word(model, "vmpvscsi");
	drive_address(w, unit / each, 0, by_target ? unit % each : 0, by_target ? 0 : unit % each);
	w->scsi_count = unit / each >= w->scsi_count ? unit / each + 1 : w->scsi_count;
}

/* The IDE drives of a q35 machine are on its built-in SATA controller. */
static void place_drive(struct writer *w, const char *bus, int unit)
{
	if (same_word(bus, "virtio")) {
		address(w, unit < ON_FIRST_BUS ? 0 : 2,
		        unit < ON_FIRST_BUS ? SLOT_DISK + unit : unit - ON_FIRST_BUS + 1);
	} else if (same_word(bus, "scsi")) {
		scsi_address(w, unit);
	} else if (same_word(bus, "ide")) {
		drive_address(w, 0, w->q35 ? 0 : unit / 2, 0, w->q35 ? unit : unit % 2);
	} else {
		drive_address(w, unit / SATA_PORTS + w->q35, 0, 0, unit % SATA_PORTS);
		w->sata_count = 1;
	}
}

static void write_disk_identity(struct writer *w, const json_t *disk)
{
	/* Proxmox's name for the drive appears in /dev/disk/by-id. */
	if (json_member(disk, "serial") == NULL && same_word(json_text(disk, "bus"), "scsi") &&
	    same_word(json_text(w->guest, "format"), "proxmox"))
		line(w, "<serial>drive-%s</serial>", json_text(disk, "device"));
	optional(w, "serial", disk, "serial");
	optional(w, "wwn", disk, "wwn");
}

static void write_drive(struct writer *w, json_t *drive, bool cd)
{
	const char *given = json_text(drive, "bus"),
		   *bus = w->q35 && same_word(given, "ide") ? "sata" : given;
	size_t kind = same_word(bus, "ide") ? 0 : same_word(bus, "virtio") ? 1 : 2;
	const char target[] = {"hvs"[kind], 'd', (char)('a' + w->letters[kind]++ % 26), '\0'};
	bool stays = cd || json_truth(drive, "in_place");
	const char *path = stays ? json_text(drive, "path") : "/imported";
	bool block = begins_with(path, "/dev/");
	put_text(drive, "target", target);
	line(w, "<disk type='%s' device='%s'>", block ? "block" : "file", cd ? "cdrom" : "disk");
	if (cd)
		line(w, "<driver name='qemu' type='raw'/>");
	else
		line(w, "<driver name='qemu' type='%s' cache='%s' discard='%s'/>",
		     stays ? json_text(drive, "format") : "raw",
		     stays && block ? "writethrough" : "none", /* The device may lie on DRBD. */
		     json_truth(drive, "discard") ? "unmap" : "ignore");
	if (path[0] != '\0')
		line(w, "<source %s='%s'/>", block ? "dev" : "file", path);
	if (json_truth(drive, "ssd") && kind != 1)
		line(w, "<target dev='%s' bus='%s' rotation_rate='1'/>", target, bus);
	else
		line(w, "<target dev='%s' bus='%s'/>", target, bus);
	if (cd || json_truth(drive, "read_only"))
		line(w, "<readonly/>");
	if (!cd)
		write_disk_identity(w, drive);
	boot_order(w, drive);
	place_drive(w, given, number(drive, "unit"));
	line(w, "</disk>");
}

/* ---- other devices ---- */

static void write_card(struct writer *w, const json_t *card)
{
	int index = number(card, "index");
	bool bridged = json_member(card, "bridge") != NULL;
	line(w, "<interface type='%s'>", bridged ? "bridge" : "user");
	if (json_member(card, "mac") != NULL)
		line(w, "<mac address='%s'/>", json_text(card, "mac"));
	if (bridged)
		line(w, "<source bridge='%s'/>", json_text(card, "bridge"));
	line(w, "<model type='%s'/>", json_text(card, "model"));
	if (json_truth(card, "link_down"))
		line(w, "<link state='down'/>");
	boot_order(w, card);
	address(w, index >= ON_FIRST_BUS,
	        index < ON_FIRST_BUS ? SLOT_CARD + index : index - ON_FIRST_BUS + 1);
	line(w, "</interface>");
}

/* A guest numbers its buses in the order of their addresses, so this is Proxmox's whole tree. */
static void write_q35_buses(struct writer *w)
{
	line(w, "<controller type='pci' index='0' model='pcie-root'/>");
	for (int port = 0; port < 4; port++)
		line(w,
		     "<controller type='pci' index='%d' model='pcie-root-port'><address type='pci' "
		     "bus='0' slot='28' function='%d' multifunction='%s'/></controller>",
		     port + 1, port, port == 0 ? "on" : "off");
	line(w, "<controller type='pci' index='5' model='dmi-to-pci-bridge'><address type='pci' "
	        "bus='0' slot='30'/></controller>");
	for (int bus = 0; bus < w->buses; bus++)
		line(w,
		     "<controller type='pci' index='%d' model='pci-bridge'><address type='pci' "
		     "bus='5' slot='%d'/></controller>",
		     Q35_FIRST_BUS + bus, bus + 1);
}

static void write_controllers(struct writer *w)
{
	for (int i = 0; i < w->scsi_count; i++) {
		line(w, "<controller type='scsi' index='%d' model='%s'>", i,
		     json_text(w->guest, "scsi_controller"));
		address(w, i < 2 ? 0 : 2, i < 2 ? SLOT_SCSI + i : SLOT_CARD + i);
		line(w, "</controller>");
	}
	if (w->sata_count > 0) {
		line(w, "<controller type='sata' index='%d'>", w->q35);
		address(w, 0, SLOT_SATA);
		line(w, "</controller>");
	}
	line(w, "<controller type='virtio-serial' index='0'>");
	address(w, 0, SLOT_AGENT);
	line(w, "</controller><memballoon model='virtio'>");
	address(w, 0, SLOT_BALLOON);
	line(w, "</memballoon>");
	if (w->q35)
		write_q35_buses(w);
	else
		line(w, "<controller type='pci' index='0' model='pci-root'/>");
	for (int bus = 1; !w->q35 && bus < w->buses; bus++)
		line(w,
		     "<controller type='pci' index='%d' model='pci-bridge'><address type='pci' "
		     "bus='0' slot='%d'/></controller>",
		     bus, SLOT_BRIDGE + bus - 1);
}

static void write_devices(struct writer *w)
{
	const json_t *disks = json_member(w->guest, "disks"),
		     *cds = json_member(w->guest, "cd_drives");
	const json_t *cards = json_member(w->guest, "network_cards");
	const char *video = json_text(w->guest, "video"), *tpm = json_text(w->guest, "tpm");
	line(w, "<devices>");
	for (size_t i = 0; i < json_array_size(disks); i++)
		write_drive(w, json_array_get(disks, i), false);
	for (size_t i = 0; i < json_array_size(cds); i++)
		write_drive(w, json_array_get(cds, i), true);
	for (size_t i = 0; i < json_array_size(cards); i++)
		write_card(w, json_array_get(cards, i));
	write_controllers(w);
	line(w, "<serial type='pty'/><input type='tablet' bus='usb'/>");
	line(w, "<graphics type='vnc' port='-1' autoport='yes' listen='127.0.0.1'/>");
	line(
	    w,
	    "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>");
	line(w, "<video><model type='%s'/></video>", video[0] != '\0' ? video : "vga");
	if (json_truth(w->guest, "rng"))
		line(w, "<rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>");
	if (tpm[0] != '\0')
		line(w, "<tpm model='tpm-tis'><backend type='emulator' version='%s'/></tpm>", tpm);
	line(w, "</devices>");
}

/* ---- the machine ---- */

static void write_cpu(struct writer *w)
{
	const char *model = json_text(w->guest, "cpu_model");
	const json_t *flags = json_member(w->guest, "cpu_flags");
	int sockets = number(w->guest, "sockets"), cores = number(w->guest, "cores"),
	    vcpus = number(w->guest, "vcpus");
	bool host = same_word(model, "host") || same_word(model, "max");
	line(w, "<vcpu current='%d'>%d</vcpu>", vcpus, sockets > 0 ? sockets * cores : vcpus);
	if (host || model[0] == '\0')
		line(w, "<cpu mode='%s'>", host && w->kvm ? "host-passthrough" : "host-model");
	else /* libvirt's lists of flags have some, such as svm, that QEMU leaves out by itself. */
		line(w,
		     "<cpu mode='custom' match='exact' check='none'><model "
		     "fallback='forbid'>%s</model>",
		     model);
	line(w, "<topology sockets='%d' cores='%d' threads='1'/>", sockets > 0 ? sockets : 1,
	     sockets > 0 ? cores : vcpus);
	for (size_t i = 0; i < json_array_size(flags); i++) {
		const char *flag = json_string_value(json_array_get(flags, i));
		size_t later = i + 1;
		while (later < json_array_size(flags) &&
		       !same_word(json_string_value(json_array_get(flags, later)) + 1, flag + 1))
			later++;
		if (later == json_array_size(flags))
			line(w, "<feature policy='%s' name='%s'/>",
			     flag[0] == '+' ? "require" : "disable", flag + 1);
	}
	line(w, "</cpu>");
}

static void write_firmware(struct writer *w, const char *machine)
{
	json_t *smbios = json_member(w->guest, "smbios");
	const json_t *uefi = json_member(w->guest, "uefi");
	if (smbios != NULL) {
		line(w, "<sysinfo type='smbios'><system>");
		for (void *at = json_object_iter(smbios); at != NULL;
		     at = json_object_iter_next(smbios, at))
			line(w, "<entry name='%s'>%s</entry>", json_object_iter_key(at),
			     json_string_value(json_object_iter_value(at)));
		line(w, "</system></sysinfo>");
	}
	line(w, "<os><type arch='x86_64' machine='%s'>hvm</type>", machine);
	if (uefi != NULL)
		line(w,
		     "<loader readonly='yes' secure='%s' type='pflash'>%s</loader><nvram "
		     "template='%s'>%s</nvram>",
		     json_truth(uefi, "secure") ? "yes" : "no", json_text(uefi, "code"),
		     json_text(uefi, "template"), json_text(uefi, "variables"));
	if (smbios != NULL)
		line(w, "<smbios mode='sysinfo'/>");
	line(w, "</os><features><apic/>");
	if (!json_is_false(json_member(w->guest, "acpi")))
		line(w, "<acpi/>");
	if (json_truth(uefi, "secure"))
		line(w, "<smm state='on'/>");
	if (w->kvm && json_truth(w->guest, "windows"))
		line(w, "<hyperv><relaxed state='on'/><vapic state='on'/><spinlocks state='on' "
		        "retries='8191'/></hyperv>");
	line(w, "</features>");
}

char *guest_definition(json_t *guest, const char *domain_type)
{
	char *text = NULL;
	size_t size;
	const char *machine =
	    json_member(guest, "machine") != NULL ? json_text(guest, "machine") : "pc-i440fx-7.2";
	struct writer w = {.out = open_memstream(&text, &size),
	                   .guest = guest,
	                   .q35 = strstr(machine, "q35") != NULL,
	                   .kvm = same_word(domain_type, "kvm")};
	if (w.out == NULL)
		return NULL;
	line(&w, "<domain type='%s'>", domain_type);
	optional(&w, "name", guest, "name");
	optional(&w, "uuid", guest, "uuid");
	optional(&w, "genid", guest, "generation_id");
	optional(&w, "description", guest, "description");
	line(&w, "<memory unit='MiB'>%d</memory>", number(guest, "memory_mib"));
	write_cpu(&w);
	write_firmware(&w, machine);
	line(&w, "<clock offset='%s'>", json_truth(guest, "localtime") ? "localtime" : "utc");
	if (w.kvm && json_truth(guest, "windows"))
		line(&w, "<timer name='rtc' tickpolicy='catchup'/><timer name='hypervclock' "
		         "present='yes'/>");
	line(&w, "</clock>");
	write_devices(&w);
	line(&w, "</domain>");
	fclose(w.out);
	return text;
}

/*
 * proxmox.c: the configuration of a Proxmox guest, of version 1.x or later, and storage.cfg.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/import/guest.h"
#include "node/hand/virt/edit/guest_xml.h"
#include "proto/text/base64.h"
#include "proto/text/text.h"

#define KEY_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."
#define DESCRIPTION_MAX 8192

/* ---- lines ---- */

static void write_unescaped(FILE *out, const char *text)
{
	for (; *text != '\0'; text++) {
		uint8_t byte = (uint8_t)*text;
		if (byte == '%' && text[1] != '\0' &&
		    hex_parse((char[]){text[1], text[2], '\0'}, &byte, 1))
			text += 2;
		else
			byte = (uint8_t)*text;
		fputc(byte == 0 ? ' ' : byte, out);
	}
}

/* "#qmdump#map:DEVICE:MEMBER:STORAGE:FORMAT:" or "#vzdump#map:DEVICE:MEMBER:SIZE:STORAGE:" */
static void note_member(struct reader *r, char *rest, bool sized)
{
	static const char *const fields[] = {"member", "member_bytes"};
	char key[2 * KEY_SIZE];
	const char *device = strsep(&rest, ":");
	for (size_t i = 0; i <= sized && rest != NULL; i++) {
		snprintf(key, sizeof key, "%.20s.%s", device, fields[i]);
		setting_add(r, key, strsep(&rest, ":"));
	}
}

static void read_line(struct reader *r, char *line, unsigned number, FILE *description)
{
	size_t size = strspn(line, KEY_LETTERS);
	char *value = line + size + strspn(line + size, " \t");
	if (begins_with(line, "#qmdump#map:") || begins_with(line, "#vzdump#map:")) {
		note_member(r, strchr(line, ':') + 1, begins_with(line, "#vz"));
	} else if (line[0] == '#') {
		write_unescaped(description, line + 1);
		fputc('\n', description);
	} else if (size > 0 &&
	           (value[0] == ':' || (value[0] == '=' && begins_with(line, "lxc.")))) {
		line[size] = '\0';
		setting_add(r, line, value + 1 + strspn(value + 1, " \t"));
	} else if (line[0] != '\0') {
		reader_refuse(r, "line %u is not 'KEY: VALUE'", number);
	}
}

static void put_description(struct reader *r, char *text, size_t size)
{
	while (size > 0 && text[size - 1] == '\n')
		size--;
	json_t *description = size <= DESCRIPTION_MAX ? json_stringn(text, size) : NULL;
	if (size > 0 && description == NULL)
		guest_change(r->guest,
		             "the description is left out, because it is not UTF-8 or is longer "
		             "than %d bytes",
		             DESCRIPTION_MAX);
	if (size > 0)
		json_object_set(r->guest, "description", description);
	json_decref(description);
}

static void read_lines(struct reader *r, char *text)
{
	char *notes = NULL;
	size_t size = 0;
	unsigned number = 1, sections = 0;
	FILE *description = open_memstream(&notes, &size);
	if (description == NULL) {
		reader_refuse(r, "out of memory");
		return;
	}
	for (char *line; r->problem[0] == '\0' && (line = next_line(&text)) != NULL; number++) {
		if (line[0] == '[' && ++sections > SETTINGS_MAX)
			reader_refuse(r, "it has more than %d sections", SETTINGS_MAX);
		else if (line[0] == '[')
			guest_unused(r->guest, "%s", line);
		else if (sections == 0 || begins_with(line, "#qmdump#map:"))
			read_line(r, line, number, description);
	}
	const char *old = setting_take(r, "description");
	write_unescaped(description, old != NULL ? old : "");
	fclose(description);
	put_description(r, notes, size);
	free(notes);
	if (sections > 0)
		guest_change(
		    r->guest,
		    "snapshots and pending changes are not imported, only the present state");
}

/* ---- a machine ---- */

static void read_sizes(struct reader *r)
{
	setting_split(r, "memory", "current");
	put_number(r->guest, "memory_mib",
	           setting_number(r, "memory.current", 512, MEMORY_MAX_MIB));
	uint64_t sockets =
	    setting_number(r, "sockets", setting_number(r, "smp", 1, VCPUS_MAX), VCPUS_MAX);
	uint64_t cores = setting_number(r, "cores", 1, VCPUS_MAX / sockets);
	if (same_word(json_text(r->settings, "vcpus"), "0"))
		setting_take(r, "vcpus");
	put_number(r->guest, "vcpus", setting_number(r, "vcpus", sockets * cores, sockets * cores));
	put_number(r->guest, "sockets", sockets);
	put_number(r->guest, "cores", cores);
}

static void add_cpu_flags(struct reader *r, const char *text)
{
	char *rest = text == NULL ? NULL : reader_copy(r, text, strlen(text));
	for (char *flag; (flag = strsep(&rest, ";")) != NULL;) {
		for (char *at = flag; *at != '\0'; at++)
			*at = (char)tolower((unsigned char)*at);
		if ((flag[0] == '+' || flag[0] == '-') && !begins_with(flag + 1, "hv-") &&
		    !same_word(flag + 1, "nested-virt"))
			json_array_append_new(json_member(r->guest, "cpu_flags"),
			                      json_string(flag));
		else if (flag[0] != '\0')
			guest_unused(r->guest, "cpu.flags %s", flag);
	}
}

static void read_cpu(struct reader *r, const char *system)
{
	setting_split(r, "cpu", "cputype");
	const char *model = setting_take(r, "cpu.cputype");
	const char *flags = model != NULL ? cpu_level_flags(model) : NULL;
	json_object_set_new(r->guest, "cpu_flags", json_array());
	if (flags != NULL)
		guest_change(r->guest, "Proxmox's CPU model becomes qemu64 with the same flags, "
		                       "because QEMU lacks its name");
	put_text(r->guest, "cpu_model",
	         flags != NULL   ? CPU_LEVEL_BASE
	         : model != NULL ? model
	                         : "kvm64");
	add_cpu_flags(r, model == NULL || same_word(model, "kvm64") ? "+lahf_lm;+sep" : flags);
	if (same_word(system, "solaris"))
		add_cpu_flags(r, "-x2apic");
	add_cpu_flags(r, setting_take(r, "cpu.flags"));
}

#define MINORS 100
#define VERSION(major, minor) (MINORS * (major) + (minor))

/* Of "8.1.2" or "pc-q35-8.1+pve0". 0: it has none. */
static unsigned version_of(const char *text)
{
	uint64_t major = 0, minor = 0;
	if (text == NULL)
		return 0;
	text = strrchr(text, '-') != NULL ? strrchr(text, '-') + 1 : text;
	if (decimal_scan(&text, &major) && *text++ == '.')
		decimal_scan(&text, &minor);
	return major < MINORS && minor < MINORS ? (unsigned)VERSION(major, minor) : 0;
}

/* What Proxmox makes of a machine type without a version. 0: the newest. */
static unsigned implied_version(const char *system, bool q35, unsigned created)
{
	/* The ACPI tables of 5.2 make Windows take its cards for new ones. */
	if (begins_with(system, "w"))
		return created >= VERSION(9, 1) ? created : VERSION(5, 1);
	/* 6.1 brought ACPI hotplug on bridges, which turns ens18 into enp6s18. Proxmox turns it off
	 * for older guests; libvirt has no such switch. */
	return q35 && same_word(system, "l26") && created < VERSION(6, 1) ? VERSION(6, 0) : 0;
}

/* Every supported QEMU has the versions from 4.0 to OLDEST_QEMU. */
static void read_machine_type(struct reader *r, const char *system)
{
	char type[32];
	setting_split(r, "machine", "type");
	setting_split(r, "meta", "ctime");
	setting_take(r, "meta.ctime");
	const char *given = setting_take(r, "machine.type");
	bool q35 = given != NULL && strcasestr(given, "q35") != NULL;
	unsigned created = version_of(setting_take(r, "meta.creation-qemu"));
	unsigned wanted = version_of(given), newest = version_of(OLDEST_QEMU);
	wanted = wanted != 0 ? wanted : implied_version(system, q35, created);
	if (given == NULL && wanted == 0)
		return;
	unsigned version = wanted == 0 || wanted > newest || wanted % MINORS > 2 ? newest : wanted;
	version = wanted != 0 && wanted < VERSION(4, 0) ? VERSION(4, 0) : version;
	snprintf(type, sizeof type, "pc-%s-%u.%u", q35 ? "q35" : "i440fx", version / MINORS,
	         version % MINORS);
	put_text(r->guest, "machine", type);
	if (wanted != 0 && wanted != version)
		guest_change(r->guest,
		             "the machine type becomes %s, which every supported QEMU has", type);
}

static void read_system(struct reader *r, const char *system)
{
	static const struct {
		const char *name;
		enum windows_version version;
	} older[] = {{"w2k", WINDOWS_XP},       {"wxp", WINDOWS_XP},     {"w2k3", WINDOWS_XP},
	             {"wvista", WINDOWS_VISTA}, {"w2k8", WINDOWS_VISTA}, {"win7", WINDOWS_7}};
	for (size_t i = 0; i < COUNT_OF(older); i++) {
		if (same_word(system, older[i].name))
			put_number(r->guest, "windows_version", older[i].version);
	}
	put_flag(r->guest, "linux", begins_with(system, "l2"));
	put_flag(r->guest, "windows", begins_with(system, "w"));
	put_flag(r->guest, "localtime", setting_flag(r, "localtime", begins_with(system, "w")));
}

static void read_smbios(struct reader *r)
{
	static const char *const fields[] = {"manufacturer", "product", "version",
	                                     "serial",       "sku",     "family"};
	setting_split(r, "smbios1", "uuid");
	guest_put_uuid(r, "uuid", setting_take(r, "smbios1.uuid"));
	bool encoded = setting_flag(r, "smbios1.base64", false);
	json_t *smbios = json_object();
	for (size_t i = 0; i < COUNT_OF(fields); i++) {
		const char *text = setting_take(r, "smbios1.%s", fields[i]);
		if (text == NULL)
			continue;
		size_t size = strlen(text);
		char *plain = reader_copy(r, text, size);
		if ((encoded && !base64_decode(text, size, (uint8_t *)plain, size, &size)) ||
		    json_object_set_new(smbios, fields[i],
		                        json_stringn(plain, strnlen(plain, size))) < 0)
			reader_refuse(r, "the %s in smbios1 is not text in base64", fields[i]);
	}
	if (json_object_size(smbios) > 0)
		json_object_set(r->guest, "smbios", smbios);
	json_decref(smbios);
	const char *generation = setting_take(r, "vmgenid");
	if (!same_word(generation, "0") && !same_word(generation, "1"))
		guest_put_uuid(r, "generation_id", generation);
}

static void read_platform(struct reader *r)
{
	static const char *const screens[] = {"std",    "vga",   "cirrus", "cirrus",
	                                      "vmware", "vmvga", "virtio", "virtio",
	                                      "qxl",    "qxl",   NULL};
	const char *bios = setting_take(r, "bios"), *arch = setting_take(r, "arch");
	if (same_word(bios, "ovmf"))
		put_text(r->guest, "firmware", "uefi");
	else if (bios != NULL && !same_word(bios, "seabios"))
		reader_refuse(r, "bios is '%.40s', and must be seabios or ovmf", bios);
	if (arch != NULL && !same_word(arch, "x86_64"))
		reader_refuse(r, "its architecture is '%.40s', and only x86_64 can be imported",
		              arch);
	put_flag(r->guest, "acpi", setting_flag(r, "acpi", true));
	setting_split(r, "agent", "enabled");
	put_flag(r->guest, "agent", setting_flag(r, "agent.enabled", false));
	put_flag(r->guest, "rng", setting_split(r, "rng0", "source"));
	if (same_word(json_text(r->settings, "rng0.source"), "/dev/urandom"))
		setting_take(r, "rng0.source");
	if (same_word(json_text(r->settings, "serial0"), "socket"))
		setting_take(r, "serial0"); /* Every machine gets a serial console. */
	setting_split(r, "vga", "type");
	if (translate(screens, json_text(r->settings, "vga.type")) != NULL)
		put_text(r->guest, "video", translate(screens, setting_take(r, "vga.type")));
}

static void note_left_out(struct reader *r)
{
	static const char *const reasons[] = {
	    "args",
	    "is never applied, because it can run anything as root",
	    "hookscript",
	    "is never run: see 'essaim hook'",
	    "hostusb",
	    "is left out: devices of the host are not passed through",
	    "virtiofs",
	    "is left out: folders of the host are not shared",
	    "lock",
	    "is set, so Proxmox was changing the guest: check that its disks are complete",
	    NULL};
	for (void *at = json_object_iter(r->settings); at != NULL;
	     at = json_object_iter_next(r->settings, at)) {
		const char *key = json_object_iter_key(at);
		const char *reason =
		    translate(reasons, reader_copy(r, key, strcspn(key, "0123456789")));
		if (reason != NULL)
			guest_change(r->guest, "%s %s", key, reason);
	}
}

static void read_machine(struct reader *r)
{
	json_t *given = json_copy(r->settings);
	put_text(r->guest, "format", "proxmox");
	if (json_member(r->guest, "id") != NULL)
		json_object_set_new(r->guest, "name",
		                    json_sprintf("vm%d", (int)json_number(r->guest, "id")));
	put_text(r->guest, "name", setting_take(r, "name"));
	put_flag(r->guest, "template", setting_flag(r, "template", false));
	read_sizes(r);
	const char *system = setting_take(r, "ostype");
	read_cpu(r, system);
	read_machine_type(r, system);
	read_system(r, system);
	read_smbios(r);
	read_platform(r);
	read_proxmox_devices(r);
	bool understood = !json_equal(given, r->settings);
	json_decref(given);
	if (!understood)
		reader_refuse(r, "it has none of the settings of a Proxmox guest");
}

void read_proxmox(struct reader *r, char *text, const char *file)
{
	read_lines(r, text);
	guest_put_number(r, file);
	if (json_member(r->settings, "onboot") != NULL)
		put_flag(r->guest, "autostart", setting_flag(r, "onboot", false));
	if (json_member(r->settings, "rootfs") != NULL ||
	    json_member(r->settings, "hostname") != NULL)
		read_lxc(r);
	else
		read_machine(r);
	note_left_out(r);
}

/* ---- storage.cfg ---- */

void read_storages(struct reader *r, char *text)
{
	json_t *types = json_object(), *places = json_object(), *place = NULL;
	json_object_update_new(r->guest, json_pack("{s:s, s:s, s:n, s:o, s:o}", "kind", "storage",
	                                           "format", "proxmox", "firmware", "storages",
	                                           types, "storage_places", places));
	for (char *line; (line = next_line(&text)) != NULL;) {
		size_t size = strcspn(line, " \t:");
		bool section = line[size] == ':';
		const char *value = line + size + strspn(line + size, " \t:");
		line[size] = '\0';
		for (char *at = line; *at != '\0'; at++)
			*at = (char)tolower((unsigned char)*at);
		if (line[0] == '#' || line[0] == '\0')
			continue;
		if (section) {
			put_text(types, value, line);
			place = json_object_set_new(places, value, json_object()) == 0
			            ? json_member(places, value)
			            : NULL;
		} else if (same_word(line, "path") || same_word(line, "vgname") ||
		           same_word(line, "pool") || same_word(line, "namespace") ||
		           same_word(line, "mountpoint") || same_word(line, "monhost")) {
			put_text(place, line, value);
		}
	}
}

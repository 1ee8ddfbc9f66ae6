/*
 * vmx.c: VMware's configuration file. A device exists if its key "present" is true.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/import/guest.h"
#include "proto/text/text.h"

#define CONTROLLERS 4
#define UNITS 64
#define CARDS_MAX 10

/* "|22" stands for a quotation mark. */
static void unescape(char *text)
{
	char *out = text;
	for (; *text != '\0'; text++) {
		uint8_t byte = 0;
		bool escaped = *text == '|' && text[1] != '\0' &&
		               hex_parse((char[]){text[1], text[2], '\0'}, &byte, 1) && byte > 0 &&
		               byte < 0x80;
		*out++ = (char)(escaped ? (char)byte : *text);
		text += escaped ? 2 : 0;
	}
	*out = '\0';
}

static void read_lines(struct reader *r, char *text)
{
	unsigned number = 1;
	for (char *value; r->problem[0] == '\0' && (value = next_line(&text)) != NULL; number++) {
		char *key = strsep(&value, "=");
		if (key[0] == '#' || key[0] == '\0')
			continue;
		value = value == NULL ? NULL : value + strspn(value, " \t");
		if (value == NULL || (value[0] == '"' && strchr(value + 1, '"') == NULL)) {
			reader_refuse(r, "line %u is not KEY = \"VALUE\"", number);
			return;
		}
		key[strcspn(key, " \t")] = '\0';
		value += value[0] == '"';
		value[strcspn(value, "\"")] = '\0';
		unescape(value);
		setting_add(r, key, value);
	}
}

static bool is_present(struct reader *r, const char *device)
{
	char key[KEY_SIZE];
	snprintf(key, sizeof key, "%s.present", device);
	return setting_flag(r, key, false);
}

static void read_drive(struct reader *r, const char *device, const char *controller,
                       unsigned ide_unit)
{
	const char *type = setting_take(r, "%s.devicetype", device),
		   *file = setting_take(r, "%s.filename", device);
	bool cd = type != NULL ? strcasestr(type, "cdrom") != NULL
	                       : file != NULL && ends_with(file, ".iso");
	json_t *drive = vmware_add_drive(r, device, cd, controller, ide_unit);
	if (!cd && file == NULL)
		reader_refuse(r, "the disk %s names no file", device);
	if (!cd || (file != NULL && ends_with(file, ".iso")))
		put_text(drive, "source", file);
}

static bool is_mentioned(struct reader *r, const char *prefix)
{
	void *at = json_object_iter(r->settings);
	while (at != NULL && !begins_with(json_object_iter_key(at), prefix))
		at = json_object_iter_next(r->settings, at);
	return at != NULL;
}

static void read_controller(struct reader *r, const char *bus, unsigned number)
{
	char name[16], device[32], key[KEY_SIZE];
	snprintf(name, sizeof name, "%s%u", bus, number);
	snprintf(key, sizeof key, "%s.present", name);
	if (!is_mentioned(r, name) || !setting_flag(r, key, true))
		return;
	const char *model = same_word(bus, "scsi") ? setting_take(r, "%s.virtualdev", name) : bus;
	for (unsigned unit = 0; unit < UNITS; unit++) {
		snprintf(device, sizeof device, "%s:%u", name, unit);
		if (is_present(r, device))
			read_drive(r, device, model, 2 * number + unit);
	}
}

static void read_card(struct reader *r, unsigned number)
{
	char device[16];
	snprintf(device, sizeof device, "ethernet%u", number);
	if (!is_present(r, device))
		return;
	const char *type = setting_take(r, "%s.addresstype", device),
		   *model = setting_take(r, "%s.virtualdev", device);
	const char *network = setting_take(r, "%s.networkname", device);
	const char *mac =
	    same_word(type, "static") ? NULL : setting_take(r, "%s.generatedaddress", device);
	vmware_add_card(r, device, model != NULL ? model : "vlance",
	                network != NULL ? network : setting_take(r, "%s.connectiontype", device),
	                mac != NULL ? mac : setting_take(r, "%s.address", device));
}

static void read_boot_disk(struct reader *r)
{
	const json_t *disks = json_member(r->guest, "disks");
	const char *order = json_text(r->settings, "bios.hddorder");
	const char *first = reader_copy(r, order, strcspn(order, ","));
	for (size_t i = 0; i < json_array_size(disks); i++) {
		json_t *device = json_member(json_array_get(disks, i), "device");
		if (same_word(json_string_value(device), first) &&
		    setting_take(r, "bios.hddorder") != NULL)
			json_array_append(json_member(r->guest, "boot_order"), device);
	}
}

void read_vmx(struct reader *r, char *text, const char *file)
{
	static const char *const buses[] = {"scsi", "ide", "sata", "nvme"};
	read_lines(r, text);
	put_text(r->guest, "format", "vmx");
	put_text(r->guest, "name", reader_copy(r, base_name(file), strcspn(base_name(file), ".")));
	put_text(r->guest, "name", setting_take(r, "displayname"));
	put_text(r->guest, "description", setting_take(r, "annotation"));
	setting_take(r, ".encoding");
	setting_take(r, "config.version");
	if (json_member(r->settings, "encryption.data") != NULL &&
	    json_member(r->settings, "memsize") == NULL)
		reader_refuse(r, "it is encrypted: decrypt the machine in VMware first");
	if (json_member(r->settings, "memsize") == NULL)
		reader_refuse(r, "it has no memsize, so it is not a complete VMX file");
	put_number(r->guest, "memory_mib", setting_number(r, "memsize", 1, MEMORY_MAX_MIB));
	uint64_t vcpus = setting_number(r, "numvcpus", 1, VCPUS_MAX);
	uint64_t cores = setting_number(r, "cpuid.corespersocket", 1, VCPUS_MAX);
	put_number(r->guest, "vcpus", vcpus);
	put_number(r->guest, "cores", vcpus % cores == 0 ? cores : 1);
	put_number(r->guest, "sockets", vcpus % cores == 0 ? vcpus / cores : vcpus);
	if (same_word(setting_take(r, "firmware"), "efi"))
		put_text(r->guest, "firmware", "uefi");
	guest_put_uuid(r, "uuid", setting_take(r, "uuid.bios"));
	for (size_t i = 0; i < COUNT_OF(buses); i++) {
		for (unsigned number = 0; number < CONTROLLERS; number++)
			read_controller(r, buses[i], number);
	}
	for (unsigned number = 0; number < CARDS_MAX; number++)
		read_card(r, number);
	bool has_tpm = is_present(r, "vtpm");
	if (has_tpm)
		guest_change(r->guest, "the TPM is left out, because VMware encrypts its state: "
		                       "suspend BitLocker first");
	if (has_tpm)
		guest_lose(r->guest, DEGRADED, "vtpm: the keys in its TPM are left out");
	read_boot_disk(r);
	vmware_finish(r, setting_take(r, "guestos"));
}

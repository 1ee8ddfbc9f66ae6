/*
 * proxmox_devices.c: the drives, network cards and boot order of a Proxmox machine.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/import/guest.h"
#include "proto/text/value.h"

#define CARDS_MAX 32
#define VLAN_MAX 4094

static const char *const card_models[] = {
    "virtio",        "virtio",   "e1000",         "e1000",         "e1000e",
    "e1000e",        "rtl8139",  "rtl8139",       "vmxnet3",       "vmxnet3",
    "ne2k_pci",      "ne2k_pci", "pcnet",         "pcnet",         "i82551",
    "i82551",        "i82557b",  "i82557b",       "i82559er",      "i82559er",
    "e1000-82540em", "e1000",    "e1000-82544gc", "e1000-82544gc", "e1000-82545em",
    "e1000-82545em", NULL};

static bool option_flag(struct reader *r, const char *device, const char *option, bool fallback)
{
	char key[KEY_SIZE];
	snprintf(key, sizeof key, "%s.%s", device, option);
	return setting_flag(r, key, fallback);
}

/* ---- drives ---- */

static void put_source(struct reader *r, json_t *drive, const char *source)
{
	const char *device = json_text(drive, "device"), *size = setting_take(r, "%s.size", device);
	struct error ignored;
	uint64_t bytes;
	put_text(drive, "source", source);
	put_text(drive, "format", setting_take(r, "%s.format", device));
	put_text(drive, "member", setting_take(r, "%s.member", device));
	if (size != NULL &&
	    (decimal_parse(size, INT64_MAX, &bytes) || size_parse(size, &bytes, &ignored) == 0))
		put_number(drive, "size_bytes", bytes);
	size = setting_take(r, "%s.member_bytes", device);
	if (size != NULL && decimal_parse(size, INT64_MAX, &bytes))
		put_number(drive, "member_bytes", bytes);
}

/* The IDE disks of a q35 machine are SATA disks. */
static void read_wwn(struct reader *r, json_t *disk, const char *device)
{
	const char *wwn = setting_take(r, "%s.wwn", device);
	bool q35 = strstr(json_text(r->guest, "machine"), "q35") != NULL;
	if (begins_with(device, "scsi") || (begins_with(device, "ide") && !q35))
		put_text(disk, "wwn", wwn);
	else if (wwn != NULL)
		guest_change(r->guest,
		             "%s loses its WWN, which libvirt allows only on SCSI and IDE: the "
		             "guest must not use /dev/disk/by-id/wwn-*",
		             device);
}

static void read_disk_options(struct reader *r, json_t *disk, const char *device)
{
	put_flag(disk, "in_backups", option_flag(r, device, "backup", true));
	put_flag(disk, "read_only", option_flag(r, device, "ro", false));
	put_flag(disk, "ssd", option_flag(r, device, "ssd", false));
	put_flag(disk, "discard", same_word(setting_take(r, "%s.discard", device), "on"));
	put_text(disk, "serial", setting_take(r, "%s.serial", device));
	read_wwn(r, disk, device);
}

static void read_drive(struct reader *r, const char *bus, unsigned unit)
{
	char device[16];
	snprintf(device, sizeof device, "%s%u", bus, unit);
	if (!setting_split(r, device, "file"))
		return;
	const char *source = setting_take(r, "%s.file", device);
	source = source != NULL ? source : setting_take(r, "%s.volume", device);
	bool cd = same_word(setting_take(r, "%s.media", device), "cdrom");
	json_t *drive = guest_add(r->guest, cd ? "cd_drives" : "disks", device);
	put_text(drive, "bus", bus);
	put_number(drive, "unit", unit);
	if (source == NULL) {
		reader_refuse(r, "%s names no volume", device);
		return;
	}
	bool generated = cd && strcasestr(source, "-cloudinit") != NULL;
	if (generated)
		guest_change(r->guest,
		             "%s is empty, because Proxmox generates its cloud-init data: disable "
		             "cloud-init in the guest first, or it may reset the network",
		             device);
	if (!generated && !same_word(source, "none"))
		put_source(r, drive, source);
	if (!cd)
		read_disk_options(r, drive, device);
}

static void read_state(struct reader *r, const char *device, const char *option,
                       const char *fallback)
{
	if (!setting_split(r, device, "file"))
		return;
	json_t *state = guest_add(r->guest, "firmware_state", device);
	const char *version = setting_take(r, "%s.%s", device, option),
		   *source = setting_take(r, "%s.file", device);
	put_source(r, state, source != NULL ? source : "");
	put_text(state, "version", version != NULL ? version : fallback);
}

static void read_drives(struct reader *r)
{
	static const struct {
		const char *bus;
		unsigned count;
	} buses[] = {{"ide", 4}, {"scsi", 31}, {"virtio", 16}, {"sata", 6}};
	static const char *const controllers[] = {
	    "lsi",         "lsilogic",           "lsi53c810",   "lsilogic", "virtio-scsi-pci",
	    "virtio-scsi", "virtio-scsi-single", "virtio-scsi", "megasas",  "lsisas1078",
	    "pvscsi",      "vmpvscsi",           NULL};
	const char *cd = setting_take(r, "cdrom"), *given = setting_take(r, "scsihw");
	if (cd != NULL) {
		json_t *value = json_sprintf("%s,media=cdrom", cd);
		setting_add(r, "ide2", json_string_value(value));
		json_decref(value);
	}
	for (size_t i = 0; i < COUNT_OF(buses); i++) {
		for (unsigned unit = 0; unit < buses[i].count; unit++)
			read_drive(r, buses[i].bus, unit);
	}
	put_text(r->guest, "scsi_controller",
	         given == NULL ? "lsilogic" : translate(controllers, given));
	if (json_member(r->guest, "scsi_controller") == NULL)
		reader_refuse(r, "scsihw is '%.40s', which is not a known controller", given);
	if (same_word(given, "virtio-scsi-single"))
		guest_change(r->guest, "the SCSI disks share one VirtIO controller, so their names "
		                       "in /dev/disk/by-path change");
	if (same_word(given, "lsi53c810"))
		guest_change(
		    r->guest,
		    "the SCSI controller becomes an LSI 53C895A, because libvirt lacks the 53C810");
	if (same_word(json_text(r->guest, "firmware"), "uefi"))
		read_state(r, "efidisk0", "efitype", "2m");
	setting_take(r, "efidisk0.pre-enrolled-keys"); /* The keys are among the variables. */
	read_state(r, "tpmstate0", "version", "v1.2");
}

/* ---- network cards ---- */

static json_t *add_card(struct reader *r, unsigned index, const char *model, const char *mac)
{
	char device[16];
	snprintf(device, sizeof device, "net%u", index);
	json_t *card = guest_add(r->guest, "network_cards", device);
	put_text(card, "model", translate(card_models, model));
	if (json_member(card, "model") == NULL)
		reader_refuse(r, "%s has no card model that libvirt supports", device);
	card_put_mac(r, card, mac);
	put_number(card, "index", index);
	return card;
}

static void read_card(struct reader *r, unsigned index)
{
	char device[16], key[KEY_SIZE];
	snprintf(device, sizeof device, "net%u", index);
	if (!setting_split(r, device, "model"))
		return;
	const char *model = setting_take(r, "%s.model", device),
		   *mac = setting_take(r, "%s.macaddr", device);
	for (size_t i = 0; model == NULL && card_models[i] != NULL; i += 2) {
		const char *value = setting_take(r, "%s.%s", device, card_models[i]);
		model = value != NULL ? card_models[i] : NULL;
		mac = value != NULL ? value : mac;
	}
	json_t *card = add_card(r, index, model, mac);
	put_text(card, "bridge", setting_take(r, "%s.bridge", device));
	snprintf(key, sizeof key, "%s.tag", device);
	if (json_member(r->settings, key) != NULL)
		put_number(card, "vlan", setting_number(r, key, 1, VLAN_MAX));
	if (option_flag(r, device, "link_down", false))
		put_flag(card, "link_down", true);
	if (option_flag(r, device, "firewall", false))
		guest_change(
		    r->guest,
		    "%s is not filtered, because Proxmox's firewall rules are not imported",
		    device);
}

/* In 1.x, "vlan12: MODEL=MAC,MODEL=MAC" are cards on the bridge vmbr12, and "vlanu" is NAT. */
static void read_old_cards(struct reader *r, const char *suffix)
{
	const char *value = setting_take(r, "vlan%s", suffix);
	char *rest = value == NULL ? NULL : reader_copy(r, value, strlen(value));
	for (char *mac; (mac = strsep(&rest, ",")) != NULL;) {
		size_t index = json_array_size(json_member(r->guest, "network_cards"));
		if (index >= CARDS_MAX) {
			reader_refuse(r, "it has more than %d network cards", CARDS_MAX);
			return;
		}
		const char *model = strsep(&mac, "=");
		json_t *card = add_card(r, (unsigned)index, model + strspn(model, " "), mac);
		if (suffix[0] != 'u')
			json_object_set_new(card, "bridge", json_sprintf("vmbr%s", suffix));
	}
}

/* The lowest N from `first` on with a key "vlanN". */
static unsigned next_old_bridge(struct reader *r, unsigned first)
{
	uint64_t lowest = VLAN_MAX + 1, number;
	for (void *at = json_object_iter(r->settings); at != NULL;
	     at = json_object_iter_next(r->settings, at)) {
		const char *key = json_object_iter_key(at);
		if (begins_with(key, "vlan") &&
		    decimal_parse(key + strlen("vlan"), lowest, &number) && number >= first)
			lowest = number;
	}
	return (unsigned)lowest;
}

static void read_cards(struct reader *r)
{
	char suffix[8];
	for (unsigned index = 0; index < CARDS_MAX; index++)
		read_card(r, index);
	if (json_array_size(json_member(r->guest, "network_cards")) > 0)
		return;
	for (unsigned bridge = next_old_bridge(r, 0); bridge <= VLAN_MAX;
	     bridge = next_old_bridge(r, bridge + 1)) {
		snprintf(suffix, sizeof suffix, "%u", bridge);
		read_old_cards(r, suffix);
	}
	read_old_cards(r, "u");
}

/* ---- the boot order ---- */

/* `device` NULL: the first `count` of the list. */
static bool boot_from(struct reader *r, const char *list, const char *device, size_t count)
{
	const json_t *items = json_member(r->guest, list);
	json_t *order = json_member(r->guest, "boot_order");
	size_t before = json_array_size(order);
	for (size_t i = 0; i < json_array_size(items); i++) {
		json_t *name = json_member(json_array_get(items, i), "device");
		if (device == NULL ? i < count : same_word(json_string_value(name), device))
			json_array_append(order, name);
	}
	return json_array_size(order) > before;
}

/* "a" is the floppy drive, which Proxmox never had. */
static void read_boot_letters(struct reader *r, const char *letters, const char *disk)
{
	if (strlen(letters) > 4 || letters[strspn(letters, "acdnACDN")] != '\0') {
		reader_refuse(r,
		              "boot is '%.40s', and must be order=DEVICES or up to four of the "
		              "letters a, c, d and n",
		              letters);
		return;
	}
	for (; *letters != '\0'; letters++) {
		if (begins_with(letters, "c") && !boot_from(r, "disks", disk, 1))
			boot_from(r, "disks", NULL, 1);
		else if (begins_with(letters, "d"))
			boot_from(r, "cd_drives", NULL, SIZE_MAX);
		else if (begins_with(letters, "n"))
			boot_from(r, "network_cards", NULL, SIZE_MAX);
	}
}

static void read_boot_order(struct reader *r)
{
	setting_split(r, "boot", "legacy");
	const char *order = setting_take(r, "boot.order"),
		   *letters = setting_take(r, "boot.legacy");
	const char *disk = setting_take(r, "bootdisk");
	char *rest = order == NULL ? NULL : reader_copy(r, order, strlen(order));
	for (const char *device; (device = strsep(&rest, ";")) != NULL;) {
		if (!boot_from(r, "disks", device, 0) && !boot_from(r, "cd_drives", device, 0) &&
		    !boot_from(r, "network_cards", device, 0))
			guest_unused(r->guest, "boot.order %s", device);
	}
	if (order == NULL)
		read_boot_letters(r, letters != NULL ? letters : "cdn", disk);
}

void read_proxmox_devices(struct reader *r)
{
	read_drives(r);
	read_cards(r);
	read_boot_order(r);
}

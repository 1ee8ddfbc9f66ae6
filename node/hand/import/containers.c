/*
 * containers.c: the configurations of Proxmox's LXC and OpenVZ containers.
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/import/guest.h"
#include "proto/text/value.h"

#define MOUNT_POINTS_MAX 256
#define CARDS_MAX 32
#define PAGES_PER_MIB 256

static void begin_container(struct reader *r, const char *format)
{
	json_object_update_new(r->guest, json_pack("{s:s, s:s, s:n}", "kind", "container", "format",
	                                           format, "firmware"));
	put_text(r->guest, "name", setting_take(r, "hostname"));
}

static void read_mount(struct reader *r, const char *device)
{
	if (!setting_split(r, device, "volume"))
		return;
	json_t *disk = guest_add(r->guest, "disks", device);
	const char *folder = setting_take(r, "%s.mp", device);
	put_text(disk, "source", setting_take(r, "%s.volume", device));
	put_text(disk, "mount_point", folder != NULL ? folder : "/");
}

static void read_card(struct reader *r, const char *device, const char *mac_option)
{
	if (!setting_split(r, device, "name"))
		return;
	json_t *card = guest_add(r->guest, "network_cards", device);
	put_text(card, "bridge", setting_take(r, "%s.bridge", device));
	card_put_mac(r, card, setting_take(r, "%s.%s", device, mac_option));
}

void read_lxc(struct reader *r)
{
	char device[16];
	begin_container(r, "lxc");
	put_number(r->guest, "memory_mib", setting_number(r, "memory", 512, MEMORY_MAX_MIB));
	put_number(r->guest, "vcpus", setting_number(r, "cores", 0, VCPUS_MAX));
	read_mount(r, "rootfs");
	for (unsigned i = 0; i < MOUNT_POINTS_MAX; i++) {
		snprintf(device, sizeof device, "mp%u", i);
		read_mount(r, device);
	}
	for (unsigned i = 0; i < CARDS_MAX; i++) {
		snprintf(device, sizeof device, "net%u", i);
		read_card(r, device, "hwaddr");
	}
}

/* A limit is "BARRIER:LIMIT" in pages, or with a unit. 0: there is none. */
static uint64_t openvz_mib(struct reader *r, const char *key, bool limit)
{
	const char *text = json_text(r->settings, key), *colon = strchr(text, ':');
	const char *part =
	    limit && colon != NULL ? colon + 1 : reader_copy(r, text, strcspn(text, ":"));
	struct error ignored;
	uint64_t number = 0;
	if (decimal_parse(part, INT64_MAX, &number))
		number /= PAGES_PER_MIB;
	else if (size_parse(part, &number, &ignored) == 0)
		number >>= 20;
	if (number == 0 || number > MEMORY_MAX_MIB)
		return 0;
	setting_take(r, "%s", key);
	return number;
}

static void read_openvz_cards(struct reader *r)
{
	char device[16];
	const char *all = setting_take(r, "netif");
	char *rest = all == NULL ? NULL : reader_copy(r, all, strlen(all));
	const char *card = strsep(&rest, ";");
	for (unsigned i = 0; card != NULL && card[0] != '\0' && i < CARDS_MAX; i++) {
		snprintf(device, sizeof device, "netif%u", i);
		setting_add(r, device, card);
		read_card(r, device, "mac");
		card = strsep(&rest, ";");
	}
}

void read_openvz(struct reader *r, char *text)
{
	for (char *value; r->problem[0] == '\0' && (value = next_line(&text)) != NULL;) {
		char *key = strsep(&value, "=");
		if (key[0] == '#' || key[0] == '\0')
			continue;
		if (value == NULL) {
			reader_refuse(r, "the line '%.40s' is not KEY=VALUE", key);
			return;
		}
		key[strcspn(key, " \t")] = '\0';
		value += strspn(value, " \t\"'");
		value[strcspn(value, "\"'")] = '\0';
		setting_add(r, key, value);
	}
	begin_container(r, "openvz");
	uint64_t memory = openvz_mib(r, "physpages", true);
	put_number(r->guest, "memory_mib",
	           memory != 0 ? memory : openvz_mib(r, "vmguarpages", false));
	if (same_word(json_text(r->settings, "cpus"), "0"))
		setting_take(r, "cpus");
	put_number(r->guest, "vcpus", setting_number(r, "cpus", 0, VCPUS_MAX));
	put_flag(r->guest, "autostart", setting_flag(r, "onboot", false));
	const char *folder = setting_take(r, "ve_private");
	if (folder != NULL)
		put_text(guest_add(r->guest, "disks", "rootfs"), "source", folder);
	read_openvz_cards(r);
}

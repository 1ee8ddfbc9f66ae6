/*
 * containers.c: the configurations of Proxmox's LXC and OpenVZ containers.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "node/hand/import/guest.h"
#include "proto/text/value.h"

#define MOUNT_POINTS_MAX 256
#define CARDS_MAX 32
#define VLAN_MAX 4094
#define PAGE_BYTES 4096
#define QUOTA_BLOCK_BYTES 1024

static void lose_privileges(json_t *guest)
{
	guest_change(
	    guest,
	    "it becomes unprivileged, so it has no device files and cannot mount disks or NFS");
	guest_lose(guest, DEGRADED,
	           "it was privileged, and now has only the user and group IDs 0 to 65535");
}

static void begin_container(struct reader *r, const char *format)
{
	json_object_update_new(r->guest, json_pack("{s:s, s:s, s:n}", "kind", "container", "format",
	                                           format, "firmware"));
	if (json_member(r->guest, "id") != NULL)
		json_object_set_new(r->guest, "name",
		                    json_sprintf("ct%d", (int)json_number(r->guest, "id")));
	const char *name = setting_take(r, "hostname");
	if (name != NULL && name[0] != '\0')
		put_text(r->guest, "name", name);
}

static void read_mount(struct reader *r, const char *device)
{
	char key[KEY_SIZE];
	struct error ignored;
	uint64_t bytes = 0;
	if (!setting_split(r, device, "volume"))
		return;
	json_t *disk = guest_add(r->guest, "disks", device);
	bool root = same_word(device, "rootfs");
	const char *folder = root ? "/" : setting_take(r, "%s.mp", device),
		   *size = setting_take(r, "%s.size", device);
	if (folder == NULL || folder[0] != '/')
		reader_refuse(r, "%s needs an absolute path in mp=", device);
	put_text(disk, "source", setting_take(r, "%s.volume", device));
	put_text(disk, "mount_point", folder);
	if (size != NULL &&
	    (decimal_parse(size, INT64_MAX, &bytes) || size_parse(size, &bytes, &ignored) == 0))
		put_number(disk, "size_bytes", bytes);
	snprintf(key, sizeof key, "%s.backup", device);
	/* vzdump saves only volumes, whatever backup= says. */
	put_flag(disk, "in_backups",
	         root || (setting_flag(r, key, false) && json_text(disk, "source")[0] != '/'));
	snprintf(key, sizeof key, "%s.ro", device);
	if (!root && setting_flag(r, key, false))
		put_flag(disk, "read_only", true);
}

static void read_card(struct reader *r, const char *device, const char *name_option,
                      const char *mac_option)
{
	char key[KEY_SIZE];
	if (!setting_split(r, device, name_option))
		return;
	json_t *card = guest_add(r->guest, "network_cards", device);
	put_text(card, "name", setting_take(r, "%s.%s", device, name_option));
	if (json_member(card, "name") != NULL &&
	    fnmatch("eth[0-9]", json_text(card, "name"), 0) != 0)
		guest_lose(
		    r->guest, DEGRADED,
		    "%s gets another name, which the guest's network configuration must follow",
		    device);
	put_text(card, "bridge", setting_take(r, "%s.bridge", device));
	card_put_mac(r, card, setting_take(r, "%s.%s", device, mac_option));
	snprintf(key, sizeof key, "%s.tag", device);
	if (json_member(r->settings, key) != NULL)
		put_number(card, "vlan", setting_number(r, key, 0, VLAN_MAX));
	snprintf(key, sizeof key, "%s.firewall", device);
	if (setting_flag(r, key, false))
		guest_change(
		    r->guest,
		    "%s is not filtered, because Proxmox's firewall rules are not imported",
		    device);
	snprintf(key, sizeof key, "%s.type", device);
	if (same_word(json_text(r->settings, key), "veth"))
		setting_take(r, "%s", key);
}

static void read_isolation(struct reader *r)
{
	const char *arch = json_text(r->settings, "arch");
	if (arch[0] != '\0' && !same_word(arch, "amd64") && !same_word(arch, "i386"))
		reader_refuse(r, "its architecture is '%.40s', and only x86 can be imported", arch);
	if (same_word(arch, "amd64"))
		setting_take(r, "arch");
	put_flag(r->guest, "own_id_map",
	         json_member(r->settings, "lxc.idmap") != NULL ||
	             json_member(r->settings, "lxc.id_map") != NULL);
	put_flag(r->guest, "unprivileged", setting_flag(r, "unprivileged", false));
	if (!json_truth(r->guest, "unprivileged"))
		lose_privileges(r->guest);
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
		read_card(r, device, "name", "hwaddr");
	}
	read_isolation(r);
}

/* A limit is "BARRIER:LIMIT", in `unit_bytes` or with a unit. Returns bytes, or 0 if unlimited. */
static uint64_t openvz_limit(struct reader *r, const char *key, bool barrier, uint64_t unit_bytes)
{
	const char *text = json_text(r->settings, key), *colon = strchr(text, ':');
	const char *part =
	    !barrier && colon != NULL ? colon + 1 : reader_copy(r, text, strcspn(text, ":"));
	const uint64_t max = MEMORY_MAX_MIB << 20;
	struct error ignored;
	uint64_t number = 0;
	if (decimal_parse(part, INT64_MAX, &number))
		number = number > max / unit_bytes ? 0 : number * unit_bytes;
	else if (size_parse(part, &number, &ignored) != 0)
		number = 0;
	if (number == 0 || number > max)
		return 0;
	setting_take(r, "%s", key);
	return number;
}

/* venet is routed by the host, and has no MAC address. */
static void read_venet(struct reader *r)
{
	const char *addresses = json_text(r->settings, "ip_address");
	if (addresses[0] == '\0')
		return;
	json_t *card = guest_add(r->guest, "network_cards", "venet0");
	put_text(card, "bridge", "vmbr0");
	guest_change(r->guest,
	             "venet0 becomes a card on a bridge, because only OpenVZ has venet. Its "
	             "address %.60s is not carried over without --ip and --gateway",
	             addresses);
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
		read_card(r, device, "ifname", "mac");
		card = strsep(&rest, ";");
	}
}

void read_openvz(struct reader *r, char *text, const char *file)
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
	guest_put_number(r, file);
	begin_container(r, "openvz");
	uint64_t memory = openvz_limit(r, "physpages", false, PAGE_BYTES);
	memory = memory != 0 ? memory : openvz_limit(r, "vmguarpages", true, PAGE_BYTES);
	put_number(r->guest, "memory_mib", memory >> 20);
	if (same_word(json_text(r->settings, "cpus"), "0"))
		setting_take(r, "cpus");
	put_number(r->guest, "vcpus", setting_number(r, "cpus", 0, VCPUS_MAX));
	put_flag(r->guest, "autostart", setting_flag(r, "onboot", false));
	const char *folder = setting_take(r, "ve_private");
	uint64_t quota = openvz_limit(r, "diskspace", false, QUOTA_BLOCK_BYTES);
	if (folder != NULL || quota != 0) {
		json_t *root = container_add_root(r->guest);
		put_text(root, "source", folder);
		put_number(root, "size_bytes", quota);
	}
	read_openvz_cards(r);
	read_venet(r);
	put_text(r->guest, "description", setting_take(r, "description"));
	read_labels(r);
	lose_privileges(r->guest);
	guest_change(r->guest, "if it has SysV init, /etc/inittab gets the lines that LXC's "
	                       "console and shutdown need");
}

json_t *container_add_root(json_t *guest)
{
	json_t *root = json_pack("{s:s, s:s, s:b}", "device", "rootfs", "mount_point", "/",
	                         "in_backups", true);
	json_array_insert_new(json_member(guest, "disks"), 0, root);
	return root;
}

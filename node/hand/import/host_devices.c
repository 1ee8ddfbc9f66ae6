/*
 * host_devices.c: the folders and devices that a Proxmox guest has of its host. Each becomes the
 * value of an option of `vm attach`, or else a loss. Nothing here checks that it is safe to attach.
 */
#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/vm/attachments/attachment.h"
#include "node/hand/import/guest.h"
#include "node/hand/virt/edit/guest_xml.h"
#include "proto/text/text.h"

#define DEVICES_MAX 256 /* of each kind of key */
#define HEX2 "[0-9a-f][0-9a-f]"
#define MOUNT_ENTRY "lxc.mount.entry"
#define FIND_IT "find it with 'essaim node devices', and attach it"

/* Takes `value`. */
static void add(json_t *guest, const char *kind, json_t *value)
{
	json_t *list = json_member(guest, "host_devices"),
	       *item = json_pack("{s:s, s:o}", "kind", kind, "value", value);
	size_t i = 0;
	while (i < json_array_size(list) && !json_equal(json_array_get(list, i), item))
		i++;
	struct attachment parsed;
	const char *wrong = attachment_parse(kind, json_text(item, "value"), &parsed);
	if (wrong != NULL)
		guest_lose(guest, DEGRADED, "%s cannot be attached: %s", json_text(item, "value"),
		           wrong);
	else if (i == ATTACHMENTS_MAX)
		guest_lose(guest, DEGRADED,
		           "%s cannot be attached: a guest can have %d folders and devices",
		           parsed.source, ATTACHMENTS_MAX);
	else if (i == json_array_size(list))
		json_array_append(list, item);
	json_decref(item);
}

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, 0) == 0;
}

/* ---- containers ---- */

static bool is_device_path(const char *path)
{
	return matches("/dev/?*", path) && !matches("/dev/shm*", path);
}

void host_mount_add(json_t *guest, const char *device, const char *source, const char *target,
                    bool read_only)
{
	if (is_device_path(source))
		guest_lose(guest, DEGRADED,
		           "%s is the disk %s: mount it on the host, and attach that folder",
		           device, source);
	else
		add(guest, "mount",
		    json_sprintf("%s:/%s%s", source, target + strspn(target, "/"),
		                 read_only ? ":ro" : ""));
}

/* Every container has TUN and FUSE. */
static void add_device(json_t *guest, const char *key, const char *path)
{
	if (!is_device_path(path))
		guest_lose(guest, DEGRADED, "%s is left out, because it names no device in /dev",
		           key);
	else if (strcmp(path, "/dev/net") != 0 && strcmp(path, "/dev/net/tun") != 0 &&
	         strcmp(path, "/dev/fuse") != 0)
		add(guest, "device", json_string(path));
}

static void read_device(struct reader *r, const char *key)
{
	if (!setting_split(r, key, "path"))
		return;
	const char *path = setting_take(r, "%s.path", key);
	add_device(r->guest, key, path != NULL ? path : "");
}

/* The next field of a line of fstab(5), without slashes at its end. A blank in it is \040. */
static const char *next_field(char **line)
{
	if (*line == NULL)
		return "";
	*line += strspn(*line, " \t");
	char *field = strsep(line, " \t"), *end = field;
	for (const char *at = field; *at != '\0'; at++, end++) {
		*end = *at;
		if (matches("\\\\[01][1-7][0-7]*", at)) {
			*end = (char)strtol((char[]){at[1], at[2], at[3], '\0'}, NULL, 8);
			at += strlen("040");
		}
	}
	while (end > field + 1 && end[-1] == '/')
		end--;
	*end = '\0';
	return field;
}

static bool has_option(struct reader *r, const char *options, const char *wanted)
{
	char *rest = reader_copy(r, options, strlen(options));
	const char *option = "";
	while (option != NULL && strcmp(option, wanted) != 0)
		option = strsep(&rest, ",");
	return option != NULL;
}

static void read_mount_entry(struct reader *r, char *line)
{
	const char *source = next_field(&line), *target = next_field(&line);
	next_field(&line);
	const char *options = next_field(&line);
	if (matches("/var/lib/lxc/*/rootfs/*", target))
		target = strstr(target, "/rootfs/") + strlen("/rootfs/");
	target += strspn(target, "/");
	bool bound = source[0] == '/' && target[0] != '\0' &&
	             (has_option(r, options, "bind") || has_option(r, options, "rbind"));
	if (bound && is_device_path(source) && matches("dev/*", target)) {
		add_device(r->guest, MOUNT_ENTRY, source);
		if (strcmp(source + 1, target) != 0)
			guest_lose(r->guest, DEGRADED,
			           "/%s is missing, because %s keeps its name in the guest", target,
			           source);
	} else if (bound && !is_device_path(source) && !matches("/proc/*", source) &&
	           !matches("/sys/*", source)) {
		host_mount_add(r->guest, MOUNT_ENTRY, source, target, has_option(r, options, "ro"));
		guest_add_data(r->guest, "data_left_out", MOUNT_ENTRY, source);
		guest_add_data(r->guest, "not_in_backups", MOUNT_ENTRY, source);
	} else {
		guest_lose(r->guest, DEGRADED,
		           "/%s is not mounted, because its " MOUNT_ENTRY
		           " binds no folder or device that can be attached",
		           target);
	}
}

static void read_mount_entries(struct reader *r)
{
	const char *all = setting_take(r, MOUNT_ENTRY);
	char *rest = all == NULL ? NULL : reader_copy(r, all, strlen(all));
	for (char *line; (line = next_line(&rest)) != NULL;)
		read_mount_entry(r, line);
}

/* ---- machines ---- */

/* In lower case. NULL: there is no such key. "": it names a mapping of the old cluster. */
static char *take_host(struct reader *r, const char *key)
{
	if (!setting_split(r, key, "host"))
		return NULL;
	const char *given = setting_take(r, "%s.host", key);
	char *host = given != NULL ? reader_copy(r, given, strlen(given)) : reader_copy(r, "", 0);
	for (char *at = host; *at != '\0'; at++)
		*at = (char)tolower((unsigned char)*at);
	return host;
}

/* Without a function, Proxmox passes all of them, and only the host knows which there are. */
static void add_pci(json_t *guest, const char *key, const char *address)
{
	bool has_domain = matches(HEX2 HEX2 ":*", address);
	const char *slot = address + (has_domain ? strlen("0000:") : 0);
	bool whole = matches(HEX2 ":" HEX2, slot);
	if (!whole && !matches(HEX2 ":" HEX2 ".[0-7]", slot)) {
		guest_lose(guest, DEGRADED,
		           "%s is left out, because it has no PCI address: " FIND_IT, key);
		return;
	}
	add(guest, "pci",
	    json_sprintf("%s%s%s", has_domain ? "" : "0000:", address, whole ? ".0" : ""));
	if (whole)
		guest_change(guest,
		             "%s had all functions of %s: also attach any others that 'essaim node "
		             "devices' lists",
		             key, address);
}

static void read_pci(struct reader *r, const char *key)
{
	char *rest = take_host(r, key);
	if (setting_take(r, "%s.mdev", key) != NULL) {
		guest_lose(r->guest, DEGRADED,
		           "%s is left out, because mediated devices are not supported", key);
		return;
	}
	for (const char *address; (address = strsep(&rest, ";")) != NULL;)
		add_pci(r->guest, key, address);
}

/* NULL: it is not four hexadecimal digits. */
static const char *usb_number(const char *text)
{
	const char *digits = begins_with(text, "0x") ? text + strlen("0x") : text;
	return digits != NULL && matches(HEX2 HEX2, digits) ? digits : NULL;
}

static void read_usb(struct reader *r, const char *key)
{
	char *rest = take_host(r, key);
	if (rest == NULL)
		return;
	bool spice = strcmp(rest, "spice") == 0;
	const char *vendor = usb_number(strsep(&rest, ":")), *product = usb_number(rest);
	if (vendor != NULL && product != NULL)
		add(r->guest, "usb", json_sprintf("%s:%s", vendor, product));
	else
		guest_lose(r->guest, DEGRADED, "%s is left out, because %s", key,
		           spice ? "SPICE is not supported"
		                 : "it names a port or a mapping: " FIND_IT);
}

static void read_each(struct reader *r, const char *prefix,
                      void (*read_key)(struct reader *, const char *))
{
	char key[KEY_SIZE];
	for (unsigned i = 0; i < DEVICES_MAX; i++) {
		say(key, sizeof key, "%s%u", prefix, i);
		read_key(r, key);
	}
}

void read_host_devices(struct reader *r)
{
	if (is_container(r->guest)) {
		read_each(r, "dev", read_device);
		read_mount_entries(r);
	} else {
		read_each(r, "hostpci", read_pci);
		read_each(r, "usb", read_usb);
	}
}

static json_t *with_addresses(const char *xml)
{
	xmlDocPtr document = xpath_parse(xml);
	usb_place_new(document);
	char *text = node_text(xmlDocGetRootElement(document));
	json_t *result = json_string(text);
	free(text);
	xmlFreeDoc(document);
	return result;
}

json_t *with_host_devices(const json_t *guest, const char *xml)
{
	static char result[VM_DEFINITION_MAX];
	const json_t *list = json_member(guest, "host_devices");
	struct attachments all = {0};
	struct attachment one;
	if (!json_truth(guest, "attaches"))
		return json_string(xml);
	for (size_t i = 0; attachment_from_json(json_array_get(list, i), &one); i++)
		attachments_put(&all, &one);
	if (attachments_replace(text_bytes(xml), &all, result, sizeof result) == 0)
		return NULL;
	return is_container(guest) ? json_string(result) : with_addresses(result);
}

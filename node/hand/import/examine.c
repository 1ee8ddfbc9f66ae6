/*
 * examine.c: fits a guest to this host, and the words of import.h. Nothing here changes the host.
 */
#include <ctype.h>
#include <dirent.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/import/import.h"
#include "node/hand/import/vlans.h"
#include "node/hand/lxc/definition.h"
#include "node/random_bytes.h"
#include "proto/records/vm.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define CPU_MODELS "/usr/share/libvirt/cpu_map"
#define NAME_MAX_IMPORTED 80 /* The names of its volumes are longer. */

static void choose_name(json_t *guest, const json_t *request)
{
	char name[NAME_MAX_IMPORTED + 1];
	const char *given = json_text(guest, "name");
	size_t size = 0;
	for (const unsigned char *at = (const unsigned char *)given;
	     *at != '\0' && size < NAME_MAX_IMPORTED; at++) {
		if (isalnum(*at) || *at == '_' || (size > 0 && strchr("+.-", *at) != NULL))
			name[size++] = (char)*at;
		else if (size > 0 && name[size - 1] != '-')
			name[size++] = '-';
	}
	while (size > 0 && name[size - 1] == '-' && strlen(given) != size)
		size--;
	name[size] = '\0';
	const char *chosen =
	    json_member(request, "name") != NULL ? json_text(request, "name") : name;
	if (!vm_name_legal(chosen))
		fail("it needs a name of letters, digits and + _ . -: give one with --name");
	if (chosen == name && strcmp(name, given) != 0)
		guest_change(
		    guest,
		    "the name becomes %s, because a name has only letters, digits and + _ . -",
		    name);
	put_text(guest, "name", chosen);
}

static void choose_cpu(json_t *guest)
{
	char file[KEY_SIZE];
	const char *model = json_text(guest, "cpu_model");
	if (model[0] == '\0' || same_word(model, "host") || same_word(model, "max"))
		return;
	say(file, sizeof file, "x86_%s.xml", model);
	DIR *folder = opendir(CPU_MODELS);
	const struct dirent *entry = NULL;
	while (folder != NULL && (entry = readdir(folder)) != NULL &&
	       !same_word(entry->d_name, file))
		continue;
	if (entry == NULL) {
		guest_change(guest,
		             "the CPU becomes that of the host, because libvirt has no model %s",
		             model);
		json_object_del(guest, "cpu_model");
	} else {
		json_object_set_new(guest, "cpu_model",
		                    json_stringn(entry->d_name + strlen("x86_"), strlen(model)));
	}
	if (folder != NULL)
		closedir(folder);
}

static bool is_bridge(const char *name)
{
	struct ethtool_drvinfo driver = {.cmd = ETHTOOL_GDRVINFO};
	struct ifreq link = {.ifr_data = (char *)&driver};
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	say(link.ifr_name, sizeof link.ifr_name, "%s", name);
	bool found = strlen(name) <= VM_BRIDGE_MAX && ioctl(fd, SIOCETHTOOL, &link) == 0 &&
	             same_word(driver.driver, "bridge");
	close(fd);
	return found;
}

/* A tagged card prefers a bridge with Proxmox's name, such as vmbr0v20. False: it is left out. */
static bool choose_bridge(json_t *guest, json_t *card, const json_t *request)
{
	const json_t *option = json_member(request, "bridge");
	char from[2 * KEY_SIZE], usual[2 * KEY_SIZE];
	int vlan = (int)json_number(card, "vlan");
	const char *device = json_text(card, "device"), *bridge = json_text(card, "bridge"),
		   *to = mapped(option, device);
	say(from, sizeof from, "%s", bridge);
	say(usual, sizeof usual, "%s", bridge);
	if (vlan != 0) {
		say(from, sizeof from, "%s.%d", bridge, vlan);
		say(usual, sizeof usual, "%sv%d", bridge, vlan);
	}
	to = to != NULL || bridge[0] == '\0' ? to : mapped(option, from);
	to = to != NULL || bridge[0] == '\0' || vlan != 0 ? to : mapped(option, NULL);
	to = to != NULL || is_bridge(usual) ? to : vlan_for_tag(card, request);
	if (same_word(to, "none")) {
		guest_change(guest, "%s is left out, as --bridge asks", device);
		return false;
	}
	to = to != NULL ? to : usual;
	if (vlan_connect(guest, card, to))
		return true;
	if (to[0] != '\0' && !is_bridge(to))
		fail("%s needs the bridge '%s'%s, which its host does not have: create it, or "
		     "choose one with --bridge %s=BRIDGE",
		     device, to, vlan != 0 ? " for its VLAN" : "",
		     SHELL_WORD(from[0] != '\0' ? from : device));
	if (vlan != 0)
		guest_change(guest,
		             "%s has no VLAN tag of its own, so %s must carry VLAN %d untagged",
		             device, to, vlan);
	if (to[0] != '\0')
		put_text(card, "bridge", to);
	return true;
}

static void leave_in_place(const struct source *source)
{
	json_t *disks = json_member(source->guest, "disks");
	if (source->kind == SOURCE_VMA || source->kind == SOURCE_TAR)
		fail("the disks of an archive must be copied: leave out --in-place");
	if (json_truth(source->guest, "template"))
		fail("it is a template, whose clones depend on its disks: leave out --in-place");
	for (size_t i = 0; i < json_array_size(disks); i++) {
		json_t *disk = json_array_get(disks, i);
		if (!same_word(json_text(disk, "format"), "raw") &&
		    !same_word(json_text(disk, "format"), "qcow2"))
			fail("%s is neither raw nor qcow2, and must be converted: leave out "
			     "--in-place",
			     json_text(disk, "device"));
		put_flag(disk, "in_place", true);
	}
}

void import_prepare(const json_t *request, struct source *out)
{
	source_read(request, out);
	json_t *guest = out->guest, *disks = json_member(guest, "disks");
	if (same_word(json_text(guest, "kind"), "storage"))
		fail("it describes storages: give it together with the configuration of a guest");
	if (is_container(guest) &&
	    !same_word(json_text(json_array_get(disks, 0), "device"), "rootfs"))
		container_add_root(guest);
	check_options(guest, request);
	if (json_array_size(disks) + json_array_size(json_member(guest, "cd_drives")) >
	    4 * VM_DISKS_MAX)
		fail("it has far more drives than the %d that a machine can have", VM_DISKS_MAX);
	choose_name(guest, request);
	plan_disks(out);
	locate_disks(out);
	if (json_array_size(disks) + json_array_size(json_member(guest, "cd_drives")) >
	    VM_DISKS_MAX)
		fail("it has more than the %d drives that a machine can have: leave some out with "
		     "--storage DEVICE=none",
		     VM_DISKS_MAX);
	if (is_container(guest))
		container_complete(guest, request);
	else if (json_truth(request, "in_place"))
		leave_in_place(out);
	firmware_choose(guest);
	for (size_t i = 0; i < json_array_size(disks); i++)
		require_idle(json_array_get(disks, i), json_truth(request, "in_place"));
}

void import_digest(const json_t *guest, char out[17])
{
	static const char *const lists[] = {"disks", "firmware_state"};
	uint64_t hash = text_hash(json_text(guest, "uuid"), 0);
	for (size_t k = 0; k < COUNT_OF(lists); k++) {
		const json_t *disk;
		for (size_t i = 0; (disk = json_array_get(json_member(guest, lists[k]), i)) != NULL;
		     i++)
			hash =
			    text_hash(json_text(disk, "device"),
			              text_hash(json_text(disk, "path"),
			                        hash + (uint64_t)json_number(disk, "size_bytes")));
	}
	say(out, 17, "%016llx", (unsigned long long)hash);
}

static json_t *list_copies(const struct source *source)
{
	json_t *copies = json_array(), *disks = json_member(source->guest, "disks");
	bool container = is_container(source->guest);
	for (size_t i = 0; i < (container ? 1 : json_array_size(disks)); i++) {
		json_t *disk = json_array_get(disks, i);
		json_int_t size = container ? json_number(source->guest, "root_bytes")
		                            : json_number(disk, "size_bytes"),
			   data = json_number(container ? source->guest : disk, "data_bytes");
		if (!json_truth(disk, "in_place"))
			json_array_append_new(
			    copies,
			    json_pack("{s:s, s:s, s:s, s:s, s:I, s:I}", "device",
			              json_text(disk, "device"), "target",
			              container ? CONTAINER_DISK : json_text(disk, "target"),
			              "from", json_text(disk, "storage"), "to",
			              json_text(disk, "to"), "size", size, "data",
			              data < size ? data : size));
		else if (source_is_ceph(json_text(disk, "path")) ||
		         source_is_zvol(json_text(disk, "path")))
			json_array_append_new(copies,
			                      json_pack("{s:s, s:s, s:I}", "device",
			                                json_text(disk, "device"), "in_place",
			                                json_text(disk, "path"), "size", size));
		json_object_del(disk, "extents");
	}
	return copies;
}

static void add_report(json_t *guest)
{
	guest_judge(guest);
	char *report = guest_report(guest);
	put_text(guest, "report", report);
	free(report);
}

void random_uuid(struct vm_uuid *out)
{
	random_bytes(out->bytes, sizeof out->bytes);
	out->bytes[6] = (uint8_t)((out->bytes[6] & 0x0f) | 0x40); /* version 4 of RFC 9562 */
	out->bytes[8] = (uint8_t)((out->bytes[8] & 0x3f) | 0x80);
}

/* The operation locks the UUID, so a machine needs one already. */
static void choose_identity(json_t *guest, bool copy)
{
	char text[VM_UUID_TEXT];
	struct vm_uuid uuid;
	const json_t *cards = json_member(guest, "network_cards");
	for (size_t i = 0; copy && i < json_array_size(cards); i++)
		json_object_del(json_array_get(cards, i), "mac");
	if (copy)
		guest_change(guest, "it gets a new UUID and new MAC addresses, as --copy asks");
	if (is_container(guest) || (!copy && json_member(guest, "uuid") != NULL))
		return;
	random_uuid(&uuid);
	vm_uuid_text(&uuid, text);
	put_text(guest, "uuid", text);
	if (copy)
		json_object_del(guest, "generation_id");
}

/* A daemon of 0.2.0 does not ask for labels, and records none. */
static void drop_labels(json_t *guest)
{
	if (json_member(guest, "tags") != NULL)
		guest_unused(guest, "tags");
	if (json_member(guest, "order") != NULL)
		guest_unused(guest, "startup");
	json_object_del(guest, "tags");
	json_object_del(guest, "order");
}

static json_t *examine(const json_t *request)
{
	char digest[17];
	struct source source;
	import_prepare(request, &source);
	json_t *guest = source.guest, *cards = json_member(guest, "network_cards");
	import_digest(guest, digest);
	choose_identity(guest, json_truth(request, "copy"));
	choose_cpu(guest);
	if (!json_truth(request, "labels"))
		drop_labels(guest);
	for (size_t i = 0; i < json_array_size(cards);) {
		if (choose_bridge(guest, json_array_get(cards, i), request))
			i++;
		else
			json_array_remove(cards, i);
	}
	if (json_member(request, "address") != NULL && json_array_size(cards) == 0)
		fail("--ip needs a network card, and it has none");
	char *definition = is_container(guest)
	                       ? container_definition(guest)
	                       : guest_definition(guest, json_text(request, "domain_type"));
	json_t *whole = with_host_devices(guest, definition);
	if (whole == NULL)
		fail("its definition is longer than %d bytes, or not UTF-8", VM_DEFINITION_MAX);
	add_report(guest);
	json_t *answer = json_pack("{s:o, s:o, s:s, s:o}", "copies", list_copies(&source),
	                           "definition", whole, "digest", digest, "guest", guest);
	free(definition);
	json_decref(source.members);
	return answer;
}

static json_t *describe(const json_t *request)
{
	struct source source;
	source_read(request, &source);
	put_text(source.guest, "name", json_string_value(json_member(request, "name")));
	plan_disks(&source);
	add_report(source.guest);
	json_decref(source.members);
	return source.guest;
}

static void print(json_t *answer)
{
	if (json_dumpf(answer, stdout, JSON_COMPACT) < 0 || fflush(stdout) != 0)
		fail("cannot write the answer");
	json_decref(answer);
}

bool import_main(int argc, char **argv, bool (*read_list)(struct disk_list *out))
{
	static struct disk_list list;
	json_t *request = argc > 2 ? json_loads(argv[2], 0, NULL) : NULL;
	bool known = true;
	if (argc == 3 && request != NULL && strcmp(argv[1], "describe") == 0) {
		print(describe(request));
	} else if (argc == 3 && request != NULL && strcmp(argv[1], "examine") == 0) {
		print(json_truth(request, "inspect") ? describe(request) : examine(request));
	} else if (argc == 6 && request != NULL && strcmp(argv[1], "unpack") == 0 &&
	           read_list(&list)) {
		import_unpack(request, argv[3], &list, argv + 4);
	} else if (argc == 4 && strcmp(argv[1], "install") == 0 && read_list(&list)) {
		targets_publish(&list);
		firmware_install(list.tag, argv + 2);
	} else if (argc == 4 && strcmp(argv[1], "unstage") == 0 && read_list(&list)) {
		firmware_unstage(list.tag, argv + 2);
	} else {
		known = false;
	}
	json_decref(request);
	return known;
}

/*
 * settings.c: the changes that `vm set` makes in a definition.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/edit/edit.h"
#include "node/hand/virt/setup.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define WORD_SIZE 64
#define REFUSE(...) virt_fail(VIRT_REFUSED, __VA_ARGS__)

static bool next_word(const char **list, char out[WORD_SIZE])
{
	struct bytes item;
	if (!list_next(list, &item))
		return false;
	say(out, WORD_SIZE, "%.*s", (int)item.size, (const char *)item.data);
	return true;
}

static int refuse_device(xmlDocPtr document, const char *what, const char *word)
{
	return REFUSE("it has no %s '%s': essaim vm show %s", what, word,
	              SHELL_WORD(xpath(document, "/domain/name").text));
}

/* ---- the boot order ---- */

/* libvirt's name for a kind of device, or NULL. */
static const char *boot_kind(const char *word)
{
	static const char *const names[][2] = {
	    {"disk", "hd"},   {"hd", "hd"},           {"cdrom", "cdrom"}, {"cd", "cdrom"},
	    {"dvd", "cdrom"}, {"network", "network"}, {"net", "network"}, {"pxe", "network"}};
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcasecmp(word, names[i][0]) == 0)
			return names[i][1];
	}
	return NULL;
}

static xmlNodePtr boot_device(xmlDocPtr document, const char *word)
{
	const char *kind = boot_kind(word);
	xmlNodePtr devices = devices_of(document), disk = node_child(devices, "disk");
	if (kind == NULL)
		return device_find(document, word);
	if (strcmp(kind, "network") == 0)
		return node_child(devices, "interface");
	while (disk != NULL && !node_is(disk, "device", strcmp(kind, "hd") == 0 ? "disk" : kind))
		disk = node_next(devices, "disk", disk);
	return disk;
}

/* libvirt takes an order of kinds or one of devices, and never both. */
static int set_boot(xmlDocPtr document, const char *order)
{
	char word[WORD_SIZE], number[16];
	bool by_device = false;
	unsigned count = 0;
	xmlNodePtr os = node_child(xmlDocGetRootElement(document), "os");
	for (const char *rest = order; next_word(&rest, word);)
		by_device |= boot_kind(word) == NULL;
	node_remove_children(os, "boot");
	for (xmlNodePtr node = xmlFirstElementChild(devices_of(document)); node != NULL;
	     node = xmlNextElementSibling(node))
		node_remove_children(node, "boot");
	for (const char *rest = order; next_word(&rest, word);) {
		xmlNodePtr device = by_device ? boot_device(document, word) : NULL;
		if (by_device && device == NULL)
			return refuse_device(document, "device", word);
		if (by_device
		        ? node_child(device, "boot") != NULL
		        : xpath(document, "/domain/os/boot[@dev='%s']", boot_kind(word)).found)
			return REFUSE("--boot names '%s' twice", word);
		say(number, sizeof number, "%u", ++count);
		if (by_device)
			node_set(node_add(device, "boot", NULL), "order", number);
		else
			node_set(node_add(os, "boot", NULL), "dev", boot_kind(word));
	}
	return count > 0 ? VIRT_DONE : REFUSE("--boot needs a list, such as disk,cdrom,network");
}

/* ---- buses and models ---- */

struct device_setting {
	const char *option, *element, *what, *choices;
	void (*set)(xmlDocPtr document, xmlNodePtr device, const char *value);
};

static void set_bus(xmlDocPtr document, xmlNodePtr disk, const char *bus)
{
	device_set_bus(document, NULL, disk, bus);
}

static void set_model(xmlDocPtr document, xmlNodePtr card, const char *model)
{
	if (node_is(node_child(card, "model"), "type", model))
		return;
	node_set(node_ensure(card, "model"), "type", model);
	node_remove_children(card, "driver");
	/* The older cards cannot use a PCI Express port. */
	if (xpath(document, "//controller[@model='pcie-root']").found)
		node_remove_children(card, "address");
}

/* `text` is VALUE for all devices of that kind, or DEVICE=VALUE. */
static int set_devices(xmlDocPtr document, const struct device_setting *setting, const char *text)
{
	char name[WORD_SIZE] = "";
	const char *equals = strchr(text, '='), *value = equals == NULL ? text : equals + 1;
	unsigned count = 0;
	if (equals != NULL)
		say(name, sizeof name, "%.*s", (int)(equals - text), text);
	if (!disk_labels_have(setting->choices, value) || strchr(value, ',') != NULL)
		return REFUSE("%s must be one of %.*s, not '%.40s'", setting->option,
		              (int)strlen(setting->choices) - 2, setting->choices + 1, value);
	xmlNodePtr node = NULL;
	while ((node = node_next(devices_of(document), setting->element, node)) != NULL) {
		bool drive = node_is(node, "device", "cdrom") || node_is(node, "device", "floppy");
		if (equals == NULL ? drive : strcasecmp(device_name(node), name) != 0)
			continue;
		setting->set(document, node, value);
		count++;
	}
	if (count == 0 && equals == NULL)
		return REFUSE("it has no %s: essaim help vm attach", setting->what);
	return count > 0 ? VIRT_DONE : refuse_device(document, setting->what, name);
}

static int set_disk_bus(xmlDocPtr document, const char *text)
{
	static const struct device_setting setting = {"--disk-bus", "disk", "disk", VM_DISK_BUSES,
	                                              set_bus};
	return set_devices(document, &setting, text);
}

static int set_card_model(xmlDocPtr document, const char *text)
{
	static const struct device_setting setting = {"--card-model", "interface", "network card",
	                                              VM_CARD_MODELS, set_model};
	return set_devices(document, &setting, text);
}

/* ---- the others ---- */

static int set_cpu_model(xmlDocPtr document, const char *model)
{
	static const char *const attributes[] = {"match", "check", "migratable"};
	static const char *const children[] = {"model", "vendor", "feature", "cache",
	                                       "maxphysaddr"};
	xmlNodePtr cpu = node_ensure(xmlDocGetRootElement(document), "cpu");
	for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++)
		node_set(cpu, attributes[i], NULL);
	for (size_t i = 0; i < sizeof children / sizeof children[0]; i++)
		node_remove_children(cpu, children[i]);
	if (strcmp(model, "host") == 0)
		model = "host-passthrough";
	bool is_mode = disk_labels_have(",host-model,host-passthrough,maximum,", model);
	node_set(cpu, "mode", is_mode ? model : "custom");
	if (!is_mode)
		node_set(node_add(cpu, "model", model), "fallback", "forbid");
	return VIRT_DONE;
}

/* libvirt would define a machine with any name, and fail when it starts. */
static int check_cpu_model(virDomainPtr domain, xmlDocPtr document)
{
	char **names = NULL;
	bool known = false;
	struct xpath_value model = xpath(document, "/domain/cpu/model");
	struct xpath_value arch = xpath(document, "/domain/os/type/@arch");
	int count = model.found ? virConnectGetCPUModelNames(virDomainGetConnect(domain), arch.text,
	                                                     &names, 0)
	                        : 0;
	for (int i = 0; i < count; i++) {
		known |= strcmp(names[i], model.text) == 0;
		free(names[i]);
	}
	free(names);
	return known || count <= 0
	           ? VIRT_DONE
	           : REFUSE("its host knows no CPU model '%s': use host-model, host-passthrough or "
	                    "one of virsh cpu-models %s",
	                    model.text, arch.text);
}

static int set_localtime(xmlDocPtr document, const char *answer)
{
	xmlNodePtr clock = node_ensure(xmlDocGetRootElement(document), "clock");
	node_set(clock, "offset", strcmp(answer, "yes") == 0 ? "localtime" : "utc");
	node_set(clock, "adjustment", NULL);
	node_set(clock, "basis", NULL);
	node_set(clock, "timezone", NULL);
	return VIRT_DONE;
}

static int set_description(xmlDocPtr document, const char *text)
{
	for (const char *at = text; *at != '\0'; at++) {
		if (((unsigned char)*at < ' ' && *at != '\n' && *at != '\t') || *at == '\x7f')
			return REFUSE("a description cannot contain control characters");
	}
	if (strlen(text) > VM_DESCRIPTION_MAX)
		return REFUSE("a description can have at most %d bytes", VM_DESCRIPTION_MAX);
	node_remove_children(xmlDocGetRootElement(document), "description");
	if (text[0] != '\0')
		node_add(xmlDocGetRootElement(document), "description", text);
	return VIRT_DONE;
}

static int set_identity(xmlDocPtr document, const char *name)
{
	edit_identity(document, name, false);
	return VIRT_DONE;
}

/* The boot order comes first, because it may name disks that get a new name with their bus. */
static const struct {
	const char *key;
	int (*set)(xmlDocPtr document, const char *value);
} settings[] = {
    {"boot", set_boot},           {"disk_bus", set_disk_bus},   {"card_model", set_card_model},
    {"cpu_model", set_cpu_model}, {"localtime", set_localtime}, {"description", set_description},
    {"clone", set_identity}};

static int apply(virDomainPtr domain, xmlDocPtr document, const json_t *changes)
{
	const char *paths[VM_DISKS_MAX + 1] = {NULL};
	const json_t *isos = json_object_get(changes, "isos");
	for (size_t i = 0; i < json_array_size(isos) && i < VM_DISKS_MAX; i++)
		paths[i] = json_string_value(json_array_get(isos, i));
	int code = isos == NULL ? VIRT_DONE
	                        : cd_drives_load(document, paths, virDomainIsActive(domain) != 0);
	for (size_t i = 0; code == VIRT_DONE && i < sizeof settings / sizeof settings[0]; i++) {
		if (json_object_get(changes, settings[i].key) != NULL)
			code = settings[i].set(document, edit_text(changes, settings[i].key));
	}
	device_add_all(document, json_object_get(changes, "add"));
	return code == VIRT_DONE && json_object_get(changes, "cpu_model") != NULL
	           ? check_cpu_model(domain, document)
	           : code;
}

/* A definition that could not start before may still be changed. */
static int check_still_starts(virDomainPtr domain, xmlDocPtr document)
{
	char reason[512];
	virConnectPtr libvirt = virDomainGetConnect(domain);
	char *after = node_text(xmlDocGetRootElement(document)), *before = NULL;
	bool starts = virt_would_start(libvirt, after);
	say(reason, sizeof reason, "%s", virGetLastErrorMessage());
	if (!starts)
		before = virt_whole_xml(domain);
	bool breaks = !starts && virt_would_start(libvirt, before);
	free(before);
	free(after);
	return breaks ? REFUSE("libvirt would not start it with these settings: %s", reason)
	              : VIRT_DONE;
}

int edit_settings(virDomainPtr domain, char **words)
{
	xmlDocPtr document = definition_read(domain, false);
	if (document == NULL)
		return virt_failed();
	json_t *changes = json_loads(words[0], 0, NULL);
	int code = changes != NULL ? apply(domain, document, changes)
	                           : virt_fail(VIRT_USAGE, "the changes are not JSON");
	if (code == VIRT_DONE && json_object_get(changes, "clone") == NULL)
		code = check_still_starts(domain, document);
	if (code == VIRT_DONE)
		code = definition_print(document);
	json_decref(changes);
	xmlFreeDoc(document);
	return code;
}

/*
 * options.c: writes and reads the options of vm_options.inc in a machine's XML.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/edit/guest_xml.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define WORD_SIZE 64

const char *edit_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));
	return text == NULL ? "" : text;
}

static __attribute__((format(printf, 1, 2))) const char *refuse(const char *format, ...)
{
	static struct step_why why;
	va_list list;
	va_start(list, format);
	vsnprintf(why.text, sizeof why.text, format, list);
	va_end(list);
	return why.text;
}

static bool next_word(const char **list, char out[WORD_SIZE])
{
	struct bytes item;
	if (!list_next(list, &item))
		return false;
	say(out, WORD_SIZE, "%.*s", (int)item.size, (const char *)item.data);
	return true;
}

static const char *refuse_device(xmlDocPtr document, const char *what, const char *word)
{
	if (!xpath(document, "/domain/uuid").found) /* It is being created. */
		return refuse("it would have no %s '%s'", what, word);
	return refuse("it has no %s '%s': essaim vm show %s", what, word,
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
static const char *set_boot(xmlDocPtr document, const char *order)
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
			return refuse("--boot names '%s' twice", word);
		say(number, sizeof number, "%u", ++count);
		if (by_device)
			node_set(node_add(device, "boot", NULL), "order", number);
		else
			node_set(node_add(os, "boot", NULL), "dev", boot_kind(word));
	}
	return count > 0 ? NULL : refuse("--boot needs a list, such as disk,cdrom,network");
}

static json_t *get_boot(xmlDocPtr document)
{
	json_t *order = json_array();
	xmlNodePtr os = node_child(xmlDocGetRootElement(document), "os");
	for (xmlNodePtr kind = NULL; (kind = node_next(os, "boot", kind)) != NULL;)
		json_array_append_new(
		    order,
		    json_string(node_is(kind, "dev", "hd") ? "disk" : node_get(kind, "dev")));
	for (long last = 0;;) {
		struct xpath_value next =
		    xpath(document,
		          "//devices/*/boot[@order>%ld][not(@order>//devices/*/"
		          "boot[@order>%ld]/@order)]/@order",
		          last, last);
		if (!next.found)
			return order;
		last = strtol(next.text, NULL, 10);
		json_array_append_new(
		    order, json_string(xpath(document,
		                             "//devices/disk[boot/@order=%ld]/target/@dev | "
		                             "//devices/interface[boot/@order=%ld]/mac/@address",
		                             last, last)
		                           .text));
	}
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
	unsigned long bus = strtoul(node_get(node_child(card, "address"), "bus"), NULL, 0);
	if (!pci_is_express(card) &&
	    xpath(document, "//controller[@model='pcie-root-port'][@index=%lu]", bus).found)
		node_remove_children(card, "address");
}

/* `text` is VALUE for all devices of that kind, or DEVICE=VALUE. */
static const char *set_devices(xmlDocPtr document, const struct device_setting *setting,
                               const char *text)
{
	char name[WORD_SIZE] = "";
	const char *equals = strchr(text, '='), *value = equals == NULL ? text : equals + 1;
	unsigned count = 0;
	if (equals != NULL)
		say(name, sizeof name, "%.*s", (int)(equals - text), text);
	if (!disk_labels_have(setting->choices, value) || strchr(value, ',') != NULL)
		return refuse("%s must be one of %.*s, not '%.40s'", setting->option,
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
		return refuse("it has no %s: essaim help vm attach", setting->what);
	return count > 0 ? NULL : refuse_device(document, setting->what, name);
}

static const char *set_disk_bus(xmlDocPtr document, const char *text)
{
	static const struct device_setting setting = {"--disk-bus", "disk", "disk", VM_DISK_BUSES,
	                                              set_bus};
	return set_devices(document, &setting, text);
}

static const char *set_card_model(xmlDocPtr document, const char *text)
{
	static const struct device_setting setting = {"--card-model", "interface", "network card",
	                                              VM_CARD_MODELS, set_model};
	return set_devices(document, &setting, text);
}

/* ---- the others ---- */

static const char *set_localtime(xmlDocPtr document, const char *answer)
{
	xmlNodePtr clock = node_ensure(xmlDocGetRootElement(document), "clock");
	node_set(clock, "offset", strcmp(answer, "yes") == 0 ? "localtime" : "utc");
	node_set(clock, "adjustment", NULL);
	node_set(clock, "basis", NULL);
	node_set(clock, "timezone", NULL);
	return NULL;
}

static json_t *get_localtime(xmlDocPtr document)
{
	return json_boolean(xpath(document, "/domain/clock[@offset='localtime']").found);
}

static const char *set_description(xmlDocPtr document, const char *text)
{
	for (const char *at = text; *at != '\0'; at++) {
		if (((unsigned char)*at < ' ' && *at != '\n' && *at != '\t') || *at == '\x7f')
			return refuse("a description cannot contain control characters");
	}
	if (strlen(text) > VM_DESCRIPTION_MAX)
		return refuse("a description can have at most %d bytes", VM_DESCRIPTION_MAX);
	node_remove_children(xmlDocGetRootElement(document), "description");
	if (text[0] != '\0')
		node_add(xmlDocGetRootElement(document), "description", text);
	return NULL;
}

static json_t *get_description(xmlDocPtr document)
{
	xmlChar *text =
	    xmlNodeGetContent(node_child(xmlDocGetRootElement(document), "description"));
	json_t *description = json_string(text == NULL ? "" : (const char *)text);
	xmlFree(text);
	return description;
}

/* Disks and cards stay as they are, because an installed system may lack other drivers. */
static const char *set_os(xmlDocPtr document, const char *name)
{
	bool windows = strcmp(name, "windows") == 0;
	platform_name_system(document, name);
	if (windows)
		platform_suit_windows(document, WINDOWS_8_OR_LATER);
	else
		platform_suit_linux(document);
	/* This ID tells a domain controller that it was restored or cloned. */
	if (windows && platform_is_pc(document))
		section_of(document, "genid");
	if (!xpath(document, "/domain/cpu[topology or numa]").found)
		cpu_set_sockets(document, 1);
	return set_localtime(document, windows ? "yes" : "no");
}

static json_t *get_os(xmlDocPtr document)
{
	return json_string(platform_system(document).text);
}

static const char *set_kvm(xmlDocPtr document, const char *answer)
{
	platform_use_kvm(document, strcmp(answer, "yes") == 0);
	return NULL;
}

static json_t *get_kvm(xmlDocPtr document)
{
	return json_boolean(node_is(xmlDocGetRootElement(document), "type", "kvm"));
}

/* ---- the table ---- */

static const struct accessors {
	const char *key;
	const char *(*write)(xmlDocPtr document, const char *value);
	json_t *(*read)(xmlDocPtr document);
} options[] = {
#define VM_OPTION(key, name, value, kind, fallback, field, guests, flags, level, title, write,     \
                  read, ...)                                                                       \
	{key, write, read},
#include "actions/vm/definition/vm_options.inc"
    {0}};

/* One option gets a second try, because it may name a device as a later option renames it. */
const char *options_write(xmlDocPtr document, const json_t *values)
{
	const struct accessors *again = NULL;
	for (const struct accessors *o = options; o->key != NULL; o++) {
		if (o->write == NULL || json_object_get(values, o->key) == NULL)
			continue;
		const char *refusal = o->write(document, edit_text(values, o->key));
		if (refusal != NULL && again != NULL)
			return refusal;
		again = refusal != NULL ? o : again;
	}
	return again != NULL ? again->write(document, edit_text(values, again->key)) : NULL;
}

json_t *options_read(xmlDocPtr document)
{
	json_t *values = json_object();
	for (const struct accessors *o = options; o->key != NULL; o++) {
		if (o->read != NULL)
			json_object_set_new(values, o->key, o->read(document));
	}
	return values;
}

/*
 * ovf.c: an OVF descriptor (DMTF DSP0243). It is first read into a tree, whose elements are objects
 * with their attributes, "<name", "<text" and "<children". Names have no namespace prefix.
 */
#include <expat.h>
#include <stdio.h>
#include <string.h>

#include "node/hand/import/guest.h"
#include "proto/text/value.h"

#define ELEMENTS_MAX 20000
#define ELEMENT_TEXT_MAX 8192
#define CARDS_MAX 32
#define SEPARATOR '\n'

/* Values of CIM's ResourceType. */
enum {
	CPU = 3,
	MEMORY = 4,
	IDE = 5,
	SCSI = 6,
	ETHERNET = 10,
	CD = 15,
	DVD = 16,
	DISK = 17,
	OTHER_STORAGE = 20,
	LOGICAL_DISK = 31
};

struct parser {
	struct reader *r;
	XML_Parser expat;
	json_t *open[XML_DEPTH_MAX + 1];
	size_t depth, elements;
};

static const char *local_name(const char *name)
{
	return strrchr(name, SEPARATOR) != NULL ? strrchr(name, SEPARATOR) + 1 : name;
}

static void on_start(void *context, const char *name, const char **attributes)
{
	struct parser *p = context;
	if (p->depth == XML_DEPTH_MAX || ++p->elements > ELEMENTS_MAX) {
		reader_refuse(p->r, "its XML exceeds the limit of %d levels or %d elements",
		              XML_DEPTH_MAX, ELEMENTS_MAX);
		XML_StopParser(p->expat, XML_FALSE);
		return;
	}
	json_t *element = json_pack("{s:s, s:[]}", "<name", local_name(name), "<children");
	for (; attributes[0] != NULL; attributes += 2)
		put_text(element, local_name(attributes[0]), attributes[1]);
	json_array_append_new(json_member(p->open[p->depth], "<children"), element);
	p->open[++p->depth] = element;
}

static void on_end(void *context, const char *name)
{
	struct parser *p = context;
	p->depth -= p->depth > 0;
}

static void on_text(void *context, const char *text, int size)
{
	const struct parser *p = context;
	const char *before = json_text(p->open[p->depth], "<text");
	if (strlen(before) < ELEMENT_TEXT_MAX)
		json_object_set_new(p->open[p->depth], "<text",
		                    json_pack("s+#", before, text, size));
}

static void on_doctype(void *context, const char *name, const char *system, const char *public,
                       int has_subset)
{
	struct parser *p = context;
	reader_refuse(p->r, "it has a DOCTYPE, whose entities could read other files");
	XML_StopParser(p->expat, XML_FALSE);
}

/* The reader owns the tree. */
static const json_t *parse(struct reader *r, const char *text)
{
	struct parser p = {.r = r,
	                   .expat = XML_ParserCreateNS("UTF-8", SEPARATOR),
	                   .open = {json_pack("{s:[]}", "<children")}};
	json_array_append_new(r->kept, p.open[0]);
	XML_SetUserData(p.expat, &p);
	XML_SetElementHandler(p.expat, on_start, on_end);
	XML_SetCharacterDataHandler(p.expat, on_text);
	XML_SetStartDoctypeDeclHandler(p.expat, on_doctype);
	if (XML_Parse(p.expat, text, (int)strlen(text), XML_TRUE) != XML_STATUS_OK)
		reader_refuse(r, "its XML is damaged or truncated: %s",
		              XML_ErrorString(XML_GetErrorCode(p.expat)));
	XML_ParserFree(p.expat);
	return p.open[0];
}

/* ---- the tree ---- */

static const json_t *child_at(const json_t *element, size_t index)
{
	return json_array_get(json_member(element, "<children"), index);
}

static bool is_named(const json_t *element, const char *name)
{
	return same_word(json_text(element, "<name"), name);
}

/* The first child of that name which has that attribute's value. `attribute` may be NULL. */
static const json_t *child_with(const json_t *element, const char *name, const char *attribute,
                                const char *value)
{
	const json_t *found;
	for (size_t i = 0; (found = child_at(element, i)) != NULL; i++) {
		if (is_named(found, name) &&
		    (attribute == NULL || same_word(json_text(found, attribute), value)))
			break;
	}
	return found;
}

static const json_t *child(const json_t *element, const char *name)
{
	return child_with(element, name, NULL, NULL);
}

/* NULL if it is missing or blank. */
static const char *child_text(struct reader *r, const json_t *element, const char *name)
{
	const char *text = json_text(child(element, name), "<text");
	text += strspn(text, " \t\r\n");
	size_t size = strlen(text);
	while (size > 0 && strchr(" \t\r\n", text[size - 1]) != NULL)
		size--;
	return size > 0 ? reader_copy(r, text, size) : NULL;
}

static uint64_t child_number(struct reader *r, const json_t *element, const char *name)
{
	const char *text = child_text(r, element, name);
	uint64_t number = 0;
	return text != NULL && decimal_parse(text, INT32_MAX, &number) ? number : 0;
}

/* 0: the quantity or the unit is not understood. */
static uint64_t to_bytes(const char *quantity, const char *unit)
{
	static const char *const shifts[] = {
	    "byte", "0",  "bytes", "0",         "KiloBytes", "10", "KB", "10", "MegaBytes",
	    "20",   "MB", "20",    "GigaBytes", "30",        "GB", "30", NULL};
	char digits[3] = "";
	uint64_t number, shift;
	const char *power = translate(shifts, unit);
	if (power == NULL && begins_with(unit, "byte") &&
	    sscanf(unit + strlen("byte"), " * 2 ^ %2[0-9]", digits) == 1)
		power = digits;
	return quantity != NULL && power != NULL && decimal_parse(power, 50, &shift) &&
	               decimal_parse(quantity, (uint64_t)INT64_MAX >> shift, &number)
	           ? number << shift
	           : 0;
}

/* ---- the machine ---- */

struct machine {
	struct reader *r;
	const json_t *envelope, *hardware;
	const char *option; /* the default deployment option */
	json_t *items;      /* by InstanceID */
};

static bool applies(const struct machine *m, const json_t *item)
{
	const char *options = json_text(item, "configuration"), *bound = json_text(item, "bound");
	struct bytes option;
	if (same_word(bound, "min") || same_word(bound, "max"))
		return false;
	if (options[0] == '\0')
		return true;
	while (list_next(&options, &option)) {
		if (option.size == strlen(m->option) &&
		    memcmp(option.data, m->option, option.size) == 0)
			return true;
	}
	return false;
}

static void read_disk_source(const struct machine *m, const json_t *item, json_t *drive)
{
	const char *resource = child_text(m->r, item, "HostResource"),
		   *id = base_name(resource != NULL ? resource : "");
	const json_t *disk = child_with(child(m->envelope, "DiskSection"), "Disk", "diskId", id);
	const char *reference = disk != NULL ? json_text(disk, "fileRef") : id,
		   *unit = json_text(disk, "capacityAllocationUnits");
	const json_t *file = child_with(child(m->envelope, "References"), "File", "id", reference);
	uint64_t bytes = to_bytes(json_text(disk, "capacity"), unit[0] != '\0' ? unit : "byte");
	if (bytes > 0)
		put_number(drive, "size_bytes", bytes);
	if (file != NULL)
		put_text(drive, "source", json_text(file, "href"));
	else if (reference[0] != '\0' || bytes == 0)
		reader_refuse(m->r, "%s refers to the disk '%.60s', which it does not describe",
		              json_text(drive, "device"), id);
	if (json_member(disk, "parentRef") != NULL || json_member(file, "chunkSize") != NULL)
		put_flag(drive, "in_parts", true);
}

static void read_drive(const struct machine *m, const json_t *item, bool cd)
{
	char device[32];
	struct reader *r = m->r;
	const char *parent_id = child_text(r, item, "Parent");
	const json_t *parent = json_member(m->items, parent_id != NULL ? parent_id : "");
	uint64_t type = child_number(r, parent, "ResourceType");
	const char *model = child_text(r, parent, "ResourceSubType");
	if (type != SCSI)
		model = type == IDE                                          ? "ide"
		        : model != NULL && strcasestr(model, "nvme") != NULL ? "nvme"
		                                                             : "sata";
	snprintf(device, sizeof device, "%s%zu", cd ? "cd" : "disk",
	         json_array_size(json_member(r->guest, cd ? "cd_drives" : "disks")));
	json_t *drive = vmware_add_drive(r, device, cd, model,
	                                 2 * child_number(r, parent, "Address") +
	                                     child_number(r, item, "AddressOnParent"));
	if (!cd)
		read_disk_source(m, item, drive);
	else if (child_text(r, item, "HostResource") != NULL)
		guest_change(r->guest, "%s is empty, because CD images are not imported", device);
}

static void read_card(const struct machine *m, const json_t *item, const json_t *virtualbox)
{
	char device[32];
	struct reader *r = m->r;
	size_t index = json_array_size(json_member(r->guest, "network_cards"));
	const char *mac = child_text(r, item, "Address");
	snprintf(device, sizeof device, "ethernet%zu", index);
	if (mac == NULL)
		mac = json_text(child_at(child(virtualbox, "Network"), index), "MACAddress");
	if (index == CARDS_MAX)
		reader_refuse(r, "it has more than %d network cards", CARDS_MAX);
	vmware_add_card(r, device, child_text(r, item, "ResourceSubType"),
	                child_text(r, item, "Connection"), mac);
}

static void note_extras(struct reader *r, const json_t *element)
{
	const json_t *extra;
	for (size_t i = 0; (extra = child_at(element, i)) != NULL; i++) {
		if (json_member(extra, "key") != NULL &&
		    !same_word(json_text(extra, "key"), "firmware"))
			setting_add(r, json_text(extra, "key"), "");
	}
}

static void read_item(const struct machine *m, const json_t *item, const json_t *virtualbox)
{
	struct reader *r = m->r;
	const char *unit = child_text(r, item, "AllocationUnits"),
		   *name = child_text(r, item, "ElementName");
	uint64_t type = child_number(r, item, "ResourceType");
	if (type == CPU) {
		put_number(r->guest, "vcpus", child_number(r, item, "VirtualQuantity"));
	} else if (type == MEMORY) {
		put_number(
		    r->guest, "memory_mib",
		    to_bytes(child_text(r, item, "VirtualQuantity"), unit != NULL ? unit : "MB") >>
			20);
	} else if (type == ETHERNET) {
		read_card(m, item, virtualbox);
	} else if (type == CD || type == DVD || type == DISK || type == LOGICAL_DISK) {
		read_drive(m, item, type == CD || type == DVD);
	} else if (type != IDE && type != SCSI && type != OTHER_STORAGE) {
		guest_unused(r->guest, "Item %s", name != NULL ? name : "without a name");
	}
	if (child(item, "CoresPerSocket") != NULL)
		guest_unused(r->guest, "CoresPerSocket");
	note_extras(r, item);
}

/* A later item replaces an earlier one with the same InstanceID. */
static void read_items(const struct machine *m, const json_t *virtualbox)
{
	char position[32];
	const json_t *item;
	for (size_t i = 0; (item = child_at(m->hardware, i)) != NULL; i++) {
		const char *id = child_text(m->r, item, "InstanceID");
		snprintf(position, sizeof position, "<%zu", i);
		if (ends_with(json_text(item, "<name"), "Item") && applies(m, item))
			json_object_set(m->items, id != NULL ? id : position,
			                json_array_get(json_member(m->hardware, "<children"), i));
	}
	for (void *at = json_object_iter(m->items); at != NULL && m->r->problem[0] == '\0';
	     at = json_object_iter_next(m->items, at))
		read_item(m, json_object_iter_value(at), virtualbox);
}

static void note_sections(struct reader *r, const json_t *element)
{
	static const char *const used[] = {"References",
	                                   "DiskSection",
	                                   "NetworkSection",
	                                   "DeploymentOptionSection",
	                                   "VirtualSystem",
	                                   "Info",
	                                   "Name",
	                                   "OperatingSystemSection",
	                                   "VirtualHardwareSection",
	                                   "AnnotationSection"};
	const json_t *section;
	for (size_t i = 0; (section = child_at(element, i)) != NULL; i++) {
		size_t k = 0;
		while (k < COUNT_OF(used) && !is_named(section, used[k]))
			k++;
		if (k == COUNT_OF(used))
			guest_unused(r->guest, "%s", json_text(section, "<name"));
		note_extras(r, is_named(section, "ProductSection") ||
		                       is_named(section, "VirtualHardwareSection")
		                   ? section
		                   : NULL);
	}
}

static void read_system(const struct machine *m, const json_t *system)
{
	struct reader *r = m->r;
	const json_t *virtualbox = child(child(system, "Machine"), "Hardware"),
		     *os = child(system, "OperatingSystemSection");
	put_text(r->guest, "name", json_text(system, "id"));
	put_text(r->guest, "name", child_text(r, system, "Name"));
	put_text(r->guest, "description",
	         child_text(r, child(system, "AnnotationSection"), "Annotation"));
	guest_put_uuid(r, "uuid", json_text(child(system, "Machine"), "uuid"));
	if (same_word(json_text(child_with(m->hardware, "Config", "key", "firmware"), "value"),
	              "efi") ||
	    begins_with(json_text(child(virtualbox, "Firmware"), "type"), "EFI"))
		put_text(r->guest, "firmware", "uefi");
	put_flag(r->guest, "localtime",
	         same_word(json_text(child(virtualbox, "RTC"), "localOrUTC"), "local"));
	read_items(m, virtualbox);
	note_sections(r, m->envelope);
	note_sections(r, system);
	vmware_finish(r, json_member(os, "osType") != NULL ? json_text(os, "osType")
	                                                   : child_text(r, os, "Description"));
	uint64_t memory = (uint64_t)json_number(r->guest, "memory_mib"),
		 vcpus = (uint64_t)json_number(r->guest, "vcpus");
	if (memory == 0 || memory > MEMORY_MAX_MIB || vcpus == 0 || vcpus > VCPUS_MAX)
		reader_refuse(r, "its memory or its number of CPUs is missing, too large, or in an "
		                 "unknown unit");
}

void read_ovf(struct reader *r, const char *text)
{
	const json_t *envelope = child(parse(r, text), "Envelope"),
		     *system = child(envelope, "VirtualSystem");
	const json_t *options = child(envelope, "DeploymentOptionSection");
	const json_t *option = child_with(options, "Configuration", "default", "true");
	struct machine m = {
	    r, envelope, child(system, "VirtualHardwareSection"),
	    json_text(option != NULL ? option : child(options, "Configuration"), "id"),
	    json_object()};
	put_text(r->guest, "format", "ovf");
	if (envelope == NULL)
		reader_refuse(r, "it is XML but not OVF; 'essaim vm define' takes libvirt's XML");
	else if (child(envelope, "VirtualSystemCollection") != NULL)
		reader_refuse(r, "it describes several machines: export them one by one");
	else if (m.hardware == NULL)
		reader_refuse(r, "it has no VirtualSystem with a VirtualHardwareSection");
	if (r->problem[0] == '\0')
		read_system(&m, system);
	json_decref(m.items);
}

#include "node/hand/lxc/definition.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"
#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/xml_walk.h"

#define DISK "domain/devices/disk"
#define CARD "domain/devices/interface"
#define FOLDER "domain/devices/filesystem"
#define DEVICE "domain/devices/hostdev"

/* All that a definition may have. The first row of each path allows the element and its text. */
static const struct {
	const char *path, *attribute, *value; /* value NULL: any */
} allowed[] = {
    {"domain", "type", "lxc"},
    {"domain/name", NULL, NULL},
    {"domain/uuid", NULL, NULL},
    {"domain/memory", "unit", NULL},
    {"domain/vcpu", NULL, NULL},
    {"domain/devices", NULL, NULL},
    {DISK, "type", "file"},
    {DISK, "type", "block"},
    {DISK, "device", "disk"},
    {DISK "/driver", "type", "raw"},
    {DISK "/driver", "name", NULL},
    {DISK "/source", "file", NULL},
    {DISK "/source", "dev", NULL},
    {DISK "/target", "dev", CONTAINER_DISK},
    {CARD, "type", "bridge"},
    {CARD "/mac", "address", NULL},
    {CARD "/source", "bridge", NULL},
    {CARD "/guest", "dev", NULL},
    {"domain/description", NULL, NULL},
    {DISK "/driver", "cache", "writethrough"},
    {FOLDER, "type", "mount"},
    {FOLDER "/source", "dir", NULL},
    {FOLDER "/target", "dir", NULL},
    {FOLDER "/readonly", NULL, NULL},
    {FOLDER "/alias", "name", NULL},
    {DEVICE, "mode", "capabilities"},
    {DEVICE, "type", "misc"},
    {DEVICE "/source", NULL, NULL},
    {DEVICE "/source/char", NULL, NULL},
    {DEVICE "/alias", "name", NULL},
};

struct reading {
	struct container_definition *out;
	bool is_lxc;
	uint32_t attachment_count;
	char *wrong;
	size_t wrong_size;
};

static bool is(const char *text, const char *wanted)
{
	return text != NULL && wanted != NULL && strcmp(text, wanted) == 0;
}

static bool is_allowed(const char *path, const char *attribute, const char *value)
{
	for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++) {
		if (is(path, allowed[i].path) &&
		    (attribute == NULL ||
		     (is(attribute, allowed[i].attribute) &&
		      (allowed[i].value == NULL || is(value, allowed[i].value)))))
			return true;
	}
	return false;
}

static bool is_mac(const char *text)
{
	for (size_t i = 0; i < 17; i++) {
		if (i % 3 == 2 ? text[i] != ':' : !isxdigit((unsigned char)text[i]))
			return false;
	}
	return text[17] == '\0';
}

static void read_card(struct container_card *card, const char *attribute, const char *value)
{
	if (is(attribute, "address") && is_mac(value))
		say(card->mac, sizeof card->mac, "%s", value);
	else if (is(attribute, "bridge") && vm_name_legal(value) && strlen(value) <= VM_BRIDGE_MAX)
		say(card->bridge, sizeof card->bridge, "%s", value);
	else if (is(attribute, "dev"))
		say(card->name, sizeof card->name, "%s",
		    fnmatch("eth[0-9]", value, 0) == 0 ? value : "");
}

static void add_card(struct container_definition *d)
{
	say(d->cards[d->card_count].name, sizeof d->cards[0].name, "eth%u", d->card_count);
	d->card_count++;
}

static void read_description(struct reading *r, const char *text)
{
	if (strlen(text) > CONTAINER_DESCRIPTION_MAX)
		say(r->wrong, r->wrong_size, "a container's description can have at most %d bytes",
		    CONTAINER_DESCRIPTION_MAX);
	say(r->out->description, sizeof r->out->description, "%s", text);
}

static bool has_own_name(const struct container_definition *d, uint32_t card)
{
	for (uint32_t i = 0; i < card; i++) {
		if (is(d->cards[i].name, d->cards[card].name))
			return false;
	}
	return d->cards[card].name[0] != '\0';
}

static void on_seen(void *context, const char *path, const char *attribute, const char *value)
{
	struct reading *r = context;
	struct container_definition *d = r->out;
	if (r->wrong[0] != '\0')
		return;
	if (!is_allowed(path, attribute, value))
		say(r->wrong, r->wrong_size, "a container cannot have %.100s%s%.40s%s%.40s", path,
		    attribute != NULL ? " with " : "", attribute != NULL ? attribute : "",
		    attribute != NULL ? "=" : "", attribute != NULL ? value : "");
	else if (is(path, "domain") && attribute != NULL)
		r->is_lxc = true;
	else if (is(path, CARD) && value == NULL && d->card_count == VM_BRIDGES_MAX)
		say(r->wrong, r->wrong_size, "a container has at most %d network cards",
		    VM_BRIDGES_MAX);
	else if (is(path, CARD) && value == NULL)
		add_card(d);
	else if ((is(path, FOLDER) || is(path, DEVICE)) && value == NULL)
		r->attachment_count++;
	else if (is(path, "domain/description") && value != NULL)
		read_description(r, value);
	else if (value != NULL && strncmp(path, CARD "/", sizeof CARD) == 0)
		read_card(&d->cards[d->card_count - 1], attribute, value);
}

static const char *check(const struct vm_definition *read, const struct container_definition *d)
{
	if (!read->has_uuid || !vm_is_container(&d->uuid))
		return "its UUID is not one that 'ct create' has made";
	if (!vm_name_legal(d->name) || read->too_long)
		return "its name is not valid, or its disk's path is too long";
	if (read->disk_count != 1 || !disk_source_is_legal(d->disk) ||
	    !is(read->vm.disks[0].target, CONTAINER_DISK))
		return "a container has one disk, with an absolute path and the target "
		       "'" CONTAINER_DISK "'";
	if (d->memory_bytes < CONTAINER_MEMORY_MIN || d->memory_bytes > INT64_MAX)
		return "a container needs at least 16 MiB of memory";
	if (d->cpus == 0 || d->cpus > CONTAINER_CPUS_MAX)
		return "a container has 1 to 4096 CPUs";
	for (uint32_t i = 0; i < d->card_count; i++) {
		if (d->cards[i].mac[0] == '\0' || d->cards[i].bridge[0] == '\0')
			return "each network card needs a MAC address, and a bridge with a name of "
			       "at most 15 letters, digits and + _ . -";
		if (!has_own_name(d, i))
			return "each network card needs a name of its own, from eth0 to eth9";
	}
	return NULL;
}

const char *container_definition_read(struct bytes xml, struct container_definition *out)
{
	static struct vm_definition read; /* too large for the stack */
	static char reason[256];
	struct reading r = {.out = out, .wrong = reason, .wrong_size = sizeof reason};
	const char *wrong = vm_definition_read(xml, &read);
	if (wrong != NULL)
		return wrong;
	*out = (struct container_definition){
	    .uuid = read.vm.uuid, .memory_bytes = read.vm.memory, .cpus = read.vm.cpus};
	memcpy(out->name, read.vm.name, sizeof out->name);
	memcpy(out->disk, read.vm.disks[0].source, sizeof out->disk);
	reason[0] = '\0';
	xml_walk(xml, on_seen, &r, NULL);
	if (reason[0] != '\0')
		return reason;
	if (!attachments_read(xml, &out->attachments) ||
	    out->attachments.count != r.attachment_count)
		return "a container cannot have a filesystem or hostdev that 'vm attach' has not "
		       "added";
	return r.is_lxc ? check(&read, out) : "its <domain> is not of type 'lxc'";
}

static void write_escaped(FILE *out, const char *before, const char *text, const char *after)
{
	fputs(before, out);
	for (; *text != '\0'; text++) {
		if (strchr("<>&'\"", *text) != NULL)
			fprintf(out, "&#%d;", *text);
		else
			fputc(*text, out);
	}
	fputs(after, out);
}

char *container_definition_write(const struct container_definition *definition)
{
	char uuid[VM_UUID_TEXT], *xml = NULL;
	size_t size = 0;
	bool block = strncmp(definition->disk, "/dev/", strlen("/dev/")) == 0 ||
	             source_is_ceph(definition->disk);
	FILE *out = open_memstream(&xml, &size);
	if (out == NULL)
		return NULL;
	vm_uuid_text(&definition->uuid, uuid);
	write_escaped(out, "<domain type='lxc'>\n  <name>", definition->name, "</name>\n");
	fprintf(out, "  <uuid>%s</uuid>\n  <memory unit='KiB'>%llu</memory>\n  <vcpu>%u</vcpu>\n",
	        uuid, (unsigned long long)(definition->memory_bytes + 1023) / 1024,
	        definition->cpus);
	if (definition->description[0] != '\0')
		write_escaped(out, "  <description>", definition->description, "</description>\n");
	fprintf(out,
	        "  <devices>\n    <disk type='%s' device='disk'>\n      <driver type='raw'/>\n",
	        block ? "block" : "file");
	write_escaped(out, block ? "      <source dev='" : "      <source file='", definition->disk,
	              "'/>\n");
	fputs("      <target dev='" CONTAINER_DISK "'/>\n    </disk>\n", out);
	for (uint32_t i = 0; i < definition->card_count; i++) {
		write_escaped(out, "    <interface type='bridge'>\n      <mac address='",
		              definition->cards[i].mac, "'/>\n");
		if (definition->cards[i].name[0] != '\0')
			write_escaped(out, "      <guest dev='", definition->cards[i].name,
			              "'/>\n");
		write_escaped(out, "      <source bridge='", definition->cards[i].bridge,
		              "'/>\n    </interface>\n");
	}
	for (uint32_t i = 0; i < definition->attachments.count; i++) {
		char element[ATTACHMENT_XML_SIZE];
		attachment_xml(&definition->attachments.list[i], element);
		fprintf(out, "    %s\n", element);
	}
	fputs("  </devices>\n</domain>\n", out);
	fclose(out);
	return xml;
}

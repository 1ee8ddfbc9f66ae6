#include "actions/vm/definition/vm_definition.h"

#include <stdio.h>
#include <string.h>

#include "actions/storage/ceph.h"
#include "actions/vm/definition/xml_walk.h"

struct reading {
	struct vm_definition *to;
	uint64_t unit; /* of the memory that is told next */
	bool domain;
};

static bool is(const char *a, const char *b)
{
	return a != NULL && strcmp(a, b) == 0;
}

/* As libvirt reads them: of 1024 but for KB, MB … */
static uint64_t unit_of(const char *text)
{
	static const char letters[] = "kmgtpe";
	const char *at = strchr(letters, text[0] | 0x20);
	uint64_t step = is(text + 1, "B") ? 1000 : 1024, unit = 1;
	if (text[0] == '\0' || at == NULL || *at == '\0')
		return 1; /* b, bytes */
	for (const char *power = letters; power <= at; power++)
		unit *= step;
	return unit;
}

static uint64_t bytes_of(const char *value, uint64_t unit)
{
	return xml_number(value) > UINT64_MAX / unit ? UINT64_MAX : xml_number(value) * unit;
}

static uint32_t count_of(const char *value)
{
	return (uint32_t)(xml_number(value) > UINT32_MAX ? UINT32_MAX : xml_number(value));
}

/* False: longer than there is room. */
static bool keep(const char *text, char *out, size_t room)
{
	size_t size = strlen(text);
	if (size >= room)
		return false;
	for (size_t i = 0; i < size; i++)
		out[i] = (unsigned char)text[i] < ' ' || text[i] == 127 ? '?' : text[i];
	return true;
}

static void on_disk(struct vm_definition *d, const char *path, const char *attribute, const char *value)
{
	if (path[0] == '\0' && attribute == NULL && value == NULL) {
		d->disk_count++;
		d->network_name[0] = d->network_secret[0] = '\0';
		d->vm.disk_count += d->disk_count <= VM_LISTED_DISKS_MAX;
	}
	if (d->disk_count == 0 || d->disk_count > VM_LISTED_DISKS_MAX || attribute == NULL)
		return;
	struct vm_disk *disk = &d->vm.disks[d->disk_count - 1];
	if (is(path, "") && is(attribute, "device"))
		disk->removable = is(value, "cdrom") || is(value, "floppy");
	else if (is(path, "/target") && is(attribute, "dev"))
		keep(value, disk->target, sizeof disk->target);
	else if (is(path, "/source") && (is(attribute, "file") || is(attribute, "dev")))
		d->too_long |= !keep(value, disk->source, sizeof disk->source);
	else if (is(path, "/source") && is(attribute, "name"))
		keep(value, d->network_name, sizeof d->network_name);
	else if ((is(path, "/auth/secret") || is(path, "/source/auth/secret")) && is(attribute, "usage"))
		keep(value, d->network_secret, sizeof d->network_secret);
	if (disk->source[0] == '\0' && ceph_disk_is_ours(d->network_name, d->network_secret))
		d->too_long |= snprintf(disk->source, sizeof disk->source, CEPH_PREFIX "%s", d->network_name) >= (int)sizeof disk->source;
}

static void on_bridge(struct vm_definition *d, const char *name)
{
	for (uint32_t i = 0; i < d->vm.bridge_count; i++) {
		if (strcmp(d->vm.bridges[i], name) == 0)
			return;
	}
	if (d->vm.bridge_count < VM_BRIDGES_MAX && keep(name, d->vm.bridges[d->vm.bridge_count], VM_BRIDGE_MAX + 1))
		d->vm.bridge_count++;
}

static void on_seen(void *context, const char *path, const char *attribute, const char *value)
{
	static const char disk[] = "domain/devices/disk";
	struct reading *r = context;
	struct vm_definition *d = r->to;
	r->domain |= is(path, "domain");
	d->huge_pages |= is(path, "domain/memoryBacking/hugepages");
	if (strncmp(path, disk, sizeof disk - 1) == 0)
		on_disk(d, path + sizeof disk - 1, attribute, value);
	else if (value == NULL)
		r->unit = 1024;
	else if (is(path, "domain/devices/interface/source") && is(attribute, "bridge"))
		on_bridge(d, value);
	else if ((is(path, "domain/memory") || is(path, "domain/currentMemory")) && is(attribute, "unit"))
		r->unit = unit_of(value);
	else if (is(path, "domain/vcpu") && is(attribute, "current"))
		d->current_cpus = count_of(value);
	else if (attribute != NULL)
		return;
	else if (is(path, "domain/memory"))
		d->vm.memory = bytes_of(value, r->unit);
	else if (is(path, "domain/currentMemory"))
		d->current_memory = bytes_of(value, r->unit);
	else if (is(path, "domain/vcpu"))
		d->vm.cpus = count_of(value);
	else if (is(path, "domain/name"))
		d->too_long |= !keep(value, d->vm.name, sizeof d->vm.name);
	else if (is(path, "domain/uuid"))
		d->has_uuid = vm_uuid_parse(value, &d->vm.uuid);
}

const char *vm_definition_read(struct bytes xml, struct vm_definition *out)
{
	struct reading reading = {.to = out, .unit = 1024};
	memset(out, 0, sizeof *out);
	const char *wrong = xml_walk(xml, on_seen, &reading, &out->inside);
	if (wrong == NULL && !reading.domain)
		wrong = "its outermost element is not <domain>";
	return wrong;
}

size_t vm_definition_whole(struct bytes xml, const struct vm_definition *read, const struct vm_uuid *uuid, char *out,
                           size_t room)
{
	char text[VM_UUID_TEXT], element[64];
	vm_uuid_text(uuid, text);
	size_t size = read->has_uuid ? 0 : (size_t)snprintf(element, sizeof element, "\n  <uuid>%s</uuid>", text);
	if (xml.size + size > room || read->inside > xml.size)
		return 0;
	memcpy(out, xml.data, read->inside);
	memcpy(out + read->inside, element, size);
	memcpy(out + read->inside + size, xml.data + read->inside, xml.size - read->inside);
	return xml.size + size;
}

size_t vm_definition_renamed(struct bytes xml, const char *name, char *out, size_t room)
{
	static struct vm_definition renamed; /* large, and used for the length of one call */
	size_t size = xml.size;
	if (size > room)
		return 0;
	memcpy(out, xml.data, size);
	bool good = xml_put_text(out, &size, room, "domain/name", name) &&
	            vm_definition_read((struct bytes){(const uint8_t *)out, size}, &renamed) == NULL && strcmp(renamed.vm.name, name) == 0;
	return good ? size : 0; /* it may have two */
}

struct bytes vm_definition_take_settings(struct bytes *xml)
{
	size_t size = xml->size;
	while (size > 0 && xml->data[size - 1] != '\n')
		size--;
	if (size == 0 || size == xml->size || xml->data[size] != '{')
		return (struct bytes){NULL, 0};
	struct bytes settings = {xml->data + size, xml->size - size};
	xml->size = size;
	return settings;
}

#include "actions/vm/definition/disk_rewrite.h"

#include <expat.h>
#include <stdio.h>
#include <string.h>

#include "actions/storage/drivers/driver.h"
#include "actions/vm/definition/xml_offsets.h"
#include "actions/vm/definition/xml_walk.h"

#define REPLICATED_PREFIX "/dev/essaim/"
/* libvirt rejects these on a raw disk. */
#define QCOW2_ATTRIBUTES "discard_no_unref,"
#define QCOW2_ELEMENTS ",metadata_cache,dataStore,"
#define NETWORK_ELEMENTS ",host,auth,config,snapshot,"

struct rewriter {
	XML_Parser parser;
	const struct disk_changes *changes;
	uint32_t positions[VM_DISKS_MAX]; /* of each change's <disk> among all elements, from 1 */
	uint32_t elements, last_disk;
	bool container; /* Its host maps an image of Ceph to a device. */
	bool failed;
	const struct disk_change *change; /* of the open <disk> */
	uint32_t depth;                   /* of open elements, from that <disk> on */
	uint32_t dropped_at;              /* the depth of the element that is left out, or 0 */
	size_t start, end;                /* of the last changed <disk> in the input */
	char *out;
	size_t size, room;
};

static bool is(const char *a, const char *b)
{
	return a != NULL && strcmp(a, b) == 0;
}

static bool is_listed(const char *list, const char *word)
{
	char item[64];
	return snprintf(item, sizeof item, ",%s,", word) < (int)sizeof item &&
	       strstr(list, item) != NULL;
}

bool disk_labels_have(const char *labels, const char *label)
{
	return is_listed(labels, label);
}

bool disk_labels_parse(const char *labels, struct disk_changes *out)
{
	*out = (struct disk_changes){0};
	while (labels[0] == ',' && labels[1] != '\0') {
		size_t size = strcspn(++labels, ",");
		if (size == 0 || size > VM_TARGET_MAX || out->count == VM_DISKS_MAX)
			return false;
		memcpy(out->list[out->count++].label, labels, size);
		labels += size;
	}
	return labels[0] == ',';
}

/* ---- output ---- */

static void put_bytes(void *context, const char *text, int size)
{
	struct rewriter *r = context;
	if (r->dropped_at != 0)
		return;
	if (r->size + (size_t)size < r->room)
		memcpy(r->out + r->size, text, (size_t)size);
	r->size += (size_t)size;
}

static void put(struct rewriter *r, const char *text)
{
	put_bytes(r, text, (int)strlen(text));
}

static void put_attribute(struct rewriter *r, const char *name, const char *value)
{
	char entity[8];
	put(r, " ");
	put(r, name);
	put(r, "='");
	for (; *value != '\0'; value++) {
		if (strchr("<>&'\t\n\r", *value) == NULL)
			put_bytes(r, value, 1);
		else
			put_bytes(r, entity, snprintf(entity, sizeof entity, "&#%d;", *value));
	}
	put(r, "'");
}

static bool is_on_network(const struct rewriter *r)
{
	return !r->container && r->change != NULL && r->change->path != NULL &&
	       source_is_ceph(r->change->path);
}

/* Returns the names of the old attributes that they replace. */
static const char *put_new_attributes(struct rewriter *r, const char *element)
{
	const struct disk_change *change = r->change;
	if (is(element, "disk")) {
		put_attribute(r, "type",
		              is_on_network(r) ? "network"
		              : change->block  ? "block"
		                               : "file");
		return ",type,";
	}
	if (is(element, "source")) {
		put_attribute(r, change->block ? "dev" : "file", change->path);
		return ",file,dev,pool,volume,mode,protocol,name,";
	}
	put_attribute(r, "type", change->qcow2 ? "qcow2" : "raw");
	if (is_on_network(r))
		return ",type,io," QCOW2_ATTRIBUTES;
	if (!change->on_stack &&
	    strncmp(change->path, REPLICATED_PREFIX, strlen(REPLICATED_PREFIX)) != 0)
		return change->qcow2 ? ",type," : ",type," QCOW2_ATTRIBUTES;
	put_attribute(r, "cache", DISK_REPLICATED_CACHE);
	return ",type,cache,io," QCOW2_ATTRIBUTES;
}

/* ---- the two passes ---- */

static void find_disks(void *context, const char *path, const char *attribute, const char *value)
{
	struct rewriter *r = context;
	r->elements += value == NULL;
	r->container |= is(path, "domain") && is(attribute, "type") && is(value, "lxc");
	if (value == NULL && is(path, "domain/devices/disk"))
		r->last_disk = r->elements;
	if (!is(attribute, "dev") || !is(path, "domain/devices/disk/target"))
		return;
	for (uint32_t i = 0; i < r->changes->count; i++) {
		if (is(value, r->changes->list[i].label))
			r->positions[i] = r->last_disk;
	}
}

static bool is_rewritten(const struct rewriter *r, const char *element)
{
	return r->dropped_at == 0 &&
	       (r->depth == 1 || (r->depth == 2 && is_listed(",source,driver,", element)));
}

static bool is_dropped(const struct rewriter *r, const char *element)
{
	return r->change->path == NULL || is(element, "backingStore") ||
	       is_listed(NETWORK_ELEMENTS, element) ||
	       (!r->change->qcow2 && is_listed(QCOW2_ELEMENTS, element));
}

static void replace_source(struct rewriter *r)
{
	char source[CEPH_SOURCE_XML_SIZE] = "";
	r->failed |= !ceph_source_xml(r->change->path, r->change->ceph, source);
	put(r, source);
	r->dropped_at = r->depth;
}

static void on_start(void *context, const char *element, const char **attributes)
{
	struct rewriter *r = context;
	r->elements++;
	for (uint32_t i = 0; i < r->changes->count; i++) {
		if (r->positions[i] == r->elements)
			r->change = &r->changes->list[i];
	}
	r->depth += r->change != NULL;
	if (r->change != NULL && r->depth == 1) {
		r->start = (size_t)BYTE_INDEX(r->parser);
		if (r->change->element.size > 0)
			put_bytes(r, (const char *)r->change->element.data,
			          (int)r->change->element.size);
	}
	if (r->change != NULL && r->dropped_at == 0 && is_dropped(r, element))
		r->dropped_at = r->depth;
	if (r->depth == 2 && r->dropped_at == 0 && is(element, "source") && is_on_network(r))
		replace_source(r);
	if (r->change == NULL || !is_rewritten(r, element)) {
		XML_DefaultCurrent(r->parser);
		return;
	}
	put(r, "<");
	put(r, element);
	const char *replaced = put_new_attributes(r, element);
	for (; attributes[0] != NULL; attributes += 2) {
		if (!is_listed(replaced, attributes[0]))
			put_attribute(r, attributes[0], attributes[1]);
	}
	put(r, ">");
}

static void on_end(void *context, const char *element)
{
	struct rewriter *r = context;
	if (is_rewritten(r, element)) {
		put(r, "</");
		put(r, element);
		put(r, ">");
	} else {
		XML_DefaultCurrent(r->parser);
	}
	if (r->dropped_at == r->depth)
		r->dropped_at = 0;
	if (r->depth > 0 && --r->depth == 0) {
		r->change = NULL;
		r->end = (size_t)BYTE_INDEX(r->parser) + (size_t)BYTE_COUNT(r->parser);
	}
}

static bool rewrite(struct bytes xml, struct rewriter *r)
{
	if (xml_walk(xml, find_disks, r, NULL) != NULL)
		return false;
	for (uint32_t i = 0; i < r->changes->count; i++) {
		if (r->positions[i] == 0)
			return false;
	}
	r->elements = 0;
	r->parser = XML_ParserCreate("UTF-8");
	if (r->parser == NULL)
		return false;
	XML_SetUserData(r->parser, r);
	XML_SetElementHandler(r->parser, on_start, on_end);
	XML_SetDefaultHandler(r->parser, put_bytes);
	bool parsed =
	    XML_Parse(r->parser, (const char *)xml.data, (int)xml.size, XML_TRUE) == XML_STATUS_OK;
	XML_ParserFree(r->parser);
	return parsed && !r->failed;
}

struct bytes disk_element(struct bytes xml, const char *label)
{
	struct disk_changes removal = {.count = 1};
	struct rewriter r = {.changes = &removal};
	snprintf(removal.list[0].label, sizeof removal.list[0].label, "%s", label);
	bool found = rewrite(xml, &r);
	return (struct bytes){xml.data + r.start, found ? r.end - r.start : 0};
}

size_t disk_rewrite(struct bytes xml, const struct disk_changes *changes, char *out, size_t room)
{
	struct rewriter r = {.changes = changes, .out = out, .room = room};
	if (!rewrite(xml, &r) || r.size >= room)
		return 0;
	out[r.size] = '\0';
	return r.size;
}

/* ---- changes ---- */

void disk_change_to(const struct engine_view *view, struct disk_change *change,
                    const struct disk_end *end)
{
	change->ceph = storage_ceph_access(view, end->path);
	change->path = end->path;
	change->block = end->kind != DISK_FILE;
	change->qcow2 = end->qcow2;
	change->element = (struct bytes){0};
	change->on_stack = end->on_stack;
}

const char *disk_change_kind(const struct disk_change *change)
{
	return change->on_stack ? "stack" : change->block ? "block" : "file";
}

struct disk_change disk_change_read(const char *label, const char *kind, const char *format,
                                    const char *path)
{
	struct disk_change change = {.path = path,
	                             .block = !is(kind, "file"),
	                             .qcow2 = !is(format, "raw"),
	                             .on_stack = is(kind, "stack")};
	snprintf(change.label, sizeof change.label, "%s", label);
	return change;
}

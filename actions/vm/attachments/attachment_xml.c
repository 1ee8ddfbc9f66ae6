/*
 * attachment_xml.c: reads and writes the attachments in a guest's definition.
 */
#include <expat.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/xml_offsets.h"
#include "actions/vm/definition/xml_walk.h"
#include "proto/text/text.h"

#define ALIAS_PREFIX "ua-essaim-host-" /* libvirt keeps only aliases that begin with "ua-". */
#define ALIAS_SIZE 80
#define ESCAPED_SIZE (5 * ATTACHMENT_PATH_MAX + 1)

enum { DEPTH_DEVICES = 2, DEPTH_DEVICE, DEPTH_CHILD, DEPTH_IN_SOURCE };

/* ---- writing ---- */

static void escape(const char *text, char out[ESCAPED_SIZE])
{
	for (*out = '\0'; *text != '\0'; text++, out += strlen(out))
		say(out, sizeof "&#00;", strchr("<>&'\"", *text) != NULL ? "&#%d;" : "%c", *text);
}

/* The next number of an address, and its separator. */
static unsigned long take_number(const char **text)
{
	unsigned long number = hex_prefix(*text, text);
	*text += **text != '\0';
	return number;
}

static void write_alias(const struct attachment *a, char out[ALIAS_SIZE])
{
	say(out, ALIAS_SIZE, "<alias name='" ALIAS_PREFIX "%016llx-%08x'/>",
	    (unsigned long long)a->identity, (uint32_t)text_hash(attachment_id(a), 0));
}

void attachment_xml(const struct attachment *a, char out[ATTACHMENT_XML_SIZE])
{
	char source[ESCAPED_SIZE], target[ESCAPED_SIZE], alias[ALIAS_SIZE];
	const char *rest = source;
	unsigned long n[4];
	escape(a->source, source);
	escape(a->target, target);
	for (size_t i = 0; i < sizeof n / sizeof n[0]; i++)
		n[i] = take_number(&rest);
	write_alias(a, alias);
	if (a->kind == ATTACH_MOUNT)
		say(out, ATTACHMENT_XML_SIZE,
		    "<filesystem type='mount'><source dir='%s'/><target "
		    "dir='%s'/>%s%s</filesystem>",
		    source, target, a->readonly ? "<readonly/>" : "", alias);
	else if (a->kind == ATTACH_DEVICE)
		say(out, ATTACHMENT_XML_SIZE,
		    "<hostdev mode='capabilities' "
		    "type='misc'><source><char>%s</char></source>%s</hostdev>",
		    source, alias);
	else if (a->kind == ATTACH_PCI)
		say(out, ATTACHMENT_XML_SIZE,
		    "<hostdev mode='subsystem' type='pci' managed='yes'><driver "
		    "name='vfio'/><source><address "
		    "domain='0x%04lx' "
		    "bus='0x%02lx' slot='0x%02lx' function='0x%lx'/></source>%s</hostdev>",
		    n[0], n[1], n[2], n[3], alias);
	else
		say(out, ATTACHMENT_XML_SIZE,
		    "<hostdev mode='subsystem' type='usb' managed='yes'><source><vendor "
		    "id='0x%04lx'/>"
		    "<product id='0x%04lx'/></source>%s</hostdev>",
		    n[0], n[1], alias);
}

/* ---- reading ---- */

struct span {
	size_t start, end;
};

/* The open child of <devices>. */
struct element {
	const char *kind; /* NULL: it is no attachment */
	char first[ATTACHMENT_VALUE_SIZE], second[ATTACHMENT_VALUE_SIZE]; /* around the colon */
	bool ours, readonly, in_path;
	uint64_t identity;
	size_t start;
	struct span alias;
};

struct reader {
	XML_Parser parser;
	uint32_t depth;
	bool in_devices, malformed;
	struct element open;
	struct attachments found;
	struct span spans[ATTACHMENTS_MAX], aliases[ATTACHMENTS_MAX];
	size_t child_start;
	size_t devices_end; /* the offset of </devices>, or 0 */
};

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static const char *attribute(const char **attributes, const char *name)
{
	while (attributes[0] != NULL && !is(attributes[0], name))
		attributes += 2;
	return attributes[0] != NULL ? attributes[1] : "";
}

static unsigned long number(const char **attributes, const char *name)
{
	const char *text = attribute(attributes, name);
	return strncmp(text, "0x", 2) == 0 ? hex_prefix(text, NULL) : xml_number(text);
}

static const char *kind_of(const char *name, const char *type)
{
	if (is(name, "filesystem"))
		return "mount";
	if (!is(name, "hostdev"))
		return NULL;
	return is(type, "pci") ? "pci" : is(type, "usb") ? "usb" : "device";
}

static void read_child(struct element *e, const char *name, const char **attributes)
{
	const char *alias = attribute(attributes, "name");
	e->readonly |= is(name, "readonly");
	if (is(name, "source") || is(name, "target"))
		say(is(name, "source") ? e->first : e->second, ATTACHMENT_VALUE_SIZE, "%s",
		    attribute(attributes, "dir"));
	if (is(name, "alias") && strncmp(alias, ALIAS_PREFIX, strlen(ALIAS_PREFIX)) == 0) {
		e->ours = true;
		e->identity = hex_prefix(alias + strlen(ALIAS_PREFIX), NULL);
	}
}

static void read_source(struct element *e, const char *name, const char **attributes)
{
	e->in_path = is(name, "char");
	if (is(name, "vendor") || is(name, "product"))
		say(is(name, "vendor") ? e->first : e->second, ATTACHMENT_VALUE_SIZE, "%lx",
		    number(attributes, "id"));
	if (is(name, "address") && is(e->kind, "pci"))
		say(e->first, sizeof e->first, "%lx:%lx:%lx.%lx", number(attributes, "domain"),
		    number(attributes, "bus"), number(attributes, "slot"),
		    number(attributes, "function"));
}

static void on_start(void *context, const char *name, const char **attributes)
{
	struct reader *r = context;
	if (++r->depth == DEPTH_DEVICES)
		r->in_devices = is(name, "devices");
	else if (r->depth == DEPTH_DEVICE)
		r->open = (struct element){
		    .kind = r->in_devices ? kind_of(name, attribute(attributes, "type")) : NULL,
		    .start = (size_t)BYTE_INDEX(r->parser)};
	else if (r->open.kind != NULL && r->depth == DEPTH_CHILD)
		read_child(&r->open, name, attributes);
	else if (r->open.kind != NULL && r->depth == DEPTH_IN_SOURCE)
		read_source(&r->open, name, attributes);
	if (r->depth == DEPTH_CHILD)
		r->child_start = (size_t)BYTE_INDEX(r->parser);
}

static void on_text(void *context, const char *text, int size)
{
	struct element *e = &((struct reader *)context)->open;
	size_t used = strlen(e->first);
	if (e->in_path)
		say(e->first + used, sizeof e->first - used, "%.*s", size, text);
}

static void finish_element(struct reader *r, size_t end)
{
	char value[3 * ATTACHMENT_VALUE_SIZE];
	const struct element *e = &r->open;
	struct attachment a;
	say(value, sizeof value, "%s%s%s%s", e->first, e->second[0] != '\0' ? ":" : "", e->second,
	    e->readonly ? ":ro" : "");
	if (r->found.count == ATTACHMENTS_MAX || attachment_parse(e->kind, value, &a) != NULL ||
	    attachments_find(&r->found, attachment_id(&a)) != NULL) {
		r->malformed = true;
		return;
	}
	a.identity = e->identity;
	r->spans[r->found.count] = (struct span){e->start, end};
	r->aliases[r->found.count] = e->alias;
	r->found.list[r->found.count++] = a;
}

static void on_end(void *context, const char *name)
{
	struct reader *r = context;
	size_t at = (size_t)BYTE_INDEX(r->parser), size = (size_t)BYTE_COUNT(r->parser);
	r->open.in_path = false;
	if (r->depth == DEPTH_CHILD && is(name, "alias"))
		r->open.alias = (struct span){r->child_start, at + size};
	if (r->depth == DEPTH_DEVICE && r->open.ours)
		finish_element(r, at + size);
	if (r->depth-- == DEPTH_DEVICES && r->in_devices && size > 0)
		r->devices_end = at;
}

static void ignore(void *context, const char *path, const char *name, const char *value)
{
}

/* xml_walk has no offsets, but refuses entities. */
static bool read_all(struct bytes xml, struct reader *r)
{
	if (xml_walk(xml, ignore, NULL, NULL) != NULL)
		return false;
	r->parser = XML_ParserCreate("UTF-8");
	if (r->parser == NULL)
		return false;
	XML_SetUserData(r->parser, r);
	XML_SetElementHandler(r->parser, on_start, on_end);
	XML_SetCharacterDataHandler(r->parser, on_text);
	bool parsed =
	    XML_Parse(r->parser, (const char *)xml.data, (int)xml.size, XML_TRUE) == XML_STATUS_OK;
	XML_ParserFree(r->parser);
	return parsed && !r->malformed;
}

bool attachments_read(struct bytes xml, struct attachments *out)
{
	out->count = 0;
	if (xml.size == 0 || memmem(xml.data, xml.size, ALIAS_PREFIX, strlen(ALIAS_PREFIX)) == NULL)
		return true;
	struct reader r = {0};
	bool valid = read_all(xml, &r);
	*out = r.found;
	return valid;
}

/* ---- replacing ---- */

struct output {
	char *text;
	size_t size, room;
};

static void put(struct output *out, const void *data, size_t size)
{
	if (out->size + size < out->room)
		memcpy(out->text + out->size, data, size);
	out->size += size;
}

size_t attachments_replace(struct bytes xml, const struct attachments *all, char *out, size_t room)
{
	char element[ATTACHMENT_XML_SIZE];
	struct reader r = {0};
	struct output result = {out, 0, room};
	size_t done = 0;
	if (!read_all(xml, &r) || r.devices_end == 0)
		return 0;
	/* An element that stays keeps what libvirt has added, such as its address in the guest. */
	struct attachments added = *all;
	for (uint32_t i = 0; i < r.found.count; i++) {
		const struct attachment *old = &r.found.list[i];
		struct span replaced = r.spans[i];
		element[0] = '\0';
		if (attachments_have(all, old)) {
			const struct attachment *same = attachments_find(all, attachment_id(old));
			attachments_remove(&added, attachment_id(old));
			if (same->identity == old->identity)
				continue;
			replaced = r.aliases[i];
			write_alias(same, element);
		}
		put(&result, xml.data + done, replaced.start - done);
		put(&result, element, strlen(element));
		done = replaced.end;
	}
	put(&result, xml.data + done, r.devices_end - done);
	for (uint32_t i = 0; i < added.count; i++) {
		attachment_xml(&added.list[i], element);
		put(&result, element, strlen(element));
	}
	put(&result, xml.data + r.devices_end, xml.size - r.devices_end);
	if (result.size >= room)
		return 0;
	out[result.size] = '\0';
	return result.size;
}

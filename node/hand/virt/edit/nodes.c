#include "node/hand/virt/edit/nodes.h"

#include <libxml/parser.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "actions/engine/verb.h"
#include "node/hand/ceph/client.h"
#include "proto/records/vm.h"

#define SOURCES_KEPT 64 /* more than a search compares */
#define X(text) ((const xmlChar *)(text))

char *node_text(xmlNodePtr node)
{
	xmlBufferPtr buffer = node == NULL ? NULL : xmlBufferCreate();
	bool printed = buffer != NULL && xmlNodeDump(buffer, node->doc, node, 0, 0) >= 0;
	char *text = printed ? strdup((const char *)xmlBufferContent(buffer)) : NULL;
	xmlBufferFree(buffer);
	return text;
}

xmlNodePtr node_next(xmlNodePtr parent, const char *name, xmlNodePtr previous)
{
	xmlNodePtr node =
	    previous == NULL ? xmlFirstElementChild(parent) : xmlNextElementSibling(previous);
	while (node != NULL && !xmlStrEqual(node->name, X(name)))
		node = xmlNextElementSibling(node);
	return node;
}

xmlNodePtr node_child(xmlNodePtr parent, const char *name)
{
	return node_next(parent, name, NULL);
}

const char *node_get(xmlNodePtr node, const char *attribute)
{
	xmlAttrPtr found = xmlHasProp(node, X(attribute));
	return found == NULL || found->children == NULL ? ""
	                                                : (const char *)found->children->content;
}

bool node_is(xmlNodePtr node, const char *attribute, const char *value)
{
	return strcmp(node_get(node, attribute), value) == 0;
}

void node_set(xmlNodePtr node, const char *attribute, const char *value)
{
	if (value == NULL)
		xmlUnsetProp(node, X(attribute));
	else
		xmlSetProp(node, X(attribute), X(value));
}

xmlNodePtr node_add(xmlNodePtr parent, const char *name, const char *text)
{
	return xmlNewTextChild(parent, NULL, X(name), X(text));
}

xmlNodePtr node_ensure(xmlNodePtr parent, const char *name)
{
	xmlNodePtr node = node_child(parent, name);
	return node != NULL ? node : node_add(parent, name, NULL);
}

xmlNodePtr node_ensure_named(xmlNodePtr parent, const char *element, const char *name)
{
	xmlNodePtr node = node_child(parent, element);
	while (node != NULL && !node_is(node, "name", name))
		node = node_next(parent, element, node);
	return node != NULL ? node : NODE(parent, element, "name", name);
}

xmlNodePtr node_add_with(xmlNodePtr parent, const char *name, const char *const *attributes)
{
	xmlNodePtr node = node_add(parent, name, NULL);
	for (; attributes[0] != NULL; attributes += 2)
		node_set(node, attributes[0], attributes[1]);
	return node;
}

const char *node_decimal(uint64_t number, char out[DECIMAL_SIZE])
{
	snprintf(out, DECIMAL_SIZE, "%llu", (unsigned long long)number);
	return out;
}

void node_remove(xmlNodePtr node)
{
	xmlUnlinkNode(node);
	xmlFreeNode(node);
}

void node_remove_children(xmlNodePtr parent, const char *name)
{
	for (xmlNodePtr node; (node = node_child(parent, name)) != NULL;)
		node_remove(node);
}

xmlNodePtr section_of(xmlDocPtr document, const char *name)
{
	return node_ensure(xmlDocGetRootElement(document), name);
}

xmlNodePtr devices_of(xmlDocPtr document)
{
	return node_child(xmlDocGetRootElement(document), "devices");
}

const char *disk_source(xmlNodePtr disk)
{
	static const char *const attributes[] = {"file", "dev", "volume", "name"};
	const char *value = "";
	for (size_t i = 0; value[0] == '\0' && i < sizeof attributes / sizeof attributes[0]; i++)
		value = node_get(node_child(disk, "source"), attributes[i]);
	if (!node_is(node_child(disk, "source"), "protocol", "rbd"))
		return value;
	static char images[SOURCES_KEPT][VM_PATH_MAX + 1];
	static unsigned next;
	next = (next + 1) % SOURCES_KEPT;
	say(images[next], sizeof images[next], CEPH_PREFIX "%s", value);
	return images[next];
}

void disk_set_source(xmlNodePtr disk, const char *source, bool block)
{
	char xml[CEPH_SOURCE_XML_SIZE];
	xmlDocPtr network = ceph_source_xml(source, ceph_await_access(source), xml)
	                        ? xmlReadDoc(X(xml), NULL, NULL, XML_PARSE_NONET)
	                        : NULL;
	node_remove_children(disk, "source");
	node_remove_children(disk, "auth");
	node_set(disk, "type", network != NULL ? "network" : block ? "block" : "file");
	if (network != NULL)
		xmlAddChild(disk, xmlDocCopyNode(xmlDocGetRootElement(network), disk->doc, 1));
	else
		node_set(node_add(disk, "source", NULL), block ? "dev" : "file", source);
	xmlFreeDoc(network);
}

static bool has_monitors(xmlNodePtr source, const char *list)
{
	struct ceph_monitor monitor;
	xmlNodePtr host = node_next(source, "host", NULL);
	for (; ceph_monitor_next(&list, &monitor); host = node_next(source, "host", host)) {
		if (!node_is(host, "name", monitor.host) ||
		    (monitor.port != 0 && !node_is(host, "port", DECIMAL(monitor.port))))
			return false;
	}
	return host == NULL;
}

static bool update_monitors(xmlNodePtr source, const struct ceph_access *access)
{
	struct ceph_monitor monitor;
	if (access == NULL || has_monitors(source, access->monitors))
		return false;
	node_remove_children(source, "host");
	for (const char *list = access->monitors; ceph_monitor_next(&list, &monitor);)
		node_set(NODE(source, "host", "name", monitor.host), "port",
		         monitor.port != 0 ? DECIMAL(monitor.port) : NULL);
	return true;
}

/* Otherwise a guest that Ceph has blocklisted fails every write, and libvirt reports nothing. */
static bool pause_on_write_error(xmlNodePtr driver)
{
	if (driver == NULL || node_get(driver, "error_policy")[0] != '\0')
		return false;
	node_set(driver, "error_policy", "stop");
	if (node_get(driver, "rerror_policy")[0] == '\0')
		node_set(driver, "rerror_policy", "report");
	return true;
}

bool disk_prepare_ceph(xmlNodePtr disk)
{
	xmlNodePtr source = node_child(disk, "source");
	xmlNodePtr secret = node_child(node_child(source, "auth"), "secret");
	if (!ceph_disk_is_ours(node_get(source, "name"), node_get(secret, "usage")))
		return false;
	bool changed = update_monitors(source, ceph_access_of(disk_source(disk)));
	if (node_child(disk, "readonly") == NULL)
		changed |= pause_on_write_error(node_child(disk, "driver"));
	return changed;
}

bool disks_prepare_ceph(xmlDocPtr document)
{
	bool changed = false;
	for (xmlNodePtr disk = NULL;
	     (disk = node_next(devices_of(document), "disk", disk)) != NULL;)
		changed |= disk_prepare_ceph(disk);
	return changed;
}

const char *device_name(xmlNodePtr device)
{
	if (device != NULL && xmlStrEqual(device->name, X("disk")))
		return node_get(node_child(device, "target"), "dev");
	return node_get(node_child(device, "mac"), "address");
}

xmlNodePtr device_find(xmlDocPtr document, const char *id)
{
	xmlNodePtr node = id[0] == '\0' ? NULL : xmlFirstElementChild(devices_of(document));
	while (node != NULL && strcasecmp(device_name(node), id) != 0 &&
	       !(xmlStrEqual(node->name, X("disk")) && strcmp(disk_source(node), id) == 0))
		node = xmlNextElementSibling(node);
	return node;
}

/*
 * nodes.h: reads and changes the elements of a libvirt definition. Every function accepts NULL for
 * an element.
 */
#ifndef ESSAIM_VIRT_NODES_H
#define ESSAIM_VIRT_NODES_H

#include <libxml/tree.h>
#include <stdint.h>

/* The element as text, which the caller frees, or NULL. */
char *node_text(xmlNodePtr node);
/* The next child of that name; start with NULL. */
xmlNodePtr node_next(xmlNodePtr parent, const char *name, xmlNodePtr previous);
xmlNodePtr node_child(xmlNodePtr parent, const char *name);
/* "" if it has none. */
const char *node_get(xmlNodePtr node, const char *attribute);
bool node_is(xmlNodePtr node, const char *attribute, const char *value);
/* A NULL value removes the attribute. */
void node_set(xmlNodePtr node, const char *attribute, const char *value);
/* `text` may be NULL. */
xmlNodePtr node_add(xmlNodePtr parent, const char *name, const char *text);
/* The first child of that name, which is added if there is none. */
xmlNodePtr node_ensure(xmlNodePtr parent, const char *name);
/* The same for the child that has this attribute "name". */
xmlNodePtr node_ensure_named(xmlNodePtr parent, const char *element, const char *name);
/* Adds an element. The names and values of its attributes alternate. */
#define NODE(parent, name, ...)                                                                    \
	node_add_with(parent, name, (const char *const[]){__VA_ARGS__, NULL})
xmlNodePtr node_add_with(xmlNodePtr parent, const char *name, const char *const *attributes);
/* A number as text, which is valid in the enclosing block. */
#define DECIMAL(number) node_decimal((uint64_t)(number), (char[DECIMAL_SIZE]){0})
#define DECIMAL_SIZE 21
const char *node_decimal(uint64_t number, char out[DECIMAL_SIZE]);
void node_remove(xmlNodePtr node);
void node_remove_children(xmlNodePtr parent, const char *name);

/* That child of <domain>, which is added if there is none. */
xmlNodePtr section_of(xmlDocPtr document, const char *name);
xmlNodePtr devices_of(xmlDocPtr document);
/* The file, device, pool volume or image of Ceph of a <disk>, or "". Valid for a few more calls. */
const char *disk_source(xmlNodePtr disk);
/* Replaces its type and <source>. An image of Ceph gets this host's access to its pool. */
void disk_set_source(xmlNodePtr disk, const char *source, bool block);
/* Gives a disk on a Ceph storage its present monitors and an error policy. False: no change. */
bool disk_prepare_ceph(xmlNodePtr disk);
bool disks_prepare_ceph(xmlDocPtr document);
/* The target of a <disk> or the MAC address of an <interface>; "" for other elements. */
const char *device_name(xmlNodePtr device);
/* The disk or card with that name or source. */
xmlNodePtr device_find(xmlDocPtr document, const char *id);

#endif

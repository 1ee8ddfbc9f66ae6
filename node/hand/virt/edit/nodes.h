/*
 * nodes.h: reads and changes the elements of a libvirt definition. Every function accepts NULL for
 * an element.
 */
#ifndef ESSAIM_VIRT_NODES_H
#define ESSAIM_VIRT_NODES_H

#include <libxml/tree.h>

#include "node/hand/virt/virt.h"

/* Of the running guest if `live`, else of its next start. NULL: libvirt says why. */
xmlDocPtr definition_read(virDomainPtr domain, bool live);
/* Both return an exit code. */
int definition_print(xmlDocPtr document);
int definition_save(virDomainPtr domain, xmlDocPtr document);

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
void node_remove(xmlNodePtr node);
void node_remove_children(xmlNodePtr parent, const char *name);

xmlNodePtr devices_of(xmlDocPtr document);
/* The file, device or pool volume of a <disk>, or "". */
const char *disk_source(xmlNodePtr disk);
/* The target of a <disk> or the MAC address of an <interface>; "" for other elements. */
const char *device_name(xmlNodePtr device);
/* The disk or card with that name or source. */
xmlNodePtr device_find(xmlDocPtr document, const char *id);

#endif

/*
 * xml_walk.h: the elements, attributes and texts of an XML document, one after the other, each with its path.
 *
 *     <domain type='kvm'><name>web</name>…   ->  "domain", NULL, NULL
 *                                                "domain", "type", "kvm"
 *                                                "domain/name", NULL, NULL
 *                                                "domain/name", NULL, "web"
 *
 * expat reads it. A DOCTYPE is refused, and with it all entities but XML's own. Values are cut at XML_VALUE_MAX.
 */
#ifndef ESSAIM_XML_WALK_H
#define ESSAIM_XML_WALK_H

#include "proto/words.h"

#define XML_VALUE_MAX 511
#define XML_PATH_MAX 4095 /* libvirt nests up to 200 <backingStore> elements */

/* `value` NULL: the element begins; `attribute` NULL: its text. Borrowed for the call. */
typedef void xml_seen(void *context, const char *path, const char *attribute, const char *value);

/* NULL, or what is wrong with it; *out_inside (may be NULL): the offset behind the first element's start tag. */
const char *xml_walk(struct bytes in, xml_seen *seen, void *context, size_t *out_inside);

/* The digits that a value begins with; more than there is room for is a very large number. */
uint64_t xml_number(const char *text);

/*
 * Another text, in which nothing is XML's, for the first element of that path, in place. False, and nothing changed: it has
 * no text, the document is not legal, or would be longer than `room`.
 */
bool xml_put_text(char *xml, size_t *size, size_t room, const char *path, const char *text);
/* The same for its start tag, which is all of an element such as <a b="c"/>. */
bool xml_put_tag(char *xml, size_t *size, size_t room, const char *path, const char *tag);

#endif

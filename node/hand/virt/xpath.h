/*
 * xpath.h: reads single values from libvirt's XML.
 */
#ifndef ESSAIM_VIRT_XPATH_H
#define ESSAIM_VIRT_XPATH_H

#include <libxml/tree.h>

struct xpath_value {
	char text[512];
	bool found; /* the expression as a boolean */
};

/* NULL if `xml` is NULL or malformed. Free the result with xmlFreeDoc. */
xmlDocPtr xpath_parse(const char *xml);
/* The expression is in printf form. Nothing is found in a NULL document. */
struct xpath_value xpath(xmlDocPtr document, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif

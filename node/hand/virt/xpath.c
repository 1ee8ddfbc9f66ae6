#include "node/hand/virt/xpath.h"

#include <libxml/parser.h>
#include <libxml/xpath.h>
#include <stdarg.h>
#include <stdio.h>

xmlDocPtr xpath_parse(const char *xml)
{
	const int options = XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING;
	return xml == NULL ? NULL : xmlReadDoc((const xmlChar *)xml, NULL, "UTF-8", options);
}

struct xpath_value xpath(xmlDocPtr document, const char *format, ...)
{
	struct xpath_value value = {0};
	char expression[512];
	va_list list;
	va_start(list, format);
	vsnprintf(expression, sizeof expression, format, list);
	va_end(list);
	xmlXPathContextPtr context = document == NULL ? NULL : xmlXPathNewContext(document);
	xmlXPathObjectPtr result =
	    context == NULL ? NULL : xmlXPathEval((const xmlChar *)expression, context);
	xmlChar *text = result == NULL ? NULL : xmlXPathCastToString(result);
	if (text != NULL) {
		snprintf(value.text, sizeof value.text, "%s", (const char *)text);
		value.found = xmlXPathCastToBoolean(result) != 0;
	}
	xmlFree(text);
	xmlXPathFreeObject(result);
	xmlXPathFreeContext(context);
	return value;
}

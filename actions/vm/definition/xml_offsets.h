/*
 * xml_offsets.h: the position of expat in its document, under the names of each version.
 */
#ifndef ESSAIM_XML_OFFSETS_H
#define ESSAIM_XML_OFFSETS_H

#include <expat.h>

#if XML_MAJOR_VERSION > 2 || XML_MINOR_VERSION >= 9 /* deprecates the narrower functions */
#define BYTE_INDEX XML_GetCurrentByteIndex64
#define BYTE_COUNT XML_GetCurrentByteCount64
#else
#define BYTE_INDEX XML_GetCurrentByteIndex
#define BYTE_COUNT XML_GetCurrentByteCount
#endif

#endif

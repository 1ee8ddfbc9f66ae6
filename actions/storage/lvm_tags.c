/*
 * lvm_tags.c: searches the tags of a logical volume.
 */
#include <string.h>

#include "actions/storage/storage_reported.h"
#include "proto/text/text.h"
#include "proto/text/value.h"

bool lvm_tags_include(const char *tags, const char *tag)
{
	size_t prefix = strcmp(tag, LVM_ANY_OWN_TAG) == 0 ? strlen(tag) - 1 : SIZE_MAX;
	for (struct bytes item; list_next(&tags, &item);) {
		if (bytes_are(item, tag) ||
		    (item.size > prefix && memcmp(item.data, tag, prefix) == 0))
			return true;
	}
	return false;
}

/*
 * kept_tags.c: the tags that prove which volume a kept disk is.
 */
#include "actions/storage/storage_reported.h"
#include "actions/vm/history/snapshot.h"

const char *revert_tag(const struct disk_list *revert, const struct disk_end *end)
{
	return end->kind == DISK_LVM && !revert->whole ? LVM_ANY_OWN_TAG : end->tag;
}

const char *kept_tag(const struct disk_list *record, uint32_t index)
{
	const struct disk_end *end = kept_end(record, index);
	bool tagged = (end->kind == DISK_LVM || end->kind == DISK_POOLED) &&
	              (is_snapshot(record) || end->volume[0] != '\0');
	if (!tagged || end->tag[0] == '\0')
		return "";
	return record->reverts ? revert_tag(record, end) : end->tag;
}

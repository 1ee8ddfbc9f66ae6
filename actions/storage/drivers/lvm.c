/*
 * lvm.c: thick logical volumes in a local or shared volume group.
 */
#include <stdio.h>
#include <string.h>

#include "actions/storage/drivers/shared.h"
#include "actions/storage/lvm.h"

struct storage_row storage_of_group(const char *group, const char *pool)
{
	struct storage_row row = {.type = pool[0] != '\0' ? STORAGE_LVM_THIN : STORAGE_LVM};
	say(row.name, sizeof row.name, "%s", group);
	say(row.group, sizeof row.group, "%s", group);
	say(row.pool, sizeof row.pool, "%s", pool);
	return row;
}

uint32_t group_position(const struct storage_row *row, const struct lvm_head *lvm)
{
	for (uint32_t i = 0; lvm != NULL && lvm->state == INVENTORY_SEEN && i < lvm->group_count;
	     i++) {
		if (strcmp(lvm->groups[i].name, row->group) == 0)
			return i;
	}
	return LVM_NO_GROUP;
}

void group_see(const struct storage_row *row, const struct storage_evidence *evidence,
               const struct lvm_uuid *reference, struct storage_seen *out)
{
	const struct lvm_head *lvm = evidence->lvm;
	uint32_t at = group_position(row, lvm);
	if (lvm == NULL || lvm->state == INVENTORY_UNKNOWN || lvm->state == INVENTORY_STUCK) {
		SEEN_AS(out, STORAGE_UNSEEN, "the node's LVM state is unknown");
	} else if (lvm->state == INVENTORY_BLIND) {
		SEEN_AS(out, STORAGE_UNSEEN, NOT_MONITORED);
	} else if (at == LVM_NO_GROUP) {
		SEEN_AS(out, STORAGE_MISSING, "there is no volume group '%s'", row->group);
	} else {
		const struct lvm_group *group = &lvm->groups[at];
		*out =
		    (struct storage_seen){STORAGE_FINE, group->size, group->free, group->uuid, ""};
		if (row->shared && reference != NULL &&
		    strcmp(reference->text, group->uuid.text) != 0)
			SEEN_AS(out, STORAGE_OTHER,
			        "'%s' has a different UUID than on the other nodes", row->group);
	}
}

int group_source_of(const struct storage_row *row, const char *volume, char *out, size_t size)
{
	return snprintf(out, size, "/dev/%s/%s", row->group, volume);
}

/* The device mapper doubles each dash, so "vg--a-lv" belongs to "vg-a" and not to "vg". */
bool group_holds(const struct storage_row *row, const char *source)
{
	char prefix[2 * VOLUME_NAME_MAX + 24];
	volume_mapped(row->group, "", prefix, sizeof prefix);
	size_t size = strlen(prefix);
	return strncmp(source, prefix, size) == 0 && source[size] != '-';
}

const struct storage_driver lvm_driver = {
    .capabilities = CAPABILITY_VOLUMES | CAPABILITY_LOCAL | CAPABILITY_SHARED | CAPABILITY_LOGICAL |
                    CAPABILITY_SNAPSHOTS | CAPABILITY_SHRINK | CAPABILITY_DRBD_BACKING,
    .steps = "lvm",
    .disk_kind = DISK_LVM,
    .see = group_see,
    .source_of = group_source_of,
    .holds = group_holds,
};

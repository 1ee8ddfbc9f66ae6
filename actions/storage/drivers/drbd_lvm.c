/*
 * drbd_lvm.c: the classic stack, a shared volume group on a dual-primary DRBD resource.
 */
#include <string.h>

#include "actions/storage/drivers/shared.h"

/* kpartx calls a partition drbd0p1, or drbd0-part1. */
static bool is_device_of(const char *device, const struct drbd_resource *resource)
{
	char whole[32], mapped[32];
	for (uint32_t i = 0; i < resource->volume_count; i++) {
		say(whole, sizeof whole, "/dev/drbd%u", resource->volumes[i].minor);
		say(mapped, sizeof mapped, "/dev/mapper/drbd%u", resource->volumes[i].minor);
		size_t size = strlen(mapped);
		if (strcmp(device, whole) == 0 ||
		    (strncmp(device, mapped, size) == 0 && strspn(device + size, "p-") > 0))
			return true;
	}
	return false;
}

static void see_devices(const struct storage_row *row, const struct storage_evidence *evidence,
                        struct storage_seen *out)
{
	const struct lvm_head *lvm = evidence->lvm;
	uint32_t group = group_position(row, lvm);
	for (uint32_t i = 0; group != LVM_NO_GROUP && i < lvm->device_count; i++) {
		if (lvm->devices[i].group == group &&
		    !is_device_of(lvm->devices[i].path, evidence->resource))
			SEEN_AS(out, STORAGE_OTHER, "'%s' is not on the DRBD resource '%s'",
			        row->group, row->source);
	}
}

static void see(const struct storage_row *row, const struct storage_evidence *evidence,
                const struct lvm_uuid *reference, struct storage_seen *out)
{
	const struct drbd_resource *resource = evidence->resource;
	if (!evidence->drbd_known) {
		SEEN_AS(out, STORAGE_UNSEEN, "the node's DRBD state is unknown");
	} else if (resource == NULL) {
		SEEN_AS(out, STORAGE_MISSING, "there is no DRBD resource '%s'", row->source);
	} else if (strcmp(resource->role, "Primary") != 0) {
		SEEN_AS(out, STORAGE_STANDBY, "'%s' is %s here", row->source, resource->role);
	} else {
		group_see(row, evidence, reference, out);
		see_devices(row, evidence, out);
	}
}

const struct storage_driver drbd_lvm_driver = {
    .capabilities = CAPABILITY_VOLUMES | CAPABILITY_SHARED | CAPABILITY_LOGICAL |
                    CAPABILITY_SNAPSHOTS | CAPABILITY_REPLICATED_GROUP,
    .source_option = "resource",
    .steps = "lvm",
    .disk_kind = DISK_LVM,
    .see = see,
    .source_of = group_source_of,
    .holds = group_holds,
};

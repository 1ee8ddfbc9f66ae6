/*
 * lvm_thin.c: logical volumes in a thin pool.
 */
#include "actions/storage/drivers/shared.h"

static void see(const struct storage_row *row, const struct storage_evidence *evidence,
                const struct lvm_uuid *reference, struct storage_seen *out)
{
	const struct lvm_volume *pool = evidence->pool;
	group_see(row, evidence, reference, out);
	if (out->state != STORAGE_FINE)
		return;
	if (pool != NULL && pool->kind == LV_POOL) {
		out->size = pool->size;
		out->free = pool->data_fill < 0
		                ? 0
		                : out->size / 10000 * (uint64_t)(10000 - pool->data_fill);
	} else if (evidence->pools_known) {
		SEEN_AS(out, STORAGE_MISSING, "'%s' has no thin pool '%s'", row->group, row->pool);
	} else {
		SEEN_AS(out, STORAGE_UNSEEN, "the node has not reported its volumes");
	}
}

const struct storage_driver lvm_thin_driver = {
    .capabilities = CAPABILITY_VOLUMES | CAPABILITY_SHARED_BLOCKS | CAPABILITY_LOCAL |
                    CAPABILITY_LOGICAL | CAPABILITY_THIN | CAPABILITY_SNAPSHOTS |
                    CAPABILITY_DRBD_BACKING,
    .steps = "thin",
    .disk_kind = DISK_LVM,
    .see = see,
    .source_of = group_source_of,
    .holds = group_holds,
};

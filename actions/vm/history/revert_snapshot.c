/*
 * revert_snapshot.c: plans the copies that a revert makes of a snapshot's disks.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/volume_names.h"
#include "actions/vm/disk_sharing.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_replicas.h"

#define REFUSE(code, ...) (verdict_why(r->why, STEP_FAILED, __VA_ARGS__), (code))

/* The present DRBD volume is kept under its own name. */
static int name_new_volume(const struct revert *r, struct disk_end *end)
{
	char guest[VM_NAME_MAX + 1] = "";
	struct storage_row storage;
	state_guest_name(r->context->view, &r->record, guest);
	volume_name_make_legal(guest);
	volume_name_for_disk(r->context->view, end->storage, guest, r->copies.count - 1,
	                     end->volume);
	if (storage_find(r->context->view, end->storage, &storage, NULL) &&
	    storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES) &&
	    storage_volume_path(&storage, end->volume, end->path, sizeof end->path))
		return 0;
	return REFUSE(
	    -EINVAL,
	    "its storage '%s' was changed or removed; declare it again: essaim help storage",
	    end->storage);
}

int revert_copy_disk(struct revert *r, struct state_disk *disk, struct disk_location *at)
{
	const struct disk_copy *kept = snapshot_disk(&r->record, &r->state, disk->label);
	struct step_why ignored;
	if (kept == NULL)
		return 0;
	struct disk_copy *copy = &r->copies.disks[r->copies.count++];
	r->copies.source = r->copies.target = r->place.node.id;
	*copy = (struct disk_copy){
	    .to = kept->to, .id = disk->id, .allocate = disk->allocated && !kept->to.qcow2};
	snapshot_as_source(kept, copy);
	at->end.qcow2 = kept->to.qcow2;
	if (copy->padded) {
		if (name_new_volume(r, &at->end) != 0)
			return -EINVAL;
		copy->to = at->end;
	} else {
		memcpy(copy->to.path, kept->from.path, sizeof copy->to.path);
		snapshot_make_unique(r->context, copy->to.path);
	}
	disk_choose_sharing(r->context, NULL, "", &r->copies, &ignored);
	disk->allocated = copy->allocate;
	disk->size_bytes = copy->size_bytes;
	say(at->path, sizeof at->path, "%s", copy->to.path);
	return disk_check_replica_pools(r->context->view, copy, r->why);
}

void revert_blank_firmware(struct revert *r)
{
	static struct vm_seen then; /* too large for the stack */
	const struct engine_view *view = r->context->view;
	const struct vm_row *row = &r->state.guest.row;
	struct vm_need need;
	if (r->firmware_lost)
		return;
	vm_described_as_recorded(view, row, &then);
	for (uint32_t cursor = 0; vm_needs_next(&then.needs, &cursor, &need);) {
		unsigned kind = need.kind == NEED_TPM;
		if (!need_is_kept_firmware(&need) || r->record.firmware[kind][0] != '\0')
			continue;
		say(r->returning.firmware[kind], DISK_PATH_SIZE, "%s", need.source);
		r->returning.blank_firmware |= 1U << kind;
	}
}

int revert_plan_copies(struct revert *r, struct operation_plan *out)
{
	static uint8_t rest[OPERATION_BLOB_MAX]; /* too large for the stack */
	uint32_t size = out->blob_size;
	memcpy(rest, out->blob, size);
	out->targets[OLDER] = out->targets[DRBD_DISKS_PEER] = out->targets[READER] =
	    r->place.node.id;
	memcpy(r->copies.origin, r->record.tag, sizeof r->copies.origin);
	out->deadline = DISKS_DEADLINE;
	int status = disks_plan(r->context, &r->copies, out, r->why);
	if (status == 0)
		status = drbd_disks_plan(r->context, out, r->why);
	if (status != 0)
		return status;
	out->target_count = READER + 1;
	if (size > sizeof out->blob - out->blob_size ||
	    !memo_set(out->memo, REVERT_COPIES, "yes") ||
	    (r->record.differs && !memo_set(out->memo, DRBD_CLONES_DIFFER, "yes")))
		return REFUSE(-EFBIG, "its definition and the names of its disks exceed the limit "
		                      "of 56 KiB: essaim help vm clone");
	memcpy(out->blob + out->blob_size, rest, size);
	out->blob_size += size;
	return 0;
}

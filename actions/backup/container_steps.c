#include "actions/backup/container_steps.h"

#include "actions/programs.h"
#include "actions/storage/storage_reported.h"
#include "actions/vm/migration/migration_steps.h"

#define MILLISECONDS(wall) ((uint64_t)((wall) / MILLISECOND))

/* A classic snapshot gets half of the free space, and a thin one must leave the pool's headroom. */
const char *container_snapshot_obstacle(const struct engine_view *view, node_id node,
                                        const struct disk_copy *disk)
{
	struct storage_row storage;
	bool declared = storage_find(view, disk->from.storage, &storage, NULL);
	if (disk->from.kind != DISK_LVM || disk->from.shared ||
	    (declared && (storage.shared || !storage_has(&storage, CAPABILITY_LOGICAL))))
		return "its volume is not on local LVM, which has snapshots";
	if (!declared)
		return NULL;
	struct storage_seen seen = storage_reported(view, node, &storage);
	uint64_t least = disks_headroom(storage_is_thick(&storage) ? disk->size_bytes : seen.size);
	return seen.state == STORAGE_FINE && seen.free / 2 < least
	           ? "its storage has too little free space for a snapshot"
	           : NULL;
}

void container_needs_stop(const char *obstacle, struct step_why *why)
{
	verdict_why(why, STEP_FAILED,
	            "the container is running, and %s. Add --stop to shut it down for the backup "
	            "and start it again",
	            obstacle);
}

/* ---- with a shutdown ---- */

CHECK(container_is_locked)
{
	return container_has_snapshot(context, why) == STEP_OK ? STEP_SKIP : STEP_OK;
}

CHECK(container_must_stop)
{
	if (vm_alive(context, why) != STEP_OK || volume_memo_is(context, "state", "stopping"))
		return STEP_SKIP;
	if (step_argument(context, "stop") != NULL)
		return vm_hears(context, why);
	return verdict_why(why, STEP_FAILED, "it was started just now: try again");
}

JUDGE(container_was_asked)
{
	return (guest_has_attachments(context) ? vm_was_asked : vm_was_asked_again)(context, result,
	                                                                            why);
}

CHECK(container_was_stopped)
{
	return volume_memo_is(context, "state", "running") ? STEP_OK : STEP_SKIP;
}

JUDGE(container_restarted)
{
	enum step_verdict verdict = migration_retry(context, result, why);
	return verdict == STEP_OK ? verdict_why(why, STEP_OK, "it is running again") : verdict;
}

/* ---- with a snapshot ---- */

CHECK(container_has_snapshot)
{
	return volume_memo_is(context, "snapshot", "yes") ? STEP_OK : STEP_SKIP;
}

BUILD(container_take_snapshot)
{
	static struct disk_list list; /* too large for the stack */
	return disks_of(context, &list) &&
	       backup_call_plain(PROGRAM_BACKUP_LVM, "snapshot", backup_guest_request(context),
	                         &list, out);
}

JUDGE(container_snapshot_taken)
{
	memo_set_hex(context->memo, "snapshot_at", MILLISECONDS(context->now_wall));
	return disks_done(context, result, why);
}

BUILD(container_drop_snapshot)
{
	return backup_call_plain(PROGRAM_BACKUP_LVM, "drop", backup_guest_request(context), NULL,
	                         out);
}

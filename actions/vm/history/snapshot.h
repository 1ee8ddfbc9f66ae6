/*
 * snapshot.h: a snapshot is a kept state (guest_state.h) with a name.
 *
 * In its record, each disk goes `from` the guest's disk `to` a copy that the record owns. For a
 * DRBD volume that is a logical volume beside the backing one. The record's `source` has all
 * copies, and its `peer` has the replicated ones and the firmware's state.
 *
 * Invariants
 *   1. Nothing writes to those copies. A revert and a clone copy them again.
 *   2. Only `vm remove-snapshot` deletes them.
 *   3. A snapshot that may be incomplete is a `remnant`. It has no state, its name is free, and the
 *      master removes it as soon as its hosts answer.
 */
#ifndef ESSAIM_SNAPSHOT_H
#define ESSAIM_SNAPSHOT_H

#include "actions/vm/history/guest_state.h"

#define SNAPSHOTS_MAX 32 /* of one guest */
#define SNAPSHOT_GIVEN_NAME_MAX 63
#define SNAPSHOT_CHANNEL "snapshot"
#define SNAPSHOT_FILES_WORD "missing-files"
#define LEAVE_SNAPSHOTS_KEY "leave_snapshots"

/* ---- snapshot.c ---- */

/* A guest's whole snapshots, the oldest first. */
bool snapshot_next(const struct engine_view *view, struct kept_order *order, struct disk_list *out);
/* A remnant only if no whole one has that name. */
bool snapshot_named(const struct engine_view *view, const char *owner, const char *name,
                    struct disk_list *out);
/* By its name or ID, for a guest's name or UUID. It may be a remnant. 0 or -errno. */
int snapshot_find(const struct engine_view *view, const char *guest, const char *name,
                  struct disk_list *out, struct step_why *why);
/* The same for a whole one, with its state and a host that has it and answers. */
int snapshot_open(const struct plan_context *context, const struct vm_row *guest, const char *name,
                  struct disk_list *record, struct guest_state *state, struct engine_member *host,
                  struct step_why *why);

static inline bool snapshot_replicates(const struct disk_copy *disk)
{
	return disk->shares && disk->from.kind == DISK_DEVICE;
}

/* Can that host return to it, or clone it? */
bool snapshot_is_on(const struct engine_view *view, const struct disk_list *record,
                    const struct guest_state *state, node_id host);
/* Leaves only what the record's peer has. */
void snapshot_reduce_to_peer(struct disk_list *record);
/* The copy that it has of the drive with that label, or NULL. */
const struct disk_copy *snapshot_disk(const struct disk_list *record,
                                      const struct guest_state *state, const char *label);
/* Makes that copy the source of `disk`. */
void snapshot_as_source(const struct disk_copy *kept, struct disk_copy *disk);
/* Appends a suffix that no other plan gives to that path. */
void snapshot_make_unique(const struct plan_context *context, char path[DISK_PATH_SIZE]);

/* Appends to `text` which snapshots only the old host can use. Returns their number. */
uint32_t snapshots_say_left(const struct engine_view *view, const char *owner, node_id from,
                            node_id to, char text[OPERATION_TEXT_MAX + 1]);
/* The same for all snapshots of a guest that is deleted. */
void snapshots_say_staying(const struct engine_view *view, const char *owner,
                           char text[OPERATION_TEXT_MAX + 1]);

/* ---- kept_presence.c ---- */

#define KEPT_EXPECTATION_SIZE (VOLUME_TAG_MAX + 24)
#define KEPT_IS_ANOTHER "is not the recorded volume, since it lacks the tag"
#define KEPT_IS_UNREADABLE "cannot be read"

/*
 * For use, not for storing: if one DRBD host has lost its copies, the other becomes both `source`
 * and `peer`. Firmware state on a dead or removed host is dropped; returns whether there was some.
 */
bool snapshot_drop_lost(const struct engine_view *view, instant now_wall, struct disk_list *record);
/* The same, but it also asks the hosts about zvols, which are in no report. */
bool snapshot_locate(const struct plan_context *context, struct disk_list *record);

enum copy_presence { COPY_UNKNOWN, COPY_PRESENT, COPY_ABSENT };
typedef enum copy_presence copy_finder(const void *context, node_id host,
                                       const struct disk_end *copy);

/* The first half of snapshot_drop_lost, by any source of knowledge. */
void snapshot_reduce_to_holder(struct disk_list *record, copy_finder *find, const void *context);
/* Whether that copy is a logical volume which all of its hosts report as absent. */
bool snapshot_volume_is_lost(const struct engine_view *view, instant now_wall,
                             const struct disk_list *record, const struct disk_copy *disk);
/* Drops the firmware state whose copy that host does not find. Returns whether there was some. */
bool snapshot_drop_missing_firmware(const struct plan_context *context, node_id host,
                                    struct disk_list *record);
/* Whether a host that has all of its disks answers. */
bool snapshot_is_usable(const struct plan_context *context, struct disk_list *record);
/* A shorter copy was truncated. 0: not known, because a conversion to qcow2 has made it. */
uint64_t snapshot_least_length(const struct disk_copy *copy);

/* For any kept state: the logical volume at that path is absent from its host's report. */
bool kept_volume_is_lost(const struct engine_view *view, instant now_wall,
                         const struct disk_list *record, const char *path);
/* The paths that any kept state has in folders or pools. Start with *cursor = 0. */
bool kept_next_file(const struct engine_view *view, const struct disk_list *record,
                    uint32_t *cursor, char out[DISK_KEPT_PATH_SIZE]);
/* The tag that a revert accepts on that volume. */
const char *revert_tag(const struct disk_list *revert, const struct disk_end *end);
/* The tag that its volume must have. "": it is a file, or it never was a volume. */
const char *kept_tag(const struct disk_list *record, uint32_t index);
/* "BYTES:TAG", for a question to its host (node/hand/virt/presence.h). Firmware follows the disks.
 */
void kept_expectation(const struct disk_list *record, uint32_t index,
                      char out[KEPT_EXPECTATION_SIZE]);
/*
 * Absent if another volume has that path, and unknown if its pool does not answer. Any other result
 * is no proof that it exists. Needs a preflight.
 */
enum copy_presence volume_check_tag(const struct plan_context *context, node_id host,
                                    const char *path);
/* False if the path is a file that is empty or unreadable, or if its host does not answer. */
bool file_check_data(const struct plan_context *context, node_id host, const char *path);
/* Refuses a lost or unknown disk of that record. In a real run, the steps do. 0 or -errno. */
int kept_require_in_dry_run(const struct plan_context *context, node_id host, const char *tag,
                            const char *path, struct step_why *why);
/* Refuses a volume in a pool if another one has taken its name. */
int volume_require_own_in_dry_run(const struct plan_context *context, node_id host,
                                  const struct disk_end *volume, struct step_why *why);
/* Likewise for the sources of that list in a pool, which are about to be renamed. */
int sources_require_own_in_dry_run(const struct plan_context *context, const struct disk_list *list,
                                   struct step_why *why);

/* ---- snapshot_plan.c ---- */

/* Positions among the targets. The first two are the guest's host. */
enum { SNAPSHOT_READER, SNAPSHOT_WRITER, SNAPSHOT_PEER };

int snapshot_validate(const struct plan_context *context, struct step_why *why);
int snapshot_plan(const struct plan_context *context, struct operation_plan *out,
                  struct step_why *why);

extern const struct verb verb_vm_snapshot, verb_snapshot_workflow, verb_vm_remove_snapshot;

#endif
